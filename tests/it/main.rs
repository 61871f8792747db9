//! Tests across crates, in one binary: the rules of the workspace, and scenarios with real processes.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

mod bad_input;
mod cluster_basics;
mod command_line;
mod data_model;
mod disks;
mod etcd;
mod evil_frames;
mod examples;
mod exit_codes;
mod full_disk;
mod http;
mod import_direction;
mod leader_transfer;
mod local_cluster;
mod local_controls;
mod locks;
mod main_job;
mod membership;
mod monitoring;
mod one_port;
mod operations;
mod operators_tools;
mod outside;
mod production;
mod releases;
mod repl;
mod shown_sessions;
mod snapshots;
mod stalled_disk;
mod tls;
mod top;
mod users;
mod view;
mod watches;
mod workspace_rules;
