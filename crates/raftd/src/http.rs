//! HTTP/1 and HTTP/2: metrics, probes, the version, the live view, the HTTP API with its data browser, and the way to the etcd API (`etcd-gateway`).
//!
//! This runs on the HTTP threads, and reaches the node only through the samples of `metrics` and the local clients of `net`.
//!
//! | file | decides |
//! |---|---|
//! | `basic_auth` | which user a request names |
//! | `clients` | what `raftctl clients` shows of the connections |
//! | `connection` | the limits of a connection, and when it ends |
//! | `data_page` | the files of the data browser |
//! | `guards` | which requests a foreign web page may have caused |
//! | `http2` | how requests and responses travel in HTTP/2 |
//! | `kv` | the HTTP API for keys |
//! | `probes` | the verdicts of `/livez`, `/readyz` and `/health` |
//! | `rejection_log` | which of their rejections are logged |
//! | `relay` | how the live view gets the events of a member that the browser does not reach |
//! | `routes` | the response to each request |
//! | `view` | the requests of the live view |

#[path = "clients/basic_auth.rs"]
mod basic_auth;
#[path = "clients/registry.rs"]
mod clients;
mod connection;
#[path = "gateways/kv/data_page.rs"]
mod data_page;
mod guards;
mod http2;
#[path = "gateways/kv.rs"]
mod kv;
mod probes;
mod rejection_log;
#[path = "gateways/view/relay.rs"]
mod relay;
mod request;
mod response;
#[path = "gateways/routes.rs"]
mod routes;
#[cfg(test)]
mod tests;
#[path = "gateways/view.rs"]
mod view;

pub(crate) use self::connection::{limits, serve};
pub(crate) use self::kv::limit as kv_limit;
pub(crate) use self::routes::Routes;
