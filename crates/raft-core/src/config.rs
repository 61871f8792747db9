//! The configuration of one server, and the state it restores from its disk.

use alloc::vec::Vec;
use core::fmt;
use core::time::Duration;

use crate::entry::{Entry, Snapshot};
use crate::membership::configuration::Configuration;
use crate::types::{DiskId, HardState, Incarnation, LogIndex, LogPosition, NodeId, Term};

/// How long a leader waits for a message that it would send anyway, before it sends one for a single purpose: to confirm a
/// read, or to announce a commit. On a fast link under load such a message comes sooner, and elsewhere this is little
/// beside a round trip.
pub(crate) const BATCHING_DELAY: Duration = Duration::from_millis(1);

/// The settings of one server, fixed while it runs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Config {
    /// This server's ID.
    pub id: NodeId,
    /// Its disk: the server is a member only if the configuration names both.
    pub disk: DiskId,
    /// How often its data directory has been started.
    pub incarnation: Incarnation,
    /// T, the minimum election timeout. A follower that heard its leader within this time grants no vote (§4.2.3).
    pub election_timeout_min: Duration,
    /// The maximum election timeout, at least 2 T. A leader steps down after this time without contact with a quorum
    /// (§6.2).
    pub election_timeout_max: Duration,
    /// The time between heartbeats, less than half of T, so that one lost heartbeat starts no election.
    pub heartbeat_interval: Duration,
    /// The seed of all random choices. Servers with equal seeds would start elections at the same moment, again and
    /// again.
    pub seed: u64,
    /// Maximum size of the entries in one AppendEntries. A single entry is sent whatever its size.
    pub max_append_bytes: usize,
    /// Maximum AppendEntries in flight to one follower.
    pub max_inflight_messages: usize,
    /// Maximum size of the entries in flight to one follower.
    pub max_inflight_bytes: usize,
    /// Maximum size of the uncommitted entries; a leader rejects proposals beyond it ([`Entry::size_bytes`]). A single
    /// proposal is accepted whatever its size if nothing else is uncommitted.
    pub max_uncommitted_bytes: usize,
    /// Maximum size of the entries that the disk has not synced. Beyond it a leader rejects proposals, and a follower
    /// drops entries. A single proposal or message is accepted whatever its size if nothing else is unsynced.
    pub max_unsynced_bytes: usize,
    /// Maximum number of writes that the disk has not confirmed, with the same effect. A driver whose queue holds a few
    /// more never blocks on its disk.
    pub max_unsynced_writes: usize,
    /// Maximum size of the log in memory ([`Entry::size_bytes`]). At this size a leader rejects proposals; an eighth
    /// above it a follower acknowledges no more entries. A driver evicts entries or takes snapshots before that. From five eighths on,
    /// the log is not kept for followers that are being sent a snapshot.
    pub max_log_bytes: usize,
    /// How many bytes of entries stay in the log although a snapshot includes them, so that a follower slightly behind
    /// needs no snapshot ([`Entry::size_bytes`]).
    pub log_tail_bytes: usize,
    /// Maximum size of the data in one InstallSnapshot.
    pub snapshot_chunk_bytes: usize,
    /// Maximum rate at which a leader sends snapshots, to all followers together.
    pub snapshot_bytes_per_second: u64,
    /// How long an entry lets its leader answer reads without asking a quorum (`lease`). The leader writes its setting
    /// into the configuration, which the whole cluster follows; so use the same value on all servers.
    pub read_lease: Option<Duration>,
}

impl Config {
    /// The defaults: T = 150 ms, heartbeats every 30 ms, 1 MiB per message, 256 messages or 32 MiB in flight, 128 MiB
    /// uncommitted, 128 MiB or 8,000 writes unsynced, 1 GiB of log in memory with a tail of 8 MiB, snapshots in chunks
    /// of 1 MiB at 128 MiB per second, no read leases.
    ///
    /// 128 MiB is twice what `raft-node` accepts from clients at a time: it rejects what would be too much before
    /// proposing it. It is also more than a log gains between two snapshots, which a restarted server counts as
    /// uncommitted. And a disk of 140 MB/s syncs it before it counts as stalled for so long that its server loses
    /// leadership.
    #[must_use]
    pub const fn new(id: NodeId, disk: DiskId, incarnation: Incarnation, seed: u64) -> Self {
        Self {
            id,
            disk,
            incarnation,
            election_timeout_min: Duration::from_millis(150),
            election_timeout_max: Duration::from_millis(300),
            heartbeat_interval: Duration::from_millis(30),
            seed,
            max_append_bytes: 1 << 20,
            max_inflight_messages: 256,
            max_inflight_bytes: 32 << 20,
            max_uncommitted_bytes: 128 << 20,
            max_unsynced_bytes: 128 << 20,
            max_unsynced_writes: 8_000,
            max_log_bytes: 1 << 30,
            log_tail_bytes: 8 << 20,
            snapshot_chunk_bytes: 1 << 20,
            snapshot_bytes_per_second: 128 << 20,
            read_lease: None,
        }
    }

    /// The time one chunk takes at the maximum rate.
    pub(crate) fn snapshot_chunk_interval(&self) -> Duration {
        let nanos = self.snapshot_chunk_bytes as u128 * 1_000_000_000 / u128::from(self.snapshot_bytes_per_second);
        Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }
}

