//! The end-to-end tests that take long: they write or watch at scale, build packages, mount file systems, or start other servers.
//!
//! `cargo test --workspace` leaves them out. `cargo test-slow` runs them on optimised programs, and so does the gate.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

mod any_size;
mod archive;
mod archive_faults;
mod archive_s3;
mod chart;
mod crate_packages;
mod drill;
mod durability;
mod etcd_administration;
mod etcd_differential;
mod etcd_locks_under_faults;
mod etcd_logins;
mod etcd_snapshots;
mod etcd_watches_at_scale;
mod failing_disks;
mod import;
mod installation;
mod invalid_frames;
mod kept_log;
mod large_responses;
mod library;
mod life;
mod local_cluster;
mod local_cluster_controls;
mod network;
mod one_queue;
mod porcupine;
mod prometheus;
mod redis_exporter;
mod redis_jobs;
mod redis_sessions;
mod snapshots;
mod stalled_disk;
mod training;
mod tutorial;
mod undo_beside_workers;
