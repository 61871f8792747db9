//! Serves Redis clients for one node, on a thread of its own.
//!
//! ```text
//! client ─▶ follower: relay ─┐
//! client ────────────────────┴▶ leader: executor ── entries ──▶ node ─▶ log ─▶ every node's map
//! ```
//!
//! A connection only moves bytes between its socket and an *upstream*. On the leader that is the executor. On a follower it is
//! the link to the leader, which all its connections share. When an upstream ends, its connections move to the next. This crate is
//! a part of raftd.
//!
//! | module | content |
//! |---|---|
//! | `gateway` | the thread, and which upstream it has; start here |
//! | `connection`, `attachment` | one client's socket; its time at one upstream |
//! | `window`, `acknowledgements` | how far a socket is read ahead; which replies have reached its host |
//! | `epoch` | the executor as an upstream |
//! | `relay` | the link as an upstream, and the leader's end of it |
//! | `closed` | the log and the counts of connections that the server ends |
//! | `upstream`, `node`, `host`, `clock` | what these exchange, what they need from the node and report to it, and the time |

mod acknowledgements;
mod attachment;
mod clock;
mod closed;
mod connection;
mod epoch;
mod gateway;
mod host;
mod node;
mod relay;
mod upstream;
mod window;

pub use gateway::Gateway;
pub use node::{Caller, Node, Route, View};
pub use node::{ClientGuard, Condition};
pub use relay::RELAY_MAGIC;

/// The README's example is compiled as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
