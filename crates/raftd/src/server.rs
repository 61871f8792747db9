//! One server: a node with the key-value store, behind a port that serves every protocol. To run one in your program, use
//! [`Server`].
//!
//! The binary and [`Server`] start, serve and stop with the same code, which changes nothing that belongs to the whole
//! process.
//!
//! | file | content |
//! |---|---|
//! | `startup` | connects the parts of a server, and recovers its node; start here |
//! | `parts` | the clients, the gateways and the metrics, in the order in which they are built |
//! | `running` | the server until it has stopped |
//! | `node` | how the settings configure the node and its service |
//! | `reload`, `password_thread`, `threads` | the work that would block the others |
//! | `embedded` | [`Server`] and [`ServerBuilder`] |

mod embedded;
mod node;
mod parts;
mod password_thread;
mod reload;
mod running;
mod startup;
mod threads;

pub use self::embedded::{Server, ServerBuilder};
pub use self::node::Database;
pub(crate) use self::node::{initial_root, start_node};
pub(crate) use self::parts::Parts;
pub(crate) use self::reload::start_reloading;
pub(crate) use self::startup::Startup;
pub(crate) use self::threads::{block_on, on_a_thread};
