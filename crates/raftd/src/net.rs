//! How a connection reaches the server: through the one port that serves every protocol, or through the socket in the data
//! directory.
//!
//! | file | content |
//! |---|---|
//! | `router` | passes each connection on the port to the node, to HTTP or to Redis; start here |
//! | `detection` | recognizes a protocol by its first bytes |
//! | `tls`, `pace` | the certificates, and the rate of handshakes |
//! | `silence` | ends the connections of clients whose host has vanished |
//! | `http_threads` | the threads that serve HTTP connections |
//! | `expected_id` | the ID by which a cluster dials a node that has none yet |
//! | `peer_dialer`, `http_client`, `livez` | connections to other members beside the node's links, and what is asked there |
//! | `root_socket` | the socket whose clients are `root` |

mod detection;
mod expected_id;
pub(crate) mod http_client;
mod http_threads;
mod livez;
mod pace;
mod peer_dialer;
mod root_socket;
mod router;
mod silence;
mod tls;

pub(crate) use self::detection::{Detected, read_proxy_header};
pub(crate) use self::expected_id::expected_id;
pub(crate) use self::http_threads::{HttpConnection, HttpThreads};
pub(crate) use self::livez::Livez;
pub(crate) use self::pace::MAX_HANDSHAKES_PER_SECOND;
pub(crate) use self::peer_dialer::PeerDialer;
pub(crate) use self::root_socket::RootSocket;
pub(crate) use self::router::{Handlers, ProtocolRouter, ServeRedis};
pub(crate) use self::silence::MAX_SILENCE;
pub(crate) use self::tls::Tls;
