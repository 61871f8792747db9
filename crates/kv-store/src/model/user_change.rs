//! Changes of users and roles. They are wire and disk formats: variants are only ever appended.

use std::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::{AUTH_LEVEL, ChangeError, Keys, MAX_KEY_BYTES, MAX_PRINCIPAL_BYTES, OPS_LEVEL, Password, ROOT};

/// A change of users or roles. A client sends it with a [`Password`]; the log has its hash.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Change<P = Password> {
    /// Requires a user for requests. Creates the user `root` if it is missing, and grants it the role `root`.
    Enable {
        /// The password of root; `None`: it authenticates by certificate only.
        password: Option<P>,
    },
    /// Allows everybody everything again. Users and roles stay.
    Disable,
    /// Creates a user without roles.
    AddUser {
        /// The user.
        user: String,
        /// Its password; `None`: it authenticates by certificate only.
        password: Option<P>,
    },
    /// Deletes a user.
    DeleteUser {
        /// The user.
        user: String,
    },
    /// Replaces the password of a user. Users may do that for themselves.
    SetPassword {
        /// The user.
        user: String,
        /// The new password; `None` removes it.
        password: Option<P>,
    },
    /// Grants a role to a user.
    GrantRole {
        /// The user.
        user: String,
        /// The role.
        role: String,
    },
    /// Revokes a role from a user.
    RevokeRole {
        /// The user.
        user: String,
        /// The role.
        role: String,
    },
    /// Creates a role without permissions.
    AddRole {
        /// The role.
        role: String,
    },
    /// Deletes a role, and revokes it from all users.
    DeleteRole {
        /// The role.
        role: String,
    },
    /// Grants a permission to a role. It replaces an earlier one for exactly these keys.
    GrantPermission {
        /// The role.
        role: String,
        /// The keys.
        keys: Keys,
        /// What the role may do with them.
        permission: Permission,
    },
    /// Revokes a permission from a role.
    RevokePermission {
        /// The role.
        role: String,
        /// The keys, exactly as they were granted.
        keys: Keys,
    },
    /// Requires a user for requests, as etcd enables them: the user `root` must exist with the role `root`, and keeps its
    /// password. Needs feature level 3.
    EnableExisting,
}

/// What a role may do with keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Permission {
    /// Read, compare and watch them.
    Read,
    /// Set and delete them.
    Write,
    /// Both.
    ReadWrite,
}

impl<P> Change<P> {
    /// The password that it sets.
    pub const fn password(&self) -> Option<&P> {
        match self {
            Self::Enable { password } | Self::AddUser { password, .. } | Self::SetPassword { password, .. } => {
                password.as_ref()
            }
            Self::EnableExisting
            | Self::Disable
            | Self::DeleteUser { .. }
            | Self::GrantRole { .. }
            | Self::RevokeRole { .. }
            | Self::AddRole { .. }
            | Self::DeleteRole { .. }
            | Self::GrantPermission { .. }
            | Self::RevokePermission { .. } => None,
        }
    }

    /// The user whose password it may replace. A user that it adds has had none.
    pub fn replaces_password_of(&self) -> Option<&str> {
        match self {
            Self::Enable { .. } => Some(ROOT),
            Self::SetPassword { user, .. } => Some(user),
            Self::EnableExisting
            | Self::Disable
            | Self::AddUser { .. }
            | Self::DeleteUser { .. }
            | Self::GrantRole { .. }
            | Self::RevokeRole { .. }
            | Self::AddRole { .. }
            | Self::DeleteRole { .. }
            | Self::GrantPermission { .. }
            | Self::RevokePermission { .. } => None,
        }
    }

    /// The feature level from which it can be applied.
    pub const fn level(&self) -> u32 {
        match self {
            Self::Enable { .. }
            | Self::Disable
            | Self::AddUser { .. }
            | Self::DeleteUser { .. }
            | Self::SetPassword { .. }
            | Self::GrantRole { .. }
            | Self::RevokeRole { .. }
            | Self::AddRole { .. }
            | Self::DeleteRole { .. }
            | Self::GrantPermission { .. }
            | Self::RevokePermission { .. } => AUTH_LEVEL,
            Self::EnableExisting => OPS_LEVEL,
        }
    }

