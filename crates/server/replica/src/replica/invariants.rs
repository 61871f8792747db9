//! What must hold for a replica after each round of work. `raft-core` checks the invariants of the protocol itself.
//!
//! The server checks these in the simulator, and in builds with debug assertions, such as all tests. Each takes constant time.

use super::Replica;
use crate::machine::StateMachine;

impl<M: StateMachine, W> Replica<M, W> {
    /// Checks the state after a round. `is_idle` says that the round had no work for the driver, which may now sleep.
    ///
    /// # Panics
    /// If an invariant is broken.
    pub(crate) fn check_invariants(&self, is_idle: bool) {
        let shared = &self.shared;

        // Two protocols could vote twice, and with neither the server would never join a cluster.
        assert!(self.forming.is_some() != shared.formed.is_some(), "a replica is either forming or formed");

        // What is left would wait for the next event, which may never come.
        assert!(shared.is_settled(), "a round handles every effect of the protocol");
        assert!(shared.answers.is_empty(), "a round delivers every answer");

        // A count that is too high would refuse requests for ever.
        assert!(self.pending.is_counted(), "the limits count exactly the pending requests");

        // A new session would otherwise begin in the past, and expire early.
        assert!(shared.clock.now() >= shared.applied_stamp, "cluster time is not behind an applied entry");

        // A state that is being replaced may have any index.
        let Some(raft) = shared.raft().filter(|_| shared.is_state_usable()) else { return };

        // An entry that is not committed may still be overwritten (§3.6).
        assert!(shared.applied <= raft.commit_index(), "only committed entries are applied");

        // Otherwise the state could never advance (§5).
        assert!(shared.applied >= raft.log().base().index, "the next entry to apply is not compacted");

        // A lent state cannot be read. Its return is an event, after which the reads are answered.
        if is_idle && !self.is_lent() {
            let first = self.requests.reads.lowest_index();
            assert!(first.is_none_or(|index| index > shared.applied), "no read waits for an applied entry");
        }
    }
}
