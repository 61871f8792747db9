//! The work on a data directory: its recovery, the jobs that a replica hands out, and the workers that do them.
//!
//! It runs on any [`raft_storage::Disk`] and starts no thread, so real and simulated servers share it.

pub(crate) mod data_dir;
pub(crate) mod jobs;
pub(crate) mod machine_worker;
pub(crate) mod queue;
mod resume;
pub(crate) mod snapshot_worker;
