//! What the transport knows about a client.

use std::net::SocketAddr;

/// The other side of a client's connection. The default is an anonymous caller in this process.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Caller {
    /// Its address; `None` if the connection does not cross a network.
    pub address: Option<SocketAddr>,
    /// Whether the connection uses TLS.
    pub is_encrypted: bool,
    /// The user that the transport vouches for, such as the common name of a verified certificate.
    pub user: Option<String>,
}

impl Caller {
    /// An anonymous caller on a plaintext connection.
    #[must_use]
    pub const fn at(address: SocketAddr) -> Self {
        Self { address: Some(address), is_encrypted: false, user: None }
    }

    /// Whether the connection is encrypted or stays on this machine, so that it may carry a password.
    #[must_use]
    pub fn is_confidential(&self) -> bool {
        self.is_encrypted || self.address.is_none_or(|address| address.ip().to_canonical().is_loopback())
    }
}
