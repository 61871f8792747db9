//! Waiting for a condition.

use std::fmt::Debug;
use std::time::{Duration, Instant};

/// How long a test waits for something that must happen. It only makes the test fail instead of hang.
pub const PATIENCE: Duration = Duration::from_secs(60);

/// Without a pause, a waiting test would take a core from the servers that it waits for.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Repeats a request until it has the wanted result.
///
/// # Panics
/// If the result is still not the wanted one after [`PATIENCE`].
#[track_caller]
pub fn until<T: Debug>(request: impl Fn() -> T, is_wanted: impl Fn(&T) -> bool) -> T {
    let began = Instant::now();
    loop {
        let result = request();
        if is_wanted(&result) {
            return result;
        }
        assert!(began.elapsed() < PATIENCE, "{result:#?}");
        std::thread::sleep(POLL_INTERVAL);
    }
}
