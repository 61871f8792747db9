//! What the tasks of connections send to the event loop: events for the server, and what the loop needs besides.

use raft_replica::messages::replies::ConnectionId;
use raft_replica::replica::PeerEvent;
use raft_replica::server::caller::Caller;
use raft_replica::server::event::ClientEvent;

use super::client_handle::ClientHandle;

#[derive(Debug)]
pub(crate) struct PeerReport {
    pub(crate) event: PeerEvent,
    /// The size of a message's frame, for the metrics.
    pub(crate) size_bytes: usize,
}

impl From<PeerEvent> for PeerReport {
    fn from(event: PeerEvent) -> Self {
        Self { event, size_bytes: 0 }
    }
}

#[derive(Debug)]
pub(crate) enum ClientReport {
    /// A new connection, with the handle for its responses.
    Opened {
        connection: ConnectionId,
        handle: ClientHandle,
        caller: Caller,
    },
    Event(ConnectionId, ClientEvent),
}
