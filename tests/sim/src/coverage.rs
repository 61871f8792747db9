//! What a run has exercised: how often each fault occurred and each rare path ran.
//!
//! A simulator that passes without a single crash proves nothing. So a required count of zero makes the verdict
//! UNKNOWN.

use std::fmt;

macro_rules! counts {
    ($($name:ident => $text:literal,)*) => {
        /// Something that is counted.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Count { $(#[doc = $text] $name,)* }

        /// All of them, with the words they are printed in.
        const ALL: &[(Count, &str)] = &[$((Count::$name, $text),)*];
    };
}

counts! {
    Loss => "messages lost",
    Duplicate => "messages duplicated",
    Reordered => "messages overtaken by a later one",
    HeldBack => "messages held back by a partition until it healed",
    Partition => "partitions: one server alone",
    Split => "partitions: two sides",
    OneWay => "partitions: one way",
    Bridge => "partitions: bridge",
    Chain => "partitions: chain",
    Ring => "partitions: ring",
    Flapping => "partitions: flapping",
    FrozenLeader => "leaders that were paused and cut off",
    DeafLeader => "leaders that sent messages and received none, for long",
    SlowLink => "slow links",
    BadSite => "servers whose paths were long or narrow, or dropped large messages",
    Queued => "messages that waited for a narrow path",
    TooLarge => "messages that were too large for their path",
    DistantVoter => "voters that caught up over a narrow or long path in time",
    DistantLearner => "learners that caught up over a narrow or long path in time",
    BlockedLeader => "leaders whose large entries did not get out, for long",
    LinkReset => "connections reset",
    HandshakeRefused => "handshakes rejected",
    Inquiry => "inquiries that a server answered",
    Claim => "claims on a server with a new disk",
    ClaimInTime => "servers that listed only themselves, lost their disk and rejoined",
    Contested => "second clusters that stopped serving when they were claimed",
    Move => "servers that moved to another address",
    MoveWithoutDisk => "servers that moved and lost their disk",
    AddressCorrected => "addresses that a leader corrected",
    Typo => "wrong addresses that the operator gave",
    Crash => "power losses of a server",
    CrashAll => "power losses of all servers at once",
    CrashInWrite => "power losses in the middle of the disk's work",
    Pause => "pauses of a server",
    PauseAfterClock => "pauses between reading the clock and using it",
    Blocks => "starts with a log in blocks of 4 KiB",
    DiskStall => "disks that were stalled for seconds",
    SlowDisks => "times that disks were slower than the election timeout",
    ServedOnSlowDisks => "clusters that elected a leader and served while their disks stayed slow",
    DiskError => "writes or syncs that failed",
    FailStop => "servers that stopped because their disk failed",
    DiskFull => "full disks",
    DisksFull => "full disks everywhere at once",
    FullNoticed => "servers that noticed that their disk is full",
    SpaceRegained => "servers that had space again, without a restart",
    StartFull => "starts on a full disk",
    NoSpace => "writes rejected for a lack of space",
    ClientLeft => "clients that closed a connection with a request pending",
    StopAll => "graceful restarts of all servers, in any order",
    Overloaded => "writes rejected because too many were pending",
    RecoveredUnderLoad => "recoveries while clients write at a fixed rate",
    TroubleReported => "reports of a server whose writes all fail",
    BitRot => "corrupt disks of a minority",
    ScatteredRot => "corrupt disks of a majority, each at another offset",
    LostWrites => "disks that lost what they had synced, in one of two slots",
    UnreadableSector => "unreadable sectors",
    CorruptionRepaired => "corrupt disks that were repaired",
    HardStateLost => "disks that had lost term and vote, and were reinitialised",
    HarmlessCorruption => "starts with corruption that is never read",
    ScrubFound => "corruption found by scrubbing",
    UniqueLoss => "of these, disks that lost the only copy of an entry",
    ConditionalVote => "conditional votes",
    Recovered => "servers that recovered their missing entries",
    Regained => "of these, without a leader",
    KeptLogCopied => "copies of compacted entries",
    LogRead => "reads of evicted entries",
    StartWithEvicted => "starts that left entries on the disk",
    Misdirected => "misdirected reads",
    Wipe => "disks replaced by empty ones",
    WipedAdmitted => "replaced disks that became voters again",
    FilesDeleted => "directories from which files were deleted under a running server",
    FilesRewritten => "of those, the ones that were written again",
    MarkRead => "restarts on a disk that was marked as outdated",
    RolledBack => "disks that were rolled back, and gave up their IDs",
    MajorityRolledBack => "majorities that were rolled back",
    SecondHistory => "of those, the ones that acknowledged writes again",
    VolumesRestored => "clusters whose volumes were restored from snapshots of different times",
    Forked => "servers that set their data aside after such a restore",
    ClusterCopied => "clusters that were copied",
    CopyStayedOut => "servers of a copied cluster that noticed it",
    CloneRejected => "handshakes of a clone beside its original",
    CloneHeard => "handshakes of a clone whose original was out of reach",
    Twins => "servers that were replaced while they ran, and came back beside the other",
    JoinRequested => "requests to join",
    JoinRejected => "requests to join that were rejected",
    MembersChanged => "changes of the membership that were acknowledged",
    MembersUnchanged => "changes of the membership that were rejected",
    JointConfiguration => "joint configurations",
    LeaderRemoved => "leaders that removed themselves",
    ServerRemoved => "servers that learned that they were removed",
    Upgraded => "servers that were upgraded",
    Downgraded => "servers that were downgraded",
    DowngradeRefused => "downgrades that the data directory prevented",
    UsersEnabled => "times that users were enabled",
    RightsChanged => "other changes of users and roles",
    WriteDenied => "writes denied when they were applied",
    WriteRaced => "of these, writes that were allowed when they were sent",
    RetryAfterRevocation => "retries of an applied write after its right was revoked",
    ReadDenied => "reads and watches denied",
    LevelRaised => "feature levels raised",
    SkewedClock => "servers whose clock runs at another rate",
    SectorKept => "unsynced sectors kept by a power loss",
    SectorLost => "unsynced sectors lost in a power loss",
    NameLost => "unsynced names lost in a power loss",
    SizeLost => "unsynced file sizes lost in a power loss",
    TornBatch => "recoveries that cut a torn batch",
    SegmentBoundary => "recoveries at a segment's boundary",
    SeveralSegments => "recoveries of several segments",
    ReusedFile => "recoveries of a log that ends in a reused file",
    StartFailed => "starts that failed because of the disk",
    RepairInterrupted => "starts that failed during a repair",
    Formed => "clusters formed",
    FormationFault => "faults while a cluster formed",
    Election => "elections won",
    QuorumLost => "leaders that stepped down without a majority",
    TransferredForDisk => "leadership transfers because of a stalled disk",
    DiskStalledStepDown => "leaders that stepped down because of a stalled disk",
    VotesRefused => "pre-votes or elections that too many denied",
    NoOutcome => "elections without outcome",
    TransferRequested => "leadership transfers requested",
    TransferForwarded => "leadership transfers forwarded by a follower",
    Transferred => "leadership transfers done",
    TransferTimedOut => "leadership transfers whose target was not elected in time",
    TransferElection => "elections started by a leadership transfer",
    LeadershipRotated => "clusters whose leadership was transferred to each server after healing",
    Stop => "graceful shutdowns",
    LeaderShutDown => "leaders that transferred the leadership before they stopped",
    SnapshotTaken => "snapshots taken",
    SnapshotNotTaken => "snapshots that failed",
    SnapshotSent => "chunks of snapshots sent",
    SnapshotInstalled => "snapshots installed in place of a log",
    SnapshotRejected => "snapshots of a leader that could not be stored",
    StateHashSent => "state hashes sent to another server",
    StartFromSnapshot => "starts from a snapshot",
    Compaction => "logs compacted",
    Truncation => "logs truncated",
    LateVote => "late duplicates of votes",
    Mismatch => "AppendEntries rejected for their predecessor",
    ProtocolViolated => "protocol violations reported",
    Forwarded => "commands forwarded by a follower",
    FollowerRead => "read indexes requested by a follower",
    ReadRetried => "reads retried by their client",
    WriteRetried => "writes retried under their session",
    ResponseLost => "responses lost",
    LateRequest => "writes that were late, while their client retried elsewhere",
    ClientSuspended => "clients whose machine was suspended",
    SessionExpired => "writes in doubt whose session had expired",
    Renewed => "writes that got a new envelope after a handshake",
    DedupHit => "writes deduplicated by their session",
    AlreadyAnswered => "writes refused as answered before",
    DeadlinePassed => "writes refused as too late",
    LeaderChanged => "commands caught by a change of leader",
    Unknown => "writes that may have been applied",
    CertainlyNot => "writes that were not applied",
    Done => "operations done",
    KeyRotated => "keys replaced by a new one",
    ScanChecked => "scans compared with the reference",
    LeaseRead => "lease reads",
    LeaseReleased => "leases released by a leadership transfer",
    LocalRead => "local reads compared with the reference",
    PastRead => "reads of past revisions compared with the reference",
    Compacted => "compactions of the history",
    PastCompacted => "reads of compacted revisions",
    BankTransfer => "transfers of the bank compared with the reference",
    BankRefused => "transfers of the bank whose accounts had changed",
    Expired => "keys that expired",
    OverQuota => "writes rejected by the quota",
    Watched => "watched events compared with the reference",
    WatchResumed => "watches resumed at a server",
    WatchCompacted => "watches whose history was compacted",
    WatchFellBehind => "watches that were read slowly",
    OpApplied => "writes applied as operations",
    OpDedupHit => "operations deduplicated by their session",
    OpDenied => "operations denied when they were applied",
    OpTooEarly => "operations rejected below their feature level",
    OpRead => "reads sent as operations and compared with the reference",
    OpWatched => "whole changes of ranges compared with the reference",
    LeaseEndWatched => "of these, deletions by the end of a lease",
    ProgressAnswered => "responses to progress requests compared with the reference",
    AttachedToLease => "keys attached to a lease with a chosen ID",
    CompactedByClient => "compactions by a client",
    RangeDeleted => "revisions that deleted several keys, compared with the model",
    RevokedWithKeys => "leases that were revoked with several keys",
    ExpiredWithKeys => "leases that expired with several keys",
    ExpiredTogether => "entries that expired several leases, each in its own revision",
    BetweenSlices => "states between two slices of a command, compared with the model",
    CrashWithin => "power losses within a command",
    SnapshotAfterSlices => "snapshots begun right after the last slice of a command",
    SnapshotWithin => "pieces of a snapshot taken within a command",
    RestoredWithin => "snapshots that replaced the state within a command",
    ComparedWithin => "messages of a state comparison that arrived within the command after its index",
    ReadWithin => "reads served within a command",
    PushWithin => "frames pushed to watches within a command",
    ElectedWithin => "elections won within a command",
    SteppedDownWithin => "leaders that stepped down within a command",
    Outlined => "outlined transactions compared with the model",
    OutlinedRetried => "of these, transactions that took several requests",
    SupersededRead => "reads of a put that their transaction replaced",
    PageListed => "pages of listings compared with the model",
    PageSavedByPin => "of these, pages of a compacted revision that a pin had kept",
    ListingCompacted => "listings that failed as compacted",
    PinDropped => "of these, listings whose pin had exceeded its allowance",
    WatchedInOrderWritten => "changes that a relayed watch got out of key order, as they were written",
    Previewed => "changes compared with their preview",
    RedisEpoch => "epochs of Redis executors",
    RedisBatch => "batches of Redis commands in one entry",
    RedisBatchInParts => "batches of Redis commands in several entries",
    RedisBatchDiscarded => "unfinished batches that a new epoch discarded",
    RedisBatchRestored => "unfinished batches that were restored from a snapshot",
    RedisPartForwarded => "parts of batches proposed by a server that no longer led",
    RedisPartStale => "committed parts of an epoch that was over",
    RedisPartRepeated => "committed parts that were applied before",
    RedisPartEarly => "committed parts whose predecessor was missing",
    RedisDrained => "deliveries of an executor that was draining",
    RedisUnknown => "Redis commands whose connection ended before their reply",
    RedisResumed => "Redis connections that went on at another executor, or over another link",
    RedisResumedInFlight => "of those, with commands in flight",
    RedisResumedSubscriber => "of those, subscribers",
    RedisNotResumed => "Redis connections that an executor could not resume",
    RedisWriteLeftBehind => "Redis clients that left a write at a node without an executor",
    RedisHalfClosed => "Redis clients that closed their half of the connection",
    RedisWorkerKept => "waiting Redis workers that were kept although a leader had served without their node",
    RedisMessage => "messages that reached a Redis subscriber",
    RedisInvalidation => "invalidations that reached a Redis client",
    RedisProbe => "Redis reads that were compared with the committed log",
    RedisWrongClock => "executors on a machine whose wall clock was wrong",
    RedisLeaseRead => "Redis reads that a lease confirmed",
    RedisScript => "Lua scripts sent",
    RedisLongString => "answered operations on a Redis string in chunks",
    RedisLongReply => "Redis replies that arrived in several pages",
    RedisReadOnly => "executors without an epoch, on a full disk",
    RedisRefused => "Redis writes refused for a full disk",
    RedisHandover => "executors that got ready for a transfer",
    RedisJob => "jobs that reached a worker or stayed in their list",
    RedisJobReturned => "jobs that were pushed back from their receipt",
    RedisJobAgain => "jobs that were found again, with receipts",
    RedisJobLost => "jobs that were lost with their reply, without receipts",
    RedisLinearized => "Redis strings whose history is linearizable",
    Linearized => "keys whose history is linearizable",
    TooHard => "keys whose history was too hard to check",
    Converged => "runs that converged after healing",
}

