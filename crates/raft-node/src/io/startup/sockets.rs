//! The sockets of a starting node, which are bound as late as possible: until then, peers and clients are refused at
//! once instead of waiting for the recovery.

use std::net::{SocketAddr, TcpListener};

use raft_replica::config::NodeConfig;
use raft_replica::error::StartError;
use raft_replica::server::handshake_rules::Serves;

use crate::io::net::listeners::{Further, Listeners, with_port};

/// The sockets that exist before the node binds its own.
pub(super) struct Unbound {
    /// Those for the configured addresses, if they are bound already.
    pub(super) listeners: Option<Listeners>,
    pub(super) further: Further,
    pub(super) serves_clients: bool,
}

/// The addresses that a node listens on.
pub(super) struct Bound {
    pub(super) client: SocketAddr,
    pub(super) peer: SocketAddr,
    /// Whether other machines can reach one of the sockets for peers.
    pub(super) is_exposed: bool,
    /// The sockets on which no connections are accepted yet.
    pub(super) idle: Vec<(TcpListener, Serves)>,
}

impl Unbound {
    /// Binds early if the system chooses the port, because the members' addresses must be known to form a cluster.
    pub(super) fn learn_own_port(&mut self, config: &mut NodeConfig) -> Result<(), StartError> {
        if self.listeners.is_none() && config.has_unknown_port() {
            self.listeners = Some(Listeners::bind(config)?);
        }

        if let Some(listeners) = &self.listeners
            && let Some(own) = config.cluster.get_mut(&config.id)
        {
            *own = with_port(own, listeners.peer_address()?);
        }
        Ok(())
    }

    /// Binds the configured addresses. It may be called again after a failure.
    pub(super) fn bind(&mut self, config: &NodeConfig) -> Result<Bound, StartError> {
        let listeners = match self.listeners.take() {
            Some(listeners) => listeners,
            None => Listeners::bind(config)?,
        };
        let client = listeners.client_address()?;
        let peer = listeners.peer_address()?;

        let further = std::mem::take(&mut self.further);
        let mut further_peers = further.for_peers.iter().filter_map(|socket| socket.local_addr().ok());
        let is_exposed = is_exposed(peer) || further_peers.any(is_exposed);

        Ok(Bound { client, peer, is_exposed, idle: listeners.into_sockets(self.serves_clients, further) })
    }
}

impl Bound {
    /// The address that is advertised to clients.
    pub(super) fn client_address(&self, config: &NodeConfig) -> String {
        match &config.advertise {
            Some(advertised) => with_port(advertised, self.client),
            None => self.client.to_string(),
        }
    }
}

fn is_exposed(address: SocketAddr) -> bool {
    !address.ip().to_canonical().is_loopback()
}
