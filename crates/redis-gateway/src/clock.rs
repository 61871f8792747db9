//! The system's clocks.

use std::time::{Duration, SystemTime};

use tokio::time::Instant;

#[derive(Clone, Copy, Debug)]
pub(crate) struct SystemClock {
    pub(crate) start: Instant,
}

#[expect(
    clippy::disallowed_methods,
    reason = "Redis' times are those of the wall clock, and only the executor reads it"
)]
pub(crate) fn since_1970() -> Duration {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default()
}

impl redis_engine::Clock for SystemClock {
    fn wall(&self) -> Duration {
        since_1970()
    }

    fn monotonic(&self) -> Duration {
        self.start.elapsed()
    }
}
