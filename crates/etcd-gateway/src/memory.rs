//! Bounds the memory of incomplete requests and unread responses.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use etcd_api::{Code, Status};
use tokio::sync::OwnedSemaphorePermit;

/// For all connections together, unless the node has little memory.
pub const MAX_NODE_BYTES: usize = 1 << 30;
/// For one connection, so that a client that reads nothing leaves room for the others.
pub const MAX_CONNECTION_BYTES: usize = 256 << 20;

/// The limit for one connection where all together may hold `node_bytes`.
#[doc(hidden)]
pub fn max_connection_bytes(node_bytes: usize) -> usize {
    MAX_CONNECTION_BYTES.min(node_bytes / 2)
}

/// What all connections hold.
#[derive(Debug)]
pub(crate) struct Pool {
    held_bytes: AtomicUsize,
    max_bytes: usize,
}

impl Pool {
    pub(crate) const fn new(max_bytes: usize) -> Self {
        Self { held_bytes: AtomicUsize::new(0), max_bytes }
    }

    #[cfg(test)]
    pub(crate) fn held_bytes(&self) -> usize {
        self.held_bytes.load(Ordering::Relaxed)
    }
}

impl Default for Pool {
    fn default() -> Self {
        Self::new(MAX_NODE_BYTES)
    }
}

/// What one connection holds.
#[derive(Debug)]
pub(crate) struct Account {
    own: AtomicUsize,
    pool: Arc<Pool>,
}

/// Some bytes of an account, until it is dropped.
#[derive(Debug)]
pub(crate) struct Charge {
    account: Arc<Account>,
    size_bytes: usize,
    /// Room that was waited for, and is given back with the bytes.
    _room: Option<OwnedSemaphorePermit>,
}

impl Account {
    pub(crate) fn new(pool: &Arc<Pool>) -> Arc<Self> {
        Arc::new(Self { own: AtomicUsize::new(0), pool: Arc::clone(pool) })
    }

    /// A charge of nothing yet.
    pub(crate) fn charge(self: &Arc<Self>) -> Charge {
        Charge { account: Arc::clone(self), size_bytes: 0, _room: None }
    }

    /// The bytes of a response, which count until they are written.
    pub(crate) fn hold(self: &Arc<Self>, bytes: Vec<u8>) -> Result<Bytes, Status> {
        let mut charge = self.charge();
        charge.add(bytes.capacity())?;
        Ok(charge.hold(bytes))
    }
}

impl Charge {
    pub(crate) fn add(&mut self, size_bytes: usize) -> Result<(), Status> {
        self.size_bytes += size_bytes;
        let own = self.account.own.fetch_add(size_bytes, Ordering::Relaxed) + size_bytes;
        let pool = &self.account.pool;
        let of_node = pool.held_bytes.fetch_add(size_bytes, Ordering::Relaxed) + size_bytes;
        if own > max_connection_bytes(pool.max_bytes) {
            let limit = max_connection_bytes(pool.max_bytes) >> 20;
            let message = format!(
                "the messages of this connection exceed {limit} MiB; make fewer calls at once, and read their responses"
            );
            return Err(Status::new(Code::ResourceExhausted, message));
        }
        if of_node > pool.max_bytes { Err(crate::translate::errors::TOO_MANY_REQUESTS) } else { Ok(()) }
    }

    /// Keeps `room` for as long as itself.
    pub(crate) fn with_room(mut self, room: OwnedSemaphorePermit) -> Self {
        self._room = Some(room);
        self
    }

    /// Takes over another charge of the same account.
    pub(crate) fn absorb(&mut self, mut other: Self) {
        self.size_bytes += std::mem::take(&mut other.size_bytes);
    }

    /// Keeps the charge until `bytes` are written.
    pub(crate) fn hold(self, bytes: Vec<u8>) -> Bytes {
        Bytes::from_owner(Held { bytes, _charge: self })
    }

    /// Releases all but `size_bytes`.
    pub(crate) fn shrink_to(&mut self, size_bytes: usize) {
        let released = self.size_bytes.saturating_sub(size_bytes);
        self.size_bytes -= released;
        self.account.own.fetch_sub(released, Ordering::Relaxed);
        self.account.pool.held_bytes.fetch_sub(released, Ordering::Relaxed);
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.shrink_to(0);
    }
}

struct Held {
    bytes: Vec<u8>,
    _charge: Charge,
}

impl AsRef<[u8]> for Held {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_takes_only_its_share_and_returns_it() {
        let node = Arc::new(Pool::default());
        let full = |_| {
            let mut charge = Account::new(&node).charge();
            charge.add(MAX_CONNECTION_BYTES).unwrap();
            assert!(charge.account.hold(vec![0]).is_err());
            charge
        };
        let mut stalled: Vec<Charge> = (1..MAX_NODE_BYTES / MAX_CONNECTION_BYTES).map(full).collect();
        let other = Account::new(&node);
        assert_eq!(other.hold(vec![7]).unwrap(), [7][..]);
        stalled.push(full(0));
        assert_eq!(other.hold(vec![7]).unwrap_err().message, "etcdserver: too many requests");
        drop(stalled);
        assert_eq!(node.held_bytes(), 0);
    }
}
