//! Entries, as far as a viewer sees them.

use serde::{Deserialize, Serialize};

use crate::Word;
use crate::request::Detail;

/// How much of a key or a value is kept.
const MAX_TEXT_BYTES: usize = 64;
/// How many keys are kept beside the first.
const MAX_OTHER_KEYS: usize = 2;

/// The place of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// Its index.
    pub index: u64,
    /// Its term.
    pub term: u64,
}

/// Consecutive entries of one term.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    /// The index of the first.
    pub index: u64,
    /// Their number.
    pub count: u64,
    /// Their term.
    pub term: u64,
    /// What a single entry does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<Box<Command>>,
    /// The configuration in a single entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub members: Option<Box<Members>>,
}

/// A configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Members {
    /// The voters; in a joint configuration those of C_new.
    pub voters: Vec<u64>,
    /// The members without a vote.
    pub learners: Vec<u64>,
    /// In a joint configuration, the voters of C_old.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub old_voters: Option<Vec<u64>>,
}

/// What an entry does. Its size is bounded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Command {
    /// A short word that every viewer may see, such as `set`.
    pub operation: Word,
    /// The beginning of its key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The beginning of its value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    /// The beginnings of its next few keys, if it has several.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_keys: Vec<String>,
    /// Whether it may have further keys.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub more: bool,
}

impl Command {
    /// A command without key and value.
    #[must_use]
    pub const fn new(operation: &'static str) -> Self {
        Self { operation: Word::Borrowed(operation), key: None, value: None, other_keys: Vec::new(), more: false }
    }

    /// The same with a key.
    #[must_use]
    pub fn with_key(self, key: &[u8]) -> Self {
        Self { key: Some(shortened(key)), ..self }
    }

    /// The same with the first few of these keys.
    #[must_use]
    pub fn with_keys(self, keys: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Self {
        let mut keys = keys.into_iter().map(|key| shortened(key.as_ref())).fuse();
        let key = keys.next();
        let other_keys = keys.by_ref().take(MAX_OTHER_KEYS).collect();
        Self { key, other_keys, more: keys.next().is_some(), ..self }
    }

    /// The same with a value.
    #[must_use]
    pub fn with_value(self, value: &[u8]) -> Self {
        Self { value: Some(shortened(value)), ..self }
    }

    pub(crate) fn reduce_to(&mut self, detail: Detail) {
        if detail < Detail::Keys {
            self.key = None;
            self.other_keys.clear();
            self.more = false;
        }
        self.value.take_if(|_| detail < Detail::Values);
    }
}

fn shortened(bytes: &[u8]) -> String {
    match bytes.split_at_checked(MAX_TEXT_BYTES) {
        Some((kept, [_, ..])) => {
            // The cut may split a character.
            format!("{}…", String::from_utf8_lossy(kept).trim_end_matches(char::REPLACEMENT_CHARACTER))
        }
        Some(_) | None => String::from_utf8_lossy(bytes).into_owned(),
    }
}
