//! The situations whose data is kept of each release: how its programs create them, and the commands whose output is recorded.

mod faults;
mod levels;

use std::fs::{read, remove_dir_all};
use std::path::{Path, PathBuf};

use serde_json::Value;

use super::commands::commands;
use super::redis_commands::{CHANGE, CHANGE_FIELDS, LOAD_SCRIPT, READ, READ_FIELDS, WRITE, WRITE_FIELDS};
use super::session::Session;
use super::trouble_commands::{INTERRUPT_REVERTS, QUOTAS, RESUME_REVERTS};
use super::{archive_commands, entries, init_commands};
use crate::patience::eventually;

/// The smallest segments, to keep the data small.
const SMALL: &str = "--segment-size 4KiB";
/// The flags of a node with snapshots, also when it is started on the recorded data.
const SNAPSHOTS: &str = "--segment-size 4KiB --snapshot-threshold 4KiB --history-bytes 4KiB --quota-bytes 6KiB";
/// Only to fail instead of hanging: the most attempts at something that must succeed.
const TRIES: u32 = 2_000;

/// Creates a situation in an empty folder, and returns the commands to record, one a line.
pub(super) type Scenario = fn(&mut Session) -> String;

pub(super) const SCENARIOS: [(&str, Scenario); 28] = [
    ("log", log),
    ("snapshot", snapshot),
    ("backup", backup),
    ("members", members),
    ("torn", faults::torn),
    ("recovering", faults::recovering),
    ("forming", forming),
    ("users", users),
    ("users-snapshot", users_in_a_snapshot),
    ("http", http),
    ("redis", redis),
    ("redis-snapshot", redis_in_a_snapshot),
    ("archive", archive),
    ("init", init),
    ("redis-fields", redis_fields),
    ("outdated", faults::outdated),
    ("revert", revert),
    ("reused", reused),
    ("set-aside", faults::set_aside),
    ("forked", faults::forked),
    ("level-0", levels::level_0),
    ("level-3", levels::level_3),
    ("level-4", levels::level_4),
    ("level-5", levels::level_5),
    ("level-8", levels::level_8),
    ("undo", undo),
    ("view", view),
    ("commands", commands),
];

/// Whether the programs of a release can create a situation. Only 0.1.6 marks a fork, and only it has reliably stopped with old
/// batches behind its log. 0.1.7 is the last that must write at every feature level.
pub(super) fn is_possible(situation: &str, release: &str) -> bool {
    match situation {
        "forked" | "reused" => release == "0.1.6",
        "level-0" | "level-3" | "level-4" | "level-5" => release == "0.1.7",
        _ => true,
    }
}

/// The commands in `text`, one a line.
pub(super) fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map(str::trim).filter(|line| !line.is_empty())
}

fn run_all(session: &mut Session, commands: &str) {
    lines(commands).for_each(|command| _ = session.run(command));
}

/// The value of `name=..` in the last line that has one.
fn word(output: &[String], name: &str) -> u64 {
    let words = output.iter().rev().flat_map(|line| line.split(' '));
    let value = words.filter_map(|word| word.strip_prefix(name)?.strip_prefix('=')).next();
    value.and_then(|value| value.parse().ok()).unwrap_or_else(|| panic!("no {name} in {output:?}"))
}

/// The commands that read a stopped node's files.
fn files(node: &str) -> String {
    format!("raftd verify --data-dir {node}\nraftd log --data-dir {node}\nraftd replay --data-dir {node}\n")
}

/// The commands that print node 1's state at each index of its log.
fn states(session: &mut Session) -> String {
    let last = word(&session.run("raftd log --data-dir n1"), "index");
    (1..=last).map(|index| format!("raftd replay --data-dir n1 --to {index}\n")).collect()
}

/// The commands that print the store at each revision up to the current one.
fn history(session: &mut Session) -> String {
    let last = session.run("raftctl scan --keys");
    let last: Value = serde_json::from_str(last.last().map_or("", String::as_str)).expect("a scan answers in JSON");
    let last = last.get("revision").and_then(Value::as_u64).expect("an answer has a revision");
    let scan = |revision| format!("raftctl scan --rev {revision}\n");
    (1..=last).map(scan).collect::<String>() + "raftctl scan\n"
}

// --- the situations --------------------------------------------------------------------------------------------------

