//! The router of a node that encrypts the connections to its peers, and was given no other.

use std::io;
use std::pin::Pin;
use std::sync::Arc;

use raft_net::{Encryption, HandshakeRefusal, MAGIC, Role};
use raft_replica::error::StartError;
use raft_replica::server::caller::Caller;

use super::network::{Gate, Incoming, Network, Routed, Router};
use super::other_hosts;

/// Gives a network that only dials with encryption the other half. Behind a proxy, that is the proxy's task.
///
/// # Errors
/// If its encryption cannot accept connections.
pub(crate) fn complete(mut network: Network, is_insecure: bool) -> Result<Network, StartError> {
    let needs_router = network.router.is_none() && !network.is_behind_proxy;
    let Some(encryption) = network.peer_encryption.clone().filter(|_| needs_router) else { return Ok(network) };
    if !encryption.accepts_peers() {
        return Err(StartError::CannotAcceptPeers);
    }

    network.router = Some(Arc::new(PeerRouter { encryption, encrypts_clients: network.encrypts_clients, is_insecure }));
    network.authenticates_peers = true;
    Ok(network)
}

/// Admits peers only through the encryption.
struct PeerRouter {
    encryption: Arc<dyn Encryption>,
    /// Otherwise the clients of a service connect without it.
    encrypts_clients: bool,
    /// Whether those may be on other hosts.
    is_insecure: bool,
}

impl PeerRouter {
    async fn try_route(&self, Incoming { mut stream, from, .. }: Incoming) -> io::Result<Routed> {
        let is_plaintext = stream.peek(1).await?.first() == MAGIC.first();
        if !is_plaintext {
            let accept = if self.encrypts_clients { Encryption::accept_trusted } else { Encryption::accept_peer };
            stream = accept(&*self.encryption, stream).await?;
        }

        let as_plain_client = match self.encrypts_clients {
            true => Err(HandshakeRefusal::TlsRequired),
            false => other_hosts::check(&stream, self.is_insecure),
        };
        let gate: Gate = Box::new(move |role| match role {
            Role::Peer(_) | Role::Inquiry if is_plaintext => Err(HandshakeRefusal::PeerCertificateRequired),
            Role::Client if is_plaintext => as_plain_client.clone().map(|()| Caller::at(from)),
            Role::Peer(_) | Role::Inquiry | Role::Client => {
                let mut caller = Caller::at(from);
                caller.is_encrypted = true;
                Ok(caller)
            }
        });
        Ok(Routed::Native(stream, gate))
    }
}

impl Router for PeerRouter {
    fn route(self: Arc<Self>, incoming: Incoming) -> Pin<Box<dyn Future<Output = Routed> + Send>> {
        Box::pin(async move {
            let from = incoming.from;
            match self.try_route(incoming).await {
                Ok(routed) => routed,
                Err(error) if error.kind() == io::ErrorKind::InvalidData => Routed::Rejected(from, error.to_string()),
                // The other side has hung up, as a port scanner or a probe does.
                Err(_) => Routed::Done,
            }
        })
    }
}
