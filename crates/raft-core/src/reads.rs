//! Linearizable reads without a log entry (§6.4): the read index.
//!
//! The leader notes its commit index, waits until a majority has confirmed its leadership, and then answers. The
//! confirmation is a *round*: a number that rises within the term and is part of every heartbeat. A reply to round r
//! confirms all reads that started before r was sent. So many reads share a round, and the next round makes up for a
//! lost one.
//!
//! A follower's request is a confirmation too, of its own read alone: the follower was in the leader's term after that
//! read had started. If the two are a majority, as in a cluster of three, the leader answers at once.
//!
//! A read index is never below the leader's first no-op: before that is committed, a leader does not know what is.

use crate::effect::Effect;
use crate::message::{Body, ReadId, ReadRound};
use crate::quorum;
use crate::reason::ReadFailure;
use crate::role::{Follower, Leader, Requester, WaitingRead};
use crate::shared::Shared;
use crate::types::{Incarnation, Instant, LogIndex, NodeId};

/// Maximum number of reads that wait for an index, on a leader or a follower; a driver batches its reads.
const MAX_WAITING_READS: usize = 10_000;

// --- the leader ------------------------------------------------------------------------------------------------------

/// A read requested by this leader's driver.
pub(crate) fn handle_read(shared: &mut Shared, leader: &mut Leader, id: ReadId) {
    if !begin_read(shared, leader, Requester::Own, id) {
        shared.emit(Effect::ReadFailed { id, reason: ReadFailure::Overloaded });
    }
}

/// A read requested by a follower. If there are too many it gets no reply, and retries.
pub(crate) fn handle_read_index(
    shared: &mut Shared,
    leader: &mut Leader,
    from: NodeId,
    id: ReadId,
    incarnation: Incarnation,
) {
    begin_read(shared, leader, Requester::Follower { id: from, incarnation }, id);
}

fn begin_read(shared: &mut Shared, leader: &mut Leader, requester: Requester, id: ReadId) -> bool {
    if leader.reads.waiting.len() >= MAX_WAITING_READS {
        return false;
    }

    let index = shared.commit_index().max(leader.first_index_of_term);
    // Not the round in flight: followers may have confirmed it before this read started.
    let round = ReadRound(leader.reads.latest_round.0 + 1);
    let read = WaitingRead { requester, id, round, index };

    if is_ready(shared, leader, &read) {
        answer(shared, &read);
    } else {
        leader.reads.waiting.push_back(read);
        begin_round_if_due(shared, leader);
    }

    true
}

/// Starts the round that reads wait for, unless they can still share it with others.
pub(crate) fn begin_round_if_due(shared: &mut Shared, leader: &mut Leader) {
    if leader.reads.next_round_at().is_some_and(|due| due <= shared.now) {
        send_heartbeats(shared, leader);
    }
}

/// Sends a heartbeat with a new read round to every follower.
pub(crate) fn send_heartbeats(shared: &mut Shared, leader: &mut Leader) {
    let round = leader.reads.begin_round(shared.now);

    for (&peer, progress) in &mut leader.progress {
        // Without a consistency check, a heartbeat may only commit what this follower is known to have.
        let commit = shared.commit_index().min(progress.matched);
        shared.send(peer, Body::Heartbeat { commit, round });

        if commit == shared.commit_index() {
            progress.uninformed_since = None;
        }
    }

    advance_confirmed(shared, leader);
}

/// Advances the confirmed round, and answers the reads that are ready. The leader counts itself.
pub(crate) fn advance_confirmed(shared: &mut Shared, leader: &mut Leader) {
    // Replies after a majority's confirm nothing more.
    if !leader.reads.is_round_open() {
        return;
    }

    let own = leader.reads.latest_round;
    if let Some(confirmed) = leader.reached_by_quorum(shared, own, |progress| progress.confirmed) {
        // A confirmed round stays confirmed, even if a follower has restarted since.
        leader.reads.confirmed = leader.reads.confirmed.max(confirmed);
        answer_confirmed(shared, leader);
    }
}

/// Answers the waiting reads that are ready, in their order.
pub(crate) fn answer_confirmed(shared: &mut Shared, leader: &mut Leader) {
    while let Some(read) = leader.reads.waiting.front().filter(|read| is_ready(shared, leader, read)) {
        answer(shared, read);
        leader.reads.waiting.pop_front();
    }
}

