//! No false alarm: a guard fires only in a run that contains its fault.
//!
//! [`raft_replica::guards`] has the table. This notes what has happened to each machine, and looks the guard up.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::ops::Range;

use raft_replica::guards::{Circumstance, Guard};
use redis_engine::Cause;

use super::Violation;
use crate::time::Time;

const PROPERTY: &str = "No false alarm";

/// What the run contains so far, by machine.
#[derive(Debug)]
pub(crate) struct FalseAlarms(Vec<BTreeSet<Circumstance>>);

impl FalseAlarms {
    pub(crate) fn new(machines: usize) -> Self {
        Self(vec![BTreeSet::new(); machines])
    }

    /// Adds a machine that has the past of `node`.
    pub(crate) fn add_copy_of(&mut self, node: usize) {
        self.0.extend_from_within(node..=node);
    }

    pub(crate) fn note(&mut self, node: usize, circumstance: Circumstance) {
        self.0.get_mut(node).expect("a machine of this run").insert(circumstance);
    }

    pub(crate) fn note_everywhere(&mut self, circumstance: Circumstance) {
        self.0.iter_mut().for_each(|machine| _ = machine.insert(circumstance));
    }

    /// Notes that nothing is left of a circumstance, so that it excuses no later guard.
    pub(crate) fn end(&mut self, node: usize, circumstance: Circumstance) {
        self.0.get_mut(node).expect("a machine of this run").remove(&circumstance);
    }

    pub(crate) fn has_noted(&self, node: usize, circumstance: Circumstance) -> bool {
        self.0.get(node).is_some_and(|machine| machine.contains(&circumstance))
    }
}

/// When injected faults hold the cluster up: disjoint periods, in their order.
#[derive(Debug, Default)]
pub(crate) struct Slowdowns(Vec<Range<Time>>);

impl Slowdowns {
    /// Notes a period that begins now.
    pub(crate) fn note(&mut self, period: Range<Time>) {
        match self.0.last_mut() {
            Some(last) if period.start <= last.end => last.end = last.end.max(period.end),
            Some(_) | None => self.0.push(period),
        }
    }

    /// The start of the period that includes `time`, or else that time.
    pub(crate) fn start_around(&self, time: Time) -> Time {
        self.0.iter().find(|period| period.contains(&time)).map_or(time, |period| period.start)
    }

    /// How much of `wait` they cover.
    pub(crate) fn within(&self, wait: &Range<Time>) -> Time {
        let overlap = |period: &Range<Time>| period.end.min(wait.end).saturating_sub(period.start.max(wait.start));
        self.0.iter().map(overlap).sum()
    }
}

/// Judges a guard that has fired at `node`, and has shown that by `sign`.
pub(crate) fn judge(
    node: usize,
    guard: Guard,
    sign: &dyn Display,
    contains: impl Fn(Circumstance) -> bool,
) -> Result<(), Violation> {
    guard
        .judge(contains)
        .map_err(|false_alarm| Violation::new(PROPERTY, format!("{false_alarm}; n{}: {sign}", node + 1)))
}

/// The guard that has closed a Redis client's connection.
pub(crate) const fn guard_of_closure(cause: Cause) -> Guard {
    match cause {
        Cause::Stalled
        | Cause::ProtocolError
        | Cause::Http
        | Cause::Killed
        | Cause::Revoked
        | Cause::SlowSubscriber
        | Cause::RequestMemory => Guard::Expulsion,
        Cause::MissedMessage
        | Cause::RelayLost
        | Cause::LostReply
        | Cause::UnknownOutcome
        | Cause::Abandoned
        | Cause::Stopping
        | Cause::LeaderChanged
        | Cause::EpochEnded
        | Cause::NoLeader => Guard::Interruption,
        Cause::Refused => Guard::Shedding,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_injected_part_of_a_wait_counts() {
        let mut slowdowns = Slowdowns::default();
        for period in [10..20, 15..30, 16..17, 50..60] {
            slowdowns.note(period);
        }

        assert_eq!(slowdowns.within(&(0..100)), 30);
        assert_eq!(slowdowns.within(&(25..55)), 10);
        assert_eq!(slowdowns.within(&(30..50)), 0);
        assert_eq!([55, 40].map(|time| slowdowns.start_around(time)), [50, 40]);
    }

    #[test]
    fn an_overeager_guard_is_planted_for_each_kind() {
        let catalogue = include_str!("../../mutants.toml");

        for guard in Guard::ALL {
            assert!(catalogue.contains(&format!("fault = \"guard {guard:?}\"")), "mutants.toml lacks {guard:?}");
        }
    }
}
