//! Keys and their changes in JSON, with the fields that `raftctl` prints.

use base64::prelude::{BASE64_STANDARD, Engine};
use kv_client::KeyChange;
use serde_json::{Map, Value};

/// A JSON object.
#[derive(Default)]
pub(super) struct Fields(Map<String, Value>);

impl Fields {
    pub(super) fn of_change(KeyChange { key, revision, current, .. }: &KeyChange) -> Self {
        Self::default()
            .with("event", if current.is_some() { "set" } else { "del" })
            .with_bytes("key", Some(key))
            .with_bytes("value", current.as_ref().map(|item| &*item.value))
            .with("revision", revision.0)
    }

    /// Adds a field, unless its value is null.
    pub(super) fn with(mut self, name: &str, value: impl Into<Value>) -> Self {
        self.0.extend(Some(value.into()).filter(|value| !value.is_null()).map(|value| (name.to_owned(), value)));
        self
    }

    /// Adds bytes as text, or in base64 under `name` with `_b64` appended if they are not UTF-8.
    pub(super) fn with_bytes(self, name: &str, bytes: Option<&[u8]>) -> Self {
        let Some(bytes) = bytes else { return self };
        match str::from_utf8(bytes) {
            Ok(text) => self.with(name, text),
            Err(_) => self.with(&format!("{name}_b64"), BASE64_STANDARD.encode(bytes)),
        }
    }
}

impl From<Fields> for Value {
    fn from(Fields(fields): Fields) -> Self {
        Self::Object(fields)
    }
}

impl std::fmt::Display for Fields {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&serde_json::to_string(&self.0).map_err(|_| std::fmt::Error)?)
    }
}
