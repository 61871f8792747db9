//! A [`DiskJob`] cannot name the disk that a vote is for. So for drivers that carry such jobs, it travels in [`VotedDisks`].

use raft_core::{Term, Write};
use raft_storage::{Disk, Storage, VotedDisks, WriteError};

use crate::disk::jobs::{DiskCompletion, DiskJob, LogJob};
use crate::disk::queue::DiskQueue;

pub(super) fn share_votes(jobs: Vec<LogJob>, voted_disks: Option<&VotedDisks>) -> Vec<DiskJob> {
    for LogJob { job, voted_disk } in &jobs {
        if let (Some(voted_disks), Some(term), Some(disk)) = (voted_disks, term_in(job), voted_disk) {
            voted_disks.note(term, *disk);
        }
    }

    jobs.into_iter().map(|LogJob { job, .. }| job).collect()
}

impl DiskQueue {
    /// Runs `jobs` in order, consecutive writes as one batch with one `fdatasync` (group commit). While earlier jobs
    /// wait for space, these wait behind them.
    ///
    /// # Errors
    /// If the disk fails. Completed jobs are not reported either: the server must stop at once.
    pub fn run_jobs<D: Disk>(
        &mut self,
        storage: &mut Storage<D>,
        jobs: Vec<DiskJob>,
    ) -> Result<Vec<DiskCompletion>, WriteError> {
        let voted_disks = storage.voted_disks();
        let with_vote = |job| LogJob { voted_disk: term_in(&job).and_then(|term| voted_disks.advance_to(term)), job };

        self.run(storage, jobs.into_iter().map(with_vote).collect())
    }
}

const fn term_in(job: &DiskJob) -> Option<Term> {
    let DiskJob::Write(Write { hard_state: Some(hard_state), .. }) = job else { return None };
    Some(hard_state.term)
}
