//! What is searched: a scope, and perhaps a bug of the driver.

use clap::ValueEnum;

use crate::scopes::Scope;
use crate::server::Disk;

/// All that can happen in a scope.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RaftModel {
    pub(crate) scope: Scope,
    pub(crate) plant: Plant,
    /// In which order a search looks at what can happen: a search that does not get to its end stays where it began.
    pub(crate) region: u64,
}

/// A bug of the driver, for the search to find.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, ValueEnum)]
pub(crate) enum Plant {
    Nothing,
    /// Writes are confirmed before the disk has them.
    ConfirmsBeforeTheDisk,
    /// A restarted server does not know whom it voted for.
    ForgetsItsVote,
    /// A restarted server has lost an entry that was on its disk.
    LosesItsLastEntry,
}

impl Plant {
    /// What the bug does to a disk in a crash.
    pub(crate) fn damage(self, disk: &mut Disk) {
        match self {
            Self::Nothing | Self::ConfirmsBeforeTheDisk => {}
            Self::ForgetsItsVote => disk.hard_state.voted_for = None,
            Self::LosesItsLastEntry => drop(disk.entries.pop()),
        }
    }
}
