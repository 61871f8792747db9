//! The batches between their execution and their commit. Nothing leaves before it is true.
//!
//! What a batch has for clients is held until the state has applied it and all batches before it. A batch without changes has
//! only read, perhaps from a writer that was replaced without knowing. It is held until a linearizable read, or a later batch,
//! shows that the epoch was still the present one. So reads are linearizable, and an idle worker writes nothing.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use redis_state::Progress;

use crate::activity::Ledger;
use crate::clients::Parcels;

/// The entries of a large batch are proposed a few at a time, so that those of other clients of the log get between them.
const MAX_PROPOSALS: usize = 4;
/// With this many entries uncommitted, nothing is executed: the next proposals are ready, and more would only delay all replies.
/// Their bytes are no measure of that. A batch of 30 KiB may also keep a thousand old leaves of the map in memory.
const MAX_ENTRIES: usize = 2 * MAX_PROPOSALS;
/// With this many entries uncommitted, the open batch grows instead of being sealed. Larger batches cost less for each command.
const MAX_SMALL_BATCHES: usize = 2;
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

#[derive(Debug)]
struct Held {
    parcels: Parcels,
    ledger: Ledger,
    /// How many parts must be applied.
    parts: u64,
    /// For a batch without changes: the first read that begins after it.
    read: Option<u64>,
}

#[derive(Debug)]
pub(crate) struct Batches {
    applied: Progress,
    /// Those after the applied ones, in order.
    entries: VecDeque<Bytes>,
    /// The number of the last part that was proposed.
    proposed: u64,
    unanswered_proposals: usize,
    is_reading: bool,
    reads: u64,
    confirmed_reads: u64,
    held: VecDeque<Held>,
    /// Of the entries, the parcels and the ledgers.
    size_bytes: usize,
    /// Set after a failure. Then all that is not applied is requested again.
    retry_at: Option<Duration>,
    /// When the oldest batch began to wait, or the last answer brought progress.
    waiting_since: Duration,
    is_fenced: bool,
}

impl Batches {
    pub(crate) const fn new(applied: Progress) -> Self {
        Self {
            applied,
            entries: VecDeque::new(),
            proposed: applied.parts,
            unanswered_proposals: 0,
            is_reading: false,
            reads: 0,
            confirmed_reads: 0,
            held: VecDeque::new(),
            size_bytes: 0,
            retry_at: None,
            waiting_since: Duration::ZERO,
            is_fenced: false,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.held.is_empty()
    }

    pub(crate) const fn size_bytes(&self) -> usize {
        self.size_bytes
    }

    /// The number of the last part, whether it is applied or not.
    fn sealed_parts(&self) -> u64 {
        self.applied.parts + self.entries.len() as u64
    }

    /// Whether a small batch with changes should be sealed now.
    pub(crate) fn should_seal(&self) -> bool {
        self.entries.len() < MAX_SMALL_BATCHES
    }

    /// Whether the executor must wait for a commit before it makes more.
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
        retry_at.or_else(|| (!self.is_empty()).then(|| self.waiting_since + MAX_STALL))
    }

    pub(crate) fn add(&mut self, entries: Vec<Bytes>, parcels: Parcels, ledger: Ledger, now: Duration) {
        if self.is_empty() {
            self.waiting_since = now;
        }
        self.size_bytes += parcels.size_bytes() + ledger.size_bytes() + entries.iter().map(Bytes::len).sum::<usize>();
        let read = entries.is_empty().then_some(self.reads + 1);
        self.entries.extend(entries);
        self.held.push_back(Held { parcels, ledger, parts: self.sealed_parts(), read });
    }

    /// Takes what must be asked of the node now.
    pub(crate) fn take_requests(&mut self, now: Duration) -> Vec<Request> {
        if self.retry_at.take_if(|retry_at| now >= *retry_at && self.unanswered_proposals == 0).is_some() {
            self.proposed = self.applied.parts;
        }
        if self.retry_at.is_some() || self.is_fenced {
            return Vec::new();
        }
        self.proposed = self.proposed.max(self.applied.parts);
        let next =
            self.entries.iter().zip(self.applied.parts + 1..).skip((self.proposed - self.applied.parts) as usize);
        let next = next.take(MAX_PROPOSALS - self.unanswered_proposals);
        let mut requests: Vec<_> = next.map(|(entry, part)| Request::Propose { part, entry: entry.clone() }).collect();
        self.proposed += requests.len() as u64;
        self.unanswered_proposals += requests.len();
        // Only the last batch can need a read: any other is confirmed by that read, or by the changes after it.
        if !self.is_reading && self.held.back().is_some_and(|last| last.read > Some(self.confirmed_reads)) {
            self.is_reading = true;
            self.reads += 1;
            requests.push(Request::Read { number: self.reads });
        }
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
                self.is_reading = false;
                self.confirmed_reads = if parts.is_some() { number } else { self.confirmed_reads };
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
            (self.applied.parts, self.size_bytes) = (self.applied.parts + 1, self.size_bytes - entry.len());
        }
    }

    /// Takes the parcels and the ledger of the oldest batch, if they have become true.
    pub(crate) fn take_released(&mut self) -> Option<(Parcels, Ledger)> {
        let held = self.held.pop_front_if(|held| {
            let is_committed = self.applied.parts >= held.parts;
            // A later commit proves as well as a read does that the epoch was still the present one.
            let is_confirmed =
                self.applied.parts > held.parts || held.read.is_none_or(|read| read <= self.confirmed_reads);
            is_committed && is_confirmed
        })?;
        self.size_bytes -= held.parcels.size_bytes() + held.ledger.size_bytes();
        Some((held.parcels, held.ledger))
    }

    /// The ledgers of the batches that were not released, the oldest first.
    pub(crate) fn into_ledgers(self) -> impl Iterator<Item = Ledger> {
        self.held.into_iter().map(|held| held.ledger)
    }
}
