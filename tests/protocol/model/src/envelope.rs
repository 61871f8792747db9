//! A message between two servers.

use std::fmt;

use raft_core::{Incarnation, Input, Message, NodeId};

use crate::server::disk_of;

/// A message on its way.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Envelope {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    /// The sender's, as the handshake of the link proved.
    pub(crate) incarnation: Incarnation,
    pub(crate) message: Message,
}

impl Envelope {
    /// What the receiver's protocol gets.
    pub(crate) fn input(&self) -> Input {
        let Self { from, incarnation, message, .. } = self.clone();
        Input::Message { from, disk: disk_of(from), incarnation, message }
    }
}

impl fmt::Display for Envelope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ← {} {}", self.to, self.from, self.message)
    }
}
