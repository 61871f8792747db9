//! Executes the forms that need operations.

use kv_client::{
    Compare, Error, Get, KeyValue, Keys, KeysNotice, KeysWatchRequest, LeaseDetails, Op, OpPage, OpResponse, OpResult,
    Put, PutLease, Refusal, Revision, Test, Txn,
};
use kv_store::MAX_ANSWER_BYTES;
use kv_store::ops::MAX_PUT_BYTES;

use super::{ReplySink, Session, deleted, entry, event, leased, read_value, value, watch_failed};
use crate::answer::{Answer, Page, Step};
use crate::failure::{CommandError, Failed, FailureKind};
use crate::ops::{OpStep, OpsReply, OpsRequest};
use crate::reply::Reply;

impl Session {
    pub(super) async fn reply_to_ops(&self, request: OpsRequest, sink: &mut ReplySink<'_>) -> Result<Reply, Failed> {
        if let OpsRequest::Watch { request, count, is_full } = request {
            return self.watch_keys(request, count, is_full, sink).await;
        }
        let (op, writes) = (request.op(), request.writes());
        self.run_ops(request).await.map_err(|error| error.into_failure(op, writes))
    }

    async fn run_ops(&self, request: OpsRequest) -> Result<Reply, CommandError> {
        let (client, op) = (&self.client, request.op());
        Ok(match request {
            OpsRequest::Set { key, value, lease, if_absent } => {
                let value = value.map(|value| read_value(value, MAX_PUT_BYTES)).transpose()?;
                self.put(op, Put { key, value: value.map(Into::into), lease }, if_absent).await?
            }
            OpsRequest::Delete(keys) => deleted(&client.delete_keys(keys).await?).into(),
            OpsRequest::Scan { keys, limit, keys_only, at } => self.scan(keys, limit, keys_only, at).await?.into(),
            OpsRequest::Count { keys, at } => {
                let get = Get { keys, limit: 0, keys_only: true, count: true };
                let mut range = client.range(get, at, self.reads).await?;
                while range.next().await?.is_some() {}
                Reply::Ops(OpsReply::Counted { count: range.count(), revision: at.unwrap_or(range.revision()).0 })
            }
            OpsRequest::Transact(txn) => {
                let op = Op::Txn(txn);
                let OpResponse { results, revision, .. } = client.execute(op.clone()).await?;
                let Some(OpStep::Nested { succeeded, results }) = step(&op, &mut results.into_iter()) else {
                    let message = "the transaction ran, but its results are unknown to this raftctl; upgrade it";
                    return Err(CommandError::Applied(FailureKind::Server, message.to_owned()));
                };
                Reply::Ops(OpsReply::Transacted { succeeded, results, revision: revision.0 })
            }
            OpsRequest::Watch { .. } => unreachable!("`reply_to_ops` executes it"),
            OpsRequest::GrantLease { id, ttl } => match client.grant_lease_with_id(Some(id), ttl).await {
                Err(error) if matches!(error.refusal(), Some(Refusal::LeaseExists { .. })) => {
                    return Err(CommandError::Input(FailureKind::Conflict, error.to_string()));
                }
                granted => leased(&granted?).into(),
            },
            OpsRequest::ShowLease { id, with_keys } => {
                let LeaseDetails { lease, keys, revision, .. } = client.lease(id, with_keys).await?;
                Reply::Ops(OpsReply::Lease { lease, keys: with_keys.then_some(keys), revision: revision.0 })
            }
            OpsRequest::Compact(oldest) => {
                Reply::Ops(OpsReply::Compacted { oldest: oldest.0, revision: client.compact(oldest).await?.0 })
            }
        })
    }

