//! What the executor needs to know from outside: the time, the users, the settings and the cluster.

use std::fmt::Debug;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

/// A connection. No two of an epoch have the same number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ClientId(pub u64);

/// The clocks.
pub trait Clock: Debug {
    /// The time since 1970, for deadlines of keys and IDs of streams. It may jump.
    fn wall(&self) -> Duration;

    /// The time since any fixed moment, for timeouts.
    fn monotonic(&self) -> Duration;
}

/// The server in which the executor runs. Only `INFO` and `CONFIG` ask it.
pub trait Host: Debug {
    /// The figures of its process, if the system provides them.
    fn process(&self) -> Option<Process>;

    /// How many Redis clients it accepts, if there is a limit.
    fn max_clients(&self) -> Option<usize>;

    /// How many it has refused since it started.
    fn refused_connections(&self) -> u64;
}

/// What the system knows about the server's process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Process {
    /// Its ID.
    pub id: u32,
    /// Its resident memory.
    pub resident_bytes: u64,
    /// The memory of its machine.
    pub system_memory_bytes: u64,
    /// Its CPU time in user mode.
    pub user_time: Duration,
    /// Its CPU time in the kernel.
    pub system_time: Duration,
}

/// Who sends the commands of a connection. The answers follow the changes of users and roles.
pub trait User: Debug + Send + Sync {
    /// Its name; `default` if it has none.
    fn name(&self) -> &str;

    /// How much it may do.
    fn standing(&self) -> Standing;

    /// Whether a [`Standing::Restricted`] user has a right.
    fn has(&self, right: Right<'_>) -> bool;

    /// A number that changes whenever its rights may have changed.
    fn rights_version(&self) -> u64 {
        0
    }

    /// What another node needs in order to recognise its login. It may reach the log, so it must hold no secret.
    fn login(&self) -> Option<Vec<u8>> {
        None
    }

    /// The user of the same connection after that login.
    fn with_login(&self, _login: &[u8]) -> Option<Arc<dyn User>> {
        None
    }

    /// Whether its cluster has a user of this name.
    fn knows(&self, _name: &[u8]) -> bool {
        false
    }
}

/// The name of a user in logs and lists; `None` for a client that has none.
pub(crate) fn reported_name(user: &dyn User) -> Option<String> {
    let is_nameless = user.name() == "default" && matches!(user.standing(), Standing::Open | Standing::Anonymous);
    (!is_nameless).then(|| user.name().to_owned())
}

/// Every client of a cluster that has no users.
#[derive(Clone, Copy, Debug)]
pub struct Anybody;

impl User for Anybody {
    fn name(&self) -> &str {
        "default"
    }

    fn standing(&self) -> Standing {
        Standing::Open
    }

    fn has(&self, _: Right<'_>) -> bool {
        true
    }
}

/// How much a user may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// Everything, because the cluster has no users.
    Open,
    /// Everything.
    Root,
    /// What its roles permit.
    Restricted,
    /// Nothing but to log in.
    Anonymous,
}

/// A right, by the names that roles use: `redis/0/key` for a key of database 0, and `redis/channel/name` for a channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Right<'a> {
    /// To read a key, or to receive from a channel.
    Read(&'a [u8]),
    /// To change a key, or to publish on a channel.
    Write(&'a [u8]),
    /// To change all keys that begin with this.
    WritePrefix(&'a [u8]),
}

/// The other side of a connection.
#[derive(Clone, Debug)]
pub struct Peer {
    /// Its address.
    pub address: SocketAddr,
    /// The user that its certificate names, or an anonymous one.
    pub user: Arc<dyn User>,
}

/// What an executor is to its clients.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    /// A standalone server that also answers `SENTINEL`.
    #[default]
    Combined,
    /// A standalone server.
    Standalone,
    /// A sentinel, which has no data.
    Sentinel,
}

impl Mode {
    /// As `HELLO` and `INFO` report it.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Combined | Self::Standalone => "standalone",
            Self::Sentinel => "sentinel",
        }
    }
}

/// What a server says about itself, for libraries that insist on certain answers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Appearance {
    /// The version to report in place of the one whose commands it has.
    pub version: Option<String>,
    /// Whether followers report the role of a replica.
    pub has_replica_role: bool,
}

/// What an operator sets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// Above this size of the data, commands that add some are refused.
    pub quota_bytes: u64,
    /// The memory for the requests and replies of all connections. As it runs short, large requests wait.
    pub buffer_bytes: usize,
    /// Whether an element is pushed back if the reply to its blocking pop may not have reached the client.
    pub has_receipts: bool,
    /// The name by which clients ask Sentinel for the leader.
    pub master_name: String,
}

impl Default for Settings {
    fn default() -> Self {
        Self { quota_bytes: 2 << 30, buffer_bytes: 1 << 30, has_receipts: true, master_name: "mymaster".to_owned() }
    }
}

/// What `INFO` and `SENTINEL` report, and what changes while an executor runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cluster {
    /// The address for clients of the node that runs the executor, as `HOST:PORT`.
    pub address: String,
    /// The number of the other members.
    pub others: usize,
    /// Their addresses, if they are known to serve Redis there.
    pub sentinels: Vec<String>,
    /// Whether the node refuses more data, whatever the quota.
    pub is_full: bool,
}
