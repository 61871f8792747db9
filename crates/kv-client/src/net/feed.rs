//! The messages of one watch, between the connection, which many watches share, and the caller.
//!
//! The connection waits for no watch. One that has too much buffered is ended; the server keeps what it has missed in the
//! history, and the watch resumes from there once the caller has taken the rest.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use kv_store::Revision;
use kv_store::api::{PushBody, RequestError};
use tokio::sync::mpsc;

/// How much may be buffered for one watch before its last message; then the watch is ended.
const MAX_BUFFERED_BYTES: usize = 1 << 20;
/// The same in frames, which may be small.
const MAX_BUFFERED_FRAMES: usize = 4_096;

/// What a server sends to a watch.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum WatchMessage {
    /// The watch has started, and the store was at this revision.
    Started(Revision),
    /// Encoded events. Only the watch knows which form they have.
    Events(Bytes),
    /// The watch has everything up to this revision.
    Progress(Revision),
    /// The server has ended the watch, for this reason.
    Ended(RequestError),
}

impl WatchMessage {
    /// Reads a pushed frame.
    pub(crate) fn read(body: PushBody, payload: &[u8]) -> Self {
        match body {
            PushBody::Watching { revision } => Self::Started(revision),
            PushBody::Progress { revision } => Self::Progress(revision),
            // Without a copy, a small buffered frame would keep the connection's whole read buffer alive.
            PushBody::Events => Self::Events(Bytes::copy_from_slice(payload)),
        }
    }
}

/// What both ends know of the messages between them.
#[derive(Debug, Default)]
struct Buffer {
    size_bytes: AtomicUsize,
    /// The room beyond [`MAX_BUFFERED_BYTES`].
    extra_bytes: AtomicUsize,
}

/// The connection's end.
#[derive(Debug)]
pub(crate) struct FeedSender {
    messages: mpsc::Sender<(WatchMessage, usize)>,
    buffer: Arc<Buffer>,
}

/// The watch's end.
#[derive(Debug)]
pub(crate) struct FeedReceiver {
    messages: mpsc::Receiver<(WatchMessage, usize)>,
    buffer: Arc<Buffer>,
}

/// Both ends of a new feed.
pub(crate) fn feed() -> (FeedSender, FeedReceiver) {
    let (sender, receiver) = mpsc::channel(MAX_BUFFERED_FRAMES);
    let buffer = Arc::new(Buffer::default());
    (FeedSender { messages: sender, buffer: Arc::clone(&buffer) }, FeedReceiver { messages: receiver, buffer })
}

impl FeedSender {
    /// Buffers a message that took `size_bytes` on the wire. `false`: the watch is too slow or gone, and must get no more, as
    /// this one is missing.
    pub(crate) fn try_send(&self, message: WatchMessage, size_bytes: usize) -> bool {
        let buffered_bytes = self.buffer.size_bytes.fetch_add(size_bytes, Ordering::Relaxed);
        let room_bytes = MAX_BUFFERED_BYTES + self.buffer.extra_bytes.load(Ordering::Relaxed);
        buffered_bytes <= room_bytes && self.messages.try_send((message, size_bytes)).is_ok()
    }
}

impl FeedReceiver {
    /// Allows so many bytes beyond the usual limit to be buffered.
    pub(crate) fn set_extra_room(&self, extra_bytes: usize) {
        self.buffer.extra_bytes.store(extra_bytes, Ordering::Relaxed);
    }

    /// The next message; `None` once all are taken that came before the watch was ended, or its connection broke.
    /// Loses nothing when it is dropped.
    pub(crate) async fn next(&mut self) -> Option<WatchMessage> {
        let (message, size_bytes) = self.messages.recv().await?;
        self.buffer.size_bytes.fetch_sub(size_bytes, Ordering::Relaxed);
        Some(message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(revision: usize) -> WatchMessage {
        WatchMessage::Progress(Revision(revision as u64))
    }

    #[tokio::test]
    async fn watch_that_is_read_gets_everything() {
        let (sender, mut receiver) = feed();
        for revision in 0..3 * MAX_BUFFERED_FRAMES {
            assert!(sender.try_send(at(revision), MAX_BUFFERED_BYTES));
            assert_eq!(receiver.next().await, Some(at(revision)));
        }
    }

    /// What is kept is bounded, and has no gap before its end.
    #[tokio::test]
    async fn watch_that_is_not_read_is_ended() {
        for (size_bytes, kept) in [(0, MAX_BUFFERED_FRAMES), (MAX_BUFFERED_BYTES / 4, 5), (4 * MAX_BUFFERED_BYTES, 1)] {
            let (sender, mut receiver) = feed();
            let sent = (0..).take_while(|revision| sender.try_send(at(*revision), size_bytes)).count();
            assert_eq!(sent, kept, "frames of {size_bytes} bytes");
            drop(sender);
            for revision in 0..sent {
                assert_eq!(receiver.next().await, Some(at(revision)));
            }
            assert_eq!(receiver.next().await, None);
        }
    }
}
