//! The sockets: how requests reach a server, and how responses and events come back. What to send where, and when to retry,
//! is decided in `call` and `watch`.
//!
//! | module | responsible for |
//! |---|---|
//! | `pool` | opening connections on demand, and sharing them |
//! | `opening` | one attempt to connect, which outlasts those who wait for it and measures the round trip |
//! | `race` | waiting for the first of several such attempts |
//! | `connection` | one socket, with its reading and its writing task |
//! | `wait`, `silence` | when a request is given up, and when a connection is |
//! | `in_flight` | matching responses and events to the requests and watches of a connection |
//! | `feed` | the bounded buffer between a connection and one watch |
//! | `credentials`, `tls` | authenticating a connection, and encrypting it |

pub(crate) mod connection;
pub(crate) mod credentials;
pub(crate) mod feed;
mod in_flight;
mod opening;
pub(crate) mod pool;
pub(crate) mod race;
mod silence;
pub(crate) mod slots;
pub(crate) mod tls;
pub(crate) mod wait;
