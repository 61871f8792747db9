//! The store from outside: it applies entries and returns replies.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]

mod annex;
mod any_size;
mod auth;
mod calls;
mod commands;
mod envelope;
mod event_order;
mod exactly_once;
mod front;
mod golden;
mod golden_any_size;
mod golden_auth;
mod golden_ops;
mod hashes;
mod import;
mod leases;
mod listings;
mod maintenance;
mod new_history;
mod ops;
mod ops_generators;
mod ops_limits;
mod ops_model;
mod ops_twin;
mod sessions;
#[path = "../../../../tests/harness/share.rs"]
mod share;
mod slices;
mod snapshot;
mod snapshot_corruption;
mod snapshot_model;
mod store_model;
mod support;
mod surveys;
mod transactions;
