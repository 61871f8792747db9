//! Heartbeats (§3.4, §6.2): what a leader does at every heartbeat interval, and what a heartbeat does at a follower.
//!
//! Each heartbeat has a read round, so `reads` sends them.
//!
//! An idle leader also appends a no-op once per minute, to record cluster time. If all servers restart,
//! cluster time resumes from the last stamp in the log. After two idle hours without these entries, the sessions
//! created meanwhile would seem to be up to two hours in the future, and be rejected. The no-ops also ensure that
//! expiry waits at most a minute for a stamp.

use core::time::Duration;

use crate::disk_health;
use crate::entry::Payload;
use crate::link_health;
use crate::membership_change;
use crate::message::{Body, ReadRound};
use crate::reads;
use crate::reason::{ProtocolViolation, Reason};
use crate::replication;
use crate::role::{Leader, Next};
use crate::shared::Shared;
use crate::transfer;
use crate::types::{LogIndex, NodeId};

/// How far cluster time may run ahead of the log while nothing is written. If all servers restart, it falls back to the
/// last stamp, so by no more than this.
const STAMP_INTERVAL: Duration = Duration::from_secs(60);

/// The heartbeat timer: CheckQuorum (§6.2), the leader's own disk and links, heartbeats with a new read round (§3.4),
/// and messages without a reply.
pub(crate) fn handle_heartbeat_timeout(shared: &mut Shared, leader: &mut Leader) -> Next {
    // A leader that is cut off from the majority cannot commit, so it steps down and its clients look elsewhere.
    let silence = shared.now.since(leader.last_quorum_contact(shared));
    if silence >= shared.config.election_timeout_max {
        return Next::Follower { leader: None, reason: Reason::QuorumLost { silence } };
    }

    let next = disk_health::relinquish_if_stalled(shared, leader);
    if next != Next::Stay {
        return next;
    }

    let next = link_health::step_down_if_blocked(shared, leader);
    if next != Next::Stay {
        return next;
    }

    // Here and not in `send_heartbeats`: read rounds must not postpone the other duties of this timer.
    leader.heartbeat_deadline = shared.now.after(shared.config.heartbeat_interval);
    stamp_if_idle(shared, leader);

    reads::send_heartbeats(shared, leader);
    transfer::send_timeout_now_if_caught_up(shared, leader);
    membership_change::handle_heartbeat_timeout(shared, leader);
    replication::resend_unanswered(shared, leader);

    Next::Stay
}

/// Writes cluster time to the log with a no-op if there was no entry for long: otherwise it would be lost with
/// the leader. Nothing is written while entries are uncommitted, so a leader without a majority adds one at most.
fn stamp_if_idle(shared: &mut Shared, leader: &Leader) {
    let last_stamp = shared.log.last_stamp().0;
    let ahead = Duration::from_nanos(leader.cluster_time(shared.now).0.saturating_sub(last_stamp));
    if ahead >= STAMP_INTERVAL && shared.commit_index() == shared.log.last_index() {
        replication::append(shared, leader, [Payload::Noop]);
    }
}

/// The follower is active and follows this leader.
pub(crate) fn handle_heartbeat_reply(shared: &mut Shared, leader: &mut Leader, from: NodeId, round: ReadRound) {
    if round > leader.reads.latest_round {
        shared.report(from, ProtocolViolation::ConfirmedUnknown { round });
        return;
    }

    let Some(progress) = leader.progress.get_mut(&from) else { return };
    progress.confirmed = progress.confirmed.max(round);

    reads::advance_confirmed(shared, leader);
    reads::begin_round_if_due(shared, leader);
}

/// Handles a heartbeat: learns the commit index and confirms the read round.
pub(crate) fn handle_heartbeat(shared: &mut Shared, from: NodeId, commit: LogIndex, round: ReadRound) {
    shared.learn_commit(commit);
    shared.send(from, Body::HeartbeatReply { round });

    if let Some(at_least) = shared.wanted_snapshot {
        shared.send(from, Body::SnapshotRequest { at_least });
    }
}
