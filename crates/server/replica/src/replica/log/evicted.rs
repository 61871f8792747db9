//! The part of the log that is on disk only: when entries leave the memory, and how they are read back.
//!
//! Four kinds of readers need an evicted entry: a follower that is behind, the state machine after a restart, a server that repairs
//! its log, and a client that copies it. Each has one read in progress at most. The driver runs the reads ([`LogRead`]), in any order.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use raft_core::{Entry, Instant, Log, LogIndex, LogPosition, NodeId};
use raft_storage::{Disk, LogReader, OpenError};

use super::log_copy::MAX_COPY_READS;
use crate::disk::data_dir::UNAPPLIED_TAILS;
use crate::machine::StateMachine;
use crate::observe::event::NodeEvent;
use crate::replica::Replica;
use crate::replica::shared::{Formed, Shared};

/// The usual size of a read.
const READ_BYTES: usize = 1 << 20;
/// How long a reader waits after a failed read.
const RETRY_AFTER: Duration = Duration::from_millis(100);

/// A read of evicted entries, for a thread that may block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogRead {
    reader: Reader,
    /// For each term of the wanted entries, the first one and the index of the last.
    terms: Vec<(LogPosition, LogIndex)>,
}

/// The result of a [`LogRead`], for a `Completion::LogRead`.
#[derive(Debug)]
pub struct LogReadDone {
    reader: Reader,
    first: LogIndex,
    entries: Result<Vec<Entry>, OpenError>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Reader {
    Machine,
    Follower(NodeId),
    /// A server that has asked for the entries before this position.
    Repair(NodeId, LogPosition),
    /// A copy of the entries from this index on.
    Copy(LogIndex),
}

impl LogRead {
    fn of(reader: Reader, log: &Log, first: LogIndex, last: LogIndex) -> Self {
        let terms = log.terms().skip_while(|(start, _)| start.index > last).take_while(|(_, end)| end.index >= first);
        let within = |(start, end): (LogPosition, LogPosition)| {
            (LogPosition::new(start.term, start.index.max(first)), end.index.min(last))
        };
        let mut terms: Vec<_> = terms.map(within).collect();
        terms.reverse();
        Self { reader, terms }
    }

    /// Reads the entries.
    pub fn run<D: Disk>(self, log: &mut LogReader<D>) -> LogReadDone {
        let first = self.terms.first().map_or(LogIndex(0), |(first, _)| first.index);
        let entries = match (self.reader, self.terms.first()) {
            (Reader::Machine | Reader::Follower(_), Some(&(first, last))) => log.read(first, last, READ_BYTES),
            // The first attempt may have met a compaction, or stale pages of the cache.
            (Reader::Copy(_), _) => self.read_start(log, first).or_else(|_| self.read_start(log, first)),
            (Reader::Repair(..), _) | (_, None) => {
                // Corruption among the earlier entries must not withhold the ones that are needed first.
                let last = self.terms.last().map_or(first, |(_, last)| *last);
                self.read_end(log, first).or_else(|_| self.read_end(log, last.previous()))
            }
        };
        LogReadDone { reader: self.reader, first, entries }
    }

    /// A copy needs at least two entries, since the first may only show where it continues. Returns none if they are removed.
    fn read_start<D: Disk>(&self, log: &mut LogReader<D>, first: LogIndex) -> Result<Vec<Entry>, OpenError> {
        let mut entries = Vec::new();
        if log.is_removed(first)? {
            return Ok(entries);
        }
        for &(mut next, last) in &self.terms {
            while entries.len() < 2 && next.index <= last {
                let read = log.read(next, last, READ_BYTES)?;
                next.index.0 += read.len() as u64;
                entries.extend(read);
            }
        }
        Ok(entries)
    }

