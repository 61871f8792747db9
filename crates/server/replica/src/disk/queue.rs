//! Runs the jobs for the log, and keeps those that wait for space.

use std::collections::VecDeque;

use raft_core::{DiskId, Write};
use raft_storage::internal::FileCheck;
use raft_storage::{Disk, Storage, WriteError};

use crate::disk::jobs::{DiskCompletion, DiskJob};

/// The jobs of one disk. Jobs that find no space wait here, in order, and hold up only the jobs behind them.
#[derive(Debug)]
pub struct DiskQueue {
    waiting: VecDeque<DiskJob>,
    is_full: bool,
}

impl DiskQueue {
    /// Creates an empty queue for the disk of `storage`.
    pub const fn new<D: Disk>(storage: &Storage<D>) -> Self {
        Self { waiting: VecDeque::new(), is_full: !storage.has_space() }
    }

    /// Whether the disk is full, as last reported. While it is, [`DiskQueue::retry`] must be called about once a
    /// second.
    #[must_use]
    pub const fn is_full(&self) -> bool {
        self.is_full
    }

    /// How many jobs wait for space.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }

    /// Runs `jobs` in order, consecutive writes as one batch with one `fdatasync` (group commit). While earlier jobs
    /// wait for space, these wait behind them.
    ///
    /// # Errors
    /// If the disk fails. Completed jobs are not reported either: the server must stop at once.
    pub fn run<D: Disk>(
        &mut self,
        storage: &mut Storage<D>,
        jobs: Vec<DiskJob>,
    ) -> Result<Vec<DiskCompletion>, WriteError> {
        let is_blocked = !self.waiting.is_empty();
        self.waiting.extend(jobs);

        let mut done = Vec::new();
        if is_blocked {
            self.compact(storage)?;
        } else {
            self.work(storage, &mut done)?;
        }

        self.note_space(storage, &mut done);
        Ok(done)
    }

    /// Retries the jobs that wait for space, then recreates the ballast file.
    ///
    /// # Errors
    /// Like [`DiskQueue::run`].
    pub fn retry<D: Disk>(&mut self, storage: &mut Storage<D>) -> Result<Vec<DiskCompletion>, WriteError> {
        let mut done = Vec::new();
        self.work(storage, &mut done)?;

        if self.waiting.is_empty() {
            storage.mark_idle()?;
            storage.recreate_ballast()?;
        }

        self.note_space(storage, &mut done);
        Ok(done)
    }

    /// Marks the log as idle, in a quiet moment or at the end: see [`Storage::mark_idle`].
    ///
    /// # Errors
    /// Like [`DiskQueue::run`].
    pub fn mark_idle<D: Disk>(&mut self, storage: &mut Storage<D>) -> Result<Vec<DiskCompletion>, WriteError> {
        let mut done = Vec::new();
        storage.mark_idle()?;
        self.note_space(storage, &mut done);
        Ok(done)
    }

    /// Checks the directory: see [`Storage::check_files`]. Writing files again may fill the disk, which is reported in `done`.
    ///
    /// # Errors
    /// Like [`DiskQueue::run`].
    pub fn check_files<D: Disk>(
        &mut self,
        storage: &mut Storage<D>,
        done: &mut Vec<DiskCompletion>,
    ) -> Result<FileCheck, WriteError> {
        let check = storage.check_files()?;
        self.note_space(storage, done);
        Ok(check)
    }

    fn work<D: Disk>(&mut self, storage: &mut Storage<D>, done: &mut Vec<DiskCompletion>) -> Result<(), WriteError> {
        match self.run_in_order(storage, done) {
            Err(WriteError::NoSpace { .. }) => self.compact(storage),
            outcome => outcome,
        }
    }

    /// Runs the jobs in order. The job that finds no space stays in the queue, with all behind it.
    fn run_in_order<D: Disk>(
        &mut self,
        storage: &mut Storage<D>,
        done: &mut Vec<DiskCompletion>,
    ) -> Result<(), WriteError> {
        while let Some(job) = self.waiting.pop_front() {
            match job {
                DiskJob::Write(write, voted_disk) => self.append(storage, write, voted_disk, done)?,
                DiskJob::Formation(formation) => match storage.write_formation(formation.clone()) {
                    Ok(()) => done.push(DiskCompletion::FormationSynced),
                    Err(error) => {
                        self.waiting.push_front(DiskJob::Formation(formation));
                        return Err(error);
                    }
                },
                DiskJob::Compact { through } => storage.compact(through)?,
                DiskJob::RewriteLog { base, entries } => {
                    let rewritten = storage.rewrite_log(base, &entries);
                    // Without space, scrubbing finds the corruption again in its next round.
                    if !matches!(rewritten, Err(WriteError::NoSpace { .. })) {
                        rewritten?;
                    }
                }
                DiskJob::CheckSmallFiles => match storage.check_small_files() {
                    Ok(()) | Err(WriteError::NoSpace { .. }) => {}
                    Err(error) => return Err(error),
                },
            }
        }

        Ok(())
    }

    /// Writes `first` together with the writes that directly follow it.
    fn append<D: Disk>(
        &mut self,
        storage: &mut Storage<D>,
        first: Write,
        mut voted_disk: Option<DiskId>,
        done: &mut Vec<DiskCompletion>,
    ) -> Result<(), WriteError> {
        let mut number = first.number;
        let mut batch = vec![first];
        let is_write = |next: &mut DiskJob| matches!(next, DiskJob::Write(..));
        while let Some(DiskJob::Write(write, disk)) = self.waiting.pop_front_if(is_write) {
            // Only the last hard state of a batch is written.
            if write.hard_state.is_some() {
                voted_disk = disk;
            }
            number = write.number;
            batch.push(write);
        }

        // One sync serves the whole batch, and the number of its last write confirms the earlier ones too.
        let appended = storage.append_with_vote(&batch, voted_disk);
        if appended.is_ok() {
            done.push(DiskCompletion::Persisted(number));
        } else {
            for write in batch.into_iter().rev() {
                self.waiting.push_front(DiskJob::Write(write, voted_disk));
            }
        }
        appended
    }

    /// Compaction frees space, so it overtakes the jobs that wait for space. That is safe: a snapshot on disk covers
    /// what it discards.
    fn compact<D: Disk>(&mut self, storage: &mut Storage<D>) -> Result<(), WriteError> {
        let mut through = None;
        self.waiting.retain(|waiting| match waiting {
            DiskJob::Compact { through: index } => {
                through = through.max(Some(*index));
                false
            }
            DiskJob::Write(_, _) | DiskJob::Formation(_) | DiskJob::RewriteLog { .. } | DiskJob::CheckSmallFiles => {
                true
            }
        });

        through.map_or(Ok(()), |through| storage.compact(through))
    }

    fn note_space<D: Disk>(&mut self, storage: &Storage<D>, done: &mut Vec<DiskCompletion>) {
        let is_full = !storage.has_space();
        if is_full != self.is_full {
            self.is_full = is_full;
            done.push(if is_full { DiskCompletion::Full } else { DiskCompletion::HasSpace });
        }
    }
}
