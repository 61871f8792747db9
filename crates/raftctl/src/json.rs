//! The JSON form of answers: one object each. The fields and their order are a contract with the programs that read them.
//!
//! Keys and values are bytes. Valid UTF-8 appears as text under the field's name, anything else in base64 under that name with
//! `_b64` appended.

mod ops;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kv_client::{Details, Expiry, Keys, LeaseInfo, MemberAddresses, Permission, RoleInfo, UserInfo};
use serde::{Serialize, Serializer};
use serde_json::{Value as Json, json};

use crate::answer::{Answer, DURABILITY, Entry, Event, Node, Page, Status, Step, Value};
use crate::failure::{Failed, Failure};
use crate::reply::Reply;
use crate::users::{UsersReply, parts};

/// Returns the line of JSON for an answer or a failure, without its newline.
#[must_use]
pub fn json_line(result: &Result<Answer, Failure>) -> String {
    match result {
        Ok(answer) => answer_object(answer, &Details::default()),
        Err(failure) => failure_object(failure),
    }
    .to_string()
}

/// The object for the result of any request.
pub(crate) fn object_of(result: &Result<Reply, Failed>) -> Json {
    match result {
        Ok(Reply::Answer(answer, details)) => answer_object(answer, details),
        Ok(Reply::Healthy { revision }) => json!({"ok": true, "op": "health", "revision": revision}),
        Ok(Reply::Recorded(recorded)) => json!({
            "ok": true, "op": "record", "file": recorded.file, "ms": recorded.length.as_millis(),
            "events": recorded.events, "nodes": recorded.nodes, "missing": recorded.missing,
        }),
        Ok(Reply::Ops(reply)) => ops::object(reply),
        Ok(Reply::Imported(imported)) => json!({
            "ok": true, "op": "import", "following": imported.is_following,
            "keys": imported.keys, "bytes": imported.size_bytes, "leased": imported.leased,
            "changes": imported.changes, "split_revisions": imported.split_revisions,
            "etcd_revision": imported.etcd_revision, "revision": imported.revision,
        }),
        Ok(Reply::Users(reply)) => users_object(reply),
        Err(failed) => joined([failure_object(&failed.failure), json!({"error": failed.name()})]),
    }
}

fn users_object(reply: &UsersReply) -> Json {
    let user = |user: &UserInfo| {
        let UserInfo { name, id, has_password, roles, .. } = user;
        json!({"name": name, "id": id, "has_password": has_password, "roles": roles})
    };
    let permission = |(keys, permission): (&Keys, &Permission)| {
        let parts = parts(keys).into_iter().map(|(name, bytes)| bytes_field(name, bytes));
        joined([json!({"permission": permission.to_string()})].into_iter().chain(parts))
    };
    let role = |role: &RoleInfo| {
        let permissions: Json = role.permissions.iter().map(permission).collect();
        json!({"name": role.name, "permissions": permissions})
    };
    match reply {
        UsersReply::Changed { op, revision } => json!({"ok": true, "op": op, "revision": revision}),
        UsersReply::Users(users) => {
            json!({"ok": true, "op": "user", "users": users.iter().map(user).collect::<Json>()})
        }
        UsersReply::Roles(roles) => {
            json!({"ok": true, "op": "role", "roles": roles.iter().map(role).collect::<Json>()})
        }
        UsersReply::Status(status) => {
            json!({"ok": true, "op": "auth", "enabled": status.is_enabled, "user": status.user})
        }
    }
}

