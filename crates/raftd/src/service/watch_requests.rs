//! Requests to start and end watches, and watches on a node that has lost its cluster.

use std::time::Duration;

use kv_store::Revision;
use kv_store::api::{RequestError, RequestErrorKind, ResponseBody};
use kv_store::auth::Right;
use raft_core::Instant;
use raft_node::metrics::Limit;
use raft_node::{ConnectionId, Replies};

use super::context::Context;
use super::request::{ClientRequest, Read, RequestId, Waiting};
use super::response::{denied, rejection};
use super::users::{Callers, Rights};
use super::watch::{Filter, Watches, check_retained};

/// A node without a leader for this long may be cut off, so its watches are cancelled and their clients use another
/// node.
const LEADERLESS_LIMIT: Duration = Duration::from_secs(3);

/// The watches of one node, and whether it can serve any.
#[derive(Debug)]
pub(super) struct WatchRequests {
    watches: Watches,
    leaderless_since: Option<Instant>,
    /// The version of the users and roles that all watches were checked against.
    checked_version: u64,
}

impl WatchRequests {
    pub(super) fn new(max_unwritten_bytes: usize) -> Self {
        Self { watches: Watches::new(max_unwritten_bytes), leaderless_since: None, checked_version: 0 }
    }

    pub(super) fn start(
        &mut self,
        mut request: ClientRequest,
        filter: Filter,
        from: Option<Revision>,
        rights: Rights,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let ClientRequest { id, deadline, .. } = request;
        self.watches.check_room(&filter)?;
        if self.is_leaderless(context.now) || is_outside(context) {
            return Err(no_leader());
        }
        if self.watches.contains(id) {
            return Err(rejection(RequestErrorKind::Invalid, "a request with this ID is in progress".to_owned()));
        }
        let Context { now, node, replies, .. } = context;
        let store = node.machine().store();
        match from {
            // The history is the same on every node, so the leader is not asked.
            Some(from) if from <= store.revision().next() && rights == Rights::Current => {
                check_retained(from, store)?;
                self.watches.start(*now, id, filter, from, store, replies);
            }
            _ => {
                self.watches.add_pending(id, filter, from);
                request.read = Some(Read::Watch);
                node.read(Waiting::Client(request), deadline);
            }
        }
        Ok(())
    }

    /// The leader has confirmed the current revision for a pending watch.
    pub(super) fn start_pending(
        &mut self,
        request: &ClientRequest,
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

    pub(super) fn cancel_pending(&mut self, id: RequestId) {
        self.watches.cancel_pending(id);
    }

    /// Ends the watch that the request with this number started, with a response to both requests.
    pub(super) fn end(&mut self, request: &ClientRequest, number: u64, context: &mut Context<'_, '_>) {
        self.watches.end(RequestId { number, ..request.id }, None, context.replies);
        context.reply(request.id, Ok(ResponseBody::Unwatched));
    }

    pub(super) fn end_connection(&mut self, connection: ConnectionId, replies: &mut Replies) {
        self.watches.end_connection(connection, replies);
    }

    pub(super) fn request_progress(&mut self, id: RequestId) {
        self.watches.request_progress(id);
    }

    pub(super) fn note_written(&mut self, connection: ConnectionId, frames: usize, size_bytes: usize) {
        self.watches.note_written(connection, frames, size_bytes);
    }

    /// After a change of users or roles, cancels the watches that have lost their right. Must precede
    /// [`Self::advance`], so that they receive no later event.
    pub(super) fn recheck(&mut self, callers: &mut Callers, context: &mut Context<'_, '_>) {
        let auth = context.store().auth();
        if std::mem::replace(&mut self.checked_version, auth.version()) == auth.version() {
            return;
        }
        let denial = |(id, filter): (RequestId, &Filter)| {
            let identity = callers.identity(id.connection, auth).unwrap_or_default();
            Some((id, auth.check(identity, Right::ReadKeys(&filter.keys)).err()?))
        };
        for (id, denial) in self.watches.started().filter_map(denial).collect::<Vec<_>>() {
            self.watches.end(id, Some(denied(denial)), context.replies);
        }
    }

    /// Sends new events, and cancels the watches that cannot continue.
    pub(super) fn advance(&mut self, context: &mut Context<'_, '_>) {
        let Context { now, node, replies, .. } = context;
        self.watches.advance(*now, node.machine().store(), replies);
        let is_outside = is_outside(context);
        if context.node.has_leader() && !is_outside {
            self.leaderless_since = None;
            return;
        }
        self.leaderless_since.get_or_insert(context.now);
        if is_outside || self.is_leaderless(context.now) {
            self.watches.end_all(&no_leader(), context.replies);
        }
    }

    pub(super) fn limits(&self) -> impl Iterator<Item = Limit> {
        self.watches.limits()
    }

    pub(super) fn next_wakeup(&self) -> Option<Instant> {
        let is_watched = self.watches.len() > 0;
        let cancelled = self.leaderless_since.filter(|_| is_watched).map(|since| since.after(LEADERLESS_LIMIT));
        self.watches.next_wakeup().into_iter().chain(cancelled).min()
    }

    fn is_leaderless(&self, now: Instant) -> bool {
        self.leaderless_since.is_some_and(|since| now >= since.after(LEADERLESS_LIMIT))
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