    /// A repair needs the last of the entries from `from` on: at least two, and more within the size of a read.
    fn read_end<D: Disk>(&self, log: &mut LogReader<D>, from: LogIndex) -> Result<Vec<Entry>, OpenError> {
        let (mut end, mut size_bytes) = (VecDeque::new(), 0);
        for &(mut next, last) in &self.terms {
            next.index = next.index.max(from);
            while next.index <= last {
                for entry in log.read(next, last, READ_BYTES)? {
                    (next.index, size_bytes) = (entry.position.index.next(), size_bytes + entry.size_bytes());
                    end.push_back(entry);
                }
                while size_bytes > READ_BYTES && end.len() > 2 {
                    size_bytes -= end.pop_front().map_or(0, |entry| entry.size_bytes());
                }
            }
        }
        Ok(end.into())
    }
}

/// The reads in progress, and the entries that were read for the state machine.
#[derive(Debug, Default)]
pub(in crate::replica) struct Evicted {
    readers: BTreeMap<Reader, ReaderState>,
    /// Reads that the driver has not taken yet.
    requested: Vec<LogRead>,
    /// Committed entries from the next one to apply on.
    unapplied: VecDeque<Entry>,
    unapplied_bytes: usize,
}

#[derive(Clone, Copy, Debug)]
enum ReaderState {
    Reading { has_failed: bool },
    Failed { retry_at: Instant },
}

impl Evicted {
    /// The entries from the next one to apply on, as far as they are at hand. Later ones may not be committed.
    pub(in crate::replica) fn to_apply<'a>(
        &'a self,
        log: &'a Log,
        applied: LogIndex,
    ) -> impl Iterator<Item = &'a Entry> {
        let next = self.next_to_read(applied);
        let in_memory = log.entry(next).map(|_| log.range(next, log.last_index()));
        self.unapplied.iter().chain(in_memory.into_iter().flatten())
    }

    /// The first of these.
    pub(in crate::replica) fn next_to_apply<'a>(&'a self, log: &'a Log, applied: LogIndex) -> Option<&'a Entry> {
        self.unapplied.front().or_else(|| log.entry(applied.next()))
    }

    /// Drops the entries that were read up to `applied`.
    pub(in crate::replica) fn note_applied(&mut self, applied: LogIndex) {
        while let Some(entry) = self.unapplied.pop_front_if(|entry| entry.position.index <= applied) {
            self.unapplied_bytes -= entry.size_bytes();
        }
    }

    fn next_to_read(&self, applied: LogIndex) -> LogIndex {
        self.unapplied.back().map_or(applied, |last| last.position.index).next()
    }

    /// Reads the entries from `first` to `last` for a server that has asked for those before `position`.
    pub(in crate::replica) fn read_for_repair(
        &mut self,
        to: NodeId,
        position: LogPosition,
        log: &Log,
        first: LogIndex,
        last: LogIndex,
    ) {
        if !self.readers.keys().any(|reader| matches!(reader, Reader::Repair(other, _) if *other == to)) {
            self.begin(LogRead::of(Reader::Repair(to, position), log, first, last), false);
        }
    }

    /// Reads the first of these entries for a copy, unless there are too many of those. Its client asks again in any case.
    pub(in crate::replica) fn read_for_copy(&mut self, first: LogIndex, terms: Vec<(LogPosition, LogIndex)>) {
        let reader = Reader::Copy(first);
        let copies = self.readers.keys().filter(|reader| matches!(reader, Reader::Copy(_))).count();
        if copies < MAX_COPY_READS && !self.readers.contains_key(&reader) {
            self.begin(LogRead { reader, terms }, false);
        }
    }

    /// When a failed read is repeated.
    pub(in crate::replica) fn wakeup(&self) -> Option<Instant> {
        let retry_at =
            |state: &ReaderState| if let ReaderState::Failed { retry_at } = state { Some(*retry_at) } else { None };
        self.readers.values().filter_map(retry_at).min()
    }

    fn begin(&mut self, read: LogRead, has_failed: bool) {
        self.readers.insert(read.reader, ReaderState::Reading { has_failed });
        self.requested.push(read);
    }

    /// Begins the reads that are wanted now.
    fn request_wanted(&mut self, shared: &Shared) {
        let Some(raft) = shared.raft() else { return };
        let (log, next) = (raft.log(), self.next_to_read(shared.applied));
        let is_due = |state: &ReaderState| matches!(state, ReaderState::Failed { retry_at } if shared.now >= *retry_at);
        let retrying: Vec<Reader> =
            self.readers.extract_if(.., |_, state| is_due(state)).map(|(reader, _)| reader).collect();
        // The next entries are read while the last ones are applied.
        let needs_more = shared.is_state_usable() && self.unapplied_bytes <= 2 * READ_BYTES;
        let of_machine = (needs_more && next <= raft.commit_index() && log.is_evicted(next)).then_some((
            Reader::Machine,
            next,
            raft.commit_index(),
        ));
        let of_followers = raft.evicted_wanted().map(|(to, first)| (Reader::Follower(to), first, log.last_index()));
        for (reader, first, last) in of_machine.into_iter().chain(of_followers) {
            if !self.readers.contains_key(&reader) {
                self.begin(LogRead::of(reader, log, first, last.min(log.last_evicted())), retrying.contains(&reader));
            }
        }
    }
}

