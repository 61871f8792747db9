//! What a server and its storage tell each other without waiting, although they run on different threads.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use raft_core::LogPosition;

/// Clones share it. The storage reads and renews it in each [check of its files](crate::Storage::check_files).
#[derive(Clone, Debug, Default)]
pub struct Notices(Arc<Mutex<Contents>>);

#[derive(Debug, Default)]
struct Contents {
    committed: LogPosition,
    folders_set_aside: Vec<String>,
}

impl Notices {
    /// An entry that is known to be committed. After a start, it is the one that was last recorded.
    #[must_use]
    pub fn committed(&self) -> LogPosition {
        self.lock().committed
    }

    /// Has the storage record that this entry is committed.
    pub fn set_committed(&self, position: LogPosition) {
        self.lock().committed = position;
    }

    /// The folders that hold what the directory has given up.
    #[must_use]
    pub fn folders_set_aside(&self) -> Vec<String> {
        self.lock().folders_set_aside.clone()
    }

    pub(crate) fn set_folders_set_aside(&self, folders: Vec<String>) {
        self.lock().folders_set_aside = folders;
    }

    /// Each value is replaced whole, so a panic elsewhere does no harm.
    fn lock(&self) -> MutexGuard<'_, Contents> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
