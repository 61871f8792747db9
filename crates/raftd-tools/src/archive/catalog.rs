//! Which states an archive can restore, judging by the names of its objects.

use std::fmt;

use kv_store::protocol::EntryMark;

use super::name::{BASE_FOLDER, BaseName, LOG_FOLDER, LogName, Name};
use super::objects::Timeline;
use super::storage::{Listed, UNFINISHED};
use super::time::WallTime;
use crate::error::ToolError;
use crate::offline::output::note;

/// The objects of one cluster. The times are those of the storage's clock.
#[derive(Debug, Default)]
pub(super) struct Catalog {
    /// In the order of their first entries. They may overlap.
    pub(super) logs: Vec<LogName>,
    /// In the order of their indices.
    pub(super) bases: Vec<(BaseName, WallTime)>,
    pub(super) pieces: Vec<(BaseName, u64, WallTime)>,
    /// Writes that are in progress, or were interrupted.
    pub(super) unfinished: Vec<(String, WallTime)>,
    pub(super) size_bytes: u64,
}

/// A base, and how far the log continues it without a gap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Period {
    pub(super) base: BaseName,
    pub(super) last: u64,
}

/// An entry and its time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Moment {
    pub(super) entry: EntryMark,
    pub(super) time: WallTime,
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "index={} time={}", self.entry.index, self.time)
    }
}

impl Catalog {
    pub(super) fn read(timeline: &Timeline) -> Result<Self, ToolError> {
        let first = Self::list(timeline)?;
        if first.gaps().is_empty() {
            return Ok(first);
        }
        // A listing may miss an object that is written meanwhile, and show a later one. The second has all up to the end of the first.
        let end = first.last_index();
        let mut second = Self::list(timeline)?;
        second.logs.retain(|log| log.first <= end);
        second.bases.retain(|(base, _)| base.index <= end);
        Ok(second)
    }

    fn list(timeline: &Timeline) -> Result<Self, ToolError> {
        let mut catalog = Self::default();
        for folder in [BASE_FOLDER, LOG_FOLDER] {
            let listed =
                timeline.archive.storage.list(&timeline.full_name(folder), &mut |object| catalog.add(folder, object));
            listed.map_err(|error| timeline.archive.failure("list", error))?;
        }
        catalog.logs.sort_unstable();
        catalog.bases.sort_by_key(|(base, written_at)| (base.index, *written_at));
        Ok(catalog)
    }

    fn add(&mut self, folder: &str, Listed { name, size_bytes, written_at }: Listed<'_>) {
        let name = format!("{folder}/{name}");
        match Name::parse(&name) {
            Some(Name::Log(log)) => self.logs.push(log),
            Some(Name::Base(base)) => self.bases.push((base, written_at)),
            Some(Name::Piece(base, number)) => self.pieces.push((base, number, written_at)),
            None if name.ends_with(UNFINISHED) => self.unfinished.push((name, written_at)),
            None => return,
        }
        self.size_bytes = self.size_bytes.saturating_add(size_bytes);
    }

    pub(super) fn base_names(&self) -> impl DoubleEndedIterator<Item = BaseName> {
        self.bases.iter().map(|(base, _)| *base)
    }

    /// The highest index in any object, even if a gap precedes it; 0 if there is none.
    pub(super) fn last_index(&self) -> u64 {
        self.logs.iter().map(|log| log.last).chain(self.base_names().map(|base| base.index)).max().unwrap_or(0)
    }

    /// The objects that continue the state at `index` without a gap.
    pub(super) fn logs_after(&self, index: u64) -> impl Iterator<Item = LogName> {
        let mut reached = index;
        self.logs.iter().copied().filter(move |log| log.last > index).take_while(move |log| {
            let continues = log.first <= reached + 1;
            reached = reached.max(log.last);
            continues
        })
    }

    /// The longest periods from the base at `index` on.
    pub(super) fn periods_from(&self, index: u64) -> Vec<Period> {
        let mut periods: Vec<Period> = Vec::new();
        for base in self.base_names().filter(|base| base.index >= index) {
            if periods.last().is_none_or(|period| period.last < base.index) {
                let last = self.logs_after(base.index).map(|log| log.last).fold(base.index, u64::max);
                periods.push(Period { base, last });
            }
        }
        periods
    }

    /// The index after which the log breaks off, for each gap.
    pub(super) fn gaps(&self) -> Vec<u64> {
        let end = self.last_index();
        self.periods_from(0).into_iter().map(|period| period.last).filter(|last| *last < end).collect()
    }

    /// The latest base that has only entries from before `time`.
    pub(super) fn base_before(&self, timeline: &Timeline, time: WallTime) -> Result<Option<BaseName>, ToolError> {
        for name in self.base_names().rev() {
            if timeline.base(name)?.taken_at <= time {
                return Ok(Some(name));
            }
        }
        Ok(None)
    }

    /// The index of the base from which a replay covers all that has happened `since`. Prints a note if the archive begins later.
    pub(super) fn start_for(&self, timeline: &Timeline, since: Option<WallTime>) -> Result<u64, ToolError> {
        let Some(first) = self.base_names().next() else {
            return Err(ToolError::damaged("the archive has no complete base; see the log of `raftd archive run`"));
        };
        let Some(since) = since else { return Ok(first.index) };
        if let Some(base) = self.base_before(timeline, since)? {
            return Ok(base.index);
        }
        let begin = timeline.base(first)?.taken_at;
        note(format_args!("the archive has nothing from before {begin}"));
        Ok(first.index)
    }

    /// The moment at `index`, where an object ends.
    pub(super) fn moment_at(&self, timeline: &Timeline, index: u64) -> Result<Moment, ToolError> {
        if let Some(name) = self.base_names().find(|base| base.index == index) {
            return timeline.base(name).map(|base| Moment { entry: base.label.last, time: base.taken_at });
        }
        let names = Vec::from_iter(self.logs.iter().copied().find(|log| log.last == index));
        let pages = timeline.logs(&names).next().expect("an object ends there")?;
        let dated = pages.last().expect("an object has a page");
        let entry = dated.page.last();
        Ok(Moment { entry, time: dated.time_of(entry.stamp) })
    }

    /// The first and the last moment of each period.
    pub(super) fn bounds(&self, timeline: &Timeline) -> Result<Vec<[Moment; 2]>, ToolError> {
        let bounds =
            |Period { base, last }| Ok([self.moment_at(timeline, base.index)?, self.moment_at(timeline, last)?]);
        self.periods_from(0).into_iter().map(bounds).collect()
    }
}
