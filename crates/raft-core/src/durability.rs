//! What is durable on this server's disk, and the messages that wait for it.
//!
//! All changes of the hard state and the log in one step form one [`Write`]. A message that promises something is held
//! back here until the write behind the promise is confirmed.
//!
//! Most Raft libraries leave this order to the driver. A driver that gets it wrong sends a vote before it is on disk,
//! restarts, and votes again (NodeDB#161, PySyncObj#202). Here a driver executes effects as they come, and the
//! simulator tests the order as part of the core.
//!
//! Two things need not be on this server's disk when they are sent: the entries in a leader's AppendEntries (§10.2.1),
//! and commit and read indices, which name what a majority has synced.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::time::Duration;

use crate::entry::Entry;
use crate::links::Recipient;
use crate::lost_entries::LostEntries;
use crate::message::{AppendResult, Body, Message, Refusal, VoteDecision};
use crate::types::{HardState, Instant, LogIndex, LogPosition, NodeId};
use crate::write::{Write, WriteNumber};

/// Maximum number of messages that wait for the disk; more are dropped, as the network may drop them. A leader has at
/// most 256 messages in flight, so only a stalled disk reaches this limit.
const MAX_WAITING_MESSAGES: usize = 1024;

/// The durable state of this server, as far as the disk has confirmed it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Durability {
    /// The last write handed to the driver.
    issued: WriteNumber,
    /// The last confirmed write.
    persisted: WriteNumber,
    /// The last write with a new term or vote.
    hard_state_write: WriteNumber,
    /// The log is durable up to here. Truncated entries do not count.
    durable_index: LogIndex,
    /// The unconfirmed writes, oldest first.
    inflight_writes: VecDeque<InflightWrite>,
    /// The size of their entries.
    unsynced_bytes: usize,
    /// The changes of this step so far.
    pending: Option<Write>,
    /// The messages held back, in the order they were sent, each with the write it waits for.
    waiting: Vec<(WriteNumber, Recipient, Message)>,
}

/// A write that the disk has not confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct InflightWrite {
    number: WriteNumber,
    /// The durable index once it is confirmed.
    pub(crate) durable_after: LogIndex,
    /// When it was handed to the driver.
    pub(crate) since: Instant,
    /// On a leader: for how long the followers' disks were seen to lack its entries too (`disk_health`).
    pub(crate) followers_took: Duration,
    /// The size of its entries, truncated ones included: the disk has to write them all the same.
    size_bytes: usize,
}

impl Durability {
    pub(crate) const fn new(durable_index: LogIndex) -> Self {
        Self {
            issued: WriteNumber(0),
            persisted: WriteNumber(0),
            hard_state_write: WriteNumber(0),
            durable_index,
            inflight_writes: VecDeque::new(),
            unsynced_bytes: 0,
            pending: None,
            waiting: Vec::new(),
        }
    }

    pub(crate) const fn durable_index(&self) -> LogIndex {
        self.durable_index
    }

    /// The oldest unconfirmed write.
    pub(crate) fn oldest_inflight_write(&self) -> Option<&InflightWrite> {
        self.inflight_writes.front()
    }

    /// Notes that the followers' disks have the log only up to `held` at `now`.
    pub(crate) fn note_followers_progress(&mut self, held: LogIndex, now: Instant) {
        for write in self.inflight_writes.iter_mut().rev().take_while(|write| write.durable_after > held) {
            write.followers_took = now.since(write.since);
        }
    }

    /// The size of the entries in unconfirmed writes.
    pub(crate) const fn unsynced_bytes(&self) -> usize {
        self.unsynced_bytes
    }

    /// The number of unconfirmed writes.
    pub(crate) fn unsynced_writes(&self) -> usize {
        self.inflight_writes.len()
    }

    /// Whether the current term and vote are durable.
    pub(crate) fn is_hard_state_durable(&self) -> bool {
        self.hard_state_write <= self.persisted
    }

    fn pending(&mut self) -> &mut Write {
        let number = WriteNumber(self.issued.0 + 1);
        self.pending.get_or_insert_with(|| Write {
            number,
            hard_state: None,
            restart_after: None,
            truncate_from: None,
            entries: Vec::new(),
        })
    }

