//! Lets a part of the server that runs on another thread follow the node, without asking it.

use std::fmt::Debug;

use raft_core::Instant;
use raft_node::Access;

use crate::machine::KvMachine;
use crate::request::Waiting;

/// The node that an [`Observer`] sees.
pub type Observed<'a> = Access<'a, KvMachine, Waiting>;

/// Follows a node.
pub trait Observer: Debug + Send + Sync {
    /// Called in each iteration of the event loop, before its responses leave, so it must be quick. `is_full` says whether the node
    /// refuses writes that add data.
    fn observe(&mut self, now: Instant, node: &Observed<'_>, is_full: bool);
}
