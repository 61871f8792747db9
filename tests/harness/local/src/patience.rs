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
pub fn until<T: Debug>(request: impl FnMut() -> T, is_wanted: impl Fn(&T) -> bool) -> T {
    match within(PATIENCE, request, is_wanted) {
        Ok(result) => result,
        Err(last) => panic!("waited in vain; the last result was {last:#?}"),
    }
}

/// Waits for a condition, like [`until`].
#[track_caller]
pub fn eventually(condition: impl FnMut() -> bool) {
    until(condition, |holds| *holds);
}

/// Like [`until`], but returns the last result as an error after `timeout`.
pub fn within<T>(timeout: Duration, mut request: impl FnMut() -> T, is_wanted: impl Fn(&T) -> bool) -> Result<T, T> {
    let began = Instant::now();
    loop {
        let result = request();
        if is_wanted(&result) {
            return Ok(result);
        }
        if began.elapsed() >= timeout {
            return Err(result);
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}
