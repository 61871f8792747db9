//! The requests and responses about a cluster, whatever its state machine is. `raftd-admin` serves them too.

use std::time::Duration;

use bytes::Bytes;
use kv_store::api::{
    Backup, BackupPlace, LeaderChange, MemberAddress, MemberChange, Members, NodeAddress, NodeStatus, RequestError,
    RequestErrorKind, Response, ResponseBody,
};
use kv_store::protocol::{CatchingUp, Leaderless, OwnData, SlowReplication};
use kv_store::{Details, LevelBlocker, LevelStatus, MemberAddresses, Revision};
use raft_core::{Configuration, Half, LogIndex, LogPosition, NodeId, RoleName, Term};
use raft_net::{Frame, FrameKind};
use raft_node::{
    Access, CatchUp, CopyCursor, LevelBlocked, MemberRequest, MemberRole, StateCopy, StateMachine, Status,
};
use raft_storage::SnapshotPlace;

pub use crate::errors::{cause, rejection, request_error};

/// The maximum time for a request, whatever the client asks for.
pub const MAX_TIMEOUT: Duration = Duration::from_secs(30);

/// The response to the request with this `number`.
#[must_use]
pub fn response_frame(
    number: u64,
    leader: Option<NodeAddress>,
    body: Result<ResponseBody, RequestError>,
    details: Bytes,
) -> Frame {
    let (body, details) = match body.map_err(RequestError::to_wire) {
        Ok(body) => (Ok(body), details),
        Err((error, kind)) => (Err(error), kind),
    };
    Frame::new(FrameKind::Response, &Response { id: number, leader, body }, details)
}

/// The leader, if that is another node.
pub fn leader<M: StateMachine, W>(node: &Access<'_, M, W>) -> Option<NodeAddress> {
    node.leader_address().map(|(id, address)| NodeAddress { id: id.as_u64(), address: address.to_owned() })
}

/// The [`details`], and what keeps the node from serving.
pub fn status_details<M: StateMachine, W>(node: &Access<'_, M, W>) -> Details {
    let mut details = details(node);
    details.replication = slow_replication(node).map(Box::new);
    details.trouble = node.trouble().map(|trouble| trouble.to_string());
    details.leaderless = leaderless(node).map(Box::new);
    details.own_data = Some(Box::new(OwnData { folders_set_aside: node.folders_set_aside(), ..OwnData::default() }));
    details
}

fn leaderless<M: StateMachine, W>(node: &Access<'_, M, W>) -> Option<Leaderless> {
    let lasted_ms = milliseconds(node.time_without_leader()?);

    let configuration = node.configuration().filter(|configuration| !configuration.is_empty());
    let voters = |half| Some(configuration?.voters_in(half).map(NodeId::as_u64).collect());
    let mut voter_sets: Vec<Vec<u64>> = [Half::Old, Half::New].into_iter().filter_map(voters).collect();
    voter_sets.dedup();

    Some(Leaderless { lasted_ms, voter_sets })
}

