//! The situations after a fault of a disk: a torn write, corruption, or a rollback.

use std::fs::{read, write};
use std::path::Path;

use super::{AWAIT_LEVEL, SMALL, files, run_all};
use crate::patience::eventually;
use crate::releases::entries;
use crate::releases::session::Session;
use crate::releases::trouble_commands::{FORK, ROLL_BACK, START_FORKED, START_OUTDATED, START_SET_ASIDE};

/// A single node after a power failure: the last write is torn, as one of its sectors did not reach the disk.
pub(super) fn torn(session: &mut Session) -> String {
    let member = session.cluster().member(1);
    session.run(&format!("start 1 --cluster {member} --segment-size 16KiB"));
    session.run("raftctl set color green");

    let segment = session.folder().join("n1/log-00000000000000000001");
    let before = read(&segment).expect("the log has a segment");
    session.run("raftctl set torn $(printf '%02000d' 0)");
    session.cluster().node(1).kill();

    let mut after = read(&segment).expect("the log has a segment");
    let sectors = after.chunks_mut(512).zip(before.chunks(512));
    let (written, old) = sectors.filter(|(after, before)| after != before).last().expect("a batch was written");
    written.copy_from_slice(old);
    write(&segment, after).expect("the node has stopped");

    let commands = "
        start 1
        raftctl scan
        raftctl set torn again
        stop
        raftd verify --data-dir n1 > /dev/null
        ";
    files("n1") + commands
}

/// Three nodes, one of which has lost an entry in the middle of its log, has detected it, and has reached no peer since.
pub(super) fn recovering(session: &mut Session) -> String {
    let list = [1, 2, 3].map(|id| session.cluster().member(id)).join(",");
    session.run(&format!("start 1 2 3 --cluster {list} {SMALL}"));

    for number in 1..=9 {
        session.run(&format!("raftctl set key{number} value{number}"));
    }
    session.run("settle");
    session.run("stop");

    flip_a_bit_of(&session.folder().join("n1"), b"value5");
    session.run(&format!("start 1 {SMALL}"));
    session.run("stop");

    "
        raftd verify --data-dir n1
        raftd log --data-dir n1
        raftd recover --data-dir n1 --data-dir n2 --data-dir n3
        raftd recover --data-dir n1 --data-dir n2 --data-dir n3 --yes --into n7 --id 7 --cluster 7=127.0.0.1:7007 > /dev/null
        start 7
        raftctl scan
        stop
        start 1 2 3
        raftctl scan
        settle
        stop
        raftd verify --data-dir n1 > /dev/null
        "
    .to_owned()
}

/// Flips a bit of `value` in the log of a stopped node.
fn flip_a_bit_of(data: &Path, value: &[u8]) {
    let found = entries(data).into_iter().find_map(|path| {
        let bytes = read(&path).expect("the node has stopped");
        let place = bytes.windows(value.len()).position(|window| window == value)?;
        Some((path, bytes, place))
    });

    let (path, mut bytes, place) = found.expect("the log has the entry");
    bytes.get_mut(place).into_iter().for_each(|byte| *byte ^= 1);
    write(path, bytes).expect("the node has stopped");
}

/// Three nodes, one of which was rolled back and knows it.
pub(super) fn outdated(session: &mut Session) -> String {
    let list = [1, 2, 3].map(|id| session.cluster().member(id)).join(",");
    session.run(&format!("start 1 2 3 --cluster {list} {SMALL}"));

    run_all(session, ROLL_BACK);
    START_OUTDATED.to_owned()
}

fn begin_with_three_nodes(session: &mut Session) {
    let list = [1, 2, 3].map(|id| session.cluster().member(id)).join(",");
    session.run(&format!("start 1 2 3 --cluster {list} {SMALL}"));
    session.run(AWAIT_LEVEL);
}

/// Three nodes, one of which was rolled back, has set its data aside, and has rejoined as a new disk.
pub(super) fn set_aside(session: &mut Session) -> String {
    begin_with_three_nodes(session);
    run_all(session, ROLL_BACK);

    // Node 3 exits once the others have a leader without it.
    session.run(&format!("start 2 {SMALL}"));
    session.cluster().node(3).wait();
    session.run(&format!("start 3 {SMALL}"));
    session.run("settle");

    format!("{}{START_SET_ASIDE}", files("n3/set-aside-*"))
}

/// Three nodes, two of which were rolled back and have continued. Node 1 has a write that they lack, and the mark of a fork.
pub(super) fn forked(session: &mut Session) -> String {
    begin_with_three_nodes(session);
    run_all(session, FORK);

    let mark = session.folder().join("n1/forked");
    eventually(|| mark.exists());
    format!("{}{START_FORKED}", files("n1"))
}
