//! Accepts connections on a thread of its own, so that neither a flood of them nor their TLS handshakes delay the event
//! loop. A stalled handshake is evicted for a newer one.

use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, OnceLock, mpsc};
use std::thread::JoinHandle;
use std::time::Duration;

use raft_net::internal::PauseDetector;
use raft_net::{AcceptLimits, Encrypting, Encryption, HandshakeRefusal, Stream};
use raft_replica::config::NodeConfig;
use raft_replica::server::caller::Caller;
use raft_replica::server::handshake_rules::Serves;
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;
use tracing::debug;

use super::client_handle::ClientSlots;
use super::deadline::Deadline;
use super::handshake::{Arrival, Handshake, LoopEntry};
use super::limits::{HandshakePermits, IoLimits};
use super::network::{Incoming, Routed, Router};
use super::open_files::ConnectionLimits;
use super::other_hosts;
use crate::io::logging::{Logger, Subject};

/// The pause after the system denied a connection.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// The thread closes its sockets at once, unless the program's router blocks it.
const CLOSING_LIMIT: Duration = Duration::from_secs(1);
const DROPPED_INPUT: &str = "this process was paused; dropped the input of connections that were closed meanwhile";

/// The thread that accepts connections. Dropping it closes its sockets.
pub(crate) struct Acceptor {
    pub(crate) ports: Ports,
    shared: Arc<Shared>,
    runtime: runtime::Handle,
    thread: Option<JoinHandle<()>>,
}

/// Lets another thread close the sockets of an [`Acceptor`].
#[derive(Clone, Debug)]
pub(crate) struct Ports {
    /// Cancelled when the node stops accepting connections.
    pub(crate) closing: CancellationToken,
    /// Nothing is sent: the thread drops its end after the sockets.
    closed: Arc<Mutex<mpsc::Receiver<()>>>,
}

impl Ports {
    /// Waits until another node can bind them.
    pub(crate) fn close(&self) {
        self.closing.cancel();

        if let Ok(closed) = self.closed.lock() {
            let _ = closed.recv_timeout(CLOSING_LIMIT);
        }
    }
}

struct Shared {
    router: Option<Arc<dyn Router>>,
    is_insecure: bool,
    logger: Logger,
    slots: ClientSlots,
    handshake_timeout: Duration,
    /// How many connections may be in their handshake at each of two addresses.
    max_handshakes: usize,
    permits: Arc<HandshakePermits>,
    pause_detector: Arc<PauseDetector>,
    /// Empty while the node recovers.
    entry: OnceLock<LoopEntry>,
}

impl Acceptor {
    /// Starts the thread, without sockets.
    pub(crate) fn start(config: &NodeConfig, router: Option<Arc<dyn Router>>, logger: Logger) -> io::Result<Self> {
        let closing = CancellationToken::new();
        let (id, closed) = (config.id.as_u64(), closing.clone().cancelled_owned());
        let (started, has_started) = mpsc::sync_channel(1);
        let (open, has_closed) = mpsc::sync_channel(0);
        let body = move || match runtime::Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => {
                drop(started.send(Ok(runtime.handle().clone())));
                tracing::info_span!("node", id).in_scope(|| runtime.block_on(closed));

                // Its tasks own the sockets.
                drop(runtime);
                drop(open);
            }
            Err(error) => drop(started.send(Err(error))),
        };
        let thread = std::thread::Builder::new().name("raft-accept".to_owned()).spawn(body)?;
        let runtime = has_started.recv().map_err(io::Error::other)??;
        let limits = ConnectionLimits::of_this_process(config.limits.max_clients);
        let of_pauses = logger.clone();
        let pause_detector =
            PauseDetector::start(&runtime, move || of_pauses.warn(Subject::Node, DROPPED_INPUT.to_owned()));
        let shared = Shared {
            router,
            is_insecure: config.insecure,
            logger,
            slots: ClientSlots::new(limits.clients),
            handshake_timeout: config.limits.handshake_timeout,
            max_handshakes: limits.handshakes,
            permits: Arc::default(),
            pause_detector,
            entry: OnceLock::new(),
        };
        let ports = Ports { closing, closed: Arc::new(Mutex::new(has_closed)) };
        Ok(Self { ports, shared: Arc::new(shared), runtime, thread: Some(thread) })
    }

    /// Accepts connections on all sockets of the node.
    pub(crate) fn accept_on(&self, sockets: Vec<(std::net::TcpListener, Serves)>) -> io::Result<()> {
        let _runtime = self.runtime.enter();
        let max_handshakes = (2 * self.shared.max_handshakes / sockets.len().max(2)).max(1);
        for (socket, serves) in sockets {
            socket.set_nonblocking(true)?;
            tokio::spawn(accept_all(TcpListener::from_std(socket)?, serves, max_handshakes, Arc::clone(&self.shared)));
        }
        Ok(())
    }

    /// From now on passes native connections to the event loop.
    pub(crate) fn open(&self, entry: LoopEntry) {
        self.shared.entry.get_or_init(|| entry);
    }

    pub(crate) fn pause_detector(&self) -> Arc<PauseDetector> {
        Arc::clone(&self.shared.pause_detector)
    }

    pub(crate) fn slots(&self) -> &ClientSlots {
        &self.shared.slots
    }

    pub(crate) fn limits(&self, config: &NodeConfig) -> IoLimits {
        IoLimits::new(config, self.shared.slots.clone(), Arc::clone(&self.shared.permits))
    }

    /// Moves the handshakes of outgoing connections to this thread, too.
    pub(crate) fn offload(&self, encryption: Arc<dyn Encryption>) -> Arc<dyn Encryption> {
        Arc::new(Offloaded { encryption, runtime: self.runtime.clone() })
    }
}