    async fn put(&self, op: &'static str, put: Put, if_absent: bool) -> Result<Reply, Error> {
        // The store would refuse to keep parts of an absent key. With a condition that is a negative result instead.
        let keeps = put.value.is_none() || put.lease == PutLease::Keep;
        let test = keeps.then_some(Test::Present).or(if_absent.then_some(Test::Absent));
        let compares = test.into_iter().map(|test| Compare::new(Keys::Key(put.key.clone()), test)).collect();
        let done = self.client.execute(Op::Txn(Txn { compares, then: vec![Op::Put(put)], ..Txn::default() })).await?;
        let (set, revision) = (done.results.contains(&OpResult::Put), done.revision.0);
        Ok(if keeps { Reply::Ops(OpsReply::Kept { op, set, revision }) } else { Answer::Set { set, revision }.into() })
    }

    /// Reads one key more than it returns: the start of the next page.
    async fn scan(&self, keys: Keys, limit: u64, keys_only: bool, at: Option<Revision>) -> Result<Answer, Error> {
        let get = Get { keys, limit: limit + 1, keys_only, count: false };
        let mut range = self.client.range(get, at, self.reads).await?;
        let (mut items, mut size_bytes, mut next) = (Vec::new(), 0, None);
        'pages: while let Some(page) = range.next().await? {
            for item in page {
                size_bytes += item.key.len() + item.value.len();
                if items.len() as u64 == limit || (size_bytes > MAX_ANSWER_BYTES && !items.is_empty()) {
                    next = Some(item.key.into());
                    break 'pages;
                }
                items.push(entry(item.into(), keys_only));
            }
        }
        Ok(Answer::Scanned(Page { items, next, revision: at.unwrap_or(range.revision()).0 }))
    }

    async fn watch_keys(
        &self,
        request: KeysWatchRequest,
        count: Option<u64>,
        is_full: bool,
        sink: &mut ReplySink<'_>,
    ) -> Result<Reply, Failed> {
        let from = request.from;
        let mut watch =
            self.client.watch_keys(request).await.map_err(|error| watch_failed(&error, error.oldest().or(from)))?;
        let mut left = count.unwrap_or(u64::MAX);
        let mut is_read = sink(Answer::Watching { revision: watch.began_at().0 }.into());
        while left > 0 && is_read {
            let notice = watch.next().await.map_err(|error| watch_failed(&error, Some(watch.resume())))?;
            let KeysNotice::Change(change) = notice else { continue };
            left -= 1;
            is_read = sink(match is_full {
                true => Reply::Ops(OpsReply::Change(change)),
                false => Answer::Event(event((*change).into())).into(),
            });
        }
        Ok(Answer::Told.into())
    }
}

/// Takes the results of `op` from the flat list; `None` if they do not fit it.
fn step(op: &Op, results: &mut impl Iterator<Item = OpResult>) -> Option<OpStep> {
    Some(match (op, results.next()?) {
        (Op::Get(get), OpResult::Got(page)) => got(get, page),
        (Op::Put(Put { value: None, .. }), OpResult::Put) => OpStep::Touched,
        (Op::Put(_), OpResult::Put) => OpStep::Released(Step::Set),
        (Op::Delete(_), OpResult::Deleted { keys, more }) => OpStep::Released(Step::Deleted { deleted: keys, more }),
        (Op::Increment { .. }, OpResult::Incremented(value)) => OpStep::Incremented(value),
        (Op::Txn(txn), OpResult::Txn { succeeded }) => {
            let branch = if succeeded { &txn.then } else { &txn.otherwise };
            OpStep::Nested { succeeded, results: branch.iter().map(|op| step(op, results)).collect::<Option<_>>()? }
        }
        _ => return None,
    })
}

fn got(get: &Get, OpPage { mut items, counted, next }: OpPage) -> OpStep {
    if get.count {
        return OpStep::Counted { count: counted, more: next.is_some() };
    }
    let Keys::Key(key) = &get.keys else {
        let items = items.into_iter().map(|item: KeyValue| entry(item.into(), get.keys_only)).collect();
        return OpStep::Released(Step::Scanned { items, next: next.map(Into::into) });
    };
    match next {
        Some(key) => OpStep::Unread { key },
        None => OpStep::Released(Step::Get { key: key.to_vec(), found: items.pop().map(|item| value(item.into())) }),
    }
}
