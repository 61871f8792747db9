//! The services `Lock` and `Election`, for clients that do not build them from transactions themselves.
//! [`queue`] has the keys and their rules.

use std::time::Duration;

use bytes::Bytes;
use etcd_api::{
    CampaignRequest, CampaignResponse, Code, ElectionName, HeaderResponse, LeaderKey, LeaderResponse, LockResponse,
    ProclaimRequest, Status, UnlockRequest,
};
use kv_client::{
    Client, Compare, Consistency, Get, KeyValue, Keys, KeysNotice, KeysWatch, KeysWatchRequest, LeaseId, Op, OpResult,
    Put, PutLease, Relation, Revision, Test, Txn,
};
use tokio::sync::oneshot;

use super::Call;
use crate::translate::queue::{self, Place};
use crate::translate::{errors, item_bytes, key_value, lease_id, lease_number, number, revision};
use crate::transport::{RequestStream, Sink};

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
    let mut contender = Contender::join(&call, client, &name, lease, value).await?;
    let mut slot = None;
    loop {
        let (contenders, at) = call.patiently(|| contenders(&call, &name, None)).await?;
        let Some(ahead) = contender.place.predecessor(&contenders)? else {
            contender.withdrawal = None;
            let (key, rev) = (contender.place.key.clone(), number(contender.place.created.0));
            let leader = Some(LeaderKey { name, key, rev, lease: lease_number(lease) });
            return Ok(CampaignResponse { header: call.header(at), leader });
        };
        slot = Some(slot.map_or_else(|| call.node.stream_slot(), Ok)?);
        let wait = || async { next_change(&call, &mut watch(&call, Keys::Key(ahead.key.clone()), at).await?).await };
        // Without the history it reads the queue again, as after a change.
        match call.patiently(wait).await {
            Err(status) if status != errors::COMPACTED => return Err(status),
            Ok(_) | Err(_) => {}
        }
    }
}

/// A call that has written its key. Dropping it leaves the queue, unless the withdrawal was taken away.
struct Contender {
    place: Place,
    withdrawal: Option<(Client, Op)>,
}

impl Contender {
    /// After a failure nothing is known, and so nothing is undone: the key, if there is one, ends with its lease.
    async fn join(call: &Call, client: Client, name: &Bytes, lease: LeaseId, value: Bytes) -> Result<Self, Status> {
        let (name, (report, joined)) = (name.clone(), oneshot::channel());
        // In a task of its own, so that a call that is cancelled meanwhile still learns its place, and leaves it.
        tokio::spawn(async move {
            let written = client.execute(queue::entry(&name, lease, value)).await;
            let contender = |place: Place| Self { withdrawal: Some((client, place.withdrawal(&name))), place };
            drop(report.send(written.map(|written| Place::of(&written.results).map(contender))));
        });
        let joined = joined.await.map_err(|_| errors::STOPPED)?.map_err(|error| call.failure(error))?;
        joined.ok_or(errors::FOREIGN_RESULTS)
    }
}

impl Drop for Contender {
    fn drop(&mut self) {
        if let (Some((client, op)), Ok(runtime)) = (self.withdrawal.take(), tokio::runtime::Handle::try_current()) {
            // If that fails, the key ends with its lease.
            runtime.spawn(async move { client.execute(op).await });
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
    let (contenders, at) = contenders(&call, &request.name, None).await?;
    let leader = first(contenders).ok_or_else(|| Status::new(Code::Unknown, "election: no leader"))?;
    Ok(LeaderResponse { header: call.header(at), kv: Some(key_value(leader)) })
}

/// Sends the leader, and then each new one and each value that one proclaims.
pub(crate) async fn observe(call: Call, mut requests: RequestStream, mut sink: Sink) -> Result<(), Status> {
    let (ElectionName { name }, _slot) = (requests.only().await?, call.node.stream_slot()?);
    let (mut found, mut at) = call.patiently(|| contenders(&call, &name, None)).await?;
    let (mut watch, mut sent) = (call.patiently(|| watch(&call, queue::keys(&name), at)).await?, None);
    loop {
        if let Some(leader) = first(found).filter(|leader| sent != Some(leader.mod_revision)) {
            sent = Some(leader.mod_revision);
            sink.send(&LeaderResponse { header: call.header(at), kv: Some(key_value(leader)) }).await?;
        }
        at = next_change(&call, &mut watch).await?;
        found = call.patiently(|| contenders(&call, &name, Some(at))).await?.0;
    }
}

fn first(contenders: Vec<KeyValue>) -> Option<KeyValue> {
    contenders.into_iter().min_by_key(|contender| contender.create_revision)
}

/// The contenders, and the store's revision.
async fn contenders(call: &Call, name: &[u8], at: Option<Revision>) -> Result<(Vec<KeyValue>, Revision), Status> {
    let range = call.client().await?.range(Get::all(queue::keys(name)), at, Consistency::Lease).await;
    let (mut range, mut all) = (range.map_err(|error| call.failure(error))?, Vec::new());
    let mut charge = call.account.charge();
    while let Some(page) = range.next().await.map_err(|error| call.failure(error))? {
        charge.add(page.iter().map(item_bytes).sum())?;
        all.extend(page);
    }
    Ok((all, range.revision()))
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
