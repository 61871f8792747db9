//! The audit records: every key that may have been written, once, with a true result and without values.

use redis_engine::{AuditRecord, Auditing, Bench, Event, Executor, Reason, Reporting, Standing};

use crate::commits::Node;
use crate::support::{MIB, Talk, bench_with};
use crate::users::user;

fn set_auditing(executor: &mut Executor, auditing: Auditing) {
    executor.step(Event::Reporting(Reporting { auditing, ..Reporting::default() }));
}

/// A bench whose audit log begins after these requests.
fn audited_after(requests: &str) -> Bench {
    let mut bench = bench_with(|settings| settings.buffer_bytes = 16 * MIB);
    bench.run(requests);
    set_auditing(&mut bench.executor, Auditing::On);
    bench
}

/// The records since the last call, which `; ` separates.
fn records(executor: &mut Executor) -> String {
    let line = |AuditRecord { database, command, within, keys, targets, verdict, .. }| {
        let within = within.map(|outer| format!("{outer}>")).unwrap_or_default();
        let words: String = keys.iter().chain(&targets).map(|word| format!(" {}", word.escape_ascii())).collect();
        format!("{database} {within}{command}{words} {verdict:?}").replace('"', "")
    };
    Vec::from_iter(executor.take_report().unwrap_or_default().audit.into_iter().map(line)).join("; ")
}

#[test]
fn writes_and_administration_are_recorded_with_what_they_act_on() {
    for (requests, expected) in [
        ("GET a; SORT l; PING; PUBLISH c m; CONFIG GET save; EVAL 'return 1' 1 a", ""),
        ("MSET b secret a secret b secret", "0 mset b a Ok"),
        ("SELECT 2; DEL none; FLUSHDB; FLUSHALL", "2 del none Ok; 2 flushdb Ok; 2 flushall Ok"),
        ("SWAPDB 1 2", "0 swapdb 1 2 Ok"),
        ("SORT l STORE sorted", "0 sort sorted Ok"),
        ("COPY a b DB 3; MOVE a 4", "3 copy b Ok; 0 move a Ok; 4 move a Ok"),
        ("MULTI; INCR a; SELECT 1; INCR b; EXEC", "0 exec>incr a Ok; 1 exec>incr b Ok"),
        ("MULTI; INCR a; DISCARD", ""),
        ("EVAL \"redis.call('set', 'undeclared', 1) error('secret')\" 0", "0 eval>set undeclared Ok"),
        ("CONFIG SET notify-keyspace-events KA", "0 config|set notify-keyspace-events Ok"),
        ("SCRIPT FLUSH; CLIENT KILL ID 1", "0 script|flush Ok; 0 client|kill ID 1 Ok"),
        ("SLOWLOG GET; SLOWLOG RESET; MONITOR", "0 slowlog|reset Ok; 0 monitor Ok"),
        ("CONFIG SET requirepass secret", "0 config|set Rejected(ERR)"),
        ("LPUSH a secret; EXPIRE a 1 secret", "0 lpush a Rejected(WRONGTYPE); 0 expire a Rejected(ERR)"),
        ("SET secret; MSET a b secret", "0 set Rejected(ERR); 0 mset Rejected(ERR)"),
    ] {
        let mut bench = audited_after("SET a 1; RPUSH l 1");
        bench.run(requests);
        assert_eq!(records(&mut bench.executor), expected, "{requests}");
    }
}

#[test]
fn a_misleading_name_of_a_group_hides_no_key() {
    let mut bench = audited_after("XADD hidden 1 a b; XGROUP CREATE hidden streams 0");
    bench.run("XREADGROUP COUNT 1 GROUP streams c STREAMS hidden >");
    assert!(records(&mut bench.executor).ends_with(" hidden Ok"));
}

