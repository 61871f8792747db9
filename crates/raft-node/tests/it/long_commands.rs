//! Commands with a high cost for the state machine: limits apply to their work, not only to their number and size.

use std::assert_matches;

use raft_node::{Answer, Failure};

use crate::cluster::applied_at;
use crate::cluster::{Cluster, Request, WithLists};

/// The cost of the largest transaction.
const EFFORT: u64 = 10_000;

/// So no replica has much to apply, and no read waits long, until the leader knows how fast they are.
#[test]
fn long_commands_enter_the_log_one_at_a_time_at_first() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    let long: Vec<Request> = (0..150).map(|_| cluster.propose_costly(leader, EFFORT)).collect();
    let short = cluster.propose(leader);
    assert_eq!(cluster.replica(leader).counters().commands_proposed, 1);

    for (place, request) in (1..).zip(long.into_iter().chain([short])) {
        assert_eq!(applied_at(&cluster.wait_for_answer(request)), place, "in order");
    }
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
        assert_matches!(answer, Answer::Applied(_) | Answer::Failed(Failure::LeaderChanged));
    }
}
