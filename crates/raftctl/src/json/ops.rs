//! The JSON form of the answers of operations.

use kv_client::{KeyChange, KeyValue, LeaseEnd};
use serde_json::{Value as Json, json};

use super::{bytes_field, joined, lease_object, optional, step_object};
use crate::ops::{OpStep, OpsReply};

pub(super) fn object(reply: &OpsReply) -> Json {
    match reply {
        OpsReply::Kept { op, set, revision } => json!({"ok": true, "op": op, "set": set, "revision": revision}),
        OpsReply::Counted { count, revision } => {
            json!({"ok": true, "op": "count", "count": count, "revision": revision})
        }
        OpsReply::Transacted { succeeded, results, revision } => {
            joined([json!({"ok": true}), transaction_fields(*succeeded, results), json!({"revision": revision})])
        }
        OpsReply::Change(change) => change_object(change),
        OpsReply::Lease { lease, keys, revision } => joined([
            json!({"ok": true, "op": "lease"}),
            lease_object(lease, keys.as_ref()),
            json!({"revision": revision}),
        ]),
        OpsReply::Compacted { oldest, revision } => {
            json!({"ok": true, "op": "compact", "oldest": oldest, "revision": revision})
        }
    }
}

fn transaction_fields(succeeded: bool, results: &[OpStep]) -> Json {
    let result = |step: &OpStep| match step {
        OpStep::Released(step) => step_object(step),
        OpStep::Unread { key } => joined([json!({"op": "get"}), bytes_field("key", key), json!({"more": true})]),
        OpStep::Touched => json!({"op": "touch", "set": true}),
        OpStep::Incremented(value) => json!({"op": "incr", "value": value, "value_str": value.to_string()}),
        OpStep::Counted { count, more } => {
            joined([json!({"op": "count", "count": count}), optional("more", more.then_some(true))])
        }
        OpStep::Nested { succeeded, results } => transaction_fields(*succeeded, results),
    };
    json!({"op": "txn", "succeeded": succeeded, "results": results.iter().map(result).collect::<Json>()})
}

/// A plain event with further fields.
fn change_object(KeyChange { key, revision, current, previous, lease_end, last }: &KeyChange) -> Json {
    let cause = match lease_end {
        Some(LeaseEnd::Expired) => Some("expired"),
        Some(LeaseEnd::Revoked) => Some("revoked"),
        None => None,
    };
    joined([
        json!({"event": if current.is_some() { "set" } else { "del" }}),
        bytes_field("key", key),
        current.as_ref().map_or(Json::Null, |item| item_fields("value", "", item)),
        previous.as_ref().map_or(Json::Null, |item| item_fields("prev", "prev_", item)),
        optional("cause", cause),
        json!({"revision": revision.0, "last": last}),
    ])
}

fn item_fields(value_name: &str, prefix: &str, item: &KeyValue) -> Json {
    joined([
        bytes_field(value_name, &item.value),
        json!({
            format!("{prefix}create_revision"): item.create_revision.0,
            format!("{prefix}mod_revision"): item.mod_revision.0,
            format!("{prefix}version"): item.version,
        }),
        optional(&format!("{prefix}lease"), item.lease.map(|id| id.to_string())),
    ])
}

#[cfg(test)]
mod tests {
    use kv_client::Revision;

    use super::*;

    #[test]
    fn a_full_event_has_the_fields_of_a_plain_one_and_more() {
        let previous = KeyValue {
            key: "k".into(),
            value: vec![0xff].into(),
            create_revision: Revision(2),
            mod_revision: Revision(3),
            version: 2,
            lease: crate::arguments::lease_id(b"7f").ok(),
        };
        let change = KeyChange {
            key: "k".into(),
            revision: Revision(4),
            current: None,
            previous: Some(previous),
            lease_end: Some(LeaseEnd::Expired),
            last: true,
        };
        let line = r#"{"event":"del","key":"k","prev_b64":"/w==","prev_create_revision":2,"prev_mod_revision":3,"prev_version":2,"prev_lease":"000000000000007f","cause":"expired","revision":4,"last":true}"#;
        assert_eq!(change_object(&change).to_string(), line);
    }

    #[test]
    fn nested_results_stay_nested_and_incomplete_ones_say_so() {
        let nested = OpStep::Nested { succeeded: false, results: vec![OpStep::Counted { count: 7, more: true }] };
        let results = vec![nested, OpStep::Unread { key: "k".into() }];
        let line = r#"{"ok":true,"op":"txn","succeeded":true,"results":[{"op":"txn","succeeded":false,"results":[{"op":"count","count":7,"more":true}]},{"op":"get","key":"k","more":true}],"revision":3}"#;
        assert_eq!(object(&OpsReply::Transacted { succeeded: true, results, revision: 3 }).to_string(), line);
    }
}
