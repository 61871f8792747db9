//! The service `Cluster`. A change is left in the roster as an order, which the leader carries out (ADR 0046).

use std::time::Duration;

use etcd_api::{
    Code, Member, MemberAddRequest, MemberAddResponse, MemberListRequest, MemberListResponse, MemberRequest, Status,
};
use kv_store::protocol::{MemberRecord, Order, RosterChange};
use tokio::time::{sleep, timeout};

use super::rights::require_name;
use super::{Call, Local};
use crate::node::Identity;
use crate::translate::errors;
use crate::translate::members::{self, check_urls, unused_id};

/// How long a call waits for the leader to carry out its order, beyond two election timeouts, as in etcd.
const ORDER_LIMIT: Duration = Duration::from_secs(5);
const POLL_PAUSE: Duration = Duration::from_millis(20);
/// How many voters a cluster may have, and how many learners. An order to add another one would wait for good.
const MAX_OF_A_KIND: usize = 9;

pub(crate) async fn list(call: Call, request: MemberListRequest) -> Result<MemberListResponse, Status> {
    if request.linearizable {
        catch_up(&call).await?;
    } else if !call.view.is_cut_off() {
        try_to_catch_up(&call).await;
    }

    let local = call.local().await?;
    require_name(&call, &local).await?;

    // A node that has not joined may know no members, and clients replace their endpoints with this list.
    Some(response(&call, &local)).filter(|response| !response.members.is_empty()).ok_or(errors::NO_LEADER)
}

pub(crate) async fn add(call: Call, request: MemberAddRequest) -> Result<MemberAddResponse, Status> {
    let MemberAddRequest { peer_urls, is_learner } = request;
    let before = present(&call).await?;
    let address = check_urls(None, &peer_urls, &before)?;
    let id = unused_id(&peer_urls, &before);
    if before.iter().filter(|member| member.is_learner == is_learner).count() >= MAX_OF_A_KIND {
        return Err(if is_learner { errors::TOO_MANY_LEARNERS } else { members::too_many_voters() });
    }
    if !give(&call, id, Order::Join { address, becomes_voter: !is_learner }, peer_urls.clone()).await? {
        return Err(errors::MEMBER_EXISTS);
    }
    let MemberListResponse { header, members } = listed(&call).await?;
    Ok(MemberAddResponse { header, member: Some(Member { id, peer_urls, is_learner, ..Member::default() }), members })
}

/// As in etcd, it does not wait for the member to run at its new address.
pub(crate) async fn update(call: Call, request: MemberRequest) -> Result<MemberListResponse, Status> {
    let (MemberRequest { id, peer_urls }, before) = (request, present(&call).await?);
    find(&before, id)?;
    let address = check_urls(Some(id), &peer_urls, &before)?;
    if !give(&call, id, Order::Move { address }, peer_urls).await? {
        let message = "the member has not joined yet; remove it and add it again";
        return Err(Status::new(Code::FailedPrecondition, message));
    }
    listed(&call).await
}

pub(crate) async fn promote(call: Call, MemberRequest { id, .. }: MemberRequest) -> Result<MemberListResponse, Status> {
    if !find(&present(&call).await?, id)?.is_learner {
        return Err(errors::NOT_A_LEARNER);
    }
    if !give(&call, id, Order::Promote, Vec::new()).await? {
        return Err(errors::LEARNER_NOT_READY);
    }
    outcome(&call, id, &Order::Promote).await
}

pub(crate) async fn remove(call: Call, MemberRequest { id, .. }: MemberRequest) -> Result<MemberListResponse, Status> {
    find(&present(&call).await?, id)?;
    if !call
        .own_client()?
        .change_roster(RosterChange::Order(id, Order::Leave, Vec::new()))
        .await
        .map_err(|error| call.failure(error))?
    {
        return Err(errors::NO_SPACE);
    }
    // This node may be the one that is removed, and then nobody confirms its state.
    try_to_catch_up(&call).await;
    outcome(&call, id, &Order::Leave).await
}

/// Returns once this node has applied everything that was acknowledged before.
async fn catch_up(call: &Call) -> Result<(), Status> {
    call.node.shared_client(&Identity::Owner)?.members().await.map(drop).map_err(errors::of)
}

/// The same within several round trips. Clients need the list of members also without a quorum.
async fn try_to_catch_up(call: &Call) {
    let _ = timeout(call.node.patience() / 2, catch_up(call)).await;
}

/// The members now, if the caller may change them.
async fn present(call: &Call) -> Result<Vec<Member>, Status> {
    call.node.shared_client(&call.identity)?.members().await.map_err(|error| call.failure(error))?;
    Ok(listed(call).await?.members)
}

/// The members as this node knows them.
async fn listed(call: &Call) -> Result<MemberListResponse, Status> {
    Ok(response(call, &call.local().await?))
}

fn response(call: &Call, local: &Local) -> MemberListResponse {
    // A client that follows these URLs keeps its own settings for TLS.
    let scheme = if call.origin.caller.is_encrypted { "https" } else { "http" };
    let members = members::list(&local.details.members, &local.notes, scheme);
    MemberListResponse { header: call.header(local.status.revision), members }
}

fn find(members: &[Member], id: u64) -> Result<&Member, Status> {
    members.iter().find(|member| member.id == id).ok_or(errors::MEMBER_NOT_FOUND)
}

/// Leaves an order in the roster, and returns whether that was possible.
async fn give(call: &Call, id: u64, order: Order, peer_urls: Vec<String>) -> Result<bool, Status> {
    let given = call.own_client()?.change_roster(RosterChange::Order(id, order, peer_urls)).await;
    let is_given = given.map_err(|error| call.failure(error))?;
    // Clients take every other error for a sign that nothing was applied.
    catch_up(call).await.map_err(|_| errors::TIMEOUT)?;
    Ok(is_given)
}

/// Waits until the leader has carried out an order, or rejected it.
async fn outcome(call: &Call, id: u64, order: &Order) -> Result<MemberListResponse, Status> {
    let wait = async {
        loop {
            let local = call.local().await.map_err(|_| errors::TIMEOUT)?;
            let MemberRecord { order: pending, rejection, .. } =
                local.notes.roster.members.get(&id).cloned().unwrap_or_default();
            let mut response = response(call, &local);
            let is_done = match (order, find(&response.members, id)) {
                // A node that is removed receives no further entries.
                (Order::Leave, _) if id == local.status.id => local.status.role == "removed",
                (Order::Leave, member) => pending.is_none() && member.is_err(),
                (Order::Promote | Order::Join { .. } | Order::Move { .. }, member) => {
                    pending.is_none() && !member?.is_learner
                }
            };
            if is_done {
                response.members.retain(|member| member.id != id || *order != Order::Leave);
                return Ok(response);
            }
            rejection.map_or(Ok(()), |rejection| Err(members::rejected(rejection)))?;
            sleep(POLL_PAUSE).await;
        }
    };
    timeout(ORDER_LIMIT + 2 * call.node.patience(), wait).await.unwrap_or(Err(errors::TIMEOUT))
}
