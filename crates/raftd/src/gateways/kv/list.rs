//! `?list`: a page of the keys with a prefix, at one revision, as far as the user may read them.
//!
//! With a separator, the keys below each next one form a folder. The index counts them and the listing jumps past them, so a
//! folder with a million keys costs no more than a small one.

use bytes::Bytes;
use hyper::{Response, StatusCode};
use kv_client::internal::Pages;
use kv_client::{Client, Keys};
use kv_store::MAX_ANSWER_BYTES;
use kv_store::protocol::{Direction, ListedItem, Wanted};

use super::call::List;
use super::failure::Failure;
use super::fields::Fields;
use crate::http::response::json;

/// How many keys are read at a time if most of them may be in one folder.
const KEYS_PER_FOLDER_READ: u64 = 64;
/// The most reads for one page. A search that finds little ends there, and says where to continue.
const MAX_READS: usize = 200;

pub(super) async fn respond(client: &Client, wanted: &List) -> Result<Response<Bytes>, Failure> {
    let source = Source::open(client, wanted).await?;
    let mut page = Page { wanted, entries: Vec::new(), size_bytes: 0 };
    let next = page.fill(&source).await?;
    let entries: Vec<Fields> = page.entries.iter().map(|entry| entry.fields(wanted.keys_only)).collect();
    let fields = Fields::default()
        .with("items", entries)
        .with("more", next.is_some())
        .with_bytes("next", next.as_deref())
        .with("revision", wanted.when.revision.unwrap_or(source.state.revision()).0);
    Ok(json(StatusCode::OK, fields))
}

/// The keys with the prefix that the user may read, at one revision.
struct Source {
    readable: Vec<Keys>,
    /// A read that holds the revision.
    state: Pages,
}

impl Source {
    async fn open(client: &Client, wanted: &List) -> Result<Self, Failure> {
        let all = Keys::Prefix(wanted.prefix.clone());
        match Self::of(client, vec![all.clone()], wanted).await {
            Err(denial) if denial.is_forbidden() => {
                let readable = within(&client.readable_keys().await?, all.start(), all.end().as_ref());
                if readable.is_empty() { Err(denial) } else { Self::of(client, readable, wanted).await }
            }
            opened => opened,
        }
    }

    async fn of(client: &Client, readable: Vec<Keys>, List { when, .. }: &List) -> Result<Self, Failure> {
        let first = readable.first().cloned().expect("there are keys to read");
        let mut state = client.pages(first, when.revision, keys_only(0, false), when.consistency);
        state.next().await?;
        Ok(Self { readable, state })
    }

    /// The first keys from `start` on; none only if there are none.
    async fn read(&self, start: &Bytes, wanted: Wanted) -> Result<Vec<ListedItem>, Failure> {
        let mut pages = self.state.again(within(&self.readable, start, None), wanted);
        loop {
            match pages.next().await? {
                Some(page) if page.is_empty() => {}
                page => return Ok(page.unwrap_or_default()),
            }
        }
    }

    async fn count(&self, start: &Bytes, end: Option<&Bytes>) -> Result<u64, Failure> {
        let mut pages = self.state.again(within(&self.readable, start, end), keys_only(0, true));
        while pages.next().await?.is_some() {}
        Ok(pages.count())
    }
}

const fn keys_only(limit: u64, count: bool) -> Wanted {
    Wanted { limit, count, direction: Direction::Ascending, value_part: Wanted::NO_VALUES }
}

/// The parts of `ranges` from `start` up to `end`.
fn within(ranges: &[Keys], start: &Bytes, end: Option<&Bytes>) -> Vec<Keys> {
    let part = |keys: &Keys| {
        let (from, to) = (keys.start().max(start).clone(), keys.end().into_iter().chain(end.cloned()).min());
        to.as_ref().is_none_or(|to| from < to).then(|| Keys::range(from, to))
    };
    ranges.iter().filter_map(part).collect()
}

enum Entry {
    Key(ListedItem),
    Folder { prefix: Bytes, keys: u64 },
}

impl Entry {
    fn fields(&self, keys_only: bool) -> Fields {
        match self {
            Self::Folder { prefix, keys } => Fields::default().with_bytes("prefix", Some(prefix)).with("keys", *keys),
            Self::Key(ListedItem { item, value_bytes }) => Fields::default()
                .with_bytes("key", Some(&item.key))
                .with_bytes("value", (!keys_only).then_some(&item.value))
                .with("value_bytes", *value_bytes)
                .with("mod_revision", item.mod_revision.0),
        }
    }
}

/// A page that is being filled.
struct Page<'a> {
    wanted: &'a List,
    entries: Vec<Entry>,
    size_bytes: usize,
}

impl Page<'_> {
    /// Adds entries until the page is full. Returns where the next one starts.
    async fn fill(&mut self, source: &Source) -> Result<Option<Bytes>, Failure> {
        let List { from, limit, separator, search, .. } = self.wanted;
        let at_a_time = match (separator.is_empty(), search.is_empty()) {
            (true, true) => limit + 1,
            (true, false) => u64::MAX,
            (false, _) => KEYS_PER_FOLDER_READ,
        };
        let value_part = if self.wanted.keys_only { Wanted::NO_VALUES } else { Wanted::WHOLE_VALUES };
        let mut start = from.clone();
        for _ in 0..MAX_READS {
            let read =
                source.read(&start, Wanted { value_part: value_part.clone(), ..keys_only(at_a_time, false) }).await?;
            let Some(after) = read.last().and_then(|last| Keys::Key(last.item.key.clone()).end()) else {
                return Ok(None);
            };
            for listed in read {
                if let Err(next) = self.add(listed) {
                    return Ok(Some(next));
                }
            }
            start = after;
            if let Some(Entry::Folder { prefix, keys }) = self.entries.last_mut() {
                let end = Keys::Prefix(prefix.clone()).end();
                *keys += source.count(&start, end.as_ref()).await?;
                let Some(end) = end else { return Ok(None) };
                start = end;
            }
        }
        Ok(Some(start))
    }

    /// Adds a key, or counts it in its folder. Returns the key if there is no room for it.
    fn add(&mut self, listed: ListedItem) -> Result<(), Bytes> {
        let List { prefix, limit, separator, search, .. } = self.wanted;
        let key = listed.item.key.clone();
        let name = key.get(prefix.len()..).unwrap_or_default();
        if !search.is_empty() && !name.windows(search.len()).any(|part| part.eq_ignore_ascii_case(search)) {
            return Ok(());
        }
        if let Some(Entry::Folder { prefix, keys }) = self.entries.last_mut()
            && key.starts_with(prefix)
        {
            *keys += 1;
            return Ok(());
        }
        let place = (!separator.is_empty()).then(|| name.windows(separator.len()).position(|part| part == separator));
        let folder = place.flatten().map(|place| key.slice(..prefix.len() + place + separator.len()));
        self.size_bytes += folder.as_ref().map_or(key.len() + listed.item.value.len(), Bytes::len);
        if self.entries.len() as u64 == *limit || (self.size_bytes > MAX_ANSWER_BYTES && !self.entries.is_empty()) {
            return Err(key);
        }
        self.entries.push(folder.map_or(Entry::Key(listed), |prefix| Entry::Folder { prefix, keys: 1 }));
        Ok(())
    }
}
