//! The configuration of one server. A [`Config`] is only built from settings that are valid together.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use kv_store::{MAX_KEY_BYTES, MAX_TRANSACTION_OPERATIONS, MAX_VALUE_BYTES, Policy};
use raft_core::NodeId;

use super::address::HostPort;
use super::error::{ConfigError, Problem};
use super::lists::{parse_addresses, parse_destination, parse_members, parse_nodes};
use super::network::{NetworkConfig, TlsMode};
use super::reader::{Reader, within};
use super::setting::{Later, Setting};
use super::warning::Warning;
use crate::log_options::{LogFilter, LogFormat};
use crate::units::{Period, UnitError, parse_duration, parse_number};

const MIN_TIMER: Duration = Duration::from_millis(1);
/// Long enough for any network, and far from overflowing in sums.
const MAX_TIMER: Duration = Duration::from_secs(3_600);
/// A new leader may have to wait this long before it commits.
const MAX_READ_LEASE: Duration = Duration::from_secs(10);
/// The headers of envelope, request and record, rounded up.
const REQUEST_OVERHEAD_BYTES: u64 = 1 << 10;
/// A request becomes one entry of the log.
const MAX_REQUEST_BYTES: u64 = raft_storage::MAX_ENTRY_BYTES as u64;
/// Writes wait while a new segment is allocated.
const MAX_SEGMENT_BYTES: u64 = 1 << 30;

/// The settings of one server, valid together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    id: NodeId,
    data_dir: PathBuf,
    listen: HostPort,
    peer_listen: Option<HostPort>,
    advertise: Option<HostPort>,
    advertise_peer: Option<HostPort>,
    cluster: Option<BTreeMap<NodeId, HostPort>>,
    join: Vec<HostPort>,
    dial: BTreeMap<NodeId, HostPort>,
    timers: Timers,
    read_lease: Option<Duration>,
    snapshot_threshold_bytes: u64,
    segment_size_bytes: u64,
    policy: Policy,
    log_format: LogFormat,
    log_filter: LogFilter,
    limits: Limits,
    max_feature_level: Option<u32>,
    pub(crate) initial_root_password_file: Option<PathBuf>,
    pub(crate) has_audit_log: bool,
    network: NetworkConfig,
    warnings: Vec<Warning>,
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

