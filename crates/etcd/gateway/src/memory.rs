//! Bounds the memory of calls, incomplete requests and unread responses. `raftd`'s HTTP API has a pool of this kind too.
//!
//! What is beyond a bound is refused and never waits, since only the node's queue decides the order of writes. And a connection is
//! refused only for what it holds itself:
//!
//! - A small message takes no room. The number of calls bounds those.
//! - Anybody may fill most of the pool. The rest is for connections that hold little beside the message at hand.
//! - The same goes for the number of calls, and there a probe or a call that gives something back counts as a modest one.
//!
//! The responses of streams take no room either. Their senders wait until the client reads, and `shared` keeps equal ones once.

mod shared;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use etcd_api::{Code, Method, Status};
use kv_client::Consistency;
use tokio::sync::{Semaphore, SemaphorePermit};

use self::shared::SharedResponses;
use crate::translate::errors;

/// For all connections together, unless the node has little memory.
pub const MAX_NODE_BYTES: usize = 1 << 30;
/// For one connection, so that a client that reads nothing leaves room for the others.
pub const MAX_CONNECTION_BYTES: usize = 256 << 20;

/// The part of each message that takes no room. Renewals, unlocks and the responses to writes are far smaller.
const SMALL_BYTES: usize = 4 << 10;
/// As much of the message at hand as a modest connection may need: the largest request, or a page of a read.
const MODEST_MESSAGE_BYTES: usize = 4 << 20;
/// This part of the pool is kept for modest connections. A larger one would refuse bursts that fit into the memory.
const RESERVED_PART: usize = 8;
/// Beside that message, a modest connection holds at most this part of what is free. So each further one that fills up gets less.
const MODEST_PART: usize = 16;
/// This part of the pool is left to the requests of open streams, of which many small ones may arrive together.
const STREAMS_PART: usize = 32;
/// The most that one stream may take of that: a window of HTTP/2, behind the rest of the last one.
const STREAM_BYTES: usize = 128 << 10;

/// About the memory of a call with its small messages. The pool's size in these is the number of calls that anybody may make.
const CALL_BYTES: usize = 8 << 10;
/// A connection with no more calls than this is a modest one.
const MODEST_CALLS: usize = 64;
/// How many reads of one connection are at the node at a time, and how many local ones. Each may bring a page before anything can
/// be refused.
const MAX_READS: usize = 256;

/// The limit for one connection where all together may hold `node_bytes`.
pub fn max_connection_bytes(node_bytes: usize) -> usize {
    MAX_CONNECTION_BYTES.min(node_bytes / 2)
}

/// What all connections hold.
#[derive(Debug)]
pub struct Pool {
    held_bytes: AtomicUsize,
    calls: AtomicUsize,
    max_bytes: usize,
    shared: Arc<SharedResponses>,
}

