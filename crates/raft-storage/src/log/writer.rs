//! Appends batches to the log (§10.2.1): one write and one `fdatasync` each.
//!
//! Invariants:
//! - A batch only overwrites durable filler, so it never depends on a new file size.
//! - At least one sector of durable filler follows the last batch, so a truncated file never looks like a complete log.
//! - A segment that has its name has a durable header, and the previous segment is complete.
//! - Only filler and new segments allocate space, and nothing depends on them yet. After a lack of space
//!   ([`WriteError::NoSpace`]) the log is as before the call.

use std::collections::VecDeque;

use raft_core::{Entry, LogIndex, LogPosition, Write};

use super::active_segment::{ActiveSegment, create_segment, reuse_file};
use super::batch::{BatchBuilder, MAX_BATCH_BYTES};
use super::recovery::LastSegment;
use super::replay::{ReplayedLog, SegmentEntries};
use super::segment::{LogEnd, SegmentHeader, Unit};
use super::spares::Spares;
use super::tags::inherit_key;
use crate::disk::{Disk, DiskFile};
use crate::error::{OpenError, WriteError, cannot_write};
use crate::hard_state::HardStateFile;
use crate::identity::Identity;
use crate::options::RandomSource;

/// The smallest size of a segment in bytes. Smaller settings count as this one.
pub const MIN_SEGMENT_BYTES: u64 = 4096;

/// More than the batches between two checks of the files. A program may never check them.
const MAX_LANDMARKS: usize = 16_384;

/// A change that a write makes to the log.
enum Change<'a> {
    Restart(LogPosition),
    Truncation(LogIndex),
    Entry(&'a Entry),
}

/// Returns the changes in the order in which they apply.
fn changes_of(write: &Write) -> impl Iterator<Item = Change<'_>> {
    let restart = write.restart_after.map(Change::Restart);
    let truncation = write.truncate_from.map(Change::Truncation);
    restart.into_iter().chain(truncation).chain(write.entries.iter().map(Change::Entry))
}

/// What the writer needs and does not own.
pub(crate) struct WriterContext<'a, D: Disk> {
    pub(crate) disk: &'a mut D,
    pub(crate) random: &'a mut RandomSource,
    pub(crate) hard_state: &'a mut HardStateFile<D::File>,
    /// The feature level from which new segments have tags.
    pub(crate) tags_level: Option<u32>,
    pub(crate) has_ballast: bool,
}

impl<D: Disk> WriterContext<'_, D> {
    fn allows_tags(&self) -> bool {
        self.tags_level.is_some_and(|level| level <= self.hard_state.durable().feature_level)
    }
}

/// The beginning of a batch, by which a file is recognised as the one that was written.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Landmark {
    pub(crate) segment: u64,
    pub(crate) offset: u64,
    pub(crate) bytes: [u8; 32],
}

/// The open end of the log.
#[derive(Debug)]
pub(crate) struct LogWriter<F> {
    identity: Identity,
    segment_bytes: u64,
    segment: ActiveSegment<F>,
    /// The end of the last batch.
    end: LogEnd,
    /// The index of the last entry, including the batch that is being built.
    last_index: LogIndex,
    /// The segments of the log, the active one last.
    segments: VecDeque<SegmentEntries>,
    /// How many of the first segments are compacted, and stay only for the [retention](crate::internal::Retention).
    compacted: usize,
    /// How many changes of the current call are durable. It stays above 0 only after a lack of space: the call is then
    /// retried, and continues there.
    changes_done: usize,
    /// Whether the last batch may not be empty. Then an empty one is needed to prove it durable.
    is_unmarked: bool,
    batch: BatchBuilder,
    /// Of the latest batches, until the check of the files takes them.
    pub(crate) landmarks: VecDeque<Landmark>,
    pub(crate) spares: Spares,
}

impl<F: DiskFile> LogWriter<F> {
    /// Opens the end of a recovered log.
    pub(crate) fn reopen<D: Disk<File = F>>(
        disk: &mut D,
        segment_bytes: u64,
        log: &ReplayedLog,
        last_segment: &LastSegment,
    ) -> Result<Self, OpenError> {
        let segment = ActiveSegment::reopen(disk, last_segment)?;
        Ok(Self {
            identity: segment.header.identity,
            segment_bytes,
            segment,
            end: log.end,
            last_index: log.end.last_index,
            segments: log.segments.clone(),
            compacted: 0,
            changes_done: 0,
            is_unmarked: log.is_unmarked,
            batch: BatchBuilder::default(),
            landmarks: VecDeque::new(),
            spares: Spares::default(),
        })
    }

    /// Returns the number of the oldest segment.
    pub(crate) fn first_segment(&self) -> u64 {
        self.segments.front().map_or(0, |span| span.number)
    }

    /// Returns the numbers of the segments that a start would need.
    pub(crate) fn needed_segments(&self) -> impl Iterator<Item = u64> {
        self.segments.iter().skip(self.compacted).map(|span| span.number)
    }

