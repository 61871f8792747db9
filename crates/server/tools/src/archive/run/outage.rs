//! Outlasting a failure of the cluster or of the storage.

use std::error::Error;
use std::time::{Duration, Instant};

use tracing::{info, warn};

use crate::error::error_line;

/// Operators filter by this name.
const LOG_TARGET: &str = "raftd::archive::run::outage";

const FIRST_PAUSE: Duration = Duration::from_millis(100);
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// The failures of one activity in a row.
pub(super) struct Outage {
    activity: &'static str,
    longest_pause: Duration,
    pause: Duration,
    warned_at: Option<Instant>,
}

impl Outage {
    pub(super) const fn of(activity: &'static str, longest_pause: Duration) -> Self {
        Self { activity, longest_pause, pause: FIRST_PAUSE, warned_at: None }
    }

    /// Repeats `attempt` until it succeeds.
    pub(super) fn outlast<T, E: Error>(mut self, mut attempt: impl FnMut() -> Result<T, E>) -> T {
        loop {
            match attempt() {
                Ok(result) => {
                    self.end();
                    return result;
                }
                Err(error) => self.pause_after(&error),
            }
        }
    }

    pub(super) fn pause_after(&mut self, error: &dyn Error) {
        if self.warned_at.is_none_or(|at| at.elapsed() >= WARNING_INTERVAL) {
            self.warned_at = Some(Instant::now());
            warn!(target: LOG_TARGET, "{} fails, and is retried: {}", self.activity, error_line(error).trim_start_matches("raftd: "));
        }
        std::thread::sleep(self.pause);
        self.pause = self.longest_pause.min(2 * self.pause);
    }

    pub(super) fn end(&mut self) {
        self.pause = FIRST_PAUSE;
        if self.warned_at.take().is_some() {
            info!(target: LOG_TARGET, "{} works again", self.activity);
        }
    }
}
