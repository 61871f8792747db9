//! Compaction: how much history the leader keeps.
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

/// The times of revisions: one mark per second at most. The older they are, the further they are apart, so that a few hundred
/// give the age of any revision to within a few percent.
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
    /// The store has reached `revision`. From feature level 4 on the marks reach back to the `oldest` revision; below it, that
    /// is `None`, and they span [`HISTORY_KEPT_NS`].
    pub(crate) fn note(&mut self, now: Stamp, revision: Revision, oldest: Option<Revision>) {
        self.last_change = now;
        if self.marks.back().is_none_or(|(last, _)| last.plus_ns(MARK_INTERVAL_NS) <= now) {
            self.marks.push_back((now, revision));
        }
        // The first one is the latest that is too old; those before it add nothing.
        let is_too_old = |&(stamp, revision): &(Stamp, Revision)| {
            oldest.map_or(stamp.plus_ns(HISTORY_KEPT_NS) <= now, |oldest| revision <= oldest)
        };
        while self.marks.get(1).is_some_and(is_too_old) {
            self.marks.pop_front();
        }
        if self.marks.len() > MAX_MARKS {
            self.thin_out(now);
        }
    }

    /// Removes the mark that is missed least: the one whose neighbours are closest to each other for their age.
    fn thin_out(&mut self, now: Stamp) {
        let gap = |(&(before, _), &(after, _)): (&(Stamp, _), &(Stamp, _))| {
            (u128::from(after.0 - before.0) << 32) / u128::from(now.0 - before.0)
        };
        let gaps = self.marks.iter().zip(self.marks.iter().skip(2)).map(gap);
        if let Some((_, place)) = gaps.zip(1..).min() {
            self.marks.remove(place);
        }
    }

    /// The latest revision that is known to be at least `age_ns` old, of those up to `latest`.
    pub(crate) fn aged(&self, now: Stamp, age_ns: u64, latest: Revision) -> Revision {
        let is_aged = |stamp: Stamp| now.0.checked_sub(stamp.0).is_some_and(|since_ns| since_ns >= age_ns);
        if is_aged(self.last_change) {
            return latest;
        }
        let later = self.marks.partition_point(|(stamp, _)| is_aged(*stamp));
        let mark = later.checked_sub(1).and_then(|place| self.marks.get(place));
        mark.map_or(Revision(0), |(_, revision)| *revision)
    }

    /// The time of `revision`, or rather that of the last mark before it, if there is one.
    pub(crate) fn time_of(&self, revision: Revision, latest: Revision) -> Option<Stamp> {
        let later = self.marks.partition_point(|(_, marked)| *marked <= revision);
        let (stamp, _) = self.marks.get(later.checked_sub(1)?)?;
        Some(if revision == latest { self.last_change } else { *stamp })
    }

    /// The latest revision whose [time](Self::time_of) is at most `then`.
    pub(crate) fn revision_at(&self, then: Stamp, latest: Revision) -> Option<Revision> {
        if self.last_change <= then {
            return Some(latest);
        }
        let later = self.marks.partition_point(|(stamp, _)| *stamp <= then);
        let first_later = self.marks.get(later).map_or(latest, |(_, revision)| *revision);
        (later > 0).then(|| first_later.previous())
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

/// The compaction that the leader must propose to keep nothing before `aged`, and at most `history_bytes`.
pub(crate) fn due(store: &Store, aged: Revision, history_bytes: u64) -> Option<ClusterCommand> {
    let aged = aged.max(store.oldest());
    let is_full = store.history_bytes() > history_bytes && store.oldest() < store.revision();
    if aged == store.oldest() && !is_full {
        return None;
    }
    // Makes some room at once, so that not every further change needs another compaction.
    let history_bytes = if is_full { history_bytes - history_bytes / 16 } else { history_bytes };
    Some(ClusterCommand::Compact { aged, history_bytes })
}
