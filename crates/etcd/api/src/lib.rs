//! The etcd v3 API on the wire. It knows nothing of raftd.
//!
//! ```
//! use etcd_api::{Message, PutRequest};
//!
//! let put = PutRequest::from_json(br#"{"key": "YQ==", "prevKv": true, "lease": "7"}"#).unwrap();
//! assert_eq!((&*put.key, put.prev_kv, put.lease), (&b"a"[..], true, 7));
//! assert_eq!(put.to_json(), r#"{"key":"YQ==","lease":"7","prev_kv":true}"#);
//! ```
//!
//! | module | content |
//! |---|---|
//! | `messages`, `method` | the messages, and the methods that take them |
//! | `json`, `number` | protobuf's JSON mapping |
//! | `depth` | the limit on nesting, in both encodings |
//! | `grpc`, `status` | gRPC's frames and errors |
//! | `client` | a client of one server |
//! | `snapshot` | the files of `etcdctl snapshot save` |

mod client;
mod depth;
pub mod grpc;
mod json;
mod messages;
mod method;
mod number;
pub mod snapshot;
mod status;

pub use client::{Client, Responses};
pub use json::Message;
pub use messages::*;
pub use method::Method;
pub use status::{Code, Status};

/// The README's examples are compiled as tests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
