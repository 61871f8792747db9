//! Requests that travel under the name of another request, and their responses.
//!
//! A server of the first release closes the connection at a [`RequestBody`] that it does not know. So later requests travel in
//! the payload of an old one, which such a server merely rejects or ignores. [`ApiCall::decode`](super::ApiCall::decode) sees
//! through this.
//!
//! | header | the payload begins with | the request |
//! |---|---|---|
//! | `Write` | 0x80 | about users: an [`AuthRequest`] |
//! | `Write` | 0x81 | a read or a watch of the model: an [`OpRequest`] |
//! | `Write` | anything else | a real write: an envelope |
//! | `NodeStatus` | `\0events` | the protocol events for the live view |

use bytes::Bytes;

use super::{AuthRequest, OpRequest, RequestBody, ResponseBody};
use crate::model::Revision;
use crate::plain::{Effect, Outcome};

/// Asks whether the node is still there. Nodes of every release respond to it at once and to anybody, as no watch has this ID.
pub const PROBE: RequestBody = RequestBody::Unwatch { id: u64::MAX };

/// The header and the payload of a read or a watch of the model.
pub fn op_request(request: &OpRequest) -> (RequestBody, Bytes) {
    (RequestBody::Write, request.to_payload())
}

/// The same for a login, or a request about users and roles.
pub fn auth_request(request: &AuthRequest) -> (RequestBody, Bytes) {
    (RequestBody::Write, request.to_payload())
}

/// The same for an encoded request of `raft-view`.
pub fn events_request(encoded: Vec<u8>) -> (RequestBody, Bytes) {
    (RequestBody::NodeStatus, encoded.into())
}

/// The header of the response to an [`op_request`] or an [`auth_request`]: that of a write which changed nothing. Any result is
/// the payload.
pub const fn acknowledgement(revision: Revision) -> ResponseBody {
    ResponseBody::Written(Ok(Outcome { revision, effect: Effect::Kept }))
}

/// The store's revision, if `response` is an [`acknowledgement`] or reports a successful write.
pub const fn acknowledged_at(response: &ResponseBody) -> Option<Revision> {
    if let ResponseBody::Written(Ok(outcome)) = response { Some(outcome.revision) } else { None }
}
