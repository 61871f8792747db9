//! Configurations that are valid and may still not be what the operator wants.

use std::fmt;
use std::time::Duration;

use raft_core::{MAX_VOTERS, NodeId};
use raftd_syntax::HostPort;

use super::network::NetworkConfig;
use super::table::Settings;
use super::tls_mode::TlsMode;
use crate::units::Period;

/// Something an operator should know, and may have intended.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Warning {
    /// Clients can connect without TLS, and the configuration does not enable users.
    OpenWire {
        /// The address that clients can connect to.
        listen: HostPort,
    },
    /// An even number of members tolerates no more failures than one member fewer.
    EvenCluster {
        /// The number of members.
        members: usize,
    },
    /// Peers will dial a port that this node does not listen on.
    PeerPortDiffers {
        /// The address that peers dial.
        address: HostPort,
        /// The address that this node listens on for them.
        listen: HostPort,
    },
    /// `--dial` contains a node that is not in `--cluster`.
    DialsStranger {
        /// The node.
        id: NodeId,
    },
    /// The read lease of a crashed leader outlasts the next election.
    LongReadLease {
        /// The duration of the lease.
        lease: Duration,
        /// The longest duration that never delays a write.
        harmless: Duration,
    },
    /// Clients need TLS or a user, and peers need neither.
    OpenToPeers {
        /// The address that peers can connect to.
        listen: HostPort,
    },
    /// Clients can connect without TLS to a node that starts with users.
    Unencrypted {
        /// The address that clients can connect to.
        listen: HostPort,
    },
    /// `--allow-plaintext-passwords` is set, and clients or peers can connect without TLS.
    PlaintextPasswords {
        /// The address at which peers need no certificate, if there is one.
        open_to_peers: Option<HostPort>,
    },
    /// `--cluster` lists more nodes than may vote. That is valid, because the list of a formed cluster may include learners.
    TooManyVoters {
        /// The number of nodes in the list.
        members: usize,
    },
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OpenWire { listen } => write!(
                f,
                "traffic is unencrypted and unauthenticated: unless users are enabled, anyone who can reach {listen} can read and \
                 write everything"
            ),
            Self::Unencrypted { listen } => write!(
                f,
                "traffic is unencrypted unless clients of {listen} use TLS, which those on other hosts need to log in; set \
                 --cert-file and --client-tls require, or --allow-plaintext-passwords on a private network"
            ),
            Self::PlaintextPasswords { open_to_peers } => {
                f.write_str(
                    "--allow-plaintext-passwords: anyone who can read this network sees passwords, tokens and data",
                )?;
                let Some(listen) = open_to_peers else { return Ok(()) };
                write!(
                    f,
                    ", and anyone who can reach {listen} can act as a peer, and read and write everything without a password"
                )
            }
            Self::OpenToPeers { listen } => write!(
                f,
                "peers need no certificate: anyone who can reach {listen} can act as one, and read and write everything"
            ),
            Self::EvenCluster { members } => write!(
                f,
                "{members} members tolerate no more failures than {}; use an odd number",
                members.saturating_sub(1)
            ),
            Self::TooManyVoters { members } => write!(
                f,
                "--cluster lists {members} nodes, but at most {MAX_VOTERS} voters are supported; form the cluster with 3 or 5, and \
                 add the others as learners"
            ),
            Self::PeerPortDiffers { address, listen } => write!(
                f,
                "peers dial this node at {address}, but it listens for them on {listen}; this works only behind a proxy or port mapping"
            ),
            Self::DialsStranger { id } => {
                write!(f, "--dial contains node {}, which is not in --cluster", id.as_u64())
            }
            Self::LongReadLease { lease, harmless } => write!(
                f,
                "after a leader crashes, writes wait until its read lease of {} expires; leases of up to {} never delay them",
                Period(*lease),
                Period(*harmless)
            ),
        }
    }
}

/// Returns the warnings about a configuration.
pub(super) fn all(settings: &Settings, network: &NetworkConfig) -> Vec<Warning> {
    let mut warnings = exposure(settings, network);
    if let Some(cluster) = &settings.cluster {
        if cluster.len() > MAX_VOTERS {
            warnings.push(Warning::TooManyVoters { members: cluster.len() });
        } else if cluster.len().is_multiple_of(2) {
            warnings.push(Warning::EvenCluster { members: cluster.len() });
        }
        // Once every peer has its address, further ones are not typos: they are for nodes that join later.
        let may_be_typo = cluster.keys().any(|id| *id != settings.id && !settings.dial.contains_key(id));
        let non_members = settings.dial.keys().filter(|id| may_be_typo && !cluster.contains_key(id));
        warnings.extend(non_members.map(|id| Warning::DialsStranger { id: *id }));
    }
    warnings.extend(peer_port_differs(settings));
    // Other nodes wait a quarter longer than the lease (`raft_core`, `lease`).
    let harmless = settings.election_timeout.min * 4 / 5;
    if settings.read_lease > harmless {
        warnings.push(Warning::LongReadLease { lease: settings.read_lease, harmless });
    }
    warnings
}

/// Warns if the data can be reached without a certificate.
fn exposure(settings: &Settings, network: &NetworkConfig) -> Vec<Warning> {
    let shared = settings.most_exposed();
    let for_redis = settings.redis_listen.as_ref().filter(|own| shared.is_loopback() && !own.is_loopback());
    let (listen, for_peers) = (for_redis.unwrap_or(shared).clone(), settings.most_exposed_to_peers());
    // Other hosts are refused without the operator's consent.
    let admits_any_peer = network.peer_tls < TlsMode::Require && (network.trusts_any_peer() || for_peers.is_loopback());
    let peers = admits_any_peer.then(|| Warning::OpenToPeers { listen: for_peers.clone() });
    let has_plaintext = network.client_tls < TlsMode::Require || peers.is_some();
    if settings.allow_plaintext_passwords && has_plaintext {
        vec![Warning::PlaintextPasswords { open_to_peers: peers.map(|_| for_peers.clone()) }]
    } else if network.client_tls >= TlsMode::Require {
        peers.into_iter().collect()
    } else if settings.starts_with_users() {
        // Users trust the peers on a loopback address, as they trust passwords there.
        [Warning::Unencrypted { listen }].into_iter().chain(peers.filter(|_| !for_peers.is_loopback())).collect()
    } else if network.is_insecure || listen.is_loopback() {
        vec![Warning::OpenWire { listen }]
    } else {
        Vec::new()
    }
}

/// A sole member gets no warning because no peer dials it, and `--advertise-peer` shows that a difference is intended.
fn peer_port_differs(settings: &Settings) -> Option<Warning> {
    let cluster = settings.cluster.as_ref().filter(|cluster| cluster.len() > 1)?;
    let address = cluster.get(&settings.id).filter(|_| settings.advertise_peer.is_none())?;
    let listen = settings.listen_for_peers();
    (address.port() != listen.port())
        .then(|| Warning::PeerPortDiffers { address: address.clone(), listen: listen.clone() })
}
