//! Raft for your own state machine, with the log and the network included.
//!
//! ```
//! use std::time::Duration;
//!
//! use raft_node::{App, Committed, Node, NodeConfig, Typed};
//!
//! #[derive(Default, serde::Serialize, serde::Deserialize)]
//! struct Counter(u64);
//!
//! impl App for Counter {
//!     type Command = u64;
//!     type Reply = u64;
//!
//!     fn apply(&mut self, amount: u64, _: Committed) -> u64 {
//!         self.0 += amount;
//!         self.0
//!     }
//! }
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let directory = tempfile::tempdir()?;
//! # std::env::set_current_dir(&directory)?;
//! let node = Node::start(NodeConfig::alone("data"), Typed::new(Counter(0)))?;
//! let sum = node.handle().call(5, Duration::from_secs(5)).await?;
//! assert_eq!(sum, 5); // synced, and applied exactly once
//! node.shutdown().await?;
//! # Ok(())
//! # }
//! ```
//!
//! That is a cluster of one node. For three, start each with [`NodeConfig::member`] and the same list of addresses. Any node then takes
//! commands and reads through its [`Handle`], and the cluster works while a majority of the nodes does.
//!
//! # Choose a kind of machine
//! | your state | implement | start with | write with | read with |
//! |---|---|---|---|---|
//! | serde types, some megabytes | [`App`] | [`Typed`] | [`Handle::call`] | [`Handle::read`] |
//! | in a database on disk | [`DurableMachine`] | [`Durable`] | [`Handle::propose`] | [`Handle::view`] |
//! | small, in a format of your own | [`SmallMachine`] | [`Small`] | [`Handle::propose`] | [`Handle::read`] |
//! | large, in memory | [`StateMachine`] | the machine itself | [`Handle::propose`] | [`Handle::read`] |
//!
//! Each must be deterministic: the same commands give the same replies and the same state on every node. [`testing`] checks that under
//! simulated crashes and partitions.
//!
//! # Run it
//! | to | use |
//! |---|---|
//! | encrypt the traffic between nodes, which is **plain and unauthenticated by default** | [`Network::encrypted`] |
//! | run a job on the leader | [`Handle::while_leader`], [`Handle::leadership`] |
//! | add or remove a node | [`NodeConfig::join`], [`Handle::change_membership`] |
//! | upgrade one node at a time | [`FeatureLevels`] |
//! | survive the loss of most nodes | [`Handle::backup`], [`restore`], [`recover`] |
//! | see what a node does | [`Handle::status`], [`Handle::events`], [`Handle::metrics`], and a `tracing` subscriber |
//! | serve clients on the node's own port | [`Service`] |
//!
//! A node runs on threads of its own, so its handle works with any async runtime. It needs a Unix system. A number like §6.3 is a
//! section of Diego Ongaro's dissertation, *Consensus: Bridging Theory and Practice*.

// The replica and the test cluster also compile for WebAssembly, which has no sockets, files or threads.
#![cfg_attr(not(unix), allow(dead_code, unused_imports, reason = "the Unix parts use them"))]

mod api;
mod compat;
mod config;
mod disk;
#[doc(hidden)]
pub mod driver;
mod error;
mod io;
mod machine;
mod messages;
mod observe;
mod replica;
mod server;
pub mod testing;

/// Runs the example of the README as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;

#[cfg(unix)]
pub use api::backup::{BackupError, Recovery, recover, restore};
pub use api::call::RequestId;
pub use api::handle::Handle;
#[cfg(unix)]
pub use api::node::Node;
pub use config::{Limits, NodeConfig};
pub use error::{NodeError, RestoreFailure, StartError};
pub use io::net::client_handle::{ClientSlot, ClientSlots};
#[cfg(unix)]
pub use io::net::listeners::Listeners;
#[cfg(unix)]
pub use io::net::network::{Gate, Incoming, Network, Routed, Router};
pub use machine::committed::Committed;
pub use machine::durable::Durable;
pub use machine::durable::machine::{DurableMachine, MachineError, Mark};
pub use machine::feature_levels::FeatureLevels;
pub use machine::small::{Small, SmallMachine};
pub use machine::typed::{App, CallError, Typed};
pub use machine::{RestoreError, StateMachine};
pub use messages::answer::{Answer, CopyCursor, Failure, Leadership, MAX_COMMAND_BYTES, Members, StateCopy};
pub use observe::counters::Counters;
pub use observe::event::{CatchUp, NodeEvent};
pub use observe::metrics;
pub use raft_core::{ChangeRefusal, ClusterTime, Effect, LogIndex, LogPosition, MemberRole, NodeId, RoleName, Term};
#[doc(hidden)]
pub use replica::LeadershipHold;
#[doc(hidden)]
pub use replica::{CLAIM_WAIT, EntryId, LogCopy, claim_wait};
pub use replica::{
    IMMEDIATELY, LeaderChange, LevelBlocked, LevelBlockedReason, LogRead, LogReadDone, MemberRequest, MemberStatus,
    Replica, Status,
};
pub use server::access::Access;
pub use server::caller::Caller;
pub use server::handshake_rules::{ConnectionId, Serves};
pub use server::service::{NoClients, Replies, Service};

// Only for drivers that supply their own I/O, such as the simulator, and for tools that read a stopped node's files.
#[doc(hidden)]
pub use {
    disk::jobs::{DiskCompletion, DiskJob, SnapshotDone, SnapshotJob},
    disk::queue::DiskQueue,
    disk::snapshot_worker::{SnapshotWorker, restore_machine},
    machine::durable::machine::SharedMachine,
    machine::typed::EncodedReply,
    machine::{Need, check_covered},
    messages::peer::{FormationRecord, FormationState, ForwardRefusal, PeerMessage, PeerMessageError},
    replica::{Inquiry, Outputs, PeerIdentity, ReplicaConfig},
    server::Server,
    server::handshake_rules::HandshakeView,
    server::start::{Randomness, RecoveredServer},
    server::waiter::Waiter,
};

// Names of earlier releases.
#[allow(deprecated, reason = "they are for earlier programs")]
#[doc(hidden)]
pub use {
    compat::former_names::{DiskDone, Orders, StatePlace, View},
    compat::server::Actions,
    raft_core::Standing,
};
