//! Short ways to run `raftctl`, for tests with many commands.

use serde_json::Value;

use crate::Ctl;

/// Runs a command whose words contain no spaces, and returns its answer.
///
/// # Panics
/// If the command fails.
#[track_caller]
pub fn done(ctl: &Ctl, line: &str) -> Value {
    ctl.run(&line.split(' ').collect::<Vec<_>>()).done()
}

/// Runs a command whose words contain no spaces, and returns its answer.
///
/// # Panics
/// If its exit status is not `code`.
#[track_caller]
pub fn ended(ctl: &Ctl, line: &str, code: i32) -> Value {
    let answer = ctl.run(&line.split(' ').collect::<Vec<_>>());
    assert_eq!(answer.code, code, "{answer:?}");
    answer.json()
}

/// Runs a script, and returns its output as text.
///
/// # Panics
/// If the script fails.
#[track_caller]
pub fn text(ctl: &Ctl, script: &str) -> String {
    let answer = ctl.clone().with("--output", "text").run_with_input(&[], script.as_bytes());
    assert_eq!(answer.code, 0, "{answer:?}");
    answer.text()
}
