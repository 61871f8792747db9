//! Watching a key, a prefix or a range.

use bytes::Bytes;
use kv_store::ops::KeyChange;
use kv_store::{Keys, Revision};

use super::resume::{Delivery, ResumingWatch};
use super::transport::General;
use crate::client::Client;
use crate::error::Error;
#[cfg(doc)]
use crate::error::ErrorKind;

/// What [`Client::watch_keys`] watches.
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

/// What a [`KeysWatch`] delivers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeysNotice {
    /// A key was set or deleted.
    Change(Box<KeyChange>),
    /// Every change up to this revision has been delivered. A watch receives this while its keys do not change.
    Progress(Revision),
}

/// A running watch. Dropping it cancels it.
#[derive(Debug)]
pub struct KeysWatch(ResumingWatch<General>);

/// # Watches
impl Client {
    /// Watches a key, a prefix or a range. The watch delivers every change once and in order, and resumes at another node if
    /// its node fails. Servers of release 0.1.0 support only [`Client::watch`].
    ///
    /// # Errors
    /// [`ErrorKind::Compacted`] if the history no longer contains the first revision. If no node starts the watch within the
    /// client's timeout, the error is that of the last attempt.
    pub async fn watch_keys(&self, request: KeysWatchRequest) -> Result<KeysWatch, Error> {
        let KeysWatchRequest { keys, from, previous } = request;
        ResumingWatch::start(self, General { keys, previous }, from).await.map(KeysWatch)
    }
}

impl KeysWatch {
    /// Returns the store's revision when the watch started.
    pub const fn began_at(&self) -> Revision {
        self.0.began_at()
    }

    /// Returns the revision at which a new watch continues this one without a gap ([`KeysWatchRequest::starting_at`]). If a
    /// revision was delivered only in part, the new watch delivers all of it again.
    pub const fn resume(&self) -> Revision {
        self.0.next_revision()
    }

    /// Waits for the next notice. This is cancel safe: dropping the future loses no change.
    ///
    /// # Errors
    /// [`ErrorKind::Compacted`] if the reader has fallen behind the retained history. If no node resumes the watch within the
    /// client's timeout, the error is that of the last attempt. [`Self::resume`] returns where a new watch can continue.
    pub async fn next(&mut self) -> Result<KeysNotice, Error> {
        Ok(match self.0.next().await? {
            Delivery::Event(change) => KeysNotice::Change(Box::new(change)),
            Delivery::Progress(revision) => KeysNotice::Progress(revision),
        })
    }
}
