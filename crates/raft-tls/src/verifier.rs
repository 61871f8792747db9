//! Decides in a handshake whether the other side is trusted: by its CA, by its name, and by its signature.

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{DigitallySignedStruct, DistinguishedName, Error, SignatureScheme};

use crate::algorithms;
use crate::problem::{Problem, Usage};
use crate::trust::Trust;
use crate::x509::Certificate;

#[derive(Debug)]
pub(crate) struct Verifier {
    pub(crate) trust: Trust,
    /// Dialers choose their certificate by these.
    subjects: Vec<DistinguishedName>,
    allowed_names: Vec<String>,
    /// Whether a dialer needs a certificate.
    is_mandatory: bool,
}

impl Verifier {
    pub(crate) fn new(trust: Trust, allowed_names: Vec<String>, is_mandatory: bool) -> Self {
        Self { subjects: trust.subjects(), trust, allowed_names, is_mandatory }
    }

    /// Verifies the certificates of a dialer, or of the server that was dialled as `host`.
    pub(crate) fn verify(
        &self,
        leaf: &CertificateDer<'_>,
        presented: &[CertificateDer<'_>],
        host: Option<&ServerName<'_>>,
        now: UnixTime,
    ) -> Result<(), Problem> {
        let leaf = Certificate::parse(leaf)?;
        // A malformed certificate matters only if the path needs it.
        let presented: Vec<Certificate> = presented.iter().filter_map(|der| Certificate::parse(der).ok()).collect();
        self.trust.verify(&leaf, &presented, if host.is_some() { Usage::Server } else { Usage::Client }, now)?;
        if let Some(host) = host {
            leaf.check_host(&host.to_str())?;
        }
        self.check_allowed(&leaf)
    }

    pub(crate) fn check_allowed(&self, leaf: &Certificate) -> Result<(), Problem> {
        if self.allowed_names.is_empty() {
            return Ok(());
        }
        let (common_name, hosts) = (leaf.common_name(), leaf.hosts());
        // A common name is a user's name, which name constraints do not cover, so no wildcard matches it.
        let is_common_name = |allowed: &str| common_name.as_deref() == Some(allowed);
        let is_host = |allowed: &str| hosts.iter().any(|host| host.is_allowed_by(allowed));
        let has_name = |allowed: &String| match allowed.split_once('=') {
            Some(("CN", name)) => is_common_name(name),
            Some(("SAN", name)) => is_host(name),
            _ => is_common_name(allowed) || is_host(allowed),
        };
        if self.allowed_names.iter().any(has_name) {
            return Ok(());
        }
        let names = hosts.iter().map(ToString::to_string).collect();
        Err(Problem::NameNotAllowed { common_name: common_name.unwrap_or_default(), names })
    }
}

/// rustls takes the key for the signature of a handshake from a certificate that webpki can read.
fn readable(leaf: &CertificateDer<'_>) -> Result<CertificateDer<'static>, Problem> {
    Ok(Certificate::parse(leaf)?.normalized(true)?.der)
}

impl ClientCertVerifier for Verifier {
    fn client_auth_mandatory(&self) -> bool {
        self.is_mandatory
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &self.subjects
    }

    fn verify_client_cert(
        &self,
        leaf: &CertificateDer<'_>,
        presented: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.verify(leaf, presented, None, now)?;
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, &readable(leaf)?, signed, algorithms::supported())
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, &readable(leaf)?, signed, algorithms::supported())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        algorithms::supported().supported_schemes()
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        presented: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.verify(leaf, presented, Some(host), now)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        ClientCertVerifier::verify_tls12_signature(self, message, leaf, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        ClientCertVerifier::verify_tls13_signature(self, message, leaf, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        ClientCertVerifier::supported_verify_schemes(self)
    }
}
