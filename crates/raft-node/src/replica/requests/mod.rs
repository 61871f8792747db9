//! Client requests: admitted, batched, forwarded to the leader, and answered.
//!
//! All requests that the event loop takes in one iteration form one batch: one append, one read index.

mod commands;
mod forwards;
mod load;
mod reads;
mod transfer;

use bytes::Bytes;
use raft_core::{Config, Instant, NodeId};

pub(super) use self::commands::Route;
use self::commands::{Commands, QueuedCommand};
use self::forwards::{Forwarded, Forwards, milliseconds};
use self::load::Load;
use self::reads::Reads;
use self::transfer::Transfers;
use super::pending::RequestId;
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
}

impl Requests {
    pub(super) fn new(protocol: &Config) -> Self {
        Self {
            commands: Commands::default(),
            forwards: Forwards::new(protocol.seed, protocol.incarnation),
            reads: Reads::default(),
            transfers: Transfers::default(),
        }
    }

    // --- admission -----------------------------------------------------------------------------------------------

    /// Why new requests are rejected, if they are. A stopping leader still takes requests for the next one.
    pub(super) const fn refusal(&self, shared: &Shared) -> Option<Failure> {
        if shared.is_stopping && !self.transfers.are_requests_waiting() { Some(Failure::Stopping) } else { None }
    }

    /// Adds a command to the next batch. `effort` is its expected cost for the state machine.
    pub(super) fn admit_command(
        &mut self,
        shared: &mut Shared,
        request: RequestId,
        command: Bytes,
        effort: usize,
        deadline: Instant,
        route: Route,
    ) {
        let load = Load::of(&command, effort);
        let refusal = if let Some(refusal) = self.refusal(shared) {
            refusal
        } else if command.len() > MAX_COMMAND_BYTES {
            // In the log it would stop the disk of every server.
            Failure::TooLarge
        } else if self.commands.admit(QueuedCommand { request, command, load, deadline, route }) {
            return;
        } else {
            Failure::Overloaded
        };
        shared.counters.proposals_refused += 1;
        shared.fail(request, refusal);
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
    pub(super) fn has_batch(&self) -> bool {
        !self.transfers.are_requests_waiting() && self.commands.can_take_batch()
    }

    /// Makes batches of what has come in. `refusal` returns why this server, as leader, rejects commands, if it does.
    /// A full disk does not reject those for which `is_accepted` holds.
    pub(super) fn send_batches(
        &mut self,
        shared: &mut Shared,
        is_accepted: fn(&Bytes) -> bool,
        refusal: impl Fn(&Shared) -> Option<Failure>,
    ) {
        if self.transfers.end_wait(shared) && shared.leader().is_none() {
            self.commands.fail_log(shared);
        }
        let is_waiting = self.transfers.are_requests_waiting();
        if !is_waiting {
            self.commands.propose(shared, &mut self.forwards, is_accepted, refusal);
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
            self.fail_forwarded_if(shared, |sent| sent.load.is_some() && Some(sent.leader) != after.leader);
        }
    }

    // --- forwarded requests --------------------------------------------------------------------------------------

    /// Handles the leader's response, or that the message was never sent.
    pub(super) fn handle_forward_answered(&mut self, shared: &mut Shared, leader: NodeId, id: u64, answer: Answer) {
        let Some(forwarded) = self.forwards.get(leader, id) else { return };
        let is_as_asked = match &answer {
            Answer::Applied(_) => forwarded.load.is_some(),
            Answer::Transferred(_) => forwarded.load.is_none(),
            Answer::Failed(_) => true,
            Answer::ReadReady | Answer::Members(_) | Answer::State(_) => false,
        };
        // A response of the wrong kind is ignored.
        if is_as_asked {
            self.forwards.remove(id);
            self.commands.release(forwarded.load);
            shared.answer(forwarded.request, answer);
        }
    }

    /// Fails the requests forwarded to `peer`, as a link to or from it is lost.
    pub(super) fn fail_forwarded(&mut self, shared: &mut Shared, peer: NodeId) {
        self.fail_forwarded_if(shared, |sent| sent.leader == peer);
    }

    fn fail_forwarded_if(&mut self, shared: &mut Shared, is_lost: impl Fn(&Forwarded) -> bool) {
        for Forwarded { request, load, .. } in self.forwards.take_if(is_lost) {
            self.commands.release(load);
            shared.fail(request, Failure::LeaderChanged);
        }
    }

    // --- timeouts ------------------------------------------------------------------------------------------------

    /// Drops the requests that were answered at their deadline.
    pub(super) fn drop_answered(&mut self, is_pending: impl Fn(RequestId) -> bool) {
        self.commands.drop_answered(&is_pending);
        for Forwarded { load, .. } in self.forwards.take_if(|sent| !is_pending(sent.request)) {
            self.commands.release(load);
        }
        self.reads.drop_answered(&is_pending);
        self.transfers.drop_answered(&is_pending);
    }
}
