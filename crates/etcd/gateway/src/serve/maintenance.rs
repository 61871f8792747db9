//! The service `Maintenance`, except for snapshots.

use etcd_api::{
    AlarmChange, AlarmMember, AlarmResponse, Code, Empty, HashRequest, HashResponse, HeaderResponse, MoveLeaderRequest,
    Status, StatusResponse, alarm_action, alarm_type,
};
use kv_client::{Consistency, ErrorKind};
use kv_store::protocol::RosterChange;

use super::rights::{require_name, require_root};
use super::{Call, Local};
use crate::ETCD_VERSION;
use crate::node::{Identity, NodeView};
use crate::translate::{errors, number, revision};

pub(crate) async fn status(call: Call, _: Empty) -> Result<StatusResponse, Status> {
    let local = call.local().await?;
    require_name(&call, &local).await?;

    let alarms = alarms(&local).into_iter().map(|id| format!("memberID:{id} alarm:NOSPACE "));
    let Local { status, details, .. } = local;
    let header = NodeView::of(&status, &details).header(status.revision);
    // As in etcd, an empty store takes a page.
    let size =
        number(details.statistics.map_or(0, |statistics| statistics.live_bytes + statistics.history_bytes)).max(4_096);
    Ok(StatusResponse {
        header,
        version: ETCD_VERSION.to_owned(),
        db_size: size,
        leader: status.leader.unwrap_or_default(),
        raft_index: status.commit_index,
        raft_term: status.term,
        raft_applied_index: status.applied_index,
        errors: status
            .leader
            .is_none()
            .then(|| errors::NO_LEADER.message.into_owned())
            .into_iter()
            .chain(alarms)
            .collect(),
        db_size_in_use: size,
        is_learner: status.role == "learner",
    })
}

/// The members that have the alarm NOSPACE: this one while it is full, and those that an operator has named.
fn alarms(Local { status, notes, .. }: &Local) -> Vec<u64> {
    let mut members = notes.roster.alarms.clone();
    members.extend(notes.is_full.then_some(status.id));
    members.into_iter().collect()
}

/// The alarm of a full node ends once there is room, whether it is cleared or not.
pub(crate) async fn alarm(call: Call, request: AlarmChange) -> Result<AlarmResponse, Status> {
    let AlarmChange { action, member_id, alarm } = request;
    let local = call.local().await?;
    if action == alarm_action::GET {
        require_name(&call, &local).await?;
    } else {
        require_root(&call, &local).await?;
    }

    if (action, alarm) == (alarm_action::ACTIVATE, alarm_type::CORRUPT) {
        return Err(Status::new(Code::Unimplemented, "raftd has no alarm CORRUPT; a corrupt node is quarantined"));
    }
    let is_raised = action == alarm_action::ACTIVATE;
    let members = match (action, alarm) {
        (alarm_action::GET, alarm_type::NONE | alarm_type::NOSPACE) => alarms(&local),
        (alarm_action::ACTIVATE | alarm_action::DEACTIVATE, alarm_type::NOSPACE) => {
            let changed = call.own_client()?.change_roster(RosterChange::Alarm(member_id, is_raised)).await;
            let has_changed = changed.map_err(|error| call.failure(error))?;
            // The next write at this node must meet the change.
            call.node.shared_client(&Identity::Owner)?.members().await.map_err(|_| errors::TIMEOUT)?;
            Vec::from_iter((has_changed || is_raised || alarms(&local).contains(&member_id)).then_some(member_id))
        }
        _ => Vec::new(),
    };
    let alarms = members.into_iter().map(|member_id| AlarmMember { member_id, alarm: alarm_type::NOSPACE }).collect();
    Ok(AlarmResponse { header: call.header(local.status.revision), alarms })
}

/// There is no file to defragment.
pub(crate) async fn defragment(call: Call, _: Empty) -> Result<HeaderResponse, Status> {
    let local = call.local().await?;
    require_root(&call, &local).await?;

    Ok(call.done(local.status.revision))
}

pub(crate) async fn hash(call: Call, request: HashRequest) -> Result<HashResponse, Status> {
    let found = call.reader(Consistency::Local).await?.node_state_hash(revision(request.revision)).await;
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
