//! Reading any number of keys, one small page after the other. A stable wire format.
//!
//! Each request says in full what is left to read, so any node can serve the next page. All that a node keeps for a reader is a
//! pin, which stops it from freeing the reader's revision if that is compacted meanwhile.

use std::ops::Range;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::{Get, KeyValue, Keys, LISTED_KEYS, Revision};

/// The most spans in one request: each may take a search, as a key does.
pub const MAX_LISTED_SPANS: usize = LISTED_KEYS;

/// Names the pin of one reader. Its client draws it at random.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PinId(pub u64);

/// The order in which keys are listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Direction {
    /// The lowest first.
    Ascending,
    /// The highest first.
    Descending,
}

/// The state that is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum At {
    /// The present one.
    Now,
    /// That of a revision which must not be compacted.
    Named(Revision),
    /// That of a revision at which the read has begun. It may be compacted, as long as the node still has it.
    Pinned(Revision),
}

/// Neighbouring keys that are read from one source.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Span {
    /// The store has them.
    Stored(Keys, At),
    /// A transaction wrote it and then replaced it, so that no revision has it.
    Known(KeyValue),
}

/// What is left of one read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listing {
    /// Its keys, in the order of the listing. A read within a transaction sees some as they were before, and some as written.
    pub spans: Vec<Span>,
    /// What it returns of them.
    pub wanted: Wanted,
}

/// What a listing returns.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wanted {
    /// The most keys.
    pub limit: u64,
    /// Whether it counts the keys beyond the limit.
    pub count: bool,
    /// Their order.
    pub direction: Direction,
    /// Which bytes of each value: none, all, or a part, so that a reader need not hold a large value at once.
    pub value_part: Range<u32>,
}

/// One page of a listing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listed {
    /// The keys.
    pub items: Vec<ListedItem>,
    /// How many keys after them were only counted.
    pub counted: u64,
    /// The first key beyond the limit, if they are not counted. The listing has ended there.
    pub beyond: Option<Bytes>,
    /// How many spans are complete.
    pub spans: usize,
    /// What is left of the next one, if it was begun.
    pub rest: Option<Keys>,
}

/// A key with the wanted part of its value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedItem {
    /// The key.
    pub item: KeyValue,
    /// The size of the whole value.
    pub value_bytes: u32,
}

impl Wanted {
    /// The part of a value that is all of it.
    pub const WHOLE_VALUES: Range<u32> = 0..u32::MAX;
    /// The part that is none of it.
    pub const NO_VALUES: Range<u32> = 0..0;

    /// What `get` returns.
    pub const fn of(get: &Get) -> Self {
        let value_part = if get.keys_only { Self::NO_VALUES } else { Self::WHOLE_VALUES };
        Self { limit: get.limit, count: get.count, direction: Direction::Ascending, value_part }
    }
}

impl At {
    pub(crate) const fn revision(self) -> Option<Revision> {
        match self {
            Self::Now => None,
            Self::Named(revision) | Self::Pinned(revision) => Some(revision),
        }
    }

    /// The same state, for the pages after a first one that was read when the store was at `current`.
    #[must_use]
    pub fn pinned(self, current: Revision) -> Self {
        Self::Pinned(self.revision().unwrap_or(current))
    }
}

impl Span {
    /// About how much it adds to a request.
    pub fn size_bytes(&self) -> usize {
        match self {
            Self::Stored(Keys::Range { from, to }, _) => from.len() + to.as_ref().map_or(0, Bytes::len),
            Self::Stored(Keys::Key(key) | Keys::Prefix(key), _) => key.len(),
            Self::Known(known) => known.key.len() + known.value.len(),
        }
    }

    /// Makes it [`At::pinned`].
    pub fn pin_at(&mut self, current: Revision) {
        if let Self::Stored(_, at) = self {
            *at = at.pinned(current);
        }
    }
}

impl Listing {
    /// The keys that it reads from the store.
    pub(crate) fn keys(&self) -> impl Iterator<Item = &Keys> {
        self.stored().map(|(keys, _)| keys)
    }

    /// The states that it reads.
    pub(crate) fn moments(&self) -> impl Iterator<Item = At> {
        self.stored().map(|(_, at)| at)
    }

    fn stored(&self) -> impl Iterator<Item = (&Keys, At)> {
        self.spans.iter().filter_map(|span| if let Span::Stored(keys, at) = span { Some((keys, *at)) } else { None })
    }
}

impl Listed {
    /// Reads the payload of a response: the pages of the first listings, at least one if there are any.
    pub fn from_payload(payload: &[u8]) -> Option<Vec<Self>> {
        postcard::from_bytes(payload).ok()
    }

    /// Whether a value goes on beyond the wanted part, which is not empty.
    pub fn lacks_value_ends(&self, wanted: &Wanted) -> bool {
        !wanted.value_part.is_empty() && self.items.iter().any(|listed| listed.value_bytes > wanted.value_part.end)
    }

    /// Whether the reader has all of `listing` now.
    pub(crate) fn completes(&self, listing: &Listing) -> bool {
        !self.lacks_value_ends(&listing.wanted) && (self.beyond.is_some() || self.spans == listing.spans.len())
    }
}

impl ListedItem {
    /// Whether it has all of its value.
    pub const fn is_whole(&self) -> bool {
        self.item.value.len() == self.value_bytes as usize
    }

    /// A key with all of its value.
    pub fn whole(item: KeyValue) -> Self {
        Self { value_bytes: u32::try_from(item.value.len()).unwrap_or(u32::MAX), item }
    }
}
