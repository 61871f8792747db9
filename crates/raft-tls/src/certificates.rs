//! A matching set of certificates, and the configurations of rustls that follow from it.

use std::path::Path;
use std::sync::Arc;

use rustls::client::Resumption;
use rustls::crypto::CryptoProvider;
use rustls::server::NoServerSessionStorage;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, ServerConfig};

use crate::ciphers::provider_with;
use crate::files::{Files, LoadError};
use crate::pem::PemFile;
use crate::problem::Problem;
use crate::trust::Trust;
use crate::verifier::Verifier;
use crate::x509::Certificate;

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
    pub(crate) files: Files,
    pub(crate) purpose: Purpose,
    /// This side's certificate, followed by the others in its file. Empty without an identity.
    pub(crate) chain: Vec<Certificate>,
    /// The parts of the files that are not used.
    pub(crate) unused: Vec<LoadError>,
    /// `None` without a trusted CA.
    pub(crate) verifier: Option<Arc<Verifier>>,
    /// `None` without a trusted CA.
    pub(crate) dialing: Option<Arc<ClientConfig>>,
    /// `None` without an identity, and for peers without a trusted CA.
    pub(crate) accepting: Option<Arc<ServerConfig>>,
}

impl PartialEq for Certificates {
    fn eq(&self, other: &Self) -> bool {
        (&self.files, self.purpose, &self.chain, self.trusted(), &self.unused)
            == (&other.files, other.purpose, &other.chain, other.trusted(), &other.unused)
    }
}

impl Certificates {
    /// Reads the files.
    ///
    /// # Errors
    /// If one is unreadable or invalid, or the key is not that of the certificate.
    pub fn load(files: &Files, purpose: Purpose) -> Result<Self, LoadError> {
        let mut unused = Vec::new();
        let identity = files.identity.as_ref().map(|(certificate, key)| load_identity(certificate, key, &mut unused));
        let (chain, identity) = identity.transpose()?.unzip();
        let trust = files.trusted_ca.as_ref().map(|path| load_trust(path, &mut unused)).transpose()?;
        let verifier =
            trust.map(|trust| Arc::new(Verifier::new(trust, files.allowed_names.clone(), purpose == Purpose::Peers)));
        // One file may have been given for several settings.
        unused.dedup();
        let provider = provider_with(files.tls12_ciphers.as_deref());
        Ok(Self {
            files: files.clone(),
            purpose,
            chain: chain.unwrap_or_default(),
            unused,
            dialing: verifier
                .clone()
                .map(|verifier| dialing(Arc::clone(&provider), purpose, verifier, identity.clone())),
            accepting: identity.and_then(|identity| accepting(provider, purpose, verifier.clone(), identity)),
            verifier,
        })
    }

    /// Reads `files` with the same purpose, and for the same protocol.
    pub(crate) fn load_like(&self, files: &Files) -> Result<Self, LoadError> {
        let mut loaded = Self::load(files, self.purpose)?;
        if let (Some(new), Some(old)) = (&mut loaded.dialing, &self.dialing) {
            Arc::make_mut(new).alpn_protocols.clone_from(&old.alpn_protocols);
        }
        Ok(loaded)
    }

    /// The same certificates, which ask servers for HTTP/2 (ALPN), as gRPC requires.
    #[must_use]
    pub fn asking_for_http2(mut self) -> Self {
        if let Some(dialing) = &mut self.dialing {
            Arc::make_mut(dialing).alpn_protocols = vec![b"h2".to_vec()];
        }
        self
    }

    /// Whether this side's certificate is valid for `host`.
    #[must_use]
    pub fn is_for_host(&self, host: &str) -> bool {
        self.chain.first().is_some_and(|leaf| leaf.check_host(host).is_ok())
    }

    /// Whether every certificate from one of the CAs that `other` trusts may be trusted here too: that CA is trusted
    /// here or issued by one that is, and any name is allowed.
    #[must_use]
    pub fn admits_all_from_a_ca_of(&self, other: &Self) -> bool {
        let covers = |theirs: &Certificate, ours: &Certificate| {
            theirs.has_key_of(ours) || (!theirs.names_as_issuer(theirs) && theirs.names_as_issuer(ours))
        };
        self.files.allowed_names.is_empty()
            && other.trusted().iter().any(|theirs| self.trusted().iter().any(|ours| covers(theirs, ours)))
    }

    pub(crate) fn trusted(&self) -> &[Certificate] {
        self.verifier.as_ref().map_or(&[], |verifier| verifier.trust.certificates())
    }
}

fn load_identity(
    certificate: &Path,
    key: &Path,
    unused: &mut Vec<LoadError>,
) -> Result<(Vec<Certificate>, Arc<SingleCertAndKey>), LoadError> {
    let file = PemFile::read(certificate)?;
    let (mut chain, signer) = (file.certificates()?, PemFile::read(key)?.key()?);
    unused.extend(file.unused());
    // The key shows which certificate is this side's, in whatever order the files were joined.
    let own = signer.public_key().and_then(|key| chain.iter().position(|candidate| *candidate.public_key() == *key));
    let Some(own) = own else {
        let problem = format!("is not the key of the first certificate in {}, nor of another", certificate.display());
        return Err(LoadError::new(key, problem));
    };
    let leaf = chain.remove(own);
    chain.insert(0, leaf);
    let identity = CertifiedKey::new(chain.iter().map(|certificate| certificate.der.clone()).collect(), signer);
    Ok((chain, Arc::new(identity.into())))
}

fn load_trust(path: &Path, unused: &mut Vec<LoadError>) -> Result<Trust, LoadError> {
    let (file, mut trust) = (PemFile::read(path)?, Trust::default());
    for certificate in file.certificates()? {
        let title = certificate.title();
        trust.add(certificate).map_err(|problem| of_trusted(path, &title, &problem))?;
    }
    unused.extend(file.unused());
    Ok(trust)
}

/// Blames one of the certificates in a CA file.
pub(crate) fn of_trusted(path: &Path, title: &str, problem: &Problem) -> LoadError {
    LoadError::new(path, format!("contains the certificate of {title:?}, which {problem}"))
}

fn dialing(
    provider: Arc<CryptoProvider>,
    purpose: Purpose,
    verifier: Arc<Verifier>,
    identity: Option<Arc<SingleCertAndKey>>,
) -> Arc<ClientConfig> {
    let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let builder = builder.expect("ring supports them").dangerous().with_custom_certificate_verifier(verifier);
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
    provider: Arc<CryptoProvider>,
    purpose: Purpose,
    verifier: Option<Arc<Verifier>>,
    identity: Arc<SingleCertAndKey>,
) -> Option<Arc<ServerConfig>> {
    let builder = ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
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
