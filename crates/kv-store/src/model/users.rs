//! Users and roles as clients see them, and the sender of a request.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Keys, Permission};

/// The name of the first user, and of the built-in role that has all rights.
pub const ROOT: &str = "root";

/// The sender of a request, as a server has authenticated it. A user that is deleted and created again has another one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Identity {
    pub(crate) user: u64,
    pub(crate) password: u64,
}

impl Identity {
    /// No user.
    pub const ANONYMOUS: Self = Self { user: 0, password: 0 };

    /// The owner of a server's process or data directory. It has all rights, whatever the users are.
    pub const OWNER: Self = Self { user: u64::MAX, password: 0 };

    /// The ID of the user; `None` for [`Self::ANONYMOUS`] and [`Self::OWNER`].
    pub fn user_id(self) -> Option<u64> {
        (self != Self::ANONYMOUS && self != Self::OWNER).then_some(self.user)
    }
}

/// All users and roles.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Directory {
    /// The users, by name.
    pub users: Vec<UserInfo>,
    /// The roles, by name, without the built-in one.
    pub roles: Vec<RoleInfo>,
}

/// One user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UserInfo {
    /// Its name.
    pub name: String,
    /// Its ID in the entries of the log.
    pub id: u64,
    /// Without a password it authenticates by certificate only.
    pub has_password: bool,
    /// Its roles, by name.
    pub roles: Vec<String>,
}

/// One role.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RoleInfo {
    /// Its name.
    pub name: String,
    /// Its permissions, as they were granted.
    pub permissions: BTreeMap<Keys, Permission>,
}
