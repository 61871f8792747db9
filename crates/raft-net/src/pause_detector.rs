//! Notices that this process was paused: it was stopped, frozen or swapped out.
//!
//! The kernel takes input meanwhile. Its client may have timed out, closed the connection and gone on at another server, and the old
//! request would then overtake its later ones. So that input is dropped. A sole server has the later ones too, and runs all in order.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

const BEAT_INTERVAL_MS: u64 = 100;
/// A shorter gap between two beats happens on any busy machine, and few clients time out within it.
const MIN_PAUSE_MS: u64 = 500;
/// Enough for all threads to pass on what has waited in closed connections, and short beside a pause.
const HEAD_START_MS: u64 = 100;

/// When a process has last run, and when it has last woken from a pause.
#[derive(Debug)]
pub struct PauseDetector {
    start: Instant,
    last_beat_ms: AtomicU64,
    /// Zero before the first pause.
    woke_ms: AtomicU64,
    is_sole_server: AtomicBool,
    /// Since that was last reported.
    has_dropped: AtomicBool,
}

impl PauseDetector {
    /// Returns one that beats for as long as `runtime` lasts. It calls `report` when input was dropped.
    #[must_use]
    pub fn start(runtime: &tokio::runtime::Handle, report: impl Fn() + Send + 'static) -> Arc<Self> {
        let pause_detector = Arc::new(Self::since(Instant::now()));

        let beating = Arc::clone(&pause_detector);
        runtime.spawn(async move {
            loop {
                tokio::time::sleep(Duration::from_millis(BEAT_INTERVAL_MS)).await;
                beating.beat(Instant::now());
                if beating.has_dropped.swap(false, Ordering::Relaxed) {
                    report();
                }
            }
        });
        pause_detector
    }

    const fn since(start: Instant) -> Self {
        Self {
            start,
            last_beat_ms: AtomicU64::new(0),
            woke_ms: AtomicU64::new(0),
            is_sole_server: AtomicBool::new(false),
            has_dropped: AtomicBool::new(false),
        }
    }

    /// Notes whether clients have no other server to go to.
    pub fn set_sole_server(&self, is_sole_server: bool) {
        // As in `beat`, the readers should not compete for this memory.
        if self.is_sole_server() != is_sole_server {
            self.is_sole_server.store(is_sole_server, Ordering::Relaxed);
        }
    }

    fn is_sole_server(&self) -> bool {
        self.is_sole_server.load(Ordering::Relaxed)
    }

    /// Returns `woke_ms`. Each reader beats too, since it may wake before the timer does.
    fn beat(&self, now: Instant) -> u64 {
        let now_ms = now.duration_since(self.start).as_millis() as u64;
        let gap_ms = now_ms.saturating_sub(self.last_beat_ms.load(Ordering::Acquire));

        if gap_ms >= MIN_PAUSE_MS {
            self.woke_ms.fetch_max(now_ms, Ordering::AcqRel);
        }
        // Threads that wrote with each read would compete for this memory.
        if gap_ms >= BEAT_INTERVAL_MS {
            self.last_beat_ms.fetch_max(now_ms, Ordering::AcqRel);
        }
        self.woke_ms.load(Ordering::Acquire)
    }
}

/// Which pauses one connection has outlasted.
#[derive(Debug)]
pub(crate) struct Pauses {
    pause_detector: Arc<PauseDetector>,
    /// So the kernel is asked only once after each.
    outlasted_ms: AtomicU64,
}

impl Pauses {
    pub(crate) const fn new(pause_detector: Arc<PauseDetector>) -> Self {
        Self { pause_detector, outlasted_ms: AtomicU64::new(0) }
    }

    /// The same for a reader further up, which decides about its own input.
    pub(crate) fn for_another_reader(&self) -> Self {
        Self::new(Arc::clone(&self.pause_detector))
    }

    pub(crate) fn time_since_last(&self, now: Instant) -> Option<Duration> {
        let woke_ms = Some(self.pause_detector.beat(now)).filter(|woke_ms| *woke_ms > 0)?;
        Some(now.duration_since(self.pause_detector.start + Duration::from_millis(woke_ms)))
    }

    /// Until when a request must wait, so that those of closed connections go first.
    pub(crate) fn held_until(&self, now: Instant, is_closed: impl FnOnce() -> bool) -> Option<Instant> {
        let woke_at = now - self.time_since_last(now)?;
        let until = woke_at + Duration::from_millis(HEAD_START_MS);

        (now < until && self.pause_detector.is_sole_server() && !is_closed()).then_some(until)
    }

    /// Whether input has waited through a pause, in a connection that is closed now. `age` tells when the last of it has arrived.
    pub(crate) fn is_abandoned(
        &self,
        now: Instant,
        is_closed: impl FnOnce() -> bool,
        age: impl FnOnce() -> Option<Duration>,
    ) -> bool {
        let woke_ms = self.pause_detector.beat(now);
        if woke_ms == self.outlasted_ms.load(Ordering::Relaxed) || self.pause_detector.is_sole_server() {
            return false;
        }

        // Where the system does not tell, only input that is read at once can be that old.
        let age = age().unwrap_or(Duration::from_millis(MIN_PAUSE_MS));
        let has_waited = self.time_since_last(now).is_some_and(|awake| awake < age);
        if has_waited && is_closed() {
            self.pause_detector.has_dropped.store(true, Ordering::Relaxed);
            return true;
        }

        self.outlasted_ms.store(woke_ms, Ordering::Relaxed);
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_old_input_of_a_closed_connection_is_abandoned() {
        for (what, beats_ms, is_closed, age_ms, is_abandoned) in [
            ("the reader wakes first", &[100][..], true, 500, true),
            ("the timer wakes first", &[100, 900], true, 500, true),
            ("its client still waits", &[100, 900], false, 500, false),
            ("a half-close after the pause", &[100, 900], true, 10, false),
            ("a half-close behind a long pipeline", &[300, 600, 900], true, 900, false),
        ] {
            let start = Instant::now();
            let at = |time_ms| start + Duration::from_millis(time_ms);
            let pauses = Pauses::new(Arc::new(PauseDetector::since(start)));
            for time_ms in beats_ms {
                pauses.pause_detector.beat(at(*time_ms));
            }

            let read = || pauses.is_abandoned(at(1_000), || is_closed, || Some(Duration::from_millis(age_ms)));
            assert_eq!([read(), read()], [is_abandoned; 2], "{what}");
        }
    }

    #[test]
    fn a_sole_server_drops_nothing_and_lets_closed_connections_go_first() {
        let start = Instant::now();
        let at = |time_ms| start + Duration::from_millis(time_ms);
        let pauses = Pauses::new(Arc::new(PauseDetector::since(start)));
        assert_eq!(pauses.held_until(at(1_000), || false), None, "it has other servers");

        pauses.pause_detector.set_sole_server(true);
        assert!(!pauses.is_abandoned(at(1_000), || true, || Some(Duration::from_millis(500))));

        assert_eq!(pauses.held_until(at(1_010), || true), None);
        assert_eq!(pauses.held_until(at(1_010), || false), Some(at(1_100)));
        assert_eq!(pauses.held_until(at(1_100), || false), None);
    }
}
