//! The property *No false alarm*: a guard fires only in a run that contains its fault.
//!
//! A *guard* refuses, erases, exits or closes in order to protect the user. This table lists each kind once, with the faults
//! that excuse it. An excuse is something that the run has injected, and never the guard's own trigger. The test cluster and the
//! simulator both judge by this table.

mod signs;

use std::fmt;
use std::time::Duration;

/// Something that a run contains. Unless it says otherwise, it concerns the node whose guard fires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Circumstance {
    /// Clients write more than the cluster's links, disks, machines or limits can take.
    Overload,
    /// The run has held the cluster up for much of the refused request's timeout, as with a slow disk or a partition.
    Slowdown,
    /// The disk of any node is full.
    FullDisk,
    /// A write to the disk fails.
    FailingDisk,
    /// The disk has lost or changed data that was synced.
    CorruptDisk,
    /// Files of the data directory were deleted.
    DeletedFiles,
    /// The data directory was returned to an earlier state.
    RolledBackDisk,
    /// The data directories of a majority were.
    RolledBackMajority,
    /// All data directories were restored from snapshots of different times.
    RestoredVolumes,
    /// They were, and the entries in which their histories differ are compacted.
    CompactedHistories,
    /// Any node has returned with another disk, or runs on two machines.
    ReplacedDisk,
    /// A copy of a data directory runs beside its original.
    Clone,
    /// Copies of several do.
    CopiedCluster,
    /// The state machine has failed, or is not deterministic.
    FaultyMachine,
    /// The files of a durable machine were deleted.
    LostMachine,
    /// A program is older than the cluster's feature level.
    OldProgram,
    /// A server is not a member of the cluster that it meets.
    Stranger,
    /// An address leads to another server than the intended one.
    WrongAddress,
    /// The settings or the system do not let a node run or connect.
    BadSetup,
    /// The operator has removed the node.
    Removal,
    /// Any node has returned at another address.
    Move,
    /// A client breaks the protocol, takes too much memory or stops reading, or is thrown out by another.
    BadClient,
    /// An injected fault has taken a connection from its executor. A pause, a transfer or a restart of another server counts only for a
    /// connection that has something at stake, and never for a worker that just waits for a job.
    Failover,
    /// A node was started again, and its peer has not noticed the end of their old link yet.
    Restart,
}

macro_rules! guards {
    ($($(#[$doc:meta])+ $guard:ident: $($fault:ident)|+;)+) => {
        /// A kind of guard.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Guard { $($(#[$doc])+ $guard,)+ }

        impl Guard {
            /// Every kind.
            pub const ALL: &[Self] = &[$(Self::$guard,)+];

            /// The faults that excuse it.
            #[must_use]
            pub const fn faults(self) -> &'static [Circumstance] {
                match self { $(Self::$guard => &[$(Circumstance::$fault,)+],)+ }
            }
        }
    };
}

guards! {
    /// A request is refused as `Overloaded`.
    Shedding: Overload | Slowdown;
    /// Writes are refused for a lack of space.
    SpaceRefusal: FullDisk;

    /// A state is taken to be wrong.
    Quarantine: FaultyMachine | CompactedHistories;
    /// The state of a durable machine is taken to be lost.
    StateLoss: LostMachine;
    /// A disk is marked as outdated.
    Mark: RolledBackDisk;
    /// A node ignores a leader that has another history.
    Fork: RolledBackMajority | RestoredVolumes;
    /// A node stays out of its cluster until an operator acts.
    Exclusion: RolledBackDisk;

    /// Files are taken to be corrupt or lost, and are cut or written again.
    Repair: CorruptDisk | DeletedFiles | RolledBackDisk | RestoredVolumes;
    /// A node gives up its disk ID, and sets its files aside.
    Erasure: CorruptDisk | DeletedFiles | RolledBackDisk | RestoredVolumes;

    /// A node exits, or does not start, because it cannot write.
    WriteExit: FailingDisk | FullDisk;
    /// A node exits, or does not start, because of what it finds.
    DataExit: CorruptDisk | DeletedFiles | FaultyMachine | BadSetup;

    /// A peer or a data directory is rejected for its feature level or its version.
    VersionRejection: OldProgram;
    /// A peer is rejected as a non-member.
    StrangerRejection: Stranger | WrongAddress | ReplacedDisk | BadSetup;
    /// A peer is rejected or displaced for its disk ID.
    DiskRejection: ReplacedDisk;
    /// A peer is rejected as the copy of another process.
    CloneRejection: Clone;
    /// A peer is asked to dial again, until it is known whether its former process has ended.
    Deferral: Restart | Clone | RolledBackDisk;
    /// A node takes no part, because it belongs to a copy of its cluster.
    CopyRejection: CopiedCluster;
    /// A node stops serving because it was removed from the cluster.
    Retirement: Removal;
    /// A member gets another address.
    Relocation: Move;

    /// A client's connection is closed for what it has done.
    Expulsion: BadClient;
    /// A client's connection is closed because it cannot be continued.
    Interruption: Failover;
}

/// A guard has fired without an excuse.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FalseAlarm(pub Guard);

impl Guard {
    /// Judges a guard that has fired.
    ///
    /// # Errors
    /// If the run `contains` nothing that excuses it.
    pub fn judge(self, contains: impl Fn(Circumstance) -> bool) -> Result<(), FalseAlarm> {
        if self.faults().iter().copied().any(contains) { Ok(()) } else { Err(FalseAlarm(self)) }
    }
}

impl Circumstance {
    /// What excuses the refusal of a write, if injected faults have `held_up` the cluster for so long while it waited.
    ///
    /// A server sheds a command after two fifths of its timeout at the earliest. The rest of the margin is for the clocks of
    /// a follower and its leader.
    #[must_use]
    pub fn of_failed_write(held_up: Duration, timeout: Duration) -> Option<Self> {
        (held_up >= timeout * 3 / 10).then_some(Self::Slowdown)
    }
}

impl fmt::Display for FalseAlarm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the guard {:?} has fired in a run without any of {:?}", self.0, self.0.faults())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_its_own_fault_excuses_a_guard() {
        let judge = |present| Guard::CloneRejection.judge(|circumstance| circumstance == present);

        assert_eq!(judge(Circumstance::Clone), Ok(()));
        assert_eq!(judge(Circumstance::Restart), Err(FalseAlarm(Guard::CloneRejection)));
    }
}
