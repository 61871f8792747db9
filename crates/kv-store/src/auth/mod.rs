//! Users, roles and permissions, from feature level 2 on.
//!
//! Owns: who exists, and who may do what. Does not own: who sent a request. A server finds that out once per connection,
//! and puts the [`Identity`] before each command that it proposes. No password is hashed or verified here.

mod rights;
mod spans;
mod tables;

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_128;

use self::rights::Index;
use self::tables::Tables;
use crate::model::Accesses;
pub use crate::model::{
    AUTH_LEVEL, Change, ChangeError, Denial, Directory, Identity, Keys, MAX_AUTH_BYTES, MAX_PASSWORD_BYTES, MAX_ROLES,
    MAX_ROLES_PER_USER, MAX_USERS, Password, PasswordError, PasswordHash, Permission, ROOT, Right, RoleInfo, UserInfo,
};
pub use crate::protocol::{AuthRequest, AuthResponse, AuthStatus, Token};
use crate::store::Leases;

/// The users and roles of a store.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Auth {
    tables: Tables,
    /// Derived from the tables, as are the fields below.
    index: Index,
    hash: u128,
    size_bytes: usize,
}

impl Auth {
    fn of(tables: Tables) -> Self {
        let encoded = tables.encode();
        Self { index: Index::of(&tables), hash: xxh3_128(&encoded), size_bytes: encoded.len(), tables }
    }

    /// Whether requests need a user.
    pub const fn is_enabled(&self) -> bool {
        self.tables.is_enabled
    }

    /// Whether users were ever enabled.
    pub const fn was_enabled(&self) -> bool {
        self.tables.was_enabled
    }

    /// The number of changes so far.
    pub const fn version(&self) -> u64 {
        self.tables.version
    }

    /// The hash by which replicas compare their users and roles; 0 before the first change.
    pub const fn hash(&self) -> u128 {
        self.hash
    }

    /// The number of users.
    pub fn user_count(&self) -> usize {
        self.tables.users.len()
    }

    /// The number of roles, without the built-in one.
    pub fn role_count(&self) -> usize {
        self.tables.roles.len()
    }

    /// The size that [`MAX_AUTH_BYTES`] limits.
    pub const fn size_bytes(&self) -> usize {
        self.size_bytes
    }

    /// All users and roles, without passwords.
    pub fn directory(&self) -> Directory {
        self.tables.directory()
    }

    /// The identity that a certificate for `name` proves. It ends with the user.
    pub fn identity(&self, name: &str) -> Option<Identity> {
        self.tables.users.get(name).map(|user| Identity { user: user.id, password: 0 })
    }

    /// The name of the user with this identity, if that still exists.
    pub fn name_of(&self, identity: Identity) -> Option<&str> {
        self.tables.users.iter().find(|(_, user)| user.id == identity.user).map(|(name, _)| name.as_str())
    }

    /// The password hash of a user, and the identity that the password proves. It ends with the user or the password.
    pub fn password(&self, name: &str) -> Option<(Identity, &PasswordHash)> {
        let user = self.tables.users.get(name)?;
        user.password.as_ref().map(|(password, hash)| (Identity { user: user.id, password: *password }, hash))
    }

    /// Checks that `identity` has a right now. Everybody has every right while users are not enabled.
    ///
    /// # Errors
    /// What it lacks.
    pub fn check(&self, identity: Identity, right: Right<'_>) -> Result<(), Denial> {
        if !self.is_enabled() || right == Right::None {
            return Ok(());
        }
        let is_own = |name| self.identity(name).is_some_and(|named| named.user == identity.user);
        let right = if matches!(right, Right::Account(name) if is_own(name)) { Right::User } else { right };
        self.index.check(identity, right)
    }

    /// The same for all that a write may touch.
    pub(crate) fn check_write(&self, sender: Identity, write: &impl Accesses, leases: &Leases) -> Result<(), Denial> {
        if self.is_enabled() { self.index.check_write(sender, write, leases) } else { Ok(()) }
    }

    /// Whether `identity` may write every possible one of these keys now.
    pub fn may_write(&self, identity: Identity, keys: &Keys) -> bool {
        !self.is_enabled() || self.index.check_write_of(identity, keys).is_ok()
    }

    /// The keys that `identity` may read, in order.
    pub fn readable(&self, identity: Identity) -> Vec<Keys> {
        self.is_enabled()
            .then(|| self.index.readable(identity))
            .flatten()
            .unwrap_or_else(|| vec![Keys::Prefix(Bytes::new())])
    }

    /// Applies a change, or refuses it and changes nothing.
    pub(crate) fn change(&mut self, change: Change<PasswordHash>) -> Result<(), ChangeError> {
        let mut tables = self.tables.clone();
        tables.change(change)?;
        let changed = Self::of(tables);
        if changed.size_bytes > MAX_AUTH_BYTES {
            return Err(ChangeError::TooMany);
        }
        *self = changed;
        Ok(())
    }

    /// The bytes in a snapshot.
    pub(crate) fn encode(&self) -> Vec<u8> {
        self.tables.encode()
    }

    /// Reads the bytes of a snapshot; `None` if no store can have written them.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let tables: Tables = postcard::from_bytes(bytes).ok()?;
        (tables.is_consistent() && tables.encode() == bytes).then(|| Self::of(tables))
    }
}
