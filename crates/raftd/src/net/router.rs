//! One port for every client: the first bytes of a connection decide who serves it.
//!
//! ```text
//! accepted ─▶ [PROXY header] ─▶ [TLS] ─┬─ native ─▶ the node's event loop
//!                                      └─ HTTP ───▶ the HTTP threads
//! ```
//!
//! Everything left of the fork runs on the thread that accepts connections.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use raft_net::{Encryption, Role, Stream};
use raft_node::{Caller, ClientSlots, Gate, Incoming, Network, Routed, Router, Serves, StartError};
use raft_tls::{Accepted, ClientHello, Purpose};
use tokio::io::AsyncWriteExt;
use tokio_util::task::AbortOnDropHandle;
use tracing::debug;

use super::connection_counts::ConnectionCounts;
use super::http_threads::{HttpConnection, HttpThreads, ServeHttp};
use super::pace::Pacer;
use super::policy::{self, Proof, Restriction};
use super::protocol::{Protocol, read_proxy_header};
use super::tls::Tls;
use crate::config::{HostPort, NetworkConfig, TlsMode};

/// Routes the connections of one server.
pub(crate) struct ProtocolRouter {
    config: NetworkConfig,
    tls: Tls,
    client_handshakes: Pacer,
    /// Paced separately, so that peers never wait for the handshakes of clients.
    peer_handshakes: Pacer,
    counts: Arc<ConnectionCounts>,
    http_threads: HttpThreads,
    serve_http: ServeHttp,
}

/// How many of the slots for clients other protocols may take. The rest is kept for native clients.
pub(crate) const fn max_foreign_connections(max_clients: usize) -> usize {
    max_clients * 3 / 4
}

impl ProtocolRouter {
    pub(crate) fn new(
        config: NetworkConfig,
        tls: Tls,
        counts: Arc<ConnectionCounts>,
        http_threads: HttpThreads,
        serve_http: ServeHttp,
    ) -> Self {
        Self {
            config,
            tls,
            client_handshakes: Pacer::new(),
            peer_handshakes: Pacer::new(),
            counts,
            http_threads,
            serve_http,
        }
    }

    /// Returns the network of a node behind this router. May block on a name server.
    pub(crate) fn into_network(self) -> Result<Network, StartError> {
        let mut network = Network::default();
        let listen = |address: &HostPort| {
            let address = address.to_string();
            raft_net::listen(&address).map_err(|source| StartError::Listen { address, source })
        };
        network.router_listener = self.config.http_listen.as_ref().map(listen).transpose()?;
        network.client_listeners = self.config.also_listen.iter().map(listen).collect::<Result<_, _>>()?;
        let dialing = self.tls.peers.clone().filter(|_| self.config.peer_tls >= TlsMode::Dial);
        network.peer_encryption = dialing.map(|context| Arc::new(context) as Arc<dyn Encryption>);
        network.authenticates_peers = self.config.peer_tls == TlsMode::Require;
        network.is_behind_proxy = !self.config.trusted_proxies.is_empty();
        network.router = Some(Arc::new(self));
        Ok(network)
    }

