//! Counts of connections, for metrics.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

/// What the router counts.
#[derive(Debug, Default)]
pub(crate) struct ConnectionCounts {
    pub(crate) clients: OpenConnections,
    /// The links that peers have opened.
    pub(crate) peers: OpenConnections,
    /// Without those that are served nothing but probes.
    pub(crate) http: OpenConnections,
    /// Those of this node's own sockets, whichever node executes their commands.
    pub(crate) redis: OpenConnections,
    /// The links over which followers pass on theirs.
    pub(crate) relays: OpenConnections,
    pub(crate) failed_tls_handshakes: AtomicU64,
}

impl ConnectionCounts {
    /// The clients of other protocols than the native one, which share a limit.
    pub(crate) fn foreign(&self) -> usize {
        self.http.total() + self.redis.total()
    }
}

/// The open connections of one kind.
#[derive(Debug, Default)]
pub(crate) struct OpenConnections {
    plaintext: Arc<AtomicUsize>,
    encrypted: Arc<AtomicUsize>,
}

impl OpenConnections {
    pub(crate) fn plaintext(&self) -> usize {
        self.plaintext.load(Ordering::Relaxed)
    }

    pub(crate) fn encrypted(&self) -> usize {
        self.encrypted.load(Ordering::Relaxed)
    }

    pub(crate) fn total(&self) -> usize {
        self.plaintext() + self.encrypted()
    }

    pub(super) fn count(&self, is_encrypted: bool) -> Counted {
        let count = if is_encrypted { &self.encrypted } else { &self.plaintext };
        count.fetch_add(1, Ordering::Relaxed);
        Counted(Arc::clone(count))
    }
}

/// Counts a connection until it is dropped.
pub(super) struct Counted(Arc<AtomicUsize>);

impl Drop for Counted {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}