/// Writes one of each command to the log of a single node.
fn write_one_of_each(session: &mut Session) {
    run_all(
        session,
        r#"
        raftctl set color green
        raftctl set color blue
        raftctl cas color blue red
        raftctl set color white --if-absent; test $? = 1
        raftctl incr visits 41
        raftctl incr visits
        raftctl set leased for-ten-days --ttl 240h
        raftctl set held 1 --lease $(raftctl --output text lease grant 240h | cut -d ' ' -f 2 | tr -d ,)
        raftctl lease grant 240h
        raftctl set gone 1
        raftctl del gone
        raftctl set many/1 a; raftctl set many/2 b
        raftctl del --prefix many/
        raftctl txn 'if value(color) == "red" && version(visits) == 2 then set b 2; get color; del leased else get a'
        raftctl txn 'if create(color) > 5 then set never 1 else scan c; set else 1'; test $? = 1
        printf 'set %s %s\n' "\$'\xff\x00'" "\$'\xfe'" | raftctl
        "#,
    );
}

/// The log of a single node, with one entry of each kind and without a snapshot.
fn log(session: &mut Session) -> String {
    let member = session.cluster().member(1);
    session.run(&format!("start 1 --cluster {member} {SMALL}"));
    write_one_of_each(session);
    let again = session.increment_by_hand(7, 1, "by-hand");
    session.run(&format!("send {again}"));
    let history = history(session);
    session.run("stop");
    let (files, states) = (files("n1"), states(session));
    let commands = r#"
        raftctl get color
        raftctl get gone
        raftctl get gone --rev 9
        raftctl get visits --raw
        raftctl lease list
        raftctl watch --prefix '' --from 1 --count 17 --prev
        raftctl txn 'if mod(visits) == 5 && version(visits) == 2 && create(visits) == 4 then get visits'
        raftctl incr visits
        raftctl member list
        stop
        "#;
    // A retried write is answered again, and not applied again. What was stored reads the same after new writes.
    format!("{files}start 1\n{history}send {again}\nraftctl get by-hand\n{commands}{states}")
}

/// A single node whose log was compacted, with everything that a snapshot can contain.
fn snapshot(session: &mut Session) -> String {
    let again = begin_snapshot(session);
    session.run("stop");
    let commands = r#"
        raftctl lease list
        raftctl get color --rev 1
        raftctl get filler --rev 30
        raftctl set large $(printf '%06000d' 0)
        raftctl incr visits
        stop
        "#;
    let files = files("n1");
    format!("{files}start 1 {SNAPSHOTS}\nraftctl scan\nsend {again}\nraftctl get by-hand\n{commands}")
}

/// Writes until the log is compacted. Returns the bytes of a request that was answered.
fn begin_snapshot(session: &mut Session) -> String {
    let member = session.cluster().member(1);
    session.run(&format!("start 1 --cluster {member} {SNAPSHOTS}"));
    write_one_of_each(session);
    let again = session.increment_by_hand(7, 1, "by-hand");
    session.run(&format!("send {again}"));
    fill_until_compacted(session, "raftctl");
    again
}

/// Writes with the command `ctl` until no entry that node 1 has now is left in its log.
fn fill_until_compacted(session: &mut Session, ctl: &str) {
    let last_segment = last_segment(session);
    let mut tries = 0..TRIES;
    while last_segment.exists() {
        tries.next().expect("the log is compacted");
        session.run(&format!("{ctl} set filler $(printf '%0300d' 0)"));
    }
}

/// The file to which node 1 appends.
fn last_segment(session: &Session) -> PathBuf {
    let is_segment = |path: &PathBuf| {
        path.extension().is_none() && path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("log-"))
    };
    entries(&session.folder().join("n1")).into_iter().rfind(is_segment).expect("the log has a segment")
}

/// A backup alone.
fn backup(session: &mut Session) -> String {
    begin_snapshot(session);
    session.run("raftctl backup monday.raftd");
    session.run("stop");
    remove_dir_all(session.folder().join("n1")).expect("the node has stopped");
    "
        raftd restore --from monday.raftd --data-dir n7 --id 7 --cluster 7=127.0.0.1:7007 > /dev/null
        raftd verify --data-dir n7 > /dev/null
        start 7
        raftctl scan
        raftctl get visits
        raftctl lease list
        raftctl incr visits
        stop
        "
    .to_owned()
}

