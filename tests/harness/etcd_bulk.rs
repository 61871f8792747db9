//! Calls of the etcd API that write, read and delete many keys, and the parts of transactions. Each call panics if it fails.

use bytes::Bytes;
use etcd_api::{
    Client, DeleteRangeRequest, DeleteRangeResponse, Message, Method, PutRequest, RangeRequest, RequestOp, Responses,
    TxnRequest, TxnResponse, WatchCreateRequest,
};
use tokio::sync::mpsc;

use crate::etcd_calls::{put_of, range};

/// The common prefix of the keys that [`key`] returns.
pub const PREFIX: Bytes = Bytes::from_static(b"k/");

/// The first key after those with [`PREFIX`].
pub const PREFIX_END: Bytes = Bytes::from_static(b"k0");

/// The key with this number. Keys are in the order of their numbers.
pub fn key(number: usize) -> Bytes {
    format!("k/{number:07}").into()
}

/// A request that reads all keys with [`PREFIX`].
pub fn read_prefix() -> RangeRequest {
    RangeRequest { key: PREFIX, range_end: PREFIX_END, ..RangeRequest::default() }
}

/// A request that counts them.
pub fn count_prefix() -> RangeRequest {
    RangeRequest { count_only: true, ..read_prefix() }
}

/// A request that deletes them, and returns their previous values.
pub fn drain_prefix() -> DeleteRangeRequest {
    DeleteRangeRequest { key: PREFIX, range_end: PREFIX_END, prev_kv: true }
}

/// A request that watches them, with their previous values.
pub fn watch_prefix() -> WatchCreateRequest {
    WatchCreateRequest { key: PREFIX, range_end: PREFIX_END, prev_kv: true, ..WatchCreateRequest::default() }
}

/// A read as an operation of a transaction.
pub fn range_op(request: RangeRequest) -> RequestOp {
    RequestOp { request_range: Some(Box::new(request)), ..RequestOp::default() }
}

/// A put as an operation of a transaction.
pub fn put_op(request: PutRequest) -> RequestOp {
    RequestOp { request_put: Some(Box::new(request)), ..RequestOp::default() }
}

/// A deletion as an operation of a transaction.
pub fn delete_op(request: DeleteRangeRequest) -> RequestOp {
    RequestOp { request_delete_range: Some(Box::new(request)), ..RequestOp::default() }
}

/// A transaction as an operation of another one.
pub fn txn_op(request: TxnRequest) -> RequestOp {
    RequestOp { request_txn: Some(Box::new(request)), ..RequestOp::default() }
}

/// A transaction without comparisons.
pub fn txn_of(ops: impl IntoIterator<Item = RequestOp>) -> TxnRequest {
    TxnRequest { success: ops.into_iter().collect(), ..TxnRequest::default() }
}

/// Packs puts of about the same size into few transactions, which etcd accepts with its default limits.
pub fn batches(puts: &[PutRequest]) -> impl Iterator<Item = TxnRequest> {
    // A transaction and those nested in it share a limit of 128 operations.
    const INNER: usize = 120;
    const OUTER: usize = 8;
    let put_bytes = puts.first().map_or(1, |put| put.key.len() + put.value.len());
    let inner = |puts: &[PutRequest]| txn_op(txn_of(puts.iter().cloned().map(put_op)));
    puts.chunks(((1 << 20) / put_bytes).clamp(1, INNER * OUTER)).map(move |puts| txn_of(puts.chunks(INNER).map(inner)))
}

/// Writes the first `keys` keys with the same value and lease (0 for none), and returns the last revision.
pub async fn fill_prefix(client: &Client, keys: usize, value: impl Into<Bytes>, lease: i64) -> i64 {
    let value = value.into();
    let puts: Vec<_> = (0..keys).map(|number| PutRequest { lease, ..put_of(key(number), value.clone()) }).collect();
    for txn in batches(&puts) {
        client.call::<TxnResponse>(Method::Txn, &txn).await.unwrap();
    }
    current_revision(client).await
}

/// Deletes a range.
pub async fn delete(client: &Client, request: DeleteRangeRequest) -> DeleteRangeResponse {
    client.call(Method::DeleteRange, &request).await.unwrap()
}

/// How many keys have [`PREFIX`] at `revision`, which is 0 for the current one.
pub async fn count_at(client: &Client, revision: i64) -> usize {
    range(client, RangeRequest { revision, ..count_prefix() }).await.count.try_into().unwrap()
}

/// The revision of the last acknowledged write.
pub async fn current_revision(client: &Client) -> i64 {
    range(client, RangeRequest { key: PREFIX, ..RangeRequest::default() }).await.header.unwrap().revision
}

/// Starts a call with one request, and returns as soon as the server has started to respond.
pub async fn start_call<R: Message>(client: &Client, method: Method, request: impl Message) -> Responses<R> {
    let (requests, receiver) = mpsc::channel(1);
    requests.try_send(request).unwrap();
    drop(requests);
    client.stream(method, receiver).await.unwrap()
}
