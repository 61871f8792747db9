//! Real servers for tests: the programs themselves, on free ports and real disks, killed when dropped.
//!
//! A test waits for something that happens, such as a line of a server's output, or polls with [`patience::until`]. Timeouts
//! only make a test fail instead of hang, and are far longer than a slow machine needs.
//!
//! A test that fails prints the logs of its servers and keeps their folder.

pub mod archive;
pub mod bench;
pub mod cluster;
pub mod counter;
pub mod ctl;
pub mod disks;
pub mod etcd;
pub mod etcd_bulk;
pub mod etcd_calls;
pub mod etcdctl;
pub mod http;
pub mod load;
pub mod node;
pub mod noise;
pub mod programs;
pub mod redis;
pub mod releases;
pub mod sessions;
pub mod shorthand;
pub mod sites;
pub mod stalled;
pub mod upgrade;
pub mod workspace;

pub use cluster::Cluster;
pub use counter::Counter;
pub use ctl::{Answer, Ctl, Script};
pub use load::Load;
pub use node::{Node, Started, raftd};
pub use raftd_local::patience;
pub use redis::Redis;
pub use sites::Sites;
pub use stalled::Stalled;

/// Compiles the examples in the README of `raftd`, which may not depend on `kv-client` itself.
#[cfg(doctest)]
#[doc = include_str!("../../crates/raftd/README.md")]
struct ReadmeOfRaftd;

/// A program that follows the last release's user docs keeps working.
#[cfg(doctest)]
#[doc = include_str!("../compat/examples.md")]
struct ExamplesOfLastRelease;
