//! The waiting commands of one class, and the order in which their senders are served.
//!
//! Each sender has a *lane*, and the lanes get equal shares of the cost (fair queueing, Demers, Keshav and Shenker 1989).
//! So a client that writes little hardly waits for one that writes much.
//!
//! A crowd of small commands would overtake a large one until its time is over. So a quarter of the cost goes to the lanes that
//! were overtaken, oldest first.
//!
//! Equal commands go in the order of their arrival, unless the [`Crowd`] is too large for that. Then each turn is drawn by lot.

use std::collections::{BTreeMap, VecDeque};
use std::sync::OnceLock;

use bytes::Bytes;
use raft_core::Instant;

use super::crowd::{Crowd, lot};
use super::ticket::{QueuedCommand, Sender};

/// For each byte that goes out of turn, so many go in turn.
const IN_TURN_FACTOR: u64 = 3;

/// See [`subjects`](crate::machine::tuning::Tuning::subjects).
pub(in crate::replica) type SubjectsOf = fn(&Bytes) -> Vec<u64>;

/// The share that a lane will have had after its first command, and the number of the turn.
type Turn = (u64, u64);

#[derive(Debug, Default)]
pub(super) struct Lanes {
    /// None is empty, and each has one turn.
    lanes: BTreeMap<Sender, Lane>,
    turns: BTreeMap<Turn, Sender>,
    /// What each lane would have had by now, if all were served at the same time. A new one begins there.
    share: u64,
    last_number: u64,

    /// The lanes that may go out of turn, by the numbers of their turns.
    by_age: BTreeMap<u64, Sender>,
    /// The highest number of a turn that was taken.
    youngest_served: u64,
    /// What must go in turn before another overtaken lane is served.
    owed_cost: u64,

    served_at: Instant,
    crowd: Crowd,
}

#[derive(Debug, Default)]
struct Lane {
    commands: VecDeque<Waiting>,
    size_bytes: usize,
    turn: Turn,
    /// When it got that turn.
    since: Instant,
}

#[derive(Debug)]
struct Waiting {
    command: QueuedCommand,
    /// Few commands are ever asked for them.
    subjects: OnceLock<Vec<u64>>,
}

/// What one sender has waiting.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Backlog {
    pub(super) commands: usize,
    pub(super) size_bytes: usize,
}

impl Lanes {
    pub(super) fn is_empty(&self) -> bool {
        self.lanes.is_empty()
    }

    pub(super) fn backlog_of(&self, sender: Sender) -> Backlog {
        let backlog = |lane: &Lane| Backlog { commands: lane.commands.len(), size_bytes: lane.size_bytes };
        self.lanes.get(&sender).map(backlog).unwrap_or_default()
    }

    /// Whether the sender of `command` has one waiting here that shares a subject with it.
    pub(super) fn has_predecessor_of(&self, command: &QueuedCommand, subjects_of: SubjectsOf) -> bool {
        let Some(lane) = self.lanes.get(&command.sender) else { return false };
        let mut own = subjects_of(&command.command);
        own.sort_unstable();

        lane.commands.iter().any(|earlier| {
            let subjects = earlier.subjects.get_or_init(|| subjects_of(&earlier.command.command));
            subjects.iter().any(|subject| own.binary_search(subject).is_ok())
        })
    }

    // --- entering ------------------------------------------------------------------------------------------------

    pub(super) fn push(&mut self, now: Instant, command: QueuedCommand) {
        let sender = command.sender;
        let cost = command.ticket.cost;

        let lane = self.lanes.entry(sender).or_default();
        lane.size_bytes += command.ticket.size_bytes;
        lane.commands.push_back(Waiting { command, subjects: OnceLock::new() });

        if lane.commands.len() == 1 {
            self.give_turn(now, sender, self.share.saturating_add(cost));
        }
    }

    /// Gives a lane that has no turn the one that is `due`, or a lot.
    fn give_turn(&mut self, now: Instant, sender: Sender, due: u64) {
        let Some(lane) = self.lanes.get_mut(&sender) else { return };
        let Some(first) = lane.commands.front() else { return };
        self.last_number += 1;

        let drawn = || self.share.saturating_add(lot(self.last_number, first.command.ticket.cost));
        let share = if self.crowd.has_lottery(now) { drawn() } else { due };

        lane.turn = (share, self.last_number);
        lane.since = now;
        self.turns.insert(lane.turn, sender);
        self.by_age.insert(self.last_number, sender);
    }

    fn remove_turn(&mut self, turn @ (_, number): Turn) {
        self.turns.remove(&turn);
        self.by_age.remove(&number);
    }

    // --- being served --------------------------------------------------------------------------------------------

    /// The command whose turn is next.
    pub(super) fn first(&self) -> Option<&QueuedCommand> {
        let (_, sender) = self.turns.first_key_value()?;
        self.first_of(*sender)
    }

    pub(super) fn first_of(&self, sender: Sender) -> Option<&QueuedCommand> {
        Some(&self.lanes.get(&sender)?.commands.front()?.command)
    }

