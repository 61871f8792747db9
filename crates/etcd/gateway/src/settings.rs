//! What a gateway is given at its start.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Semaphore;

use crate::memory::MAX_NODE_BYTES;
use crate::meter::Observer;
use crate::translate::txn::MAX_OPERATIONS;

/// The settings of a [`Gateway`](crate::Gateway).
pub struct Settings {
    /// How much memory all calls together may hold.
    pub max_bytes: usize,
    /// The most operations in one list of a transaction: etcd's `--max-txn-ops`.
    pub max_txn_operations: usize,
    /// Each call that waits for events takes one of these.
    pub stream_slots: Arc<Semaphore>,
    /// The node's minimum election timeout.
    pub election_timeout: Duration,
    /// Whether passwords and tokens are accepted from other hosts without TLS.
    pub allows_plaintext_passwords: bool,
    /// Where a snapshot is prepared.
    pub spool: PathBuf,
    /// Gets a report of each call.
    pub observer: Option<Arc<dyn Observer>>,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            max_bytes: MAX_NODE_BYTES,
            max_txn_operations: MAX_OPERATIONS,
            stream_slots: Arc::new(Semaphore::new(Semaphore::MAX_PERMITS)),
            election_timeout: Duration::ZERO,
            allows_plaintext_passwords: false,
            spool: std::env::temp_dir(),
            observer: None,
        }
    }
}
