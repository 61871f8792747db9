//! The state machine that applies the log (§3.5) and is stored in snapshots (§5): the trait that an embedding program
//! implements.

pub mod any_typed;
pub mod committed;
pub mod durable;
pub mod envelope;
pub mod feature_levels;
pub mod field_sums;
pub mod kind;
pub mod label;
pub mod panics;
pub mod printable;
pub mod tuning;
pub mod unchecked;

use std::io;

use bytes::Bytes;
use raft_core::{ClusterTime, LogIndex, LogPosition};

use crate::machine::feature_levels::FeatureLevels;
use crate::machine::kind::{Kind, typed_of};
use crate::machine::tuning::{Tuning, Untuned};

/// A deterministic state machine.
///
/// All replicas apply the same commands in the same order with the same stamps, and must reach the same state and the
/// same replies: the only clock is the stamp, and there is no randomness, no hash map order and no outside input.
///
/// This is the trait for a large state in memory, whose snapshots are written piece by piece. `App` and
/// `SmallMachine` ask for less, and [`DurableMachine`](crate::machine::durable::machine::DurableMachine) is for a state on disk.
pub trait StateMachine: Send + Sized + 'static {
    /// A snapshot that is being written (§5): a view of the state, and how far it is written.
    type Snapshot: Send;

    /// The reply to a command's proposer. Only the node that took the request converts it to bytes; the others drop it.
    type Reply: Into<Bytes>;

    /// Applies the committed command at `index` and returns the reply.
    ///
    /// `stamp` is the cluster time of the entry and never decreases. Indices increase, with gaps at entries of the
    /// protocol itself. An invalid command is rejected in the reply, the same way on every replica: a panic would stop
    /// all replicas, one after the other.
    fn apply(&mut self, index: LogIndex, stamp: ClusterTime, command: &Bytes) -> Self::Reply;

    /// The revision of the state: a number that [`StateMachine::apply`] never lowers, equal after the same commands on
    /// every replica and after [`StateMachine::restore`]. A local read can require a minimum
    /// ([`Access::read_local`](crate::server::access::Access::read_local)), which gives its client monotonic reads.
    fn revision(&self) -> u64;

    /// Begins a snapshot of the current state. Later commands must not affect it. Takes bounded time, however large the
    /// state, as it blocks all requests.
    fn begin_snapshot(&mut self) -> Self::Snapshot;

    /// The next chunk of `snapshot`, of about `budget_bytes`; `None` after the last one. Called between commands on the
    /// node's thread: the cost of one call must not grow with the state.
    ///
    /// `None` declares the snapshot complete. Report an error with [`StateMachine::try_snapshot_chunk`] instead.
    fn snapshot_chunk(&mut self, snapshot: &mut Self::Snapshot, budget_bytes: usize) -> Option<Bytes>;

    /// Restores the machine from `chunks`, which [`StateMachine::snapshot_chunk`] returned in this order. Runs on
    /// another thread than the node's, so it may be slow.
    ///
    /// # Errors
    /// If this version of the machine does not write such chunks. The node cannot continue without its state, and
    /// stops.
    fn restore(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<Self, RestoreError>;

    // --- methods with a default ----------------------------------------------------------------------------------

    /// The feature levels that this version of the machine supports. Asked once, of the machine that a node is started
    /// with.
    ///
    /// Default: level 0, for a machine that has had one version.
    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::default()
    }

    /// All commands from here on are of feature level `level`, at the same command on every replica. Levels never fall,
    /// and the same one may be announced again. Also called after [`StateMachine::restore`], so a snapshot need not
    /// contain it.
    ///
    /// Default: does nothing, for a machine that has had one version.
    fn raise_feature_level(&mut self, _level: u32) {}

    /// The index of the last applied command, also after [`StateMachine::restore`]. A snapshot whose state is ahead of
    /// its last included entry is corrupt: the following entries would be applied twice. For the same reason, a node without
    /// a snapshot refuses to start with a machine that has applied any command.
    ///
    /// Default: `None`, unknown, and nothing is compared.
    fn applied_index(&self) -> Option<LogIndex> {
        None
    }

    /// A hash of the state, equal after the same commands on every replica and after [`StateMachine::restore`]. The
    /// servers compare it regularly at one index. A server whose state diverges from the majority quarantines itself
    /// and installs the leader's snapshot. Called between commands on the node's thread: it must be maintained, not
    /// computed.
    ///
    /// Default: `None`, nothing is compared.
    fn state_hash(&self) -> Option<u128> {
        None
    }

    /// Like [`StateMachine::snapshot_chunk`], for a machine that may fail to read its state. The node calls only this method.
    ///
    /// Default: calls [`StateMachine::snapshot_chunk`].
    ///
    /// # Errors
    /// If the chunk cannot be read. The node drops this snapshot, keeps its log, and begins another one later.
    fn try_snapshot_chunk(&mut self, snapshot: &mut Self::Snapshot, budget_bytes: usize) -> io::Result<Option<Bytes>> {
        Ok(self.snapshot_chunk(snapshot, budget_bytes))
    }

    /// Checks that [`StateMachine::restore`] accepts these chunks, and returns the [`StateMachine::applied_index`] of the machine
    /// in them. A leader's snapshot is checked before it replaces the log.
    ///
    /// Default: restores a machine and drops it.
    ///
    /// # Errors
    /// Like [`StateMachine::restore`].
    fn check(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<Option<LogIndex>, RestoreError> {
        Self::restore(chunks).map(|machine| machine.applied_index())
    }

    /// What helps the node to stay responsive with long commands, a large state, or too many requests.
    ///
    /// Default: nothing, which suits a machine whose commands are all short.
    fn tuning() -> impl Tuning<Self> {
        Untuned
    }

    /// Where the machine does its work. Only `Typed`, `Small` and `Durable` set it.
    const KIND: Kind<Self> = Kind::Plain;
}

/// Why a snapshot cannot be restored.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct RestoreError {
    /// What is wrong with it, and what to do.
    pub reason: String,
    /// Whether the snapshot is corrupt, that is, invalid for every version of the machine. Then it is discarded, and
    /// the state comes from the log or from a leader. Until it has, each start tries the snapshot again. Otherwise the node does not start, and waits for a version that
    /// can read it.
    pub is_damage: bool,
}

impl RestoreError {
    /// This version of the machine cannot decode the snapshot. It is kept, so that going back to the version that wrote it
    /// works. This is the error for a failed decoding, as the node has already verified the checksums.
    pub fn unreadable(reason: impl ToString) -> Self {
        Self { reason: reason.to_string(), is_damage: false }
    }
}

/// Replaces `machine` by one from a snapshot, outside a running node.
pub fn replace_by_restored<M: StateMachine>(machine: &mut M, restored: M) {
    let previous = std::mem::replace(machine, restored);

    if let Some(typed) = typed_of(machine) {
        typed.take_over(Box::new(previous));
    }
}

/// Checks that the state of the snapshot at `last` is not ahead of it. It may be behind, since the protocol appends
/// entries of its own.
///
/// # Errors
/// If the state is ahead of the snapshot.
pub fn check_covered(last: LogPosition, applied: Option<LogIndex>) -> Result<(), RestoreError> {
    let Some(ahead) = applied.filter(|applied| *applied > last.index) else { return Ok(()) };
    let reason = format!("the snapshot ends at index {}, and its state is that at index {ahead}", last.index);
    Err(RestoreError { reason, is_damage: true })
}
