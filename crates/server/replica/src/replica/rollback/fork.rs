//! Notices that the leader has another history than this server.
//!
//! Raft rules that out (Leader Completeness and Log Matching, §3.6), unless a majority has forgotten entries, because their disks
//! were rolled back. The leader would then replace acknowledged writes that only this server still has.
//!
//! The proof is a position in the leader's log that cannot follow from what this server knows to be committed, or two different
//! entries at one position. It does not say which history is the right one.
//!
//! A majority that has forgotten a term elects a second leader for it. The consistency check (§3.5) then passes although the logs
//! differ. So if nothing shows that a leader has been through a term together with this server, the server has it resend an entry
//! of that term, and compares.

use std::collections::BTreeMap;

use raft_core::{AppendResult, Body, ClusterTime, Entry, Log, LogIndex, LogPosition, Message, Raft, Term};
use raft_net::Announcement;
use raft_storage::internal::Notices;

use crate::replica::shared::Shared;

#[derive(Debug, Default)]
pub(in crate::replica) struct ForkCheck {
    /// This server has known its log to be committed up to here, perhaps before its start.
    committed: LogIndex,
    /// The same before its start, so before any of its reads.
    restored_commit: LogIndex,
    /// The term of the last entry at the start.
    restored_term: Term,
    /// The stamps of the entries that ended a term at the start. They must be compared even if they are on disk only.
    restored_ends: BTreeMap<LogPosition, ClusterTime>,
    /// The latest term of which a peer has seen this disk store entries; `None` before the first handshake.
    remembered_term: Option<Term>,
    /// The latest term whose leader has found where the two logs agree.
    matched_term: Term,
    /// The latest term in which this server has rejected entries with a hint.
    hinted_term: Term,
    pub(in crate::replica) notices: Notices,
}

impl ForkCheck {
    /// Notes the log at the start. `outline` stands for its evicted entries.
    pub(in crate::replica) fn new(shared: &Shared, outline: &[Entry]) -> Self {
        let Some(log) = shared.raft().map(Raft::log) else { return Self::default() };

        let outlined = |end| outline.get(outline.binary_search_by_key(&end, |entry| entry.position).ok()?);
        let ends = log.terms().filter_map(|(_, end)| log.entry(end.index).or_else(|| outlined(end)));
        let restored_ends = ends.map(|entry| (entry.position, entry.stamp)).collect();

        Self { restored_term: log.last_position().term, restored_ends, ..Self::default() }
    }

    /// Takes what the storage has recorded. A record whose entry the log lacks says nothing about this log.
    pub(in crate::replica) fn restore(&mut self, shared: &Shared, notices: Notices) {
        let recorded = notices.committed();
        let is_in_log = shared.raft().is_some_and(|raft| raft.log().position(recorded.index) == Some(recorded));

        self.committed = if is_in_log { recorded.index } else { LogIndex(0) };
        self.restored_commit = self.committed.max(shared.raft().map(Raft::commit_index).unwrap_or_default());
        self.notices = notices;
    }

    /// A peer that remembers a term has run ever since, so it was not rolled back to an earlier one.
    pub(in crate::replica) fn note_announced(&mut self, shared: &Shared, announced: &Announcement) {
        let (stored_term, _) = announced.promises.stored;

        if announced.to_disk == Some(shared.config.disk.0) {
            self.remembered_term = self.remembered_term.max(Some(Term(stored_term)));
        }
    }

    /// Returns a rejection that makes a leader resend one entry, if `reply` would lead it to agree on a term that both may have
    /// had apart. `stored_by_leader` returns the latest term that the leader is known to have stored.
    pub(in crate::replica) fn request_for_sample(
        &mut self,
        shared: &Shared,
        reply: &Message,
        stored_by_leader: impl FnOnce() -> Term,
    ) -> Option<Message> {
        let Message { term, body: Body::AppendEntriesReply(result) } = *reply else { return None };
        if term <= self.matched_term {
            return None;
        }

        // The leader may lack the entry that a rejection hints at, so each further hint is in doubt too.
        if matches!(result, AppendResult::Matched(_)) {
            self.matched_term = term;

            // What follows a hint has just come from this leader, which would take another rejection for a duplicate.
            if self.hinted_term == term {
                return None;
            }
        } else {
            self.hinted_term = term;
        }

        let raft = shared.raft()?;
        let log = raft.log();

        // Since its start, it may have got entries from a leader that has failed before it could commit any.
        let has_new_commit = raft.commit_index() > self.restored_commit;
        let is_from_failed_leader =
            |position: &LogPosition| !has_new_commit && self.restored_term < position.term && position.term < term;

        // This server brings entries that no peer has seen it store.
        let is_unseen = |position: &LogPosition| {
            position.term <= self.restored_term && self.remembered_term.is_some_and(|known| known < position.term)
        };

        let (prev, agreed) = match result {
            AppendResult::Matched(index) => {
                // The leader's no-op may already follow such entries.
                let mut ends_of_terms = log.terms().map(|(_, last)| last);
                let inherited = ends_of_terms.find(|last| last.term < term).filter(|last| last.index <= index);
                let agreed =
                    inherited.filter(|last| is_from_failed_leader(last) || is_unseen(last)).or(log.position(index))?;
                (agreed, agreed)
            }
            AppendResult::Mismatch { prev, hint } => (prev, hint),
        };

        let is_in_doubt = if agreed.term <= self.restored_term {
            is_unseen(&agreed)
        } else if is_from_failed_leader(&agreed) {
            true
        } else {
            // A later leader brings entries that this server has not seen it store.
            agreed.term < term && agreed == log.last_position() && stored_by_leader() < agreed.term
        };

        let can_compare = self.stamp_at(log, agreed).is_some();
        let hint = log.position(agreed.index.previous()).filter(|_| is_in_doubt && can_compare)?;
        Some(Message { term, body: Body::AppendEntriesReply(AppendResult::Mismatch { prev, hint }) })
    }

