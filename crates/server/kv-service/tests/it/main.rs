//! Servers of the store without sockets, with disks in memory and a manual clock.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::indexing_slicing, reason = "a test that fails may panic")]

mod cluster;
mod corrupt_log;
mod lease_reads;
mod restoring;
mod transfers;
