//! Reads the log after a crash, and decides what an invalid batch is: torn or corrupt.
//!
//! Nothing here writes. What follows the last valid batch of the last segment decides:
//!
//! | the next sector | what follows | result |
//! |---|---|---|
//! | filler | filler to the end of the file | the log ends here |
//! | filler | other bytes within the largest batch, no batch header | torn: the header did not reach the disk, other sectors did |
//! | filler | a valid batch header, or other bytes beyond the largest batch | corrupt: a later batch proves this one durable |
//! | the next header | an invalid record, a whole sector of filler in the batch, then filler | torn |
//! | the next header | an invalid record, no whole sector of filler | corrupt: all of the batch had reached the disk |
//! | anything else, or the end of the file | | corrupt: sectors are written atomically |
//!
//! With tags, filler is any sector that an earlier segment has left, and a wrong tag in a batch counts like an invalid record.
//! If the next sector is filler, and no later one has this segment's tag or ID, the log ends here whatever else follows.
//!
//! In earlier segments only the first row is valid: the next segment proves all batches durable, and its header says
//! how many there are.
//!
//! Corrupt filler counts as torn within the reach of a batch: nothing is lost, and it is rewritten. In the first sector
//! or beyond that reach it counts as corrupt. Zeros are valid everywhere after the end: an interrupted step of filler
//! leaves them.

use super::batch::BatchHeader;
use super::buffered_file::BufferedFile;
use super::reader::{Next, SegmentReader, Tail};
use super::replay::ReplayedLog;
use super::segment::{self, SegmentHeader};
use crate::SECTOR;
use crate::disk::{Disk, DiskFile};
use crate::error::{OpenError, cannot_open, corrupt};
use crate::identity::Identity;

/// A batch whose write was interrupted by a crash. It was never acknowledged, and was truncated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TornTail {
    /// The segment.
    pub path: String,
    /// Where the batch begins.
    pub offset: u64,
    /// How far its bytes reach.
    pub size_bytes: u64,
}

/// The segment that the log ends in, as the writer needs it.
#[derive(Debug)]
pub(crate) struct LastSegment {
    pub(crate) header: SegmentHeader,
    /// Where the next batch begins.
    pub(crate) end: u64,
    /// The file's size.
    pub(crate) file_bytes: u64,
    /// The bytes of the last batch, which ends at `end`; empty if there is none. All earlier batches are proved
    /// durable.
    pub(crate) last_batch: Vec<u8>,
    /// The torn batch, if there is one.
    pub(crate) torn: Option<TornTail>,
}

/// Reads the whole log, which has at least the segments up to `last_known`. Also returns its last segment. With
/// `max_bytes` it keeps only the last entries.
///
/// A compacted log begins with a later segment than the first. The caller checks that a snapshot covers what was
/// removed. Segments before a gap are ignored: a crash interrupted their removal.
pub(crate) fn read_segments<D: Disk>(
    disk: &mut D,
    names: &[String],
    identity: Identity,
    last_known: u64,
    max_bytes: Option<usize>,
) -> Result<(ReplayedLog, LastSegment), OpenError> {
    let (first, last) = find_segments(disk, names, last_known)?;
    let mut read = |mut log: ReplayedLog| {
        for number in first..last {
            read_segment(disk, number, identity, &mut log)?;
        }
        read_last_segment(disk, last, identity, &mut log).map(|last_segment| (log, last_segment))
    };
    let (mut log, mut last_segment) = read(ReplayedLog::keeping(max_bytes, None))?;
    // Cluster time continues from the stamp of the last entry.
    while log.is_last_evicted() {
        (log, last_segment) = read(ReplayedLog::keeping(max_bytes, Some(log.last().index)))?;
    }
    Ok((log, last_segment))
}

/// Returns the numbers of the log's first and last segment.
pub(crate) fn find_segments<D: Disk>(disk: &D, names: &[String], last_known: u64) -> Result<(u64, u64), OpenError> {
    let numbers = segment::numbers_in(names);
    let count = numbers.last().copied().unwrap_or(0).max(last_known).max(1);
    let first = (1..=count).rev().take_while(|number| numbers.contains(number)).last();
    first.map(|first| (first, count)).ok_or_else(|| {
        let path = disk.describe(&segment::file_name(count));
        corrupt(path, 0, format!("the segment is missing: the log has {count}"))
    })
}

/// Reads a segment that is followed by another. Whether all its batches are there shows in the next one's header.
pub(crate) fn read_segment<D: Disk>(
    disk: &mut D,
    number: u64,
    identity: Identity,
    log: &mut ReplayedLog,
) -> Result<(), OpenError> {
    let (reader, tail) = read_batches(disk, number, identity, log)?;
    match tail {
        Tail::Filler => Ok(()),
        Tail::BadBatch { at, what, .. } => {
            Err(corrupt(reader.window.path, at, format!("{what}, though the next segment proves the batch durable")))
        }
    }
}

