//! The decisions of one Raft server: the protocol, joined with a state machine, the requests of clients and a disk.
//!
//! A *driver* starts a [`Server`](server::Server), reports each [`Event`](server::event::Event) to it, and carries out the
//! [`Work`](replica::work::Work) that it returns. `raft-node` is the driver with real sockets, threads and clocks. The test cluster and
//! the simulator are the others.
//!
//! **Invariant:** nothing here opens a socket or a file, starts a thread, reads a clock or draws a random number. `clippy.toml` bans
//! those calls, so a run depends only on its events, its seed and the driver's stopwatch, which can end an iteration early.
//!
//! | module | responsible for |
//! |---|---|
//! | [`server`] | the one way in and out: events, work, and the service that answers clients |
//! | [`replica`] | all decisions, with one folder for each topic |
//! | [`machine`] | what a replica needs of a state machine |
//! | [`disk`] | the jobs for a disk, and how to do them on a `raft_storage::Disk` that the driver supplies |
//! | [`messages`] | answers to clients, and messages between nodes with their frames |
//! | [`observe`] | log lines, counters and recordings |
//! | [`guards`] | for tests: each safety mechanism, and the faults for which it may act |
//!
//! This crate is internal. Programs import what they need of it from `raft-node`.

pub mod config;
pub mod disk;
pub mod error;
pub mod guards;
pub mod machine;
pub mod messages;
pub mod observe;
pub mod replica;
pub mod server;
