//! Stalled disks, and the limits on what a server accepts meanwhile.

use std::time::Duration;

use raft_node::{Answer, Failure};

use crate::cluster::{Cluster, Request, WithLists, n};
use crate::cluster::{applied_at, followers};

const OVERLOADED: Answer = Answer::Failed(Failure::Overloaded);
/// The maximum election timeout of these clusters.
const MAX_ELECTION_TIMEOUT: Duration = Duration::from_millis(300);

/// Proposes a write every 10 ms for `duration`, at each server in turn.
fn write_for(cluster: &mut Cluster, duration: Duration) -> Vec<Request> {
    let until = cluster.now.after(duration);
    let mut requests = Vec::new();
    while cluster.now < until {
        let ids = cluster.ids();
        requests.push(cluster.propose(ids[requests.len() % ids.len()]));
        cluster.run_for(Duration::from_millis(10));
    }
    requests
}

/// Checks that exactly `requests` are applied, once each, in the same order on all servers.
#[track_caller]
fn check_applied(cluster: &mut Cluster, requests: &[Request]) {
    for &request in requests {
        applied_at(&cluster.wait_for_answer(request));
    }
    cluster.run_for(Duration::from_secs(1));
    let applied = cluster.replica(cluster.leader()).machine().numbers.clone();
    assert!(cluster.ids().into_iter().all(|id| cluster.replica(id).machine().numbers == applied));
    let (mut applied, mut requests) = (applied, requests.to_vec());
    applied.sort_unstable();
    requests.sort_unstable();
    assert_eq!(applied, requests);
}

#[test]
fn leader_with_a_stalled_disk_transfers_leadership_without_failing_writes() {
    let mut cluster = Cluster::formed(3, 1);
    let old = cluster.leader();
    cluster.stalled.insert(old);
    let mut requests = write_for(&mut cluster, MAX_ELECTION_TIMEOUT * 5);
    let new = cluster.leader();
    assert_ne!(new, old, "another server leads within five maximum election timeouts");
    assert_eq!(cluster.replica(old).status().counters.transfers_begun, 1);
    let logged = cluster.logged(old);
    assert!(logged.contains(&format!("transferring leadership to {new}: disk stalled for 6")), "{logged}");
    // All servers know the reason, and the old leader has no effect once its disk responds.
    for id in cluster.ids() {
        let change = cluster.replica(id).status().last_change.unwrap();
        assert_eq!(change.reason, format!("leadership transfer from {old}: its disk is stalled"), "{id}");
    }
    cluster.stalled.clear();
    requests.extend(write_for(&mut cluster, MAX_ELECTION_TIMEOUT));
    check_applied(&mut cluster, &requests);
    assert_eq!(cluster.leader(), new);
}

#[test]
fn follower_with_a_stalled_disk_delays_no_write() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [stalled, _]) = (cluster.leader(), followers(&cluster));
    let before = cluster.replica(leader).status();
    cluster.stalled.insert(stalled);
    let requests = write_for(&mut cluster, MAX_ELECTION_TIMEOUT * 10);
    assert!(requests.iter().all(|&request| cluster.answer(request).is_some()), "each within 10 ms");
    assert_eq!(cluster.leader(), leader);
    assert_eq!(cluster.replica(leader).status().term, before.term);
    cluster.stalled.clear();
    check_applied(&mut cluster, &requests);
}

#[test]
fn leader_stays_and_serves_reads_while_most_disks_are_stalled() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [stalled, _]) = (cluster.leader(), followers(&cluster));
    cluster.stalled.extend([leader, stalled]);
    let write = cluster.propose(leader);
    cluster.run_for(MAX_ELECTION_TIMEOUT * 10);
    assert_eq!((cluster.leader(), cluster.answer(write)), (leader, None), "no other server could do better");
    let read = cluster.read(leader);
    assert_eq!(cluster.wait_for_answer(read), Answer::ReadReady);
    cluster.stalled.clear();
    check_applied(&mut cluster, &[write]);
}

#[test]
fn single_server_waits_for_its_stalled_disk() {
    let mut cluster = Cluster::formed(1, 1);
    cluster.stalled.insert(n(1));
    let write = cluster.propose(n(1));
    cluster.run_for(MAX_ELECTION_TIMEOUT * 10);
    assert_eq!((cluster.leader(), cluster.answer(write)), (n(1), None));
    cluster.stalled.clear();
    check_applied(&mut cluster, &[write]);
}

#[test]
fn commands_beyond_max_uncommitted_bytes_are_rejected_as_overloaded() {
    let mut cluster = Cluster::stopped(3, 1);
    cluster.config.max_uncommitted_bytes = 10 * (32 + 8);
    cluster.start_all();
    cluster.settle();
    cluster.run_for(Duration::from_secs(1));
    let (leader, [follower, other]) = (cluster.leader(), followers(&cluster));
    cluster.stalled.extend([follower, other]);
    let mut taken: Vec<Request> = (0..10).map(|_| cluster.propose(leader)).collect();
    for at in [leader, follower] {
        let refused = cluster.propose(at);
        cluster.run_for(Duration::from_millis(10));
        assert_eq!(cluster.answer(refused), Some(&OVERLOADED), "asked {at}");
    }
    assert!(!Failure::Overloaded.maybe_applied());
    cluster.stalled.clear();
    cluster.run_for(Duration::from_secs(1));
    taken.extend((0..10).map(|_| cluster.propose(leader)));
    check_applied(&mut cluster, &taken);
}

#[test]
fn commands_beyond_max_unsynced_bytes_are_rejected_as_overloaded() {
    let mut cluster = Cluster::stopped(3, 1);
    cluster.config.max_unsynced_bytes = 10 * (32 + 8);
    cluster.start_all();
    cluster.settle();
    cluster.run_for(Duration::from_secs(1));
    let leader = cluster.leader();
    cluster.stalled.insert(leader);
    let mut taken: Vec<Request> = (0..10).map(|_| cluster.propose(leader)).collect();
    for &request in &taken {
        applied_at(&cluster.wait_for_answer(request));
    }
    let refused = cluster.propose(leader);
    assert_eq!(cluster.answer(refused), Some(&OVERLOADED), "committed, but not synced on its own disk");
    cluster.stalled.clear();
    cluster.run_for(Duration::from_millis(10));
    taken.push(cluster.propose(leader));
    check_applied(&mut cluster, &taken);
}