/// The limits of client requests. The server that a client talks to checks them before it allocates anything.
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
    /// The node ID.
    #[must_use]
    pub const fn id(&self) -> NodeId {
        self.id
    }

    /// The directory for the log and the hard state, relative to the working directory if it is a relative one.
    #[must_use]
    pub fn data_dir(&self) -> &Path {
        &self.data_dir
    }

    /// The address to listen on for clients, and for peers without [`Config::peer_listen`]. Port 0 is any free port.
    #[must_use]
    pub const fn listen(&self) -> &HostPort {
        &self.listen
    }

    /// The separate address to listen on for peers.
    #[must_use]
    pub const fn peer_listen(&self) -> Option<&HostPort> {
        self.peer_listen.as_ref()
    }

    /// The address advertised to clients, once [`Config::listen`] is bound to `bound_port`: `--advertise`, otherwise
    /// the listen address. If that is a wildcard, clients get this node's own address in `--cluster`, where the same
    /// socket serves both.
    #[must_use]
    pub fn client_address(&self, bound_port: u16) -> HostPort {
        match (&self.advertise, self.listen.is_wildcard(), self.own_cluster_address()) {
            (Some(advertise), _, _) => advertise.clone(),
            (None, true, Some(own)) => own.clone(),
            (None, _, _) => self.listen.with_port(bound_port),
        }
    }

    fn own_cluster_address(&self) -> Option<&HostPort> {
        self.cluster.as_ref()?.get(&self.id)
    }

    /// The address advertised to peers, if it is not the one that this node listens on for them.
    #[must_use]
    pub const fn advertise_peer(&self) -> Option<&HostPort> {
        self.advertise_peer.as_ref()
    }

    /// Peer addresses of the cluster to join; empty if this node forms one or is a member already.
    #[must_use]
    pub fn join(&self) -> &[HostPort] {
        &self.join
    }

    /// The members of a new cluster with their peer addresses, this node included. Not needed once the data directory
    /// is initialised.
    #[must_use]
    pub const fn cluster(&self) -> Option<&BTreeMap<NodeId, HostPort>> {
        self.cluster.as_ref()
    }

    /// Addresses to dial for single peers instead of their advertised ones.
    #[must_use]
    pub const fn dial(&self) -> &BTreeMap<NodeId, HostPort> {
        &self.dial
    }

    /// The protocol's timers.
    #[must_use]
    pub const fn timers(&self) -> Timers {
        self.timers
    }

    /// The duration of this node's read leases while it is the leader; `None` if they are off.
    #[must_use]
    pub const fn read_lease(&self) -> Option<Duration> {
        self.read_lease
    }

    /// The minimum log growth that triggers a snapshot (§5.1).
    #[must_use]
    pub const fn snapshot_threshold_bytes(&self) -> u64 {
        self.snapshot_threshold_bytes
    }

    /// The size of a log segment.
    #[must_use]
    pub const fn segment_size_bytes(&self) -> u64 {
        self.segment_size_bytes
    }

    /// The policy that this node applies to the whole cluster while it is the leader.
    #[must_use]
    pub const fn policy(&self) -> Policy {
        self.policy
    }

    /// The format of log lines.
    #[must_use]
    pub const fn log_format(&self) -> LogFormat {
        self.log_format
    }

    /// The events that are logged.
    pub(crate) const fn log_filter(&self) -> &LogFilter {
        &self.log_filter
    }

    /// The limits of client requests.
    #[must_use]
    pub const fn limits(&self) -> Limits {
        self.limits
    }

    /// The highest feature level that this node allows the cluster; `None` for any.
    #[must_use]
    pub const fn max_feature_level(&self) -> Option<u32> {
        self.max_feature_level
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

// --- building ----------------------------------------------------------------------------------------------------

impl Config {
    /// Reads all settings and checks them together.
    pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, ConfigError> {
        let required = [Setting::Id, Setting::DataDir, Setting::Listen];
        let missing: Vec<Setting> = required.into_iter().filter(|setting| !reader.is_set(*setting)).collect();
        if !missing.is_empty() {
            return Err(ConfigError::Missing { settings: missing });
        }
        if reader.is_set(Setting::Cluster) && reader.is_set(Setting::Join) {
            return Err(ConfigError::ClusterAndJoin);
        }
        let id = reader.number(Setting::Id, 0..=u64::MAX)?;
        let mut config = Self {
            id: NodeId::new(id).ok_or_else(|| reader.invalid(Setting::Id, Problem::IdZero))?,
            cluster: reader.optional(Setting::Cluster, parse_members)?.map(|members| members.0),
            dial: reader.optional(Setting::Dial, parse_nodes)?.unwrap_or_default().0,
            data_dir: reader.directory(Setting::DataDir)?,
            listen: reader.required(Setting::Listen, str::parse::<HostPort>)?,
            peer_listen: reader.optional(Setting::PeerListen, str::parse::<HostPort>)?,
            advertise: reader.optional(Setting::Advertise, parse_destination)?,
            advertise_peer: reader.optional(Setting::AdvertisePeer, parse_destination)?,
            join: reader.optional(Setting::Join, parse_addresses)?.map(|list| list.0).unwrap_or_default(),
            timers: read_timers(reader)?,
            read_lease: Some(reader.duration(Setting::ReadLease, Duration::ZERO..=MAX_READ_LEASE)?)
                .filter(|lease| !lease.is_zero()),
            snapshot_threshold_bytes: reader.size(Setting::SnapshotThreshold, 1..=1 << 50)?,
            segment_size_bytes: reader.size(Setting::SegmentSize, 4 << 10..=MAX_SEGMENT_BYTES)?,
            policy: Policy {
                quota_bytes: Some(reader.size(Setting::QuotaBytes, 0..=1 << 50)?).filter(|bytes| *bytes > 0),
                history_bytes: reader.size(Setting::HistoryBytes, 0..=1 << 50)?,
            },
            log_format: reader.required(Setting::LogFormat, str::parse::<LogFormat>)?,
            limits: read_limits(reader)?,
            max_feature_level: reader.optional(Later::MaxFeatureLevel, parse_level)?,
            log_filter: reader.optional(Later::LogFilter, parse_filter)?.unwrap_or_default(),
            initial_root_password_file: reader.file(Later::InitialRootPasswordFile)?,
            has_audit_log: reader.switch(Later::AuditLog)?.unwrap_or(false),
            network: NetworkConfig::read(reader)?,
            warnings: Vec::new(),
        };
        config.check(reader)?;
        config.warnings = warnings(&config);
        Ok(config)
    }

    fn check(&self, reader: &Reader<'_>) -> Result<(), ConfigError> {
        let is_listed = self.own_cluster_address().is_some();
        // A node that was added later need not be in the list: its data directory exists, and counts.
        if self.cluster.is_some() && !is_listed && !self.data_dir.exists() {
            return Err(reader.invalid(Setting::Cluster, Problem::SelfNotInCluster { id: self.id }));
        }
        if self.dial.contains_key(&self.id) {
            return Err(reader.invalid(Setting::Dial, Problem::DialsItself { id: self.id }));
        }
        let peer_listen = self.peer_listen.as_ref().unwrap_or(&self.listen);
        if !self.join.is_empty() && peer_listen.is_wildcard() && self.advertise_peer.is_none() {
            return Err(reader.invalid(Setting::Join, Problem::AdvertisePeerMissing));
        }
        // With one socket for both, clients can use the address that peers use.
        let shares_peer_address = self.peer_listen.is_none() && is_listed;
        if self.listen.is_wildcard() && self.advertise.is_none() && !shares_peer_address {
            return Err(reader.invalid(Setting::Listen, Problem::AdvertiseMissing));
        }
        let needed_bytes = self.limits.key_bytes + self.limits.value_bytes + REQUEST_OVERHEAD_BYTES;
        if self.limits.request_bytes < needed_bytes {
            return Err(reader.invalid(Setting::MaxRequestBytes, Problem::RequestBelowValue { needed_bytes }));
        }
        Ok(())
    }
}

fn read_timers(reader: &mut Reader<'_>) -> Result<Timers, ConfigError> {
    let ElectionTimeout { min, max } = reader.required(Setting::ElectionTimeout, parse_election_timeout)?;
    let heartbeat_interval = reader.duration(Setting::HeartbeatInterval, MIN_TIMER..=MAX_TIMER)?;
    if heartbeat_interval * 2 >= min {
        let election_min_half_ms = min.as_millis().div_ceil(2);
        let problem = Problem::HeartbeatTooSlow { election_min: min, election_min_half_ms };
        return Err(reader.invalid(Setting::HeartbeatInterval, problem));
    }
    Ok(Timers { election_timeout_min: min, election_timeout_max: max, heartbeat_interval })
}

fn read_limits(reader: &mut Reader<'_>) -> Result<Limits, ConfigError> {
    Ok(Limits {
        key_bytes: reader.size(Setting::MaxKeyBytes, 1..=MAX_KEY_BYTES as u64)?,
        value_bytes: reader.size(Setting::MaxValueBytes, 1..=MAX_VALUE_BYTES as u64)?,
        request_bytes: reader.size(Setting::MaxRequestBytes, REQUEST_OVERHEAD_BYTES..=MAX_REQUEST_BYTES)?,
        transaction_operations: reader
            .number(Setting::MaxTransactionOperations, 1..=MAX_TRANSACTION_OPERATIONS as u64)?,
        connections: reader.number(Setting::MaxConnections, 1..=1_000_000)?,
        requests_in_flight: reader.number(Setting::MaxRequestsInFlight, 1..=1_000_000)?,
        handshake: reader.duration(Setting::HandshakeTimeout, MIN_TIMER..=MAX_TIMER)?,
    })
}

/// `150ms..300ms`.
struct ElectionTimeout {
    min: Duration,
    max: Duration,
}

impl fmt::Display for ElectionTimeout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}..{}", Period(self.min), Period(self.max))
    }
}

