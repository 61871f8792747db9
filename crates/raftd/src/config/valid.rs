//! The configuration of one server. A [`Config`] is only built from settings that are valid together.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use kv_store::{DEFAULT_HISTORY_BYTES, DEFAULT_QUOTA_BYTES, Policy};
use raft_core::NodeId;
use raftd_syntax::{HostPort, Problem};

use super::error::ConfigError;
use super::log::LogFormat;
use super::network::NetworkConfig;
use super::reader::Reader;
use super::rules;
use super::table::{Settings, TABLE};
use super::tls_mode::TlsMode;
use super::warning::{self, Warning};

/// The settings of one server, which are valid together. It covers the whole server, whereas
/// [`NodeConfig`](raft_node::NodeConfig) covers only the Raft node in it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    settings: Settings,
    network: NetworkConfig,
    warnings: Vec<Warning>,
    /// Whether `--dev` has made it the only member.
    pub(crate) is_alone_for_dev: bool,
}

/// The protocol's timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timers {
    /// The minimum election timeout (§3.4, §9.3).
    pub election_timeout_min: Duration,
    /// The maximum election timeout, at least twice the minimum.
    pub election_timeout_max: Duration,
    /// The heartbeat interval, less than half the minimum election timeout.
    pub heartbeat_interval: Duration,
}

/// The limits of clients, as the settings give them. The server divides them between its service
/// ([`ServiceLimits`](crate::ServiceLimits)) and its node ([`raft_node::Limits`]).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The largest key.
    pub key_bytes: u64,
    /// The largest value.
    pub value_bytes: u64,
    /// The largest request: the header and payload of one frame.
    pub request_bytes: u64,
    /// The maximum number of operations in one list of a transaction.
    pub transaction_operations: u64,
    /// The maximum number of client connections; further ones are rejected with the reason.
    pub connections: u64,
    /// The maximum number of in-flight requests per connection.
    pub requests_in_flight: u64,
    /// The handshake timeout.
    pub handshake: Duration,
}

impl Config {
    /// Reads all settings and checks them together.
    pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, ConfigError> {
        rules::check_presence(reader)?;
        let settings = Settings::read(reader).map_err(|(row, problem)| ConfigError::invalid(reader, row, problem))?;
        rules::check_values(&settings, reader)?;
        let network = NetworkConfig::of(&settings);
        Ok(Self { warnings: warning::all(&settings, &network), settings, network, is_alone_for_dev: false })
    }

    /// Makes this node the only member of a new cluster, unless `cluster` or `join` is set. In contrast to `--cluster`,
    /// this allows port 0, which the node replaces once it listens.
    pub(super) fn or_cluster_of_one(mut self, reader: &Reader<'_>) -> Result<Self, ConfigError> {
        let settings = &mut self.settings;
        if settings.cluster.is_none() && settings.join.is_empty() {
            let address = settings
                .peer_address()
                .ok_or_else(|| ConfigError::invalid(reader, &TABLE.peer_listen, Problem::AdvertisePeerMissing))?;
            settings.cluster = Some([(settings.id, address.clone())].into());
        }
        Ok(self)
    }

    /// Checks that the node can tell its peers from strangers. Only a start needs that, so a restore never fails for it.
    pub(crate) fn check_peers(&self) -> Result<(), ConfigError> {
        let Self { settings, network, .. } = self;
        let listen = settings.most_exposed_to_peers();
        let is_safe = network.peer_tls == TlsMode::Require || listen.is_loopback();

        // It refuses peers on other hosts, and is still of use to its clients there.
        let is_alone = settings.join.is_empty() && settings.cluster.as_ref().is_none_or(|members| members.len() == 1);
        let needs_no_peers = is_alone && network.client_files.is_some();

        if is_safe || needs_no_peers || network.trusts_any_peer() {
            return Ok(());
        }
        Err(self.open_to_peers())
    }

