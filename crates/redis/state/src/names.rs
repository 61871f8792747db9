//! The keys that an entry changes, for `raftd log` and the live view. They are read from the entry alone, without a state.
//!
//! # Labels
//! A change of a key's head has its name. An element is stored under a number, though, and a deletion does not say whether it
//! is an expiry or a flush. So the writer adds a label: a deletion of no pairs, whose key has what is missing. Every release
//! applies that as nothing, so labels need no feature level. Release 0.1.2 writes none, and its changes of elements stay unnamed.

use std::borrow::Cow;

use crate::change::Change;
use crate::entry::{Part, Progress};
use crate::layout::{LABELS, Region, SCRIPTS, SETTINGS};

/// A name can have megabytes, and a label has at most so much of it.
pub const MAX_NAME_BYTES: usize = 256;

/// What happens to a key. The numbers are those in labels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    /// It is created, or gets another value, element or deadline.
    Changed = 0,
    /// It is deleted because its deadline has passed.
    Expired = 1,
    /// All keys of its database are deleted. The name is empty.
    Flushed = 2,
    /// A command deletes it.
    Deleted = 3,
}

impl Action {
    const ALL: [Self; 4] = [Self::Changed, Self::Expired, Self::Flushed, Self::Deleted];
}

/// What a change is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject<'a> {
    /// A key, with at most [`MAX_NAME_BYTES`] of its name.
    Key {
        /// What happens to it.
        action: Action,
        /// Its database.
        database: u8,
        /// The beginning of its name.
        name: &'a [u8],
    },
    /// The loaded scripts.
    Scripts,
    /// A setting.
    Settings,
    /// The receipt of a blocking pop.
    Receipts,
}

impl<'a> Subject<'a> {
    /// Returns `None` for elements and deadlines, which come with a label or a head.
    fn of(change: Change<'a>) -> Option<Self> {
        let (first_byte, rest) = change.key().split_first()?;
        match *first_byte {
            SCRIPTS => Some(Self::Scripts),
            SETTINGS => Some(Self::Settings),
            LABELS => {
                let (&[action, database], name) = rest.split_first_chunk()?;
                Some(Self::Key { action: *Action::ALL.get(usize::from(action))?, database, name: shortened(name) })
            }
            _ => match Region::at(*first_byte)? {
                (Region::Heads, database) => Some(Self::of_head(change, database, shortened(rest))),
                (Region::Receipts, _) => Some(Self::Receipts),
                (Region::Elements | Region::Deadlines, _) => None,
            },
        }
    }

    const fn of_head(change: Change<'_>, database: u8, name: &'a [u8]) -> Self {
        match change {
            Change::Put { .. } | Change::Splice { .. } => Self::Key { action: Action::Changed, database, name },
            Change::Delete { count: 1, .. } => Self::Key { action: Action::Deleted, database, name },
            // Nothing else deletes more than a head at once. This finds the flushes that have no label.
            Change::Delete { .. } => Self::Key { action: Action::Flushed, database, name: &[] },
        }
    }

    /// Whether `next` is the deletion that this label has announced.
    fn explains(self, next: Self) -> bool {
        let Self::Key { action: Action::Deleted, database, name } = next else { return false };
        self == Self::Key { action: Action::Expired, database, name }
            || self == Self::Key { action: Action::Flushed, database, name: &[] }
    }
}

/// Who has made a large deletion. It is a label, and the first change of the batch that begins with that request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signature<'a> {
    /// The command.
    pub command: Cow<'a, str>,
    /// The address of its client.
    pub address: Cow<'a, str>,
    /// The user of its client.
    pub user: Cow<'a, str>,
}

impl<'a> Signature<'a> {
    /// The second byte is that of no [`Action`].
    const START: [u8; 2] = [LABELS, 0xff];

    /// The signature that `part` begins with, if any.
    pub fn of(part: &Part<'a>) -> Option<Self> {
        let text = part.changes().next()?.key().strip_prefix(&Self::START)?;
        let mut fields = text.splitn(3, |byte| *byte == b' ').map(String::from_utf8_lossy);
        Some(Self { command: fields.next()?, address: fields.next()?, user: fields.next()? })
    }

    pub(crate) fn key(&self) -> Vec<u8> {
        let Self { command, address, user } = self;
        [&Self::START, format!("{command} {address} {user}").as_bytes()].concat()
    }
}

pub(crate) fn shortened(name: &[u8]) -> &[u8] {
    name.get(..MAX_NAME_BYTES).unwrap_or(name)
}

/// What these changes are about, in order and without immediate repetitions.
pub fn subjects<'a>(changes: impl Iterator<Item = Change<'a>>) -> Vec<Subject<'a>> {
    let mut subjects: Vec<_> = changes.filter_map(Subject::of).collect();
    subjects.dedup_by(|next, previous| next == previous || previous.explains(*next));
    subjects
}

/// Reads the parts of a log in order. A change may be cut anywhere, so a later part of a batch cannot be read on its own.
#[derive(Debug, Default)]
pub struct PartReader {
    /// The part that was read last.
    last: Progress,
    changes: Vec<u8>,
    /// How much of those is whole changes, which were returned already.
    read_bytes: usize,
}

impl PartReader {
    /// What the changes that end in `part` are about; nothing if the part before it was not read.
    pub fn read(&mut self, part: &Part<'_>) -> Vec<Subject<'_>> {
        let is_next = part.epoch == self.last.epoch && part.number.checked_sub(1) == Some(self.last.parts);
        if part.is_first {
            self.changes.clear();
        } else if is_next {
            self.changes.drain(..self.read_bytes);
        } else {
            return Vec::new();
        }
        self.last = Progress { epoch: part.epoch, parts: part.number };
        self.changes.extend_from_slice(part.changes);

        let mut rest = self.changes.as_slice();
        let subjects = subjects(std::iter::from_fn(|| Change::take(&mut rest)));
        self.read_bytes = self.changes.len() - rest.len();
        subjects
    }
}
