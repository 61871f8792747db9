//! Requests that travel under the name of another request, and their responses.
//!
//! A server of the first release closes the connection when it meets an unknown [`RequestBody`], but merely rejects a write
//! whose payload it cannot read. Every request that was added later therefore travels as the payload of one that already
//! existed. No other module of the client needs to know that.

use bytes::Bytes;
use kv_store::Revision;
use kv_store::api::{RequestBody, ResponseBody};
use kv_store::auth::AuthRequest;
use kv_store::ops::OpRequest;

/// Returns the message for a read or a watch of the general model. It travels as a write.
pub(crate) fn op_request(request: &OpRequest) -> (RequestBody, Bytes) {
    (RequestBody::Write, request.to_payload())
}

/// Returns the message for a login, or for a request about users and roles. It travels as a write.
pub(crate) fn auth_request(request: &AuthRequest) -> (RequestBody, Bytes) {
    (RequestBody::Write, request.to_payload())
}

/// Returns the message that requests events for the live view. It travels as a request for the node's status.
pub(crate) fn viewer_request(request: &raft_view::Request) -> (RequestBody, Bytes) {
    (RequestBody::NodeStatus, request.to_payload().into())
}

/// Returns the store's revision if `response` reports the success of an operation, an [`op_request`] or an [`auth_request`].
/// All of these are acknowledged like a write, and any results are in the payload.
pub(crate) const fn acknowledged_at(response: &ResponseBody) -> Option<Revision> {
    if let ResponseBody::Written(Ok(outcome)) = response { Some(outcome.revision) } else { None }
}