fn parse_election_timeout(text: &str) -> Result<ElectionTimeout, Problem> {
    let (min, max) = text.split_once("..").ok_or(Problem::NotARange)?;
    let (min, max) = (parse_duration(min)?, parse_duration(max)?);
    for timeout in [min, max] {
        within(&(Period(MIN_TIMER)..=Period(MAX_TIMER)), Period(timeout))?;
    }
    if max < min * 2 { Err(Problem::RangeTooNarrow { min }) } else { Ok(ElectionTimeout { min, max }) }
}

fn parse_level(text: &str) -> Result<u32, UnitError> {
    u32::try_from(parse_number(text)?).map_err(|_| UnitError::TooLarge)
}

fn parse_filter(text: &str) -> Result<LogFilter, Problem> {
    text.parse().map_err(|_| Problem::LogFilter)
}

fn warnings(config: &Config) -> Vec<Warning> {
    let mut warnings = exposure(config);
    if let Some(cluster) = &config.cluster {
        if cluster.len().is_multiple_of(2) {
            warnings.push(Warning::EvenCluster { members: cluster.len() });
        }
        // Once every peer has its address, further ones are no typo: they are for nodes that join later.
        let may_be_typo = cluster.keys().any(|id| *id != config.id && !config.dial.contains_key(id));
        let strangers = config.dial.keys().filter(|id| may_be_typo && !cluster.contains_key(id));
        warnings.extend(strangers.map(|id| Warning::DialsStranger { id: *id }));
    }
    warnings.extend(peer_port_differs(config));
    // Other nodes wait a quarter longer than the lease (`raft_core`, `lease`).
    let harmless = config.timers.election_timeout_min * 4 / 5;
    let long = config.read_lease.filter(|lease| *lease > harmless);
    warnings.extend(long.map(|lease| Warning::LongReadLease { lease, harmless }));
    warnings
}

