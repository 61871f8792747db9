//! The network protocol from outside: invalid input, real loopback sockets, and fixtures of every format.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests may panic, that is how they fail")]

mod announcements;
mod channel;
mod dial;
mod frames;
mod frames_on_sockets;
mod golden;
mod handshake;
mod handshake_rejections;
#[cfg(feature = "peer")]
mod invalid_messages;
#[cfg(feature = "peer")]
mod links;
#[cfg(feature = "peer")]
mod messages;
mod rejected_dialer;
mod support;
#[cfg(feature = "peer")]
mod transport;
