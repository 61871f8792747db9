//! Log replication (§3.5, §10.2.1), on the leader and on the follower.
//!
//! Owns when entries are sent and stored. Does not own when they are committed (`commit`) or durable (`durability`), or
//! how the leader finds where two logs diverge (`progress`, `Log::last_not_beyond`).

use alloc::vec::Vec;

use bytes::Bytes;

use crate::chunks::RateLimiter;
use crate::effect::Effect;
use crate::entry::{Entry, Payload};
use crate::input::ProposalId;
use crate::log::Comparison;
use crate::message::{AppendResult, Body};
use crate::progress::{Probe, Progress, ProgressState};
use crate::reason::{ProposalRefusal, ProtocolViolation};
use crate::role::Leader;
use crate::shared::Shared;
use crate::types::{LogIndex, LogPosition, NodeId};
use crate::{flow, snapshot};

// --- the leader ------------------------------------------------------------------------------------------------------

/// Appends a batch of commands and sends it in one AppendEntries per follower, or rejects it.
pub(crate) fn handle_propose(shared: &mut Shared, leader: &mut Leader, id: ProposalId, commands: Vec<Bytes>) {
    if let Err(reason) = check_proposal(shared, leader, &commands) {
        shared.emit(Effect::ProposalRefused { id, reason });
        return;
    }

    let first = LogPosition::new(shared.current_term(), shared.log.last_index().next());
    append(shared, leader, commands.into_iter().map(Payload::Command));
    shared.emit(Effect::ProposalAccepted { id, first });

    // The entries travel while the leader's own disk writes them (§10.2.1).
    send_entries_to_all(shared, leader);
}

fn check_proposal(shared: &Shared, leader: &Leader, commands: &[Bytes]) -> Result<(), ProposalRefusal> {
    match leader.transfer {
        // §3.10: the transfer target would miss entries appended now.
        Some(transfer) => Err(ProposalRefusal::HandingOver { to: transfer.to }),
        None => flow::check_capacity(shared, commands),
    }
}

/// Appends an entry for each payload, all with the current stamp.
pub(crate) fn append(shared: &mut Shared, leader: &Leader, payloads: impl IntoIterator<Item = Payload>) {
    let term = shared.current_term();
    let stamp = leader.cluster_time(shared.now);

    let indices = (shared.log.last_index().next().0..).map(LogIndex);
    let entry = |(index, payload)| Entry { position: LogPosition::new(term, index), stamp, payload };
    shared.append(indices.zip(payloads).map(entry).collect());
}

pub(crate) fn send_entries_to_all(shared: &mut Shared, leader: &mut Leader) {
    for (&peer, progress) in &mut leader.progress {
        send_entries(shared, &mut leader.rate_limiter, peer, progress);
    }
}

/// Sends a follower the entries it misses, as far as its state allows, or a snapshot if they are compacted (§5).
/// Evicted entries wait for the driver (`eviction`).
pub(crate) fn send_entries(shared: &mut Shared, rate_limiter: &mut RateLimiter, peer: NodeId, progress: &mut Progress) {
    loop {
        if snapshot::is_needed(shared, progress) || progress.waits_for_snapshot() {
            snapshot::begin(shared, rate_limiter, progress);
        }

        let may_send = match &mut progress.state {
            ProgressState::Probe(probe) => *probe == Probe::Unsent,
            ProgressState::Replicate(inflight) => {
                let has_unsent = progress.next <= shared.log.last_index();
                let is_evicted = shared.log.is_evicted(progress.next);
                progress.is_behind = is_evicted || (progress.is_behind && has_unsent);
                has_unsent && !is_evicted && !inflight.is_full(&shared.config)
            }
            ProgressState::Snapshot(outgoing) => {
                snapshot::send_chunk(shared, peer, outgoing);
                false
            }
        };
        if !may_send {
            return;
        }

        let entries = shared.log.batch_from(progress.next, shared.config.max_append_bytes);
        send_append(shared, peer, progress, entries);
    }
}