/// Who can reach the data without a certificate.
fn exposure(config: &Config) -> Vec<Warning> {
    let (listen, for_peers) = (config.listen.clone(), config.peer_listen.as_ref().unwrap_or(&config.listen));
    let peers =
        (config.network.peer_tls < TlsMode::Require).then(|| Warning::OpenToPeers { listen: for_peers.clone() });
    if config.network.client_tls >= TlsMode::Require {
        peers.into_iter().collect()
    } else if config.initial_root_password_file.is_some() {
        // Users trust the peers on a loopback address, as they trust passwords there.
        [Warning::Unencrypted { listen }].into_iter().chain(peers.filter(|_| !for_peers.is_loopback())).collect()
    } else {
        vec![Warning::OpenWire { listen }]
    }
}

/// Nobody dials a sole member, and `--advertise-peer` shows that the difference is intended.
fn peer_port_differs(config: &Config) -> Option<Warning> {
    let cluster = config.cluster.as_ref().filter(|cluster| cluster.len() > 1)?;
    let address = cluster.get(&config.id).filter(|_| config.advertise_peer.is_none())?;
    let listen = config.peer_listen.as_ref().unwrap_or(&config.listen);
    (address.port() != listen.port())
        .then(|| Warning::PeerPortDiffers { address: address.clone(), listen: listen.clone() })
}
