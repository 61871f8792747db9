//! Open connections, with the certificates that they were verified by.

use std::collections::BTreeMap;
use std::io;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};

use raft_net::{Socket, Stream};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_rustls::TlsStream;

use crate::certificates::Certificates;
use crate::files::LoadError;
use crate::problem::Problem;
use crate::reason;

/// A connection whose certificate is not trusted any more.
#[derive(Debug)]
#[non_exhaustive]
pub struct Distrusted {
    /// Its socket, which is still open.
    pub socket: Socket,
    /// Why it is not trusted.
    pub reason: String,
}

/// The other side of a connection.
#[derive(Debug)]
pub(crate) struct Remote {
    socket: Socket,
    pub(crate) chain: Vec<CertificateDer<'static>>,
    /// The name that it was dialled by; `None` if it has dialled.
    host: Option<ServerName<'static>>,
}

impl Remote {
    pub(crate) fn verify(&self, certificates: &Certificates) -> Result<(), Problem> {
        // An anonymous client has no trust to lose.
        let Some((leaf, presented)) = self.chain.split_first() else { return Ok(()) };
        let verifier = certificates.verifier.as_ref().ok_or(Problem::UnknownIssuer)?;
        verifier.verify(leaf, presented, self.host.as_ref(), UnixTime::now())
    }
}

/// The open connections of a context.
#[derive(Debug, Default)]
pub(crate) struct Sessions {
    next_id: AtomicU64,
    open: Mutex<BTreeMap<u64, Arc<Remote>>>,
}

impl Sessions {
    /// Lists a connection for as long as the returned stream exists.
    pub(crate) fn add(
        self: &Arc<Self>,
        tls: TlsStream<Stream>,
        host: Option<ServerName<'static>>,
        unused_renewal: Option<LoadError>,
    ) -> (Stream, Arc<Remote>) {
        let (below, state) = tls.get_ref();
        let chain = state.peer_certificates().unwrap_or_default().to_vec();
        let remote = Arc::new(Remote { socket: below.socket().clone(), chain, host });
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        self.open().insert(id, Arc::clone(&remote));
        (
            Stream::layered(Session { tls, id, sessions: Arc::clone(self), unused_renewal }, remote.socket.clone()),
            remote,
        )
    }

    pub(crate) fn distrusted_by(&self, certificates: &Certificates) -> Vec<Distrusted> {
        // Thousands of signatures are not checked under the lock, which an event loop needs to close a connection.
        let remotes: Vec<Arc<Remote>> = self.open().values().cloned().collect();
        let distrusted = |remote: Arc<Remote>| {
            let error = remote.verify(certificates).err()?;
            Some(Distrusted { socket: remote.socket.clone(), reason: reason::explain(&error.into()) })
        };
        remotes.into_iter().filter_map(distrusted).collect()
    }

    fn open(&self) -> MutexGuard<'_, BTreeMap<u64, Arc<Remote>>> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

struct Session {
    tls: TlsStream<Stream>,
    id: u64,
    sessions: Arc<Sessions>,
    /// In TLS 1.3 a dialer learns only at its first read that its certificate was rejected.
    unused_renewal: Option<LoadError>,
}

impl Drop for Session {
    fn drop(&mut self) {
        self.sessions.open().remove(&self.id);
    }
}

impl AsyncRead for Session {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(match ready!(Pin::new(&mut self.tls).poll_read(cx, buffer)) {
            // Frames and HTTP requests state their lengths, so truncation shows without `close_notify`.
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(()),
            read => read
                .map_err(|error| reason::with_unused_renewal(reason::explained(error), self.unused_renewal.as_ref())),
        })
    }
}

impl AsyncWrite for Session {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.tls).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.tls).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.tls).poll_shutdown(cx)
    }
}
