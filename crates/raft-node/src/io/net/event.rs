//! The events that connections send to the event loop.

use raft_core::{NodeId, PeerIdentity};
use raft_net::{Announcement, Frame, LinkKind, Welcome};

use super::client_handle::ClientHandle;
use crate::messages::peer::PeerMessage;
use crate::replica::Claim;
use crate::server::caller::Caller;
use crate::server::handshake_rules::ConnectionId;

/// An event of a peer's connection.
#[derive(Debug)]
pub(crate) enum PeerEvent {
    /// A peer has opened a link.
    Connected { from: PeerIdentity, client_address: String },
    /// The handshake of a peer's link has shown what its process supports.
    Announced { from: PeerIdentity, announced: Announcement },
    /// A message has arrived.
    Message { from: PeerIdentity, message: PeerMessage, size_bytes: usize },
    /// A link that a peer opened is lost.
    LinkLost { peer: NodeId, link: LinkKind },
    /// The result of an inquiry at the address where `id` is expected; `None` if no server responds that accepts peers.
    Inquired { id: NodeId, address: String, answer: Option<Welcome> },
    /// A peer of another cluster has dialled this server.
    Claimed(Claim),
    /// A server responds at one of the addresses that this node was given to join.
    MemberFound { address: String, welcome: Welcome },
}

/// An event of a client's connection.
#[derive(Debug)]
pub(crate) enum ClientEvent {
    Connected {
        connection: ConnectionId,
        handle: ClientHandle,
        caller: Caller,
    },
    Frame {
        connection: ConnectionId,
        frame: Frame,
    },
    /// This many pushed frames, `size_bytes` in all, were written to the client.
    Pushed {
        connection: ConnectionId,
        frames: usize,
        size_bytes: usize,
    },
    Disconnected {
        connection: ConnectionId,
    },
}
