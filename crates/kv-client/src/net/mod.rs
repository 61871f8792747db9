//! The sockets: how requests reach a server, and how responses and events come back. What to send where, and when to retry,
//! is decided in `call` and `watch`.
//!
//! | module | responsible for |
//! |---|---|
//! | `pool` | opening connections on demand, and sharing them |
//! | `connection` | one socket, with its reading and its writing task |
//! | `in_flight` | matching responses and events to the requests and watches of a connection |
//! | `feed` | the bounded buffer between a connection and one watch |
//! | `credentials`, `tls` | authenticating a connection, and encrypting it |

pub(crate) mod connection;
pub(crate) mod credentials;
pub(crate) mod feed;
mod in_flight;
pub(crate) mod pool;
pub(crate) mod tls;
