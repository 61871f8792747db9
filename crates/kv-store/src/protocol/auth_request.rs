//! Requests about users, and their responses. A wire format: variants are only ever appended.

use std::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::envelope::decode_whole;
use super::{EnvelopeError, SessionHeader};
use crate::encoding::encoded;
use crate::model::{Change, Directory, Password, Stamp};

/// The first byte of a request. No envelope has this version.
pub(super) const MARK: u8 = 0x80;

/// A request about users.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum AuthRequest {
    /// Authenticates the connection by a password.
    Password {
        /// The user.
        user: String,
        /// Its password.
        password: Password,
    },
    /// Authenticates the connection by a token, which costs no password hash.
    Token {
        /// The user.
        user: String,
        /// A token that any node of the cluster has issued.
        token: Token,
    },
    /// Returns the [`AuthStatus`].
    Status,
    /// Returns the [`Directory`].
    List,
    /// Changes users or roles, once however often it is retried.
    Change {
        /// As in an envelope.
        session: SessionHeader,
        /// The change.
        change: Change,
    },
}

impl AuthRequest {
    /// The payload of the request.
    pub fn to_payload(&self) -> Bytes {
        encoded(&(MARK, self))
    }

    /// Reads the payload of a write; `None` if it is not marked as such a request.
    pub fn from_payload(payload: &[u8]) -> Option<Result<Self, EnvelopeError>> {
        payload.strip_prefix(&[MARK]).map(decode_whole)
    }
}

/// The response to an [`AuthRequest`]. A change has none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum AuthResponse {
    /// The connection is authenticated, and this token authenticates further ones.
    Authenticated(Token),
    /// Nothing was verified, as users are not enabled.
    NotEnabled,
    /// To [`AuthRequest::Status`].
    Status(AuthStatus),
    /// To [`AuthRequest::List`].
    Directory(Directory),
}

impl AuthResponse {
    /// The payload of the response.
    pub fn to_payload(&self) -> Bytes {
        encoded(self)
    }

    /// Reads the payload of a response; `None` if it has none of this version.
    pub fn from_payload(payload: &[u8]) -> Option<Self> {
        postcard::from_bytes(payload).ok()
    }
}

/// Stands for a user's current password until it expires. It is never printed.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Token {
    /// Its end, in cluster time.
    pub expires: Stamp,
    /// What servers verify.
    pub proof: [u8; 32],
}

impl Token {
    /// A token of these parts.
    pub const fn new(expires: Stamp, proof: [u8; 32]) -> Self {
        Self { expires, proof }
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Token(..)")
    }
}

/// Whether users are enabled, and who asks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AuthStatus {
    /// Whether requests need a user.
    pub is_enabled: bool,
    /// The user of the connection, while they do.
    pub user: Option<String>,
}
