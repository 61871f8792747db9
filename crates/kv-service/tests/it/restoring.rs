//! A follower drops its store before it restores the leader's snapshot (rule 9).

use bytes::Bytes;
use kv_store::Revision;
use kv_store::api::{Push, PushBody, RequestBody, WatchEvent, WatchTarget};
use raft_net::FrameKind;
use raft_node::{ConnectionId, NodeConfig};

use crate::cluster::Cluster;

const WATCHER: ConnectionId = ConnectionId(1);

/// Writes what a node has pushed to its watcher, for some milliseconds. Returns the revisions of the events.
fn receive(cluster: &mut Cluster, node: usize) -> Vec<u64> {
    let mut revisions = Vec::new();
    for _ in 0..200 {
        cluster.step();
        let node = &mut cluster.nodes[node];
        for (_, frame) in std::mem::take(&mut node.frames) {
            assert_eq!(frame.kind, FrameKind::Push, "the watch has ended");
            if postcard::from_bytes::<Push>(&frame.header).unwrap().body == PushBody::Events {
                let events: Vec<WatchEvent> = postcard::from_bytes(&frame.payload).unwrap();
                revisions.extend(events.iter().map(|event| event.revision.0));
            }
            node.server.handle_pushed(WATCHER, 1, usize::MAX);
        }
    }
    revisions
}

#[test]
fn watch_that_is_behind_waits_for_the_restored_store_and_misses_nothing() {
    let configure = |config| NodeConfig { snapshot_threshold_bytes: 2_000, log_tail_bytes: 0, ..config };
    let mut cluster = Cluster::formed(3, configure);
    let follower = (cluster.leader().unwrap() + 1) % 3;
    let watch = RequestBody::Watch { target: WatchTarget::Key("k".into()), from: Some(Revision(1)), previous: false };
    cluster.write(5);
    cluster.run_until(|cluster| cluster.revision(follower) == 5);
    cluster.send(follower, WATCHER, watch, Bytes::new());
    cluster.step();

    (cluster.nodes[follower].is_isolated, cluster.nodes[follower].holds_restore) = (true, true);
    cluster.write(95);
    cluster.nodes[follower].is_isolated = false;
    cluster.run_until(|cluster| cluster.nodes[follower].server.replica().is_restoring());
    assert_eq!(receive(&mut cluster, follower), [0; 0], "the watch was waiting for its connection");
    cluster.nodes[follower].holds_restore = false;
    assert_eq!(receive(&mut cluster, follower), Vec::from_iter(1..=100));
}
