//! Equal state at equal index: every server's state is that of the committed log up to its applied index; and so
//! are the extent and the size of its history.

use kv_service::KvMachine;
use raft_core::LogIndex;
use raft_node::Replica;
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica::PeerIdentity;

use super::ledger::{Ledger, Mark};
use super::{Step, Verdict};
use crate::coverage::{Count, Coverage};

/// Has no state: the ledger knows the hash after each entry.
#[derive(Debug)]
pub(crate) struct StateHashes;

impl StateHashes {
    pub(crate) fn observe(&self, step: &Step<'_>, ledger: &Ledger) -> Verdict {
        let replica = step.server.replica();
        if replica.machine().store().is_applying() || replica.is_restoring() {
            // Its state is that of no index, or is dropped. `slices` checks what it shows.
            return Ok(());
        }
        let applied = replica.applied_index();
        let mark = Mark::of(replica.machine().store(), replica.machine().redis());
        match ledger.mark(applied) {
            Some(expected) if expected == mark => Ok(()),
            Some(expected) => Err(format!("n{} has {mark:?} at {applied}, the log gives {expected:?}", step.node + 1)),
            None => Err(format!("n{} has applied {applied}, which nobody has committed", step.node + 1)),
        }
    }
}

/// A server must answer a comparison at once: it is at the compared index, and has not begun the next command.
pub(crate) struct HashDue {
    index: LogIndex,
    sent_before: u64,
}

impl HashDue {
    /// What `message` obliges a server to, which has restored so many snapshots.
    pub(crate) fn of<W>(
        replica: &Replica<KvMachine, W>,
        restores: u64,
        from: PeerIdentity,
        message: &PeerMessage,
        coverage: &mut Coverage,
    ) -> Option<Self> {
        let (&PeerMessage::CompareState { index } | &PeerMessage::StateHash { index, .. }) = message else {
            return None;
        };
        if replica.applied_index() != index {
            return None;
        }
        let is_within = replica.machine().store().is_applying();
        coverage.add(Count::ComparedWithin, is_within.into());
        let is_of_leader = replica.leader() == Some(from.id) && replica.configuration()?.has(from.id, from.disk);
        let is_requested = is_of_leader && matches!(message, PeerMessage::CompareState { .. });
        let is_restoring = replica.counters().snapshots_installed > restores;
        (is_requested && !is_restoring && !is_within)
            .then(|| Self { index, sent_before: replica.counters().states_compared })
    }

    /// The server has handled the message.
    pub(crate) fn check_sent<W>(self, replica: &Replica<KvMachine, W>) -> Verdict {
        if replica.counters().states_compared > self.sent_before {
            return Ok(());
        }
        Err(format!("is at the compared index {}, and sends no hash", self.index))
    }
}
