//! Decodes frames into messages of the protocol.
//!
//! All that can be checked without the receiver's state is checked here, so that later arithmetic cannot overflow and
//! lists are bounded. The protocol checks the rest.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use raft_core::{
    AppendResult, Body, ClusterTime, Configuration, DiskId, Entry, Incarnation, Learner, LogIndex, LogPosition,
    LostEntries, Member, MemberRole, Message, NoVoters, NodeId, Payload, Poll, ReadId, ReadRound, Refusal, Term,
    TransferReason, VoteDecision,
};

use super::wire::{
    MAX_ENTRIES, MAX_MEMBERS, WireBody, WireDecision, WireEntry, WireMember, WireMessage, WirePayload, WirePosition,
    WireRole,
};
use crate::frame::{Frame, FrameKind};

/// The highest index, stamp in nanoseconds, and snapshot offset. As with [`Term::MAX_ACCEPTED`], no cluster comes near
/// it, and lower numbers can be incremented without an overflow.
const MAX_NUMBER: u64 = 1 << 62;

/// Why a frame is not a valid message of the protocol.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum DecodeError {
    /// The frame is of another kind.
    #[error("expected a message of the protocol, received a frame of kind {0:?}")]
    Kind(FrameKind),
    /// The group does not exist.
    #[error("a message for Raft group {0}; this version supports only group 0")]
    UnknownGroup(u32),
    /// The header could not be decoded.
    #[error("invalid header: {0}")]
    Header(#[from] crate::UnreadableFields),
    /// The message has too many entries.
    #[error("more than {MAX_ENTRIES} entries")]
    TooManyEntries,
    /// The configuration has too many members.
    #[error("a configuration of more than {MAX_MEMBERS} members")]
    TooManyMembers,
    /// The header is longer than its fields.
    #[error("{size_bytes} bytes follow the header's last field")]
    TrailingHeaderBytes {
        /// Their number.
        size_bytes: usize,
    },
    /// A node ID is 0.
    #[error("node ID 0")]
    NodeIdZero,
    /// The configuration has a member twice.
    #[error("a configuration that names node {0} twice")]
    MemberTwice(u64),
    /// The configuration has no voters.
    #[error(transparent)]
    NobodyVotes(#[from] NoVoters),
    /// The term exceeds what any cluster reaches.
    #[error("the impossible term {0}")]
    ImpossibleTerm(u64),
    /// The index exceeds what any log reaches.
    #[error("the impossible index {0}")]
    ImpossibleIndex(u64),
    /// The offset exceeds the size of any snapshot.
    #[error("the impossible snapshot offset {0}")]
    ImpossibleOffset(u64),
    /// The stamp exceeds the lifetime of any cluster.
    #[error("the impossible stamp {0} ns")]
    ImpossibleStamp(u64),
    /// The entry's term is later than that of the message.
    #[error("an entry of term {entry_term} in a message of term {term}")]
    EntryBeyondTerm {
        /// The entry's term.
        entry_term: u64,
        /// The message's term.
        term: u64,
    },
    /// The entry's term is earlier than that of the previous entry.
    #[error("an entry of term {entry_term} after one of term {before}")]
    TermGoesBack {
        /// The entry's term.
        entry_term: u64,
        /// The previous entry's term.
        before: u64,
    },
    /// The entry's stamp is earlier than that of the previous entry.
    #[error("an entry stamped {stamp_ns} ns after one stamped {before_ns} ns")]
    StampGoesBack {
        /// The entry's stamp.
        stamp_ns: u64,
        /// The previous entry's stamp.
        before_ns: u64,
    },
    /// The commands are longer than the payload.
    #[error("the commands exceed the {available_bytes} bytes of the payload")]
    CommandBeyondPayload {
        /// The size of the payload.
        available_bytes: usize,
    },
    /// The payload is longer than the commands.
    #[error("{size_bytes} bytes follow the last command")]
    TrailingBytes {
        /// Their number.
        size_bytes: usize,
    },
}

/// Decodes a frame of kind [`FrameKind::Raft`]. The commands share the frame's memory.
///
/// # Errors
/// If the message is invalid in itself. The receiver must still check it against its state.
pub fn decode(frame: &Frame) -> Result<Message, DecodeError> {
    if frame.kind != FrameKind::Raft {
        return Err(DecodeError::Kind(frame.kind));
    }
    if frame.group != 0 {
        return Err(DecodeError::UnknownGroup(frame.group));
    }

    let (WireMessage { term, body }, rest) =
        postcard::take_from_bytes(&frame.header).map_err(crate::UnreadableFields::from)?;
    if !rest.is_empty() {
        return Err(DecodeError::TrailingHeaderBytes { size_bytes: rest.len() });
    }

    let term = check_term(term)?;
    let (body, used_bytes) = decode_body(term, body, &frame.payload)?;

    let size_bytes = frame.payload.len().saturating_sub(used_bytes);
    if size_bytes > 0 {
        return Err(DecodeError::TrailingBytes { size_bytes });
    }

    Ok(Message { term, body })
}

/// Returns the message's body, and how many bytes of the payload belong to it.
fn decode_body(term: Term, body: WireBody, payload: &Bytes) -> Result<(Body, usize), DecodeError> {
    let body = match body {
        WireBody::PreVote { poll, last_log } => Body::PreVote { poll: Poll(poll), last_log: from_wire(last_log)? },
        WireBody::PreVoteReply { poll, verdict } => {
            Body::PreVoteReply { poll: Poll(poll), verdict: decode_decision(&verdict)? }
        }
        WireBody::RequestVote { last_log } => Body::RequestVote { last_log: from_wire(last_log)?, is_transfer: false },
        WireBody::RequestVoteForTransfer { last_log } => {
            Body::RequestVote { last_log: from_wire(last_log)?, is_transfer: true }
        }
        WireBody::RequestVoteReply { verdict } => Body::RequestVoteReply { verdict: decode_decision(&verdict)? },
        WireBody::AppendEntries { prev, commit, entries: wire_entries } => {
            let (prev, commit) = (from_wire(prev)?, check_index(commit)?);
            let wire_entries = wire_entries.into_items().ok_or(DecodeError::TooManyEntries)?;
            let (entries, used_bytes) = decode_entries(term, prev, wire_entries, payload)?;
            return Ok((Body::AppendEntries { prev, entries, commit }, used_bytes));
        }
        WireBody::InstallSnapshot { last, offset, done } => {
            let body = Body::InstallSnapshot {
                last: from_wire(last)?,
                offset: check_offset(offset)?,
                data: payload.clone(),
                done,
            };
            return Ok((body, payload.len()));
        }
        WireBody::InstallSnapshotReply { last, offset } => {
            Body::InstallSnapshotReply { last: from_wire(last)?, offset: check_offset(offset)? }
        }
        WireBody::SnapshotRequest { at_least } => Body::SnapshotRequest { at_least: check_index(at_least)? },
        WireBody::Matched { index } => Body::AppendEntriesReply(AppendResult::Matched(check_index(index)?)),
        WireBody::Mismatch { prev, hint } => {
            Body::AppendEntriesReply(AppendResult::Mismatch { prev: from_wire(prev)?, hint: from_wire(hint)? })
        }
        WireBody::Heartbeat { commit, round } => {
            Body::Heartbeat { commit: check_index(commit)?, round: ReadRound(round) }
        }
        WireBody::HeartbeatReply { round } => Body::HeartbeatReply { round: ReadRound(round) },
        WireBody::TimeoutNow => Body::TimeoutNow { why: TransferReason::Planned, released: LogPosition::ORIGIN },
        WireBody::TimeoutNowForDisk => {
            Body::TimeoutNow { why: TransferReason::DiskStalled, released: LogPosition::ORIGIN }
        }
        WireBody::TimeoutNowWithoutLease { is_for_disk, released } => {
            let why = if is_for_disk { TransferReason::DiskStalled } else { TransferReason::Planned };
            Body::TimeoutNow { why, released: from_wire(released)? }
        }
        WireBody::ReadIndex { id, incarnation } => {
            Body::ReadIndex { id: ReadId(id), incarnation: Incarnation(incarnation) }
        }
        WireBody::ReadIndexReply { id, incarnation, index } => {
            Body::ReadIndexReply { id: ReadId(id), incarnation: Incarnation(incarnation), index: check_index(index)? }
        }
    };

    Ok((body, 0))
}

/// Returns the entries after `prev`, and how many bytes of the payload belong to them.
fn decode_entries(
    term: Term,
    prev: LogPosition,
    wire_entries: Vec<WireEntry>,
    payload: &Bytes,
) -> Result<(Vec<Entry>, usize), DecodeError> {
    if prev.term > term {
        return Err(DecodeError::EntryBeyondTerm { entry_term: prev.term.0, term: term.0 });
    }

    let mut used_bytes = 0;
    let mut before = (prev, ClusterTime(0));
    let mut entries = Vec::with_capacity(wire_entries.len());
    for WireEntry { term: entry_term, stamp_ns, payload: wire_payload } in wire_entries {
        let position = LogPosition::new(check_term(entry_term)?, check_index(before.0.index.0 + 1)?);
        let now = (position, check_stamp(stamp_ns)?);
        check_order(term, before, now)?;

        let payload = decode_payload(wire_payload, payload, &mut used_bytes)?;
        entries.push(Entry { position, stamp: now.1, payload });
        before = now;
    }

    Ok((entries, used_bytes))
}

/// Terms and stamps never decrease along a log, and no entry has a later term than its sender.
fn check_order(
    term: Term,
    (before, stamp_before): (LogPosition, ClusterTime),
    (position, stamp): (LogPosition, ClusterTime),
) -> Result<(), DecodeError> {
    let entry_term = position.term.0;
    if position.term > term {
        Err(DecodeError::EntryBeyondTerm { entry_term, term: term.0 })
    } else if position.term < before.term {
        Err(DecodeError::TermGoesBack { entry_term, before: before.term.0 })
    } else if stamp < stamp_before {
        Err(DecodeError::StampGoesBack { stamp_ns: stamp.0, before_ns: stamp_before.0 })
    } else {
        Ok(())
    }
}

fn decode_payload(wire: WirePayload, payload: &Bytes, used_bytes: &mut usize) -> Result<Payload, DecodeError> {
    Ok(match wire {
        WirePayload::Noop => Payload::Noop,
        WirePayload::Command { size_bytes } => {
            let start = *used_bytes;
            let end = start.checked_add(size_bytes as usize).filter(|&end| end <= payload.len());
            *used_bytes = end.ok_or(DecodeError::CommandBeyondPayload { available_bytes: payload.len() })?;
            Payload::Command(payload.slice(start..*used_bytes))
        }
        WirePayload::Configuration(members) => {
            let members = members.into_items().ok_or(DecodeError::TooManyMembers)?;
            Payload::Configuration(decode_configuration(members.into_iter().map(|it| (it, WireRole::Voter)))?)
        }
        WirePayload::Roles(members) => {
            let members = members.into_items().ok_or(DecodeError::TooManyMembers)?;
            Payload::Configuration(decode_configuration(members)?)
        }
        WirePayload::WithLeases { lease_ns, members } => {
            let members = members.into_items().ok_or(DecodeError::TooManyMembers)?;
            let read_lease = Some(Duration::from_nanos(lease_ns));
            Payload::Configuration(decode_configuration(members)?.with_read_lease(read_lease))
        }
        WirePayload::WithLevel { level, lease_ns, members } => {
            let members = members.into_items().ok_or(DecodeError::TooManyMembers)?;
            let configuration = decode_configuration(members)?.with_read_lease(lease_ns.map(Duration::from_nanos));
            Payload::Configuration(configuration.with_feature_level(level))
        }
    })
}

fn decode_configuration(wire: impl IntoIterator<Item = (WireMember, WireRole)>) -> Result<Configuration, DecodeError> {
    let mut members = BTreeMap::new();
    for ((id, disk, address), role) in wire {
        let member = (Member { disk: DiskId(disk), address }, decode_role(role));
        if members.insert(node_id(id)?, member).is_some() {
            return Err(DecodeError::MemberTwice(id));
        }
    }

    Ok(Configuration::new(members)?)
}

fn decode_role(wire: WireRole) -> MemberRole {
    match wire {
        WireRole::Voter => MemberRole::Voter,
        WireRole::Incoming => MemberRole::Incoming,
        WireRole::Outgoing => MemberRole::Outgoing { then: None },
        WireRole::OutgoingThenLearner(disk, address, becomes_voter) => {
            let member = Member { disk: DiskId(disk), address };
            MemberRole::Outgoing { then: Some(Learner { member, becomes_voter }) }
        }
        WireRole::Learner(becomes_voter) => MemberRole::Learner { becomes_voter },
    }
}

fn decode_decision(verdict: &WireDecision) -> Result<VoteDecision, DecodeError> {
    Ok(match verdict {
        WireDecision::Granted => VoteDecision::Granted,
        WireDecision::HearsLeader => VoteDecision::Refused(Refusal::HearsLeader),
        WireDecision::StaleTerm => VoteDecision::Refused(Refusal::StaleTerm),
        WireDecision::VotedFor(id) => VoteDecision::Refused(Refusal::VotedFor(node_id(*id)?)),
        WireDecision::LogBehind(ours) => VoteDecision::Refused(Refusal::LogBehind { ours: from_wire(*ours)? }),
        WireDecision::NotAMember => VoteDecision::Refused(Refusal::NotAMember),
        WireDecision::Reserved { after, rest, up_to } => VoteDecision::Reserved(LostEntries {
            after: from_wire(*after)?,
            rest: rest.map(from_wire).transpose()?,
            up_to: from_wire(*up_to)?,
        }),
    })
}

fn from_wire((term, index): WirePosition) -> Result<LogPosition, DecodeError> {
    Ok(LogPosition::new(check_term(term)?, check_index(index)?))
}

const fn check_offset(offset: u64) -> Result<u64, DecodeError> {
    if offset > MAX_NUMBER { Err(DecodeError::ImpossibleOffset(offset)) } else { Ok(offset) }
}

const fn check_index(index: u64) -> Result<LogIndex, DecodeError> {
    if index > MAX_NUMBER { Err(DecodeError::ImpossibleIndex(index)) } else { Ok(LogIndex(index)) }
}

fn check_term(term: u64) -> Result<Term, DecodeError> {
    let term = Term(term);
    if term > Term::MAX_ACCEPTED { Err(DecodeError::ImpossibleTerm(term.0)) } else { Ok(term) }
}

const fn check_stamp(stamp_ns: u64) -> Result<ClusterTime, DecodeError> {
    if stamp_ns > MAX_NUMBER { Err(DecodeError::ImpossibleStamp(stamp_ns)) } else { Ok(ClusterTime(stamp_ns)) }
}

fn node_id(id: u64) -> Result<NodeId, DecodeError> {
    NodeId::new(id).ok_or(DecodeError::NodeIdZero)
}
