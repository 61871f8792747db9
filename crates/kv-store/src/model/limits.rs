//! The limits that keep each step of the store short, with their reasons and what happens there.

/// The longest key of a command, and of an operation below feature level 4. A longer one is refused
/// ([`crate::Refusal::TooLarge`]).
pub const MAX_KEY_BYTES: usize = 4 * 1024;

/// The longest key of an operation from feature level 4 on: as long as etcd's largest request.
pub const MAX_LONG_KEY_BYTES: usize = MAX_PUT_BYTES;

/// The largest value. A larger one is refused ([`crate::Refusal::TooLarge`]): an entry must pass through log, links and
/// queues without delaying heartbeats.
pub const MAX_VALUE_BYTES: usize = 1024 * 1024;

/// The largest value of an operation ([`crate::ops::Put`]): 1.5 MiB, as in etcd.
pub const MAX_PUT_BYTES: usize = 1536 * 1024;

/// The most bytes of all values that one operation writes below feature level 4. More are refused ([`crate::Refusal::TooLarge`]). The size of its
/// entry does not limit them: a put that keeps a value names only the key, and the value is copied and hashed again.
pub(crate) const MAX_WRITTEN_BYTES: usize = 16 << 20;

/// The most operations and comparisons in one operation below feature level 4, nested ones included.
pub const MAX_OP_PARTS: usize = 8 * MAX_TRANSACTION_OPERATIONS;

/// How deep transactions may be nested below feature level 4, the outermost included.
pub const MAX_OP_DEPTH: usize = 16;

/// The most operations and comparisons in one operation from feature level 4 on. More are refused
/// ([`crate::Refusal::TooManyParts`]): an entry is decoded and checked in one piece. Every transaction that etcd accepts with
/// one level of nesting has fewer.
pub const MAX_LARGE_OP_PARTS: usize = 1 << 16;

/// How deep transactions may be nested from then on. Deeper ones are refused in the same way, since they are read recursively.
pub const MAX_LARGE_OP_DEPTH: usize = 160;

/// The longest TTL that an operation may ask for, in milliseconds: 285 years, as in etcd.
pub const MAX_OP_TTL_MS: u64 = 9_000_000_000_000;

/// The longest principal in an envelope. A longer one makes the envelope unreadable.
pub const MAX_PRINCIPAL_BYTES: usize = 256;

/// The most users. A further one is refused ([`crate::auth::ChangeError::TooMany`]).
pub const MAX_USERS: usize = 1_024;

/// The most roles. A further one is refused.
pub const MAX_ROLES: usize = 1_024;

/// The most roles of one user: a request may be checked against each. A further one is refused.
pub const MAX_ROLES_PER_USER: usize = 16;

/// The most bytes of all users and roles, encoded: each change copies them, and one response lists them. A change that
/// would exceed it is refused.
pub const MAX_AUTH_BYTES: usize = 256 << 10;

/// The longest password. A longer one is most likely the wrong file.
pub const MAX_PASSWORD_BYTES: usize = 1_024;

/// The most keys that one result lists, and that one command deletes below feature level 4. The rest is left for the
/// next page or command, and the result says so.
pub const MAX_KEYS_PER_COMMAND: usize = 10_000;

/// The most bytes of keys and values in a result, which then names the start of the next page. The first item
/// is always included, whatever its size, so that every page makes progress.
pub const MAX_ANSWER_BYTES: usize = 1024 * 1024;

/// The most keys that a page of the past visits, those that did not exist at the time included; fewer if keys
/// have changed since, as each further version counts as a key. Then the page ends and names the start of the next
/// one. So no page delays a node, whatever was written since.
pub const MAX_KEYS_LOOKED_AT: usize = 4 * MAX_KEYS_PER_COMMAND;

/// The most keys that one response to a [`Listing`](super::Listing) visits. Its pages are small, because each delays the
/// requests behind it, and because each reader has one in memory.
pub(crate) const LISTED_KEYS: usize = 1_000;

/// The same in bytes of keys and values, beside a first item that is larger. It is a multiple of three, so that the parts of
/// a value can be joined in base64.
pub const LISTED_BYTES: u32 = 96 << 10;

/// The most operations, and the most comparisons, in each part of a transaction. A longer one is refused
/// ([`crate::Refusal::TooManyOperations`]).
pub const MAX_TRANSACTION_OPERATIONS: usize = 128;

/// The age of the history that [`crate::KvStore::due_maintenance`] keeps, in nanoseconds of cluster time: 5 minutes. A server
/// has a setting instead ([`crate::KvStore::due_maintenance_within`]).
pub const HISTORY_KEPT_NS: u64 = 5 * 60 * 1_000_000_000;

/// The default limit for the cost of the history: 256 MiB. Beyond it the oldest revisions are
/// compacted, however young.
pub const DEFAULT_HISTORY_BYTES: u64 = 256 << 20;

/// The cost of a change in the history, beside its key and the value it replaced: about the memory for its version and its entry in
/// the order of changes.
pub const VERSION_OVERHEAD_BYTES: usize = 128;

/// The most keys whose changes one compaction removes, or one revision: the leader continues with the next one.
pub const COMPACTED_KEYS_PER_COMMAND: usize = 1_024;

