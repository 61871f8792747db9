//! Sets of keys: one key, a prefix or a range. A wire and disk format: variants are only ever appended.

use std::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The keys of an operation, a watch or a permission.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Keys {
    /// One key.
    Key(Bytes),
    /// All keys with this prefix.
    Prefix(Bytes),
    /// A range in key order.
    Range {
        /// The first key, inclusive.
        from: Bytes,
        /// The end, exclusive; `None`: there is none.
        to: Option<Bytes>,
    },
}

/// [`Keys`] over borrowed bytes.
#[derive(Clone, Copy, Debug)]
pub(crate) enum KeysRef<'a> {
    Key(&'a [u8]),
    Prefix(&'a [u8]),
    Range { from: &'a [u8], to: Option<&'a [u8]> },
}

impl Keys {
    pub(crate) fn borrowed(&self) -> KeysRef<'_> {
        match self {
            Self::Key(key) => KeysRef::Key(key),
            Self::Prefix(prefix) => KeysRef::Prefix(prefix),
            Self::Range { from, to } => KeysRef::Range { from, to: to.as_deref() },
        }
    }

    /// The range `[from, to)`; as a prefix if it is one.
    pub fn range(from: Bytes, to: Option<Bytes>) -> Self {
        if prefix_end(&from) == to { Self::Prefix(from) } else { Self::Range { from, to } }
    }

    /// The first possible key.
    pub const fn start(&self) -> &Bytes {
        match self {
            Self::Key(start) | Self::Prefix(start) | Self::Range { from: start, .. } => start,
        }
    }

    /// The first possible key after them; `None` if there is none.
    pub fn end(&self) -> Option<Bytes> {
        match self {
            Self::Key(key) => Some([key, &[0][..]].concat().into()),
            Self::Prefix(prefix) => prefix_end(prefix),
            Self::Range { to, .. } => to.clone(),
        }
    }

    /// Whether `key` is one of them.
    pub fn contains(&self, key: &[u8]) -> bool {
        match self {
            Self::Key(only) => key == only,
            Self::Prefix(prefix) => key.starts_with(prefix),
            Self::Range { from, to } => key >= &**from && to.as_ref().is_none_or(|to| key < &**to),
        }
    }

    /// Whether a key can be in both.
    pub fn overlaps(&self, other: &Self) -> bool {
        let first = self.start().max(other.start());
        self.contains(first) && other.contains(first)
    }

    /// Those from `next` on, which is one of them.
    #[must_use]
    pub fn resumed_at(&self, next: Bytes) -> Self {
        if matches!(self, Self::Key(_)) { self.clone() } else { Self::Range { from: next, to: self.end() } }
    }
}

fn prefix_end(prefix: &[u8]) -> Option<Bytes> {
    let length = prefix.iter().rposition(|byte| *byte < u8::MAX)? + 1;
    let (last, rest) = prefix.get(..length)?.split_last()?;
    Some([rest, &[last + 1]].concat().into())
}

impl fmt::Display for Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Key(key) => write!(f, "key=\"{}\"", key.escape_ascii()),
            Self::Prefix(prefix) => write!(f, "prefix=\"{}\"", prefix.escape_ascii()),
            Self::Range { from, to: None } => write!(f, "from=\"{}\"", from.escape_ascii()),
            Self::Range { from, to: Some(to) } => {
                write!(f, "from=\"{}\" to=\"{}\"", from.escape_ascii(), to.escape_ascii())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Every set over these keys, against the list of its members.
    #[test]
    fn start_end_and_overlap_agree_with_contains() {
        let bounds = [&b""[..], b"\0", b"a", b"a\0", b"a\xff", b"b", b"\xff", b"\xff\xff"].map(Bytes::from_static);
        let ends = || bounds.iter().cloned().map(Some).chain([None]);
        let ranges = bounds.iter().flat_map(|from| ends().map(|to| Keys::range(from.clone(), to)));
        let single = bounds.iter().flat_map(|key| [Keys::Key(key.clone()), Keys::Prefix(key.clone())]);
        let all: Vec<Keys> = ranges.chain(single).collect();
        for keys in &all {
            for key in &bounds {
                let is_within = key >= keys.start() && keys.end().is_none_or(|end| *key < end);
                assert_eq!(keys.contains(key), is_within, "{keys} and {key:?}");
            }
            for other in &all {
                let share = bounds.iter().any(|key| keys.contains(key) && other.contains(key));
                assert_eq!(keys.overlaps(other), share, "{keys} and {other}");
            }
        }
        assert_eq!(Keys::range("a\x7f".into(), Some(Bytes::from_static(b"a\x80"))), Keys::Prefix("a\x7f".into()));
    }
}
