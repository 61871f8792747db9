//! The reason of the last change of leader, collected from the elections that this server has seen, for `status`.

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
    /// The reason of the last election here, until its winner is known.
    election_reason: Option<Reason>,
}

impl LeaderChanges {
    pub(in crate::replica) const fn last(&self) -> Option<&LeaderChange> {
        self.last.as_ref()
    }

    /// Handles a change of this server's role.
    pub(in crate::replica) fn handle_role(&mut self, shared: &mut Shared, term: Term, to: RoleName, reason: Reason) {
        let is_why = match to {
            RoleName::PreCandidate => !matches!(reason, Reason::NoOutcome),
            RoleName::Candidate => {
                shared.counters.elections_started += 1;
                matches!(reason, Reason::ChosenBy { .. })
            }
            RoleName::Follower => matches!(reason, Reason::QuorumLost { .. } | Reason::DiskStalled { .. }),
            RoleName::Leader => {
                shared.counters.elections_won += 1;
                let reason = self.election_reason.take();
                let reason = reason.map_or_else(|| "elected".to_owned(), |reason| reason.to_string());
                // The other members know that it was elected, but not why.
                shared.send_to_other_members(&PeerMessage::Elected { term, reason: reason.clone() });
                self.last = Some(LeaderChange { term, reason });
                false
            }
        };
        if is_why {
            self.election_reason = Some(reason);
        }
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
        let reason = self.election_reason.take();
        if self.last.as_ref().is_none_or(|change| change.term < term) {
            let reason = reason.map_or_else(
                || format!("{leader} was elected; its status has the reason"),
                |reason| reason.to_string(),
            );
            self.last = Some(LeaderChange { term, reason });
        }
    }
}
