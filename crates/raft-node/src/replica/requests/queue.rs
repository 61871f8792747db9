//! The commands that wait for room in the window, and the order of their [classes](Class).
//!
//! Urgent commands go first, and have room of their own. Releases, accepted work and ordinary commands get equal shares
//! of the cost. So a few releases pass any number of ordinary commands, and yet a flood of them starves nobody. Within a
//! class, the senders take turns ([`Lanes`]).

use raft_core::Instant;

use super::lanes::{Backlog, Lanes, SubjectsOf};
use super::ticket::{QueuedCommand, Sender};
use crate::machine::label::Class;

/// How far a class that had nothing waiting may go ahead of the others: some hundred small commands.
const HEAD_START_COST: u64 = 64 << 10;

#[derive(Debug)]
pub(super) struct Queue {
    urgent: Lanes,
    releases: Part,
    accepted: Part,
    ordinary: Part,
    /// The most that a part had been served when it got a turn.
    served_cost: u64,
    subjects_of: SubjectsOf,
}

/// A class that shares the window with the others.
#[derive(Debug, Default)]
struct Part {
    lanes: Lanes,
    served_cost: u64,
}

impl Queue {
    pub(super) fn new(subjects_of: SubjectsOf) -> Self {
        Self {
            urgent: Lanes::default(),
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

    pub(super) fn is_empty(&self) -> bool {
        self.urgent.is_empty() && self.parts().iter().all(|part| part.lanes.is_empty())
    }

    /// What the sender of `command` has waiting in its class.
    pub(super) fn backlog_before(&self, command: &QueuedCommand) -> Backlog {
        let lanes = match command.ticket.label.class {
            Class::Urgent => &self.urgent,
            Class::Release => &self.releases.lanes,
            Class::Accepted => &self.accepted.lanes,
            Class::Ordinary => &self.ordinary.lanes,
        };
        lanes.backlog_of(command.sender)
    }

    pub(super) fn push(&mut self, now: Instant, mut command: QueuedCommand) {
        command.ticket.label.class = self.class_in_order(&command);

        let part = match command.ticket.label.class {
            Class::Urgent => return self.urgent.push(now, command),
            Class::Release => &mut self.releases,
            Class::Accepted => &mut self.accepted,
            Class::Ordinary => &mut self.ordinary,
        };

        if part.lanes.is_empty() {
            part.served_cost = part.served_cost.max(self.served_cost.saturating_sub(HEAD_START_COST));
        }
        part.lanes.push(now, command);
    }

    /// The class in which a command stays behind its sender's earlier ones about the same subject. A release that overtook
    /// the write which it undoes would leave that behind.
    fn class_in_order(&self, command: &QueuedCommand) -> Class {
        let follows = |part: &Part| part.lanes.has_predecessor_of(command, self.subjects_of);

        match command.ticket.label.class {
            Class::Release if follows(&self.ordinary) => Class::Ordinary,
            Class::Ordinary if follows(&self.releases) => Class::Release,
            class @ (Class::Urgent | Class::Release | Class::Accepted | Class::Ordinary) => class,
        }
    }

    /// Whether [`Queue::pop_if`] would return a command.
    pub(super) fn can_pop(&self, may_go: impl Fn(&QueuedCommand) -> bool) -> bool {
        let waiting = self.parts().into_iter().filter(|part| !part.lanes.is_empty());
        let in_turn = waiting.min_by_key(|part| part.served_cost).and_then(|part| part.lanes.first());

        self.urgent.first().into_iter().chain(in_turn).any(may_go)
    }

    /// Takes the next command, if it `may_go`.
    pub(super) fn pop_if(&mut self, now: Instant, may_go: impl Fn(&QueuedCommand) -> bool) -> Option<QueuedCommand> {
        if let Some(urgent) = self.urgent.pop_if(now, &may_go) {
            return Some(urgent);
        }

        let parts = [&mut self.releases, &mut self.accepted, &mut self.ordinary];
        let waiting = parts.into_iter().filter(|part| !part.lanes.is_empty());
        let part = waiting.min_by_key(|part| part.served_cost)?;
        let command = part.lanes.pop_if(now, may_go)?;

        self.served_cost = self.served_cost.max(part.served_cost);
        part.served_cost = part.served_cost.saturating_add(command.ticket.cost);
        Some(command)
    }

    /// Removes the commands for which `is_over` holds.
    pub(super) fn take_if(&mut self, now: Instant, is_over: impl Fn(&QueuedCommand) -> bool) -> Vec<QueuedCommand> {
        let all = [&mut self.urgent, &mut self.releases.lanes, &mut self.accepted.lanes, &mut self.ordinary.lanes];
        all.into_iter().flat_map(|lanes| lanes.take_if(now, &is_over)).collect()
    }

    /// See [`Lanes::withdraw`]. A client that leaves after a release still means to give back, so that stays.
    pub(super) fn withdraw(&mut self, now: Instant, sender: Sender, number: Option<u64>) -> Vec<QueuedCommand> {
        self.ordinary.lanes.withdraw(now, sender, number)
    }
}
