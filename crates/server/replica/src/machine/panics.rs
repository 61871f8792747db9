//! Panics in the code of a state machine.

use std::panic::{AssertUnwindSafe, catch_unwind};

/// The way out after a panic in `apply`.
pub const CURE: &str = "The command is committed, so every node meets it again at each start. Start a version of \
                               the program whose `apply` rejects it in its reply; no data is lost";

/// Runs `work`, and returns the message of its panic as an error. What it was changing must not be used afterwards.
pub fn caught<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    catch_unwind(AssertUnwindSafe(work)).map_err(|panic| {
        let formatted = panic.downcast_ref::<String>().map(String::as_str);
        let literal = panic.downcast_ref::<&str>().copied();
        formatted.or(literal).unwrap_or("without a message").to_owned()
    })
}
