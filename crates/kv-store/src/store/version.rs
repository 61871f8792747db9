//! One version of a key: a value with its metadata, or a tombstone.

use std::sync::Arc;

use crate::model::{LeaseId, Revision};

/// A value and its metadata, without the revision that wrote it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Value {
    pub(crate) bytes: Arc<[u8]>,
    pub(crate) create_revision: Revision,
    pub(crate) version: u64,
    pub(crate) lease: Option<LeaseId>,
}

/// What a revision made of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Version {
    pub(crate) mod_revision: Revision,
    /// `None`: a tombstone, the key was deleted.
    pub(crate) became: Option<Value>,
}

impl Version {
    /// Whether a valid snapshot with a history since `base` can have this version after `before`. A chain begins with a first
    /// value, or with the value that the key had at the base; each further one continues it or begins again, and a tombstone
    /// follows a value.
    pub(crate) fn can_follow(&self, before: Option<&Self>, base: Revision) -> bool {
        let rises = before.map_or(Revision(0), |before| before.mod_revision.max(base)) < self.mod_revision;
        let follows = match (before.and_then(|before| before.became.as_ref()), &self.became) {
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

/// A reference to a version of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct VersionRef<'a> {
    pub(crate) mod_revision: Revision,
    pub(crate) became: Option<&'a Value>,
}

impl<'a> VersionRef<'a> {
    pub(crate) fn present(self) -> Option<Present<'a>> {
        Some(Present { mod_revision: self.mod_revision, value: self.became? })
    }
}

/// The value of a key, now or at a past revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Present<'a> {
    pub(crate) mod_revision: Revision,
    pub(crate) value: &'a Value,
}

/// Whether this revision can have created a key with this value.
fn is_first(mod_revision: Revision, value: &Value) -> bool {
    value.create_revision == mod_revision && value.version == 1
}

/// Whether this revision can have written a value, whatever was before it: each version takes a revision.
fn is_possible(mod_revision: Revision, value: &Value) -> bool {
    let Some(since_creation) = mod_revision.0.checked_sub(value.create_revision.0) else { return false };
    let later_versions = value.version.wrapping_sub(1);
    value.create_revision > Revision(0)
        && later_versions <= since_creation
        && (later_versions == 0) == (since_creation == 0)
}
