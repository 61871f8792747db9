//! What a writer leaves in the log for its successor, so that connections outlive it (ADR 0076).
//!
//! A *note* is a [label](crate::names), and the last change of its batch. Each replica remembers the latest ones. They are no part
//! of the state: a replica that has forgotten or skipped some knows that, and its writer then closes the connections in doubt.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crate::encoding::{put_bytes, put_number, take_bytes, take_number};
use crate::entry::Progress;
use crate::layout::LABELS;

const NOTE: [u8; 2] = [LABELS, 0xf0];
/// A batch that ends with this label is described by the note of a later one.
pub(crate) const PROMISE: [u8; 2] = [LABELS, 0xf1];

/// Enough for the writes that some ten thousand clients have in flight.
const MAX_BYTES: usize = 2 << 20;
/// What the records of one batch take beside their bytes.
const OVERHEAD_BYTES: usize = 64;
/// Each start of a node is another gateway, so those that have fallen silent must be forgotten.
const MAX_GATEWAYS: usize = 32;
const MAX_SILENT_EPOCHS: u64 = 8;

/// Whether clients publish. Messages are not in the log, so only their absence proves that a subscriber has missed none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Messages {
    /// There were none since the previous note, and none is sent before the next.
    #[default]
    Absent = 0,
    /// There were some, and none is sent before the next note.
    Ended = 1,
    /// They may be sent at any time.
    Flowing = 2,
}

/// The note of one batch.
#[derive(Debug, Default)]
pub struct Note {
    /// The messages for subscribers.
    pub messages: Messages,
    /// How many subscribers the next writer should wait for.
    pub awaited_subscribers: u64,
    /// For each gateway, what the batch has done for its connections. Only writers read these bytes.
    pub records: BTreeMap<u64, Vec<u8>>,
}

impl Note {
    pub(crate) fn key(&self) -> Vec<u8> {
        let mut key = NOTE.to_vec();
        key.push(self.messages as u8);
        put_number(self.awaited_subscribers, &mut key);

        for (gateway, records) in &self.records {
            put_number(*gateway, &mut key);
            put_bytes(records, &mut key);
        }
        key
    }
}

/// What is remembered of the notes.
#[derive(Clone, Debug, Default)]
pub struct Notes {
    tails: BTreeMap<u64, Tail>,
    /// The notes of all later batches were read; `None` before the first entry.
    read_after: Option<Progress>,
    is_promise_open: bool,
    quiet_since: Option<Progress>,
    /// With the epoch that should wait for them.
    awaited_subscribers: (u64, u64),
}

/// The latest records of one gateway. A gateway that is cut off gets no new ones, so its last ones stay.
#[derive(Clone, Debug, Default)]
struct Tail {
    batches: VecDeque<(Progress, Arc<[u8]>)>,
    size_bytes: usize,
    evicted: Progress,
    latest: Progress,
}

impl Notes {
    /// The records of a gateway, batch by batch.
    pub fn records_of(&self, gateway: u64) -> Vec<Arc<[u8]>> {
        let batches = self.tails.get(&gateway).into_iter().flat_map(|tail| &tail.batches);
        batches.map(|(_, records)| Arc::clone(records)).collect()
    }

    /// Those include the records of all batches after this one.
    pub fn complete_after(&self, gateway: u64) -> Option<Progress> {
        let evicted = self.tails.get(&gateway).map(|tail| tail.evicted).unwrap_or_default();
        Some(self.read_after?.max(evicted))
    }

    /// No message was published after this batch.
    pub const fn quiet_since(&self) -> Option<Progress> {
        self.quiet_since
    }

    /// How many subscribers the previous writer has handed over to that of `epoch`.
    pub const fn awaited_subscribers(&self, epoch: u64) -> u64 {
        let (heir, count) = self.awaited_subscribers;
        if heir == epoch { count } else { 0 }
    }

    /// Must precede each entry, since the state may have come from a snapshot.
    pub(crate) fn follow_from(&mut self, progress: Progress) {
        self.read_after.get_or_insert(progress);
    }

    pub(crate) fn begin_epoch(&mut self, start: Progress) {
        if std::mem::take(&mut self.is_promise_open) {
            self.read_after = Some(start);
            self.quiet_since = None;
        }
        self.quiet_since.get_or_insert(start);

        self.forget_gateways(start.epoch);
    }

    /// Reads the key of the last change of a batch.
    pub(crate) fn end_batch(&mut self, progress: Progress, key: &[u8]) {
        self.is_promise_open |= key == PROMISE;
        let Some((&messages, mut rest)) = key.strip_prefix(&NOTE).and_then(<[u8]>::split_first) else { return };
        self.is_promise_open = false;

        if messages != Messages::Absent as u8 {
            self.quiet_since = None;
        }
        if messages != Messages::Flowing as u8 {
            self.quiet_since.get_or_insert(progress);
        }
        self.awaited_subscribers = (progress.epoch + 1, take_number(&mut rest).unwrap_or_default());

        while let Some((gateway, records)) = take_number(&mut rest).zip(take_bytes(&mut rest)) {
            let tail = self.tails.entry(gateway).or_default();
            tail.batches.push_back((progress, records.into()));
            tail.size_bytes += records.len() + OVERHEAD_BYTES;
            tail.latest = progress;
        }

        self.evict_records();
        self.forget_gateways(progress.epoch);
    }

    fn evict_records(&mut self) {
        while self.tails.values().map(|tail| tail.size_bytes).sum::<usize>() > MAX_BYTES
            && let Some(largest) = self.tails.values_mut().max_by_key(|tail| tail.size_bytes)
            && let Some((progress, records)) = largest.batches.pop_front()
        {
            largest.size_bytes -= records.len() + OVERHEAD_BYTES;
            largest.evicted = progress;
        }
    }

    fn forget_gateways(&mut self, epoch: u64) {
        while let Some((latest, gateway)) = self.tails.iter().map(|(gateway, tail)| (tail.latest, *gateway)).min()
            && (self.tails.len() > MAX_GATEWAYS || latest.epoch + MAX_SILENT_EPOCHS < epoch)
        {
            self.tails.remove(&gateway);
            self.read_after = self.read_after.max(Some(latest));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn part(parts: u64) -> Progress {
        Progress { epoch: 1, parts }
    }

    fn after(batches: impl IntoIterator<Item = (u64, usize)>) -> Notes {
        let mut notes = Notes::default();
        notes.follow_from(part(0));

        for ((gateway, size_bytes), number) in batches.into_iter().zip(1..) {
            let note = Note { records: [(gateway, vec![0; size_bytes])].into(), ..Note::default() };
            notes.end_batch(part(number), &note.key());
        }
        notes
    }

    #[test]
    fn a_busy_gateway_loses_only_its_own_records_and_knows_which() {
        let notes = after([(1, 10), (2, MAX_BYTES / 2), (2, MAX_BYTES / 2), (2, MAX_BYTES / 2)]);

        assert_eq!([1, 2].map(|gateway| notes.records_of(gateway).len()), [1, 1]);
        assert_eq!([1, 2].map(|gateway| notes.complete_after(gateway)), [Some(part(0)), Some(part(3))]);
    }

    #[test]
    fn a_forgotten_gateway_does_not_look_like_one_without_records() {
        let notes = after((0..=MAX_GATEWAYS as u64).map(|gateway| (gateway, 1)));

        assert_eq!((notes.records_of(0).len(), notes.complete_after(0)), (0, Some(part(1))));
    }
}
