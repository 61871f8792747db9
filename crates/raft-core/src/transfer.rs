//! Leadership transfer (§3.10): the leader makes another server leader without waiting for an election timeout.
//!
//! The leader rejects proposals, brings the transfer target up to date, and sends it `TimeoutNow`. The target starts an
//! election without a pre-vote. Its RequestVote says that it is a transfer, so that voters that still hear the leader
//! grant their votes (§4.2.3). If the target is not elected within the minimum election timeout, the leader resumes.
//!
//! Safety does not depend on any of this: the target is a candidate like any other.

use core::cmp::Reverse;

use crate::effect::Effect;
use crate::lease;
use crate::membership::configuration::Half;
use crate::message::{Body, TransferReason};
use crate::progress::{Progress, TargetHealth};
use crate::reason::TransferFailure;
use crate::role::{Leader, Transfer};
use crate::shared::Shared;
use crate::types::NodeId;

/// Starts a transfer to `to`, or to the best target.
pub(crate) fn handle_transfer(shared: &mut Shared, leader: &mut Leader, to: Option<NodeId>) {
    match choose(shared, leader, to) {
        Ok(to) => {
            begin(shared, leader, to, TransferReason::Planned);
            send_timeout_now_if_caught_up(shared, leader);
        }
        Err(reason) => shared.emit(Effect::TransferFailed { reason }),
    }
}

/// Rejects proposals from now on, and waits for `to` to be elected.
pub(crate) fn begin(shared: &Shared, leader: &mut Leader, to: NodeId, why: TransferReason) {
    let deadline = shared.now.after(shared.config.election_timeout_min);
    leader.transfer = Some(Transfer { to, why, deadline });
}

fn choose(shared: &Shared, leader: &Leader, to: Option<NodeId>) -> Result<NodeId, TransferFailure> {
    if let Some(Transfer { to: chosen, .. }) = leader.transfer {
        return Err(TransferFailure::UnderWay { to: chosen });
    }

    if let Some(to) = to {
        let is_follower = leader.progress.contains_key(&to) && is_eligible_target(shared, to);
        return if is_follower { Ok(to) } else { Err(TransferFailure::NotAFollower) };
    }

    best_target(shared, leader).ok_or(TransferFailure::NobodyHeard)
}

/// Whether `id` votes in C_new: a server that is about to leave would have to transfer leadership again.
fn is_eligible_target(shared: &Shared, id: NodeId) -> bool {
    shared.membership.current().member_role(id).is_some_and(|role| role.votes_in(Half::New))
}

/// The best target that was active within the minimum election timeout.
pub(crate) fn best_target(shared: &Shared, leader: &Leader) -> Option<NodeId> {
    best_target_of(shared, leader, |progress| progress.is_recently_active(shared))
}

/// The voter that could serve soonest, of those that are `wanted`. Every handover without a named target is decided here.
pub(crate) fn best_target_of(shared: &Shared, leader: &Leader, wanted: impl Fn(&Progress) -> bool) -> Option<NodeId> {
    let able = leader.progress.iter().filter(|(id, progress)| wanted(progress) && is_eligible_target(shared, **id));

    let best = able.max_by_key(|(_, progress)| {
        let can_serve = progress.health < TargetHealth::DiskFull;
        // A target whose log is far behind would not be elected in time, whatever its state.
        let keeps_up = progress.matched >= leader.catch_up.target.min(shared.commit_index());
        (can_serve, keeps_up, Reverse(progress.health), progress.matched)
    });
    best.map(|(&peer, _)| peer)
}

/// Whether an active voter has everything that is committed, and so could become leader at once.
pub(crate) fn has_eligible_target(shared: &Shared, leader: &Leader) -> bool {
    let has_all = |progress: &Progress| progress.matched >= shared.commit_index();
    leader.progress.iter().any(|(&id, progress)| {
        progress.is_recently_active(shared) && is_eligible_target(shared, id) && has_all(progress)
    })
}

/// Sends `TimeoutNow` to the transfer target once its log is caught up. Resent with every heartbeat in case it was
/// lost; in the target's next term it has no effect.
pub(crate) fn send_timeout_now_if_caught_up(shared: &mut Shared, leader: &mut Leader) {
    let Some(Transfer { to, why, .. }) = leader.transfer else { return };
    if leader.progress.get(&to).is_some_and(|progress| progress.matched == shared.log.last_index()) {
        let released = lease::release(shared, leader);
        shared.send(to, Body::TimeoutNow { why, released });
    }
}

/// Resumes leadership if the target was not elected in time.
pub(crate) fn abort_if_timed_out(shared: &mut Shared, leader: &mut Leader) {
    if let Some(Transfer { to, .. }) = leader.transfer.take_if(|transfer| shared.now >= transfer.deadline) {
        shared.emit(Effect::TransferFailed { reason: TransferFailure::TimedOut { to } });
    }
}
