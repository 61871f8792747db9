//! What a watch asks for, and what it delivers.

use bytes::Bytes;
use kv_store::ops::KeyChange;
use kv_store::{Keys, Revision};

/// What [`Client::watch_keys`](crate::Client::watch_keys) watches.
///
/// ```
/// use kv_client::{KeysWatchRequest, Revision};
///
/// let request = KeysWatchRequest::prefix("config/").starting_at(Revision(7)).with_previous();
/// assert_eq!((request.from, request.previous), (Some(Revision(7)), true));
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeysWatchRequest {
    /// The keys to watch.
    pub keys: Keys,
    /// The first revision to deliver, which may be at most the store's next one. With `None`, the watch starts after every write
    /// that has been acknowledged.
    pub from: Option<Revision>,
    /// Whether each change includes the key's previous value and metadata.
    pub previous: bool,
}

impl KeysWatchRequest {
    /// Watches `key` from now on.
    #[must_use]
    pub fn key(key: impl Into<Bytes>) -> Self {
        Self::of(Keys::Key(key.into()))
    }

    /// Watches the keys that start with `prefix` from now on.
    #[must_use]
    pub fn prefix(prefix: impl Into<Bytes>) -> Self {
        Self::of(Keys::Prefix(prefix.into()))
    }

    /// Watches the keys from `from` up to, but not including, `to` from now on.
    #[must_use]
    pub fn range(from: impl Into<Bytes>, to: impl Into<Bytes>) -> Self {
        Self::of(Keys::range(from.into(), Some(to.into())))
    }

    /// Starts with the changes of `revision`, which the history must still contain.
    #[must_use]
    pub fn starting_at(self, revision: Revision) -> Self {
        Self { from: Some(revision), ..self }
    }

    /// Includes the key's previous value and metadata in each change.
    #[must_use]
    pub fn with_previous(self) -> Self {
        Self { previous: true, ..self }
    }

    const fn of(keys: Keys) -> Self {
        Self { keys, from: None, previous: false }
    }
}

/// What a [`KeysWatch`](crate::KeysWatch) delivers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeysNotice {
    /// A key was set or deleted.
    Change(Box<KeyChange>),
    /// Every change up to this revision has been delivered. A watch receives this while its keys do not change.
    Progress(Revision),
}
