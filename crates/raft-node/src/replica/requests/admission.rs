//! Admission by time (ADR 0070): which commands may wait, for how long, and which go next.
//!
//! Commands leave through a [`Window`], into the log or to the leader. While that has room, they keep the order of their
//! arrival and cost next to nothing here. Otherwise they wait in the [`Queue`], until [`Shedding`] refuses them.

use std::collections::VecDeque;

use raft_core::Instant;

use super::queue::Queue;
use super::retries::Retries;
use super::shedding::Shedding;
use super::ticket::{QueuedCommand, Route, Ticket};
use super::window::Window;
use crate::machine::label::Class;
use crate::messages::answer::{Answer, Failure};
use crate::observe::metrics::Limit;
use crate::replica::shared::Shared;
use crate::replica::shared::pending::{MAX_PENDING_COMMANDS, RequestId};

/// The maximum size of all commands in progress. It only bounds the memory: time usually ends a wait long before.
const MAX_BYTES: usize = 64 << 20;

#[derive(Debug, Default)]
pub(in crate::replica) struct Admission {
    /// The commands that have not been offered to the window yet.
    arrived: VecDeque<QueuedCommand>,
    queue: Queue,
    shedding: Shedding,
    retries: Retries,
    /// The number and the size of the commands in progress, whether they wait or are in flight.
    commands: usize,
    size_bytes: usize,
}

impl Admission {
    pub(in crate::replica) fn limits(&self) -> [Limit; 2] {
        [
            Limit::new("pending_writes", MAX_PENDING_COMMANDS).with_use(self.commands),
            Limit::new("pending_write_bytes", MAX_BYTES).with_use(self.size_bytes),
        ]
    }

    pub(in crate::replica) const fn has_commands(&self) -> bool {
        self.commands > 0
    }

    pub(in crate::replica) const fn commands_shed(&self) -> u64 {
        self.shedding.refused
    }

    // --- entering ------------------------------------------------------------------------------------------------

    pub(super) fn admit(&mut self, shared: &mut Shared, command: QueuedCommand) {
        // A follower does not know whether its first copy has arrived. A command for one term may fail where a copy does not.
        let may_join = shared.is_leader() && !matches!(command.route, Route::InTerm(_));
        if may_join && self.retries.join(&command) {
            return;
        }

        self.commands += 1;
        self.size_bytes += command.ticket.size_bytes;

        if self.has_memory_for(&command) {
            self.arrived.push_back(command);
        } else {
            self.shed(shared, &command);
        }
    }

    /// While there is a queue, its senders leave some memory for others, and those leave some for what cannot wait.
    fn has_memory_for(&self, command: &QueuedCommand) -> bool {
        let sixteenths = if self.queue.is_empty() || command.ticket.label.class != Class::Ordinary {
            16
        } else if self.queue.has_sender_of(command) {
            14
        } else {
            15
        };

        self.commands <= MAX_PENDING_COMMANDS / 16 * sixteenths && self.size_bytes <= MAX_BYTES / 16 * sixteenths
    }

    // --- waiting -------------------------------------------------------------------------------------------------

    /// Whether [`Admission::next`] has something to do.
    pub(super) fn can_advance(&self, now: Instant, window: &Window) -> bool {
        !self.arrived.is_empty() || self.queue.first().is_some_and(|first| window.has_room(now, first))
    }

    /// Takes the next command, if it `may_go`.
    pub(super) fn next(&mut self, now: Instant, may_go: impl Fn(&QueuedCommand) -> bool) -> Option<QueuedCommand> {
        if self.queue.is_empty()
            && let Some(command) = self.arrived.pop_front_if(|command| may_go(command))
        {
            return Some(command);
        }

        for command in self.arrived.drain(..) {
            self.queue.push(now, command);
        }

        self.queue.pop_if(now, may_go)
    }

    /// Refuses the commands that have waited too long for `window`.
    pub(super) fn shed_overdue(&mut self, shared: &mut Shared, window: &Window) {
        let now = shared.now;
        let target = window.target();
        self.shedding.end_if_over(shared);
        self.queue.advance_accepted(now);

        let next_up = self.queue.next_up();
        for command in self.queue.take_if(|command| self.shedding.has_waited_too_long(now, command, target, &next_up)) {
            self.shed(shared, &command);
        }
    }

    /// Drops the waiting commands whose deadline has passed.
    pub(super) fn drop_answered(&mut self, shared: &mut Shared, is_pending: impl Fn(RequestId) -> bool) {
        self.retries.drop_answered(&is_pending);

        let is_answered = |command: &QueuedCommand| !is_pending(command.ticket.request);
        let (answered, pending): (VecDeque<_>, _) = self.arrived.drain(..).partition(is_answered);
        self.arrived = pending;

        for command in answered.into_iter().chain(self.queue.take_if(is_answered)) {
            self.finish(shared, &command.ticket, Answer::Failed(Failure::Timeout));
        }
    }

    // --- leaving -------------------------------------------------------------------------------------------------

    /// Answers a command and its copies. Every command that was admitted ends here.
    pub(super) fn finish(&mut self, shared: &mut Shared, ticket: &Ticket, answer: Answer) {
        self.commands -= 1;
        self.size_bytes -= ticket.size_bytes;

        for copy in self.retries.take_copies(ticket) {
            shared.answer(copy, answer.clone());
        }
        shared.answer(ticket.request, answer);
    }

    /// Ends a command that is in no log.
    pub(super) fn refuse(&mut self, shared: &mut Shared, command: &QueuedCommand, failure: Failure) {
        shared.counters.proposals_refused += 1;
        self.finish(shared, &command.ticket, Answer::Failed(failure));
    }

    pub(super) fn shed(&mut self, shared: &mut Shared, command: &QueuedCommand) {
        self.shedding.note_refusal(shared, command);
        self.refuse(shared, command, Failure::Overloaded);
    }

    /// Refuses the commands that were neither appended nor forwarded.
    pub(in crate::replica) fn refuse_waiting(&mut self, shared: &mut Shared, failure: Failure) {
        while let Some(command) = self.next(shared.now, |_| true) {
            self.refuse(shared, &command, failure);
        }
    }
}
