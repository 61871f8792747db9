//! Reads of the state machine.

use bytes::Bytes;

use super::KvStore;
use crate::model::{Read, Refusal, Revision, Stamp};
use crate::plain::{Answer, Item, Query, RevisionError};
use crate::protocol::{AnyRead, ReadResponse};
use crate::{execute, plain};

impl KvStore {
    /// The response to a client's read at cluster time `now`.
    pub fn respond(&self, read: &AnyRead, now: Stamp) -> ReadResponse {
        let now = now.max(self.latest_stamp);
        match read {
            AnyRead::Model(read) => {
                let (results, visited) = execute::read(&self.store, &self.timeline, read, now);
                ReadResponse::of_model(results, self.revision(), visited)
            }
            AnyRead::Plain { query, details: false } => {
                ReadResponse::of_plain(Ok(plain::query(&self.store, query, now)))
            }
            AnyRead::Plain { query, details: true } => {
                let (answer, visited) = plain::query(&self.store, query, now);
                let details = self.details_at(&answer.found, now);
                let listed = details.expiries.len() + details.lease_keys.iter().map(Vec::len).sum::<usize>();
                ReadResponse { payload: details.to_payload(), ..ReadResponse::of_plain(Ok((answer, visited + listed))) }
            }
            AnyRead::PlainAt(query, revision) => ReadResponse::of_plain(self.query_at_counted(query, *revision)),
        }
    }

    /// Serves a read of [`crate::ops`] at cluster time `now`. Returns its results
    /// ([`OpResult::from_payload`](crate::ops::OpResult::from_payload)), and how many keys it visited.
    pub fn read(&self, read: &Read, now: Stamp) -> (Result<Bytes, Refusal>, usize) {
        let (results, visited) = execute::read(&self.store, &self.timeline, read, now.max(self.latest_stamp));
        (results.map(|results| results.payload), visited)
    }

    /// Reads the present state.
    pub fn query(&self, query: &Query) -> Answer {
        self.query_counted(query).0
    }

    /// The same, and how many keys it visited: its time grows with them.
    pub fn query_counted(&self, query: &Query) -> (Answer, usize) {
        plain::query(&self.store, query, self.latest_stamp)
    }

    /// Reads the state at `revision`. The result never changes: pages of one revision show one state.
    ///
    /// A page may have fewer keys than `limit`, even none, and still name the start of the next one
    /// ([`crate::MAX_KEYS_LOOKED_AT`]).
    ///
    /// # Errors
    /// For a future revision, and for a compacted one.
    pub fn query_at(&self, query: &Query, revision: Revision) -> Result<Answer, RevisionError> {
        self.query_at_counted(query, revision).map(|(answer, _)| answer)
    }

    /// The same, and how many versions of keys it visited: its time grows with them.
    ///
    /// # Errors
    /// As [`Self::query_at`].
    pub fn query_at_counted(&self, query: &Query, revision: Revision) -> Result<(Answer, usize), RevisionError> {
        plain::query_at(&self.store, query, revision, self.latest_stamp)
    }

    /// One key at `revision`, or now for a future revision. `None` also if the revision is compacted.
    pub fn get_at(&self, key: &[u8], revision: Revision) -> Option<Item> {
        (revision >= self.store.oldest()).then(|| plain::item_at(&self.store, key, revision).0)?
    }
}