    /// The same change with `password` in place of [`Self::password`].
    pub fn with_password<Q>(self, password: Option<Q>) -> Change<Q> {
        match self {
            Self::Enable { .. } => Change::Enable { password },
            Self::Disable => Change::Disable,
            Self::EnableExisting => Change::EnableExisting,
            Self::AddUser { user, .. } => Change::AddUser { user, password },
            Self::DeleteUser { user } => Change::DeleteUser { user },
            Self::SetPassword { user, .. } => Change::SetPassword { user, password },
            Self::GrantRole { user, role } => Change::GrantRole { user, role },
            Self::RevokeRole { user, role } => Change::RevokeRole { user, role },
            Self::AddRole { role } => Change::AddRole { role },
            Self::DeleteRole { role } => Change::DeleteRole { role },
            Self::GrantPermission { role, keys, permission } => Change::GrantPermission { role, keys, permission },
            Self::RevokePermission { role, keys } => Change::RevokePermission { role, keys },
        }
    }

    /// Checks its names and keys.
    ///
    /// # Errors
    /// If every store would refuse it.
    pub fn validate(&self) -> Result<(), ChangeError> {
        match self {
            Self::Enable { .. } | Self::EnableExisting | Self::Disable => Ok(()),
            Self::AddUser { user, .. } | Self::DeleteUser { user } | Self::SetPassword { user, .. } => {
                validate_name(user)
            }
            Self::GrantRole { user, role } | Self::RevokeRole { user, role } => {
                validate_name(user).and(validate_name(role))
            }
            Self::AddRole { role } | Self::DeleteRole { role } => validate_name(role),
            Self::GrantPermission { role, keys, .. } | Self::RevokePermission { role, keys } => {
                validate_name(role).and(keys.validate())
            }
        }
    }
}

pub(crate) fn validate_name(name: &str) -> Result<(), ChangeError> {
    let is_valid = (1..=MAX_PRINCIPAL_BYTES).contains(&name.len()) && !name.contains(char::is_control);
    if is_valid { Ok(()) } else { Err(ChangeError::InvalidName) }
}

impl Keys {
    pub(crate) fn validate(&self) -> Result<(), ChangeError> {
        let fits = |key: &Bytes| key.len() <= MAX_KEY_BYTES;
        let is_valid = match self {
            Self::Key(key) => !key.is_empty() && fits(key),
            Self::Prefix(prefix) => fits(prefix),
            Self::Range { from, to } => fits(from) && to.as_ref().is_none_or(|to| fits(to) && from < to),
        };
        if is_valid { Ok(()) } else { Err(ChangeError::InvalidKeys) }
    }
}

/// One line for logs, without the password.
impl<P> fmt::Display for Change<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let has = self.password().is_some();
        match self {
            Self::Enable { .. } => write!(f, "op=auth_enable has_password={has}"),
            Self::EnableExisting => f.write_str("op=auth_enable"),
            Self::Disable => f.write_str("op=auth_disable"),
            Self::AddUser { user, .. } => write!(f, "op=user_add name={user:?} has_password={has}"),
            Self::DeleteUser { user } => write!(f, "op=user_delete name={user:?}"),
            Self::SetPassword { user, .. } => write!(f, "op=user_passwd name={user:?} has_password={has}"),
            Self::GrantRole { user, role } => write!(f, "op=user_grant name={user:?} role={role:?}"),
            Self::RevokeRole { user, role } => write!(f, "op=user_revoke name={user:?} role={role:?}"),
            Self::AddRole { role } => write!(f, "op=role_add role={role:?}"),
            Self::DeleteRole { role } => write!(f, "op=role_delete role={role:?}"),
            Self::GrantPermission { role, keys, permission } => {
                write!(f, "op=role_grant role={role:?} permission={permission} {keys}")
            }
            Self::RevokePermission { role, keys } => write!(f, "op=role_revoke role={role:?} {keys}"),
        }
    }
}

impl fmt::Display for Permission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Read => "read",
            Self::Write => "write",
            Self::ReadWrite => "readwrite",
        })
    }
}
