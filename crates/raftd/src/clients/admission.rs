//! What a connection may do, by what its TLS handshake has proven. Does no I/O.

use raft_net::{HandshakeRefusal, Role};

use crate::config::{NetworkConfig, TlsMode};

/// What is known about the other side of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Proof {
    Plaintext,
    /// TLS without a certificate.
    Anonymous,
    ClientCertificate,
    PeerCertificate,
}

/// Why an HTTP connection is served nothing but probes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Restriction {
    #[error("TLS is required; use https://")]
    Plaintext,
    #[error("a client certificate is required")]
    NoCertificate,
    #[error("the limit of connections is reached; close some, or use another node")]
    TooManyConnections,
}

/// Decides about the role that a native connection asks for.
pub(super) fn admit(config: &NetworkConfig, proof: Proof, role: &Role) -> Result<(), HandshakeRefusal> {
    let as_client = match (proof, restriction(config, proof)) {
        (Proof::PeerCertificate, _) => Err(HandshakeRefusal::ClientsNotServedHere),
        (_, None) => Ok(()),
        (Proof::Plaintext, Some(_)) => Err(HandshakeRefusal::TlsRequired),
        (Proof::Anonymous | Proof::ClientCertificate, Some(_)) => Err(HandshakeRefusal::CertificateRequired),
    };
    let as_peer = if may_be_peer(config, proof) { Ok(()) } else { Err(HandshakeRefusal::PeerCertificateRequired) };
    match role {
        Role::Client => as_client,
        Role::Peer(_) => as_peer,
        Role::Inquiry => as_client.or(as_peer),
    }
}

/// What a peer forwards or relays is not checked again, so no client's certificate will do.
pub(super) fn may_be_peer(config: &NetworkConfig, proof: Proof) -> bool {
    match proof {
        Proof::PeerCertificate => true,
        Proof::Plaintext => config.peer_tls < TlsMode::Require,
        Proof::Anonymous | Proof::ClientCertificate => false,
    }
}

/// Returns what a client of any protocol lacks.
pub(super) fn restriction(config: &NetworkConfig, proof: Proof) -> Option<Restriction> {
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
        all.into_iter().filter(|proof| admit(&config, *proof, role).is_ok()).collect()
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
