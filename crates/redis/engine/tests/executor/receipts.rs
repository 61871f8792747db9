//! A popped element is not lost with its reply.

use std::time::Duration;

use redis_engine::{Bench, ClientEvent, ClientId, Event};

use crate::support::{Talk, bench_with, stored};

/// A worker that has run `pops` on the list `a b c d e`, and has not received their replies.
fn after_unread(mut bench: Bench, pops: &str) -> (Bench, ClientId) {
    let worker = bench.connect();
    bench.run("RPUSH jobs a b c d e");
    bench.send_unread(worker, pops);
    (bench, worker)
}

const GRACE: Duration = Duration::from_millis(200);
const POPS: &str = "BLPOP jobs 0; BRPOP jobs 0; BLMPOP 0 1 jobs LEFT COUNT 2";

#[test]
fn a_failover_pushes_elements_back_in_their_order_and_only_once() {
    let (mut bench, _) = after_unread(Bench::default(), POPS);
    assert_eq!(bench.run("LRANGE jobs 0 -1"), "*1 d");
    bench.fail_over();
    assert_eq!(bench.executor.statistics().returned_elements, 4);
    bench.fail_over();
    assert_eq!(bench.run("LRANGE jobs 0 -1"), "*5 a b c d e");
}

#[test]
fn a_disconnect_pushes_back_only_the_elements_of_that_client() {
    let (mut bench, worker) = after_unread(Bench::default(), POPS);
    let other = bench.connect();
    bench.send_unread(other, "BLPOP jobs 0");
    bench.executor.step(Event::Client(worker, ClientEvent::Closed));
    assert_eq!(bench.run("LRANGE jobs 0 -1"), "*4 a b c e");
}

#[test]
fn the_receipts_of_several_workers_return_in_the_order_of_the_list() {
    let (mut bench, first) = after_unread(Bench::default(), "BLPOP jobs 0");
    let second = bench.connect();
    bench.send_unread(second, "BLPOP jobs 0");
    bench.send_unread(first, "BLPOP jobs 0");
    bench.fail_over();
    assert_eq!(bench.run("LRANGE jobs 0 -1"), "*5 a b c d e");
}

#[test]
fn a_receipt_is_deleted_a_moment_after_the_last_byte_of_its_reply_is_written() {
    let reply_bytes = "*2\r\n$4\r\njobs\r\n$1\r\na\r\n".len() as u64;
    for (written_bytes, left) in [(reply_bytes - 1, ":5"), (reply_bytes, ":4"), (2 * reply_bytes, ":3")] {
        let (mut bench, worker) = after_unread(Bench::default(), "BLPOP jobs 0; BLPOP jobs 0");
        bench.executor.step(Event::Client(worker, ClientEvent::Written { bytes: written_bytes, has_arrived: true }));
        bench.advance(GRACE);
        bench.fail_over();
        assert_eq!(bench.run("LLEN jobs"), left);
    }
}

#[test]
fn a_queue_that_was_worked_off_leaves_nothing() {
    let mut bench = Bench::default();
    assert_eq!(bench.run("RPUSH jobs a; BLPOP jobs 0"), ":1 *2 jobs a");
    bench.advance(GRACE);
    assert_eq!(stored(&bench), []);
}

#[test]
fn a_written_receipt_stays_until_its_client_goes_on() {
    type Action = fn(&mut Bench, ClientId);
    let events: [(Action, _); 3] = [
        (|bench, _| bench.advance(GRACE / 2), ":5"),
        (|bench, id| bench.send_unread(id, "PING"), ":4"),
        (|bench, id| bench.executor.step(Event::Client(id, ClientEvent::InputEnded)), ":4"),
    ];
    for (event, left) in events {
        let (mut bench, worker) = after_unread(Bench::default(), "BLPOP jobs 0");
        assert_eq!(bench.ask(worker, ""), "*2 jobs a");
        event(&mut bench, worker);
        bench.settle();
        bench.fail_over();
        assert_eq!(bench.run("LLEN jobs"), left);
    }
}

#[test]
fn a_returned_element_goes_to_the_next_waiter_with_a_new_receipt() {
    let mut bench = Bench::default();
    let [first, second] = [bench.connect(), bench.connect()];
    [first, second].into_iter().for_each(|id| bench.send_unread(id, "SELECT 7; BRPOP jobs 0"));
    bench.run("SELECT 7; LPUSH jobs a");
    bench.executor.step(Event::Client(first, ClientEvent::Closed));
    assert_eq!(bench.run("SELECT 7; LLEN jobs"), "+OK :0");
    assert_eq!(bench.executor.statistics().blocked_clients, 0);
    bench.fail_over();
    assert_eq!(bench.run("LLEN jobs; SELECT 7; LRANGE jobs 0 -1"), ":0 +OK *1 a");
}

#[test]
fn a_worker_that_has_closed_its_half_gets_no_element() {
    let mut bench = Bench::default();
    let worker = bench.connect();
    bench.send_unread(worker, "BLPOP jobs 0");
    bench.executor.step(Event::Client(worker, ClientEvent::InputEnded));
    assert_eq!(bench.run("RPUSH jobs a; LLEN jobs"), ":1 :1");
    assert!(bench.closed.contains(&worker));
}

#[test]
fn the_setting_turns_receipts_off() {
    let (mut bench, _) = after_unread(bench_with(|settings| settings.has_receipts = false), POPS);
    bench.fail_over();
    assert_eq!(bench.run("LRANGE jobs 0 -1"), "*1 d");
}

#[test]
fn other_pops_leave_no_receipt() {
    for pop in [
        "LPOP jobs",
        "LMPOP 1 jobs LEFT",
        "BLMOVE jobs active LEFT LEFT 0",
        "MULTI; BLPOP jobs 0; EXEC",
        "EVAL \"return redis.call('blpop', 'jobs', 0)\" 0",
        "CLIENT REPLY OFF; BLPOP jobs 0",
    ] {
        let (mut bench, _) = after_unread(Bench::default(), pop);
        bench.fail_over();
        assert_eq!(bench.run("LRANGE jobs 0 -1"), "*4 b c d e", "{pop}");
    }
}

#[test]
fn nothing_returns_after_a_flush_or_into_another_type() {
    for (change, kind) in [("FLUSHDB", "+none"), ("SET jobs 1", "+string")] {
        let (mut bench, worker) = after_unread(Bench::default(), POPS);
        bench.run(change);
        bench.executor.step(Event::Client(worker, ClientEvent::Closed));
        assert_eq!(bench.run("TYPE jobs; DEL other jobs").split(' ').next(), Some(kind));
        assert_eq!(stored(&bench), []);
    }
}

#[test]
fn a_list_that_a_pop_has_emptied_returns_with_its_deadline() {
    for (meanwhile, seconds, expected) in [
        ("PING", 4, "*2 a b :6"),
        ("PING", 11, "*0 :-2"),
        // A list that exists has its own deadline, or none.
        ("RPUSH jobs c", 11, "*3 a c b :-1"),
        ("RPUSH jobs c; EXPIRE jobs 20", 11, "*3 a c b :9"),
    ] {
        let mut bench = Bench::default();
        let worker = bench.connect();
        bench.send_unread(worker, "RPUSH jobs a b; EXPIRE jobs 10; BLPOP jobs 0; BRPOP jobs 0");
        bench.run(meanwhile);
        bench.advance(Duration::from_secs(seconds));
        bench.fail_over();
        assert_eq!(bench.run("LRANGE jobs 0 -1; TTL jobs"), expected, "{meanwhile}, {seconds} s");
    }
}
