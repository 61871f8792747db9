//! What is kept of a command from its admission to its answer.

use std::time::Duration;

use bytes::Bytes;
use raft_core::{Instant, NodeId, Term};

use crate::machine::label::{Class, Label};
use crate::replica::inputs::ClientName;
use crate::replica::shared::pending::RequestId;

/// Applying a small command takes about as long as replicating so many bytes. The window corrects an error in this.
const BYTES_PER_EFFORT: u64 = 512;

#[derive(Clone, Copy, Debug)]
pub(in crate::replica) struct Ticket {
    pub(super) request: RequestId,
    pub(super) label: Label,
    pub(super) size_bytes: usize,
    /// Its share of the links, the disks and the state machines, in bytes.
    pub(super) cost: u64,
}

impl Ticket {
    /// `effort` is that of [`expected_effort`](crate::machine::tuning::Tuning::expected_effort).
    pub(in crate::replica) fn new(request: RequestId, label: Label, size_bytes: usize, effort: usize) -> Self {
        let effort = u64::from(u32::try_from(effort.max(1)).unwrap_or(u32::MAX));
        Self { request, label, size_bytes, cost: size_bytes as u64 + effort * BYTES_PER_EFFORT }
    }

    pub(super) fn is_urgent(&self) -> bool {
        self.label.class == Class::Urgent
    }
}

/// A command that is not in a log yet.
#[derive(Debug)]
pub(in crate::replica) struct QueuedCommand {
    pub(in crate::replica) ticket: Ticket,
    pub(in crate::replica) command: Bytes,
    pub(in crate::replica) sender: Sender,
    /// By which its sender can withdraw it.
    pub(in crate::replica) number: u64,
    pub(in crate::replica) route: Route,
    pub(in crate::replica) arrived: Instant,
    pub(in crate::replica) deadline: Instant,
}

impl QueuedCommand {
    pub(super) fn timeout(&self) -> Duration {
        self.deadline.since(self.arrived)
    }
}

/// Whose command it is. Senders take turns, and the commands of one keep their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::replica) enum Sender {
    /// A client of this server, however many sessions it has.
    Client(ClientName),
    /// A session of this program, or one behind the follower with this ID.
    Session { follower: Option<NodeId>, session: u64 },
}

/// Which leader may append a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::replica) enum Route {
    /// Any: a follower forwards it.
    ToLeader,
    /// Only this server, as a follower has forwarded it here.
    Here,
    /// Only this server, in this term.
    InTerm(Term),
}