/// What need not happen in every set of runs: violations of the protocol; unsynced file sizes, which exist only while
/// a segment is created (one run in a thousand loses one); and a leader that cannot even transfer, which takes two lost messages.
const OPTIONAL: &[Count] = &[Count::ProtocolViolated, Count::TooHard, Count::SizeLost, Count::DiskStalledStepDown];

/// Counts of one run, or of many.
#[derive(Clone, Debug)]
pub(crate) struct Coverage {
    counts: [u64; ALL.len()],
}

impl Default for Coverage {
    fn default() -> Self {
        Self { counts: [0; ALL.len()] }
    }
}

impl Coverage {
    pub(crate) fn count(&mut self, what: Count) {
        self.add(what, 1);
    }

    pub(crate) fn add(&mut self, what: Count, times: u64) {
        if let Some(count) = self.counts.get_mut(what as usize) {
            *count += times;
        }
    }

    pub(crate) fn times(&self, what: Count) -> u64 {
        self.counts.get(what as usize).copied().unwrap_or_default()
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        for (count, more) in self.counts.iter_mut().zip(other.counts) {
            *count += more;
        }
    }

    /// What is required and never happened.
    pub(crate) fn missing(&self) -> Vec<&'static str> {
        let required = ALL.iter().zip(self.counts).filter(|((what, _), _)| !OPTIONAL.contains(what));
        required.filter(|(_, count)| *count == 0).map(|((_, text), _)| *text).collect()
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for ((_, text), count) in ALL.iter().zip(self.counts) {
            writeln!(f, "{count:>12}  {text}")?;
        }
        Ok(())
    }
}
