//! What is committed is delivered to a client that keeps reading, and a request that is refused changes nothing.

use std::time::Duration;

use redis_engine::{Bench, ClientEvent, ClientId, Event, Reason};
use redis_resp::Reply;

use crate::support::{MIB, Talk, bench_with, client_bytes, closures, fill, stored_data, strings};

/// So many elements of a kilobyte exceed the buffers of [`small_node`] several times.
const ELEMENTS: usize = 4_000;

fn small_node() -> Bench {
    bench_with(|settings| settings.buffer_bytes = MIB)
}

fn with_backlog(mut bench: Bench) -> (Bench, ClientId) {
    fill(&mut bench, ELEMENTS, "RPUSH k $");
    let id = bench.connect();
    (bench, id)
}

fn assert_is_backlog(bytes: &[u8]) {
    let elements = strings(&Reply::decode(bytes).unwrap().expect("the reply is whole").0);
    assert!(elements.iter().map(|element| element.parse::<usize>().unwrap()).eq(1..=ELEMENTS));
}

fn pass(bench: &mut Bench, seconds: u32) {
    (0..seconds * 10).for_each(|_| bench.advance(Duration::from_millis(100)));
}

#[test]
fn every_drain_arrives_whole_and_in_order_while_its_key_is_replaced() {
    let families: [(_, &[_], &[_]); 5] = [
        ("RPUSH k $", &["LRANGE k 0 -1", "LPOP k 9999", "LMPOP 1 k LEFT COUNT 9999", "SORT k"], &["RPOP k 9999"]),
        ("HSET k $ v", &["HGETALL k", "HKEYS k"], &[]),
        ("SADD k $", &["SMEMBERS k", "SPOP k 9999", "SUNION k"], &[]),
        ("ZADD k # $", &["ZRANGE k 0 -1 WITHSCORES", "ZMPOP 1 k MIN COUNT 9999"], &["ZPOPMAX k 9999"]),
        ("XADD k #-0 f $", &["XRANGE k - +", "XREAD STREAMS k 0"], &["XREVRANGE k + -"]),
    ];
    for (write, ascending, descending) in families {
        let mut bench = small_node();
        fill(&mut bench, ELEMENTS / 2, write);
        bench.run("RENAME k original");
        for read in ascending.iter().chain(descending) {
            let id = bench.connect();
            bench.send_unread(id, &format!("COPY original k REPLACE; MULTI; {read}; DEL k; EXEC; ECHO end"));
            assert_eq!(bench.run("EXISTS k; SET k other"), ":0 +OK");
            let replies = bench.ask(id, "");
            let elements = replies.split(' ').filter(|word| word.len() == 1_000);
            let mut numbers: Vec<usize> = elements.map(|element| element.parse().unwrap()).collect();
            if descending.contains(read) {
                numbers.reverse();
            }
            assert!(numbers.into_iter().eq(1..=ELEMENTS / 2) && replies.ends_with(" end"), "{read}");
        }
        assert_eq!(closures(&mut bench), []);
    }
}

#[test]
fn readers_of_a_collection_share_its_memory_however_large_its_elements() {
    let (mut bench, id) = with_backlog(small_node());
    bench.ask(id, "EVAL \"redis.call('hset', 'h', 'f', string.rep('x', 3e6))\" 0");
    let readers = [(); 20].map(|()| bench.connect());
    for (reader, read) in readers.into_iter().zip(["LRANGE k 0 -1", "HVALS h"].iter().cycle()) {
        bench.send_unread(reader, read);
    }
    pass(&mut bench, 1);
    assert!(client_bytes(&mut bench) < MIB);
    assert_is_backlog(&bench.send(readers[18], b""));
    assert!(bench.ask(readers[19], "") == format!("*1 {}", "x".repeat(3_000_000)));
}

