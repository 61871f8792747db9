//! What comes from outside, as anything: the bodies of the fuzz targets.
//!
//! Each target is a plain function that takes any bytes and panics if something does not hold that must. `cargo xtask fuzz`
//! runs them under libFuzzer; `cargo test` plays the committed corpora, and some thousand mutations of them, on a stable
//! toolchain.
//!
//! | file | what comes in | what must hold, beside that nothing panics |
//! |---|---|---|
//! | `peers` | what other servers send | frames and messages are written again as they were read; a server goes on |
//! | `clients` | what clients send, and servers answer | the same; each request is answered once |
//! | `etcd` | requests of etcd's clients; operations | both encodings agree; a store that has applied them is restored the same |
//! | `etcd_snapshot` | a snapshot of etcd | what is accepted is a sound store |
//! | `redis` | bytes, commands and scripts of Redis clients | any cut gives the same requests; replicas agree; no script affects the next |
//! | `log` | a segment of the log | reading and opening agree; what was opened is in order, and takes entries |
//! | `damage` | sectors that a disk has lost | what is read is what was written, or the floor tells that more was |
//! | `snapshot` | the file of a snapshot, the state in it | what is taken for whole is the same when it is written again |
//! | `archive` | an object of an archive | what is accepted has the entries that its name promises |
//! | `text` | configurations, lines of the REPL, transactions | what is read and written again is read the same |
//!
//! Mutations rarely hit on a checksum. So every input is tried twice: as it is, and with its checksums put right.

mod archive;
mod clients;
mod damage;
mod etcd;
mod etcd_snapshot;
mod foreign;
mod log;
mod numbers;
mod peers;
mod redis;
pub mod seeds;
mod server;
mod snapshot;
mod text;
mod users;
mod wire;

pub use archive::archive;
pub use clients::client_frames;
pub use damage::damage;
pub use etcd::etcd;
pub use etcd_snapshot::etcd_snapshot;
pub use foreign::foreign;
pub use log::log;
pub use peers::peer_frames;
pub use redis::{redis_commands, redis_frames, redis_scripts};
pub use snapshot::{snapshot, state};
pub use text::{configuration, repl_line, transaction};
pub use users::users;

/// The body of a target.
pub type Body = fn(&[u8]);

/// All targets by name. `corpus` has a file for each.
pub const TARGETS: [(&str, Body); 17] = [
    ("archive", archive),
    ("client_frames", client_frames),
    ("configuration", configuration),
    ("damage", damage),
    ("etcd", etcd),
    ("etcd_snapshot", etcd_snapshot),
    ("foreign", foreign),
    ("log", log),
    ("peer_frames", peer_frames),
    ("redis_commands", redis_commands),
    ("redis_frames", redis_frames),
    ("redis_scripts", redis_scripts),
    ("repl_line", repl_line),
    ("snapshot", snapshot),
    ("state", state),
    ("transaction", transaction),
    ("users", users),
];
