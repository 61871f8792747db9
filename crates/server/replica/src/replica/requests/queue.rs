//! The commands that wait for room in the window, and the order of their [classes](Class).
//!
//! Urgent commands go first, and have room of their own. Releases, accepted work and ordinary commands get equal shares
//! of the cost. So a few releases pass any number of ordinary commands, and yet a flood of them starves nobody. Within a
//! class, the senders take turns ([`Lanes`]).
//!
//! The releases and ordinary commands of one sender keep their order, except that a release passes commands about other subjects.

use raft_core::Instant;

use super::lanes::{Backlog, Lanes, SubjectsOf};
use super::ticket::{QueuedCommand, Sender};
use crate::machine::label::Class;

/// How far a class that had nothing waiting may go ahead of the others: some hundred small commands.
const HEAD_START_COST: u64 = 64 << 10;

#[derive(Debug)]
pub(super) struct Queue {
    /// It has no share: its `served_cost` is never compared.
    urgent: Part,
    releases: Part,
    accepted: Part,
    ordinary: Part,
    /// The most that a part had been served when it got a turn.
    served_cost: u64,
    subjects_of: SubjectsOf,
}

/// The commands of one class.
#[derive(Debug, Default)]
struct Part {
    lanes: Lanes,
    served_cost: u64,
}

impl Queue {
    pub(super) fn new(subjects_of: SubjectsOf) -> Self {
        Self {
            urgent: Part::default(),
            releases: Part::default(),
            accepted: Part::default(),
            ordinary: Part::default(),
            served_cost: 0,
            subjects_of,
        }
    }

    const fn parts(&self) -> [&Part; 3] {
        [&self.releases, &self.accepted, &self.ordinary]
    }

    const fn part(&self, class: Class) -> &Part {
        match class {
            Class::Urgent => &self.urgent,
            Class::Release => &self.releases,
            Class::Accepted => &self.accepted,
            Class::Ordinary => &self.ordinary,
        }
    }

    const fn part_mut(&mut self, class: Class) -> &mut Part {
        match class {
            Class::Urgent => &mut self.urgent,
            Class::Release => &mut self.releases,
            Class::Accepted => &mut self.accepted,
            Class::Ordinary => &mut self.ordinary,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.urgent.lanes.is_empty() && self.parts().iter().all(|part| part.lanes.is_empty())
    }

    /// What the sender of `command` has waiting in its class.
    pub(super) fn backlog_before(&self, command: &QueuedCommand) -> Backlog {
        self.part(command.ticket.label.class).lanes.backlog_of(command.sender)
    }

    pub(super) fn push(&mut self, now: Instant, mut command: QueuedCommand) {
        // A release that overtook the write which it undoes would leave that behind.
        let is_release = command.ticket.label.class == Class::Release;
        if is_release && self.ordinary.lanes.has_predecessor_of(&command, self.subjects_of) {
            command.ticket.label.class = Class::Ordinary;
        }

        let head_start = self.served_cost.saturating_sub(HEAD_START_COST);
        let part = self.part_mut(command.ticket.label.class);
        if part.lanes.is_empty() {
            part.served_cost = part.served_cost.max(head_start);
        }
        part.lanes.push(now, command);
    }

    /// Whether [`Queue::pop_if`] would return a command.
    pub(super) fn can_pop(&self, may_go: impl Fn(&QueuedCommand) -> bool) -> bool {
        let urgent = self.urgent.lanes.first();
        urgent.into_iter().chain(self.in_turn()).any(|first| may_go(self.in_place_of(first)))
    }

    /// Takes the next command, if it `may_go`.
    pub(super) fn pop_if(&mut self, now: Instant, may_go: impl Fn(&QueuedCommand) -> bool) -> Option<QueuedCommand> {
        let may_go = |queue: &Self, first: &QueuedCommand| may_go(queue.in_place_of(first));
        let first = self.urgent.lanes.first().into_iter().chain(self.in_turn()).find(|first| may_go(self, first))?;
        let (class, in_turn) = (first.ticket.label.class, first.sender);

        let overtaken = self.part_mut(class).lanes.overtaken(now);
        let first_of = |sender| self.part(class).lanes.first_of(sender);
        let first = overtaken.and_then(first_of).filter(|first| may_go(self, first)).or_else(|| first_of(in_turn))?;

        let QueuedCommand { sender, ticket, .. } = *self.in_place_of(first);
        if ticket.label.class != class {
            self.part_mut(class).lanes.end_turn(now, sender, ticket.cost);
        }
        self.charge(class, ticket.cost);
        self.part_mut(ticket.label.class).lanes.serve(now, sender)
    }

    /// The first command of the class whose turn it is.
    fn in_turn(&self) -> Option<&QueuedCommand> {
        let waiting = self.parts().into_iter().filter(|part| !part.lanes.is_empty());
        waiting.min_by_key(|part| part.served_cost)?.lanes.first()
    }

    /// The command that goes in the turn of `command`: an ordinary one gives its turn to an earlier release of its sender.
    fn in_place_of<'a>(&'a self, command: &'a QueuedCommand) -> &'a QueuedCommand {
        let is_ordinary = command.ticket.label.class == Class::Ordinary;
        let release = self.releases.lanes.first_of(command.sender);
        release.filter(|release| is_ordinary && release.arrived <= command.arrived).unwrap_or(command)
    }

    fn charge(&mut self, class: Class, cost: u64) {
        if class == Class::Urgent {
            return;
        }

        self.served_cost = self.served_cost.max(self.part(class).served_cost);
        let part = self.part_mut(class);
        part.served_cost = part.served_cost.saturating_add(cost);
    }

    /// Removes the commands for which `is_over` holds.
    pub(super) fn take_if(&mut self, now: Instant, is_over: impl Fn(&QueuedCommand) -> bool) -> Vec<QueuedCommand> {
        let all = [&mut self.urgent, &mut self.releases, &mut self.accepted, &mut self.ordinary];
        all.into_iter().flat_map(|part| part.lanes.take_if(now, &is_over)).collect()
    }

    /// See [`Lanes::withdraw`]. A client that leaves after a release still means to give back, so that stays.
    pub(super) fn withdraw(&mut self, now: Instant, sender: Sender, number: Option<u64>) -> Vec<QueuedCommand> {
        self.ordinary.lanes.withdraw(now, sender, number)
    }
}
