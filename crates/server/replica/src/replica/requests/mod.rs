//! Client requests: admitted, batched, forwarded to the leader, and answered.
//!
//! All requests that the event loop takes in one iteration form one batch: one append, one read index.

mod admission;
mod commands;
mod crowd;
mod forwards;
mod lanes;
pub(super) mod large_replies;
mod queue;
mod reads;
mod retries;
mod shedding;
mod ticket;
mod transfer;
pub(super) mod vetting;
mod window;

use raft_core::{Config, Instant, NodeId};

use self::commands::Commands;
use self::forwards::{Forwarded, Forwards, milliseconds};
use self::lanes::SubjectsOf;
use self::reads::Reads;
pub(super) use self::ticket::{QueuedCommand, Route, Sender, Ticket};
use self::transfer::Transfers;
use super::shared::pending::RequestId;
use super::shared::{LeadershipState, Shared};
use crate::messages::answer::{Answer, Failure, Leadership, MAX_COMMAND_BYTES};
use crate::messages::peer::PeerMessage;

/// The requests that this server has in progress.
#[derive(Debug)]
pub(super) struct Requests {
    pub(super) commands: Commands,
    forwards: Forwards,
    pub(super) reads: Reads,
    pub(super) transfers: Transfers,
    /// Whether commands wait for the first feature level of a new cluster.
    pub(super) waits_for_level: bool,
}

impl Requests {
    pub(super) fn new(protocol: &Config, subjects_of: SubjectsOf) -> Self {
        Self {
            commands: Commands::new(protocol.seed, subjects_of),
            forwards: Forwards::new(protocol.seed, protocol.incarnation),
            reads: Reads::default(),
            transfers: Transfers::default(),
            waits_for_level: false,
        }
    }

    // --- admission -----------------------------------------------------------------------------------------------

    /// Why new requests are rejected, if they are. A stopping leader still takes requests for the next one.
    pub(super) const fn refusal(&self, shared: &Shared) -> Option<Failure> {
        if shared.is_stopping && !self.transfers.are_requests_waiting() { Some(Failure::Stopping) } else { None }
    }

    /// Lets a command wait for the next batch that has room for it.
    pub(super) fn admit_command(&mut self, shared: &mut Shared, command: QueuedCommand) {
        // In the log it would stop the disk of every server.
        let too_large = (command.ticket.size_bytes > MAX_COMMAND_BYTES).then_some(Failure::TooLarge);

        if let Some(refusal) = self.refusal(shared).or(too_large) {
            shared.counters.proposals_refused += 1;
            shared.fail(command.ticket.request, refusal);
        } else {
            self.commands.admission.admit(shared, command);
        }
    }

    /// Transfers leadership to `to`, or to the most up-to-date follower, or forwards the request to the leader.
    pub(super) fn transfer(
        &mut self,
        shared: &mut Shared,
        request: RequestId,
        to: Option<NodeId>,
        deadline: Instant,
        was_forwarded: bool,
    ) {
        match shared.leader() {
            _ if shared.is_stopping => shared.fail(request, Failure::Stopping),
            None => shared.fail(request, Failure::NoLeader),
            Some(leader) if leader == shared.id() => self.transfers.start(shared, request, to),
            Some(_) if was_forwarded => shared.fail(request, Failure::NotLeader),
            Some(leader) => {
                let id = self.forwards.note(leader, request, None);
                let timeout_ms = milliseconds(deadline.since(shared.now));
                shared.send(leader, PeerMessage::Transfer { id, timeout_ms, to });
            }
        }
    }

    // --- batches -------------------------------------------------------------------------------------------------

    /// Whether a command was held back that there is capacity for by now.
    pub(super) fn has_batch(&self, shared: &Shared) -> bool {
        !self.transfers.are_requests_waiting() && !self.waits_for_level && self.commands.can_take_batch(shared)
    }