    /// Appends the log changes of all `writes`; durable on return. They need a single batch, unless they exceed its
    /// size, truncate the log after other changes, or have several terms.
    ///
    /// After [`WriteError::NoSpace`] it must be called again with the same writes. More may follow them.
    pub(crate) fn append<D: Disk<File = F>>(
        &mut self,
        mut context: WriterContext<'_, D>,
        writes: &[Write],
    ) -> Result<(), WriteError> {
        let appended = self.append_changes(&mut context, writes);
        match appended {
            Ok(()) => self.changes_done = 0,
            Err(_) => self.discard_batch(),
        }
        appended
    }

    fn append_changes<D: Disk<File = F>>(
        &mut self,
        context: &mut WriterContext<'_, D>,
        writes: &[Write],
    ) -> Result<(), WriteError> {
        self.batch.begin(self.last_index);
        let mut gathered = 0;

        for change in writes.iter().flat_map(changes_of).skip(self.changes_done) {
            if !self.fits(&change) {
                self.write_batch(context)?;
                self.batch.begin(self.last_index);
                self.changes_done += std::mem::take(&mut gathered);
            }

            self.push(&change)?;
            gathered += 1;
        }

        if self.batch.is_empty() { Ok(()) } else { self.write_batch(context) }
    }

    /// Drops the changes that were gathered but not written.
    fn discard_batch(&mut self) {
        self.last_index = self.end.last_index;
    }

    /// Appends an empty batch, unless the last one is empty, and fills ahead.
    pub(crate) fn mark_idle<D: Disk<File = F>>(&mut self, mut context: WriterContext<'_, D>) -> Result<(), WriteError> {
        if self.is_unmarked {
            self.batch.begin(self.last_index);
            self.write_batch(&mut context)?;
        }
        self.segment.fill_ahead(self.segment_bytes())
    }

    /// Shortens the active segment, if its file is a reused one.
    pub(crate) fn cut_old_tail(&mut self) -> Result<(), WriteError> {
        self.segment.cut_old_tail()
    }

    /// The size of the active segment.
    const fn segment_bytes(&self) -> u64 {
        self.segment.header.unit.segment_bytes(self.segment_bytes)
    }

    /// Whether the change fits the current batch. A restart or a truncation needs a new one.
    fn fits(&self, change: &Change<'_>) -> bool {
        let header = &self.segment.header;
        let in_segment = header.sectors().capacity(self.segment_bytes() - 2 * header.unit.bytes());
        let in_segment = usize::try_from(in_segment).unwrap_or(usize::MAX);

        match change {
            Change::Restart(_) | Change::Truncation(_) => self.batch.is_empty(),
            Change::Entry(entry) => self.batch.takes(entry, in_segment.min(MAX_BATCH_BYTES)),
        }
    }

    fn push(&mut self, change: &Change<'_>) -> Result<(), WriteError> {
        let last = self.last_index;
        match *change {
            Change::Restart(after) => {
                self.batch.begin_restart(after);
                self.last_index = after.index;
            }
            Change::Truncation(from) => {
                assert!(from.0 > 0 && from <= last.next(), "truncation from {from} of a log that ends at {last}");
                self.last_index = from.previous();
                self.batch.begin_truncation(self.last_index);
            }
            Change::Entry(entry) => {
                let index = entry.position.index;
                assert!(index == last.next(), "entry {entry} right after a log that ends at {last}");
                self.batch.push(entry)?;
                self.last_index = index;
            }
        }

        Ok(())
    }

    /// Records that the log continues after `base`; durable on return.
    pub(crate) fn restart<D: Disk<File = F>>(
        &mut self,
        mut context: WriterContext<'_, D>,
        base: LogPosition,
    ) -> Result<(), WriteError> {
        self.push(&Change::Restart(base))?;
        self.write_batch(&mut context)
    }

    /// Replaces the log by a new one with `entries`, which follow `base`. It begins two numbers after the last segment.
    /// From the moment it has its name, the old segments are ignored.
    pub(crate) fn rewrite<D: Disk<File = F>>(
        &mut self,
        mut context: WriterContext<'_, D>,
        base: LogPosition,
        entries: &[Entry],
    ) -> Result<(), WriteError> {
        assert_eq!(
            entries.last().map_or(base.index, |last| last.position.index),
            self.end.last_index,
            "all of the log"
        );

        let number = self.segment.header.number + 2;
        let start = LogEnd { batch: self.end.batch, chain: self.end.chain, last_index: base.index };
        let header = self.new_header(&mut context, number, start);
        let (segment, end) = create_segment(context.disk, header, self.segment_bytes, entries)?;

        context.hard_state.note_segment(number)?;
        (self.segment, self.end) = (segment, end);

        let mut span = SegmentEntries::new(number);
        span.note(self.end.last_index);
        self.segments = VecDeque::from([span]);
        self.compacted = 0;

        // The damage may be in any file of the old log.
        self.spares.give_up();
        self.is_unmarked = !entries.is_empty();
        Ok(())
    }

    /// Marks the segments without an entry after `through` as compacted, except the active one.
    pub(crate) fn compact(&mut self, through: LogIndex) {
        let complete = self.segments.iter().take(self.segments.len() - 1);
        let covered = complete.take_while(|span| span.highest <= through).count();
        self.compacted = self.compacted.max(covered);
    }

