//! Cluster time across changes of leader: it continues while there is a leader, stops while there is none, and
//! never runs ahead of the clocks. Otherwise a lease could expire while its holder still relies on it.

use std::time::Duration;

use raft_core::{ClusterTime, Input, NodeId, RoleName};

use crate::cluster::{Cluster, n};

const STEP: Duration = Duration::from_millis(10);

/// Lets time pass at all servers, and delivers messages at once.
fn pass(cluster: &mut Cluster, duration: Duration) {
    for _ in 0..duration.as_millis() / STEP.as_millis() {
        cluster.ids().into_iter().for_each(|id| cluster.pass_time(id, STEP));
        cluster.stabilize();
    }
}

/// A cluster with n1 as leader, whose last entry is the no-op of its election.
fn led_by_n1() -> Cluster {
    let mut cluster = Cluster::new(3, false, |_| {});
    while cluster.raft(n(1)).role() != RoleName::Leader {
        cluster.wake(n(1));
        cluster.stabilize();
    }
    cluster
}

fn leader(cluster: &Cluster) -> Option<NodeId> {
    cluster.ids().into_iter().find(|&id| cluster.raft(id).role() == RoleName::Leader)
}

/// Cluster time at the leader since the first leader was elected.
fn time(cluster: &Cluster) -> Duration {
    let leader = leader(cluster).expect("somebody leads");
    cluster.raft(leader).leader_time(cluster.nodes[&leader].now).unwrap().since(ClusterTime(0))
}

#[test]
fn new_leader_continues_cluster_time() {
    let mut cluster = led_by_n1();
    let begun = time(&cluster);
    // Idle: only heartbeats tell the followers that time passes.
    for to in [2, 3, 1] {
        pass(&mut cluster, Duration::from_secs(20));
        let (from, before) = (leader(&cluster).unwrap(), time(&cluster));
        cluster.step(from, Input::Transfer { to: Some(n(to)) });
        cluster.stabilize();
        assert_eq!(leader(&cluster), Some(n(to)));
        let heartbeat = cluster.nodes[&from].config.heartbeat_interval;
        assert!(time(&cluster) <= before && time(&cluster) >= before - heartbeat - STEP, "{:?}", time(&cluster));
    }
    assert!(time(&cluster) - begun <= Duration::from_secs(60));
}

#[test]
fn time_without_a_leader_does_not_count() {
    let mut cluster = led_by_n1();
    pass(&mut cluster, Duration::from_secs(5));
    let before = time(&cluster);
    let all = cluster.ids();
    for &from in &all {
        all.iter().filter(|&&to| to != from).for_each(|&to| cluster.cut(from, to));
    }
    pass(&mut cluster, Duration::from_secs(30));
    assert_eq!(leader(&cluster), None);
    cluster.heal();
    while leader(&cluster).is_none() {
        pass(&mut cluster, STEP);
    }
    // It takes a while until any server, the leader included, notices that it is cut off.
    let unnoticed = cluster.nodes[&n(1)].config.election_timeout_max;
    let counted = time(&cluster).checked_sub(before).unwrap_or_default();
    assert!(counted <= unnoticed + STEP, "{counted:?}");
}

/// The first message after a pause may be from a leader that has been dead for long.
#[test]
fn a_pause_does_not_count() {
    let mut cluster = led_by_n1();
    pass(&mut cluster, Duration::from_secs(1));
    let before = time(&cluster);
    // n2 is paused for a minute; one heartbeat waits for it.
    cluster.wake(n(1));
    let paused = cluster.nodes.get_mut(&n(2)).unwrap();
    paused.now = paused.now.after(Duration::from_secs(60));
    cluster.stabilize();
    cluster.step(n(1), Input::Transfer { to: Some(n(2)) });
    cluster.stabilize();
    assert_eq!(leader(&cluster), Some(n(2)));
    assert!(time(&cluster) <= before + Duration::from_millis(100), "{:?} after {before:?}", time(&cluster));
}
