//! Starts a node: recovers its directory, binds its sockets, starts its server, and connects that to the threads.

mod node_thread;
mod sockets;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use raft_net::Encryption;
use raft_net::peer::LinkOptions;
use raft_replica::config::{Limits, NodeConfig};
use raft_replica::disk::data_dir::{DataDir, LogPlace};
use raft_replica::error::StartError;
use raft_replica::machine::StateMachine;
use raft_replica::replica::Settings;
use raft_replica::server::Server;
use raft_replica::server::service::Service;
use raft_replica::server::start::{Randomness, RecoveredServer};
use raft_storage::FsDisk;
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

pub(crate) use self::node_thread::Ended;
use self::node_thread::NodeThread;
use self::sockets::{Bound, Unbound};
use super::event_loop::inbox::Inbox;
use super::event_loop::links::Links;
use super::event_loop::metrics_collector::MetricsCollector;
use super::event_loop::{EventLoop, KnownLeader};
use super::logging::Logger;
use super::monotonic_clock::MonotonicClock;
use super::net::accept::Acceptor;
use super::net::context::AcceptContext;
use super::net::departure::{Departure, UntilDropped};
use super::net::dial::PeerDialer;
use super::net::handshake::LoopEntry;
use super::net::listeners::{Further, with_port};
use super::net::network::Network;
use super::net::other_hosts::WithinHost;
use super::net::peer_links::PeerLinkRegistry;
use super::net::peer_router;
use super::os_random::{draw, draw_seed};
use super::remote::Remote;
use super::threads::Threads;

/// How many events a slow subscriber may lag behind before it misses the oldest.
const EVENTS_KEPT: usize = 256;

/// The capacity of each queue into the event loop.
const INBOX_EVENTS: usize = 4_096;

/// A node that runs.
pub(crate) struct Started<M: StateMachine, S: Service<M>> {
    pub(crate) remote: Remote<M, S>,
    pub(crate) address: SocketAddr,
    pub(crate) entry: LoopEntry,
    pub(crate) ended: Ended,
    pub(crate) departure: Departure,
}

/// What a server needs from outside.
struct Io<M> {
    clock: MonotonicClock,
    logger: Logger,
    disk: FsDisk,
    threads: Threads<M>,
    acceptor: Acceptor,
    bound: Bound,
    encryption: Option<Arc<dyn Encryption>>,
}

pub(crate) fn start<M: StateMachine, S: Service<M>>(
    network: Network,
    mut config: NodeConfig,
    machine: M,
    service: S,
) -> Result<Started<M, S>, StartError> {
    let network = peer_router::complete(network, config.insecure)?;
    let clock = MonotonicClock::start();
    let logger = Logger::new(clock, service.wording());
    let disk = FsDisk::open(&config.data_dir)?;

    // No other cluster can know a port that the system chooses.
    let waits_for_claims = !config.has_unknown_port();

    let further = Further {
        of_router: network.router_listener.into_iter().chain(network.further_router_listeners).collect(),
        for_clients: network.client_listeners,
        for_peers: network.peer_listeners,
    };
    let mut unbound = Unbound { listeners: network.listeners, further, serves_clients: service.serves_clients() };
    unbound.learn_own_port(&mut config)?;

    let has_router = network.router.is_some();
    let acceptor = Acceptor::start(&config, network.router, logger.clone())
        .map_err(|source| StartError::system("the thread that accepts connections", source))?;

    // A router answers probes during the recovery. If an address is in use, the error waits for the second attempt,
    // because a locked directory says more.
    let mut early = if has_router { unbound.bind(&config).ok() } else { None };
    if let Some(bound) = &mut early {
        let sockets = std::mem::take(&mut bound.idle);
        acceptor.accept_on(sockets).map_err(|source| StartError::system("a socket", source))?;
    }

    let directory = DataDir::open(&config, &disk, Box::new(draw), machine, LogPlace::Disk)?;
    if !directory.is_formed()
        && let Some(id) = config.member_without_port()
    {
        return Err(StartError::PortUnknown { id: id.as_u64() });
    }

    let bound = match early {
        Some(bound) => bound,
        None => unbound.bind(&config)?,
    };
    let is_reachable = network.is_behind_proxy || bound.is_exposed;

    let settings = Settings {
        node: config.clone(),
        peer_address: with_port(config.peer_address(), bound.peer),
        client_address: Some(bound.client_address(&config)),
        accepts_plaintext: is_reachable && !network.authenticates_peers,
        waits_for_claims,
        leader_priority: network.leader_priority,
        kept_log_bytes: network.kept_log_bytes,
        max_append_bytes: None,
        slice_effort: None,
        lends_apps: true,
        stopwatch: Some(std::time::Instant::now),
        unix_origin: Some(clock.unix_origin()),
    };
    let randomness = Randomness { seed: draw_seed(), ids: Box::new(draw) };
    let RecoveredServer { storage, snapshots, mut server, .. } =
        Server::start(settings, directory, service, randomness, clock.now())?;

    // A sole member needs no peers. Any other could not reach them.
    let members = server.replica().configuration().map_or(config.cluster.len(), |members| members.len());
    let has_peers = members > 1 || !config.join.is_empty();
    let knows_its_peers = has_router && network.authenticates_peers && network.peer_encryption.is_some();
    if has_peers && bound.is_exposed && !knows_its_peers && !config.insecure {
        return Err(StartError::OpenToPeers);
    }

    let threads = Threads::start(&disk, storage, snapshots, server.machine_mut(), &logger)?;
    let encryption = match network.peer_encryption {
        Some(encryption) => Some(acceptor.offload(encryption)),
        None if config.insecure => None,
        None => Some(Arc::new(WithinHost) as _),
    };
    connect(&config, server, Io { clock, logger, disk, threads, acceptor, bound, encryption })
}

