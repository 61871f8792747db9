//! Logs the requests that the guards reject. Programs often hide the body of a 403, and with it the cure.

use std::net::SocketAddr;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use tracing::warn;

/// Anyone can cause a rejection, so at most one is logged in this time.
const INTERVAL: Duration = Duration::from_secs(10);
/// The reason contains the host, whose length the client chooses. The longest valid one has 253 bytes.
const MAX_REASON_CHARS: usize = 400;

#[derive(Default)]
pub(super) struct RejectionLog(Mutex<Pace>);

#[derive(Default)]
struct Pace {
    logged_at: Option<Instant>,
    suppressed: u64,
}

impl RejectionLog {
    pub(super) fn log(&self, from: Option<SocketAddr>, why: &impl ToString) {
        let Some(suppressed) = self.0.lock().unwrap_or_else(PoisonError::into_inner).admit(Instant::now()) else {
            return;
        };
        let from = from.map(|address| format!(" from {address}")).unwrap_or_default();
        let others =
            if suppressed > 0 { format!(" ({suppressed} more since the last such line)") } else { String::new() };
        warn!("rejected an HTTP request{from}: {:.MAX_REASON_CHARS$}{others}", why.to_string());
    }
}

impl Pace {
    /// Returns how many lines were suppressed before this one, or `None` if it is suppressed too.
    fn admit(&mut self, now: Instant) -> Option<u64> {
        if self.logged_at.is_some_and(|logged_at| now < logged_at + INTERVAL) {
            self.suppressed += 1;
            return None;
        }
        self.logged_at = Some(now);
        Some(std::mem::take(&mut self.suppressed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_rejection_is_logged_per_interval_with_the_number_of_the_others() {
        let (mut pace, start) = (Pace::default(), Instant::now());
        let admitted = [0, 1, 9, 10, 19, 60, 90].map(|seconds| pace.admit(start + Duration::from_secs(seconds)));
        assert_eq!(admitted, [Some(0), None, None, Some(2), None, Some(1), Some(0)]);
    }
}
