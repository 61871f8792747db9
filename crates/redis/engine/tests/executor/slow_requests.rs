//! No request keeps the executor from its other clients for long. The clock of these tests moves on at each reading.

use std::sync::Arc;
use std::time::Duration;

use redis_engine::{Anybody, ClientEvent, ClientId, Event, Peer};

use crate::commits::Node;
use crate::support::lines;

const UNDONE: &str = "-ERR the request exceeded 30 seconds and was undone; split it, or simplify its patterns";
const SCRIPT_UNDONE: &str = "-ERR the script exceeded 5 seconds, and its writes were undone; split its work";

fn ask(node: &mut Node, client: u8, requests: &str) -> String {
    node.send(client.into(), requests);
    node.settle();
    node.take(client.into())
}

/// A node on which client 1 has sent `requests`, and whose clock then begins to move.
fn node_after(requests: &str) -> Node {
    let mut node = Node::new();
    assert!(!ask(&mut node, 1, requests).contains("-ERR"));
    node.clock.step.set(Duration::from_secs(1));
    node
}

/// A name, and two patterns that take millions of steps to differ from it.
fn slow_matches() -> (String, [String; 2]) {
    ("a".repeat(6_000), [format!("*{}b", "a".repeat(3_000)), format!("*[{}]", "b".repeat(3_000))])
}

/// The request ends at its own limit, and in a script at that of the script.
fn check_is_stopped(node: &mut Node, request: &str) {
    let script = "redis.call('incr', 'n') return redis.pcall(unpack(ARGV))";
    assert_eq!(ask(node, 0, request), UNDONE, "{request:.20}");
    assert_eq!(ask(node, 0, &format!("EVAL \"{script}\" 0 {request}")), SCRIPT_UNDONE, "{request:.20}");
    assert_eq!(ask(node, 0, "EXISTS n"), ":0", "{request:.20}");
}

#[test]
fn a_slow_pattern_is_stopped() {
    let (name, patterns) = slow_matches();
    let node =
        &mut node_after(&format!("SET {name} 1; HSET h {name} 1; SADD s {name}; ZADD z 1 {name}; SUBSCRIBE {name}"));
    for command in ["KEYS", "SCAN 0 MATCH", "HSCAN h 0 MATCH", "SSCAN s 0 MATCH", "ZSCAN z 0 MATCH", "PUBSUB CHANNELS"]
    {
        patterns.iter().for_each(|pattern| check_is_stopped(node, &format!("{command} {pattern}")));
        assert!(ask(node, 0, &format!("{command} *a")).contains(&name), "{command}");
    }
}

#[test]
fn a_command_that_names_a_set_too_often_is_stopped_and_stores_nothing() {
    let members = |letter: char| (0..200).map(|number| format!(" {letter}{number}")).collect::<String>();
    let (node, keys) = (&mut node_after(&format!("SADD s{}; SADD t{}", members('s'), members('t'))), " s".repeat(200));
    for command in [
        "SUNION",
        "SINTER",
        "SDIFF t",
        "SUNIONSTORE n",
        "SINTERSTORE t",
        "SINTERCARD 200",
        "ZUNION 200",
        "ZINTERSTORE n 200",
        "ZDIFF 201 t",
        "ZINTERCARD 200",
    ] {
        check_is_stopped(node, &format!("{command}{keys}"));
    }
    assert_eq!(ask(node, 0, "SINTERCARD 2 t t; SINTERCARD 2 s t"), ":200 :0");
}

#[test]
fn a_transaction_outlasts_one_endless_script_but_not_many() {
    let (node, endless) = (&mut node_after("PING"), "EVAL \"while true do end\" 0; ");
    assert!(ask(node, 0, &format!("MULTI; {endless}INCR n; EXEC")).ends_with(&format!("*2 {SCRIPT_UNDONE} :1")));
    assert!(ask(node, 0, &format!("MULTI; INCR n; {}EXEC", endless.repeat(10))).ends_with(UNDONE));
    assert_eq!(ask(node, 0, "GET n"), "1");
}

