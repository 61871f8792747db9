//! Records what a server does, while somebody watches (`docs/internals/formats-recording.md`).
//!
//! Viewers poll with a cursor. The recorder keeps nothing for any of them, so it never waits for one, and it stops when
//! none has polled for a while. It only reads the replica: recording changes no decision.
//!
//! | file | decides |
//! |---|---|
//! | `buffer` | which events a cursor still finds |
//! | `budget` | which events are left out under load |
//! | `changes` | the events of a protocol step, and the full state |
//! | `convert` | the protocol's types in the format |

mod budget;
mod buffer;
mod changes;
mod convert;

use std::time::Duration;

use bytes::Bytes;
use raft_core::{Body, Effect, Incarnation, Instant, LogIndex, NodeId, Raft, WriteNumber};
use raft_net::peer::SendError;
use raft_view::{Cursor, Event, Gap, Header, Kind, Request};

use self::budget::Budget;
use self::buffer::Buffer;
use self::changes::Reported;
pub(crate) use self::convert::Describe;
use crate::messages::answer::Answer;
use crate::messages::peer::PeerMessage;
use crate::observe::metrics::Limit;

/// How long the recorder runs after the last poll.
const LINGER: Duration = Duration::from_secs(3);
/// The most events in one response: a few tenths of a millisecond to encode.
const MAX_EVENTS_PER_READ: usize = 512;

