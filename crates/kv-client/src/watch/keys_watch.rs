//! Watching a key, a prefix or a range.

use kv_store::Revision;

use super::request::{KeysNotice, KeysWatchRequest};
use super::resume::ResumingWatch;
use crate::client::Client;
use crate::error::Error;
#[cfg(doc)]
use crate::error::ErrorKind;

/// A running watch. Dropping it cancels it.
#[derive(Debug)]
pub struct KeysWatch(ResumingWatch);

/// # Watches
impl Client {
    /// Watches a key, a prefix or a range. The watch delivers every change once and in order, and resumes at another node if
    /// its node fails.
    ///
    /// # Errors
    /// [`ErrorKind::Compacted`] if the history no longer contains the first revision. If no node starts the watch within the
    /// client's timeout, the error is that of the last attempt.
    pub async fn watch_keys(&self, request: KeysWatchRequest) -> Result<KeysWatch, Error> {
        ResumingWatch::start(self, request).await.map(KeysWatch)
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
        self.0.next().await
    }
}
