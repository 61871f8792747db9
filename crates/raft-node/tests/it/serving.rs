//! Recovery and honest health with typed and durable machines, whose clients write at a fixed rate.

use std::assert_matches;

use raft_node::cluster::Trouble;
use raft_node::{Answer, Failure, StateMachine};

use crate::slow_machines::{SECOND, SlowCluster, durable, typed};

/// Commands a second.
const CAPACITY: u32 = 50;

fn check_overload<M: StateMachine>(mut cluster: SlowCluster<M>, place: usize, factor: u32) {
    let nodes = cluster.nodes();
    let at = nodes[place];
    cluster.set_command_time(&nodes, SECOND / CAPACITY);

    cluster.offer(at, factor * CAPACITY, 12);
    let steady = cluster.offer(at, factor * CAPACITY, 4);
    assert_eq!(nodes.map(|id| cluster.rig.replica(id).trouble()), [None; 3]);

    cluster.offer(at, CAPACITY / 2, 5);
    assert!(cluster.serves(at, CAPACITY / 2));
    assert_eq!(cluster.nodes(), nodes);

    let (applied, failed): (Vec<_>, Vec<_>) =
        cluster.answers(&steady).partition(|answer| matches!(answer, Some(Answer::Applied(_))));
    assert!(applied.len() as u32 >= 4 * CAPACITY * 8 / 10, "{}", applied.len());
    assert!(failed.iter().all(|answer| *answer == Some(&Answer::Failed(Failure::Overloaded))));

    let logged = nodes.map(|id| cluster.logged(id)).concat();
    assert!(logged.contains("overloaded: refusing") && logged.contains("no longer overloaded"), "{logged}");
}

#[test]
fn overload_leaves_a_typed_machine_its_capacity() {
    check_overload(typed(), 0, 10);
    check_overload(typed(), 1, 2);
}

#[test]
fn overload_leaves_a_durable_machine_its_capacity() {
    check_overload(durable(), 0, 2);
    check_overload(durable(), 1, 10);
}

fn check_slowdown<M: StateMachine>(mut cluster: SlowCluster<M>) {
    let nodes = cluster.nodes();
    cluster.set_command_time(&nodes, SECOND / CAPACITY);
    assert!(cluster.serves(nodes[1], CAPACITY / 2));

    cluster.set_command_time(&nodes, 5 * SECOND / CAPACITY);
    cluster.offer(nodes[1], CAPACITY / 2, 20);

    cluster.set_command_time(&nodes, SECOND / CAPACITY);
    cluster.offer(nodes[1], CAPACITY / 2, 5);
    assert!(cluster.serves(nodes[1], CAPACITY / 2));
}

#[test]
fn half_the_capacity_is_served_soon_after_a_slowdown() {
    check_slowdown(typed());
    check_slowdown(durable());
}

/// The follower has a leader, and nothing to commit or to apply.
fn check_blocked_link<M: StateMachine>(mut cluster: SlowCluster<M>) {
    let [leader, follower, _] = cluster.nodes();
    cluster.rig.full.insert((follower, leader));

    cluster.offer(follower, 2, 15);
    let trouble = cluster.rig.replica(follower).trouble();
    assert_matches!(trouble, Some(Trouble::CommandsFail(_, Failure::Overloaded)));
    assert!(cluster.logged(follower).contains("cannot serve clients: all writes have failed for"));

    // A load balancer sends it nothing any more.
    cluster.rig.heal();
    cluster.run_for(8 * SECOND);
    assert_eq!(cluster.rig.replica(follower).trouble(), None);
    assert!(cluster.logged(follower).contains("serving clients again"));
}

#[test]
fn a_node_whose_commands_all_fail_says_so() {
    check_blocked_link(typed());
    check_blocked_link(durable());
}
