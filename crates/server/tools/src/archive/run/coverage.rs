//! How far the archive reaches, and when it needs a base.

use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::archive::objects::Base;

/// A base is due after log of so many times its size, as a node's snapshot is. That bounds the time of a replay.
const EXPANSION_FACTOR: u64 = 3;
/// This much log is replayed in seconds.
const LEAST_LOG_BYTES: u64 = 1 << 30;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Coverage {
    /// The index after which the log is stored without a gap; `None` before the cluster has answered.
    start: Option<u64>,
    /// The index up to which it is.
    pub(super) stored: u64,
    /// The latest base that this log continues.
    base: Option<Base>,
    /// The size of the log that this process has stored since then.
    log_bytes: u64,
    /// The latest index whose state the archive can restore.
    pub(super) restorable: u64,
    /// Whether a clone has written to the archive. Readers then refuse the latest state.
    pub(super) is_forked: bool,
    /// The latest that the cluster has reported, in nanoseconds. Unlike the wall clock, it never jumps.
    pub(super) cluster_time: u64,
    /// The cluster time from which the age of the base counts.
    base_time: u64,
}

impl Coverage {
    pub(super) fn resumed(stored: u64, base: Option<Base>) -> Self {
        let base_time = base.map_or(0, |base| base.label.last.stamp);
        Self { start: Some(stored), stored, base, base_time, restorable: base.map_or(0, |_| stored), ..Self::default() }
    }

    pub(super) const fn has_base(&self) -> bool {
        self.base.is_some()
    }

    /// The index that is reported to the cluster. If it stays behind, the alert fires.
    pub(super) const fn reported_index(&self) -> u64 {
        if self.is_forked { 0 } else { self.restorable }
    }

    /// Notes that the storage has lost the base, or a part of the log after it.
    pub(super) const fn forget_base(&mut self) {
        self.start = Some(self.stored);
        self.base = None;
        self.restorable = 0;
    }

    /// Notes that the entries after `after` are stored up to `last`.
    pub(super) fn add_log(&mut self, after: u64, last: u64, size_bytes: u64) {
        if self.start.is_none() || after != self.stored {
            self.start = Some(after);
            self.base = None;
        }
        self.stored = last;
        self.log_bytes += size_bytes;
        if self.base.is_some() {
            self.restorable = last;
        }
    }

    pub(super) fn add_base(&mut self, base: Base) {
        // A gap may have opened while it was taken.
        if self.start <= Some(base.label.last.index) {
            self.base = Some(base);
            self.base_time = self.cluster_time;
            self.log_bytes = 0;
            self.restorable = self.stored;
        }
    }

    pub(super) fn needs_base(&self, interval: Duration) -> bool {
        let Some(base) = self.base else { return self.start.is_some() };
        let has_grown = self.log_bytes >= LEAST_LOG_BYTES.max(base.size_bytes.saturating_mul(EXPANSION_FACTOR));
        has_grown || Duration::from_nanos(self.cluster_time.saturating_sub(self.base_time)) >= interval
    }
}

#[derive(Debug)]
pub(super) struct SharedCoverage {
    coverage: Mutex<Coverage>,
    changed: Condvar,
}

impl SharedCoverage {
    pub(super) const fn new(coverage: Coverage) -> Self {
        Self { coverage: Mutex::new(coverage), changed: Condvar::new() }
    }

    pub(super) fn get(&self) -> Coverage {
        *self.lock()
    }

    pub(super) fn update(&self, change: impl FnOnce(&mut Coverage)) {
        change(&mut self.lock());
        self.changed.notify_all();
    }

    pub(super) fn wait_until(&self, condition: impl Fn(&Coverage) -> bool) {
        drop(self.changed.wait_while(self.lock(), |coverage| !condition(coverage)));
    }

    fn lock(&self) -> MutexGuard<'_, Coverage> {
        self.coverage.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
