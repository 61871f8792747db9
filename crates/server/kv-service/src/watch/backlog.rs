//! Flow control: how much of what was pushed to each connection is not written yet, and how much more its reader wants.
//!
//! A client's socket fills up when it stops reading. A gateway instead takes every frame at once, and gives *credit* for more when its
//! own client has read the earlier ones. So a client that is stuck behind a gateway has nothing waiting here.

use std::collections::BTreeMap;

use raft_node::ConnectionId;
use raft_node::metrics::Limit;

use crate::request::RequestId;

/// The maximum number of unwritten frames per connection, however small: less than the node keeps for one.
pub(super) const MAX_UNWRITTEN_FRAMES: usize = 512;

/// The most that is on its way to all gateways together. It bounds the copies that a large event for thousands of streams makes at a time.
pub(super) const MAX_RELAYED_BYTES: usize = 8 << 20;

/// Who reads a connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Reader {
    /// It may stop at any time, so no other connection ever waits for it.
    #[default]
    Client,
    /// A gateway in this process that gives credit, and takes all that this covers at once.
    Gateway,
}

#[derive(Clone, Copy, Debug, Default)]
struct Backlog {
    frames: usize,
    size_bytes: usize,
    /// What may still be pushed; `None` if its reader gives no credit. The last frame may overdraw it.
    credit_bytes: Option<i64>,
    reader: Reader,
    /// The watch that has received a part of a revision. The others wait until it has the rest.
    reserved: Option<u64>,
}

impl Backlog {
    const fn relayed_bytes(&self) -> usize {
        match self.reader {
            Reader::Client => 0,
            Reader::Gateway => self.size_bytes,
        }
    }
}

#[derive(Debug)]
pub(super) struct Backlogs {
    max_unwritten_bytes: usize,
    /// The sum over all connections.
    relayed_bytes: usize,
    connections: BTreeMap<ConnectionId, Backlog>,
}

impl Backlogs {
    pub(super) const fn new(max_unwritten_bytes: usize) -> Self {
        Self { max_unwritten_bytes, relayed_bytes: 0, connections: BTreeMap::new() }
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
        self.has_room_after(id, 0)
    }

    /// The same for a frame that follows others of `earlier_bytes`, which the credit must cover.
    pub(super) fn has_room_after(&self, id: RequestId, earlier_bytes: usize) -> bool {
        let Some(backlog) = self.connections.get(&id.connection) else { return true };

        let is_free = backlog.reserved.is_none_or(|number| number == id.number);
        let is_drained = backlog.frames < MAX_UNWRITTEN_FRAMES && backlog.size_bytes < self.max_unwritten_bytes;
        let has_credit = backlog.credit_bytes.is_none_or(|credit_bytes| credit_bytes > earlier_bytes as i64);
        let has_turn = backlog.reader == Reader::Client || self.relayed_bytes < MAX_RELAYED_BYTES;
        is_free && is_drained && has_credit && has_turn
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

    pub(super) fn add_credit(&mut self, connection: ConnectionId, size_bytes: u32, reader: Reader) {
        self.change(connection, |backlog| {
            backlog.credit_bytes = Some(backlog.credit_bytes.unwrap_or(0).saturating_add(size_bytes.into()));
            backlog.reader = reader;
        });
    }

    pub(super) fn add(&mut self, connection: ConnectionId, size_bytes: usize) {
        self.change(connection, |backlog| {
            backlog.frames += 1;
            backlog.size_bytes += size_bytes;
            backlog.credit_bytes = backlog.credit_bytes.map(|credit_bytes| credit_bytes - size_bytes as i64);
        });
    }

    /// Returns whether the connection is still open.
    pub(super) fn subtract(&mut self, connection: ConnectionId, frames: usize, size_bytes: usize) -> bool {
        if !self.connections.contains_key(&connection) {
            return false;
        }

        self.change(connection, |backlog| {
            backlog.frames = backlog.frames.saturating_sub(frames);
            backlog.size_bytes = backlog.size_bytes.saturating_sub(size_bytes);
        });
        true
    }

    /// Returns whether that has made room for other connections.
    pub(super) fn remove(&mut self, connection: ConnectionId) -> bool {
        let freed_bytes = self.connections.remove(&connection).map_or(0, |backlog| backlog.relayed_bytes());
        self.relayed_bytes -= freed_bytes;
        freed_bytes > 0
    }

    /// Changes a backlog, and keeps the sum right.
    fn change(&mut self, connection: ConnectionId, change: impl FnOnce(&mut Backlog)) {
        let backlog = self.connections.entry(connection).or_default();
        self.relayed_bytes -= backlog.relayed_bytes();
        change(backlog);
        self.relayed_bytes += backlog.relayed_bytes();
    }

    #[cfg(test)]
    pub(super) fn is_empty(&self) -> bool {
        self.connections.is_empty()
    }
}
