//! Admission by time (ADR 0070): which commands may wait, for how long, and which go next.
//!
//! Commands leave through a [`Window`], into the log or to the leader. While that has room, they keep the order of their
//! arrival and cost next to nothing here. Otherwise they wait in the [`Queue`], until it is their turn or too late.

use std::collections::VecDeque;

use raft_core::Instant;

use super::lanes::SubjectsOf;
use super::queue::Queue;
use super::retries::Retries;
use super::shedding::{self, Refusals};
use super::ticket::{QueuedCommand, Route, Sender, Ticket};
use super::window::Window;
use crate::machine::label::Class;
use crate::messages::answer::{Answer, Failure};
use crate::observe::metrics::Limit;
use crate::replica::shared::Shared;
use crate::replica::shared::pending::{MAX_PENDING_COMMANDS, RequestId};

/// The maximum size of all commands in progress. It only bounds the memory: time usually ends a wait long before.
const MAX_BYTES: usize = 64 << 20;

/// Of each limit, ordinary commands leave this part to the others.
const RESERVED_PART: usize = 32;
/// A sender leaves this part of its backlog free for other senders. So the more it holds, the earlier it is refused.
const BACKLOG_PART: usize = 8;

#[derive(Debug)]
pub(in crate::replica) struct Admission {
    /// The commands that have not been offered to the window yet. There are none while the queue has any.
    arrived: VecDeque<QueuedCommand>,
    queue: Queue,
    refusals: Refusals,
    retries: Retries,
    /// The number and the size of the commands in progress, whether they wait or are in flight.
    commands: usize,
    size_bytes: usize,
}

impl Admission {
    pub(super) fn new(seed: u64, subjects_of: SubjectsOf) -> Self {
        Self {
            arrived: VecDeque::new(),
            queue: Queue::new(subjects_of),
            refusals: Refusals::default(),
            retries: Retries::new(seed),
            commands: 0,
            size_bytes: 0,
        }
    }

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
        self.refusals.count
    }

    // --- entering ------------------------------------------------------------------------------------------------

    pub(super) fn admit(&mut self, shared: &mut Shared, mut command: QueuedCommand) {
        // A follower does not know whether its first copy has arrived. A command for one term may fail where a copy does not.
        let may_join = shared.is_leader() && !matches!(command.route, Route::InTerm(_));
        if !may_join {
            command.ticket.label.sequence = None;
        }

        self.commands += 1;
        self.size_bytes += command.ticket.size_bytes;

        if self.queue.is_empty() && self.commands <= MAX_PENDING_COMMANDS && self.size_bytes <= MAX_BYTES {
            self.arrived.push_back(command);
        } else if self.has_memory_for(&command) {
            self.enqueue(shared.now, command);
        } else {
            self.shed(shared, &command);
        }
    }

    /// When memory runs short, those who hold most of it are refused first, and large commands before small ones.
    fn has_memory_for(&self, command: &QueuedCommand) -> bool {
        let class = command.ticket.label.class;
        let backlog = self.queue.backlog_before(command);

        let fits = |used: usize, own: usize, held: usize, limit: usize| {
            let left_free = match class {
                Class::Accepted => 0,
                Class::Urgent | Class::Release => held / BACKLOG_PART,
                Class::Ordinary => held / BACKLOG_PART + own + limit / RESERVED_PART,
            };
            used + left_free <= limit
        };

        fits(self.commands, 1, backlog.commands, MAX_PENDING_COMMANDS)
            && fits(self.size_bytes, command.ticket.size_bytes, backlog.size_bytes, MAX_BYTES)
    }

    fn enqueue(&mut self, now: Instant, command: QueuedCommand) {
        let is_copy = self.retries.has_original_of(&command) && self.join_original(&command);
        if !is_copy {
            self.queue.push(now, command);
        }
    }

    /// Returns whether `command` is a copy, which now waits for the answer to its original. Otherwise it must enter the window.
    pub(super) fn join_original(&mut self, command: &QueuedCommand) -> bool {
        let has_joined = self.retries.join(command);
        if has_joined {
            self.commands -= 1;
            self.size_bytes -= command.ticket.size_bytes;
        }
        has_joined
    }

    // --- waiting -------------------------------------------------------------------------------------------------

    /// Whether [`Admission::next`] has something to do.
    pub(super) fn can_advance(&self, now: Instant, window: &Window) -> bool {
        !self.arrived.is_empty() || self.queue.can_pop(|next| window.has_room(now, next))
    }

    pub(super) fn has_waiting(&self) -> bool {
        !self.arrived.is_empty() || !self.queue.is_empty()
    }

    /// How many commands have not been offered to the window yet.
    pub(super) fn arrivals(&self) -> usize {
        self.arrived.len()
    }

    /// Takes the next command, if it `may_go`.
    pub(super) fn next(&mut self, now: Instant, may_go: impl Fn(&QueuedCommand) -> bool) -> Option<QueuedCommand> {
        if let Some(command) = self.arrived.pop_front_if(|command| may_go(command)) {
            return Some(command);
        }

        while let Some(command) = self.arrived.pop_front() {
            self.enqueue(now, command);
        }

        if self.queue.is_empty() { None } else { self.queue.pop_if(now, may_go) }
    }

    /// Refuses the commands that would not get through `window` in time.
    pub(super) fn shed_overdue(&mut self, shared: &mut Shared, window: &Window) {
        let now = shared.now;
        let flight_time = window.flight_time();
        self.refusals.end_if_over(shared);

        for command in self.queue.take_if(now, |command| shedding::is_too_late(now, command, flight_time)) {
            self.shed(shared, &command);
        }
    }

    /// Refuses the command with this number, or all, of a sender that has stopped waiting. One that is in a log goes on.
    pub(in crate::replica) fn withdraw(&mut self, shared: &mut Shared, sender: Sender, number: Option<u64>) {
        for command in self.queue.withdraw(shared.now, sender, number) {
            self.shed(shared, &command);
        }
    }

    /// Drops the waiting commands whose deadline has passed.
    pub(super) fn drop_answered(&mut self, shared: &mut Shared, is_pending: impl Fn(RequestId) -> bool) {
        self.retries.drop_answered(&is_pending);

        let is_answered = |command: &QueuedCommand| !is_pending(command.ticket.request);
        let (answered, pending): (VecDeque<_>, _) = self.arrived.drain(..).partition(is_answered);
        self.arrived = pending;

        for command in answered.into_iter().chain(self.queue.take_if(shared.now, is_answered)) {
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
        self.refusals.note(shared, command);
        self.refuse(shared, command, Failure::Overloaded);
    }

    /// Refuses the commands that were neither appended nor forwarded.
    pub(in crate::replica) fn refuse_waiting(&mut self, shared: &mut Shared, failure: Failure) {
        while let Some(command) = self.next(shared.now, |_| true) {
            self.refuse(shared, &command, failure);
        }
    }
}
