//! The table of pending requests, with their requesters and deadlines.
//!
//! It holds all kinds of requests. The topics know a request only by its [`RequestId`]. Answering a request removes it
//! from the table, so each is answered exactly once, by its topic or at its deadline.

use std::time::Duration;

use raft_core::{Instant, NodeId};
use slotmap::{Key, KeyData, SlotMap};

use crate::messages::answer::Answer;
use crate::messages::peer::PeerMessage;

/// The maximum number of pending reads.
pub(crate) const MAX_PENDING_READS: usize = 65_536;
/// The maximum number of commands in progress.
pub(in crate::replica) const MAX_PENDING_COMMANDS: usize = 65_536;
/// The deadline of a request without one.
pub(crate) const NEVER: Instant = Instant(u64::MAX);

slotmap::new_key_type! {
    /// Identifies a pending request.
    pub(in crate::replica) struct RequestId;
}

impl RequestId {
    /// Converts the ID for jobs that go to another thread.
    pub(in crate::replica) fn to_number(self) -> u64 {
        self.data().as_ffi()
    }

    /// Converts the ID for recordings: JavaScript's integers have 53 bits.
    pub(in crate::replica) fn to_short_number(self) -> u64 {
        self.to_number() % (1 << 53)
    }

    pub(in crate::replica) fn from_number(number: u64) -> Self {
        KeyData::from_ffi(number).into()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::replica) enum Kind {
    Command,
    Read,
    Transfer,
    MemberChange,
    StateCopy,
}

impl Kind {
    /// Its name in recordings.
    pub(in crate::replica) const fn name(self) -> &'static str {
        match self {
            Self::Command => "write",
            Self::Read => "read",
            Self::Transfer => "transfer",
            Self::MemberChange => "members",
            Self::StateCopy => "backup",
        }
    }

    /// The maximum number of pending requests of this kind. Further ones are answered with `Overloaded`.
    const fn limit(self) -> usize {
        match self {
            // Admission has a lower limit. This one includes the retries that wait for another command.
            Self::Command => 2 * MAX_PENDING_COMMANDS,
            Self::Read => MAX_PENDING_READS,
            Self::Transfer | Self::MemberChange | Self::StateCopy => 64,
        }
    }
}

/// The sender of a request, who gets the answer.
#[derive(Debug)]
pub(in crate::replica) enum Requester<W> {
    /// A client of this server.
    Client(W),
    /// A follower that forwarded a command or a transfer, under a number of its own.
    Follower { id: NodeId, forward: u64 },
}

#[derive(Debug)]
pub(in crate::replica) struct PendingRequest<W> {
    pub(in crate::replica) kind: Kind,
    pub(in crate::replica) requester: Requester<W>,
    pub(in crate::replica) timeout: Duration,
    pub(in crate::replica) deadline: Instant,
}

/// The table of pending requests.
#[derive(Debug)]
pub(in crate::replica) struct Pending<W> {
    requests: SlotMap<RequestId, PendingRequest<W>>,
    counts: Counts,
}

#[derive(Debug, Default)]
struct Counts {
    commands: usize,
    reads: usize,
    transfers: usize,
    member_changes: usize,
    state_copies: usize,
}

impl Counts {
    const fn of(&mut self, kind: Kind) -> &mut usize {
        match kind {
            Kind::Command => &mut self.commands,
            Kind::Read => &mut self.reads,
            Kind::Transfer => &mut self.transfers,
            Kind::MemberChange => &mut self.member_changes,
            Kind::StateCopy => &mut self.state_copies,
        }
    }
}

impl<W> Default for Pending<W> {
    fn default() -> Self {
        Self { requests: SlotMap::with_key(), counts: Counts::default() }
    }
}

impl<W> Pending<W> {
    pub(in crate::replica) fn count(&self) -> usize {
        self.requests.len()
    }

    pub(in crate::replica) const fn reads(&self) -> usize {
        self.counts.reads
    }

    /// Whether the counts of all kinds add up to the requests in the table.
    pub(in crate::replica) fn is_counted(&self) -> bool {
        let Counts { commands, reads, transfers, member_changes, state_copies } = self.counts;
        commands + reads + transfers + member_changes + state_copies == self.count()
    }

    pub(in crate::replica) fn has(&self, request: RequestId) -> bool {
        self.requests.contains_key(request)
    }

    /// Adds a request. `Err` if there are too many of its kind.
    pub(in crate::replica) fn admit(
        &mut self,
        kind: Kind,
        requester: Requester<W>,
        now: Instant,
        deadline: Instant,
    ) -> Result<RequestId, Requester<W>> {
        let count = self.counts.of(kind);
        if *count >= kind.limit() {
            return Err(requester);
        }
        *count += 1;
        Ok(self.requests.insert(PendingRequest { kind, requester, timeout: deadline.since(now), deadline }))
    }

    /// The requests whose deadline has passed.
    pub(in crate::replica) fn overdue(&self, now: Instant) -> Vec<(RequestId, Kind)> {
        let overdue = self.requests.iter().filter(|(_, request)| request.deadline <= now);
        overdue.map(|(id, request)| (id, request.kind)).collect()
    }

    /// Removes a request, if it has no answer yet.
    pub(in crate::replica) fn take(&mut self, request: RequestId) -> Option<PendingRequest<W>> {
        let pending = self.requests.remove(request)?;
        *self.counts.of(pending.kind) -= 1;
        Some(pending)
    }
}

/// The message that answers a forwarded request; `None` for kinds that are never forwarded.
pub(in crate::replica) fn reply_to_follower(forward: u64, answer: Answer) -> Option<PeerMessage> {
    match answer {
        Answer::Applied(reply) => Some(PeerMessage::ForwardReply { id: forward, outcome: Ok(reply) }),
        Answer::Failed(failure) => Some(PeerMessage::ForwardReply { id: forward, outcome: Err(failure.into()) }),
        Answer::Transferred(leadership) => Some(PeerMessage::Transferred { id: forward, leadership }),
        Answer::ReadReady | Answer::Members(_) | Answer::State(_) => None,
    }
}
