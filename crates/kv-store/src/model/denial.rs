//! Why a user may not do something, and why users or roles cannot be changed.
//!
//! Both are wire and disk formats: variants are only ever appended.

use serde::{Deserialize, Serialize};

use super::{MAX_AUTH_BYTES, MAX_PRINCIPAL_BYTES, MAX_ROLES, MAX_ROLES_PER_USER, MAX_USERS};

/// What the sender of a request lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum Denial {
    /// A user: there is none, it was deleted, or its password has changed since it authenticated.
    #[error("users are enabled; authenticate with the current password or the client certificate of a user")]
    Unauthenticated,
    /// The permission to read some of the keys.
    #[error("no permission to read these keys; root can grant it to one of the user's roles")]
    Read,
    /// The permission to write some of the keys.
    #[error("no permission to write these keys; root can grant it to one of the user's roles")]
    Write,
    /// The permission to write some of the keys of a lease.
    #[error("no permission to write all keys of this lease; use a lease of your own")]
    Lease,
    /// The role `root`.
    #[error("this needs the role root")]
    Root,
}

/// Why a change of users or roles is rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum ChangeError {
    /// Empty, too long, or with control characters.
    #[error("invalid name: expected 1 to {MAX_PRINCIPAL_BYTES} bytes without control characters")]
    InvalidName,
    /// No key can match.
    #[error("invalid keys: a key is empty or too long, or the end of a range is not above its start")]
    InvalidKeys,
    /// The name is taken.
    #[error("the user exists already")]
    UserExists,
    /// The name is taken.
    #[error("the role exists already")]
    RoleExists,
    /// The user does not exist.
    #[error("unknown user; `user list` shows the users")]
    UnknownUser,
    /// The role does not exist.
    #[error("unknown role; `role list` shows the roles")]
    UnknownRole,
    /// A revocation that would change nothing is most likely mistyped.
    #[error("nothing was revoked: name it exactly as it was granted; `user list` and `role list` show that")]
    NotGranted,
    /// The role `root` has all rights, always.
    #[error("the role root is built in and cannot be changed")]
    RootRole,
    /// Nobody could manage the cluster afterwards.
    #[error("the user root and its role root are required while users are enabled")]
    RootUser,
    /// Enabling them again would replace the password of root.
    #[error("users are enabled already; `user passwd root` changes the password of root")]
    AlreadyEnabled,
    /// A limit is reached.
    #[error(
        "the limit is {MAX_USERS} users, {MAX_ROLES} roles, {MAX_ROLES_PER_USER} roles per user, and {MAX_AUTH_BYTES} \
         bytes in all; delete some"
    )]
    TooMany,
}