    pub(crate) fn write_hard_state(&mut self, hard_state: HardState) {
        let write = self.pending();
        write.hard_state = Some(hard_state);
        self.hard_state_write = write.number;
    }

    /// Writes a lower floor, or none, with the same term and vote. No message waits for it: after a crash the higher
    /// floor promises more, not less.
    pub(crate) fn write_floor(&mut self, hard_state: HardState) {
        self.pending().hard_state = Some(hard_state);
    }

    pub(crate) fn write_entries(&mut self, mut entries: Vec<Entry>) {
        match &mut self.pending {
            // Usually the entries are all that the step writes.
            None if entries.is_empty() => {}
            None => self.pending().entries = entries,
            Some(write) => write.entries.append(&mut entries),
        }
    }

    pub(crate) fn write_truncation(&mut self, from: LogIndex) {
        let write = self.pending();
        assert!(write.entries.is_empty(), "a step truncates before it appends");
        write.truncate_from = Some(from);

        // Neither the disk nor a write in flight vouches for the truncated entries any longer.
        let end = from.previous();
        self.durable_index = self.durable_index.min(end);
        for write in &mut self.inflight_writes {
            write.durable_after = write.durable_after.min(end);
        }

        // A message that names a truncated position is never sent.
        self.waiting.retain(|(_, _, message)| promised_index(&message.body).is_none_or(|index| index < from));
    }

    /// The log continues after `base`, which a durable snapshot includes.
    pub(crate) fn write_restart(&mut self, base: LogPosition) {
        let write = self.pending();
        assert!(
            write.entries.is_empty() && write.truncate_from.is_none(),
            "a step restarts the log before it truncates or appends"
        );
        write.restart_after = Some(base);

        // Base is durable with its snapshot; unconfirmed writes belong to the discarded log.
        self.durable_index = base.index;
        for write in &mut self.inflight_writes {
            write.durable_after = base.index;
        }

        self.waiting.retain(|(_, _, message)| promised_index(&message.body).is_none());
    }

    /// Takes the step's write at `now`. It makes the log durable up to `last_index`.
    pub(crate) fn take_write(&mut self, last_index: LogIndex, now: Instant) -> Option<Write> {
        let write = self.pending.take()?;
        self.issued = write.number;

        let size_bytes = write.entries.iter().map(Entry::size_bytes).sum();
        self.unsynced_bytes += size_bytes;
        self.inflight_writes.push_back(InflightWrite {
            number: write.number,
            durable_after: last_index,
            since: now,
            followers_took: Duration::ZERO,
            size_bytes,
        });

        Some(write)
    }

    /// Confirms write `number` and all earlier ones.
    ///
    /// # Panics
    /// If there is no such write: a bug of the driver, which would count entries that are not durable.
    pub(crate) fn confirm(&mut self, number: WriteNumber) {
        assert!(number <= self.issued, "write #{} was confirmed but does not exist", number.0);

        while self.inflight_writes.front().is_some_and(|write| write.number <= number)
            && let Some(write) = self.inflight_writes.pop_front()
        {
            self.durable_index = write.durable_after;
            self.unsynced_bytes -= write.size_bytes;
        }

        self.persisted = self.persisted.max(number);
    }

    /// The write that must be confirmed before `body` can be sent in the current term.
    fn needed_for(&self, body: &Body) -> WriteNumber {
        let index = promised_index(body);
        index.map_or(self.hard_state_write, |index| self.hard_state_write.max(self.covering(index)))
    }

    /// The write that makes the log durable up to `index`.
    fn covering(&self, index: LogIndex) -> WriteNumber {
        if index <= self.durable_index {
            return self.persisted;
        }

        let inflight_writes = self.inflight_writes.iter().find(|write| write.durable_after >= index);
        inflight_writes.map_or(WriteNumber(self.issued.0 + 1), |write| write.number)
    }

