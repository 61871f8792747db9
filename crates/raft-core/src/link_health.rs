//! Links that pass heartbeats but lose entries, as one with a wrong MTU does: a leader behind them gives up leadership.
//!
//! Its followers hear it and start no election, and it hears them and passes CheckQuorum (§6.2). Without this check it
//! would lead forever and commit nothing.
//!
//! - **Losses count, time does not.** A large entry may take long on a narrow link, and a follower's disk may be
//!   stalled; another leader would do no better. A follower is *blocked* once entries to it have been lost again and
//!   again for the maximum election timeout, while it was active and acknowledged nothing new.
//! - **A leader steps down only for a majority that can do better**, as in `disk_health`: the blocked followers alone
//!   must be one. They can elect one of their own, although they lack the leader's last entries.

use alloc::vec::Vec;

use crate::effect::Effect;
use crate::lease;
use crate::message::{Body, TransferReason};
use crate::progress::Progress;
use crate::reason::Reason;
use crate::role::{Leader, Next};
use crate::shared::Shared;
use crate::transfer;
use crate::types::NodeId;

/// Whether a follower gets this leader's heartbeats, but not its entries.
pub(crate) fn is_blocked(shared: &Shared, progress: &Progress) -> bool {
    progress.losses.span() >= shared.config.election_timeout_max && progress.is_recently_active(shared)
}

/// The blocked followers.
pub(crate) fn blocked(shared: &Shared, leader: &Leader) -> Vec<NodeId> {
    leader.progress.iter().filter(|(_, progress)| is_blocked(shared, progress)).map(|(&peer, _)| peer).collect()
}

/// With each heartbeat: steps down if a majority is blocked. The best of them starts an election at once, or
/// this server might win the next one with its longer log.
pub(crate) fn step_down_if_blocked(shared: &mut Shared, leader: &mut Leader) -> Next {
    let is_majority_blocked = leader.reached_by_quorum(shared, false, |progress| is_blocked(shared, progress));
    if is_majority_blocked != Some(true) {
        return Next::Stay;
    }

    let silence = leader.reached_by_quorum(shared, Default::default(), |progress| progress.losses.span());
    let reason = Reason::QuorumLost { silence: silence.unwrap_or_default() };

    if let Some(to) = transfer::best_target_of(shared, leader, |progress| is_blocked(shared, progress)) {
        let released = lease::release(shared, leader);
        shared.send(to, Body::TimeoutNow { why: TransferReason::Planned, released });
        shared.emit(Effect::HandsOver { to, reason });
    }

    Next::Follower { leader: None, reason }
}
