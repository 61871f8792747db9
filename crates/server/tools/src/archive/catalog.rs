//! Which states an archive can restore, judging by the names of its objects.

use kv_store::protocol::EntryMark;

use super::name::{BASE_FOLDER, BaseName, LOG_FOLDER, LogName, Name};
use super::objects::Timeline;
use super::storage::{Listed, UNFINISHED};
use super::time::WallTime;
use crate::error::ToolError;
use crate::offline::output::note;

/// The objects of one cluster.
#[derive(Debug, Default)]
pub(super) struct Catalog {
    /// In the order of their first entries. They may overlap.
    pub(super) logs: Vec<LogName>,
    /// In the order of their indices.
    pub(super) bases: Vec<BaseName>,
    pub(super) pieces: Vec<(BaseName, u64)>,
    /// Writes that are in progress, or were interrupted, with their times by the storage's clock.
    pub(super) unfinished: Vec<(String, WallTime)>,
    pub(super) size_bytes: u64,
}

/// A base, and how far the log continues it without a gap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Period {
    pub(super) base: BaseName,
    pub(super) last: u64,
}

impl Catalog {
    /// Runs a reader. If that fails while the oldest objects are pruned, it runs again on those that are left.
    pub(super) fn with_current<T>(
        timeline: &Timeline,
        mut reader: impl FnMut(&Self) -> Result<T, ToolError>,
    ) -> Result<T, ToolError> {
        let mut catalog = Self::read(timeline)?;
        loop {
            let result = reader(&catalog);
            if !matches!(result, Err(ToolError::Damaged(_))) {
                return result;
            }
            let current = Self::read(timeline)?;
            if (current.bases.first(), current.logs.first()) == (catalog.bases.first(), catalog.logs.first()) {
                return result;
            }
            note("the oldest objects were pruned meanwhile; going on with those that are left");
            catalog = current;
        }
    }

    pub(super) fn read(timeline: &Timeline) -> Result<Self, ToolError> {
        let first = Self::list(timeline)?;
        if first.gaps().is_empty() {
            return Ok(first);
        }
        // A listing may miss an object that is written meanwhile, and show a later one. The second has all up to the end of the first.
        let end = first.last_index();
        let mut second = Self::list(timeline)?;
        second.logs.retain(|log| log.first <= end);
        second.bases.retain(|base| base.index <= end);
        Ok(second)
    }

    fn list(timeline: &Timeline) -> Result<Self, ToolError> {
        let mut catalog = Self::default();
        // Pruning deletes bases before their log. In this order, no base is listed whose log was pruned.
        for folder in [LOG_FOLDER, BASE_FOLDER] {
            let listed =
                timeline.archive.storage.list(&timeline.full_name(folder), &mut |object| catalog.add(folder, object));
            listed.map_err(|error| timeline.archive.failure("list", error))?;
        }
        catalog.logs.sort_unstable();
        catalog.bases.sort_unstable();
        Ok(catalog)
    }

    fn add(&mut self, folder: &str, Listed { name, size_bytes, written_at }: Listed<'_>) {
        let name = format!("{folder}/{name}");
        match Name::parse(&name) {
            Some(Name::Log(log)) => self.logs.push(log),
            Some(Name::Base(base)) => self.bases.push(base),
            Some(Name::Piece(base, number)) => self.pieces.push((base, number)),
            None if name.ends_with(UNFINISHED) => self.unfinished.push((name, written_at)),
            None => return,
        }
        self.size_bytes = self.size_bytes.saturating_add(size_bytes);
    }

    /// The highest index in any object, even if a gap precedes it; 0 if there is none.
    pub(super) fn last_index(&self) -> u64 {
        self.logs.iter().map(|log| log.last).chain(self.bases.iter().copied().map(|base| base.index)).max().unwrap_or(0)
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
        for base in self.bases.iter().copied().filter(|base| base.index >= index) {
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

    /// The latest base that is not after `index`.
    pub(super) fn base_for(&self, index: u64) -> Option<BaseName> {
        self.bases.iter().copied().rfind(|base| base.index <= index)
    }

    /// The same, if the log continues it up to `index`.
    pub(super) fn base_reaching(&self, index: u64) -> Option<BaseName> {
        self.base_for(index)
            .filter(|base| base.index == index || self.logs_after(base.index).any(|log| log.last >= index))
    }

    /// The entry at `index`, where an object ends, and the time with which that object labels it.
    pub(super) fn entry_at(&self, timeline: &Timeline, index: u64) -> Result<(EntryMark, WallTime), ToolError> {
        if let Some(name) = self.bases.iter().find(|base| base.index == index) {
            return timeline.base(*name).map(|base| (base.label.last, base.taken_at));
        }
        let pages = timeline.log(*self.logs.iter().find(|log| log.last == index).expect("an object ends there"))?;
        let dated = pages.last().expect("an object has a page");
        let entry = dated.page.last();
        Ok((entry, dated.time_of(entry.stamp)))
    }
}
