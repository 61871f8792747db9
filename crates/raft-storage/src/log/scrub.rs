//! Scrubbing: looks for corruption while the server runs, before the data is needed.
//!
//! A round reads the latest snapshot and then the log, a piece at a time, and checks what recovery would check. The log
//! may be written at the same time. So at its end, an invalid batch counts as corrupt only if a later one proves it
//! durable. The server then replaces the log by a snapshot and the entries in its memory ([`crate::Storage::rewrite_log`]).

use super::batch::BatchHeader;
use super::reader::{Next, SegmentReader, Tail};
use super::recovery::find_segments;
use super::replay::ReplayedLog;
use super::segment;
use crate::SECTOR;
use crate::disk::{Disk, DiskFile};
use crate::error::{Corruption, OpenError, SnapshotError, cannot_open, cannot_use, corrupt};
use crate::identity::Identity;
use crate::snapshot::{SnapshotReader, Snapshots};

/// The result of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ScrubOutcome {
    /// The piece is intact.
    Sound {
        /// Its size.
        bytes: u64,
    },
    /// The round is complete. The next step begins another one.
    Round,
    /// The log is corrupt.
    Log(Corruption),
    /// The latest snapshot is corrupt.
    Snapshot(Corruption),
}

/// Reads the files of a running server, round after round.
#[derive(Debug)]
pub struct Scrubber<D: Disk> {
    disk: D,
    identity: Identity,
    at: Cursor<D::File>,
}

#[derive(Debug)]
enum Cursor<F> {
    Begin,
    Snapshot(Box<SnapshotReader<F>>),
    /// The next segment: the one with this number, which continues `log`, or the first one after it.
    Log {
        number: u64,
        log: ReplayedLog,
    },
    Segment(Box<SegmentCheck<F>>),
}

impl<F> Cursor<F> {
    fn begin_log() -> Self {
        Self::Log { number: 0, log: ReplayedLog::default() }
    }
}

impl<D: Disk> Scrubber<D> {
    /// Creates a scrubber for the directory on `disk`, which belongs to `identity`.
    pub const fn new(disk: D, identity: Identity) -> Self {
        Self { disk, identity, at: Cursor::Begin }
    }

    /// Reads the next piece: about `max_bytes`, or a single larger batch or chunk.
    ///
    /// # Errors
    /// [`OpenError`], but not for corruption. The next step begins a new round.
    pub fn step(&mut self, max_bytes: u64) -> Result<ScrubOutcome, OpenError> {
        match std::mem::replace(&mut self.at, Cursor::Begin) {
            Cursor::Begin => self.begin(),
            Cursor::Snapshot(reader) => self.read_snapshot(reader, max_bytes),
            Cursor::Log { number, log } => self.begin_segment(number, log),
            Cursor::Segment(check) => self.read_segment(check, max_bytes),
        }
    }

    fn begin(&mut self) -> Result<ScrubOutcome, OpenError> {
        let newest = Snapshots::new(&mut self.disk, self.identity).newest_reader();
        match newest {
            Ok(Some(reader)) => {
                reader.forget_cached();
                self.at = Cursor::Snapshot(Box::new(reader));
            }
            Ok(None) => self.at = Cursor::begin_log(),
            Err(error) => return self.handle_snapshot_error(error),
        }
        Ok(ScrubOutcome::Sound { bytes: 0 })
    }

    fn read_snapshot(
        &mut self,
        mut reader: Box<SnapshotReader<D::File>>,
        max_bytes: u64,
    ) -> Result<ScrubOutcome, OpenError> {
        let mut bytes = 0;
        while bytes < max_bytes {
            match reader.next_chunk() {
                Ok(Some(chunk)) => bytes += chunk.len() as u64,
                Ok(None) => {
                    self.at = Cursor::begin_log();
                    return Ok(ScrubOutcome::Sound { bytes });
                }
                Err(error) => return self.handle_snapshot_error(error),
            }
        }
        self.at = Cursor::Snapshot(reader);
        Ok(ScrubOutcome::Sound { bytes })
    }

    /// Continues with the log, even if the snapshot is corrupt.
    fn handle_snapshot_error(&mut self, error: SnapshotError) -> Result<ScrubOutcome, OpenError> {
        self.at = Cursor::begin_log();
        // A later one may have replaced it.
        if matches!(error, SnapshotError::Unknown { .. }) {
            return Ok(ScrubOutcome::Sound { bytes: 0 });
        }
        let error = OpenError::from(error);
        error.into_corruption().map(ScrubOutcome::Snapshot)
    }

