//! Snapshots and log compaction (§5).
//!
//! Owns when the log discards its beginning, how a leader sends a snapshot to a follower that needs a discarded entry,
//! and how the follower installs it. The driver owns the data: it takes snapshots, keeps their files, and reads and
//! stores the chunks that this module names.
//!
//! A snapshot is sent in chunks (Figure 5.3), within a window (`chunks`). The follower stores them in order, and replies
//! to each with the offset of the next byte it needs. So a transfer resumes after a broken connection or the
//! re-election of its sender, and late, duplicate or reordered chunks change nothing.
//! A pause after each chunk limits the rate over all followers.
//!
//! The last included entry is committed. So a log without it can be replaced as a whole, and a log with it needs no
//! snapshot (§5.1), unless the server has lost the state and its log no longer holds all entries. Then it requests a
//! snapshot and keeps its log.

use core::ops::Range;

use bytes::Bytes;

use crate::chunks::{Chunk, Doubt, IncomingSnapshot, OutgoingSnapshot, RateLimiter, WaitingChunk};
use crate::effect::Effect;
use crate::entry::Snapshot;
use crate::log::Comparison;
use crate::message::{AppendResult, Body, ReadRound};
use crate::progress::{Progress, ProgressState};
use crate::reason::ProtocolViolation;
use crate::role::{Leader, Role};
use crate::shared::Shared;
use crate::types::{ClusterTime, Instant, LogIndex, LogPosition, NodeId};

// --- own snapshots ---------------------------------------------------------------------------------------------------

/// This server has a new snapshot of its own: the log discards the included entries, except for a tail that followers
/// slightly behind can still use (§5.1.1).
///
/// # Panics
/// If it includes entries that are not committed or not durable, or if its state is lost: a bug of the driver.
pub(crate) fn handle_taken(shared: &mut Shared, role: &Role, snapshot: Snapshot) {
    let last = snapshot.last;
    assert!(last.index <= shared.commit_index(), "a snapshot at {last} includes uncommitted entries");
    assert!(
        last.index <= shared.durability.durable_index(),
        "a snapshot at {last} includes entries that are not durable"
    );
    assert_eq!(shared.wanted_snapshot, None, "a snapshot at {last} of a lost state");

    let previous = shared.snapshot().map_or(LogIndex(0), |previous| previous.last.index);
    if !shared.note_snapshot(snapshot) {
        return;
    }

    let mut through = shared.log.tail_start(last.index, shared.config.log_tail_bytes);
    if let Role::Leader(leader) = role {
        // A follower that is being sent an older snapshot, or has just installed it, still needs the entries after it.
        // The log keeps them while the follower is active and the log can grow up to the next snapshot. Otherwise it is
        // sent a later one.
        let has_capacity = shared.log.size_bytes() < shared.config.max_log_bytes / 8 * 5;
        // Evicted entries take no memory, so their limit is the snapshot before this one.
        let earliest = if shared.log.last_evicted() > shared.log.base().index { previous } else { LogIndex(0) };

        let is_recently_active =
            |progress: &&Progress| shared.now.since(progress.last_contact) < shared.config.election_timeout_max;
        for needed in leader
            .progress
            .values()
            .filter(is_recently_active)
            .filter_map(Progress::log_needed)
            .filter(|needed| has_capacity && *needed >= earliest)
        {
            through = through.min(needed);
        }
    }

    compact(shared, through);
}

/// Discards the entries up to `through`, which a snapshot includes.
pub(crate) fn compact(shared: &mut Shared, through: LogIndex) {
    if through > shared.log.base().index {
        shared.compact(through);
        shared.emit(Effect::Compacted { through });
    }
}

// --- the leader ------------------------------------------------------------------------------------------------------

/// Whether the next entry for the follower is no longer in the log.
pub(crate) fn is_needed(shared: &Shared, progress: &Progress) -> bool {
    progress.next.previous() < shared.log.base().index
}

