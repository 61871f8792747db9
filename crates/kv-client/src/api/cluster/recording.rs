//! The protocol events of one node.

use bytes::Bytes;
use kv_store::api::RequestErrorKind;
use kv_store::protocol::disguise;
use tokio::time::Instant;

use crate::client::Client;
use crate::error::{Error, ErrorKind};

impl Client {
    /// Returns events of the node at `address`, as JSON lines for [`raft_view::from_lines`]. The node records for three
    /// seconds after each call. Needs no leader, and is not retried. Only root gets keys and values.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] if the node does not respond, [`ErrorKind::Server`] if its version does not record,
    /// [`Error::is_denied`] if the client is not a user.
    pub async fn protocol_events(&self, address: &str, request: raft_view::Request) -> Result<Bytes, Error> {
        let unavailable = |why: String| Error::new(ErrorKind::Unavailable, why);
        let until = Instant::from_std(self.deadline());
        let opened = self.shared.pool.connection(address, until - Instant::now()).await.map_err(unavailable)?;
        let (body, payload) = disguise::events_request(request.to_payload());
        let sent = self.send(&opened.connection, &body, &payload, until, until).await;
        let (response, lines) = sent.map_err(|why| unavailable(format!("{address}: {why}")))?;
        match response.body {
            Ok(_) if lines.is_empty() => {
                Err(Error::new(ErrorKind::Server, format!("{address} cannot record; upgrade it")))
            }
            Ok(_) => Ok(lines),
            Err(error) if matches!(error.kind, RequestErrorKind::Denied | RequestErrorKind::Unauthenticated) => {
                Err(Error::denied(error.message))
            }
            Err(error) => Err(unavailable(format!("{address}: {error}"))),
        }
    }
}
