//! Why a node cannot serve its clients, and what its operator can do.

use std::fmt;
use std::time::Duration;

use crate::messages::answer::Failure;

/// Why a node cannot serve its clients. Its text names the cause and the cure, but no address and no data.
///
/// A node that refuses some commands under overload, and completes others, is in no trouble.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Trouble {
    /// Its state is wrong or lost, and only the snapshot of another member can replace it.
    NoState,
    /// Its state is being restored from the leader's snapshot.
    Restoring,
    /// Its disk has lost entries, which only another member can supply.
    LogIncomplete,
    /// Its disk has forgotten votes or entries, because it was rolled back or is a copy.
    DiskOutdated,
    /// The nodes have different states, and no majority agrees on one.
    StatesDiffer,
    /// It knows no leader.
    NoLeader,
    /// A committed entry has waited so long for the state machine.
    NotApplying(Duration),
    /// Entries have waited so long without any commit.
    NotCommitting(Duration),
    /// It still lacks an entry that the leader had so long ago.
    BehindLeader(Duration),
    /// All commands of its clients have failed for so long, the last one for this reason.
    CommandsFail(Duration, Failure),
    /// The leader's log contradicts entries that it has committed.
    Forked,
    /// It belongs to a copy of a cluster whose original is running.
    ClusterCopied,
    /// Its disk is full, and the log cannot be compacted, because the state does not survive a snapshot.
    LogCannotShrink,
    /// It was removed from the cluster.
    Removed,
}

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const CHECK_HARDWARE: &str = "check the disks and the links between the nodes";

        match self {
            Self::NoState => f.write_str(
                "the state is unusable until another member sends its own; start a member whose state is intact, or \
                 restore a backup if there is none",
            ),
            Self::Restoring => f.write_str(
                "the state is being restored from the leader's snapshot; if that does not end, check this node's disks",
            ),
            Self::LogIncomplete => f.write_str(
                "the disk has lost entries, which no member has supplied yet; start the stopped members, or use \
                 `recover` if all are running",
            ),
            Self::DiskOutdated => f.write_str(
                "the data directory was rolled back or is an old copy, so the node does not vote, and rejoins as a new \
                 disk once there is a leader; start all other members, or stop this node if it is a clone",
            ),
            Self::Forked => f.write_str(
                "the leader's log contradicts writes that were committed here, as after most disks were rolled back, so \
                 the node does not follow it; start all members, and if this lasts, choose a history \
                 (docs/operate/disk-faults.md)",
            ),
            Self::ClusterCopied => f.write_str(
                "the node belongs to a copy of a running cluster, so it takes no part; stop the copy, and create it from \
                 a backup, which gives it an ID of its own",
            ),
            Self::LogCannotShrink => f.write_str(
                "the disk is full, and no snapshot can replace the log; free some space, and correct the field that the \
                 node's log names",
            ),
            Self::Removed => f.write_str("the node was removed from the cluster; stop it, and use one of the members"),
            Self::StatesDiffer => f.write_str(
                "the nodes have different states, and no majority agrees on one, so reads are refused; roll back if this is \
                 an upgrade, and see the ALARM in the node's log",
            ),
            Self::NoLeader => f.write_str("no leader is known; check that a majority of the voters is reachable, or all if the cluster is new"),
            Self::NotApplying(lag) => write!(
                f,
                "committed entries have waited {} s for the state machine; check its processor, disk and locks",
                lag.as_secs()
            ),
            Self::NotCommitting(stall) => {
                write!(f, "entries are waiting, and none has committed for {} s; {CHECK_HARDWARE}", stall.as_secs())
            }
            Self::BehindLeader(lag) => write!(
                f,
                "the log is {} s behind the leader's; check this node's disk and its link to the leader, or write less",
                lag.as_secs()
            ),
            Self::CommandsFail(lasted, failure) => {
                write!(f, "all writes have failed for {} s ({failure}); {CHECK_HARDWARE}", lasted.as_secs())
            }
        }
    }
}
