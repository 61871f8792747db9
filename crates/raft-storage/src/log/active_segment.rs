//! The segment that is being written: it is filled ahead of its batches, and followed by new segments.

use raft_core::Entry;

use super::batch::{BatchBuilder, MAX_BATCH_BYTES};
use super::recovery::LastSegment;
use super::segment::{self, LogEnd, SegmentHeader, temporary_name};
use super::spares::Spare;
use crate::SECTOR;
use crate::disk::{Disk, DiskFile};
use crate::error::{OpenError, WriteError, cannot_make_room, cannot_open, cannot_write, corrupt};
use crate::small_file::{give_name, remove_if_no_room, sync_names};

/// For how many batches of its own size a batch fills the segment. It waits for that filler, so more would lengthen the
/// slowest writes. Each step costs a sync, so fewer would lower the rate.
const BATCHES_PER_STEP: u64 = 32;
/// The smallest step of filler, in bytes. Below it, the sync takes most of the time.
const MIN_STEP_BYTES: u64 = 128 << 10;
/// The largest step of filler, in bytes. Idle logs and new segments take it too.
const MAX_STEP_BYTES: u64 = 1 << 20;

/// The segment that is being written.
#[derive(Debug)]
pub(crate) struct ActiveSegment<F> {
    pub(super) file: F,
    pub(super) path: String,
    pub(super) header: SegmentHeader,
    /// Where the next batch begins.
    pub(super) end: u64,
    /// Where the durable filler after `end` ends.
    pub(super) filled_to: u64,
    /// Whether the file may still end with the sectors of an earlier segment.
    has_old_tail: bool,
    /// For a step of filler. Writes wait for that step, and would wait as long again for new memory.
    buffer: Vec<u8>,
}

impl<F: DiskFile> ActiveSegment<F> {
    /// Opens the last segment of a recovered log. What was read may be in the page cache only, if the process was
    /// killed before its `fdatasync` or that failed. So this rewrites all that no later batch proves durable: the
    /// last batch, and the filler after it, which also overwrites a torn batch.
    pub(super) fn reopen<D: Disk<File = F>>(disk: &mut D, last: &LastSegment) -> Result<Self, OpenError> {
        let name = segment::file_name(last.header.number);
        let path = disk.describe(&name);
        let file = disk.open(&name).map_err(cannot_open("open", path.clone()))?;
        let mut file = file.ok_or_else(|| corrupt(path.clone(), 0, "the segment is missing"))?;
        file.bypass_cache();

        // A reused file may be much longer. What lies beyond any torn batch is filled again when it is needed.
        let filled_to = last.header.unit.up(last.file_bytes).min(last.end + last.header.reach());
        let has_old_tail = last.header.has_tags && last.file_bytes > filled_to;
        let mut segment =
            Self { file, path, header: last.header, end: last.end, filled_to, has_old_tail, buffer: Vec::new() };

        let batch_at = last.end - last.last_batch.len() as u64;
        segment.file.write_at(batch_at, &last.last_batch).map_err(cannot_write("write", segment.path.clone()))?;
        segment.write_filler(last.end, filled_to)?;
        Ok(segment)
    }

    /// How many bytes a batch needs, including the filler that must follow it.
    pub(super) fn needed_for(&self, batch: &BatchBuilder) -> u64 {
        self.header.space_for(batch.size_bytes() as u64) + self.header.unit.bytes()
    }

