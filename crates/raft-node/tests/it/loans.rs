//! An app of any size is encoded and hashed without an election, and nothing reads it meanwhile (ADR 0072).

use std::collections::BTreeSet;
use std::sync::mpsc::{Receiver, sync_channel};
use std::time::Duration;

use raft_node::{Answer, App, Committed, Failure, Node, Typed};
use raft_replica::replica::Request;
use serde::{Deserialize, Serialize, Serializer};
use tempfile::TempDir;

use crate::apps::AppCluster;
use crate::cluster::n;
use crate::node::{TIMEOUT, single_node_config};
use crate::slow_machines::SECOND;
use crate::trio::{Numbers, eventually};

fn proposal(number: u64) -> Request {
    Request::Propose(Typed::<Numbers>::encode(&number).unwrap())
}

#[test]
fn a_long_snapshot_delays_commands_and_causes_no_election() {
    let mut cluster = AppCluster::new(3, Numbers::default);
    let leader = cluster.rig.agreed_leader().unwrap();
    let term = cluster.rig.replica(leader).status().term;

    let requests = [Request::CopyState { covers: None }, proposal(1), Request::Read];
    let requests = requests.map(|request| cluster.submit(leader, request));
    cluster.run_with_slow_threads(&[leader], 10 * SECOND);
    assert_eq!(requests.map(|number| cluster.answer(number)), [None; 3]);

    cluster.rig.run_for(3 * SECOND);
    assert!(matches!(cluster.answer(requests[1]), Some(Answer::Applied(_))));
    assert_eq!(cluster.answer(requests[2]), Some(&Answer::ReadReady));

    let status = cluster.rig.replica(leader).status();
    assert_eq!((status.term, status.counters.snapshots_taken), (term, 1));
}

#[test]
fn a_leader_whose_app_never_returns_is_replaced() {
    let mut cluster = AppCluster::new(3, Numbers::default);
    let leader = cluster.rig.agreed_leader().unwrap();
    cluster.submit(leader, Request::CopyState { covers: None });
    cluster.submit(leader, proposal(1));

    cluster.run_with_slow_threads(&[leader], 35 * SECOND);
    assert!(cluster.rig.agreed_leader().is_some_and(|next| next != leader));
}

#[test]
fn slow_comparisons_go_on_and_leave_most_of_the_time_to_commands() {
    let mut cluster = AppCluster::new(3, Numbers::default);
    let compared = |cluster: &AppCluster<_>| cluster.rig.replica(n(1)).counters().states_compared;
    let before = compared(&cluster);

    cluster.run_with_slow_threads(&cluster.rig.ids(), 3 * SECOND);
    cluster.rig.run_for(30 * SECOND);
    assert_eq!(compared(&cluster), before + 1);
    cluster.rig.run_for(35 * SECOND);
    assert!(compared(&cluster) > before + 1);
}

#[test]
fn a_difference_among_more_than_a_million_values_is_found() {
    let started = std::cell::Cell::new(0);
    let mut cluster = AppCluster::new(3, move || Numbers(vec![started.replace(1); 1_100_000]));

    assert!(cluster.rig.run_until(|rig| rig.replica(n(1)).counters().quarantines == 1));
}

#[derive(Default, Serialize, Deserialize)]
struct Indexed {
    numbers: Vec<u64>,
    #[serde(skip)]
    index: BTreeSet<u64>,
    #[serde(skip)]
    restores: u32,
}

impl App for Indexed {
    type Command = u64;
    type Reply = ();

    fn apply(&mut self, number: u64, _: Committed) {
        self.numbers.extend(self.index.insert(number).then_some(number));
    }

    fn restored(&mut self, previous: &mut Self) {
        self.index = self.numbers.iter().copied().collect();
        self.restores = previous.restores + 1;
    }
}

#[test]
fn the_snapshot_of_a_leader_waits_for_the_app_that_it_takes_over_from() {
    let mut cluster = AppCluster::stopped(3, || Indexed { restores: 10, ..Indexed::default() });
    cluster.rig.config.snapshot_threshold_bytes = 2_000;
    cluster.rig.config.log_tail_bytes = 0;
    cluster.rig.start_all();
    cluster.rig.settle();
    let leader = cluster.rig.agreed_leader().unwrap();
    let follower = n(leader.as_u64() % 3 + 1);

    cluster.rig.run_for(SECOND);
    cluster.rig.isolate(follower);
    for number in 0..40 {
        cluster.apply(leader, &number);
        cluster.rig.run_for(SECOND / 20);
    }

    cluster.submit(follower, Request::CopyState { covers: None });
    cluster.rig.heal();
    cluster.run_with_slow_threads(&[follower], 2 * SECOND);
    assert!(cluster.rig.replica(follower).is_restoring());

    cluster.apply(leader, &0);
    cluster.rig.run_for(SECOND);
    assert_eq!((cluster.app(follower).numbers.len(), cluster.app(follower).restores), (40, 11));
}

#[test]
fn the_test_cluster_rebuilds_indexes_too() {
    let new_command = |random| Typed::<Indexed>::encode(&(random % 50)).unwrap();
    raft_node::testing::check(0..crate::share::share(4).into(), |_| Typed::new(Indexed::default()), new_command)
        .unwrap();
}

/// Its encoding waits until the sender is dropped.
#[derive(Deserialize)]
#[serde(from = "u64")]
struct Gated(u64, Option<Receiver<()>>);

impl From<u64> for Gated {
    fn from(sum: u64) -> Self {
        Self(sum, None)
    }
}

impl Serialize for Gated {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        while self.0 > 0 && self.1.as_ref().is_some_and(|gate| gate.recv().is_ok()) {}
        self.0.serialize(to)
    }
}

impl App for Gated {
    type Command = u64;
    type Reply = ();

    fn apply(&mut self, number: u64, _: Committed) {
        self.0 += number;
    }
}

#[tokio::test]
async fn a_real_node_reports_its_status_during_a_loan_and_lets_readers_wait() {
    let directory = TempDir::new().unwrap();
    let (gate, waiting) = sync_channel(0);
    let node = Node::start(single_node_config(&directory), Typed::new(Gated(0, Some(waiting)))).unwrap();
    let handle = node.handle();
    handle.call(1, TIMEOUT).await.unwrap();

    eventually(async || gate.try_send(()).is_ok()).await;
    assert_eq!(handle.read(Duration::from_millis(50), |typed| typed.app().0).await, Err(Failure::Timeout));

    let open_gate = async {
        handle.stop().await;
        assert!(handle.status().await.is_some());
        drop(gate);
    };
    let (seen, ()) = tokio::join!(biased; handle.with_service(|_, replica| replica.machine().app().0), open_gate);
    assert_eq!(seen, Some(1));
    node.shutdown().await.unwrap();
}
