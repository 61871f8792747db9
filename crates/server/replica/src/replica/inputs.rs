//! What a replica is given: the events of its peers, the requests of its clients, and the results of its jobs.
#![expect(missing_docs, reason = "the comment of each variant explains its fields")]

use std::time::Duration;

use bytes::Bytes;
use raft_core::{ClusterId, LogIndex, NodeId, PeerIdentity, Term};
use raft_net::peer::SendError;
use raft_net::{Announcement, LinkKind, Welcome};
use raft_storage::internal::FileCheck;

use super::{Claim, Inquiry, LogReadDone, MemberRequest};
use crate::disk::jobs::{DiskCompletion, MachineDone, SnapshotDone};
use crate::messages::answer::CopyCursor;
use crate::messages::peer::PeerMessage;

/// What has happened between this server and another one. A server sends on its own links, and receives on the
/// *incoming* links that its peers open.
#[derive(Debug)]
pub enum PeerEvent {
    /// A message has arrived. The handshake has checked that its sender is of this cluster, or may want to join it.
    Message { from: PeerIdentity, message: PeerMessage },
    /// The link did not take a message, which is therefore lost.
    SendFailed { to: NodeId, message: PeerMessage, why: SendError },

    /// A handshake in either direction has shown what a process supports.
    Announced { from: PeerIdentity, announced: Announcement },
    /// The control link leads to this process from now on. No vote for another one may travel on it.
    Reached(PeerIdentity),
    /// A link has completed its handshake.
    LinkUp { peer: NodeId, link: LinkKind, client_address: String },
    /// A link has ended, or cannot be opened. It is unknown which of its messages have arrived.
    LinkDown { peer: NodeId, link: LinkKind },
    /// The peer's host refuses connections, so its process has exited.
    Gone { peer: NodeId },

    /// An incoming link has completed its handshake, and replaces the one before it.
    IncomingLinkUp { peer: NodeId, link: LinkKind, client_address: String },
    /// An incoming link has ended.
    IncomingLinkDown { peer: NodeId, link: LinkKind },

    /// A handshake has shown that a cluster to which this server does not belong takes it for a member.
    Claimed(Claim),
    /// This process has dialled while the control link reaches another one of its disk. It has restarted, or is a clone.
    Rival { from: PeerIdentity, process: u64 },
    /// An inquiry has ended. There is no answer unless a server has responded that accepts peers.
    Inquired { inquiry: Inquiry, answer: Option<Welcome>, announced: Option<Announcement> },
    /// The search for members has found a server, which has a `cluster` if it has formed or joined one.
    Found { id: NodeId, address: String, cluster: Option<ClusterId> },
}

/// What a client wants. Each request gets exactly one [`Answer`](crate::messages::answer::Answer).
#[derive(Debug)]
pub enum Request {
    /// Applies a command, whichever server leads.
    Propose(Bytes),
    /// The same for a client, which has given the request this number. Clients take turns under overload.
    ProposeFor { client: ClientName, number: u64, command: Bytes },
    /// Applies a command only if this server leads in this term.
    ProposeIn(Term, Bytes),
    /// Asks a member with an earlier version of the program about a typed command.
    Vet(Bytes),
    /// Waits until a read of the state machine is linearizable (§6.4).
    Read,
    /// The same, but a leader relies on its lease if that holds (§6.4.1).
    LeaseRead,
    /// Like `Read`, before a copy of the state. It also succeeds while that is disputed, since a backup is the rescue then.
    ReadForCopy,
    /// Waits until this server's state machine has reached `revision`. No other server is involved.
    ReadLocal { revision: u64 },
    /// Transfers the leadership to `to`, or to the most up-to-date follower (§3.10).
    Transfer { to: Option<NodeId> },
    /// Changes the membership (§4).
    ChangeMembership(MemberRequest),
    /// Begins a copy of the state as it is, or as it was at index `covers` or later.
    CopyState { covers: Option<LogIndex> },
    /// Returns the next piece of a copy.
    ContinueCopy(CopyCursor),
}

/// Identifies a client of one server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ClientName {
    /// Its connection.
    pub connection: u64,
    /// Which of the clients of a gateway it is, since those share a connection.
    pub origin: u64,
}

/// The result of a job.
#[derive(Debug)]
pub enum Completion<M> {
    /// From the log's writer. Recordings show how long its batch `took`, if that was measured.
    Disk { done: DiskCompletion, took: Option<Duration> },
    /// From the log's writer too, which checks the directory about once a second.
    FileCheck(FileCheck),
    /// From the worker for snapshots.
    Snapshot(SnapshotDone<M>),
    /// From the log's reader.
    LogRead(LogReadDone),
    /// From a durable or a typed machine.
    Machine(MachineDone),
}
