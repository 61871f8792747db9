//! The state machine of raftd, below [`Store`](crate::Store): it applies the entries that clients send, each only once, and
//! returns replies. All these names can also be imported from the crate's root.
//!
//! ```
//! use kv_store::{ClientId, Command, Effect, Envelope, KvStore, Limits, Principal, SessionHeader, Stamp};
//!
//! let (client, deadline) = (ClientId(0x5eed), Stamp(5_000_000_000));
//! let session = SessionHeader { client, birth: Stamp(0), sequence: 1, lowest_unanswered: 1, deadline };
//! let command = Command::Increment { key: "visits".into(), by: 1 };
//! let entry = Envelope { session, principal: Principal::nobody(), command }.encode();
//!
//! let mut store = KvStore::new(Limits::default());
//! let reply = store.apply(4, Stamp(1_000_000_000), &entry); // committed at index 4, a second after the cluster began
//! assert_eq!(reply.unwrap().effect, Effect::Incremented { value: 1 });
//! ```
//!
//! [`KvStore::apply`] takes one committed entry (its index, stamp and bytes) and returns the reply; [`KvStore::query`] reads. There
//! is no other input: no clock, no randomness, no order of a hash map. Two stores that applied the same entries are equal,
//! and a store that replays its log is the same again.
//!
//! # Two kinds of request
//! [`ops`](crate::ops) is the model: operations on keys, prefixes and ranges, with transactions that nest. [`Command`] and [`Query`] are the
//! plain requests. They can express less, but are shorter and faster, so clients use them where they can.
//!
//! # The way of an entry
//! 1. **Decoding** (`protocol`). The entry's bytes are read without copying. Other bytes are refused, never a panic: all
//!    replicas have them, and must get past them.
//! 2. **Session** (`session`, §6.3). If the request was applied before, its reply is returned again. If it may not be
//!    applied any more, it is refused, and the refusal says what that means for the client.
//! 3. **Rights** ([`auth`](crate::auth)). The sender must be allowed all that the request may touch.
//! 4. **Execution** (`execute`). All its changes are one [`Revision`](crate::Revision); without a change the revision stays.
//! 5. **Store** (`store`). Each key has a chain of versions, so that the past can be read, and each revision the keys it changed,
//!    so that it can be watched. Key and value are copied here, once. Each change updates the state hash.
//! 6. **Reply** (`session` again). It is kept until the client says that it has received it.
//!
//! # Long commands
//! A command may touch millions of keys. [`KvStore::apply_slice`] applies it a slice at a time (`execute/task.rs`), so that its
//! caller can do other work in between. Reads see the revision before it until the last slice.
//!
//! # Time
//! The only time is the stamp of an entry: cluster time, which advances with the log and stops without a
//! leader. Deadlines, sessions and leases are measured by it, so all replicas expire them at the same entry.
//!
//! # Maintenance
//! The leader proposes commands that no client sends ([`ClusterCommand`]), when [`KvStore::due_maintenance`] returns one. They
//! compact the history (`compaction`), expire leases, and set the quota; all replicas do so at the same entry.
//!
//! # Snapshots
//! [`KvStore::begin_snapshot`] fixes the present state; [`KvStore::snapshot_chunk`] returns it in pieces while entries are
//! applied; [`RestoringStore`] builds an equal store from them (`snapshot`).
//!
//! # Feature levels
//! The log says from which entry on each level holds ([`KvStore::raise_feature_level`]).
//! `docs/reference/versions.md` lists what each level enables.
//!
//! # Limits
//! `model/limits.rs` has the limits of the store, each with its reason and what happens there.
//!
//! # Formats
//! Commands, replies and [`api`](crate::api) are postcard; envelope and snapshot have their own layouts. Variants are only ever appended;
//! `tests/it/golden` has the bytes that every later version must read.
//!
//! # Caveats
//! - The memory of compacted versions is freed by the commands that follow, and not while a snapshot or a reader needs it.
//! - The state hash covers keys, not sessions; users have [their own](crate::auth::Auth::hash); a snapshot's checksum covers all of its bytes.

pub use crate::machine::KvStore;
pub use crate::model::{
    ClientId, ClusterCommand, FEATURE_LEVEL, LeaseChoice, LeaseId, LeaseInfo, Limit, Limits, NotAnInteger, Part,
    Policy, Relation, Stamp, StateHash, Test,
};
pub use crate::plain::{
    Answer, Command, Comparison, Effect, Found, Item, Operation, OperationResult, Outcome, Query, RevisionError,
    Transaction,
};
pub use crate::protocol::{
    Details, ENVELOPE_VERSION, Envelope, EnvelopeError, Expiry, LevelBlocker, LevelStatus, MemberAddresses, NodeMemory,
    NodeStatistics, Principal, ReadOptions, Reply, SessionHeader,
};
pub use crate::snapshot::{Damage, RestoringStore, SNAPSHOT_VERSION, SnapshotCheck, SnapshotCursor, SnapshotSummary};
pub use crate::store::{Event, MemoryUse};

/// The limits of the store, each with what happens there.
pub mod limits {
    pub use crate::model::{
        COMPACTED_KEYS_PER_COMMAND, DEFAULT_HISTORY_BYTES, DEFAULT_QUOTA_BYTES, EXPIRED_KEYS_PER_COMMAND,
        EXPIRIES_PER_COMMAND, HISTORY_KEPT_NS, KEPT_HASHES, MAX_AHEAD_NS, MAX_ANSWER_BYTES, MAX_KEPT_BYTES,
        MAX_KEY_BYTES, MAX_KEYS_LOOKED_AT, MAX_KEYS_PER_COMMAND, MAX_LEASES, MAX_PRINCIPAL_BYTES,
        MAX_TRANSACTION_OPERATIONS, MAX_TTL_MS, MAX_VALUE_BYTES, NEW_HISTORY_DISTANCE, ONLY_REQUEST_WINDOW_NS,
        SESSION_WINDOW_NS, VERSION_OVERHEAD_BYTES,
    };
    pub use crate::protocol::MAX_ENVELOPE_BYTES;
}
