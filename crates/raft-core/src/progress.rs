//! The leader's view of one follower (nextIndex and matchIndex of Figure 3.1), and what is in flight to it.
//!
//! In the *Probe* state the leader does not know where the logs diverge, and finds out with one message at a time. In
//! the *Replicate* state it knows, and streams entries without waiting for replies (§10.2.1), within a window.
//!
//! Entries are never resent on suspicion. If a window makes no progress, its entries may be lost, or the follower's
//! disk may be stalled. So the leader sends an empty AppendEntries after the last entry: a follower that misses the
//! entry says so at once, and one that has it acknowledges it when it is durable.

use alloc::collections::VecDeque;
use core::time::Duration;

use crate::chunks::OutgoingSnapshot;
use crate::config::Config;
use crate::message::ReadRound;
use crate::shared::Shared;
use crate::types::{Instant, LogIndex};

/// How fit a follower is to be the next leader, from best to worst. Only the driver knows that.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TargetHealth {
    /// Nothing speaks against it.
    Sound,
    /// Its state machine is so far behind its log.
    Behind(Duration),
    /// It could accept no writes.
    DiskFull,
    /// It could answer nothing.
    NoState,
}

/// The leader's view of one follower.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Progress {
    /// The follower's log matches the leader's up to here, on its disk (matchIndex).
    pub(crate) matched: LogIndex,
    /// The next entry to send (nextIndex), always after `matched`.
    pub(crate) next: LogIndex,
    pub(crate) state: ProgressState,
    /// The last reply in this term; before the first one, when this leader started sending.
    pub(crate) last_contact: Instant,
    /// Whether it has replied to this leader at all.
    pub(crate) has_responded: bool,
    /// The latest read round it confirmed.
    pub(crate) confirmed: ReadRound,
    /// It has installed a snapshot or has needed evicted entries, and has not been sent all later entries yet.
    pub(crate) is_behind: bool,
    /// Since when it has not been sent the commit index, although it was sent the committed entries (`commit`).
    pub(crate) uninformed_since: Option<Instant>,
    /// The losses of entries since it last acknowledged anything new (`link_health`).
    pub(crate) losses: Losses,
    /// As the driver has last reported it (`transfer`).
    pub(crate) health: TargetHealth,
}

/// When entries to a follower were lost for the first time and for the last, if they were.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Losses(Option<(Instant, Instant)>);

impl Losses {
    pub(crate) fn note(&mut self, now: Instant) {
        let first = self.0.map_or(now, |(first, _)| first);
        self.0 = Some((first, now));
    }

    pub(crate) const fn clear(&mut self) {
        self.0 = None;
    }

    /// For how long they have gone on.
    pub(crate) fn span(self) -> Duration {
        self.0.map_or(Duration::ZERO, |(first, last)| last.since(first))
    }
}

/// How the leader sends to a follower.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum ProgressState {
    /// One message at a time.
    Probe(Probe),
    /// Entries are streamed.
    Replicate(Inflight),
    /// The next entry is compacted: a snapshot comes first (§5).
    Snapshot(OutgoingSnapshot),
}

/// The one message of the Probe state. While it is in flight, it is repeated with each heartbeat, without entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Probe {
    Unsent,
    SentEmpty,
    SentWithEntries,
}

/// The messages in flight to a follower in the Replicate state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Inflight {
    /// The last index and the size of each message, oldest first.
    messages: VecDeque<(LogIndex, usize)>,
    size_bytes: usize,
    /// When the window last made progress.
    moved: Instant,
    /// No more entries are sent: a snapshot follows once all are acknowledged.
    is_closed: bool,
}

impl Inflight {
    const fn new(now: Instant) -> Self {
        Self { messages: VecDeque::new(), size_bytes: 0, moved: now, is_closed: false }
    }

    pub(crate) fn is_full(&self, config: &Config) -> bool {
        self.is_closed
            || self.messages.len() >= config.max_inflight_messages
            || self.size_bytes >= config.max_inflight_bytes
    }

    /// Stops the stream because the follower requested a snapshot. If messages are lost the stream starts again, and
    /// the follower repeats its request.
    pub(crate) const fn close(&mut self) {
        self.is_closed = true;
    }

    fn add(&mut self, last: LogIndex, size_bytes: usize, now: Instant) {
        if self.messages.is_empty() {
            self.moved = now;
        }

        self.messages.push_back((last, size_bytes));
        self.size_bytes += size_bytes;
    }

    /// Removes the messages that an acknowledgement of `index` covers.
    fn free_to(&mut self, index: LogIndex, now: Instant) {
        while let Some(&(last, size_bytes)) = self.messages.front() {
            if last > index {
                break;
            }

            self.messages.pop_front();
            self.size_bytes -= size_bytes;
            self.moved = now;
        }
    }

    /// Whether the oldest message has been in flight for so long that it may be lost.
    pub(crate) fn is_overdue(&self, now: Instant, config: &Config) -> bool {
        !self.messages.is_empty() && now.since(self.moved) >= config.election_timeout_min
    }
}

impl Progress {
    /// A new follower, to be probed from `next`.
    pub(crate) const fn new(next: LogIndex, now: Instant) -> Self {
        Self {
            matched: LogIndex(0),
            next,
            state: ProgressState::Probe(Probe::Unsent),
            last_contact: now,
            has_responded: false,
            confirmed: ReadRound(0),
            is_behind: false,
            uninformed_since: None,
            losses: Losses(None),
            health: TargetHealth::Sound,
        }
    }

    /// The follower replied.
    pub(crate) const fn note_contact(&mut self, now: Instant) {
        self.last_contact = now;
        self.has_responded = true;
    }

