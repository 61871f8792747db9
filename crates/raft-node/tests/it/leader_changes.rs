//! The reason of the last change of leader, as each server reports it.

use std::time::Duration;

use raft_core::{NodeId, RoleName, Term};
use raft_replica::messages::peer::{FormationState, PeerMessage};
use raft_replica::replica::PeerEvent;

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

/// The reason of a leader that has started its election by itself.
fn silence_at(leader: NodeId) -> String {
    format!("{leader} heard from no leader")
}

/// What a server reports that has not received the leader's reason.
fn referral_to(leader: NodeId) -> String {
    format!("{leader} was elected; its status has the reason")
}

#[test]
fn all_servers_report_that_the_leader_was_silent() {
    let mut cluster = Cluster::formed(3, 1);
    let old = settle(&mut cluster);
    check_all(&cluster, |reason| reason == silence_at(old));
    cluster.crash(old);
    let leader = settle(&mut cluster);
    assert_ne!(leader, old);
    check_all(&cluster, |reason| reason == silence_at(leader));
    // A server that was down during the election knows the leader, and refers to it for the reason.
    cluster.start(old);
    settle(&mut cluster);
    assert_eq!(last_change(&cluster, old).1, referral_to(leader));
}

/// The survivor's first timeout is short, and a restarted server has seen nothing of the outage.
#[test]
fn reason_after_a_long_outage_names_no_duration() {
    for crashes_all in [false, true] {
        let mut cluster = Cluster::formed(3, 1);
        settle(&mut cluster);
        let survivor = cluster.follower();
        let crashed: Vec<NodeId> = cluster.ids().into_iter().filter(|&id| crashes_all || id != survivor).collect();
        for &id in &crashed {
            cluster.crash(id);
        }
        cluster.run_for(Duration::from_secs(10));

        for &id in &crashed {
            cluster.start(id);
        }
        let leader = settle(&mut cluster);
        assert_eq!(last_change(&cluster, leader).1, silence_at(leader));
    }
}

#[test]
fn isolated_follower_does_not_take_its_own_timeout_for_the_reason() {
    let mut cluster = Cluster::formed(3, 1);
    let old = settle(&mut cluster);
    let isolated = cluster.follower();
    let to = cluster.ids().into_iter().find(|id| ![old, isolated].contains(id)).unwrap();
    cluster.isolate(isolated);
    cluster.run_for(Duration::from_secs(2));

    cluster.transfer(old, Some(to));
    cluster.run_for(Duration::from_secs(1));
    cluster.heal();
    assert_eq!(settle(&mut cluster), to);
    assert_eq!(last_change(&cluster, isolated).1, referral_to(to));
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
fn isolated_leader_refers_to_its_successor_for_the_reason() {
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
    let leader = settle(&mut cluster);
    assert_ne!(leader, old);
    assert_eq!(last_change(&cluster, old).1, referral_to(leader));
    for id in cluster.ids().into_iter().filter(|&id| id != old) {
        assert_eq!(last_change(&cluster, id).1, silence_at(leader));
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
