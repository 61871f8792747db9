//! Snapshots: the state as a sequence of blocks. docs/internals/formats-redis.md has the layout.
//!
//! A state that has never had an epoch has no blocks, so the snapshots of a cluster without Redis clients are what they were.

use bytes::Bytes;

use crate::encoding::{put_bytes, put_number, take_bytes, take_number, take_size};
use crate::entry::Progress;
use crate::field_deadlines;
use crate::layout::Region;
use crate::level::SECOND_LAYOUTS_KEY;
use crate::state::{State, Unfinished};
use crate::tree::{Garbage, Sums, Tree};
use crate::usage::Summary;

/// The versions have the same blocks. A later one only keeps a release from opening a map whose layouts it would misread.
const FIRST_VERSION: u8 = 1;
const SECOND_VERSION: u8 = 2;
const VERSION: u8 = 3;

/// The lowest version whose readers understand all of the map.
fn version_for(state: &State) -> u8 {
    let has_second_layouts = state.tree.get(SECOND_LAYOUTS_KEY).is_some();
    if field_deadlines::exist_in(&state.tree) {
        VERSION
    } else if has_second_layouts {
        SECOND_VERSION
    } else {
        FIRST_VERSION
    }
}

/// A snapshot that is being written.
#[derive(Debug)]
pub struct Snapshot {
    head: Option<Vec<u8>>,
    tree: Tree,
    /// The rank of the next pair.
    rank: usize,
    parts: std::vec::IntoIter<Bytes>,
}

impl Snapshot {
    /// Begins a snapshot of `state`, which later entries do not affect.
    #[must_use]
    pub fn of(state: &State) -> Self {
        let parts = state.unfinished.as_ref().map(|unfinished| unfinished.parts.clone()).unwrap_or_default();
        let head = (state.progress.epoch > 0).then(|| {
            let mut head = vec![version_for(state)];
            for number in [state.progress.epoch, state.progress.parts, state.tree.len() as u64, parts.len() as u64] {
                put_number(number, &mut head);
            }
            head.extend(state.tree.hash().to_le_bytes());
            head
        });
        Self { head, tree: state.tree.clone(), rank: 0, parts: parts.into_iter() }
    }

    /// The next block, of about `budget_bytes`; `None` after the last one.
    pub fn next_block(&mut self, budget_bytes: usize) -> Option<Vec<u8>> {
        if self.head.is_some() {
            return self.head.take();
        }
        let mut block = Vec::new();
        for (key, value) in self.tree.pairs(self.rank..usize::MAX) {
            put_bytes(key, &mut block);
            put_bytes(value, &mut block);
            self.rank += 1;
            if block.len() >= budget_bytes {
                break;
            }
        }
        if block.is_empty() { self.parts.next().map(Vec::from) } else { Some(block) }
    }
}

/// Why blocks are not a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotError {
    /// A later release has written it.
    #[error("the Redis data has version {0}, this server reads up to version {VERSION}; upgrade this server")]
    UnknownVersion(u8),
    /// No state can have written these blocks, or its memory was corrupt.
    #[error("the Redis data is corrupt: {0}; discard the snapshot and take one from another node")]
    Damaged(&'static str),
}

/// A state that is being restored from the blocks of a snapshot.
#[derive(Debug, Default)]
pub struct Restoring {
    state: State,
    /// Present if the pairs are not stored.
    checked: Option<Sums>,
    /// What the head has announced, and is still to come.
    expected: Option<Expected>,
    last_key: Option<Vec<u8>>,
    /// How many of the pairs so far are keys of a database.
    keys: u64,
}

#[derive(Debug)]
struct Expected {
    pairs: usize,
    parts: usize,
    hash: u128,
}

impl Restoring {
    /// Checks a snapshot without storing its pairs. The state that it returns is empty.
    #[must_use]
    pub fn checking() -> Self {
        Self { checked: Some(Sums::default()), ..Self::default() }
    }