/// What a server restores from its disk when it starts. [`Restored::replay`] and [`Restored::add_snapshot`] build it from
/// the stored writes and the latest snapshot.
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Restored {
    /// Term, vote and minimum recovery point.
    pub hard_state: HardState,
    /// The configuration the cluster was formed with; a later one in the snapshot or the log replaces it.
    pub initial: Configuration,
    /// The latest snapshot, if there is one.
    pub snapshot: Option<Snapshot>,
    /// The position before the log's first entry: the origin, unless a snapshot includes the entries up to there.
    pub base: LogPosition,
    /// The entries after `base`.
    pub entries: Vec<Entry>,
    /// If the disk has lost entries: the first of those it still has after the gap, complete up to the floor.
    pub rest: Option<LogPosition>,
}

/// Why a server cannot start.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StartError {
    /// The maximum election timeout is less than twice the minimum.
    ElectionTimeoutsTooClose,
    /// The heartbeat interval is zero, or not less than half the minimum election timeout.
    HeartbeatTooSlow,
    /// A limit is zero.
    LimitZero,
    /// The log does not continue where it should: it has a gap, or its terms go backwards.
    LogBroken {
        /// The expected index.
        expected: LogIndex,
    },
    /// The snapshot ends before the log begins, or its last included entry is not the log's.
    SnapshotApart {
        /// Where the log begins.
        base: LogPosition,
        /// The last included entry, if there is a snapshot.
        snapshot: Option<LogPosition>,
    },
    /// The log has an entry of a later term than the hard state, which is therefore an old copy.
    HardStateBehindLog {
        /// The hard state's term.
        term: Term,
        /// The last entry's term.
        log_term: Term,
    },
}

impl fmt::Display for StartError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ElectionTimeoutsTooClose => {
                f.write_str("the maximum election timeout must be at least twice the minimum; raise it")
            }
            Self::HeartbeatTooSlow => {
                f.write_str("the heartbeat interval must be above zero and less than half the minimum election timeout")
            }
            Self::LimitZero => f.write_str("a limit must not be zero; raise it"),
            Self::LogBroken { expected } => write!(f, "the log is broken: entry {expected} is missing or out of order"),
            Self::SnapshotApart { base, snapshot: Some(last) } => {
                write!(f, "the log begins after {base}, but the snapshot at {last} does not connect to it")
            }
            Self::SnapshotApart { base, snapshot: None } => {
                write!(f, "the log begins after {base}, but there is no snapshot of the entries before it")
            }
            Self::HardStateBehindLog { term, log_term } => {
                write!(
                    f,
                    "the hard state is of term {term}, but the log of term {log_term}: the hard state is an old copy"
                )
            }
        }
    }
}

impl core::error::Error for StartError {}

impl Config {
    pub(crate) fn check(&self) -> Result<(), StartError> {
        if self.election_timeout_max < self.election_timeout_min * 2 {
            return Err(StartError::ElectionTimeoutsTooClose);
        }
        if self.heartbeat_interval.is_zero() || self.heartbeat_interval * 2 >= self.election_timeout_min {
            return Err(StartError::HeartbeatTooSlow);
        }

        let limits = [
            self.max_append_bytes,
            self.max_inflight_messages,
            self.max_inflight_bytes,
            self.max_uncommitted_bytes,
            self.max_unsynced_bytes,
            self.max_unsynced_writes,
            self.max_log_bytes,
        ];
        let snapshot_limits = [self.snapshot_chunk_bytes as u64, self.snapshot_bytes_per_second];
        if limits.contains(&0) || snapshot_limits.contains(&0) {
            return Err(StartError::LimitZero);
        }

        Ok(())
    }
}

impl Restored {
    /// `outline` stands for evicted entries before [`Restored::entries`], if there may be any.
    pub(crate) fn check(&self, outline: Option<&[Entry]>) -> Result<(), StartError> {
        let outlined = outline.map_or(0, |outline| outline.len() + 1);
        let known = || outline.unwrap_or_default().iter().chain(&self.entries).map(|entry| entry.position);

        let mut last = self.base;
        for (place, position) in known().enumerate() {
            let expected = last.index.next();
            let follows = position.index == expected || (place < outlined && position.index > expected);
            if !follows || position.term < last.term {
                return Err(StartError::LogBroken { expected });
            }
            last = position;
        }

        if self.entries.is_empty() && last != self.base {
            return Err(StartError::LogBroken { expected: last.index.next() });
        }

        if last.term > self.hard_state.term {
            return Err(StartError::HardStateBehindLog { term: self.hard_state.term, log_term: last.term });
        }

        // The snapshot must include what was compacted, and end at a position of the log.
        let snapshot = self.snapshot.as_ref().map(|snapshot| snapshot.last);
        let covered = snapshot.unwrap_or(LogPosition::ORIGIN);
        let ours = core::iter::once(self.base).chain(known()).take_while(|known| known.index <= covered.index).last();
        if covered.index > last.index || ours.is_none_or(|ours| ours.term != covered.term) {
            return Err(StartError::SnapshotApart { base: self.base, snapshot });
        }

        Ok(())
    }
}
