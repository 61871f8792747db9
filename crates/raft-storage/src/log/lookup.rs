//! Reads entries back from the log of a running server, which does not keep them in memory.
//!
//! An index may be on the disk several times, since a truncation only appends. But an entry is identified by its term and index
//! (Log Matching, §3.5), so the first one found is the right one. The search begins at the last known batch that continues an
//! earlier index: that batch has discarded any entry with the wanted index, so the entry was written after it.

use std::collections::BTreeMap;

use raft_core::{Entry, LogIndex, LogPosition};

use super::batch::{BatchHeader, MAX_BATCH_BYTES, Records};
use super::buffered_file::BufferedFile;
use super::reader::read_header;
use super::recovery::find_segments;
use super::segment::{self, SegmentHeader};
use crate::disk::{Disk, DiskFile};
use crate::error::{OpenError, cannot_open, cannot_use, corrupt};
use crate::identity::Identity;

/// The distance between two batches whose places are remembered.
const MARK_INTERVAL_BYTES: u64 = 256 << 10;

/// Reads durable entries while the log is being written, on any thread.
#[derive(Debug)]
pub struct LogReader<D> {
    disk: D,
    identity: Identity,
    segments: BTreeMap<u64, KnownSegment>,
    /// The last read has failed, perhaps because of pages that were cached while they were written.
    distrusts_cache: bool,
}

#[derive(Debug)]
struct KnownSegment {
    header: SegmentHeader,
    /// A sparse index of the batches that were passed so far: the offset of each, and the index that it continues.
    marks: Vec<(u64, LogIndex)>,
}

/// A read in progress.
struct Wanted {
    next: LogPosition,
    last: LogIndex,
    bytes_left: usize,
    entries: Vec<Entry>,
}

impl<D: Disk> LogReader<D> {
    /// Creates a reader for the directory on `disk`, which belongs to `identity`.
    pub const fn new(disk: D, identity: Identity) -> Self {
        Self { disk, identity, segments: BTreeMap::new(), distrusts_cache: false }
    }

    /// Reads the entry at `first` and those after it, which have the same term in this log up to `last`. It stops at the end of
    /// the batch that makes them `max_bytes`.
    ///
    /// # Errors
    /// If the first entry cannot be read. [`OpenError::Damaged`] also stands for one that was compacted meanwhile.
    pub fn read(&mut self, first: LogPosition, last: LogIndex, max_bytes: usize) -> Result<Vec<Entry>, OpenError> {
        let mut wanted = Wanted { next: first, last, bytes_left: max_bytes.max(1), entries: Vec::new() };
        let searched = self.search(&mut wanted);
        self.distrusts_cache = wanted.entries.is_empty();
        if !self.distrusts_cache {
            return Ok(wanted.entries);
        }
        searched.and_then(|()| Err(corrupt(self.disk.describe(""), 0, format!("the log has lost entry {first}"))))
    }

    /// Whether the entry at `index` precedes the first segment. Unlike a read, this finds that out without a search of the whole log.
    pub fn is_removed(&mut self, index: LogIndex) -> Result<bool, OpenError> {
        self.list_segments()?;
        Ok(self.segments.values().next().is_some_and(|first| index <= first.header.start.last_index))
    }

    fn search(&mut self, wanted: &mut Wanted) -> Result<(), OpenError> {
        self.list_segments()?;
        let marks =
            self.segments.iter().flat_map(|(number, known)| known.marks.iter().map(move |mark| (*number, *mark)));
        let start = marks.rev().find(|(_, (_, after))| *after < wanted.next.index);
        let (first_number, first_at) = start.map_or((0, 0), |(number, (at, _))| (number, at));
        for (&number, known) in self.segments.range_mut(first_number..) {
            let Some(mut window) = open(&mut self.disk, number, self.distrusts_cache)? else { continue };
            let at = if number == first_number { first_at } else { known.header.unit.first_batch_at() };
            let scanned = known.scan(&mut window, at, wanted);
            unless_gone(&mut self.disk, number, scanned)?;
            if wanted.is_complete() {
                break;
            }
        }
        Ok(())
    }

