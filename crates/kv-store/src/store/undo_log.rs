//! The history: for each change of a key, the block that it replaced.
//!
//! Owns: the order of the changes, and which belong to a revision. Does not own: the links between the versions of one key
//! (`history`), or how long changes are kept (`retention`).
//!
//! Changes are added at the end and swept from the beginning. So small blocks are copied into chunks, one behind the other, which
//! wastes nothing between them and frees a thousand at once. Each change has a *position*: its number among all since the start of
//! the process, from 1. The changes of a revision have consecutive positions, in key order. A change that creates a key has
//! replaced a tombstone of revision 0.

use std::collections::VecDeque;
use std::hint::black_box;
use std::ops::Range;

use super::block::{BlockRef, LargeBlock, MAX_SMALL_BLOCK_BYTES, Record};
use crate::model::Revision;

/// Each chunk is twice as large as the one before it, within these limits, so that a small store stays small.
const CHUNK_BYTES: Range<usize> = MAX_SMALL_BLOCK_BYTES.next_power_of_two()..256 << 10;
/// Large blocks do not fill a chunk, so their number ends it.
const MAX_LARGE_BLOCKS: usize = 1 << 10;
/// The distance of the positions whose chunks are noted. It is small enough that most positions are in the same chunk as the
/// last noted one.
const STRIDE: u64 = 128;
/// The capacity of a queue that is never given back.
const LEAST_ROOM: usize = 4_096;

/// The changes of consecutive revisions, and those of the open revision after them.
#[derive(Clone, Debug)]
pub(super) struct UndoLog {
    chunks: VecDeque<Chunk>,
    swept_chunks: usize,
    /// For each [`STRIDE`] positions, how many chunks were before that of the first one, including the swept ones. A snapshot
    /// looks up every version, and a binary search among the chunks would be half of its time.
    strides: VecDeque<usize>,
    /// The positions that are not swept.
    kept: Range<u64>,
    first_revision: Revision,
    /// The revision after the last [`Self::skip_to`]. The changes before it only wait to be swept.
    resumed_at: Revision,
    /// The first position of that revision. It is swept in several steps if it is large.
    first_start: u64,
    revisions: VecDeque<Finished>,
    /// The cost of the open revision so far.
    open_cost: u64,
    size_bytes: usize,
    /// Scratch space for a new block.
    buffer: Vec<u8>,
}

/// A finished revision.
#[derive(Clone, Copy, Debug)]
struct Finished {
    /// The position after its last change.
    end: u64,
    /// Its share of the history's cost. Stored, so that compacting it takes no longer for a million keys than for one.
    cost: u64,
}

#[derive(Clone, Debug)]
struct Chunk {
    /// The position of its first change.
    start: u64,
    changes: Vec<Change>,
    /// Its small blocks, up to `room_bytes` of them.
    bytes: Vec<u8>,
    room_bytes: usize,
    /// Its large blocks. Each is freed as soon as it is swept.
    large: Vec<Option<Box<LargeBlock>>>,
}

/// Where the replaced block is in its chunk, and whether the change has deleted its key.
#[derive(Clone, Copy, Debug)]
enum Change {
    Small { deletes: bool, size: u16, offset: u32 },
    Large { deletes: bool, number: u32 },
}

/// A change that was found, and not read yet.
#[derive(Clone, Copy)]
pub(super) struct Place<'a> {
    chunk: &'a Chunk,
    change: &'a Change,
}

impl<'a> Place<'a> {
    /// Loads the change into the processor's caches.
    pub(super) const fn prefetch(self) {
        black_box(*self.change);
    }

    /// The block that the change has replaced.
    pub(super) fn block(self) -> Option<BlockRef<'a>> {
        self.chunk.block(*self.change)
    }
}

/// A block that a change replaces.
pub(super) enum Replaced<'a> {
    Small(&'a [u8]),
    Large(Box<LargeBlock>),
}

impl UndoLog {
    /// No changes yet; the first one will be of `first_revision`, which is not 0.
    pub(super) fn starting_at(first_revision: Revision) -> Self {
        Self {
            chunks: VecDeque::new(),
            swept_chunks: 0,
            strides: VecDeque::from([0]),
            kept: 1..1,
            first_revision,
            resumed_at: first_revision,
            first_start: 1,
            revisions: VecDeque::new(),
            open_cost: 0,
            size_bytes: 0,
            buffer: Vec::new(),
        }
    }

    /// How much memory its blocks and their places take.
    pub(super) fn size_bytes(&self) -> usize {
        self.size_bytes + self.revisions.capacity() * size_of::<Finished>()
    }

    // --- writing -------------------------------------------------------------------------------------------------

    /// The position that the next change gets.
    pub(super) const fn next_position(&self) -> u64 {
        self.kept.end
    }

