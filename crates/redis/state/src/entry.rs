//! The entries of the log, and the reply to them. docs/internals/formats-redis.md has the layout.

use std::fmt;

use bytes::Bytes;

use crate::change::Change;
use crate::encoding::{put_number, take_number};

/// The first byte. No entry of the key-value store has it, so no client of that store can propose one of these.
const MARKER: u8 = 0x40;

const BEGIN: u8 = 0;
const IS_FIRST: u8 = 1;
const IS_LAST: u8 = 2;
const PART: u8 = 4;

/// An entry of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Entry<'a> {
    /// Begins the next epoch, whose only writer is the one that has proposed this.
    Begin,
    /// Changes the map.
    Part(Part<'a>),
}

/// A part of a batch of changes. A batch takes effect as a whole, with its last part. Most have only one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part<'a> {
    /// That of its writer.
    pub epoch: u64,
    /// Counts the parts of the epoch, from 1.
    pub number: u64,
    /// Whether it begins its batch, and so with a whole change.
    pub is_first: bool,
    /// Whether it completes its batch.
    pub is_last: bool,
    /// The next bytes of the batch's changes, cut anywhere.
    pub changes: &'a [u8],
}

impl<'a> Part<'a> {
    /// Its whole changes, if it is known where they begin.
    pub fn changes(&self) -> impl Iterator<Item = Change<'a>> + use<'a> {
        let mut rest = if self.is_first { self.changes } else { &[] };
        std::iter::from_fn(move || Change::take(&mut rest))
    }
}

impl<'a> Entry<'a> {
    /// Reads an entry; `None` if it is none of these.
    #[must_use]
    pub fn decode(bytes: &'a [u8]) -> Option<Self> {
        match *bytes {
            [MARKER, BEGIN] => Some(Self::Begin),
            [MARKER, kind, ref rest @ ..] if kind & !(IS_FIRST | IS_LAST) == PART => {
                let mut changes = rest;
                let (epoch, number) = (take_number(&mut changes)?, take_number(&mut changes)?);
                let (is_first, is_last) = (kind & IS_FIRST != 0, kind & IS_LAST != 0);
                Some(Self::Part(Part { epoch, number, is_first, is_last, changes }))
            }
            _ => None,
        }
    }

    /// Its bytes.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        let Self::Part(Part { epoch, number, is_first, is_last, changes }) = *self else {
            return Bytes::from_static(&[MARKER, BEGIN]);
        };
        let mut bytes = Vec::with_capacity(changes.len() + 16);
        bytes.extend([MARKER, PART | (u8::from(is_first) * IS_FIRST) | (u8::from(is_last) * IS_LAST)]);
        put_number(epoch, &mut bytes);
        put_number(number, &mut bytes);
        bytes.extend_from_slice(changes);
        bytes.into()
    }
}

/// The fields of a line of `raftd log`.
impl fmt::Display for Entry<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self::Part(part @ Part { epoch, number, is_first, is_last, changes }) = self else {
            return f.write_str("op=redis_begin");
        };
        write!(f, "op=redis epoch={epoch} part={number} bytes={}", changes.len())?;
        if !(*is_first && *is_last) {
            return write!(f, " first={is_first} last={is_last}");
        }
        let (puts, deletes) = part.changes().fold((0_usize, 0_usize), |(puts, deletes), change| match change {
            Change::Put { .. } | Change::Splice { .. } => (puts + 1, deletes),
            Change::Delete { count, .. } => (puts, deletes.saturating_add(count)),
        });
        write!(f, " puts={puts} deletes={deletes}")
    }
}

/// How far a state has come. It is the reply to every entry, applied or not, and a writer needs to know nothing else.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Progress {
    /// The present epoch; 0 before the first.
    pub epoch: u64,
    /// How many of its parts are applied.
    pub parts: u64,
}

impl Progress {
    /// Its bytes.
    #[must_use]
    pub fn encode(self) -> Vec<u8> {
        let mut bytes = vec![MARKER];
        put_number(self.epoch, &mut bytes);
        put_number(self.parts, &mut bytes);
        bytes
    }

    /// Reads a reply; `None` if it is that of another part of the state machine.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let rest = &mut bytes.strip_prefix(&[MARKER])?;
        Some(Self { epoch: take_number(rest)?, parts: take_number(rest)? })
    }
}
