//! How far the archive reaches, and when it needs a base.

use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::archive::objects::Base;
use crate::archive::time::WallTime;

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
}

impl Coverage {
    pub(super) fn resumed(stored: u64, base: Option<Base>) -> Self {
        Self { start: Some(stored), stored, base, log_bytes: 0, restorable: base.map_or(0, |_| stored) }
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
            self.log_bytes = 0;
            self.restorable = self.stored;
        }
    }

    pub(super) fn needs_base(&self, interval: Duration) -> bool {
        let Some(base) = self.base else { return self.start.is_some() };
        let has_grown = self.log_bytes >= LEAST_LOG_BYTES.max(base.size_bytes.saturating_mul(EXPANSION_FACTOR));
        // A base from the future was taken by a wrong clock, and must not prevent the next one.
        let age_ms = WallTime::now().0.abs_diff(base.taken_at.0);
        has_grown || Duration::from_millis(age_ms) >= interval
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

    /// The condition may also depend on the time.
    pub(super) fn wait_until(&self, condition: impl Fn(&Coverage) -> bool) {
        let mut coverage = self.lock();
        while !condition(&coverage) {
            coverage =
                self.changed.wait_timeout(coverage, Duration::from_secs(1)).unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    fn lock(&self) -> MutexGuard<'_, Coverage> {
        self.coverage.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
