//! Reads of keys. The store lists them in key order, up or down; filters and other orders are applied here, as etcd does it.

use std::cmp::Reverse;
use std::ops::RangeInclusive;

use bytes::Bytes;
use etcd_api::{RangeRequest, RangeResponse, Status, sort_order, sort_target};
use kv_client::{Get, KeyValue};
use kv_store::protocol::{Direction, LISTED_BYTES, ListedItem, Wanted};

use super::{errors, key_value, keys, number};

/// Every revision.
const ANY: RangeInclusive<i64> = i64::MIN..=i64::MAX;

/// Which keys of its range a read returns, and in which order.
#[derive(Clone, Debug)]
pub(crate) struct Selection {
    /// The most keys in the response.
    pub(crate) limit: u64,
    /// The most keys that the store must list for it.
    listed: u64,
    pub(crate) has_values: bool,
    modified: RangeInclusive<i64>,
    created: RangeInclusive<i64>,
    target: i32,
    is_descending: bool,
}

/// The place of a key in a sorted response. Keys that are equal by the target are in key order.
///
/// The target is a number or bytes. Absent bytes are not empty ones, whose comparison would be a call of `memcmp`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    Up(u64, Option<Bytes>, Bytes),
    Down(Reverse<(u64, Option<Bytes>)>, Bytes),
}

impl Selection {
    /// All keys with their values, as `prev_kv` returns them.
    pub(crate) const ALL: Self = Self {
        limit: u64::MAX,
        listed: u64::MAX,
        has_values: true,
        modified: ANY,
        created: ANY,
        target: sort_target::KEY,
        is_descending: false,
    };

    pub(crate) fn of(request: &RangeRequest) -> Result<Self, Status> {
        if request.key.is_empty() {
            return Err(errors::EMPTY_KEY);
        }
        // With an unknown order etcd does not sort. An unknown target crashes etcd 3.5, and later versions refuse it.
        let is_order = (sort_order::NONE..=sort_order::DESCEND).contains(&request.sort_order);
        let target = if is_order { request.sort_target } else { sort_target::KEY };
        if !(sort_target::KEY..=sort_target::VALUE).contains(&target) {
            return Err(errors::INVALID_SORT);
        }
        if request.count_only {
            return Ok(Self { limit: 0, listed: 0, has_values: false, ..Self::ALL });
        }
        let within = |min, max| (if min == 0 { i64::MIN } else { min })..=(if max == 0 { i64::MAX } else { max });
        let selection = Self {
            limit: u64::try_from(request.limit).ok().filter(|limit| *limit > 0).unwrap_or(u64::MAX),
            listed: u64::MAX,
            has_values: !request.keys_only,
            modified: within(request.min_mod_revision, request.max_mod_revision),
            created: within(request.min_create_revision, request.max_create_revision),
            target,
            is_descending: request.sort_order == sort_order::DESCEND,
        };
        let listed = match (selection.is_filtered(), selection.is_sorted()) {
            (false, false) => selection.limit,
            // With a target and no order, etcd sorts only the first keys, and one more than it returns.
            (false, true) if request.sort_order == sort_order::NONE => selection.limit.saturating_add(1),
            (_, _) => u64::MAX,
        };
        Ok(Self { listed, ..selection })
    }

    /// Whether the keys are not in key order, up or down.
    pub(crate) const fn is_sorted(&self) -> bool {
        self.target != sort_target::KEY
    }

    /// The same keys in key order, with all that is needed to sort them, if their number has no limit.
    pub(crate) fn unsorted(&self) -> Option<Self> {
        let has_values = self.has_values || self.is_sorted_by_value();
        (self.is_sorted() && self.limit == u64::MAX).then(|| Self {
            target: sort_target::KEY,
            has_values,
            ..self.clone()
        })
    }

    /// Removes the values, if the response has none.
    pub(crate) fn strip(&self, batch: &mut [ListedItem]) {
        for listed in batch.iter_mut().filter(|_| !self.has_values) {
            (listed.item.value, listed.value_bytes) = (Bytes::new(), 0);
        }
    }

    pub(crate) fn is_filtered(&self) -> bool {
        self.modified != ANY || self.created != ANY
    }

    /// Whether it returns the first keys of its range, so that a client may continue after the last of them.
    pub(crate) fn is_page(&self) -> bool {
        (1..u64::MAX).contains(&self.limit) && !self.is_sorted() && !self.is_descending && !self.is_filtered()
    }

    pub(crate) const fn is_sorted_by_value(&self) -> bool {
        self.target == sort_target::VALUE
    }

