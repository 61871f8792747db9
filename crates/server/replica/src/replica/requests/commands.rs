//! Commands on their way from the client to the state machine: batched, appended to this leader's log or forwarded to
//! the leader, and answered once applied (§3.5).
//!
//! Batches form from what is waiting, never by a timer.

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};
use raft_core::{LogIndex, LogPosition, NodeId, ProposalRefusal, Raft};

use super::admission::Admission;
use super::forwards::{Forwards, milliseconds};
use super::lanes::SubjectsOf;
use super::ticket::{QueuedCommand, Route};
use super::window::{Sent, Window};
use crate::machine::label::Class;
use crate::messages::answer::{Answer, Failure};
use crate::messages::peer::PeerMessage;
use crate::replica::shared::Shared;

/// The size at which a batch ends, which keeps messages and writes small.
const MAX_BATCH_BYTES: usize = 4 << 20;

/// An unapplied command in this leader's log. It stays in the window even after its request has timed out: a log that no
/// majority accepts must not grow.
#[derive(Debug)]
struct InLog {
    position: LogPosition,
    sent: Sent,
}

#[derive(Debug)]
pub(in crate::replica) struct Commands {
    pub(in crate::replica) admission: Admission,
    /// In the order of the log: a server fails them all when it becomes leader.
    in_log: VecDeque<InLog>,
    log_window: Window,
    /// The link to the leader may be the bottleneck too.
    forward_window: Window,
}

impl Commands {
    pub(super) fn new(seed: u64, subjects_of: SubjectsOf) -> Self {
        Self {
            admission: Admission::new(seed, subjects_of),
            in_log: VecDeque::new(),
            log_window: Window::for_log(),
            forward_window: Window::for_forwarding(),
        }
    }

    /// Whether a command was held back that there is room for by now.
    pub(super) fn can_take_batch(&self, shared: &Shared) -> bool {
        let window = if shared.is_leader() { &self.log_window } else { &self.forward_window };
        self.admission.can_advance(shared.now, window)
    }

    pub(in crate::replica) fn shed_overdue(&mut self, shared: &mut Shared) {
        let window = if shared.is_leader() { &self.log_window } else { &self.forward_window };
        self.admission.shed_overdue(shared, window);
    }

    // --- batches -------------------------------------------------------------------------------------------------

    /// Appends waiting commands to this leader's log, or forwards them to the leader, while the window has room.
    /// `as_leader` is why this server would append none.
    pub(super) fn propose(&mut self, shared: &mut Shared, forwards: &mut Forwards, as_leader: Option<Failure>) {
        while self.admission.has_waiting() {
            let batch = self.take_batch(shared, as_leader);
            let Some(leader) = shared.leader().filter(|_| !batch.is_empty()) else { return };

            if leader == shared.id() {
                self.append(shared, batch);
            } else {
                self.forward(shared, forwards, leader, batch);
            }
        }
    }

    /// Lets commands enter the window. One that would be refused anyway does not wait for that.
    fn take_batch(&mut self, shared: &mut Shared, as_leader: Option<Failure>) -> Vec<QueuedCommand> {
        let now = shared.now;
        let window = if shared.is_leader() { &mut self.log_window } else { &mut self.forward_window };
        let mut batch = Vec::with_capacity(self.admission.arrivals());
        let mut size_bytes = 0;

        while size_bytes < MAX_BATCH_BYTES {
            let may_go =
                |next: &QueuedCommand| window.has_room(now, next) || refusal(shared, next, as_leader).is_some();
            let Some(command) = self.admission.next(now, may_go) else { break };

            if let Some(failure) = refusal(shared, &command, as_leader) {
                self.admission.refuse(shared, &command, failure);
                continue;
            }
            if self.admission.join_original(&command) {
                continue;
            }

            window.enter(now, &command.ticket);
            size_bytes += command.ticket.size_bytes;
            batch.push(command);
        }

        batch
    }

    // --- at a follower -------------------------------------------------------------------------------------------

    fn forward(&self, shared: &mut Shared, forwards: &mut Forwards, leader: NodeId, batch: Vec<QueuedCommand>) {
        shared.counters.proposals_forwarded += batch.len() as u64;
        let last = batch.len() - 1;

        for (place, QueuedCommand { ticket, command, deadline, .. }) in batch.into_iter().enumerate() {
            let probe = (place == last).then(|| self.forward_window.probe(shared.now));
            let id = forwards.note(leader, ticket.request, Some(Sent { ticket, probe }));

            let timeout_ms = milliseconds(deadline.since(shared.now));
            shared.send(leader, PeerMessage::Forward { id, timeout_ms, command });
        }
    }

    pub(super) fn handle_forward_answered(&mut self, shared: &mut Shared, sent: &Sent, answer: Answer) {
        self.forward_window.complete(shared.now, sent);
        self.admission.finish(shared, &sent.ticket, answer);
    }

