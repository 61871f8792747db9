//! One version of a key: a value with its metadata, or a tombstone. All of these borrow the bytes of the value.

use std::ops::Deref;

use bytes::Bytes;

use crate::model::{self, LeaseId, Revision};

/// What a revision made of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Version<'a> {
    pub(crate) mod_revision: Revision,
    /// `None`: a tombstone, the key was deleted.
    pub(crate) became: Option<Value<'a>>,
}

/// A version that is no tombstone: the value of a key, now or at a past revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Present<'a> {
    pub(crate) mod_revision: Revision,
    pub(crate) value: Value<'a>,
}

/// A value and its metadata, without the revision that wrote it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Value<'a> {
    pub(crate) bytes: ValueBytes<'a>,
    pub(crate) create_revision: Revision,
    pub(crate) version: u64,
    pub(crate) lease: Option<LeaseId>,
    /// If it is imported, the revision that wrote it in the other store; else 0. Clients see that one.
    pub(crate) origin: Revision,
}

/// The bytes of a value.
#[derive(Clone, Copy, Debug, Eq)]
pub(crate) enum ValueBytes<'a> {
    Plain(&'a [u8]),
    /// A large value of the store, which results share with it.
    Shared(&'a Bytes),
}

impl Value<'_> {
    pub(crate) const fn is_imported(&self) -> bool {
        self.origin.0 > 0
    }
}

impl ValueBytes<'_> {
    /// The value for a result. Only a small one is copied.
    pub(crate) fn to_bytes(self) -> Bytes {
        match self {
            Self::Plain(bytes) => Bytes::copy_from_slice(bytes),
            Self::Shared(bytes) => bytes.clone(),
        }
    }
}

impl Deref for ValueBytes<'_> {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        match self {
            Self::Plain(bytes) => bytes,
            Self::Shared(bytes) => bytes,
        }
    }
}

impl PartialEq for ValueBytes<'_> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl<'a> Version<'a> {
    pub(crate) const fn tombstone(mod_revision: Revision) -> Self {
        Self { mod_revision, became: None }
    }

    pub(crate) fn present(self) -> Option<Present<'a>> {
        let value = self.became?;
        Some(Present { mod_revision: if value.is_imported() { value.origin } else { self.mod_revision }, value })
    }

    /// The same with an empty value, which is enough to check the next version ([`Self::can_follow`]).
    pub(crate) fn without_bytes(self) -> Version<'static> {
        let became = self.became.map(|value| {
            let Value { create_revision, version, lease, origin, .. } = value;
            Value { bytes: ValueBytes::Plain(&[]), create_revision, version, lease, origin }
        });
        Version { mod_revision: self.mod_revision, became }
    }

    /// The size of its value.
    pub(crate) fn value_bytes(&self) -> usize {
        self.became.map_or(0, |value| value.bytes.len())
    }

    /// Whether a valid snapshot with a history since `base` can have this version after `before`. A chain begins with a first
    /// value, or with the value that the key had at the base; each further one continues it or begins again, and a tombstone
    /// follows a value. An imported value may follow anything.
    pub(crate) fn can_follow(&self, before: Option<Version<'_>>, base: Revision) -> bool {
        let rises = before.map_or(Revision(0), |before| before.mod_revision.max(base)) < self.mod_revision;
        let follows = match (before.and_then(|before| before.became), &self.became) {
            (_, Some(next)) if next.is_imported() => next.origin < self.mod_revision && is_possible(next.origin, next),
            (Some(last), Some(next)) => {
                let counts_on =
                    next.create_revision == last.create_revision && next.version.checked_sub(1) == Some(last.version);
                counts_on || is_first(self.mod_revision, next)
            }
            (Some(_), None) => true,
            (None, Some(next)) if before.is_none() && self.mod_revision <= base => is_possible(self.mod_revision, next),
            (None, Some(next)) => is_first(self.mod_revision, next),
            (None, None) => false,
        };
        rises && follows
    }
}

/// Whether this revision can have created a key with this value.
fn is_first(mod_revision: Revision, value: &Value<'_>) -> bool {
    value.create_revision == mod_revision && value.version == 1
}

fn is_possible(mod_revision: Revision, value: &Value<'_>) -> bool {
    model::is_possible(value.create_revision, mod_revision, value.version)
}
