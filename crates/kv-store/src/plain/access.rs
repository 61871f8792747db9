//! What the plain requests touch, in the terms of the model: their rights, sizes and costs follow from that.

use super::{Command, Operation, Query, Transaction, WatchTarget};
use crate::model::{
    Access, Accesses, Keys, KeysRef, LeaseChoice, MAX_KEYS_PER_COMMAND, Op, Right, SizeError, SizeLimits, Write,
};
use crate::store::Store;

impl Accesses for Command {
    #[inline]
    fn check_each<E>(&self, check: &mut impl FnMut(Access<'_>) -> Result<(), E>) -> Result<(), E> {
        use Access::{Lease, Read, Value, Write};
        use KeysRef::{Key, Prefix};
        let mut all = |accesses: &[Access<'_>]| accesses.iter().try_for_each(|access| check(*access));
        match self {
            Self::Set { key, value, .. } | Self::SetLeased { key, value, lease: LeaseChoice::Own { .. }, .. } => {
                all(&[Write(Key(key)), Value(value)])
            }
            Self::SetLeased { key, value, lease: LeaseChoice::Granted(id), .. } => {
                all(&[Write(Key(key)), Value(value), Lease(*id)])
            }
            Self::Delete { key } => all(&[Write(Key(key))]),
            Self::DeletePrefix { prefix } => all(&[Write(Prefix(prefix))]),
            Self::CompareAndSwap { key, expected, new } => {
                all(&[Write(Key(key)), Read(Key(key)), Value(expected), Value(new)])
            }
            Self::Increment { key, .. } => all(&[Write(Key(key)), Read(Key(key))]),
            Self::GrantLease { .. } => Ok(()),
            Self::KeepAlive { id } | Self::RevokeLease { id } => all(&[Lease(*id)]),
            Self::Transact(Transaction { comparisons, then, otherwise }) => {
                comparisons.iter().try_for_each(|comparison| all(&[Read(Key(&comparison.key))]))?;
                then.iter().chain(otherwise).try_for_each(|operation| match operation {
                    Operation::Get { key } => all(&[Read(Key(key))]),
                    Operation::Scan { prefix, .. } => all(&[Read(Prefix(prefix))]),
                    Operation::Set { key, value } => all(&[Write(Key(key)), Value(value)]),
                    Operation::Delete { key } => all(&[Write(Key(key))]),
                    Operation::DeletePrefix { prefix } => all(&[Write(Prefix(prefix))]),
                })
            }
        }
    }
}

impl Command {
    pub(crate) fn check_sizes(&self, limits: &SizeLimits) -> Result<(), SizeError> {
        if let Self::Transact(transaction) = self {
            let what = "operations or comparisons in one list";
            SizeError::check_count(what, transaction.longest_list(), limits.transaction_operations)?;
        }
        limits.check_accesses(self)
    }

    /// About how many keys it will visit in this store.
    pub(crate) fn expected_keys(self, store: &Store) -> usize {
        match self {
            Self::Set { .. }
            | Self::SetLeased { .. }
            | Self::CompareAndSwap { .. }
            | Self::Delete { .. }
            | Self::Increment { .. }
            | Self::GrantLease { .. }
            | Self::KeepAlive { .. } => 1,
            Self::RevokeLease { id } => {
                store.leases().get(id).map_or(1, |lease| lease.keys.len().min(MAX_KEYS_PER_COMMAND))
            }
            Self::DeletePrefix { prefix } => Write::Op(Op::Delete(Keys::Prefix(prefix))).expected_keys(store),
            Self::Transact(transaction) => Write::Op(Op::Txn(transaction.into())).expected_keys(store),
        }
    }
}

impl Query {
    pub(crate) fn check_sizes(&self, limits: &SizeLimits) -> Result<(), SizeError> {
        match self {
            Self::Get { key } => limits.check_keys(KeysRef::Key(key)),
            Self::Scan { prefix, from, .. } => {
                limits.check_keys(KeysRef::Prefix(prefix))?;
                limits.check_start(from.as_deref())
            }
            Self::Leases { .. } => Ok(()),
        }
    }

    /// Whether it visits one key at most, whatever is in the store.
    pub(crate) const fn is_short(&self) -> bool {
        match self {
            Self::Get { .. } => true,
            Self::Scan { .. } | Self::Leases { .. } => false,
        }
    }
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

    /// What a watch needs.
    pub fn to_watch(target: &'a WatchTarget) -> Self {
        match target {
            WatchTarget::Key(key) => Self::ReadKey(key),
            WatchTarget::Prefix(prefix) => Self::ReadPrefix { prefix, from: prefix },
        }
    }
}
