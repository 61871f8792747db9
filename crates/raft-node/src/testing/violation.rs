//! What a test has found.

use std::fmt;
use std::path::PathBuf;

/// A broken rule. Its text says what has happened and what to look for, and `Debug` prints the same for `unwrap`.
#[derive(Clone)]
#[non_exhaustive]
pub struct Violation {
    /// The seed of the run.
    pub seed: u64,
    /// Which rule is broken.
    pub kind: ViolationKind,
    /// A page in the temporary directory that replays the run in a browser; `None` if it could not be written.
    pub recording: Option<PathBuf>,
    pub(super) what: String,
}

/// Which rule is broken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ViolationKind {
    /// The same commands have led to different replies or states.
    NotDeterministic,
    /// A snapshot cannot be taken or restored, or the restored machine differs from the original.
    Snapshot,
    /// After a crash, a durable machine does not have the state that it should.
    Durability,
    /// A node has panicked, failed or refused to start, or the cluster does not continue.
    Failure,
    /// Two versions of an app cannot run side by side, or one cannot continue from the data of the other.
    Upgrade,
}

/// A violation within a run.
#[derive(Clone, Debug)]
pub(super) struct Finding {
    pub(super) kind: ViolationKind,
    pub(super) what: String,
}

impl ViolationKind {
    pub(super) fn finding(self, what: impl Into<String>) -> Finding {
        Finding { kind: self, what: what.into() }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "seed {}: {}", self.seed, self.what)?;
        self.recording.iter().try_for_each(|page| write!(f, "\nTo watch the run, open {}", page.display()))
    }
}

impl fmt::Debug for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for Violation {}
