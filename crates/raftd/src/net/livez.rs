//! Asks another member for `/livez`, whose headers say what the links between nodes do not carry.
//!
//! Every port answers that probe, without a login and outside the event loop. An earlier release only lacks some headers.

use raft_net::Stream;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

const REQUEST: &[u8] = b"GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
/// Many times the size of a node's response.
const MAX_RESPONSE_BYTES: u64 = 8 << 10;

/// The head of a response.
pub(crate) struct Livez(String);

impl Livez {
    pub(crate) async fn ask(mut stream: Stream) -> Option<Self> {
        stream.write_all(REQUEST).await.ok()?;
        stream.flush().await.ok()?;
        let mut response = Vec::new();
        stream.take(MAX_RESPONSE_BYTES).read_to_end(&mut response).await.ok()?;
        Self::parse(&String::from_utf8_lossy(&response))
    }

    /// Returns `None` if the head is cut off.
    pub(crate) fn parse(response: &str) -> Option<Self> {
        response.split_once("\r\n\r\n").map(|(head, _body)| Self(head.to_owned()))
    }

    pub(crate) fn header(&self, wanted: &str) -> Option<&str> {
        let mut headers = self.0.lines().filter_map(|line| line.split_once(':'));
        headers.find_map(|(name, value)| name.eq_ignore_ascii_case(wanted).then_some(value.trim()))
    }
}