#[test]
fn a_slow_reader_is_kept_and_its_deleted_data_counts_until_it_is_read() {
    let (mut bench, id) = with_backlog(bench_with(|settings| {
        settings.buffer_bytes = MIB;
        settings.quota_bytes = 5 << 20;
    }));
    bench.send_unread(id, "LPOP k 9999");
    fill(&mut bench, ELEMENTS, "RPUSH other $");
    pass(&mut bench, 1);
    assert!(bench.run("SET a 1").starts_with("-OOM"));
    let next = bench.connect();
    assert_eq!([bench.ask(next, "LPOP other 9999"), bench.run("LLEN other")], ["", ":4000"]);

    let mut received = Vec::new();
    for _ in 0..4 {
        pass(&mut bench, 8);
        received.extend(bench.read_once(id));
    }
    received.extend(bench.send(id, b""));
    assert_is_backlog(&received);
    pass(&mut bench, 1);
    assert_is_backlog(&bench.send(next, b""));
    assert_eq!((bench.run("SET a 1"), closures(&mut bench)), ("+OK".into(), vec![]));
}

#[test]
fn a_reader_that_has_stopped_is_closed_only_when_its_memory_is_needed() {
    let (mut bench, id) = with_backlog(bench_with(|settings| {
        settings.buffer_bytes = MIB;
        settings.quota_bytes = 5 << 20;
    }));
    bench.send_unread(id, "LPOP k 9999");
    pass(&mut bench, 12);
    assert_eq!(closures(&mut bench), []);
    bench.run("SETRANGE other 4000000 x");
    pass(&mut bench, 1);
    assert_eq!((closures(&mut bench), bench.run("SET a 1")), (vec![("stalled", 1)], "+OK".into()));
}

#[test]
fn a_long_request_of_another_client_is_no_stall() {
    let mut bench = small_node();
    let id = bench.connect();
    bench.send_unread(id, "SETRANGE a 2000000 x; GET a");
    bench.advance(Duration::from_secs(30));
    assert_eq!(closures(&mut bench), []);
    pass(&mut bench, 11);
    assert_eq!(closures(&mut bench), [("stalled", 1)]);
}

#[test]
fn a_committed_reply_outlasts_its_epoch_and_nothing_else_does() {
    let mut bench = small_node();
    fill(&mut bench, ELEMENTS, "RPUSH k $");
    // A session would move to the next executor.
    let [id, idle] = [(); 2].map(|()| bench.connect_without_session());
    bench.send_unread(id, "LPOP k 9999; PING");
    bench.executor.step(Event::Client(idle, ClientEvent::Input(b"INCR n\r\n"[..].into())));
    assert_eq!(bench.executor.work().requests.len(), 1);
    bench.executor.step(Event::Ended(Reason::STOPPING));
    let late = bench.connect_without_session();
    assert_eq!([bench.ask(idle, ""), bench.ask(late, "GET n")], ["", ""]);
    assert_eq!(bench.closed, [idle, late].into());
    let received = bench.send(id, b"");
    assert_is_backlog(&received);
    assert!(received.ends_with(b"4000\r\n"));
    assert!(bench.closed.contains(&id));

    (0..id.0).for_each(|filler| bench.disconnect(ClientId(filler)));
    assert_eq!(bench.executor.statistics().clients, 0);
}

#[test]
fn a_receipt_after_a_listing_waits_for_its_own_reply() {
    let (mut bench, id) = with_backlog(small_node());
    bench.send_unread(id, "LRANGE k 0 -1; BLPOP k 0");
    while bench.run("LLEN k") == ":4000" {
        bench.read_once(id);
    }
    bench.executor.step(Event::Client(id, ClientEvent::Written { bytes: 4_000_000, has_arrived: true }));
    pass(&mut bench, 1);
    bench.fail_over();
    assert_eq!(bench.run("LLEN k"), ":4000");
}

#[test]
fn a_command_without_room_undoes_its_transaction_or_script() {
    let mut bench = small_node();
    bench.run("SADD k a; SET n 1");
    let before = stored_data(&bench);
    for request in [
        "MULTI; INCR n; SRANDMEMBER k -99999999; DEL k; EXEC",
        "EVAL \"redis.call('incr', 'n') redis.pcall('srandmember', 'k', -99999999) redis.call('del', 'k')\" 0",
        "EVAL \"for _ = 1, 9 do redis.call('rpush', 'l', string.rep('x', 4e6)) end redis.pcall('lpop', 'l', 9)\" 0",
    ] {
        let replies = bench.run(request);
        assert!(replies.ends_with("needs more than 64 MiB of memory and was undone; ask for less"), "{replies}");
        assert!(stored_data(&bench) == before);
    }
}
