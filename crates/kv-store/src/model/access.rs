//! What a write touches. Permissions and a node's size limits are both checked against this, so each is written once, for all
//! operations and for the plain commands.

use super::{Get, Keys, KeysRef, LeaseId, Op, Put, PutLease, Write};

/// One thing that a write may do, whichever branch of a transaction it is in.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Access<'a> {
    /// Its result reveals something about these keys.
    Read(KeysRef<'a>),
    /// It sets or deletes these keys.
    Write(KeysRef<'a>),
    /// It carries this value.
    Value(&'a [u8]),
    /// It renews or revokes this lease, or attaches a key to it.
    Lease(LeaseId),
    /// It concerns the whole cluster, such as its members or the history of all keys.
    Cluster,
}

/// A write that can list its accesses.
pub(crate) trait Accesses {
    /// Calls `check` for each access, until it fails. The order decides which of several faults a client learns of.
    fn check_each<E>(&self, check: &mut impl FnMut(Access<'_>) -> Result<(), E>) -> Result<(), E>;
}

impl Accesses for Write {
    fn check_each<E>(&self, check: &mut impl FnMut(Access<'_>) -> Result<(), E>) -> Result<(), E> {
        match self {
            Self::Op(op) | Self::Outlined(op, _) => op.check_each(check),
            Self::GrantLease { .. } => Ok(()),
            Self::Compact(_) | Self::Roster(_) => check(Access::Cluster),
            Self::Import(import) => {
                check(Access::Cluster)?;
                import.keys.iter().try_for_each(|(key, value)| {
                    check(Access::Write(KeysRef::Key(key)))?;
                    value.iter().try_for_each(|value| check(Access::Value(&value.bytes)))
                })
            }
        }
    }
}

impl Accesses for Op {
    fn check_each<E>(&self, check: &mut impl FnMut(Access<'_>) -> Result<(), E>) -> Result<(), E> {
        self.parts().try_for_each(|op| match op {
            Self::Put(Put { key, value, lease }) => {
                check(Access::Write(KeysRef::Key(key)))?;
                value.as_ref().map_or(Ok(()), |value| check(Access::Value(value)))?;
                match *lease {
                    PutLease::Granted(id) => check(Access::Lease(id)),
                    PutLease::None | PutLease::Keep | PutLease::Own { .. } => Ok(()),
                }
            }
            Self::Delete(keys) => check(Access::Write(keys.borrowed())),
            Self::Increment { key, by: _ } => {
                check(Access::Write(KeysRef::Key(key)))?;
                check(Access::Read(KeysRef::Key(key)))
            }
            Self::Get(_) | Self::GetAt(..) | Self::Txn(_) => Ok(()),
        })?;
        self.keys_read().try_for_each(|keys| check(Access::Read(keys)))
    }
}

impl Op {
    /// The keys that it may write, without those of the operations in it, and whether it sets them rather than deletes them.
    pub fn keys_written(&self) -> Option<(Keys, bool)> {
        match self {
            Self::Get(_) | Self::GetAt(..) | Self::Txn(_) => None,
            Self::Put(Put { key, .. }) | Self::Increment { key, .. } => Some((Keys::Key(key.clone()), true)),
            Self::Delete(keys) => Some((keys.clone(), false)),
        }
    }

    /// The keys that it compares and gets, in both branches.
    pub(crate) fn keys_read(&self) -> impl Iterator<Item = KeysRef<'_>> {
        self.parts().flat_map(|op| {
            let got = match op {
                Self::Get(Get { keys, .. }) | Self::GetAt(Get { keys, .. }, _) => Some(keys),
                Self::Put(_) | Self::Delete(_) | Self::Increment { .. } | Self::Txn(_) => None,
            };
            op.compares().iter().map(|compare| &compare.keys).chain(got).map(|keys| keys.borrowed())
        })
    }
}