/// Three nodes after several changes of leaders and members.
fn members(session: &mut Session) -> String {
    let list = [1, 2, 3].map(|id| session.cluster().member(id));
    let joining = session.cluster().member(4);
    let seed = session.cluster().address(2);
    run_all(
        session,
        &format!(
            "
            start 1 2 3 --cluster {} {SMALL} --read-lease 100ms
            raftctl set color green
            raftctl leader transfer 1
            raftctl set color blue
            raftctl leader transfer 2
            raftctl incr visits 41
            start 4 --join {seed} {SMALL}
            raftctl member add {joining} --wait
            raftctl member remove 1
            raftctl leader transfer 3
            raftctl incr visits
            ",
            list.join(",")
        ),
    );
    session.run("stop");
    let files = ["n2", "n3", "n4"].map(files).concat();
    remove_dir_all(session.folder().join("n1")).expect("the node has stopped");
    let commands = "
        raftd recover --data-dir n2 --data-dir n3 --data-dir n4
        start 2 3 4
        raftctl member list
        raftctl scan
        raftctl scan --rev 1
        raftctl leader transfer 4 > /dev/null
        raftctl incr visits
        settle
        stop
        ";
    format!("{files}{commands}")
}

/// Three nodes that were stopped while they formed their cluster: two have prepared it, and the third does not know.
fn forming(session: &mut Session) -> String {
    let list = [1, 2, 3].map(|id| session.cluster().member(id)).join(",");
    // Node 3 reaches the others, and they do not reach it.
    let unreachable = session.cluster().address(9);
    session.run(&format!("start 1 2 --cluster {list} {SMALL} --dial 3={unreachable}"));
    session.run(&format!("start 3 --cluster {list} {SMALL}"));
    let prepared = ["n1", "n2"].map(|node| session.folder().join(node).join("formation.copy"));
    eventually(|| prepared.iter().all(|path| path.exists()));
    format!(
        "raftd verify --data-dir n1\nstart 1 2 3 --cluster {list}\nraftctl set color green\nsettle\nraftctl member list\nstop\nraftd verify --data-dir n3 | grep -o 'cluster=[0-9a-f]*'\n"
    )
}

// --- the situations since 0.1.1, which has users, operations and HTTP ------------------------------------------------

/// Waits until the cluster has the highest feature level of its release.
const AWAIT_LEVEL: &str = r#"until raftctl status | grep -Eq '"level":([0-9]+),"supported":\1,'; do raftctl --timeout 1s hash --rev 99999; done; true"#;

/// Each change of users and roles, and each operation, by users with different rights.
const WRITE_AS_USERS: &str = r#"
    printf 'role add app\nrole grant app readwrite --prefix app/\nrole grant app read shared\nrole grant app write --from c --to d\n' | raftctl
    printf 'role add former\nrole grant former read a\nrole grant app read b\nrole revoke app b\n' | raftctl
    export RAFTCTL_NEW_PASSWORD=old; raftctl user add alice
    printf 'user add gone --no-password\nuser delete gone\nuser add bob --no-password\n' | raftctl
    printf 'user grant alice app\nuser grant alice former\nuser grant bob app\nuser revoke bob app\nrole delete former\n' | raftctl
    export RAFTCTL_NEW_PASSWORD=of-root; raftctl auth enable
    export RAFTCTL_NEW_PASSWORD=of-alice; as root user passwd alice
    printf 'set shared 1\nset secret 2\nset x/1 a\nset x/2 b\ndel --from x/ --to x0\ncompact 3\n' | as root
    printf 'lease grant 240h --id 7f\nset app/leased 1 --lease 7f\nset app/leased 2 --keep-lease\nset app/own 1 --ttl 240h\n' | as alice
    printf 'lease grant 240h --id 80\nset app/revoked 1 --lease 80\nlease revoke 80\n' | as alice
    printf 'set app/freed 1 --lease 7f\ntouch app/freed --no-lease\nset c1 blind\n' | as alice
    as alice txn 'if exists(app/leased) then incr app/visits; (if absent(--prefix app/none) then set app/nested 1 else del app/own); count app/'
"#;

/// Reads all of that, tries the rights, and writes again.
const READ_AS_USERS: &str = r"
    raftctl get shared
    as bob get shared
    export RAFTCTL_USER=alice RAFTCTL_PASSWORD=old; raftctl get shared
    as alice auth status
    as root user list
    as root role list
    as alice get shared
    as alice get secret
    as alice get c1
    as alice set shared 2
    as alice scan app/
    as root scan --from c --to d
    as root count x/
    as root get shared --rev 1
    as root lease show 7f --keys
    as alice lease keep-alive 80
    as root lease grant 1h --id 7f
    as alice incr app/visits
    as alice lease revoke 7f
    as alice scan app/ --keys
    as root user add carol --no-password
    as root user list
    stop
