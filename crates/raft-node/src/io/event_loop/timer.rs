//! The timer that wakes the loop if no event comes first.

use std::pin::Pin;
use std::time::Duration;

use raft_core::Instant;
use raft_replica::replica::IMMEDIATELY;
use tokio::time::Sleep;

use crate::io::monotonic_clock::MonotonicClock;

pub(super) struct WakeupTimer {
    at: Instant,
    pub(super) sleep: Pin<Box<Sleep>>,
}

impl WakeupTimer {
    pub(super) fn new() -> Self {
        Self { at: IMMEDIATELY, sleep: Box::pin(tokio::time::sleep(Duration::ZERO)) }
    }

    /// Sets the timer to fire at `at` or earlier. Each reset costs a system call, and deadlines mostly move back, with
    /// each heartbeat and iteration. So an earlier timer stays, now and then fires for nothing, and is reset then.
    pub(super) fn set(&mut self, at: Instant, clock: MonotonicClock) {
        if at < self.at || self.sleep.is_elapsed() {
            self.at = at;
            self.sleep.as_mut().reset(tokio::time::Instant::now() + at.since(clock.now()));
        }
    }
}
