//! How much of a request's body a client may send ahead, and the memory for that.
//!
//! Windows start small, so that many streams whose readers wait fit into that of their connection. A connection that sends a large
//! body gets wide ones, since each window costs a round trip. What waits beyond a small window has a bound for the whole node,
//! apart from one wide window for each connection. So a single large request is never refused because of other connections.

use std::sync::Arc;

use h2::Reason;
use raft_node::metrics::Limit;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

use crate::config::{Budget, Buffer};

/// The window of a stream at first: the default of the protocol.
pub(crate) const STREAM_WINDOW_BYTES: u32 = 65_535;
/// Its size after a large body. It never shrinks: the library would not reopen a window that is overdrawn then.
pub(super) const WIDE_WINDOW_BYTES: u32 = 1 << 20;
/// A frame of this size is a part of a large body. Clients fill frames up to twice that.
const LARGE_FRAME_BYTES: usize = 8 << 10;
/// The size of a [`BodyRoom`], unless the budget is smaller.
const MAX_ROOM_BYTES: usize = 512 << 20;

/// One permit for each byte that may wait for its reader beyond a small window. Its clones share them.
#[derive(Clone)]
pub(crate) struct BodyRoom {
    free: Arc<Semaphore>,
    size_bytes: usize,
}

impl BodyRoom {
    pub(crate) fn new(budget: Option<Budget>) -> Self {
        Self::of_size(Buffer::WaitingBodies.limit(budget, MAX_ROOM_BYTES))
    }

    pub(super) fn of_size(size_bytes: usize) -> Self {
        Self { free: Arc::new(Semaphore::new(size_bytes)), size_bytes }
    }

    pub(super) fn free_bytes(&self) -> usize {
        self.free.available_permits()
    }

    pub(crate) fn limits(&self) -> [Limit; 2] {
        [
            Limit::new("http_window_bytes", WIDE_WINDOW_BYTES),
            Limit::new("http_waiting_body_bytes", self.size_bytes).with_use(self.size_bytes - self.free_bytes()),
        ]
    }
}

/// What the streams of one connection share.
pub(super) struct Windows {
    /// What is taken before the node's room.
    own_room: BodyRoom,
    room: BodyRoom,
    pub(super) large_body_arrived: Notify,
}

impl Windows {
    pub(super) fn new(room: BodyRoom) -> Self {
        Self { own_room: BodyRoom::of_size(WIDE_WINDOW_BYTES as usize), room, large_body_arrived: Notify::new() }
    }

    /// Takes the room for a frame that is to wait behind `waiting_bytes`, if it needs any.
    pub(super) fn admit(
        &self,
        frame_bytes: usize,
        waiting_bytes: usize,
    ) -> Result<Option<OwnedSemaphorePermit>, h2::Error> {
        if frame_bytes >= LARGE_FRAME_BYTES {
            self.large_body_arrived.notify_one();
        }
        if waiting_bytes + frame_bytes <= STREAM_WINDOW_BYTES as usize {
            return Ok(None);
        }
        let permits = u32::try_from(frame_bytes).unwrap_or(u32::MAX);
        let take = |room: &BodyRoom| Arc::clone(&room.free).try_acquire_many_owned(permits);
        let room = take(&self.own_room).or_else(|_| take(&self.room));
        room.map(Some).map_err(|_| Reason::ENHANCE_YOUR_CALM.into())
    }
}
