//! What an operator sets for the service of one node.

use std::sync::Arc;
use std::time::Duration;

use kv_store::auth::PasswordHash;
use kv_store::protocol::{Profile, SizeLimits};
use kv_store::{MAX_KEY_BYTES, MAX_TRANSACTION_OPERATIONS, MAX_VALUE_BYTES, Policy};

use crate::{AuditLog, ForeignClients, Observer, TokenLife};

/// How old the history may get: long enough for clients that compact it to be first, and for a quiet watch to resume.
pub const DEFAULT_HISTORY_AGE: Duration = Duration::from_secs(24 * 3_600);

/// Everything that a [`ClientService`](crate::ClientService) is given at its start.
#[derive(Debug)]
pub struct ServiceSettings {
    /// The limits of client requests.
    pub limits: ServiceLimits,
    /// How old the history may get while this node is the leader; `None` for no limit.
    pub history_age: Option<Duration>,
    /// How much compacted history a reader may hold; by default as much as the history has.
    pub pinned_bytes: Option<u64>,
    /// A cluster that has the default quota of earlier releases keeps it, and gets this policy instead of [`ServiceLimits::policy`].
    pub former_policy: Option<Policy>,
    /// Whether the data of Redis clients counts against the quota.
    pub is_quota_shared: bool,

    /// The password with which this node turns users on in a new cluster.
    pub initial_root: Option<PasswordHash>,
    /// How long tokens are valid.
    pub token_life: TokenLife,
    /// Returns the time since 1970. Without it, tokens end by cluster time alone.
    pub wall_clock: Option<fn() -> Duration>,
    /// Whether passwords and tokens are accepted on connections without TLS.
    pub allows_plaintext_passwords: bool,
    /// Whether the daemon has a Redis password. The changes of users that it would undo are then refused.
    pub has_redis_password: bool,
    /// Whether other hosts are expected. While there are no users, the status then reports that they are refused.
    pub expects_strangers: bool,

    /// How this node is listed in the roster.
    pub profile: Option<Profile>,
    /// Gets a line for each request that is audited.
    pub audit_log: Option<&'static dyn AuditLog>,
    /// Reads and writes that take this long are logged.
    pub slow_threshold: Option<Duration>,
    /// The connections of other protocols, which are listed among the node's own.
    pub foreign_clients: Option<Arc<dyn ForeignClients>>,
    /// They follow the node, in this order.
    pub observers: Vec<Box<dyn Observer>>,
}

impl Default for ServiceSettings {
    fn default() -> Self {
        Self {
            limits: ServiceLimits::default(),
            history_age: Some(DEFAULT_HISTORY_AGE),
            pinned_bytes: None,
            former_policy: None,
            is_quota_shared: false,
            initial_root: None,
            token_life: TokenLife::default(),
            wall_clock: None,
            allows_plaintext_passwords: false,
            has_redis_password: false,
            expects_strangers: false,
            profile: None,
            audit_log: None,
            slow_threshold: None,
            foreign_clients: None,
            observers: Vec::new(),
        }
    }
}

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
