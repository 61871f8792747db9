//! The reason of the last change of leader, collected from the elections that this server has seen, for `status`.
//!
//! Only the winner of an election knows why it was held. No server knows how long the cluster was without a leader: it
//! may have been down itself, or have needed many attempts. So the reason names no duration.

use raft_core::{NodeId, Reason, RoleName, Term};

use crate::messages::peer::PeerMessage;
use crate::replica::shared::Shared;

/// The last change of leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeaderChange {
    /// The new leader's term.
    pub term: Term,
    /// Its reason, as far as this server knows it.
    pub reason: String,
}

#[derive(Debug, Default)]
pub(in crate::replica) struct LeaderChanges {
    last: Option<LeaderChange>,
    /// Why this server campaigns, until it knows a leader.
    election_reason: Option<String>,
}

impl LeaderChanges {
    pub(in crate::replica) const fn last(&self) -> Option<&LeaderChange> {
        self.last.as_ref()
    }

    /// Handles a change of this server's role.
    pub(in crate::replica) fn handle_role(&mut self, shared: &mut Shared, term: Term, to: RoleName, reason: Reason) {
        if matches!(reason, Reason::NoLeader { .. }) {
            self.election_reason = Some(format!("{} heard from no leader", shared.id()));
        } else if matches!(reason, Reason::ChosenBy { .. }) {
            self.election_reason = Some(reason.to_string());
        }

        match to {
            RoleName::Follower | RoleName::PreCandidate => {}
            RoleName::Candidate => shared.counters.elections_started += 1,
            RoleName::Leader => self.handle_victory(shared, term),
        }
    }

    fn handle_victory(&mut self, shared: &mut Shared, term: Term) {
        shared.counters.elections_won += 1;
        let reason = self.election_reason.take().unwrap_or_else(|| "elected".to_owned());

        // The other members know that it was elected, but not why.
        shared.send_to_other_members(&PeerMessage::Elected { term, reason: reason.clone() });
        self.last = Some(LeaderChange { term, reason });
    }

    /// Handles the new leader's reason for its election, which no other server knows better.
    pub(in crate::replica) fn handle_elected(&mut self, shared: &Shared, term: Term, reason: String) {
        let is_newer = self.last.as_ref().is_none_or(|change| change.term <= term);
        if shared.formed.is_some() && is_newer && term <= Term::MAX_ACCEPTED {
            self.last = Some(LeaderChange { term, reason });
        }
    }

    /// Handles the leader of `term` becoming known. It may have been known before a loss of contact: then the leader
    /// has not changed.
    pub(in crate::replica) fn handle_leader_known(&mut self, term: Term, leader: NodeId) {
        self.election_reason = None;

        if self.last.as_ref().is_none_or(|change| change.term < term) {
            let reason = format!("{leader} was elected; its status has the reason");
            self.last = Some(LeaderChange { term, reason });
        }
    }
}
