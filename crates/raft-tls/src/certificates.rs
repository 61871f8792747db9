//! A matching set of certificates, and the configurations of rustls that follow from it.

use std::path::Path;
use std::sync::Arc;

use rustls::client::{Resumption, WebPkiServerVerifier};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::{NoServerSessionStorage, WebPkiClientVerifier};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{CertificateError, ClientConfig, Error, RootCertStore, ServerConfig};
use x509_cert::der::Decode;
use x509_cert::time::Time;
use x509_cert::{Certificate, TbsCertificate};

use crate::files::{Files, LoadError, read_certificates, read_key};
use crate::reason;
use crate::verifier::Verifier;

/// The ALPN name with which a server dials its peers.
pub(crate) const PEER_PROTOCOL: &[u8] = b"raftd-peer";

/// Which connections certificates are for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Between a client and a server. The handshake succeeds without a client certificate, which probes do not have.
    Clients,
    /// Between servers. Both need a certificate.
    Peers,
}

/// The contents of [`Files`]. Two sets are equal if they present and trust the same.
#[derive(Debug)]
pub struct Certificates {
    files: Files,
    purpose: Purpose,
    chain: Vec<CertificateDer<'static>>,
    trusted: Vec<CertificateDer<'static>>,
    /// `None` without a trusted CA.
    pub(crate) verifier: Option<Arc<Verifier>>,
    /// `None` without a trusted CA.
    pub(crate) dialing: Option<Arc<ClientConfig>>,
    /// `None` without an identity, and for peers without a trusted CA.
    pub(crate) accepting: Option<Arc<ServerConfig>>,
}

impl PartialEq for Certificates {
    fn eq(&self, other: &Self) -> bool {
        (&self.files, self.purpose, &self.chain, &self.trusted)
            == (&other.files, other.purpose, &other.chain, &other.trusted)
    }
}

impl Certificates {
    /// Reads the files.
    ///
    /// # Errors
    /// If one is unreadable or invalid, or the key is not that of the certificate.
    pub fn load(files: &Files, purpose: Purpose) -> Result<Self, LoadError> {
        let identity = files.identity.as_ref().map(|(certificate, key)| load_identity(certificate, key)).transpose()?;
        let (trusted, verifier) =
            files.trusted_ca.as_ref().map(|path| load_trust(path, &files.allowed_names, purpose)).transpose()?.unzip();
        let chain = identity.as_ref().map(|identity| identity.cert.clone()).unwrap_or_default();
        let identity = identity.map(|identity| Arc::new(SingleCertAndKey::from(identity)));
        Ok(Self {
            files: files.clone(),
            purpose,
            chain,
            trusted: trusted.unwrap_or_default(),
            dialing: verifier.as_ref().map(|verifier| dialing(purpose, verifier, identity.clone())),
            accepting: identity.and_then(|identity| accepting(purpose, verifier.clone(), identity)),
            verifier,
        })
    }

    /// The same certificates, which ask servers for HTTP/2 (ALPN), as gRPC requires.
    #[must_use]
    pub fn asking_for_http2(mut self) -> Self {
        if let Some(dialing) = &mut self.dialing {
            Arc::make_mut(dialing).alpn_protocols = vec![b"h2".to_vec()];
        }
        self
    }

    /// Returns when the first of this side's certificates expires, in seconds since 1970.
    #[must_use]
    pub fn expires_at(&self) -> Option<u64> {
        parsed(&self.chain).map(|certificate| unix_time(certificate.validity.not_after).as_secs()).min()
    }

    /// Checks that others can accept this side's certificate: it is valid now, and peers with the same files trust it.
    ///
    /// # Errors
    /// Why they will reject it.
    pub fn check_own(&self) -> Result<(), LoadError> {
        let Some((path, _)) = &self.files.identity else { return Ok(()) };
        let checked = match (&self.verifier, self.purpose) {
            (Some(verifier), Purpose::Peers) => verifier.verify(&self.chain, None),
            (None, _) | (_, Purpose::Clients) => parsed(&self.chain).take(1).try_for_each(|own| check_dates(&own)),
        };
        checked.map_err(|error| unusable(path, &error))
    }

    /// Whether every certificate from one of the CAs that `other` trusts may be trusted here too: that CA is trusted
    /// here or issued by one that is, and any name is allowed.
    #[must_use]
    pub fn admits_all_from_a_ca_of(&self, other: &Self) -> bool {
        let ours: Vec<TbsCertificate> = parsed(&self.trusted).collect();
        let covers = |theirs: &TbsCertificate, ours: &TbsCertificate| {
            theirs.subject_public_key_info == ours.subject_public_key_info
                || (theirs.issuer != theirs.subject && theirs.issuer == ours.subject)
        };
        self.files.allowed_names.is_empty()
            && parsed(&other.trusted).any(|theirs| ours.iter().any(|ours| covers(&theirs, ours)))
    }
}

