//! Responses as frames.

use bytes::Bytes;
use kv_store::api::{NodeAddress, RequestError, Response, ResponseBody};
use raft_net::{Frame, FrameKind};
use raft_node::ConnectionId;

use crate::request::RequestId;

pub(crate) fn response(
    id: RequestId,
    leader: Option<NodeAddress>,
    body: Result<ResponseBody, RequestError>,
    details: Bytes,
) -> (ConnectionId, Frame) {
    let (body, details) = match body.map_err(RequestError::to_wire) {
        Ok(body) => (Ok(body), details),
        Err((error, kind)) => (Err(error), kind),
    };
    let response = Response { id: id.number, leader, body };
    (id.connection, Frame::new(FrameKind::Response, &response, details))
}