    /// Adds a change to the open revision.
    pub(super) fn push(&mut self, replaced: Replaced<'_>, deletes: bool, cost: u64) {
        let (chunk_bytes, size_bytes) = match &replaced {
            Replaced::Small(bytes) => (bytes.len(), bytes.len()),
            Replaced::Large(large) => (0, BlockRef::Large(large).size_bytes()),
        };

        self.chunk_with_room(chunk_bytes).push(replaced, deletes);
        if self.kept.end.is_multiple_of(STRIDE) {
            self.strides.push_back(self.swept_chunks + self.chunks.len() - 1);
        }

        self.kept.end += 1;
        self.open_cost += cost;
        self.size_bytes += size_of::<Change>() + size_bytes;
    }

    /// The same for a version that has no block yet, and deletes nothing.
    pub(super) fn push_record(&mut self, record: Record<'_>, cost: u64) {
        if !record.is_small() {
            return self.push(Replaced::Large(record.to_large_block()), false, cost);
        }
        let mut buffer = std::mem::take(&mut self.buffer);
        self.push(Replaced::Small(record.encode(&mut buffer)), false, cost);
        self.buffer = buffer;
    }

    fn chunk_with_room(&mut self, size_bytes: usize) -> &mut Chunk {
        let last = self.chunks.back();
        if last
            .is_none_or(|last| last.bytes.len() + size_bytes > last.room_bytes || last.large.len() == MAX_LARGE_BLOCKS)
        {
            let room_bytes = last.map_or(0, |last| 2 * last.bytes.len()).next_power_of_two();
            let changes = Vec::with_capacity(last.map_or(0, |last| last.changes.len() / 16 * 17));
            let room_bytes = room_bytes.clamp(CHUNK_BYTES.start, CHUNK_BYTES.end);
            let bytes = Vec::with_capacity(room_bytes);
            self.chunks.push_back(Chunk { start: self.kept.end, changes, bytes, room_bytes, large: Vec::new() });
        }

        self.chunks.back_mut().expect("one was added if there was none")
    }

    /// Makes the open changes the next revision.
    pub(super) fn finish_revision(&mut self) {
        self.revisions.push_back(Finished { end: self.kept.end, cost: std::mem::take(&mut self.open_cost) });
    }

    // --- reading -------------------------------------------------------------------------------------------------

    /// The block that the change at `position` has replaced, unless it is swept.
    #[inline]
    pub(super) fn get(&self, position: u64) -> Option<BlockRef<'_>> {
        self.place(position)?.block()
    }

    /// Where the change at `position` is, unless it is swept. Unlike its block, that is found without a cache miss.
    #[inline]
    pub(super) fn place(&self, position: u64) -> Option<Place<'_>> {
        if !self.kept.contains(&position) {
            return None;
        }

        let stride = usize::try_from(position / STRIDE - self.kept.start / STRIDE).ok()?;
        let first = self.strides.get(stride)?.saturating_sub(self.swept_chunks);
        let chunk = (first..).map_while(|place| self.chunks.get(place)).find(|chunk| position < chunk.end())?;
        Some(Place { chunk, change: chunk.change(position) })
    }

    /// The key of the change at `position`, which is not swept.
    pub(super) fn key(&self, position: u64) -> &[u8] {
        self.get(position).expect("the change is kept").key()
    }

    /// The positions of the open revision.
    pub(super) fn open(&self) -> Range<u64> {
        self.revisions.back().map_or(self.first_start, |last| last.end)..self.kept.end
    }

    /// The positions of `revision`; none if a part of it is swept, or it is still to come.
    pub(super) fn positions(&self, revision: Revision) -> Range<u64> {
        let Some((place, finished)) = self.finished(revision) else { return 0..0 };
        let before = place.checked_sub(1).and_then(|place| self.revisions.get(place));
        before.map_or(self.first_start, |before| before.end)..finished.end
    }

    /// The cost of those changes.
    pub(super) fn cost(&self, revision: Revision) -> u64 {
        self.finished(revision).map_or(0, |(_, finished)| finished.cost)
    }

    fn finished(&self, revision: Revision) -> Option<(usize, &Finished)> {
        let place = usize::try_from(revision.0.checked_sub(self.first_revision.0)?).ok()?;
        Some((place, self.revisions.get(place).filter(|_| revision >= self.first_whole_revision())?))
    }

    /// The first revision there is, though perhaps not all of it.
    pub(super) const fn first_revision(&self) -> Revision {
        self.first_revision
    }

    /// The first revision of which nothing is swept.
    pub(super) fn first_whole_revision(&self) -> Revision {
        let is_whole = self.kept.start == self.first_start;
        self.resumed_at.max(if is_whole { self.first_revision } else { self.first_revision.next() })
    }

    // --- sweeping ------------------------------------------------------------------------------------------------

    /// Removes the first change, which is of a finished revision. If it has deleted a key, `on_deletion` first gets that
    /// key, and the position of the change.
    pub(super) fn pop(&mut self, on_deletion: impl FnOnce(&[u8], u64)) {
        let chunk = self.chunks.front_mut().expect("a revision has a change");
        let change = *chunk.change(self.kept.start);
        let block = chunk.block(change).expect("the change is kept");
        if let Change::Small { deletes: true, .. } | Change::Large { deletes: true, .. } = change {
            on_deletion(block.key(), self.kept.start);
        }

        self.size_bytes -= size_of::<Change>() + block.size_bytes();
        if let Change::Large { number, .. } = change {
            chunk.large.get_mut(number as usize).and_then(Option::take);
        }

        self.kept.start += 1;
        if self.kept.start == chunk.end() {
            self.chunks.pop_front();
            self.swept_chunks += 1;
        }

        if self.kept.start.is_multiple_of(STRIDE) {
            self.strides.pop_front();
            give_back_room(&mut self.strides);
        }

        if self.revisions.pop_front_if(|first| first.end == self.kept.start).is_some() {
            (self.first_revision, self.first_start) = (self.first_revision.next(), self.kept.start);
            give_back_room(&mut self.revisions);
        }
    }

    /// Continues with `revision`. The changes so far are renumbered to end just before it, so that revisions stay consecutive. Their
    /// numbers only rise, so whatever holds them back from being swept still does.
    pub(super) fn skip_to(&mut self, revision: Revision) {
        (self.first_revision, self.resumed_at) = (Revision(revision.0 - self.revisions.len() as u64), revision);
    }
}

