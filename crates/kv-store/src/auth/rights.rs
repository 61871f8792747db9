//! Whether a user has a right. The check of one key looks up no name and allocates nothing.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;

use super::ROOT;
use super::spans::{End, Spans};
use super::tables::{Role, Tables, User};
use crate::model::{Access, Accesses, Denial, Identity, Keys, KeysRef, LeaseId, Listing, Permission, Right};
use crate::store::Leases;

/// The rights of each user, by ID.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Index(BTreeMap<u64, Rights>);

#[derive(Clone, Debug, PartialEq, Eq)]
struct Rights {
    /// The number of the current password; 0 if there is none.
    password: u64,
    is_root: bool,
    read: Granted,
    write: Granted,
}

/// The keys that the roles of a user may read, or write. Users of one role share its ranges.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Granted {
    roles: Vec<Arc<Spans>>,
    /// The verdict for other keys.
    denial: Denial,
}

impl Index {
    pub(super) fn of(tables: &Tables) -> Self {
        let granted = |wanted, denial| {
            let spans = |role: &Role| {
                let matching = role.iter().filter(|(_, granted)| [wanted, Permission::ReadWrite].contains(granted));
                Arc::new(Spans::of(matching.map(|(keys, _)| keys)))
            };
            let roles: BTreeMap<_, _> = tables.roles.iter().map(|(name, role)| (name, spans(role))).collect();
            move |user: &User| Granted {
                roles: user.roles.iter().filter_map(|role| roles.get(role)).cloned().collect(),
                denial,
            }
        };
        let (read, write) = (granted(Permission::Read, Denial::Read), granted(Permission::Write, Denial::Write));
        let rights = |user: &User| Rights {
            password: user.password.as_ref().map_or(0, |(number, _)| *number),
            is_root: user.roles.contains(ROOT),
            read: read(user),
            write: write(user),
        };
        Self(tables.users.values().map(|user| (user.id, rights(user))).collect())
    }

    /// The rights of `identity`; `None` if it has all.
    fn limited(&self, identity: Identity) -> Result<Option<&Rights>, Denial> {
        if identity == Identity::OWNER {
            return Ok(None);
        }
        let is_current = |rights: &&Rights| identity.password == 0 || identity.password == rights.password;
        let rights = self.0.get(&identity.user).filter(is_current).ok_or(Denial::Unauthenticated)?;
        Ok((!rights.is_root).then_some(rights))
    }

    pub(super) fn check(&self, identity: Identity, right: Right<'_>) -> Result<(), Denial> {
        let Some(Rights { read, write, .. }) = self.limited(identity)? else { return Ok(()) };
        match right {
            Right::None | Right::User => Ok(()),
            Right::Account(_) | Right::Root => Err(Denial::Root),
            Right::ReadKey(key) => read.key(key),
            Right::ReadPrefix { prefix, from } => read.prefix(prefix, from),
            Right::WriteAny => write.roles.iter().any(|spans| !spans.is_empty()).then_some(()).ok_or(Denial::Write),
            Right::ReadKeys(keys) => read.keys(keys.borrowed()),
            Right::ReadListings(listings) => {
                listings.iter().flat_map(Listing::keys).try_for_each(|keys| read.keys(keys.borrowed()))
            }
            Right::ReadOp(op) => op.keys_read().try_for_each(|keys| read.keys(keys)),
        }
    }

    /// The keys that `identity` may read, in order; `None` if it may read all.
    pub(super) fn readable(&self, identity: Identity) -> Option<Vec<Keys>> {
        let Ok(rights) = self.limited(identity) else { return Some(Vec::new()) };
        let of_roles: Vec<Keys> = rights?.read.roles.iter().flat_map(|spans| spans.keys()).collect();
        Some(Spans::of(of_roles.iter()).keys().collect())
    }

    pub(super) fn check_write_of(&self, identity: Identity, keys: &Keys) -> Result<(), Denial> {
        self.limited(identity)?.map_or(Ok(()), |rights| rights.write.keys(keys.borrowed()))
    }

    pub(super) fn check_write(&self, sender: Identity, wanted: &impl Accesses, leases: &Leases) -> Result<(), Denial> {
        let Some(Rights { read, write, .. }) = self.limited(sender)? else { return Ok(()) };
        wanted.check_each(&mut |access| match access {
            Access::Read(keys) => read.keys(keys),
            Access::Write(keys) => write.keys(keys),
            Access::Value(_) => Ok(()),
            // Also to attach a key: a foreign one would keep the lease's holder from renewing and revoking it.
            Access::Lease(id) => write.lease(id, leases),
            Access::Cluster => Err(Denial::Root),
        })
    }
}

impl Granted {
    /// The end of a granted range that contains `key`.
    fn reach(&self, key: &[u8]) -> Result<&End, Denial> {
        self.roles.iter().find_map(|spans| spans.reach(key)).ok_or(self.denial)
    }

    fn key(&self, key: &[u8]) -> Result<(), Denial> {
        self.reach(key).map(drop)
    }

    fn keys(&self, keys: KeysRef<'_>) -> Result<(), Denial> {
        match keys {
            KeysRef::Key(key) => self.key(key),
            KeysRef::Prefix(prefix) => self.prefix(prefix, prefix),
            KeysRef::Range { from, to } => self.range(from, &to.map_or(End::Open, |to| End::Before(to.to_vec()))),
        }
    }

    fn prefix(&self, prefix: &[u8], from: &[u8]) -> Result<(), Denial> {
        self.range(prefix.max(from), &End::of(&Keys::Prefix(Bytes::copy_from_slice(prefix))))
    }

    /// Ranges of several roles may cover a range together.
    fn range<'a>(&'a self, mut next: &'a [u8], end: &End) -> Result<(), Denial> {
        while end.is_above(next) {
            let End::Before(reached) = self.reach(next)? else { break };
            next = reached;
        }
        Ok(())
    }

    /// Visits one key per granted range, however many the lease has.
    fn lease(&self, id: LeaseId, leases: &Leases) -> Result<(), Denial> {
        let Some(lease) = leases.get(id) else { return Ok(()) };
        let mut next = lease.keys.first();
        while let Some(key) = next {
            let End::Before(reached) = self.reach(key.bytes()).map_err(|_| Denial::Lease)? else { break };
            next = lease.keys.range::<[u8], _>((Bound::Included(reached.as_slice()), Bound::Unbounded)).next();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
