//! The queue of a link: frames on their way from the node to the link's task.
//!
//! A frame belongs to the connection that was up when it was queued. It never travels on another one, which may reach
//! another incarnation of the peer. The protocol resends what matters.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use bytes::BytesMut;
use tokio::sync::{Notify, mpsc};

use crate::frame::{Frame, FrameError};
use crate::handshake::{Announcement, Welcome};

/// The most frames in a queue. A node has up to 65,536 commands in progress, and may send a response to each in one
/// step. The limit in bytes bounds the memory.
pub const MAX_QUEUED_FRAMES: usize = 131_072;
/// The most bytes of frames in a queue. A single frame is accepted whatever its size.
pub const MAX_QUEUED_BYTES: usize = 64 << 20;
/// About how many bytes are written at once.
pub(super) const MAX_WRITE_BYTES: usize = 1 << 20;

/// Why a frame was not queued. It is lost; the protocol resends it if it matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    /// The link is down.
    #[error("not connected")]
    NotConnected,
    /// The peer does not keep up.
    #[error("the queue is full")]
    Full,
}

/// The node's end of a link.
#[derive(Debug)]
pub struct LinkSender {
    frames: mpsc::Sender<Queued>,
    state: Arc<LinkState>,
}

#[derive(Debug, Default)]
struct LinkState {
    /// The number of the connection that is up, from 1; [`DOWN`] without one.
    connection: AtomicU64,
    queued_bytes: AtomicUsize,
    /// What the peer announced on the latest connection.
    announced: Mutex<Announcement>,
    /// Ends the pause before the next attempt.
    reconnect_now: Notify,
}

/// No connection.
const DOWN: u64 = 0;

/// A frame, and the connection it belongs to.
#[derive(Debug)]
struct Queued {
    connection: u64,
    /// The only process that may receive it, if there is one.
    recipient: Option<Recipient>,
    frame: Frame,
}

/// A process of the peer, as identified by its [`Welcome`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Recipient {
    /// Its disk ID.
    pub disk: u128,
    /// How often a server has started on that disk.
    pub incarnation: u64,
}

impl From<&Welcome> for Recipient {
    fn from(welcome: &Welcome) -> Self {
        Self { disk: welcome.disk, incarnation: welcome.incarnation }
    }
}

impl LinkSender {
    /// Skips the current pause between two attempts, or the next one: there is a sign that the peer is back.
    pub fn reconnect_now(&self) {
        self.state.reconnect_now.notify_one();
    }

    /// Returns what the peer announced on the latest connection. It decides what may be sent.
    #[must_use]
    pub fn announced(&self) -> Announcement {
        *self.state.announced.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether the link is up.
    #[must_use]
    pub fn is_up(&self) -> bool {
        self.state.connection.load(Ordering::Acquire) != DOWN
    }

    /// Returns the number of queued frames, and their size in bytes.
    #[must_use]
    pub fn queued(&self) -> (usize, usize) {
        (self.frames.max_capacity() - self.frames.capacity(), self.state.queued_bytes.load(Ordering::Relaxed))
    }

    /// Queues a frame. Never waits.
    ///
    /// # Errors
    /// If the link is down or its queue is full.
    pub fn try_send(&self, frame: Frame) -> Result<(), SendError> {
        self.queue(frame, None)
    }

    /// Queues a frame that only `recipient` may receive. If the link has reached another process by then, the frame is
    /// dropped.
    ///
    /// # Errors
    /// Those of [`LinkSender::try_send`].
    pub fn try_send_to(&self, recipient: Recipient, frame: Frame) -> Result<(), SendError> {
        self.queue(frame, Some(recipient))
    }

    fn queue(&self, frame: Frame, recipient: Option<Recipient>) -> Result<(), SendError> {
        let connection = self.state.connection.load(Ordering::Acquire);
        if connection == DOWN {
            return Err(SendError::NotConnected);
        }

        let size_bytes = frame.size_bytes();
        let queued_bytes = self.state.queued_bytes.fetch_add(size_bytes, Ordering::Relaxed);
        let queued = if queued_bytes > 0 && queued_bytes + size_bytes > MAX_QUEUED_BYTES {
            Err(SendError::Full)
        } else {
            self.frames.try_send(Queued { connection, recipient, frame }).map_err(|error| match error {
                mpsc::error::TrySendError::Full(_) => SendError::Full,
                mpsc::error::TrySendError::Closed(_) => SendError::NotConnected,
            })
        };

        if queued.is_err() {
            self.state.queued_bytes.fetch_sub(size_bytes, Ordering::Relaxed);
        }
        queued
    }
}

/// The end of the queue that the link's task reads.
pub(super) struct LinkQueue {
    frames: mpsc::Receiver<Queued>,
    state: Arc<LinkState>,
    /// How many bytes of frames have left the queue and are being written.
    taken_bytes: usize,
    /// How many connections there have been, which is also the number of the latest.
    connections: u64,
    /// The process that the latest connection reaches.
    reached: Recipient,
}

/// Creates the queue of a link that is down.
pub(super) fn queue() -> (LinkSender, LinkQueue) {
    let (frames, queued) = mpsc::channel(MAX_QUEUED_FRAMES);
    let state = Arc::new(LinkState::default());
    let queue = LinkQueue {
        frames: queued,
        state: Arc::clone(&state),
        taken_bytes: 0,
        connections: 0,
        reached: Recipient::default(),
    };

    (LinkSender { frames, state }, queue)
}

impl LinkQueue {
    /// Whether the sender was dropped.
    pub(super) fn is_closed(&self) -> bool {
        self.frames.is_closed()
    }