/// Whether the read's index is committed, and a majority has confirmed the leadership since the read started.
fn is_ready(shared: &Shared, leader: &Leader, read: &WaitingRead) -> bool {
    read.index <= shared.commit_index() && is_confirmed(shared, leader, read)
}

fn is_confirmed(shared: &Shared, leader: &Leader, read: &WaitingRead) -> bool {
    if read.round <= leader.reads.confirmed {
        return true;
    }

    let Requester::Follower { id: requester, .. } = read.requester else { return false };
    let has_confirmed = |voter: NodeId| {
        let has_replied = leader.progress.get(&voter).is_some_and(|progress| progress.confirmed >= read.round);
        voter == shared.id() || voter == requester || has_replied
    };

    // Only voters count, and in both halves of a joint configuration.
    quorum::reached_by_quorum(shared.membership.current(), has_confirmed) == Some(true)
}

fn answer(shared: &mut Shared, read: &WaitingRead) {
    let WaitingRead { requester, id, index, .. } = *read;
    match requester {
        Requester::Own => shared.emit(Effect::ReadReady { id, index }),
        Requester::Follower { id: to, incarnation } => shared.send(to, Body::ReadIndexReply { id, incarnation, index }),
    }
}

/// Fails the reads of a leader that steps down.
pub(crate) fn fail_leader_reads(shared: &mut Shared, leader: &mut Leader) {
    for read in core::mem::take(&mut leader.reads.waiting) {
        match read.requester {
            Requester::Own => shared.emit(Effect::ReadFailed { id: read.id, reason: ReadFailure::LeaderChanged }),
            // The follower retries at the new leader.
            Requester::Follower { .. } => {}
        }
    }
}

// --- the follower ----------------------------------------------------------------------------------------------------

/// A read at a follower: requests the index from the leader.
pub(crate) fn handle_follower_read(shared: &mut Shared, follower: &mut Follower, id: ReadId) {
    let Some(leader) = follower.leader else {
        shared.emit(Effect::ReadFailed { id, reason: ReadFailure::NoLeader });
        return;
    };
    if follower.reads.waiting.len() >= MAX_WAITING_READS {
        shared.emit(Effect::ReadFailed { id, reason: ReadFailure::Overloaded });
        return;
    }

    follower.reads.waiting.push(id);
    follower.reads.requested_at.get_or_insert(shared.now);
    send_read_index(shared, leader, id);
}

fn send_read_index(shared: &mut Shared, leader: NodeId, id: ReadId) {
    shared.send(leader, Body::ReadIndex { id, incarnation: shared.config.incarnation });
}

/// When reads without a reply are requested again. The same ID is safe: any index that the leader returned for the
/// first request covers everything that was committed before the read.
pub(crate) fn retry_deadline(shared: &Shared, follower: &Follower) -> Option<Instant> {
    follower.reads.requested_at.map(|requested_at| requested_at.after(shared.config.election_timeout_min))
}

pub(crate) fn handle_retry_timeout(shared: &mut Shared, follower: &mut Follower) {
    let Some(leader) = follower.leader else { return };

    follower.reads.requested_at = Some(shared.now);
    for &id in &follower.reads.waiting {
        send_read_index(shared, leader, id);
    }
}

/// The leader's reply. The read index is committed, so this server learns that, too.
pub(crate) fn handle_read_index_reply(
    shared: &mut Shared,
    follower: &mut Follower,
    id: ReadId,
    incarnation: Incarnation,
    index: LogIndex,
) {
    let Some(position) = follower.reads.waiting.iter().position(|&waiting| waiting == id) else { return };
    if incarnation != shared.config.incarnation {
        return;
    }

    follower.reads.waiting.remove(position);
    if follower.reads.waiting.is_empty() {
        follower.reads.requested_at = None;
    }

    shared.learn_commit(index);
    shared.note_read_index(index);
    shared.emit(Effect::ReadReady { id, index });
}

/// Fails a follower's reads when it loses its leader.
pub(crate) fn fail_follower_reads(shared: &mut Shared, follower: &mut Follower) {
    for id in core::mem::take(&mut follower.reads.waiting) {
        shared.emit(Effect::ReadFailed { id, reason: ReadFailure::LeaderChanged });
    }

    follower.reads.requested_at = None;
}