    /// What the store must list. A large value comes in parts, unless it is needed for the order.
    pub(crate) const fn wanted(&self) -> Wanted {
        let value_part = match (self.is_sorted_by_value(), self.has_values) {
            (true, _) => Wanted::WHOLE_VALUES,
            (false, true) => 0..LISTED_BYTES,
            (false, false) => Wanted::NO_VALUES,
        };
        let direction =
            if self.is_descending && !self.is_sorted() { Direction::Descending } else { Direction::Ascending };
        Wanted { limit: self.listed, count: true, direction, value_part }
    }

    pub(crate) fn matches(&self, item: &KeyValue) -> bool {
        self.modified.contains(&number(item.mod_revision.0)) && self.created.contains(&number(item.create_revision.0))
    }

    pub(crate) fn rank(&self, item: &KeyValue) -> Rank {
        let (number, bytes) = match self.target {
            sort_target::VERSION => (item.version, None),
            sort_target::CREATE => (item.create_revision.0, None),
            sort_target::MOD => (item.mod_revision.0, None),
            sort_target::VALUE => (0, Some(item.value.clone())),
            _ => (0, Some(item.key.clone())),
        };
        let key = item.key.clone();
        if self.is_descending { Rank::Down(Reverse((number, bytes)), key) } else { Rank::Up(number, bytes, key) }
    }

    /// The response without its header and keys, for a range of `count` keys of which at least so many are `matching`.
    pub(crate) fn summary(&self, count: u64, matching: u64) -> RangeResponse {
        let matching = if self.is_filtered() { matching } else { count };
        RangeResponse {
            count: number(count),
            more: self.limit > 0 && matching > self.limit,
            ..RangeResponse::default()
        }
    }
}

/// What the store has found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Found {
    /// The keys that were requested, in order.
    pub items: Vec<KeyValue>,
    /// How many keys the range has.
    pub count: u64,
}

/// What the store must read for [`response`].
///
/// # Errors
/// If etcd would reject the request.
pub fn get(request: &RangeRequest) -> Result<Get, Status> {
    let Wanted { limit, count, direction, value_part } = Selection::of(request)?.wanted();
    let limit = if direction == Direction::Ascending { limit } else { u64::MAX };
    Ok(Get { keys: keys(&request.key, &request.range_end), limit, keys_only: value_part.is_empty(), count })
}

/// The response without its header, from keys that are all in memory. The gateway itself works page by page.
pub fn response(request: &RangeRequest, Found { mut items, count }: Found) -> RangeResponse {
    let selection = Selection::of(request).unwrap_or(Selection::ALL);
    items.retain(|item| selection.matches(item));
    items.sort_by_cached_key(|item| selection.rank(item));
    let summary = selection.summary(count, items.len() as u64);
    items.truncate(usize::try_from(selection.limit).unwrap_or(usize::MAX));
    items.iter_mut().filter(|_| !selection.has_values).for_each(|item| item.value = Bytes::new());
    RangeResponse { kvs: items.into_iter().map(key_value).collect(), ..summary }
}

#[cfg(test)]
mod tests {
    use etcd_api::Message;
    use kv_client::Revision;

    use super::*;

    /// The keys of the response to a request for `a`, `b` and `c`, changed at revisions 4, 2 and 3; and `more`.
    fn served(options: &str) -> (String, bool) {
        let request =
            RangeRequest::from_json(format!(r#"{{"key": "AA==", "range_end": "AA==", {options}}}"#).as_bytes());
        let item = |(key, at): (&'static str, u64)| KeyValue {
            key: key.into(),
            value: "v".into(),
            create_revision: Revision(at),
            mod_revision: Revision(at),
            version: 1,
            lease: None,
        };
        let request = request.unwrap();
        let items = [("a", 4), ("b", 2), ("c", 3)].into_iter().take(get(&request).unwrap().limit as usize).map(item);
        let RangeResponse { kvs, more, count, .. } = response(&request, Found { items: items.collect(), count: 3 });
        assert_eq!(count, 3, "whatever the limit and the filters");
        (kvs.iter().map(|kv| char::from(kv.key[0])).collect(), more)
    }

    #[test]
    fn the_limit_applies_after_filters_and_order() {
        for (options, keys, more) in [
            (r#""limit": 0"#, "abc", false),
            (r#""limit": 2"#, "ab", true),
            (r#""limit": 3"#, "abc", false),
            (r#""limit": 1, "count_only": true"#, "", false),
            (r#""limit": 1, "sort_order": "DESCEND""#, "c", true),
            (r#""limit": 1, "sort_target": "MOD""#, "b", true),
            (r#""limit": 1, "sort_target": "CREATE", "sort_order": "DESCEND", "max_create_revision": 3"#, "c", true),
            (r#""limit": 2, "min_mod_revision": 3"#, "ac", false),
        ] {
            assert_eq!(served(options), (keys.to_owned(), more), "{options}");
        }
    }
}
