//! What every path is given: the same keys and values, in batches.

use bytes::Bytes;
use raft_core::NodeId;
use raft_node::testing::rig::{Program, Rig};
use raft_replica::server::event::Event;

/// `cargo xtask costs` divides by this.
const REQUESTS: usize = 1_024;
/// How many requests are in flight at once, each from a client of its own.
pub(crate) const IN_FLIGHT: usize = 32;

pub(crate) const VALUE: Bytes = Bytes::from_static(&[b'v'; 128]);

pub(crate) fn keys() -> Vec<Bytes> {
    // An odd factor scatters the keys over the index.
    (0..REQUESTS).map(|number| format!("key/{:012}", number * 389 % REQUESTS).into()).collect()
}

/// Lets the servers work on the batch that `leader` was given.
pub(crate) fn run_batch<P: Program>(rig: &mut Rig<P>, leader: NodeId) {
    let committed = rig.replica(leader).applied_index();

    // A tick renews the budget for applying, as in each iteration of a real node.
    for id in rig.ids() {
        rig.give(id, Event::Tick);
    }
    rig.flush(leader);
    rig.drain();

    // A follower that did less would be cheap. It learns of a commit with the next batch.
    assert!(rig.ids().into_iter().all(|id| rig.replica(id).applied_index() >= committed), "a follower is behind");
}
