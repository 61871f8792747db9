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
//! The example needs `raft-node`, `serde` with the feature `derive`, and `tokio` with `macros` and `rt`. Take `raft-node` from raftd's
//! repository, by path or through git: the name on crates.io belongs to another crate.
//!
//! # Choose a kind of machine
//! | your state | implement | start with | write with | read with |
//! |---|---|---|---|---|
//! | serde types, up to some 300 MB | [`App`] | [`Typed`] | [`Handle::call`] | [`Handle::read`] |
//! | in a database on disk | [`DurableMachine`] | [`Durable`] | [`Handle::propose`] | [`Handle::view`] |
//! | small, in a format of your own | [`SmallMachine`] | [`Small`] | [`Handle::propose`] | [`Handle::read`] |
//! | large, in memory | [`StateMachine`] | the machine itself | [`Handle::propose`] | [`Handle::read`] |
//!
//! Each must be deterministic: the same commands give the same replies and the same state on every node. The module `testing`
//! checks that under simulated crashes and partitions.
//!
//! # Run it
//! | to | use |
//! |---|---|
//! | encrypt the traffic between nodes, which other hosts need | [`Network::encrypted`] |
//! | let keys or locks expire | [`Committed::stamp`], [`Handle::run_timers`] |
//! | read without a majority | [`Handle::read_local`] |
//! | run a job on the leader | [`Handle::while_leader`], [`Handle::leadership`] |
//! | follow the changes of the state | [`Handle::applied`] |
//! | add or remove a node | [`NodeConfig::joining`], [`Handle::change_membership`] |
//! | upgrade one node at a time | [`FeatureLevels`], `testing::check_upgrade` |
//! | survive the loss of most nodes | [`Handle::backup`], [`restore`], [`recover`] |
//! | answer a health check | [`Metrics::trouble`](metrics::Metrics::trouble) |
//! | see what a node does | [`Handle::status`], [`Handle::events`], [`Handle::metrics`], and a `tracing` subscriber |
//! | use `raftctl` and Prometheus | the crate `raftd-admin` |
//! | serve clients on the node's own port | [`Service`] |
//!
//! A node runs on threads of its own, so its handle works with any async runtime. It needs a Unix system. A number like §6.3 is a
//! section of Diego Ongaro's dissertation, *Consensus: Bridging Theory and Practice*.

// The replica and the test cluster also compile for WebAssembly, which has no sockets, files or threads.
#![cfg_attr(not(unix), allow(dead_code, unused_imports, unreachable_pub, reason = "the Unix parts use them"))]

mod api;
mod io;
mod machine;
#[cfg(feature = "testing")]
pub mod testing;

/// Runs the example of the README as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;

pub use api::handle::Handle;
#[cfg(unix)]
pub use api::node::Node;
pub use machine::durable::Durable;
pub use machine::small::{Small, SmallMachine};
pub use machine::typed::{App, CallError, Typed};
pub use raft_replica::config::NodeConfig;
pub use raft_replica::machine::StateMachine;
pub use raft_replica::machine::committed::Committed;
pub use raft_replica::machine::durable::machine::DurableMachine;
pub use raft_replica::messages::answer::Failure;
pub use raft_replica::observe::metrics;
// Hidden so that the first page lists each name once, under its topic.
#[doc(hidden)]
pub use self::{backup::*, cluster::*, errors::*, machines::*, network::*, service::*};

/// Backups, and new clusters from a backup or from the last surviving node.
pub mod backup {
    #[cfg(unix)]
    pub use crate::api::backup::{BackupError, Recovery, recover, restore, restore_as_durable};
}

/// The members and the leader of a cluster, and what a node reports about them.
pub mod cluster {
    pub use raft_core::{ChangeRefusal, Effect, MemberRole, NodeId, RoleName, Term};
    pub use raft_replica::messages::answer::{Leadership, Members};
    pub use raft_replica::observe::counters::Counters;
    pub use raft_replica::observe::event::{CatchUp, NodeEvent};
    pub use raft_replica::observe::trouble::Trouble;
    pub use raft_replica::replica::{
        LeaderChange, LevelBlocked, LevelBlockedReason, MemberRequest, MemberStatus, Status,
    };
}

/// Why a node does not start, or has stopped.
pub mod errors {
    pub use raft_replica::error::{NodeError, RestoreFailure, StartError};
}

/// What the traits of state machines and their commands refer to.
pub mod machines {
    pub use crate::api::call::RequestId;
    pub use crate::machine::typed::format::{EncodedReply, typed_command_words};
    pub use raft_core::{ClusterTime, LogIndex, LogPosition};
    pub use raft_replica::machine::RestoreError;
    pub use raft_replica::machine::durable::machine::{MachineError, Mark};
    pub use raft_replica::machine::feature_levels::FeatureLevels;
    pub use raft_replica::machine::kind::Kind;
    pub use raft_replica::machine::label::{Class, Label};
    pub use raft_replica::machine::tuning::Tuning;
    pub use raft_replica::messages::answer::MAX_COMMAND_BYTES;
}

/// A node's sockets: TLS, limits, and other protocols on its port.
pub mod network {
    pub use crate::io::net::client_handle::{ClientSlot, ClientSlots};
    #[cfg(unix)]
    pub use crate::io::net::deadline::Deadline;
    #[cfg(unix)]
    pub use crate::io::net::listeners::Listeners;
    #[cfg(unix)]
    pub use crate::io::net::network::{Gate, Incoming, Network, Routed, Router};
    pub use raft_replica::config::Limits;
    pub use raft_replica::server::handshake_rules::Serves;
}

/// Serves clients on the node's own port, with a protocol of your own.
pub mod service {
    pub use raft_replica::messages::answer::{Answer, CopyCursor, StateCopy};
    pub use raft_replica::messages::replies::{ConnectionId, Replies};
    pub use raft_replica::replica::{IMMEDIATELY, LogRead, LogReadDone, Replica};
    pub use raft_replica::server::access::Access;
    pub use raft_replica::server::caller::Caller;
    pub use raft_replica::server::service::{NoClients, Service};
}
