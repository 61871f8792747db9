//! The native handshake of an incoming connection, and the task that serves it afterwards.
//!
//! Each connection is a task on the event loop's thread. Peers do not count towards the limit on clients.

use std::time::Duration;

use raft_net::{AcceptLimits, Announcement, HandshakeRefusal, Hello, Role, Stream};
use raft_replica::messages::peer_frames::MAX_PEER_FRAME_BYTES;
use raft_replica::server::caller::Caller;
use raft_replica::server::handshake_rules::Serves;
use tokio::sync::OwnedSemaphorePermit;
use tokio_util::sync::CancellationToken;
use tracing::debug;

use super::context::AcceptContext;
use super::network::Gate;
use super::{client_connection, peer_connection};
use crate::io::logging::Subject;

/// A connection before its native handshake.
pub(super) struct Arrival {
    pub(super) stream: Stream,
    pub(super) gate: Gate,
    pub(super) serves: Serves,
    pub(super) time_left: Duration,
    pub(super) handshake: Handshake,
}

/// Counts a connection as being in its handshake, until it is dropped.
pub(super) struct Handshake {
    /// Cancelled when the handshake is over, or to end it.
    pub(super) ended: CancellationToken,
    _permit: Option<OwnedSemaphorePermit>,
}

impl Handshake {
    pub(super) fn new(permit: Option<OwnedSemaphorePermit>) -> Self {
        Self { ended: CancellationToken::new(), _permit: permit }
    }
}

impl Drop for Handshake {
    fn drop(&mut self) {
        self.ended.cancel();
    }
}

/// Passes connections to the event loop's thread.
#[derive(Clone)]
pub(crate) struct LoopEntry {
    pub(crate) runtime: tokio::runtime::Handle,
    pub(crate) context: AcceptContext,
}

impl LoopEntry {
    pub(super) fn serve(&self, arrival: Arrival) {
        self.runtime.spawn(serve(arrival, self.context.clone()));
    }

    pub(crate) fn serve_client(&self, stream: Stream, caller: Caller) {
        self.serve(Arrival {
            stream,
            gate: Box::new(move |_| Ok(caller.clone())),
            serves: Serves { clients: true, peers: false },
            time_left: self.context.limits.handshake_timeout,
            handshake: Handshake::new(None),
        });
    }
}

impl std::fmt::Debug for LoopEntry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("LoopEntry").finish_non_exhaustive()
    }
}

async fn serve(arrival: Arrival, context: AcceptContext) {
    let Arrival { stream, mut gate, serves, time_left, handshake } = arrival;
    let from = stream.socket().peer_address().map_or_else(|| "this machine".to_owned(), |from| from.to_string());
    if let Err(error) = stream.socket().move_to_current_runtime() {
        context.logger.warn(Subject::Node, format!("cannot serve a connection: {error}"));
        return;
    }
    let limits = AcceptLimits {
        handshake_timeout: time_left,
        max_frame_bytes: context.limits.max_client_frame_bytes.max(MAX_PEER_FRAME_BYTES),
    };

    let mut caller = Caller::default();
    let mut slot = None;
    let mut events = Vec::new();
    let decide = |hello: &Hello, announced: &Announcement| {
        // First, so that a rejected dialer learns nothing about the cluster.
        caller = gate(&hello.role).inspect_err(|refusal| {
            context.logger.info(Subject::Node, format!("rejected a connection from {from}: {refusal}"));
        })?;

        let is_connected = |id, disk| context.peer_links.is_open(id, disk);
        let verdict = context.view.lock().accept(hello, announced, serves, is_connected, &mut events);
        if let Err(refusal @ HandshakeRefusal::RunsTwice { .. }) = &verdict {
            // Each attempt comes from another port.
            let host = from.rsplit_once(':').map_or(from.as_str(), |(host, _)| host);
            context.logger.warn(Subject::Node, format!("rejected a peer at {host}: {refusal}"));
        }
        let response = verdict?;

        if hello.role == Role::Client && !caller.is_relayed {
            let limit = context.slots.limit() as u64;
            slot = Some(context.slots.take().ok_or(HandshakeRefusal::TooManyConnections { limit })?);
        }
        Ok(response)
    };
    // Boxed, like the service of a peer, so that the task of each client stays small.
    let accepted =
        handshake.ended.run_until_cancelled(Box::pin(raft_net::accept_stream(stream, &limits, decide))).await;
    drop(handshake);

    for event in events {
        // The loop may have ended.
        let _ = context.peers.send(event.into()).await;
    }

    match accepted {
        Some(Ok((connection, hello, _))) => match hello.role {
            Role::Client => {
                context.serving.clone().track_future(client_connection::serve(connection, caller, &context)).await
            }
            Role::Peer(peer) => Box::pin(peer_connection::serve(connection, &peer, &context)).await,
            // The handshake was all the client wanted.
            Role::Inquiry => {}
        },
        Some(Err(error)) => debug!(%from, "closed a connection: {error}"),
        None => debug!(%from, "closed a connection: its handshake was evicted for newer ones"),
    }
    drop((slot, gate));
}
