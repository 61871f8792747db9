//! Repair of logs that have lost entries, with the help of the other servers (CTRL, FAST'18).
//!
//! A server with missing entries that it may have acknowledged is not elected while those may be committed
//! (`raft_core`, "recovery"). A leader sends it what is missing. If there is no leader, because too many servers miss
//! entries, they must come from what is readable behind the corruption, on this disk and on others.
//!
//! The last entry that this server may have acknowledged is at its minimum recovery point, the *floor*. The entry
//! before it is the same in every log that contains it (Log Matching, §3.5), and so on, entry by entry, down to one
//! that this server's log still holds. So the server asks all others for the preceding entries, and they answer from
//! their logs or salvaged entries. Once the fragment reaches down to the log, the log is whole again, and the server
//! may campaign.
//!
//! Within a term no server needs to hold two neighbouring entries side by side: their leader appended both and removed
//! neither (Leader Append-Only), so 317@15 precedes 318@15 in every log. So if one server has lost the first and
//! another one the second, together they still have both.
//!
//! Entries before the corruption may be gone from all logs, as part of a snapshot, which only a leader can send. A
//! server with a whole log could lead. But if its log ends before the floor, this server's vote for it is conditional,
//! which may be one condition too many. So with that vote it gets the entry at the floor, asks for the preceding ones,
//! and appends them to its own log. Even a server with missing entries may have to lead, so it too takes what it is
//! sent if that follows its own log.

use std::time::Duration;

use raft_core::{Body, Entry, Input, Instant, LogIndex, LogPosition, Message, NodeId, Payload, Raft, VoteDecision};

use crate::messages::peer::PeerMessage;
use crate::messages::peer_frames::MAX_HEADER_BYTES;
use crate::replica::log::evicted::Evicted;
use crate::replica::shared::Shared;

/// How often a server asks for preceding entries, or for the commit index.
const ASK_INTERVAL: Duration = Duration::from_millis(200);
/// Each response may take long on a narrow link, and another request would only queue a copy behind it. So the interval doubles
/// while none arrives, this many times at most.
const MAX_DOUBLINGS: u32 = 4;
/// The maximum size of the entries in a response. One entry is sent whatever its size.
const MAX_RESPONSE_BYTES: usize = 1 << 20;
/// The maximum size of the entries' metadata in a response, which leaves some room for the rest of the header.
const MAX_RESPONSE_HEADER_BYTES: usize = MAX_HEADER_BYTES - 64;
/// The maximum size of an entry's metadata: term, stamp, kind and size.
const ENTRY_HEADER_BYTES: usize = 10 + 10 + 1 + 5;
/// The maximum number of entries in a response.
const MAX_RESPONSE_ENTRIES: u64 = (MAX_RESPONSE_HEADER_BYTES / ENTRY_HEADER_BYTES) as u64;
/// The maximum size of a configured member's metadata: its node ID and two disks with the longest address.
const MEMBER_HEADER_BYTES: usize = 600;

/// The progress of a repair.
#[derive(Debug, Default)]
pub(in crate::replica) struct LogRepair {
    /// Fragments of this server's earlier log that are readable behind the corruption.
    salvaged: Vec<Vec<Entry>>,
    /// Consecutive entries up to the floor, or up to that of another server if this one misses entries before it. Grows
    /// downwards.
    fragment: Vec<Entry>,
    ask_at: Instant,
    /// How often it has asked for the entries before the fragment since that last grew.
    requests: u32,
}

impl LogRepair {
    pub(in crate::replica) fn new(salvaged: Vec<Vec<Entry>>, floor: Option<LogPosition>) -> Self {
        let ends_there = |entries: &&Vec<Entry>| entries.iter().any(|entry| Some(entry.position) == floor);
        let mut fragment = salvaged.iter().find(ends_there).cloned().unwrap_or_default();
        let end = fragment.iter().position(|entry| Some(entry.position) == floor).map_or(0, |place| place + 1);
        fragment.truncate(end);
        Self { salvaged, fragment, ask_at: Instant::default(), requests: 0 }
    }

    /// The first entry of the fragment that ends at the floor.
    pub(in crate::replica) fn rest(&self) -> Option<LogPosition> {
        self.fragment.first().map(|first| first.position)
    }

    /// When [`LogRepair::tick`] is next due.
    pub(in crate::replica) fn wakeup(&self, shared: &Shared) -> Option<Instant> {
        (is_recovering(shared) || !self.fragment.is_empty()).then_some(self.ask_at)
    }

