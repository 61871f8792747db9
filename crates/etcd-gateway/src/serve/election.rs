//! The services `Lock` and `Election`, for clients that do not build them from transactions themselves.
//!
//! The keys are those of etcd's recipe, so both kinds of clients exclude each other: a contender writes `NAME/LEASE`, and the
//! one whose key was created first holds the lock, or leads.

use std::time::Duration;

use bytes::Bytes;
use etcd_api::{
    CampaignRequest, CampaignResponse, Code, ElectionName, HeaderResponse, LeaderKey, LeaderResponse, LockResponse,
    ProclaimRequest, Status, UnlockRequest,
};
use kv_client::{
    Client, Compare, Consistency, Get, KeyValue, Keys, KeysNotice, KeysWatch, KeysWatchRequest, Op, OpResult, Put,
    PutLease, Relation, Revision, Test, Txn,
};

use super::{Call, kv};
use crate::translate::{key_value, lease_id, lease_number, number, revision};
use crate::transport::{Requests, Sink};

/// The TTL of the lease of a contender that names none, as in etcd.
const DEFAULT_TTL: Duration = Duration::from_secs(60);

pub(crate) async fn lock(call: Call, request: CampaignRequest) -> Result<LockResponse, Status> {
    let CampaignResponse { header, leader } = campaign(call, request).await?;
    Ok(LockResponse { header, key: leader.unwrap_or_default().key })
}

pub(crate) async fn unlock(call: Call, request: UnlockRequest) -> Result<HeaderResponse, Status> {
    let deleted = call.client().await?.delete_keys(Keys::Key(request.key)).await;
    deleted.map(|deleted| call.done(deleted.revision)).map_err(|error| call.failure(error))
}

/// Returns once the caller leads. If it stops waiting, it is no contender any more.
pub(crate) async fn campaign(call: Call, request: CampaignRequest) -> Result<CampaignResponse, Status> {
    let (client, CampaignRequest { name, lease, value }) = (call.client().await?, request);
    let lease = match lease_id(lease) {
        Some(lease) => lease,
        None => client.grant_lease_with_id(None, DEFAULT_TTL).await.map_err(|error| call.failure(error))?.result.id,
    };
    let key = Bytes::from([&name, format!("/{:x}", lease_number(lease)).as_bytes()].concat());
    let mut waiting = Waiting(Some((client.clone(), key.clone())));
    let put = Op::Put(Put { lease: PutLease::Granted(lease), ..Put::new(key.clone(), value) });
    client.execute(put).await.map_err(|error| call.failure(error))?;
    loop {
        let (contenders, at) = contenders(&call, &client, &name, None).await?;
        let place = contenders.iter().position(|contender| contender.key == key);
        let place = place.ok_or_else(|| Status::new(Code::Unknown, "mutex: session is expired"))?;
        let Some(ahead) = place.checked_sub(1).and_then(|ahead| contenders.get(ahead)) else {
            waiting.0 = None;
            let rev = contenders.first().map_or(0, |own| number(own.create_revision.0));
            return Ok(CampaignResponse {
                header: call.header(at),
                leader: Some(LeaderKey { name, key, rev, lease: lease_number(lease) }),
            });
        };
        next_change(&call, &mut watch(&call, Keys::Key(ahead.key.clone()), at).await?).await?;
    }
}

/// Deletes the key of a contender that has stopped waiting. If that fails, the key ends with its lease.
struct Waiting(Option<(Client, Bytes)>);

impl Drop for Waiting {
    fn drop(&mut self) {
        if let (Some((client, key)), Ok(runtime)) = (self.0.take(), tokio::runtime::Handle::try_current()) {
            runtime.spawn(async move { client.delete(key).await });
        }
    }
}

