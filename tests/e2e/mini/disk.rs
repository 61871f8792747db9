//! What `mini-raftd` does with a torn, corrupt or emptied disk.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use raftd_tests::patience::until;

use super::nodes::{Nodes, error_of};

/// A single node that has set `a` and then `b`, and is stopped. Also returns its file, and where the record of `b` begins.
fn stopped_after_two_writes() -> (Nodes, Vec<u8>, usize) {
    let mut nodes = Nodes::start(1);
    let ctl = nodes.ctl(&[1]);

    ctl.run(&["set", "a", "1"]).done();
    let last_record = fs::read(nodes.path("n1/log")).unwrap().len();
    ctl.run(&["set", "b", "2"]).done();
    nodes.kill(1);

    let file = fs::read(nodes.path("n1/log")).unwrap();
    (nodes, file, last_record)
}

#[test]
fn only_its_owner_may_read_the_log() {
    let (nodes, ..) = stopped_after_two_writes();
    assert_eq!(fs::metadata(nodes.path("n1/log")).unwrap().permissions().mode() & 0o777, 0o600);
}

#[test]
fn a_torn_last_record_is_cut() {
    let (mut nodes, file, last_record) = stopped_after_two_writes();
    let ctl = nodes.ctl(&[1]);

    let cut = [1, 8, 9, 30, file.len() - last_record - 1].map(|kept| file[..last_record + kept].to_vec());
    let zeroed = [0, 8].map(|kept| [&file[..last_record + kept], &vec![0; file.len() - last_record]].concat());

    for torn in cut.into_iter().chain(zeroed) {
        fs::write(nodes.path("n1/log"), torn).unwrap();
        nodes.start_nodes(&[1]);
        assert_eq!(ctl.run(&["get", "b"]).json()["found"], false);
        ctl.run(&["set", "c", "3"]).done();

        // What follows the cut is not hidden behind the rest of the torn record.
        nodes.kill(1);
        nodes.start_nodes(&[1]);
        assert_eq!(ctl.run(&["get", "a"]).done()["value"], "1");
        assert_eq!(ctl.run(&["get", "c"]).done()["value"], "3");
        nodes.kill(1);
    }
    assert_eq!(nodes.output(1).matches("cut a torn record").count(), 7);
}

#[test]
fn any_other_corruption_is_an_error_that_leaves_the_file_as_it_is() {
    let (nodes, file, _) = stopped_after_two_writes();

    let flipped = (0..file.len()).map(|offset| {
        let mut copy = file.clone();
        copy[offset] ^= 1 << (offset % 8);
        copy
    });
    let others = [Vec::new(), file[..20].to_vec(), vec![0; file.len()], b"this is another program's log\n".to_vec()];

    for corrupt in flipped.chain(others) {
        fs::write(nodes.path("n1/log"), &corrupt).unwrap();

        let error = error_of(nodes.command_of(1));
        assert!(error.starts_with("n1/log is corrupt: "), "{error}");
        assert_eq!(fs::read(nodes.path("n1/log")).unwrap(), corrupt);
    }
}

#[test]
fn an_emptied_node_is_refused_and_its_original_data_is_accepted() {
    let mut nodes = Nodes::start(3);
    nodes.ctl(&[1]).run(&["set", "a", "1"]).done();
    nodes.kill(3);
    fs::rename(nodes.path("n3"), nodes.path("original")).unwrap();

    // The second time, its folder is not empty any more. One running member is enough to refuse it.
    for stopped in [None, Some(1)] {
        stopped.into_iter().for_each(|id| nodes.kill(id));
        let error = error_of(nodes.command_of(3));
        assert!(error.contains("n3 has another disk"), "{error}");
    }

    fs::remove_dir_all(nodes.path("n3")).unwrap();
    fs::rename(nodes.path("original"), nodes.path("n3")).unwrap();
    nodes.start_nodes(&[3]);
    assert_eq!(nodes.ctl(&[3]).run(&["get", "a"]).done()["value"], "1");
}

#[test]
fn a_follower_catches_up_from_an_earlier_copy_of_its_file() {
    let mut nodes = Nodes::start(3);
    let leader = nodes.leader();
    let [copied, other] = nodes.others(leader)[..] else { unreachable!() };
    let file = nodes.path(&format!("n{copied}/log"));

    nodes.kill(copied);
    let copy = fs::read(&file).unwrap();
    nodes.start_nodes(&[copied]);
    nodes.kill(other);
    nodes.ctl(&[leader]).run(&["set", "a", "1"]).done();

    nodes.kill(copied);
    fs::write(&file, copy).unwrap();
    nodes.start_nodes(&[copied]);

    nodes.ctl(&[leader]).run(&["set", "b", "2"]).done();
}

#[test]
fn restarts_do_not_postpone_a_snapshot() {
    let mut nodes = Nodes::start(1);

    for _ in 0..4 {
        nodes.ctl(&[1]).run(&["set", "a", &"v".repeat(100_000)]).done();
        nodes.kill(1);
        nodes.start_nodes(&[1]);
    }

    assert!(nodes.output(1).contains("restored the snapshot"));
}

#[test]
fn a_failed_write_names_the_node_and_its_file() {
    let nodes = Nodes::start(3);
    nodes.ctl(&[1, 3]).run(&["set", "a", "1"]).done();
    fs::remove_dir_all(nodes.path("n2")).unwrap();

    nodes.ctl(&[1, 3]).run(&["set", "a", "2"]).done();

    until(|| nodes.output(2), |output| output.contains("error: n2 cannot write n2/log: "));
}
