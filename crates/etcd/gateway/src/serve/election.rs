//! The services `Lock` and `Election`, for clients that do not build them from transactions themselves.
//! [`queue`] has the keys and their rules.

use std::time::Duration;

use bytes::Bytes;
use etcd_api::{
    CampaignRequest, CampaignResponse, Code, ElectionName, HeaderResponse, LeaderKey, LeaderResponse, LockResponse,
    ProclaimRequest, Status, UnlockRequest,
};
use kv_client::{
    Compare, Consistency, Get, KeyValue, Keys, KeysNotice, KeysWatch, KeysWatchRequest, Op, OpResult, Put, PutLease,
    Relation, Revision, Test, Txn,
};

use super::Call;
use super::lease::lasting_identity;
use crate::translate::queue::{self, Contender, Step, Write};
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
    let CampaignRequest { name, lease, value } = request;
    let lease = match lease_id(lease) {
        Some(lease) => lease,
        None => {
            let granted = call.client().await?.grant_lease_with_id(None, DEFAULT_TTL).await;
            granted.map_err(|error| call.failure(error))?.result.id
        }
    };

    let contender = Contender::new(name.clone(), lease, value);
    let key = contender.key.clone();
    let (created, at) = Attempt { call: call.clone(), contender }.run(&name).await?;

    let leader = Some(LeaderKey { name, key, rev: number(created.0), lease: lease_number(lease) });
    Ok(CampaignResponse { header: call.header(at), leader })
}

/// A call that has not succeeded yet. Dropping it leaves the queue.
struct Attempt {
    call: Call,
    contender: Contender,
}

impl Attempt {
    /// Returns the revision that has created its key, and one at which that is the first.
    async fn run(mut self, name: &[u8]) -> Result<(Revision, Revision), Status> {
        let call = &self.call.clone();
        let mut step = Step::Write(Write::Entry);
        let mut at = Revision(0);
        let mut slot = None;

        loop {
            match step {
                Step::Write(write) => (self, step, at) = self.write(write).await?,
                Step::List => {
                    let listed;
                    (listed, at) = call.patiently(|| contenders(call, name, None)).await?;
                    step = self.contender.handle_listed(&listed);
                }
                Step::Wait(ahead) => {
                    slot = Some(slot.map_or_else(|| call.node.stream_slot(), Ok)?);
                    let wait =
                        || async { next_change(call, &mut watch(call, Keys::Key(ahead.clone()), at).await?).await };

                    // Without the history it reads the queue again, as after a change.
                    match call.patiently(wait).await {
                        Err(status) if status != errors::COMPACTED => return Err(status),
                        Ok(_) | Err(_) => step = Step::List,
                    }
                }
                Step::Succeed(created) => return Ok((created, at)),
                Step::Expire => return Err(Status::new(Code::Unknown, "mutex: session is expired")),
            }
        }
    }

    /// A task of its own writes the key. So a call that is cancelled or times out still learns what it has done, and undoes that.
    async fn write(mut self, write: Write) -> Result<(Self, Step, Revision), Status> {
        let client = self.call.client().await?.settling_writes();
        let timeout = client.timeout();

        let writing = tokio::spawn(async move {
            let written = client.execute(self.contender.op(write)).await.map_err(|error| self.call.failure(error))?;
            let step = self.contender.handle_written(write, &written.results, written.revision);
            Ok((self, step, written.revision))
        });

        let written = tokio::time::timeout(timeout, writing).await.map_err(|_| errors::TIMEOUT)?;
        written.map_err(|_| errors::STOPPED)?
    }
}

impl Drop for Attempt {
    fn drop(&mut self) {
        if let (Some(op), Ok(runtime)) = (self.contender.withdrawal(), tokio::runtime::Handle::try_current()) {
            runtime.spawn(withdraw(Call { timeout: Duration::MAX, ..self.call.clone() }, op));
        }
    }
}

/// Repeats a withdrawal until it is applied. It outlasts the deadline and the token of its call.
async fn withdraw(mut call: Call, op: Op) -> Result<(), Status> {
    let mut lasting = Some(lasting_identity(&call.identity));

    loop {
        let written = async { call.client().await?.execute(op.clone()).await.map_err(|error| call.failure(error)) };
        let Err(status) = written.await else { return Ok(()) };

        if status == errors::INVALID_TOKEN || status == errors::USER_EMPTY {
            call.identity = lasting.take().ok_or(status)?;
        } else if matches!(status.code, Code::Unavailable | Code::ResourceExhausted) {
            call.pause_after(status).await?;
        } else {
            return Err(status);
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
    let (leader, at) = first_contender(&call, &request.name, None).await?;
    let leader = leader.ok_or_else(|| Status::new(Code::Unknown, "election: no leader"))?;
    Ok(LeaderResponse { header: call.header(at), kv: Some(key_value(leader)) })
}

/// Sends the leader, and then each new one and each value that one proclaims.
pub(crate) async fn observe(call: Call, mut requests: RequestStream, mut sink: Sink) -> Result<(), Status> {
    let (ElectionName { name }, _slot) = (requests.only().await?, call.node.stream_slot()?);
    let (mut found, mut at) = call.patiently(|| first_contender(&call, &name, None)).await?;
    let mut watch = call.patiently(|| watch(&call, queue::keys(&name), at)).await?;
    let mut sent = None;
    loop {
        if let Some(leader) = found.filter(|leader| sent != Some(leader.mod_revision)) {
            sent = Some(leader.mod_revision);
            sink.send(&LeaderResponse { header: call.header(at), kv: Some(key_value(leader)) }).await?;
        }
        at = next_change(&call, &mut watch).await?;
        found = call.patiently(|| first_contender(&call, &name, Some(at))).await?.0;
    }
}

/// The leader, and the store's revision. It keeps no other contender, so it takes no room that an observer could be refused.
async fn first_contender(
    call: &Call,
    name: &[u8],
    at: Option<Revision>,
) -> Result<(Option<KeyValue>, Revision), Status> {
    let _turn = call.account.turn_to_read(Consistency::Lease).await;
    let range = call.client().await?.range(Get::all(queue::keys(name)), at, Consistency::Lease).await;
    let mut range = range.map_err(|error| call.failure(error))?;

    let mut first = None;
    while let Some(page) = range.next().await.map_err(|error| call.failure(error))? {
        first = first.into_iter().chain(page).min_by_key(|contender| contender.create_revision);
    }
    Ok((first, range.revision()))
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
