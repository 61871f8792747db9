//! The keys that the parts work on. They are numbered, and they are the only keys in their range.

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use etcd_api::{
    Client, LeaseGrantRequest, LeaseResponse, Method, PutRequest, RangeRequest, RangeResponse, RequestOp,
    ResponseHeader, TxnRequest, TxnResponse,
};
use raftd_tests::etcd_calls::put_of;
use tokio::task::JoinSet;

/// The size of a value where only the number of keys matters. The other benches use the same.
pub(crate) const SMALL_VALUE_BYTES: usize = 128;
/// The number of operations that etcd allows in a transaction by default.
pub(crate) const PUTS_PER_TRANSACTION: usize = 128;
/// This keeps a transaction of large values below the limit of a request.
const VALUE_BYTES_PER_TRANSACTION: usize = 1 << 20;
/// This many transactions in flight keep both the CPU and the disk busy.
const LOADERS: usize = 8;

/// The keys from `key(0)` on, all with values of the same size.
#[derive(Clone, Copy)]
pub(crate) struct Data {
    pub(crate) keys: i64,
    pub(crate) value_bytes: usize,
}

impl Data {
    /// Writes the keys, attached to `lease` if there is one. Returns the revision that has them all.
    pub(crate) async fn load(self, client: &Client, lease: Option<i64>) -> Result<i64> {
        let value = Bytes::from(vec![b'v'; self.value_bytes]);
        let puts_per_transaction = (VALUE_BYTES_PER_TRANSACTION / self.value_bytes).clamp(1, PUTS_PER_TRANSACTION);
        let put = |number| PutRequest { lease: lease.unwrap_or_default(), ..put_of(key(number), value.clone()) };
        let mut in_flight = JoinSet::new();
        for first in (0..self.keys).step_by(puts_per_transaction) {
            let (client, puts) = (client.clone(), (first..self.keys).take(puts_per_transaction).map(put).collect());
            in_flight.spawn(async move { put_all(&client, puts).await.context("cannot load the keys") });
            if in_flight.len() == LOADERS {
                in_flight.join_next().await.transpose()?.transpose()?;
            }
        }
        in_flight.join_all().await.into_iter().collect::<Result<()>>()?;
        expect_count(client, self.keys).await
    }
}

/// The key with this number. It has 16 bytes, and keys sort as their numbers do.
pub(crate) fn key(number: i64) -> String {
    format!("data/{number:011}")
}

/// A linearizable read of all the keys.
pub(crate) fn range() -> RangeRequest {
    RangeRequest { key: "data/".into(), range_end: "data0".into(), ..RangeRequest::default() }
}

/// Verifies the number of keys, and returns the current revision. The read is linearizable, so it also waits until the node has
/// applied every acknowledged write.
pub(crate) async fn expect_count(client: &Client, keys: i64) -> Result<i64> {
    let request = RangeRequest { count_only: true, ..range() };
    let response: RangeResponse = client.call(Method::Range, &request).await.context("cannot count the keys")?;
    ensure!(response.count == keys, "expected {keys} keys, but the node counts {}", response.count);
    revision(response.header)
}

/// Writes keys in one transaction.
pub(crate) async fn put_all(client: &Client, puts: Vec<PutRequest>) -> Result<()> {
    let operation = |put| RequestOp { request_put: Some(Box::new(put)), ..RequestOp::default() };
    let request = TxnRequest { success: puts.into_iter().map(operation).collect(), ..TxnRequest::default() };
    let response: TxnResponse = client.call(Method::Txn, &request).await?;
    ensure!(response.succeeded, "a transaction without comparisons has failed");
    Ok(())
}

/// Grants a lease that outlasts the measurement, and returns its ID.
pub(crate) async fn grant_lease(client: &Client) -> Result<i64> {
    let request = LeaseGrantRequest { ttl: 24 * 3_600, ..LeaseGrantRequest::default() };
    Ok(client.call::<LeaseResponse>(Method::LeaseGrant, &request).await.context("cannot grant a lease")?.id)
}

/// The revision in the header of a response.
pub(crate) fn revision(header: Option<ResponseHeader>) -> Result<i64> {
    Ok(header.context("the response has no header")?.revision)
}
