//! Reading many keys page by page, and compacting the history that such reads depend on.

#![expect(clippy::wildcard_enum_match_arm, reason = "any other response is unexpected, in later versions too")]

use bytes::Bytes;
use kv_store::api::Consistency;
use kv_store::ops::{Get, KeyValue, Page as OpPage, Write};
use kv_store::protocol::Wanted;
use kv_store::{Effect, Found, Item, Outcome, Query, ReadOptions, Revision};

use super::Detailed;
use super::pages::Pages;
#[cfg(doc)]
use crate::Details;
use crate::call::request::When;
use crate::client::{Client, unexpected};
use crate::error::{Error, ErrorKind};

/// What [`Client::scan`] lists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScanRequest {
    /// The prefix of the keys; empty for all.
    pub prefix: Bytes,
    /// The first key, inclusive; the `next` of the page before.
    pub from: Option<Bytes>,
    /// The most keys in the page. The servers also end a page after 10,000 keys or 1 MiB.
    pub limit: u32,
    /// Omit the values.
    pub keys_only: bool,
    /// The consistency of the read. Ignored with a revision.
    pub consistency: Consistency,
    /// The revision to read at: that of the first page, if all pages are to show one state. `None`: the present state.
    pub revision: Option<Revision>,
}

/// ```
/// use kv_client::{Consistency, ScanRequest};
///
/// let names = ScanRequest::new("user/").limit(100).keys_only().consistency(Consistency::Local);
/// assert_eq!((names.limit, names.keys_only), (100, true));
/// ```
impl ScanRequest {
    /// Lists the keys that start with `prefix` and their values with a linearizable read, as many as fit in one page.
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

    /// Starts at `key`, which is usually the [`Page::next`] of the previous page.
    #[must_use]
    pub fn starting_at(self, key: impl Into<Bytes>) -> Self {
        Self { from: Some(key.into()), ..self }
    }

    /// Returns at most `limit` keys.
    #[must_use]
    pub const fn limit(mut self, limit: u32) -> Self {
        self.limit = limit;
        self
    }

    /// Omits the values.
    #[must_use]
    pub const fn keys_only(mut self) -> Self {
        self.keys_only = true;
        self
    }

    /// Reads with another consistency.
    #[must_use]
    pub const fn consistency(mut self, consistency: Consistency) -> Self {
        self.consistency = consistency;
        self
    }

    /// Reads at `revision`. Pass the revision of the first page, so that all pages show the same state.
    #[must_use]
    pub const fn at(mut self, revision: Revision) -> Self {
        self.revision = Some(revision);
        self
    }
}

/// A page of [`Client::scan`]. The page that an operation returns is an [`OpPage`], whose items also name their leases.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Page {
    /// The keys, in order.
    pub items: Vec<Item>,
    /// The first key of the next page, if there is one. At a revision a page may end early, even without a key.
    pub next: Option<Bytes>,
    /// The store's revision at the read, or the requested one. Pages are separate reads: without
    /// [`ScanRequest::revision`] the next one may have another revision.
    pub revision: Revision,
}

/// A read of many keys at one revision, page by page.
#[derive(Debug)]
pub struct Range {
    pages: Pages,
    revision: Revision,
    count: u64,
}

/// # Many keys
impl Client {
    /// Lists one page of the keys with a prefix. The next page starts at [`Page::next`]. [`Client::range`] reads any range, and
    /// fetches the further pages itself.
    pub async fn scan(&self, request: ScanRequest) -> Result<Page, Error> {
        let ScanRequest { prefix, from, limit, keys_only, consistency, revision } = request;
        let when = revision.map_or(When::Now(consistency), When::At);
        let answer = self.read(Query::Scan { prefix, from, limit, keys_only }, when).await?;
        match answer.found {
            Found::Items { items, next } => Ok(Page { items, next, revision: answer.revision }),
            other => Err(unexpected(&other)),
        }
    }

    /// Lists one page of the current keys, with their expiries in [`Details::expiries`] in the same order.
    /// [`ScanRequest::revision`] is ignored.
    pub async fn scan_with_expiries(&self, request: ScanRequest) -> Result<Detailed<Page>, Error> {
        let ScanRequest { prefix, from, limit, keys_only, consistency, revision: _ } = request;
        let query = Query::Scan { prefix, from, limit, keys_only };
        let (answer, details) = self.read_with(query, When::Now(consistency), ReadOptions::with_details()).await?;
        match answer.found {
            Found::Items { items, next } => {
                Ok(Detailed { found: Page { items, next, revision: answer.revision }, details })
            }
            other => Err(unexpected(&other)),
        }
    }

    /// Starts to read a range of keys, at the revision `at` or else in the current state. All pages show the same revision,
    /// which the node keeps for this read even if it is compacted meanwhile.
    pub async fn range(&self, get: Get, at: Option<Revision>, consistency: Consistency) -> Result<Range, Error> {
        let mut pages = self.pages(get.keys.clone(), at, Wanted::of(&get), consistency).reading_ahead();
        Pages::begin(std::slice::from_mut(&mut pages)).await?;
        Ok(Range { revision: pages.revision(), pages, count: 0 })
    }

    /// Continues a read whose `first` page was the result of [`Client::query`] and shows the revision `at`.
    pub fn resume_range(&self, get: Get, first: OpPage, at: Revision) -> Range {
        let mut pages = self.pages(get.keys.clone(), Some(at), Wanted::of(&get), Consistency::Lease).reading_ahead();
        pages.receive_page(first, at);
        Range { pages, revision: at, count: 0 }
    }

    /// Writes keys and leases of another store with their metadata. Returns the store's revision. For `raftctl import`.
    pub async fn import(&self, import: kv_store::protocol::Import) -> Result<Revision, Error> {
        Ok(self.write_op(Write::Import(Box::new(import))).await?.revision)
    }

    /// Compacts the history before `revision`. Returns the store's revision. Needs the role `root`.
    pub async fn compact(&self, revision: Revision) -> Result<Revision, Error> {
        let mut reached = None;
        loop {
            match (self.write_op(Write::Compact(revision)).await, reached) {
                (Ok(Outcome { revision, effect: Effect::Deleted { more: true, .. } }), _) => reached = Some(revision),
                (Ok(outcome), _) => return Ok(outcome.revision),
                // Another compaction has overtaken this one.
                (Err(error), Some(reached)) if error.kind() == ErrorKind::Compacted => return Ok(reached),
                (Err(error), _) => return Err(error.in_doubt_if(reached.is_some())),
            }
        }
    }
}

impl Range {
    /// The store's revision when the read began.
    pub const fn revision(&self) -> Revision {
        self.revision
    }

    /// How many keys were returned or counted so far.
    pub const fn count(&self) -> u64 {
        self.count
    }

    /// Returns the keys of the next page, which may be empty, or `None` once the range or the limit is exhausted.
    ///
    /// # Errors
    /// As any read. A node keeps a compacted revision for up to ten minutes, within a limit of memory. Beyond that a read fails
    /// with [`ErrorKind::Compacted`] if it named its revision, and with [`ErrorKind::Unavailable`] if not.
    pub async fn next(&mut self) -> Result<Option<Vec<KeyValue>>, Error> {
        let page = self.pages.next().await?;
        self.count = self.pages.count();
        Ok(page.map(|page| page.into_iter().map(|listed| listed.item).collect()))
    }
}