    /// Opens the first segment from `number` on.
    fn begin_segment(&mut self, number: u64, log: ReplayedLog) -> Result<ScrubOutcome, OpenError> {
        let names = self.disk.list().map_err(cannot_use("list", self.disk.describe("")))?;
        let (first, latest) = find_segments(&self.disk, &names, 0)?;
        let next = number.max(first);
        if next > latest {
            return Ok(ScrubOutcome::Round);
        }
        let log = if next == number { log } else { ReplayedLog::default() };
        let name = segment::file_name(next);
        let path = self.disk.describe(&name);
        let Some(file) = self.disk.open(&name).map_err(cannot_open("open", path.clone()))? else {
            return Ok(self.skip_compacted(next));
        };
        file.forget_cached();
        match SegmentCheck::begin(file, path, next, self.identity, log, next == latest) {
            Ok(check) => self.at = Cursor::Segment(Box::new(check)),
            Err(_) if segment::is_gone(&mut self.disk, next) => return Ok(self.skip_compacted(next)),
            Err(error) => return error.into_corruption().map(ScrubOutcome::Log),
        }
        Ok(ScrubOutcome::Sound { bytes: 0 })
    }

    fn skip_compacted(&mut self, number: u64) -> ScrubOutcome {
        self.at = Cursor::Log { number: number + 1, log: ReplayedLog::default() };
        ScrubOutcome::Sound { bytes: 0 }
    }

    fn read_segment(
        &mut self,
        mut check: Box<SegmentCheck<D::File>>,
        max_bytes: u64,
    ) -> Result<ScrubOutcome, OpenError> {
        let number = check.reader.header.number;
        let read = check.read(max_bytes);
        if segment::is_gone(&mut self.disk, number) {
            return Ok(self.skip_compacted(number));
        }

        match read {
            Ok((bytes, true)) => {
                self.at = Cursor::Log { number: number + 1, log: check.into_log() };
                Ok(ScrubOutcome::Sound { bytes })
            }
            Ok((bytes, false)) => {
                self.at = Cursor::Segment(check);
                Ok(ScrubOutcome::Sound { bytes })
            }
            Err(error) => error.into_corruption().map(ScrubOutcome::Log),
        }
    }
}

/// Checks a segment that may be written at the same time.
#[derive(Debug)]
struct SegmentCheck<F> {
    reader: SegmentReader<F>,
    /// The log so far, without its entries.
    log: ReplayedLog,
    /// Whether it is the last segment, to which batches are appended.
    is_growing: bool,
}

impl<F: DiskFile> SegmentCheck<F> {
    /// Opens segment `number`, which must continue `log`.
    fn begin(
        file: F,
        path: String,
        number: u64,
        identity: Identity,
        mut log: ReplayedLog,
        is_growing: bool,
    ) -> Result<Self, OpenError> {
        let reader = SegmentReader::begin(file, path, number, identity, &mut log)?;
        Ok(Self { reader, log, is_growing })
    }

    /// Returns what the next segment must continue. Unknown if batches may have been appended since.
    fn into_log(self) -> ReplayedLog {
        if self.is_growing { ReplayedLog::default() } else { self.log }
    }

    /// Checks the next batches, of about `max_bytes`. Returns their size, and whether the segment ends here.
    ///
    /// A batch that is being written looks corrupt. So in the last segment a later batch must prove it durable, and it
    /// must still be invalid when read again after that.
    fn read(&mut self, max_bytes: u64) -> Result<(u64, bool), OpenError> {
        let begin = self.reader.at;
        if self.is_growing {
            self.reader.window.refresh()?;
        }
        while self.reader.at - begin < max_bytes {
            let next = self.read_batch();
            let is_end = match next {
                Ok(Next::Batch) => continue,
                Ok(Next::Tail(Tail::Filler)) if !self.is_growing => true,
                Ok(Next::Tail(_)) | Err(_) => self.is_growing && !self.is_followed()?,
            };
            if is_end {
                return Ok((self.reader.at - begin, true));
            }
            self.reader.window.refresh()?;
            if !matches!(self.read_batch(), Ok(Next::Batch)) {
                return Err(self.corruption(next));
            }
        }
        Ok((self.reader.at - begin, false))
    }

    fn read_batch(&mut self) -> Result<Next, OpenError> {
        let next = self.reader.read_batch(&mut self.log);
        self.log.drop_entries();
        next
    }

    /// Whether there is a later batch.
    fn is_followed(&mut self) -> Result<bool, OpenError> {
        let SegmentReader { window, header, at: begin, .. } = &mut self.reader;
        window.refresh()?;
        let mut at = *begin + SECTOR;
        let reach = *begin + 2 * header.reach();
        while at < reach
            && let Some(sector) = window.sector(at)?
        {
            let later = BatchHeader::decode(sector, header.segment_id);
            if later.is_some_and(|(header, _)| header.offset == at && header.number > self.log.end.batch) {
                return Ok(true);
            }
            at += SECTOR;
        }
        Ok(false)
    }

    /// Returns the corruption, given what was read in place of a batch.
    fn corruption(&self, read: Result<Next, OpenError>) -> OpenError {
        let (path, at) = (self.reader.window.path.clone(), self.reader.at);
        match read {
            Err(error) => error,
            Ok(Next::Tail(Tail::BadBatch { at, what, .. })) => corrupt(path, at, what),
            Ok(Next::Batch | Next::Tail(Tail::Filler)) => {
                corrupt(path, at, "a batch is missing: a later one proves that it was durable")
            }
        }
    }
}