/// Starts sending the latest snapshot, unless a transfer is in progress.
pub(crate) fn begin(shared: &Shared, rate_limiter: &mut RateLimiter, progress: &mut Progress) {
    if progress.outgoing().is_none() {
        progress.state = ProgressState::Snapshot(latest(shared, rate_limiter));
    }
}

/// A transfer of the latest snapshot, from its first byte.
fn latest(shared: &Shared, rate_limiter: &mut RateLimiter) -> OutgoingSnapshot {
    let snapshot = shared.snapshot().expect("a compacted log has a snapshot");
    OutgoingSnapshot::new(snapshot.last, rate_limiter.take(shared.now, &shared.config))
}

/// Replaces a transfer in progress by one of the latest snapshot.
pub(crate) fn send_latest(shared: &mut Shared, leader: &mut Leader, to: NodeId) {
    let Some(outgoing) = leader.progress.get_mut(&to).and_then(Progress::outgoing_mut) else { return };
    *outgoing = latest(shared, &mut leader.rate_limiter);
    send_chunk(shared, to, outgoing);
}

/// Sends the chunk if it is due. A leader whose own state is lost has no valid snapshot.
pub(crate) fn send_chunk(shared: &mut Shared, to: NodeId, outgoing: &mut OutgoingSnapshot) {
    let is_due = outgoing.due(&shared.config).is_some_and(|due| due <= shared.now);
    if !is_due || shared.wanted_snapshot.is_some() {
        return;
    }

    if !outgoing.is_in_flight() {
        outgoing.doubt = Doubt::None(shared.now);
    }
    outgoing.chunk = Chunk::Sent;

    let OutgoingSnapshot { last, offset, .. } = *outgoing;
    let (term, max_bytes) = (shared.current_term(), shared.config.snapshot_chunk_bytes);
    // If the link reaches another disk the chunk is lost, like any other message.
    if shared.links.reaches(shared.member(to)) {
        shared.emit(Effect::SendSnapshot { to, term, last, offset, max_bytes });
    }
}

/// Makes the chunk at `offset` the next one to send.
fn continue_at(shared: &Shared, rate_limiter: &mut RateLimiter, outgoing: &mut OutgoingSnapshot, offset: u64) {
    outgoing.offset = offset;
    outgoing.chunk = Chunk::Due(rate_limiter.take(shared.now, &shared.config));
}

/// The driver has sent the bytes in `sent`, and more follow: the next chunk need not wait for the reply.
pub(crate) fn handle_chunk_sent(
    shared: &mut Shared,
    leader: &mut Leader,
    to: NodeId,
    last: LogPosition,
    sent: Range<u64>,
) {
    let Some(outgoing) = leader.progress.get_mut(&to).and_then(Progress::outgoing_mut) else { return };

    let is_latest_chunk = outgoing.last == last && outgoing.offset == sent.start && outgoing.chunk == Chunk::Sent;
    if is_latest_chunk && !sent.is_empty() {
        continue_at(shared, &mut leader.rate_limiter, outgoing, sent.end);
        send_chunk(shared, to, outgoing);
    }
}

/// The follower has stored the bytes before `offset` of the snapshot at `last`, and needs the next ones.
pub(crate) fn handle_reply(shared: &mut Shared, leader: &mut Leader, from: NodeId, last: LogPosition, offset: u64) {
    let Some(Progress { state: ProgressState::Snapshot(outgoing), losses, .. }) = leader.progress.get_mut(&from) else {
        return;
    };
    if outgoing.last != last {
        return;
    }

    let rate_limiter = &mut leader.rate_limiter;
    // While nothing is stored, offset 0 is also the reply to a question.
    let has_asked = outgoing.doubt == Doubt::Asking || outgoing.losses > 0;
    let is_rejection = offset == 0 && (outgoing.stored > 0 || !has_asked);

    if is_rejection {
        handle_rejection(shared, rate_limiter, outgoing);
    } else if offset > outgoing.stored {
        losses.clear();
        handle_stored(shared, rate_limiter, outgoing, offset);
    } else if outgoing.doubt == Doubt::Asking {
        handle_loss(shared, rate_limiter, outgoing, offset);
    }

    send_chunk(shared, from, outgoing);
}

