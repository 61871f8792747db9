//! The services `Cluster` and `Maintenance`.

use std::time::Duration;

use etcd_api::{
    AlarmRequest, Code, Empty, HashRequest, HashResponse, HeaderResponse, Member, MemberListResponse,
    MoveLeaderRequest, Status, StatusResponse, alarm_action,
};
use kv_client::{Detailed, Details, ErrorKind, MemberAddresses, NodeStatus};

use super::Call;
use crate::ETCD_VERSION;
use crate::node::{Identity, NodeView};
use crate::translate::{errors, number, revision};

/// How long a list of members waits to learn who is a learner. Clients need the rest also without a quorum.
const LEARNERS_LIMIT: Duration = Duration::from_millis(500);

async fn node_status(call: &Call) -> Result<(NodeStatus, Details), Status> {
    let Detailed { found, details, .. } =
        call.node.shared_client(&Identity::Anonymous)?.node_status().await.map_err(errors::of)?;
    Ok((found, details.unwrap_or_default()))
}

pub(crate) async fn members(call: Call, _: Empty) -> Result<MemberListResponse, Status> {
    let (status, details) = node_status(&call).await?;
    let client = call.node.shared_client(&call.identity)?;
    let members = tokio::time::timeout(LEARNERS_LIMIT, client.members()).await;
    let learners = members.ok().and_then(Result::ok).map(|members| members.learners).unwrap_or_default();
    // A client that follows these URLs keeps its own settings for TLS.
    let url = |address| format!("{}://{address}", if call.caller.is_encrypted { "https" } else { "http" });
    let member = |MemberAddresses { id, peers, clients, .. }| Member {
        id,
        name: format!("node-{id}"),
        peer_urls: vec![url(peers)],
        client_urls: clients.into_iter().map(url).collect(),
        is_learner: learners.contains(&id),
    };
    Ok(MemberListResponse {
        header: call.header(status.revision),
        members: details.members.into_iter().map(member).collect(),
    })
}

pub(crate) async fn status(call: Call, _: Empty) -> Result<StatusResponse, Status> {
    let (status, details) = node_status(&call).await?;
    // As in etcd, an empty store takes a page.
    let size =
        number(details.statistics.map_or(0, |statistics| statistics.live_bytes + statistics.history_bytes)).max(4_096);
    Ok(StatusResponse {
        header: NodeView::of(&status).header(status.revision),
        version: ETCD_VERSION.to_owned(),
        db_size: size,
        leader: status.leader.unwrap_or_default(),
        raft_index: status.commit_index,
        raft_term: status.term,
        raft_applied_index: status.applied_index,
        errors: status.leader.is_none().then(|| errors::NO_LEADER.message.into_owned()).into_iter().collect(),
        db_size_in_use: size,
        is_learner: status.role == "learner",
    })
}

/// There are no alarms: a write over the quota fails, and succeeds once there is room.
pub(crate) async fn alarm(call: Call, request: AlarmRequest) -> Result<HeaderResponse, Status> {
    if request.action == alarm_action::ACTIVATE {
        return Err(Status::new(Code::Unimplemented, "raftd has no alarms"));
    }
    Ok(HeaderResponse { header: call.present_header().await? })
}

/// There is no file to defragment.
pub(crate) async fn defragment(call: Call, _: Empty) -> Result<HeaderResponse, Status> {
    Ok(HeaderResponse { header: call.present_header().await? })
}

pub(crate) async fn hash(call: Call, request: HashRequest) -> Result<HashResponse, Status> {
    let found = call.client().await?.node_state_hash(revision(request.revision)).await;
    let ((at, hash), header) = (found.map_err(|error| call.failure(error))?, call.present_header().await?);
    let is_future = header.as_ref().is_some_and(|header| request.revision > header.revision);
    let hash = hash.ok_or(if is_future { errors::FUTURE_REVISION } else { errors::COMPACTED })?.0;
    // With the revision, so that an empty store has one, too: JSON omits 0.
    let hash = [0, 32, 64, 96].iter().fold(at.0 as u32, |folded, shift| folded ^ (hash >> shift) as u32);
    // It is that of the keys at one revision, whatever is compacted.
    Ok(HashResponse { header, hash, compact_revision: -1 })
}

pub(crate) async fn move_leader(call: Call, request: MoveLeaderRequest) -> Result<HeaderResponse, Status> {
    match call.own_client()?.transfer_leadership(Some(request.target_id)).await {
        Ok(_) => Ok(HeaderResponse { header: call.present_header().await? }),
        Err(error) if error.kind() == ErrorKind::Invalid && !error.is_denied() => Err(errors::BAD_TRANSFEREE),
        Err(error) => Err(call.failure(error)),
    }
}