    /// The same for entries that would replace those of this server. A leader whose part of the hinted term is shorter continues
    /// after an entry that it has not resent. If that one is in doubt, this rejection takes the place of handling `message`.
    pub(in crate::replica) fn request_before_overwrite(
        &mut self,
        shared: &Shared,
        message: &Message,
    ) -> Option<Message> {
        let Message { term, body: Body::AppendEntries { prev, ref entries, .. } } = *message else { return None };
        if term != self.hinted_term || term <= self.matched_term {
            return None;
        }

        let raft = shared.raft().filter(|raft| raft.term() == term)?;
        let first = entries.first()?.position;
        raft.log().position(first.index).filter(|own| *own != first)?;

        let rejection = Message { term, body: Body::AppendEntriesReply(AppendResult::Mismatch { prev, hint: prev }) };
        self.request_for_sample(shared, &rejection, || term)
    }

    /// Whether this server had committed more before its start. A leader that names `index` as the end of its log then has another
    /// history, or its message is old.
    pub(in crate::replica) fn is_before_start(&self, index: LogIndex) -> bool {
        index < self.restored_commit
    }

    /// Has the storage record the last committed entry that is on the disk.
    pub(in crate::replica) fn note_commits(&mut self, shared: &Shared) {
        let Some(raft) = shared.raft() else { return };
        let index = raft.commit_index().min(raft.durable_index());

        // The term that has committed an older entry may not be durable yet, and a leader before that term may lack the entry.
        if index > self.committed
            && let Some(position) = raft.log().position(index)
            && position.term == raft.term()
        {
            self.committed = index;
            self.notices.set_committed(position);
        }
    }

    /// Returns a position at which a message shows that its sender leads with another history.
    pub(in crate::replica) fn contradiction(
        &self,
        shared: &Shared,
        Message { term, body }: &Message,
    ) -> Option<LogPosition> {
        let raft = shared.raft()?;

        // A deposed leader may lack committed entries.
        if *term < raft.term() {
            return None;
        }

        let log = raft.log();
        let committed = self.committed.max(raft.commit_index());
        let check = |position| contradicts(log, committed, position).then_some(position);

        if let Body::AppendEntries { prev, entries, .. } = body {
            let mut overlapping = entries.iter().take_while(|entry| entry.position.index <= log.last_index());
            let check_entry =
                |entry: &Entry| check(entry.position).or(self.differs(log, entry).then_some(entry.position));
            check(*prev).or_else(|| overlapping.find_map(check_entry))
        } else if let Body::InstallSnapshot { last, .. } = body {
            check(*last)
        } else if let Body::ReadIndexReply { index, incarnation, .. } = body {
            // A read index is never below the leader's first entry, nor below what was committed before the read (§6.4).
            let position = LogPosition::new(*term, *index);
            let is_too_low = *incarnation == shared.config.protocol.incarnation && self.is_before_start(*index);

            check(position).or(is_too_low.then_some(position))
        } else {
            None
        }
    }

    /// Whether the log has another entry at the same position. Two leaders of one term hardly stamp the same nanosecond.
    fn differs(&self, log: &Log, entry: &Entry) -> bool {
        self.stamp_at(log, entry.position).is_some_and(|own| own != entry.stamp)
    }

    /// The stamp of the log's entry at `position`. Of the entries that are on disk only, it is known for the ends of terms.
    fn stamp_at(&self, log: &Log, position: LogPosition) -> Option<ClusterTime> {
        log.position(position.index).filter(|own| *own == position)?;

        if !log.is_evicted(position.index) {
            log.entry(position.index).map(|entry| entry.stamp)
        } else if position == log.last_position() {
            Some(log.last_stamp())
        } else {
            self.restored_ends.get(&position).copied()
        }
    }
}

/// Whether no log can have both `position` and the entries of `log` up to `committed`. Terms never fall within a log.
fn contradicts(log: &Log, committed: LogIndex, position: LogPosition) -> bool {
    if position.index < log.base().index {
        position.term > log.base().term
    } else if position.index <= committed {
        log.position(position.index).is_some_and(|own| own != position)
    } else {
        log.position(committed).is_some_and(|own| position.term < own.term)
    }
}
