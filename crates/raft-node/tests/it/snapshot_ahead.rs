//! A snapshot whose state is ahead of its last included entry counts as corrupt: the following entries would be applied
//! twice.

use std::time::Duration;

use raft_core::NodeId;
use raft_node::NodeEvent;
use raft_storage::{Identity, Snapshots};

use crate::cluster::{Cluster, WithLists, n};

/// Three servers that take snapshots often. n3 is down, and `count` commands are written.
fn without_n3(count: usize) -> Cluster {
    let mut cluster = Cluster::stopped(3, 8);
    cluster.config.snapshot_threshold_bytes = 200;
    cluster.start_all();
    cluster.settle();
    if cluster.leader() == n(3) {
        let request = cluster.transfer(n(3), Some(n(1)));
        cluster.wait_for_answer(request);
        cluster.settle();
    }
    cluster.crash(n(3));
    cluster.write(count);
    cluster
}

fn has_all(cluster: &Cluster, id: NodeId, count: usize) -> bool {
    cluster.replica(id).machine().numbers.len() == count
}

/// Rewrites the latest snapshot of a server with a later applied index and valid checksums. Returns its last included index.
fn put_state_ahead(cluster: &mut Cluster, id: NodeId) -> u64 {
    assert!(cluster.run_until(|cluster| cluster.replica(id).status().counters.snapshots_taken > 0));
    cluster.run_for(Duration::from_secs(1));
    let identity = Identity { node: id, disk: cluster.disk_id(id) };
    let mut files = Snapshots::new(cluster.server(id).disk.clone(), identity);
    let last = files.all().unwrap().into_iter().max().expect("a snapshot was taken");
    let mut reader = files.open_data(last).unwrap();
    let snapshot = reader.snapshot().clone();
    let mut writer = files.begin(&snapshot).unwrap();
    let mut is_first = true;
    while let Some(chunk) = reader.next_chunk().unwrap() {
        let mut chunk = chunk.to_vec();
        if std::mem::take(&mut is_first) {
            chunk[..8].copy_from_slice(&(last.index.0 + 7).to_le_bytes());
        }
        writer.append(&chunk).unwrap();
    }
    files.finish(writer).unwrap();
    last.index.0
}

#[test]
fn server_with_a_snapshot_behind_its_state_recovers_from_the_others() {
    let mut cluster = without_n3(60);
    let follower = if cluster.leader() == n(1) { n(2) } else { n(1) };
    let last = put_state_ahead(&mut cluster, follower);
    cluster.crash(follower);
    cluster.start(n(3));
    cluster.start(follower);
    assert!(cluster.run_until(|cluster| has_all(cluster, follower, 60)), "{}", cluster.logged(follower));

    let expected = format!("the snapshot ends at index {last}, and its state is that at index {}", last + 7);
    assert!(cluster.logged(follower).contains(&expected), "{}", cluster.logged(follower));
}

#[test]
fn follower_rejects_a_snapshot_behind_its_state_and_gets_another() {
    let mut cluster = without_n3(60);
    let leader = cluster.leader();
    put_state_ahead(&mut cluster, leader);
    cluster.start(n(3));
    assert!(cluster.run_until(|cluster| has_all(cluster, n(3), 60)), "{}", cluster.logged(n(3)));
    assert!(cluster.logged(n(3)).contains("and its state is that at index"), "{}", cluster.logged(n(3)));
    let events = &cluster.server(leader).events;
    assert!(events.iter().any(|event| matches!(event, NodeEvent::Unsound { .. })), "{}", cluster.logged(leader));
}
