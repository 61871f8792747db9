//! End-to-end tests: the real programs, on real sockets and disks. They are one binary, because each binary must be linked.
//!
//! Those that take long are a second binary, in `slow/`.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

mod cli;
mod cluster;
mod kv;
mod mini;
mod operations;
mod redis;
mod security;
