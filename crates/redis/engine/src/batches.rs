//! What the executor asks of its node: the commit of its batches, and the [proofs](crate::dependency) that replies wait for.
//!
//! A proof needs no entry, so reads are linearizable and an idle worker still writes nothing.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use redis_state::{Draft, Progress};

use crate::dependency::{Horizon, Watermark};
use crate::proofs::{Proof, Proofs};

/// The entries of a large batch are proposed a few at a time, so that those of other clients of the log get between them.
const MAX_PROPOSALS: usize = 4;
/// With this many entries uncommitted, writes wait: the next proposals are ready, and more would only delay all replies.
/// Their bytes are no measure of that. A batch of 30 KiB may also keep a thousand old leaves of the map in memory.
const MAX_ENTRIES: usize = 2 * MAX_PROPOSALS;
/// With this many entries uncommitted, the open batch grows instead of being sealed. Larger batches cost less for each command.
const MAX_SMALL_BATCHES: usize = 2;
/// The budget is what the log commits in this time. It is well above the time of a commit between continents.
const BUDGET_TIME: Duration = Duration::from_secs(1);
const LEAST_BUDGET_BYTES: usize = 128 << 10;
/// A batch takes at most one of so many shares of the budget. Otherwise a slow log would make room only once per second.
const BUDGET_SHARES: usize = 4;
/// The pause before a proposal or a read is repeated.
const RETRY_AFTER: Duration = Duration::from_millis(10);
/// Clients should not wait forever for a log that takes nothing. Their connections end, which leaves the outcome open.
const MAX_STALL: Duration = Duration::from_secs(10);

/// What the executor asks of its node. The answer to each is the state's [`Progress`], or that it has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Propose this entry, after those before it. It is harmless if that fails, or succeeds twice.
    Propose {
        /// Its number in the epoch.
        part: u64,
        /// Its bytes.
        entry: Bytes,
    },
    /// Read the state linearizably.
    Read {
        /// Counts the reads of the epoch.
        number: u64,
    },
}

/// A batch that is not committed yet.
#[derive(Clone, Copy, Debug)]
struct Batch {
    last_part: u64,
    proof: Proof,
    sealed_at: Duration,
    /// Its size, with that of the batches that were before it then.
    queued_bytes: usize,
    /// The seal of the oldest of those.
    queued_since: Duration,
}

#[derive(Debug)]
pub(crate) struct Batches {
    applied: Progress,
    /// Those after the applied ones, in order.
    entries: VecDeque<Bytes>,
    /// Of the entries.
    size_bytes: usize,
    /// Beyond this size, writes wait.
    budget_bytes: usize,
    /// The batches that they belong to.
    uncommitted: VecDeque<Batch>,
    /// The last part of the last batch that is committed.
    committed_part: u64,
    /// The number of the last part that was proposed.
    proposed: u64,
    unanswered_proposals: usize,
    pub(crate) proofs: Proofs,
    /// Set after a failure. Then all that is not applied is requested again.
    retry_at: Option<Duration>,
    /// When the oldest batch or reply began to wait, or the last answer brought progress.
    waiting_since: Duration,
    is_fenced: bool,
}

impl Batches {
    pub(crate) const fn new(applied: Progress) -> Self {
        Self {
            applied,
            entries: VecDeque::new(),
            size_bytes: 0,
            budget_bytes: LEAST_BUDGET_BYTES,
            uncommitted: VecDeque::new(),
            committed_part: applied.parts,
            proposed: applied.parts,
            unanswered_proposals: 0,
            proofs: Proofs::new(),
            retry_at: None,
            waiting_since: Duration::ZERO,
            is_fenced: false,
        }
    }

