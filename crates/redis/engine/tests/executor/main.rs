//! What a comparison with Redis cannot show: commits, failovers, users, limits and formats. The replies of commands are compared
//! with those of Redis in `tests/clients/redis`.

#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test that fails may panic")]

mod audit;
mod caches;
mod commits;
mod costs;
mod declined;
mod delivery;
mod dependencies;
mod distance;
mod field_expiry;
mod flow;
mod formats;
mod full;
mod handover;
mod hyperloglog;
mod info;
mod inspector;
mod leaving;
mod limits;
mod memory;
mod monitor;
mod overload;
mod overload_rig;
mod receipts;
mod replicas;
mod reports;
mod scans;
mod scripts;
mod session_rig;
mod sessions;
#[path = "../../../../../tests/harness/share.rs"]
mod share;
mod slow_requests;
mod slowlog;
mod support;
mod time;
mod users;
