//! One port for every client: the first bytes of a connection decide who serves it.
//!
//! ```text
//! accepted ─▶ [PROXY header] ─▶ [TLS] ─┬─ native ─▶ the node's event loop
//!                                      ├─ HTTP ───▶ the HTTP threads
//!                                      └─ Redis ──▶ the thread for Redis clients
//! ```
//!
//! Everything left of the fork runs on the thread that accepts connections.

use std::io;
use std::net::SocketAddr;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};

use futures_util::future::BoxFuture;
use raft_net::internal::WeakSocket;
use raft_net::{Encryption, Role, Stream};
use raft_node::{Caller, Gate, Incoming, Network, Routed, Router, StartError};
use raft_tls::{Accepted, ClientHello, Purpose};
use tokio_util::task::AbortOnDropHandle;
use tracing::debug;

use super::detection::{Detected, read_proxy_header};
use super::http_threads::{HttpConnection, HttpThreads};
use super::pace::Pacer;
use super::silence::Watched;
use super::tls::Tls;
use crate::clients::admission::{self, Arrival, Host, Listener, Proof};
use crate::clients::{Connection, Protocol, Registry};
use crate::config::{HostPort, NetworkConfig, TlsMode};

/// Several for each member that a cluster can have: a link that is replaced may take some seconds to end.
const MAX_RELAYS: usize = 256;

/// Who serves the connections that are not for the node.
pub(crate) struct Handlers {
    /// Serves a connection until it ends.
    pub(crate) http: Box<dyn Fn(HttpConnection) -> BoxFuture<'static, ()> + Send + Sync>,
    pub(crate) redis: Weak<dyn ServeRedis>,
}

/// Takes over connections. A client that is refused gets an error in its own protocol.
pub(crate) trait ServeRedis: Send + Sync {
    fn serve_client(&self, stream: Stream, connection: Connection) -> BoxFuture<'_, ()>;

    fn serve_relay(&self, stream: Stream, connection: Connection) -> BoxFuture<'_, ()>;
}

/// Routes the connections of one server.
pub(crate) struct ProtocolRouter {
    config: NetworkConfig,
    tls: Tls,
    client_handshakes: Pacer,
    /// Paced separately, so that peers never wait for the handshakes of clients.
    peer_handshakes: Pacer,
    registry: Arc<Registry>,
    watched: Arc<Watched>,
    http_threads: HttpThreads,
    handlers: Handlers,
    /// What `--redis-listen` and `--sentinel-listen` are bound to.
    redis_ports: Vec<(SocketAddr, Listener)>,
}

impl ProtocolRouter {
    pub(crate) fn new(
        config: &NetworkConfig,
        tls: Tls,
        registry: &Arc<Registry>,
        http_threads: &HttpThreads,
        handlers: Handlers,
    ) -> Self {
        Self {
            config: config.clone(),
            tls,
            client_handshakes: Pacer::new(),
            peer_handshakes: Pacer::new(),
            registry: Arc::clone(registry),
            watched: Watched::start(),
            http_threads: http_threads.clone(),
            handlers,
            redis_ports: Vec::new(),
        }
    }

    /// Returns the network of a node behind this router. May block on a name server.
    pub(crate) fn into_network(mut self) -> Result<Network, StartError> {
        let mut network = Network::default();
        let listen = |address: &HostPort| {
            self.config.listen(address).map_err(|source| StartError::Listen { address: address.to_string(), source })
        };
        let listen_on_all = |addresses: &[HostPort]| addresses.iter().map(listen).collect::<Result<Vec<_>, _>>();
        network.router_listener = self.config.http_listen.as_ref().map(listen).transpose()?;
        network.further_router_listeners = listen_on_all(&self.config.http_also_listen)?;
        network.client_listeners = listen_on_all(&self.config.also_listen)?;
        network.peer_listeners = listen_on_all(&self.config.peer_also_listen)?;
        let for_redis =
            [(&self.config.redis_listen, Listener::Dedicated), (&self.config.sentinel_listen, Listener::Sentinel)];
        for (address, listener) in for_redis {
            let Some(socket) = address.as_ref().map(listen).transpose()? else { continue };
            self.redis_ports.extend(socket.local_addr().map(|bound| (bound, listener)));
            network.client_listeners.push(socket);
        }
        let dialing = self.tls.peers.clone().filter(|_| self.config.peer_tls >= TlsMode::Dial);
        network.peer_encryption = dialing.map(|context| Arc::new(context) as Arc<dyn Encryption>);
        network.is_behind_proxy = !self.config.trusted_proxies.is_empty();
        // A node behind a proxy may be reached through others too, which it does not know.
        let refuses_other_hosts = !self.config.is_insecure && !network.is_behind_proxy;
        // With plaintext passwords, the operator vouches for all who can reach the port.
        network.authenticates_peers =
            self.config.peer_tls == TlsMode::Require || refuses_other_hosts || self.config.allows_plaintext_passwords;
        network.router = Some(Arc::new(self));
        Ok(network)
    }