fn milliseconds(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

fn slow_replication<M: StateMachine, W>(node: &Access<'_, M, W>) -> Option<SlowReplication> {
    let member = |CatchUp { id, missing_entries, snapshot_bytes, lasted, .. }| CatchingUp {
        id: id.as_u64(),
        missing_entries,
        snapshot_bytes,
        lasted_ms: milliseconds(lasted),
    };
    let found = SlowReplication {
        commit_stall_ms: node.commit_stall().map(milliseconds),
        catching_up: node.catching_up().into_iter().map(member).collect(),
    };
    (found != SlowReplication::default()).then_some(found)
}

/// The members' addresses and the feature level.
pub fn details<M: StateMachine, W>(node: &Access<'_, M, W>) -> Details {
    let clients = |id| node.client_address(id).map(str::to_owned);
    let members = node.status().members.into_iter();
    let addresses = members.map(|member| MemberAddresses::new(member.id.as_u64(), member.address, clients(member.id)));
    let details = Details::of_members(addresses.collect());
    let is_member_of_none = node.configuration().is_none_or(Configuration::is_empty);
    if is_member_of_none { details } else { details.with_feature_level(feature_level(node)) }
}

fn feature_level<M: StateMachine, W>(node: &Access<'_, M, W>) -> LevelStatus {
    let (level, supported) = (node.feature_level(), node.supported_feature_levels().supported);
    let blocker = |LevelBlocked { by, reason, .. }| LevelBlocker::new(by.as_u64(), reason.name());
    LevelStatus::new(level, supported, node.level_blocked().into_iter().map(blocker).collect())
}

/// A change of the members as the node takes it.
///
/// # Errors
/// If a node ID is 0.
pub fn change(change: MemberChange) -> Result<MemberRequest, RequestError> {
    let node_id = |id| {
        let none = || rejection(RequestErrorKind::Invalid, "invalid node ID 0: node IDs start at 1".to_owned());
        NodeId::new(id).ok_or_else(none)
    };
    Ok(match change {
        MemberChange::Add { id, address, becomes_voter } => {
            MemberRequest::Add { id: node_id(id)?, address, becomes_voter }
        }
        MemberChange::Promote { id } => MemberRequest::Promote { id: node_id(id)? },
        MemberChange::Remove { id } => MemberRequest::Remove { id: node_id(id)? },
    })
}

/// The members as a client receives them.
pub fn members<M: StateMachine, W>(members: raft_node::Members, node: &Access<'_, M, W>) -> Members {
    let ids = |ids: Vec<NodeId>| ids.into_iter().map(NodeId::as_u64).collect();
    Members {
        voters: ids(members.voters),
        learners: ids(members.learners),
        revision: Revision(node.machine().revision()),
    }
}

/// The status of this node.
pub fn node_status<M: StateMachine, W>(node: &Access<'_, M, W>) -> NodeStatus {
    let status: Status = node.status();
    let address = |id| node.client_address(id).map(str::to_owned);
    NodeStatus {
        id: status.id.as_u64(),
        cluster: status.cluster.map(|cluster| cluster.to_string()),
        role: role_name(&status, node.is_displaced()).to_owned(),
        term: status.term.0,
        leader: status.leader.map(|leader| leader.as_u64()),
        commit_index: status.commit_index.0,
        applied_index: status.applied_index.0,
        revision: Revision(node.machine().revision()),
        last_change: status.last_change.map(|change| LeaderChange { term: change.term.0, reason: change.reason }),
        members: status
            .members
            .iter()
            .map(|member| MemberAddress { id: member.id.as_u64(), address: address(member.id) })
            .collect(),
    }
}

fn role_name(status: &Status, is_displaced: bool) -> &'static str {
    let own = status.members.iter().find(|member| member.id == status.id);
    match status.role {
        _ if status.is_removed => "removed",
        _ if is_displaced => "displaced",
        _ if status.is_quarantined => "quarantined",
        _ if status.floor.is_some() => "recovering",
        None | Some(RoleName::Follower)
            if status.is_newcomer || own.is_none_or(|own| matches!(own.standing, Some(MemberRole::Learner { .. }))) =>
        {
            "learner"
        }
        // A node whose cluster has not formed yet is a follower that starts no election.
        None | Some(RoleName::Follower) => "follower",
        Some(RoleName::PreCandidate) => "pre_candidate",
        Some(RoleName::Candidate) => "candidate",
        Some(RoleName::Leader) => "leader",
    }
}

/// A piece of a backup as the client receives it.
#[must_use]
pub fn backup(copy: StateCopy) -> Backup {
    match copy {
        StateCopy::Pending { covers } => Backup::Pending { covers: covers.0 },
        StateCopy::Piece { data, total_bytes, next } => {
            let place = |CopyCursor { last, within }: CopyCursor| {
                let SnapshotPlace { offset, checksum, chunks, data_bytes } = within;
                BackupPlace { term: last.term.0, index: last.index.0, offset, checksum, chunks, data_bytes }
            };
            Backup::Piece { data, total_bytes, next: next.map(place) }
        }
    }
}

/// Where the node continues a backup.
#[must_use]
pub const fn cursor(BackupPlace { term, index, offset, checksum, chunks, data_bytes }: BackupPlace) -> CopyCursor {
    let last = LogPosition::new(Term(term), LogIndex(index));
    CopyCursor { last, within: SnapshotPlace { offset, checksum, chunks, data_bytes } }
}
