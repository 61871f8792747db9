//! When a server takes a snapshot: rarely under load, and early when writes pause (§5.1).

use std::time::Duration;

use raft_core::NodeId;
use raft_node::NodeEvent;

use crate::cluster::{Cluster, WithLists, n};

fn write(cluster: &mut Cluster, count: usize) {
    for _ in 0..count {
        let request = cluster.propose(n(1));
        cluster.wait_for_answer(request);
    }
}

fn snapshots_taken(cluster: &Cluster) -> Vec<u64> {
    let taken = |id: NodeId| cluster.replica(id).status().counters.snapshots_taken;
    cluster.ids().into_iter().map(taken).collect()
}

#[test]
fn under_load_the_log_grows_to_three_times_the_last_snapshot() {
    let mut cluster = Cluster::stopped(1, 1);
    cluster.config.snapshot_threshold_bytes = 1;
    cluster.start_all();
    cluster.settle();
    for _ in 0..1_000 {
        write(&mut cluster, 1);
        // Time for the chunks of a snapshot.
        cluster.run_for(Duration::from_millis(10));
    }
    let taken = cluster.servers[&n(1)].events.iter().rev().filter_map(|event| {
        let NodeEvent::SnapshotTaken { last, size_bytes } = event else { return None };
        Some((last.index.0, *size_bytes))
    });
    let [(last, _), (before, size_bytes), ..] = taken.collect::<Vec<_>>()[..] else { panic!("too few snapshots") };
    // An entry with its batch counts as 552 bytes.
    assert_eq!(last - before, (3 * size_bytes).div_ceil(552));
}

#[test]
fn snapshot_is_taken_early_when_writes_pause() {
    let mut cluster = Cluster::stopped(3, 1);
    // An entry with its batch counts as about 550 bytes, so a hundred are half of what triggers a snapshot under load.
    cluster.config.snapshot_threshold_bytes = 110_000;
    cluster.start_all();
    cluster.settle();
    write(&mut cluster, 100);
    assert_eq!(snapshots_taken(&cluster), [0, 0, 0]);
    cluster.run_for(Duration::from_secs(10));
    assert_eq!(snapshots_taken(&cluster), [1, 1, 1]);
    // Another ten are not enough for the next one.
    write(&mut cluster, 10);
    cluster.run_for(Duration::from_secs(60));
    assert_eq!(snapshots_taken(&cluster), [1, 1, 1]);
}

#[test]
fn uncommitted_entries_trigger_no_snapshot() {
    let mut cluster = Cluster::stopped(3, 1);
    cluster.config.snapshot_threshold_bytes = 8_000;
    cluster.start_all();
    cluster.settle();
    write(&mut cluster, 100);
    cluster.run_for(Duration::from_secs(10));
    let leader = cluster.leader();
    let taken = cluster.replica(leader).status().counters.snapshots_taken;
    assert!(taken > 0);
    cluster.ids().into_iter().filter(|id| *id != leader).for_each(|id| cluster.crash(id));
    for _ in 0..50 {
        cluster.propose(leader);
        cluster.run_for(Duration::from_millis(1));
    }
    cluster.run_for(Duration::from_secs(60));
    assert_eq!(cluster.replica(leader).status().counters.snapshots_taken, taken);
}
