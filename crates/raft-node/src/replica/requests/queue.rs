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
        let lanes = match command.ticket.label.class {
            Class::Urgent => &self.urgent.lanes,
            Class::Release => &self.releases.lanes,
            Class::Accepted => &self.accepted.lanes,
            Class::Ordinary => &self.ordinary.lanes,
        };
        lanes.backlog_of(command.sender)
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
        let in_turn = self.in_turn().map(|(_, command)| command);
        self.urgent.lanes.first().into_iter().chain(in_turn).any(may_go)
    }

    /// Takes the next command, if it `may_go`.
    pub(super) fn pop_if(&mut self, now: Instant, may_go: impl Fn(&QueuedCommand) -> bool) -> Option<QueuedCommand> {
        if let Some(urgent) = self.urgent.lanes.first().filter(|urgent| may_go(urgent)) {
            return self.urgent.lanes.serve(now, urgent.sender);
        }

        let (turn_of, next) = self.in_turn().filter(|(_, next)| may_go(next))?;
        let QueuedCommand { sender, ticket, .. } = *next;
        let part = self.part_mut(turn_of);
        let served_before = part.served_cost;

        part.served_cost = part.served_cost.saturating_add(ticket.cost);
        if turn_of != ticket.label.class {
            part.lanes.end_turn(now, sender, ticket.cost);
        }

        self.served_cost = self.served_cost.max(served_before);
        self.part_mut(ticket.label.class).lanes.serve(now, sender)
    }

    /// The class whose turn it is, and the command that goes in this turn.
    fn in_turn(&self) -> Option<(Class, &QueuedCommand)> {
        let waiting = self.parts().into_iter().filter(|part| !part.lanes.is_empty());
        let first = waiting.min_by_key(|part| part.served_cost)?.lanes.first()?;
        let class = first.ticket.label.class;

        // An ordinary command gives its turn to an earlier release of its sender.
        let is_earlier = |release: &&QueuedCommand| class == Class::Ordinary && release.arrived <= first.arrived;
        let release = self.releases.lanes.first_of(first.sender).filter(is_earlier);
        Some((class, release.unwrap_or(first)))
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
