//! Reads a corrupt log as far as possible (CTRL, FAST'18).
//!
//! Where `recovery` stops, this reads on: it searches for the next valid batch, and within a corrupt batch for the next
//! valid record. Each batch header and each record has the checksum that it continues, so it can be verified without
//! what is before it. And since only this file has the segment's ID, nothing else can pass for a batch.
//!
//! The result are *fragments*: entries that once followed each other in this server's log. Between two fragments
//! something is missing, perhaps a truncation, so the entries of a fragment may have been overwritten later. By Log
//! Matching (§3.5) a fragment still determines what precedes each of its entries in every log that has it.

use std::ops::RangeBounds;

use raft_core::{Entry, LogIndex, LogPosition, Term};

use super::batch::{BatchHeader, MAX_BATCH_BYTES, MIN_RECORD_BYTES, Records, Start};
use super::buffered_file::{BufferedFile, UNREADABLE};
use super::filler::Filler;
use super::fragment::Fragment;
use super::sectors::Sectors;
use super::segment::{self, SegmentHeader, Unit};
use super::tags::Tags;
use crate::SECTOR;
use crate::disk::{Disk, DiskFile};
use crate::error::{OpenError, WriteError, cannot_open, cannot_use};

/// Receives each valid entry in the order in which they were written, truncated ones too.
pub(crate) type Visitor<'a> = &'a mut dyn FnMut(&Entry) -> Result<(), WriteError>;

/// Where the log may have ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct End {
    index: LogIndex,
    /// `None` if that entry is lost.
    term: Option<Term>,
    /// At most how many more entries may have followed.
    more: u64,
}

/// What could be read of a log.
#[derive(Debug, Default)]
pub(crate) struct SalvagedLog {
    /// The fragments, oldest first.
    pub(crate) fragments: Vec<Fragment>,
    /// The size of their loaded entries, and its limit if there is one.
    loaded_bytes: usize,
    max_bytes: Option<usize>,
    /// Earlier entries are not loaded.
    first_loaded: LogIndex,
    /// The highest segment number; 0 if there is no segment.
    pub(crate) last_segment: u64,
    /// The highest batch number.
    pub(crate) last_batch: u64,
    end: End,
    /// Whether the next entry continues the last fragment.
    is_open: bool,
    /// The sectors since the last valid batch.
    skipped: SkippedSectors,
}

/// Consecutive sectors without a valid batch.
#[derive(Clone, Copy, Debug, Default)]
struct SkippedSectors {
    /// Their number.
    sectors: u64,
    /// How many of them may have held a batch.
    suspects: u64,
    /// Whether there was intact filler. After it there was never a batch: zeros are left by an interrupted step of
    /// filler, and unreadable sectors were empty.
    has_filler: bool,
    /// Whether the file ended before any filler. It was truncated, and its size is unknown.
    is_cut: bool,
}

/// An index beyond the end of any log. It stands for one that has lost a whole segment, and with it the number of its
/// entries. Other servers receive it with conditional votes, so it is below the limit for their indices.
pub(crate) const MAX_POSSIBLE_INDEX: LogIndex = LogIndex(1 << 61);

/// More entries than any file has.
const ANY_NUMBER: u64 = MAX_POSSIBLE_INDEX.0;

impl SkippedSectors {
    /// At most how many entries were in so many of these sectors, and in what was truncated.
    const fn entries_in(self, sectors: u64) -> u64 {
        if self.is_cut { ANY_NUMBER } else { (sectors * SECTOR).div_ceil(MIN_RECORD_BYTES) }
    }
}

impl SalvagedLog {
    /// Reads the segments with the `wanted` numbers, and loads the last `max_bytes` of their entries.
    ///
    /// # Errors
    /// Only if a file cannot be opened.
    pub(crate) fn read<D: Disk>(
        disk: &mut D,
        wanted: impl RangeBounds<u64>,
        max_bytes: Option<usize>,
    ) -> Result<Self, OpenError> {
        Self::visit(disk, wanted, max_bytes, &mut |_| Ok(()))
    }

    /// The same with a visitor, whose error ends it.
    pub(crate) fn visit<D: Disk>(
        disk: &mut D,
        wanted: impl RangeBounds<u64>,
        max_bytes: Option<usize>,
        visitor: Visitor<'_>,
    ) -> Result<Self, OpenError> {
        Self { max_bytes, ..Self::default() }.read_segments(disk, wanted, visitor)
    }

    /// Reads all segments, and loads the entries from `first_loaded` on.
    pub(crate) fn read_from<D: Disk>(disk: &mut D, first_loaded: LogIndex) -> Result<Self, OpenError> {
        Self { first_loaded, ..Self::default() }.read_segments(disk, .., &mut |_| Ok(()))
    }