";

fn begin_with_users(session: &mut Session, flags: &str) {
    let member = session.cluster().member(1);
    session.run(&format!("start 1 --cluster {member} {flags}"));
    session.run(AWAIT_LEVEL);
    run_all(session, WRITE_AS_USERS);
}

/// The log of a single node with users, leases and operations.
fn users(session: &mut Session) -> String {
    begin_with_users(session, SMALL);
    format!("{}start 1\nas root watch --prefix '' --from 3 --count 14 --full\n{READ_AS_USERS}", files("n1"))
}

/// The same in a snapshot, and in a backup.
fn users_in_a_snapshot(session: &mut Session) -> String {
    begin_with_users(session, SNAPSHOTS);
    fill_until_compacted(session, "as root");
    session.run("as root backup monday.raftd");
    let restore = "raftd restore --from monday.raftd --data-dir n7 --id 7 --cluster 7=127.0.0.1:7007 > /dev/null";
    let restored =
        "as root user list\nas root role list\nas alice scan app/\nas alice get secret\nas root lease show 7f --keys";
    format!("{}start 1 {SNAPSHOTS}\n{READ_AS_USERS}\n{restore}\nstart 7\n{restored}\nstop", files("n1"))
}

/// What a node serves over HTTP: the etcd API on data that was written through it, probes and metrics.
fn http(session: &mut Session) -> String {
    let member = session.cluster().member(1);
    session.run(&format!("start 1 --cluster {member} {SMALL}"));
    session.run(AWAIT_LEVEL);
    let writes = r#"
        http /v3/lease/grant {"ID":"7","TTL":"864000"}
        http /v3/kv/put {"key":"YQ==","value":"MQ=="}
        http /v3/kv/put {"key":"Yg==","value":"Mg==","lease":"7"}
        http /v3/kv/txn {"compare":[{"key":"YQ==","target":"VERSION","version":"1"}],"success":[{"request_put":{"key":"YQ==","value":"Mw=="}}]}
        "#;
    for write in lines(writes) {
        assert_eq!(session.run(write).first().map(String::as_str), Some("status=200"), "{write}");
    }
    r#"
        start 1
        raftctl scan --keys
        http /v3/kv/range {"key":"AA==","range_end":"AA=="}
        http /v3/kv/range {"key":"YQ==","revision":"2"}
        http /v3/kv/put {"key":"YQ==","value":"NA==","prev_kv":true}
        http /v3/kv/txn {"compare":[{"key":"Yg==","target":"LEASE","lease":"7"}],"success":[{"request_range":{"key":"Yg=="}}]}
        http /v3/lease/leases {}
        http /v3/lease/keepalive {"ID":"7"}
        http /v3/lease/revoke {"ID":"7"}
        http /v3/kv/deleterange {"key":"AA==","range_end":"AA==","prev_kv":true}
        http /v3/kv/compaction {"revision":"4"}
        http /v3/kv/range {"key":"YQ==","revision":"2"}
        http /livez
        http /
        metrics
        stop
        "#
    .to_owned()
}

// --- the situations since 0.1.2, which serves Redis clients ----------------------------------------------------------

/// Writes the data, and returns the commands that read it, change it and read it again.
fn begin_with_redis(session: &mut Session, flags: &str) -> String {
    let member = session.cluster().member(1);
    session.run(&format!("start 1 --cluster {member} {flags}"));
    session.run(AWAIT_LEVEL);
    run_all(session, WRITE);
    let loaded: Value = serde_json::from_str(&session.run(LOAD_SCRIPT).concat()).expect("a reply is printed as JSON");
    let digest = loaded.get("reply").and_then(Value::as_str).expect("a script has a digest");
    format!("{READ}{CHANGE}redis EVALSHA {digest} 1 counter 1\n{READ}")
}

/// The log of a single node with Redis data, which is changed at the highest feature level and then replayed.
fn redis(session: &mut Session) -> String {
    let usage = begin_with_redis(session, SMALL);
    format!("{}start 1\n({AWAIT_LEVEL}) > /dev/null\n{usage}stop\nstart 1\n{READ}stop", files("n1"))
}

