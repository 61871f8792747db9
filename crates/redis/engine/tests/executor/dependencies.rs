//! A reply waits for what it depends on, and for nothing else.

use std::time::Duration;

use redis_engine::{ClientEvent, Event, Request};

use crate::commits::Node;

const DATA: &str = "SET a 1; SET b 2; HSET h f v; RPUSH l a; XADD s 1 f v; XGROUP CREATE s g 0";

#[derive(Debug, PartialEq, Eq)]
enum Awaited {
    Nothing,
    Proof,
    Commit,
}

/// Its first run stores it, and so is a write.
const SCRIPT: &str = "EVAL \"return redis.call('GET', 'b')\" 0";

fn with_data() -> Node {
    let mut node = Node::new();
    node.send(0, DATA);
    node.send(0, SCRIPT);
    node.settle();
    node.take(0);
    node
}

/// Sends a request as client 1, and finds out what releases its reply.
fn awaited_by(node: &mut Node, request: &str) -> Awaited {
    node.send(1, request);
    if !node.take(1).is_empty() {
        return Awaited::Nothing;
    }
    while let Some(read) = node.requests.iter().position(|request| matches!(request, Request::Read { .. })) {
        node.succeed(read);
    }
    if !node.take(1).is_empty() {
        return Awaited::Proof;
    }
    node.settle();
    assert_ne!(node.take(1), "", "{request} is never answered");
    Awaited::Commit
}

/// The write is tried in a batch that is proposed, and in one that is still open behind two others.
#[track_caller]
fn check(write: &str, requests: &[&str], expected: &Awaited) {
    for request in requests {
        for earlier_batches in [0, 2] {
            let mut node = with_data();
            (0..earlier_batches).for_each(|_| node.send(0, "INCR other"));
            node.send(0, write);
            assert_eq!(awaited_by(&mut node, request), *expected, "{request} during {write}");
        }
    }
}

#[test]
fn replies_without_data_wait_for_no_other_client() {
    let requests =
        ["PING", "ECHO a", "TIME", "SELECT 1", "MULTI; SET a 3; DISCARD", "CLIENT SETNAME a", "COMMAND COUNT"];
    check("FLUSHALL", &requests, &Awaited::Nothing);
}

#[test]
fn reads_of_other_keys_wait_only_for_a_proof() {
    let requests =
        ["GET b", "GET none", "HGETALL h", "SELECT 1; GET a", "SETNX b 3", "WATCH b; MULTI; GET b; EXEC", SCRIPT];
    check("SET a 3", &requests, &Awaited::Proof);
    check("SET a 3", &["HELLO 3", "ROLE", "SENTINEL masters"], &Awaited::Proof);
}

#[test]
fn reads_of_a_changed_key_wait_for_its_commit() {
    let script = "EVAL \"return redis.call('GET', 'a')\" 0";
    let reads = [
        "GET a",
        "MGET b a",
        "TTL a",
        "TYPE a",
        "LLEN a",
        "WATCH a",
        "MULTI; GET a; EXEC",
        "SORT l BY none GET *",
        script,
    ];
    for write in ["SET a 3", "DEL a", "EXPIRE a 9", "RENAME a c", "RENAME b a", "MOVE a 1", "FLUSHDB", "SWAPDB 0 1"] {
        check(write, &reads, &Awaited::Commit);
    }
    check("HSET h f w", &["HGET h f", "HSCAN h 0"], &Awaited::Commit);
    check("COPY a a DB 1", &["SELECT 1; GET a"], &Awaited::Commit);
    // This write would not fail a `WATCH`.
    check("XREADGROUP GROUP g c STREAMS s >", &["XPENDING s g", "XINFO GROUPS s"], &Awaited::Commit);
    check("SCRIPT LOAD \"return 1\"", &["EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0"], &Awaited::Commit);
}

#[test]
fn what_names_no_keys_waits_for_all_writes() {
    let script = "EVAL \"return redis.call('DBSIZE')\" 0";
    let requests =
        ["DBSIZE", "KEYS *", "SCAN 0", "RANDOMKEY", "INFO", "WAIT 0 0", "PUBLISH a b", "MULTI; DBSIZE; EXEC", script];
    check("SET c 3", &requests, &Awaited::Commit);
}

#[test]
fn a_read_waits_for_an_expiry_in_the_background() {
    let mut node = with_data();
    node.send(0, "PEXPIRE a 100");
    node.settle();
    node.wait();
    assert_eq!(node.executor.statistics().expired_keys, 1);
    assert_eq!(awaited_by(&mut node, "GET a"), Awaited::Commit);
}

#[test]
fn a_failed_transaction_waits_for_the_write_that_has_failed_it() {
    let mut node = with_data();
    assert_eq!(awaited_by(&mut node, "WATCH a"), Awaited::Proof);
    node.send(0, "SET a 3");
    assert_eq!(awaited_by(&mut node, "MULTI; EXEC"), Awaited::Commit);
}

#[test]
fn a_read_waits_for_no_write_after_the_one_that_it_has_seen() {
    let mut node = with_data();
    node.send(0, "SET a 3");
    node.send(0, "SET b 4");
    node.send(1, "GET a");
    node.succeed(2);
    node.succeed(0);
    assert_eq!((node.take(0), node.take(1)), ("+OK".into(), "3".into()));
}

#[test]
fn a_write_that_was_undone_keeps_no_read_waiting() {
    let mut node = with_data();
    node.send(0, "MULTI; SET a 3; SETRANGE w 16777000 x; COPY w x; COPY w y; COPY w z; COPY w zz; EXEC");
    node.settle();
    assert!(node.take(0).contains("were undone"));
    assert_eq!(awaited_by(&mut node, "GET a"), Awaited::Proof);
}

#[test]
fn replies_wait_for_earlier_requests_of_their_connection() {
    for (earlier, request) in
        [("SET c 3", "PING"), ("SET c 3", "GET b"), ("CLIENT REPLY OFF; SET c 3", "CLIENT REPLY ON")]
    {
        let mut node = with_data();
        node.send(1, earlier);
        assert_eq!(awaited_by(&mut node, request), Awaited::Commit, "{request} after {earlier}");
    }
}

#[test]
fn the_next_reply_to_a_worker_waits_until_its_receipt_is_deleted() {
    let mut node = with_data();
    assert_eq!(awaited_by(&mut node, "BLPOP l 0"), Awaited::Commit);
    node.executor.step(Event::Client(
        redis_engine::ClientId(1),
        ClientEvent::Written { bytes: "*2 $1 l $1 a ".replace(' ', "\r\n").len() as u64, has_arrived: true },
    ));
    assert_eq!(awaited_by(&mut node, "PING"), Awaited::Commit);
}

#[test]
fn ping_passes_only_shortly_after_a_proof() {
    let mut node = with_data();
    node.send(0, "SET a 3");
    node.clock.now.update(|now| now + Duration::from_millis(100));
    assert_eq!(awaited_by(&mut node, "PING"), Awaited::Proof);
    assert_eq!(awaited_by(&mut node, "PING"), Awaited::Nothing);
}
