//! Commitment on the leader (§3.5, §3.6.2): once a majority has an entry of the leader's own term on disk, it is
//! committed, and all earlier entries with it.
//!
//! Followers learn the commit index from the next AppendEntries or heartbeat, which saves two messages per write and follower.
//! A leader that has nothing else to send announces it, so that their watches and reads do not wait for a heartbeat.

use alloc::vec::Vec;

use crate::config::BATCHING_DELAY;
use crate::membership_change;
use crate::reads;
use crate::reason::ProtocolViolation;
use crate::replication;
use crate::role::{Leader, Next};
use crate::shared::Shared;
use crate::transfer;
use crate::types::{Instant, LogIndex, NodeId};

/// Commits the entries that a majority has on disk (§3.5); the leader counts itself once its own disk has them. A
/// committed configuration takes its next step (§4.2.2, §4.3).
pub(crate) fn advance_commit(shared: &mut Shared, leader: &mut Leader) -> Next {
    if leader.lease.defers_commit(shared.now) {
        return Next::Stay;
    }

    loop {
        // Only what is on disk counts, on the leader too: a crash must not take an entry away from the majority.
        let own = shared.durability.durable_index();
        let Some(held) = leader.reached_by_quorum(shared, own, |progress| progress.matched) else { return Next::Stay };

        // §3.6.2: only entries of the leader's own term are committed by counting, and earlier ones with them. The
        // entries from the no-op on are exactly those of its own term.
        if held < leader.first_index_of_term {
            return Next::Stay;
        }

        if held > shared.commit_index() {
            shared.advance_commit(held);
            note_uninformed(shared, leader);
        }
        reads::answer_confirmed(shared, leader);

        // Leaving a joint configuration changes who forms a majority, so the loop counts again.
        if !membership_change::leave_joint(shared, leader) {
            return membership_change::step_down_if_removed(shared, leader);
        }
    }
}

/// The commit index has advanced. Followers that still wait for entries will get it with them.
fn note_uninformed(shared: &Shared, leader: &mut Leader) {
    for progress in leader.progress.values_mut().filter(|progress| progress.was_streamed(shared.commit_index())) {
        progress.uninformed_since.get_or_insert(shared.now);
    }
}

/// When the commit index is announced, unless another message carries it first.
pub(crate) fn next_announcement(leader: &Leader) -> Option<Instant> {
    let uninformed_since = leader.progress.values().filter_map(|progress| progress.uninformed_since).min();
    uninformed_since.map(|since| since.after(BATCHING_DELAY))
}

/// Announces the commit index with an empty AppendEntries. Unlike a heartbeat, that follows the entries and is checked
/// against them, so it also serves a follower whose acknowledgement is still in flight.
pub(crate) fn announce_if_due(shared: &mut Shared, leader: &mut Leader) {
    for (&peer, progress) in &mut leader.progress {
        let is_due = progress.uninformed_since.take_if(|since| shared.now.since(*since) >= BATCHING_DELAY).is_some();
        if is_due && progress.was_streamed(shared.commit_index()) {
            replication::send_append(shared, peer, progress, Vec::new());
        }
    }
}

/// A follower's log matches the leader's up to `index`, on its disk.
pub(crate) fn handle_matched(shared: &mut Shared, leader: &mut Leader, from: NodeId, index: LogIndex) -> Next {
    if index > shared.log.last_index() {
        shared.report(from, ProtocolViolation::AcknowledgedUnknown { index });
        return Next::Stay;
    }

    let Some(progress) = leader.progress.get_mut(&from) else { return Next::Stay };
    let moved = progress.acknowledge(index, shared.log.base().index, shared.now);

    // Replies after a majority's commit nothing more.
    let next = if moved && index > shared.commit_index() { advance_commit(shared, leader) } else { Next::Stay };
    if next != Next::Stay {
        return next;
    }

    if let Some(progress) = leader.progress.get_mut(&from) {
        replication::send_entries(shared, &mut leader.rate_limiter, from, progress);
    }

    if moved && leader.transfer.is_some_and(|transfer| transfer.to == from) {
        transfer::send_timeout_now_if_caught_up(shared, leader);
    }

    Next::Stay
}
