//! The settings of a node.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use raft_core::NodeId;

use crate::error::StartError;

/// The settings of one node. [`NodeConfig::new`] fills in the defaults.
#[derive(Clone, Debug)]
pub struct NodeConfig {
    /// The node's ID.
    pub id: NodeId,
    /// The data directory. Each node needs its own.
    pub data_dir: PathBuf,
    /// Address to listen on, `HOST:PORT`, for clients and, without `peer_listen`, for peers. Port 0 picks a free port.
    pub listen: String,
    /// Separate address to listen on for peers.
    pub peer_listen: Option<String>,
    /// Address advertised to clients; port 0 stands for the bound port. Default: the address it listens on.
    pub advertise: Option<String>,
    /// Address advertised to peers; port 0 stands for the bound peer port. Default: its address in `cluster`, else the
    /// address it listens on for peers. It replaces the address in the cluster's configuration if the node does not respond there.
    pub advertise_peer: Option<String>,
    /// The members that form the cluster, with their peer addresses, this node included. Once the cluster has formed,
    /// these addresses are tried when a member does not answer at its configured address.
    pub cluster: BTreeMap<NodeId, String>,
    /// Peer addresses of an existing cluster to join, instead of `cluster`. A member that starts without a leader
    /// looks there for others that have moved.
    pub join: Vec<String>,
    /// Addresses to dial for peers instead of their advertised ones.
    pub dial: BTreeMap<NodeId, String>,
    /// Whether to trust other hosts without TLS, as peers and as clients. Anyone who can reach the node can then read and change all
    /// its data. The default is `false`: other hosts need `Network::encrypted`.
    pub insecure: bool,
    /// The minimum election timeout T (§3.4).
    pub election_timeout_min: Duration,
    /// The maximum election timeout, at least 2 T.
    pub election_timeout_max: Duration,
    /// The interval of a leader's heartbeats.
    pub heartbeat_interval: Duration,
    /// The size of a log segment, in bytes.
    pub segment_size_bytes: u64,
    /// How often this node, as leader, compares the states of all members.
    pub state_check_interval: Duration,
    /// The pause between two rounds of scrubbing, which reads everything on disk to find corruption.
    pub scrub_interval: Duration,
    /// Minimum growth of the log, in bytes, that triggers a snapshot and log compaction (§5.1).
    pub snapshot_threshold_bytes: u64,
    /// How many uncommitted bytes the log may hold before this node, as leader, answers `Overloaded`
    /// ([`raft_core::Config::max_uncommitted_bytes`]).
    pub max_uncommitted_bytes: usize,
    /// How many unsynced bytes the log may hold before this node, as leader, answers `Overloaded`
    /// ([`raft_core::Config::max_unsynced_bytes`]).
    pub max_unsynced_bytes: usize,
    /// How many bytes of entries the log may hold in memory ([`raft_core::Config::max_log_bytes`]). Committed entries count only
    /// until they are evicted.
    pub max_log_bytes: usize,
    /// How many bytes of applied entries stay in memory. A follower that is further behind is served from the disk.
    pub log_tail_bytes: usize,
    /// The size of a snapshot chunk sent to a follower.
    pub snapshot_chunk_bytes: usize,
    /// The rate limit for snapshots sent by this node as leader, over all followers.
    pub snapshot_bytes_per_second: u64,
    /// How long an entry extends the leader's read lease, if this node leads ([`raft_core::Config::read_lease`]).
    /// `Handle::read` at the leader then needs no round trip, and relies on the rates of the clocks. `None` turns lease reads off.
    pub read_lease: Option<Duration>,
    /// Limits for connections and clients.
    pub limits: Limits,
}

/// Limits for connections and clients.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Connected clients. Further ones are rejected in the handshake.
    pub max_clients: usize,
    /// In-flight requests per connection. At the limit the node stops reading from it.
    pub max_requests_in_flight: usize,
    /// The size of a client's frame. A larger one closes the connection.
    pub max_client_frame_bytes: usize,
    /// Unread response bytes of all clients together. Beyond it, the node closes the connections that hold more than an
    /// equal share.
    pub max_unread_reply_bytes: usize,
    /// How long a handshake may take.
    pub handshake_timeout: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            max_clients: 8_192,
            max_requests_in_flight: 1_024,
            max_client_frame_bytes: 2 << 20,
            max_unread_reply_bytes: 512 << 20,
            handshake_timeout: Duration::from_secs(5),
        }
    }
}