impl Pool {
    /// An empty pool.
    pub fn new(max_bytes: usize) -> Self {
        Self { held_bytes: AtomicUsize::new(0), calls: AtomicUsize::new(0), max_bytes, shared: Arc::default() }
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
pub struct Account {
    held_bytes: AtomicUsize,
    calls: AtomicUsize,
    reads: Semaphore,
    /// Apart from the others, which may all be waiting for a leader.
    local_reads: Semaphore,
    pool: Arc<Pool>,
}

/// One of the calls of an account, until it is dropped.
#[derive(Debug)]
pub(crate) struct CallSlot(Arc<Account>);

/// The bytes of one message, which count until it is dropped.
#[derive(Debug)]
pub struct Charge {
    account: Arc<Account>,
    size_bytes: usize,
    /// Whether it is for the requests of an open stream.
    is_for_stream: bool,
}

impl Account {
    /// The account of a new connection.
    pub fn new(pool: &Arc<Pool>) -> Arc<Self> {
        Arc::new(Self {
            held_bytes: AtomicUsize::new(0),
            calls: AtomicUsize::new(0),
            reads: Semaphore::new(MAX_READS),
            local_reads: Semaphore::new(MAX_READS),
            pool: Arc::clone(pool),
        })
    }

    /// Admits a call.
    pub(crate) fn begin_call(self: &Arc<Self>, method: Method) -> Result<CallSlot, Status> {
        let slot = self.count_call();

        let is_probe = matches!(method, Method::Status | Method::HealthCheck);
        let is_modest = gives_back(method) || is_probe || self.calls.load(Ordering::Relaxed) <= MODEST_CALLS;
        let for_anybody = self.pool.max_bytes / CALL_BYTES;
        let max_calls = if is_modest { 2 * for_anybody } else { for_anybody };
        if self.pool.calls.load(Ordering::Relaxed) > max_calls { Err(errors::TOO_MANY_REQUESTS) } else { Ok(slot) }
    }

    fn count_call(self: &Arc<Self>) -> CallSlot {
        self.calls.fetch_add(1, Ordering::Relaxed);
        self.pool.calls.fetch_add(1, Ordering::Relaxed);
        CallSlot(Arc::clone(self))
    }

    /// Waits until one more read of this connection may go to the node. The earlier ones end whether or not its client reads.
    pub(crate) async fn turn_to_read(&self, consistency: Consistency) -> SemaphorePermit<'_> {
        let turns = if consistency == Consistency::Local { &self.local_reads } else { &self.reads };
        match turns.try_acquire() {
            Ok(turn) => turn,
            // Boxed, so that the future of every read stays small.
            Err(_) => Box::pin(turns.acquire()).await.expect("it is never closed"),
        }
    }

    /// A charge of nothing yet.
    pub fn charge(self: &Arc<Self>) -> Charge {
        Charge { account: Arc::clone(self), size_bytes: 0, is_for_stream: false }
    }

    /// The bytes of a call's only response. They count until they are written: as a call if they are small.
    pub(crate) fn hold(self: &Arc<Self>, bytes: Vec<u8>) -> Result<Bytes, Status> {
        if bytes.capacity() <= SMALL_BYTES {
            return Ok(keeping(bytes, self.count_call()));
        }

        let mut charge = self.charge();
        charge.add(bytes.capacity())?;
        Ok(charge.hold(bytes))
    }

    /// The bytes of one of a stream's responses. Large ones are kept once for all streams that have them unwritten.
    pub fn share(&self, bytes: Vec<u8>) -> Bytes {
        self.pool.shared.share(bytes)
    }
}

/// Whether a method keeps or frees what its client holds. Libraries release their own locks with a deletion.
fn gives_back(method: Method) -> bool {
    matches!(
        method,
        Method::LeaseKeepAlive | Method::LeaseRevoke | Method::Unlock | Method::Resign | Method::DeleteRange
    )
}

impl Drop for CallSlot {
    fn drop(&mut self) {
        self.0.calls.fetch_sub(1, Ordering::Relaxed);
        self.0.pool.calls.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Charge {
    /// Adds bytes to the message.
    ///
    /// # Errors
    /// If there is no room for them. They count all the same, until the caller has dropped them and the charge.
    pub fn add(&mut self, size_bytes: usize) -> Result<(), Status> {
        let before = self.counted_bytes();
        self.size_bytes += size_bytes;
        let growth = self.counted_bytes() - before;
        if growth == 0 {
            return Ok(());
        }

        let own_bytes = self.account.held_bytes.fetch_add(growth, Ordering::Relaxed) + growth;
        let all_bytes = self.account.pool.held_bytes.fetch_add(growth, Ordering::Relaxed) + growth;
        self.check_room(own_bytes, all_bytes)
    }

    /// Decides about this message, with which its connection holds `own_bytes`, and the pool `all_bytes`.
    fn check_room(&self, own_bytes: usize, all_bytes: usize) -> Result<(), Status> {
        let max_bytes = self.account.pool.max_bytes;
        if self.is_for_stream && self.size_bytes <= STREAM_BYTES && all_bytes <= max_bytes {
            return Ok(());
        }

        if own_bytes > max_connection_bytes(max_bytes) {
            let limit = max_connection_bytes(max_bytes) >> 20;
            let message = format!(
                "the messages of this connection exceed {limit} MiB; make fewer calls at once, and read their responses"
            );
            return Err(Status::new(Code::ResourceExhausted, message));
        }

        let other_bytes = own_bytes - self.counted_bytes().min(MODEST_MESSAGE_BYTES);
        let free_bytes = (max_bytes - max_bytes / STREAMS_PART).checked_sub(all_bytes);
        let is_modest = free_bytes.is_some_and(|free_bytes| other_bytes <= free_bytes / MODEST_PART);
        if is_modest || all_bytes <= max_bytes - max_bytes / RESERVED_PART {
            Ok(())
        } else {
            Err(errors::TOO_MANY_REQUESTS)
        }
    }

    const fn counted_bytes(&self) -> usize {
        self.size_bytes.saturating_sub(SMALL_BYTES)
    }

    /// From now on it is for the requests of an open stream, whose failure would end its watches or the renewal of its leases.
    pub(crate) const fn use_for_stream(&mut self) {
        self.is_for_stream = true;
    }

    /// Keeps the charge until `bytes` are written.
    pub fn hold(self, bytes: impl AsRef<[u8]> + Send + 'static) -> Bytes {
        keeping(bytes, self)
    }

    /// Releases all but `size_bytes`.
    pub(crate) fn shrink_to(&mut self, size_bytes: usize) {
        let before = self.counted_bytes();
        self.size_bytes = self.size_bytes.min(size_bytes);

        let released = before - self.counted_bytes();
        if released > 0 {
            self.account.held_bytes.fetch_sub(released, Ordering::Relaxed);
            self.account.pool.held_bytes.fetch_sub(released, Ordering::Relaxed);
        }
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.shrink_to(0);
    }
}

/// The same bytes, which keep `guard` until they are written.
pub(crate) fn keeping(bytes: impl AsRef<[u8]> + Send + 'static, guard: impl Send + 'static) -> Bytes {
    struct Keeping<B, G> {
        bytes: B,
        _guard: G,
    }

    impl<B: AsRef<[u8]>, G> AsRef<[u8]> for Keeping<B, G> {
        fn as_ref(&self) -> &[u8] {
            self.bytes.as_ref()
        }
    }

    Bytes::from_owner(Keeping { bytes, _guard: guard })
}
