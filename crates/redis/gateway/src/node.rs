//! What the gateway needs from its node, and what it reports to it.

use std::io;
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use raft_net::Stream;
use redis_engine::topology::{Entrance, Topology};
use redis_engine::{Appearance, Cluster, Login, Mode, Process, Replicas, Report, Reporting, Usage, User};
use redis_state::{Draft, Progress};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

/// TCP waits 200 ms at least before it resends a packet, however near the other side is. This outlasts three losses in a row.
const MIN_PATIENCE: Duration = Duration::from_secs(2);

/// How long the gateway waits for a leader, and for a silent link beyond its round trips.
pub(crate) fn patience(node: &impl Node) -> Duration {
    MIN_PATIENCE.max(*node.election_timeout().end())
}

/// The node of a gateway. Its futures run on the gateway's thread.
pub trait Node: Send + 'static {
    /// Follows what the node knows about its cluster.
    fn view(&self) -> watch::Receiver<View>;

    /// Proposes an entry, and returns the state's reply; `None` if there is none in time.
    fn propose(&self, entry: Bytes) -> impl Future<Output = Option<Progress>>;

    /// Reads the state linearizably; `None` if that fails.
    fn read(&self) -> impl Future<Output = Option<Progress>>;

    /// Returns the copy of the map for the writer that has begun `epoch`; `None` if that is over.
    fn draft(&self, epoch: u64) -> impl Future<Output = Option<Draft>>;

    /// Connects to the member `id` at its address for peers, as a peer.
    fn dial(&self, id: u64, address: &str) -> impl Future<Output = io::Result<Stream>>;

    /// The range of its election timeouts, from which the gateway's own limits follow.
    fn election_timeout(&self) -> RangeInclusive<Duration> {
        Duration::from_millis(150)..=Duration::from_millis(300)
    }

    /// The current quota of the data, if it replaces that of the settings. It is read before each round of commands.
    fn quota_bytes(&self) -> Option<u64> {
        None
    }

    /// The user of a client that has not logged in.
    fn user(&self, caller: &Caller) -> Arc<dyn User>;

    /// Verifies a password, and returns the user or the text of an error.
    fn log_in(&self, caller: Caller, login: Login) -> impl Future<Output = Result<Arc<dyn User>, Bytes>>;

    /// What else the executor must know. The view is marked as changed whenever this changes.
    fn condition(&self) -> Condition {
        Condition::default()
    }

    /// What its executors say about themselves.
    fn appearance(&self) -> Appearance {
        Appearance::default()
    }

    /// Which commands its executors serve.
    fn mode(&self) -> Mode {
        Mode::default()
    }

    /// All addresses of all nodes. The view is marked as changed whenever this changes.
    fn topology(&self) -> Option<Topology> {
        None
    }

    /// What the members have on disk, if this node leads. The view is marked as changed whenever this changes.
    fn replicas(&self) -> Replicas {
        Replicas::default()
    }

    /// Says whether a client waits for [`Self::replicas`] to change. Otherwise that may lag.
    fn follow_replicas_closely(&self, _is_wanted: bool) {}

    /// The time since 1970 for the deadlines of keys, if the system's clock has just shown `wall`.
    fn correct_time(&self, wall: Duration) -> Duration {
        wall
    }

    /// Does what a new leader must do before its first client; `None` if that fails.
    fn prepare_to_serve(&self) -> impl Future<Output = Option<()>> {
        std::future::ready(Some(()))
    }

    /// Reads the state linearizably, and returns a copy of its map; `None` if that fails.
    fn read_only_draft(&self) -> impl Future<Output = Option<Draft>> {
        std::future::ready(None)
    }

    /// Delays planned transfers of the leadership until the result is dropped.
    fn hold_leadership(&self) -> impl Future<Output = Option<Box<dyn Send>>> {
        std::future::ready(None)
    }

    /// What [`Self::report`] is to receive. It is read before each round of commands, and every 50 ms while writes wait.
    fn reporting(&self) -> Reporting {
        Reporting::default()
    }

    /// Receives the requests that have ended in one round, before their replies are sent. Only the leader executes requests,
    /// so it gets those of all nodes' clients.
    fn report(&self, _report: Report) {}

    /// How many Redis clients this node accepts. It is read for `INFO` and `CONFIG`.
    fn max_clients(&self) -> Option<usize> {
        None
    }

    /// The figures of this process. They are read for `INFO`.
    fn process(&self) -> Option<Process> {
        None
    }
}

/// Stands for a connection on the node that has its socket, and is dropped when that ends.
pub trait ClientGuard: Send + 'static {
    /// Receives the totals of the connection, a few times per second while they change.
    fn note_usage(&self, usage: Usage);

    /// Where the connection was accepted.
    fn entrance(&self) -> Option<Entrance> {
        None
    }
}

/// What a leader knows beside its [`View`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Condition {
    /// Whether no majority has disk space for further writes.
    pub is_disk_full: bool,
    /// Whether it wants to transfer its leadership.
    pub is_handing_over: bool,
    /// Whether that is because it is being removed from the cluster.
    pub is_leaving: bool,
}

/// What a node knows about its cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct View {
    /// Where commands are executed.
    pub route: Route,
    /// The cluster's ID, which a relay must name.
    pub cluster_id: u128,
    /// Whether there has been an epoch. From then on a leader begins its own without waiting for a client.
    pub is_used: bool,
    /// What the executor reports to clients.
    pub cluster: Cluster,
}

/// Where commands are executed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Route {
    /// Nowhere for now: the node recovers, or knows no leader.
    #[default]
    Unknown,
    /// Nowhere, until all members support the feature level.
    BelowLevel,
    /// Here.
    Own {
        /// The term in which this node leads.
        term: u64,
    },
    /// At another node.
    Leader {
        /// Its ID.
        id: u64,
        /// Its address for peers.
        address: String,
        /// The term in which it leads.
        term: u64,
    },
}

impl Route {
    /// That of the leader.
    pub(crate) const fn term(&self) -> Option<u64> {
        match self {
            Self::Unknown | Self::BelowLevel => None,
            Self::Own { term } | Self::Leader { term, .. } => Some(*term),
        }
    }
}

/// What the node that has accepted a connection knows about its other side. A relay passes it on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Caller {
    /// Its address.
    pub address: SocketAddr,
    /// Whether the connection is encrypted.
    pub is_encrypted: bool,
    /// The common name in its certificate.
    pub user: Option<String>,
    /// Whether it is served only while the cluster has users.
    pub needs_users: bool,
}

impl Caller {
    /// A caller of whom only the address is known.
    #[must_use]
    pub const fn at(address: SocketAddr) -> Self {
        Self { address, is_encrypted: false, user: None, needs_users: false }
    }
}