    pub(crate) fn open_to_peers(&self) -> ConfigError {
        ConfigError::OpenToPeers { listen: self.settings.most_exposed_to_peers().to_string() }
    }

    /// Whether clients on other hosts can connect, and are served only once there are users.
    pub(crate) fn expects_strangers(&self) -> bool {
        let Self { settings, network, .. } = self;
        let mut for_clients = [settings.most_exposed()].into_iter().chain(&settings.redis_listen);
        let is_exposed = for_clients.any(|address| !address.is_loopback());
        let needs_certificate = network.client_tls == TlsMode::Require && network.requires_client_certificate;

        (is_exposed || !network.trusted_proxies.is_empty()) && !needs_certificate && !network.is_insecure
    }

    /// The same for a node that has another ID than its settings suggest.
    pub(crate) fn with_id(mut self, id: NodeId) -> Self {
        let suggested = std::mem::replace(&mut self.settings.id, id);
        if let Some(cluster) = &mut self.settings.cluster
            && let Some(address) = cluster.remove(&suggested)
        {
            cluster.insert(id, address);
        }
        self
    }

    /// The value of every setting. The public methods are views of some of them, and a new setting needs none.
    pub(crate) const fn settings(&self) -> &Settings {
        &self.settings
    }

    /// The node ID.
    #[must_use]
    pub const fn id(&self) -> NodeId {
        self.settings.id
    }

    /// The directory for the log and the hard state, relative to the working directory if it is a relative one.
    #[must_use]
    pub fn data_dir(&self) -> &Path {
        &self.settings.data_dir
    }

    /// The address to listen on for clients, and for peers without [`Config::peer_listen`]. Port 0 is any free port.
    #[must_use]
    pub const fn listen(&self) -> &HostPort {
        &self.settings.listen
    }

    /// The separate address to listen on for peers.
    #[must_use]
    pub const fn peer_listen(&self) -> Option<&HostPort> {
        self.settings.peer_listen.as_ref()
    }

    /// The address advertised to clients, once [`Config::listen`] is bound to `bound_port`: `--advertise`, otherwise
    /// the listen address. If that is a wildcard, clients get this node's own address in `--cluster`, where the same
    /// socket serves both.
    #[must_use]
    pub fn client_address(&self, bound_port: u16) -> HostPort {
        match (&self.settings.advertise, self.settings.listen.is_wildcard(), self.settings.own_cluster_address()) {
            (Some(advertise), _, _) => advertise.clone(),
            (None, true, Some(own)) => own.clone(),
            (None, _, _) => self.settings.listen.with_port(bound_port),
        }
    }

    /// The address advertised to peers, if it is not the one that this node listens on for them.
    #[must_use]
    pub const fn advertise_peer(&self) -> Option<&HostPort> {
        self.settings.advertise_peer.as_ref()
    }

    /// Peer addresses of the cluster to join; empty if this node forms one or is a member already.
    #[must_use]
    pub fn join(&self) -> &[HostPort] {
        &self.settings.join
    }

    /// The members of a new cluster with their peer addresses, this node included. Not needed once the data directory
    /// is initialised.
    #[must_use]
    pub const fn cluster(&self) -> Option<&BTreeMap<NodeId, HostPort>> {
        self.settings.cluster.as_ref()
    }

    /// Addresses to dial for single peers instead of their advertised ones.
    #[must_use]
    pub const fn dial(&self) -> &BTreeMap<NodeId, HostPort> {
        &self.settings.dial
    }

    /// The protocol's timers.
    #[must_use]
    pub const fn timers(&self) -> Timers {
        let Settings { election_timeout, heartbeat_interval, .. } = self.settings;
        Timers {
            election_timeout_min: election_timeout.min,
            election_timeout_max: election_timeout.max,
            heartbeat_interval,
        }
    }

    /// The duration of this node's read leases while it is the leader; `None` if they are off.
    #[must_use]
    pub const fn read_lease(&self) -> Option<Duration> {
        if self.settings.read_lease.is_zero() { None } else { Some(self.settings.read_lease) }
    }

