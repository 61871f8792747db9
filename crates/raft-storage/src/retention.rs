//! How much of the log stays on the disk after it is compacted, for readers that copy it. Raft needs none of it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// The size of the compacted segments that a [`Storage`](crate::Storage) keeps; at first 0. Clones share it, so another thread can
/// change it. It applies from the next compaction on.
#[derive(Clone, Debug, Default)]
pub struct Retention(Arc<AtomicU64>);

impl Retention {
    /// Sets the size, which is rounded up to whole segments.
    pub fn set(&self, size_bytes: u64) {
        self.0.store(size_bytes, Ordering::Relaxed);
    }

    pub(crate) fn size_bytes(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}
