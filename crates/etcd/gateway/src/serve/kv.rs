//! The service `KV`.

use etcd_api::{
    Code, CompactionRequest, DeleteRangeRequest, DeleteRangeResponse, HeaderResponse, PutRequest, PutResponse,
    RangeRequest, RangeResponse, RangeStreamResponse, RequestOp, ResponseHeader, ResponseOp, Status, TxnRequest,
    TxnResponse, sort_order, sort_target,
};
use kv_client::internal::Ran;
use kv_client::{Client, Consistency, ErrorKind, Op, OpResult, Put, PutLease, Revision};
use kv_store::protocol::Wanted;

use super::{Answer, Call};
use crate::node::NodeView;
use crate::reading;
use crate::translate::range::Selection;
use crate::translate::results::{self, WantedRead};
use crate::translate::{errors, key_value, keys, lease_id, revision, txn};
use crate::transport::pieces::message_bytes;
use crate::transport::{RequestStream, Sink};

pub(crate) async fn range(call: &Call, request: &RangeRequest) -> Result<Answer<RangeResponse>, Status> {
    let (selection, keys) = (Selection::of(request)?, keys(&request.key, &request.range_end));
    let (at, consistency) = (revision(request.revision), consistency(call.view, request.serializable));
    let known_count = at.filter(|_| selection.is_page()).and_then(|at| call.node.remainders().count(at, &keys));
    let wanted = Wanted { count: known_count.is_none(), ..selection.wanted() };
    let mut pages = call.reader(consistency).await?.pages(keys.clone(), at, wanted, consistency);
    let found = reading::read_one(&mut pages, &keys, &selection, &call.account).await;
    let (mut found, long) = found.map_err(|failure| call.read_failure(failure, false))?;
    if let Some(count) = known_count {
        found = RangeResponse { kvs: found.kvs, ..selection.summary(count, 0) };
    }
    let last_key = long.as_ref().map_or(found.kvs.last().map(|item| &item.key), |long| long.last_key.as_ref());
    if let Some(last_key) = last_key.filter(|_| found.more && selection.is_page()) {
        let remaining = found.count.unsigned_abs() - selection.limit;
        call.node.remainders().note(at.unwrap_or(pages.revision()), &keys, last_key, remaining);
    }
    let message = RangeResponse { header: call.header(pages.revision()), ..found };
    Ok(Answer { message, long_reads: long.map(Some).into_iter().collect(), has_written: false })
}

/// Sends a page at a time. As in etcd, it has neither filters nor other orders.
pub(crate) async fn range_stream(call: Call, mut requests: RequestStream, mut sink: Sink) -> Result<(), Status> {
    let request: RangeRequest = requests.only().await?;
    let selection = Selection::of(&request)?;
    if request.sort_order != sort_order::NONE
        && (request.sort_target, request.sort_order) != (sort_target::KEY, sort_order::ASCEND)
    {
        return Err(Status::new(Code::Unimplemented, "RangeStream does not support custom sort orders"));
    }
    if [request.min_mod_revision, request.max_mod_revision, request.min_create_revision, request.max_create_revision]
        != [0; 4]
    {
        return Err(Status::new(Code::Unimplemented, "RangeStream does not support revision filters"));
    }
    let value_part = if selection.has_values { Wanted::WHOLE_VALUES } else { Wanted::NO_VALUES };
    let wanted = Wanted { limit: selection.limit, value_part, ..selection.wanted() };
    let (keys, at) = (keys(&request.key, &request.range_end), revision(request.revision));
    let consistency = consistency(call.view, request.serializable);
    let mut pages = call.reader(consistency).await?.pages(keys, at, wanted, consistency);
    while let Some(page) = pages.next().await.map_err(|error| call.failure(error))? {
        let kvs: Vec<_> = page.into_iter().map(|listed| key_value(listed.item)).collect();
        let part = if pages.has_ended() {
            RangeResponse { header: call.header(pages.revision()), kvs, ..selection.summary(pages.count(), 0) }
        } else if kvs.is_empty() {
            continue;
        } else {
            RangeResponse { kvs, ..RangeResponse::default() }
        };
        sink.send_page(&RangeStreamResponse { range_response: Some(part) }).await?;
    }
    Ok(())
}

pub(crate) async fn put(call: &Call, request: &PutRequest) -> Result<Answer<PutResponse>, Status> {
    let lease = lease_id(request.lease);
    match (write(call, request).await, lease) {
        // Outside a transaction, etcd looks for the lease before the key.
        (Err(status), Some(id)) if status == errors::KEY_NOT_FOUND => {
            let found = Box::pin(async { call.client().await.ok()?.lease(id, false).await.err() }).await;
            Err(found.filter(|error| error.kind() == ErrorKind::NoSuchLease).map_or(status, errors::of))
        }
        (answer, _) => answer,
    }
}

