//! The requests of a stream that wait for their turn.
//!
//! Responses keep the order of their requests, and a new watch takes a round trip to the leader. So the node is asked for the watches
//! in the queue ahead of their turns, and they share that round trip. It nearly always starts them in order. One that it starts
//! or refuses too early is cancelled, and requested again at its turn, so no event is ever kept for it.
//!
//! No watch is requested ahead of a cancellation, which may be what makes room for it at the node.

use std::collections::VecDeque;

use etcd_api::{Status, WatchRequest};
use kv_client::{Revision, WatchId};
use tokio::sync::OwnedSemaphorePermit;

use crate::node::LocalNode;
use crate::translate::watch::Watch;
use crate::transport::pieces::message_bytes;

/// The most requests in the queue of one stream.
const MAX_REQUESTS: usize = 512;
/// Nothing is read ahead of a larger request.
const MAX_REQUEST_BYTES: usize = 1 << 10;

/// What has happened to a watch before its turn.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum HeadStart {
    #[default]
    None,
    /// The node was asked to start it from this revision.
    Requested(WatchId, Option<Revision>),
    /// The node has started it too early, when the store was at this revision.
    Begun(Revision),
}

pub(super) struct Queued {
    /// An error ends the stream, after the responses to the requests before it.
    pub(super) request: Result<WatchRequest, Status>,
    pub(super) head_start: HeadStart,
    /// Its part of the room that all streams share.
    slot: Option<OwnedSemaphorePermit>,
}

#[derive(Default)]
pub(super) struct Queue {
    requests: VecDeque<Queued>,
    /// So many of the first have had their chance of a head start.
    passed: usize,
    /// Whether the last request had no slot. Nothing more is read until that one is answered.
    is_held: bool,
}

impl Queue {
    pub(super) fn has_room(&self) -> bool {
        self.requests.len() < MAX_REQUESTS && !self.is_held
    }

    pub(super) fn push(&mut self, request: Result<WatchRequest, Status>, node: &LocalNode) {
        let is_small = request.as_ref().is_ok_and(|request| message_bytes(request) <= MAX_REQUEST_BYTES);
        let slot = is_small.then(|| node.slot_to_read_ahead()).flatten();
        self.is_held = slot.is_none();
        self.requests.push_back(Queued { request, head_start: HeadStart::None, slot });
    }

    /// The next watch that may be requested ahead of its turn, and the place for its head start.
    pub(super) fn next_ahead(&mut self) -> Option<(Watch, &mut HeadStart)> {
        for Queued { request, head_start, slot } in self.requests.range_mut(self.passed..) {
            let request = request.as_ref().ok().filter(|request| slot.is_some() && request.cancel_request.is_none())?;
            self.passed += 1;
            if let Some(Ok(watch)) = request.create_request.as_ref().map(Watch::new) {
                return Some((watch, head_start));
            }
        }
        None
    }

    /// The next request, once all before it are answered.
    pub(super) fn pop(&mut self) -> Option<Queued> {
        if self.requests.is_empty() {
            // This frees the memory too: a stream is idle for most of its life.
            *self = Self::default();
        }
        self.passed = self.passed.saturating_sub(1);
        self.requests.pop_front()
    }

    /// Replaces the head start of a watch that the node has answered before its turn.
    pub(super) fn set_back(&mut self, native: WatchId, head_start: HeadStart) {
        let is_it = |queued: &&mut Queued| matches!(queued.head_start, HeadStart::Requested(id, _) if id == native);
        if let Some(queued) = self.requests.iter_mut().find(is_it) {
            queued.head_start = head_start;
        }
    }
}