/// Something that the replica has done or learned.
#[derive(Clone, Copy)]
pub(crate) enum Observation<'a> {
    Received(NodeId, &'a PeerMessage),
    Sent(NodeId, &'a PeerMessage),
    Lost(NodeId, &'a PeerMessage, SendError),
    Gone(NodeId),
    /// A step of the protocol had these effects.
    Stepped(&'a [Effect]),
    /// The next step confirms this write.
    Persisted(WriteNumber),
    Applied,
    Requested {
        id: u64,
        kind: &'static str,
        command: Option<&'a Bytes>,
    },
    Answered {
        id: u64,
        answer: &'a Answer,
    },
}

impl Observation<'_> {
    /// Whether it is part of an election or a membership change. Those are recorded under any load.
    fn is_essential(self, raft: &Raft) -> bool {
        match self {
            Self::Gone(peer) => raft.leader() == Some(peer),
            Self::Received(_, PeerMessage::Raft(message)) | Self::Sent(_, PeerMessage::Raft(message)) => {
                message.term != raft.term()
                    || matches!(
                        message.body,
                        Body::PreVote { .. }
                            | Body::RequestVote { .. }
                            | Body::PreVoteReply { .. }
                            | Body::RequestVoteReply { .. }
                            | Body::TimeoutNow { .. }
                    )
            }
            Self::Stepped(effects) => effects
                .iter()
                .any(|effect| matches!(effect, Effect::RoleChanged { .. } | Effect::ConfigurationChanged { .. })),
            Self::Received(..)
            | Self::Sent(..)
            | Self::Lost(..)
            | Self::Persisted(_)
            | Self::Applied
            | Self::Requested { .. }
            | Self::Answered { .. } => false,
        }
    }
}

/// The server that is recorded, at one moment.
#[derive(Clone, Copy)]
pub(crate) struct Subject<'a> {
    pub(crate) now: Instant,
    /// `None` until its cluster has formed.
    pub(crate) raft: Option<&'a Raft>,
    pub(crate) applied: LogIndex,
}

/// The recorder of one server.
#[derive(Debug)]
pub(crate) struct Recorder {
    id: NodeId,
    incarnation: Incarnation,
    describe: Describe,
    /// The time of events at instant 0.
    origin: Duration,
    /// How much longer it runs; `None` if it is stopped.
    left: Option<Duration>,
    budget: Budget,
    buffer: Buffer,
    /// The state that the events so far add up to; `None` before the first one, and during a gap.
    reported: Option<Reported>,
    persisted: Option<WriteNumber>,
    /// How long the disk took for its last batch, if the driver measures that.
    pub(crate) sync_duration: Option<Duration>,
}

impl Recorder {
    pub(crate) fn new(id: NodeId, incarnation: Incarnation, describe: Describe) -> Self {
        Self {
            id,
            incarnation,
            describe,
            origin: Duration::ZERO,
            left: None,
            budget: Budget::default(),
            buffer: Buffer::default(),
            reported: None,
            persisted: None,
            sync_duration: None,
        }
    }

    pub(crate) const fn is_running(&self) -> bool {
        self.left.is_some()
    }

    pub(crate) fn limit(&self) -> Limit {
        Limit::new("recorded_events", buffer::MAX_EVENTS).with_use(self.buffer.len())
    }

    pub(crate) const fn set_origin(&mut self, origin: Duration) {
        self.origin = origin;
    }

    pub(crate) const fn lift_budget(&mut self) {
        self.budget.lift();
    }

    /// Starts the recorder, or keeps it running.
    pub(crate) fn run(&mut self, subject: Subject<'_>) {
        if self.left.replace(LINGER).is_none() {
            self.resume(subject);
        }
    }

    /// Handles the passing of time, between two batches.
    pub(crate) fn advance(&mut self, subject: Subject<'_>) {
        let Some(elapsed) = self.budget.end_period(subject.now, subject.raft) else { return };
        self.left = self.left.and_then(|left| left.checked_sub(elapsed));
        if self.is_running() {
            self.resume(subject);
        } else {
            self.buffer.clear();
            self.reported = None;
        }
    }

    /// Refills the budget, and ends a gap with the full state.
    pub(crate) fn resume(&mut self, subject: Subject<'_>) {
        let Some(raft) = subject.raft else { return };
        self.budget.refill(raft, self.buffer.end());
        if self.reported.is_none() {
            self.reported = Some(Reported::of(raft, subject.applied));
            self.state(subject, None).into_iter().for_each(|kind| self.buffer.push(subject.now, kind));
        }
    }

    #[inline]
    pub(crate) fn record(&mut self, subject: Subject<'_>, observation: Observation<'_>) {
        // Under load most time is in gaps, and these two come with every request.
        if self.reported.is_some()
            || !matches!(observation, Observation::Requested { .. } | Observation::Answered { .. })
        {
            self.observe(subject, observation);
        }
    }

    fn observe(&mut self, subject: Subject<'_>, observation: Observation<'_>) {
        let Subject { now, raft: Some(raft), applied } = subject else { return };
        if observation.is_essential(raft) {
            self.resume(subject);
        } else if self.reported.is_some() && self.budget.is_spent(self.buffer.end()) {
            (self.reported, self.persisted) = (None, None);
            self.buffer.push(now, Kind::Gap { reason: Gap::Load });
        }
        let Some(reported) = &mut self.reported else { return };
        let kind = match observation {
            Observation::Received(peer, message) => {
                convert::message(message).map(|message| Kind::Receive { peer: peer.as_u64(), message })
            }
            Observation::Sent(peer, message) => {
                convert::message(message).map(|message| Kind::Send { peer: peer.as_u64(), message })
            }
            Observation::Lost(peer, message, why) => convert::message(message).map(|message| Kind::Lost {
                peer: peer.as_u64(),
                message,
                reason: why.to_string().into(),
            }),
            Observation::Gone(peer) => Some(Kind::Gone { peer: peer.as_u64() }),
            Observation::Persisted(number) => return self.persisted = Some(number),
            Observation::Stepped(effects) => {
                let (index, us) = (raft.durable_index().0, self.sync_duration.map(convert::microseconds));
                let sync = self.persisted.take().map(|WriteNumber(number)| Kind::Sync { number, index, us });
                let changes = reported.follow_step(now, raft, effects, self.describe);
                sync.into_iter().chain(changes).for_each(|kind| self.buffer.push(now, kind));
                changes::replaces_log(effects)
                    .then(|| changes::state(raft, self.incarnation, applied, None, self.describe))
            }
            Observation::Applied => reported.follow_applied(applied),
            Observation::Requested { id, kind, command } => match self.buffer.last_unread() {
                Some(Kind::Request { kind: last, count, .. }) if last == kind => return *count += 1,
                Some(_) | None => Some(Kind::Request {
                    id,
                    kind: kind.into(),
                    count: 1,
                    command: command.map(self.describe).map(Box::new),
                }),
            },
            Observation::Answered { id, answer } => {
                let error = if let Answer::Failed(failure) = answer { Some(failure.to_string()) } else { None };
                match self.buffer.last_unread() {
                    Some(Kind::Response { error: last, count, .. }) if *last == error => return *count += 1,
                    Some(_) | None => Some(Kind::Response { id, count: 1, error }),
                }
            }
        };
        kind.into_iter().for_each(|kind| self.buffer.push(now, kind));
    }

    /// Returns `header`, completed, and the events since the cursor of `request`. If those are gone, the present state replaces them.
    pub(crate) fn read(&mut self, subject: Subject<'_>, request: Request, mut header: Header) -> Vec<Event> {
        self.run(subject);
        let (incarnation, end) = (self.incarnation.0, self.buffer.end());
        let from = request.after.map(|after| if after.incarnation == incarnation { after.next } else { 0 });
        let (next, events) = match self.buffer.read(from, MAX_EVENTS_PER_READ).zip(from) {
            Some((events, from)) => (from + events.len() as u64, events),
            None => {
                let missed = from.map(|_| Kind::Gap { reason: Gap::Missed });
                let skipping =
                    (subject.raft.is_some() && self.reported.is_none()).then_some(Kind::Gap { reason: Gap::Load });
                (
                    end,
                    missed
                        .into_iter()
                        .chain(self.state(subject, request.entries))
                        .chain(skipping)
                        .map(|kind| (subject.now, kind))
                        .collect(),
                )
            }
        };
        (header.format, header.incarnation) = (raft_view::FORMAT, incarnation);
        (header.cursor, header.more) = (Cursor { incarnation, next }, next < end);
        let detail = header.detail;
        let event = |(at, kind): (Instant, Kind)| {
            let t = convert::microseconds(self.origin + at.since(Instant::default()));
            let mut event = Event { t, node: self.id.as_u64(), kind };
            event.reduce_to(detail);
            event
        };
        std::iter::once((subject.now, Kind::Header(Box::new(header)))).chain(events).map(event).collect()
    }

    fn state(&self, subject: Subject<'_>, entries: Option<u64>) -> Vec<Kind> {
        let Some(raft) = subject.raft else { return Vec::new() };
        let state = changes::state(raft, self.incarnation, subject.applied, entries, self.describe);
        std::iter::once(state).chain(changes::timer(subject.now, raft)).collect()
    }
}
