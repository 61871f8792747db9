//! Reads: none is stale, many share their cost (§6.4), and local reads never go back behind a required revision.

use std::time::Duration;

use raft_core::{Body, Message, NodeId, RoleName};
use raft_net::LinkKind;
use raft_node::{Answer, Failure};
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica;
use raft_replica::server::event::Event;

use crate::cluster::{Cluster, Request, TIMEOUT, WithLists, applied_at, followers, n};

/// The number of heartbeat rounds that a leader has sent to a follower.
fn rounds(cluster: &Cluster, leader: NodeId, follower: NodeId) -> usize {
    let is_round =
        |message: &PeerMessage| matches!(message, PeerMessage::Raft(Message { body: Body::Heartbeat { .. }, .. }));
    cluster
        .program
        .sent
        .iter()
        .filter(|(from, to, message)| (*from, *to) == (leader, follower) && is_round(message))
        .count()
}

fn propose_and_wait(cluster: &mut Cluster, at: NodeId) -> Request {
    let request = cluster.propose(at);
    assert!(matches!(cluster.wait_for_answer(request), Answer::Applied(_)));
    request
}

#[test]
fn three_hundred_reads_take_at_most_three_heartbeat_rounds() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    propose_and_wait(&mut cluster, leader);
    cluster.drain();
    cluster.program.sent.clear();
    for id in cluster.ids() {
        let reads = 1_000 * id.as_u64()..1_000 * id.as_u64() + 100;
        cluster.program.waiting.extend(reads.clone().map(|read| (read, id)));
        for read in reads {
            cluster.queue(id, read, replica::Request::Read, TIMEOUT);
        }
        cluster.flush(id);
    }
    cluster.drain();
    assert_eq!(
        cluster.program.outcomes.values().filter(|outcome| outcome.seen.is_some()).count(),
        300,
        "all are answered"
    );
    // One request per server and iteration, and no new round while another is in flight.
    assert!((1..=3).contains(&rounds(&cluster, leader, follower)), "{}", rounds(&cluster, leader, follower));
}

#[test]
fn read_at_any_server_reflects_acknowledged_writes() {
    let mut cluster = Cluster::formed(3, 1);
    let writer = cluster.follower();
    let write = cluster.propose(writer);
    cluster.wait_for_answer(write);
    let reads: Vec<Request> = cluster.ids().into_iter().map(|id| cluster.read(id)).collect();
    for read in reads {
        assert_eq!(cluster.wait_for_answer(read), Answer::ReadReady);
        assert_eq!(cluster.read_result(read), [write]);
    }
}

#[test]
fn requests_without_a_leader_fail_immediately() {
    let mut cluster = Cluster::stopped(3, 1);
    cluster.start(n(1));
    let before_forming = cluster.read(n(1));
    assert_eq!(cluster.answer(before_forming), Some(&Answer::Failed(Failure::NoLeader)));

    let mut cluster = Cluster::formed(3, 1);
    let [one, other] = followers(&cluster);
    let leader = cluster.leader();
    cluster.crash(leader);
    cluster.crash(other);
    cluster.run_for(Duration::from_secs(2));
    let read = cluster.read(one);
    let write = cluster.propose(one);
    assert_eq!(cluster.answer(read), Some(&Answer::Failed(Failure::NoLeader)));
    assert_eq!(cluster.answer(write), Some(&Answer::Failed(Failure::NoLeader)));
}

