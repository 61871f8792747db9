//! A client is read only as fast as its requests run, and they run only as fast as the log commits.

use std::sync::Arc;
use std::time::Duration;

use redis_engine::{Anybody, ClientEvent, ClientId, Event, Peer, Settings, WINDOW_BYTES};

use crate::commits::Node;
use crate::support::lines;

fn get(key_bytes: usize) -> String {
    format!("*2; $3; GET; ${key_bytes}; {}", "k".repeat(key_bytes))
}

#[test]
fn input_is_credited_when_its_requests_have_run_and_before_their_commit() {
    let (mut node, requests) = (Node::new(), vec![get(WINDOW_BYTES / 2); 3].join("; "));
    node.clock.step.set(Duration::from_secs(1));
    node.send(0, &requests);
    for commands in 1..=3 {
        assert_eq!((node.executor.statistics().commands, node.credit_bytes), (commands, [0, 0]));
        node.wait();
    }
    assert_eq!((node.credit_bytes, node.take(0)), ([lines(&requests).len(), 0], String::new()));
}

#[test]
fn small_requests_are_credited_together() {
    let (mut node, request) = (Node::new(), get(WINDOW_BYTES / 4));
    for credited_requests in [0, 2, 2, 4] {
        node.send(0, &request);
        assert_eq!(node.credit_bytes, [credited_requests * lines(&request).len(), 0]);
    }
}

#[test]
fn a_client_whose_requests_cannot_run_is_still_read() {
    let unread_replies = format!("SETRANGE a 1000000 x{}", "; GET a".repeat(40));
    for first in ["*2; $3; GET; $9000000", "BLPOP none 0", "QUIT", &unread_replies] {
        let (mut node, request) = (Node::new(), get(WINDOW_BYTES));
        node.send(0, first);
        node.settle();
        let commands = node.executor.statistics().commands;
        node.send(0, &request);
        let sent_bytes = lines(first).len() + lines(&request).len();
        assert_eq!((node.executor.statistics().commands, node.credit_bytes), (commands, [sent_bytes, 0]), "{first}");
    }
}

#[test]
fn nobody_is_read_while_waiting_requests_fill_their_share_of_the_buffers() {
    let mut node = Node::with(Settings { buffer_bytes: 64 << 20, ..Settings::default() });
    node.clock.step.set(Duration::from_secs(1));
    node.send(0, &vec![get(1_000_000); 10].join("; "));
    assert!(node.executor.is_congested());
    node.wait();
    assert!(!node.executor.is_congested());
    node.settle();
    assert_eq!(node.take(0), ["$-1"; 10].join(" "));
}

#[test]
fn a_round_is_longer_while_many_clients_wait() {
    for (clients, commands) in [(1, 10), (100, 50), (1_000, 100)] {
        let mut node = Node::new();
        for id in (2..).take(clients).map(ClientId) {
            node.executor.step(Event::Client(
                id,
                ClientEvent::opened(Peer { address: ([127, 0, 0, 1], 1).into(), user: Arc::new(Anybody) }, None),
            ));
            node.executor.step(Event::Client(id, ClientEvent::Input("INCR n\r\n".repeat(200).as_str().into())));
        }
        node.clock.step.set(Duration::from_micros(100));
        node.flush();
        assert_eq!(node.executor.statistics().commands, commands, "{clients} clients");
    }
}

/// Small writes fill an entry long before their bytes do.
const WRITES_PER_ENTRY: u64 = 1_024;

fn node_in_a_bulk_load() -> Node {
    let mut node = Node::new();
    node.send(0, &vec!["INCR n"; 12 * WRITES_PER_ENTRY as usize].join("; "));
    node
}

#[test]
fn small_writes_run_only_a_few_entries_ahead_of_the_log() {
    let mut node = node_in_a_bulk_load();
    for entries in 8..=10 {
        assert_eq!(node.executor.statistics().commands, entries * WRITES_PER_ENTRY);
        node.succeed(0);
    }
    node.settle();
    assert!(node.take(0).ends_with(&format!(":{}", 12 * WRITES_PER_ENTRY)));
}

#[test]
fn another_client_goes_first_when_the_log_has_room_again() {
    for idle_rounds in 0..3 {
        let mut node = node_in_a_bulk_load();
        node.send(1, "GET n");
        (0..idle_rounds).for_each(|_| node.flush());
        node.settle();
        assert_eq!(node.take(1), (8 * WRITES_PER_ENTRY).to_string());
    }
}

/// A pipeline of a megabyte.
fn bulk() -> String {
    Vec::from_iter((0..100).map(|key| format!("SET {key} {}", "v".repeat(10_000)))).join("; ")
}

/// Sends [`bulk`], and returns how many of its requests run before any commit.
fn run_ahead(node: &mut Node) -> u64 {
    let before = node.executor.statistics().commands;
    node.send(0, &bulk());
    node.executor.statistics().commands - before
}

#[test]
fn a_bulk_writer_waits_while_the_others_run() {
    let mut node = Node::new();
    assert_eq!((run_ahead(&mut node), node.credit_bytes), (14, [0, 0]));

    node.send(1, "GET other; DEL other; INCR a; INCR a");
    assert_eq!((node.executor.statistics().commands, node.executor.is_congested()), (16, false));

    node.settle();
    assert_eq!((node.take(0), node.take(1)), (["+OK"; 100].join(" "), "$-1 :0 :1 :2".into()));
}

#[test]
fn a_bulk_writer_runs_as_far_ahead_as_the_log_commits_in_a_second() {
    let mut node = Node::new();
    run_ahead(&mut node);
    node.send(0, "FLUSHALL");
    node.settle();
    assert_eq!(run_ahead(&mut node), 100);

    node.send(0, "FLUSHALL");
    node.clock.now.update(|now| now + Duration::from_secs(4));
    node.settle();
    assert!((20..30).contains(&run_ahead(&mut node)));
}
