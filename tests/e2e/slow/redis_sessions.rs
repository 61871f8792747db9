//! Clients that never repeat a command, through kills, pauses and transfers of the leader.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::JoinHandle;

use raftd_tests::patience::until;
use raftd_tests::{Cluster, Redis};

const CONNECTIONS: u64 = 50;

/// A connection that repeats a request until it ends. Each reply must be the next number.
pub(crate) struct Counter {
    node: u64,
    count: Arc<AtomicU64>,
    thread: JoinHandle<()>,
}

impl Counter {
    pub(crate) fn start(node: u64, address: &str, request: String) -> Self {
        let mut redis = Redis::ready(address);
        let count = Arc::<AtomicU64>::default();

        let counted = Arc::clone(&count);
        let thread = std::thread::spawn(move || {
            while let Ok(reply) = redis.try_ask(&request) {
                assert_eq!(reply, (counted.load(Ordering::SeqCst) + 1).to_string(), "{request:.30}");
                counted.fetch_add(1, Ordering::SeqCst);
            }
        });
        Self { node, count, thread }
    }

    /// Returns `false` if the connection ends first.
    fn passes(&self, number: u64) -> bool {
        until(|| self.count.load(Ordering::SeqCst), |count| *count > number || self.thread.is_finished());
        !self.thread.is_finished()
    }

    /// Waits for the end of the connection, and fails if a reply was wrong.
    pub(crate) fn finish(self) {
        self.thread.join().unwrap();
    }
}

/// The second reply from now on is that of a later command.
pub(crate) fn wait_for_replies<'a>(counters: impl Iterator<Item = &'a Counter>) {
    for (counter, before) in Vec::from_iter(counters.map(|counter| (counter, counter.count.load(Ordering::SeqCst)))) {
        assert!(counter.passes(before + 2), "a connection of node {} has ended", counter.node);
    }
}

/// `LEADER_CHANGES=100` makes it a long run.
#[test]
fn no_connection_of_a_surviving_node_ends_and_every_counter_is_exact() {
    let changes = std::env::var("LEADER_CHANGES").map_or(9, |number| number.parse().unwrap());
    let mut cluster = Cluster::start(3);
    let increment = |cluster: &Cluster, node, key| Counter::start(node, &cluster.address(node), format!("INCR {key}"));
    let mut counters = Vec::from_iter((0..CONNECTIONS).map(|key| increment(&cluster, key % 3 + 1, key.to_string())));

    for change in 0..changes {
        let leader = cluster.leader();
        match change % 3 {
            0 => {
                cluster.node(leader).kill();
                cluster.node(leader).start();
            }
            1 => {
                cluster.node(leader).pause();
                wait_for_replies(counters.iter().filter(|counter| counter.node != leader));
                cluster.node(leader).resume();
            }
            _ => drop(until(|| cluster.ctl().run(&["leader", "transfer"]), |answer| answer.code == 0)),
        }

        // A leader that was replaced during its pause cannot know whether its writers still wait, so it may close them too.
        let has_failed = |node| node == leader && change % 3 < 2;
        for (key, counter) in counters.iter_mut().enumerate().filter(|(_, counter)| has_failed(counter.node)) {
            if !counter.passes(counter.count.load(Ordering::SeqCst) + 2) {
                let next = increment(&cluster, leader, format!("{key}:{change}"));
                std::mem::replace(counter, next).finish();
            }
        }
        wait_for_replies(counters.iter());
    }

    cluster.kill_all();
    counters.into_iter().for_each(Counter::finish);
}
