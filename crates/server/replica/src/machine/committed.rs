//! What a state machine knows about a command besides its content.

use raft_core::{ClusterTime, LogIndex};

/// The log entry of a committed command. It is the same on every replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Committed {
    /// Its index. Indices increase, with gaps.
    pub index: LogIndex,
    /// The only clock that a machine may use: nanoseconds in which the cluster has had a leader. It never decreases.
    ///
    /// It is no wall time: it starts at zero, and does not advance without a leader. For a date, put the time into the command.
    ///
    /// `stamp + duration` is a deadline that the state can store.
    pub stamp: ClusterTime,
    /// The cluster's [feature level](crate::machine::feature_levels::FeatureLevels) at this entry.
    pub level: u32,
}

impl Committed {
    /// An entry with these fields, as a unit test of `apply` needs one.
    #[must_use]
    pub const fn new(index: LogIndex, stamp: ClusterTime, level: u32) -> Self {
        Self { index, stamp, level }
    }
}