impl<M: StateMachine, W> Replica<M, W> {
    /// Evicts old entries from memory, and returns the reads of the log that are needed now. To be called at the end
    /// of an iteration. It does nothing if the whole log is kept in memory.
    pub(crate) fn take_log_reads(&mut self) -> Vec<LogRead> {
        let Shared { formed: Some(Formed { raft, .. }), applied, config, is_log_on_disk: true, .. } = &mut self.shared
        else {
            return Vec::new();
        };
        // A corrupt log is rewritten from what is in memory.
        if !self.scrubbing.is_log_corrupt() {
            let tail_bytes = config.protocol.log_tail_bytes;
            raft.evict(*applied, tail_bytes);
            let kept_bytes = tail_bytes.saturating_mul(UNAPPLIED_TAILS).saturating_add(raft.uncommitted_bytes());
            raft.evict(raft.commit_index(), kept_bytes);
        }
        self.evicted.request_wanted(&self.shared);
        std::mem::take(&mut self.evicted.requested)
    }

    /// Handles the result of a read of the log.
    pub(in crate::replica) fn handle_log_read_done(&mut self, done: LogReadDone) {
        let now = self.shared.now;
        let LogReadDone { reader, first, entries } = done;
        let has_failed =
            matches!(self.evicted.readers.remove(&reader), Some(ReaderState::Reading { has_failed: true }));
        match (reader, entries) {
            (Reader::Machine, Ok(entries)) => {
                // A snapshot may have replaced the state meanwhile.
                if first == self.evicted.next_to_read(self.shared.applied) {
                    self.evicted.unapplied_bytes += entries.iter().map(Entry::size_bytes).sum::<usize>();
                    self.evicted.unapplied.extend(entries);
                }
            }
            (Reader::Follower(to), Ok(entries)) => {
                self.shared.step_with(|raft, effects| raft.send_evicted(now, to, entries, effects));
            }
            (Reader::Repair(to, position), Ok(entries)) => {
                self.log_repair.send_with_evicted(&mut self.shared, to, position, Some(entries));
            }
            (Reader::Repair(to, position), Err(_)) => {
                self.scrubbing.continue_now(now);
                self.log_repair.send_with_evicted(&mut self.shared, to, position, None);
            }
            (Reader::Copy(_), Ok(entries)) => self.log_copies.handle_read(first, entries),
            (Reader::Copy(_), Err(_)) => {
                self.scrubbing.continue_now(now);
                self.log_copies.handle_read(first, Vec::new());
            }
            (Reader::Machine | Reader::Follower(_), Err(error)) => {
                self.evicted.readers.insert(reader, ReaderState::Failed { retry_at: now.after(RETRY_AFTER) });
                // One failure proves nothing: the read may have met a compaction, or stale pages of the cache.
                if has_failed && self.shared.raft().is_some_and(|raft| raft.log().is_evicted(first)) {
                    self.handle_unreadable(reader, first, error);
                }
            }
        }
        self.settle();
    }

    /// A snapshot takes the place of entries that cannot be read: this server's own, or the leader's if the state machine needs them.
    fn handle_unreadable(&mut self, reader: Reader, index: LogIndex, error: OpenError) {
        let OpenError::Damaged { path, offset, what } = error else {
            return self.shared.events.push(NodeEvent::LogNotRead { index, reason: error.to_string() });
        };
        self.scrubbing.handle_corrupt_log(&mut self.shared, raft_storage::Corruption { path, offset, what });
        let has_peers = self.shared.configuration().is_some_and(|configuration| configuration.voters().count() > 1);
        if reader == Reader::Machine
            && index == self.shared.applied.next()
            && self.shared.is_state_usable()
            && has_peers
        {
            self.quarantine(NodeEvent::EntryUnreadable { index }, index);
        }
    }
}