    /// Waits for [`LinkSender::reconnect_now`].
    pub(super) async fn reconnect_requested(&self) {
        self.state.reconnect_now.notified().await;
    }

    /// Records what the peer announced.
    pub(super) fn set_announced(&self, announced: Announcement) {
        *self.state.announced.lock().unwrap_or_else(PoisonError::into_inner) = announced;
    }

    /// Accepts frames for a new connection to `reached`.
    pub(super) fn connect(&mut self, reached: Recipient) {
        self.connections += 1;
        self.reached = reached;
        self.state.connection.store(self.connections, Ordering::Release);
    }

    /// Accepts no more frames, and drops those of the connection.
    pub(super) fn disconnect(&mut self) {
        self.state.connection.store(DOWN, Ordering::Release);
        while let Ok(queued) = self.frames.try_recv() {
            self.taken_bytes += queued.frame.size_bytes();
        }
        self.release_taken();
    }

    /// Waits for a frame, and encodes all that are queued, up to about [`MAX_WRITE_BYTES`]. Returns false if the sender
    /// was dropped.
    pub(super) async fn take(&mut self, buffer: &mut BytesMut, max_frame_bytes: usize) -> Result<bool, FrameError> {
        let Some(first) = self.frames.recv().await else { return Ok(false) };
        self.encode(first, buffer, max_frame_bytes)?;
        Ok(true)
    }

    fn encode(&mut self, first: Queued, buffer: &mut BytesMut, max_frame_bytes: usize) -> Result<(), FrameError> {
        let mut next = Some(first);
        while let Some(Queued { connection, recipient, frame }) = next {
            self.taken_bytes += frame.size_bytes();
            if connection == self.connections && recipient.is_none_or(|recipient| recipient == self.reached) {
                frame.encode(buffer, max_frame_bytes)?;
            }

            next = if buffer.len() < MAX_WRITE_BYTES { self.frames.try_recv().ok() } else { None };
        }

        Ok(())
    }

    /// Makes room for as many bytes as were taken: they are written, or dropped.
    pub(super) fn release_taken(&mut self) {
        self.state.queued_bytes.fetch_sub(std::mem::take(&mut self.taken_bytes), Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: usize = 1 << 20;

    /// The connection may end just before a frame is queued for it. The next one does not carry that frame. Nor
    /// does a frame reach another process than its recipient.
    #[test]
    fn a_frame_travels_only_on_the_connection_it_was_queued_for() {
        let (sender, mut queue) = queue();
        let reached = Recipient { disk: 7, incarnation: 3 };
        (queue.connections, queue.reached) = (2, reached);
        let frame = |name: &'static str| Frame {
            kind: crate::FrameKind::Node,
            group: 0,
            header: name.as_bytes().into(),
            payload: bytes::Bytes::new(),
        };
        let queued = |connection, recipient, name| Queued { connection, recipient, frame: frame(name) };
        sender.frames.try_send(queued(2, None, "new")).unwrap();
        sender.frames.try_send(queued(1, Some(reached), "old as well")).unwrap();
        sender.frames.try_send(queued(2, Some(reached), "to it")).unwrap();
        sender.frames.try_send(queued(2, Some(Recipient { incarnation: 2, ..reached }), "before")).unwrap();

        let mut buffer = BytesMut::new();
        queue.encode(queued(1, None, "old"), &mut buffer, MIB).unwrap();
        let all = ["old", "new", "old as well", "to it", "before"].map(frame);
        assert_eq!(queue.taken_bytes, all.iter().map(Frame::size_bytes).sum::<usize>(), "all have left the queue");
        assert_eq!(Frame::decode(&mut buffer, MIB).unwrap(), Some(frame("new")));
        assert_eq!(Frame::decode(&mut buffer, MIB).unwrap(), Some(frame("to it")), "the link reaches its recipient");
        assert!(buffer.is_empty(), "all others are dropped");
    }
}
