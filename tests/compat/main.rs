//! The programs, data and commands of earlier releases keep working. `releases/` holds what each release has left, and only grows.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

#[rustfmt::skip]
#[path = "releases/api.rs"]
mod api;
mod data_and_commands;
mod machines;
