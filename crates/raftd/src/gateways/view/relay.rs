//! The events of other members, for a page of the live view that reaches only this node: through a proxy, or one forwarded port.
//!
//! This node checks that its viewer may see events, and then asks the member at its peer address. The member answers only a
//! connection that could be a peer's, and only if the request names its disk. Every peer knows that, but a visitor who comes
//! through an HTTP proxy does not. Relayed events have neither keys nor values, so no user has to be vouched for.

use std::io;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, Limited};
use hyper::header::HeaderMap;
use hyper::{Response, StatusCode, Version};
use raft_core::{Member, NodeId};
use raft_view::{Cursor, Detail, Request};
use tokio::time::timeout;

use crate::clients::{Clients, LocalClients};
use crate::http::RequestBody;
use crate::http::response::{response, text};
use crate::net::{PeerDialer, http_client};

/// Where a member asks another.
pub(super) const PATH: &str = "/view/member-events";
const DISK_HEADER: &str = "raftd-disk";
/// The page does not wait longer for a round either.
const TIMEOUT: Duration = Duration::from_millis(1_500);
const MAX_REQUEST_BYTES: usize = 256;
/// Several times the most events that a node sends at once.
const MAX_RESPONSE_BYTES: usize = 2 << 20;

pub(crate) struct Relay {
    own_id: NodeId,
    peers: PeerDialer,
    clients: Clients,
}

impl Relay {
    pub(super) const fn new(own_id: NodeId, peers: PeerDialer, clients: Clients) -> Self {
        Self { own_id, peers, clients }
    }

    fn member(&self, id: NodeId) -> Option<Member> {
        self.clients.cluster.members().by_id.get(&id).cloned()
    }

    /// Returns the events of member `id` since `after`.
    pub(super) async fn fetch(&self, id: NodeId, after: Option<Cursor>) -> io::Result<Bytes> {
        let member = self.member(id).ok_or_else(|| io::Error::other("it is not a member"))?;
        // HTTP/1.0 needs no `Host`, and ends the connection with the response.
        let request = hyper::Request::post(PATH).version(Version::HTTP_10).header(DISK_HEADER, member.disk.to_string());
        let request = request.body(serde_json::to_vec(&after)?.into()).map_err(io::Error::other)?;

        let exchange = async {
            let stream = self.peers.connect(id, member.address, TIMEOUT).await?;
            http_client::exchange(stream, request, MAX_RESPONSE_BYTES).await
        };
        let response = timeout(TIMEOUT, exchange).await??;

        if response.status() != StatusCode::OK {
            return Err(io::Error::other("it does not serve the live view"));
        }
        Ok(response.into_body())
    }

    /// Responds to the request of another member.
    pub(crate) async fn serve(&self, headers: &HeaderMap, body: RequestBody) -> Response<Bytes> {
        let own_disk = self.member(self.own_id).map(|own| own.disk.to_string());
        if own_disk.is_none_or(|disk| headers.get(DISK_HEADER).is_none_or(|named| *named != disk)) {
            return text(StatusCode::FORBIDDEN, "only members may ask for these events; use /view/events");
        }
        match timeout(TIMEOUT, own_events(&self.clients.local, body)).await {
            Ok(Ok(lines)) => response(StatusCode::OK, "application/x-ndjson", lines),
            Ok(Err(error)) => text(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
            Err(late) => text(StatusCode::SERVICE_UNAVAILABLE, &late.to_string()),
        }
    }
}

async fn own_events(
    local_clients: &LocalClients,
    body: RequestBody,
) -> Result<Bytes, Box<dyn std::error::Error + Send + Sync>> {
    let body = Limited::new(body, MAX_REQUEST_BYTES).collect().await?.to_bytes();
    let request = Request::new(serde_json::from_slice(&body)?, Detail::Protocol);
    let client = local_clients.for_member(TIMEOUT)?;
    Ok(client.protocol_events(&client.address(), request).await?)
}
