//! Linearizability of the strings of Redis clients, by the histories that they saw. A string has no version, so it needs another
//! model than a key of the store.

use super::Verdict;
use super::wgl::{self, Model, Operation};
use crate::coverage::{Count, Coverage};

/// How many strings are in use at a time.
pub(crate) const SLOTS: usize = 3;
/// The most steps of a search for an order.
const MAX_STEPS: u64 = 2_000_000;
/// A slot gets a new string after so many operations, or so many of unknown outcome: the search grows with both.
const MAX_OPERATIONS: usize = 150;
const MAX_UNKNOWN: usize = 6;

/// An operation on a string that holds a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    /// Returns the value.
    Get,
    /// Returns nothing.
    Set(i64),
    /// Sets a value, and returns the one before it.
    Swap(i64),
    /// Adds 1, and returns the sum.
    Increment,
}

struct StringModel;

impl Model for StringModel {
    type State = Option<i64>;
    type Action = Action;
    type Outcome = Option<i64>;

    fn initial(&self) -> Option<i64> {
        None
    }

    fn step(&self, state: &Option<i64>, action: &Action, outcome: Option<&Option<i64>>) -> Option<Option<i64>> {
        let sum = Some(state.unwrap_or(0) + 1);
        let (after, actual) = match *action {
            Action::Get => (*state, *state),
            Action::Set(value) => (Some(value), None),
            Action::Swap(value) => (Some(value), *state),
            Action::Increment => (sum, sum),
        };
        outcome.is_none_or(|outcome| *outcome == actual).then_some(after)
    }

    fn only_observes(&self, action: &Action, _: &Option<i64>) -> bool {
        *action == Action::Get
    }
}

/// An operation in progress.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ticket {
    /// The number of its string.
    pub(crate) string: usize,
    pub(crate) slot: usize,
    operation: usize,
}

/// What clients saw of each string.
#[derive(Debug, Default)]
pub(crate) struct RedisStrings {
    clock: u64,
    histories: Vec<Vec<Operation<Action, Option<i64>>>>,
    /// The present string of each slot.
    slots: [Option<usize>; SLOTS],
}

impl RedisStrings {
    /// An operation begins on the present string of `slot`. Its outcome is unknown until it has returned.
    pub(crate) fn called(&mut self, slot: usize, client: usize, action: Action) -> Ticket {
        let present = self.slots.get_mut(slot).expect("one of the slots");
        let has_room = |history: &Vec<_>| {
            history.len() < MAX_OPERATIONS && history.iter().filter(|write| is_in_doubt(write)).count() < MAX_UNKNOWN
        };
        // A read stays with the old string, whose last writes it may then see.
        let is_kept = |string: &usize| action == Action::Get || self.histories.get(*string).is_some_and(has_room);
        let string = *present.insert(present.filter(is_kept).unwrap_or(self.histories.len()));
        self.histories.resize_with(self.histories.len().max(string + 1), Vec::new);
        let history = self.histories.get_mut(string).expect("it has just been added");
        self.clock += 1;
        history.push(Operation { client: client as u32, called: self.clock, returned: None, action });
        Ticket { string, slot, operation: history.len() - 1 }
    }

    pub(crate) fn returned(&mut self, ticket: Ticket, outcome: Option<i64>) {
        self.clock += 1;
        self.operation(ticket).returned = Some((self.clock, outcome));
    }

    /// A refused write must have no effect, like a read without an answer. Returns whether the operation was a write.
    pub(crate) fn refused(&mut self, ticket: Ticket) -> bool {
        std::mem::replace(&mut self.operation(ticket).action, Action::Get) != Action::Get
    }

    fn operation(&mut self, ticket: Ticket) -> &mut Operation<Action, Option<i64>> {
        let history = self.histories.get_mut(ticket.string);
        history.and_then(|history| history.get_mut(ticket.operation)).expect("it was called")
    }

    /// Whether there is an order for each string that explains its history.
    pub(crate) fn check(&mut self, coverage: &mut Coverage) -> Verdict {
        for (string, history) in self.histories.iter_mut().enumerate() {
            history.retain(|operation| operation.returned.is_some() || is_in_doubt(operation));
            match wgl::check(&StringModel, history, MAX_STEPS) {
                wgl::Verdict::Linearizable => coverage.count(Count::RedisLinearized),
                wgl::Verdict::TooHard { .. } => coverage.count(Count::TooHard),
                wgl::Verdict::NotLinearizable { prefix, stuck } => {
                    return Err(wgl::describe(&format!("the Redis string s{string}"), history, &prefix, &stuck));
                }
            }
        }
        Ok(())
    }
}

fn is_in_doubt(operation: &Operation<Action, Option<i64>>) -> bool {
    operation.returned.is_none() && operation.action != Action::Get
}
