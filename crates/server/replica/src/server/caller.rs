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
    /// Whether this process has opened the connection for a client of another protocol. It takes none of the
    /// `ClientSlots`, as that client has one. For `raftd`.
    pub is_relayed: bool,
    /// Whether it is on another host and has proven nothing, so that the service must give it no data without a login.
    pub needs_users: bool,
    /// Whether it is on this host although its address is not a loopback address.
    pub is_on_own_host: bool,
}

impl Caller {
    /// An anonymous caller on a plaintext connection.
    #[must_use]
    pub const fn at(address: SocketAddr) -> Self {
        Self {
            address: Some(address),
            is_encrypted: false,
            user: None,
            is_relayed: false,
            needs_users: false,
            is_on_own_host: false,
        }
    }

    /// Whether the connection is encrypted or stays on this machine, so that it may carry a password.
    #[must_use]
    pub fn is_confidential(&self) -> bool {
        self.is_encrypted
            || self.is_on_own_host
            || self.address.is_none_or(|address| address.ip().to_canonical().is_loopback())
    }
}
