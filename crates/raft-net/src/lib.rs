//! Frames over TCP: for a protocol of your own, and for the servers of a Raft cluster.
//!
//! ```
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> std::io::Result<()> {
//! use raft_net::Channel;
//!
//! let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
//! let mut client = Channel::connect(listener.local_addr()?).await?;
//! let mut server = Channel::accept(&listener).await?;
//!
//! client.send(&("add", 1, 2)).await?;
//! assert_eq!(server.receive().await?, Some(("add".to_owned(), 1, 2)));
//! # Ok(())
//! # }
//! ```
//!
//! | to | use |
//! |---|---|
//! | exchange messages between two programs | [`Channel`] |
//! | put frames on another transport | [`Frame`], or [`FrameCodec`] with tokio-util's `Framed` |
//! | connect the servers of a cluster on `raft-core`, and accept their clients | `peer::Transport`, with the feature `peer` |
//! | speak raftd's own handshake, and decide who may connect | [`connections`] |
//!
//! A *frame* has a length prefix, a checksum, a header encoded with postcard, and a raw payload, which is never encoded again.
//! `docs/internals/formats-wire.md` has the bytes.
//!
//! **Bounds.** The size of a frame is checked before memory is allocated, which then grows as bytes arrive. A handshake
//! has 4 KiB a frame and a time limit. A link's queue is limited in frames and in bytes; when it is full, frames are
//! rejected at once, and the protocol resends what matters.
//!
//! **Hostile input.** No input can make this crate panic. Invalid input has a named error and ends the connection, as
//! the beginning of the next frame is unknown.

// Frames and messages also compile for WebAssembly, where the test cluster of `raft-node` uses them.
#![cfg_attr(not(unix), allow(dead_code, unused_imports, reason = "the Unix parts use them"))]

mod backoff;
#[cfg(unix)]
mod channel;
#[cfg(unix)]
mod dial;
mod frame;
mod handshake;
#[cfg(unix)]
mod in_process;
#[cfg(unix)]
mod names;
#[cfg(unix)]
mod pause_detector;
#[cfg(feature = "peer")]
pub mod peer;
#[cfg(unix)]
mod platform;
#[cfg(unix)]
mod progress;
mod read_size;
#[cfg(unix)]
mod resolver;
#[cfg(unix)]
mod socket;
#[cfg(unix)]
mod stream;
#[cfg(unix)]
mod unix;
mod workers;

#[cfg(unix)]
pub use channel::Channel;
pub use frame::{Frame, FrameCodec, FrameError, FrameKind, PREFIX_BYTES, UnreadableFields};

// Hidden so that the first page lists each name once, under its topic.
#[doc(hidden)]
pub use self::{connections::*, sockets::*};

/// The handshake with which the clients and servers of raftd begin a connection. These names are also in the crate's root.
///
/// Use [`connect`] and [`accept`]. The other forms add announcements, TLS, or a memory of addresses.
pub mod connections {
    #[cfg(unix)]
    pub use crate::dial::{Dialer, connect, connect_announcing, host_of};
    pub use crate::handshake::{
        AcceptError, AcceptLimits, Announcement, ConnectError, HandshakeError, HandshakeRefusal, Hello, LinkKind,
        MAGIC, OtherProtocol, PROTOCOL_VERSIONS, PeerHello, Role, VersionRange, Welcome, accept_stream,
    };
    #[cfg(unix)]
    pub use crate::handshake::{Connection, StreamConnection, accept, accept_announcing};
}

/// What lies below the frames: TCP, Unix sockets, TLS, and name lookup. These names are also in the crate's root.
pub mod sockets {
    pub use crate::backoff::Backoff;
    #[cfg(unix)]
    pub use crate::in_process::InProcess;
    #[cfg(unix)]
    pub use crate::names::Lookup;
    #[cfg(unix)]
    pub use crate::progress::{acknowledged_bytes, unacknowledged_for, write_out};
    #[cfg(unix)]
    pub use crate::resolver::{resolve, start_resolver};
    #[cfg(unix)]
    pub use crate::socket::{BACKLOG, allow_slow_reader, listen, listen_on_ipv6_only};
    #[cfg(unix)]
    pub use crate::stream::{Encrypting, Encryption, Socket, Stream, Writer};
    #[cfg(unix)]
    pub use crate::unix::{listen_privately, socket_path};
}

/// Compiles and runs the README's examples as tests.
#[cfg(all(doctest, feature = "peer"))]
#[doc = include_str!("../README.md")]
struct Readme;

/// What only raftd's own crates need. It may change in any release.
pub mod internal {
    pub use crate::handshake::Promises;
    #[cfg(unix)]
    pub use crate::pause_detector::PauseDetector;
    pub use crate::read_size::ReadSize;
    #[cfg(unix)]
    pub use crate::stream::WeakSocket;
    pub use crate::workers::Workers;
}
