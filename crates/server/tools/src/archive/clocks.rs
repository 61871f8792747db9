//! Which readings of the archiver's clock to believe.
//!
//! A page pairs that clock with cluster time, which never jumps. Their difference, the *offset*, is constant within a term, and
//! grows between terms by the time without a leader. Two readings that break this rule contradict each other. A few readings that
//! contradict many before and after them are outvoted. Any other contradiction leaves an entry with an earliest and a latest time.
//!
//! Indices order the archive, and this clock only labels it. A monotonic clock would not help: it would keep a wrong time from
//! the archiver's boot forever.

use std::collections::BTreeMap;

use kv_store::protocol::EntryMark;

use super::name::LogName;
use super::objects::{DatedPage, Timeline, if_sound};
use super::time::WallTime;
use crate::error::ToolError;

/// Readings agree if they differ by no more than a page may take to arrive.
pub(super) const TOLERANCE_MS: u64 = 2_000;
/// Two right clocks drift apart by less than one part in so many.
const DRIFT_DIVISOR: u64 = 5_000;
/// So many objects are read, and those at which a term begins. A wrong clock between them is outvoted unseen.
const SAMPLED_OBJECTS: usize = 32;
/// It takes so many readings to outvote one.
const MAJORITY: usize = 3;

/// An entry and its time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Moment {
    pub(super) entry: EntryMark,
    /// Both are equal, unless readings contradict each other.
    pub(super) earliest: WallTime,
    pub(super) latest: WallTime,
    /// The time to show: the entry's label, as far as that can be right.
    pub(super) time: WallTime,
}

impl std::fmt::Display for Moment {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "index={} time={}", self.entry.index, self.time)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Reading {
    term: u64,
    cluster_ms: i64,
    offset_ms: i64,
}

impl Reading {
    const fn new(term: u64, cluster_time: u64, wall: WallTime) -> Self {
        let cluster_ms = (cluster_time / 1_000_000) as i64;
        Self { term, cluster_ms, offset_ms: wall.0.saturating_sub(cluster_ms) }
    }

    const fn has_offset_of(self, other: Self) -> bool {
        let drift_ms = self.cluster_ms.abs_diff(other.cluster_ms) / DRIFT_DIVISOR;
        self.offset_ms.abs_diff(other.offset_ms) <= TOLERANCE_MS + drift_ms
    }

    fn contradicts(self, other: Self) -> bool {
        let earlier = self.min(other);
        let later = self.max(other);
        let may_be_leaderless_time = earlier.term < later.term && earlier.offset_ms < later.offset_ms;
        !may_be_leaderless_time && !self.has_offset_of(other)
    }
}

/// The readings of one term that agree, in order. There is at least one.
#[derive(Debug)]
struct Series(Vec<Reading>);

impl Series {
    fn first(&self) -> Reading {
        *self.0.first().expect("a series has a reading")
    }

    fn last(&self) -> Reading {
        *self.0.last().expect("a series has a reading")
    }

    /// Its first reading after `other`, or else its last.
    fn near(&self, other: Reading) -> Reading {
        self.0.get(self.0.partition_point(|own| *own < other)).copied().unwrap_or_else(|| self.last())
    }

    fn contradicts(&self, other: &Self) -> bool {
        let own = self.near(other.first());
        own.contradicts(other.near(own))
    }

    fn is_outvoted(&self, all: &[Self]) -> bool {
        let opponents = Vec::from_iter(all.iter().filter(|other| self.contradicts(other)));
        let mut before = opponents.iter().filter(|other| other.first() < self.first());
        let after = opponents.iter().filter(|other| other.last() > self.last());
        before.any(|before| {
            after
                .clone()
                .any(|after| before.0.len().max(after.0.len()) >= MAJORITY * self.0.len() && !before.contradicts(after))
        })
    }
}

/// The series that are not outvoted, in the order of their terms. Without any, each label is believed.
#[derive(Debug, Default)]
pub(super) struct Clocks(Vec<Series>);