    /// Makes batches of what has come in. `refusal` is why this server, as leader, rejects commands, if it does.
    pub(super) fn send_batches(&mut self, shared: &mut Shared, refusal: Option<Failure>) {
        if self.transfers.end_wait(shared) && shared.leader().is_none() {
            self.commands.fail_log(shared);
        }

        let is_waiting = self.transfers.are_requests_waiting();
        if !is_waiting && !self.waits_for_level {
            self.commands.propose(shared, &mut self.forwards, refusal);
        }

        // During a transfer this server still leads and can serve reads.
        if !is_waiting || shared.is_transferring() {
            self.reads.request_index(shared);
        }
    }

    // --- changes of leader ---------------------------------------------------------------------------------------

    /// Whether the commands in the log have lost the leader that could answer them. To be asked when this server gains
    /// or loses leadership. After a transfer they keep waiting: the new leader has all of them.
    pub(super) const fn must_fail_log(&self, leads: bool) -> bool {
        leads || !self.transfers.are_requests_waiting()
    }

    pub(super) fn handle_leadership_changed(
        &mut self,
        shared: &mut Shared,
        before: LeadershipState,
        after: LeadershipState,
    ) {
        if let Some(leader) = after.leader {
            self.transfers.handle_leadership(shared, Leadership { leader, term: after.term });
        }

        if before.leader != after.leader {
            // The old leader still reports the result of a leadership transfer.
            self.fail_forwarded_if(shared, |sent| sent.command.is_some() && Some(sent.leader) != after.leader);
        }
    }

    // --- forwarded requests --------------------------------------------------------------------------------------

    pub(super) fn is_forwarded(&self, leader: NodeId, id: u64) -> bool {
        self.forwards.get(leader, id).is_some()
    }

    /// Handles the leader's response.
    pub(super) fn handle_forward_answered(&mut self, shared: &mut Shared, leader: NodeId, id: u64, answer: Answer) {
        let Some(forwarded) = self.forwards.get(leader, id) else { return };
        let is_as_asked = match &answer {
            Answer::Applied(_) => forwarded.command.is_some(),
            Answer::Transferred(_) => forwarded.command.is_none(),
            Answer::Failed(_) => true,
            Answer::ReadReady | Answer::Members(_) | Answer::State(_) => false,
        };
        // A response of the wrong kind is ignored.
        if !is_as_asked {
            return;
        }

        self.forwards.remove(id);
        match &forwarded.command {
            Some(sent) => self.commands.handle_forward_answered(shared, sent, answer),
            None => shared.answer(forwarded.request, answer),
        }
    }

    /// Fails a request whose message was never sent.
    pub(super) fn fail_unsent(&mut self, shared: &mut Shared, leader: NodeId, id: u64, failure: Failure) {
        if let Some(forwarded) = self.forwards.get(leader, id) {
            self.forwards.remove(id);
            self.fail_unanswered(shared, &forwarded, failure);
        }
    }

    /// Fails the requests forwarded to `peer`, as a link to or from it is lost.
    pub(super) fn fail_forwarded(&mut self, shared: &mut Shared, peer: NodeId) {
        self.fail_forwarded_if(shared, |sent| sent.leader == peer);
    }

    fn fail_forwarded_if(&mut self, shared: &mut Shared, is_lost: impl Fn(&Forwarded) -> bool) {
        for forwarded in self.forwards.take_if(is_lost) {
            self.fail_unanswered(shared, &forwarded, Failure::LeaderChanged);
        }
    }

    fn fail_unanswered(&mut self, shared: &mut Shared, forwarded: &Forwarded, failure: Failure) {
        match &forwarded.command {
            Some(sent) => self.commands.fail_forward(shared, sent, failure),
            None => shared.fail(forwarded.request, failure),
        }
    }

    // --- timeouts ------------------------------------------------------------------------------------------------

    /// Drops the requests that were answered at their deadline.
    pub(super) fn drop_answered(&mut self, shared: &mut Shared, is_pending: impl Fn(RequestId) -> bool) {
        self.commands.admission.drop_answered(shared, &is_pending);
        for forwarded in self.forwards.take_if(|sent| !is_pending(sent.request)) {
            self.fail_unanswered(shared, &forwarded, Failure::Timeout);
        }
        self.reads.drop_answered(&is_pending);
        self.transfers.drop_answered(&is_pending);
    }
}