    /// Whether the follower replied to this leader within the minimum election timeout.
    pub(crate) fn is_recently_active(&self, shared: &Shared) -> bool {
        self.has_responded && shared.now.since(self.last_contact) < shared.config.election_timeout_min
    }

    /// Entries to the follower were lost. That says nothing about large messages if it is silent altogether.
    pub(crate) fn note_loss(&mut self, shared: &Shared) {
        let lacks_entries = self.matched < shared.log.last_index();
        if lacks_entries && self.is_recently_active(shared) {
            self.losses.note(shared.now);
        } else {
            self.losses.clear();
        }
    }

    /// The snapshot in transfer, if there is one.
    pub(crate) const fn outgoing(&self) -> Option<&OutgoingSnapshot> {
        match &self.state {
            ProgressState::Snapshot(outgoing) => Some(outgoing),
            ProgressState::Probe(_) | ProgressState::Replicate(_) => None,
        }
    }

    pub(crate) const fn outgoing_mut(&mut self) -> Option<&mut OutgoingSnapshot> {
        match &mut self.state {
            ProgressState::Snapshot(outgoing) => Some(outgoing),
            ProgressState::Probe(_) | ProgressState::Replicate(_) => None,
        }
    }

    /// Whether entries are streamed to the follower, and those up to `index` have been sent.
    pub(crate) fn was_streamed(&self, index: LogIndex) -> bool {
        matches!(self.state, ProgressState::Replicate(_)) && self.next > index
    }

    /// Whether the snapshot that the follower requested can be sent now.
    pub(crate) fn waits_for_snapshot(&self) -> bool {
        matches!(&self.state, ProgressState::Replicate(inflight) if inflight.is_closed && inflight.messages.is_empty())
    }

    /// The index after which a follower needs the log, if it is being sent a snapshot or is catching up.
    pub(crate) const fn log_needed(&self) -> Option<LogIndex> {
        match &self.state {
            ProgressState::Snapshot(outgoing) => Some(outgoing.last.index),
            ProgressState::Probe(_) | ProgressState::Replicate(_) if self.is_behind => Some(self.matched),
            // A probe does not advance `next`, so a snapshot would repeat its entries, which take long on a narrow link.
            ProgressState::Probe(Probe::SentWithEntries) if self.has_responded => Some(self.next.previous()),
            ProgressState::Probe(_) | ProgressState::Replicate(_) => None,
        }
    }

    /// Handles an acknowledgement; an old one changes nothing. One that reaches the end of the outgoing snapshot, or
    /// the log's `base`, ends the transfer.
    ///
    /// Returns whether `matched` advanced.
    pub(crate) fn acknowledge(&mut self, index: LogIndex, base: LogIndex, now: Instant) -> bool {
        if index < self.matched {
            return false;
        }

        let moved = index > self.matched;
        if moved {
            self.losses.clear();
        }

        self.matched = index;
        self.next = self.next.max(index.next());

        match &mut self.state {
            // It answers an earlier message. In a stream, the mismatch of the probe would look like a loss.
            ProgressState::Probe(_) if index.next() < self.next => {}
            ProgressState::Probe(_) => {
                self.state = ProgressState::Replicate(Inflight::new(now));
            }
            ProgressState::Replicate(inflight) => inflight.free_to(index, now),
            ProgressState::Snapshot(outgoing) => {
                if index >= outgoing.last.index.min(base) {
                    self.next = index.next();
                    self.is_behind = true;
                    self.state = ProgressState::Replicate(Inflight::new(now));
                }
            }
        }

        moved
    }

    /// Handles a mismatch after `prev`; the logs may match up to `agreed`. A mismatch from before the last
    /// acknowledgement changes nothing: `next` must never fall to `matched` or below.
    pub(crate) fn step_back(&mut self, prev: LogIndex, agreed: LogIndex) {
        let is_stale = match &self.state {
            ProgressState::Probe(_) => prev != self.next.previous(),
            ProgressState::Replicate(_) => prev <= self.matched,
            ProgressState::Snapshot(_) => true,
        };
        if is_stale {
            return;
        }

        self.next = match &self.state {
            ProgressState::Probe(_) => agreed.next().min(prev).max(self.matched.next()),
            ProgressState::Replicate(_) | ProgressState::Snapshot(_) => self.matched.next(),
        };
        self.state = ProgressState::Probe(Probe::Unsent);
    }

    /// Notes a message with entries up to `last`.
    pub(crate) fn sent(&mut self, last: LogIndex, size_bytes: usize, now: Instant) {
        match &mut self.state {
            ProgressState::Probe(probe) if last >= self.next => *probe = Probe::SentWithEntries,
            ProgressState::Probe(probe @ Probe::Unsent) => *probe = Probe::SentEmpty,
            ProgressState::Probe(Probe::SentEmpty | Probe::SentWithEntries) => {}
            ProgressState::Replicate(inflight) => {
                if last >= self.next {
                    inflight.add(last, size_bytes, now);
                    self.next = last.next();
                }
            }
            ProgressState::Snapshot(_) => unreachable!("no entries are sent during a snapshot transfer"),
        }
    }

    /// Messages were lost: sends again after the last acknowledged entry, with one probe. A lost probe is repeated
    /// where it was: to start at index 1 would send the whole log.
    pub(crate) fn probe_after_loss(&mut self) {
        match &mut self.state {
            ProgressState::Probe(_) => {}
            ProgressState::Replicate(_) => self.next = self.matched.next(),
            ProgressState::Snapshot(outgoing) => return outgoing.pause(),
        }

        self.state = ProgressState::Probe(Probe::SentEmpty);
    }
}
