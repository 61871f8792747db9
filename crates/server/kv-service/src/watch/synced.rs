//! The synced watches, found by the keys that they match.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use kv_store::Keys;

use super::events::Filter;
use crate::request::RequestId;

/// Watches by their filter, in order. Most keys have one filter, for which a map would take a kilobyte.
type Groups = Vec<(Filter, BTreeSet<RequestId>)>;

/// Synced watches.
#[derive(Debug, Default)]
pub(super) struct SyncedWatches {
    /// Those of one key.
    by_key: BTreeMap<Bytes, Groups>,
    /// The others, by a prefix of all their keys.
    by_prefix: BTreeMap<Bytes, Groups>,
    /// How many of these prefixes have each length.
    prefix_lengths: BTreeMap<usize, usize>,
}

impl SyncedWatches {
    pub(super) fn is_empty(&self) -> bool {
        self.by_key.is_empty() && self.by_prefix.is_empty() && self.prefix_lengths.is_empty()
    }

    pub(super) fn all(&self) -> Vec<RequestId> {
        self.by_key.values().chain(self.by_prefix.values()).flatten().flat_map(|(_, group)| group).copied().collect()
    }

    pub(super) fn with_filter(&self, filter: &Filter) -> Vec<RequestId> {
        let groups = match common_prefix(&filter.keys) {
            Some(prefix) => self.by_prefix.get(&prefix),
            None => self.by_key.get(filter.keys.start()),
        };
        let group = groups.and_then(|groups| groups.get(find(groups, filter).ok()?));
        group.into_iter().flat_map(|(_, group)| group).copied().collect()
    }

    pub(super) fn insert(&mut self, filter: &Filter, id: RequestId) {
        let groups = match common_prefix(&filter.keys) {
            Some(prefix) => self.by_prefix.entry(prefix).or_insert_with_key(|prefix| {
                *self.prefix_lengths.entry(prefix.len()).or_default() += 1;
                Groups::with_capacity(1)
            }),
            None => self.by_key.entry(filter.keys.start().clone()).or_insert_with(|| Groups::with_capacity(1)),
        };
        match find(groups, filter) {
            Ok(place) => groups.get_mut(place).into_iter().for_each(|(_, group)| _ = group.insert(id)),
            Err(place) => groups.insert(place, (filter.clone(), [id].into())),
        }
    }

    pub(super) fn remove(&mut self, filter: &Filter, id: RequestId) {
        let Some(prefix) = common_prefix(&filter.keys) else {
            remove_from(&mut self.by_key, filter.keys.start(), filter, id);
            return;
        };
        if remove_from(&mut self.by_prefix, &prefix, filter, id)
            && let Some(count) = self.prefix_lengths.get_mut(&prefix.len())
        {
            *count -= 1;
            if *count == 0 {
                self.prefix_lengths.remove(&prefix.len());
            }
        }
    }

    /// The filters of synced watches that match a key.
    pub(super) fn matching<'a>(&'a self, key: &'a [u8]) -> impl Iterator<Item = &'a Filter> {
        let prefixes = self.prefix_lengths.range(..=key.len()).filter_map(|(length, _)| key.get(..*length));
        let groups = self.by_key.get(key).into_iter().chain(prefixes.filter_map(|prefix| self.by_prefix.get(prefix)));
        groups.flatten().map(|(filter, _)| filter).filter(|filter| filter.keys.contains(key))
    }
}

fn find(groups: &Groups, filter: &Filter) -> Result<usize, usize> {
    groups.binary_search_by_key(&filter, |(filter, _)| filter)
}

/// Returns whether it was the last watch at `place`.
fn remove_from(index: &mut BTreeMap<Bytes, Groups>, place: &Bytes, filter: &Filter, id: RequestId) -> bool {
    let Some(groups) = index.get_mut(place) else { return false };
    if let Ok(found) = find(groups, filter)
        && groups.get_mut(found).is_some_and(|(_, group)| group.remove(&id) && group.is_empty())
    {
        groups.remove(found);
    }
    groups.is_empty() && index.remove(place).is_some()
}

/// A prefix of all of `keys`; `None` for one key.
fn common_prefix(keys: &Keys) -> Option<Bytes> {
    if let Keys::Range { from, to } = keys {
        let length = from.iter().zip(to.iter().flatten()).take_while(|(one, other)| one == other).count();
        return Some(from.slice(..length));
    }
    matches!(keys, Keys::Prefix(_)).then(|| keys.start().clone())
}
