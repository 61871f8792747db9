//! Handshakes in both directions, with certificates that can be replaced.

use std::io;
use std::path::PathBuf;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use raft_net::internal::Workers;
use raft_net::{Encrypting, Encryption, Stream};
use rustls::pki_types::ServerName;
use rustls::server::Acceptor;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio_rustls::{LazyConfigAcceptor, StartHandshake, TlsConnector, TlsStream};

use crate::certificates::{Certificates, PEER_PROTOCOL, Purpose};
use crate::files::{Files, LoadError};
use crate::reason;
use crate::review::Side;
use crate::session::{Distrusted, Sessions};
use crate::x509::Certificate;

/// The record of the fatal alert `no_application_protocol` (RFC 7301).
const NO_APPLICATION_PROTOCOL: [u8; 7] = [0x15, 3, 3, 0, 2, 2, 120];
/// How long a rejected dialer has to read the alert, and how many of its bytes are read meanwhile.
const REJECTION_LIMITS: (Duration, u64) = (Duration::from_secs(1), 64 << 10);

/// Reads renewed files, since a file system may not respond.
static FILE_READER: Workers = Workers::new("raft-tls-files", 1);

/// The current certificates, and the connections made with them and earlier ones. Clones share both.
#[derive(Clone, Debug)]
pub struct Context {
    current: Arc<RwLock<Arc<Certificates>>>,
    sessions: Arc<Sessions>,
    /// The files that are read again before each connection.
    renewable: Option<Arc<Files>>,
}

/// A connection after its TLS handshake.
#[derive(Debug)]
#[non_exhaustive]
pub struct Accepted {
    /// The decrypted bytes.
    pub stream: Stream,
    /// Whether the other side has presented a certificate. It is then a trusted one.
    pub has_certificate: bool,
    /// The common name in it.
    pub common_name: Option<String>,
}

/// Loads what a node needs for mutual TLS with its peers: its certificate, the key of that, and the CAs that issue the
/// certificates of all nodes. Any holder of a certificate of these CAs can act as a node.
///
/// The certificate must be valid for the host in the node's address, as a server and as a client. The files are read again
/// for each new connection, so they can be renewed while the node runs.
///
/// # Errors
/// If a file is unreadable or invalid, the key is not that of the certificate, or a node with the same CAs would reject it.
pub fn for_peers(
    certificate: impl Into<PathBuf>,
    key: impl Into<PathBuf>,
    trusted_ca: impl Into<PathBuf>,
) -> Result<Context, LoadError> {
    let files = Files::default().with_identity(certificate, key).with_trusted_ca(trusted_ca);
    let certificates = Certificates::load(&files, Purpose::Peers)?;
    certificates.check_own()?;
    Ok(Context::renewing(certificates))
}

impl Context {
    /// Creates a context without connections.
    #[must_use]
    pub fn new(certificates: Certificates) -> Self {
        Self { current: Arc::new(RwLock::new(Arc::new(certificates))), sessions: Arc::default(), renewable: None }
    }

    /// Creates a context that reads the files again before it opens a connection, or accepts a peer. It keeps the current
    /// certificates while the files do not match or are worse.
    #[must_use]
    pub fn renewing(certificates: Certificates) -> Self {
        Self { renewable: certificates.files.rereadable().map(Arc::new), ..Self::new(certificates) }
    }

