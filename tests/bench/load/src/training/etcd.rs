//! Calls of the etcd API.

use anyhow::{Result, bail};
use bytes::Bytes;
use etcd_api::{
    Client, Compare, DeleteRangeRequest, Empty, LeaseGrantRequest, LeaseId, LeaseResponse, Method, PutRequest,
    RangeRequest, RequestOp, TxnRequest, WatchCreateRequest, WatchRequest, compare_result, compare_target,
};
use tokio::sync::mpsc;

use super::data::{Data, WATCHED_PREFIX};

const WATCHES: usize = 4;

pub(super) async fn send(client: Client, mut data: Data, count: u64) -> Result<()> {
    for _ in 0..count {
        let key = Bytes::from(data.key());
        let put = PutRequest { key: key.clone(), value: data.value().into(), ..PutRequest::default() };
        let get = RangeRequest { key: key.clone(), ..RangeRequest::default() };
        let _: Empty = match data.below(100) {
            0..40 => client.call(Method::Put, &put).await?,
            40..78 => client.call(Method::Range, &get).await?,
            78..94 => client.call(Method::Txn, &update(put, get)).await?,
            94..97 => {
                let (key, range_end) = range_of(&data.folder());
                client.call(Method::Range, &RangeRequest { key, range_end, limit: 15, ..get }).await?
            }
            97..99 => {
                let delete = DeleteRangeRequest { key, range_end: Bytes::new(), prev_kv: true };
                client.call(Method::DeleteRange, &delete).await?
            }
            _ => put_with_lease(&client, put).await?,
        };
    }
    Ok(())
}

/// Writes a key if it exists, and else reads it.
fn update(put: PutRequest, get: RangeRequest) -> TxnRequest {
    let exists = Compare {
        key: put.key.clone(),
        target: compare_target::MOD,
        result: compare_result::GREATER,
        ..Compare::default()
    };
    TxnRequest {
        compare: vec![exists],
        success: vec![RequestOp { request_put: Some(Box::new(put)), ..RequestOp::default() }],
        failure: vec![RequestOp { request_range: Some(Box::new(get)), ..RequestOp::default() }],
    }
}

async fn put_with_lease(client: &Client, put: PutRequest) -> Result<Empty> {
    let LeaseResponse { id, .. } = client.call(Method::LeaseGrant, &LeaseGrantRequest { ttl: 600, id: 0 }).await?;
    client.call::<Empty>(Method::Put, &PutRequest { lease: id, ..put }).await?;
    client.call::<Empty>(Method::LeaseKeepAlive, &LeaseId { id }).await?;
    Ok(client.call(Method::LeaseRevoke, &LeaseId { id }).await?)
}

pub(super) async fn watch(client: Client) -> Result<()> {
    let (requests, receiver) = mpsc::channel(WATCHES);
    for number in 0..WATCHES {
        let (key, range_end) = range_of(WATCHED_PREFIX);
        let create = WatchCreateRequest { key, range_end, prev_kv: number == 0, ..WatchCreateRequest::default() };
        requests.try_send(WatchRequest { create_request: Some(create), ..WatchRequest::default() })?;
    }
    let mut responses = client.stream::<Empty>(Method::Watch, receiver).await?;
    while responses.next().await?.is_some() {}
    bail!("the server has ended the watches")
}

/// The tilde comes after all characters of our keys.
fn range_of(prefix: &str) -> (Bytes, Bytes) {
    (prefix.to_owned().into(), format!("{prefix}~").into())
}