#[allow(deprecated, reason = "ring has no post-quantum key exchange, and builds in seconds with any C compiler")]
fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

fn load_identity(certificate: &Path, key: &Path) -> Result<CertifiedKey, LoadError> {
    let chain = read_certificates(certificate)?;
    let signer = provider().key_provider.load_private_key(read_key(key)?);
    let unsupported = "has an unsupported key; use ECDSA (P-256, P-384), Ed25519, or RSA with 2048 to 4096 bits";
    let identity = CertifiedKey::new(chain, signer.map_err(|_| LoadError::new(key, unsupported))?);
    match identity.keys_match() {
        Ok(()) => Ok(identity),
        Err(Error::InconsistentKeys(_)) => {
            Err(LoadError::new(key, format!("is not the key of the first certificate in {}", certificate.display())))
        }
        Err(error) => Err(unusable(certificate, &error)),
    }
}

fn load_trust(
    path: &Path,
    allowed_names: &[String],
    purpose: Purpose,
) -> Result<(Vec<CertificateDer<'static>>, Arc<Verifier>), LoadError> {
    let trusted = read_certificates(path)?;
    let mut roots = RootCertStore::empty();
    for certificate in &trusted {
        roots.add(certificate.clone()).map_err(|error| unusable(path, &error))?;
    }
    let roots = Arc::new(roots);
    let of_dialers = WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), provider()).build();
    let of_acceptors = WebPkiServerVerifier::builder_with_provider(roots, provider()).build();
    let verifier = Verifier {
        of_dialers: of_dialers.expect("there is at least one CA"),
        of_acceptors: of_acceptors.expect("there is at least one CA"),
        allowed_names: allowed_names.to_vec(),
        is_mandatory: purpose == Purpose::Peers,
    };
    Ok((trusted, Arc::new(verifier)))
}

fn dialing(purpose: Purpose, verifier: &Verifier, identity: Option<Arc<SingleCertAndKey>>) -> Arc<ClientConfig> {
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions();
    let builder = builder.expect("ring supports them").with_webpki_verifier(Arc::clone(&verifier.of_acceptors));
    let mut config = match identity {
        Some(identity) => builder.with_client_cert_resolver(identity),
        None => builder.with_no_client_auth(),
    };
    config.resumption = Resumption::disabled();
    // A client names no protocol, so that it passes a proxy that ends TLS.
    if purpose == Purpose::Peers {
        config.alpn_protocols = vec![PEER_PROTOCOL.to_vec()];
    }
    Arc::new(config)
}

fn accepting(
    purpose: Purpose,
    verifier: Option<Arc<Verifier>>,
    identity: Arc<SingleCertAndKey>,
) -> Option<Arc<ServerConfig>> {
    let builder = ServerConfig::builder_with_provider(provider()).with_safe_default_protocol_versions();
    let builder = builder.expect("ring supports them");
    let builder = match (verifier, purpose) {
        (Some(verifier), _) => builder.with_client_cert_verifier(verifier),
        (None, Purpose::Clients) => builder.with_no_client_auth(),
        (None, Purpose::Peers) => return None,
    };
    let mut config = builder.with_cert_resolver(identity);
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 0;
    config.alpn_protocols = match purpose {
        Purpose::Clients => ["h2", "http/1.1", "http/1.0"].map(Vec::from).into(),
        Purpose::Peers => vec![PEER_PROTOCOL.to_vec()],
    };
    Some(Arc::new(config))
}

fn parsed(certificates: &[CertificateDer<'_>]) -> impl Iterator<Item = TbsCertificate> {
    certificates.iter().filter_map(|der| Some(Certificate::from_der(der).ok()?.tbs_certificate))
}

fn unix_time(time: Time) -> UnixTime {
    UnixTime::since_unix_epoch(time.to_unix_duration())
}

fn check_dates(TbsCertificate { validity, .. }: &TbsCertificate) -> Result<(), Error> {
    let (time, not_before, not_after) =
        (UnixTime::now(), unix_time(validity.not_before), unix_time(validity.not_after));
    if time < not_before {
        Err(CertificateError::NotValidYetContext { time, not_before }.into())
    } else if time > not_after {
        Err(CertificateError::ExpiredContext { time, not_after }.into())
    } else {
        Ok(())
    }
}

fn unusable(path: &Path, error: &Error) -> LoadError {
    let Error::InvalidCertificate(error) = error else { return LoadError::new(path, format!("is invalid: {error}")) };
    LoadError::new(path, reason::certificate_problem(error))
}
