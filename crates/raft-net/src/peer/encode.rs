//! Encodes messages of the protocol as frames, and assigns them to links.

use bytes::{Bytes, BytesMut};
use raft_core::{
    AppendResult, Body, Configuration, Entry, Learner, LogPosition, LostEntries, Member, MemberRole, Message, NodeId,
    Payload, Refusal, TransferReason, VoteDecision,
};

use super::wire::{AtMost, WireBody, WireDecision, WireEntry, WireMessage, WirePayload, WirePosition, WireRole};
use crate::frame::{Frame, FrameKind};
use crate::handshake::LinkKind;

/// Returns the link for a message: entries and snapshots use the bulk link, all short and urgent messages the control
/// link.
#[must_use]
pub const fn link_of(message: &Message) -> LinkKind {
    match &message.body {
        Body::AppendEntries { .. } | Body::InstallSnapshot { .. } => LinkKind::Bulk,
        Body::PreVote { .. }
        | Body::PreVoteReply { .. }
        | Body::RequestVote { .. }
        | Body::RequestVoteReply { .. }
        | Body::AppendEntriesReply(_)
        | Body::InstallSnapshotReply { .. }
        | Body::SnapshotRequest { .. }
        | Body::Heartbeat { .. }
        | Body::HeartbeatReply { .. }
        | Body::TimeoutNow { .. }
        | Body::ReadIndex { .. }
        | Body::ReadIndexReply { .. } => LinkKind::Control,
    }
}

/// Encodes a message as a frame.
#[must_use]
pub fn encode(message: &Message) -> Frame {
    let (body, payload) = encode_body(&message.body);
    Frame::new(FrameKind::Raft, &WireMessage { term: message.term.0, body }, payload)
}

fn encode_body(body: &Body) -> (WireBody, Bytes) {
    let body = match body {
        Body::AppendEntries { prev, entries, commit } => {
            let (wire_entries, payload) = encode_entries(entries);
            let body =
                WireBody::AppendEntries { prev: to_wire(*prev), commit: commit.0, entries: AtMost::new(wire_entries) };
            return (body, payload);
        }
        Body::InstallSnapshot { last, offset, data, done } => {
            let body = WireBody::InstallSnapshot { last: to_wire(*last), offset: *offset, done: *done };
            return (body, data.clone());
        }
        Body::InstallSnapshotReply { last, offset } => {
            WireBody::InstallSnapshotReply { last: to_wire(*last), offset: *offset }
        }
        Body::SnapshotRequest { at_least } => WireBody::SnapshotRequest { at_least: at_least.0 },
        Body::PreVote { poll, last_log } => WireBody::PreVote { poll: poll.0, last_log: to_wire(*last_log) },
        Body::PreVoteReply { poll, verdict } => {
            WireBody::PreVoteReply { poll: poll.0, verdict: encode_decision(*verdict) }
        }
        Body::RequestVote { last_log, is_transfer: false } => WireBody::RequestVote { last_log: to_wire(*last_log) },
        Body::RequestVote { last_log, is_transfer: true } => {
            WireBody::RequestVoteForTransfer { last_log: to_wire(*last_log) }
        }
        Body::RequestVoteReply { verdict } => WireBody::RequestVoteReply { verdict: encode_decision(*verdict) },
        Body::AppendEntriesReply(AppendResult::Matched(index)) => WireBody::Matched { index: index.0 },
        Body::AppendEntriesReply(AppendResult::Mismatch { prev, hint }) => {
            WireBody::Mismatch { prev: to_wire(*prev), hint: to_wire(*hint) }
        }
        Body::Heartbeat { commit, round } => WireBody::Heartbeat { commit: commit.0, round: round.0 },
        Body::HeartbeatReply { round } => WireBody::HeartbeatReply { round: round.0 },
        Body::TimeoutNow { why, released: LogPosition::ORIGIN } => match why {
            TransferReason::Planned => WireBody::TimeoutNow,
            TransferReason::DiskStalled => WireBody::TimeoutNowForDisk,
        },
        Body::TimeoutNow { why, released } => WireBody::TimeoutNowWithoutLease {
            is_for_disk: *why == TransferReason::DiskStalled,
            released: to_wire(*released),
        },
        Body::ReadIndex { id, incarnation } => WireBody::ReadIndex { id: id.0, incarnation: incarnation.0 },
        Body::ReadIndexReply { id, incarnation, index } => {
            WireBody::ReadIndexReply { id: id.0, incarnation: incarnation.0, index: index.0 }
        }
    };

    (body, Bytes::new())
}

