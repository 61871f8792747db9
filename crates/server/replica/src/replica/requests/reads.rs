//! Linearizable reads (§6.4), which wait for a read index and for the state machine to reach it; and local reads, which
//! wait only for the state machine.

use std::collections::BTreeMap;

use raft_core::{LogIndex, ReadFailure, ReadId};

use crate::messages::answer::{Answer, Failure};
use crate::replica::shared::Shared;
use crate::replica::shared::pending::RequestId;

/// The reads in progress. Those that arrive in one iteration share a read index.
#[derive(Debug, Default)]
pub(in crate::replica) struct Reads {
    waiting: Vec<RequestId>,
    requested: BTreeMap<ReadId, Vec<RequestId>>,
    /// Reads with a read index that is not applied yet.
    indexed: BTreeMap<LogIndex, Vec<RequestId>>,
    /// Local reads that require a revision which this server has not reached.
    local: BTreeMap<u64, Vec<RequestId>>,
}

impl Reads {
    pub(in crate::replica) fn admit(&mut self, request: RequestId) {
        self.waiting.push(request);
    }

    /// Admits a read whose read index is known.
    pub(in crate::replica) fn admit_at(&mut self, request: RequestId, index: LogIndex) {
        self.indexed.entry(index).or_default().push(request);
    }

    pub(in crate::replica) fn admit_local(&mut self, request: RequestId, revision: u64) {
        self.local.entry(revision).or_default().push(request);
    }

    /// Requests one read index for all waiting reads.
    pub(super) fn request_index(&mut self, shared: &mut Shared) {
        if self.waiting.is_empty() {
            return;
        }

        shared.counters.read_batches += 1;
        let waiting = std::mem::take(&mut self.waiting);
        if shared.formed.is_some() {
            self.requested.insert(shared.request_read_index(), waiting);
        } else {
            waiting.into_iter().for_each(|request| shared.fail(request, Failure::NoLeader));
        }
    }

    pub(in crate::replica) fn handle_index(&mut self, id: ReadId, index: LogIndex) {
        if let Some(reads) = self.requested.remove(&id) {
            self.indexed.entry(index).or_default().extend(reads);
        }
    }

    /// Handles a denied read index. During a leadership transfer (`waits_for_leader`) the reads wait for the new
    /// leader.
    pub(in crate::replica) fn handle_failure(
        &mut self,
        shared: &mut Shared,
        id: ReadId,
        reason: ReadFailure,
        waits_for_leader: bool,
    ) {
        let reads = self.requested.remove(&id).unwrap_or_default();
        let failure = match reason {
            ReadFailure::LeaderChanged if waits_for_leader => return self.waiting.extend(reads),
            ReadFailure::LeaderChanged => Failure::NotLeader,
            ReadFailure::NoLeader => Failure::NoLeader,
            ReadFailure::Overloaded => Failure::Overloaded,
        };

        reads.into_iter().for_each(|request| shared.fail(request, failure));
    }

    /// The lowest read index that a read waits for.
    pub(in crate::replica) fn lowest_index(&self) -> Option<LogIndex> {
        self.indexed.keys().next().copied()
    }

    /// Answers the reads that are allowed now that the state machine has reached `revision`.
    pub(in crate::replica) fn answer_ready(&mut self, shared: &mut Shared, revision: u64) {
        while let Some(first) = self.indexed.first_entry().filter(|first| *first.key() <= shared.applied) {
            first.remove().into_iter().for_each(|request| shared.answer(request, Answer::ReadReady));
        }
        while let Some(first) = self.local.first_entry().filter(|first| *first.key() <= revision) {
            first.remove().into_iter().for_each(|request| shared.answer(request, Answer::ReadReady));
        }
    }

    /// Drops the reads that are not pending any more.
    pub(super) fn drop_answered(&mut self, is_pending: impl Fn(RequestId) -> bool) {
        let drop_from = |reads: &mut Vec<RequestId>| {
            reads.retain(|request| is_pending(*request));
            !reads.is_empty()
        };

        drop_from(&mut self.waiting);
        self.requested.retain(|_, reads| drop_from(reads));
        self.indexed.retain(|_, reads| drop_from(reads));
        self.local.retain(|_, reads| drop_from(reads));
    }

    /// Fails all reads, as the state may not be read.
    pub(in crate::replica) fn fail_all(&mut self, shared: &mut Shared, failure: Failure) {
        let Self { waiting, requested, indexed, local } = std::mem::take(self);
        let requested = requested.into_values().chain(indexed.into_values()).chain(local.into_values()).flatten();
        waiting.into_iter().chain(requested).for_each(|request| shared.fail(request, failure));
    }
}
