//! TLS 1.2 and 1.3 for the connections of `raft-net`, by rustls.
//!
//! ```no_run
//! use raft_tls::{Certificates, Context, Files, Purpose};
//!
//! let files = Files::default().with_identity("node.pem", "node-key.pem").with_trusted_ca("ca.pem");
//! let context = Context::new(Certificates::load(&files, Purpose::Peers)?); // a `raft_net::Encryption`
//! # Ok::<(), raft_tls::LoadError>(())
//! ```
//!
//! [`Certificates`] are a matching set of [`Files`]. A [`Context`] opens and accepts connections with the current set, and
//! finds those that a new set does not trust. Sessions are never resumed, so each connection is verified in full.

mod certificates;
mod context;
mod files;
mod reason;
mod session;
mod verifier;

pub use certificates::{Certificates, Purpose};
pub use context::{Accepted, ClientHello, Context};
pub use files::{Files, LoadError};
pub use session::Distrusted;

/// Compiles the README's examples as tests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