    /// The sender that may go out of turn.
    pub(super) fn overtaken(&mut self, now: Instant) -> Option<Sender> {
        let in_turn_cost = self.first()?.ticket.cost;

        loop {
            let (&number, &sender) = self.by_age.first_key_value()?;
            if number >= self.youngest_served {
                return None;
            }

            // A lottery passes over commands of any size. Only one that has lost by its size is owed something.
            let is_large = self.first_of(sender)?.ticket.cost > 2 * in_turn_cost;
            if is_large || !self.crowd.has_lottery(now) {
                return (self.owed_cost == 0).then_some(sender);
            }
            self.by_age.remove(&number);
        }
    }

    /// Takes the first command of a sender, and ends its turn.
    pub(super) fn serve(&mut self, now: Instant, sender: Sender) -> Option<QueuedCommand> {
        let lane = self.lanes.get_mut(&sender)?;
        let served = lane.commands.pop_front()?.command;
        lane.size_bytes -= served.ticket.size_bytes;

        self.end_turn(now, sender, served.ticket.cost);
        Some(served)
    }

    /// The sender has used its turn for a command of this cost.
    pub(super) fn end_turn(&mut self, now: Instant, sender: Sender, cost: u64) {
        let Some(lane) = self.lanes.get(&sender) else { return };
        let turn @ (had, number) = lane.turn;
        let next_cost = lane.commands.front().map(|next| next.command.ticket.cost);

        let is_in_turn = self.turns.first_key_value().is_some_and(|(first, _)| *first == turn);
        self.owed_cost = if is_in_turn { self.owed_cost.saturating_sub(cost) } else { cost * IN_TURN_FACTOR };
        self.youngest_served = self.youngest_served.max(number);
        self.served_at = now;
        self.remove_turn(turn);

        // A share that grows would put each new lot behind the earlier ones.
        if !self.crowd.has_lottery(now) {
            self.share = self.share.saturating_add(cost.div_ceil(self.lanes.len() as u64));
        }

        match next_cost {
            Some(next_cost) => self.give_turn(now, sender, had.max(self.share).saturating_add(next_cost)),
            None => drop(self.lanes.remove(&sender)),
        }
    }

    // --- leaving -------------------------------------------------------------------------------------------------

    /// Removes the commands that have run out of time. A lane that has others keeps its turn.
    pub(super) fn take_if(&mut self, now: Instant, is_over: impl Fn(&QueuedCommand) -> bool) -> Vec<QueuedCommand> {
        let mut taken = Vec::new();
        for lane in self.lanes.values_mut() {
            taken.extend(lane.take_if(&is_over));
        }

        self.settle_losses(now, &taken);
        taken
    }

    /// Removes the command with this number, or all, of a sender that has stopped waiting for them.
    pub(super) fn withdraw(&mut self, now: Instant, sender: Sender, number: Option<u64>) -> Vec<QueuedCommand> {
        let Some(lane) = self.lanes.get_mut(&sender) else { return Vec::new() };
        let withdrawn = match number {
            Some(number) => lane.take(number).into_iter().collect(),
            None => lane.take_if(|_| true),
        };

        self.settle_losses(now, &withdrawn);
        withdrawn
    }

    /// Updates the turns after `lost` were taken out of their lanes.
    fn settle_losses(&mut self, now: Instant, lost: &[QueuedCommand]) {
        let next_sender = self.turns.first_key_value().map(|(_, sender)| *sender);
        let senders_before = self.lanes.len();

        for command in lost {
            let Some(lane) = self.lanes.get(&command.sender) else { continue };

            if lane.commands.is_empty() {
                self.remove_turn(lane.turn);
                self.lanes.remove(&command.sender);
            } else if self.crowd.has_lottery(now) && command.arrived >= lane.since {
                // Like a sender that is refused and returns, it has a new lot after each timeout.
                self.remove_turn(lane.turn);
                self.give_turn(now, command.sender, self.share);
            }
        }

        // If nobody was served since the next sender arrived, it has met a pause and no crowd.
        let next = lost.iter().find(|command| Some(command.sender) == next_sender);
        if let Some(next) = next.filter(|next| next.arrived < self.served_at && !self.lanes.contains_key(&next.sender))
        {
            self.crowd.note_loss(now, next.arrived, senders_before - self.lanes.len());
        }
    }
}

impl Lane {
    fn take(&mut self, number: u64) -> Option<QueuedCommand> {
        let place = self.commands.iter().position(|waiting| waiting.command.number == number)?;
        let taken = self.commands.remove(place)?.command;

        self.size_bytes -= taken.ticket.size_bytes;
        Some(taken)
    }

    fn take_if(&mut self, is_over: impl Fn(&QueuedCommand) -> bool) -> Vec<QueuedCommand> {
        if !self.commands.iter().any(|waiting| is_over(&waiting.command)) {
            return Vec::new();
        }

        let mut kept = Vec::from(std::mem::take(&mut self.commands));
        let over = kept.extract_if(.., |waiting| is_over(&waiting.command));
        let taken: Vec<_> = over.map(|waiting| waiting.command).collect();

        self.commands = kept.into();
        self.size_bytes -= taken.iter().map(|command| command.ticket.size_bytes).sum::<usize>();
        taken
    }
}

#[cfg(test)]
mod tests;
