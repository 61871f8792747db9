//! The settings of a server, and those of the protocol that follow from them.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{Config, DiskId, NodeId, PeerIdentity};

use crate::config::NodeConfig;
use crate::disk::data_dir::LogPlace;

/// Everything that a driver chooses for a server. Nothing is set after the start.
///
/// There is no default, so a new setting does not compile until every driver has chosen a value.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The settings of the node's user.
    pub node: NodeConfig,
    /// Where peers reach the server, with the port that was bound.
    pub peer_address: String,
    /// Where clients reach it, if they come over a network.
    pub client_address: Option<String>,
    /// Whether other machines can connect as peers without TLS.
    pub accepts_plaintext: bool,
    /// Whether a server that lists only itself waits for a claim before it forms a cluster (ADR 0054).
    pub waits_for_claims: bool,
    /// How much it is preferred as the leader, if not by the default of 1.
    pub leader_priority: Option<u8>,
    /// How much compacted log stays on the disk, for clients that copy it.
    pub kept_log_bytes: u64,
    /// How many bytes of entries go into one message, if not the default.
    pub max_append_bytes: Option<usize>,
    /// How much of a long command is applied at a time, if not the default.
    pub slice_effort: Option<usize>,
    /// Whether the driver encodes and hashes the app of a typed machine, as jobs. Otherwise the server does it at once.
    pub lends_apps: bool,
    /// Ends an iteration whose commands take long. A simulation has one only if it pretends that commands are slow.
    pub stopwatch: Option<fn() -> std::time::Instant>,
    /// The Unix time of instant 0. With it the server records its first seconds, so that an open page sees it return.
    pub unix_origin: Option<Duration>,
}

/// The settings of a replica: the part of a [`NodeConfig`] that its decisions depend on.
#[derive(Clone, Debug)]
pub struct ReplicaConfig {
    /// This server's disk.
    pub disk: DiskId,
    /// The listed members and their peer addresses. They form the cluster; later they are also dialled at these
    /// addresses. Empty if this server joins a cluster.
    pub listed: BTreeMap<NodeId, String>,
    /// The address advertised to peers, until a configuration names one.
    pub address: String,
    /// The settings of the protocol, with node ID, incarnation and seed.
    pub protocol: Config,
    /// Minimum growth of the log, in bytes, that triggers a snapshot (§5.1).
    pub snapshot_threshold_bytes: u64,
    /// How often this server, as leader, compares the state hashes.
    pub state_check_interval: Duration,
    /// The pause between two rounds of scrubbing.
    pub scrub_interval: Duration,
}

impl Settings {
    /// Those of a server whose driver adds nothing to its configuration.
    #[must_use]
    pub fn of(node: NodeConfig) -> Self {
        Self {
            peer_address: node.peer_address().to_owned(),
            node,
            client_address: None,
            accepts_plaintext: false,
            waits_for_claims: true,
            leader_priority: None,
            kept_log_bytes: 0,
            max_append_bytes: None,
            slice_effort: None,
            lends_apps: false,
            stopwatch: None,
            unix_origin: None,
        }
    }
}

impl ReplicaConfig {
    /// The settings of the replica in `process`. The seed decides its election timeouts.
    pub(crate) fn of(settings: &Settings, process: PeerIdentity, log_place: LogPlace, seed: u64) -> Self {
        let node = &settings.node;
        let mut protocol = Config::new(process.id, process.disk, process.incarnation, seed);

        protocol.election_timeout_min = node.election_timeout_min;
        protocol.election_timeout_max = node.election_timeout_max;
        protocol.heartbeat_interval = node.heartbeat_interval;
        protocol.read_lease = node.read_lease;

        protocol.max_append_bytes = settings.max_append_bytes.unwrap_or(protocol.max_append_bytes);
        protocol.max_uncommitted_bytes = node.max_uncommitted_bytes;
        protocol.max_unsynced_bytes = node.max_unsynced_bytes;
        protocol.max_log_bytes = max_log_bytes(node, log_place);
        protocol.log_tail_bytes = node.log_tail_bytes;

        protocol.snapshot_chunk_bytes = node.snapshot_chunk_bytes;
        protocol.snapshot_bytes_per_second = node.snapshot_bytes_per_second;

        Self {
            disk: process.disk,
            listed: node.cluster.clone(),
            address: settings.peer_address.clone(),
            protocol,
            snapshot_threshold_bytes: node.snapshot_threshold_bytes,
            state_check_interval: node.state_check_interval,
            scrub_interval: node.scrub_interval,
        }
    }
}

fn max_log_bytes(node: &NodeConfig, log_place: LogPlace) -> usize {
    match log_place {
        LogPlace::Disk => node.max_log_bytes,
        // The log must be able to reach the threshold, and to take the entries that come during the snapshot.
        LogPlace::Memory => {
            let threshold_bytes = usize::try_from(node.snapshot_threshold_bytes).unwrap_or(usize::MAX);
            node.max_log_bytes.max(threshold_bytes.saturating_mul(4))
        }
    }
}