impl Chunk {
    fn push(&mut self, replaced: Replaced<'_>, deletes: bool) {
        let narrow = |number: usize| u32::try_from(number).expect("a chunk is small");
        match replaced {
            Replaced::Small(bytes) => {
                let size = u16::try_from(bytes.len()).expect("the block is small");
                self.changes.push(Change::Small { deletes, size, offset: narrow(self.bytes.len()) });
                self.bytes.extend_from_slice(bytes);
            }
            Replaced::Large(large) => {
                self.changes.push(Change::Large { deletes, number: narrow(self.large.len()) });
                self.large.push(Some(large));
            }
        }
    }

    /// The position after its last change.
    const fn end(&self) -> u64 {
        self.start + self.changes.len() as u64
    }

    fn change(&self, position: u64) -> &Change {
        let place = usize::try_from(position - self.start).unwrap_or(usize::MAX);
        self.changes.get(place).expect("the position is in this chunk")
    }

    fn block(&self, change: Change) -> Option<BlockRef<'_>> {
        match change {
            Change::Small { size, offset, .. } => {
                self.bytes.get(offset as usize..offset as usize + usize::from(size)).map(BlockRef::Small)
            }
            Change::Large { number, .. } => self.large.get(number as usize)?.as_deref().map(BlockRef::Large),
        }
    }
}

/// Gives back unused capacity after a burst.
pub(super) fn give_back_room<T>(queue: &mut VecDeque<T>) {
    if queue.capacity() > LEAST_ROOM && queue.len() < queue.capacity() / 4 {
        queue.shrink_to(queue.capacity() / 2);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::block::Block;
    use crate::store::version::Version;

    /// Every seventh key is so long that its block is large, and so are all of some thousands.
    fn key(position: u64) -> Vec<u8> {
        let is_large = position.is_multiple_of(7) || (9_000..12_000).contains(&position);
        format!("{position:0width$}", width = if is_large { 2_000 } else { 100 }).into_bytes()
    }

    #[test]
    fn changes_are_found_by_position_and_revision_until_they_are_swept_and_then_take_no_memory() {
        const CHANGES: u64 = 30_000;
        let mut log = UndoLog::starting_at(Revision(1));
        for position in 1..=CHANGES {
            assert_eq!(log.next_position(), position);
            let block = Record::unlinked(&key(position), Version::tombstone(Revision(0))).to_block(&mut Vec::new());
            match block {
                Block::Small(bytes) => log.push(Replaced::Small(&bytes), position.is_multiple_of(2), 5),
                Block::Large(large) => log.push(Replaced::Large(large), position.is_multiple_of(2), 5),
            }
            if position.is_multiple_of(3) {
                assert_eq!(log.open(), position - 2..position + 1);
                log.finish_revision();
            }
        }
        assert!((1..=CHANGES).all(|position| log.key(position) == key(position)));
        for position in 1..=CHANGES {
            let revision = Revision(position.div_ceil(3));
            let is_whole = position % 3 == 1;
            assert_eq!(log.positions(revision), if is_whole { position..position + 3 } else { 0..0 });
            assert_eq!((log.first_revision(), log.cost(revision)), (revision, if is_whole { 15 } else { 0 }));
            let mut deleted = None;
            log.pop(|key, _| deleted = Some(key.to_vec()));
            assert_eq!(deleted, position.is_multiple_of(2).then(|| key(position)));
            assert!(log.get(position).is_none());
            let mut ahead = [1, STRIDE - 1, STRIDE].map(|distance| position + distance).into_iter();
            assert!(ahead.all(|position| position > CHANGES || log.key(position) == key(position)));
        }
        assert!(log.chunks.is_empty() && log.size_bytes() <= LEAST_ROOM * size_of::<Finished>());
    }
}
