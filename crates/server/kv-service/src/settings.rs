//! What an operator sets for the service of one node.

use std::time::Duration;

use kv_store::protocol::SizeLimits;
use kv_store::{MAX_KEY_BYTES, MAX_TRANSACTION_OPERATIONS, MAX_VALUE_BYTES, Policy};

/// How old the history may get: long enough for clients that compact it to be first, and for a quiet watch to resume.
pub const DEFAULT_HISTORY_AGE: Duration = Duration::from_secs(24 * 3_600);

/// The limits of client requests.
#[derive(Clone, Copy, Debug)]
pub struct ServiceLimits {
    /// The size of a key.
    pub key_bytes: u64,
    /// The size of a value.
    pub value_bytes: u64,
    /// The size of a write with its envelope, which becomes one entry of the log.
    pub request_bytes: u64,
    /// The operations in one list of a transaction.
    pub transaction_operations: usize,
    /// The size of the events that are not written to a connection yet. Beyond it, watches wait until the client has
    /// read some.
    pub unwritten_bytes: usize,
    /// The policy that this node applies to the whole cluster while it is the leader.
    pub policy: Policy,
}

impl Default for ServiceLimits {
    fn default() -> Self {
        Self {
            key_bytes: MAX_KEY_BYTES as u64,
            value_bytes: MAX_VALUE_BYTES as u64,
            request_bytes: 2 << 20,
            transaction_operations: MAX_TRANSACTION_OPERATIONS,
            unwritten_bytes: 256 << 10,
            policy: Policy::default(),
        }
    }
}

impl ServiceLimits {
    pub(crate) const fn sizes(&self) -> SizeLimits {
        let Self { key_bytes, value_bytes, request_bytes, transaction_operations, .. } = *self;
        SizeLimits { key_bytes, value_bytes, request_bytes, transaction_operations }
    }
}