    /// Forgets the segments that were removed, and reads the headers of new ones.
    fn list_segments(&mut self) -> Result<(), OpenError> {
        let names = self.disk.list().map_err(cannot_use("list", self.disk.describe("")))?;
        let (first, last) = find_segments(&self.disk, &names, 0)?;
        self.segments.retain(|number, _| (first..=last).contains(number));
        for number in first..=last {
            if !self.segments.contains_key(&number)
                && let Some(mut window) = open(&mut self.disk, number, self.distrusts_cache)?
            {
                let header = read_header(&mut window, number, self.identity, None);
                let Some(header) = unless_gone(&mut self.disk, number, header)? else { continue };
                let marks = vec![(header.unit.first_batch_at(), header.start.last_index)];
                self.segments.insert(number, KnownSegment { header, marks });
            }
        }
        Ok(())
    }
}

/// Opens a segment, unless it was compacted.
fn open<D: Disk>(disk: &mut D, number: u64, distrusts_cache: bool) -> Result<Option<BufferedFile<D::File>>, OpenError> {
    let name = segment::file_name(number);
    let path = disk.describe(&name);
    let file = disk.open(&name).map_err(cannot_open("open", path.clone()))?;
    file.iter().filter(|_| distrusts_cache).for_each(DiskFile::forget_cached);
    file.map(|file| BufferedFile::new(file, path)).transpose()
}

/// Ignores an error in a segment that was compacted while it was read.
fn unless_gone<D: Disk, T>(disk: &mut D, number: u64, read: Result<T, OpenError>) -> Result<Option<T>, OpenError> {
    match read {
        Err(_) if segment::is_gone(disk, number) => Ok(None),
        read => read.map(Some),
    }
}

impl KnownSegment {
    /// Takes the wanted entries from the batches from `at` on.
    fn scan<F: DiskFile>(
        &mut self,
        window: &mut BufferedFile<F>,
        mut at: u64,
        wanted: &mut Wanted,
    ) -> Result<(), OpenError> {
        let (segment, path) = (self.header, window.path.clone());
        let sectors = segment.sectors();
        while !wanted.is_complete()
            && let Some(sector) = window.sector(at)?
        {
            let is_valid = |batch: &BatchHeader| batch.offset == at && batch.size_bytes() <= MAX_BATCH_BYTES as u64;
            let Some((batch, seed)) =
                BatchHeader::decode(sector, segment.segment_id).filter(|(batch, _)| is_valid(batch))
            else {
                let is_end = sectors.is_filler(at, sector);
                return if is_end { Ok(()) } else { Err(corrupt(path, at, "expected a batch or filler")) };
            };
            if self.marks.last().is_none_or(|(marked, _)| at >= marked + MARK_INTERVAL_BYTES) {
                self.marks.push((at, batch.start.after));
            }
            if wanted.begins_in(&batch) {
                let stored = window.slice(at, sectors.stored_bytes(batch.size_bytes()))?;
                let loaded = sectors.load(stored.unwrap_or_default());
                let read = Records::new(&batch, seed, batch.records_in(&loaded)).read_all();
                let (entries, _) =
                    read.map_err(|bad| corrupt(path.clone(), at + sectors.stored_at(bad.in_batch()), bad.what))?;
                wanted.take(entries);
            }
            at += segment.space_for(batch.size_bytes());
        }
        Ok(())
    }
}

impl Wanted {
    fn is_complete(&self) -> bool {
        self.next.index > self.last || self.bytes_left == 0
    }

    fn begins_in(&self, batch: &BatchHeader) -> bool {
        let indices = batch.start.after.0 + 1..=batch.start.after.0 + u64::from(batch.record_count);
        batch.start.term == self.next.term && indices.contains(&self.next.index.0)
    }

    fn take(&mut self, batch: Vec<Entry>) {
        let indices = self.next.index..=self.last;
        for entry in batch.into_iter().filter(|entry| indices.contains(&entry.position.index)) {
            self.next.index = entry.position.index.next();
            self.bytes_left = self.bytes_left.saturating_sub(entry.size_bytes());
            self.entries.push(entry);
        }
    }
}
