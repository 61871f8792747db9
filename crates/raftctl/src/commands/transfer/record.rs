//! One key in JSON.
//!
//! ```text
//! {"key":"config/color","value":"green"}
//! {"key_b64":"/w==","value_b64":"AP8=","ttl_ms":9500}
//! {"key":"config/color","flags":0,"value":"Z3JlZW4="}      from Consul, which has every value in base64
//! ```

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use kv_client::{Op, Put, PutLease};
use kv_store::ops::MAX_OP_TTL_MS;
use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer, Serialize};

/// The last line of an export that has failed.
pub(super) const INCOMPLETE: &str = r#"{"error":"this export is incomplete"}"#;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Record {
    pub(super) key: Bytes,
    pub(super) value: Bytes,
    /// The time until it expires, if it does.
    pub(super) ttl_ms: Option<u64>,
    /// Whether Consul had a number beside the value, which has no place here.
    pub(super) has_flags: bool,
}

/// The fields that are written.
#[derive(Serialize)]
struct Written<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    key_b64: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value_b64: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ttl_ms: Option<u64>,
}

/// The fields that are read. Capitals are the spelling of Consul's HTTP API. An unknown field may be a misspelled `ttl_ms`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
#[expect(dead_code, reason = "the last fields are accepted and not used")]
struct Fields {
    #[serde(alias = "Key")]
    key: Option<String>,
    key_b64: Option<String>,
    /// Consul writes an empty value as null.
    #[serde(alias = "Value", default, deserialize_with = "present")]
    value: Option<Option<String>>,
    value_b64: Option<String>,
    ttl_ms: Option<u64>,
    #[serde(alias = "Flags")]
    flags: Option<u64>,
    #[serde(alias = "ModifyIndex")]
    mod_revision: Option<IgnoredAny>,
    #[serde(alias = "CreateIndex")]
    create_revision: Option<IgnoredAny>,
    #[serde(alias = "LockIndex")]
    version: Option<IgnoredAny>,
    #[serde(alias = "Session")]
    lease: Option<IgnoredAny>,
}

fn present<'de, D: Deserializer<'de>>(field: D) -> Result<Option<Option<String>>, D::Error> {
    Option::deserialize(field).map(Some)
}

impl Record {
    pub(super) const fn new(key: Bytes, value: Bytes, ttl_ms: Option<u64>) -> Self {
        Self { key, value, ttl_ms, has_flags: false }
    }

    /// Adds its line.
    pub(super) fn write(&self, out: &mut Vec<u8>) {
        let [(key, key_b64), (value, value_b64)] = [&self.key, &self.value].map(|bytes| match str::from_utf8(bytes) {
            Ok(text) => (Some(text), None),
            Err(_) => (None, Some(BASE64_STANDARD.encode(bytes))),
        });
        let written = Written { key, key_b64, value, value_b64, ttl_ms: self.ttl_ms };
        serde_json::to_writer(&mut *out, &written).expect("only memory is written to");
        out.push(b'\n');
    }

    /// Reads an object, and checks that a store can hold it. `is_in_list` says whether it is an element of an array.
    pub(super) fn parse(json: &[u8], is_in_list: bool) -> Result<Self, String> {
        let json = str::from_utf8(json).map_err(|_| "the text is not UTF-8; save the file as UTF-8")?;
        if json == INCOMPLETE {
            return Err("the export that wrote this file has failed; repeat it".to_owned());
        }
        let Fields { key, key_b64, value, value_b64, ttl_ms, flags, .. } =
            serde_json::from_str(json).map_err(explained)?;
        let value = match (value, value_b64, flags) {
            (Some(value), None, Some(_)) => decoded("value", &value.unwrap_or_default())?,
            // Text may happen to be valid base64, so a guess could store garbage.
            (Some(_), None, None) if is_in_list => {
                return Err(
                    "a list is taken for an export of Consul, but this entry has no \"flags\"; add \"flags\":0 if its \
                            value is in base64, or else write one object per line, as `jq -c '.[]'` does"
                        .to_owned(),
                );
            }
            (value, value_b64, _) => either("value", value.flatten(), value_b64)?,
        };
        let record =
            Self { key: either("key", key, key_b64)?, value, ttl_ms, has_flags: flags.is_some_and(|flags| flags != 0) };
        if ttl_ms.is_some_and(|ttl_ms| ttl_ms > MAX_OP_TTL_MS) {
            return Err(format!("\"ttl_ms\" is too high; the limit is {MAX_OP_TTL_MS}"));
        }
        record.put().validate().map_err(|refusal| refusal.to_string())?;
        Ok(record)
    }

    pub(super) fn put(&self) -> Op {
        let lease = self.ttl_ms.map_or(PutLease::None, |ttl_ms| PutLease::Own { ttl_ms });
        Op::Put(Put { key: self.key.clone(), value: Some(self.value.clone()), lease })
    }

    pub(super) fn size_bytes(&self) -> usize {
        self.key.len() + self.value.len()
    }
}

fn either(name: &str, text: Option<String>, encoded: Option<String>) -> Result<Bytes, String> {
    match (text, encoded) {
        (Some(text), None) => Ok(text.into()),
        (None, Some(encoded)) => decoded(&format!("{name}_b64"), &encoded),
        (None, None) => Err(format!("\"{name}\" is missing")),
        (Some(_), Some(_)) => Err(format!("expected either \"{name}\" or \"{name}_b64\", not both")),
    }
}

fn decoded(name: &str, encoded: &str) -> Result<Bytes, String> {
    BASE64_STANDARD.decode(encoded).map(Bytes::from).map_err(|_| format!("\"{name}\" is not valid base64"))
}

/// The parser's message, without its position within the object and without the fields that are merely tolerated.
fn explained(error: serde_json::Error) -> String {
    let text = error.to_string();
    let text = text.rsplit_once(" at line ").map_or(&*text, |(message, _)| message);
    let (start, rest) = match text.split_once(", expected one of ") {
        Some((unknown, _)) => (unknown, "; expected key, value, key_b64, value_b64 or ttl_ms"),
        None if error.is_eof() => ("the object does not end", "; is the file complete?"),
        None if text.starts_with("control character") => {
            ("a string is not closed, or has a tab or a line break in it", "; write those as \\t and \\n")
        }
        None => (text, ""),
    };
    start.chars().take(200).chain(rest.chars()).collect()
}
