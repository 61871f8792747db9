//! The running server: a node with the store as its state machine, and the client service.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kv_service::{ClientService, KvMachine, ServiceLimits};
use kv_store::auth::{Password, PasswordError, PasswordHash};
use raft_core::NodeId;
use raft_node::{Limits, Listeners, Network, Node, NodeConfig, StartError};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::sync::oneshot;
use tracing::{info, warn};

use crate::config::{Config, HostPort, Problem};
use crate::exit::RunError;
use crate::gateway::{Arrivals, Gateway};
use crate::http::{self, Routes};
use crate::listener::{Gateways, Listener, ServeHttp, Statistics};
use crate::metrics::Monitor;
use crate::root_socket::RootSocket;
use crate::signals::{Asked, Signals};
use crate::systemd::{Reloading, ServiceManager};
use crate::tls::Tls;
use crate::{logging, memory, password_thread};

/// More than any header of a request.
const MAX_HEADER_BYTES: usize = 64 << 10;
/// The time for a graceful shutdown. Everything acknowledged is durable, so ending the process earlier loses nothing.
const SHUTDOWN_LIMIT: Duration = Duration::from_secs(5);

/// The database as a node in this process, for clients over the network and for the embedding program.
pub type Database = Node<KvMachine, ClientService>;

/// Starts the database in this process, as the daemon does, but without configuration file, signals and logs. When this
/// returns, the node has recovered and accepts connections of `kv-client`.
///
/// # Errors
/// If the data directory, an address or a setting cannot be used.
pub fn start(config: NodeConfig, limits: ServiceLimits) -> Result<Database, StartError> {
    start_with(Network::default(), KvMachine::new(), config, ClientService::new(limits))
}

fn start_with(
    network: Network,
    machine: KvMachine,
    config: NodeConfig,
    service: ClientService,
) -> Result<Database, StartError> {
    with_password_thread(service, |service| {
        Node::start_behind(network, with_room_for_requests(config), machine, service)
    })
}

/// Starts a node, and the thread that hashes the passwords of its service.
fn with_password_thread(
    mut service: ClientService,
    start: impl FnOnce(ClientService) -> Result<Database, StartError>,
) -> Result<Database, StartError> {
    let jobs = service.password_jobs();
    let node = start(service)?;
    let handle = node.handle();
    let report = async move |derived| _ = handle.with_service(|service, _| service.handle_derived(derived)).await;
    password_thread::start(jobs, report)
        .map_err(|source| StartError::System { what: "the thread that hashes passwords", source })?;
    Ok(node)
}

/// As [`start`], with sockets that listen already, so that all addresses of a cluster are known before its first node
/// starts.
///
/// # Errors
/// As [`start`].
pub fn start_on(
    listeners: impl Into<Listeners>,
    config: NodeConfig,
    limits: ServiceLimits,
) -> Result<Database, StartError> {
    let (config, service) = (with_room_for_requests(config), ClientService::new(limits));
    with_password_thread(service, |service| Node::start_with_service_on(listeners, config, KvMachine::new(), service))
}

/// Requests above the limit are still read, so that the response can name the limit.
fn with_room_for_requests(mut config: NodeConfig) -> NodeConfig {
    let largest_frame = kv_store::MAX_ENVELOPE_BYTES + MAX_HEADER_BYTES;
    config.limits.max_client_frame_bytes = config.limits.max_client_frame_bytes.max(largest_frame);
    config
}

/// Serves until SIGTERM or SIGINT; a second signal ends the process at once.
///
/// # Errors
/// If the server cannot start, or fails.
pub fn run(config: &Config) -> Result<(), RunError> {
    run_reloading(config, Tls::load(config)?, drop)
}

/// As [`run`]; SIGHUP calls `reload`, which must not block, and which drops its argument when it is done.
pub(crate) fn run_reloading(config: &Config, tls: Tls, reload: impl Fn(Option<Reloading>)) -> Result<(), RunError> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| RunError::failed_at("cannot start the signal handler", error))?;
    let (threads, gateways) =
        Gateways::start().map_err(|error| RunError::failed_at("cannot start the threads for HTTP", error))?;
    let ended = runtime.block_on(serve(config, tls, &gateways, reload));
    drop(threads);
    ended
}

