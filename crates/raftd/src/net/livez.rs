//! Asks another member for `/livez`, whose headers say what the links between nodes do not carry.
//!
//! Every port answers that probe, without a login and outside the event loop. An earlier release only lacks some headers.

use bytes::Bytes;
use hyper::header::{CONNECTION, HOST};
use hyper::{HeaderMap, Request};
use raft_net::Stream;

use super::http_client;

/// Many times the size of a node's response.
const MAX_BODY_BYTES: usize = 8 << 10;

/// The headers of a response.
pub(crate) struct Livez(pub(crate) HeaderMap);

impl Livez {
    pub(crate) async fn ask(stream: Stream) -> Option<Self> {
        let request = Request::get("/livez").header(HOST, "localhost").header(CONNECTION, "close");
        let response = http_client::exchange(stream, request.body(Bytes::new()).ok()?, MAX_BODY_BYTES).await.ok()?;
        Some(Self(response.into_parts().0.headers))
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        str::from_utf8(self.0.get(name)?.as_bytes()).ok()
    }
}
