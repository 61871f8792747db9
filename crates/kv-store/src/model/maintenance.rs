//! What the leader proposes for the cluster. A disk format: variants are only ever appended.

use serde::{Deserialize, Serialize};

use super::Revision;

/// A change that the leader proposes for the cluster. Clients cannot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClusterCommand {
    /// Compacts the history: all changes before `aged`, and more while the history costs more than `history_bytes`. At most
    /// those of [`crate::COMPACTED_KEYS_PER_COMMAND`] keys, or of one revision; the leader repeats it.
    Compact {
        /// The oldest revision that is not too old.
        aged: Revision,
        /// The limit for the cost of the history.
        history_bytes: u64,
    },
    /// Expires the leases that are due at its stamp, the longest due first, with at most
    /// [`crate::EXPIRED_KEYS_PER_COMMAND`] keys; the leader repeats it. From feature level 4 on, each lease ends as a whole,
    /// in a revision of its own.
    Expire,
    /// Sets the quota for the keys.
    SetQuota {
        /// The limit for [`crate::KvStore::live_bytes`]; `None`: there is none.
        quota_bytes: Option<u64>,
    },
}
