//! How a connection reaches the server: through the one port that serves every protocol, through memory, or through the
//! socket in the data directory.
//!
//! | file | content |
//! |---|---|
//! | `router` | passes each connection on the port to the node, to HTTP or to Redis; start here |
//! | `protocol` | recognizes a protocol by its first bytes |
//! | `tls`, `pace`, `policy` | the certificates, the rate of handshakes, and what a handshake entitles a connection to |
//! | `http_threads` | the threads that serve HTTP connections |
//! | `redis_door` | which Redis clients get in |
//! | `local_clients` | clients in this process: those of the etcd API, the live view and an embedding program |
//! | `expected_id` | the ID by which a cluster dials a node that has none yet |
//! | `peer_http` | HTTP connections to other members |
//! | `root_socket` | the socket whose clients are `root` |
//! | `connection_counts` | what the metrics report about connections |

mod connection_counts;
mod expected_id;
mod http_threads;
#[path = "clients/local.rs"]
mod local_clients;
mod pace;
#[path = "net/peer_dialer.rs"]
mod peer_http;
#[path = "clients/admission.rs"]
mod policy;
#[path = "net/detection.rs"]
mod protocol;
mod redis_door;
mod root_socket;
mod router;
mod tls;

pub(crate) use self::connection_counts::ConnectionCounts;
pub(crate) use self::expected_id::expected_id;
pub(crate) use self::http_threads::{HttpConnection, HttpThreads, ServeHttp};
pub(crate) use self::local_clients::{Arrivals, LocalClientError, LocalClients};
pub(crate) use self::pace::MAX_HANDSHAKES_PER_SECOND;
pub(crate) use self::peer_http::PeerHttp;
pub(crate) use self::policy::Restriction;
pub(crate) use self::protocol::{Protocol, read_proxy_header};
#[cfg(feature = "redis")]
pub(crate) use self::redis_door::{RedisConnection, ServeRedis};
pub(crate) use self::root_socket::RootSocket;
pub(crate) use self::router::{ProtocolRouter, max_foreign_connections};
pub(crate) use self::tls::Tls;
