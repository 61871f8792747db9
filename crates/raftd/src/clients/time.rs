//! The time for the deadlines of Redis keys. [`AgreedClock`] decides, and `metrics::clocks` asks the other voters.

use std::time::{Duration, Instant, SystemTime};

use kv_service::clocks::{AgreedClock, Reading};
use tokio::sync::{Notify, watch};

#[derive(Debug)]
pub(crate) struct Time {
    /// Where the monotonic clock is at zero.
    start: Instant,
    pub(crate) agreed: watch::Sender<AgreedClock>,
    /// Has all clocks compared at once.
    pub(crate) comparison_wanted: Notify,
}

impl Time {
    pub(super) fn start() -> Self {
        Self { start: Instant::now(), agreed: watch::Sender::default(), comparison_wanted: Notify::new() }
    }

    /// What this machine's wall clock shows.
    #[expect(clippy::disallowed_methods, reason = "the deadlines of Redis keys are times of the wall clock")]
    pub(crate) fn wall() -> Duration {
        SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default()
    }

    /// Reads this machine's clocks.
    pub(crate) fn read(&self) -> Reading {
        Reading { wall: Self::wall(), monotonic: self.start.elapsed() }
    }

    /// The time since 1970, if this machine's wall clock has just shown `wall`.
    #[cfg(feature = "redis")]
    pub(crate) fn correct(&self, wall: Duration) -> Duration {
        self.agreed.borrow().time(Reading { wall, monotonic: self.start.elapsed() })
    }

    /// The time since 1970, if a majority of the voters is for it or has been.
    #[cfg(feature = "redis")]
    pub(crate) fn confirmed(&self) -> Option<Duration> {
        self.agreed.borrow().confirmed_time(self.read())
    }
}