    pub(crate) const fn has_compacted(&self) -> bool {
        self.compacted > 0
    }

    /// Takes the compacted segments but the last `kept_bytes` out of the log.
    pub(crate) fn retire_compacted<D: Disk<File = F>>(
        &mut self,
        disk: &mut D,
        kept_bytes: u64,
    ) -> Result<(), WriteError> {
        let kept = usize::try_from(kept_bytes.div_ceil(self.segment_bytes())).unwrap_or(usize::MAX);
        let count = self.compacted.saturating_sub(kept);

        let numbers: Vec<u64> = self.segments.drain(..count).map(|span| span.number).collect();
        self.compacted -= count;
        self.spares.retire(disk, &numbers)
    }

    /// Removes the files of compacted segments that will not be reused, or has them removed.
    pub(crate) fn remove_waste<D: Disk<File = F>>(&mut self, disk: &mut D) -> Result<(), WriteError> {
        // Only the log can free spares when it finds no space. So there must be enough for others, above all for a snapshot.
        let peak_bytes = (self.segments.len() + self.spares.len()) as u64 * self.segment_bytes();
        if self.spares.len() > 0 && disk.available_bytes().is_some_and(|available| available < peak_bytes) {
            self.spares.give_up();
        }

        self.spares.remove_waste(disk, self.first_segment())
    }

    /// Frees the space of all segments that have left the log. Returns whether there was any.
    pub(crate) fn remove_retired<D: Disk<File = F>>(&mut self, disk: &mut D) -> Result<bool, WriteError> {
        self.spares.remove_all(disk, self.first_segment())
    }

    fn write_batch<D: Disk<File = F>>(&mut self, context: &mut WriterContext<'_, D>) -> Result<(), WriteError> {
        let SegmentHeader { unit, has_tags, number: current, .. } = self.segment.header;
        let is_first = self.segment.end == unit.first_batch_at();
        let is_full = self.segment.end + self.segment.needed_for(&self.batch) > self.segment_bytes();
        if is_full && !is_first {
            self.begin_segment(context)?;
        } else if unit != Unit::of(context.disk) || (context.allows_tags() && !has_tags) {
            // The feature level was raised since the segment was created, or the directory is on another disk.
            match self.begin_segment(context) {
                // Reads may wait for this batch, so the old format serves until there is space.
                Err(WriteError::NoSpace { .. }) if !context.has_ballast && self.segment.header.number == current => {}
                begun => begun?,
            }
        }

        self.segment.make_filled(self.segment.needed_for(&self.batch), self.segment_bytes())?;
        let at = self.segment.end;
        let number = self.end.batch + 1;
        let size_bytes = self.segment.header.space_for(self.batch.size_bytes() as u64);
        let (bytes, chain) = self.segment.seal(&mut self.batch, number, self.end.chain);

        let path = &self.segment.path;
        self.segment.file.write_at(at, bytes).map_err(cannot_write("write", path.clone()))?;
        self.segment.file.sync_data().map_err(cannot_write("sync", path.clone()))?;

        let segment = self.segment.header.number;
        if self.landmarks.len() == MAX_LANDMARKS {
            self.landmarks.pop_front();
        }
        self.landmarks.extend(bytes.first_chunk().map(|bytes| Landmark { segment, offset: at, bytes: *bytes }));

        self.segment.end = at + size_bytes;
        self.end = LogEnd { batch: number, chain, last_index: self.last_index };

        if self.batch.restarts() {
            self.segments.iter_mut().for_each(SegmentEntries::discard_entries);
        }
        if let Some(span) = self.segments.back_mut().filter(|_| self.batch.has_entries()) {
            span.note(self.last_index);
        }

        self.is_unmarked = !self.batch.is_empty();
        Ok(())
    }

    /// Completes the segment and begins the next one.
    fn begin_segment<D: Disk<File = F>>(&mut self, context: &mut WriterContext<'_, D>) -> Result<(), WriteError> {
        let number = self.segment.header.number + 1;
        let header = self.new_header(context, number, self.end);
        let begun = match self.spares.take(context.disk, &header) {
            Some((spare, file)) => {
                let segment_id = inherit_key(spare.header.segment_id, header.segment_id);
                reuse_file(context.disk, SegmentHeader { segment_id, ..header }, &spare, file)?
            }
            None => create_segment(context.disk, header, self.segment_bytes, &[])?,
        };

        self.spares.note_complete(self.segment.header, self.segment.filled_to);
        (self.segment, self.end) = begun;
        // Before the first batch: from here on, a missing segment is corruption.
        context.hard_state.note_segment(number)?;
        self.segments.push_back(SegmentEntries::new(number));
        Ok(())
    }

    fn new_header<D: Disk<File = F>>(
        &self,
        context: &mut WriterContext<'_, D>,
        number: u64,
        start: LogEnd,
    ) -> SegmentHeader {
        let (segment_id, unit, has_tags) = ((context.random)(), Unit::of(context.disk), context.allows_tags());
        SegmentHeader { identity: self.identity, segment_id, unit, has_tags, number, start }
    }
}
