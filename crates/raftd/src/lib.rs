//! The `raftd` server as a library. The binary only calls [`main_with`]. A program that embeds the database starts a
//! [`Server`]:
//!
//! ```
//! # #[tokio::main]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let data_dir = tempfile::tempdir()?;
//! let server = raftd::Server::single_node(data_dir.path()).set("quota-bytes", "1GiB").start().await?;
//! let client = server.client()?; // reaches the server through memory
//! client.set("color", "green").await?;
//! println!("raftctl, etcdctl and Prometheus connect to {}", server.address());
//! server.shutdown().await?;
//! # Ok(())
//! # }
//! ```
//!
//! | module | content |
//! |---|---|
//! | `process` | the binary: its command line ([`cli`]), signals, systemd and reloads |
//! | [`server`] | how one server starts, serves and stops, in the binary or embedded |
//! | [`config`], [`units`] | the table of settings, their sources and their validation |
//! | `net`, `http` | one port for every protocol, and TLS; HTTP with its guards and probes |
//! | `clients` | what every protocol shares: admission, logins, the open connections and the account of requests |
//! | `gateways` | one folder for each protocol beside the native one: etcd, Redis, the HTTP API and the live view |
//! | `metrics` | the samples of the node behind metrics and probes |
//! | `data_dir` | whose data a directory holds |
//! | [`logging`], [`exit`] | the log, which never blocks the server; errors and their exit statuses |
//! | `platform` | what only Linux has, and its portable form |
//! | `compat` | [`start`] and the other released ways to start a server |
//!
//! What the server does with a request is decided in the crate `kv-service`. The subcommands that work on files are in
//! `raftd-tools`.

#[cfg_attr(not(feature = "redis"), expect(dead_code, reason = "only Redis clients use some of it"))]
mod clients;
pub mod config;
mod data_dir;
pub mod exit;
pub mod fuzzing;
mod gateways;
mod http;
pub mod logging;
mod metrics;
mod net;
mod node_only;
mod platform;
mod process;
pub mod server;

pub use kv_service::ServiceLimits;
pub use node_only::{start, start_on};
pub use process::{cli, main_with};
pub use raft_node::{Listeners, NodeConfig, NodeId, StartError};
pub use raftd_syntax::units;
pub use server::{Database, Server, ServerBuilder};

/// The store as a state machine, from the crate `kv-service`.
pub mod machine {
    pub use kv_service::{KvMachine, Reply};
}

/// The service for clients, from the crate `kv-service`.
pub mod service {
    pub use kv_service::{ClientRequest, ClientService, ServiceLimits, ServiceSettings, Waiting};
}
