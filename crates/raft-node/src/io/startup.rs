//! Starts a node: recovers it, and connects its threads, queues and sockets.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, mpsc as std_mpsc};
use std::thread::JoinHandle;

use raft_core::NodeId;
use raft_net::Encryption;
use raft_net::peer::LinkOptions;
use raft_storage::{FsDisk, LogReader, Storage};
use tokio::sync::{broadcast, mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tracing::info;

use crate::config::{Limits, NodeConfig};
use crate::disk::machine_worker::MachineWorker;
use crate::disk::snapshot_worker::SnapshotWorker;
use crate::error::{NodeError, StartError};
use crate::io::event_loop::metrics_collector::MetricsCollector;
use crate::io::event_loop::{EventLoop, Inbox, KnownLeader};
use crate::io::logging::{Logger, targets};
use crate::io::monotonic_clock::MonotonicClock;
use crate::io::net::accept::Acceptor;
use crate::io::net::context::AcceptContext;
use crate::io::net::dial::{self, PeerDialer};
use crate::io::net::event::PeerEvent;
use crate::io::net::handshake::LoopEntry;
use crate::io::net::listeners::{Further, Listeners, with_port};
use crate::io::net::network::Network;
use crate::io::net::peer_links::PeerLinkRegistry;
use crate::io::net::peer_router;
use crate::io::os_random::draw;
use crate::io::remote::Remote;
use crate::io::threads::{log_reader, log_writer, machine, snapshots};
use crate::machine::StateMachine;
use crate::server::handshake_rules::Serves;
use crate::server::service::Service;
use crate::server::{Randomness, RecoveredServer, Server};

/// The capacity of each queue into the event loop.
const INBOX_EVENTS: usize = 4_096;
/// How many events a slow subscriber may lag behind before it misses the oldest.
const EVENTS_KEPT: usize = 256;

/// A node that runs.
pub(crate) struct Started<M: StateMachine, S: Service<M>> {
    pub(crate) remote: Remote<M, S>,
    pub(crate) address: SocketAddr,
    pub(crate) entry: LoopEntry,
    pub(crate) ended: Ended,
    /// Stops the node when it is cancelled.
    pub(crate) dropped: CancellationToken,
}

/// Receives the result of the node's thread.
pub(crate) type Ended = oneshot::Receiver<Result<(), NodeError>>;

pub(crate) fn start<M: StateMachine, S: Service<M>>(
    listeners: Option<Listeners>,
    network: Network,
    mut config: NodeConfig,
    machine: M,
    service: S,
) -> Result<Started<M, S>, StartError> {
    let Network {
        router,
        router_listener,
        client_listeners,
        peer_listeners,
        further_router_listeners,
        peer_encryption,
        authenticates_peers,
        leader_priority,
        is_behind_proxy,
        kept_log_bytes,
    } = peer_router::complete(network)?;
    let clock = MonotonicClock::start();
    let logger = Logger::new(clock, service.wording());
    let disk = FsDisk::open(&config.data_dir).map_err(StartError::from)?;
    // No other cluster can know a port that the system chooses.
    let can_be_claimed = !config.has_unknown_port();
    let mut listeners = learn_own_port(&mut config, listeners)?;
    let (has_router, serves_clients) = (router.is_some(), service.serves_clients());
    let acceptor = Acceptor::start(&config, router, logger.clone())
        .map_err(|source| StartError::system("the thread that accepts connections", source))?;
    let is_exposed_elsewhere = peer_listeners.iter().any(|socket| socket.local_addr().is_ok_and(is_exposed));
    let mut further = Further {
        of_router: router_listener.into_iter().chain(further_router_listeners).collect(),
        for_clients: client_listeners,
        for_peers: peer_listeners,
    };
    let mut bind = || {
        let listeners = listeners.take().map_or_else(|| Listeners::bind(&config), Ok)?;
        let (client, peer) = (listeners.client_address()?, listeners.peer_address()?);
        let idle = listeners.into_sockets(serves_clients, std::mem::take(&mut further));
        Ok::<_, StartError>(Bound { client, peer, idle })
    };
    // A router answers probes during recovery. An address in use is reported after a locked directory, which says more.
    let mut early = if has_router { bind().ok() } else { None };
    if let Some(bound) = &mut early {
        acceptor.accept_on(std::mem::take(&mut bound.idle)).map_err(|source| StartError::system("a socket", source))?;
    }

    let randomness = Randomness { seed: draw_u64(), ids: Box::new(draw) };
    let mut recovered = Server::recover_with_log_on_disk(&config, disk.clone(), randomness, machine, service)?;
    let server = &mut recovered.server;
    if server.replica().cluster().is_none()
        && let Some(id) = config.member_without_port()
    {
        return Err(StartError::PortUnknown { id: id.as_u64() });
    }
    let bound = early.map_or_else(bind, Ok)?;
    server.make_inquiries();
    server.replica_mut().set_stopwatch(std::time::Instant::now);
    server.replica_mut().set_leader_priority(leader_priority);
    server.replica_mut().keep_log(recovered.storage.retention(), kept_log_bytes);
    server.replica_mut().record_start(clock.now(), clock.unix_origin());
    server.set_own_address(with_port(config.peer_address(), bound.peer));
    if let Some(advertised) = &config.advertise_peer {
        server.replica_mut().advertise(with_port(advertised, bound.peer));
    }
    if can_be_claimed {
        server.replica_mut().wait_for_claims(clock.now());
    }
    let is_reachable = is_behind_proxy || is_exposed(bound.peer) || is_exposed_elsewhere;
    server.set_accepts_plaintext(is_reachable && !authenticates_peers);
    let encryption = peer_encryption.map(|encryption| acceptor.offload(encryption));
    run(&config, recovered, &disk, Io { clock, logger, acceptor, bound, encryption })
}

/// Whether other machines can reach a socket with this address.
fn is_exposed(address: SocketAddr) -> bool {
    !address.ip().to_canonical().is_loopback()
}

/// The addresses that a node listens on.
struct Bound {
    client: SocketAddr,
    peer: SocketAddr,
    /// The sockets on which no connections are accepted yet.
    idle: Vec<(std::net::TcpListener, Serves)>,
}

/// What a recovered server needs from outside, besides its disk.
struct Io {
    clock: MonotonicClock,
    logger: Logger,
    acceptor: Acceptor,
    bound: Bound,
    encryption: Option<Arc<dyn Encryption>>,
}

/// Starts the threads of a recovered server.
fn run<M: StateMachine, S: Service<M>>(
    config: &NodeConfig,
    RecoveredServer { storage, snapshots, mut server, .. }: RecoveredServer<FsDisk, M, S>,
    disk: &FsDisk,
    Io { clock, logger, acceptor, bound, encryption }: Io,
) -> Result<Started<M, S>, StartError> {
    let client_address = client_address(config, bound.client);
    server.handle_peer_met(config.id, client_address.clone());
    let view = Arc::new(Mutex::new(server.view(storage.identity().disk, client_address)));
    let Workers { disk, snapshots, reader, machine } =
        Workers::start(disk, storage, snapshots, server.replica().machine(), &logger)?;

    let (peers, peers_inbox) = mpsc::channel(INBOX_EVENTS);
    let member_search = MemberSearch { addresses: config.join.clone(), found: peers.clone() };
    let (link_events, links_inbox) = mpsc::channel(INBOX_EVENTS);
    let (clients, clients_inbox) = mpsc::channel(INBOX_EVENTS);
    let (requests, own_inbox) = mpsc::channel(INBOX_EVENTS);
    let (events, _) = broadcast::channel(EVENTS_KEPT);
    let (leader, known_leader) = watch::channel(None);
    let remote = Remote {
        id: config.id,
        data_dir: config.data_dir.clone().into(),
        requests,
        events: events.downgrade(),
        leader: known_leader,
        is_waiting_for_disk: Arc::default(),
        clock,
    };
    let (serving, dropped) = (TaskTracker::new(), CancellationToken::new());
    let peer_links = PeerLinkRegistry::default();
    let context = AcceptContext {
        view: Arc::clone(&view),
        logger: logger.clone(),
        limits: Limits { max_clients: acceptor.slots().limit(), ..config.limits },
        peers,
        clients,
        slots: acceptor.slots().clone(),
        peer_links: peer_links.clone(),
        serving: serving.clone(),
    };
    let inbox = Inbox {
        disk: disk.reports,
        machine: machine.reports,
        snapshots: snapshots.reports,
        log_reads: reader.reports,
        peers: peers_inbox,
        links: links_inbox,
        clients: clients_inbox,
        own: own_inbox,
    };
    let mut options = LinkOptions::default();
    options.silence_limit = config.election_timeout_max;
    let dialer = PeerDialer { encryption, view: Arc::clone(&view), peer_links, options, events: link_events };
    let event_loop = EventLoop {
        server,
        collector: MetricsCollector::new(config.heartbeat_interval),
        limits: acceptor.limits(config),
        is_waiting_for_disk: Arc::clone(&remote.is_waiting_for_disk),
        clock,
        logger,
        links: BTreeMap::new(),
        dial: config.dial.clone(),
        inquiry_results: member_search.found.clone(),
        dialer,
        search_task: None,
        clients: BTreeMap::new(),
        jobs: disk.jobs,
        machine_jobs: machine.jobs,
        snapshot_jobs: snapshots.jobs,
        log_reads: reader.reads,
        view,
        leader: KnownLeader(leader),
        events,
        closing: acceptor.closing.clone(),
        serving,
        dropped: dropped.clone(),
        stopping: None,
    };
    let parts = LoopParts { event_loop, inbox, acceptor, sockets: bound.idle, context, member_search };
    let threads = [disk.thread, snapshots.thread, reader.thread].into_iter().chain(machine.threads);
    let (entry, ended) = start_loop(config.id, parts, threads.collect())?;
    Ok(Started { remote, address: bound.client, entry, ended, dropped })
}

/// The threads that block, so that the event loop need not.
struct Workers<M> {
    disk: log_writer::DiskThread,
    snapshots: snapshots::SnapshotThread<M>,
    reader: log_reader::ReaderThread,
    machine: machine::MachineThreads,
}

impl<M: StateMachine> Workers<M> {
    fn start(
        disk: &FsDisk,
        storage: Storage<FsDisk>,
        snapshots: SnapshotWorker<FsDisk>,
        machine: &M,
        logger: &Logger,
    ) -> Result<Self, StartError> {
        let denied = |what| move |source| StartError::system(what, source);
        let identity = storage.identity();
        let log = LogReader::new(disk.clone(), identity);
        let machine = machine.durable().map(|machine| MachineWorker { machine, disk: disk.clone(), identity });
        raft_net::start_resolver().map_err(denied("the threads for name lookups"))?;
        Ok(Self {
            disk: log_writer::start(storage, logger.clone()).map_err(denied("the disk's thread"))?,
            snapshots: snapshots::start(snapshots).map_err(denied("the snapshots' thread"))?,
            reader: log_reader::start(log).map_err(denied("the thread that reads the log"))?,
            machine: machine::start(machine).map_err(denied("the state machine's threads"))?,
        })
    }
}

/// Binds the sockets early if the system chooses the port: the members' addresses must be known before a cluster
/// forms.
fn learn_own_port(config: &mut NodeConfig, listeners: Option<Listeners>) -> Result<Option<Listeners>, StartError> {
    let listeners = match listeners {
        None if config.has_unknown_port() => Some(Listeners::bind(config)?),
        listeners => listeners,
    };
    if let (Some(listeners), Some(own)) = (&listeners, config.cluster.get_mut(&config.id)) {
        *own = with_port(own, listeners.peer_address()?);
    }
    Ok(listeners)
}

fn client_address(config: &NodeConfig, bound: SocketAddr) -> String {
    config.advertise.as_deref().map_or_else(|| bound.to_string(), |advertised| with_port(advertised, bound))
}

/// Where a node looks for its cluster, and the queue for what it finds.
struct MemberSearch {
    addresses: Vec<String>,
    found: mpsc::Sender<PeerEvent>,
}

/// Everything that the node's thread owns.
struct LoopParts<M: StateMachine, S: Service<M>> {
    event_loop: EventLoop<M, S>,
    inbox: Inbox<M, S>,
    acceptor: Acceptor,
    sockets: Vec<(std::net::TcpListener, Serves)>,
    context: AcceptContext,
    member_search: MemberSearch,
}

/// Starts the node's thread and waits until it listens. The receiver gets the result when the thread ends.
fn start_loop<M: StateMachine, S: Service<M>>(
    id: NodeId,
    parts: LoopParts<M, S>,
    workers: Vec<JoinHandle<()>>,
) -> Result<(LoopEntry, Ended), StartError> {
    let (started, has_started) = std_mpsc::sync_channel(1);
    let (result_sender, ended) = oneshot::channel();
    let body = move || {
        // Adds the node's ID to every line logged on this thread.
        let _span = tracing::info_span!(target: targets::STARTUP, "node", id = id.as_u64()).entered();
        let loop_ended = run_loop(parts, &started);
        // The loop has dropped its ends of the queues: the disk thread finishes its jobs and marks the end of the log.
        let workers_ended = workers.into_iter().map(|worker| worker.join().map_err(|_| NodeError::Panicked));
        // The caller may have dropped the node without waiting.
        let _ = result_sender.send(workers_ended.fold(loop_ended, Result::and));
    };
    let thread = std::thread::Builder::new().name("raft-node".to_owned());
    thread.spawn(body).map_err(|source| StartError::system("the node's thread", source))?;
    match has_started.recv() {
        Ok(outcome) => outcome.map(|entry| (entry, ended)),
        Err(_) => Err(StartError::system("the node's thread", io::Error::other("it panicked (a bug)"))),
    }
}

/// The body of the node's thread. Reports through `started` whether the node listens.
fn run_loop<M: StateMachine, S: Service<M>>(
    parts: LoopParts<M, S>,
    started: &std_mpsc::SyncSender<Result<LoopEntry, StartError>>,
) -> Result<(), NodeError> {
    // `start_loop` waits for this report, so the send succeeds.
    let report = |outcome| drop(started.send(outcome));
    let executor = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(executor) => executor,
        Err(source) => {
            report(Err(StartError::system("the event loop", source)));
            return Ok(());
        }
    };
    let LoopParts { mut event_loop, inbox, acceptor, sockets, context, member_search } = parts;
    let entry = LoopEntry { runtime: executor.handle().clone(), context };
    acceptor.open(entry.clone());
    if let Err(source) = acceptor.accept_on(sockets) {
        report(Err(StartError::system("a socket", source)));
        return Ok(());
    }
    let ended = executor.block_on(async move {
        if !member_search.addresses.is_empty() {
            let (dialer, logger) = (event_loop.dialer.clone(), event_loop.logger.clone());
            let search_task =
                tokio::spawn(dial::find_members(member_search.addresses, dialer, logger, member_search.found));
            event_loop.search_task = Some(search_task.abort_handle());
        }
        report(Ok(entry));
        // Runs as a task, like the connections: waking the future that the executor blocks on would cost a system call.
        tokio::spawn(event_loop.run(inbox)).await.map_err(|_| NodeError::Panicked)??;
        info!(target: targets::STARTUP, "stopped");
        Ok(())
    });
    // Before the links close: a peer that dials again must find the connection refused.
    drop(acceptor);
    // Does not wait for blocking tasks of the service.
    executor.shutdown_background();
    ended
}

fn draw_u64() -> u64 {
    u64::try_from(draw() & u128::from(u64::MAX)).expect("masked to 64 bits")
}
