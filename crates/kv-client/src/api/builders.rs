//! Short ways to write a request.

use std::time::Duration;

use bytes::Bytes;
use kv_store::api::{Consistency, WatchTarget};
use kv_store::{LeaseChoice, LeaseId, Revision};

use crate::api::kv::{ScanRequest, SetOptions};
use crate::watch::resume::WatchRequest;

/// ```
/// use kv_client::{Consistency, ScanRequest};
///
/// let names = ScanRequest::new("user/").limit(100).keys_only().consistency(Consistency::Local);
/// assert_eq!((names.limit, names.keys_only), (100, true));
/// ```
impl ScanRequest {
    /// The keys with a prefix and their values, by a linearizable read; as many as the servers return at once.
    #[must_use]
    pub fn new(prefix: impl Into<Bytes>) -> Self {
        Self {
            prefix: prefix.into(),
            from: None,
            limit: u32::MAX,
            keys_only: false,
            consistency: Consistency::Linearizable,
            revision: None,
        }
    }

    /// The same, beginning at `key`: the [`Page::next`](crate::Page::next) of the page before.
    #[must_use]
    pub fn starting_at(self, key: impl Into<Bytes>) -> Self {
        Self { from: Some(key.into()), ..self }
    }

    /// The same with at most `limit` keys.
    #[must_use]
    pub const fn limit(mut self, limit: u32) -> Self {
        self.limit = limit;
        self
    }

    /// The same without the values.
    #[must_use]
    pub const fn keys_only(mut self) -> Self {
        self.keys_only = true;
        self
    }

    /// The same with another consistency.
    #[must_use]
    pub const fn consistency(mut self, consistency: Consistency) -> Self {
        self.consistency = consistency;
        self
    }

    /// The same at `revision`: with that of the first page, all pages show one state.
    #[must_use]
    pub const fn at(mut self, revision: Revision) -> Self {
        self.revision = Some(revision);
        self
    }
}

/// ```
/// use kv_client::{Revision, WatchRequest};
///
/// let changes = WatchRequest::prefix("config/").starting_at(Revision(7)).with_previous();
/// assert_eq!(changes.from, Some(Revision(7)));
/// ```
impl WatchRequest {
    /// The changes of `key` from now on.
    #[must_use]
    pub fn key(key: impl Into<Bytes>) -> Self {
        Self { target: WatchTarget::Key(key.into()), from: None, previous: false }
    }

    /// The changes of all keys with a prefix, from now on.
    #[must_use]
    pub fn prefix(prefix: impl Into<Bytes>) -> Self {
        Self { target: WatchTarget::Prefix(prefix.into()), from: None, previous: false }
    }

    /// The same, beginning with the changes of `revision`.
    #[must_use]
    pub fn starting_at(self, revision: Revision) -> Self {
        Self { from: Some(revision), ..self }
    }

    /// The same with the value before each change.
    #[must_use]
    pub fn with_previous(self) -> Self {
        Self { previous: true, ..self }
    }
}

impl SetOptions {
    /// The key expires after `ttl`, counted in milliseconds.
    #[must_use]
    pub fn expiring_after(ttl: Duration) -> Self {
        let ttl_ms = u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX);
        Self { lease: Some(LeaseChoice::Own { ttl_ms }), ..Self::default() }
    }

    /// The key is attached to a lease ([`Client::grant_lease`](crate::Client::grant_lease)).
    #[must_use]
    pub fn on_lease(id: LeaseId) -> Self {
        Self { lease: Some(LeaseChoice::Granted(id)), ..Self::default() }
    }

    /// The same, but only if the key does not exist.
    #[must_use]
    pub fn only_if_absent(self) -> Self {
        Self { if_absent: true, ..self }
    }
}