/// The transfer has made progress.
fn handle_stored(shared: &Shared, rate_limiter: &mut RateLimiter, outgoing: &mut OutgoingSnapshot, offset: u64) {
    outgoing.stored = offset;
    outgoing.doubt = Doubt::None(shared.now);
    outgoing.losses = 0;

    if offset > outgoing.offset {
        continue_at(shared, rate_limiter, outgoing, offset);
    }
}

/// The follower rejected the snapshot. Its file may be corrupt here, and there may be a later one.
fn handle_rejection(shared: &mut Shared, rate_limiter: &mut RateLimiter, outgoing: &mut OutgoingSnapshot) {
    shared.emit(Effect::SnapshotRefused { last: outgoing.last });

    let has_later = shared.snapshot().is_some_and(|latest| latest.last != outgoing.last);
    // The same first chunk would be rejected again at once, so it waits like a lost one.
    if outgoing.stored > 0 || has_later {
        *outgoing = latest(shared, rate_limiter);
    }
}

/// The follower was asked, and still needs the bytes from `offset` on. If that happens repeatedly the snapshot's file may
/// be corrupt or missing: then the latest snapshot is sent from its beginning.
fn handle_loss(shared: &Shared, rate_limiter: &mut RateLimiter, outgoing: &mut OutgoingSnapshot, offset: u64) {
    const RESTART_AFTER_LOSSES: u32 = 8;

    outgoing.losses += 1;
    if outgoing.losses == RESTART_AFTER_LOSSES {
        *outgoing = latest(shared, rate_limiter);
        return;
    }

    outgoing.stored = offset;
    outgoing.doubt = Doubt::None(shared.now);
    continue_at(shared, rate_limiter, outgoing, offset);
}

/// With the heartbeat of `round`: asks a follower whose transfer makes no progress what it has.
pub(crate) fn ask_if_overdue(shared: &mut Shared, to: NodeId, progress: &mut Progress, round: ReadRound) {
    let is_silent = shared.now.since(progress.last_contact) >= shared.config.election_timeout_max;
    let confirmed = progress.confirmed;
    let Some(outgoing) = progress.outgoing_mut() else { return };

    if let Some(latest) = shared.snapshot().filter(|_| is_silent && outgoing.last.index < shared.log.base().index) {
        // The log was not kept for it, so it will need the latest snapshot in any case.
        *outgoing = OutgoingSnapshot::new(latest.last, shared.now);
        outgoing.pause();
    }

    if outgoing.should_ask(shared.now, &shared.config, round, confirmed) {
        let OutgoingSnapshot { last, offset, .. } = *outgoing;
        shared.send(to, Body::InstallSnapshot { last, offset, data: Bytes::new(), done: false });
    }
}

/// When the next chunk is due, if there is one.
pub(crate) fn next_due(shared: &Shared, leader: &Leader) -> Option<Instant> {
    let outgoing = leader.progress.values().filter_map(Progress::outgoing).filter(|_| shared.wanted_snapshot.is_none());
    outgoing.filter_map(|outgoing| outgoing.due(&shared.config)).min()
}

/// Sends all chunks that are due.
pub(crate) fn send_due(shared: &mut Shared, leader: &mut Leader) {
    for (&peer, progress) in &mut leader.progress {
        if let ProgressState::Snapshot(outgoing) = &mut progress.state {
            send_chunk(shared, peer, outgoing);
        }
    }
}

// --- the follower ----------------------------------------------------------------------------------------------------

/// The content of an InstallSnapshot (Figure 5.3).
pub(crate) struct NewChunk {
    pub(crate) last: LogPosition,
    pub(crate) offset: u64,
    pub(crate) data: Bytes,
    pub(crate) done: bool,
}

