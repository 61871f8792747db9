//! Reads of keys. The store lists them in key order; filters and other orders are applied here, as etcd does it.

use std::cmp::Ordering;

use bytes::Bytes;
use etcd_api::{RangeRequest, RangeResponse, Status, sort_order, sort_target};
use kv_client::{Get, KeyValue};

use super::{errors, key_value, keys, number};

/// What the store has found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Found {
    /// The keys that were requested, in order.
    pub items: Vec<KeyValue>,
    /// How many keys the range has.
    pub count: u64,
}

/// What the store must read.
///
/// # Errors
/// If etcd would reject the request.
pub fn get(request: &RangeRequest) -> Result<Get, Status> {
    if request.key.is_empty() {
        return Err(errors::EMPTY_KEY);
    }
    let is_order = (sort_order::NONE..=sort_order::DESCEND).contains(&request.sort_order);
    if !is_order || !(sort_target::KEY..=sort_target::VALUE).contains(&request.sort_target) {
        return Err(errors::INVALID_SORT);
    }
    let limit = match limit(request) {
        _ if request.count_only => 0,
        Some(limit) if is_as_stored(request) => limit as u64,
        Some(_) | None => u64::MAX,
    };
    let keys_only = request.keys_only && request.sort_target != sort_target::VALUE;
    Ok(Get { keys: keys(&request.key, &request.range_end), limit, keys_only, count: true })
}

/// The response, without its header.
pub fn response(request: &RangeRequest, found: Found) -> RangeResponse {
    let mut kvs: Vec<_> = found.items.into_iter().map(key_value).collect();
    let mut matching = found.count;
    if !is_as_stored(request) {
        let is_within = |revision, min, max| (min == 0 || revision >= min) && (max == 0 || revision <= max);
        kvs.retain(|kv| {
            is_within(kv.mod_revision, request.min_mod_revision, request.max_mod_revision)
                && is_within(kv.create_revision, request.min_create_revision, request.max_create_revision)
        });
        kvs.sort_by(|one, other| order(request, one, other));
        matching = kvs.len() as u64;
        kvs.truncate(limit(request).unwrap_or(usize::MAX));
    }
    kvs.iter_mut().filter(|_| request.keys_only).for_each(|kv| kv.value = Bytes::new());
    let more = !request.count_only && matching > kvs.len() as u64;
    RangeResponse { header: None, kvs, more, count: number(found.count) }
}

fn limit(request: &RangeRequest) -> Option<usize> {
    usize::try_from(request.limit).ok().filter(|limit| *limit > 0)
}

/// Whether the response is the first keys of the range.
fn is_as_stored(request: &RangeRequest) -> bool {
    let filters =
        [request.min_mod_revision, request.max_mod_revision, request.min_create_revision, request.max_create_revision];
    request.sort_target == sort_target::KEY && request.sort_order != sort_order::DESCEND && filters == [0; 4]
}

fn order(request: &RangeRequest, one: &etcd_api::KeyValue, other: &etcd_api::KeyValue) -> Ordering {
    let ascending = match request.sort_target {
        sort_target::VERSION => one.version.cmp(&other.version),
        sort_target::CREATE => one.create_revision.cmp(&other.create_revision),
        sort_target::MOD => one.mod_revision.cmp(&other.mod_revision),
        sort_target::VALUE => one.value.cmp(&other.value),
        _ => one.key.cmp(&other.key),
    };
    if request.sort_order == sort_order::DESCEND { ascending.reverse() } else { ascending }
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
