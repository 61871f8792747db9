//! The etcd v3 API in front of raftd. `docs/reference/etcd.md` says what is served, and what differs.
//!
//! ```
//! use etcd_api::{Message, TxnRequest};
//! use kv_client::{Op, Put};
//!
//! let request = TxnRequest::from_json(br#"{"success": [{"request_put": {"key": "YQ==", "value": "MQ=="}}]}"#).unwrap();
//! let plan = etcd_gateway::translate::txn::plan(&request).unwrap();
//! assert_eq!(plan.txn.then, [Op::Put(Put::new("a", "1"))]);
//! ```
//!
//! The gateway is a client that listens: it turns each call into requests of [`kv_client`], and so inherits routing to the
//! leader, users, and retries that never apply twice. gRPC and JSON share the typed handlers.
//!
//! | module | decides |
//! |---|---|
//! | `translate` | what a request means and what its response says; no I/O |
//! | `serve` | which native requests a method makes |
//! | `reading` | how the keys of a long read are selected, measured and sent, a page at a time |
//! | `gateway` | which handler gets a call, and as which user |
//! | `transport` | how messages travel in gRPC and in JSON |
//! | `websocket` | how a call in JSON travels over a WebSocket |
//! | `node` | which native client a call uses; what is known of the node |
//! | `memory` | how much calls, requests and unread responses may hold, and who is refused |
//! | `meter` | when a call counts in the metrics |
//! | `snapshot` | how the state becomes a snapshot of etcd, and the reverse |

mod allowance;
mod deadline;
mod gateway;
mod memory;
mod metadata;
mod meter;
mod node;
mod reading;
mod serve;
mod settings;
pub mod snapshot;
pub mod translate;
mod transport;
pub mod websocket;

pub use gateway::{Connection, Gateway, is_call};
pub use memory::{Account, Charge, Pool};
pub use memory::{MAX_CONNECTION_BYTES, MAX_NODE_BYTES, max_connection_bytes};
pub use meter::{Ending, Observer};
pub use node::{Caller, Connect};
pub use settings::Settings;
pub use translate::members::member_id;
pub use transport::pieces::MAX_RESPONSE_BYTES;
pub use transport::{MAX_REQUEST_BYTES, ResponseBody, STREAM_WINDOW_BYTES, is_grpc, reject};

/// The version of etcd that the gateway claims. Kubernetes asks for progress notifications only from 3.5.13 on, and
/// kubeadm 1.34 refuses a version before 3.5.24.
pub const ETCD_VERSION: &str = "3.5.33";
/// The version of the cluster that it claims.
pub const ETCD_CLUSTER_VERSION: &str = "3.5.0";

/// The README's examples are compiled as tests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
