//! Whether a connection is served: by where it arrived, what its TLS handshake has proven, and the settings. Does no I/O.

use raft_net::{HandshakeRefusal, Role};
use raft_node::Serves;

use super::protocol::Protocol;
use crate::config::{NetworkConfig, Protocols, TlsMode};

/// What is known about the other side of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Proof {
    Plaintext,
    /// TLS without a certificate.
    Anonymous,
    ClientCertificate,
    PeerCertificate,
}

/// Where the other side of a connection is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Host {
    Own,
    Other,
}

/// Why a connection is served nothing but probes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Restriction {
    #[error("TLS is required; use https://")]
    Plaintext,
    #[error("a client certificate is required")]
    NoCertificate,
    #[error("the limit of connections is reached; close some, or use another node")]
    TooManyConnections,
}

/// The kind of address at which a connection has arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Listener {
    /// An address for all clients.
    Shared,
    /// An address for one protocol, such as `--redis-listen`. An operator who sets it has asked for that protocol.
    Dedicated,
    /// `--sentinel-listen`.
    Sentinel,
    /// An address for peers, or `--http-listen`.
    NotForClients,
}

/// What is settled about a connection once its handshake is done.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrival {
    pub(crate) listener: Listener,
    pub(crate) restriction: Option<Restriction>,
    pub(crate) may_be_peer: bool,
    /// Whether it is from another host and has proven nothing, so that it is served only while users are enabled.
    pub(crate) is_stranger: bool,
}

impl Arrival {
    pub(crate) fn new(config: &NetworkConfig, serves: Serves, proof: Proof, host: Host) -> Self {
        // That address is for probes and scrapers, and asks for no certificate.
        let is_http_listen = !serves.clients && !serves.peers;
        let has_certificate = matches!(proof, Proof::ClientCertificate | Proof::PeerCertificate);
        Self {
            listener: if serves.clients { Listener::Shared } else { Listener::NotForClients },
            restriction: restriction(config, proof).filter(|_| !is_http_listen),
            may_be_peer: serves.peers && check_peer(config, proof, host).is_ok(),
            is_stranger: host == Host::Other && !has_certificate && !config.is_insecure,
        }
    }

    /// The same for a connection whose role is admitted. A peer does not need what a client would lack.
    pub(crate) const fn unrestricted(self) -> Self {
        Self { restriction: None, ..self }
    }
}

/// Why a connection may not use a protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("{} is served on the address for clients only", .0.title())]
    WrongAddress(Protocol),
    #[error(transparent)]
    Restricted(Restriction),
    #[error("{} is not among this node's --protocols", .0.title())]
    NotListed(Protocol),
    #[error("{} needs a loopback address without a proxy, users, or --protocols {}", .0.title(), .0.label())]
    NeedsUsers(Protocol),
    #[error("{}", kv_store::api::RequestError::other_host().message)]
    OtherHost,
}

impl Refusal {
    /// Whether the connection would be served if users were enabled.
    pub(crate) const fn is_for_lack_of_users(self) -> bool {
        matches!(self, Self::NeedsUsers(_) | Self::OtherHost)
    }
}

/// Decides whether a connection may use the protocol of a gateway.
pub(super) fn check(
    protocol: Protocol,
    arrival: Arrival,
    listed: Option<Protocols>,
    has_users: bool,
) -> Result<(), Refusal> {
    let as_stranger = if arrival.is_stranger && !has_users { Err(Refusal::OtherHost) } else { Ok(()) };

    match (arrival.listener, arrival.restriction) {
        (Listener::NotForClients, _) => Err(Refusal::WrongAddress(protocol)),
        (_, Some(restriction)) => Err(Refusal::Restricted(restriction)),
        // A sentinel has no data. Like `status`, it names the members to anyone.
        (Listener::Sentinel, None) => Ok(()),
        (Listener::Dedicated, None) => as_stranger,
        (Listener::Shared, None) => match check_shared_port(protocol, listed, has_users) {
            unlisted @ Err(Refusal::NotListed(_)) => unlisted,
            verdict => as_stranger.and(verdict),
        },
    }
}

