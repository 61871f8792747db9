//! What happens at the limits of values, transactions, replies and buffers.

use redis_engine::Bench;

use crate::support::{MIB, Talk, bench_with, ending_in, stored};

#[test]
fn a_value_has_at_most_16_mib() {
    let mut bench = Bench::default();
    let id = bench.connect();
    assert_eq!(bench.send(id, &ending_in(&["SET", "a"], 16 * MIB)), b"+OK\r\n");
    assert!(bench.ask(id, "APPEND a x").starts_with("-ERR string exceeds maximum allowed size"));
    assert_eq!(bench.ask(id, "STRLEN a; *1; $16777217"), ":16777216 -ERR Protocol error: invalid bulk length");
    assert!(bench.closed.contains(&id));
}

#[test]
fn a_transaction_that_queues_too_much_fails() {
    let mut bench = Bench::default();
    let (id, request) = (bench.connect(), ending_in(&["SET", "a"], 16 * MIB));
    bench.ask(id, "MULTI");
    (0..3).for_each(|_| assert_eq!(bench.send(id, &request), b"+QUEUED\r\n"));
    assert_eq!(bench.send(id, &request), b"-ERR the transaction exceeds 64 MiB; split it\r\n");
    assert!(bench.ask(id, "EXEC").starts_with("-EXECABORT"));
    assert_eq!(stored(&bench), []);
}

#[test]
fn a_transaction_that_changes_too_much_is_undone() {
    let mut bench = Bench::default();
    let copies: String = (0..5).map(|key| format!("SETRANGE {key} 15000000 x; ")).collect();
    let replies = bench.run(&format!("SET a 1; MULTI; DEL a; SELECT 1; {copies}EXEC; GET a"));
    assert!(replies.ends_with("-ERR the changes exceed 64 MiB and were undone; split the request 1"), "{replies}");
    assert_eq!(stored(&bench).len(), 1);
}

#[test]
fn the_names_of_changed_keys_count_as_changes_once_for_each_command() {
    let mut bench = Bench::default();
    let mut run = |calls: &str| bench.run(&format!("EVAL \"local key = string.rep('k', 4e6) {calls}\" 0"));
    assert_eq!(run("return redis.call('rpush', key, string.byte(key, 1, 1000))"), ":1000");
    let reply = run("for _ = 1, 20 do redis.call('lpop', key) end");
    assert!(reply.starts_with("-ERR the changes exceed 64 MiB"), "{reply}");
}

#[test]
fn a_short_request_cannot_make_an_endless_reply() {
    let mut bench = bench_with(|settings| settings.buffer_bytes = 32 * MIB);
    let id = bench.connect();
    bench.send(id, &ending_in(&["SET", "a"], 4 * MIB));
    bench.send(id, &ending_in(&["HSET", "h", "a"], 4 * MIB));
    let (keys, gets) = (" a".repeat(70), "GET a; ".repeat(70));
    for request in [
        format!("MGET{keys}"),
        format!("HMGET h{keys}"),
        format!("MULTI; {gets}EXEC"),
        "HRANDFIELD h -70 WITHVALUES".into(),
    ] {
        assert!(
            bench
                .ask(id, &request)
                .ends_with("-ERR the request needs more than 64 MiB of memory and was undone; ask for less"),
            "{request}"
        );
    }
}

#[test]
fn a_client_that_does_not_read_waits_and_others_go_on() {
    let mut bench = Bench::default();
    let slow = bench.connect();
    bench.run("SETRANGE a 12000000 x");
    bench.send_unread(slow, "GET a; GET a; GET a; INCR n");
    assert_eq!(bench.run("GET n"), "$-1");
    assert!(bench.send(slow, b"").len() > 36_000_000);
    assert_eq!(bench.run("GET n"), "1");
}