/// Handles a chunk of a leader's snapshot: stores it in its turn. Anything but a new chunk gets the offset that is
/// needed as its reply.
pub(crate) fn handle_install_snapshot(shared: &mut Shared, from: NodeId, chunk: NewChunk) {
    let NewChunk { last, offset, data, done } = chunk;
    if offset.checked_add(data.len() as u64).is_none() || !is_plausible(shared, last) {
        shared.report(from, ProtocolViolation::MalformedSnapshot);
        return;
    }

    if last.index <= shared.commit_index() && !restores_lost_state(shared, last.index) {
        // This server has what it includes: the leader can continue with entries.
        acknowledge(shared, from, last);
        return;
    }

    let term = shared.current_term();
    let incoming = match &mut shared.incoming {
        // A late chunk: within a term a leader only moves on to later snapshots.
        Some(incoming) if incoming.term == term && incoming.last.index > last.index => return,
        Some(incoming) if incoming.sender == from && incoming.last == last => incoming,
        older => older.insert(IncomingSnapshot::new(from, term, last)),
    };
    incoming.term = term;

    let is_new = incoming.add(offset, WaitingChunk { data, done });
    // A chunk that is being stored, or waits for the term, has its own reply soon.
    let is_idle = incoming.storing_to.is_none() && shared.durability.is_hard_state_durable();
    let needed = incoming.stored;

    if is_new {
        store_next_chunk(shared);
    } else if is_idle {
        shared.send(from, Body::InstallSnapshotReply { last, offset: needed });
    }
}

/// Hands the driver the next chunk, if it has arrived and the one before is stored.
pub(crate) fn store_next_chunk(shared: &mut Shared) {
    // A snapshot on disk may name this term, which must be durable first.
    let Some(incoming) = shared.incoming.as_mut().filter(|_| shared.durability.is_hard_state_durable()) else { return };

    let (last, offset) = (incoming.last, incoming.stored);
    if let Some(WaitingChunk { data, done }) = incoming.take_next() {
        shared.emit(Effect::StoreChunk { last, offset, data, done });
    }
}

/// The driver lost its state, and its own snapshots are no better: a leader's must be later than all of them.
pub(crate) fn handle_state_lost(shared: &mut Shared, applied: LogIndex) {
    assert!(applied <= shared.commit_index(), "{applied} was applied but is not committed");
    let after_own = shared.snapshot().map_or(LogIndex(1), |own| own.last.index.next());
    shared.wanted_snapshot = Some(applied.max(after_own));
}

/// Whether the driver's state is lost and a snapshot at `index` restores it.
fn restores_lost_state(shared: &Shared, index: LogIndex) -> bool {
    shared.wanted_snapshot.is_some_and(|at_least| index >= at_least)
}

/// Whether a snapshot of this term's leader can end at `last`.
fn is_plausible(shared: &Shared, last: LogPosition) -> bool {
    let is_possible = last.index.0 > 0 && last.index.0 < u64::MAX && last.term <= shared.current_term();
    is_possible && (last.index > shared.commit_index() || shared.log.compare(last) == Comparison::Held)
}

/// The driver stored a chunk that ends before `offset`: requests the next one.
pub(crate) fn handle_chunk_stored(shared: &mut Shared, role: &Role, last: LogPosition, offset: u64) {
    let Some(incoming) = shared.incoming.as_mut().filter(|incoming| incoming.last == last) else { return };
    if incoming.storing_to != Some(offset) {
        return;
    }

    incoming.stored = offset;
    incoming.storing_to = None;

    if let Some(leader) = role.followed().filter(|leader| *leader == incoming.sender) {
        shared.send(leader, Body::InstallSnapshotReply { last, offset });
    }

    store_next_chunk(shared);
}

