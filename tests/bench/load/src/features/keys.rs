//! Reads and writes of keys through the etcd API.

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use etcd_api::{
    Client, CompactionRequest, Compare, DeleteRangeRequest, DeleteRangeResponse, Empty, Method, PutRequest,
    PutResponse, RangeRequest, RangeResponse, RequestOp, StatusResponse, TxnRequest, TxnResponse, compare_result,
    compare_target, sort_order, sort_target,
};

use super::stage::{Feature, PREFIX, Stage, drawn, in_turn, key, many, value};
use crate::etcd::{connect, put_operation};

/// The usual number of keys.
pub(super) const KEYS: usize = 3_000;
/// The usual size of a value.
pub(super) const VALUE_BYTES: usize = 700;
/// The number of short requests in a measurement.
pub(super) const CALLS: usize = 3_000;

pub(super) const FEATURES: &[Feature] = &[
    ("put", |stage| Box::pin(puts(stage, false))),
    ("put that returns the previous value", |stage| Box::pin(puts(stage, true))),
    ("put of 90 KB", |stage| Box::pin(large_puts(stage))),
    ("get", |stage| Box::pin(gets(stage, false))),
    ("serializable get", |stage| Box::pin(gets(stage, true))),
    ("get from a long history", |stage| Box::pin(long_history(stage))),
    ("transaction", |stage| Box::pin(transactions(stage))),
    ("range", |stage| Box::pin(ranges(stage, VALUE_BYTES, all()))),
    ("range of large values", |stage| Box::pin(ranges(stage, 5_000, all()))),
    ("range of keys only", |stage| Box::pin(ranges(stage, VALUE_BYTES, RangeRequest { keys_only: true, ..all() }))),
    ("count", |stage| Box::pin(ranges(stage, VALUE_BYTES, RangeRequest { count_only: true, ..all() }))),
    ("range sorted by value", |stage| Box::pin(ranges(stage, 5_000, sorted(sort_target::VALUE, 0)))),
    ("range sorted by revision", |stage| Box::pin(ranges(stage, VALUE_BYTES, sorted(sort_target::MOD, 0)))),
    ("newest key of a range", |stage| Box::pin(ranges(stage, VALUE_BYTES, sorted(sort_target::CREATE, 1)))),
    ("range in pages", |stage| Box::pin(pages(stage))),
    ("range of deleted keys, in the past", |stage| Box::pin(deleted(stage))),
    ("deletion of a prefix", |stage| Box::pin(deletion(stage, false))),
    ("deletion that returns its keys", |stage| Box::pin(deletion(stage, true))),
    ("compaction", |stage| Box::pin(compaction(stage))),
];

/// The first key after all that begin with `prefix`, which ends in a slash.
pub(super) fn end_of(prefix: &str) -> Bytes {
    format!("{}0", prefix.trim_end_matches('/')).into()
}

pub(super) fn all() -> RangeRequest {
    RangeRequest { key: PREFIX.into(), range_end: end_of(PREFIX), ..RangeRequest::default() }
}

fn sorted(sort_target: i32, limit: i64) -> RangeRequest {
    RangeRequest { sort_order: sort_order::DESCEND, sort_target, limit, ..all() }
}

pub(super) fn put_of(key: Bytes, seed: usize) -> PutRequest {
    PutRequest { key, value: value(seed, VALUE_BYTES), ..PutRequest::default() }
}

pub(super) async fn put(client: &Client, request: &PutRequest) -> Result<PutResponse> {
    Ok(client.call(Method::Put, request).await?)
}

async fn range(client: &Client, request: &RangeRequest) -> Result<RangeResponse> {
    let response: RangeResponse = client.call(Method::Range, request).await?;
    ensure!(response.count > 0, "a read has found nothing");
    Ok(response)
}

pub(super) async fn revision(client: &Client) -> Result<i64> {
    let status: StatusResponse = client.call(Method::Status, &Empty {}).await?;
    Ok(status.header.context("a response has a header")?.revision)
}

/// Writes the keys of the stage, a hundred at a time. Returns the client, and their number.
pub(super) async fn filled(stage: &Stage, value_bytes: usize) -> Result<(Client, usize)> {
    let (client, count) = (connect(&stage.endpoint).await?, stage.size(KEYS));
    in_turn(count.div_ceil(100), async |batch| {
        let numbers = batch * 100..count.min(batch * 100 + 100);
        let success = numbers.map(|number| put_operation(key(number), value(number, value_bytes))).collect();
        Ok(client.call::<TxnResponse>(Method::Txn, &TxnRequest { success, ..TxnRequest::default() }).await?)
    })
    .await?;
    Ok((client, count))
}

