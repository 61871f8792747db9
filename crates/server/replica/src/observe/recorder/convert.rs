//! The protocol's types in the format of recordings. Nothing here keeps the data of an entry or a snapshot alive.

use std::time::Duration;

use bytes::Bytes;
use raft_core::{
    AppendResult, Body, Configuration, Effect, Entry, Half, LogPosition, NodeId, Payload, Reason, Refusal, RoleName,
    VoteDecision,
};
use raft_view::{self as view, Command, Kind, Members, Position, Role, Run, Word};

use crate::messages::peer::PeerMessage;

/// [`describe_command`](crate::machine::tuning::Tuning::describe_command).
pub(crate) type Describe = fn(&Bytes) -> Command;

pub(super) fn microseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}

pub(super) const fn position(position: LogPosition) -> Position {
    Position { index: position.index.0, term: position.term.0 }
}

pub(super) const fn role(role: RoleName) -> Role {
    match role {
        RoleName::Follower => Role::Follower,
        RoleName::PreCandidate => Role::PreCandidate,
        RoleName::Candidate => Role::Candidate,
        RoleName::Leader => Role::Leader,
    }
}

pub(super) fn role_change(effect: &Effect, term: u64) -> Option<Kind> {
    let Effect::RoleChanged { from, to, reason } = *effect else { return None };
    let cause = match reason {
        Reason::NoLeader { .. } => "no_leader",
        Reason::NoOutcome => "no_outcome",
        Reason::PollWon => "pre_vote_won",
        Reason::ChosenBy { .. } => "transfer",
        Reason::ElectionWon => "election_won",
        Reason::VotesRefused => "votes_denied",
        Reason::HigherTerm { .. } => "higher_term",
        Reason::LeaderHeard { .. } => "leader_heard",
        Reason::NoLongerVoter { .. } => "no_longer_voter",
        Reason::QuorumLost { .. } => "quorum_lost",
        Reason::DiskStalled { .. } => "disk_stalled",
    };
    Some(Kind::Role { from: role(from), role: role(to), term, cause: cause.into(), reason: reason.to_string() })
}

pub(super) fn members(configuration: &Configuration) -> Members {
    let voters = |half| configuration.voters_in(half).map(NodeId::as_u64).collect();
    Members {
        voters: voters(Half::New),
        learners: configuration.learners().map(NodeId::as_u64).collect(),
        old_voters: configuration.is_joint().then(|| voters(Half::Old)),
    }
}

pub(super) const fn run(first: LogPosition, count: u64) -> Run {
    Run { index: first.index.0, count, term: first.term.0, command: None, members: None }
}

/// One run for each term, and for each configuration.
pub(super) fn runs(entries: &[Entry]) -> Vec<Run> {
    let continues =
        |a: &Entry, b: &Entry| a.position.term == b.position.term && configuration(a).or(configuration(b)).is_none();
    entries.chunk_by(continues).filter_map(|chunk| Some(run_from(chunk.first()?, chunk.len() as u64))).collect()
}

pub(super) fn described(entry: &Entry, describe: Describe) -> Run {
    let command = match &entry.payload {
        Payload::Noop => Command::new("no-op"),
        Payload::Command(command) => describe(command),
        Payload::Configuration(_) => Command::new("configuration"),
    };
    Run { command: Some(Box::new(command)), ..run_from(entry, 1) }
}

fn run_from(first: &Entry, count: u64) -> Run {
    Run { members: configuration(first).map(members).map(Box::new), ..run(first.position, count) }
}

const fn configuration(entry: &Entry) -> Option<&Configuration> {
    if let Payload::Configuration(configuration) = &entry.payload { Some(configuration) } else { None }
}

/// `None` for messages that are neither the protocol's nor part of a write.
#[expect(clippy::wildcard_enum_match_arm, reason = "the format of recordings has no other messages")]
pub(super) fn message(message: &PeerMessage) -> Option<view::Message> {
    let (term, body) = match *message {
        PeerMessage::Raft(ref message) => (message.term.0, body(&message.body)),
        PeerMessage::Forward { id, .. } => (0, view::Body::Forward { id }),
        PeerMessage::ForwardReply { id, .. } => (0, view::Body::ForwardReply { id }),
        _ => return None,
    };
    Some(view::Message { body, term })
}

fn body(body: &Body) -> view::Body {
    match *body {
        Body::PreVote { last_log, .. } => view::Body::PreVote { last: position(last_log) },
        Body::PreVoteReply { verdict, .. } => {
            view::Body::PreVoteReply { cause: cause(verdict), reason: verdict.to_string() }
        }
        Body::RequestVote { last_log, .. } => view::Body::RequestVote { last: position(last_log) },
        Body::RequestVoteReply { verdict } => {
            view::Body::RequestVoteReply { cause: cause(verdict), reason: verdict.to_string() }
        }
        Body::AppendEntries { prev, ref entries, commit } => {
            view::Body::AppendEntries { prev: position(prev), entries: runs(entries), commit: commit.0 }
        }
        Body::AppendEntriesReply(AppendResult::Matched(index)) => {
            view::Body::AppendEntriesReply { matched: Some(index.0), prev: None, hint: None }
        }
        Body::AppendEntriesReply(AppendResult::Mismatch { prev, hint }) => {
            view::Body::AppendEntriesReply { matched: None, prev: Some(position(prev)), hint: Some(position(hint)) }
        }
        Body::InstallSnapshot { last, offset, .. } => view::Body::InstallSnapshot { last: position(last), offset },
        Body::InstallSnapshotReply { last, offset } => {
            view::Body::InstallSnapshotReply { last: position(last), offset }
        }
        Body::SnapshotRequest { .. } => view::Body::SnapshotRequest,
        Body::Heartbeat { commit, round } => view::Body::Heartbeat { commit: commit.0, round: round.0 },
        Body::HeartbeatReply { round } => view::Body::HeartbeatReply { round: round.0 },
        Body::TimeoutNow { .. } => view::Body::TimeoutNow,
        Body::ReadIndex { id, .. } => view::Body::ReadIndex { id: id.0 },
        Body::ReadIndexReply { id, .. } => view::Body::ReadIndexReply { id: id.0 },
    }
}

const fn cause(verdict: VoteDecision) -> Word {
    Word::Borrowed(match verdict {
        VoteDecision::Granted => "granted",
        VoteDecision::Reserved(_) => "conditional",
        VoteDecision::Refused(Refusal::HearsLeader) => "hears_leader",
        VoteDecision::Refused(Refusal::StaleTerm) => "stale_term",
        VoteDecision::Refused(Refusal::VotedFor(_)) => "voted",
        VoteDecision::Refused(Refusal::LogBehind { .. }) => "log_behind",
        VoteDecision::Refused(Refusal::NotAMember) => "not_a_member",
    })
}