    /// Whether nothing waits for the node.
    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty() && !self.proofs.is_awaited()
    }

    pub(crate) const fn reached(&self) -> Watermark {
        Watermark { part: self.committed_part, proof: self.proofs.reached() }
    }

    pub(crate) fn horizon(&self, draft: &Draft, now: Duration) -> Horizon {
        Horizon {
            reached: self.reached(),
            sealed_part: self.sealed_parts(),
            has_open_changes: draft.open_bytes() > 0,
            next_proof: self.proofs.next_number(),
            has_recent_proof: !self.is_fenced && self.proofs.has_recent(now),
        }
    }

    pub(crate) const fn size_bytes(&self) -> usize {
        self.size_bytes
    }

    pub(crate) const fn budget_bytes(&self) -> usize {
        self.budget_bytes
    }

    /// At this size, the open batch is sealed.
    pub(crate) const fn max_open_bytes(&self) -> usize {
        self.budget_bytes / BUDGET_SHARES
    }

    /// The number of the last part, whether it is applied or not.
    pub(crate) fn sealed_parts(&self) -> u64 {
        self.applied.parts + self.entries.len() as u64
    }

    /// Whether a small batch with changes should be sealed now.
    pub(crate) fn should_seal(&self) -> bool {
        self.entries.len() < MAX_SMALL_BATCHES
    }

    /// Whether writes must wait for a commit, however small the entries are.
    pub(crate) fn is_full(&self) -> bool {
        self.entries.len() >= MAX_ENTRIES
    }

    /// Whether another epoch has begun, or the log has taken nothing for long.
    pub(crate) fn is_over(&self, now: Duration) -> bool {
        self.is_fenced || (!self.is_empty() && now >= self.waiting_since + MAX_STALL)
    }

    /// Notes that the executor was busy. It has taken no answers meanwhile, so that time is no stall of the log.
    pub(crate) fn note_busy(&mut self, since: Duration, now: Duration) {
        self.waiting_since = now.min(self.waiting_since + (now - since));
    }

    pub(crate) fn next_wakeup(&self) -> Option<Duration> {
        let retry_at = self.retry_at.filter(|_| self.unanswered_proposals == 0);
        let read_at = self.proofs.next_read_at().filter(|_| self.may_ask());
        let stall_at = (!self.is_empty()).then(|| self.waiting_since + MAX_STALL);
        retry_at.or_else(|| read_at.into_iter().chain(stall_at).min())
    }

    const fn may_ask(&self) -> bool {
        self.retry_at.is_none() && !self.is_fenced
    }

    /// Adds the entries of a batch, which has at least one.
    pub(crate) fn add(&mut self, entries: Vec<Bytes>, now: Duration) {
        self.begin_waiting(now);
        self.size_bytes += entries.iter().map(Bytes::len).sum::<usize>();
        self.entries.extend(entries);
        let batch = Batch {
            last_part: self.sealed_parts(),
            proof: self.proofs.begin(now),
            sealed_at: now,
            queued_bytes: self.size_bytes,
            queued_since: self.uncommitted.front().map_or(now, |oldest| oldest.sealed_at),
        };
        self.uncommitted.push_back(batch);
    }

    /// Has the state read until the proof with this number is reached. That is quicker than a commit, which needs the disks.
    pub(crate) fn want_proof(&mut self, proof: u64, now: Duration) {
        self.begin_waiting(now);
        self.proofs.want(proof);
    }

    fn begin_waiting(&mut self, now: Duration) {
        if self.is_empty() {
            self.waiting_since = now;
        }
    }

    /// Takes what must be asked of the node now.
    pub(crate) fn take_requests(&mut self, now: Duration) -> Vec<Request> {
        if self.retry_at.take_if(|retry_at| now >= *retry_at && self.unanswered_proposals == 0).is_some() {
            self.proposed = self.applied.parts;
        }
        if !self.may_ask() {
            return Vec::new();
        }
        self.proposed = self.proposed.max(self.applied.parts);
        let next =
            self.entries.iter().zip(self.applied.parts + 1..).skip((self.proposed - self.applied.parts) as usize);
        let next = next.take(MAX_PROPOSALS - self.unanswered_proposals);
        let mut requests: Vec<_> = next.map(|(entry, part)| Request::Propose { part, entry: entry.clone() }).collect();
        self.proposed += requests.len() as u64;
        self.unanswered_proposals += requests.len();
        requests.extend(self.proofs.begin_read(now).map(|number| Request::Read { number }));
        requests
    }

    pub(crate) fn handle_answer(&mut self, request: &Request, progress: Option<Progress>, now: Duration) {
        // An executor that only reads has no epoch of its own, so any part is that of another writer.
        let shows_another_writer =
            |progress: Progress| progress.epoch != self.applied.epoch || progress.parts > self.sealed_parts();
        self.is_fenced |= progress.is_some_and(shows_another_writer);
        let parts = progress.filter(|_| !self.is_fenced).map(|progress| progress.parts);
        let has_succeeded = match *request {
            Request::Propose { part, .. } => {
                self.unanswered_proposals -= 1;
                parts >= Some(part)
            }
            Request::Read { number } => {
                if let Some(proof) = self.proofs.end_read(number).filter(|_| parts.is_some()) {
                    self.proofs.complete(proof, now);
                }
                parts.is_some()
            }
        };
        // Reads go on while the log takes nothing.
        let is_progress = self.entries.is_empty() || parts > Some(self.applied.parts);
        if has_succeeded && is_progress {
            self.waiting_since = now;
        }
        if !has_succeeded {
            self.retry_at.get_or_insert(now + RETRY_AFTER);
        }
        while Some(self.applied.parts) < parts
            && let Some(entry) = self.entries.pop_front()
        {
            self.applied.parts += 1;
            self.size_bytes -= entry.len();
        }
        while let Some(batch) = self.uncommitted.pop_front_if(|batch| batch.last_part <= self.applied.parts) {
            self.committed_part = batch.last_part;
            self.proofs.complete(batch.proof, now);
            self.adapt_budget(batch, now);
        }
    }

    fn adapt_budget(&mut self, committed: Batch, now: Duration) {
        let took = now.saturating_sub(committed.sealed_at);

        // The batches before it may have been all but committed, so the log counts as no faster than they were sealed.
        let period = took.max(committed.sealed_at.saturating_sub(committed.queued_since));
        let measured = committed.queued_bytes as u128 * BUDGET_TIME.as_millis() / period.as_millis().max(1);
        let measured_bytes = usize::try_from(measured).unwrap_or(usize::MAX);

        // A low rate with quick commits shows a light load, and not a slow log.
        let least_bytes = if took > BUDGET_TIME { LEAST_BUDGET_BYTES } else { self.budget_bytes };
        self.budget_bytes = measured_bytes.max(least_bytes);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_batch_behind_others_that_are_all_but_committed_shows_no_faster_log() {
        let progress = |parts| Progress { epoch: 1, parts };
        let mut batches = Batches::new(progress(0));
        let mut requests = Vec::new();
        for sealed_at in [Duration::ZERO, Duration::ZERO, BUDGET_TIME] {
            batches.add(vec![Bytes::from(vec![0; 50_000])], sealed_at);
            requests.extend(batches.take_requests(sealed_at));
        }

        let answered_at = [1_000, 1_000, 1_300].map(Duration::from_millis);
        for ((request, parts), now) in requests.iter().zip(1..).zip(answered_at) {
            batches.handle_answer(request, Some(progress(parts)), now);
        }
        assert_eq!(batches.budget_bytes(), 150_000);
    }
}
