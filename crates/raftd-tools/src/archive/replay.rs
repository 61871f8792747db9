//! The state at an index, from a base and the entries after it.
//!
//! Every index is a valid stop: a transaction is one entry, and an unfinished batch of Redis changes is invisible. No clock runs, so
//! nothing expires that did not expire in the cluster. Each state hash that the cluster has reported is compared.

use std::collections::VecDeque;

use bytes::Bytes;
use kv_service::{KvMachine, Reply};
use kv_store::FEATURE_LEVEL;
use kv_store::protocol::{EntryContent, EntryMark};
use raft_core::{ClusterTime, LogIndex};
use raft_node::StateMachine;

use super::catalog::{Catalog, Moment};
use super::name::{BaseName, Name};
use super::objects::{DatedPage, Timeline};
use super::time::WallTime;
use crate::error::ToolError;
use crate::offline::output::{Progress, progress};

/// So many commands are announced to the machine at once, as a node does it.
const PREFETCHED_ENTRIES: usize = 32;

/// Where a replay stops, unless the log ends first.
#[derive(Clone, Copy, Debug)]
pub(super) enum Stop {
    After(u64),
    Before(WallTime),
}

impl Stop {
    pub(super) fn excludes(self, moment: Moment) -> bool {
        match self {
            Self::After(index) => moment.entry.index > index,
            Self::Before(time) => moment.time >= time,
        }
    }
}

/// A command that was just applied.
pub(super) struct Applied<'a> {
    pub(super) moment: Moment,
    pub(super) command: &'a Bytes,
    pub(super) reply: Reply,
    pub(super) machine: &'a KvMachine,
}

/// Sees each command, and returns whether the replay continues.
type Observer<'a> = &'a mut dyn FnMut(Applied<'_>, &mut Progress) -> bool;

pub(super) struct Replay<'a> {
    timeline: &'a Timeline,
    pub(super) machine: KvMachine,
    /// That of the last applied entry.
    pub(super) moment: Moment,
    /// Whether it has met an entry that it must not apply.
    pub(super) has_stopped: bool,
    pub(super) compared_hashes: u64,
    /// The applied entries that later objects may repeat.
    recent: VecDeque<EntryMark>,
    progress: Progress,
}

impl<'a> Replay<'a> {
    pub(super) fn of_base(timeline: &'a Timeline, name: BaseName) -> Result<Self, ToolError> {
        let base = timeline.base(name)?;
        check_level(base.label.feature_level)?;
        let mut progress = progress();
        let mut failure = None;
        let mut pieces = timeline.pieces(name, base.pieces).zip(0..).map_while(|(piece, number)| {
            progress.report(format_args!("reading the base at index {}: {}%", name.index, number * 100 / base.pieces));
            piece.map(Bytes::from).map_err(|error| failure = Some(error)).ok()
        });
        let restored = KvMachine::restore(&mut pieces);
        drop(pieces);
        failure.map_or(Ok(()), Err)?;

        let mut machine = restored.map_err(|error| timeline.damaged(Name::Base(name), error))?;
        machine.raise_feature_level(base.label.feature_level);
        let moment = Moment { entry: base.label.last, time: base.taken_at };
        Ok(Self {
            timeline,
            machine,
            moment,
            has_stopped: false,
            compared_hashes: 0,
            recent: [moment.entry].into(),
            progress,
        })
    }

    /// Applies the entries up to `stop`, a gap or the end.
    pub(super) fn advance(&mut self, catalog: &Catalog, stop: Stop, observer: Observer<'_>) -> Result<(), ToolError> {
        let limit = if let Stop::After(index) = stop { index } else { u64::MAX };
        let names: Vec<_> = catalog.logs_after(self.moment.entry.index).take_while(|log| log.first <= limit).collect();
        let last = names.last().map_or(0, |log| log.last.min(limit));
        for (&name, pages) in names.iter().zip(self.timeline.logs(&names)) {
            // Even after the stop, an object that repeats applied entries must agree with them.
            if self.has_stopped && name.first > self.moment.entry.index {
                break;
            }
            while self.recent.pop_front_if(|entry| entry.index + 1 < name.first).is_some() {}
            for dated in pages? {
                self.apply_page(Name::Log(name), &dated, stop, observer)?;
                self.progress.report(format_args!(
                    "replaying: index {} of {last}, {}",
                    self.moment.entry.index, self.moment.time
                ));
            }
        }
        self.progress.clear();
        Ok(())
    }

    fn apply_page(
        &mut self,
        name: Name,
        dated: &DatedPage,
        stop: Stop,
        observer: Observer<'_>,
    ) -> Result<(), ToolError> {
        let page = &dated.page;
        self.check_repeated(name, page.previous)?;
        let mut index = page.previous.index;
        for entries in page.entries.chunks(PREFETCHED_ENTRIES) {
            self.machine.prefetch(entries.iter().filter_map(|entry| match &entry.content {
                EntryContent::Command(command) => Some(command),
                EntryContent::Noop | EntryContent::FeatureLevel(_) => None,
            }));
            for copied in entries {
                index += 1;
                let entry = EntryMark { index, term: copied.term, stamp: copied.stamp };
                let moment = Moment { entry, time: dated.time_of(entry.stamp) };
                if index <= self.moment.entry.index {
                    self.check_repeated(name, entry)?;
                } else if self.has_stopped || stop.excludes(moment) {
                    self.has_stopped = true;
                    return Ok(());
                } else {
                    self.apply(moment, &copied.content, observer)?;
                }
            }
        }
        // A node does that in its idle moments.
        while self.machine.has_garbage() {
            self.machine.sweep(1 << 16);
        }

        if page.state_hash.is_some() && index == self.moment.entry.index {
            if page.state_hash != self.machine.state_hash() {
                return Err(self
                    .timeline
                    .damaged(name, format!("the replay differs from the cluster's state at index {index}")));
            }
            self.compared_hashes += 1;
        }
        Ok(())
    }

    fn apply(&mut self, moment: Moment, content: &EntryContent, observer: Observer<'_>) -> Result<(), ToolError> {
        match content {
            EntryContent::Noop => {}
            EntryContent::FeatureLevel(level) => {
                check_level(*level)?;
                self.machine.raise_feature_level(*level);
            }
            EntryContent::Command(command) => {
                let reply = self.machine.apply(LogIndex(moment.entry.index), ClusterTime(moment.entry.stamp), command);
                self.has_stopped =
                    !observer(Applied { moment, command, reply, machine: &self.machine }, &mut self.progress);
            }
        }
        self.moment = moment;
        self.recent.push_back(moment.entry);
        Ok(())
    }

    fn check_repeated(&self, name: Name, entry: EntryMark) -> Result<(), ToolError> {
        let place = self.recent.binary_search_by_key(&entry.index, |applied| applied.index);
        if place.is_ok_and(|place| self.recent.get(place) != Some(&entry)) {
            let why = format!(
                "other objects have another entry {}, so a clone of the cluster has written to this archive",
                entry.index
            );
            return Err(self.timeline.damaged(name, why));
        }
        Ok(())
    }
}

/// The store would refuse the commands of a level that it does not know, and so arrive at another state.
fn check_level(level: u32) -> Result<(), ToolError> {
    if level > FEATURE_LEVEL {
        let message =
            format!("the archive has feature level {level}, and this program supports {FEATURE_LEVEL}; upgrade it");
        return Err(ToolError::directory_refused(message));
    }
    Ok(())
}
