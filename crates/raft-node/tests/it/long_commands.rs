//! Commands with a high cost for the state machine: limits apply to their work, not only to their number and size.

use std::time::Duration;

use raft_node::{Answer, Failure};

use crate::cluster::applied_at;
use crate::cluster::{Cluster, Request, WithLists};

/// The cost of the largest transaction.
const EFFORT: u64 = 10_000;

/// A hundred of them are accepted, and five at a time are in the log. So no replica has more than that to apply, and no
/// read waits longer.
#[test]
fn burst_of_long_commands_is_limited_by_its_cost() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    let long: Vec<Request> = (0..150).map(|_| cluster.propose_costly(leader, EFFORT)).collect();
    let short = cluster.propose(leader);
    let overloaded = Answer::Failed(Failure::Overloaded);
    let (taken, refused) = long.split_at(100);
    assert!(refused.iter().all(|&request| cluster.answer(request) == Some(&overloaded)));
    assert!(taken.iter().all(|&request| cluster.answer(request).is_none()));

    let most_not_applied = |cluster: &Cluster| {
        let not_applied = |id| {
            let replica = cluster.replica(id);
            replica.raft().unwrap().log().last_index().0 - replica.status().applied_index.0
        };
        cluster.ids().into_iter().map(not_applied).max().unwrap()
    };
    while cluster.answer(short).is_none() {
        assert!(most_not_applied(&cluster) <= 10, "{} entries wait to be applied", most_not_applied(&cluster));
        if !cluster.step() {
            cluster.pass_time_to(cluster.now.after(Duration::from_millis(1)));
        }
    }
    for (place, &request) in (1..).zip(taken.iter().chain([&short])) {
        assert_eq!(applied_at(cluster.answer(request).unwrap()), place, "in order");
    }
    let taken = cluster.propose_costly(leader, EFFORT);
    assert_eq!(applied_at(&cluster.wait_for_answer(taken)), 102, "there is capacity again");
}

/// Any command is accepted if it is the only one.
#[test]
fn command_beyond_the_cost_limit_is_applied_alone() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    let requests = [200_000, 300_000, 400_000].map(|effort| cluster.propose_costly(leader, effort));
    for (place, request) in (1..).zip(requests) {
        assert_eq!(applied_at(&cluster.wait_for_answer(request)), place);
    }
}

/// A leader that loses its leadership forwards the commands that it has held back.
#[test]
fn held_back_commands_go_to_the_next_leader() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    let requests: Vec<Request> = (0..20).map(|_| cluster.propose_costly(leader, EFFORT)).collect();
    cluster.transfer(leader, None);
    for request in requests {
        let answer = cluster.wait_for_answer(request);
        assert!(matches!(answer, Answer::Applied(_) | Answer::Failed(Failure::LeaderChanged)), "{answer:?}");
    }
}
