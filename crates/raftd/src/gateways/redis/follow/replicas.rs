//! Works out how much of the Redis data each member has on disk, for `WAIT`.
//!
//! Raft knows that by the index, and the executor counts parts. Recording both for each entry would cost every write something. So the
//! leader notes them only when it looks, and then waits for each member to reach that mark.

use std::collections::BTreeMap;
use std::time::Duration;

use kv_service::Observed;
use raft_core::{Half, Instant, LogIndex, NodeId};
use redis_engine::Replicas;
use redis_state::Progress;

/// A log that reaches `index` has all batches up to `progress`.
#[derive(Clone, Copy, Debug, Default)]
struct Mark {
    index: LogIndex,
    progress: Progress,
}

#[derive(Clone, Copy, Debug, Default)]
struct Disk {
    reached: Mark,
    /// It stays until it is reached. Under load, a slow member would never reach the latest mark.
    awaited: Mark,
}

impl Disk {
    fn advance(&mut self, durable: LogIndex, latest: Mark) {
        let is_reached = |mark: &Mark| mark.index <= durable;
        self.reached = [latest, self.awaited, self.reached].into_iter().find(is_reached).unwrap_or_default();
        if is_reached(&self.awaited) {
            self.awaited = latest;
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Disks {
    /// A follower that is silent for longer does not count, like a replica that Redis has no connection to.
    max_silence: Duration,
    latest: Mark,
    by_member: BTreeMap<NodeId, Disk>,
}

impl Disks {
    pub(super) fn new(max_silence: Duration) -> Self {
        Self { max_silence, latest: Mark::default(), by_member: BTreeMap::new() }
    }

    /// Looks at a node that leads.
    pub(super) fn observe(&mut self, now: Instant, replica: &Observed<'_>) -> Replicas {
        // The executor knows only the first part of the batch that has a write, so a mark must not lie within a batch.
        let state = replica.machine().redis();
        if !state.has_unfinished_batch() {
            self.latest = Mark { index: replica.applied_index(), progress: state.progress() };
        }

        let mut durable = replica.followers_in_contact(now, self.max_silence);
        durable.insert(replica.id(), replica.durable_index());
        self.by_member.retain(|id, _| durable.contains_key(id));
        for (id, index) in durable {
            self.by_member.entry(id).or_default().advance(index, self.latest);
        }

        // While the members change, the majorities of both halves may be the same disks.
        let voters_in = |half| replica.configuration().map_or(0, |configuration| configuration.voters_in(half).count());
        Replicas {
            majority: voters_in(Half::Old).min(voters_in(Half::New)) / 2 + 1,
            disks: self.by_member.iter().map(|(id, disk)| (id.as_u64(), disk.reached.progress)).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_that_is_always_behind_advances_and_an_emptied_one_has_nothing() {
        let mut disk = Disk::default();
        let reached = [(10, 5), (20, 9), (30, 15), (40, 30), (40, 40), (50, 0)].map(|(applied, durable)| {
            let latest = Mark { index: LogIndex(applied), progress: Progress { epoch: 1, parts: applied } };
            disk.advance(LogIndex(durable), latest);
            disk.reached.progress.parts
        });
        assert_eq!(reached, [0, 0, 10, 30, 40, 0]);
    }
}
