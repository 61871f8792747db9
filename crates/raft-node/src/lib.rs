//! A Raft node for your own state machine: joins protocol, storage and network.
//!
//! ```
//! use std::time::Duration;
//!
//! use bytes::Bytes;
//! use raft_node::{ClusterTime, LogIndex, Node, NodeConfig, RestoreError, Small, SmallMachine};
//!
//! struct Counter(u64);
//!
//! impl SmallMachine for Counter {
//!     fn apply(&mut self, _: LogIndex, _: ClusterTime, _: &Bytes) -> Bytes {
//!         self.0 += 1;
//!         self.0.to_string().into()
//!     }
//!     fn revision(&self) -> u64 {
//!         self.0
//!     }
//!     fn encode(&self) -> Bytes {
//!         self.0.to_string().into()
//!     }
//!     fn decode(state: &[u8]) -> Result<Self, RestoreError> {
//!         let count = str::from_utf8(state).ok().and_then(|text| text.parse().ok());
//!         count.map(Self).ok_or_else(|| RestoreError::unreadable("not a number"))
//!     }
//! }
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let directory = tempfile::tempdir()?;
//! # std::env::set_current_dir(&directory)?;
//! let node = Node::start(NodeConfig::alone("data"), Small(Counter(0)))?;
//! let reply = node.handle().propose(Bytes::new(), Duration::from_secs(5)).await?;
//! assert_eq!(reply, "1"); // committed and applied
//! node.shutdown().await?;
//! # Ok(())
//! # }
//! ```
//!
//! [`Node::start`] takes a [`NodeConfig`] and a [`StateMachine`]. The node's [`Handle`] proposes commands, reads
//! linearizably and delivers events. A server daemon adds a [`Service`], which serves clients over the network.
//!
//! # Which type is which
//! From the outside in, each of these contains the next:
//!
//! | type | what it is | does I/O |
//! |---|---|---|
//! | [`Node`] | a running server with its threads, sockets and disk, which a program starts and stops | yes |
//! | `Server` | a replica joined with a [`Service`], which translates between clients' frames and the replica's requests | no |
//! | [`Replica`] | the Raft protocol joined with the state machine and the pending requests | no |
//!
//! A node describes itself in three ways. [`Status`] is its current state, such as its role, term and leader. [`Counters`] count
//! the replica's decisions, such as elections and proposals. [`metrics::Metrics`] are measured around the replica by the event
//! loop, such as the duration of a sync or a round trip.
//!
//! # One loop, one disk
//! One thread runs the event loop, which owns protocol, sockets and node logic. Two more threads do the disk's work. No
//! other thread is on the path of a write. An iteration of the loop takes all pending events, then flushes once, so
//! requests that arrive together are proposed, sent, written and acknowledged together.
//!
//! # Logic without I/O
//! The logic (`Server`, which joins [`Replica`] and [`Service`]) takes values and returns values. The disk's jobs
//! (`DiskQueue`) and the admission of connections (`HandshakeView`) are written the same way. A simulator that supplies network,
//! disk, clock and clients runs exactly the code that ships.

mod admission;
mod answer;
mod backup;
mod caller;
mod committed;
mod config;
mod counters;
mod durable;
mod durable_machine;
mod durable_snapshot;
mod error;
mod event;
mod event_loop;
mod feature_levels;
mod former_names;
mod handle;
mod io;
mod jobs;
mod leadership;
mod logging;
mod machine;
pub mod metrics;
mod metrics_collector;
mod monotonic_clock;
mod node;
mod open_session;
mod os_random;
mod peer_message;
mod read_queue;
mod recorder;
mod replica;
mod server;
mod service;
mod small;
mod startup;
pub mod testing;
mod typed;

/// Runs the example of the README as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;

pub use admission::{ConnectionId, Serves};
pub use answer::{Answer, CopyCursor, Failure, Leadership, MAX_COMMAND_BYTES, Members, StateCopy};
pub use backup::{BackupError, Recovery, recover, restore};
pub use caller::Caller;
pub use committed::Committed;
pub use config::{Limits, NodeConfig};
pub use counters::Counters;
pub use durable::Durable;
pub use durable_machine::{DurableMachine, MachineError, Mark};
pub use error::{NodeError, RestoreFailure, StartError};
pub use event::{CatchUp, NodeEvent};
pub use feature_levels::FeatureLevels;
pub use handle::Handle;
pub use io::client_handle::{ClientSlot, ClientSlots};
pub use io::listeners::Listeners;
pub use io::network::{Gate, Incoming, Network, Routed, Router};
pub use machine::{RestoreError, StateMachine};
pub use node::Node;
pub use raft_core::{ChangeRefusal, ClusterTime, Effect, LogIndex, LogPosition, MemberRole, NodeId, RoleName, Term};
#[doc(hidden)]
pub use replica::LeadershipHold;
#[doc(hidden)]
pub use replica::{CLAIM_WAIT, Claim, EntryId, LogCopy, claim_wait};
pub use replica::{
    IMMEDIATELY, LeaderChange, LevelBlocked, LevelBlockedReason, LogRead, LogReadDone, MemberRequest, MemberStatus,
    Replica, Status,
};
pub use service::{Access, NoClients, Replies, Service};
pub use small::{Small, SmallMachine};
pub use typed::{App, CallError, RequestId, Typed};

// Only for drivers that supply their own I/O, such as the simulator, and for tools that read a stopped node's files.
#[doc(hidden)]
pub use {
    admission::HandshakeView,
    durable_machine::SharedMachine,
    io::log_writer::DiskQueue,
    io::snapshot_worker::{SnapshotWorker, restore_machine},
    jobs::{DiskCompletion, DiskJob, SnapshotDone, SnapshotJob},
    machine::{Need, check_covered},
    peer_message::{FormationRecord, FormationState, ForwardRefusal, PeerMessage, PeerMessageError},
    replica::{Inquiry, Outputs, PeerIdentity, ReplicaConfig},
    server::{Actions, Randomness, RecoveredServer, Server},
    service::Waiter,
};

// Names of earlier releases.
#[allow(deprecated, reason = "they are for earlier programs")]
#[doc(hidden)]
pub use {
    former_names::{DiskDone, Orders, StatePlace, View},
    raft_core::Standing,
};
