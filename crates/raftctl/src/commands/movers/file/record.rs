//! One key in JSON.
//!
//! ```text
//! {"key":"config/color","value":"green"}
//! {"key_b64":"/w==","value_b64":"AP8=","ttl_ms":9500}
//! {"key":"config/color","flags":0,"value":"Z3JlZW4="}      from Consul, which has every value in base64
//! {"key":"YQ==","create_revision":2,"mod_revision":2,"version":1,"value":"MQ=="}      from etcd, all in base64
//! ```

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use kv_client::{Op, Put, PutLease};
use kv_store::ops::MAX_OP_TTL_MS;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value};

/// The last line of an export that has failed.
pub(crate) const INCOMPLETE: &str = r#"{"error":"this export is incomplete"}"#;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Record {
    pub(crate) key: Bytes,
    pub(crate) value: Bytes,
    /// The time until it expires, if it does.
    pub(crate) ttl_ms: Option<u64>,
    pub(super) format: Format,
    /// Whether Consul had a number beside the value, which has no place here.
    pub(super) has_flags: bool,
    pub(super) lease: Lease,
    /// Whether etcd has left out the value, as it does if that is empty and with `--keys-only`.
    pub(super) lacks_value: bool,
    /// Its partition and its namespace in Consul, unless they are the default.
    pub(super) tenant: [Option<String>; 2],
}

/// Whose fields an object has. That decides what is in base64. The contents never do, since text may happen to be valid base64.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Format {
    Export,
    Consul,
    Etcd,
}

impl Format {
    pub(super) const fn program(self) -> &'static str {
        match self {
            Self::Export => "`raftctl export`",
            Self::Consul => "Consul",
            Self::Etcd => "etcd",
        }
    }
}

/// What to do with objects that have the fields of etcd, after a filter has decoded them.
pub(super) const IF_DECODED: &str =
    "if keys and values are plain text, keep only these fields, as `jq -c '{key, value}'` does";

/// The lease or session to which a key belonged. A record does not say when that ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lease {
    None,
    /// The key is imported without it.
    Dropped,
    /// The key is not imported: it stands for a lock or a living process, and must not last forever.
    OfEtcd,
}

/// Where in its file an object stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Place {
    Alone,
    InList,
    /// In the list `kvs` of an answer of etcd.
    InEtcdAnswer,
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
    mod_revision: Option<Value>,
    #[serde(alias = "CreateIndex")]
    create_revision: Option<Value>,
    #[serde(alias = "LockIndex")]
    version: Option<Value>,
    #[serde(alias = "Session")]
    lease: Option<Value>,
    #[serde(alias = "Namespace")]
    namespace: Option<String>,
    #[serde(alias = "Partition")]
    partition: Option<String>,
}

impl Fields {
    /// Whether etcd has written the object, so that key and value are in base64.
    ///
    /// `raftctl scan` writes the same fields as text, but its value comes before the revisions, and these are numbers.
    fn is_of_etcd(&self, json: &str) -> Result<bool, String> {
        let has_revisions = self.create_revision.is_some() && self.mod_revision.is_some() && self.version.is_some();
        let is_of_another = self.flags.is_some() || self.value_b64.is_some() || self.ttl_ms.is_some();
        let Some(key) = self.key.as_ref().filter(|_| has_revisions && !is_of_another) else { return Ok(false) };

        let object: Map<String, Value> = serde_json::from_str(json).map_err(explained)?;
        let place = |name| object.keys().position(|field| field == name);
        let value_comes_last = place("value").is_none_or(|value| Some(value) > place("version"));
        if value_comes_last || self.version.as_ref().is_some_and(Value::is_string) {
            return Ok(true);
        }

        let are_fields_sorted = object.keys().is_sorted();
        let hides_text = BASE64_STANDARD.decode(key).is_ok_and(|key| is_text(&key));
        if are_fields_sorted && hides_text {
            return Err(
                "the fields are sorted, so it is unclear whether key and value are in base64, as etcd writes them; \
                        if so, name them key_b64 and value_b64, and if not, remove the revisions"
                    .to_owned(),
            );
        }
        Ok(false)
    }

    fn has_lease(&self) -> bool {
        self.lease.as_ref().is_some_and(|lease| *lease != 0 && lease != "0" && lease != "")
    }

