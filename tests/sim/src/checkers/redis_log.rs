//! Epochs fence the executors of Redis commands: only the next part of the present epoch counts, and a batch takes effect as a
//! whole or not at all.
//!
//! A plain map follows these rules, and the state that servers must have is compared with it after each committed entry.

use std::collections::BTreeMap;

use bytes::Bytes;
use redis_state::{Change, Entry, Part, Progress, State};

use super::Verdict;
use super::redis_probes::RedisProbes;
use crate::coverage::{Count, Coverage};

/// The effects of the committed entries for Redis clients.
#[derive(Debug, Default)]
pub(crate) struct RedisLog {
    /// Applies them as a follower does.
    replica: State,
    progress: Progress,
    map: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The changes of a batch whose last part is still to come.
    unfinished: Vec<u8>,
    pub(crate) probes: RedisProbes,
}

impl RedisLog {
    /// The state as servers have it.
    pub(crate) const fn replica(&self) -> &State {
        &self.replica
    }

    /// Applies `entry`, whose bytes are `command`.
    pub(crate) fn apply(&mut self, entry: Entry<'_>, command: &Bytes, coverage: &mut Coverage) -> Verdict {
        match entry {
            Entry::Begin => {
                coverage.count(Count::RedisEpoch);
                coverage.add(Count::RedisBatchDiscarded, (!self.unfinished.is_empty()).into());
                self.progress = Progress { epoch: self.progress.epoch + 1, parts: 0 };
                self.unfinished.clear();
            }
            Entry::Part(part) if part.epoch != self.progress.epoch => coverage.count(Count::RedisPartStale),
            Entry::Part(part) if part.number <= self.progress.parts => coverage.count(Count::RedisPartRepeated),
            Entry::Part(part) if part.number > self.progress.parts + 1 => coverage.count(Count::RedisPartEarly),
            Entry::Part(part) => self.add(&part, coverage)?,
        }
        let (found, expected) = (self.replica.apply(command), self.progress);
        if found != expected {
            return Err(format!("after {entry} the state is at {found:?}, and not at {expected:?}"));
        }
        if !self.replica.tree().pairs(0..usize::MAX).eq(self.map.iter().map(|(key, value)| (&**key, &**value))) {
            return Err(format!("after {entry} the map is not what the whole batches give"));
        }
        Ok(())
    }

    fn add(&mut self, part: &Part<'_>, coverage: &mut Coverage) -> Verdict {
        self.progress.parts = part.number;
        self.unfinished.extend_from_slice(part.changes);
        if !part.is_last {
            return Ok(());
        }
        coverage.count(if part.is_first { Count::RedisBatch } else { Count::RedisBatchInParts });
        let changes = std::mem::take(&mut self.unfinished);
        let mut rest = changes.as_slice();
        while !rest.is_empty() {
            let change = Change::take(&mut rest).ok_or("a batch ends within a change")?;
            self.change(change).ok_or_else(|| format!("{change:?} does not fit the map"))?;
            self.probes.note_committed(&self.map);
        }
        Ok(())
    }

    /// An executor has seen the same map, so each of its changes must fit.
    fn change(&mut self, change: Change<'_>) -> Option<()> {
        match change {
            Change::Put { key, value } => drop(self.map.insert(key.to_vec(), value.to_vec())),
            Change::Splice { key, kept: (front, back), middle } => {
                let old = self.map.get_mut(key)?;
                *old = [old.get(..front)?, middle, old.get(old.len().checked_sub(back)?..)?].concat();
            }
            // A label only names a key.
            Change::Delete { count: 0, .. } => {}
            Change::Delete { key, count } => {
                self.map.remove(key)?;
                for _ in 1..count {
                    let next = self.map.range(key.to_vec()..).next()?.0.clone();
                    self.map.remove(&next);
                }
            }
        }
        Some(())
    }
}