/// Reads the last segment of the log.
pub(crate) fn read_last_segment<D: Disk>(
    disk: &mut D,
    number: u64,
    identity: Identity,
    log: &mut ReplayedLog,
) -> Result<LastSegment, OpenError> {
    let (reader, tail) = read_batches(disk, number, identity, log)?;
    classify_tail(reader, &tail)
}

/// Reads a segment up to its last valid batch.
fn read_batches<D: Disk>(
    disk: &mut D,
    number: u64,
    identity: Identity,
    log: &mut ReplayedLog,
) -> Result<(SegmentReader<D::File>, Tail), OpenError> {
    let name = segment::file_name(number);
    let path = disk.describe(&name);
    let file = disk.open(&name).map_err(cannot_open("open", path.clone()))?;
    let file = file.ok_or_else(|| corrupt(path.clone(), 0, "the segment is missing"))?;
    let mut reader = SegmentReader::begin(file, path, number, identity, log)?;
    loop {
        if let Next::Tail(tail) = reader.read_batch(log)? {
            return Ok((reader, tail));
        }
    }
}

/// Decides what follows the last valid batch of the log: nothing, a torn batch or corruption.
fn classify_tail<F: DiskFile>(reader: SegmentReader<F>, tail: &Tail) -> Result<LastSegment, OpenError> {
    let SegmentReader { mut window, header, at: end, last_batch_at } = reader;
    let path = window.path.clone();
    let file_bytes = window.file_bytes;
    // A torn batch can reach this far. After it there was only filler when it was written.
    let reach = match tail {
        Tail::Filler => end + header.reach(),
        Tail::BadBatch { header: batch, at, what } => {
            // The rest of a block is filler in any case.
            let batch_end = end + header.sectors().stored_bytes(batch.size_bytes());
            let has_filler = has_filler_sector(&mut window, &header, end, batch_end)?;
            if !has_filler {
                return Err(corrupt(path, *at, format!("{what}, and the batch has no unwritten sector")));
            }
            batch_end
        }
    };

    // Damage that a reused file has brought along is harmless, unless there is a sign of another batch.
    let has_more = matches!(tail, Tail::BadBatch { .. }) || may_be_written_after(&mut window, &header, end)?;
    let torn_to = if has_more { scan_past_end(&mut window, &header, end, reach)? } else { None };

    let last_batch = window.slice(last_batch_at, end - last_batch_at)?.unwrap_or_default().to_vec();
    let torn = torn_to.map(|torn_to| TornTail { path, offset: end, size_bytes: torn_to - end });
    Ok(LastSegment { header, end, file_bytes, last_batch, torn })
}

fn has_filler_sector<F: DiskFile>(
    window: &mut BufferedFile<F>,
    header: &SegmentHeader,
    from: u64,
    to: u64,
) -> Result<bool, OpenError> {
    let mut at = from;
    while at < to {
        if window.sector(at)?.is_some_and(|sector| header.sectors().is_filler(at, sector)) {
            return Ok(true);
        }
        at += SECTOR;
    }
    Ok(false)
}

fn may_be_written_after<F: DiskFile>(
    window: &mut BufferedFile<F>,
    header: &SegmentHeader,
    end: u64,
) -> Result<bool, OpenError> {
    let mut at = end;
    while let Some(sector) = window.sector(at)? {
        if header.sectors().may_be_written(at, sector) || BatchHeader::decode(sector, header.segment_id).is_some() {
            return Ok(true);
        }
        at += SECTOR;
    }
    Ok(false)
}

/// Reads everything after `end`. Returns the end of the last sector that is neither filler nor zeros, as it belongs to
/// a torn batch.
///
/// # Errors
/// Corruption, if there is a later batch, or anything but filler and zeros from `reach` on.
fn scan_past_end<F: DiskFile>(
    window: &mut BufferedFile<F>,
    header: &SegmentHeader,
    end: u64,
    reach: u64,
) -> Result<Option<u64>, OpenError> {
    let path = window.path.clone();
    let mut torn_to = None;
    let mut at = end;
    while let Some(sector) = window.sector(at)? {
        if !header.sectors().is_filler(at, sector) {
            let later = BatchHeader::decode(sector, header.segment_id).filter(|_| at > end);
            if let Some((later, _)) = later {
                let number = later.number;
                let what = format!("a batch is missing: batch {number} at offset {at} proves that it was durable");
                return Err(corrupt(path, end, what));
            }
            if sector.iter().any(|&byte| byte != 0) {
                if at >= reach {
                    let what = "expected filler: no torn batch reaches this far";
                    return Err(corrupt(path, at, what));
                }
                torn_to = Some(at + SECTOR);
            }
        }
        at += SECTOR;
    }
    Ok(torn_to)
}
