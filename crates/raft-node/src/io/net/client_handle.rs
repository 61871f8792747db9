//! The resources that clients take up, and the handle that sends to one.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use raft_net::{Frame, FrameKind};
use raft_replica::config::Limits;
use raft_replica::server::caller::Caller;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

/// Totals over all clients.
#[derive(Debug, Default)]
pub(crate) struct Counts {
    clients: AtomicUsize,
    pub(super) clients_ever: AtomicUsize,
    pub(super) unread_bytes: AtomicUsize,
}

/// The node's limit on connected clients, whatever protocol they speak.
#[derive(Clone, Debug)]
pub struct ClientSlots {
    pub(super) counts: Arc<Counts>,
    limit: usize,
}

impl ClientSlots {
    pub(crate) fn new(limit: usize) -> Self {
        Self { counts: Arc::default(), limit }
    }

    /// Returns how many slots there are.
    #[must_use]
    pub const fn limit(&self) -> usize {
        self.limit
    }

    /// Returns how many are taken.
    #[must_use]
    pub fn taken(&self) -> usize {
        self.counts.clients.load(Ordering::Relaxed)
    }

    /// Takes a slot, if one is free.
    #[must_use]
    pub fn take(&self) -> Option<ClientSlot> {
        let one_more = |taken| (taken < self.limit).then_some(taken + 1);
        self.counts.clients.try_update(Ordering::Relaxed, Ordering::Relaxed, one_more).ok()?;
        Some(ClientSlot(Arc::clone(&self.counts)))
    }
}

/// The slot of one connected client. Dropping it frees the slot.
#[derive(Debug)]
pub struct ClientSlot(Arc<Counts>);

impl Drop for ClientSlot {
    fn drop(&mut self) {
        self.0.clients.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Sends frames to one client. When it is dropped, the connection ends once they are written.
#[derive(Debug)]
pub(crate) struct ClientHandle {
    pub(super) frames: mpsc::Sender<Frame>,
    pub(super) unread: Arc<Unread>,
    pub(super) closing: CancellationToken,
}

/// The bytes of the responses that one client has not read. Pushed frames are not among them: a service waits until earlier ones are
/// written, so they need no client to be disconnected.
#[derive(Debug)]
pub(super) struct Unread {
    bytes: AtomicUsize,
    limits: Limits,
    counts: Arc<Counts>,
}

impl Unread {
    pub(super) fn new(limits: Limits, counts: &Arc<Counts>, caller: &Caller) -> Self {
        // A gateway always reads, and bounds its requests itself. Closing its connection would hit all the clients that share it.
        if caller.is_relayed {
            let limits = Limits { max_unread_reply_bytes: usize::MAX, ..limits };
            return Self { bytes: AtomicUsize::new(0), limits, counts: Arc::default() };
        }

        Self { bytes: AtomicUsize::new(0), limits, counts: Arc::clone(counts) }
    }

    /// Adds a frame. Returns `false` if it exceeds the limit, which never happens to a client that has read everything.
    fn add(&self, size_bytes: usize) -> bool {
        let before = self.bytes.fetch_add(size_bytes, Ordering::Relaxed);
        let of_all = self.counts.unread_bytes.fetch_add(size_bytes, Ordering::Relaxed);
        let limit = self.limits.max_unread_reply_bytes;
        of_all <= limit || before <= limit / self.limits.max_clients.max(1)
    }

    pub(super) fn take(&self, size_bytes: usize) {
        self.bytes.fetch_sub(size_bytes, Ordering::Relaxed);
        self.counts.unread_bytes.fetch_sub(size_bytes, Ordering::Relaxed);
    }
}

impl Drop for Unread {
    fn drop(&mut self) {
        self.counts.unread_bytes.fetch_sub(*self.bytes.get_mut(), Ordering::Relaxed);
    }
}

impl ClientHandle {
    /// Queues a frame. `Err` is the reason to close the connection instead.
    pub(crate) fn reply(&self, frame: Frame) -> Result<(), &'static str> {
        if frame.kind != FrameKind::Push && !self.unread.add(frame.size_bytes()) {
            return Err("the client does not read its responses");
        }
        // The queue is full only if there were more responses than requests.
        self.frames.try_send(frame).map_err(|_| "the client is gone")
    }

    /// Closes the connection, even if responses are unread.
    pub(crate) fn close(&self) {
        self.closing.cancel();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A client that reads is served however much others leave unread. A disconnected client's bytes are released.
    #[test]
    fn unread_responses_of_all_clients_are_bounded() {
        let counts = Arc::new(Counts::default());
        let client = || Unread::new(Limits::default(), &counts, &Caller::default());
        let most = Limits::default().max_unread_reply_bytes;
        let stuck: Vec<Unread> = (0..32).map(|_| client()).collect();
        assert!(stuck.iter().all(|client| client.add(most / 32 + 1)));
        let reads = client();
        for _ in 0..3 {
            assert!(reads.add(1 << 20), "it has read everything before");
            reads.take(1 << 20);
        }
        assert!(stuck.iter().all(|client| !client.add(1_000)));
        drop(stuck);
        assert!(reads.add(1 << 20) && reads.add(1 << 20));
        drop(reads);
        assert_eq!(counts.unread_bytes.load(Ordering::Relaxed), 0);
    }

    #[test]
    fn events_and_the_responses_for_gateways_get_nobody_disconnected() {
        let counts = Arc::new(Counts::default());
        let limits = Limits { max_unread_reply_bytes: 1_000, ..Limits::default() };
        let mut gateway = Caller::default();
        gateway.is_relayed = true;

        for (caller, kind) in [(Caller::default(), FrameKind::Push), (gateway, FrameKind::Response)] {
            let (frames, _queued) = mpsc::channel(3);
            let unread = Arc::new(Unread::new(limits, &counts, &caller));
            let handle = ClientHandle { frames, unread, closing: CancellationToken::new() };
            for _ in 0..3 {
                assert_eq!(handle.reply(Frame::new(kind, &(), vec![0; 2_000].into())), Ok(()), "{kind:?}");
            }
            assert_eq!(counts.unread_bytes.load(Ordering::Relaxed), 0, "they take no room from other clients");
        }
    }
}