#[test]
fn deposed_leader_serves_no_stale_read() {
    let mut cluster = Cluster::formed(3, 1);
    let old = cluster.leader();
    let other = cluster.follower();
    cluster.paused.insert(old);
    cluster.settle();
    assert_ne!(cluster.leader(), old);
    let write = cluster.propose(other);
    assert!(matches!(cluster.wait_for_answer(write), Answer::Applied(_)));
    // It resumes, and gets a read before any message.
    assert_eq!(cluster.replica(old).status().role, Some(RoleName::Leader), "as far as it knows");
    cluster.paused.clear();
    let read = cluster.read(old);
    match cluster.wait_for_answer(read) {
        Answer::ReadReady => assert_eq!(cluster.read_result(read), [write]),
        Answer::Failed(failure) => assert!(matches!(failure, Failure::NotLeader | Failure::NoLeader), "{failure:?}"),
        Answer::Applied(_) | Answer::Transferred(_) | Answer::Members(_) | Answer::State(_) => {
            panic!("not the answer to a read")
        }
    }
}

#[test]
fn reads_are_not_stale_after_a_restart_of_all_servers() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    let write = cluster.propose(leader);
    assert!(matches!(cluster.wait_for_answer(write), Answer::Applied(_)));
    cluster.ids().into_iter().for_each(|id| cluster.crash(id));
    cluster.start_all();
    assert!(
        cluster.ids().into_iter().all(|id| cluster.replica(id).machine().numbers.is_empty()),
        "no entry is applied yet"
    );
    // Starts reads at different servers until all have applied the write.
    let mut steps = 0;
    while !cluster.ids().into_iter().all(|id| cluster.replica(id).machine().numbers == [write]) {
        if steps % 5 == 0 {
            cluster.read(n(1 + steps % 3));
        }
        if !cluster.step() {
            let later = cluster.now.after(Duration::from_secs(1));
            cluster.pass_time_to(later);
        }
        steps += 1;
        assert!(steps < 10_000);
    }
    cluster.run_for(TIMEOUT * 2);
    let reads: Vec<&[u64]> = cluster.program.outcomes.values().filter_map(|outcome| outcome.seen.as_deref()).collect();
    assert!(reads.len() > 3, "some were answered: {}", reads.len());
    assert!(reads.iter().all(|seen| *seen == [write]), "{reads:?}");
    assert!(cluster.program.waiting.is_empty(), "all were answered");
}

#[test]
fn concurrent_reads_share_one_read_index_request() {
    let mut cluster = Cluster::formed(3, 1);
    let follower = cluster.follower();
    cluster.program.sent.clear();
    for read in 1_000..1_050 {
        cluster.queue(follower, read, replica::Request::Read, TIMEOUT);
    }
    cluster.flush(follower);
    let questions =
        |message: &PeerMessage| matches!(message, PeerMessage::Raft(Message { body: Body::ReadIndex { .. }, .. }));
    assert_eq!(cluster.program.sent.iter().filter(|(_, _, message)| questions(message)).count(), 1);
    assert_eq!(cluster.program.sent[0].2.link(), LinkKind::Control, "short and urgent");
}

// --- local -------------------------------------------------------------------------------------------------------

#[test]
fn local_read_sends_no_message() {
    let mut cluster = Cluster::formed(3, 1);
    let follower = cluster.follower();
    cluster.isolate(follower);
    cluster.run_for(Duration::from_secs(1));
    cluster.program.sent.clear();
    let read = cluster.read_local(follower, 0);
    assert_eq!(cluster.answer(read), Some(&Answer::ReadReady));
    assert!(cluster.program.sent.is_empty());
}

#[test]
fn local_read_waits_for_the_required_revision() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    let first = propose_and_wait(&mut cluster, leader);
    cluster.run_for(Duration::from_secs(1));
    cluster.isolate(follower);
    let second = propose_and_wait(&mut cluster, leader);
    let content = cluster.read_local(follower, 1);
    assert_eq!(cluster.read_result(content), [first], "its revision is reached");
    let waiting = cluster.read_local(follower, 2);
    let beyond = cluster.read_local(follower, 3);
    cluster.run_for(Duration::from_secs(1));
    assert_eq!((cluster.answer(waiting), cluster.answer(beyond)), (None, None));
    cluster.heal();
    assert_eq!(cluster.wait_for_answer(waiting), Answer::ReadReady);
    assert_eq!(cluster.read_result(waiting), [first, second]);
    // A revision that is not reached in time fails the read.
    assert_eq!(cluster.wait_for_answer(beyond), Answer::Failed(Failure::Timeout));
    assert_eq!(cluster.replica(follower).pending_requests(), 0);
}