#[test]
fn only_the_keys_of_a_rejected_command_are_cut_short() {
    let mut bench = audited_after("PING");
    let id = bench.connect_as(user(Standing::Restricted));
    let keys: String = (0..100).map(|number| format!(" own{number:0197}")).collect();
    bench.ask(id, &format!("DEL{keys}; DEL{keys} secret"));
    let audit = bench.executor.take_report().unwrap().audit;
    let sizes = Vec::from_iter(audit.iter().map(|record| (record.keys.len(), record.keys[0].len())));
    assert_eq!(sizes, [(100, 200), (32, 130)]);
    assert!(audit.iter().all(|record| record.user.as_deref() == Some("worker") && record.address.port() == 2));

    bench.ask(id, "SCRIPT FLUSH; EVAL \"redis.pcall('del', 'secret')\" 0");
    assert_eq!(records(&mut bench.executor), "0 script|flush Rejected(NOPERM); 0 eval>del secret Rejected(ERR)");
}

#[test]
fn a_blocking_pop_is_recorded_once_when_it_is_served_even_if_it_was_postponed() {
    let mut bench = audited_after("RPUSH jobs a");
    // A handover waits only for a worker that cannot take its job along.
    let worker = bench.connect_without_session();
    bench.ask(worker, "BLPOP jobs 0");
    assert_eq!(records(&mut bench.executor), "0 blpop jobs Ok");

    bench.run("BLPOP jobs 0");
    bench.executor.step(Event::HandoverPlanned { leaving_gateway: None });
    bench.run("RPUSH jobs b");
    assert_eq!(records(&mut bench.executor), "0 rpush jobs Ok");
    bench.executor.step(Event::HandoverCancelled);
    bench.run("BRPOP jobs 0");
    bench.run("RPUSH jobs c");
    assert_eq!(records(&mut bench.executor), "0 blpop jobs Ok; 0 rpush jobs Ok; 0 brpop jobs Ok");
}

#[test]
fn a_write_is_ok_once_it_is_committed_and_unknown_if_the_epoch_ends_first() {
    let mut node = Node::new();
    set_auditing(&mut node.executor, Auditing::On);
    for requests in ["SET a 1", "SET b 1", "SET c 1; LPOP c"] {
        node.send(0, requests);
    }
    assert_eq!(records(&mut node.executor), "");
    node.succeed(0);
    assert_eq!(records(&mut node.executor), "0 set a Ok");
    node.send(0, "SET open 1");
    node.executor.step(Event::Ended(Reason::STOPPING));
    let expected = "0 set b Unknown; 0 set c Unknown; 0 lpop c Rejected(WRONGTYPE); 0 set open Unknown";
    assert_eq!(records(&mut node.executor), expected);
}

#[test]
fn a_command_without_a_change_or_a_reply_is_recorded() {
    let mut bench = audited_after("PING");
    bench.run("CLIENT REPLY OFF; DEL none");
    assert_eq!(records(&mut bench.executor), "0 del none Ok");
}

#[test]
fn a_request_with_too_many_records_is_undone_and_keeps_only_those_of_lasting_effects() {
    let mut bench = audited_after("PING");
    let script = "local key = ('k'):rep(1e6) for i = 1, 100 do redis.pcall('del', key) end";
    let replies = bench.run(&format!("MULTI; SET a 1; CLIENT KILL ID 1; EVAL \"{script}\" 0; EXEC; EXISTS a"));
    assert!(replies.ends_with("take too much memory, so it was undone; split it :0"), "{replies}");
    assert_eq!(records(&mut bench.executor), "0 exec>client|kill ID 1 Ok; 0 exec Rejected(ERR)");
}

#[test]
fn writes_wait_for_a_reader_that_is_behind_and_reads_go_on() {
    let mut bench = audited_after("SET n 0");
    set_auditing(&mut bench.executor, Auditing::Behind);
    assert_eq!(bench.run("INCR n"), "");
    assert_eq!(bench.run("EVAL \"redis.call('incr', 'n')\" 0"), "");
    assert_eq!(bench.run("MULTI; UNWATCH; INCR n; EXEC"), "+OK +QUEUED +QUEUED");
    assert_eq!(bench.run("GET n; MULTI; GET n; EXEC"), "0 +OK +QUEUED *1 0");
    assert!(bench.executor.next_wakeup().is_some(), "the driver looks at the log again");

    set_auditing(&mut bench.executor, Auditing::On);
    assert_eq!(bench.run("GET n"), "3");
    assert_eq!(records(&mut bench.executor), "0 incr n Ok; 0 eval>incr n Ok; 0 exec>incr n Ok");
}
