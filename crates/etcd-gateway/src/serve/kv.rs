//! The service `KV`.

use etcd_api::{
    Code, CompactionRequest, DeleteRangeRequest, DeleteRangeResponse, HeaderResponse, PutRequest, PutResponse,
    RangeRequest, RangeResponse, RequestOp, ResponseOp, Status, TxnRequest, TxnResponse,
};
use kv_client::{Client, Consistency, Op, OpResponse, OpResult, Put, PutLease, Range, Revision};

use super::Call;
use crate::memory::Charge;
use crate::translate::range::{self, Found};
use crate::translate::txn::{self, Done, Plan, Responder};
use crate::translate::{errors, item_bytes, revision};

pub(crate) async fn range(call: Call, request: RangeRequest) -> Result<RangeResponse, Status> {
    let (found, revision) = read(&call, &call.client().await?, &request, &mut call.account.charge()).await?;
    Ok(RangeResponse { header: call.header(revision), ..range::response(&request, found) })
}

pub(crate) async fn put(call: Call, request: PutRequest) -> Result<PutResponse, Status> {
    if request.prev_kv {
        let op = RequestOp { request_put: Some(Box::new(request)), ..RequestOp::default() };
        let (header, response) = Box::pin(alone(call, op)).await?;
        return Ok(PutResponse { header, ..*response.response_put.unwrap_or_default() });
    }
    let (put, client) = (txn::put(&request)?, call.client().await?);
    let revision = match put {
        // Most puts are plain ones, for which `set` uses the cheaper command of the first release if the value fits.
        Put { key, value: Some(value), lease: PutLease::None } => {
            client.set(key, value).await.map(|written| written.revision)
        }
        put => client.execute(Op::Put(put)).await.map(|written| written.revision),
    };
    Ok(PutResponse { header: call.header(revision.map_err(|error| call.failure(error))?), prev_kv: None })
}

pub(crate) async fn delete_range(call: Call, request: DeleteRangeRequest) -> Result<DeleteRangeResponse, Status> {
    let op = RequestOp { request_delete_range: Some(Box::new(request)), ..RequestOp::default() };
    let (header, response) = alone(call, op).await?;
    Ok(DeleteRangeResponse { header, ..*response.response_delete_range.unwrap_or_default() })
}

/// Runs an operation as a transaction.
async fn alone(call: Call, op: RequestOp) -> Result<(Option<etcd_api::ResponseHeader>, ResponseOp), Status> {
    let TxnResponse { header, mut responses, .. } =
        txn(call, TxnRequest { success: vec![op], ..TxnRequest::default() }).await?;
    Ok((header, responses.pop().unwrap_or_default()))
}

pub(crate) async fn txn(call: Call, request: TxnRequest) -> Result<TxnResponse, Status> {
    let Plan { txn, past: past_requests } = txn::plan(&request)?;
    let (client, op, mut charge, mut past) = (call.client().await?, Op::Txn(txn), call.account.charge(), Vec::new());
    // First, so that a compacted revision fails the transaction before it has written.
    for request in past_requests {
        past.push((request, read(&call, &client, request, &mut charge).await?.0));
    }
    let ran = if op.only_reads() {
        client.query(op.clone(), consistency(txn::is_serializable(&request))).await
    } else {
        client.execute(op.clone()).await
    };
    let OpResponse { results, revision, .. } = ran.map_err(|error| call.failure(error))?;
    let executed = txn::executed(&op, results);
    let has_changed = txn::has_changed(&executed);
    let completed = complete(&call, &client, executed, revision, &mut charge).await;
    let (done, after) = completed.map_err(|status| if has_changed { applied(&status) } else { status })?;
    let before = if has_changed { revision.previous() } else { revision };
    let response = Responder { done: done.into_iter(), past, revisions: (before, after) }.txn(&request);
    let response = response.ok_or(errors::FOREIGN_RESULTS)?;
    Ok(TxnResponse { header: call.header(after), ..response })
}

/// Continues the reads and deletions that are too large for one native request. Returns the last revision, too.
async fn complete(
    call: &Call,
    client: &Client,
    executed: Vec<(&Op, OpResult)>,
    at: Revision,
    charge: &mut Charge,
) -> Result<(Vec<Done>, Revision), Status> {
    let seen_at = |(place, (op, result)): (usize, &(&Op, OpResult))| match (op, result) {
        (Op::Get(get), OpResult::Got(page)) => {
            page.next.clone().map_or(Some(at), |next| txn::seen_at(&executed, place, &get.keys.resumed_at(next), at))
        }
        _ => Some(at),
    };
    let seen: Vec<_> = executed.iter().enumerate().map(seen_at).collect();
    let (mut done, mut after) = (Vec::with_capacity(executed.len()), at);
    for ((op, result), seen) in executed.into_iter().zip(seen) {
        done.push(match (op, result) {
            (Op::Get(get), OpResult::Got(page)) => {
                let reason = "it reads more than 10,000 keys or 1.5 MiB between writes to them; read before or after";
                let seen = seen.ok_or_else(|| Status::new(Code::ResourceExhausted, reason))?;
                Done::Got(collect(call, client.resume_range(get.clone(), page, seen), charge).await?)
            }
            (Op::Delete(keys), OpResult::Deleted { keys: first, more: true }) => {
                let rest = client.delete_keys(keys.clone()).await.map_err(|error| call.failure(error))?;
                after = rest.revision;
                Done::Deleted(first + rest.result)
            }
            (Op::Delete(_), OpResult::Deleted { keys, .. }) => Done::Deleted(keys),
            (Op::Txn(_), OpResult::Txn { succeeded }) => Done::Txn { succeeded },
            (Op::Put(_), OpResult::Put) => Done::Put,
            (_, _) => return Err(errors::FOREIGN_RESULTS),
        });
    }
    Ok((done, after))
}

/// No client may take it for a sign that nothing was written.
fn applied(status: &Status) -> Status {
    Status::new(Code::Unknown, format!("the transaction was applied, but cannot be completed: {status}"))
}

pub(crate) async fn compact(call: Call, request: CompactionRequest) -> Result<HeaderResponse, Status> {
    let before = u64::try_from(request.revision).map(Revision).map_err(|_| errors::COMPACTED)?;
    call.client().await?.compact(before).await.map(|revision| call.done(revision)).map_err(|error| call.failure(error))
}

/// Returns what was found, and the store's present revision.
async fn read(
    call: &Call,
    client: &Client,
    request: &RangeRequest,
    charge: &mut Charge,
) -> Result<(Found, Revision), Status> {
    let range = client.range(range::get(request)?, revision(request.revision), consistency(request.serializable)).await;
    let range = range.map_err(|error| call.failure(error))?;
    let revision = range.revision();
    Ok((collect(call, range, charge).await?, revision))
}

pub(super) async fn collect(call: &Call, mut range: Range, charge: &mut Charge) -> Result<Found, Status> {
    let mut items = Vec::new();
    while let Some(mut page) = range.next().await.map_err(|error| call.failure(error))? {
        charge.add(page.iter().map(item_bytes).sum())?;
        if items.is_empty() { items = page } else { items.append(&mut page) }
    }
    Ok(Found { items, count: range.count() })
}

/// A lease read is linearizable, and cheaper only if the operator has enabled leases.
const fn consistency(is_serializable: bool) -> Consistency {
    if is_serializable { Consistency::Local } else { Consistency::Lease }
}