/// The same in a snapshot, which is changed without raising its feature level, and in a backup.
fn redis_in_a_snapshot(session: &mut Session) -> String {
    let usage = begin_with_redis(session, SNAPSHOTS);
    fill_until_compacted(session, "raftctl");
    session.run("raftctl backup monday.raftd");
    let held = format!("start 1 {SNAPSHOTS} --max-feature-level {}", redis_state::WRITER_LEVEL);
    let restore =
        "rm -r n1; raftd restore --from monday.raftd --data-dir n1 --id 1 --cluster 1=127.0.0.1:7001 > /dev/null";
    format!("{}{held}\n{usage}stop\n{restore}\nstart 1\n({AWAIT_LEVEL}) > /dev/null\n{usage}stop", files("n1"))
}

// --- the situations since 0.1.3, which has archives and `raftd init` -------------------------------------------------

/// An encrypted archive with a base and a log of both keyspaces, and the node that it was taken from.
fn archive(session: &mut Session) -> String {
    use archive_commands::{CONTINUE, CREATE_KEY, INSPECT, KEEP_LOG, archive_until, restore};

    let member = session.cluster().member(1);
    session.run(&format!("start 1 --cluster {member} {SMALL} {KEEP_LOG}"));
    session.run(AWAIT_LEVEL);
    session.run(CREATE_KEY);
    session.run("raftctl set in-the-base 1");
    session.run(&archive_until("first"));
    write_one_of_each(session);
    run_all(session, WRITE);
    session.run(&archive_until("second"));

    let deletions = session.run("raftd archive log --archive archive --key-file archive.key --deletions");
    let before_deletion = word(&deletions, "index") - 1;
    let earlier = restore(&format!("--index {before_deletion}"));
    let latest = restore("--latest");
    let continued = format!("start 1 {KEEP_LOG}\n{}\nstop\n{CONTINUE}", archive_until("third"));
    let keys = "raftctl scan --keys | grep -o '\"key\":\"[^\"]*' | sed 's/.*\"/key=/'";
    format!("{INSPECT}{continued}{earlier}\nstart 1\n{keys}\nstop\n{latest}\nstart 1\n{keys}\n{READ}stop")
}

/// The folders of `raftd init`, from which no node has been started yet.
fn init(session: &mut Session) -> String {
    run_all(session, init_commands::CREATE);
    init_commands::RUN.to_owned()
}

// --- the situations since 0.1.5, whose hash fields expire, and which keeps journals ----------------------------------

/// Hash fields with deadlines: of database 0 in a snapshot and in a backup, and of database 1 in the log.
fn redis_fields(session: &mut Session) -> String {
    let member = session.cluster().member(1);
    session.run(&format!("start 1 --cluster {member} {SNAPSHOTS}"));
    session.run(AWAIT_LEVEL);
    run_all(session, WRITE_FIELDS);
    fill_until_compacted(session, "raftctl");
    session.run("raftctl backup monday.raftd");

    let in_second = |commands: &str| commands.replace("redis ", "redis SELECT 1 ; ");
    session.run("stop");
    session.run(&format!("start 1 {SMALL}"));
    run_all(session, &in_second(WRITE_FIELDS));

    let usage = format!("{READ_FIELDS}{CHANGE_FIELDS}{READ_FIELDS}");
    let start = format!("start 1\n({AWAIT_LEVEL}) > /dev/null");
    let restore =
        "rm -r n1; raftd restore --from monday.raftd --data-dir n1 --id 1 --cluster 1=127.0.0.1:7001 > /dev/null";
    format!("{}{start}\n{usage}{}stop\n{restore}\n{start}\n{usage}stop", files("n1"), in_second(&usage))
}

