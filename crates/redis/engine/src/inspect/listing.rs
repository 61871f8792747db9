//! The pages of a folder and of a search. A folder is a range of ranks, so one with a million keys costs no more than a small one.

use std::ops::Range;

use bytes::Bytes;
use memchr::memmem::Finder;

use super::{Database, Excerpt, Summary};

/// The most items of a page.
pub const MAX_ITEMS: usize = 100;
/// So much of a name is listed, searched and divided into folders. Two such names fit into a URL that proxies accept.
pub const MAX_NAME_BYTES: usize = 1 << 10;

const SEPARATOR: u8 = b':';
/// A page ends after it has looked at so many keys, or at so many bytes of names. Either takes a few milliseconds.
const MAX_VISITED_KEYS: usize = 50_000;
const MAX_VISITED_BYTES: usize = 4 << 20;
/// Deleting a batch of this size delays other clients by a few milliseconds.
const MAX_BATCH_KEYS: usize = 1_000;
const MAX_BATCH_BYTES: usize = 256 << 10;

/// Where a page starts. The default is the first page.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cursor {
    /// The first name, of at most [`MAX_NAME_BYTES`].
    pub from: Bytes,
    /// How many keys from there on are passed over. It is zero unless longer names begin alike.
    pub skip: usize,
}

/// A line of a [`Listing`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Item {
    /// A prefix that ends with a colon, and the number of its keys.
    Folder(Bytes, usize),
    /// A key with its name.
    Key(Excerpt, Summary),
}

/// A page of keys and folders, in the order of their names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listing {
    /// There may be none although the next page has some.
    pub items: Vec<Item>,
    /// The next page, unless this is the last.
    pub next: Option<Cursor>,
}

/// As many keys of a folder as one command should delete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Batch {
    /// Their whole names.
    pub keys: Vec<Bytes>,
    /// Where the next batch starts once these are deleted, unless this is the last.
    pub next: Option<Bytes>,
}

/// What a page has looked at.
#[derive(Default)]
struct Visited {
    keys: usize,
    size_bytes: usize,
}

impl Visited {
    const fn add(&mut self, name: &[u8]) {
        self.keys += 1;
        self.size_bytes += name.len();
    }

    const fn is_at_limit(&self) -> bool {
        self.keys >= MAX_VISITED_KEYS || self.size_bytes >= MAX_VISITED_BYTES
    }
}

impl Database<'_> {
    /// Lists up to `limit` of the keys and folders directly below `prefix`.
    pub fn list(&mut self, prefix: &[u8], cursor: &Cursor, limit: usize) -> Listing {
        let mut left = self.ranks_from(prefix, cursor);
        let mut items = Vec::new();
        let mut visited = Visited::default();
        loop {
            let Some((rank, name)) = self.names(left.clone()).next() else { return Listing { items, next: None } };
            if items.len() >= limit || visited.is_at_limit() {
                return Listing { items, next: Some(self.cursor_at(rank, name)) };
            }
            visited.add(name);
            if let Some(folder) = folder_of(name, prefix) {
                let ranks = self.db.keys_with(folder);
                left.start = ranks.end;
                items.push(Item::Folder(Bytes::copy_from_slice(folder), self.readable.count(ranks)));
            } else {
                left.start = rank + 1;
                items.extend(self.item(&Bytes::copy_from_slice(name)));
            }
        }
    }

    /// Lists up to `limit` of the keys that contain `text`, with ASCII letters in any case.
    pub fn search(&mut self, text: &[u8], cursor: &Cursor, limit: usize) -> Listing {
        let text = text.to_ascii_lowercase();
        let finder = Finder::new(&text);
        let mut lowercase = Vec::new();
        let mut found = Vec::new();
        let mut visited = Visited::default();
        let mut next = None;
        for (rank, name) in self.names(self.ranks_from(&[], cursor)) {
            if found.len() >= limit || visited.is_at_limit() {
                next = Some(self.cursor_at(rank, name));
                break;
            }
            visited.add(name);
            start_of(name).clone_into(&mut lowercase);
            lowercase.make_ascii_lowercase();
            if finder.find(&lowercase).is_some() {
                found.push(Bytes::copy_from_slice(name));
            }
        }
        Listing { items: found.iter().filter_map(|key| self.item(key)).collect(), next }
    }

    /// The first keys with `prefix` from the name `from` on, including those in its folders.
    #[must_use]
    pub fn batch(&self, prefix: &[u8], from: Bytes) -> Batch {
        let mut keys = Vec::new();
        let mut size_bytes = 0;
        for (_, name) in self.names(self.ranks_from(prefix, &Cursor { from, skip: 0 })) {
            if keys.len() >= MAX_BATCH_KEYS || size_bytes >= MAX_BATCH_BYTES {
                return Batch { keys, next: Some(Bytes::copy_from_slice(start_of(name))) };
            }
            size_bytes += name.len();
            keys.push(Bytes::copy_from_slice(name));
        }
        Batch { keys, next: None }
    }

    /// Returns `None` if the key has expired.
    fn item(&mut self, key: &Bytes) -> Option<Item> {
        Some(Item::Key(Excerpt::of(key, MAX_NAME_BYTES), self.summary(key)?))
    }

    /// The readable ones among the keys with these ranks, each after its rank.
    fn names(&self, ranks: Range<usize>) -> impl Iterator<Item = (usize, &[u8])> {
        self.readable.within(ranks).flat_map(|part| part.clone().zip(self.db.stored_keys(part).map(|(name, _)| name)))
    }

    /// The ranks of the keys with `prefix`, from `cursor` on.
    fn ranks_from(&self, prefix: &[u8], cursor: &Cursor) -> Range<usize> {
        let all = self.db.keys_with(prefix);
        let from = self.db.keys_with(&cursor.from).start.max(all.start);
        let start = self.readable.within(from..all.end).flatten().nth(cursor.skip);
        start.unwrap_or(all.end)..all.end
    }

    /// A cursor counts only readable keys, since a rank would reveal how many others there are.
    fn cursor_at(&self, rank: usize, name: &[u8]) -> Cursor {
        let from = Bytes::copy_from_slice(start_of(name));
        let skip = self.readable.count(self.db.keys_with(&from).start..rank);
        Cursor { from, skip }
    }
}

fn start_of(name: &[u8]) -> &[u8] {
    name.get(..MAX_NAME_BYTES).unwrap_or(name)
}

/// The folder directly below `prefix` that has this key, if there is one.
fn folder_of<'a>(name: &'a [u8], prefix: &[u8]) -> Option<&'a [u8]> {
    let rest = start_of(name).get(prefix.len()..)?;
    name.get(..=prefix.len() + memchr::memchr(SEPARATOR, rest)?)
}