#[test]
fn a_subscriber_that_does_not_read_is_disconnected() {
    let mut bench = Bench::default();
    let [slow, publisher] = [bench.connect(), bench.connect()];
    bench.ask(slow, "SUBSCRIBE news");
    let message = ending_in(&["PUBLISH", "news"], 12 * MIB);
    (0..4).for_each(|_| assert_eq!(bench.send(publisher, &message), b":1\r\n"));
    assert_eq!(bench.ask(publisher, "PUBLISH news x"), ":0");
    assert_eq!(Vec::from_iter(bench.closed), [slow]);
}

#[test]
fn an_entry_reaches_more_blocked_readers_than_the_buffers_hold_copies() {
    let mut bench = bench_with(|settings| settings.buffer_bytes = MIB);
    let ([writer, readers @ ..], read) = ([(); 11].map(|()| bench.connect()), "XREAD BLOCK 0 STREAMS news 0");
    readers.iter().for_each(|reader| assert_eq!(bench.ask(*reader, read), ""));
    bench.send(writer, &ending_in(&["XADD", "news", "1-1", "text"], MIB / 4));
    let replies = readers.map(|reader| bench.ask(reader, ""));
    assert!(replies.iter().all(|reply| reply.len() > MIB / 4));
}

#[test]
fn an_element_stops_on_its_way_through_blocked_clients_when_the_changes_grow_too_large() {
    let mut bench = bench_with(|settings| settings.buffer_bytes = MIB);
    (0..10).for_each(|from| _ = bench.run(&format!("CLIENT REPLY OFF; BLMOVE {from} {} LEFT LEFT 0", from + 1)));
    let writer = bench.connect();
    bench.send(writer, &ending_in(&["RPUSH", "0"], MIB / 4));
    assert_eq!(bench.ask(writer, "KEYS *; LLEN 4"), "*1 4 :1");
}

#[test]
fn a_transaction_that_has_published_too_much_cannot_subscribe() {
    let mut bench = Bench::default();
    let [subscriber, publisher] = [bench.connect(), bench.connect()];
    let patterns: String = (0..1_000).map(|number| format!(" [a{number}]")).collect();
    bench.ask(subscriber, &format!("PSUBSCRIBE{patterns}"));
    let replies = bench.ask(publisher, &format!("MULTI; {}SUBSCRIBE a; EXEC", "PUBLISH a b; ".repeat(260)));
    assert!(replies.ends_with("has published too much; change subscriptions outside it"), "{replies}");
    assert_eq!(bench.ask(subscriber, "").matches("pmessage").count(), 260_000);
    assert_eq!(bench.ask(publisher, "SUBSCRIBE a"), "*3 subscribe a :1");
}

#[test]
fn the_connection_that_holds_most_is_closed_when_all_hold_too_much() {
    let names: String = (0..5_000).map(|name| format!(" {name}")).collect();
    let mut unfinished = ending_in(&["SET", "a"], 2 * MIB);
    unfinished.truncate(3 * MIB / 2);
    for hoard in [
        unfinished,
        [&b"MULTI\r\n"[..], &ending_in(&["SET", "a"], MIB)].concat(),
        [&b"BLPOP jobs 0\r\n"[..], &ending_in(&["SET", "a"], MIB)].concat(),
        format!("SUBSCRIBE{names}\r\n").into(),
        format!("WATCH{names}\r\n").into(),
        format!("BLPOP{names} 0\r\n").into(),
    ] {
        let mut bench = bench_with(|settings| settings.buffer_bytes = MIB);
        let [modest, greedy] = [bench.connect(), bench.connect()];
        bench.ask(modest, "MULTI; INCR n");
        bench.send(greedy, &hoard);
        assert_eq!(bench.ask(modest, "EXEC"), "*1 :1");
        assert_eq!(Vec::from_iter(bench.closed), [greedy], "{}", hoard[..9].escape_ascii());
    }
}

#[test]
fn a_request_of_a_browser_runs_nothing() {
    let mut bench = Bench::default();
    bench.run("POST / HTTP/1.1; Host: localhost; ; SET a 1");
    assert_eq!((bench.closed.len(), stored(&bench)), (1, vec![]));
}