    fn read_segments<D: Disk>(
        mut self,
        disk: &mut D,
        wanted: impl RangeBounds<u64>,
        visitor: Visitor<'_>,
    ) -> Result<Self, OpenError> {
        let names = disk.list().map_err(cannot_use("list", disk.describe("")))?;
        for &number in segment::numbers_in(&names).range(wanted) {
            self.last_segment = number;
            let name = segment::file_name(number);
            let path = disk.describe(&name);
            match disk.open(&name).map_err(cannot_open("open", path.clone()))? {
                Some(file) => self.read_segment(number, BufferedFile::lenient(file, path)?, visitor)?,
                None => self.record_gap(ANY_NUMBER),
            }
        }
        self.record_suspect_sectors();
        Ok(self)
    }

    /// Returns the last position that this log may have had, in the order of elections: any log without it is less
    /// up-to-date. `term` is the server's latest term. `known` is an index that its log had reached in any case, by its
    /// snapshots or an earlier repair.
    pub(crate) fn floor(&self, term: Term, known: LogIndex) -> LogPosition {
        match self.end {
            End { index, term: Some(of_last), more: 0 } => LogPosition::new(of_last, index),
            End { index, more, .. } => {
                LogPosition::new(term, LogIndex(index.max(known).0.saturating_add(more)).min(MAX_POSSIBLE_INDEX))
            }
        }
    }

    /// Returns the latest term of any entry.
    pub(crate) fn latest_term(&self) -> Term {
        self.fragments.iter().filter_map(Fragment::last).map(|last| last.term).max().unwrap_or_default()
    }

    /// Returns the entries that are loaded. Other servers may miss them.
    pub(crate) fn into_entries(self) -> Vec<Vec<Entry>> {
        let fragments = self.fragments.into_iter().map(|fragment| fragment.into_loaded().entries);
        fragments.filter(|entries| !entries.is_empty()).collect()
    }

    fn read_segment<F: DiskFile>(
        &mut self,
        number: u64,
        mut window: BufferedFile<F>,
        visitor: Visitor<'_>,
    ) -> Result<(), OpenError> {
        let Some(Layout { segment_id, unit, sectors, start }) = find_layout(number, &mut window) else {
            // Without the ID filler cannot be recognised, and so not whether the file is complete.
            self.record_gap(ANY_NUMBER);
            return Ok(());
        };
        if let Some(start) = start {
            // The header says where the log stood, whatever is corrupt before it.
            let continues = self.is_open && start.batch == self.last_batch && self.end.index == start.last_index;
            if !continues {
                self.end = End { index: start.last_index, term: None, more: 0 };
                self.begin_fragment(Some(start.last_index));
            }
            self.skipped = SkippedSectors::default();
            self.last_batch = self.last_batch.max(start.batch);
        }
        let mut at = unit.first_batch_at();
        while let Some(sector) = window.sector(at)? {
            match BatchHeader::decode(sector, segment_id) {
                Some((header, seed)) if header.offset == at && header.number > self.last_batch => {
                    let size_bytes = sectors.stored_bytes(header.size_bytes().min(MAX_BATCH_BYTES as u64));
                    let stored = window.slice(at, size_bytes.min(window.file_bytes - at))?;
                    self.read_batch(&header, seed, &sectors.load(stored.unwrap_or_default()), visitor)?;
                    at += unit.up(size_bytes);
                }
                _ => {
                    // Within a block, a corrupt batch may contain filler too.
                    self.skipped.has_filler |= at.is_multiple_of(unit.bytes()) && sectors.is_filler(at, sector);
                    let is_blank = [0, UNREADABLE].iter().any(|blank| sector.iter().all(|byte| byte == blank));
                    let is_unused = sectors.resembles_filler(at, sector) || (self.skipped.has_filler && is_blank);
                    self.skipped.suspects += u64::from(!is_unused);
                    self.skipped.sectors += 1;
                    at += SECTOR;
                }
            }
        }
        // The last batch of every segment is followed by filler.
        self.skipped.is_cut |= !self.skipped.has_filler;
        Ok(())
    }

    fn read_batch(
        &mut self,
        header: &BatchHeader,
        seed: u32,
        batch: &[u8],
        visitor: Visitor<'_>,
    ) -> Result<(), WriteError> {
        let missing_batches = header.number - self.last_batch - 1;
        if missing_batches > self.skipped.sectors {
            // They were not here, but in a segment that is missing.
            self.record_gap(ANY_NUMBER);
        } else if missing_batches > 0 {
            self.record_gap(self.skipped.entries_in(self.skipped.sectors));
        }
        self.skipped = SkippedSectors::default();
        self.last_batch = header.number;
        self.apply_start(&header.start);
        for record in Records::new(header, seed, header.records_in(batch)) {
            match record {
                Ok(entry) => {
                    visitor(&entry)?;
                    self.add(entry);
                }
                Err(bad) => self.record_gap(u64::from(bad.entries)),
            }
        }
        self.evict();
        Ok(())
    }

