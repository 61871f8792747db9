//! Compaction: how much history the leader keeps (rule 9).
//!
//! Owns: the times of revisions, and the decision. Does not own: removing the versions ([`crate::store`]).
//!
//! Compaction is a command like any other, so that all replicas have the same history, whatever their clocks and settings. Only
//! those of the leader count: it proposes [`ClusterCommand::Compact`] when [`crate::KvStore::due_maintenance`] returns it.

use std::collections::VecDeque;

use crate::model::{ClusterCommand, HISTORY_KEPT_NS, Revision, Stamp};
use crate::store::Store;

/// The shortest time between two marks, in nanoseconds of cluster time.
const MARK_INTERVAL_NS: u64 = 1_000_000_000;

/// The times of revisions: one mark per second at most, for as long as history is kept.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Timeline {
    /// Both increase.
    marks: VecDeque<(Stamp, Revision)>,
    /// The time of the latest revision.
    last_change: Stamp,
}

/// The most marks there can be.
pub(crate) const MAX_MARKS: usize = (HISTORY_KEPT_NS / MARK_INTERVAL_NS) as usize + 2;

impl Timeline {
    /// The store has reached `revision`.
    pub(crate) fn note(&mut self, now: Stamp, revision: Revision) {
        self.last_change = now;
        if self.marks.back().is_none_or(|(last, _)| last.plus_ns(MARK_INTERVAL_NS) <= now) {
            self.marks.push_back((now, revision));
        }
        // The first one is the latest that is too old; those before it add nothing.
        while self.marks.get(1).is_some_and(|(second, _)| second.plus_ns(HISTORY_KEPT_NS) <= now) {
            self.marks.pop_front();
        }
    }

    /// The latest revision that is known to be too old.
    fn aged(&self, now: Stamp, latest: Revision) -> Revision {
        if self.last_change.plus_ns(HISTORY_KEPT_NS) <= now {
            return latest;
        }
        let later = self.marks.partition_point(|(stamp, _)| stamp.plus_ns(HISTORY_KEPT_NS) <= now);
        let mark = later.checked_sub(1).and_then(|place| self.marks.get(place));
        mark.map_or(Revision(0), |(_, revision)| *revision)
    }

    pub(crate) const fn last_change(&self) -> Stamp {
        self.last_change
    }

    pub(crate) const fn marks(&self) -> &VecDeque<(Stamp, Revision)> {
        &self.marks
    }

    /// The marks of a snapshot at `latest`. `None` if there are too many, or they do not increase.
    pub(crate) fn restored(marks: VecDeque<(Stamp, Revision)>, last_change: Stamp, latest: Revision) -> Option<Self> {
        let rises = marks.iter().is_sorted_by(|(one, first), (other, second)| one < other && first < second);
        let within = marks.back().is_none_or(|(stamp, revision)| *stamp <= last_change && *revision <= latest);
        (marks.len() <= MAX_MARKS && rises && within).then_some(Self { marks, last_change })
    }
}

/// The compaction that the leader must propose at `now` to keep at most `history_bytes`.
pub(crate) fn due(store: &Store, timeline: &Timeline, now: Stamp, history_bytes: u64) -> Option<ClusterCommand> {
    let aged = timeline.aged(now, store.revision()).max(store.oldest());
    let is_full = store.history_bytes() > history_bytes && store.oldest() < store.revision();
    if aged == store.oldest() && !is_full {
        return None;
    }
    // Makes some room at once, so that not every further change needs another compaction.
    let history_bytes = if is_full { history_bytes - history_bytes / 16 } else { history_bytes };
    Some(ClusterCommand::Compact { aged, history_bytes })
}
