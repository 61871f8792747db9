//! Reads the valid batches of a segment. Each must continue the previous one.
//!
//! What an invalid batch means is decided elsewhere: in `recovery` for a log that is not being written, in `scrub` for
//! one that is.

use super::batch::{BatchHeader, Records};
use super::buffered_file::BufferedFile;
use super::replay::ReplayedLog;
use super::segment::{LogEnd, SegmentHeader};
use crate::disk::DiskFile;
use crate::error::{OpenError, corrupt};
use crate::identity::Identity;

/// Reads a segment.
#[derive(Debug)]
pub(super) struct SegmentReader<F> {
    pub(super) window: BufferedFile<F>,
    pub(super) header: SegmentHeader,
    /// Where the next batch begins.
    pub(super) at: u64,
    /// Where the last valid batch begins; equals `at` if there is none.
    pub(super) last_batch_at: u64,
}

/// What follows the last valid batch.
pub(super) enum Next {
    /// A valid batch. Its entries were added to the log.
    Batch,
    /// Anything else.
    Tail(Tail),
}

/// What takes the place of the next batch.
pub(super) enum Tail {
    /// Filler.
    Filler,
    /// A valid header, with an invalid record or tag at this offset of the file.
    BadBatch { header: BatchHeader, at: u64, what: &'static str },
}

impl<F: DiskFile> SegmentReader<F> {
    /// Opens segment `number`, which must continue `log`.
    pub(super) fn begin(
        file: F,
        path: String,
        number: u64,
        identity: Identity,
        log: &mut ReplayedLog,
    ) -> Result<Self, OpenError> {
        let mut window = BufferedFile::new(file, path)?;
        let header = read_header(&mut window, number, identity, log.expected_start(number))?;
        log.begin_segment(&header);
        let at = header.unit.first_batch_at();
        Ok(Self { window, header, at, last_batch_at: at })
    }

    /// Reads the next batch into `log`.
    ///
    /// # Errors
    /// If there are bytes that not even an interrupted write can have left.
    pub(super) fn read_batch(&mut self, log: &mut ReplayedLog) -> Result<Next, OpenError> {
        let (segment, at, path) = (&self.header, self.at, self.window.path.clone());
        let sectors = segment.sectors();

        let Some(sector) = self.window.sector(at)? else {
            return Err(corrupt(path, at, "the file is truncated: a batch or filler is missing"));
        };
        let Some((header, seed)) = BatchHeader::decode(sector, segment.segment_id) else {
            if sectors.is_filler(at, sector) {
                return Ok(Next::Tail(Tail::Filler));
            }
            return Err(corrupt(path, at, "expected a batch or filler"));
        };
        check_sequence(&path, &header, at, log.end)?;

        let size_bytes = segment.space_for(header.size_bytes());
        if size_bytes > segment.reach() {
            return Err(corrupt(path, at + 32, "the batch exceeds the size limit"));
        }
        let Some(blocks) = self.window.slice(at, size_bytes)? else {
            return Err(corrupt(path, at, "the file is truncated within a batch"));
        };
        let stored_bytes = usize::try_from(sectors.stored_bytes(header.size_bytes())).unwrap_or(usize::MAX);
        let stored = blocks.get(..stored_bytes).unwrap_or_default();

        let batch = sectors.load(stored);
        let (entries, chain) = match Records::new(&header, seed, header.records_in(&batch)).read_all() {
            Ok(read) => read,
            Err(bad) => {
                let (at, what) = (at + sectors.stored_at(bad.in_batch()), bad.what);
                return if bad.is_intact { Err(corrupt(path, at, what)) } else { Ok(bad_batch(header, at, what)) };
            }
        };

        // A sector that the write did not reach may hold the same bytes, from an earlier segment.
        if let Some(at) = sectors.wrong_tag(at, stored) {
            return Ok(bad_batch(header, at, "a sector's tag is wrong"));
        }
        if !sectors.is_padded(at, blocks, header.size_bytes()) {
            let at = at + sectors.stored_at(header.size_bytes());
            return Err(corrupt(path, at, "the filler after the batch's last record is wrong"));
        }

        (log.end.batch, log.end.chain) = (header.number, chain);
        log.apply(&header.start, entries).map_err(|what| corrupt(path, at, what))?;
        (self.last_batch_at, self.at) = (at, at + size_bytes);
        Ok(Next::Batch)
    }
}

const fn bad_batch(header: BatchHeader, at: u64, what: &'static str) -> Next {
    Next::Tail(Tail::BadBatch { header, at, what })
}

pub(super) fn read_header<F: DiskFile>(
    window: &mut BufferedFile<F>,
    number: u64,
    expected: Identity,
    log_end: Option<LogEnd>,
) -> Result<SegmentHeader, OpenError> {
    let path = window.path.clone();
    let sector =
        window.sector(0)?.ok_or_else(|| corrupt(path.clone(), 0, "the file is truncated within its header"))?;
    let header = SegmentHeader::decode(path.clone(), sector)?;
    if header.identity != expected {
        return Err(OpenError::ForeignFile { path, found: header.identity, expected });
    }
    if header.number != number {
        return Err(corrupt(path, 56, format!("the file holds segment {}", header.number)));
    }
    if let Some(log_end) = log_end.filter(|log_end| header.start != *log_end) {
        let what = format!(
            "the segment continues batch {} at index {}, but the previous one ends with batch {} at index {}",
            header.start.batch, header.start.last_index, log_end.batch, log_end.last_index
        );
        return Err(corrupt(path, 64, what));
    }
    Ok(header)
}

/// A valid header must be that of the next batch.
fn check_sequence(path: &str, header: &BatchHeader, at: u64, end: LogEnd) -> Result<(), OpenError> {
    let what = if header.offset != at {
        format!("this batch belongs to offset {}: the disk misplaced it", header.offset)
    } else if header.number != end.batch + 1 {
        format!("found batch {}, expected batch {}", header.number, end.batch + 1)
    } else if header.chain != end.chain {
        format!("batch {} does not continue the previous batch", header.number)
    } else {
        return Ok(());
    };
    Err(corrupt(path.to_owned(), at, what))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each of the three checks suffices alone: a disk may write a whole sector to the wrong place.
    #[test]
    fn a_batch_has_one_place_one_number_and_one_predecessor() {
        let end = LogEnd { batch: 6, chain: 0xabcd, ..LogEnd::default() };
        let next = BatchHeader { segment_id: 1, offset: 1024, number: 7, chain: 0xabcd, ..BatchHeader::default() };
        let what = |header: BatchHeader| check_sequence("log", &header, 1024, end).map_err(|error| error.to_string());
        assert_eq!(what(next), Ok(()));
        for (header, part) in [
            (BatchHeader { offset: 512, ..next }, "belongs to offset 512"),
            (BatchHeader { number: 6, ..next }, "found batch 6, expected batch 7"),
            (BatchHeader { chain: 1, ..next }, "batch 7 does not continue the previous batch"),
        ] {
            assert!(what(header).is_err_and(|error| error.contains(part)), "{part}");
        }
    }
}
