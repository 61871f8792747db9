//! The model: what can be asked of the store, and what comes of it. It knows neither the store nor any envelope.
//!
//! All that must be decided for an operation is a `match` without a catch-all arm, so the compiler lists what a new one lacks.
//!
//! | file | content |
//! |---|---|
//! | `request`, `op`, `keys`, `builders` | writes and reads, the operations in them, their keys, and short ways to write them |
//! | `result`, `refusal` | what comes of them |
//! | `listing`, `outline`, `overlay` | reading page by page; the small reply to a transaction; its writes as a layer over the store |
//! | `survey` | the history of keys with its times, and the state of many leases |
//! | `access`, `right`, `denial` | what each one touches, and so which rights it needs |
//! | `limits`, `sizes`, `level` | the fixed limits of the store; the settings of one node; feature levels |
//! | `describe`, `quoted` | their words in logs and in the live view |
//! | `maintenance` | what the leader proposes |
//! | `user_change`, `users`, `password` | changes of users and roles, and what clients see of them |
//! | `numbers` | revisions, stamps and IDs |

mod access;
mod builders;
mod denial;
mod describe;
mod import;
mod keys;
mod level;
mod limits;
mod listing;
mod maintenance;
mod numbers;
mod op;
mod outline;
mod overlay;
mod password;
mod quoted;
mod refusal;
mod request;
mod result;
mod right;
mod roster;
mod sizes;
mod survey;
mod user_change;
mod users;

pub(crate) use self::access::{Access, Accesses};
pub use self::denial::{ChangeError, Denial};
pub use self::describe::Summary;
pub(crate) use self::import::is_possible;
pub use self::import::{Import, ImportedLease, ImportedValue};
pub use self::keys::Keys;
pub(crate) use self::keys::KeysRef;
pub use self::level::{ANY_SIZE_LEVEL, AUTH_LEVEL, EVENT_ORDER_LEVEL, FEATURE_LEVEL, OPS_LEVEL};
pub use self::limits::{
    COMPACTED_KEYS_PER_COMMAND, DEFAULT_HISTORY_BYTES, DEFAULT_QUOTA_BYTES, EXPIRED_KEYS_PER_COMMAND,
    EXPIRIES_PER_COMMAND, HISTORY_KEPT_NS, KEPT_HASHES, LISTED_BYTES, Limits, MAX_AHEAD_NS, MAX_ANSWER_BYTES,
    MAX_AUTH_BYTES, MAX_KEPT_BYTES, MAX_KEY_BYTES, MAX_KEYS_LOOKED_AT, MAX_KEYS_PER_COMMAND, MAX_LARGE_OP_DEPTH,
    MAX_LARGE_OP_PARTS, MAX_LEASES, MAX_LONG_KEY_BYTES, MAX_OP_DEPTH, MAX_OP_PARTS, MAX_OP_TTL_MS, MAX_PASSWORD_BYTES,
    MAX_PRINCIPAL_BYTES, MAX_PUT_BYTES, MAX_ROLES, MAX_ROLES_PER_USER, MAX_TRANSACTION_OPERATIONS, MAX_TTL_MS,
    MAX_USERS, MAX_VALUE_BYTES, NEW_HISTORY_DISTANCE, ONLY_REQUEST_WINDOW_NS, Policy, SESSION_WINDOW_NS,
    VERSION_OVERHEAD_BYTES,
};
pub(crate) use self::limits::{
    LISTED_KEYS, MAX_REPLY_BYTES, MAX_RESULT_BYTES, MAX_WRITTEN_BYTES, SWEPT_KEYS_PER_COMMAND,
};
pub use self::listing::{At, Direction, Listed, ListedItem, Listing, MAX_LISTED_SPANS, PinId, Span, Wanted};
pub use self::maintenance::ClusterCommand;
pub use self::numbers::{ClientId, LeaseId, Revision, Stamp, StateHash};
pub use self::op::{Compare, Condition, Get, LeaseChoice, Op, Put, PutLease, Relation, Test, Txn};
pub(crate) use self::op::{check_key, check_size};
pub use self::outline::{Outline, Trail};
pub(crate) use self::overlay::{Edit, Overlay, Piece};
pub use self::password::{Password, PasswordError, PasswordHash};
pub use self::quoted::{Quoted, Shortened};
pub use self::refusal::{Limit, NotAnInteger, Part, Refusal};
pub use self::request::{Read, Write};
pub use self::result::{EventOrder, KeyChange, KeyValue, LeaseEnd, LeaseInfo, LeasePage, OpResult, Page};
pub use self::right::Right;
pub(crate) use self::roster::MAX_ROSTER_BYTES;
pub use self::roster::{MemberRecord, Order, Profile, Rejection, Roster, RosterChange};
pub(crate) use self::sizes::SizeError;
pub use self::sizes::SizeLimits;
pub use self::survey::{AgedChange, History, HistoryPage, HistoryPlace, Survey, Surveyed};
pub(crate) use self::user_change::validate_name;
pub use self::user_change::{Change, Permission};
pub use self::users::{Directory, Identity, ROOT, RoleInfo, UserInfo};
