//! What each command and read needs, and whether a user has it. The check of one key looks up no name and allocates
//! nothing.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;

use super::ROOT;
use super::spans::{End, Spans};
use super::tables::{Role, Tables, User};
use crate::model::{Change, Denial, Get, Identity, Keys, LeaseId, Op, Permission, Put, PutLease, Read, Write};
use crate::store::Leases;
use crate::v1::{Command, LeaseChoice, Operation, Query, Transaction, WatchTarget};

/// What a request needs while users are enabled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Right<'a> {
    /// Nothing.
    None,
    /// Any user.
    User,
    /// This user, or the role `root`.
    Account(&'a str),
    /// The role `root`.
    Root,
    /// The permission to read a key.
    ReadKey(&'a [u8]),
    /// The permission to read every possible key with a prefix.
    ReadPrefix {
        /// The prefix.
        prefix: &'a [u8],
        /// Keys below this one are not read.
        from: &'a [u8],
    },
    /// The permission to write some key.
    WriteAny,
    /// The permission to read every possible one of these keys.
    ReadKeys(&'a Keys),
    /// The permission to read all that an operation compares and gets.
    ReadOp(&'a Op),
}

impl<'a> Right<'a> {
    /// What a read needs, at any revision.
    pub fn to_read(query: &'a Query) -> Self {
        match query {
            Query::Get { key } => Self::ReadKey(key),
            // No key can match: health probes read this.
            Query::Scan { prefix, from: Some(from), .. } if from > prefix && !from.starts_with(prefix) => Self::None,
            Query::Scan { prefix, from, .. } => Self::ReadPrefix { prefix, from: from.as_ref().unwrap_or(prefix) },
            // The details name the keys of all users.
            Query::Leases { .. } => Self::Root,
        }
    }

    /// What a read of [`crate::ops`] needs.
    pub const fn for_read(read: &'a Read) -> Self {
        match read {
            Read::Op(op) => Self::ReadOp(op),
            Read::Past(get, _) => Self::ReadKeys(&get.keys),
            Read::Lease { keys_from: None, .. } => Self::User,
            // They may be those of any user.
            Read::Lease { keys_from: Some(_), .. } => Self::Root,
        }
    }

    /// What a watch needs.
    pub fn to_watch(target: &'a WatchTarget) -> Self {
        match target {
            WatchTarget::Key(key) => Self::ReadKey(key),
            WatchTarget::Prefix(prefix) => Self::ReadPrefix { prefix, from: prefix },
        }
    }

    /// What a change of users or roles needs.
    pub fn to_change<P>(change: &'a Change<P>) -> Self {
        if let Change::SetPassword { user, .. } = change { Self::Account(user) } else { Self::Root }
    }
}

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
            Right::ReadKeys(keys) => read.keys(keys),
            Right::ReadOp(op) => read.read_by(op),
        }
    }

    pub(super) fn check_write(&self, identity: Identity, wanted: &Write, leases: &Leases) -> Result<(), Denial> {
        let Some(Rights { read, write, .. }) = self.limited(identity)? else { return Ok(()) };
        let op = match wanted {
            Write::Op(op) => op,
            Write::GrantLease { .. } => return Ok(()),
            Write::Compact(_) => return Err(Denial::Root),
        };
        op.parts().try_for_each(|op| match op {
            Op::Put(Put { key, lease: PutLease::Granted(id), .. }) => write.key(key).and(write.lease(*id, leases)),
            Op::Put(Put { key, .. }) => write.key(key),
            Op::Delete(keys) => write.keys(keys),
            Op::Increment { key, .. } => write.key(key).and(read.key(key)),
            Op::Get(_) | Op::Txn(_) => Ok(()),
        })?;
        read.read_by(op)
    }

    pub(super) fn check_command(&self, identity: Identity, command: &Command, leases: &Leases) -> Result<(), Denial> {
        let Some(Rights { read, write, .. }) = self.limited(identity)? else { return Ok(()) };
        match command {
            Command::Set { key, .. }
            | Command::Delete { key }
            | Command::SetLeased { key, lease: LeaseChoice::Own { .. }, .. } => write.key(key),
            Command::DeletePrefix { prefix } => write.prefix(prefix, prefix),
            // Their results reveal the value.
            Command::CompareAndSwap { key, .. } | Command::Increment { key, .. } => write.key(key).and(read.key(key)),
            // A foreign key would keep the lease's holder from renewing and revoking it.
            Command::SetLeased { key, lease: LeaseChoice::Granted(id), .. } => {
                write.key(key).and(write.lease(*id, leases))
            }
            Command::GrantLease { .. } => Ok(()),
            Command::KeepAlive { id } | Command::RevokeLease { id } => write.lease(*id, leases),
            Command::Transact(Transaction { comparisons, then, otherwise }) => {
                comparisons.iter().try_for_each(|comparison| read.key(&comparison.key))?;
                then.iter().chain(otherwise).try_for_each(|operation| match operation {
                    Operation::Get { key } => read.key(key),
                    Operation::Scan { prefix, .. } => read.prefix(prefix, prefix),
                    Operation::Set { key, .. } | Operation::Delete { key } => write.key(key),
                    Operation::DeletePrefix { prefix } => write.prefix(prefix, prefix),
                })
            }
        }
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

    fn keys(&self, keys: &Keys) -> Result<(), Denial> {
        if let Keys::Key(key) = keys { self.key(key) } else { self.range(keys.start(), &End::of(keys)) }
    }

    fn prefix(&self, prefix: &[u8], from: &[u8]) -> Result<(), Denial> {
        self.range(prefix.max(from), &End::of(&Keys::Prefix(Bytes::copy_from_slice(prefix))))
    }

    /// All that an operation compares and gets, in both branches.
    fn read_by(&self, op: &Op) -> Result<(), Denial> {
        op.parts().try_for_each(|op| {
            op.compares().iter().try_for_each(|compare| self.keys(&compare.keys))?;
            if let Op::Get(Get { keys, .. }) = op { self.keys(keys) } else { Ok(()) }
        })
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
