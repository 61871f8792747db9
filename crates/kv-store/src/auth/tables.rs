//! Users and roles as snapshots hold them, and the effect of each change.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::ROOT;
use crate::model::{
    Change, ChangeError, Directory, Keys, MAX_ROLES, MAX_ROLES_PER_USER, MAX_USERS, PasswordHash, Permission, RoleInfo,
    UserInfo, validate_name,
};

pub(super) type Role = BTreeMap<Keys, Permission>;

/// A stable disk format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Tables {
    /// Counts the changes. It numbers users and passwords, so no number is used twice. Its size is fixed, so that
    /// a revocation never exceeds the limit.
    #[serde(with = "postcard::fixint::le")]
    pub(super) version: u64,
    pub(super) is_enabled: bool,
    pub(super) was_enabled: bool,
    pub(super) users: BTreeMap<String, User>,
    pub(super) roles: BTreeMap<String, Role>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct User {
    /// The version that created it.
    pub(super) id: u64,
    /// With the version that set it.
    pub(super) password: Option<(u64, PasswordHash)>,
    pub(super) roles: BTreeSet<String>,
}

impl Tables {
    /// Applies a change. After an error the tables must be discarded.
    pub(super) fn change(&mut self, change: Change<PasswordHash>) -> Result<(), ChangeError> {
        change.validate()?;
        self.version += 1;
        let id = self.version;
        let numbered = |password: Option<PasswordHash>| password.map(|hash| (id, hash));
        match change {
            Change::Enable { password } => {
                require(!self.is_enabled, ChangeError::AlreadyEnabled)?;
                let root = self.users.entry(ROOT.to_owned()).or_insert_with(|| User { id, ..User::default() });
                root.password = numbered(password);
                root.roles.insert(ROOT.to_owned());
                (self.is_enabled, self.was_enabled) = (true, true);
            }
            Change::EnableExisting => (self.is_enabled, self.was_enabled) = (true, true),
            Change::Disable => self.is_enabled = false,
            Change::AddUser { user, password } => {
                let added = User { id, password: numbered(password), roles: BTreeSet::new() };
                require(self.users.insert(user, added).is_none(), ChangeError::UserExists)?;
            }
            Change::DeleteUser { user } => require(self.users.remove(&user).is_some(), ChangeError::UnknownUser)?,
            Change::SetPassword { user, password } => self.user(&user)?.password = numbered(password),
            Change::GrantRole { user, role } => {
                require(self.has_role(&role), ChangeError::UnknownRole)?;
                self.user(&user)?.roles.insert(role);
            }
            Change::RevokeRole { user, role } => {
                require(self.user(&user)?.roles.remove(&role), ChangeError::NotGranted)?
            }
            Change::AddRole { role } => {
                require(!self.has_role(&role), ChangeError::RoleExists)?;
                self.roles.insert(role, Role::new());
            }
            Change::DeleteRole { role } => {
                self.role(&role)?;
                self.roles.remove(&role);
                self.users.values_mut().for_each(|user| _ = user.roles.remove(&role));
            }
            Change::GrantPermission { role, keys, permission } => _ = self.role(&role)?.insert(keys, permission),
            Change::RevokePermission { role, keys } => {
                require(self.role(&role)?.remove(&keys).is_some(), ChangeError::NotGranted)?;
            }
        }
        self.validate()
    }

    fn user(&mut self, name: &str) -> Result<&mut User, ChangeError> {
        self.users.get_mut(name).ok_or(ChangeError::UnknownUser)
    }

    fn role(&mut self, name: &str) -> Result<&mut Role, ChangeError> {
        require(name != ROOT, ChangeError::RootRole)?;
        self.roles.get_mut(name).ok_or(ChangeError::UnknownRole)
    }

    fn has_role(&self, name: &str) -> bool {
        name == ROOT || self.roles.contains_key(name)
    }

    /// Checks what must hold after every change.
    fn validate(&self) -> Result<(), ChangeError> {
        let has_root = self.users.get(ROOT).is_some_and(|root| root.roles.contains(ROOT));
        require(has_root || !self.is_enabled, ChangeError::RootUser)?;
        require(self.users.len() <= MAX_USERS && self.roles.len() <= MAX_ROLES, ChangeError::TooMany)?;
        require(self.users.values().all(|user| user.roles.len() <= MAX_ROLES_PER_USER), ChangeError::TooMany)
    }

    /// Whether changes can have led to these tables.
    pub(super) fn is_consistent(&self) -> bool {
        let mut ids = BTreeSet::new();
        let is_valid = |user: &User| {
            ids.insert(user.id)
                && (1..=self.version).contains(&user.id)
                && user.password.iter().all(|(set, _)| (user.id..=self.version).contains(set))
                && user.roles.iter().all(|role| self.has_role(role))
        };
        (1..1 << 63).contains(&self.version)
            && self.validate().is_ok()
            && self.users.values().all(is_valid)
            && self.users.keys().chain(self.roles.keys()).all(|name| validate_name(name).is_ok())
            && self.roles.values().flat_map(Role::keys).all(|keys| keys.validate().is_ok())
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        postcard::to_vec(self).expect("only memory is written to")
    }

    pub(super) fn directory(&self) -> Directory {
        let users = self.users.iter().map(|(name, user)| UserInfo {
            name: name.clone(),
            id: user.id,
            has_password: user.password.is_some(),
            roles: user.roles.iter().cloned().collect(),
        });
        let roles = self.roles.iter().map(|(name, role)| RoleInfo { name: name.clone(), permissions: role.clone() });
        Directory { users: users.collect(), roles: roles.collect() }
    }
}

const fn require(holds: bool, error: ChangeError) -> Result<(), ChangeError> {
    if holds { Ok(()) } else { Err(error) }
}
