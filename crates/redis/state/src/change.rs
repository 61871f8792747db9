//! The three changes of the map, and their bytes. docs/internals/formats-redis.md has the layout.

use crate::encoding::{put_bytes, put_number, take_bytes, take_size};
use crate::tree::{Garbage, Tree};

const PUT: u8 = 1;
const SPLICE: u8 = 2;
const DELETE: u8 = 3;

/// A change of the map.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change<'a> {
    /// Stores a pair.
    Put {
        /// Its key.
        key: &'a [u8],
        /// Its value.
        value: &'a [u8],
    },
    /// Replaces the middle of a value, so that setting one bit of a long string makes a short entry.
    Splice {
        /// Its key.
        key: &'a [u8],
        /// How many bytes stay at its start and at its end.
        kept: (usize, usize),
        /// The bytes between those.
        middle: &'a [u8],
    },
    /// Deletes pairs that follow each other.
    Delete {
        /// The key of the first.
        key: &'a [u8],
        /// How many. With 0, the change does nothing.
        count: usize,
    },
}

/// The time that it takes to store or delete a pair, in units of a small write.
pub(crate) const fn effort_of(key: &[u8], value: &[u8]) -> usize {
    1 + (key.len() + value.len()) / 4_096
}

impl<'a> Change<'a> {
    /// The change that replaces `old` with `value`.
    pub(crate) fn between(key: &'a [u8], old: &[u8], value: &'a [u8]) -> Self {
        /// Below it, finding what has stayed is not worth the time.
        const MIN_SPLICED_BYTES: usize = 512;
        const STEP_BYTES: usize = 64;
        if old.len() < MIN_SPLICED_BYTES {
            return Self::Put { key, value };
        }
        let is_equal = |(left, right): &(&[u8; STEP_BYTES], &[u8; STEP_BYTES])| left == right;
        let front = old.as_chunks().0.iter().zip(value.as_chunks().0).take_while(is_equal).count();
        let ((_, old), (_, rest)) = (old.split_at(front * STEP_BYTES), value.split_at(front * STEP_BYTES));
        let back = old.as_rchunks().1.iter().rev().zip(rest.as_rchunks().1.iter().rev()).take_while(is_equal).count();
        let (middle, _) = rest.split_at(rest.len() - back * STEP_BYTES);
        if front + back == 0 {
            return Self::Put { key, value };
        }
        Self::Splice { key, kept: (front * STEP_BYTES, back * STEP_BYTES), middle }
    }

    /// Whether it deletes no pairs, and only [names a key](crate::names).
    const fn is_label(&self) -> bool {
        matches!(self, Self::Delete { count: 0, .. })
    }

    pub(crate) const fn key(&self) -> &'a [u8] {
        let (Self::Put { key, .. } | Self::Splice { key, .. } | Self::Delete { key, .. }) = *self;
        key
    }

    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        match *self {
            Self::Put { key, value } => {
                out.push(PUT);
                put_bytes(key, out);
                put_bytes(value, out);
            }
            Self::Splice { key, kept: (front, back), middle } => {
                out.push(SPLICE);
                put_bytes(key, out);
                put_number(front as u64, out);
                put_number(back as u64, out);
                put_bytes(middle, out);
            }
            Self::Delete { key, count } => {
                out.push(DELETE);
                put_bytes(key, out);
                put_number(count as u64, out);
            }
        }
    }

    /// Takes the first change from `bytes`. If that is not whole, it returns `None` and takes nothing.
    pub fn take(bytes: &mut &'a [u8]) -> Option<Self> {
        let rest = &mut &**bytes;
        let (kind, key) = (*rest.split_off_first()?, take_bytes(rest)?);
        let change = match kind {
            PUT => Self::Put { key, value: take_bytes(rest)? },
            SPLICE => Self::Splice { key, kept: (take_size(rest)?, take_size(rest)?), middle: take_bytes(rest)? },
            DELETE => Self::Delete { key, count: take_size(rest)? },
            _ => return None,
        };
        *bytes = rest;
        Some(change)
    }

    /// Applies the change, and returns its effort. One that does not fit the map does nothing, on every replica alike.
    fn apply(self, tree: &mut Tree, garbage: &mut Garbage) -> usize {
        let mut effort = 0;
        let mut put = |tree: &mut Tree, key, value: &[u8]| {
            tree.put(key, value, |old| effort += effort_of(key, old) - 1);
            effort += effort_of(key, value);
        };
        match self {
            Self::Put { key, value } => put(tree, key, value),
            Self::Splice { key, kept: (front, back), middle } => {
                let spliced = |old: &[u8]| {
                    let (front, rest) = old.split_at_checked(front)?;
                    Some([front, middle, rest.get(rest.len().checked_sub(back)?..)?].concat())
                };
                if let Some(value) = tree.get(key).and_then(spliced) {
                    put(tree, key, &value);
                }
            }
            Self::Delete { key, count } => {
                let first = tree.rank(key);
                effort += tree.remove(first..first.saturating_add(count), garbage);
            }
        }
        effort
    }
}

/// Applies the whole changes at the start of `changes`, takes them from it, and returns their effort.
pub(crate) fn apply_all(changes: &mut &[u8], tree: &mut Tree, garbage: &mut Garbage) -> usize {
    /// About as many cache misses as a processor waits for at once.
    const CHANGES_AHEAD: usize = 16;
    let (mut ahead, mut effort) = (Vec::with_capacity(CHANGES_AHEAD), 0);
    loop {
        ahead.extend(
            std::iter::from_fn(|| Change::take(changes)).filter(|change| !change.is_label()).take(CHANGES_AHEAD),
        );
        if ahead.is_empty() {
            return effort;
        }
        tree.prefetch(ahead.iter().map(Change::key));
        effort += ahead.drain(..).map(|change| change.apply(tree, garbage)).sum::<usize>();
    }
}
