//! The full state of the protocol as an event, and the events that lead from one state to the next.

use raft_core::{Effect, Incarnation, Instant, Log, LogIndex, LogPosition, NodeId, Raft, Term, Write};
use raft_view::{Kind, Request, Run, State};

use super::convert::{self, Describe};

/// How many entries at the end of the log a state lists one by one.
const LISTED_ENTRIES: u64 = 12;
/// It lists further ones on request, but of no more bytes than this: each is decoded on the event loop.
const MAX_LISTED_BYTES: u64 = 4 << 20;
/// For how many terms it has the entries before those, as one run each.
const LISTED_TERMS: usize = 8;
/// A larger batch is recorded without its commands.
const MAX_DESCRIBED_ENTRIES: usize = 8;

/// What viewers know of the things that change without an effect of their own.
#[derive(Debug)]
pub(super) struct Reported {
    vote: (Term, Option<NodeId>),
    leader: Option<NodeId>,
    election_deadline: Option<Instant>,
    commit: LogIndex,
    base: LogPosition,
    applied: LogIndex,
}

impl Reported {
    pub(super) const fn of(raft: &Raft, applied: LogIndex) -> Self {
        Self {
            vote: (raft.term(), raft.hard_state().voted_for),
            leader: raft.leader(),
            election_deadline: raft.election_deadline(),
            commit: raft.commit_index(),
            base: raft.log().base(),
            applied,
        }
    }

    /// Returns the events of a step, causes before their consequences.
    pub(super) fn follow_step(
        &mut self,
        now: Instant,
        raft: &Raft,
        effects: &[Effect],
        describe: Describe,
    ) -> Vec<Kind> {
        let before = std::mem::replace(self, Self::of(raft, self.applied));
        let (Term(term), vote) = self.vote;
        let mut events: Vec<Kind> = effects.iter().filter_map(|effect| convert::role_change(effect, term)).collect();
        if self.vote != before.vote {
            events.push(Kind::Term { term, vote: vote.map(NodeId::as_u64) });
        }
        if self.leader != before.leader {
            events.push(Kind::Leader { leader: self.leader.map(NodeId::as_u64) });
        }
        for write in writes(effects) {
            let entries = if write.entries.len() <= MAX_DESCRIBED_ENTRIES {
                write.entries.iter().map(|entry| convert::described(entry, describe)).collect()
            } else {
                convert::runs(&write.entries)
            };
            events.extend((!entries.is_empty()).then_some(Kind::Append { entries }));
            events.push(Kind::Write { number: write.number.0 });
        }
        if self.commit != before.commit {
            events.push(Kind::Commit { index: self.commit.0 });
        }
        let installed = installs_snapshot(effects);
        if self.base != before.base || installed {
            events.push(Kind::Snapshot { base: convert::position(self.base), installed });
        }
        events.extend(effects.iter().filter_map(other_event));
        if self.election_deadline != before.election_deadline {
            events.extend(timer(now, raft));
        }
        events
    }

    pub(super) fn follow_applied(&mut self, applied: LogIndex) -> Option<Kind> {
        (std::mem::replace(&mut self.applied, applied) != applied).then_some(Kind::Apply { index: applied.0 })
    }
}

fn other_event(effect: &Effect) -> Option<Kind> {
    match effect {
        Effect::ConfigurationChanged { index, configuration } => {
            Some(Kind::Members { index: index.0, members: Box::new(convert::members(configuration)) })
        }
        Effect::Recovered { .. }
        | Effect::SnapshotRefused { .. }
        | Effect::HandsOver { .. }
        | Effect::TransferFailed { .. }
        | Effect::Misbehaved { .. } => Some(Kind::Note { text: effect.to_string() }),
        // Recorded by `follow_step`.
        Effect::RoleChanged { .. }
        | Effect::LeaderKnown { .. }
        | Effect::Write(_)
        | Effect::Committed { .. }
        | Effect::Compacted { .. }
        | Effect::SnapshotInstalled { .. } => None,
        // Recorded as the messages and responses that they become.
        Effect::Send { .. }
        | Effect::SendSnapshot { .. }
        | Effect::StoreChunk { .. }
        | Effect::SnapshotWanted { .. }
        | Effect::ProposalAccepted { .. }
        | Effect::ProposalRefused { .. }
        | Effect::ChangeAccepted { .. }
        | Effect::ChangeRefused { .. }
        | Effect::ReadReady { .. }
        | Effect::ReadFailed { .. } => None,
    }
}

fn writes(effects: &[Effect]) -> impl Iterator<Item = &Write> {
    effects.iter().filter_map(|effect| if let Effect::Write(write) = effect { Some(write) } else { None })
}

fn installs_snapshot(effects: &[Effect]) -> bool {
    effects.iter().any(|effect| matches!(effect, Effect::SnapshotInstalled { .. }))
}

/// Whether a step has changed the log in a way that only the full state tells.
pub(super) fn replaces_log(effects: &[Effect]) -> bool {
    let discards =
        |write: &Write| write.restart_after.is_some() || (write.truncate_from.is_some() && write.entries.is_empty());
    installs_snapshot(effects) || writes(effects).any(discards)
}

pub(super) fn timer(now: Instant, raft: &Raft) -> Option<Kind> {
    raft.election_deadline().map(|deadline| Kind::Timer { us: convert::microseconds(deadline.since(now)) })
}

pub(super) fn state(
    raft: &Raft,
    incarnation: Incarnation,
    applied: LogIndex,
    entries: Option<u64>,
    describe: Describe,
) -> Kind {
    Kind::State(Box::new(State {
        incarnation: incarnation.0,
        role: convert::role(raft.role()),
        term: raft.term().0,
        vote: raft.hard_state().voted_for.map(NodeId::as_u64),
        leader: raft.leader().map(NodeId::as_u64),
        base: convert::position(raft.log().base()),
        log: end_of(raft.log(), entries, describe),
        synced: raft.durable_index().0,
        commit: raft.commit_index().0,
        applied: applied.0,
        members: convert::members(raft.configuration()),
    }))
}

/// The index of the first entry that is listed, if so many `entries` are wanted.
fn first_listed(log: &Log, entries: u64) -> LogIndex {
    let first_of = |count| LogIndex(log.last_index().0.saturating_sub(count)).max(log.last_evicted()).next();
    let (usual, wanted) = (first_of(LISTED_ENTRIES), first_of(entries.min(Request::MAX_ENTRIES)));

    let further: Vec<_> =
        log.range(wanted, log.last_index()).take_while(|entry| entry.position.index < usual).collect();
    let mut size_bytes = 0;
    let fitting = further.into_iter().rev().take_while(|entry| {
        size_bytes += entry.size_bytes() as u64;
        size_bytes <= MAX_LISTED_BYTES
    });
    fitting.last().map_or(usual, |entry| entry.position.index)
}

fn end_of(log: &Log, entries: Option<u64>, describe: Describe) -> Vec<Run> {
    let listed = first_listed(log, entries.unwrap_or(0).max(LISTED_ENTRIES));
    let earlier = log.terms().filter(|(first, _)| first.index < listed).take(LISTED_TERMS);
    let mut runs: Vec<Run> =
        earlier.map(|(first, last)| convert::run(first, last.index.next().min(listed).0 - first.index.0)).collect();
    runs.reverse();
    runs.extend(log.range(listed, log.last_index()).map(|entry| convert::described(entry, describe)));
    runs
}