pub(crate) async fn proclaim(call: Call, request: ProclaimRequest) -> Result<HeaderResponse, Status> {
    let put = |key| Op::Put(Put { key, value: Some(request.value), lease: PutLease::Keep });
    let (is_contender, revision) = as_contender(&call, request.leader, put).await?;
    is_contender.then(|| call.done(revision)).ok_or_else(|| Status::new(Code::Unknown, "election: not leader"))
}

pub(crate) async fn resign(call: Call, request: ProclaimRequest) -> Result<HeaderResponse, Status> {
    Ok(call.done(as_contender(&call, request.leader, |key| Op::Delete(Keys::Key(key))).await?.1))
}

/// Runs an operation on a contender's key if that is still the one it has created. Returns whether it is.
async fn as_contender(
    call: &Call,
    own: Option<LeaderKey>,
    op: impl FnOnce(Bytes) -> Op,
) -> Result<(bool, Revision), Status> {
    let LeaderKey { key, rev, .. } =
        own.ok_or_else(|| Status::new(Code::Unknown, "\"leader\" field must be provided"))?;
    let is_own = Compare::new(
        Keys::Key(key.clone()),
        Test::CreateRevision(Relation::Equal, revision(rev).unwrap_or(Revision(u64::MAX))),
    );
    let txn = Txn { compares: vec![is_own], then: vec![op(key)], otherwise: Vec::new() };
    let done = call.client().await?.execute(Op::Txn(txn)).await.map_err(|error| call.failure(error))?;
    Ok((done.results.first() == Some(&OpResult::Txn { succeeded: true }), done.revision))
}

pub(crate) async fn leader(call: Call, request: ElectionName) -> Result<LeaderResponse, Status> {
    let (contenders, at) = contenders(&call, &call.client().await?, &request.name, None).await?;
    let leader = contenders.into_iter().next().ok_or_else(|| Status::new(Code::Unknown, "election: no leader"))?;
    Ok(LeaderResponse { header: call.header(at), kv: Some(key_value(leader)) })
}

/// Sends the leader, and then each new one and each value that one proclaims.
pub(crate) async fn observe(call: Call, mut requests: Requests, mut sink: Sink) -> Result<(), Status> {
    let (ElectionName { name }, client) = (requests.only().await?, call.client().await?);
    let (mut found, mut at) = contenders(&call, &client, &name, None).await?;
    let (mut watch, mut sent) = (watch(&call, prefix(&name), at).await?, None);
    loop {
        if let Some(leader) = found.into_iter().next().filter(|leader| sent != Some(leader.mod_revision)) {
            sent = Some(leader.mod_revision);
            sink.send(&LeaderResponse { header: call.header(at), kv: Some(key_value(leader)) }).await?;
        }
        at = next_change(&call, &mut watch).await?;
        found = contenders(&call, &client, &name, Some(at)).await?.0;
    }
}

fn prefix(name: &[u8]) -> Keys {
    Keys::Prefix([name, b"/"].concat().into())
}

/// The contenders in the order of their arrival, and the store's revision.
async fn contenders(
    call: &Call,
    client: &Client,
    name: &[u8],
    at: Option<Revision>,
) -> Result<(Vec<KeyValue>, Revision), Status> {
    let range =
        client.range(Get::all(prefix(name)), at, Consistency::Lease).await.map_err(|error| call.failure(error))?;
    let revision = range.revision();
    let mut contenders = kv::collect(call, range, &mut call.account.charge()).await?.items;
    contenders.sort_by_key(|contender| contender.create_revision);
    Ok((contenders, revision))
}

async fn watch(call: &Call, keys: Keys, after: Revision) -> Result<KeysWatch, Status> {
    let request = KeysWatchRequest { keys, from: Some(after.next()), previous: false };
    call.own_client()?.watch_keys(request).await.map_err(|error| call.failure(error))
}

async fn next_change(call: &Call, watch: &mut KeysWatch) -> Result<Revision, Status> {
    loop {
        if let KeysNotice::Change(change) = watch.next().await.map_err(|error| call.failure(error))? {
            return Ok(change.revision);
        }
    }
}