pub(crate) fn send_append(shared: &mut Shared, peer: NodeId, progress: &mut Progress, entries: Vec<Entry>) {
    let prev = shared.log.position(progress.next.previous()).expect("between the base and the end of the log");
    let last = entries.last().map_or(prev.index, |entry| entry.position.index);
    let size_bytes = entries.iter().map(Entry::size_bytes).sum();

    shared.send(peer, Body::AppendEntries { prev, entries, commit: shared.commit_index() });
    progress.sent(last, size_bytes, shared.now);
    progress.uninformed_since = None;
}

/// With each heartbeat: resends what may be lost, and sends entries that had to wait.
pub(crate) fn resend_unanswered(shared: &mut Shared, leader: &mut Leader) {
    for (&peer, progress) in &mut leader.progress {
        snapshot::ask_if_overdue(shared, peer, progress, leader.reads.latest_round);

        let is_unanswered = match &progress.state {
            ProgressState::Probe(probe) => *probe != Probe::Unsent,
            ProgressState::Replicate(inflight) => inflight.is_overdue(shared.now, &shared.config),
            ProgressState::Snapshot(_) => false,
        };
        if is_unanswered && !snapshot::is_needed(shared, progress) {
            // Asks for the last entry that was sent. Without entries this costs next to nothing.
            send_append(shared, peer, progress, Vec::new());
        }

        send_entries(shared, &mut leader.rate_limiter, peer, progress);
    }
}

/// A follower's log does not match the leader's at `prev`, but may match at `hint`.
pub(crate) fn handle_mismatch(
    shared: &mut Shared,
    leader: &mut Leader,
    from: NodeId,
    prev: LogPosition,
    hint: LogPosition,
) {
    let Some(progress) = leader.progress.get_mut(&from) else { return };

    let agreed = if hint.index < shared.log.base().index { hint } else { shared.log.last_not_beyond(hint) };

    // In a stream of entries, a mismatch means that some were lost.
    if progress.was_streamed(prev.index) && prev.index > progress.matched {
        progress.note_loss(shared);
    }

    progress.step_back(prev.index, agreed.index);
    send_entries(shared, &mut leader.rate_limiter, from, progress);
}

/// The follower restarted: what its earlier incarnation acknowledged may be lost.
pub(crate) fn handle_restart(shared: &mut Shared, leader: &mut Leader, peer: NodeId) {
    let next = shared.log.last_index().next();
    if let Some(progress) = leader.progress.get_mut(&peer) {
        *progress = Progress::new(next, shared.now);
        leader.reads.drop_reads_of(peer);
        send_entries(shared, &mut leader.rate_limiter, peer, progress);
    }
}

/// Messages to the follower were lost.
pub(crate) fn handle_unreachable(shared: &Shared, leader: &mut Leader, peer: NodeId) {
    if let Some(progress) = leader.progress.get_mut(&peer) {
        progress.note_loss(shared);
        progress.probe_after_loss();
    }
}

/// The follower has lost its state and needs a snapshot at or after `at_least`. If there is none, requests one from
/// the driver.
pub(crate) fn handle_snapshot_request(shared: &mut Shared, leader: &mut Leader, from: NodeId, at_least: LogIndex) {
    let Some(progress) = leader.progress.get_mut(&from) else { return };

    let serves = |last: LogPosition| last.index >= at_least;
    // A leader whose own state is lost has no valid snapshot.
    if shared.wanted_snapshot.is_some() || progress.outgoing().is_some_and(|outgoing| serves(outgoing.last)) {
        return;
    }

    if !shared.snapshot().is_some_and(|latest| serves(latest.last)) {
        if at_least == shared.log.last_index().next() && shared.commit_index() == shared.log.last_index() {
            // The latest snapshot includes the last entry, and there are no writes.
            append(shared, leader, [Payload::Noop]);
            send_entries_to_all(shared, leader);
        }
        shared.emit(Effect::SnapshotWanted { at_least });
        return;
    }

    // The follower's log is complete, so a late acknowledgement would end the transfer: wait until nothing is in
    // flight.
    if let ProgressState::Replicate(inflight) = &mut progress.state {
        inflight.close();
        send_entries(shared, &mut leader.rate_limiter, from, progress);
    }
}