    /// Asks for missing entries at regular intervals.
    pub(in crate::replica) fn tick(&mut self, shared: &mut Shared) {
        if self.wakeup(shared).is_none_or(|at| shared.now < at) {
            return;
        }
        self.ask_at = shared.now.after(ASK_INTERVAL);
        if shared.leader().is_none() {
            self.extend_from_salvage();
            restore_entries(shared, &self.fragment);
        } else if is_recovering(shared) {
            // The leader sends the missing entries unasked, but not the commit index at which the repair ends.
            shared.request_read_index();
        }
        if !is_recovering(shared) && !is_more_up_to_date(shared, &self.fragment) {
            self.finish();
        }
        if let Some(first) = self.fragment.first().filter(|_| shared.leader().is_none()) {
            shared.send_to_other_members(&PeerMessage::WhatIsBefore { position: first.position });
            self.ask_at = shared.now.after(ASK_INTERVAL * (1 << self.requests.min(MAX_DOUBLINGS)));
            self.requests = self.requests.saturating_add(1);
        }
    }

    /// Ends the repair: the log is whole, and the salvaged entries are not needed any more.
    pub(in crate::replica) fn finish(&mut self) {
        *self = Self::default();
    }

    /// The entry at the floor, to be sent with the conditional vote in `message`, which may keep the candidate from
    /// leading. The candidate asks for the preceding entries, and only once, however often it receives this.
    pub(in crate::replica) fn entry_at_floor(&self, shared: &Shared, message: &Message) -> Option<PeerMessage> {
        let Body::PreVoteReply { verdict: VoteDecision::Reserved(_), .. } = message.body else {
            return None;
        };
        let last = self.fragment.last().filter(|_| is_recovering(shared))?;
        Some(PeerMessage::Before { entries: vec![last.clone()] })
    }

    /// Extends the fragment with salvaged entries of this server's own disk.
    fn extend_from_salvage(&mut self) {
        while let Some(first) = self.fragment.first().map(|first| first.position)
            && let Some(before) = self.salvaged.iter().find_map(|entries| preceding(entries, first))
        {
            self.fragment.splice(..0, before.iter().cloned());
        }
    }

    /// Sends a server the entries that precede `position`.
    pub(in crate::replica) fn send_preceding_entries(
        &self,
        shared: &mut Shared,
        evicted: &mut Evicted,
        to: NodeId,
        position: LogPosition,
    ) {
        let Some(log) = shared.raft().map(Raft::log) else { return };
        let (first, before) = (first_to_send(position).max(log.base().index.next()), position.index.previous());
        let is_held = log.position(position.index) == Some(position)
            || log.position(before).is_some_and(|before| is_before(before, position));
        if is_held && log.is_evicted(before) {
            return evicted.read_for_repair(to, position, log, first, position.index.min(log.last_evicted()));
        }
        self.send_with_evicted(shared, to, position, None);
    }

    /// The same, once the evicted ones are read.
    pub(in crate::replica) fn send_with_evicted(
        &self,
        shared: &mut Shared,
        to: NodeId,
        position: LogPosition,
        evicted: Option<Vec<Entry>>,
    ) {
        let Some(log) = shared.raft().map(Raft::log) else { return };
        // The log may have changed during the read.
        let is_ours = |last: &Entry| log.position(last.position.index) == Some(last.position);
        let mut of_log = evicted.filter(|entries| entries.last().is_some_and(is_ours)).unwrap_or_default();
        let next = of_log.last().map_or(first_to_send(position), |last| last.position.index.next());
        if of_log.is_empty() || log.entry(next).is_some() {
            of_log.extend(log.range(next, position.index).cloned());
        }
        let known = std::iter::once(&of_log).chain(&self.salvaged);
        let known = known.filter(|entries| preceding(entries, position).is_some());
        let Some(entries) = known.filter_map(|entries| up_to(entries, position)).max_by_key(|entries| entries.len())
        else {
            return;
        };
        let (mut size_bytes, mut header_bytes) = (0, entries.last().map_or(0, most_header_bytes));
        let kept = entries.iter().rev().skip(1).take_while(|entry| {
            let is_first = size_bytes == 0;
            size_bytes += entry.size_bytes();
            header_bytes += most_header_bytes(entry);
            is_first || (size_bytes <= MAX_RESPONSE_BYTES && header_bytes <= MAX_RESPONSE_HEADER_BYTES)
        });
        let first = entries.len().saturating_sub(kept.count() + 1);
        let entries = entries.get(first..).unwrap_or_default().to_vec();
        shared.send(to, PeerMessage::Before { entries });
    }

