//! Errors that keep a node from starting, and errors that stop it.

use std::io;

use raft_core::{ClusterId, LogIndex, LogPosition};
use raft_storage::{OpenError, SnapshotError, WriteError};

use crate::machine::RestoreError;
use crate::machine::durable::machine::MachineError;

/// Why a node cannot start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StartError {
    /// The data directory cannot be opened.
    #[error(transparent)]
    Storage(#[from] OpenError),
    /// The settings contradict each other, or the restored state is impossible for a server.
    #[error(transparent)]
    Protocol(#[from] raft_core::StartError),
    /// The data directory is new and no cluster is configured.
    #[error(
        "the data directory is empty and no cluster is configured: name the members to form one, or an address of one to join"
    )]
    NoCluster,
    /// The list of members does not include this node.
    #[error(
        "node {id} is not in the list of members to form a cluster; add it or change its ID, or let it join a cluster that exists"
    )]
    NotInCluster {
        /// The node.
        id: u64,
    },
    /// Another listed member has port 0, so it cannot be dialled.
    #[error("the address of node {id} has port 0; bind the sockets of all members first, and start the nodes on them")]
    PortUnknown {
        /// The other member.
        id: u64,
    },
    /// The directory holds terms or entries, but not the cluster they belong to. Forming a new cluster with it could
    /// let this server vote twice in a term.
    #[error(
        "the data directory holds a log, but its file `formation` is missing or was never completed; copy \
         it back from the original directory, and delete nothing else: the node must not vote twice in a term"
    )]
    FormationLost,
    /// The cluster's feature level is higher than this program supports: a later version has used this directory.
    #[error(
        "the data directory has feature level {found}, this program supports up to {supported}; start the version that \
         ran before, or a later one"
    )]
    FeatureLevel {
        /// The directory's level.
        found: u32,
        /// The highest level that this program supports.
        supported: u32,
    },
    /// The latest snapshot cannot be restored.
    #[error("{0}{advice}", advice = .0.advice("; if that cannot be fixed, keep the directory, and start the node with an empty one: it fetches the state from its peers"))]
    Restore(#[from] RestoreFailure),
    /// The given machine has applied commands, which the node would apply again from its log.
    #[error(
        "the state machine has already applied the commands up to index {applied}, and would get them again; start the \
         node with an empty machine, which it rebuilds from its log, or implement `DurableMachine`"
    )]
    #[non_exhaustive]
    MachineNotEmpty {
        /// Its [`applied_index`](crate::machine::StateMachine::applied_index).
        applied: LogIndex,
    },
    /// A durable machine has failed.
    #[error("the state machine failed: {0}")]
    Machine(#[source] MachineError),
    /// A durable machine has the state of another cluster than the data directory, or the directory is new.
    #[error(
        "the state machine has a state of cluster {cluster}, and the data directory does not belong to that; start the node with \
         the directory that it had, or with an empty machine"
    )]
    #[non_exhaustive]
    ForeignMachine {
        /// The machine's cluster.
        cluster: ClusterId,
    },
    /// The log does not continue the state of a durable machine, and there is no other voter to supply one.
    #[error(
        "the state machine has the entries up to index {found}, the log does not continue there, and no other node has the state; \
         put back the machine's files, or restore a backup"
    )]
    #[non_exhaustive]
    StateLost {
        /// The last entry that the machine has; 0 if it is empty.
        found: LogIndex,
    },
    /// The node would dial its peers with an encryption that none of them can accept.
    #[error(
        "the peer encryption cannot accept connections; use `raft_tls::for_peers`, which takes a certificate, its key and a CA, \
         or give the network a router that accepts them"
    )]
    CannotAcceptPeers,
    /// The node has peers, listens for them on a network address, and could not tell them from strangers.
    #[error(
        "anyone who can reach this node could act as a peer, and read and change all data; start it with `Network::encrypted`, or \
         on a private network set `NodeConfig::insecure`"
    )]
    OpenToPeers,
    /// An address cannot be bound.
    #[error("cannot listen on {address}: {source}{}", listen_advice(.source))]
    Listen {
        /// The address.
        address: String,
        /// The cause.
        source: io::Error,
    },
    /// The operating system denied a thread, socket or other resource.
    #[error("cannot start: {what}: {source}")]
    System {
        /// The resource.
        what: &'static str,
        /// The cause.
        source: io::Error,
    },
}

/// Why a state machine could not be restored from a snapshot.
#[derive(Debug, thiserror::Error)]
pub enum RestoreFailure {
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] SnapshotError),
    /// The state machine rejects its content.
    #[error("the snapshot at {last} cannot be restored: {source}")]
    Machine {
        /// The last included entry.
        last: LogPosition,
        /// The cause.
        source: RestoreError,
    },
}

/// Why a running node stopped. It acknowledges nothing after this.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NodeError {
    /// The disk failed. Nothing is retried: after a failed `fsync` the on-disk state is unknown.
    #[error("{}", disk_failure(.0))]
    Disk(#[from] WriteError),
    /// A leader's snapshot was stored but cannot be restored, so the node has no state to continue with.
    #[error("{0}{advice}", advice = .0.advice("; start the node again; if it does not start, remove it and add it again with an empty directory"))]
    Restore(#[from] RestoreFailure),
    /// The state machine cannot continue. The other nodes are not affected, unless theirs fail too.
    #[error("the state machine failed: {0}")]
    Machine(#[source] MachineError),
    /// The data directory has forgotten votes or entries, or has another history than the majority. At its next start, the node
    /// sets its data aside, and rejoins its cluster as a new disk.
    #[error(
        "this data directory or a majority of the others was rolled back or is an old copy; start the node again, and it \
         sets its data aside and rejoins as a new disk"
    )]
    DiskOutdated,
    /// The node's thread panicked: a bug, reported on standard error.
    #[error("the node panicked (a bug); see the end of its log, then restart it")]
    Panicked,
    /// The text of an error that `Node::ended` has returned before.
    #[error("{0}")]
    Repeated(String),
}

impl RestoreFailure {
    /// An empty directory cures only a bad file. A machine that rejects the content would reject that of a peer too.
    const fn advice(&self, for_file: &'static str) -> &'static str {
        match self {
            Self::File(_) => for_file,
            Self::Machine { .. } => "; the snapshot is intact, and unchanged",
        }
    }
}

impl StartError {
    /// The operating system has refused `what`.
    pub const fn system(what: &'static str, source: io::Error) -> Self {
        Self::System { what, source }
    }
}

fn disk_failure(error: &WriteError) -> String {
    // That is no fault of the disk, and has its own cure.
    if matches!(error, WriteError::Replaced { .. }) {
        return error.to_string();
    }
    format!("the disk failed: {error}; check it, then start the node again")
}

/// A hint for the common causes.
#[expect(clippy::wildcard_enum_match_arm, reason = "the standard library's list of kinds is long, and grows")]
fn listen_advice(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::AddrInUse => "; is another server running there?",
        io::ErrorKind::AddrNotAvailable => "; it is not an address of this machine",
        io::ErrorKind::PermissionDenied => "; ports below 1024 need root or CAP_NET_BIND_SERVICE",
        _ => "",
    }
}