/// Whether a connection is served only while users are enabled.
pub(crate) fn needs_users(protocol: Protocol, arrival: Arrival, listed: Option<Protocols>) -> bool {
    check(protocol, arrival, listed, false).is_err_and(Refusal::is_for_lack_of_users)
}

/// Decides whether the shared port serves a protocol. An upgrade must not open a cluster to browsers and scanners, so a
/// gateway needs users unless it is `listed`. On a loopback address all are listed by default.
pub(crate) fn check_shared_port(protocol: Protocol, listed: Option<Protocols>, has_users: bool) -> Result<(), Refusal> {
    let is_listed = match protocol {
        Protocol::Etcd => listed.map(|listed| listed.etcd),
        Protocol::Redis => listed.map(|listed| listed.redis),
        Protocol::Kv => listed.map(|listed| listed.kv),
        Protocol::View => listed.map(|listed| listed.view),
        Protocol::Native | Protocol::Http | Protocol::Peer | Protocol::Relay => Some(true),
    };
    match is_listed {
        Some(false) => Err(Refusal::NotListed(protocol)),
        None if !has_users => Err(Refusal::NeedsUsers(protocol)),
        Some(true) | None => Ok(()),
    }
}

/// Decides about the role that a native connection asks for.
pub(crate) fn check_role(
    config: &NetworkConfig,
    proof: Proof,
    host: Host,
    role: &Role,
) -> Result<(), HandshakeRefusal> {
    let as_client = match (proof, restriction(config, proof)) {
        (Proof::PeerCertificate, _) => Err(HandshakeRefusal::ClientsNotServedHere),
        (_, None) => Ok(()),
        (Proof::Plaintext, Some(_)) => Err(HandshakeRefusal::TlsRequired),
        (Proof::Anonymous | Proof::ClientCertificate, Some(_)) => Err(HandshakeRefusal::CertificateRequired),
    };
    let as_peer = check_peer(config, proof, host);
    match role {
        Role::Client => as_client,
        Role::Peer(_) => as_peer,
        Role::Inquiry => as_client.or(as_peer),
    }
}

/// What a peer forwards or relays is not checked again, so no client's certificate will do.
pub(crate) fn check_peer(config: &NetworkConfig, proof: Proof, host: Host) -> Result<(), HandshakeRefusal> {
    match proof {
        Proof::PeerCertificate => Ok(()),
        Proof::Plaintext if config.peer_tls < TlsMode::Require => {
            if host == Host::Own || config.trusts_any_peer() {
                Ok(())
            } else {
                Err(HandshakeRefusal::OtherHost)
            }
        }
        Proof::Plaintext | Proof::Anonymous | Proof::ClientCertificate => {
            Err(HandshakeRefusal::PeerCertificateRequired)
        }
    }
}

/// Returns what a client of any protocol lacks.
fn restriction(config: &NetworkConfig, proof: Proof) -> Option<Restriction> {
    match proof {
        Proof::Plaintext => (config.client_tls == TlsMode::Require).then_some(Restriction::Plaintext),
        Proof::Anonymous | Proof::PeerCertificate => {
            config.requires_client_certificate.then_some(Restriction::NoCertificate)
        }
        Proof::ClientCertificate => None,
    }
}

#[cfg(test)]
mod tests {
    use raft_net::{LinkKind, PeerHello};

    use super::Proof::{Anonymous, ClientCertificate, PeerCertificate, Plaintext};
    use super::*;

    fn admitted(mode: TlsMode, requires_client_certificate: bool, role: &Role) -> Vec<Proof> {
        let config =
            NetworkConfig { client_tls: mode, peer_tls: mode, requires_client_certificate, ..NetworkConfig::default() };
        let all = [Plaintext, Anonymous, ClientCertificate, PeerCertificate];
        all.into_iter().filter(|proof| check_role(&config, *proof, Host::Own, role).is_ok()).collect()
    }