    /// The minimum log growth that triggers a snapshot (§5.1).
    #[must_use]
    pub const fn snapshot_threshold_bytes(&self) -> u64 {
        self.settings.snapshot_threshold
    }

    /// The size of a log segment.
    #[must_use]
    pub const fn segment_size_bytes(&self) -> u64 {
        self.settings.segment_size
    }

    /// The policy that this node applies to the whole cluster while it is the leader, as far as the settings name it. For the
    /// rest this returns the defaults of a server without a memory budget.
    #[must_use]
    pub const fn policy(&self) -> Policy {
        self.policy_or(Policy { quota_bytes: Some(DEFAULT_QUOTA_BYTES), history_bytes: DEFAULT_HISTORY_BYTES })
    }

    /// The same with these defaults.
    pub(crate) const fn policy_or(&self, mut policy: Policy) -> Policy {
        if let Some(quota_bytes) = self.settings.quota_bytes {
            policy.quota_bytes = if quota_bytes == 0 { None } else { Some(quota_bytes) };
        }
        if let Some(history_bytes) = self.settings.history_bytes {
            policy.history_bytes = history_bytes;
        }
        policy
    }

    /// The format of log lines.
    #[must_use]
    pub const fn log_format(&self) -> LogFormat {
        self.settings.log_format
    }

    /// The limits of client requests.
    #[must_use]
    pub const fn limits(&self) -> Limits {
        Limits {
            key_bytes: self.settings.max_key_bytes,
            value_bytes: self.settings.max_value_bytes,
            request_bytes: self.settings.max_request_bytes,
            transaction_operations: self.settings.max_transaction_operations,
            connections: self.settings.max_connections,
            requests_in_flight: self.settings.max_requests_in_flight,
            handshake: self.settings.handshake_timeout,
        }
    }

    /// The highest feature level that this node allows the cluster; `None` for any.
    #[must_use]
    pub const fn max_feature_level(&self) -> Option<u32> {
        self.settings.max_feature_level
    }

    /// Who may connect, and how.
    pub(crate) const fn network(&self) -> &NetworkConfig {
        &self.network
    }

    /// What may not be intended, to be logged at startup.
    #[must_use]
    pub fn warnings(&self) -> &[Warning] {
        &self.warnings
    }
}

impl Settings {
    /// The address that this node listens on for peers.
    pub(crate) fn listen_for_peers(&self) -> &HostPort {
        self.peer_listen.as_ref().unwrap_or(&self.listen)
    }

    /// The address at which peers reach this node, unless the settings have only wildcards.
    pub(crate) fn peer_address(&self) -> Option<&HostPort> {
        let of_shared_socket = self.advertise.as_ref().filter(|_| self.peer_listen.is_none());
        let candidates =
            [self.advertise_peer.as_ref(), self.own_cluster_address(), Some(self.listen_for_peers()), of_shared_socket];
        candidates.into_iter().flatten().find(|address| !address.is_wildcard())
    }

    /// An address for peers that other machines can reach, if there is one; else the first.
    pub(crate) fn most_exposed_to_peers(&self) -> &HostPort {
        let mut all = [self.listen_for_peers()].into_iter().chain(&self.peer_also_listen);
        all.find(|address| !address.is_loopback()).unwrap_or(self.listen_for_peers())
    }

    /// An address for clients that other machines can reach, if there is one; else `listen`.
    pub(crate) fn most_exposed(&self) -> &HostPort {
        [&self.listen]
            .into_iter()
            .chain(&self.also_listen)
            .find(|address| !address.is_loopback())
            .unwrap_or(&self.listen)
    }

    /// This node's address in `--cluster`.
    pub(crate) fn own_cluster_address(&self) -> Option<&HostPort> {
        self.cluster.as_ref()?.get(&self.id)
    }
}
