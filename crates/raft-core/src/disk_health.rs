//! Stalled disks (§3.10): a leader gives up leadership, and a server starts no election, while its disk does not
//! respond.
//!
//! Heartbeats need no disk. Without this check a leader with a stalled disk would lead forever without confirming
//! anything, and writes would stop once its limits are reached (`flow`).
//!
//! - **A leader relinquishes leadership only to a majority that can do better**: one that does not include it, is
//!   active, and has on disk what the leader's own disk has not confirmed. Such a majority can elect one of its own.
//!   Without one (a single server; two stalled disks of three; all disks full) an election helps nobody: the leader
//!   stays, serves reads, and waits.
//! - **In two steps.** A write that is unconfirmed for two maximum election timeouts starts a leadership transfer,
//!   which needs no election timeout. If no transfer succeeds within another one, in two attempts or more, the leader
//!   steps down. So there is another leader within five.
//! - **Slow followers make the leader patient.** If they took long for that write too, the leader waits three times as
//!   long as they did. Otherwise a cluster of equally slow disks would pass the leadership around.
//! - **A server with a stalled disk starts no election.** Its vote would not become durable, and every attempt would
//!   advance its term. So it advances its term at most once; an election in progress waits for the disk.
//! - **A server whose vote is slow answers no pre-vote**, until the vote is durable and for twice as long again. Other
//!   disks may be as slow, and the first servers to finish would otherwise start the next term before the last ones have
//!   voted in this one.
//!
//! A follower's stalled disk needs no rule: its leader just gets no acknowledgements (`progress`).

use core::time::Duration;

use crate::durability::InflightWrite;
use crate::effect::Effect;
use crate::message::TransferReason;
use crate::progress::Progress;
use crate::reason::Reason;
use crate::role::{Leader, Next};
use crate::shared::Shared;
use crate::transfer;
use crate::types::LogIndex;

/// After how many maximum election timeouts with an unconfirmed write a leader transfers leadership. Healthy disks
/// respond within milliseconds, busy ones within tens of them.
const TRANSFER_AFTER: u32 = 2;

/// How many times longer than its followers a leader may take for a write. Of two equal disks, one takes twice as long if
/// the write has to wait for a sync in progress.
const SLOWER_BY: u32 = 3;

/// For how many maximum election timeouts a server allows for slow disks, at most. A write that took longer was held up by
/// a stall or an outage, and says nothing about other writes.
const LONGEST_ALLOWANCE: u32 = 16;

/// The age of the oldest unconfirmed write; zero if there is none.
fn oldest_write_age(shared: &Shared) -> Duration {
    shared.durability.oldest_inflight_write().map_or(Duration::ZERO, |write| shared.now.since(write.since))
}

/// Whether an election would wait for this server's disk for longer than the minimum election timeout.
pub(crate) fn is_stalled(shared: &Shared) -> bool {
    oldest_write_age(shared) >= shared.config.election_timeout_min
}

/// Whether this server's term or vote waits for a stalled disk.
fn is_vote_stalled(shared: &Shared) -> bool {
    !shared.durability.is_hard_state_durable() && is_stalled(shared)
}

/// Before a sync is confirmed: if it has held up a vote, other servers may need as long for theirs, after a sync in
/// progress.
pub(crate) fn note_sync(shared: &mut Shared) {
    if is_vote_stalled(shared) {
        let allowance = (oldest_write_age(shared) * 2).min(shared.config.election_timeout_max * LONGEST_ALLOWANCE);
        shared.awaits_votes_until = Some(shared.now.after(allowance));
    }
}

/// Whether votes of this term may still be waiting for slow disks, to judge by this server's own.
pub(crate) fn awaits_slow_votes(shared: &Shared) -> bool {
    is_vote_stalled(shared) || shared.awaits_votes_until.is_some_and(|until| shared.now < until)
}

/// With each heartbeat: transfers leadership, or steps down, if the disk is stalled and a majority can go on without
/// it.
pub(crate) fn relinquish_if_stalled(shared: &mut Shared, leader: &mut Leader) -> Next {
    let held_by_followers = leader.reached_by_quorum(shared, LogIndex(0), |progress| progress.matched);
    shared.durability.note_followers_progress(held_by_followers.unwrap_or_default(), shared.now);

    let waited = oldest_write_age(shared);
    let overdue_write = shared.durability.oldest_inflight_write().filter(|write| waited >= patience(shared, write));
    if !overdue_write.is_some_and(|write| has_quorum_without_self(shared, leader, write.durable_after)) {
        leader.relinquishing_since = None;
        return Next::Stay;
    }

    let reason = Reason::DiskStalled { waited };
    let since = *leader.relinquishing_since.get_or_insert(shared.now);
    if shared.now.since(since) >= shared.config.election_timeout_max {
        return Next::Follower { leader: None, reason };
    }

    if leader.transfer.is_none()
        && let Some(to) = transfer::best_target(shared, leader)
    {
        transfer::begin(shared, leader, to, TransferReason::DiskStalled);
        shared.emit(Effect::HandsOver { to, reason });
    }

    Next::Stay
}

/// How long a leader waits for `write` before it blames its own disk.
fn patience(shared: &Shared, write: &InflightWrite) -> Duration {
    let longest = shared.config.election_timeout_max;
    (write.followers_took * SLOWER_BY).clamp(longest * TRANSFER_AFTER, longest * LONGEST_ALLOWANCE)
}

/// Whether a majority (of both halves) without this server is active and has the log on disk up to `index`.
fn has_quorum_without_self(shared: &Shared, leader: &Leader, index: LogIndex) -> bool {
    let has = |progress: &Progress| progress.matched >= index && progress.is_recently_active(shared);
    leader.reached_by_quorum(shared, false, has) == Some(true)
}