impl Drop for Acceptor {
    fn drop(&mut self) {
        self.ports.closing.cancel();
        // Another node may want the same port next.
        drop(self.thread.take().map(JoinHandle::join));
    }
}

async fn accept_all(listener: TcpListener, serves: Serves, max_handshakes: usize, shared: Arc<Shared>) {
    // Each token is cancelled when its handshake is over, for whatever reason.
    let mut handshakes: VecDeque<CancellationToken> = VecDeque::new();
    let permits = shared.permits.add(max_handshakes);
    loop {
        match listener.accept().await {
            Ok((stream, from)) => {
                if permits.available_permits() == 0 || handshakes.len() >= 2 * max_handshakes {
                    evict_oldest_handshake(&mut handshakes, max_handshakes);
                }
                // Waits until the evicted task, on whichever thread, has freed its file descriptor.
                let Ok(permit) = Arc::clone(&permits).acquire_owned().await else { return };
                let handshake = Handshake::new(Some(permit));
                handshakes.push_back(handshake.ended.clone());
                tokio::spawn(route(stream, from, serves, Arc::clone(&shared), handshake));
            }
            Err(error) if error.kind() == io::ErrorKind::ConnectionAborted => {
                debug!("a connection was closed before it was accepted");
            }
            Err(error) => {
                // Out of file descriptors or memory, or denied by a security module. Pending connections are accepted
                // later.
                let text = format!("cannot accept connections: {error}; retrying");
                shared.logger.warn(Subject::Node, text);
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }
}

/// At the limit, cancels the oldest handshake. An honest one takes a round trip, so a flood of silent connections locks
/// nobody out.
fn evict_oldest_handshake(handshakes: &mut VecDeque<CancellationToken>, limit: usize) {
    handshakes.retain(|handshake| !handshake.is_cancelled());
    if handshakes.len() >= limit
        && let Some(oldest) = handshakes.pop_front()
    {
        oldest.cancel();
    }
}

/// Routes a connection, and passes a native one to the event loop.
async fn route(tcp: TcpStream, from: SocketAddr, serves: Serves, shared: Arc<Shared>, handshake: Handshake) {
    let ended = handshake.ended.clone();
    let deadline = Deadline::after(shared.handshake_timeout);

    // A socket that was registered before this task ran could be ready already, and pass earlier connections that wait.
    let Ok(tcp) = tcp.into_std().and_then(TcpStream::from_std) else { return };
    let Ok(stream) = Stream::accepted(tcp, Arc::clone(&shared.pause_detector)) else { return };

    let routing = async {
        let routed = match &shared.router {
            Some(router) => {
                let incoming =
                    Incoming { stream, from, serves, slots: shared.slots.clone(), deadline: deadline.clone() };
                Arc::clone(router).route(incoming).await
            }
            None => {
                let verdict = other_hosts::check(&stream, shared.is_insecure);
                Routed::Native(stream, Box::new(move |_| verdict.clone().map(|()| Caller::at(from))))
            }
        };
        let time_left = deadline.time_left();
        match (routed, shared.entry.get()) {
            (Routed::Native(stream, gate), Some(entry)) => {
                entry.serve(Arrival { stream, gate, serves, time_left, handshake });
            }
            (Routed::Native(stream, _), None) => {
                let limits = AcceptLimits { handshake_timeout: time_left, max_frame_bytes: 0 };
                // The result is that rejection.
                let _ = raft_net::accept_stream(stream, &limits, |_, _| Err(HandshakeRefusal::Starting)).await;
            }
            (Routed::Rejected(from, reason), _) => {
                shared.logger.info(Subject::Node, format!("rejected a connection from {from}: {reason}"));
            }
            (Routed::Done, _) => {}
        }
    };
    tokio::select! {
        biased;
        () = routing => {}
        () = deadline.passed() => debug!(%from, "closed a connection: no handshake within {:?}", shared.handshake_timeout),
        () = ended.cancelled() => debug!(%from, "closed a connection: its handshake was evicted for newer ones"),
    }
}

/// Runs the handshakes of an encryption on another runtime.
#[derive(Debug)]
struct Offloaded {
    encryption: Arc<dyn Encryption>,
    runtime: runtime::Handle,
}

impl Encryption for Offloaded {
    fn connect(&self, stream: Stream, host: &str) -> Encrypting {
        let handshake = AbortOnDropHandle::new(self.runtime.spawn(self.encryption.connect(stream, host)));
        Box::pin(async { handshake.await.map_err(|_| io::Error::other("this node is stopping"))? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn at_the_limit_the_oldest_unfinished_handshake_is_evicted() {
        const LIMIT: usize = 512;
        let mut handshakes: VecDeque<CancellationToken> = (0..LIMIT).map(|_| CancellationToken::new()).collect();
        let all: Vec<CancellationToken> = handshakes.iter().cloned().collect();
        evict_oldest_handshake(&mut handshakes, LIMIT);
        assert!(all[0].is_cancelled() && !all[1].is_cancelled());
        assert_eq!(handshakes.len(), LIMIT - 1);

        handshakes.push_back(CancellationToken::new());
        all[7].cancel();
        evict_oldest_handshake(&mut handshakes, LIMIT);
        assert!(!all[1].is_cancelled(), "one was finished");
        assert_eq!(handshakes.len(), LIMIT - 1);
    }
}