    /// Replaces `from` if a proxy names the client.
    async fn try_route(self: Arc<Self>, incoming: Incoming, from: &mut SocketAddr) -> io::Result<Routed> {
        let Incoming { mut stream, serves, slots, deadline, .. } = incoming;
        // Pools of Redis clients open connections long before their first command, also through a proxy or with TLS.
        let detect = async |stream: &mut Stream| {
            if serves.clients {
                deadline.wait_for_input(stream).await?;
            }
            Detected::in_stream(stream).await
        };

        let is_proxy = self.config.trusted_proxies.iter().any(|proxies| proxies.contains(&from.ip().to_canonical()));
        let has_header = is_proxy && detect(&mut stream).await? == Detected::Proxy;
        let client = if has_header { read_proxy_header(&mut stream).await? } else { None };

        // A proxy that does not name its client may pass on any host.
        let is_passed_on = is_proxy && client.is_none_or(|client| !client.ip().to_canonical().is_loopback());
        let host = if stream.socket().is_within_host() && !is_passed_on { Host::Own } else { Host::Other };
        *from = client.unwrap_or(*from);
        let from = *from;

        let (mut caller, mut proof) = (Caller::at(from), Proof::Plaintext);
        let redis_port = self.redis_port_of(&stream);
        let is_redis_port = redis_port.is_some();
        if (!is_redis_port || self.tls.clients.is_some()) && detect(&mut stream).await? == Detected::Tls {
            let (accepted, proven) = self.accept_tls(stream, from).await.map_err(|error| {
                self.tls.failed_handshakes.fetch_add(1, Ordering::Relaxed);
                io::Error::new(error.kind(), format!("TLS handshake failed: {error}"))
            })?;
            let names_user = proven == Proof::ClientCertificate && self.config.names_users_by_certificate;
            caller.is_encrypted = true;
            caller.user = accepted.common_name.filter(|_| names_user);
            (stream, proof) = (accepted.stream, proven);
        }

        let detected = if is_redis_port { Detected::Redis } else { detect(&mut stream).await? };
        let mut arrival = Arrival::new(&self.config, serves, proof, host);
        arrival.listener = redis_port.unwrap_or(arrival.listener);
        caller.needs_users = arrival.is_stranger;
        caller.is_on_own_host = host == Host::Own;

        match detected {
            Detected::Native | Detected::Tls => {
                let gate = self.gate(stream.socket().downgrade(), caller, arrival, proof, host);
                return Ok(Routed::Native(stream, gate));
            }
            version @ (Detected::Http1 | Detected::Http2) => {
                self.watched.add(stream.socket())?;
                let connection = self.registry.open_foreign(Protocol::Http, caller, arrival, &slots);
                let is_http2 = version == Detected::Http2;
                let stopping = self.http_threads.stopping.clone();
                self.pass_to_http_thread(HttpConnection { stream, is_http2, connection, stopping }).await;
            }
            Detected::Redis => {
                self.watched.add(stream.socket())?;
                let connection = self.registry.open_foreign(Protocol::Redis, caller, arrival, &slots);
                self.redis()?.serve_client(stream, connection).await;
            }
            Detected::Relay if !arrival.may_be_peer => {
                return Ok(Routed::Rejected(from, "it wants to relay Redis clients, and is not a peer".to_owned()));
            }
            Detected::Relay if self.registry.census().total(Protocol::Relay) >= MAX_RELAYS => {
                return Ok(Routed::Rejected(
                    from,
                    format!("it wants to relay Redis clients, and {MAX_RELAYS} others do"),
                ));
            }
            Detected::Relay => {
                let connection = self.registry.open(Protocol::Relay, caller, arrival.unrestricted());
                self.redis()?.serve_relay(stream, connection).await;
            }
            Detected::Proxy => {
                return Ok(Routed::Rejected(
                    from,
                    "it sent a PROXY header, and is not in --trusted-proxies".to_owned(),
                ));
            }
        }
        Ok(Routed::Done)
    }

    fn redis_port_of(&self, stream: &Stream) -> Option<Listener> {
        self.redis_ports.iter().find_map(|(bound, listener)| {
            let local = stream.socket().local_address()?;
            let has_address = bound.ip().is_unspecified() || local.ip() == bound.ip();
            (has_address && local.port() == bound.port()).then_some(*listener)
        })
    }

    fn redis(&self) -> io::Result<Arc<dyn ServeRedis>> {
        self.handlers.redis.upgrade().ok_or_else(|| io::Error::other("the server has stopped"))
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

    fn gate(self: Arc<Self>, socket: WeakSocket, caller: Caller, arrival: Arrival, proof: Proof, host: Host) -> Gate {
        // Lives as long as the gate, and so as the connection.
        let mut connection = None;
        Box::new(move |role| {
            admission::check_role(&self.config, proof, host, role)?;
            let protocol = if *role == Role::Client { Protocol::Native } else { Protocol::Peer };
            // Peers have shorter limits of their own.
            if let Some(socket) = socket.upgrade().filter(|_| protocol == Protocol::Native) {
                // If the connection has ended, its next read says so.
                let _ = self.watched.add(&socket);
            }
            connection.replace(self.registry.open(protocol, caller.clone(), arrival.unrestricted()));
            Ok(caller.clone())
        })
    }

    async fn pass_to_http_thread(&self, http: HttpConnection) {
        let is_restricted = http.connection.arrival().restriction.is_some();
        let socket = http.stream.socket().clone();
        let serving = (self.handlers.http)(http);
        let task = self.http_threads.spawn(async move {
            if socket.move_to_current_runtime().is_ok() {
                socket.yield_to_earlier_input().await;
                serving.await;
            }
        });
        // Probes are answered however many clients there are: without a slot, a connection counts as a handshake.
        if is_restricted {
            let _ = AbortOnDropHandle::new(task).await;
        }
    }
}

impl Router for ProtocolRouter {
    fn route(self: Arc<Self>, incoming: Incoming) -> BoxFuture<'static, Routed> {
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
