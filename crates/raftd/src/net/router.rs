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
use super::redis_door::{self, MAX_RELAYS, RedisConnection, ServeRedis, TOO_MANY};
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
    /// `None` in a program that is built without the feature `redis`.
    pub(crate) serve_redis: Option<ServeRedis>,
    /// What `--redis-listen` is bound to.
    redis_address: Option<SocketAddr>,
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
            serve_redis: None,
            redis_address: None,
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
        let for_redis = self.config.redis_listen.as_ref().map(listen).transpose()?;
        self.redis_address = for_redis.as_ref().and_then(|socket| socket.local_addr().ok());
        network.client_listeners.extend(for_redis);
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
        // Pools open connections long before their first command, so on Redis' own port no byte is awaited without need.
        let is_redis_port = self
            .redis_address
            .is_some_and(|bound| stream.socket().local_address().is_some_and(|at| redis_door::is_at(at, bound)));
        if (!is_redis_port || self.tls.clients.is_some()) && Protocol::detect(&mut stream).await? == Protocol::Tls {
            let (accepted, proven) = self.accept_tls(stream, from).await.map_err(|error| {
                self.counts.failed_tls_handshakes.fetch_add(1, Ordering::Relaxed);
                io::Error::new(error.kind(), format!("TLS handshake failed: {error}"))
            })?;
            caller.is_encrypted = true;
            caller.user = accepted.common_name.filter(|_| proven == Proof::ClientCertificate);
            (stream, proof) = (accepted.stream, proven);
        }
        match if is_redis_port { Protocol::Redis } else { Protocol::detect(&mut stream).await? } {
            Protocol::Native | Protocol::Tls => Ok(Routed::Native(stream, self.gate(caller, proof))),
            protocol @ (Protocol::Http1 | Protocol::Http2) => {
                let is_http_listen = serves == Serves { clients: false, peers: false };
                let probes_only = policy::restriction(&self.config, proof).filter(|_| !is_http_listen);
                let (is_http2, stopping) = (protocol == Protocol::Http2, self.http_threads.stopping.clone());
                let serves = Serves { peers: serves.peers && policy::may_be_peer(&self.config, proof), ..serves };
                let connection = HttpConnection { stream, is_http2, caller, probes_only, serves, stopping };
                self.pass_to_http_thread(connection, &slots).await;
                Ok(Routed::Done)
            }
            Protocol::Redis if !serves.clients => {
                self.pass_to_redis(RedisConnection::Refused(
                    stream,
                    "ERR Redis is served on the address for clients only",
                ))
                .await
            }
            Protocol::Redis => {
                let admitted = redis_door::admit(&self.config, proof, is_redis_port);
                let slot = self.has_foreign_room(&slots).then(|| slots.take()).flatten();
                let connection = match admitted.and_then(|needs_users| Ok((needs_users, slot.ok_or(TOO_MANY)?))) {
                    Ok((needs_users, slot)) => {
                        let guard = Box::new((slot, self.counts.redis.count(caller.is_encrypted)));
                        RedisConnection::Client { stream, caller, needs_users, guard }
                    }
                    Err(error) => RedisConnection::Refused(stream, error),
                };
                self.pass_to_redis(connection).await
            }
            Protocol::Relay if !serves.peers || !policy::may_be_peer(&self.config, proof) => {
                Ok(Routed::Rejected(from, "it wants to relay Redis clients, and is not a peer".to_owned()))
            }
            Protocol::Relay if self.counts.relays.total() >= MAX_RELAYS => {
                Ok(Routed::Rejected(from, format!("it wants to relay Redis clients, and {MAX_RELAYS} others do")))
            }
            Protocol::Relay => {
                let guard = Box::new(self.counts.relays.count(caller.is_encrypted));
                self.pass_to_redis(RedisConnection::Relay(stream, guard)).await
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

    fn has_foreign_room(&self, slots: &ClientSlots) -> bool {
        self.counts.foreign() < max_foreign_connections(slots.limit())
    }

    async fn pass_to_redis(&self, connection: RedisConnection) -> io::Result<Routed> {
        match (&self.serve_redis, connection) {
            (Some(serve), connection) => serve(connection).await,
            (None, RedisConnection::Client { mut stream, .. } | RedisConnection::Refused(mut stream, _)) => {
                stream.write_all(b"-ERR this raftd is built without the feature `redis`\r\n").await?;
                stream.shutdown().await?;
            }
            (None, RedisConnection::Relay(..)) => {}
        }
        Ok(Routed::Done)
    }

    async fn pass_to_http_thread(&self, mut connection: HttpConnection, slots: &ClientSlots) {
        let (http, has_room) = (&self.counts.http, self.has_foreign_room(slots));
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