async fn write(call: &Call, request: &PutRequest) -> Result<Answer<PutResponse>, Status> {
    if request.prev_kv {
        let op = RequestOp { request_put: Some(Box::new(request.clone())), ..RequestOp::default() };
        let part = |header, op: ResponseOp| PutResponse { header, ..*op.response_put.unwrap_or_default() };
        return Box::pin(alone(call, op, part)).await;
    }
    let put = txn::put(request)?;
    let (client, _taken) = call.writer(request.key.len() + request.value.len()).await?;
    let revision = match put {
        // Most puts are plain ones, for which `set` uses the cheaper plain command if the value fits.
        Put { key, value: Some(value), lease: PutLease::None } if key.len() <= kv_store::MAX_KEY_BYTES => {
            client.set(key, value).await.map(|written| written.revision)
        }
        put => Box::pin(client.execute(Op::Put(put))).await.map(|written| written.revision),
    };
    let message = PutResponse { header: call.header(revision.map_err(|error| call.failure(error))?), prev_kv: None };
    Ok(Answer { message, long_reads: Vec::new(), has_written: true })
}

pub(crate) async fn delete_range(
    call: &Call,
    request: &DeleteRangeRequest,
) -> Result<Answer<DeleteRangeResponse>, Status> {
    let op = RequestOp { request_delete_range: Some(Box::new(request.clone())), ..RequestOp::default() };
    alone(call, op, |header, op| DeleteRangeResponse { header, ..*op.response_delete_range.unwrap_or_default() }).await
}

/// Runs an operation as a transaction, and returns its `part` of the response.
async fn alone<R>(
    call: &Call,
    op: RequestOp,
    part: impl FnOnce(Option<ResponseHeader>, ResponseOp) -> R,
) -> Result<Answer<R>, Status> {
    let Answer { message: TxnResponse { header, mut responses, .. }, long_reads, has_written } =
        txn(call, &TxnRequest { success: vec![op], ..TxnRequest::default() }).await?;
    Ok(Answer { message: part(header, responses.pop().unwrap_or_default()), long_reads, has_written })
}

pub(crate) async fn txn(call: &Call, request: &TxnRequest) -> Result<Answer<TxnResponse>, Status> {
    let max_operations = call.node.settings.max_txn_operations;
    let op = txn::operation(request, max_operations)?;
    let consistency = consistency(call.view, txn::is_serializable(request));

    // The allowance may be taken by writes that wait for a leader.
    let (client, taken) = if consistency == Consistency::Local {
        (call.reader(consistency).await?, None)
    } else {
        call.writer(message_bytes(request)).await?
    };
    let ran = client.run(&op, consistency).await;
    drop(taken);
    let mut ran = ran.map_err(|error| call.failure(error))?;
    let has_written = ran.has_changed;
    let before = if has_written { ran.revision.previous() } else { ran.revision };
    let after = finish_deletions(&client, &mut ran).await.map_err(|error| call.read_failure(error.into(), true))?;

    let response = results::response(request, ran.steps.iter().map(|(_, result)| result), (before, after));
    let (mut message, parts) = response.ok_or(errors::FOREIGN_RESULTS)?;
    let pages_of = |read: &WantedRead| ran.pages(read.place, read.keys.clone(), read.selection.wanted());
    let mut pages: Vec<_> = parts.iter().flatten().filter_map(pages_of).collect();
    let mut long_reads = Vec::new();
    if !pages.is_empty() {
        let reads: Vec<_> = parts.iter().flatten().collect();
        let found = Box::pin(reading::read_all(&mut pages, &reads, &call.account)).await;
        let mut found = found.map_err(|failure| call.read_failure(failure, has_written))?.into_iter();
        let found = parts.iter().map(|part| part.as_ref().and_then(|_| found.next()).unwrap_or_default());
        let short: Vec<_>;
        (short, long_reads) = found.unzip();
        results::fill(&mut message, &mut short.into_iter());
    }
    Ok(Answer { message: TxnResponse { header: call.header(after), ..message }, long_reads, has_written })
}

/// A cluster below feature level 4 deletes 10,000 keys at a time. Deletes the rest, and returns the last revision.
async fn finish_deletions(client: &Client, ran: &mut Ran<'_>) -> Result<Revision, kv_client::Error> {
    let mut revision = ran.revision;
    for step in &mut ran.steps {
        if let (Op::Delete(keys), OpResult::Deleted { keys: count, more: true }) = step {
            let rest = Box::pin(client.delete_keys(keys.clone())).await?;
            (*count, revision) = (*count + rest.result, rest.revision);
        }
    }
    Ok(revision)
}

pub(crate) async fn compact(call: Call, request: CompactionRequest) -> Result<HeaderResponse, Status> {
    let before = u64::try_from(request.revision).map(Revision).map_err(|_| errors::COMPACTED)?;
    call.client().await?.compact(before).await.map(|revision| call.done(revision)).map_err(|error| call.failure(error))
}

/// A lease read is linearizable, and cheaper only if the operator has enabled leases.
const fn consistency(node: NodeView, is_serializable: bool) -> Consistency {
    if is_serializable && node.has_caught_up { Consistency::Local } else { Consistency::Lease }
}