impl NodeConfig {
    /// Node 1 as the only member of its cluster, on a free port of this machine (`Node::address`).
    #[must_use]
    pub fn alone(data_dir: impl Into<PathBuf>) -> Self {
        let id = NodeId::new(1).expect("1 is above 0");
        let mut config = Self::new(id, data_dir, "127.0.0.1:0");
        config.cluster.insert(id, config.listen.clone());
        config
    }

    /// Node `id` of a cluster whose nodes 1, 2, … listen at `addresses`, each `HOST:PORT`. Give all nodes the same addresses.
    ///
    /// # Errors
    /// If there is no address for `id`.
    pub fn member(id: u64, addresses: &[impl ToString], data_dir: impl Into<PathBuf>) -> Result<Self, StartError> {
        let cluster: BTreeMap<_, _> =
            (1..).filter_map(NodeId::new).zip(addresses.iter().map(ToString::to_string)).collect();
        let own = cluster.iter().find(|(member, _)| member.as_u64() == id);
        let (id, listen) = own.ok_or(StartError::NotInCluster { id })?;
        let config = Self::new(*id, data_dir, listen);
        Ok(Self { cluster, ..config })
    }

    /// A new node `id` that listens at `listen`, and asks to join the cluster that has a member at one of `members`. Start it with
    /// an empty directory, and add it with `Handle::change_membership`. It can restart with the same settings.
    #[must_use]
    pub fn joining(id: NodeId, listen: impl ToString, members: &[impl ToString], data_dir: impl Into<PathBuf>) -> Self {
        let join = members.iter().map(ToString::to_string).collect();
        Self { join, ..Self::new(id, data_dir, listen.to_string()) }
    }

    /// A node with default timers (T = 150 ms) and limits.
    #[must_use]
    pub fn new(id: NodeId, data_dir: impl Into<PathBuf>, listen: impl Into<String>) -> Self {
        Self {
            id,
            data_dir: data_dir.into(),
            listen: listen.into(),
            peer_listen: None,
            advertise: None,
            advertise_peer: None,
            cluster: BTreeMap::new(),
            join: Vec::new(),
            dial: BTreeMap::new(),
            insecure: false,
            election_timeout_min: Duration::from_millis(150),
            election_timeout_max: Duration::from_millis(300),
            heartbeat_interval: Duration::from_millis(30),
            state_check_interval: Duration::from_secs(10),
            scrub_interval: Duration::from_secs(3_600),
            segment_size_bytes: 64 << 20,
            snapshot_threshold_bytes: 64 << 20,
            max_uncommitted_bytes: 128 << 20,
            max_unsynced_bytes: 128 << 20,
            max_log_bytes: 1 << 30,
            log_tail_bytes: 8 << 20,
            snapshot_chunk_bytes: 1 << 20,
            snapshot_bytes_per_second: 128 << 20,
            read_lease: None,
            limits: Limits::default(),
        }
    }

    /// Whether the node forms a cluster on a port that the system chooses.
    pub fn has_unknown_port(&self) -> bool {
        self.cluster.get(&self.id).is_some_and(|own| own.ends_with(":0"))
    }

    /// Another member whose port is unknown, as it is 0.
    pub fn member_without_port(&self) -> Option<NodeId> {
        self.cluster.iter().find(|(id, address)| **id != self.id && address.ends_with(":0")).map(|(id, _)| *id)
    }

    /// The address advertised to peers; its port may still be 0.
    pub fn peer_address(&self) -> &str {
        let listens = self.peer_listen.as_ref().unwrap_or(&self.listen);
        self.advertise_peer.as_ref().or_else(|| self.cluster.get(&self.id)).unwrap_or(listens)
    }
}