pub(super) async fn puts(stage: &Stage, prev_kv: bool) -> Result<u64> {
    let (client, count) = filled(stage, VALUE_BYTES).await?;
    let request = |call| PutRequest { prev_kv, ..put_of(key(drawn(call, count)), call) };
    stage.measure(many(stage.repeats(CALLS), async |call| put(&client, &request(call)).await)).await
}

async fn large_puts(stage: &Stage) -> Result<u64> {
    let client = connect(&stage.endpoint).await?;
    let request = |call| PutRequest { key: key(call), value: value(call, 90_000), ..PutRequest::default() };
    stage.measure(in_turn(stage.size(40), async |call| put(&client, &request(call)).await)).await
}

pub(super) async fn gets(stage: &Stage, serializable: bool) -> Result<u64> {
    let (client, count) = filled(stage, VALUE_BYTES).await?;
    let request = |call| RangeRequest { key: key(drawn(call, count)), serializable, ..RangeRequest::default() };
    stage.measure(many(stage.repeats(CALLS), async |call| range(&client, &request(call)).await)).await
}

async fn long_history(stage: &Stage) -> Result<u64> {
    let (client, count) = (connect(&stage.endpoint).await?, stage.size(1_000));
    many(count, async |call| put(&client, &put_of(key(0), call)).await).await?;

    let last = revision(&client).await?;
    let request = |call| RangeRequest { key: key(0), revision: last - drawn(call, count) as i64, ..Default::default() };
    stage.measure(many(stage.repeats(CALLS), async |call| range(&client, &request(call)).await)).await
}

/// Each compares a key, writes it, and reads another.
pub(super) async fn transactions(stage: &Stage) -> Result<u64> {
    let (client, count) = filled(stage, VALUE_BYTES).await?;
    let request = |call| {
        let written = key(drawn(call, count));
        let (target, result) = (compare_target::VERSION, compare_result::GREATER);
        let exists = Compare { key: written.clone(), target, result, ..Compare::default() };
        let read = RangeRequest { key: key(call % count), ..RangeRequest::default() };
        let read = RequestOp { request_range: Some(Box::new(read)), ..RequestOp::default() };
        let success = vec![put_operation(written, value(call, VALUE_BYTES)), read];
        TxnRequest { compare: vec![exists], success, failure: Vec::new() }
    };
    let transact = async |call| Ok(client.call::<TxnResponse>(Method::Txn, &request(call)).await?);
    stage.measure(many(stage.repeats(CALLS), transact)).await
}

pub(super) async fn ranges(stage: &Stage, value_bytes: usize, request: RangeRequest) -> Result<u64> {
    let (client, _) = filled(stage, value_bytes).await?;
    stage.measure(in_turn(4, async |_| range(&client, &request).await)).await
}

async fn pages(stage: &Stage) -> Result<u64> {
    let (client, _) = filled(stage, VALUE_BYTES).await?;
    let read_all = async |_| {
        let mut request = RangeRequest { limit: 500, ..all() };
        while let RangeResponse { more: true, kvs, header, .. } = range(&client, &request).await? {
            request.key = [&kvs.last().context("a page has keys")?.key[..], b"\0"].concat().into();
            request.revision = header.context("a response has a header")?.revision;
        }
        Ok(())
    };
    stage.measure(in_turn(4, read_all)).await
}

async fn delete_all(client: &Client, prev_kv: bool) -> Result<DeleteRangeResponse> {
    let request = DeleteRangeRequest { key: PREFIX.into(), range_end: end_of(PREFIX), prev_kv };
    Ok(client.call(Method::DeleteRange, &request).await?)
}

async fn deleted(stage: &Stage) -> Result<u64> {
    let (client, _) = filled(stage, VALUE_BYTES).await?;
    let request = RangeRequest { revision: revision(&client).await?, ..all() };
    delete_all(&client, false).await?;
    stage.measure(in_turn(4, async |_| range(&client, &request).await)).await
}

pub(super) async fn deletion(stage: &Stage, prev_kv: bool) -> Result<u64> {
    let (client, _) = filled(stage, VALUE_BYTES).await?;
    stage.measure(delete_all(&client, prev_kv)).await
}

async fn compaction(stage: &Stage) -> Result<u64> {
    filled(stage, VALUE_BYTES).await?;
    let (client, _) = filled(stage, VALUE_BYTES).await?;
    let request = CompactionRequest { revision: revision(&client).await?, physical: true };
    stage.measure(async { Ok(client.call::<Empty>(Method::Compact, &request).await?) }).await
}
