//! Snapshots in transfer (Figure 5.3): the chunks in flight at the leader, and those that wait for the disk at the
//! follower.
//!
//! A chunk may take any time on a narrow link, so none is resent on suspicion. If a transfer makes no progress, the
//! leader sends an empty chunk after the others, as a question. A follower that has nothing to store replies with the
//! offset that it needs, and only that reply shows a loss.

use alloc::collections::BTreeMap;

use bytes::Bytes;

use crate::config::Config;
use crate::message::ReadRound;
use crate::types::{Instant, LogPosition, NodeId, Term};

/// How many chunks may be in flight to a follower. With chunks of 1 MiB that fills 1 Gbit/s over 130 ms, and is more
/// than a TCP connection carries per round trip by default.
const WINDOW_CHUNKS: usize = 16;

/// A snapshot in transfer to a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct OutgoingSnapshot {
    /// The last included entry.
    pub(crate) last: LogPosition,
    /// The follower has stored the bytes before this offset.
    pub(crate) stored: u64,
    /// The offset of the latest chunk, never below `stored`.
    pub(crate) offset: u64,
    /// The state of that chunk.
    pub(crate) chunk: Chunk,
    pub(crate) doubt: Doubt,
    /// Until then no further question is put behind several chunks.
    quiet_until: Instant,
    /// How many times in a row chunks were lost.
    pub(crate) losses: u32,
}

/// The state of the latest chunk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Chunk {
    /// To be sent, not before this time.
    Due(Instant),
    /// The driver was asked to send it.
    Sent,
}

/// Whether the chunks in flight may be lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Doubt {
    /// The transfer last made progress at this time.
    None(Instant),
    /// It has made none for an election timeout. Replies to earlier questions may still be in flight, and would look
    /// like a loss. So the leader waits for one more round trip, however long that is: until the follower confirms this
    /// round.
    Overdue(ReadRound),
    /// The leader asks until the follower replies.
    Asking,
}

impl OutgoingSnapshot {
    /// A transfer whose first chunk is sent at `due`.
    pub(crate) const fn new(last: LogPosition, due: Instant) -> Self {
        let (chunk, doubt) = (Chunk::Due(due), Doubt::None(due));
        Self { last, stored: 0, offset: 0, chunk, doubt, quiet_until: Instant(0), losses: 0 }
    }

    /// When the latest chunk may be sent; `None` if it is sent, or the window is full.
    pub(crate) fn due(&self, config: &Config) -> Option<Instant> {
        let Chunk::Due(due) = self.chunk else { return None };

        // After a loss, one chunk finds out whether more would get through.
        let window_chunks = if self.losses > 0 { 1 } else { WINDOW_CHUNKS };
        let window_bytes = window_chunks.saturating_mul(config.snapshot_chunk_bytes).min(config.max_inflight_bytes);
        let has_room = self.offset - self.stored < window_bytes as u64;
        has_room.then_some(due)
    }

    /// Whether the follower owes a reply.
    pub(crate) fn is_in_flight(&self) -> bool {
        self.chunk == Chunk::Sent || self.offset > self.stored
    }

    /// With each heartbeat: returns whether to ask the follower what it has. `round` is that of the heartbeat, and
    /// `confirmed` the latest that the follower has confirmed.
    pub(crate) fn should_ask(&mut self, now: Instant, config: &Config, round: ReadRound, confirmed: ReadRound) -> bool {
        // So that a leader whose own disk is stalled does not ask its driver for the same chunk over and over.
        const MAX_DOUBLINGS: u32 = 3;

        let patience = config.election_timeout_min * (1 << self.losses.min(MAX_DOUBLINGS));

        self.doubt = match self.doubt {
            Doubt::None(moved) if self.is_in_flight() && now.since(moved) >= patience => Doubt::Overdue(round),
            Doubt::Overdue(awaited) if confirmed >= awaited => Doubt::Asking,
            Doubt::None(_) | Doubt::Overdue(_) | Doubt::Asking => self.doubt,
        };

        // On a narrow link questions pile up behind the chunks. With one for each heartbeat, the replies would outlast the patience.
        let is_behind_chunks = self.offset > self.stored;
        let asks = self.doubt == Doubt::Asking && (!is_behind_chunks || now >= self.quiet_until);
        if asks && is_behind_chunks {
            self.quiet_until = now.after(config.election_timeout_min);
        }

        asks
    }

    /// The link has lost what was in flight. Nothing more is sent until the follower says where to resume.
    pub(crate) const fn pause(&mut self) {
        self.offset = self.stored;
        self.chunk = Chunk::Sent;
        self.doubt = Doubt::Asking;

        // The link failed; the snapshot's file is not to blame.
        self.losses = 0;
    }
}

/// A snapshot in transfer to this server. Each server has its own files, so only the sender can continue it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct IncomingSnapshot {
    pub(crate) sender: NodeId,
    /// The term of its latest chunk.
    pub(crate) term: Term,
    /// The last included entry.
    pub(crate) last: LogPosition,
    /// The bytes before this offset are stored.
    pub(crate) stored: u64,
    /// The end of the chunk that is being stored, if there is one.
    pub(crate) storing_to: Option<u64>,
    /// The chunks that wait for their turn, by offset.
    waiting: BTreeMap<u64, WaitingChunk>,
}

/// A chunk that has arrived and is not stored yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct WaitingChunk {
    pub(crate) data: Bytes,
    /// Whether it is the last one.
    pub(crate) done: bool,
}

impl IncomingSnapshot {
    pub(crate) const fn new(sender: NodeId, term: Term, last: LogPosition) -> Self {
        Self { sender, term, last, stored: 0, storing_to: None, waiting: BTreeMap::new() }
    }

    /// Keeps a chunk until its turn, within the window.
    ///
    /// Returns whether it is new: neither a question, nor a chunk that has arrived before.
    pub(crate) fn add(&mut self, offset: u64, chunk: WaitingChunk) -> bool {
        let is_question = chunk.data.is_empty() && !chunk.done;
        let has_arrived = offset < self.storing_to.unwrap_or(self.stored) || self.waiting.contains_key(&offset);
        if is_question || has_arrived {
            return false;
        }

        self.waiting.insert(offset, chunk);
        if self.waiting.len() > WINDOW_CHUNKS {
            self.waiting.pop_last();
        }

        self.waiting.contains_key(&offset)
    }

    /// Takes the chunk at `stored` for the disk, unless that is busy.
    pub(crate) fn take_next(&mut self) -> Option<WaitingChunk> {
        if self.storing_to.is_some() {
            return None;
        }

        let chunk = self.waiting.remove(&self.stored)?;
        let end = self.stored + chunk.data.len() as u64;
        self.storing_to = Some(end);
        self.waiting.retain(|offset, _| *offset >= end);

        Some(chunk)
    }
}

/// Limits the rate of all chunks. Each chunk has a slot in a schedule and may be sent a heartbeat interval early, so
/// that it need not wait for the clock if few were sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct RateLimiter {
    next: Instant,
}

impl RateLimiter {
    /// Takes the next slot and returns when the chunk may be sent.
    pub(crate) fn take(&mut self, now: Instant, config: &Config) -> Instant {
        let early = self.next.before(config.heartbeat_interval);
        self.next = self.next.max(now).after(config.snapshot_chunk_interval());
        early.max(now)
    }
}