#[test]
fn a_subscriber_whose_pattern_cannot_be_matched_in_time_is_disconnected() {
    let (name, [pattern, _]) = slow_matches();
    let node = &mut node_after(&format!("CONFIG SET notify-keyspace-events KA; PSUBSCRIBE {pattern}"));
    check_is_stopped(node, &format!("PUBLISH {name} hello"));
    assert_eq!(ask(node, 0, &format!("PUBSUB NUMPAT; SET {name} 1; PUBSUB NUMPAT; GET {name}")), ":1 +OK :0 1");
}

#[test]
fn a_blocked_client_that_one_request_wakes_in_vain_for_too_long_gets_an_error() {
    let each = |part: fn(u32) -> String| (0..40).map(part).collect::<String>();
    let node = &mut node_after(&format!("XREAD BLOCK 0 STREAMS{}{}", each(|n| format!(" s{n}")), " 9-9".repeat(40)));
    assert_eq!([ask(node, 0, "XADD s0 1-1 a b"), node.take(1)], ["1-1", ""]);
    ask(node, 0, &format!("SELECT 1{}", each(|n| format!("; XADD s{n} 2-2 a b"))));
    assert_eq!(ask(node, 0, "SWAPDB 0 1"), "+OK");
    assert!(node.take(1).starts_with("-ERR serving the clients that woke together"));
}

#[test]
fn other_clients_get_their_turn_within_a_pipeline_of_slow_requests() {
    let node = &mut node_after("PING");
    node.send(0, "INCR n; INCR n; INCR n");
    assert_eq!(ask(node, 1, "INCR n"), ":2");
    assert_eq!(node.take(0), ":1 :3 :4");
}

/// Each round costs a packet for each subscriber, which takes longer than many messages do.
#[test]
fn a_round_takes_a_whole_burst_of_messages_only_if_many_clients_receive_them() {
    for (subscribers, is_one_round) in [(2, false), (1_000, true)] {
        let Node { mut executor, clock, .. } = Node::new();
        let input = |id, requests: &str| Event::Client(ClientId(id), ClientEvent::Input(lines(requests)[..].into()));
        for id in 2..2 + subscribers {
            let peer = Peer { address: ([127, 0, 0, 1], 1).into(), user: Arc::new(Anybody) };
            executor.step(Event::Client(ClientId(id), ClientEvent::opened(peer, None)));
            executor.step(input(id, "SUBSCRIBE news"));
        }
        executor.work();

        clock.step.set(Duration::from_micros(20));
        executor.step(input(0, &["PUBLISH news hello"; 100].join("; ")));
        executor.work();
        assert_eq!(executor.statistics().commands == subscribers + 100, is_one_round, "{subscribers} subscribers");
    }
}

/// At this pace each round takes one step, so some end between two clients.
#[test]
fn a_client_that_a_round_has_not_reached_keeps_its_place() {
    let node = &mut node_after("PING");
    node.executor.step(Event::Client(ClientId(0), ClientEvent::Input("INCR".into())));
    node.send(1, "INCR n");

    assert_eq!(ask(node, 0, " n"), ":2");
    assert_eq!(node.take(1), ":1");
}

#[test]
fn a_pipeline_that_was_interrupted_goes_on_without_an_event() {
    let node = &mut node_after("CLIENT REPLY OFF");
    node.send(1, "PING; PING");
    let before = node.executor.statistics().commands;
    node.wait();
    assert_eq!(node.executor.statistics().commands, before + 1);
}

#[test]
fn the_time_of_a_slow_request_is_no_stall_of_the_log() {
    let (name, [pattern, _]) = slow_matches();
    let mut node = Node::new();
    node.send(1, &format!("SET {name} 1"));
    node.clock.step.set(Duration::from_secs(1));
    node.send(0, &format!("KEYS {pattern}"));
    assert!(!node.executor.is_over());
    node.settle();
    assert_eq!([node.take(1), node.take(0)], ["+OK", UNDONE]);
}
