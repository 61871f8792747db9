//! A server whose state diverges, because of faulty memory or a bug on one machine. It is quarantined when a
//! majority disagrees, and restored from a snapshot; its log counts all the time.

use std::time::Duration;

use raft_core::{LogIndex, NodeId};
use raft_node::{Answer, Failure, NodeEvent};
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica::PeerEvent;

use crate::cluster::{Cluster, WithLists, n};
use crate::machine::UNHASHED;

/// Time for several rounds of comparison.
const ROUNDS: Duration = Duration::from_secs(5);
/// A number that no client writes.
const FAULT: u64 = 0xBAD;

/// A cluster of `count` servers led by n1, in which the memory of `faulty` is faulty.
fn with_faulty_memory(count: u64, faulty: &[(u64, u64)]) -> Cluster {
    let mut cluster = Cluster::formed(count, 7);
    for &(id, memory_fault) in faulty {
        cluster.crash(n(id));
        cluster.program.memory_faults.insert(n(id), memory_fault);
        cluster.start(n(id));
    }
    cluster.settle();
    lead(&mut cluster, n(1));
    cluster
}

fn lead(cluster: &mut Cluster, id: NodeId) {
    let leader = cluster.leader();
    let request = cluster.transfer(leader, Some(id));
    cluster.wait_for_answer(request);
    cluster.settle();
    assert_eq!(cluster.leader(), id);
}

fn is_quarantined(cluster: &Cluster, id: NodeId) -> bool {
    cluster.replica(id).status().is_quarantined
}

/// Whether the server is restored, and has the same state as all others.
fn is_healed(cluster: &Cluster, id: NodeId) -> bool {
    let numbers = |id| &cluster.replica(id).machine().numbers;
    let has_said = |event: &NodeEvent| matches!(event, NodeEvent::Healed { .. });
    cluster.servers[&id].events.iter().any(has_said)
        && !is_quarantined(cluster, id)
        && cluster
            .ids()
            .into_iter()
            .filter(|&other| cluster.is_running(other))
            .all(|other| numbers(other) == numbers(id))
}

fn has_logged(cluster: &Cluster, id: NodeId, what: &str) -> bool {
    cluster.logged(id).contains(what)
}

#[test]
fn diverged_follower_is_quarantined_and_restored() {
    let mut cluster = with_faulty_memory(3, &[(3, FAULT)]);
    cluster.write(5);
    assert!(cluster.replica(n(3)).machine().numbers.contains(&FAULT), "not detected yet");
    assert!(cluster.run_until(|cluster| is_quarantined(cluster, n(3))));
    assert!(cluster.run_until(|cluster| is_healed(cluster, n(3))), "{}", cluster.logged(n(3)));
    assert!(has_logged(&cluster, n(3), "diverges from the majority: quarantined"), "{}", cluster.logged(n(3)));
    let request = cluster.read(n(3));
    cluster.wait_for_answer(request);
    assert!(!cluster.read_result(request).contains(&FAULT));
    // It is quarantined only once.
    cluster.run_for(ROUNDS);
    assert_eq!(cluster.replica(n(3)).status().counters.quarantines, 1);
}

#[test]
fn quarantined_server_serves_no_reads_and_still_acknowledges_entries() {
    let mut cluster = with_faulty_memory(3, &[(3, FAULT)]);
    cluster.write(1);
    assert!(cluster.run_until(|cluster| is_quarantined(cluster, n(3))));
    let refused = Some(&Answer::Failed(Failure::NoLeader));
    let (read, local) = (cluster.read(n(3)), cluster.read_local(n(3), 0));
    assert_eq!((cluster.answer(read), cluster.answer(local)), (refused, refused));
    // The command it forwards is applied on other servers, and so is answered.
    let request = cluster.propose(n(3));
    assert!(matches!(cluster.wait_for_answer(request), Answer::Applied(_)));
    // Its log and the leader's form a majority.
    cluster.crash(n(2));
    cluster.write(3);
    assert!(cluster.run_until(|cluster| is_healed(cluster, n(3))), "{}", cluster.logged(n(3)));
}

#[test]
fn diverged_leader_transfers_leadership_and_is_restored() {
    let mut cluster = with_faulty_memory(3, &[(3, FAULT)]);
    lead(&mut cluster, n(3));
    cluster.write(2);
    assert!(cluster.run_until(|cluster| is_quarantined(cluster, n(3))));
    // It rejects commands, as it could not return their replies.
    if cluster.replica(n(3)).status().leader == Some(n(3)) && !cluster.replica(n(3)).is_transferring() {
        let request = cluster.propose(n(3));
        assert_eq!(cluster.answer(request), Some(&Answer::Failed(Failure::NoLeader)));
    }
    assert!(cluster.run_until(|cluster| is_healed(cluster, n(3))), "{}", cluster.logged(n(3)));
    assert_ne!(cluster.leader(), n(3));
    cluster.write(2);
}

