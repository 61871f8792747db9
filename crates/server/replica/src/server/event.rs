//! All that a driver reports to a server.
#![expect(missing_docs, reason = "the comment of each variant explains its fields")]

use raft_core::{Instant, LogIndex, LogPosition};
use raft_net::Frame;
use tokio::sync::oneshot;

use super::caller::Caller;
use super::waiter::Waiter;
use crate::messages::answer::Failure;
use crate::messages::replies::ConnectionId;
use crate::replica::{Completion, PeerEvent, Request};

/// Something that has happened to a server. `W` is the [`Service::Waiter`](crate::server::service::Service::Waiter) of its service.
#[derive(Debug)]
pub enum Event<M, W> {
    /// Time has passed. It follows the other events of each iteration, and renews the budgets for applying and reading.
    Tick,
    /// A message has arrived, or a link has changed.
    Peer(PeerEvent),
    /// A client's connection has something for the service.
    Client(ConnectionId, ClientEvent),
    /// The program that runs the server has a request of its own.
    Request { waiter: Waiter<M, W>, request: Request, deadline: Instant },
    /// The program wants to copy the file of a snapshot at `covers` or later. `None` answers that one is being taken.
    KeepSnapshot { covers: LogIndex, answer: oneshot::Sender<Result<Option<LogPosition>, Failure>> },
    /// A job is done.
    Completed(Completion<M>),
    /// The server is to stop. It transfers its leadership and answers its requests first.
    Stop,
}

/// What has happened on a client's connection.
#[derive(Debug)]
pub enum ClientEvent {
    /// Its handshake is complete.
    Connected(Caller),
    /// A frame has arrived. Each request gets exactly one response frame, at any time.
    Frame(Frame),
    /// So many pushed frames were written to the client.
    Pushed { frames: usize, size_bytes: usize },
    /// One of the two sides has closed it.
    Left,
}

impl<M, W> From<PeerEvent> for Event<M, W> {
    fn from(event: PeerEvent) -> Self {
        Self::Peer(event)
    }
}

impl<M, W> From<Completion<M>> for Event<M, W> {
    fn from(completion: Completion<M>) -> Self {
        Self::Completed(completion)
    }
}
