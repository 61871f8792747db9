//! Tests of the node's logic on simulated disks, networks and clocks, and of the real node over loopback.
//!
//! - `cluster`: the library's test cluster, with the requests of these tests. `trio`: three real nodes.
//! - `machine`, `ledger`: the state machines of the tests, in memory and on disk.
//! - `commands`, `reads`, `lease_reads`, `transfers`: each request is answered exactly once, and correctly.
//! - `admission`, `serving`, `succession`: overload, and members that cannot answer. `slow_machines`: their cluster.
//! - `random`: the same under hundreds of seeds of random faults.
//! - `formation`, `membership`, `moved_members`: how a cluster forms, and how its members change (§4).
//! - `feature_level`: new features wait until all members support them.
//! - `leader_changes`: each server reports why the leader changed.
//! - `lost_entries`, `snapshot_ahead`: corrupt logs and snapshots are repaired.
//! - `state_check`: a server whose state diverges is quarantined and restored.
//! - `disk_full`, `disk_stalls`: disks without space, and disks that do not respond.
//! - `slow_links`: links that are slow, or lose only entries.
//! - `long_commands`, `replay`, `snapshot_times`: long work delays neither heartbeats nor clients.
//! - `recording`: what viewers get, and what they cost.
//! - `messages`: the encoding of messages between nodes, and the rejection of invalid ones.
//! - `node`, `connections`, `embedding`: `Node` with threads, sockets and files.
//! - `typed`, `durable`, `durable_node`, `leadership`, `backup`, `traps`: what a program builds on a node.
//! - `sound_programs`, `shapes`, `upgrades`, `dropped_fields`, `rehearsals`, `loans`, `service_life`: an app through its types, versions, sizes and accidents; `apps` is their cluster.
//! - `test_cluster`: it finds the bugs that are planted in a machine.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test that fails may panic")]

#[path = "../../examples/counter.rs"]
mod example_counter;
#[expect(dead_code, reason = "its `main` only prints the result")]
#[path = "../../examples/nondeterminism.rs"]
mod example_nondeterminism;
#[path = "../../../../tests/compat/library/shapes.rs"]
mod generated;
#[path = "../../examples/redb_http/store.rs"]
mod redb_store;

mod admission;
mod apps;
mod backup;
mod cluster;
mod commands;
mod connections;
mod copied_disks;
mod disk_full;
mod disk_stalls;
mod dropped_fields;
mod durable;
mod durable_node;
mod embedding;
mod feature_level;
mod formation;
mod importer;
mod leader_changes;
mod leadership;
mod lease_reads;
mod ledger;
mod loans;
mod long_commands;
mod lost_entries;
mod machine;
mod membership;
mod messages;
mod moved_members;
mod node;
mod random;
mod reads;
mod recording;
mod rehearsals;
mod replay;
mod router;
mod service_life;
mod serving;
mod shapes;
#[path = "../../../../tests/harness/share.rs"]
mod share;
mod slow_links;
mod slow_machines;
mod snapshot_ahead;
mod snapshot_times;
mod sound_programs;
mod state_check;
mod succession;
mod test_cluster;
mod transfers;
mod traps;
mod trio;
mod two_histories;
mod typed;
mod upgrades;

/// The example in the documentation runs, and stays as short as promised.
#[test]
fn example_counter_runs_and_has_at_most_40_lines() {
    example_counter::main().unwrap();
    let lines = include_str!("../../examples/counter.rs").lines().filter(|line| !line.trim().is_empty());
    assert!(lines.count() <= 40);
}

/// A doctest runs it.
#[test]
fn first_example_of_the_readme_has_at_most_50_lines() {
    let example = include_str!("../../README.md").split("```").nth(1).unwrap().strip_prefix("rust").unwrap();
    assert!(example.lines().filter(|line| !line.trim().is_empty()).count() <= 50);
}