impl Clocks {
    pub(super) fn read(timeline: &Timeline, logs: &[LogName]) -> Result<Self, ToolError> {
        let Some(last) = logs.len().checked_sub(1) else { return Ok(Self::default()) };
        let mut sample = Sample::default();
        let mut terms = BTreeMap::new();
        let mut places = Vec::from_iter((0..=SAMPLED_OBJECTS).map(|number| number * last / SAMPLED_OBJECTS));
        places.dedup();
        while !places.is_empty() {
            let names = Vec::from_iter(places.iter().filter_map(|place| logs.get(*place).copied()));
            for (place, pages) in places.into_iter().zip(timeline.logs(&names)) {
                let pages = if_sound(pages)?.unwrap_or_default();
                pages.iter().for_each(|dated| sample.add(dated));
                terms.insert(place, pages.last().map(|dated| dated.page.last().term));
            }
            // Halving each stretch in which the term changes finds both ends of every term.
            let stretches = terms.iter().zip(terms.iter().skip(1));
            let unknown = stretches.filter(|((from, before), (to, after))| before != after && *from + 1 < **to);
            places = unknown.map(|((from, _), (to, _))| from.midpoint(*to)).collect();
        }
        Ok(Self::of(sample.exact_readings()))
    }

    fn of(mut readings: Vec<Reading>) -> Self {
        readings.sort_unstable();
        let mut all: Vec<Series> = Vec::new();
        for reading in readings {
            let mut of_term = all.iter_mut().rev().take_while(|series| series.last().term == reading.term);
            match of_term.find(|series| series.last().has_offset_of(reading)) {
                Some(series) => series.0.push(reading),
                None => all.push(Series(vec![reading])),
            }
        }
        let outvoted = Vec::from_iter(all.iter().map(|series| series.is_outvoted(&all)));
        Self(
            all.into_iter()
                .zip(outvoted)
                .filter_map(|(series, is_outvoted)| (!is_outvoted).then_some(series))
                .collect(),
        )
    }

    /// Dates an entry of a page.
    pub(super) fn moment_in(&self, dated: &DatedPage, entry: EntryMark) -> Moment {
        self.moment(entry, dated.time_of(entry.stamp))
    }

    /// Dates an entry to which its own object gives the time `label`.
    pub(super) fn moment(&self, entry: EntryMark, label: WallTime) -> Moment {
        let own = Reading::new(entry.term, entry.stamp, label);
        let all = Vec::from_iter(self.0.iter().map(|series| series.near(own)));
        let mut possible = Vec::from_iter(all.iter().copied().filter(|reading| reading.term == own.term));
        if possible.is_empty() {
            // The term was archived after its end. Its offset lies between those of its neighbours.
            possible.push(all.iter().copied().rfind(|reading| reading.term < own.term).unwrap_or(own));
            possible.push(all.iter().copied().find(|reading| reading.term > own.term).unwrap_or(own));
        }
        let opposed = all.iter().filter(|other| possible.iter().any(|reading| reading.contradicts(**other)));
        let times = possible.iter().chain(opposed).map(|reading| {
            // The label is more precise than a reading of another moment.
            if reading.has_offset_of(own) { label } else { WallTime(own.cluster_ms.saturating_add(reading.offset_ms)) }
        });
        let earliest = times.clone().min().unwrap_or(label);
        let latest = times.max().unwrap_or(label);
        Moment { entry, earliest, latest, time: label.clamp(earliest, latest) }
    }
}

/// What some pages say about the clocks.
#[derive(Default)]
struct Sample {
    /// Each with its exact cluster time.
    readings: Vec<(Reading, u64)>,
    /// By term.
    last_stamps: BTreeMap<u64, u64>,
}

impl Sample {
    fn add(&mut self, dated: &DatedPage) {
        for entry in dated.marks().chain([dated.page.previous]) {
            let last_stamp = self.last_stamps.entry(entry.term).or_default();
            *last_stamp = entry.stamp.max(*last_stamp);
        }
        // A follower reports no cluster time, and the page then has its last stamp.
        let last = dated.page.last();
        if dated.cluster_time > last.stamp {
            self.readings.push((Reading::new(last.term, dated.cluster_time, dated.received_at), dated.cluster_time));
        }
    }

    /// Leaves out the readings that the leader of a later term may have given.
    fn exact_readings(mut self) -> Vec<Reading> {
        // The last term has not ended.
        self.last_stamps.pop_last();
        let is_within_term = |term, cluster_time| self.last_stamps.get(&term).is_none_or(|last| cluster_time <= *last);
        let exact = self.readings.iter().filter(|(reading, cluster_time)| is_within_term(reading.term, *cluster_time));
        exact.map(|(reading, _)| *reading).collect()
    }
}
