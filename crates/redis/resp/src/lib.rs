//! The Redis protocol (RESP) in its versions 2 and 3, without I/O. This crate is a part of raftd.
//!
//! ```
//! use redis_resp::Reply;
//!
//! assert_eq!(Reply::decode(b"+OK\r\n"), Ok(Some((Reply::OK, 5))));
//! ```
//!
//! | module | content |
//! |---|---|
//! | `request` | what clients send: arrays of strings, or lines |
//! | `reply` | what servers send, and its encoding in each version |
//! | `reading` | the client's side: decoding replies |
//! | `number`, `digits` | integers and floating-point numbers as Redis reads and writes them |

mod digits;
mod number;
mod reading;
mod reply;
mod request;

pub use number::{format_double, parse_double, parse_integer};
pub use reading::MalformedReply;
pub use reply::{Protocol, Reply, put_bulk, put_length};
pub use request::{Limits, ProtocolError, RequestDecoder, encode_request};

/// The README's example is compiled as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