/// The received snapshot is corrupt or could not be stored: requests it again from its first byte.
pub(crate) fn handle_rejected(shared: &mut Shared, role: &Role, last: LogPosition) {
    if let Some(incoming) = shared.incoming.take_if(|incoming| incoming.last == last)
        && let Some(leader) = role.followed().filter(|leader| *leader == incoming.sender)
    {
        shared.send(leader, Body::InstallSnapshotReply { last, offset: 0 });
    }
}

/// The driver has a leader's whole snapshot on disk and has verified it. It is valid for every sender and in every role,
/// because everything it includes is committed.
pub(crate) fn handle_received(shared: &mut Shared, role: &Role, snapshot: Snapshot) {
    let last = snapshot.last;
    if last.index > shared.commit_index() {
        install(shared, role, snapshot);
    } else if shared.log.compare(last) == Comparison::Held {
        // Entries were faster. It is as good as a snapshot of our own, or better.
        shared.note_snapshot(snapshot);
        install_if_state_lost(shared, last);
    }

    shared.incoming.take_if(|incoming| incoming.last == last);

    // The leader may have moved on to a later snapshot meanwhile.
    if let Some(leader) = role.followed() {
        acknowledge(shared, leader, last);
    }
}

/// Tells `leader` how far the logs match with this snapshot. This may be further than `last`: a follower that lost its
/// state may have acknowledged later entries, and a lower index would change nothing at the leader.
fn acknowledge(shared: &mut Shared, leader: NodeId, last: LogPosition) {
    shared.advance_leader_match(last.index);
    shared.send(leader, Body::AppendEntriesReply(AppendResult::Matched(shared.leader_match_index())));
}

/// Figure 5.3, steps 6 to 8: a log with the last included entry stays, any other is replaced.
fn install(shared: &mut Shared, role: &Role, snapshot: Snapshot) {
    let last = snapshot.last;
    match shared.log.compare(last) {
        // Only the commit index is new, and a leader advances that itself.
        Comparison::Held if matches!(role, Role::Leader(_)) => {}
        Comparison::Held => {
            shared.note_snapshot(snapshot);
            install_if_state_lost(shared, last);
            shared.advance_commit(last.index);
        }
        Comparison::Conflict | Comparison::Missing => {
            crash_if_peer_contradicts_leader(role, last);
            shared.replace_log_with_snapshot(snapshot);
            shared.wanted_snapshot = None;
            shared.emit(Effect::SnapshotInstalled { last });
        }
    }
}

/// The only place where a peer can stop this server on purpose. A leader has every committed entry, so a verified snapshot that
/// its log lacks means that a member has forged committed state, which Raft does not tolerate.
fn crash_if_peer_contradicts_leader(role: &Role, last: LogPosition) {
    assert!(!matches!(role, Role::Leader(_)), "a leader's log misses committed {last} (Leader Completeness)");
}

/// A snapshot whose last included entry is in the log is installed only if the state is lost.
fn install_if_state_lost(shared: &mut Shared, last: LogPosition) {
    if restores_lost_state(shared, last.index) {
        shared.wanted_snapshot = None;
        shared.emit(Effect::SnapshotInstalled { last });
    }
}

/// The snapshots whose files are needed: the latest one, and those in transfer to followers.
pub(crate) fn in_use<'a>(shared: &'a Shared, role: &'a Role) -> impl Iterator<Item = LogPosition> + 'a {
    let progress = match role {
        Role::Leader(leader) => Some(leader.progress.values()),
        Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => None,
    };

    let outgoing = progress.into_iter().flatten().filter_map(Progress::outgoing).map(|outgoing| outgoing.last);
    shared.snapshot().map(|latest| latest.last).into_iter().chain(outgoing)
}

/// The metadata of a snapshot of the state at `index`, if the log still has that entry (§5.1).
pub(crate) fn describe(shared: &Shared, index: LogIndex, stamp: ClusterTime) -> Option<Snapshot> {
    let last = shared.log.position(index)?;
    let (configuration_index, configuration) = shared.membership.at(index);
    Some(Snapshot { last, stamp, configuration: configuration.clone(), configuration_index })
}
