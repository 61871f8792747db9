//! The index that a time stands for. Everything else works with indices alone.

use std::time::Duration;

use super::catalog::Catalog;
use super::clocks::{Clocks, Moment, TOLERANCE_MS};
use super::name::LogName;
use super::objects::{Timeline, if_sound};
use super::time::WallTime;
use crate::error::ToolError;
use crate::offline::output::note;

/// The labels of neighbouring pages may be out of order by this much.
const DISORDER: Duration = Duration::from_millis(2 * TOLERANCE_MS);

/// Where a time lies in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Place {
    /// Between this entry and the next.
    After(u64),
    /// Among the missing entries before this one.
    SomewhereBefore(u64),
    /// After all entries. Only a later one would prove that none is missing.
    End,
}

impl Place {
    /// The last index that may be earlier than the time.
    pub(super) const fn index(self) -> u64 {
        match self {
            Self::After(index) => index,
            Self::SomewhereBefore(index) => index.saturating_sub(1),
            Self::End => u64::MAX,
        }
    }
}

/// Dates the objects of one catalog.
pub(super) struct Calendar<'a> {
    pub(super) timeline: &'a Timeline,
    pub(super) catalog: &'a Catalog,
    pub(super) clocks: Clocks,
}

impl<'a> Calendar<'a> {
    pub(super) fn read(timeline: &'a Timeline, catalog: &'a Catalog) -> Result<Self, ToolError> {
        Ok(Self { timeline, catalog, clocks: Clocks::read(timeline, &catalog.logs)? })
    }

    /// The first and the last place where `time` may lie. They differ if the archiver's clock has contradicted itself.
    pub(super) fn locate(&self, time: WallTime) -> Result<[Place; 2], ToolError> {
        Ok([self.search(time, |moment| moment.latest)?, self.search(time, |moment| moment.earliest)?])
    }

    /// The index after which all has happened that may be later than `since`. Prints a note if the archive begins later.
    pub(super) fn start_for(&self, since: Option<WallTime>) -> Result<u64, ToolError> {
        let Some(first) = self.catalog.bases.first() else {
            return Err(ToolError::damaged("the archive has no complete base; see the log of `raftd archive run`"));
        };
        let Some(since) = since else { return Ok(first.index) };
        let [start, last_start] = self.locate(since)?;
        if start != last_start {
            note(format_args!(
                "the archiver's clock has jumped, so times may be wrong; beginning early enough for {since}"
            ));
        }
        if start.index() < first.index {
            note(format_args!("the archive has nothing from before {}", self.moment_at(first.index)?.time));
        }
        Ok(start.index().max(first.index))
    }

    /// The moment at `index`, where an object ends.
    pub(super) fn moment_at(&self, index: u64) -> Result<Moment, ToolError> {
        let (entry, label) = self.catalog.entry_at(self.timeline, index)?;
        Ok(self.clocks.moment(entry, label))
    }

    /// The first and the last moment of each period.
    pub(super) fn bounds(&self) -> Result<Vec<[Moment; 2]>, ToolError> {
        let periods = self.catalog.periods_from(0).into_iter();
        periods.map(|period| Ok([self.moment_at(period.base.index)?, self.moment_at(period.last)?])).collect()
    }

    /// Finds the first entry whose `date` is not before `time`.
    fn search(&self, time: WallTime, date: fn(Moment) -> WallTime) -> Result<Place, ToolError> {
        let mut passed = None;
        for name in self.logs_from(time.before(DISORDER), date)? {
            for dated in self.timeline.log(*name)? {
                let date_of = |entry| date(self.clocks.moment_in(&dated, entry));
                let previous = dated.page.previous;
                let follows_gap = passed.is_none_or(|passed| passed < previous.index);
                if follows_gap && date_of(previous) > time {
                    return Ok(Place::SomewhereBefore(previous.index));
                }
                if let Some(later) = dated.marks().find(|entry| date_of(*entry) >= time) {
                    return Ok(Place::After(later.index - 1));
                }
                passed = passed.max(Some(dated.page.last().index));
            }
        }
        // No log follows these bases yet.
        for base in self.catalog.bases.iter().filter(|base| passed.is_none_or(|passed| passed < base.index)) {
            match date(self.moment_at(base.index)?) {
                date if date > time => return Ok(Place::SomewhereBefore(base.index)),
                date if date == time => return Ok(Place::After(base.index)),
                _earlier => {}
            }
        }
        Ok(Place::End)
    }

    /// The objects from the last one on that begins before `time`.
    fn logs_from(&self, time: WallTime, date: fn(Moment) -> WallTime) -> Result<&'a [LogName], ToolError> {
        let logs = &self.catalog.logs;
        let mut range = 0..logs.len();
        while range.len() > 1 {
            let middle = range.start.midpoint(range.end);
            let mut upper_half = logs.iter().enumerate().take(range.end).skip(middle);
            let read = |(place, name): (usize, &LogName)| self.timeline.log(*name).map(|pages| (place, pages));
            let sound = upper_half.find_map(|object| if_sound(read(object)).transpose()).transpose()?;
            let early = sound.filter(|(_, pages)| {
                pages.first().is_some_and(|dated| date(self.clocks.moment_in(dated, dated.page.previous)) < time)
            });
            range = early.map_or(range.start..middle, |(place, _)| place..range.end);
        }
        // A long object of another archiver may begin earlier, and reach further.
        let first_index = logs.get(range.start).map_or(0, |log| log.first);
        let first = logs.iter().position(|log| log.last >= first_index).unwrap_or(0);
        Ok(logs.split_at(first).1)
    }
}