    /// Returns the current certificates.
    #[must_use]
    pub fn certificates(&self) -> Arc<Certificates> {
        Arc::clone(&self.current.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Uses `certificates` from now on. Verifies each open connection again, and returns those that fail.
    #[must_use = "the connections are still open"]
    pub fn replace(&self, certificates: Certificates) -> Vec<Distrusted> {
        self.set(certificates);
        self.sessions.distrusted_by(&self.certificates())
    }

    /// Completes the handshake of an incoming connection.
    ///
    /// # Errors
    /// [`io::ErrorKind::InvalidData`] with the reason if either side rejects the other; else that of the connection.
    pub async fn accept(&self, hello: ClientHello) -> io::Result<Accepted> {
        let config = self.certificates().accepting.clone();
        let config =
            config.ok_or_else(|| io::Error::other("this side has no certificate to accept connections with"))?;
        match hello.0.into_stream(config).into_fallible().await {
            Ok(tls) => self.admit(tls.into(), None, None),
            Err((error, stream)) => {
                linger(stream).await;
                Err(reason::explained(error))
            }
        }
    }

    /// Accepts a dialer with one of the `purposes`, if it has the certificate of a peer.
    async fn accept_as_peer(self, stream: Stream, purposes: &[Purpose]) -> io::Result<Stream> {
        let hello = ClientHello::read(stream).await?;
        if !purposes.contains(&hello.purpose()) || !self.accepts_peers() {
            hello.reject().await;
            return Err(io::Error::new(io::ErrorKind::InvalidData, "TLS is for peers only here"));
        }

        let unused_renewal = self.renew().await;
        let accepted = self.accept(hello).await;
        accepted
            .map(|accepted| accepted.stream)
            .map_err(|error| reason::with_unused_renewal(error, unused_renewal.as_ref()))
    }

    /// Lists a connection and then verifies it, so that it escapes no replacement of the certificates.
    fn admit(
        &self,
        tls: TlsStream<Stream>,
        host: Option<ServerName<'static>>,
        unused_renewal: Option<LoadError>,
    ) -> io::Result<Accepted> {
        let (stream, remote) = self.sessions.add(tls, host, unused_renewal);
        remote.verify(&self.certificates()).map_err(|problem| reason::invalid(&problem.into()))?;
        let common_name = remote.chain.first().and_then(|leaf| Certificate::parse(leaf).ok()?.common_name());
        Ok(Accepted { stream, has_certificate: !remote.chain.is_empty(), common_name })
    }

    fn set(&self, certificates: Certificates) {
        *self.current.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(certificates);
    }

    /// Takes the files if they have changed. Returns why they are not used.
    async fn renew(&self) -> Option<LoadError> {
        let (context, files) = (self.clone(), self.renewable.clone()?);
        let renew = move || {
            let current = context.certificates();
            let loaded = current.load_like(&files)?;
            if loaded != *current {
                loaded.check_renewal(&current, Side::Client)?;
                context.set(loaded);
            }
            Ok(())
        };
        // Without the thread, the current certificates stay.
        FILE_READER.run(renew).await.ok()?.err()
    }
}

impl Encryption for Context {
    fn connect(&self, stream: Stream, host: &str) -> Encrypting {
        let (context, host) = (self.clone(), ServerName::try_from(host.to_owned()));
        Box::pin(async move {
            let host = host.map_err(|_| io::Error::other("no certificate can have this host name"))?;
            let unused_renewal = context.renew().await;
            let config = context.certificates().dialing.clone().ok_or_else(|| io::Error::other("no CA is trusted"))?;
            let tls = TlsConnector::from(config).connect(host.clone(), stream).await;
            let tls =
                tls.map_err(|error| reason::with_unused_renewal(reason::explained(error), unused_renewal.as_ref()))?;
            Ok(context.admit(tls.into(), Some(host), unused_renewal)?.stream)
        })
    }

    fn accepts_peers(&self) -> bool {
        let certificates = self.certificates();
        certificates.purpose == Purpose::Peers && certificates.accepting.is_some()
    }

    fn accept_peer(&self, stream: Stream) -> Encrypting {
        Box::pin(self.clone().accept_as_peer(stream, &[Purpose::Peers]))
    }

    fn accept_trusted(&self, stream: Stream) -> Encrypting {
        Box::pin(self.clone().accept_as_peer(stream, &[Purpose::Peers, Purpose::Clients]))
    }
}

/// The first message of a handshake. Reading it costs no cryptography.
pub struct ClientHello(StartHandshake<Stream>);

impl ClientHello {
    /// Reads it from a new connection.
    ///
    /// # Errors
    /// Like [`Context::accept`].
    pub async fn read(stream: Stream) -> io::Result<Self> {
        LazyConfigAcceptor::new(Acceptor::default(), stream).await.map(Self).map_err(reason::explained)
    }

    /// Returns which certificates the dialer asks for.
    #[must_use]
    pub fn purpose(&self) -> Purpose {
        let is_peer = self.0.client_hello().alpn().is_some_and(|mut names| names.any(|name| name == PEER_PROTOCOL));
        if is_peer { Purpose::Peers } else { Purpose::Clients }
    }

    /// Responds that there are no such certificates, and closes the connection.
    pub async fn reject(mut self) {
        if self.0.io.write_all(&NO_APPLICATION_PROTOCOL).await.is_ok() {
            linger(self.0.io).await;
        }
    }
}

/// Closing a socket with unread bytes resets the connection, and the alert could be lost.
async fn linger(mut stream: Stream) {
    let (time, bytes) = REJECTION_LIMITS;
    if stream.shutdown().await.is_ok() {
        // The connection is closed in any case.
        let _ = tokio::time::timeout(time, tokio::io::copy(&mut stream.take(bytes), &mut tokio::io::sink())).await;
    }
}
