//! The reason of the last change of leader, as each server reports it.

use std::time::Duration;

use raft_core::{NodeId, RoleName, Term};
use raft_node::driver::PeerEvent;
use raft_node::{FormationState, PeerMessage};

use crate::cluster::{Cluster, WithLists, n};

/// The last change of leader, as a server reports it.
fn last_change(cluster: &Cluster, id: NodeId) -> (Term, String) {
    let change = cluster.replica(id).status().last_change.expect("there was an election");
    (change.term, change.reason)
}

/// Runs until all running servers follow the leader and have received its reason.
fn settle(cluster: &mut Cluster) -> NodeId {
    cluster.settle();
    cluster.run_for(Duration::from_secs(1));
    cluster.leader()
}

#[track_caller]
fn check_all(cluster: &Cluster, is_right: impl Fn(&str) -> bool) {
    let leader = cluster.leader();
    let term = cluster.replica(leader).status().term;
    for id in cluster.ids().into_iter().filter(|&id| cluster.is_running(id)) {
        let (changed_in, reason) = last_change(cluster, id);
        assert!(changed_in == term && is_right(&reason), "{id}: in term {changed_in}, not {term}: {reason:?}");
    }
}

fn is_silence(reason: &str) -> bool {
    let milliseconds = reason.strip_prefix("no leader for ").and_then(|rest| rest.strip_suffix(" ms"));
    milliseconds.and_then(|number| number.parse().ok()).is_some_and(|number: u64| number >= 150)
}

#[test]
fn all_servers_report_that_the_leader_was_silent() {
    let mut cluster = Cluster::formed(3, 1);
    let old = settle(&mut cluster);
    check_all(&cluster, is_silence);
    cluster.crash(old);
    assert_ne!(settle(&mut cluster), old);
    check_all(&cluster, is_silence);
    // A server that was down during the election knows the leader, and refers to it for the reason.
    let leader = cluster.leader();
    cluster.start(old);
    settle(&mut cluster);
    assert_eq!(last_change(&cluster, old).1, format!("{leader} was elected; its status has the reason"));
}

/// The followers do not wait for an election timeout, as the leader's host refuses connections.
#[test]
fn leader_is_replaced_early_when_its_host_refuses_connections() {
    let mut cluster = Cluster::formed(3, 1);
    let old = settle(&mut cluster);
    cluster.crash(old);
    for id in cluster.ids().into_iter().filter(|id| *id != old) {
        cluster.handle(id, PeerEvent::Gone { peer: old });
    }
    cluster.run_for(Duration::from_millis(100));
    assert!(cluster.agreed_leader().is_some_and(|leader| leader != old));
}

#[test]
fn all_servers_report_a_leadership_transfer() {
    let mut cluster = Cluster::formed(3, 1);
    let (old, to) = (cluster.leader(), cluster.follower());
    cluster.transfer(old, Some(to));
    assert_eq!(settle(&mut cluster), to);
    check_all(&cluster, |reason| reason == format!("leadership transfer from {old}"));
}

#[test]
fn isolated_leader_learns_why_it_was_replaced() {
    let mut cluster = Cluster::formed(3, 1);
    let old = settle(&mut cluster);
    cluster.isolate(old);
    cluster.run_for(Duration::from_secs(2));
    assert!(
        cluster.logged(old).contains("leader → follower: no contact with a majority for 3"),
        "{}",
        cluster.logged(old)
    );
    cluster.heal();
    assert_ne!(settle(&mut cluster), old);
    let (_, of_old) = last_change(&cluster, old);
    assert!(of_old.starts_with("no leader for") || of_old.starts_with("no contact with a majority for"), "{of_old}");
    for id in cluster.ids().into_iter().filter(|&id| id != old) {
        assert!(is_silence(&last_change(&cluster, id).1));
    }
}

#[test]
fn isolated_follower_reports_no_change_when_it_returns() {
    let mut cluster = Cluster::formed(3, 1);
    settle(&mut cluster);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    let before = last_change(&cluster, follower);
    cluster.isolate(follower);
    cluster.run_for(Duration::from_secs(2));
    assert_eq!(cluster.replica(follower).status().role, Some(RoleName::PreCandidate));
    cluster.heal();
    assert_eq!(settle(&mut cluster), leader);
    assert_eq!(last_change(&cluster, follower), before, "the same leader in the same term");
}

#[test]
fn leader_without_a_majority_steps_down_and_logs_the_reason() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = settle(&mut cluster);
    let before = last_change(&cluster, leader);
    for id in cluster.ids().into_iter().filter(|&id| id != leader) {
        cluster.crash(id);
    }
    cluster.run_for(Duration::from_secs(2));
    assert_eq!(cluster.replica(leader).leader(), None);
    assert_eq!(last_change(&cluster, leader), before);
    assert!(cluster.logged(leader).contains("no contact with a majority for 3"), "{}", cluster.logged(leader));
}

#[test]
fn oversized_and_outdated_reasons_are_ignored() {
    let long = PeerMessage::Elected { term: Term(8), reason: "x".repeat(257) }.to_frame();
    assert!(PeerMessage::from_frame(long).unwrap_err().to_string().contains("257 bytes exceeds the limit of 256"));
    let mut cluster = Cluster::formed(3, 1);
    settle(&mut cluster);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    let before = last_change(&cluster, follower);
    let from = cluster.running(leader).identity;
    for term in [Term(0), Term(u64::MAX)] {
        let elected = PeerMessage::Elected { term, reason: "noise".to_owned() };
        cluster.handle(follower, PeerEvent::Message { from, message: elected });
        assert_eq!(last_change(&cluster, follower), before);
    }
    // A server that has not formed ignores the message.
    let mut forming = Cluster::stopped(3, 1);
    forming.start(n(1));
    let elected = PeerMessage::Elected { term: Term(1), reason: "noise".to_owned() };
    forming.handle(n(1), PeerEvent::Message { from, message: elected });
    assert!(forming.replica(n(1)).status().last_change.is_none());
    let waiting = PeerMessage::Formation(FormationState::Waiting { listed: vec![1, 2, 3] });
    assert_eq!(waiting.link(), PeerMessage::Elected { term: Term(1), reason: String::new() }.link());
}
