//! HTTP/1 and HTTP/2: metrics, probes and the version.
//!
//! Runs on the listener's runtime, and reaches the node only through the samples of `metrics`.
//!
//! | file | decides |
//! |---|---|
//! | `connection` | the limits of a connection, and when it ends |
//! | `guards` | which requests a foreign web page may have caused |
//! | `routes` | the response to each request |

mod connection;
mod guards;
mod routes;
#[cfg(test)]
mod tests;

pub(crate) use self::connection::{limits, serve};
pub(crate) use self::routes::Routes;