/// A single node with the journals of two interrupted reverts, one in each keyspace.
fn revert(session: &mut Session) -> String {
    let member = session.cluster().member(1);
    session.run(&format!("start 1 --cluster {member} {QUOTAS}"));
    session.run(AWAIT_LEVEL);

    let push = format!("redis RPUSH queue{}", " digits:300".repeat(1_000));
    (0..5).for_each(|_| _ = session.run(&push));
    run_all(session, INTERRUPT_REVERTS);

    // That of Redis would expire after a week of the wall clock.
    let found: Value = serde_json::from_str(&session.run("redis KEYS raftctl:reverting:*").concat()).expect("JSON");
    let journal = found.get("reply").and_then(Value::as_str).expect("there is a journal");
    assert_eq!(session.run(&format!("redis PERSIST {journal}")), [r#"{"reply":"1"}"#]);

    format!("start 1 {QUOTAS}\n({AWAIT_LEVEL}) > /dev/null\n{RESUME_REVERTS}")
}

// --- the situations since 0.1.6, which reuses the files of its log --------------------------------------------------

/// A single node whose segments have tags. The last one is in a reused file, so batches of a compacted segment follow its end.
fn reused(session: &mut Session) -> String {
    let member = session.cluster().member(1);
    session.run(&format!("start 1 --cluster {member} {SNAPSHOTS}"));
    session.run(AWAIT_LEVEL);
    write_one_of_each(session);

    let mut tries = 0..TRIES;
    loop {
        while !has_earlier_batches(&last_segment(session)) {
            tries.next().expect("a file is reused");
            session.run("raftctl set filler $(printf '%0300d' 0)");
        }

        // The node's own entries may overwrite those batches until it has stopped.
        session.run("stop");
        if has_earlier_batches(&last_segment(session)) {
            break;
        }
        session.run(&format!("start 1 {SNAPSHOTS}"));
    }

    let commands = "
        raftctl scan
        raftctl incr visits
        stop
        raftd verify --data-dir n1 > /dev/null
        start 1
        raftctl get visits
        stop
        ";
    format!("{}start 1 {SNAPSHOTS}{commands}", files("n1"))
}

/// Whether a segment has a sector that holds data and whose tag names another segment. The offsets are in `formats-storage.md`.
fn has_earlier_batches(segment: &Path) -> bool {
    let bytes = read(segment).expect("the last segment is not compacted");
    let own_tag = bytes.get(56..60);

    bytes.chunks(512).skip(1).any(|sector| {
        let has_data = sector.iter().take(504).any(|byte| *byte != 0);
        has_data && sector.get(504..508) != own_tag
    })
}

// --- the situations since 0.1.7: files that users keep beside the data -----------------------------------------------

/// The undo files of a deletion in each keyspace, and the node whose keys they bring back.
fn undo(session: &mut Session) -> String {
    use archive_commands::{ARCHIVE, CREATE_KEY, KEEP_LOG, archive_until};

    let member = session.cluster().member(1);
    session.run(&format!("start 1 --cluster {member} {SMALL} {KEEP_LOG}"));
    session.run(AWAIT_LEVEL);
    session.run(CREATE_KEY);
    session.run(&archive_until("first"));
    run_all(
        session,
        "
        raftctl set app/a 1; raftctl set app/b 2; raftctl set other 3
        redis SET text hello ; RPUSH list a b c ; HSET hash name Ada ; SELECT 1 ; SET other 3
        raftctl del --prefix app/
        redis FLUSHDB
        raftctl del other
        redis SELECT 1 ; DEL other
        ",
    );
    session.run(&archive_until("second"));

    for (operation, file) in [("prefix=", "store.undo"), ("op=flushdb", "redis.undo")] {
        let index = word(&session.run(&format!("raftd archive log {ARCHIVE} --deletions | grep {operation}")), "index");
        session.run(&format!("raftd archive extract {ARCHIVE} --removed-by {index} {file}"));
    }
    session.run("rm -r archive archive.key");

    // Both files hold the keys named `other` too, which later entries have removed.
    "
        start 1
        raftctl revert --from-backup store.undo --all > /dev/null
        raftctl scan
        raftctl revert --from-backup redis.undo --prefix redis/ > /dev/null
        redis DBSIZE ; GET text ; LRANGE list 0 -1 ; HGETALL hash ; SELECT 1 ; DBSIZE
        stop
        "
    .to_owned()
}

/// The events that `raftctl record` has saved of writes and an election, without the page around them. No command reads them.
fn view(session: &mut Session) -> String {
    let list = [1, 2, 3].map(|id| session.cluster().member(id)).join(",");
    session.run(&format!("start 1 2 3 --cluster {list} {SMALL}"));
    session.run(AWAIT_LEVEL);

    let work = "raftctl set color green; raftctl leader transfer";
    session.run(&format!(
        "raftctl record page.html --seconds 2 --values & until test -e page.html; do kill -0 $! || break; {work}; done; wait $!"
    ));
    session.run("stop");
    session.run(r#"grep '^{"t":' page.html > events.jsonl && rm -r page.html n1 n2 n3"#);
    String::new()
}
