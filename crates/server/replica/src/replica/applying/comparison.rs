//! Compares this server's state with those of the others, and stops using one that is wrong.

use raft_core::{Input, LogIndex};

use super::runner::Hashes;
use crate::machine::StateMachine;
use crate::machine::kind::typed_of;
use crate::messages::answer::Failure;
use crate::messages::peer::PeerMessage;
use crate::observe::event::NodeEvent;
use crate::replica::Replica;
use crate::replica::integrity::state_check::{Finding, Versions};

impl<M: StateMachine, W> Replica<M, W> {
    /// Lets a leader compare the states within a second, as a request waits for the feature level that follows.
    pub(crate) fn compare_states_soon(&mut self) {
        self.state_check.hurry();
    }

    /// Compares the states, as the leader does regularly.
    pub(in crate::replica) fn compare_states(&mut self) {
        if self.runner.as_dyn().hashes(&self.machine) == Hashes::None {
            // Nothing can be compared.
            return self.membership.raise_level(&mut self.shared);
        }

        // A new round would void the hash that is being computed.
        if self.is_lent() && self.state_check.is_at_compared_index(&self.shared) {
            return;
        }

        // No server can have applied more than the end of the log, as long as that entry is not committed.
        let Some(index) = self.shared.raft().map(|raft| raft.log().last_index()) else { return };
        self.shared.send_to_other_members(&PeerMessage::CompareState { index });
        self.begin_comparison(index);
    }

    pub(in crate::replica) fn begin_comparison(&mut self, index: LogIndex) {
        let mut versions = Versions::default();
        if self.runner.as_dyn().hashes(&self.machine) == Hashes::OfOneVersion {
            versions.unchecked = typed_of(&mut self.machine).map(|typed| typed.unchecked());
            versions.others = self.membership.other_versions(&self.shared);
        }

        self.state_check.begin_round(&mut self.shared, index, versions);
        self.send_state_hash();
    }

    /// Sends this server's state hash to the other members, if its state is at the compared index.
    pub(super) fn send_state_hash(&mut self) {
        if self.state_check.is_at_compared_index(&self.shared) {
            self.run(|runner, parts| runner.begin_hash(parts));
        }
    }

    pub(in crate::replica) fn handle_finding(&mut self, finding: Finding) {
        match finding {
            Finding::Pending => {}
            Finding::Diverges(index) => self.quarantine(NodeEvent::Quarantined { index }, self.shared.applied),
            Finding::AllEqual => self.membership.raise_level(&mut self.shared),
        }
    }

    /// Stops using this server's state, which is wrong or cannot advance, until it has a snapshot at `needed` or later.
    pub(in crate::replica) fn quarantine(&mut self, why: NodeEvent, needed: LogIndex) {
        self.shared.is_quarantined = true;
        self.shared.counters.quarantines += 1;
        self.shared.events.push(why);

        self.state_check.abandon_round();
        self.snapshots.abandon();
        self.requests.reads.fail_all(&mut self.shared, Failure::NoLeader);
        // The commands in the log are applied on other servers only.
        self.requests.commands.fail_log(&mut self.shared);

        self.shared.step(Input::StateLost { applied: needed });
    }
}
