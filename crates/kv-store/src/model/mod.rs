//! What can be asked of the store, and what comes of it.

mod builders;
mod denial;
mod keys;
mod limits;
mod maintenance;
mod numbers;
mod op;
mod password;
mod refusal;
mod request;
mod result;
mod user_change;
mod users;

pub use self::denial::{ChangeError, Denial};
pub use self::keys::Keys;
pub use self::limits::{
    COMPACTED_KEYS_PER_COMMAND, DEFAULT_HISTORY_BYTES, DEFAULT_QUOTA_BYTES, EXPIRED_KEYS_PER_COMMAND,
    EXPIRIES_PER_COMMAND, HISTORY_KEPT_NS, KEPT_HASHES, Limits, MAX_AHEAD_NS, MAX_ANSWER_BYTES, MAX_AUTH_BYTES,
    MAX_KEPT_BYTES, MAX_KEY_BYTES, MAX_KEYS_LOOKED_AT, MAX_KEYS_PER_COMMAND, MAX_LEASES, MAX_OP_DEPTH, MAX_OP_PARTS,
    MAX_OP_TTL_MS, MAX_PASSWORD_BYTES, MAX_PRINCIPAL_BYTES, MAX_PUT_BYTES, MAX_ROLES, MAX_ROLES_PER_USER,
    MAX_TRANSACTION_OPERATIONS, MAX_TTL_MS, MAX_USERS, MAX_VALUE_BYTES, NEW_HISTORY_DISTANCE, ONLY_REQUEST_WINDOW_NS,
    Policy, SESSION_WINDOW_NS, VERSION_OVERHEAD_BYTES,
};
pub(crate) use self::limits::{MAX_REPLY_BYTES, MAX_RESULT_BYTES, MAX_WRITTEN_BYTES, SWEPT_KEYS_PER_COMMAND};
pub use self::maintenance::ClusterCommand;
pub use self::numbers::{ClientId, LeaseId, Revision, Stamp, StateHash};
pub use self::op::{Compare, Condition, Get, Op, Put, PutLease, Relation, Test, Txn};
pub(crate) use self::op::{check_key, check_size};
pub use self::password::{Password, PasswordError, PasswordHash};
pub use self::refusal::{Limit, NotAnInteger, Part, Refusal};
pub use self::request::{Read, Write};
pub use self::result::{KeyChange, KeyValue, LeaseEnd, LeaseInfo, LeasePage, OpResult, Page};
pub(crate) use self::user_change::validate_name;
pub use self::user_change::{Change, Permission};
pub use self::users::{Directory, Identity, RoleInfo, UserInfo};