    /// Completes a batch at the end of the segment. Returns its bytes, padded with filler,
    /// and the running checksum after it.
    pub(super) fn seal<'b>(&self, batch: &'b mut BatchBuilder, number: u64, chain: u32) -> (&'b [u8], u32) {
        // A log usually ends with an empty batch, and nothing has checked the old sector of a reused file that follows it.
        let renewed_bytes = if self.header.has_tags && batch.is_empty() { self.header.unit.bytes() } else { 0 };

        let (bytes, chain) = batch.seal(self.header.segment_id, self.end, number, chain);
        let sectors = self.header.sectors();
        sectors.store(bytes, self.end);

        let batch_end = self.end + bytes.len() as u64;
        sectors.append_filler(bytes, batch_end, self.header.unit.up(batch_end) + renewed_bytes);
        (bytes, chain)
    }

    /// Fills the segment so that at least `size_bytes` of durable filler follow the last batch: what is
    /// [needed for](Self::needed_for) the next one. The smaller that batch, the less filler it waits for.
    pub(super) fn make_filled(&mut self, size_bytes: u64, segment_bytes: u64) -> Result<(), WriteError> {
        let needed = self.end + size_bytes;
        if needed <= self.filled_to {
            return Ok(());
        }

        // The unit of filler that must follow the batch is not used up.
        let batch_bytes = size_bytes - self.header.unit.bytes();
        // With powers of two, a large step ends where a small one does, however the load changes.
        let step_bytes = (batch_bytes * BATCHES_PER_STEP).next_power_of_two().clamp(MIN_STEP_BYTES, MAX_STEP_BYTES);
        let stepped = self.step_end(needed, step_bytes).min(segment_bytes);
        self.fill_to(stepped.max(needed))
    }

    /// Adds the largest step of filler if less than half of one is left. Called when there is time.
    pub(super) fn fill_ahead(&mut self, segment_bytes: u64) -> Result<(), WriteError> {
        let wanted = (self.end + MAX_STEP_BYTES / 2).min(segment_bytes);
        if wanted <= self.filled_to {
            return Ok(());
        }
        self.fill_to(self.step_end(wanted, MAX_STEP_BYTES).min(segment_bytes))
    }

    /// Cuts off what a reused file holds beyond the log, except the unit of filler that must follow the last batch. A crash leaves
    /// the file short, or long with filler or zeros, and recovery accepts each of these.
    pub(super) fn cut_old_tail(&mut self) -> Result<(), WriteError> {
        if !std::mem::take(&mut self.has_old_tail) {
            return Ok(());
        }

        self.filled_to = self.end + self.header.unit.bytes();
        self.file.truncate(self.filled_to).map_err(cannot_make_room("truncate", self.path.clone()))?;
        self.file.sync_data().map_err(cannot_make_room("sync", self.path.clone()))
    }

    /// The first end of a step at or after `offset`. All servers write about the same bytes, so the segment's random ID shifts its
    /// steps. While one server fills, the others then still make a majority.
    fn step_end(&self, offset: u64, step_bytes: u64) -> u64 {
        let random = (self.header.segment_id % u128::from(MAX_STEP_BYTES)) as u64;
        let shift = self.header.unit.up(random);
        (offset + shift).next_multiple_of(step_bytes) - shift
    }

    /// Fills the file up to offset `to`; durable on return. If there is no space, the next call writes the same filler
    /// again.
    fn fill_to(&mut self, to: u64) -> Result<(), WriteError> {
        self.write_filler(self.filled_to, to)?;
        self.filled_to = self.filled_to.max(to);
        Ok(())
    }

    /// Writes filler and syncs it.
    fn write_filler(&mut self, from: u64, to: u64) -> Result<(), WriteError> {
        let mut at = from;
        while at < to {
            let step_end = to.min(at + MAX_STEP_BYTES);
            self.buffer.clear();
            self.header.sectors().append_filler(&mut self.buffer, at, step_end);
            self.file.write_at(at, &self.buffer).map_err(cannot_make_room("write", self.path.clone()))?;
            at = step_end;
        }

        // A lack of space may show only now. Nothing depends on the filler yet.
        self.file.sync_data().map_err(cannot_make_room("sync", self.path.clone()))
    }
}

/// Creates a segment that begins with `entries`, whatever their size. Once it has its name, its header, entries and
/// first filler are durable. If there is no space, no file remains.
pub(crate) fn create_segment<D: Disk>(
    disk: &mut D,
    header: SegmentHeader,
    segment_bytes: u64,
    entries: &[Entry],
) -> Result<(ActiveSegment<D::File>, LogEnd), WriteError> {
    let made = NewSegment::begin(disk, header, segment_bytes).and_then(|mut new| {
        entries.iter().try_for_each(|entry| new.push(entry))?;
        new.finish(disk)
    });
    remove_if_no_room(disk, &temporary_name(header.number), made)
}