    /// Replaces `from` if a proxy names the client.
    async fn try_route(self: Arc<Self>, incoming: Incoming, from: &mut SocketAddr) -> io::Result<Routed> {
        let Incoming { mut stream, serves, slots, .. } = incoming;
        let is_proxy = self.config.trusted_proxies.iter().any(|proxies| proxies.contains(&from.ip().to_canonical()));
        if is_proxy && Protocol::detect(&mut stream).await? == Protocol::Proxy {
            *from = read_proxy_header(&mut stream).await?.unwrap_or(*from);
        }
        let from = *from;
        let (mut caller, mut proof) = (Caller::at(from), Proof::Plaintext);
        if Protocol::detect(&mut stream).await? == Protocol::Tls {
            let (accepted, proven) = self.accept_tls(stream, from).await.map_err(|error| {
                self.counts.failed_tls_handshakes.fetch_add(1, Ordering::Relaxed);
                io::Error::new(error.kind(), format!("TLS handshake failed: {error}"))
            })?;
            caller.is_encrypted = true;
            caller.user = accepted.common_name.filter(|_| proven == Proof::ClientCertificate);
            (stream, proof) = (accepted.stream, proven);
        }
        match Protocol::detect(&mut stream).await? {
            Protocol::Native | Protocol::Tls => Ok(Routed::Native(stream, self.gate(caller, proof))),
            protocol @ (Protocol::Http1 | Protocol::Http2) => {
                let is_http_listen = serves == Serves { clients: false, peers: false };
                let probes_only = policy::restriction(&self.config, proof).filter(|_| !is_http_listen);
                let (is_http2, stopping) = (protocol == Protocol::Http2, self.http_threads.stopping.clone());
                let connection =
                    HttpConnection { stream, is_http2, caller, probes_only, serves_clients: serves.clients, stopping };
                self.pass_to_http_thread(connection, &slots).await;
                Ok(Routed::Done)
            }
            Protocol::Redis => {
                stream
                    .write_all(b"-ERR this is raftd, which does not speak the Redis protocol; use raftctl\r\n")
                    .await?;
                stream.shutdown().await.map(|()| Routed::Done)
            }
            Protocol::Proxy => {
                Ok(Routed::Rejected(from, "it sent a PROXY header, and is not in --trusted-proxies".to_owned()))
            }
        }
    }

    async fn accept_tls(&self, stream: Stream, from: SocketAddr) -> io::Result<(Accepted, Proof)> {
        let hello = ClientHello::read(stream).await?;
        let (context, pacer, flag, proof) = match hello.purpose() {
            Purpose::Clients => (&self.tls.clients, &self.client_handshakes, "--cert-file", Proof::ClientCertificate),
            Purpose::Peers => (&self.tls.peers, &self.peer_handshakes, "--peer-cert-file", Proof::PeerCertificate),
        };
        let Some(context) = context else {
            hello.reject().await;
            return Err(io::Error::new(io::ErrorKind::InvalidData, format!("this node has no {flag}")));
        };
        pacer.wait(from.ip()).await;
        let accepted = context.accept(hello).await?;
        let proof = if accepted.has_certificate { proof } else { Proof::Anonymous };
        Ok((accepted, proof))
    }

    fn gate(self: Arc<Self>, caller: Caller, proof: Proof) -> Gate {
        // Lives as long as the gate, and so as the connection.
        let mut counted = None;
        Box::new(move |role| {
            policy::admit(&self.config, proof, role)?;
            let connections = if *role == Role::Client { &self.counts.clients } else { &self.counts.peers };
            counted.replace(connections.count(caller.is_encrypted));
            Ok(caller.clone())
        })
    }

    async fn pass_to_http_thread(&self, mut connection: HttpConnection, slots: &ClientSlots) {
        let http = &self.counts.http;
        let has_room = http.plaintext() + http.encrypted() < max_foreign_connections(slots.limit());
        let slot = if has_room && connection.probes_only.is_none() { slots.take() } else { None };
        let slot = slot.map(|slot| (slot, http.count(connection.caller.is_encrypted)));
        let is_restricted = slot.is_none();
        if is_restricted {
            connection.probes_only.get_or_insert(Restriction::TooManyConnections);
        }
        let socket = connection.stream.socket().clone();
        let serving = (self.serve_http)(connection);
        let task = self.http_threads.spawn(async move {
            if socket.move_to_current_runtime().is_ok() {
                serving.await;
            }
            drop(slot);
        });
        // Probes are answered however many clients there are: without a slot, a connection counts as a handshake.
        if is_restricted {
            let _ = AbortOnDropHandle::new(task).await;
        }
    }
}

impl Router for ProtocolRouter {
    fn route(self: Arc<Self>, incoming: Incoming) -> Pin<Box<dyn Future<Output = Routed> + Send>> {
        Box::pin(async {
            let mut from = incoming.from;
            match self.try_route(incoming, &mut from).await {
                Ok(routed) => routed,
                Err(error) if error.kind() == io::ErrorKind::InvalidData => Routed::Rejected(from, error.to_string()),
                Err(error) => {
                    debug!("a connection ended before its handshake: {error}");
                    Routed::Done
                }
            }
        })
    }
}