/// After each slice of a command, the memory of so many compacted changes of keys is freed, and of as many more as the slice has
/// touched. So compacted changes cannot accumulate.
pub(crate) const SWEPT_KEYS_PER_COMMAND: usize = 256;

/// The most keys that one command expires: the leader continues with the next one. From feature level 4 on, the command finishes
/// the lease at which it reaches them.
pub const EXPIRED_KEYS_PER_COMMAND: usize = 1_024;

/// The most leases, those of single keys included. A further one is refused ([`crate::Limit::Leases`]).
pub const MAX_LEASES: usize = 1_000_000;

/// The longest TTL of a lease, in milliseconds: a year.
pub const MAX_TTL_MS: u64 = 365 * 24 * 3_600 * 1_000;

/// The default quota for the cost of the keys: 4 GiB, as [`crate::KvStore::live_bytes`] counts.
/// Beyond it writes are refused ([`crate::Refusal::NoSpace`]), and deletes continue.
pub const DEFAULT_QUOTA_BYTES: u64 = 4 << 30;

/// How long a session outlives its last deadline, and how old an unknown session may be, in nanoseconds of cluster time:
/// 10 minutes. Longer than any client retries, short enough for dead sessions not to fill the table.
pub const SESSION_WINDOW_NS: u64 = 10 * 60 * 1_000_000_000;

/// The same for the session of an only request ([`crate::SessionHeader::only`]) from feature level 1 on: 1 second. Its client has stopped
/// retrying at the deadline; a copy that was in flight for longer is refused as [`crate::Refusal::SessionExpired`].
pub const ONLY_REQUEST_WINDOW_NS: u64 = 1_000_000_000;

/// The distance of a new cluster's first revision from that of the state it begins with, and of its count of leases
/// ([`crate::KvStore::begin_new_history`]): more than the old cluster can have reached since. That would take 115 days of 100,000
/// changes per second. Nine thousand such steps stay below 2^53, up to which every JSON reader is exact.
pub const NEW_HISTORY_DISTANCE: u64 = 1_000_000_000_000;

/// How far ahead of an entry's stamp a deadline counts and a creation time may be, in nanoseconds of cluster time: 1 hour.
///
/// A later deadline is valid, but keeps its session only as if it were this one. A later creation time is refused as
/// [`crate::Refusal::SessionExpired`]. Clients may be ahead: after a change of leader, cluster time continues from the last
/// stamp in the log, which does not include the idle time that the old leader had told its clients.
pub const MAX_AHEAD_NS: u64 = 60 * 60 * 1_000_000_000;

/// The most expired sessions that are dropped before each command. As each command adds one
/// session at most, expired ones cannot accumulate.
pub const EXPIRIES_PER_COMMAND: usize = 16;

/// The most pairs of revision and state hash that are kept for [`crate::KvStore::hash_at`]: nodes whose revisions
/// differ by less can still be compared.
pub const KEPT_HASHES: usize = 4_096;

/// The most bytes of kept replies, encoded, of all sessions together: 256 MiB. Beyond it no transaction that reads is applied,
/// and beyond twice as many no other command ([`crate::Limit::KeptReplies`]), until clients say that they have received some, or
/// sessions expire. A reply has a few bytes, but that of a transaction that reads may have [`MAX_ANSWER_BYTES`] and more.
/// That of one that only reads is not kept.
pub const MAX_KEPT_BYTES: usize = 256 << 20;

/// The longest reply to a command, encoded: twice [`MAX_ANSWER_BYTES`]. A transaction reads up to that in keys and values;
/// with each of some 10,000 items come up to 36 bytes of sizes and revisions, and with each of 128 lists its next key.
pub(crate) const MAX_REPLY_BYTES: usize = 2 * MAX_ANSWER_BYTES;

/// The most bytes of the results of an operation, encoded: with its outcome they are a reply.
pub(crate) const MAX_RESULT_BYTES: usize = MAX_REPLY_BYTES - 64;

/// The limits of a state machine.
///
/// They are part of the function from log to state: all nodes of a cluster must have the same. They are configurable only
/// for tests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The most sessions. A further client is refused ([`crate::Limit::Sessions`]) until one expires.
    pub sessions: usize,
    /// The most replies kept for one session. Its further commands are refused ([`crate::Limit::KeptReplies`]) until its
    /// client says that it has received some.
    pub kept_replies_per_session: usize,
    /// The most bytes of kept replies, encoded, for one session. Then its further commands are refused
    /// ([`crate::Limit::KeptReplies`]).
    pub kept_bytes_per_session: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self { sessions: 100_000, kept_replies_per_session: 1_024, kept_bytes_per_session: 64 * 1024 }
    }
}

/// The leader's settings for the whole cluster, applied by commands ([`crate::KvStore::due_maintenance`]). Each node has its own, which
/// count only while it is the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Policy {
    /// The limit for the cost of the history, as [`crate::KvStore::history_bytes`] counts.
    pub history_bytes: u64,
    /// The quota for the keys, as [`crate::KvStore::live_bytes`] counts; `None`: there is none.
    pub quota_bytes: Option<u64>,
}

impl Default for Policy {
    fn default() -> Self {
        Self { history_bytes: DEFAULT_HISTORY_BYTES, quota_bytes: Some(DEFAULT_QUOTA_BYTES) }
    }
}
