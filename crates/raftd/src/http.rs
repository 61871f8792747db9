//! HTTP/1 and HTTP/2, for whatever is served over them. This runs on the HTTP threads, and knows none of the gateways.
//!
//! | file | decides |
//! |---|---|
//! | `connection` | the limits of a connection, and when it ends |
//! | `abandonment` | whether an HTTP/1 client has timed out |
//! | `visit` | what its requests share |
//! | `http2` | how requests and responses travel in HTTP/2 |
//! | `guards`, `rejection_log` | which requests a foreign web page may have caused, and which of those are logged |
//! | `probes` | the verdicts of `/livez`, `/readyz` and `/health` |
//! | `request`, `response` | the bodies and the common headers |

mod abandonment;
mod connection;
mod guards;
mod http2;
pub(crate) mod probes;
mod rejection_log;
mod request;
pub(crate) mod response;
#[cfg(test)]
mod tests;
mod visit;

pub(crate) use self::connection::{Site, limits, serve};
pub(crate) use self::guards::Guards;
pub(crate) use self::http2::{BodyRoom, STREAM_WINDOW_BYTES};
pub(crate) use self::request::RequestBody;
pub(crate) use self::visit::Visit;
