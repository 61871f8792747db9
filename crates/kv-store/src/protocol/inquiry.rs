//! Questions that one node answers from what it knows. A stable wire format.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::{AnnexHash, AnnexPosition};
use crate::encoding::encoded;
use crate::model::Keys;

/// A question to one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Inquiry {
    /// Who is connected to it?
    Clients,
    /// Which keys may the sender read?
    Readable,
    /// Which hash did its annex have at this position?
    AnnexHash(AnnexPosition),
}

/// The answer to an [`Inquiry`] of the same name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Findings {
    /// The connections.
    Clients(ClientList),
    /// The keys, in order. The ranges neither overlap nor touch.
    Readable(Vec<Keys>),
    /// The hash.
    AnnexHash(AnnexHash),
}

/// The clients of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientList {
    /// Those with the most requests, the busiest first.
    pub busiest: Vec<ClientInfo>,
    /// How many there are in all.
    pub count: u64,
}

/// One connection, and what it has done since it was opened.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientInfo {
    /// The other side's `HOST:PORT`; `None` if the connection does not cross a network.
    pub address: Option<String>,
    /// `native`, `etcd` or `http`; or `gateway` for one that the etcd clients of a user share.
    pub protocol: String,
    /// Its user, if it has one.
    pub user: Option<String>,
    /// Whether it uses TLS.
    pub is_encrypted: bool,
    /// The time since its first request, in milliseconds.
    pub age_ms: u64,
    /// The time since its last request, in milliseconds.
    pub idle_ms: u64,
    /// Its requests.
    pub requests: u64,
    /// The keys that its reads have visited.
    pub keys_visited: u64,
    /// The size of its writes.
    pub written_bytes: u64,
    /// Its open watches.
    pub watches: u64,
}

impl Findings {
    /// The payload of the response.
    pub fn to_payload(&self) -> Bytes {
        encoded(self)
    }

    /// Reads the payload of a response.
    pub fn from_payload(payload: &[u8]) -> Option<Self> {
        postcard::from_bytes(payload).ok()
    }
}
