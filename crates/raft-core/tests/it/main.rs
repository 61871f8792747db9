//! Tests of the protocol from outside: they drive servers through `Raft::step` and look only at their effects.
//!
//! - `scripts`: situations as protocol traces, one file each, in `tests/scripts/`.
//! - `paper`, `tables`: rules with many cases, as tables.
//! - `random`: long random runs with faults, checked by `safety`. At the end all servers must agree.
//! - `partitions`: the cost of each kind of broken link.
//! - `slow_disks`: elections and commits while syncs take longer than the election timeout.
//! - `protocol_page`: the docs name only scripts and tests that exist.
//! - `hostile`: arbitrary messages from faulty peers.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test that fails may panic")]
#![allow(clippy::wildcard_enum_match_arm, reason = "a test names what it looks for")]

#[path = "../../examples/own_transport.rs"]
mod example_own_transport;
#[path = "../../examples/three_servers.rs"]
mod example_three_servers;

mod cluster;
mod cluster_time;
mod disk;
mod eviction;
mod hostile;
mod paper;
mod partitions;
mod protocol_page;
mod random;
mod replay;
mod safety;
mod script;
mod script_words;
mod scripts;
#[path = "../../../../tests/harness/share.rs"]
mod share;
mod slow_disks;
mod snapshot;
mod tables;
mod whole_snapshots;
mod with_serde;

/// The example works and stays short.
#[test]
fn example_three_servers_works_in_80_lines() {
    example_three_servers::main();
    let lines = include_str!("../../examples/three_servers.rs").lines().filter(|line| !line.trim().is_empty());
    assert!(lines.count() <= 80);
}
