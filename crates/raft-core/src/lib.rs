//! The Raft protocol as a function from inputs to effects.
//!
//! ```
//! use raft_core::*;
//!
//! let (id, disk) = (NodeId::new(1).unwrap(), DiskId(7));
//! let member = Member { disk, address: String::new() };
//! let initial = Configuration::of_voters([(id, member)]);
//! let config = Config::new(id, disk, Incarnation(1), 42);
//! let restored = Restored { initial, ..Restored::default() };
//! let mut raft = Raft::new(config, restored, Instant(0)).unwrap();
//!
//! // At its election timeout it votes for itself, which it must write first.
//! let mut effects = Vec::new();
//! raft.step(raft.next_wakeup(), Input::Tick, &mut effects);
//! assert!(effects.iter().any(|effect| matches!(effect, Effect::Write(_))));
//! ```
//!
//! [`Raft::step`] takes the time and one [`Input`], and appends [`Effect`]s: messages to send, writes for the disk,
//! committed entries. It does no I/O, reads no clock, starts no thread, derives all randomness from its seed, and never
//! blocks. Equal inputs give equal effects, bit for bit; the whole server is a value that can be cloned, compared and
//! hashed.
//!
//! # A driver
//! A driver executes effects in order, as they come. No order can be wrong: an effect that must wait for the disk is
//! emitted only after [`Input::Persisted`].
//!
//! - `Send`: send the message; it may be lost.
//! - `Write`: write it after the earlier writes, then step with `Persisted(number)`.
//! - `Committed`: apply the entries of [`Raft::log`] up to there.
//! - `SendSnapshot`, `StoreChunk`, `SnapshotInstalled`: read, store and restore a snapshot (§5). If your snapshots fit into memory,
//!   `WholeSnapshots` (feature `serde`) does the first two. A driver that never sends `SnapshotTaken` gets none of them.
//! - The others report what has happened, and a simple driver only logs them.
//! - Step with `Tick` when [`Raft::next_wakeup`] is reached.
//! - Step with `Message`, `Propose` and `Read` as they arrive.
//! - After a restart, [`Restored::replay`] the stored writes. The crate `mini-raftd` is a whole driver.
//!
//! The names in the four modules can also be imported from the crate's root.
//!
//! # Deviations and limits
//! - The log is in memory, from where the latest snapshot allows it to begin.
//! - The driver authenticates servers: [`Input::Message`] has the sender's ID and disk. Servers outside this one's
//!   configuration are heard, too (§4.1). The driver also finds the addresses of joining nodes.
//! - Heartbeats are messages of their own, not empty AppendEntries, so that they can use another connection.
#![no_std]

extern crate alloc;

// The dissertation and the code:
//
// | § | topic | module |
// |---|---|---|
// | 3.3 | terms and roles | `raft::messages`, `role`, `shared::advance_term` |
// | 3.4, 3.6.1, 9.6 | elections, votes, PreVote | `election`, `tally` |
// | 3.4, 6.2 | heartbeats, CheckQuorum | `heartbeat` |
// | 3.5, 10.2.1 | AppendEntries on both sides, pipelining | `replication`, `progress`, `log` |
// | 3.6.2 | only entries of the leader's own term are committed by counting | `commit` |
// | 3.8 | persisted state before replies | `durability` |
// | 3.10 | leadership transfer | `transfer`, `disk_health`, `link_health` |
// | 4.1 | the configuration is the latest in the log | `membership` |
// | 4.2, 4.3 | membership changes by joint consensus, learners, removed servers | `membership_change`, `membership::joint` |
// | 5 | snapshots, log compaction | `snapshot`, `chunks`, `log` |
// | 6.4 | read index | `reads` |
// | 6.4.1 | read leases, granted by log entries | `lease` |
// | | two processes with the same ID | `links` |
// | | disks that lose entries | `recovery`, `lost_entries` |
// | | entries that are on disk only | `raft/eviction` |
// | | flow control | `flow` |
// | | the methods besides `step` that change the state | `raft/driver_calls` |

// From the bottom up: a module uses others of its own group and of the groups above it, never in a circle.

// Values.
mod config;
mod effect;
mod entry;
mod input;
mod links;
mod lost_entries;
mod membership;
mod message;
mod quorum;
mod random;
mod reason;
mod replay;
mod tally;
mod types;
mod write;

// The state of a server.
mod chunks;
mod durability;
mod log;
mod progress;
mod role;
mod shared;

// Topics of the dissertation.
mod commit;
mod disk_health;
mod election;
mod flow;
mod heartbeat;
mod lease;
mod link_health;
mod membership_change;
mod reads;
mod recovery;
mod replication;
mod snapshot;
mod transfer;

// The state machine.
mod invariants;
mod raft;

// For drivers.
#[cfg(feature = "serde")]
mod whole_snapshots;

pub use config::{Config, Restored};
pub use effect::Effect;
pub use entry::{Entry, Payload, Snapshot};
pub use input::Input;
pub use log::Log;
pub use message::Message;
pub use raft::Raft;
#[cfg(feature = "serde")]
pub use whole_snapshots::WholeSnapshots;
pub use write::Write;

// Hidden so that the first page lists each name once, under its topic.
#[doc(hidden)]
pub use self::{members::*, messages::*, numbers::*, reasons::*};

/// The members of a cluster, and changes of them (§4).
pub mod members {
    pub use crate::links::PeerIdentity;
    pub use crate::membership::configuration::{
        Configuration, Half, Learner, MAX_ADDRESS_BYTES, MAX_LEARNERS, MAX_VOTERS, Member, MemberRole, NoVoters,
    };
    pub use crate::membership::member_change::MemberChange;
    pub use crate::progress::TargetHealth;
}

/// What a [`Message`] contains. A driver only carries it.
pub mod messages {
    pub use crate::lost_entries::LostEntries;
    pub use crate::message::{AppendResult, Body, Poll, ReadRound, Refusal, TransferReason, VoteDecision};
}

/// IDs, terms, indices and times.
pub mod numbers {
    pub use crate::input::ProposalId;
    pub use crate::message::ReadId;
    pub use crate::types::{
        ClusterId, ClusterTime, DiskId, HardState, Incarnation, Instant, LogIndex, LogPosition, NodeId, Term,
    };
    pub use crate::write::WriteNumber;
}

/// Why a role has changed, or a request has failed.
pub mod reasons {
    pub use crate::config::StartError;
    pub use crate::membership::member_change::ChangeRefusal;
    pub use crate::reason::{ProposalRefusal, ProtocolViolation, ReadFailure, Reason, RoleName, TransferFailure};
}

/// The README's example, as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
