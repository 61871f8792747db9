//! A distant majority or follower costs the round trips that are needed, and no more.

use std::time::Duration;

use redis_engine::{ClientEvent, Event};

use crate::commits::Node;
use crate::support::{MIB, Talk, bench_with};

const ELECTION_TIMEOUT: Duration = Duration::from_secs(3);

/// Lets a round trip pass, and answers what was asked before it.
fn round_trip(node: &mut Node, time: Duration) {
    node.clock.now.update(|now| now + time);
    (0..node.requests.len()).for_each(|_| node.succeed(0));
}

fn distant_node(time: Duration) -> Node {
    let mut node = Node::new();
    node.executor.step(Event::ElectionTimeout(ELECTION_TIMEOUT));
    node.send(0, "SET a 1");
    round_trip(&mut node, time);
    assert_eq!(node.take(0), "+OK");
    node
}

#[test]
fn only_exec_takes_a_round_trip_however_long_the_client_was_idle() {
    for time in [120, 300, 700].map(Duration::from_millis) {
        let mut node = distant_node(time);
        for _ in 0..10 {
            node.wait();
            round_trip(&mut node, time);
        }
        for (request, reply) in [("PING", "+PONG"), ("MULTI", "+OK"), ("INCR a", "+QUEUED")] {
            node.send(0, request);
            assert_eq!(node.take(0), reply);
        }
        node.send(0, "EXEC");
        round_trip(&mut node, time);
        assert_eq!(node.take(0), "*1 :2");
    }
}

#[test]
fn a_leader_that_is_cut_off_fails_ping_before_another_can_be_elected() {
    let time = Duration::from_millis(300);
    let mut node = distant_node(time);
    let confirmed_at = node.clock.now.get() - time;
    node.wait();
    node.clock.now.set(confirmed_at + ELECTION_TIMEOUT * 2 / 3);
    node.send(0, "PING");
    assert_eq!(node.take(0), "");
}

#[test]
fn a_quick_proof_is_not_renewed() {
    assert_eq!(distant_node(Duration::from_millis(1)).executor.next_wakeup(), None);
}

#[test]
fn a_read_does_not_wait_for_an_earlier_one_and_is_not_confirmed_by_it() {
    let time = Duration::from_millis(300);
    let mut node = distant_node(time);
    let began_at = node.clock.now.get();
    node.send(0, "GET a");
    node.send(1, "GET a");
    node.wait();
    assert_eq!((node.requests.len(), node.clock.now.get() - began_at), (2, time / 10));
    node.succeed(0);
    assert_eq!([node.take(0), node.take(1)], ["1", ""]);
    node.succeed(0);
    assert_eq!(node.take(1), "1");
}

#[test]
fn a_reply_fills_the_window_of_its_link_within_a_share_of_the_buffers() {
    for (window_mib, buffer_mib, expected_mib) in [(0, 1_024, 1), (8, 1_024, 8), (8, 64, 4)] {
        let mut bench = bench_with(|settings| settings.buffer_bytes = buffer_mib * MIB);
        bench.run("SETRANGE a 12000000 x");
        let id = bench.connect();
        bench.executor.step(Event::Client(id, ClientEvent::ReplyWindow(window_mib * MIB)));
        bench.send_unread(id, "GET a");
        assert_eq!(bench.read_once(id).len(), expected_mib * MIB);
    }
}