fn encode_entries(entries: &[Entry]) -> (Vec<WireEntry>, Bytes) {
    let mut wire_entries = Vec::with_capacity(entries.len());
    let mut only_command = None;

    let command_bytes = |entry: &Entry| match &entry.payload {
        Payload::Command(command) => command.len(),
        Payload::Noop | Payload::Configuration(_) => 0,
    };
    // A single command is not copied.
    let joined_bytes = if entries.len() == 1 { 0 } else { entries.iter().map(command_bytes).sum() };
    let mut payload = BytesMut::with_capacity(joined_bytes);

    for entry in entries {
        let wire_payload = match &entry.payload {
            Payload::Noop => WirePayload::Noop,
            Payload::Command(command) => {
                if entries.len() == 1 {
                    only_command = Some(command.clone());
                } else {
                    payload.extend_from_slice(command);
                }
                let size_bytes = u32::try_from(command.len()).expect("commands are far below 4 GiB");
                WirePayload::Command { size_bytes }
            }
            Payload::Configuration(configuration) => encode_configuration(configuration),
        };

        wire_entries.push(WireEntry { term: entry.position.term.0, stamp_ns: entry.stamp.0, payload: wire_payload });
    }

    (wire_entries, only_command.unwrap_or_else(|| payload.freeze()))
}

fn encode_configuration(configuration: &Configuration) -> WirePayload {
    let member = |id: NodeId, member: &Member| (id.as_u64(), member.disk.0, member.address.clone());
    let lease_ns = configuration.read_lease().map(|lease| u64::try_from(lease.as_nanos()).unwrap_or(u64::MAX));
    let level = configuration.feature_level();

    let is_plain = lease_ns.is_none() && level == 0;
    if is_plain && configuration.member_roles().all(|(_, _, role)| *role == MemberRole::Voter) {
        let members = configuration.members().map(|(id, it)| member(id, it));
        return WirePayload::Configuration(AtMost::new(members.collect()));
    }

    let with_roles = configuration.member_roles().map(|(id, it, role)| (member(id, it), encode_role(role)));
    let members = AtMost::new(with_roles.collect());
    match (level, lease_ns) {
        (0, None) => WirePayload::Roles(members),
        (0, Some(lease_ns)) => WirePayload::WithLeases { lease_ns, members },
        (level, lease_ns) => WirePayload::WithLevel { level, lease_ns, members },
    }
}

fn encode_role(role: &MemberRole) -> WireRole {
    match role {
        MemberRole::Voter => WireRole::Voter,
        MemberRole::Incoming => WireRole::Incoming,
        MemberRole::Outgoing { then: None } => WireRole::Outgoing,
        MemberRole::Outgoing { then: Some(Learner { member, becomes_voter }) } => {
            WireRole::OutgoingThenLearner(member.disk.0, member.address.clone(), *becomes_voter)
        }
        MemberRole::Learner { becomes_voter } => WireRole::Learner(*becomes_voter),
    }
}

fn encode_decision(verdict: VoteDecision) -> WireDecision {
    match verdict {
        VoteDecision::Granted => WireDecision::Granted,
        VoteDecision::Reserved(LostEntries { after, rest, up_to }) => {
            WireDecision::Reserved { after: to_wire(after), rest: rest.map(to_wire), up_to: to_wire(up_to) }
        }
        VoteDecision::Refused(Refusal::HearsLeader) => WireDecision::HearsLeader,
        VoteDecision::Refused(Refusal::StaleTerm) => WireDecision::StaleTerm,
        VoteDecision::Refused(Refusal::VotedFor(id)) => WireDecision::VotedFor(id.as_u64()),
        VoteDecision::Refused(Refusal::LogBehind { ours }) => WireDecision::LogBehind(to_wire(ours)),
        VoteDecision::Refused(Refusal::NotAMember) => WireDecision::NotAMember,
    }
}

const fn to_wire(position: LogPosition) -> WirePosition {
    (position.term.0, position.index.0)
}
