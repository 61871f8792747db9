//! What becomes of each key of the backup, and how that is reported.

use std::collections::BTreeSet;

use raftd_syntax::progress::Progress;

use crate::commands::movers::revert::risks::Risk;
use crate::output::json::{Json, bytes_field, joined, json};
use crate::output::text::{Text, tabbed};
use crate::output::{Report, Sink};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Decision {
    /// It is missing, and comes back unless somebody creates it first.
    Set,
    Overwrite,
    Merge,
    /// It has other contents now, which stay.
    Keep,
    /// It has expired.
    Skip,
    /// It has the contents that it had.
    Equal,
    /// It looks like a lock.
    Lock,
    /// Its old elements cannot come back with these flags, so the revert is incomplete.
    Hold,
    /// An earlier run has written it.
    Earlier,
}

impl Decision {
    pub(super) const fn writes(self) -> bool {
        matches!(self, Self::Set | Self::Overwrite | Self::Merge)
    }
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Counts {
    /// Those that are overwritten too.
    pub(super) set: u64,
    pub(super) merged: u64,
    pub(super) kept: u64,
    pub(super) expired: u64,
    pub(super) equal: u64,
    pub(super) locks: u64,
    pub(super) held: u64,
    pub(super) earlier: u64,
}

impl Counts {
    pub(super) const fn writes(self) -> u64 {
        self.set + self.merged
    }
}

/// Counts decisions. It names each key that is left alone, and the first of those that are written.
pub(super) struct Ledger<'a> {
    sink: &'a mut dyn Sink,
    counts: Counts,
    pub(super) risks: BTreeSet<Risk>,
    shown_writes: u64,
    is_read: bool,
    progress: Progress,
}

impl<'a> Ledger<'a> {
    pub(super) fn new(sink: &'a mut dyn Sink, counts: Counts, shown_writes: u64) -> Self {
        Self { sink, counts, risks: BTreeSet::new(), shown_writes, is_read: true, progress: Progress::begin() }
    }

    pub(super) fn add(&mut self, decision: Decision, key: &[u8]) {
        let (count, verb) = match decision {
            Decision::Set => (&mut self.counts.set, Some("set")),
            Decision::Overwrite => (&mut self.counts.set, Some("overwrite")),
            Decision::Merge => (&mut self.counts.merged, Some("merge")),
            Decision::Keep => (&mut self.counts.kept, Some("keep")),
            Decision::Skip => (&mut self.counts.expired, Some("skip")),
            Decision::Equal => (&mut self.counts.equal, None),
            Decision::Lock => (&mut self.counts.locks, Some("lock")),
            Decision::Hold => (&mut self.counts.held, Some("hold")),
            Decision::Earlier => (&mut self.counts.earlier, None),
        };
        *count += 1;
        let is_shown = !decision.writes() || self.counts.writes() <= self.shown_writes;
        if let Some(verb) = verb.filter(|_| is_shown && self.is_read) {
            self.progress.clear();
            self.is_read = self.sink.send(&Line { verb, key: key.to_vec() });
        }
        self.show_progress();
    }

    /// Counts keys that were set, without their names.
    pub(super) fn add_set(&mut self, count: u64) {
        self.counts.set += count;
        self.show_progress();
    }

    pub(super) fn show_compared(&mut self, count: usize) {
        self.progress.update(|| format!("compared {count} Redis keys"));
    }

    fn show_progress(&mut self) {
        let Counts { set, merged, kept, expired, equal, locks, held, earlier } = self.counts;
        self.progress.update(|| {
            format!("{} keys of the backup", set + merged + kept + expired + equal + locks + held + earlier)
        });
    }

    /// Also returns whether all lines were read.
    pub(super) fn finish(self) -> (Counts, bool) {
        (self.counts, self.is_read)
    }
}

struct Line {
    verb: &'static str,
    key: Vec<u8>,
}

impl Report for Line {
    fn text(&self, is_terminal: bool) -> Text {
        Text::out([format!("{} ", self.verb).into_bytes(), tabbed([&*self.key], is_terminal)].concat())
    }

    fn json(&self) -> Json {
        joined([json!({"event": self.verb}), bytes_field("key", &self.key)])
    }
}
