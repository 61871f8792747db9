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
use raft_node::machines::Tuning;

use super::catalog::Catalog;
use super::name::{BaseName, Name};
use super::objects::{DatedPage, Timeline};
use super::time::WallTime;
use crate::error::ToolError;
use crate::offline::output::{Progress, progress};

/// So many commands are announced to the machine at once, as a node does it.
const PREFETCHED_ENTRIES: usize = 32;

/// A command that was just applied.
pub(super) struct Applied<'a> {
    pub(super) entry: EntryMark,
    /// The time that its page gives it.
    pub(super) label: WallTime,
    pub(super) command: &'a Bytes,
    pub(super) reply: Reply,
    pub(super) machine: &'a KvMachine,
}

/// Sees each command, and returns whether the replay continues.
type Observer<'a> = &'a mut dyn FnMut(Applied<'_>, &mut Progress) -> bool;

pub(super) struct Replay<'a> {
    timeline: &'a Timeline,
    pub(super) machine: KvMachine,
    /// The last applied entry, and the time that its object gives it.
    pub(super) last: EntryMark,
    pub(super) label: WallTime,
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
        Ok(Self {
            timeline,
            machine,
            last: base.label.last,
            label: base.taken_at,
            has_stopped: false,
            compared_hashes: 0,
            recent: [base.label.last].into(),
            progress,
        })
    }

    /// Applies the entries up to the index `limit`, a gap or the end.
    pub(super) fn advance(&mut self, catalog: &Catalog, limit: u64, observer: Observer<'_>) -> Result<(), ToolError> {
        let names: Vec<_> = catalog.logs_after(self.last.index).take_while(|log| log.first <= limit).collect();
        let last = names.last().map_or(0, |log| log.last.min(limit));
        for (&name, pages) in names.iter().zip(self.timeline.logs(&names)) {
            // Even after the stop, an object that repeats applied entries must agree with them.
            if self.has_stopped && name.first > self.last.index {
                break;
            }
            while self.recent.pop_front_if(|entry| entry.index + 1 < name.first).is_some() {}
            for dated in pages? {
                self.apply_page(Name::Log(name), &dated, limit, observer)?;
                self.progress.report(format_args!("replaying: index {} of {last}, {}", self.last.index, self.label));
            }
        }
        self.progress.clear();
        Ok(())
    }

    fn apply_page(
        &mut self,
        name: Name,
        dated: &DatedPage,
        limit: u64,
        observer: Observer<'_>,
    ) -> Result<(), ToolError> {
        let page = &dated.page;
        self.check_repeated(name, page.previous)?;
        let mut index = page.previous.index;
        for entries in page.entries.chunks(PREFETCHED_ENTRIES) {
            KvMachine::tuning().prefetch(
                &self.machine,
                entries.iter().filter_map(|entry| match &entry.content {
                    EntryContent::Command(command) => Some(command),
                    EntryContent::Noop | EntryContent::FeatureLevel(_) => None,
                }),
            );
            for copied in entries {
                index += 1;
                let entry = EntryMark { index, term: copied.term, stamp: copied.stamp };
                if index <= self.last.index {
                    self.check_repeated(name, entry)?;
                } else if self.has_stopped || index > limit {
                    self.has_stopped = true;
                    return Ok(());
                } else {
                    self.apply(entry, dated.time_of(entry.stamp), &copied.content, observer)?;
                }
            }
        }
        // A node does that in its idle moments.
        while KvMachine::tuning().has_garbage(&self.machine) {
            KvMachine::tuning().sweep(&mut self.machine, 1 << 16);
        }

        if page.state_hash.is_some() && index == self.last.index {
            if page.state_hash != self.machine.state_hash() {
                return Err(self
                    .timeline
                    .damaged(name, format!("the replay differs from the cluster's state at index {index}")));
            }
            self.compared_hashes += 1;
        }
        Ok(())
    }

    fn apply(
        &mut self,
        entry: EntryMark,
        label: WallTime,
        content: &EntryContent,
        observer: Observer<'_>,
    ) -> Result<(), ToolError> {
        match content {
            EntryContent::Noop => {}
            EntryContent::FeatureLevel(level) => {
                check_level(*level)?;
                self.machine.raise_feature_level(*level);
            }
            EntryContent::Command(command) => {
                let reply = self.machine.apply(LogIndex(entry.index), ClusterTime(entry.stamp), command);
                self.has_stopped =
                    !observer(Applied { entry, label, command, reply, machine: &self.machine }, &mut self.progress);
            }
        }
        self.last = entry;
        self.label = label;
        self.recent.push_back(entry);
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
