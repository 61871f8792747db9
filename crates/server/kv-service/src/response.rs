//! Responses as frames.

use bytes::Bytes;
use kv_store::api::{NodeAddress, RequestError, ResponseBody};
use raft_net::Frame;
use raft_node::ConnectionId;

use crate::cluster::response_frame;
use crate::request::RequestId;

pub(crate) fn response(
    id: RequestId,
    leader: Option<NodeAddress>,
    body: Result<ResponseBody, RequestError>,
    details: Bytes,
) -> (ConnectionId, Frame) {
    (id.connection, response_frame(id.number, leader, body, details))
}
