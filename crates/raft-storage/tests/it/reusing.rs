//! Shared helpers for a log that reuses its files.

use raft_core::{Entry, LogIndex};
use raft_storage::{Disk as _, MemDisk, Snapshots, Storage};

use crate::helpers::{append, command, small_segments};
use crate::snapshot_helpers::{at, take};

pub(crate) const SEGMENT_BYTES: u64 = 32 << 10;

/// A running server. All its entries have the same bytes, so that most new sectors differ from old ones only by their tags.
pub(crate) struct Reusing {
    pub(crate) disk: MemDisk,
    pub(crate) storage: Storage<MemDisk>,
    pub(crate) last_index: u64,
}

pub(crate) fn same(index: u64) -> Entry {
    command(1, index, &[7; 1_700])
}

pub(crate) fn large(index: u64) -> Entry {
    command(1, index, &vec![7; 1 << 20])
}

impl Reusing {
    pub(crate) fn new(disk: MemDisk, segment_bytes: u64) -> Self {
        let (mut storage, recovered) = Storage::open(disk.clone(), small_segments(1, segment_bytes)).unwrap();
        storage.reuse_segments_from(0);

        let last_index = recovered.entries.last().map_or(recovered.base, |last| last.position).index.0;
        Self { disk, storage, last_index }
    }

    /// A log of one segment, with `count` spares.
    pub(crate) fn with_spares(disk: MemDisk, count: usize) -> Self {
        let mut log = Self::new(disk, SEGMENT_BYTES);
        log.append();
        log.begin_segments(count);
        log.compact();
        assert_eq!((log.segments().len(), log.retired().len()), (1, count));
        log
    }

    pub(crate) fn append(&mut self) {
        self.last_index += 1;
        append(&mut self.storage, &[same(self.last_index)]);
    }

    /// Appends until `count` more segments have begun.
    pub(crate) fn begin_segments(&mut self, count: usize) {
        let wanted = self.segments().len() + count;
        while self.segments().len() < wanted {
            self.append();
        }
    }

    /// Appends large entries until the log has so many segments.
    pub(crate) fn append_large_until(&mut self, segments: usize) {
        while self.segments().len() < segments {
            self.last_index += 1;
            append(&mut self.storage, &[large(self.last_index)]);
        }
    }

    pub(crate) fn take_snapshot(&self) {
        let mut snapshots = Snapshots::new(self.disk.clone(), self.storage.identity());
        take(&mut snapshots, at(self.last_index, 1)).unwrap();
        snapshots.remove_all_but(&[at(self.last_index, 1)]).unwrap();
    }

    pub(crate) fn compact(&mut self) {
        self.take_snapshot();
        self.storage.compact(LogIndex(self.last_index)).unwrap();
    }

    pub(crate) fn segments(&self) -> Vec<String> {
        self.log_files(false)
    }

    /// The files that compaction has taken out of the log.
    pub(crate) fn retired(&self) -> Vec<String> {
        self.log_files(true)
    }

    pub(crate) fn active(&self) -> String {
        self.segments().pop().unwrap()
    }

    pub(crate) fn image(&self) -> Vec<u8> {
        self.disk.contents(&self.active()).unwrap()
    }

    fn log_files(&self, is_temporary: bool) -> Vec<String> {
        let mut names = self.disk.list().unwrap();
        names.retain(|name| name.starts_with("log-") && name.contains(".tmp") == is_temporary);
        names.sort();
        names
    }
}
