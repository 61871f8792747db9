//! The frames for network clients.

use raft_net::Frame;

/// Identifies a client's connection within one start of the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConnectionId(pub u64);

/// What a service sends back to clients.
#[derive(Debug, Default)]
pub struct Replies {
    /// Responses, in order. Frames of kind [`raft_net::FrameKind::Push`] precede the response to their request, and
    /// each is reported once it is written ([`Service::handle_pushed`](crate::server::service::Service::handle_pushed)).
    pub frames: Vec<(ConnectionId, Frame)>,
    /// Connections to close because of a protocol violation, with the reason.
    pub closed: Vec<(ConnectionId, String)>,
}
