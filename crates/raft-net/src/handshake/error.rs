//! Errors of a handshake, on either side.

use std::io;
use std::time::Duration;

use super::message::HandshakeRefusal;
use crate::frame::{FrameError, FrameKind};

/// Why a connection could not be opened.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ConnectError {
    /// No connection could be established.
    #[error("cannot reach {address}: {source}")]
    Unreachable {
        /// The address.
        address: String,
        /// The reason.
        source: io::Error,
    },
    /// There was no response in time.
    #[error("{address} did not respond within {timeout:?}")]
    Timeout {
        /// The address.
        address: String,
        /// The time limit.
        timeout: Duration,
    },
    /// The name was not resolved in time. The next attempt may have an address.
    #[error("{address} was not resolved within {timeout:?}; check the name and the name servers")]
    Unresolved {
        /// The address.
        address: String,
        /// The time limit.
        timeout: Duration,
    },
    /// The server rejected the connection.
    #[error("{address} rejected the connection: {refusal}")]
    Refused {
        /// The address.
        address: String,
        /// The reason.
        refusal: HandshakeRefusal,
    },
    /// The other side speaks another protocol, or the connection broke.
    #[error("handshake with {address} failed: {source}")]
    Protocol {
        /// The address.
        address: String,
        /// The reason.
        source: HandshakeError,
    },
    /// The TLS handshake failed.
    #[error("TLS handshake with {address} failed: {source}")]
    Encryption {
        /// The address.
        address: String,
        /// The reason.
        source: io::Error,
    },
}

impl ConnectError {
    /// Whether the host refused the connection: no process is listening there.
    #[must_use]
    pub fn is_connection_refused(&self) -> bool {
        matches!(self, Self::Unreachable { source, .. } if source.kind() == io::ErrorKind::ConnectionRefused)
    }
}

/// Why a connection was not accepted.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum AcceptError {
    /// The handshake was not complete in time.
    #[error("no handshake within {0:?}")]
    Timeout(Duration),
    /// The connection was rejected, and the dialer was told why.
    #[error("rejected it: {0}")]
    Refused(HandshakeRefusal),
    /// The other side speaks another protocol, or the connection broke.
    #[error(transparent)]
    Protocol(#[from] HandshakeError),
}

impl AcceptError {
    /// Returns the reason that the dialer is told, if any.
    pub(super) fn refusal(&self) -> Option<HandshakeRefusal> {
        match self {
            Self::Refused(refusal) => Some(refusal.clone()),
            Self::Protocol(HandshakeError::Magic(_)) => Some(HandshakeRefusal::NotOurProtocol),
            Self::Timeout(_) | Self::Protocol(_) => None,
        }
    }
}

/// What can go wrong during a handshake.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum HandshakeError {
    /// The first bytes are those of another protocol.
    #[error("it speaks {0}, not the raftd protocol; check address and port")]
    Magic(OtherProtocol),
    /// The bytes are not a valid frame.
    #[error(transparent)]
    Frame(#[from] FrameError),
    /// The frame's kind is wrong here.
    #[error("it sent a frame of kind {0:?} during the handshake")]
    UnexpectedKind(FrameKind),
    /// The frame could not be decoded.
    #[error("its handshake is invalid: {0}")]
    Malformed(#[from] crate::UnreadableFields),
    /// A rejection for a reason that a later version has added.
    #[error("it rejected the connection for a reason unknown to this version; see its log")]
    UnknownRefusal,
    /// The acceptor chose a version that was not offered.
    #[error("it chose protocol version {0}, which was not offered; upgrade the older side")]
    VersionNotOffered(u16),
    /// The connection was closed.
    #[error("it closed the connection during the handshake")]
    Closed,
    /// The connection broke.
    #[error("the connection broke during the handshake: {0}")]
    Io(#[from] io::Error),
}

/// The protocol that the first bytes belong to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OtherProtocol {
    /// An HTTP request or response.
    Http,
    /// A TLS hello or alert.
    Tls,
    /// An unknown protocol.
    Unknown,
}

impl std::fmt::Display for OtherProtocol {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Http => "HTTP",
            Self::Tls => "TLS",
            Self::Unknown => "an unknown protocol",
        })
    }
}

impl OtherProtocol {
    /// Guesses the protocol from the bytes received so far.
    pub(super) fn of(first: &[u8]) -> Self {
        let http = [&b"GET "[..], b"POST", b"PUT ", b"HEAD", b"DELE", b"OPTI", b"PATC", b"CONN", b"PRI ", b"HTTP"];
        let tls = [[0x16, 0x03], [0x15, 0x03]];
        if http.iter().any(|word| first.starts_with(word)) {
            Self::Http
        } else if tls.iter().any(|record| first.starts_with(record)) {
            Self::Tls
        } else {
            Self::Unknown
        }
    }
}