async fn serve(
    config: &Config,
    tls: Tls,
    gateways: &Gateways,
    reload: impl Fn(Option<Reloading>),
) -> Result<(), RunError> {
    // Before anything is opened, so that no signal meets the default handler.
    let mut signals = Signals::install()?;
    allow_open_files();
    let node_config = node_config(config);
    let audit_log = config.settings().audit_log.then_some(&logging::Audit as _);
    let service = ClientService::new(service_limits(config)).with_users(initial_root(config)?, audit_log);
    let machine = KvMachine::new().held_at(config.max_feature_level());
    tls.warnings().iter().for_each(|warning| warn!("{warning}"));
    let (gateway, mut arrivals) = gateway(config);
    let (listener, monitor) = listener_with_http(config, tls, gateways, gateway.clone())?;
    let watched = Arc::clone(&monitor);
    let manager = ServiceManager::connect(move || watched.is_live())
        .map_err(|error| RunError::failed_at("cannot start the thread for systemd", error))?;
    let mut starting =
        on_a_thread("raftd-start", move || start_with(listener.into_network()?, machine, node_config, service))?;
    // Recovery of a large log may take minutes, and can be interrupted at any point.
    let mut node = loop {
        tokio::select! {
            started = &mut starting => break started.map_err(RunError::failed)?.map_err(start_error)?,
            asked = signals.next() => match asked {
                Asked::Stop(name) => {
                    info!("{name} during startup: stopping at once");
                    return Ok(());
                }
                Asked::Reload => reload(None),
            }
        }
    };
    gateway.set_address(config.client_address(node.address().port()).to_string());
    monitor.attach(node.handle()).await;
    let address = config.listen().with_port(node.address().port());
    info!(node = config.id().as_u64(), listen = %address, data_dir = %config.data_dir().display(), "ready");
    print_ready(config.id(), address)?;
    manager.report_ready();
    let handle = node.handle();
    let trimming = tokio::spawn(memory::trim_when_idle(node.handle()));
    let mut root_socket = RootSocket::new(config.data_dir());
    loop {
        tokio::select! {
            ended = node.ended() => return ended.map_err(RunError::failed),
            Some((stream, caller)) = arrivals.recv() => node.serve_client(stream, caller),
            (stream, root) = root_socket.accept(&handle) => node.serve_client(stream, root),
            asked = signals.next() => match asked {
                Asked::Stop(name) => break info!("{name}: stopping"),
                Asked::Reload => reload(Some(manager.report_reloading())),
            }
        }
    }
    // While the directory is still locked.
    drop(root_socket);
    drop(arrivals);
    trimming.abort();
    manager.report_stopping();
    gateways.stopping.cancel();
    let stopped = async {
        handle.stop().await;
        let ended = node.ended().await;
        gateways.drain().await;
        ended
    };
    tokio::select! {
        ended = stopped => ended.map_err(RunError::failed),
        () = tokio::time::sleep(SHUTDOWN_LIMIT) => {
            warn!("not stopped after {SHUTDOWN_LIMIT:?}, perhaps because the disk is stalled: stopping at once");
            Ok(())
        }
        name = signals.stop() => {
            warn!("{name} again: stopping at once");
            Ok(())
        }
    }
}

fn gateway(config: &Config) -> (Gateway, Arrivals) {
    // Port 0 is no address for a client. Its stand-in lasts until the node has started and announces the real one.
    let address = config.client_address(config.listen().port().max(1));
    Gateway::new(address.to_string(), usize::try_from(config.limits().connections).unwrap_or(usize::MAX))
}

/// Creates the listener, and the monitor behind its HTTP routes.
fn listener_with_http(
    config: &Config,
    tls: Tls,
    gateways: &Gateways,
    gateway: Gateway,
) -> Result<(Listener, Arc<Monitor>), RunError> {
    let statistics = Arc::new(Statistics::default());
    let limited = gateway.clone();
    let limits = move || http::limits().into_iter().chain(limited.limits()).collect();
    let monitor = Monitor::start(config.data_dir(), Arc::clone(&statistics), tls.clone(), limits)
        .map_err(|error| RunError::failed_at("cannot start the thread that measures disk space", error))?;
    let routes = Arc::new(Routes::new(config, Arc::clone(&monitor), gateway, tls.clients.clone()));
    let serve: ServeHttp = Box::new(move |connection| Box::pin(http::serve(Arc::clone(&routes), connection)));
    Ok((Listener::new(config.network().clone(), tls, statistics, gateways.clone(), serve), monitor))
}

/// Prints the `ready` line. A stalled reader or a full disk does not keep the server from serving.
fn print_ready(id: NodeId, address: HostPort) -> Result<(), RunError> {
    on_a_thread("raftd-ready", move || {
        if let Err(error) = logging::print_ready(id, address) {
            warn!("cannot write the ready line to standard output: {error}; serving without it");
        }
    })
    .map(drop)
}

