//! The waiting commands of one class, and the order in which their senders are served.
//!
//! Each sender has a *lane*, and the lanes get equal shares of the cost (fair queueing, Demers, Keshav and Shenker 1989).
//! So a client that writes little hardly waits for one that writes much.
//!
//! A crowd of senders with one command each needs three more rules:
//!
//! - It would overtake a larger command forever. So a quarter of the cost goes to the lanes that were overtaken, oldest
//!   first.
//! - If its senders give up before their deadlines, the oldest one is always about to leave, and serving it gains
//!   nothing. So while senders leave, the newest of equal commands goes first.
//! - If a turn for each takes longer than their timeout, the last ones are refused, try again, and are the last ones
//!   again. So once the oldest sender has run out of time, chance orders commands of about equal cost for a while.

use std::collections::{BTreeMap, VecDeque};
use std::sync::OnceLock;
use std::time::Duration;

use bytes::Bytes;
use raft_core::Instant;
use xxhash_rust::xxh3::xxh3_64;

use super::ticket::{QueuedCommand, Sender};

/// For each byte that goes out of turn, so many go in turn.
const IN_TURN_FACTOR: u64 = 3;
/// For how long the newest sender goes first after one has left.
const NEWEST_FIRST_FOR: Duration = Duration::from_secs(2);
/// Chance delays a turn by at most this part of its cost. More would refuse senders that are far from their timeout.
const JITTER_PART: u64 = 4;
/// For how many timeouts. Then the order of arrival shows whether the crowd is still too large.
const JITTER_TIMEOUTS: u32 = 5;

/// See [`crate::StateMachine::subjects`].
pub(in crate::replica) type SubjectsOf = fn(&Bytes) -> Vec<u64>;

/// The share that a lane will have had after its first command, and a number that breaks ties.
type Turn = (u64, u64);

#[derive(Debug, Default)]
pub(super) struct Lanes {
    /// None is empty, and each has one turn.
    lanes: BTreeMap<Sender, Lane>,
    turns: BTreeMap<Turn, Sender>,
    /// What each lane would have had by now, if all were served at the same time. A new one begins there.
    share: u64,

    /// The lanes in the order in which they got their turns.
    by_age: BTreeMap<u64, Sender>,
    last_number: u64,
    /// The highest number of a turn that was taken.
    youngest_served: u64,
    /// What must go in turn before another overtaken lane is served.
    owed_cost: u64,

    served_at: Instant,
    newest_first_until: Instant,
    jitter_until: Instant,
}

#[derive(Debug, Default)]
struct Lane {
    commands: VecDeque<Waiting>,
    size_bytes: usize,
    turn: Turn,
    /// Its place in `by_age`.
    number: u64,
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
        if lane.commands.len() > 1 {
            return;
        }

        self.last_number += 1;
        lane.number = self.last_number;

        let due = self.share.saturating_add(cost);
        lane.turn = if now < self.newest_first_until {
            (due, u64::MAX - lane.number)
        } else if now < self.jitter_until {
            (due.saturating_add(jitter(lane.number, cost)), lane.number)
        } else {
            (due, lane.number)
        };