    /// Adds the next block.
    ///
    /// # Errors
    /// Whatever the bytes, a [`SnapshotError`] and never a panic.
    pub fn push(&mut self, block: &[u8]) -> Result<(), SnapshotError> {
        self.push_visiting(block, &mut |_, _| {})
    }

    /// The same, and `visit` sees each pair. They can be trusted only once [`Self::finish`] has succeeded.
    pub fn push_visiting(&mut self, block: &[u8], visit: &mut impl FnMut(&[u8], &[u8])) -> Result<(), SnapshotError> {
        let (is_valid, problem) = match (&mut self.expected, block) {
            (None, [FIRST_VERSION..=VERSION, head @ ..]) => (self.take_head(head).is_some(), "its head cannot be read"),
            (None, _) => return Err(SnapshotError::UnknownVersion(block.first().copied().unwrap_or_default())),
            (Some(Expected { pairs: 1.., .. }), _) => {
                (self.take_pairs(block, visit).is_some(), "its keys are cut off, out of order or too many")
            }
            (Some(Expected { parts: 0, .. }), _) => (false, "it has too many blocks"),
            (Some(Expected { parts, .. }), _) => {
                *parts -= 1;
                let State { tree, unfinished, .. } = &mut self.state;
                let unfinished = unfinished.get_or_insert_with(|| Unfinished::of(tree));
                unfinished.add(Bytes::copy_from_slice(block), &mut Garbage::default());
                return Ok(());
            }
        };
        if is_valid { Ok(()) } else { Err(SnapshotError::Damaged(problem)) }
    }

    fn take_head(&mut self, mut head: &[u8]) -> Option<()> {
        let counter = |head: &mut &[u8]| take_number(head).filter(|number| *number < u64::MAX / 2);
        self.state.progress =
            Progress { epoch: counter(&mut head).filter(|epoch| *epoch > 0)?, parts: counter(&mut head)? };
        let (pairs, parts) = (take_size(&mut head)?, take_size(&mut head)?);
        self.expected = Some(Expected { pairs, parts, hash: u128::from_le_bytes(head.try_into().ok()?) });
        Some(())
    }

    fn take_pairs(&mut self, mut block: &[u8], visit: &mut impl FnMut(&[u8], &[u8])) -> Option<()> {
        let (expected, mut last_key) = (self.expected.as_mut()?, self.last_key.as_deref());
        while !block.is_empty() {
            let (key, value) = (take_bytes(&mut block).filter(|key| last_key < Some(key))?, take_bytes(&mut block)?);
            (expected.pairs, last_key) = (expected.pairs.checked_sub(1)?, Some(key));
            visit(key, value);
            let region = key.first().copied().and_then(Region::at);
            self.keys += u64::from(matches!(region, Some((Region::Heads, _))));
            match &mut self.checked {
                Some(sums) => *sums += Sums::of(key, value),
                None => self.state.tree.put(key, value, |_| {}),
            }
        }
        self.last_key = last_key.map(<[u8]>::to_vec);
        Some(())
    }

    /// The blocks so far in short, even if their pairs are not stored; `None` if there were none.
    #[must_use]
    pub fn summary(&self) -> Option<Summary> {
        let stored = self.state.summary()?;
        let Some(Sums { hash, size_bytes }) = self.checked else { return Some(stored) };
        Some(Summary { keys: self.keys, size_bytes, hash, ..stored })
    }

    /// The state that the snapshot was taken of.
    ///
    /// # Errors
    /// If blocks are missing, or the pairs do not have the hash that the head states.
    pub fn finish(self) -> Result<State, SnapshotError> {
        let found = self.checked.map_or(self.state.tree.hash(), |sums| sums.hash);
        match self.expected {
            Some(Expected { pairs: 1.., .. } | Expected { parts: 1.., .. }) => {
                Err(SnapshotError::Damaged("it is cut off"))
            }
            Some(Expected { hash, .. }) if hash != found => Err(SnapshotError::Damaged("its keys have another hash")),
            Some(_) | None => Ok(self.state),
        }
    }
}
