//! Lease reads (`--read lease`).

use std::time::Duration;

use bytes::Bytes;
use kv_store::Query;
use kv_store::api::{Consistency, RequestBody};
use raft_node::testing::rig::Step;
use raft_node::{ConnectionId, NodeConfig};

use crate::cluster::{Cluster, FIRST, formed, send};

const LEASE: Duration = Duration::from_secs(1);

/// The read by which a node learns that it has caught up after its start.
const OWN_READS: u64 = 1;

/// A single node, which has a lease.
fn leading() -> Cluster {
    let mut cluster = formed(1, |config| NodeConfig { read_lease: Some(LEASE), ..config });
    assert!(cluster.run_until(|cluster| cluster.replica(FIRST).lease(cluster.now).is_some()));
    cluster
}

fn ask(cluster: &mut Cluster) {
    let body = RequestBody::Read { query: Query::Get { key: "k".into() }, consistency: Consistency::Lease };
    send(cluster, FIRST, ConnectionId(1), body, Bytes::new());
}

/// Executes the node's actions. Returns the number of responses, and of the clients' reads that were confirmed by a majority.
fn settle(cluster: &mut Cluster) -> (usize, u64) {
    cluster.flush(FIRST);
    cluster.drain();
    let node = cluster.running_mut(FIRST);
    (std::mem::take(&mut node.frames).len(), node.server.replica().counters().reads - OWN_READS)
}

/// A process may be paused right after it has read the value, long enough for others to elect a leader and to write. So
/// the lease is checked with a clock that is read afterwards.
#[test]
fn a_paused_server_does_not_answer_by_an_expired_lease() {
    let mut cluster = leading();
    ask(&mut cluster);
    assert_eq!(settle(&mut cluster), (1, 0), "a valid lease needs no majority");

    ask(&mut cluster);
    cluster.now = cluster.now.after(2 * LEASE);
    assert_eq!(settle(&mut cluster), (1, 1), "the lease had expired before the response was sent");
}

/// Under load every iteration commits something, before a read and after it.
#[test]
fn a_commit_in_the_same_iteration_does_not_send_lease_reads_to_the_majority() {
    let mut cluster = leading();
    cluster.now = cluster.now.after(LEASE * 3 / 4);
    ask(&mut cluster);
    // In the same iteration the leader writes an entry that extends its lease.
    cluster.flush(FIRST);
    let node = cluster.running_mut(FIRST);
    assert_eq!((std::mem::take(&mut node.frames).len(), node.jobs.len()), (1, 1));
    ask(&mut cluster);
    cluster.run(Step::DiskJobs(FIRST));
    cluster.report(FIRST, Step::DiskReport(FIRST));
    ask(&mut cluster);
    assert_eq!(settle(&mut cluster), (2, 0));
}
