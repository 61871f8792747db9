//! Handshakes in memory, with certificates from the tools of operators (`fixtures/create.sh`).
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

mod files;
mod handshake;
mod renewal;
mod support;
mod trust;