    #[test]
    fn every_gateway_is_admitted_by_the_same_rule() {
        let at = |listener| Arrival { listener, restriction: None, may_be_peer: false, is_stranger: false };
        let none = Some(Protocols { view: false, etcd: false, kv: false, redis: false });
        let all = Some(Protocols::ALL);
        let plaintext = Arrival { restriction: Some(Restriction::Plaintext), ..at(Listener::Dedicated) };
        let stranger = |listener| Arrival { is_stranger: true, ..at(listener) };
        for protocol in [Protocol::Etcd, Protocol::Redis, Protocol::Kv, Protocol::View] {
            for (arrival, listed, has_users, expected) in [
                (at(Listener::Shared), all, false, Ok(())),
                (at(Listener::Shared), None, true, Ok(())),
                (at(Listener::Shared), None, false, Err(Refusal::NeedsUsers(protocol))),
                (at(Listener::Shared), none, true, Err(Refusal::NotListed(protocol))),
                (at(Listener::Dedicated), none, false, Ok(())),
                (at(Listener::NotForClients), all, true, Err(Refusal::WrongAddress(protocol))),
                (stranger(Listener::Shared), all, false, Err(Refusal::OtherHost)),
                (stranger(Listener::Shared), None, false, Err(Refusal::OtherHost)),
                (stranger(Listener::Dedicated), all, false, Err(Refusal::OtherHost)),
                (stranger(Listener::Shared), None, true, Ok(())),
                (stranger(Listener::Dedicated), none, true, Ok(())),
                (plaintext, all, true, Err(Refusal::Restricted(Restriction::Plaintext))),
            ] {
                assert_eq!(check(protocol, arrival, listed, has_users), expected, "{arrival:?} {listed:?}");
            }
        }
    }

    #[test]
    fn another_host_needs_a_certificate_or_the_consent_of_the_operator() {
        let closed = NetworkConfig::default();
        let insecure = NetworkConfig { is_insecure: true, ..closed.clone() };
        let with_passwords = NetworkConfig { allows_plaintext_passwords: true, ..closed.clone() };

        for (config, proof, host, may_be_peer, is_stranger) in [
            (&closed, Plaintext, Host::Own, true, false),
            (&closed, Plaintext, Host::Other, false, true),
            (&closed, Anonymous, Host::Other, false, true),
            (&closed, ClientCertificate, Host::Other, false, false),
            (&closed, PeerCertificate, Host::Other, true, false),
            (&with_passwords, Plaintext, Host::Other, true, true),
            (&insecure, Plaintext, Host::Other, true, false),
        ] {
            let arrival = Arrival::new(config, Serves { clients: true, peers: true }, proof, host);
            assert_eq!((arrival.may_be_peer, arrival.is_stranger), (may_be_peer, is_stranger), "{proof:?} {host:?}");
        }
    }

    #[test]
    fn each_role_needs_its_own_proof() {
        let peer = Role::Peer(PeerHello {
            link: LinkKind::Bulk,
            id: 2,
            to: 1,
            disk: 1,
            incarnation: 1,
            client_address: String::new(),
        });
        assert_eq!(admitted(TlsMode::Require, false, &peer), [PeerCertificate]);
        assert_eq!(admitted(TlsMode::Dial, false, &peer), [Plaintext, PeerCertificate]);
        assert_eq!(admitted(TlsMode::Require, true, &Role::Client), [ClientCertificate]);
        assert_eq!(admitted(TlsMode::Require, false, &Role::Client), [Anonymous, ClientCertificate]);
        assert_eq!(admitted(TlsMode::Accept, true, &Role::Client), [Plaintext, ClientCertificate]);
        assert_eq!(admitted(TlsMode::Require, true, &Role::Inquiry), [ClientCertificate, PeerCertificate]);
    }
}
