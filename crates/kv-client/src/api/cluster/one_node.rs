//! What one node knows about itself: its protocol events and its clients. These requests need no leader, and are not retried.

use bytes::Bytes;
use kv_store::Keys;
use kv_store::api::{RequestBody, RequestErrorKind};
use kv_store::ops::OpRequest;
use kv_store::protocol::{ClientList, Findings, Inquiry, disguise};
use tokio::time::Instant;

use crate::client::{Client, unexpected};
use crate::error::{Error, ErrorKind};
use crate::net::wait::Limits;

impl Client {
    /// Returns events of the node at `address`, as JSON lines for [`raft_view::from_lines`]. The node records for three
    /// seconds after each call. Needs no leader, and is not retried. Only root gets keys and values.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] if the node does not respond, [`ErrorKind::Server`] if its version does not record,
    /// [`Error::is_denied`] if the client is not a user.
    pub async fn protocol_events(&self, address: &str, request: raft_view::Request) -> Result<Bytes, Error> {
        let lines = self.ask_node(address, disguise::events_request(request.to_payload())).await?;
        if lines.is_empty() {
            return Err(Error::new(ErrorKind::Server, format!("{address} cannot record; upgrade it")));
        }
        Ok(lines)
    }

    /// Lists the connections of the node at `address`. Needs the role `root`. For `raftctl clients`.
    pub async fn node_clients(&self, address: &str) -> Result<ClientList, Error> {
        match self.inquire(address, Inquiry::Clients).await? {
            Findings::Clients(clients) => Ok(clients),
            other @ (Findings::Readable(_) | Findings::AnnexHash(_)) => Err(unexpected(&other)),
        }
    }

    /// Returns the keys that this client may read, in order. For the HTTP API.
    pub async fn readable_keys(&self) -> Result<Vec<Keys>, Error> {
        match self.inquire(&self.address(), Inquiry::Readable).await? {
            Findings::Readable(keys) => Ok(keys),
            other @ (Findings::Clients(_) | Findings::AnnexHash(_)) => Err(unexpected(&other)),
        }
    }

    pub(super) async fn inquire(&self, address: &str, inquiry: Inquiry) -> Result<Findings, Error> {
        let payload = self.ask_node(address, disguise::op_request(&OpRequest::Inquiry(inquiry))).await?;
        Findings::from_payload(&payload).ok_or_else(|| unexpected(&payload))
    }

    /// Returns the payload of the response.
    pub(super) async fn ask_node(&self, address: &str, (body, payload): (RequestBody, Bytes)) -> Result<Bytes, Error> {
        let unavailable = |why: String| Error::new(ErrorKind::Unavailable, why);
        let until = Instant::from_std(self.deadline());
        let opened = self.shared.pool.connection_by(address, until).await.map_err(unavailable)?;
        let sent = self.send(&opened.connection, &body, &payload, Limits::until(until)).await;
        let (response, payload) = sent.map_err(|why| unavailable(format!("{address}: {why}")))?;
        match response.body {
            Ok(_) => Ok(payload),
            Err(error) if matches!(error.kind, RequestErrorKind::Denied | RequestErrorKind::Unauthenticated) => {
                Err(Error::denied_by(error))
            }
            Err(error) if error.kind == RequestErrorKind::Invalid => {
                Err(Error::new(ErrorKind::Server, format!("{address}: {error}")))
            }
            Err(error) => Err(unavailable(format!("{address}: {error}"))),
        }
    }
}
