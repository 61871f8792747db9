//! Leases, locks and maintenance through the etcd API.

use anyhow::{Context, Result, ensure};
use etcd_api::{
    CampaignRequest, Client, Empty, HashRequest, LeaseGrantRequest, LeaseId, LeaseLeasesResponse, LeaseResponse,
    LeaseTimeToLiveRequest, LockResponse, MemberListRequest, Message, Method, PutRequest, UnlockRequest,
};
use tokio::sync::mpsc;

use super::keys::{CALLS, VALUE_BYTES, filled, put, put_of};
use super::stage::{Feature, Stage, in_turn, key, many};
use crate::Target;
use crate::etcd::{Etcd, connect};

/// The usual number of leases.
pub(super) const LEASES: usize = 500;

pub(super) const FEATURES: &[Feature] = &[
    ("grant of a lease", |stage| Box::pin(stage.measure(granted(stage)))),
    ("keep-alive", |stage| Box::pin(keep_alives(stage))),
    ("time to live", |stage| Box::pin(times_to_live(stage))),
    ("list of leases", |stage| Box::pin(lists(stage))),
    ("revocation of a lease with a key", |stage| Box::pin(revocations(stage))),
    ("lock and unlock", |stage| Box::pin(locks(stage, false))),
    ("contended lock", |stage| Box::pin(locks(stage, true))),
    ("status", |stage| Box::pin(inquiries(stage, Method::Status, Empty {}))),
    ("list of members", |stage| Box::pin(inquiries(stage, Method::MemberList, MemberListRequest::default()))),
    ("hash of the keys", |stage| Box::pin(hashes(stage))),
    ("snapshot", |stage| Box::pin(snapshot(stage))),
    ("connection for each request", |stage| Box::pin(connections(stage))),
    ("idle connections", |stage| Box::pin(idle(stage))),
];

async fn grant(client: &Client) -> Result<i64> {
    Ok(client.call::<LeaseResponse>(Method::LeaseGrant, &LeaseGrantRequest { ttl: 600, id: 0 }).await?.id)
}

async fn granted(stage: &Stage) -> Result<(Client, Vec<i64>)> {
    let client = connect(&stage.endpoint).await?;
    let leases = many(stage.size(LEASES), async |_| grant(&client).await).await?;
    Ok((client, leases))
}

/// Calls a method with each lease.
async fn for_each<M: Message>(
    (client, leases): &(Client, Vec<i64>),
    method: Method,
    request: impl Fn(usize, i64) -> M,
) -> Result<Vec<Empty>> {
    let call = async |number: usize| {
        let lease = *leases.get(number).context("there are so many")?;
        Ok(client.call(method, &request(number, lease)).await?)
    };
    many(leases.len(), call).await
}

pub(super) async fn keep_alives(stage: &Stage) -> Result<u64> {
    let (client, leases) = granted(stage).await?;
    let renew_all = async |_| {
        let (requests, receiver) = mpsc::channel(leases.len());
        leases.iter().try_for_each(|&id| requests.try_send(LeaseId { id }))?;
        let mut responses = client.stream::<LeaseResponse>(Method::LeaseKeepAlive, receiver).await?;
        for _ in &leases {
            ensure!(responses.next().await?.is_some_and(|lease| lease.ttl > 0), "a lease was not renewed");
        }
        Ok(())
    };
    stage.measure(in_turn(4, renew_all)).await
}

async fn times_to_live(stage: &Stage) -> Result<u64> {
    let granted = granted(stage).await?;
    stage.measure(for_each(&granted, Method::LeaseTimeToLive, |_, id| LeaseTimeToLiveRequest { id, keys: true })).await
}

async fn lists(stage: &Stage) -> Result<u64> {
    let (client, _) = granted(stage).await?;
    let list = async |_| Ok(client.call::<LeaseLeasesResponse>(Method::LeaseLeases, &Empty {}).await?);
    stage.measure(in_turn(30, list)).await
}

async fn revocations(stage: &Stage) -> Result<u64> {
    let granted = granted(stage).await?;
    for_each(&granted, Method::Put, |number, lease| PutRequest { lease, ..put_of(key(number), number) }).await?;
    stage.measure(for_each(&granted, Method::LeaseRevoke, |_, id| LeaseId { id })).await
}

async fn locks(stage: &Stage, is_contended: bool) -> Result<u64> {
    let client = connect(&stage.endpoint).await?;
    let leases = many(stage.size(100), async |_| grant(&client).await).await?;
    let take = async |number: usize| {
        let lease = *leases.get(number).context("there are so many")?;
        let name = format!("/locks/{}", if is_contended { 0 } else { number }).into();
        let request = CampaignRequest { name, lease, ..CampaignRequest::default() };
        let LockResponse { key, .. } = client.call(Method::Lock, &request).await?;
        Ok(client.call::<Empty>(Method::Unlock, &UnlockRequest { key }).await?)
    };
    stage.measure(many(leases.len(), take)).await
}

async fn inquiries(stage: &Stage, method: Method, request: impl Message) -> Result<u64> {
    let (client, _) = filled(stage, VALUE_BYTES).await?;
    stage.measure(many(stage.repeats(CALLS), async |_| Ok(client.call::<Empty>(method, &request).await?))).await
}

async fn hashes(stage: &Stage) -> Result<u64> {
    let (client, _) = filled(stage, VALUE_BYTES).await?;
    let hash = async |call| {
        put(&client, &put_of(key(call), call)).await?;
        Ok(client.call::<Empty>(Method::HashKv, &HashRequest::default()).await?)
    };
    stage.measure(in_turn(10, hash)).await
}

async fn snapshot(stage: &Stage) -> Result<u64> {
    filled(stage, VALUE_BYTES).await?;
    stage.measure(Etcd::connect(std::slice::from_ref(&stage.endpoint)).await?.back_up()).await
}

/// A connection that has made one call.
async fn used_connection(stage: &Stage) -> Result<Client> {
    let client = connect(&stage.endpoint).await?;
    client.call::<Empty>(Method::Status, &Empty {}).await?;
    Ok(client)
}

async fn connections(stage: &Stage) -> Result<u64> {
    stage.measure(in_turn(stage.size(100), async |_| used_connection(stage).await)).await
}

async fn idle(stage: &Stage) -> Result<u64> {
    let _clients = many(stage.size(90), async |_| used_connection(stage).await).await?;
    stage.measure_idling(5_000).await
}
