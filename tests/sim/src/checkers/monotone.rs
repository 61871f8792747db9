//! A server's term never decreases, also across restarts; commit and applied index never do while it runs.

use raft_core::{LogIndex, Term};
use raft_replica::messages::peer::PeerMessage;

use super::{Step, Verdict};

#[derive(Clone, Copy, Debug, Default)]
struct Seen {
    /// The highest term it has sent.
    sent: Term,
    term: Term,
    commit: LogIndex,
    applied: LogIndex,
}

/// The latest state of each server.
#[derive(Debug)]
pub(crate) struct Monotone {
    seen: Vec<Seen>,
}

impl Monotone {
    pub(crate) fn new(nodes: usize) -> Self {
        Self { seen: vec![Seen::default(); nodes] }
    }

    /// A restart loses what was never sent, and what was in memory only.
    pub(crate) fn begin(&mut self, node: usize) {
        if let Some(seen) = self.seen.get_mut(node) {
            *seen = Seen { sent: seen.sent, term: seen.sent, ..Seen::default() };
        }
    }

    /// The server has another disk, which was never in any term.
    pub(crate) fn forget(&mut self, node: usize) {
        if let Some(seen) = self.seen.get_mut(node) {
            *seen = Seen::default();
        }
    }

    pub(crate) fn observe(&mut self, step: &Step<'_>) -> Verdict {
        let (Some(raft), Some(seen)) = (step.raft(), self.seen.get_mut(step.node)) else { return Ok(()) };
        let name = step.node + 1;
        let (term, commit) = (raft.term(), raft.commit_index());
        let applied = step.server.replica().applied_index();
        if term < seen.term {
            return Err(format!("n{name} is in term {term} after term {}", seen.term));
        }
        if commit < seen.commit || applied < seen.applied {
            return Err(format!(
                "n{name} has commit {commit} after {}, applied {applied} after {}",
                seen.commit, seen.applied
            ));
        }
        if applied > commit {
            return Err(format!("n{name} has applied {applied} and committed {commit} only"));
        }
        for (_, message) in &step.work.messages {
            if let PeerMessage::Raft(message) = message {
                seen.sent = seen.sent.max(message.term);
            }
        }
        (seen.term, seen.commit, seen.applied) = (term, commit, applied);
        Ok(())
    }
}
