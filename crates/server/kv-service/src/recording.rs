//! Requests for protocol events. Every user may see the protocol, only root its keys and values.
//!
//! They go by this node's own users: a cluster without a leader is what an operator most needs to see. A node that has left
//! the cluster has outdated users for good, so it shows only the protocol.

use kv_store::api::{RequestError, ResponseBody};
use kv_store::auth::{Identity, Right};
use raft_view::{Detail, Event, Kind, Request};

use crate::cluster::node_status;
use crate::context::Context;
use crate::request::{Continuation, PendingRequest, Waiting};
use crate::users::{Users, has_left};

/// What header and status cost, in events.
const BASE_EFFORT: usize = 20;

/// Takes a request for events. One that this version cannot read gets the bare status, as from a server that records none.
pub(crate) fn request(mut request: Box<PendingRequest>, encoded: &[u8], context: &mut Context<'_, '_>) {
    let Some(wanted) = Request::from_payload(encoded) else {
        return context.reply(request.id, Ok(ResponseBody::NodeStatus(node_status(context.node))));
    };
    request.read = Some(Continuation::Events(wanted));
    context.node.defer(Waiting::client(request));
}

/// Replies with the events. Returns the effort.
pub(crate) fn reply(
    request: &PendingRequest,
    mut wanted: Request,
    users: &mut Users,
    context: &mut Context<'_, '_>,
) -> Result<usize, RequestError> {
    if request.identity != Identity::OWNER {
        users.check_applied(context)?;
    }
    let has = |right| context.store().auth().check(request.identity, right).is_ok();
    let may_write = has(Right::WriteAny);
    if !has(Right::Root) || (request.identity != Identity::OWNER && has_left(context.node)) {
        wanted.detail = Detail::Protocol;
    }
    let mut events = context.node.read_events(context.now, wanted);
    if let Some(Event { kind: Kind::Header(header), .. }) = events.first_mut() {
        header.may_write = may_write;
    }
    let status = ResponseBody::NodeStatus(node_status(context.node));
    context.reply_with(request.id, Ok(status), raft_view::to_lines(&events).into());
    Ok(BASE_EFFORT + events.len() + wanted.entries.unwrap_or(0).min(Request::MAX_ENTRIES) as usize)
}

#[cfg(test)]
mod tests {
    use kv_store::protocol::{ApiCall, disguise};

    use super::*;

    /// The two crates do not know each other, so each has the mark.
    #[test]
    fn the_store_recognizes_a_request_of_the_view() {
        let (body, payload) = disguise::events_request(Request::new(None, Detail::Protocol).to_payload());
        assert_eq!(ApiCall::decode(body, payload.clone()), Ok(ApiCall::Events(payload)));
    }
}
