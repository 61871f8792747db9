//! No acknowledged job of a Redis queue is lost.
//!
//! With receipts, each reaches a worker at least once, or is still in the list at the end. Without them none exists twice, and
//! only a pop whose reply never arrived can have taken one with it.

use std::collections::BTreeSet;

use super::Verdict;
use crate::coverage::{Count, Coverage};

/// What clients saw of the queue. Jobs are numbered from 1.
#[derive(Debug, Default)]
pub(crate) struct RedisJobs {
    pushed: i64,
    acknowledged: BTreeSet<i64>,
    refused: BTreeSet<i64>,
    /// Those that a worker has received, or that were in the list at the end.
    found: BTreeSet<i64>,
    unanswered_pops: usize,
}

impl RedisJobs {
    /// Returns the job that a client is about to push.
    pub(crate) const fn next_job(&mut self) -> i64 {
        self.pushed += 1;
        self.pushed
    }

    pub(crate) fn acknowledged(&mut self, job: i64) {
        self.acknowledged.insert(job);
    }

    pub(crate) fn refused(&mut self, job: i64) {
        self.refused.insert(job);
    }

    pub(crate) const fn pop_unanswered(&mut self) {
        self.unanswered_pops += 1;
    }

    /// A worker has received a job, or it is in the list at the end.
    pub(crate) fn found(&mut self, job: i64, has_receipts: bool, coverage: &mut Coverage) -> Verdict {
        if !(1..=self.pushed).contains(&job) {
            return Err(format!("job {job} was never pushed"));
        }
        let is_again = !self.found.insert(job);
        coverage.count(if is_again { Count::RedisJobAgain } else { Count::RedisJob });
        if is_again && !has_receipts { Err(format!("job {job} exists twice, though receipts are off")) } else { Ok(()) }
    }

    /// The workers have left, and the list was read.
    pub(crate) fn check_at_end(&self, has_receipts: bool, coverage: &mut Coverage) -> Verdict {
        if let Some(job) = self.refused.intersection(&self.found).next() {
            return Err(format!("job {job} exists, though its push was refused"));
        }
        let lost: Vec<_> = self.acknowledged.difference(&self.found).collect();
        coverage.add(Count::RedisJobLost, lost.len() as u64);
        if lost.len() <= if has_receipts { 0 } else { self.unanswered_pops } {
            return Ok(());
        }
        Err(format!("the jobs {lost:?} have reached no worker, and are not in the list"))
    }
}
