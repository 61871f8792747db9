//! Reads the databases for the data browser, from a copy of the map that any node can make. It needs no epoch and changes nothing.
//!
//! The work and the result of each call are bounded, whatever the number and the size of the keys.
//!
//! | file | content |
//! |---|---|
//! | `readable` | which keys the user may read, as ranks in the map |
//! | `listing` | the pages of a folder and of a search |
//! | `contents` | the pages of one key |
//! | `excerpt` | the start of bytes that may be too long to show |

mod contents;
mod excerpt;
mod listing;
mod readable;

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use redis_state::Draft;

pub use self::contents::{Cell, Contents, Part};
pub use self::excerpt::Excerpt;
pub use self::listing::{Batch, Cursor, Item, Listing, MAX_ITEMS, MAX_NAME_BYTES};
pub use self::readable::Grant;
use self::readable::Readable;
use crate::db::{DATABASES, Db, Kind};
use crate::environment::Clock;
use crate::time_limit::TimeLimit;
use crate::types::sorted_set::SortedSet;
use crate::types::stream::Stream;

/// The size of a collection is estimated from so many elements.
const SIZE_SAMPLES: usize = 16;

/// The databases at one moment, as one user sees them.
#[derive(Debug)]
pub struct Inspector {
    db: Db,
    grants: Vec<Grant>,
}

/// One of the databases of an [`Inspector`].
#[derive(Debug)]
pub struct Database<'a> {
    db: &'a mut Db,
    readable: Readable,
}

/// What a key is, without its contents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Summary {
    /// As `TYPE` reports it.
    pub kind: &'static str,
    /// The number of a string's bytes, or of a collection's elements.
    pub length: usize,
    /// Its memory, estimated as by `MEMORY USAGE`.
    pub size_bytes: usize,
    /// The time until it expires.
    pub ttl_ms: Option<i64>,
}

impl Inspector {
    /// `grants` are in order and do not overlap. `now` is the time since 1970.
    #[must_use]
    pub fn new(draft: Draft, grants: Vec<Grant>, now: Duration) -> Self {
        let mut db = Db::new(draft, TimeLimit::new(Rc::new(StoppedClock(now))), 0);
        db.now_ms = i64::try_from(now.as_millis()).unwrap_or(i64::MAX);
        // With this, a lookup deletes no expired fields from the copy. That could delete their hash, and move the ranks.
        db.is_disk_full = true;
        Self { db, grants }
    }

    /// Selects a database.
    ///
    /// # Panics
    /// Unless `number` is that of a database.
    pub fn database(&mut self, number: u8) -> Database<'_> {
        assert!(number < DATABASES, "database {number} does not exist");
        self.db.database = number;
        Database { readable: Readable::of(&self.db, &self.grants), db: &mut self.db }
    }
}

impl Database<'_> {
    /// The number of keys that the user may read. Like `DBSIZE`, it includes expired keys until the leader has deleted them.
    #[must_use]
    pub fn key_count(&self) -> usize {
        self.readable.count(0..usize::MAX)
    }

    /// Describes a key; `None` if it does not exist, or if the user may not read it.
    pub fn summary(&mut self, key: &Bytes) -> Option<Summary> {
        let kind = self.kind_of(key)?;
        let db = &mut *self.db;
        let head = db.head(key).ok()??;
        let length = match kind {
            Kind::String => db.string(key).ok()??.len(),
            Kind::List | Kind::Hash | Kind::Set => {
                let collection = db.collection(key, kind).ok()?;
                db.len(&collection)
            }
            Kind::SortedSet => SortedSet::find(db, key).ok()?.len(db),
            Kind::Stream => Stream::find(db, key).ok()?.len(db),
        };
        Some(Summary {
            kind: kind.name(),
            length,
            size_bytes: db.size_bytes(key, head, SIZE_SAMPLES),
            ttl_ms: head.deadline_ms.map(|deadline_ms| deadline_ms - db.now_ms),
        })
    }

    /// Every read of a key starts here. The other lookups of [`Db`] cannot fail for a key of the type that this returns.
    fn kind_of(&self, key: &[u8]) -> Option<Kind> {
        let rank = self.db.keys_with(key).start;
        let may_read = self.readable.count(rank..rank + 1) == 1;
        self.db.kind_of(key).filter(|_| may_read)
    }
}

/// The inspector bounds its work by counting, so it needs no time limit.
#[derive(Debug)]
struct StoppedClock(Duration);

impl Clock for StoppedClock {
    fn wall(&self) -> Duration {
        self.0
    }

    fn monotonic(&self) -> Duration {
        self.0
    }
}
