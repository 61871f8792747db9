//! The server's monotonic clock, which also counts while the machine is suspended.

use std::time::Duration;

use raft_core::Instant;
#[cfg(unix)]
use rustix::time::{ClockId, clock_gettime};

/// `Instant` of the standard library stops while a Linux machine is suspended. A leader would resume with a lease that
/// has expired for all others.
#[cfg(target_os = "linux")]
const CLOCK: ClockId = ClockId::Boottime;
/// On other systems this clock counts while suspended.
#[cfg(all(unix, not(target_os = "linux")))]
const CLOCK: ClockId = ClockId::Monotonic;

/// A clock that started at 0.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MonotonicClock {
    started: Duration,
}

impl MonotonicClock {
    pub(crate) fn start() -> Self {
        Self { started: read() }
    }

    /// The Unix time of instant 0. It lets viewers align the recordings of servers; no decision depends on it.
    #[cfg(unix)]
    pub(crate) fn unix_origin(&self) -> Duration {
        let unix = Duration::try_from(clock_gettime(ClockId::Realtime)).unwrap_or_default();
        unix.saturating_sub(self.now().since(Instant::default()))
    }

    pub(crate) fn now(&self) -> Instant {
        Instant::default().after(read().saturating_sub(self.started))
    }
}

#[cfg(unix)]
fn read() -> Duration {
    Duration::try_from(clock_gettime(CLOCK)).unwrap_or_default()
}

#[cfg(not(unix))]
fn read() -> Duration {
    unreachable!("only a node starts a clock, and a node needs Unix")
}