fn answer_object(answer: &Answer, details: &Details) -> Json {
    match answer {
        Answer::Get { key, found, revision, raw: _ } => joined([
            json!({"ok": true, "op": "get"}),
            found_fields(key, found.as_ref()),
            json!({"revision": revision}),
            expiry_fields(details.expiries.first()),
        ]),
        Answer::Set { set, revision } => json!({"ok": true, "op": "set", "set": set, "revision": revision}),
        Answer::Deleted { deleted, revision } => {
            json!({"ok": true, "op": "del", "deleted": deleted, "revision": revision})
        }
        Answer::Swapped { swapped, revision } => {
            json!({"ok": true, "op": "cas", "swapped": swapped, "revision": revision})
        }
        // Many JSON readers round numbers beyond 2^53; the text is exact.
        Answer::Incremented { value, revision } => {
            json!({"ok": true, "op": "incr", "value": value, "value_str": value.to_string(), "revision": revision})
        }
        Answer::Scanned(Page { items, next, revision }) => joined([
            json!({"ok": true, "op": "scan"}),
            page_fields(items, &details.expiries, next.as_deref()),
            json!({"revision": revision}),
        ]),
        Answer::Transacted { succeeded, results, revision } => {
            json!({"ok": true, "op": "txn", "succeeded": succeeded, "results": results, "revision": revision})
        }
        Answer::Watching { revision } => json!({"ok": true, "op": "watch", "revision": revision}),
        Answer::Event(event) => event_object(event),
        Answer::Told => json!({"ok": true, "op": "watch"}),
        Answer::Leased { id, ttl_ms, revision } => {
            json!({"ok": true, "op": "lease", "id": id.to_string(), "ttl_ms": ttl_ms, "revision": revision})
        }
        Answer::Revoked { id, deleted, revision } => {
            json!({"ok": true, "op": "lease", "id": id.to_string(), "deleted": deleted, "revision": revision})
        }
        Answer::Leases { leases, revision } => {
            let lease = |(place, lease)| lease_object(lease, details.lease_keys.get(place));
            let leases: Vec<Json> = leases.iter().enumerate().map(lease).collect();
            json!({"ok": true, "op": "lease", "leases": leases, "revision": revision})
        }
        Answer::Status(Status { cluster, leader, term, last_change, nodes }) => {
            let last_change = last_change.as_ref().map(|(term, reason)| json!({"term": term, "reason": reason}));
            joined([
                json!({"ok": true, "op": "status", "cluster": cluster, "leader": leader, "term": term}),
                json!({"last_change": last_change, "nodes": nodes}),
                optional("feature_level", details.feature_level.as_ref()),
            ])
        }
        Answer::Leader { leader, term } => json!({"ok": true, "op": "leader", "leader": leader, "term": term}),
        Answer::Members(members) => {
            let addresses: Vec<Json> = details.members.iter().map(member_object).collect();
            joined([
                json!({"ok": true, "op": "member", "voters": members.voters, "learners": members.learners}),
                optional("members", (!addresses.is_empty()).then_some(addresses)),
                json!({"revision": members.revision.0}),
            ])
        }
        Answer::Hashes(hashes) => {
            let by_node: serde_json::Map<String, Json> =
                hashes.hashes.iter().map(|(id, hash)| (id.to_string(), json!(hash))).collect();
            json!({"ok": true, "op": "hash", "revision": hashes.revision, "hashes": by_node, "equal": hashes.equal})
        }
        Answer::BackedUp { file, revision, bytes } => {
            json!({"ok": true, "op": "backup", "file": file, "revision": revision, "bytes": bytes})
        }
        Answer::Bench(measured) => json!({
            "ok": true, "op": "bench",
            "ops_per_s": measured.ops_per_s,
            "p50_us": measured.p50_us, "p90_us": measured.p90_us, "p99_us": measured.p99_us, "p999_us": measured.p999_us,
            "max_us": measured.max_us,
            "errors": measured.errors,
            "durability": DURABILITY,
        }),
        Answer::Help(text) => json!({"ok": true, "op": "help", "text": text}),
    }
}

fn failure_object(failure: &Failure) -> Json {
    let Failure { op, kind, message, maybe_applied, oldest, resume } = failure;
    joined([
        json!({"ok": false, "op": op, "error": kind.name(), "message": message}),
        optional("maybe_applied", *maybe_applied),
        optional("oldest", *oldest),
        optional("resume", *resume),
    ])
}

fn event_object(event: &Event) -> Json {
    joined([
        json!({"event": if event.value.is_some() { "set" } else { "del" }}),
        bytes_field("key", &event.key),
        event.value.as_ref().map_or(Json::Null, |value| bytes_field("value", value)),
        event.previous.as_ref().map_or(Json::Null, |previous| bytes_field("prev", previous)),
        json!({"revision": event.revision, "last": event.last}),
    ])
}

