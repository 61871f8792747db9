//! Requests to start and end watches, and watches on a node that has lost its cluster.

use std::time::Duration;

use kv_store::Revision;
use kv_store::api::{RequestError, RequestErrorKind, ResponseBody};
use kv_store::auth::Right;
use raft_core::Instant;
use raft_node::metrics::Limit;
use raft_node::{ConnectionId, Replies};

use crate::context::Context;
use crate::errors::{denied, rejection};
use crate::request::{Continuation, PendingRequest, RequestId, Waiting};
use crate::users::{Callers, Rights};
use crate::watch::{Filter, Reader, Watches, check_retained};

/// A node without a leader for this long may be cut off, so its watches are cancelled and their clients use another
/// node. Relayed watches wait instead: not all clients of etcd resume a watch, and those that want a leader say so.
const LEADERLESS_LIMIT: Duration = Duration::from_secs(3);

/// The watches of one node, and whether it can serve any.
#[derive(Debug)]
pub(crate) struct WatchRequests {
    watches: Watches,
    leader: Leader,
    /// The version of the users and roles that all watches were checked against.
    checked_version: u64,
    /// The store has no history while a snapshot replaces it.
    is_paused: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Leader {
    Known,
    MissingSince(Instant),
    /// For longer than [`LEADERLESS_LIMIT`].
    Lost,
}

impl WatchRequests {
    pub(crate) fn new(max_unwritten_bytes: usize) -> Self {
        Self { watches: Watches::new(max_unwritten_bytes), leader: Leader::Known, checked_version: 0, is_paused: false }
    }

    pub(crate) fn start(
        &mut self,
        mut request: Box<PendingRequest>,
        filter: Filter,
        from: Option<Revision>,
        rights: Rights,
        callers: &Callers,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let PendingRequest { id, deadline, .. } = *request;
        self.watches.check_room(&filter)?;
        if (self.leader == Leader::Lost && !callers.is_relayed(id.connection)) || is_outside(context) {
            return Err(no_leader());
        }
        if self.watches.contains(id) {
            return Err(rejection(RequestErrorKind::Invalid, "a request with this ID is in progress".to_owned()));
        }
        let Context { now, node, replies, .. } = context;
        let store = node.machine().store();
        match from {
            // The history is the same on every node, so the leader is not asked.
            Some(from) if from <= store.revision().next() && rights == Rights::Current && !node.is_restoring() => {
                check_retained(from, store)?;
                self.watches.start(*now, id, filter, from, store, replies);
            }
            _ => {
                self.watches.add_pending(id, filter, from);
                request.read = Some(Continuation::Watch);
                node.read(Waiting::client(request), deadline);
            }
        }
        Ok(())
    }

    /// The leader has confirmed the current revision for a pending watch.
    pub(crate) fn start_pending(
        &mut self,
        request: &PendingRequest,
        callers: &Callers,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let id = request.id;
        if let Some((filter, from)) = self.watches.pending(id) {
            let allowed = callers.check(request, Right::ReadKeys(&filter.keys), context.store().auth());
            let retained = from.map_or(Ok(()), |from| check_retained(from, context.store()));
            allowed.and(retained).inspect_err(|_| self.watches.cancel_pending(id))?;
        }
        let Context { now, node, replies, .. } = context;
        if !self.watches.start_pending(*now, id, node.machine().store(), replies)? {
            context.reply(id, Ok(ResponseBody::Unwatched));
        }
        Ok(())
    }

    pub(crate) fn cancel_pending(&mut self, id: RequestId) {
        self.watches.cancel_pending(id);
    }

    /// Ends the watch that the request with this number started, with a response to both requests.
    pub(crate) fn end(&mut self, request: &PendingRequest, number: u64, context: &mut Context<'_, '_>) {
        self.watches.end(RequestId { number, ..request.id }, None, context.replies);
        context.reply(request.id, Ok(ResponseBody::Unwatched));
    }

    pub(crate) fn end_connection(&mut self, connection: ConnectionId, replies: &mut Replies) {
        self.watches.end_connection(connection, replies);
    }

