//! Flow control: how much of what was pushed to each connection is not written yet.

use std::collections::BTreeMap;

use raft_node::ConnectionId;
use raft_node::metrics::Limit;

use crate::request::RequestId;

/// The maximum number of unwritten frames per connection, however small: less than the node keeps for one.
pub(super) const MAX_UNWRITTEN_FRAMES: usize = 512;

#[derive(Clone, Copy, Debug, Default)]
struct Backlog {
    frames: usize,
    size_bytes: usize,
    /// The watch that has received a part of a revision. The others wait until it has the rest.
    reserved: Option<u64>,
}

#[derive(Debug)]
pub(super) struct Backlogs {
    max_unwritten_bytes: usize,
    connections: BTreeMap<ConnectionId, Backlog>,
}

impl Backlogs {
    pub(super) const fn new(max_unwritten_bytes: usize) -> Self {
        Self { max_unwritten_bytes, connections: BTreeMap::new() }
    }

    pub(super) fn limits(&self) -> [Limit; 2] {
        let most = |of: fn(&Backlog) -> usize| self.connections.values().map(of).max().unwrap_or(0);
        [
            Limit::new("unsent_event_bytes", self.max_unwritten_bytes).with_use(most(|backlog| backlog.size_bytes)),
            Limit::new("unsent_event_frames", MAX_UNWRITTEN_FRAMES).with_use(most(|backlog| backlog.frames)),
        ]
    }

    /// Whether this watch may send.
    pub(super) fn has_room(&self, id: RequestId) -> bool {
        self.connections.get(&id.connection).is_none_or(|backlog| {
            let is_free = backlog.reserved.is_none_or(|number| number == id.number);
            is_free && backlog.frames < MAX_UNWRITTEN_FRAMES && backlog.size_bytes < self.max_unwritten_bytes
        })
    }

    /// Reserves the connection for this watch, or ends its reservation. Returns whether that has freed the connection.
    pub(super) fn reserve(&mut self, id: RequestId, is_reserved: bool) -> bool {
        if is_reserved {
            self.connections.entry(id.connection).or_default().reserved = Some(id.number);
            return false;
        }
        let backlog = self.connections.get_mut(&id.connection);
        backlog.and_then(|backlog| backlog.reserved.take_if(|number| *number == id.number)).is_some()
    }

    pub(super) fn add(&mut self, connection: ConnectionId, size_bytes: usize) {
        let backlog = self.connections.entry(connection).or_default();
        backlog.frames += 1;
        backlog.size_bytes += size_bytes;
    }

    /// Returns whether the connection is still open.
    pub(super) fn subtract(&mut self, connection: ConnectionId, frames: usize, size_bytes: usize) -> bool {
        let Some(backlog) = self.connections.get_mut(&connection) else { return false };
        backlog.frames = backlog.frames.saturating_sub(frames);
        backlog.size_bytes = backlog.size_bytes.saturating_sub(size_bytes);
        true
    }

    pub(super) fn remove(&mut self, connection: ConnectionId) {
        self.connections.remove(&connection);
    }

    #[cfg(test)]
    pub(super) fn is_empty(&self) -> bool {
        self.connections.is_empty()
    }
}
