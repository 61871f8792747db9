//! The memory of connections is counted as it is, and a shortage delays clients instead of closing them.

use redis_engine::{Bench, ClientEvent, ClientId, Event, Settings, WINDOW_BYTES};

use crate::commits::Node;
use crate::support::{MIB, Talk, bench_with, client_bytes, closures, ending_in};

/// A node whose memory for replies is taken by the returned client, until that reads.
fn short_of_memory() -> (Bench, ClientId) {
    let mut bench = bench_with(|settings| settings.buffer_bytes = MIB);
    let reader = bench.connect();
    bench.send_unread(reader, "SETRANGE a 999999 x; GET a");
    (bench, reader)
}

#[test]
fn what_is_written_is_free() {
    let mut bench = bench_with(|settings| settings.buffer_bytes = MIB);
    bench.run("SETRANGE page 5000 x");
    let clients = [(); 100].map(|()| bench.connect());
    let before = client_bytes(&mut bench);
    for id in clients.into_iter().cycle().take(2_100) {
        assert!(bench.send(id, b"GET page\r\n").len() > 5_000);
    }
    assert!(client_bytes(&mut bench) < before + 5_000);
    assert_eq!(closures(&mut bench), []);
}

#[test]
fn subscribers_share_a_long_message() {
    let mut bench = bench_with(|settings| settings.buffer_bytes = 2 * MIB);
    let [publisher, subscribers @ ..] = [(); 41].map(|()| bench.connect());
    let kinds = [("SUBSCRIBE news", "*3 message"), ("HELLO 3; PSUBSCRIBE n*", ">4 pmessage n*")];
    let subscribers = || subscribers.into_iter().zip(kinds.into_iter().cycle());
    subscribers().for_each(|(id, (request, _))| _ = bench.ask(id, request));
    assert_eq!(bench.send(publisher, &ending_in(&["PUBLISH", "news"], MIB / 2)), b":40\r\n");
    assert!((MIB / 2..2 * MIB).contains(&client_bytes(&mut bench)));
    for (id, (_, start)) in subscribers() {
        assert!(bench.ask(id, "") == format!("{start} news {}", "x".repeat(MIB / 2)));
    }
    assert!(client_bytes(&mut bench) < MIB / 4);
}

#[test]
fn a_publisher_waits_until_its_subscribers_have_caught_up() {
    let mut bench = bench_with(|settings| settings.buffer_bytes = MIB);
    let [publisher, subscriber] = [bench.connect(), bench.connect()];
    bench.ask(subscriber, "SUBSCRIBE news");
    let replies = [(); 3].map(|()| bench.send(publisher, &ending_in(&["PUBLISH", "news"], 600_000)).len());
    assert_eq!((replies, bench.run("INCR n")), ([4, 4, 0], ":1".into()));
    assert_eq!(bench.ask(subscriber, "").matches("message").count(), 3);
    assert_eq!((bench.ask(publisher, ""), closures(&mut bench)), (":1".into(), vec![]));
}

#[test]
fn a_large_reply_waits_for_memory_and_its_request_takes_effect_once() {
    let script = "EVAL \"redis.call('incr', 'n') return redis.call('get', 'a')\" 0";
    for request in ["GET a; INCR n", "GETDEL a; INCR n", "MULTI; INCR n; GET a; EXEC", script] {
        let (mut bench, reader) = short_of_memory();
        let id = bench.connect();
        assert!(bench.ask(id, request).len() < 100);
        assert_eq!(bench.run("GET n; STRLEN a; INCR small"), "$-1 :1000000 :1");
        bench.ask(reader, "");
        assert!(bench.ask(id, "").len() >= 1_000_000);
        assert_eq!((bench.run("GET n"), closures(&mut bench)), ("1".into(), vec![]), "{request}");
    }
}

#[test]
fn a_postponed_transaction_still_watches_its_keys() {
    let (mut bench, reader) = short_of_memory();
    let id = bench.connect();
    bench.ask(id, "WATCH n; MULTI; GET a; EXEC");
    bench.run("INCR n");
    bench.ask(reader, "");
    assert!(bench.ask(id, "") == "*-1");
}

#[test]
fn a_transaction_that_cannot_be_undone_is_not_postponed() {
    let (mut bench, _) = short_of_memory();
    assert_eq!(bench.run("MULTI; GET a; SUBSCRIBE b c; EXEC").matches("subscribe").count(), 2);
}

#[test]
fn large_requests_that_do_not_fit_together_are_received_in_turn() {
    let mut node = Node::with(Settings { buffer_bytes: 8 * MIB, ..Settings::default() });
    let request = ending_in(&["EXISTS"], 6 * MIB);
    let mut sent_bytes = [0; 2];
    for client in (0..2).cycle().take(200) {
        let end = request.len().min(node.credit_bytes[client] + WINDOW_BYTES);
        node.executor
            .step(Event::Client(ClientId(client as u64), ClientEvent::Input(request[sent_bytes[client]..end].into())));
        sent_bytes[client] = end;
        node.flush();
        node.settle();
    }
    assert_eq!([node.take(0), node.take(1)], [":0", ":0"]);
}

#[test]
fn each_connection_that_the_server_ends_has_a_reason() {
    for (request, expected) in [
        (&b"QUIT\r\n"[..], None),
        (b"*x\r\n", Some("protocol_error")),
        (b"POST / HTTP/1.1\r\n", Some("http")),
        (b"CLIENT KILL ID 1\r\n", Some("killed")),
        (&ending_in(&["WATCH"], 2 * MIB), Some("request_memory")),
    ] {
        let mut bench = bench_with(|settings| settings.buffer_bytes = MIB);
        let [_, id] = [bench.connect(), bench.connect()];
        bench.send(id, request);
        assert_eq!(bench.closed.len(), 1);
        assert_eq!(closures(&mut bench), Vec::from_iter(expected.map(|label| (label, 1))));
    }
}
