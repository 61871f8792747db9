//! The rights that requests need. Those of a write follow from its accesses, and are checked when it is applied.

use super::{Change, Keys, Listing, Op, Read, Survey};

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
    /// The permission to read all that these listings may return.
    ReadListings(&'a [Listing]),
}

impl<'a> Right<'a> {
    /// What a read of [`crate::ops`] needs.
    pub const fn for_read(read: &'a Read) -> Self {
        match read {
            Read::Op(op) | Read::Outlined(op, _) => Self::ReadOp(op),
            Read::List { listings, .. } => Self::ReadListings(listings.as_slice()),
            Read::Past(get, _) => Self::ReadKeys(&get.keys),
            Read::Survey(Survey::History(history)) => Self::ReadKeys(&history.keys),
            Read::Lease { keys_from: None, .. } | Read::Survey(Survey::RevisionAgo(_) | Survey::Leases(_)) => {
                Self::User
            }
            // They may be those of any user.
            Read::Lease { keys_from: Some(_), .. } => Self::Root,
        }
    }

    /// What a change of users or roles needs.
    pub fn to_change<P>(change: &'a Change<P>) -> Self {
        if let Change::SetPassword { user, .. } = change { Self::Account(user) } else { Self::Root }
    }
}
