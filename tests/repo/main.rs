//! Checks of the repository itself: its documentation, and the rules that its code follows. They start no server.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

mod book;
mod documentation;
mod drivers;
mod import_direction;
mod notices;
mod python_programs;
mod rule_names;
mod shell_scripts;
mod workspace_rules;
