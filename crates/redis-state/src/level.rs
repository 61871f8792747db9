//! The feature levels that concern the data of Redis clients.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

/// The feature level from which the log may contain these entries.
pub const FEATURE_LEVEL: u32 = 5;

/// The feature level from which one change may delete any number of pairs, and the map may have the second version of the layouts.
#[doc(hidden)]
pub const LARGE_VALUES_LEVEL: u32 = 6;

/// The feature level from which the fields of a hash may have deadlines.
#[doc(hidden)]
pub const FIELD_EXPIRY_LEVEL: u32 = 7;

/// The feature level from which every writer leaves [notes](crate::notes), so that connections may outlive their epoch.
const SESSIONS_LEVEL: u32 = 7;

/// The key of the pair that marks a map with the second version of the layouts.
///
/// The feature level cannot serve as that mark, because a backup is restored into a new cluster, which has a level of its own.
pub(crate) const SECOND_LAYOUTS_KEY: &[u8] = &[0];

/// The level that a node has applied. The state shares it with its writer, because it can rise during an epoch.
///
/// Whatever the writer proposes after it has seen a level follows the raise in the log. To see it late is harmless.
#[derive(Clone, Debug, Default)]
pub(crate) struct Level(Arc<AtomicU32>);

impl Level {
    pub(crate) fn set(&self, level: u32) {
        self.0.store(level, Ordering::Relaxed);
    }

    pub(crate) fn allows_sessions(&self) -> bool {
        self.0.load(Ordering::Relaxed) >= SESSIONS_LEVEL
    }

    pub(crate) fn allows_large_values(&self) -> bool {
        self.0.load(Ordering::Relaxed) >= LARGE_VALUES_LEVEL
    }

    pub(crate) fn allows_field_expiry(&self) -> bool {
        self.0.load(Ordering::Relaxed) >= FIELD_EXPIRY_LEVEL
    }
}
