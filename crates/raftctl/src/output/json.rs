//! Building blocks for the JSON form of reports, and the JSON form of errors.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Serialize;
pub(crate) use serde_json::{Value as Json, json};

use crate::error::CommandError;

pub(crate) fn error(error: &CommandError) -> Json {
    joined([
        json!({"ok": false, "op": error.op, "error": error.name(), "message": error.message}),
        optional("maybe_applied", error.writes.then_some(error.maybe_applied)),
        optional("oldest", error.oldest),
        optional("resume", error.resume),
    ])
}

/// A field for a key or a value. Valid UTF-8 appears as text under `name`, anything else in base64 under `name` with `_b64`
/// appended.
pub(crate) fn bytes_field(name: &str, bytes: &[u8]) -> Json {
    match std::str::from_utf8(bytes) {
        Ok(text) => json!({name: text}),
        Err(_) => json!({format!("{name}_b64"): STANDARD.encode(bytes)}),
    }
}

/// As [`bytes_field`], but left out if there are no bytes.
pub(crate) fn optional_bytes(name: &str, bytes: Option<&[u8]>) -> Json {
    bytes.map_or(Json::Null, |bytes| bytes_field(name, bytes))
}

/// A field that is left out if there is no value.
pub(crate) fn optional(name: &str, value: Option<impl Serialize>) -> Json {
    value.map_or(Json::Null, |value| json!({name: value}))
}

/// Joins objects into one; null stands for an empty one.
pub(crate) fn joined(parts: impl IntoIterator<Item = Json>) -> Json {
    let fields = parts.into_iter().filter_map(|part| if let Json::Object(fields) = part { Some(fields) } else { None });
    Json::Object(fields.flatten().collect())
}