/// Creates a segment in the `file` of a spare, whose sectors are its filler. Its `header` must have the key of that file.
pub(super) fn reuse_file<D: Disk>(
    disk: &mut D,
    header: SegmentHeader,
    spare: &Spare,
    mut file: D::File,
) -> Result<(ActiveSegment<D::File>, LogEnd), WriteError> {
    let temporary = temporary_name(spare.header.number);
    let path = disk.describe(&temporary);
    file.write_at(0, &header.encode()).map_err(cannot_make_room("write", path.clone()))?;
    file.sync_data().map_err(cannot_make_room("sync", path))?;
    file.bypass_cache();

    let path = put_in_place(disk, &temporary, header.number)?;
    let end = header.unit.first_batch_at();
    let segment =
        ActiveSegment { file, path, header, end, filled_to: spare.filled_to, has_old_tail: true, buffer: Vec::new() };
    Ok((segment, header.first_end()))
}

/// Gives a synced file the name of segment `number`, durably. Returns its path.
fn put_in_place<D: Disk>(disk: &mut D, temporary: &str, number: u64) -> Result<String, WriteError> {
    let name = segment::file_name(number);
    give_name(disk, temporary, &name)?;
    sync_names(disk)?;
    Ok(disk.describe(&name))
}

/// A segment that still has its temporary name, and takes its first entries.
pub(crate) struct NewSegment<F> {
    segment: ActiveSegment<F>,
    segment_bytes: u64,
    end: LogEnd,
    batch: BatchBuilder,
}

impl<F: DiskFile> NewSegment<F> {
    pub(crate) fn begin<D: Disk<File = F>>(
        disk: &mut D,
        header: SegmentHeader,
        segment_bytes: u64,
    ) -> Result<Self, WriteError> {
        let segment_bytes = header.unit.segment_bytes(segment_bytes);
        let temporary = temporary_name(header.number);
        let path = disk.describe(&temporary);
        let mut file = disk.create(&temporary).map_err(cannot_make_room("create", path.clone()))?;
        file.write_at(0, &header.encode()).map_err(cannot_make_room("write", path.clone()))?;
        file.bypass_cache();
        let end = header.unit.first_batch_at();
        let mut segment =
            ActiveSegment { file, path, header, end, filled_to: SECTOR, has_old_tail: false, buffer: Vec::new() };
        segment.fill_to(MAX_STEP_BYTES.min(segment_bytes))?;

        let mut batch = BatchBuilder::default();
        batch.begin(header.start.last_index);
        Ok(Self { segment, segment_bytes, end: header.first_end(), batch })
    }

    pub(crate) fn push(&mut self, entry: &Entry) -> Result<(), WriteError> {
        if !self.batch.takes(entry, MAX_BATCH_BYTES) {
            self.write_batch()?;
        }
        self.end.last_index = entry.position.index;
        self.batch.push(entry)
    }

    fn write_batch(&mut self) -> Result<(), WriteError> {
        let Self { segment, segment_bytes, end, batch } = self;
        segment.make_filled(segment.needed_for(batch), *segment_bytes)?;

        end.batch += 1;
        let (bytes, chain) = segment.seal(batch, end.batch, end.chain);
        end.chain = chain;

        segment.file.write_at(segment.end, bytes).map_err(cannot_make_room("write", segment.path.clone()))?;
        segment.end += bytes.len() as u64;

        batch.begin(end.last_index);
        Ok(())
    }

    /// Makes it durable under its name.
    pub(crate) fn finish<D: Disk<File = F>>(mut self, disk: &mut D) -> Result<(ActiveSegment<F>, LogEnd), WriteError> {
        if self.batch.has_entries() {
            self.write_batch()?;
            self.segment.file.sync_data().map_err(cannot_make_room("sync", self.segment.path.clone()))?;
        }

        let number = self.segment.header.number;
        self.segment.path = put_in_place(disk, &temporary_name(number), number)?;
        Ok((self.segment, self.end))
    }
}