/// Lays the queues between the server and its I/O, and starts the event loop.
fn connect<M: StateMachine, S: Service<M>>(
    config: &NodeConfig,
    server: Server<M, S>,
    io: Io<M>,
) -> Result<Started<M, S>, StartError> {
    let Io { clock, logger, disk, threads, acceptor, bound, encryption } = io;

    let (peer_reports, peers) = mpsc::channel(INBOX_EVENTS);
    let (link_events, links) = mpsc::channel(INBOX_EVENTS);
    let (client_reports, clients) = mpsc::channel(INBOX_EVENTS);
    let (requests, own) = mpsc::channel(INBOX_EVENTS);
    let dropped = CancellationToken::new();
    let inbox = Inbox { threads: threads.reports, peers, links, clients, own, dropped: dropped.clone() };

    let events = tokio::sync::broadcast::Sender::new(EVENTS_KEPT);
    let leader = watch::Sender::new(None);
    let applied = watch::Sender::new(server.replica().applied_index());
    let awaited_level = watch::Sender::new(server.replica().awaited_level());
    let remote = Remote {
        id: config.id,
        data_dir: config.data_dir.clone().into(),
        requests,
        events: events.downgrade(),
        leader: leader.subscribe(),
        applied: applied.subscribe(),
        awaited_level: awaited_level.subscribe(),
        is_waiting_for_disk: Arc::clone(&threads.jobs.is_waiting_for_disk),
        clock,
    };

    let context = AcceptContext {
        view: server.handshakes().clone(),
        logger: logger.clone(),
        limits: Limits { max_clients: acceptor.slots().limit(), ..config.limits },
        peers: peer_reports.clone(),
        clients: client_reports,
        slots: acceptor.slots().clone(),
        peer_links: PeerLinkRegistry::default(),
        serving: TaskTracker::new(),
    };

    let mut options = LinkOptions::default();
    options.silence_limit = config.election_timeout_max;
    let dialer = PeerDialer {
        encryption: Some(Arc::new(UntilDropped { dropped: dropped.clone(), encryption })),
        view: context.view.clone(),
        peer_links: context.peer_links.clone(),
        options,
        events: link_events,
    };

    let event_loop = EventLoop {
        disk,
        awaits_files_until: None,
        server,
        clock,
        links: Links::new(dialer, config.dial.clone(), peer_reports),
        clients: BTreeMap::new(),
        jobs: threads.jobs,
        logger,
        collector: MetricsCollector::new(config.heartbeat_interval),
        limits: acceptor.limits(config),
        pause_detector: acceptor.pause_detector(),
        leader: KnownLeader(leader),
        applied,
        awaited_level,
        postponed: Vec::new(),
        events,
        closing: acceptor.ports.closing.clone(),
        serving: context.serving.clone(),
    };

    let departure = Departure { dropped, ports: acceptor.ports.clone() };
    let thread = NodeThread { event_loop, inbox, acceptor, sockets: bound.idle, context };
    let (entry, ended) = thread.start(threads.handles)?;
    Ok(Started { remote, address: bound.client, entry, ended, departure })
}