fn lease_object(lease: &LeaseInfo, keys: Option<&Vec<bytes::Bytes>>) -> Json {
    let LeaseInfo { id, ttl_ms, left_ms, keys: count } = lease;
    let attached = keys.map(|keys| keys.iter().map(|key| bytes_field("key", key)).collect::<Vec<_>>());
    joined([
        json!({"id": id.to_string(), "ttl_ms": ttl_ms, "left_ms": left_ms, "keys": count}),
        optional("attached", attached),
    ])
}

fn member_object(member: &MemberAddresses) -> Json {
    json!({"id": member.id, "addr": member.clients, "peer_addr": member.peers})
}

fn node_object(node: &Node) -> Json {
    let state = node.state.as_ref().map_or(Json::Null, |state| {
        json!({
            "role": state.role, "term": state.term, "commit_index": state.commit_index,
            "applied_index": state.applied_index, "revision": state.revision,
        })
    });
    joined([json!({"id": node.id, "addr": node.address, "reachable": node.state.is_some()}), state])
}

fn step_object(step: &Step) -> Json {
    match step {
        Step::Get { key, found } => joined([json!({"op": "get"}), found_fields(key, found.as_ref())]),
        Step::Set => json!({"op": "set", "set": true}),
        Step::Deleted { deleted, more } => {
            joined([json!({"op": "del", "deleted": deleted}), optional("more", more.then_some(true))])
        }
        Step::Scanned { items, next } => joined([json!({"op": "scan"}), page_fields(items, &[], next.as_deref())]),
    }
}

fn entry_object(entry: &Entry, expiry: Option<&Option<Expiry>>) -> Json {
    joined([
        bytes_field("key", &entry.key),
        entry.value.as_ref().map_or(Json::Null, |value| bytes_field("value", value)),
        json!({"mod_revision": entry.mod_revision}),
        expiry_fields(expiry),
    ])
}

fn found_fields(key: &[u8], found: Option<&Value>) -> Json {
    let value = found.map_or(Json::Null, |found| {
        let Value { value, create_revision, mod_revision, version } = found;
        let revisions = json!({"create_revision": create_revision, "mod_revision": mod_revision, "version": version});
        joined([bytes_field("value", value), revisions])
    });
    joined([json!({"found": found.is_some()}), bytes_field("key", key), value])
}

fn page_fields(items: &[Entry], expiries: &[Option<Expiry>], next: Option<&[u8]>) -> Json {
    let items = items.iter().enumerate().map(|(place, item)| entry_object(item, expiries.get(place)));
    joined([
        json!({"items": items.collect::<Vec<_>>(), "more": next.is_some()}),
        next.map_or(Json::Null, |next| bytes_field("next", next)),
    ])
}

fn expiry_fields(expiry: Option<&Option<Expiry>>) -> Json {
    let Some(Some(expiry)) = expiry else { return Json::Null };
    let lease = expiry.lease.map(|id| id.to_string());
    joined([json!({"expires_in_ms": expiry.left_ms}), optional("lease", lease)])
}

fn bytes_field(name: &str, bytes: &[u8]) -> Json {
    match std::str::from_utf8(bytes) {
        Ok(text) => json!({name: text}),
        Err(_) => json!({format!("{name}_b64"): STANDARD.encode(bytes)}),
    }
}

/// A field that is left out if there is no value.
fn optional(name: &str, value: Option<impl Serialize>) -> Json {
    value.map_or(Json::Null, |value| json!({name: value}))
}

/// Joins objects into one; null stands for an empty one.
fn joined(parts: impl IntoIterator<Item = Json>) -> Json {
    let fields = parts.into_iter().filter_map(|part| if let Json::Object(fields) = part { Some(fields) } else { None });
    Json::Object(fields.flatten().collect())
}

macro_rules! serialize {
    ($($type:ty => $object:expr;)*) => { $(
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                $object(self).serialize(serializer)
            }
        }
    )* };
}

serialize! {
    Answer => |answer| answer_object(answer, &Details::default());
    Failure => failure_object;
    Node => node_object;
    Step => step_object;
    Entry => |entry| entry_object(entry, None);
}

#[cfg(test)]
#[path = "compat/json_tests.rs"]
mod tests;