#[test]
fn local_read_waits_for_a_restarted_server_to_replay_its_log() {
    let mut cluster = Cluster::formed(3, 1);
    let follower = cluster.follower();
    let write = propose_and_wait(&mut cluster, follower);
    cluster.crash(follower);
    cluster.start(follower);
    assert_eq!(cluster.replica(follower).machine().numbers, [0_u64; 0], "it does not know the commit index yet");
    let read = cluster.read_local(follower, 1);
    assert_eq!(cluster.answer(read), None);
    assert_eq!(cluster.wait_for_answer(read), Answer::ReadReady);
    assert_eq!(cluster.read_result(read), [write]);
}

/// A cluster, its isolated follower, and the writes that this one has missed.
fn with_follower_behind_a_snapshot() -> (Cluster, NodeId, Vec<Request>) {
    let mut cluster = Cluster::stopped(3, 1);
    cluster.config.snapshot_threshold_bytes = 300;
    cluster.start_all();
    cluster.settle();
    let (leader, follower) = (cluster.leader(), cluster.follower());
    cluster.isolate(follower);
    let writes: Vec<Request> = (0..100).map(|_| propose_and_wait(&mut cluster, leader)).collect();
    cluster.run_for(Duration::from_secs(1));
    (cluster, follower, writes)
}

#[test]
fn local_read_waits_for_a_snapshot_to_be_restored() {
    let (mut cluster, follower, writes) = with_follower_behind_a_snapshot();
    let read = cluster.read_local(follower, 100);
    assert_eq!(cluster.answer(read), None);
    cluster.heal();
    assert_eq!(cluster.wait_for_answer(read), Answer::ReadReady);
    assert_eq!(cluster.read_result(read), writes);
    assert!(cluster.replica(follower).status().counters.snapshots_installed > 0);
}

/// A machine may drop its state as soon as the restore begins.
#[test]
fn local_read_of_any_revision_waits_while_a_snapshot_is_restored() {
    let (mut cluster, follower, writes) = with_follower_behind_a_snapshot();
    cluster.heal();
    assert!(cluster.step_until(|cluster| cluster.replica(follower).is_restoring()));
    cluster.stalled.insert(follower);
    let read = cluster.read_local(follower, 0);
    cluster.run_for(Duration::from_millis(50));
    assert_eq!(cluster.answer(read), None);
    cluster.stalled.clear();
    assert_eq!(cluster.wait_for_answer(read), Answer::ReadReady);
    assert!(!cluster.read_result(read).is_empty() && writes.starts_with(cluster.read_result(read)));
}

#[test]
fn pending_local_reads_are_limited_and_answered_when_the_server_stops() {
    const LIMIT: u64 = 65_536;
    let mut cluster = Cluster::formed(1, 1);
    cluster.program.requests = LIMIT;
    cluster.program.waiting.extend((1..=LIMIT).map(|read| (read, n(1))));
    for read in 1..=LIMIT {
        cluster.queue(n(1), read, replica::Request::ReadLocal { revision: u64::MAX }, TIMEOUT);
    }
    let refused = cluster.read_local(n(1), u64::MAX);
    assert_eq!(cluster.answer(refused), Some(&Answer::Failed(Failure::Overloaded)));
    let applied = cluster.propose(n(1));
    assert_eq!(applied_at(&cluster.wait_for_answer(applied)), 1);
    cluster.handle(n(1), Event::Stop);
    assert!(cluster.run_until(|cluster| cluster.running(n(1)).has_exited));
    assert_eq!(cluster.replica(n(1)).pending_requests(), 0);
}
