//! The database's logic: it joins `kv-store` and `raft-node`, which do not know each other.
//!
//! ```no_run
//! use kv_service::{ClientService, KvMachine, ServiceLimits, ServiceSettings};
//! use raft_node::network::Network;
//! use raft_node::{Node, NodeConfig};
//!
//! let service = ClientService::new(ServiceSettings::default());
//! let node = Node::start_behind(Network::default(), NodeConfig::alone("data"), KvMachine::new(), service)?;
//! println!("clients of `kv-client` connect to {}", node.address());
//! # Ok::<(), raft_node::StartError>(())
//! ```
//!
//! [`KvMachine`] is the store as a node's state machine, and [`ClientService`] turns the frames of clients into requests to that
//! node. Neither does I/O or reads a clock, so the simulator runs what the server runs. The crate `raftd` adds TLS, logins by
//! password, HTTP and the etcd API; to embed the database in a program, use that.
//!
//! | module | decides |
//! |---|---|
//! | `service` | what happens to each request; start here |
//! | `machine` | how the node applies entries to the store and to the data of Redis clients, and takes and restores snapshots |
//! | `observer`, `redis_lease` | what the thread for Redis clients learns about the node |
//! | `settings`, `level` | which requests this node's settings and the cluster's feature level allow |
//! | `users`, `passwords`, `sender_network` | who sends a request, and whether it is allowed |
//! | `strangers` | what another host gets while there are no users |
//! | `clocks` | which time of day counts if the clocks of the voters differ |
//! | `audit` | what is logged about a request |
//! | `reads`, `lease_reads` | how recent the state must be that a read sees |
//! | `pins` | how long a compacted revision stays in memory for a reader or a watch |
//! | `watch_requests`, `watch` | which watches this node serves, and which events they receive |
//! | `members`, `backup`, `log_copy` | the answers about members, the pieces of a backup, and the entries for an archive |
//! | `cluster` | the parts of those answers that do not depend on the store |
//! | `transfers` | the order of the requests for many parts of a backup, the log or a listing |
//! | `redis_data` | the answers about the data of Redis clients: its size, its hash and its keys |
//! | `recording` | who sees how much of the protocol's events |
//! | `maintenance` | when the leader proposes compactions, expiries and the quota |
//! | `shared_quota` | how much of a shared quota the data of Redis clients leaves to the store |
//! | `latencies`, `clients`, `slow_log`, `waits` | what is measured: of all requests, of each connection, and of a slow request |
//! | `request`, `context`, `response`, `errors` | what all of them work with: a request in progress, the node, and the answers |

mod audit;
mod backup;
mod catch_up;
mod clients;
pub mod clocks;
pub mod cluster;
mod context;
mod errors;
pub mod latencies;
mod lease_reads;
mod level;
mod log_copy;
mod machine;
mod maintenance;
mod members;
mod memory;
mod observer;
mod orders;
mod passwords;
mod pins;
mod reads;
mod recording;
mod redis_data;
mod redis_lease;
mod request;
mod response;
mod sender_network;
mod service;
mod settings;
mod shared_quota;
mod slow_log;
mod strangers;
mod transfers;
mod users;
mod waits;
mod watch;
mod watch_requests;
mod wording;

pub use audit::{AuditLine, AuditLog};
pub use clients::ForeignClients;
pub use log_copy::Archivers;
pub use machine::MachineCheck;
pub use machine::{KvMachine, Reply};
pub use observer::{Observed, Observer};
pub use passwords::{DerivedKey, HashMemory, PasswordJob, hash_password, is_no_password, no_password};
pub use redis_lease::RedisLease;
pub use request::{ClientRequest, Waiting};
pub use sender_network::network_of;
pub use service::ClientService;
pub use settings::{DEFAULT_HISTORY_AGE, ServiceLimits, ServiceSettings};
pub use slow_log::{SlowLine, SlowPace};
pub use users::REDIS_USER;
pub use users::TokenLife;

/// The README's example is compiled as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
