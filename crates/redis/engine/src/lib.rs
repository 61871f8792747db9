//! Executes the commands of Redis 7.4 on the replicated map, without I/O.
//!
//! ```
//! let mut bench = redis_engine::Bench::default();
//! let client = bench.connect();
//! assert_eq!(bench.send(client, b"SET a 1\r\nINCR a\r\n"), b"+OK\r\n:2\r\n");
//! ```
//!
//! One [`Executor`] runs the requests of all clients in order, on its own copy of the map and without waiting for commits. So
//! pipelines, transactions and scripts work as in Redis. Their changes become batches, and a reply is held until all that it
//! depends on is committed. This crate is a part of raftd.
//!
//! | module | content |
//! |---|---|
//! | `executor` | the events and actions of an epoch; start here |
//! | `dependency`, `held`, `batches`, `proofs` | what a reply waits for; the replies that wait; when entries are proposed; when the state is read |
//! | `requests`, `effects`, `server` | the way of one request, what it means for other clients, and all that it works on |
//! | `turns` | the order of the writers that wait while the log is behind |
//! | `commands` | one file for each family; a command is one row (`command`) and one function |
//! | `db`, `types` | keys, expiry and rights; the layouts of lists, sorted sets, streams and HyperLogLogs |
//! | `clients`, `receipts`, `sources` | connections and what they wait for; pops whose reply may be lost; scripts |
//! | `sessions`, `resending`, `closures` | connections that outlive their executor; what goes with them; why the server ends one |
//! | `response`, `memory` | replies of any size; what waits when the memory of connections is short |
//! | `activity`, `reports`, `counters` | what clients have done: for metrics, the slow log, the audit log and `INFO` |
//! | `args`, `error`, `glob`, `limits`, `time_limit`, `environment` | what all of them use |
//! | `topology`, `declined` | the addresses that Sentinel names; what takes the place of commands such as `BGSAVE` |
//! | `replicas` | how many members have the writes of a connection, for `WAIT` |
//! | `long_double` | the arithmetic of `INCRBYFLOAT` |
//! | `inspect` | reading a copy of the map for the data browser |
//! | `bench` | an executor whose log commits at once, for tests |

mod activity;
mod args;
mod batches;
mod bench;
mod clients;
mod closures;
mod command;
mod commands;
mod counters;
mod db;
mod declined;
mod dependency;
mod effects;
mod environment;
mod error;
mod executor;
mod glob;
mod held;
pub mod inspect;
mod limits;
mod long_double;
mod memory;
mod proofs;
mod receipts;
mod replicas;
mod reports;
mod requests;
mod resending;
mod response;
mod server;
mod sessions;
mod sources;
mod time_limit;
pub mod topology;
mod turns;
mod types;

pub use batches::Request;
pub use bench::Bench;
pub use clients::Dispatch;
pub use clients::{Close, Delivery};
pub use closures::{Cause, Closures, Reason};
pub use environment::{Anybody, ClientId, Clock, Cluster, Peer, Right, Settings, Standing, User};
pub use environment::{Appearance, Host, Mode, Process};
pub use executor::{Arrival, ClientEvent, Event, Round, Setup};
pub use executor::{Executor, Statistics};
pub use limits::WINDOW_BYTES;
pub use replicas::Replicas;
pub use reports::{
    AuditRecord, Auditing, Finished, Outcome, Report, Reporting, RequestKind, SlowRequest, UnknownCommand, Usage,
    Verdict,
};
pub use server::Login;
pub use sessions::{Contact, Doubt, InputBudget, Notice, Presence, Session, SessionId, Ticket};
pub use turns::Turns;

/// The README's example is compiled as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
