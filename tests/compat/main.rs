//! The programs, data and commands of earlier releases keep working. `releases/` holds what they have left.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

mod data_and_commands;
mod machines;
