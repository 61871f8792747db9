//! The messages of the handshake. `docs/internals/formats-wire.md` describes their format, and fixtures test it.
//!
//! New fields and variants are only ever appended, and unknown trailing bytes are ignored. So an older version can
//! always read which protocol versions a newer one supports, and reject it by name.

use serde::{Deserialize, Serialize};

/// The protocol versions that this crate supports.
pub const PROTOCOL_VERSIONS: VersionRange = VersionRange { min: 1, max: 1 };

/// A range of protocol versions, both ends included.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VersionRange {
    /// The oldest version.
    pub min: u16,
    /// The newest version.
    pub max: u16,
}

impl VersionRange {
    /// Returns the newest version in both ranges.
    #[must_use]
    pub fn newest_common(self, other: Self) -> Option<u16> {
        let newest = self.max.min(other.max);
        (newest >= self.min.max(other.min)).then_some(newest)
    }
}

/// What the dialer sends.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    /// The protocol versions it supports. Always the first field, as it is checked before the others are decoded.
    pub versions: VersionRange,
    /// Its cluster, if it knows one. The acceptor rejects any other than its own.
    pub cluster: Option<u128>,
    /// What the dialer is.
    pub role: Role,
}

/// What the dialer is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    /// A client.
    Client,
    /// Another server.
    Peer(PeerHello),
    /// A process that only asks for the acceptor's [`Welcome`]: a joining server has an address of the cluster, but
    /// does not know which node or cluster it is. The connection ends with the response.
    Inquiry,
}

/// A server that dials another one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeerHello {
    /// Which of its two links this is.
    pub link: LinkKind,
    /// Its node ID.
    pub id: u64,
    /// The node ID of the server it expects.
    pub to: u64,
    /// Its disk ID.
    pub disk: u128,
    /// How often a server has started on that disk.
    pub incarnation: u64,
    /// Its address for clients.
    pub client_address: String,
}

/// The two links from one server to another. The kernel's send buffer is a queue too, in which urgent messages must not
/// wait behind megabytes of entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum LinkKind {
    /// Votes, heartbeats, acknowledgements.
    Control,
    /// Entries and commands.
    Bulk,
}

/// What the acceptor sends.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Welcome {
    /// The protocol version of the connection.
    pub version: u16,
    /// Its cluster, once that has formed.
    pub cluster: Option<u128>,
    /// Its node ID.
    pub id: u64,
    /// Its disk ID.
    pub disk: u128,
    /// How often a server has started on that disk.
    pub incarnation: u64,
    /// Its address for clients.
    pub client_address: String,
    /// Cluster time in nanoseconds. A session opened now begins with it.
    pub cluster_time_ns: u64,
    /// The leader it knows, with its address for clients.
    pub leader: Option<(u64, String)>,
}

/// Why a connection is rejected. New variants are appended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum HandshakeRefusal {
    /// There is no common protocol version.
    #[error("it speaks protocol versions {} to {}, not {} to {}; upgrade the older side", ours.min, ours.max, theirs.min, theirs.max)]
    VersionUnsupported {
        /// The acceptor's versions.
        ours: VersionRange,
        /// The dialer's versions.
        theirs: VersionRange,
    },
    /// They belong to different clusters.
    #[error("it belongs to cluster {ours:032x}, the caller to {theirs:032x}; check the addresses")]
    WrongCluster {
        /// The acceptor's cluster.
        ours: u128,
        /// The dialer's cluster.
        theirs: u128,
    },
    /// The acceptor is another server than expected.
    #[error("it is node {here}, not node {wanted}; check the addresses")]
    WrongNode {
        /// The expected node ID.
        wanted: u64,
        /// The acceptor's node ID.
        here: u64,
    },
    /// The dialer is not a member.
    #[error("node {id} is not a member of its cluster; check its ID and its list of members")]
    UnknownPeer {
        /// Its node ID.
        id: u64,
    },
    /// Another server uses the same node ID: the acceptor itself, or a member that is connected to it.
    #[error("node ID {id} is in use by a server with another disk; check the ID, or stop the other server")]
    ForeignDisk {
        /// The node ID.
        id: u64,
    },
    /// The limit of connections is reached.
    #[error("it has reached its limit of {limit} connections of this kind; close some, or use another node")]
    TooManyConnections {
        /// The limit.
        limit: u64,
    },
    /// This address accepts clients only.
    #[error("this address is for clients; use the peer address of this node")]
    PeersNotServedHere,
    /// This address accepts peers only.
    #[error(
        "this address is for peers; use the node's client address, or start a node of your own with `raftd_admin::start`"
    )]
    ClientsNotServedHere,
    /// The first bytes are those of another protocol.
    #[error("it expects the raftd protocol; check address and port")]
    NotOurProtocol,
    /// The dialer does not support the cluster's feature level.
    #[error("node {id} supports feature levels up to {supported}, the cluster has {level}; upgrade node {id}")]
    BelowFeatureLevel {
        /// Its node ID.
        id: u64,
        /// The level it announced.
        supported: u32,
        /// The level it needs to support.
        level: u32,
    },
    /// The connection is not encrypted.
    #[error("TLS is required; connect with the certificate of the server's CA")]
    TlsRequired,
    /// The client has presented no certificate.
    #[error("a client certificate is required; connect with a certificate and its key")]
    CertificateRequired,
    /// The dialer has not proven that it is a server.
    #[error("peers must connect with TLS and a peer certificate")]
    PeerCertificateRequired,
    /// The server has not recovered its state yet, or its link to the dialer's former process has not ended yet.
    #[error("it is starting, or not ready for this connection yet; retry, or use another node")]
    Starting,
    /// Another process with the dialer's disk is connected.
    #[error(
        "another process of node {id} with the same disk ID is still connected; if that lasts, the node runs twice on \
         copies of one data directory, and the copy must be stopped"
    )]
    RunsTwice {
        /// The node ID.
        id: u64,
    },
    /// The dialer is on another host, and has not proven who it is.
    #[error("it serves other hosts only with TLS certificates, or if it has the setting `insecure`")]
    OtherHost,
}
