//! The commands that wait for room in the window, and the order in which they get it.
//!
//! Urgent commands go first. Each other sender has a *lane*, and the lanes get equal shares of the cost (fair queueing,
//! Demers, Keshav and Shenker 1989). So a client that writes little hardly waits for one that writes much.
//!
//! A crowd of senders with one command each would overtake a larger command forever. So a quarter of the cost goes to the
//! lanes that were overtaken, oldest first.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use raft_core::Instant;

use super::ticket::QueuedCommand;
use crate::machine::label::Class;
use crate::replica::shared::pending::RequestId;

/// Accepted work cannot be refused. So it goes first once its lane has stood still for this long, however many small
/// senders there are.
const MAX_STANDSTILL: Duration = Duration::from_secs(3);
/// Some twenty small commands.
const NEXT_UP_COST: u64 = 16 << 10;

/// For each byte that goes out of turn, so many go in turn.
const IN_TURN_FACTOR: u64 = 3;

/// A session and an origin.
type Sender = (u64, u64);
/// The share that a lane will have had after its first command, and a number that breaks ties.
type Turn = (u64, u64);

#[derive(Debug, Default)]
pub(super) struct Queue {
    urgent: VecDeque<QueuedCommand>,
    /// None is empty, and each has one turn.
    lanes: BTreeMap<Sender, Lane>,
    turns: BTreeMap<Turn, Sender>,
    /// What each lane would have had by now, if all were served at the same time. A new one begins there.
    share: u64,
    last_turn: u64,

    /// The same turns, by their numbers.
    by_age: BTreeMap<u64, Sender>,
    /// The highest number of a turn that was taken.
    youngest_served: u64,
    /// What must go in turn before another overtaken lane is served.
    owed_cost: u64,
}

#[derive(Debug)]
struct Lane {
    commands: VecDeque<QueuedCommand>,
    turn: Turn,
    moved_at: Instant,
}

impl Queue {
    pub(super) fn is_empty(&self) -> bool {
        self.urgent.is_empty() && self.lanes.is_empty()
    }

    pub(super) fn has_sender_of(&self, command: &QueuedCommand) -> bool {
        self.lanes.contains_key(&sender_of(command))
    }

    pub(super) fn push(&mut self, now: Instant, command: QueuedCommand) {
        if command.ticket.is_urgent() {
            self.urgent.push_back(command);
        } else if let Some(lane) = self.lanes.get_mut(&sender_of(&command)) {
            lane.commands.push_back(command);
        } else {
            self.line_up(now, self.share, VecDeque::from([command]));
        }
    }

    /// Gives the commands of a sender that has had `share` their next turn.
    fn line_up(&mut self, now: Instant, share: u64, commands: VecDeque<QueuedCommand>) {
        let Some(first) = commands.front() else { return };
        let sender = sender_of(first);

        self.last_turn += 1;
        let turn = (share.saturating_add(first.ticket.cost), self.last_turn);
        self.turns.insert(turn, sender);
        self.by_age.insert(self.last_turn, sender);
        self.lanes.insert(sender, Lane { commands, turn, moved_at: now });
    }

    pub(super) fn first(&self) -> Option<&QueuedCommand> {
        self.urgent.front().or_else(|| {
            let (_, sender) = self.turns.first_key_value()?;
            self.lanes.get(sender)?.commands.front()
        })
    }

    /// The few small commands that have the next turns. They wait for the window, and not for the queue.
    pub(super) fn next_up(&self) -> Vec<RequestId> {
        let mut next_up = Vec::new();
        let mut cost = 0;

        for first in self.turns.values().filter_map(|sender| self.lanes.get(sender)?.commands.front()) {
            cost += first.ticket.cost;
            if cost > NEXT_UP_COST {
                break;
            }
            next_up.push(first.ticket.request);
        }

        next_up
    }

    /// Takes the next command, if it `may_go`.
    pub(super) fn pop_if(&mut self, now: Instant, may_go: impl Fn(&QueuedCommand) -> bool) -> Option<QueuedCommand> {
        if !may_go(self.first()?) {
            return None;
        }
        if let Some(urgent) = self.urgent.pop_front() {
            return Some(urgent);
        }

        if let Some(overtaken) = self.overtaken().filter(|command| may_go(command)) {
            let command = self.serve(now, sender_of(overtaken))?;
            self.owed_cost = command.ticket.cost * IN_TURN_FACTOR;
            return Some(command);
        }

        let command = self.serve(now, sender_of(self.first()?))?;
        self.owed_cost = self.owed_cost.saturating_sub(command.ticket.cost);
        Some(command)
    }

    /// The command that may go out of turn.
    fn overtaken(&self) -> Option<&QueuedCommand> {
        let (number, sender) = self.by_age.first_key_value()?;

        let is_due = self.owed_cost == 0 && *number < self.youngest_served;
        self.lanes.get(sender)?.commands.front().filter(|_| is_due)
    }

    fn serve(&mut self, now: Instant, sender: Sender) -> Option<QueuedCommand> {
        let Lane { mut commands, turn: turn @ (share, number), .. } = self.lanes.remove(&sender)?;
        self.turns.remove(&turn);
        self.by_age.remove(&number);
        self.youngest_served = self.youngest_served.max(number);

        let first = commands.pop_front()?;
        let senders = self.lanes.len() as u64 + 1;
        self.share = self.share.saturating_add(first.ticket.cost.div_ceil(senders));
        self.line_up(now, share.max(self.share), commands);

        Some(first)
    }

    /// Gives the next turn to accepted work that has waited too long for one.
    pub(super) fn advance_accepted(&mut self, now: Instant) {
        for (sender, lane) in &mut self.lanes {
            let is_accepted = lane.commands.front().is_some_and(|first| first.ticket.label.class == Class::Accepted);

            if is_accepted && now.since(lane.moved_at) >= MAX_STANDSTILL {
                self.turns.remove(&lane.turn);
                lane.turn.0 = 0;
                self.turns.insert(lane.turn, *sender);
            }
        }
    }

    /// Removes the commands for which `is_over` holds. A lane that has others keeps its turn.
    pub(super) fn take_if(&mut self, is_over: impl Fn(&QueuedCommand) -> bool) -> Vec<QueuedCommand> {
        let mut taken = Vec::new();

        let of_lanes = self.lanes.values_mut().map(|lane| &mut lane.commands);
        for commands in of_lanes.chain([&mut self.urgent]).filter(|commands| commands.iter().any(&is_over)) {
            let mut kept = Vec::from(std::mem::take(commands));
            taken.extend(kept.extract_if(.., |command| is_over(command)));
            *commands = kept.into();
        }

        for (_, lane) in self.lanes.extract_if(.., |_, lane| lane.commands.is_empty()) {
            self.turns.remove(&lane.turn);
            self.by_age.remove(&lane.turn.1);
        }
        taken
    }
}

const fn sender_of(command: &QueuedCommand) -> Sender {
    (command.ticket.label.session, command.origin)
}
