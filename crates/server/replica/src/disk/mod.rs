//! The work on a data directory: its recovery, the jobs that a replica hands out, and the workers that do them.
//!
//! It runs on any [`raft_storage::Disk`] and starts no thread, so real and simulated servers share it.

pub mod data_dir;
pub mod jobs;
pub mod machine_worker;
pub mod queue;
mod resume;
pub mod snapshot_worker;
