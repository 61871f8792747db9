//! The network protocol: frames, the handshake, and links between servers, over TCP.
//!
//! ```
//! use bytes::{Bytes, BytesMut};
//! use raft_net::{Frame, FrameKind};
//!
//! let frame = Frame { kind: FrameKind::Request, group: 0, header: Bytes::from("fields"), payload: Bytes::from("data") };
//! let mut wire = BytesMut::new();
//! frame.encode(&mut wire, 2 << 20)?;
//! assert_eq!(Frame::decode(&mut wire, 2 << 20)?, Some(frame));
//! # Ok::<(), raft_net::FrameError>(())
//! ```
//!
//! A *frame* ([`Frame`]) has a length prefix, a checksum, a header encoded with postcard, and a raw payload. Commands
//! travel in the payload, so they are never re-encoded between a client and the disks of all members. A *connection*
//! begins with a handshake ([`connect`], [`accept`]). Then clients and servers exchange frames. *Links* between servers
//! (feature `peer`) carry them one way.
//!
//! | question | where |
//! |---|---|
//! | how does a small server get all its networking at once? | `peer::Transport` |
//! | what is on the wire, byte by byte? | `docs/internals/formats-wire.md`; fixtures in `tests/it/golden` |
//! | which bytes are rejected, and with which error? | [`FrameError`], [`HandshakeError`], `peer::DecodeError` |
//! | who may connect? | decided by the closure given to [`accept`], and by the check of a link |
//! | how is a name with slow name servers or unreachable addresses dialled? | [`Dialer`] |
//! | what if a peer is unreachable, slow or restarted? | `peer::open_link` |
//!
//! **Bounds.** The size of a frame is checked before memory is allocated, which then grows as bytes arrive. A handshake
//! has 4 KiB a frame and a time limit. A link's queue is limited in frames and in bytes; when it is full, frames are
//! rejected at once, and the protocol resends what matters.
//!
//! **Hostile input.** No input can make this crate panic. Invalid input has a named error and ends the connection, as
//! the beginning of the next frame is unknown.
//!
//! TLS is a layer below the frames: a [`Stream`] carries them, and an [`Encryption`] wraps it. The contents of client
//! requests are defined elsewhere.

// Frames and messages also compile for WebAssembly, where the test cluster of `raft-node` uses them.
#![cfg_attr(not(unix), allow(dead_code, unused_imports, reason = "the Unix parts use them"))]

mod backoff;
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
#[cfg(unix)]
mod resolver;
#[cfg(unix)]
mod socket;
#[cfg(unix)]
mod stream;
#[cfg(unix)]
mod unix;
mod workers;

pub use backoff::Backoff;
#[cfg(unix)]
pub use dial::{Dialer, connect, connect_announcing, host_of};
pub use frame::{Frame, FrameCodec, FrameError, FrameKind, PREFIX_BYTES, UnreadableFields};
pub use handshake::{
    AcceptError, AcceptLimits, Announcement, ConnectError, HandshakeError, HandshakeRefusal, Hello, LinkKind, MAGIC,
    OtherProtocol, PROTOCOL_VERSIONS, PeerHello, Role, VersionRange, Welcome, accept_stream,
};
#[cfg(unix)]
pub use handshake::{Connection, StreamConnection, accept, accept_announcing};
#[cfg(unix)]
pub use in_process::InProcess;
#[cfg(unix)]
pub use names::Lookup;
#[cfg(unix)]
pub use progress::{acknowledged_bytes, unacknowledged_for, write_out};
#[cfg(unix)]
pub use resolver::{resolve, start_resolver};
#[cfg(unix)]
pub use socket::{BACKLOG, allow_slow_reader, listen, listen_on_ipv6_only};
#[cfg(unix)]
pub use stream::{Encrypting, Encryption, Socket, Stream, Writer};
#[cfg(unix)]
pub use unix::{listen_privately, socket_path};

/// Compiles and runs the README's examples as tests.
#[cfg(all(doctest, feature = "peer"))]
#[doc = include_str!("../README.md")]
struct Readme;

/// What only raftd's own crates need. It may change in any release.
pub mod internal {
    pub use crate::handshake::Promises;
    #[cfg(unix)]
    pub use crate::pause_detector::PauseDetector;
    #[cfg(unix)]
    pub use crate::stream::WeakSocket;
    pub use crate::workers::Workers;
}