    /// Returns the message if it can be sent now; otherwise holds it back.
    pub(crate) fn release_or_hold(&mut self, to: Recipient, message: Message) -> Option<Message> {
        let needed = self.needed_for(&message.body);
        if needed <= self.persisted {
            return Some(message);
        }

        // A leader asks repeatedly whether its last entry has arrived.
        let is_repeated = self.waiting.last().is_some_and(|(_, other, waiting)| *other == to && *waiting == message);
        if self.waiting.len() < MAX_WAITING_MESSAGES && !is_repeated {
            self.waiting.push((needed, to, message));
        }

        None
    }

    /// The messages whose write is confirmed, in the order they were sent. Of several acknowledgements to the leader
    /// only the furthest is returned, since it includes the others.
    pub(crate) fn take_released(&mut self) -> impl Iterator<Item = (Recipient, Message)> {
        let persisted = self.persisted;
        let is_released = move |(needed, ..): &(WriteNumber, Recipient, Message)| *needed <= persisted;

        let released = self.waiting.iter().filter(|waiting| is_released(waiting));
        let mut furthest = released.filter_map(|(.., message)| acknowledged_index(message)).max();

        let released = self.waiting.extract_if(.., move |waiting| is_released(waiting));
        released.map(|(_, to, message)| (to, message)).filter(move |(_, message)| match acknowledged_index(message) {
            None => true,
            // Only once, even if it was held back several times.
            Some(index) => furthest.take_if(|furthest| *furthest == index).is_some(),
        })
    }

    /// Drops all messages when their term ends: no receiver would accept them, and what they promise may be truncated.
    pub(crate) fn drop_held_messages(&mut self) {
        self.waiting.clear();
    }

    /// Drops the messages to an incarnation that has ended.
    pub(crate) fn drop_messages_held_for(&mut self, peer: NodeId) {
        self.waiting.retain(|(_, to, _)| to.id() != peer);
    }
}

/// The index up to which a message promises this server's log.
const fn promised_index(body: &Body) -> Option<LogIndex> {
    match body {
        // Entries may be sent before they are durable here (§10.2.1). A commit index or read index names entries that
        // are durable on a majority, with or without this server. A stored chunk of a snapshot is no promise: it is
        // requested again after a crash.
        Body::AppendEntries { .. }
        | Body::InstallSnapshot { .. }
        | Body::InstallSnapshotReply { .. }
        | Body::SnapshotRequest { .. }
        | Body::Heartbeat { .. }
        | Body::HeartbeatReply { .. }
        | Body::TimeoutNow { .. }
        | Body::ReadIndex { .. }
        | Body::ReadIndexReply { .. } => None,
        Body::PreVote { last_log, .. } | Body::RequestVote { last_log, .. } => Some(last_log.index),
        Body::PreVoteReply { verdict, .. } | Body::RequestVoteReply { verdict } => match verdict {
            VoteDecision::Refused(Refusal::LogBehind { ours }) => Some(ours.index),
            VoteDecision::Reserved(LostEntries { after, .. }) => Some(after.index),
            VoteDecision::Granted
            | VoteDecision::Refused(
                Refusal::HearsLeader | Refusal::StaleTerm | Refusal::VotedFor(_) | Refusal::NotAMember,
            ) => None,
        },
        Body::AppendEntriesReply(AppendResult::Matched(index)) => Some(*index),
        Body::AppendEntriesReply(AppendResult::Mismatch { hint, .. }) => Some(hint.index),
    }
}

const fn acknowledged_index(message: &Message) -> Option<LogIndex> {
    match message.body {
        Body::AppendEntriesReply(AppendResult::Matched(index)) => Some(index),
        Body::AppendEntriesReply(AppendResult::Mismatch { .. })
        | Body::AppendEntries { .. }
        | Body::InstallSnapshot { .. }
        | Body::InstallSnapshotReply { .. }
        | Body::SnapshotRequest { .. }
        | Body::PreVote { .. }
        | Body::PreVoteReply { .. }
        | Body::RequestVote { .. }
        | Body::RequestVoteReply { .. }
        | Body::Heartbeat { .. }
        | Body::HeartbeatReply { .. }
        | Body::TimeoutNow { .. }
        | Body::ReadIndex { .. }
        | Body::ReadIndexReply { .. } => None,
    }
}
