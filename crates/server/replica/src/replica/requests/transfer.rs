//! Leadership transfers (§3.10): a request for one is answered once a new leader is known.
//!
//! During a transfer requests wait for the new leader, within their usual limits and deadlines. Commands in the log
//! keep waiting too: the transfer target has all of them, or it would not have been told to campaign.

use raft_core::{Instant, NodeId, Term, TransferFailure};

use crate::messages::answer::{Answer, Failure, Leadership};
use crate::replica::shared::Shared;
use crate::replica::shared::pending::RequestId;

/// A request whose transfer this leader has started.
#[derive(Debug)]
struct Started {
    request: RequestId,
    to: Option<NodeId>,
    /// The term of the leadership that is transferred.
    term: Term,
}

#[derive(Debug, Default)]
pub(in crate::replica) struct Transfers {
    started: Vec<Started>,
    /// While requests wait for the new leader: the end of the wait.
    wait_until: Option<Instant>,
}

impl Transfers {
    /// Transfers this server's leadership to `to`, or to the most up-to-date follower.
    pub(super) fn start(&mut self, shared: &mut Shared, request: RequestId, to: Option<NodeId>) {
        let Some(Leadership { leader, term }) = shared.leadership() else { return };

        if to == Some(leader) {
            shared.answer(request, Answer::Transferred(Leadership { leader, term }));
        } else if shared.wants_transfer() {
            shared.fail(request, Failure::TransferUnderWay);
        } else {
            self.started.push(Started { request, to, term });
            shared.plan_transfer(to);
        }
    }

    /// Handles the start of a transfer, whether it was requested or not.
    pub(in crate::replica) fn handle_started(&mut self, shared: &mut Shared) {
        shared.counters.transfers_begun += 1;
        self.wait_until = Some(shared.now.after(shared.config.protocol.election_timeout_max));
    }

    /// Whether requests wait for a new leader.
    pub(in crate::replica) const fn are_requests_waiting(&self) -> bool {
        self.wait_until.is_some()
    }

    /// Ends the wait if there is a leader, or none was elected in time. Returns whether it ended.
    pub(super) fn end_wait(&mut self, shared: &Shared) -> bool {
        let is_over =
            |until: &mut Instant| !shared.is_transferring() && (shared.leader().is_some() || shared.now >= *until);
        self.wait_until.take_if(is_over).is_some()
    }

    /// Handles a new leader.
    pub(super) fn handle_leadership(&mut self, shared: &mut Shared, leadership: Leadership) {
        let Leadership { leader, term } = leadership;
        for decided in self.started.extract_if(.., |started| started.term < term) {
            let is_as_asked = leader != shared.id() && decided.to.is_none_or(|to| to == leader);
            let answer = if is_as_asked {
                Answer::Transferred(leadership)
            } else {
                Answer::Failed(Failure::SuccessorNotElected)
            };
            shared.answer(decided.request, answer);
        }
    }

    pub(in crate::replica) fn handle_failure(&mut self, shared: &mut Shared, reason: TransferFailure) {
        let failure = match reason {
            // It concerns a request that was rejected, not those in progress.
            TransferFailure::UnderWay { .. } => return,
            TransferFailure::NotLeader { .. } => Failure::NotLeader,
            TransferFailure::NotAFollower => Failure::NotAVoter,
            TransferFailure::NobodyHeard => Failure::NobodyToSucceed,
            TransferFailure::TimedOut { .. } => Failure::SuccessorNotElected,
        };

        self.started.drain(..).for_each(|started| shared.fail(started.request, failure));
    }

    /// Drops the requests that are not pending any more.
    pub(super) fn drop_answered(&mut self, is_pending: impl Fn(RequestId) -> bool) {
        self.started.retain(|started| is_pending(started.request));
    }
}