        self.turns.insert(lane.turn, sender);
        self.by_age.insert(lane.number, sender);
    }

    // --- being served --------------------------------------------------------------------------------------------

    pub(super) fn first(&self) -> Option<&QueuedCommand> {
        let (_, sender) = self.turns.first_key_value()?;
        self.first_of(*sender)
    }

    fn first_of(&self, sender: Sender) -> Option<&QueuedCommand> {
        Some(&self.lanes.get(&sender)?.commands.front()?.command)
    }

    /// Takes the next command, if it `may_go`.
    pub(super) fn pop_if(&mut self, now: Instant, may_go: impl Fn(&QueuedCommand) -> bool) -> Option<QueuedCommand> {
        let in_turn = self.first().filter(|first| may_go(first))?.sender;

        if let Some(overtaken) = self.overtaken().filter(|command| may_go(command)) {
            let command = self.serve(now, overtaken.sender)?;
            self.owed_cost = command.ticket.cost * IN_TURN_FACTOR;
            return Some(command);
        }

        let command = self.serve(now, in_turn)?;
        self.owed_cost = self.owed_cost.saturating_sub(command.ticket.cost);
        Some(command)
    }

    /// The command that may go out of turn.
    fn overtaken(&self) -> Option<&QueuedCommand> {
        let (number, sender) = self.by_age.first_key_value()?;

        let is_due = self.owed_cost == 0 && *number < self.youngest_served;
        if is_due { self.first_of(*sender) } else { None }
    }

    fn serve(&mut self, now: Instant, sender: Sender) -> Option<QueuedCommand> {
        let senders = self.lanes.len() as u64;
        let lane = self.lanes.get_mut(&sender)?;
        let served = lane.commands.pop_front()?.command;
        lane.size_bytes -= served.ticket.size_bytes;

        self.turns.remove(&lane.turn);
        self.by_age.remove(&lane.number);
        self.youngest_served = self.youngest_served.max(lane.number);
        self.served_at = now;

        // A share that grows would put each new sender behind the earlier ones.
        if now >= self.newest_first_until {
            self.share = self.share.saturating_add(served.ticket.cost.div_ceil(senders));
        }

        let Some(next) = lane.commands.front() else {
            self.lanes.remove(&sender);
            return Some(served);
        };

        let (had, _) = lane.turn;
        self.last_number += 1;
        lane.number = self.last_number;
        lane.turn = (had.max(self.share).saturating_add(next.command.ticket.cost), self.last_number);

        self.turns.insert(lane.turn, sender);
        self.by_age.insert(lane.number, sender);
        Some(served)
    }

    // --- leaving -------------------------------------------------------------------------------------------------

    /// Removes the commands that have run out of time. A lane that has others keeps its turn.
    pub(super) fn take_if(&mut self, now: Instant, is_over: impl Fn(&QueuedCommand) -> bool) -> Vec<QueuedCommand> {
        if let Some(timeout) = self.outlasted_timeout(&is_over) {
            self.jitter_until = now.after(timeout * JITTER_TIMEOUTS);
        }

        let mut taken = Vec::new();
        for lane in self.lanes.values_mut() {
            taken.extend(lane.take_if(&is_over));
        }

        for (_, lane) in self.lanes.extract_if(.., |_, lane| lane.commands.is_empty()) {
            self.turns.remove(&lane.turn);
            self.by_age.remove(&lane.number);
        }
        taken
    }

    /// The timeout of the oldest lane, if that loses its turn because the crowd is too large. A younger one is just impatient.
    fn outlasted_timeout(&self, is_over: impl Fn(&QueuedCommand) -> bool) -> Option<Duration> {
        let (_, sender) = self.by_age.first_key_value()?;
        let commands = &self.lanes.get(sender)?.commands;
        let first = &commands.front()?.command;

        let loses_turn = commands.iter().all(|waiting| is_over(&waiting.command));
        let has_met_pause = first.arrived >= self.served_at;
        // Otherwise jitter would renew itself, with the refusals that it causes.
        let has_waited_in_order = first.arrived >= self.jitter_until;

        (loses_turn && !has_met_pause && has_waited_in_order).then(|| first.timeout())
    }

    /// Removes the command with this number, or all, of a sender that has stopped waiting for them.
    pub(super) fn withdraw(&mut self, now: Instant, sender: Sender, number: Option<u64>) -> Vec<QueuedCommand> {
        let Some(lane) = self.lanes.get_mut(&sender) else { return Vec::new() };
        let withdrawn = match number {
            Some(number) => lane.take(number).into_iter().collect(),
            None => lane.take_if(|_| true),
        };

        if lane.commands.is_empty() {
            self.turns.remove(&lane.turn);
            self.by_age.remove(&lane.number);
            self.lanes.remove(&sender);

            // If nobody was served meanwhile, it has met a pause and no crowd.
            if withdrawn.iter().any(|command| command.arrived < self.served_at) {
                self.newest_first_until = now.after(NEWEST_FIRST_FOR);
            }
        }
        withdrawn
    }
}

/// A delay for the turn with this number. It looks random, and yet a simulation can be repeated.
fn jitter(number: u64, cost: u64) -> u64 {
    xxh3_64(&number.to_le_bytes()) % (cost / JITTER_PART + 1)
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