    pub(crate) fn request_progress(&mut self, id: RequestId) {
        self.watches.request_progress(id);
    }

    /// Lets the watches of a connection go on, and responds.
    pub(crate) fn add_credit(
        &mut self,
        id: RequestId,
        size_bytes: u32,
        callers: &Callers,
        context: &mut Context<'_, '_>,
    ) {
        let reader = if callers.is_relayed(id.connection) { Reader::Gateway } else { Reader::Client };
        self.watches.add_credit(id.connection, size_bytes, reader);
        context.reply(id, Ok(ResponseBody::Unwatched));
    }

    pub(crate) fn note_written(&mut self, connection: ConnectionId, frames: usize, size_bytes: usize) {
        self.watches.note_written(connection, frames, size_bytes);
    }

    /// After a change of users or roles, cancels the watches that have lost their right. Must precede
    /// [`Self::advance`], so that they receive no later event.
    pub(crate) fn recheck(&mut self, callers: &mut Callers, context: &mut Context<'_, '_>) {
        let auth = context.store().auth();
        if std::mem::replace(&mut self.checked_version, auth.version()) == auth.version() {
            return;
        }
        let denial = |(id, filter): (RequestId, &Filter)| {
            let identity = callers.watcher(id.connection, filter.format, auth);
            Some((id, auth.check(identity, Right::ReadKeys(&filter.keys)).err()?))
        };
        for (id, denial) in self.watches.started().filter_map(denial).collect::<Vec<_>>() {
            self.watches.end(id, Some(denied(denial)), context.replies);
        }
    }

    /// Sends new events, and cancels the watches that cannot continue.
    pub(crate) fn advance(&mut self, callers: &Callers, context: &mut Context<'_, '_>) {
        let Context { now, node, replies, .. } = context;
        self.is_paused = node.is_restoring();
        if !self.is_paused {
            self.watches.advance(*now, node.machine().store(), replies);
        }
        if is_outside(context) {
            self.watches.end_all(|_| true, &no_leader(), context.replies);
        }
        self.leader = match self.leader {
            _ if context.node.has_leader() => Leader::Known,
            Leader::Known => Leader::MissingSince(context.now),
            Leader::MissingSince(since) if context.now >= since.after(LEADERLESS_LIMIT) => {
                self.watches.end_all(|connection| !callers.is_relayed(connection), &no_leader(), context.replies);
                Leader::Lost
            }
            unchanged @ (Leader::MissingSince(_) | Leader::Lost) => unchanged,
        };
    }

    /// The oldest state whose changes since then a watch has still to receive.
    pub(crate) fn oldest_needed(&self) -> Option<Revision> {
        self.watches.oldest_needed()
    }

    /// The watches that have not reached `oldest` lose their claim to the history before it.
    pub(crate) const fn give_up_before(&mut self, oldest: Revision) {
        self.watches.give_up_before(oldest);
    }

    pub(crate) fn count_of(&self, connection: ConnectionId) -> usize {
        self.watches.count_of(connection)
    }

    pub(crate) fn limits(&self) -> impl Iterator<Item = Limit> {
        self.watches.limits()
    }

    pub(crate) fn next_wakeup(&self) -> Option<Instant> {
        let cancelled = match self.leader {
            Leader::MissingSince(since) if self.watches.len() > 0 => Some(since.after(LEADERLESS_LIMIT)),
            Leader::Known | Leader::MissingSince(_) | Leader::Lost => None,
        };
        self.watches.next_wakeup().filter(|_| !self.is_paused).into_iter().chain(cancelled).min()
    }
}

/// Whether this node was removed or quarantined. What its leader still tells it means nothing to its clients.
fn is_outside(context: &Context<'_, '_>) -> bool {
    context.node.is_removed() || context.node.is_quarantined()
}

fn no_leader() -> RequestError {
    let message = "this node has had no leader for a while, or is not part of the cluster; use another node";
    rejection(RequestErrorKind::NoLeader, message.to_owned())
}
