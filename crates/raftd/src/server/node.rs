//! The node of a server: how the settings configure it, and how it starts.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use kv_service::{ClientService, KvMachine, ServiceLimits, ServiceSettings, TokenLife};
use kv_store::Policy;
use kv_store::auth::PasswordHash;
use kv_store::protocol::Profile;
use raft_core::NodeId;
use raft_node::network::Network;
use raft_node::{Limits, Node, NodeConfig, StartError};

use super::password_thread;
use crate::config::{Budget, Buffer, Config, HostPort, InitialPassword, Problem};
use crate::exit::RunError;

/// More than any header of a request.
const MAX_HEADER_BYTES: usize = 64 << 10;

/// A Raft node with the key-value store and its service for native clients, as [`start`](crate::start) returns it. It is
/// only the core of a [`Server`](crate::Server), which adds TLS, HTTP and the etcd API.
pub type Database = Node<KvMachine, ClientService>;

/// Starts a node, and the thread that hashes the passwords of its service.
pub(crate) fn start_node(
    network: Network,
    mut config: NodeConfig,
    machine: KvMachine,
    settings: ServiceSettings,
) -> Result<Database, StartError> {
    // Requests above the limit are still read, so that the response can name the limit.
    let largest_frame = kv_store::MAX_ENVELOPE_BYTES + MAX_HEADER_BYTES;
    config.limits.max_client_frame_bytes = config.limits.max_client_frame_bytes.max(largest_frame);

    let mut service = ClientService::new(ServiceSettings { wall_clock: Some(wall_clock), ..settings });
    let jobs = service.password_jobs();
    let node = Node::start_behind(network, config, machine, service)?;

    let handle = node.handle();
    let report = async move |derived| _ = handle.with_service(|service, _| service.handle_derived(derived)).await;
    password_thread::start(jobs, report)
        .map_err(|source| StartError::System { what: "the thread that hashes passwords", source })?;
    Ok(node)
}

#[expect(clippy::disallowed_methods, reason = "a token must also expire while the cluster is down")]
fn wall_clock() -> Duration {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default()
}

/// Reads and hashes the initial password of root, if there is one.
pub(crate) fn initial_root(config: &Config) -> Result<Option<PasswordHash>, RunError> {
    let password = match config.settings().read_initial_root_password().map_err(RunError::Usage)? {
        Some(InitialPassword::Hashed(hash)) => return Ok(Some(hash)),
        Some(InitialPassword::Plain(password)) => password,
        // Root must not share the Redis password, or the old one would still work after a change.
        None if config.settings().starts_with_users() => {
            return kv_service::no_password().map(Some).map_err(RunError::failed);
        }
        None => return Ok(None),
    };
    Ok(Some(kv_service::hash_password(password).map_err(RunError::failed)?))
}

/// The settings of the service of a node with this budget.
pub(super) fn service_settings(config: &Config, budget: Option<Budget>) -> ServiceSettings {
    let settings = config.settings();
    let sizing = budget.and_then(|budget| budget.for_defaults(config));
    let policy = sizing.map_or_else(|| config.policy(), |budget| config.policy_or(budget.policy()));
    // A detected budget does not change a cluster that was formed without one.
    let former_policy = (sizing.is_some() && settings.memory.is_none()).then(|| config.policy());
    let history_age = Some(settings.history_age).filter(|age| !age.is_zero());
    let (peer_urls, client_urls) = (settings.etcd_peer_urls.clone(), settings.etcd_client_urls.clone());
    let profile = settings.etcd_name.clone().map(|name| Profile { name, peer_urls, client_urls });
    let ttl = settings.token_ttl.unwrap_or(TokenLife::default().ttl);

    ServiceSettings {
        limits: service_limits(config, policy),
        history_age,
        former_policy,
        is_quota_shared: budget.is_some() && settings.quota_bytes.is_none(),
        token_life: TokenLife { ttl, is_extended: !settings.token_ttl_fixed },
        allows_plaintext_passwords: settings.allow_plaintext_passwords,
        has_redis_password: settings.has_redis_password(),
        expects_strangers: config.expects_strangers(),
        profile,
        ..ServiceSettings::default()
    }
}

fn service_limits(config: &Config, policy: Policy) -> ServiceLimits {
    let limits = config.limits();
    ServiceLimits {
        key_bytes: limits.key_bytes,
        value_bytes: limits.value_bytes,
        request_bytes: limits.request_bytes,
        transaction_operations: usize::try_from(limits.transaction_operations).unwrap_or(usize::MAX),
        policy,
        ..ServiceLimits::default()
    }
}

pub(super) fn node_config(config: &Config, budget: Option<Budget>) -> NodeConfig {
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
    if config.is_alone_for_dev {
        // The feature level rises only after a comparison of states, which a lone node finishes at once.
        node.state_check_interval = timers.election_timeout_max;
    }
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
    if let Some(budget) = budget {
        node.log_tail_bytes = node.log_tail_bytes.min(to_usize(budget.memory_bytes / 128));
        // Sixteen chunks may be in flight to each follower.
        node.snapshot_chunk_bytes = node.snapshot_chunk_bytes.min(to_usize(budget.memory_bytes / 64 / 16));
    }
    node.max_uncommitted_bytes = Buffer::UncommittedEntries.limit(budget, node.max_uncommitted_bytes);
    node.max_unsynced_bytes = Buffer::UnsyncedEntries.limit(budget, node.max_unsynced_bytes);
    node.max_log_bytes = Buffer::Log.limit(budget, node.max_log_bytes);
    node.limits.max_unread_reply_bytes = Buffer::NativeReplies.limit(budget, node.limits.max_unread_reply_bytes);
    node
}

fn addresses(members: &BTreeMap<NodeId, HostPort>) -> BTreeMap<NodeId, String> {
    members.iter().map(|(&id, address)| (id, address.to_string())).collect()
}

/// Gives an error its exit status, and the advice that fits the flags of the binary.
pub(super) fn start_error(error: StartError, config: &Config) -> RunError {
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
        // Only the data directory has shown that the node is not alone.
        StartError::OpenToPeers => config.open_to_peers().into(),
        StartError::PortUnknown { .. } => RunError::Usage(error.to_string()),
        StartError::Protocol(_)
        | StartError::MachineNotEmpty { .. }
        | StartError::Machine(_)
        | StartError::ForeignMachine { .. }
        | StartError::StateLost { .. }
        | StartError::CannotAcceptPeers
        | StartError::Listen { .. }
        | StartError::System { .. } => RunError::failed(error),
        StartError::FeatureLevel { .. } => RunError::directory_refused(error),
        StartError::FormationLost | StartError::Restore(_) => RunError::damaged(error),
        other => RunError::failed(other),
    }
}