#[test]
fn snapshots_of_a_diverged_server_are_replaced() {
    let mut cluster = Cluster::stopped(3, 7);
    cluster.config.snapshot_threshold_bytes = 200;
    cluster.program.memory_faults.insert(n(3), FAULT);
    cluster.start_all();
    cluster.settle();
    cluster.write(12);
    assert!(cluster.run_until(|cluster| cluster.replica(n(3)).status().counters.snapshots_taken > 0));
    assert!(cluster.run_until(|cluster| is_healed(cluster, n(3))), "{}", cluster.logged(n(3)));
    // It starts from the snapshot that restored it.
    cluster.program.memory_faults.remove(&n(3));
    cluster.crash(n(3));
    cluster.start(n(3));
    cluster.settle();
    cluster.write(1);
    let request = cluster.read(n(3));
    cluster.wait_for_answer(request);
    assert!(!cluster.read_result(request).contains(&FAULT));
}

/// A bit flip in the leader's memory, unnoticed by the hash. A follower that needs a snapshot rejects the leader's and
/// keeps its state, and both get one from another server.
#[test]
fn leader_with_an_invalid_snapshot_transfers_leadership_and_is_restored() {
    let mut cluster = Cluster::stopped(3, 7);
    cluster.config.snapshot_threshold_bytes = 200;
    cluster.program.memory_faults.insert(n(1), UNHASHED);
    cluster.start_all();
    cluster.settle();
    lead(&mut cluster, n(1));
    cluster.crash(n(3));
    cluster.write(30);
    assert!(cluster.run_until(|cluster| cluster.replica(n(1)).status().counters.snapshots_taken > 0));
    cluster.write(30);
    cluster.start(n(3));
    assert!(cluster.run_until(|cluster| is_healed(cluster, n(1))), "{}", cluster.logged(n(1)));
    assert!(has_logged(&cluster, n(1), "cannot be restored (invalid number)"), "{}", cluster.logged(n(1)));
    assert!(has_logged(&cluster, n(3), "invalid number"), "{}", cluster.logged(n(3)));
    assert_ne!(cluster.leader(), n(1));
    let request = cluster.read(n(3));
    cluster.wait_for_answer(request);
    assert_eq!(cluster.read_result(request).len(), 60);
}

#[test]
fn diverged_server_is_quarantined_again_after_a_restart() {
    let mut cluster = with_faulty_memory(3, &[(3, FAULT)]);
    cluster.write(1);
    assert!(cluster.run_until(|cluster| is_quarantined(cluster, n(3))));
    cluster.crash(n(3));
    cluster.start(n(3));
    assert!(cluster.run_until(|cluster| is_quarantined(cluster, n(3))));
    assert!(cluster.run_until(|cluster| is_healed(cluster, n(3))), "{}", cluster.logged(n(3)));
}

#[test]
fn disagreement_without_a_majority_only_raises_an_alarm() {
    for (count, faulty) in
        [(2, [(2, FAULT)].as_slice()), (3, &[(2, FAULT), (3, FAULT + 1)]), (4, &[(3, FAULT), (4, FAULT)])]
    {
        let mut cluster = with_faulty_memory(count, faulty);
        cluster.write(3);
        cluster.run_for(ROUNDS);
        for id in cluster.ids() {
            assert!(!is_quarantined(&cluster, id), "{id} of {count}: {}", cluster.logged(id));
            assert!(
                has_logged(&cluster, id, "no majority agrees on one: n1="),
                "{id} of {count}: {}",
                cluster.logged(id)
            );
        }
        // It is unknown which state is right, so the cluster continues.
        cluster.write(1);
    }
}

#[test]
fn divergence_is_detected_once_a_majority_can_compare() {
    let mut cluster = with_faulty_memory(3, &[(3, FAULT)]);
    cluster.crash(n(2));
    cluster.write(1);
    cluster.run_for(ROUNDS);
    // One hash against one.
    assert!(!is_quarantined(&cluster, n(3)));
    assert!(has_logged(&cluster, n(1), "no majority agrees on one"), "{}", cluster.logged(n(1)));
    cluster.start(n(2));
    assert!(cluster.run_until(|cluster| is_healed(cluster, n(3))), "{}", cluster.logged(n(3)));
    cluster.run_for(ROUNDS);
    assert!(has_logged(&cluster, n(1), "the state of [n3] at"), "{}", cluster.logged(n(1)));
}

