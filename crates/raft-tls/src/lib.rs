//! TLS 1.2 and 1.3 for the connections of `raft-net`, by rustls.
//!
//! ```no_run
//! let tls = raft_tls::for_peers("node.pem", "node-key.pem", "ca.pem")?; // for `raft_node::Network::encrypted`
//! # Ok::<(), raft_tls::LoadError>(())
//! ```
//!
//! [`Certificates`] are a matching set of [`Files`]. A [`Context`] opens and accepts connections with the current set, and
//! finds those that a new set does not trust. Sessions are never resumed, so each connection is verified in full.
//!
//! | module | decides |
//! |---|---|
//! | `files`, `pem`, `key` | what is read from the files |
//! | `x509`, `names`, `algorithms` | what one certificate says, and which signatures can be verified |
//! | `lineage`, `trust`, `verifier` | whether the other side is trusted |
//! | `certificates`, `review` | this side's set; whether others will accept it, and whether a renewal is taken |
//! | `context`, `session` | handshakes and open connections |
//! | `problem`, `reason` | the words for a rejection |

mod algorithms;
mod certificates;
mod ciphers;
mod context;
mod files;
mod key;
mod lineage;
mod names;
mod pem;
mod problem;
mod reason;
mod review;
mod session;
mod trust;
mod verifier;
mod x509;

pub use certificates::{Certificates, Purpose};
pub use context::{Accepted, ClientHello, Context, for_peers};
pub use files::{Files, LoadError};
pub use session::Distrusted;

/// What only raftd's own crates need. It may change in any release.
pub mod internal {
    pub use crate::ciphers::TLS12_CIPHERS;
    pub use crate::review::Side;
}

/// Compiles the README's examples as tests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
