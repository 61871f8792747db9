//! The log of a stopped server, a few batches at a time. With its kept segments, it may be larger than the memory.

use std::ops::RangeInclusive;

use raft_core::{Entry, LogIndex, LogPosition};

use super::lookup::LogReader;
use super::replay::ReplayedLog;
use crate::disk::Disk;
use crate::error::OpenError;

/// About so much of a log is in memory at once.
pub(crate) const LOADED_BYTES: usize = 1 << 20;

/// A log that was checked, and whose entries are read again on demand.
#[derive(Debug)]
pub struct LogStream<D> {
    pub(crate) reader: LogReader<D>,
    pub(crate) log: ReplayedLog,
}

impl<D: Disk> LogStream<D> {
    /// Its last entry, or its base.
    pub fn last(&self) -> LogPosition {
        self.log.last()
    }

    /// Those of the `wanted` entries that the log has. Nothing follows an error.
    pub fn entries(&mut self, wanted: RangeInclusive<LogIndex>) -> impl Iterator<Item = Result<Entry, OpenError>> {
        let mut next = Some(self.log.base.index.next().max(*wanted.start()));
        let mut loaded = Vec::new().into_iter();
        std::iter::from_fn(move || {
            if loaded.len() == 0 {
                let first = self.log.position_at(next.take().filter(|index| wanted.contains(index))?)?;
                let last = self.end_of_term(first).min(*wanted.end());
                match self.reader.read(first, last, LOADED_BYTES) {
                    Ok(entries) => loaded = entries.into_iter(),
                    Err(error) => return Some(Err(error)),
                }
                next = loaded.as_slice().last().map(|entry| entry.position.index.next());
            }
            loaded.next().map(Ok)
        })
    }

    /// The disk may have later entries of the same term, which were truncated.
    fn end_of_term(&self, position: LogPosition) -> LogIndex {
        let mut known = self.log.outline.iter().chain(&self.log.entries).map(|entry| entry.position);
        known.find(|later| later.term > position.term).map_or(self.last().index, |later| later.index.previous())
    }
}