    /// Records that up to `entries` entries are missing here.
    fn record_gap(&mut self, entries: u64) {
        self.is_open = false;
        self.end.more = self.end.more.saturating_add(entries);
    }

    /// Records a gap if there were sectors that may have held a batch.
    fn record_suspect_sectors(&mut self) {
        let skipped = std::mem::take(&mut self.skipped);
        if skipped.suspects > 0 || skipped.is_cut {
            self.record_gap(skipped.entries_in(skipped.suspects));
        }
    }

    fn begin_fragment(&mut self, after: Option<LogIndex>) {
        self.fragments.push(Fragment::new(after));
        self.is_open = true;
    }

    fn open_fragment(&mut self) -> Option<&mut Fragment> {
        self.fragments.last_mut().filter(|_| self.is_open)
    }

    /// Continues where a batch says that the log stood, whatever is missing before it.
    fn apply_start(&mut self, start: &Start) {
        let after = start.after;
        if let Some(base) = start.restart_after() {
            self.fragments.clear();
            self.loaded_bytes = 0;
            self.begin_fragment(Some(after));
            self.end = End { index: after, term: Some(base.term), more: 0 };
        } else if !self.is_open || self.end.index != after {
            let begins_before = |fragment: &&mut Fragment| {
                let begins_after = fragment.after.or_else(|| fragment.first().map(|first| first.index));
                begins_after.is_some_and(|begin| begin <= after)
            };
            let mut kept = None;
            if let Some(fragment) = self.open_fragment().filter(begins_before) {
                let freed_bytes = fragment.truncate_after(after);
                kept = Some(fragment.last().map(|last| last.term));
                self.loaded_bytes -= freed_bytes;
            }
            // The truncation began before the fragment, so it is unknown what remains of the earlier ones.
            self.is_open &= kept.is_some();
            self.end = End { index: after, term: kept.flatten(), more: 0 };
        }
    }

    fn add(&mut self, entry: Entry) {
        let LogPosition { term, index } = entry.position;
        self.end = End { index, term: Some(term), more: 0 };
        let last = self.open_fragment().and_then(|fragment| fragment.last().map(|last| last.index).or(fragment.after));
        if last.is_none_or(|last| last.next() != index) {
            self.begin_fragment(None);
        }
        self.loaded_bytes += entry.size_bytes();
        let fragment = self.fragments.last_mut().expect("one is open");
        fragment.push(entry);
        if index < self.first_loaded {
            self.loaded_bytes -= fragment.evict().unwrap_or(0);
        }
    }

    /// Evicts the oldest entries. The newest matter most, since a repair works backwards from the end of the log.
    fn evict(&mut self) {
        let Some(max_bytes) = self.max_bytes else { return };
        for fragment in &mut self.fragments {
            while self.loaded_bytes > max_bytes
                && let Some(size_bytes) = fragment.evict()
            {
                self.loaded_bytes -= size_bytes;
            }
        }
    }
}

/// What it takes to read a segment.
struct Layout {
    segment_id: u128,
    unit: Unit,
    sectors: Sectors,
    /// Where the log stood when the segment was created, if that is known.
    start: Option<segment::LogEnd>,
}

/// If the header is corrupt, the first batch has the ID. No client can imitate that batch, as its checksum is seeded with the ID.
fn find_layout<F: DiskFile>(number: u64, window: &mut BufferedFile<F>) -> Option<Layout> {
    let header = window.sector(0).ok()?.and_then(|sector| SegmentHeader::decode(String::new(), sector).ok());
    if let Some(header @ SegmentHeader { segment_id, unit, start, .. }) = header.filter(|it| it.number == number) {
        return Some(Layout { segment_id, unit, sectors: header.sectors(), start: Some(start) });
    }

    let start = (number == 1).then(segment::LogEnd::default);
    [Unit::Sector, Unit::Block].into_iter().find_map(|unit| {
        let at = unit.first_batch_at();
        let sector = window.sector(at).ok()??;
        let segment_id = u128::from_le_bytes(*sector.first_chunk()?);
        let (first, _) = BatchHeader::decode(sector, segment_id)?;

        // A reused file may still begin with a batch of the segment that it held before.
        let tags = Tags::new(segment_id, number);
        if tags.resembles_filler(at, sector) {
            return None;
        }

        let sectors =
            if tags.is_own(at, sector) { Sectors::Tagged(tags) } else { Sectors::Plain(Filler::new(segment_id)) };
        let is_first = first.offset == at && first.chain == crc32c::crc32c(&segment_id.to_le_bytes());
        is_first.then_some(Layout { segment_id, unit, sectors, start })
    })
}