    /// Fails a forwarded command that the leader has not answered.
    pub(super) fn fail_forward(&mut self, shared: &mut Shared, sent: &Sent, failure: Failure) {
        if failure == Failure::Timeout {
            self.forward_window.shrink_after_timeout(shared.now, sent);
        }

        self.forward_window.leave(&sent.ticket);
        self.admission.finish(shared, &sent.ticket, Answer::Failed(failure));
    }

    // --- at the leader -------------------------------------------------------------------------------------------

    fn append(&mut self, shared: &mut Shared, batch: Vec<QueuedCommand>) {
        shared.counters.commands_proposed += batch.len() as u64;
        shared.counters.batches_proposed += 1;

        let mut position = match shared.propose(packed(&batch)) {
            Ok(first) => first,
            Err(refusal) => return self.refuse_batch(shared, &batch, refusal),
        };

        let last = batch.len() - 1;
        for (place, QueuedCommand { ticket, .. }) in batch.into_iter().enumerate() {
            let probe = (place == last).then(|| self.log_window.probe(shared.now));
            self.in_log.push_back(InLog { position, sent: Sent { ticket, probe } });
            position.index = position.index.next();
        }
    }

    fn refuse_batch(&mut self, shared: &mut Shared, batch: &[QueuedCommand], refusal: ProposalRefusal) {
        for command in batch {
            self.log_window.leave(&command.ticket);

            match refusal {
                ProposalRefusal::NotLeader { .. } | ProposalRefusal::HandingOver { .. } => {
                    self.admission.refuse(shared, command, Failure::NotLeader);
                }
                ProposalRefusal::TooMuchUncommitted
                | ProposalRefusal::TooMuchUnsynced
                | ProposalRefusal::LogTooLong => {
                    self.admission.shed(shared, command);
                }
            }
        }
    }

    /// Answers the command at `position`, which is applied. Returns the size of the reply.
    pub(in crate::replica) fn handle_applied(
        &mut self,
        shared: &mut Shared,
        position: LogPosition,
        reply: Option<impl Into<Bytes>>,
    ) -> usize {
        let Some(InLog { position: proposed, sent }) = self.take_through(position.index) else { return 0 };
        self.log_window.complete(shared.now, &sent);

        if proposed == position {
            let reply = reply.map(Into::into).unwrap_or_default();
            let size_bytes = reply.len();
            self.admission.finish(shared, &sent.ticket, Answer::Applied(reply));
            size_bytes
        } else {
            // An entry of another leader has replaced it.
            self.admission.finish(shared, &sent.ticket, Answer::Failed(Failure::Overwritten));
            0
        }
    }

    /// Fails the commands up to `index`, which a snapshot covers: their replies are unknown here.
    pub(in crate::replica) fn fail_through(&mut self, shared: &mut Shared, index: LogIndex) {
        while let Some(InLog { sent, .. }) = self.take_through(index) {
            self.log_window.leave(&sent.ticket);
            self.admission.finish(shared, &sent.ticket, Answer::Failed(Failure::LeaderChanged));
        }
    }

    /// Fails all commands in the log after a change of leader: this server may never learn whether they are
    /// committed.
    pub(in crate::replica) fn fail_log(&mut self, shared: &mut Shared) {
        self.fail_through(shared, LogIndex(u64::MAX - 1));
    }

    /// Takes the first command in the log, unless it is after `index`.
    fn take_through(&mut self, index: LogIndex) -> Option<InLog> {
        self.in_log.pop_front_if(|first| first.position.index <= index)
    }
}

/// Why a command can be neither appended nor forwarded now, if it cannot.
fn refusal(shared: &Shared, command: &QueuedCommand, as_leader: Option<Failure>) -> Option<Failure> {
    let is_accepted = command.ticket.label.class == Class::Accepted;

    match command.route {
        Route::InTerm(term) if Some(term) != shared.raft().map(Raft::term) => Some(Failure::NotLeader),
        _ if shared.is_leader() => as_leader.filter(|failure| *failure != Failure::NoSpace || !is_accepted),
        Route::Here | Route::InTerm(_) => Some(Failure::NotLeader),
        Route::ToLeader => shared.leader().is_none().then_some(Failure::NoLeader),
    }
}

/// Copies of the commands in one allocation. The log keeps them for long: apart, they would take half as much memory again,
/// and compaction would free them one by one.
fn packed(batch: &[QueuedCommand]) -> Vec<Bytes> {
    let mut room = BytesMut::with_capacity(batch.iter().map(|command| command.command.len()).sum());
    let copy = |command: &QueuedCommand| {
        room.extend_from_slice(&command.command);
        room.split().freeze()
    };
    batch.iter().map(copy).collect()
}
