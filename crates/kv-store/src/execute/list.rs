//! The pages of listings.

use bytes::Bytes;

use super::page::{Budget, Found, Visit, stored};
use super::rules::check_revision;
use crate::model::{At, Direction, Keys, Listed, ListedItem, Listing, Refusal, Revision, Span, Wanted};
use crate::store::{Count, Store};

/// A page for each listing, until the budget ends.
pub(super) fn list(store: &Store, listings: &[Listing], budget: &mut Budget) -> Result<Vec<Listed>, Refusal> {
    let mut pages = Vec::new();
    for Listing { spans, wanted } in listings {
        let mut page = Page { store, wanted, budget, listed: Listed::default() };
        for span in spans {
            if !page.add(span)? {
                break;
            }
            page.listed.spans += 1;
        }
        let has_ended = page.listed.spans == spans.len() || page.listed.beyond.is_some();
        pages.push(page.listed);
        if !has_ended {
            break;
        }
    }
    Ok(pages)
}

/// A page that is being filled.
struct Page<'a> {
    store: &'a Store,
    wanted: &'a Wanted,
    budget: &'a mut Budget,
    listed: Listed,
}

impl Page<'_> {
    /// Adds the keys of a span. Returns whether it has come to the span's end.
    fn add(&mut self, span: &Span) -> Result<bool, Refusal> {
        let (keys, revision) = match span {
            Span::Stored(keys, at) => (keys, revision(self.store, *at)?),
            Span::Known(_) if self.only_counts() => {
                self.listed.counted += 1;
                return Ok(true);
            }
            Span::Known(known) => return Ok(self.take((&known.key, Some(Found::Written(known)), 1))),
        };
        if !self.budget.visit(0) {
            return Ok(false);
        }
        let (store, direction) = (self.store, self.wanted.direction);
        for visit @ (key, _, _) in store.visit(keys, revision, direction).map(stored) {
            let only_counts = self.only_counts();
            if only_counts || !self.take(visit) {
                let rest = rest_from(keys, key, direction);
                self.listed.rest = if only_counts { self.count(rest, revision) } else { Some(rest) };
                return Ok(self.listed.rest.is_none());
            }
        }
        Ok(true)
    }

    fn is_full(&self) -> bool {
        self.listed.items.len() as u64 == self.wanted.limit
    }

    fn only_counts(&self) -> bool {
        self.is_full() && self.wanted.count
    }

    /// Adds a key if it exists. Returns whether the page goes on.
    fn take(&mut self, (key, found, cost): Visit<'_>) -> bool {
        if !self.budget.visit(cost) {
            return false;
        }
        let Some(found) = found else { return true };
        if self.is_full() {
            self.listed.beyond = self.budget.take(0, key.len()).then(|| Bytes::copy_from_slice(key));
            return false;
        }
        let (value_bytes, wanted) = (found.value().len(), &self.wanted.value_part);
        let end = value_bytes.min(wanted.end as usize);
        let part = end.min(wanted.start as usize)..end;
        let has_room = self.budget.take(1, key.len() + part.len());
        if has_room {
            let mut item = found.key_value(key, part.is_empty());
            if !part.is_empty() && part.len() < value_bytes {
                item.value = item.value.slice(part);
            }
            self.listed.items.push(ListedItem { item, value_bytes: u32::try_from(value_bytes).unwrap_or(u32::MAX) });
        }
        has_room
    }

    /// Counts `keys`, and returns those that the budget has left uncounted.
    fn count(&mut self, keys: Keys, revision: Revision) -> Option<Keys> {
        let Count { keys: counted, next, visited } = self.store.count_at(&keys, revision, self.budget.visits_left());
        self.budget.visit(visited);
        self.listed.counted += counted;
        next.map(|next| keys.resumed_at(Bytes::copy_from_slice(next)))
    }
}

fn revision(store: &Store, at: At) -> Result<Revision, Refusal> {
    match at {
        At::Now => Ok(store.revision()),
        // The first operation compacts it whatever is pinned, but it is always empty.
        At::Pinned(Revision(0)) => Ok(Revision(0)),
        At::Pinned(revision) if (store.oldest_retained()..=store.revision()).contains(&revision) => Ok(revision),
        At::Named(revision) | At::Pinned(revision) => check_revision(store, revision).map(|()| revision),
    }
}

/// Those of `keys` that a listing has not visited when it comes to `key`.
fn rest_from(keys: &Keys, key: &[u8], direction: Direction) -> Keys {
    let key = Bytes::copy_from_slice(key);
    match (keys, direction) {
        (Keys::Key(_), _) | (_, Direction::Ascending) => keys.resumed_at(key),
        (Keys::Prefix(_) | Keys::Range { .. }, Direction::Descending) => {
            Keys::Range { from: keys.start().clone(), to: Keys::Key(key).end() }
        }
    }
}
