//! A follower drops its store before it restores the leader's snapshot.

use std::time::Duration;

use bytes::Bytes;
use kv_store::Revision;
use kv_store::api::{Push, PushBody, RequestBody, WatchEvent, WatchTarget};
use raft_core::NodeId;
use raft_net::FrameKind;
use raft_node::{ConnectionId, NodeConfig};
use raft_replica::server::event::{ClientEvent, Event};

use crate::cluster::{Cluster, formed, revision, send, write};

const WATCHER: ConnectionId = ConnectionId(1);

/// Writes what a node has pushed to its watcher, for some milliseconds. Returns the revisions of the events.
fn receive(cluster: &mut Cluster, node: NodeId) -> Vec<u64> {
    let mut revisions = Vec::new();
    for _ in 0..200 {
        cluster.flush(node);
        cluster.run_for(Duration::from_millis(1));
        for (_, frame) in std::mem::take(&mut cluster.running_mut(node).frames) {
            assert_eq!(frame.kind, FrameKind::Push, "the watch has ended");
            if postcard::from_bytes::<Push>(&frame.header).unwrap().body == PushBody::Events {
                let events: Vec<WatchEvent> = postcard::from_bytes(&frame.payload).unwrap();
                revisions.extend(events.iter().map(|event| event.revision.0));
            }
            cluster.give(node, Event::Client(WATCHER, ClientEvent::Pushed { frames: 1, size_bytes: usize::MAX }));
        }
    }
    revisions
}

#[test]
fn watch_that_is_behind_waits_for_the_restored_store_and_misses_nothing() {
    let configure = |config| NodeConfig { snapshot_threshold_bytes: 2_000, log_tail_bytes: 0, ..config };
    let mut cluster = formed(3, configure);
    let leader = cluster.agreed_leader().unwrap();
    let follower = cluster.ids().into_iter().find(|id| *id != leader).unwrap();
    let watch = RequestBody::Watch { target: WatchTarget::Key("k".into()), from: Some(Revision(1)), previous: false };
    write(&mut cluster, leader, 5);
    assert!(cluster.run_until(|cluster| revision(cluster, follower) == 5));
    send(&mut cluster, follower, WATCHER, watch, Bytes::new());
    cluster.flush(follower);

    cluster.isolate(follower);
    write(&mut cluster, leader, 95);
    cluster.heal();
    assert!(cluster.step_until(|cluster| cluster.replica(follower).is_restoring()));
    cluster.stalled.insert(follower);
    assert_eq!(receive(&mut cluster, follower), [0; 0], "the watch was waiting for its connection");
    cluster.heal();
    assert_eq!(receive(&mut cluster, follower), Vec::from_iter(1..=100));
}
