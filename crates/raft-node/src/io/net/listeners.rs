//! The sockets that a node listens on: bound by itself, or passed in.

use std::net::SocketAddr;

use raft_replica::config::NodeConfig;
use raft_replica::error::StartError;
use raft_replica::server::handshake_rules::Serves;

/// The sockets that a node listens on. Passing in bound sockets ([`Network::bound`](crate::network::Network::bound)) makes all
/// addresses of a cluster known before its first node starts, so that a test need not guess free ports:
///
/// ```
/// # fn main() -> std::io::Result<()> {
/// use std::collections::BTreeMap;
/// use std::net::TcpListener;
///
/// use raft_node::NodeId;
///
/// let mut sockets = BTreeMap::new();
/// for id in (1..=3).filter_map(NodeId::new) {
///     sockets.insert(id, TcpListener::bind("127.0.0.1:0")?);
/// }
/// let mut members = BTreeMap::new(); // the `cluster` of each node
/// for (id, socket) in &sockets {
///     members.insert(*id, socket.local_addr()?.to_string());
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Listeners {
    main: std::net::TcpListener,
    peers: Option<std::net::TcpListener>,
}

/// The sockets of a [`Network`](crate::Network).
#[derive(Default)]
pub(crate) struct Further {
    /// These serve neither clients nor peers.
    pub(crate) of_router: Vec<std::net::TcpListener>,
    pub(crate) for_clients: Vec<std::net::TcpListener>,
    pub(crate) for_peers: Vec<std::net::TcpListener>,
}

/// One socket for clients and peers.
impl From<std::net::TcpListener> for Listeners {
    fn from(main: std::net::TcpListener) -> Self {
        Self { main, peers: None }
    }
}

impl Listeners {
    /// Adds a socket for peers alone.
    #[must_use]
    pub fn with_peers(self, peers: std::net::TcpListener) -> Self {
        Self { peers: Some(peers), ..self }
    }

    pub(crate) fn bind(config: &NodeConfig) -> Result<Self, StartError> {
        let main = bind(&config.listen)?;
        let peers = config.peer_listen.as_deref().map(bind).transpose()?;
        Ok(Self { main, peers })
    }

    /// Returns the sockets, each with whom it serves.
    pub(crate) fn into_sockets(self, serves_clients: bool, further: Further) -> Vec<(std::net::TcpListener, Serves)> {
        let main = (self.main, Serves { clients: serves_clients, peers: self.peers.is_none() });
        let for_peers = self.peers.into_iter().chain(further.for_peers);
        let mut sockets = vec![main];
        let serving = |clients, peers| move |socket| (socket, Serves { clients, peers });
        sockets.extend(for_peers.map(serving(false, true)));
        sockets.extend(further.of_router.into_iter().map(serving(false, false)));
        sockets.extend(further.for_clients.into_iter().map(serving(serves_clients, false)));
        sockets
    }

    /// The address where clients connect.
    pub(crate) fn client_address(&self) -> Result<SocketAddr, StartError> {
        self.main.local_addr().map_err(|source| StartError::system("an address", source))
    }

    /// The address where peers connect.
    pub(crate) fn peer_address(&self) -> Result<SocketAddr, StartError> {
        self.peers
            .as_ref()
            .unwrap_or(&self.main)
            .local_addr()
            .map_err(|source| StartError::system("an address", source))
    }
}

fn bind(address: &str) -> Result<std::net::TcpListener, StartError> {
    raft_net::listen(address).map_err(|source| StartError::Listen { address: address.to_owned(), source })
}

/// Replaces port 0 in an address by the bound port.
pub(crate) fn with_port(address: &str, bound: SocketAddr) -> String {
    match address.strip_suffix(":0") {
        Some(host) => format!("{host}:{}", bound.port()),
        None => address.to_owned(),
    }
}