    fn record_of_etcd(self) -> Result<Record, String> {
        let lease = if self.has_lease() { Lease::OfEtcd } else { Lease::None };
        let undecodable = |reason| format!("{reason}, although the fields are those of etcd; {IF_DECODED}");
        let key = decoded("key", &self.key.ok_or("\"key\" is missing")?).map_err(undecodable)?;
        let value = self.value.flatten();
        let lacks_value = value.is_none();
        let value = decoded("value", &value.unwrap_or_default()).map_err(undecodable)?;
        Ok(Record { format: Format::Etcd, lease, lacks_value, ..Record::new(key, value, None) })
    }

    fn record(self, place: Place) -> Result<Record, String> {
        let lease = if self.has_lease() && self.ttl_ms.is_none() { Lease::Dropped } else { Lease::None };
        let Self { key, key_b64, value, value_b64, ttl_ms, flags, partition, namespace, .. } = self;
        let tenant = [partition, namespace].map(|name| name.filter(|name| !matches!(&**name, "" | "default")));
        let value = match (value, value_b64, flags) {
            (Some(value), None, Some(_)) => decoded("value", &value.unwrap_or_default())?,
            // Text may happen to be valid base64, so a guess could store garbage.
            (Some(_), None, None) if place == Place::InList => {
                return Err(
                    "a list is taken for an export of Consul, but this entry has no \"flags\"; add \"flags\":0 if its \
                            value is in base64, or else write one object per line, as `jq -c '.[]'` does"
                        .to_owned(),
                );
            }
            (value, value_b64, _) => either("value", value.flatten(), value_b64)?,
        };
        let key = either("key", key, key_b64)?;
        Ok(Record {
            format: if flags.is_some() { Format::Consul } else { Format::Export },
            has_flags: flags.is_some_and(|flags| flags != 0),
            lease,
            tenant,
            ..Record::new(key, value, ttl_ms)
        })
    }
}

pub(super) fn is_text(bytes: &[u8]) -> bool {
    str::from_utf8(bytes).is_ok_and(|text| !text.contains(char::is_control))
}

fn present<'de, D: Deserializer<'de>>(field: D) -> Result<Option<Option<String>>, D::Error> {
    Option::deserialize(field).map(Some)
}

impl Record {
    pub(crate) const fn new(key: Bytes, value: Bytes, ttl_ms: Option<u64>) -> Self {
        Self {
            key,
            value,
            ttl_ms,
            format: Format::Export,
            has_flags: false,
            lease: Lease::None,
            lacks_value: false,
            tenant: [None, None],
        }
    }

    /// Adds its line.
    pub(crate) fn write(&self, out: &mut Vec<u8>) {
        let [(key, key_b64), (value, value_b64)] = [&self.key, &self.value].map(|bytes| match str::from_utf8(bytes) {
            Ok(text) => (Some(text), None),
            Err(_) => (None, Some(BASE64_STANDARD.encode(bytes))),
        });
        let written = Written { key, key_b64, value, value_b64, ttl_ms: self.ttl_ms };
        serde_json::to_writer(&mut *out, &written).expect("only memory is written to");
        out.push(b'\n');
    }

    /// Reads an object, and checks that a store can hold it.
    pub(super) fn parse(json: &[u8], place: Place) -> Result<Self, String> {
        let json = str::from_utf8(json).map_err(|_| "the text is not UTF-8; save the file as UTF-8")?;
        if json == INCOMPLETE {
            return Err("the export that wrote this file has failed; repeat it".to_owned());
        }
        let fields: Fields = serde_json::from_str(json).map_err(explained)?;
        let is_of_etcd = place == Place::InEtcdAnswer || fields.is_of_etcd(json)?;
        let record = if is_of_etcd { fields.record_of_etcd()? } else { fields.record(place)? };

        if record.ttl_ms.is_some_and(|ttl_ms| ttl_ms > MAX_OP_TTL_MS) {
            return Err(format!("\"ttl_ms\" is too high; the limit is {MAX_OP_TTL_MS}"));
        }
        Op::Put(record.put()).validate().map_err(|refusal| refusal.to_string())?;
        Ok(record)
    }

    pub(super) fn put(&self) -> Put {
        let lease = self.ttl_ms.map_or(PutLease::None, |ttl_ms| PutLease::Own { ttl_ms });
        Put { key: self.key.clone(), value: Some(self.value.clone()), lease }
    }

    pub(crate) fn size_bytes(&self) -> usize {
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