/// Runs blocking work, while signals are still handled.
fn on_a_thread<T: Send + 'static>(
    name: &str,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<oneshot::Receiver<T>, RunError> {
    let (done, result) = oneshot::channel();
    // The receiver is dropped if a signal stops the server first.
    let body = move || drop(done.send(work()));
    let thread = std::thread::Builder::new().name(name.to_owned()).spawn(body);
    thread.map(|_| result).map_err(|error| RunError::failed_at(format!("cannot start the thread {name}"), error))
}

/// Raises the limit of open files to the hard limit.
fn allow_open_files() {
    let Rlimit { maximum, .. } = getrlimit(Resource::Nofile);
    // If this fails, fewer clients can connect, and the node logs a warning.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum });
}

/// Reads and hashes the initial password of root, if there is one.
pub(crate) fn initial_root(config: &Config) -> Result<Option<PasswordHash>, RunError> {
    let Some(file) = &config.settings().initial_root_password_file else { return Ok(None) };
    let read = std::fs::File::open(file).map_err(PasswordError::Unreadable).and_then(Password::read);
    let password =
        read.map_err(|error| RunError::Usage(format!("cannot use --initial-root-password-file: {error}")))?;
    Ok(Some(kv_service::hash_password(password).map_err(RunError::failed)?))
}

fn service_limits(config: &Config) -> ServiceLimits {
    let limits = config.limits();
    ServiceLimits {
        key_bytes: limits.key_bytes,
        value_bytes: limits.value_bytes,
        request_bytes: limits.request_bytes.min(raft_storage::MAX_ENTRY_BYTES as u64),
        transaction_operations: usize::try_from(limits.transaction_operations).unwrap_or(usize::MAX),
        policy: config.policy(),
        ..ServiceLimits::default()
    }
}

fn node_config(config: &Config) -> NodeConfig {
    let limits = config.limits();
    let timers = config.timers();
    let to_usize = |limit: u64| usize::try_from(limit).unwrap_or(usize::MAX);
    let mut node = NodeConfig::new(config.id(), config.data_dir(), config.listen().to_string());
    node.peer_listen = config.peer_listen().map(ToString::to_string);
    // The node replaces port 0 with the port of the socket.
    node.advertise = Some(config.client_address(0).to_string());
    node.advertise_peer = config.advertise_peer().map(ToString::to_string);
    node.join = config.join().iter().map(ToString::to_string).collect();
    node.cluster = config.cluster().map(addresses).unwrap_or_default();
    node.dial = addresses(config.dial());
    node.election_timeout_min = timers.election_timeout_min;
    node.election_timeout_max = timers.election_timeout_max;
    node.heartbeat_interval = timers.heartbeat_interval;
    node.read_lease = config.read_lease();
    node.segment_size_bytes = config.segment_size_bytes();
    node.snapshot_threshold_bytes = config.snapshot_threshold_bytes();
    // With a tail as long as the threshold there would be nothing to compact.
    node.log_tail_bytes = node.log_tail_bytes.min(to_usize(config.snapshot_threshold_bytes() / 2));
    node.limits = Limits {
        max_clients: to_usize(limits.connections),
        max_requests_in_flight: to_usize(limits.requests_in_flight),
        handshake_timeout: limits.handshake,
        ..Limits::default()
    };
    node
}

fn addresses(members: &BTreeMap<NodeId, HostPort>) -> BTreeMap<NodeId, String> {
    members.iter().map(|(&id, address)| (id, address.to_string())).collect()
}

fn start_error(error: StartError) -> RunError {
    match error {
        StartError::Storage(error) => error.into(),
        StartError::NoCluster => RunError::Usage(
            "the data directory is empty and no cluster is configured; pass --cluster ID=HOST:PORT,.. to form one, or \
             --join HOST:PORT to join one"
                .to_owned(),
        ),
        StartError::NotInCluster { id } => {
            let id = NodeId::new(id).expect("it is the ID of this node");
            RunError::Usage(format!("--cluster: {}", Problem::SelfNotInCluster { id }))
        }
        StartError::PortUnknown { .. } => RunError::Usage(error.to_string()),
        StartError::Protocol(_) | StartError::Listen { .. } | StartError::System { .. } => RunError::failed(error),
        StartError::FeatureLevel { .. } => RunError::directory_refused(error),
        StartError::FormationLost | StartError::Restore(_) => RunError::damaged(error),
        other => RunError::failed(other),
    }
}
