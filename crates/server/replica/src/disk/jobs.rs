//! Jobs of a replica for its disk and for its machine, and their results. The threads in `io` run them, or a simulator.

use std::collections::BTreeSet;

use bytes::Bytes;
use raft_core::{DiskId, Entry, LogIndex, LogPosition, Message, NodeId, Snapshot, Term, Write, WriteNumber};
use raft_storage::{Formation, ScrubOutcome, SnapshotPiece, SnapshotPlace};

use crate::machine::any_typed::{ReadBack, Returned, Task};
use crate::machine::committed::Committed;
use crate::machine::durable::machine::Mark;

/// A job for the log's thread. Jobs are done in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DiskJob {
    /// Write hard state and entries of the protocol. The vote in that hard state is for this disk.
    Write(Write, Option<DiskId>),
    /// Store the formation record of the cluster.
    Formation(Formation),
    /// Compact the log: a snapshot on disk covers its beginning.
    Compact {
        /// The last index that may be discarded.
        through: LogIndex,
    },
    /// Rewrite the log, which is corrupt on disk, from memory.
    RewriteLog {
        /// The last included entry of the latest snapshot.
        base: LogPosition,
        /// All entries after it.
        entries: Vec<Entry>,
    },
    /// Read the small files again and repair them.
    CheckSmallFiles,
}

/// The result of a disk job, or a change of the disk's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskCompletion {
    /// This write and all before it are durable.
    Persisted(WriteNumber),
    /// The last submitted formation record is durable.
    FormationSynced,
    /// The disk is full: the ballast file is spent, and jobs may be waiting for space.
    Full,
    /// Disk space is available again.
    HasSpace,
}

/// A job for the snapshots' thread. Jobs are done in order.
#[derive(Debug)]
pub enum SnapshotJob<M> {
    /// Begin a snapshot of this server's state.
    Begin(Snapshot),
    /// Append the next chunk to it.
    Append(Bytes),
    /// Finish it: all chunks are written, make it durable.
    Finish,
    /// Store a chunk of a leader's snapshot. After the last one, verify the snapshot and make it durable.
    Store {
        /// The last included entry.
        last: LogPosition,
        /// The offset of the chunk.
        offset: u64,
        /// The chunk.
        data: Bytes,
        /// Whether it is the last one.
        done: bool,
    },
    /// Read a chunk to send to a follower.
    Read {
        /// The follower.
        to: NodeId,
        /// The leader's term.
        term: Term,
        /// The last included entry.
        last: LogPosition,
        /// The offset of the chunk.
        offset: u64,
        /// The maximum size of the chunk.
        max_bytes: usize,
    },
    /// Read the next piece of the state in a snapshot, for a copy.
    ReadState {
        /// The request that is answered with it.
        reader: u64,
        /// The last included entry.
        last: LogPosition,
        /// Where the previous piece ended.
        from: Option<SnapshotPlace>,
    },
    /// Restore the state machine from a snapshot.
    Restore {
        /// The last included entry.
        last: LogPosition,
    },
    /// Check whether this server's own snapshot can be restored, as another server could not restore it.
    Check {
        /// The last included entry.
        last: LogPosition,
    },
    /// Remove all snapshot files but these. Newer ones stay, as they may be complete and not yet reported.
    Keep(BTreeSet<LogPosition>),
    /// Scrub the next piece of the disk.
    Scrub,
    /// Drop a replaced state machine, which takes long for a large one.
    Discard(Box<M>),
}

/// The result of a snapshot job.
#[derive(Debug)]
pub enum SnapshotDone<M> {
    /// This server's snapshot was begun, or a chunk of it written.
    Written,
    /// This server's snapshot is complete and durable.
    Taken {
        /// The snapshot.
        snapshot: Snapshot,
        /// The size of its file.
        size_bytes: u64,
    },
    /// This server's snapshot could not be written and was discarded.
    NotTaken {
        /// The cause.
        reason: String,
    },
    /// A chunk of a leader's snapshot is stored.
    Stored {
        /// The last included entry.
        last: LogPosition,
        /// The offset of the next chunk.
        offset: u64,
    },
    /// A leader's snapshot is complete, verified and durable.
    Received(Snapshot),
    /// A leader's snapshot is corrupt or could not be stored.
    NotReceived {
        /// The last included entry.
        last: LogPosition,
        /// The cause.
        reason: String,
    },
    /// A chunk for a follower was read.
    Read {
        /// The follower.
        to: NodeId,
        /// The message with the chunk.
        message: Message,
    },
    /// A chunk could not be read and is not sent.
    NotRead {
        /// The last included entry.
        last: LogPosition,
        /// The cause.
        reason: String,
    },
    /// This server's own snapshot is intact on disk but cannot be restored.
    Unsound {
        /// The last included entry.
        last: LogPosition,
        /// The cause.
        reason: String,
    },
    /// A piece of the disk was scrubbed.
    Scrubbed(ScrubOutcome),
    /// A piece of the state in a snapshot was read for a copy, or could not be.
    StateRead {
        /// The request that is answered with it.
        reader: u64,
        /// The last included entry.
        last: LogPosition,
        /// The piece, or the cause.
        piece: Result<SnapshotPiece, String>,
    },
    /// The state machine was restored from a snapshot.
    Restored {
        /// The last included entry.
        last: LogPosition,
        /// The state machine.
        machine: Box<M>,
    },
}

/// A job for a durable or a typed machine. Jobs are done in order.
#[derive(Debug)]
#[expect(missing_docs, reason = "other crates only pass it on")]
pub enum MachineJob {
    /// Apply these commands, the last of which is at `mark` or before it.
    Apply { batch: Vec<(Committed, Bytes)>, mark: Mark },
    /// Sync the state, which is that of this snapshot, and write an export or a checkpoint.
    Snapshot { snapshot: Snapshot, has_data: bool },
    /// Replace the state by a leader's snapshot.
    Import(Mark),
    /// Work on the app that a typed machine has lent.
    Loan(Task<Returned>),
    /// Read back its encoded state. Later loans need not wait for that.
    ReadBack(Task<ReadBack>),
}

/// The result of a job of such a machine. `last` and `hash` describe its state afterwards.
#[derive(Debug)]
#[expect(missing_docs, reason = "other crates only pass it on")]
pub enum MachineDone {
    Applied {
        last: LogPosition,
        hash: Option<u128>,
        replies: Vec<(LogIndex, Bytes)>,
    },
    /// The snapshot and the size of its file, or why there is none.
    Written(Result<(Snapshot, u64), String>),
    Imported {
        last: LogPosition,
        hash: Option<u128>,
    },
    Returned(Returned),
    ReadBack(ReadBack),
}

/// The state of a durable machine at a start.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Resumption {
    /// The last entry that it includes; the origin if it is empty.
    pub(crate) last: LogPosition,
    pub(crate) hash: Option<u128>,
    /// The latest snapshot, if that has no data.
    pub(crate) checkpoint: Option<LogPosition>,
}