#[test]
fn equal_states_raise_no_alarm_during_writes() {
    let mut cluster = Cluster::formed(3, 7);
    let until = cluster.now.after(ROUNDS);
    while cluster.now < until {
        for id in cluster.ids() {
            cluster.propose(id);
        }
        cluster.run_for(Duration::from_millis(3));
    }
    for id in cluster.ids() {
        let status = cluster.replica(id).status();
        assert!(status.counters.states_compared >= 3, "{id} took part {} times", status.counters.states_compared);
        assert!(!has_logged(&cluster, id, "ALARM"), "{}", cluster.logged(id));
    }
}

#[test]
fn comparison_counts_only_messages_of_members_and_the_leader() {
    let mut cluster = Cluster::formed(3, 7);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    let others: Vec<NodeId> = cluster.ids().into_iter().filter(|&id| id != follower).collect();
    cluster.write(1);
    // The links are down, so only the messages of this test arrive.
    cluster.isolate(follower);
    let index = cluster.replica(follower).applied_index();
    let say = |cluster: &mut Cluster, from: NodeId, strange: bool, message: PeerMessage| {
        let mut from = cluster.running(from).identity;
        from.disk.0 += u128::from(strange);
        cluster.handle(follower, PeerEvent::Message { from, message });
    };
    let begin = PeerMessage::CompareState { index };
    let wrong = |index| PeerMessage::StateHash { index, hash: Some(1) };
    let not_leading = *others.iter().find(|&&id| id != leader).unwrap();
    let compared = |cluster: &Cluster| cluster.replica(follower).status().counters.states_compared;
    let before = compared(&cluster);
    say(&mut cluster, not_leading, false, begin.clone());
    say(&mut cluster, leader, true, begin.clone());
    assert_eq!(compared(&cluster), before, "it responds only to its leader");
    say(&mut cluster, leader, false, begin);
    assert_eq!(compared(&cluster), before + 1);
    for &id in &others {
        say(&mut cluster, id, true, wrong(index));
        say(&mut cluster, id, false, wrong(LogIndex(index.0 + 1)));
    }
    say(&mut cluster, leader, false, wrong(index));
    assert!(!is_quarantined(&cluster, follower), "one hash is not a majority");
    say(&mut cluster, not_leading, false, wrong(index));
    assert!(is_quarantined(&cluster, follower));
}

#[test]
fn hashes_are_ignored_while_the_state_is_being_replaced() {
    let mut cluster = Cluster::stopped(3, 7);
    cluster.config.snapshot_threshold_bytes = 200;
    cluster.start_all();
    cluster.settle();
    lead(&mut cluster, n(1));
    let old = cluster.replica(n(3)).applied_index();
    cluster.isolate(n(3));
    let say = |cluster: &mut Cluster, from: u64, message| {
        let from = cluster.running(n(from)).identity;
        cluster.handle(n(3), PeerEvent::Message { from, message });
    };
    say(&mut cluster, 1, PeerMessage::CompareState { index: old });
    cluster.write(20);
    // A snapshot is in flight to it, as the others' logs are compacted. The round is still open.
    cluster.heal();
    let is_restoring = |cluster: &Cluster| cluster.replica(n(3)).status().is_restoring;
    assert!(cluster.step_until(is_restoring));
    for from in [1, 2] {
        say(&mut cluster, from, PeerMessage::StateHash { index: old, hash: Some(1) });
    }
    assert!(!is_quarantined(&cluster, n(3)));
    // It still takes snapshots of its own.
    let taken = cluster.replica(n(3)).status().counters.snapshots_taken;
    cluster.write(40);
    assert!(cluster.run_until(|cluster| cluster.replica(n(3)).status().counters.snapshots_taken > taken));
    assert!(!has_logged(&cluster, n(3), "ALARM"), "{}", cluster.logged(n(3)));
}

#[test]
fn comparison_messages_keep_their_encoding() {
    let compare = PeerMessage::CompareState { index: LogIndex(300) };
    let hash = PeerMessage::StateHash { index: LogIndex(300), hash: Some(5) };
    assert_eq!(compare.to_frame().header.as_ref(), [10, 172, 2]);
    assert_eq!(hash.to_frame().header.as_ref(), [11, 172, 2, 5]);
}
