//! The store from outside: it applies entries and returns replies.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]

mod auth;
mod calls;
mod commands;
mod envelope;
mod exactly_once;
mod golden;
mod golden_auth;
mod golden_ops;
mod hashes;
mod leases;
mod maintenance;
mod new_history;
mod ops;
mod ops_limits;
mod ops_model;
mod ops_twin;
mod sessions;
mod snapshot;
mod snapshot_corruption;
mod snapshot_model;
mod store_model;
mod support;
mod transactions;