    /// Handles entries that are consecutive in another server's log, or an earlier state of it.
    pub(in crate::replica) fn handle_preceding_entries(&mut self, shared: &mut Shared, entries: &[Entry]) {
        let follows = |pair: &[Entry]| {
            let [one, next] = pair else { return false };
            one.position.index.next() == next.position.index && one.position.term <= next.position.term
        };
        if !entries.windows(2).all(follows) {
            return;
        }
        if is_recovering(shared) && is_more_up_to_date(shared, entries) {
            // Entries sent with a conditional vote may directly follow this log. Their sender cannot lead if the
            // entries before them are only in this server's snapshot.
            restore_entries(shared, entries);
        }
        let before = match self.fragment.first() {
            Some(first) => preceding(entries, first.position),
            // Sent with a conditional vote.
            None => Some(entries).filter(|entries| !is_recovering(shared) && is_more_up_to_date(shared, entries)),
        };
        let Some(before) = before else { return };
        self.fragment.splice(..0, before.iter().cloned());
        // Asks at once for the entries before these.
        self.ask_at = shared.now;
        self.requests = 0;
        self.tick(shared);
    }
}

/// The first index that a response about `position` can hold.
const fn first_to_send(position: LogPosition) -> LogIndex {
    LogIndex(position.index.0.saturating_sub(MAX_RESPONSE_ENTRIES))
}

/// Whether this server misses entries that it may have acknowledged.
pub(in crate::replica) fn is_recovering(shared: &Shared) -> bool {
    shared.raft().is_some_and(Raft::is_recovering)
}

/// Whether there is no leader, and a log that ends with `entries` is more up-to-date than this server's.
fn is_more_up_to_date(shared: &Shared, entries: &[Entry]) -> bool {
    let end = shared.raft().filter(|raft| raft.leader().is_none()).map(|raft| raft.log().last_position());
    end.zip(entries.last()).is_some_and(|(end, last)| last.position > end)
}

/// Appends the part of the fragment that follows this server's log, if it reaches down to that.
fn restore_entries(shared: &mut Shared, fragment: &[Entry]) {
    let after_log = shared.raft().and_then(|raft| after_log(raft, fragment));
    if let Some((prev, entries)) = after_log {
        shared.step(Input::Regained { prev, entries });
    }
}

/// The part of a fragment that follows the log, with the entry of the log before it; `None` if the fragment does not
/// reach down to the log.
fn after_log(raft: &Raft, fragment: &[Entry]) -> Option<(LogPosition, Vec<Entry>)> {
    let is_held = |entry: &Entry| raft.log().position(entry.position.index) == Some(entry.position);
    let covered = raft.snapshot().map_or(LogPosition::ORIGIN, |snapshot| snapshot.last);
    let before_all = || {
        let first = fragment.first()?.position;
        // Only a neighbour in the same term is known to precede it, or the last included entry of the snapshot, which
        // is committed.
        let follows = |held: &LogPosition| is_before(*held, first) || (*held == covered && first.term >= covered.term);
        raft.log().position(first.index.previous()).filter(follows)
    };
    let last_held = fragment.iter().rposition(is_held);
    let in_fragment = last_held.and_then(|place| Some((fragment.get(place)?.position, place + 1)));
    let (prev, place) = in_fragment.or_else(|| Some((before_all()?, 0)))?;
    Some((prev, fragment.get(place..).unwrap_or_default().to_vec()))
}

fn most_header_bytes(entry: &Entry) -> usize {
    ENTRY_HEADER_BYTES
        + match &entry.payload {
            Payload::Noop | Payload::Command(_) => 0,
            Payload::Configuration(configuration) => configuration.members().count() * MEMBER_HEADER_BYTES,
        }
}

/// Whether `one` directly precedes `next` in every log that has `next`, judging by their positions.
fn is_before(one: LogPosition, next: LogPosition) -> bool {
    one.term == next.term && one.index.next() == next.index
}

/// `entries` up to the one at `position`, or to the one that is known to precede it.
fn up_to(entries: &[Entry], position: LogPosition) -> Option<&[Entry]> {
    let reaches = |entry: &Entry| entry.position == position || is_before(entry.position, position);
    entries.get(..=entries.iter().rposition(reaches)?)
}

/// The entries that precede `position`; `None` if `entries` do not show them.
fn preceding(entries: &[Entry], position: LogPosition) -> Option<&[Entry]> {
    let before = match up_to(entries, position)? {
        [before @ .., last] if last.position == position => before,
        before => before,
    };
    Some(before).filter(|before| !before.is_empty())
}
