//! Common calls of the etcd API. Each panics if it fails.

use bytes::Bytes;
use etcd_api::{
    CampaignRequest, Client, Event, LeaseGrantRequest, LeaseResponse, Method, PutRequest, PutResponse, RangeRequest,
    RangeResponse, RequestOp, Responses, TxnRequest, TxnResponse, WatchCreateRequest, WatchRequest, WatchResponse,
};
use tokio::sync::mpsc;

use crate::patience::PATIENCE;

/// The key and the end of a range that has all keys.
pub const ALL: Bytes = Bytes::from_static(&[0]);

/// A request that writes `key`.
pub fn put_of(key: impl Into<Bytes>, value: impl Into<Bytes>) -> PutRequest {
    PutRequest { key: key.into(), value: value.into(), ..PutRequest::default() }
}

/// Writes `key`, and returns the revision.
pub async fn put(client: &Client, key: impl Into<Bytes>, value: impl Into<Bytes>) -> i64 {
    client.call::<PutResponse>(Method::Put, &put_of(key, value)).await.unwrap().header.unwrap().revision
}

/// Writes the keys `00000` and so on, a hundred in each revision.
pub async fn fill(client: &Client, keys: usize) {
    let op =
        |number| RequestOp { request_put: Some(Box::new(put_of(format!("{number:05}"), "v"))), ..RequestOp::default() };
    for first in (0..keys).step_by(100) {
        let txn = TxnRequest { success: (first..keys.min(first + 100)).map(op).collect(), ..TxnRequest::default() };
        client.call::<TxnResponse>(Method::Txn, &txn).await.unwrap();
    }
}

/// A request that watches `key`.
pub fn of_key(key: impl Into<Bytes>) -> WatchCreateRequest {
    WatchCreateRequest { key: key.into(), ..WatchCreateRequest::default() }
}

/// Grants a lease that outlasts the test.
pub async fn grant(client: &Client, id: i64) {
    client.call::<LeaseResponse>(Method::LeaseGrant, &LeaseGrantRequest { ttl: 3_600, id }).await.unwrap();
}

/// A request for the lock or the election `l`.
pub fn campaign(lease: i64) -> CampaignRequest {
    CampaignRequest { name: "l".into(), lease, value: "".into() }
}

/// A request that reads all keys.
pub fn all_keys() -> RangeRequest {
    RangeRequest { key: ALL, range_end: ALL, ..RangeRequest::default() }
}

/// Reads a range.
pub async fn range(client: &Client, request: RangeRequest) -> RangeResponse {
    client.call(Method::Range, &request).await.unwrap()
}

/// A stream of watches.
pub struct Watcher {
    /// Sends further requests on the stream.
    pub requests: mpsc::Sender<WatchRequest>,
    /// What the server sends.
    pub responses: Responses<WatchResponse>,
}

impl Watcher {
    /// Opens it with these watches, and reads no response yet.
    pub async fn open(client: &Client, watches: impl IntoIterator<Item = WatchCreateRequest>) -> Self {
        let (requests, receiver) = mpsc::channel(1 << 14);
        for create in watches {
            requests.try_send(WatchRequest { create_request: Some(create), ..WatchRequest::default() }).unwrap();
        }
        Self { requests, responses: client.stream(Method::Watch, receiver).await.unwrap() }
    }

    /// Waits for the next response.
    pub async fn next(&mut self) -> WatchResponse {
        let next = tokio::time::timeout(PATIENCE, self.responses.next()).await;
        next.expect("a response comes").unwrap().expect("the stream continues")
    }

    /// The events up to the first response that reaches `revision`.
    pub async fn events_until(&mut self, revision: i64) -> Vec<Event> {
        let mut events = Vec::new();
        while events.last().is_none_or(|last| revision_of(last) < revision) {
            events.extend(self.next().await.events);
        }
        events
    }
}

/// The revision at which the event happened.
pub fn revision_of(event: &Event) -> i64 {
    event.kv.as_ref().unwrap().mod_revision
}
