//! The members of the cluster, and the status of this node.

use std::time::Duration;

use bytes::Bytes;
use kv_store::api::{
    LeaderChange, MemberAddress, MemberChange, Members, NodeStatus, RequestError, RequestErrorKind, ResponseBody,
};
use kv_store::protocol::{CatchingUp, ClusterNotes, SlowReplication};
use kv_store::{Details, LevelBlocker, LevelStatus, MemberAddresses, NodeMemory, NodeStatistics, ReadOptions};
use raft_core::{Configuration, NodeId, RoleName};
use raft_node::{CatchUp, LevelBlocked, MemberRequest, MemberRole, Status};

use crate::context::{Context, Node};
use crate::errors::rejection;
use crate::redis_data;
use crate::request::{ClientRequest, RequestId};

/// Replies with the members' addresses and feature levels if the client asked for details.
pub(crate) fn reply(request: &ClientRequest, body: ResponseBody, context: &mut Context<'_, '_>) {
    let details = if request.options.details { details(context.node).to_payload() } else { Bytes::new() };
    context.reply_with(request.id, Ok(body), details);
}

/// Replies with this node's status. Its details also have `statistics` and `memory`.
pub(crate) fn reply_status(
    id: RequestId,
    options: ReadOptions,
    statistics: Option<&NodeStatistics>,
    memory: Option<NodeMemory>,
    context: &mut Context<'_, '_>,
) {
    let details = options.details.then(|| {
        let mut details = details(context.node);
        details.statistics = statistics.cloned().map(Box::new);
        details.memory = memory.map(Box::new);
        details.notes = Some(Box::new(notes(memory, context.node)));
        details.annex = Some(Box::new(redis_data::status(context.node.machine().redis())));
        details.replication = slow_replication(context.node).map(Box::new);
        details.trouble = context.node.trouble().map(|trouble| trouble.to_string());
        details.to_payload()
    });
    context.reply_with(id, Ok(ResponseBody::NodeStatus(node_status(context.node))), details.unwrap_or_default());
}

fn notes(memory: Option<NodeMemory>, node: &Node<'_>) -> ClusterNotes {
    let store = node.machine().store();
    ClusterNotes {
        roster: store.roster().clone(),
        learners: node.members().learners.into_iter().map(NodeId::as_u64).collect(),
        is_full: store.is_full() || node.is_disk_full() || memory.is_some_and(|memory| memory.is_short),
    }
}

fn slow_replication(node: &Node<'_>) -> Option<SlowReplication> {
    let milliseconds = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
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

fn details(node: &Node<'_>) -> Details {
    let clients = |id| node.client_address(id).map(str::to_owned);
    let members = node.status().members.into_iter();
    let addresses = members.map(|member| MemberAddresses::new(member.id.as_u64(), member.address, clients(member.id)));
    let details = Details::of_members(addresses.collect());
    let is_member_of_none = node.configuration().is_none_or(Configuration::is_empty);
    if is_member_of_none { details } else { details.with_feature_level(feature_level(node)) }
}

fn feature_level(node: &Node<'_>) -> LevelStatus {
    let (level, supported) = (node.feature_level(), node.supported_feature_levels().supported);
    let blocker = |LevelBlocked { by, reason, .. }| LevelBlocker::new(by.as_u64(), reason.name());
    LevelStatus::new(level, supported, node.level_blocked().into_iter().map(blocker).collect())
}

pub(crate) fn change(change: MemberChange) -> Result<MemberRequest, RequestError> {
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

pub(crate) fn body(members: raft_node::Members, node: &Node<'_>) -> Members {
    let ids = |ids: Vec<NodeId>| ids.into_iter().map(NodeId::as_u64).collect();
    Members {
        voters: ids(members.voters),
        learners: ids(members.learners),
        revision: node.machine().store().revision(),
    }
}

pub(crate) fn node_status(node: &Node<'_>) -> NodeStatus {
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
        revision: node.machine().store().revision(),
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