// --- the follower ----------------------------------------------------------------------------------------------------

/// The content of an AppendEntries.
pub(crate) struct NewEntries {
    pub(crate) prev: LogPosition,
    pub(crate) entries: Vec<Entry>,
    pub(crate) commit: LogIndex,
}

/// Stores a leader's entries (Figure 3.1, AppendEntries, receiver).
pub(crate) fn handle_append_entries(shared: &mut Shared, from: NodeId, new: NewEntries) {
    let NewEntries { prev, entries, commit } = new;

    if let Err(what) = check_entries(shared, prev, &entries) {
        shared.report(from, what);
        return;
    }

    // The consistency check (§3.5): if this log has the entry before the new ones, it has all earlier ones too.
    if shared.log.compare(prev) != Comparison::Held {
        let hint = shared.log.last_not_beyond(prev);
        shared.send(from, Body::AppendEntriesReply(AppendResult::Mismatch { prev, hint }));
        return;
    }

    if !entries.is_empty() && flow::is_disk_behind(shared) {
        return;
    }

    let last_new = entries.last().map_or(prev.index, |entry| entry.position.index);
    store(shared, entries);
    shared.advance_leader_match(last_new);
    // Only up to the last new entry: later ones in this log may be an earlier leader's.
    shared.advance_commit(commit.min(last_new).max(shared.commit_index()));

    if flow::withholds_acknowledgement(shared, last_new) {
        return;
    }
    // The reply waits in `durability` until the entries are on disk.
    shared.send(from, Body::AppendEntriesReply(AppendResult::Matched(last_new)));
}

/// Stores entries if the log has `prev` and they conflict with nothing that must stay.
pub(crate) fn store_checked(shared: &mut Shared, prev: LogPosition, entries: Vec<Entry>) {
    if check_entries(shared, prev, &entries).is_ok() && shared.log.compare(prev) == Comparison::Held {
        store(shared, entries);
    }
}

/// Appends new entries. Entries that are here already stay: an old message must not remove later ones. A conflict
/// removes the conflicting entry and all after it (Figure 3.1, step 3).
fn store(shared: &mut Shared, mut entries: Vec<Entry>) {
    let is_held = |entry: &&Entry| shared.log.compare(entry.position) == Comparison::Held;
    let held = entries.iter().take_while(is_held).count();
    entries.drain(..held);

    let Some(first) = entries.first() else { return };
    if first.position.index <= shared.log.last_index() {
        shared.truncate_from(first.position.index);
    }

    shared.append(entries);
}

/// Rejects entries that no correct leader sends, before anything changes.
fn check_entries(shared: &Shared, prev: LogPosition, entries: &[Entry]) -> Result<(), ProtocolViolation> {
    reject_conflict_with_committed(shared, prev)?;

    let mut before = prev;
    for entry in entries {
        let position = entry.position;
        let is_next = Some(position.index.0) == before.index.0.checked_add(1);
        if !is_next || position.term < before.term || position.term > shared.current_term() {
            return Err(ProtocolViolation::MalformedEntries);
        }

        reject_conflict_with_committed(shared, position)?;
        before = position;
    }

    Ok(())
}

/// Committed entries, and those this leader sent before, must match.
fn reject_conflict_with_committed(shared: &Shared, position: LogPosition) -> Result<(), ProtocolViolation> {
    let index = position.index;
    let is_settled = index <= shared.commit_index().max(shared.leader_match_index());
    if !is_settled || shared.log.compare(position) == Comparison::Held {
        Ok(())
    } else if index <= shared.commit_index() {
        Err(ProtocolViolation::ContradictsCommitted { index })
    } else {
        Err(ProtocolViolation::ContradictsItself { index })
    }
}
