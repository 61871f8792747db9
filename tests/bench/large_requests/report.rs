//! The format of the output: one figure per line, followed by its goal if it has one.

use std::fmt::Display;
use std::time::Duration;

/// Prints a figure.
pub(crate) fn line(name: &str, figure: impl Display) {
    println!("    {name:<36}{figure}");
}

/// Prints a figure, and whether it meets its goal.
pub(crate) fn line_with_goal(name: &str, figure: impl Display, goal: impl Display, is_met: bool) {
    line(name, format!("{figure} (goal: {goal}; {})", if is_met { "met" } else { "MISSED" }));
}

pub(crate) fn ms(time: Duration) -> String {
    format!("{:.1} ms", time.as_secs_f64() * 1e3)
}

pub(crate) fn mib(size_bytes: u64) -> String {
    format!("{:.0} MiB", size_bytes as f64 / f64::from(1 << 20))
}
