//! The response to a transaction, from what its native operation has done.

use etcd_api::{
    DeleteRangeResponse, PutResponse, RangeResponse, RequestOp, ResponseHeader, ResponseOp, TxnRequest, TxnResponse,
};
use kv_client::{Keys, OpResult, Revision};

use super::range::Selection;
use super::txn::{Kind, kind};
use super::{keys, number};

/// A read that belongs to a response. The response has no keys until they are [filled in](fill).
pub(crate) struct WantedRead {
    /// The place of its operation among those that ran.
    pub(crate) place: usize,
    pub(crate) keys: Keys,
    pub(crate) selection: Selection,
}

/// Builds the response from the results.
struct Responder<I> {
    results: std::iter::Enumerate<I>,
    /// The revision for the next header, and the one after the transaction.
    revisions: (Revision, Revision),
    /// For each range, put and deletion that ran, in order, what it reads.
    reads: Vec<Option<WantedRead>>,
}

/// The response with an empty header, and its reads. `None` if the results are not those of the request.
pub(crate) fn response<'a>(
    request: &TxnRequest,
    results: impl Iterator<Item = &'a OpResult>,
    revisions: (Revision, Revision),
) -> Option<(TxnResponse, Vec<Option<WantedRead>>)> {
    let mut responder = Responder { results: results.enumerate(), revisions, reads: Vec::new() };
    Some((responder.txn(request)?, responder.reads))
}

impl<'a, I: Iterator<Item = &'a OpResult>> Responder<I> {
    fn txn(&mut self, request: &TxnRequest) -> Option<TxnResponse> {
        let (_, &OpResult::Txn { succeeded }) = self.results.next()? else { return None };
        let branch = if succeeded { &request.success } else { &request.failure };
        let responses = branch.iter().map(|op| self.op(op)).collect::<Option<_>>()?;
        Some(TxnResponse { header: Some(ResponseHeader::default()), succeeded, responses })
    }

    fn op(&mut self, request: &RequestOp) -> Option<ResponseOp> {
        let mut response = ResponseOp::default();
        match kind(request).ok()? {
            Kind::Range(range) => {
                if range.revision < 0 {
                    // The check of its revision.
                    self.results.next()?;
                }
                self.read(Some((keys(&range.key, &range.range_end), Selection::of(range).ok()?)))?;
                let header = self.header(false);
                response.response_range = Some(Box::new(RangeResponse { header, ..RangeResponse::default() }));
            }
            Kind::Put(put) => {
                self.read(put.prev_kv.then(|| (Keys::Key(put.key.clone()), Selection::ALL)))?;
                self.results.next().filter(|(_, result)| **result == OpResult::Put)?;
                response.response_put = Some(Box::new(PutResponse { header: self.header(true), prev_kv: None }));
            }
            Kind::Delete(delete) => {
                self.read(delete.prev_kv.then(|| (keys(&delete.key, &delete.range_end), Selection::ALL)))?;
                let (_, &OpResult::Deleted { keys, .. }) = self.results.next()? else { return None };
                let (header, deleted) = (self.header(keys > 0), number(keys));
                response.response_delete_range =
                    Some(Box::new(DeleteRangeResponse { header, deleted, prev_kvs: Vec::new() }));
            }
            Kind::Txn(nested) => response.response_txn = Some(Box::new(self.txn(nested)?)),
        }
        Some(response)
    }

    /// Notes what the next part of the response reads, if anything.
    fn read(&mut self, wanted: Option<(Keys, Selection)>) -> Option<()> {
        let read = match wanted {
            Some((keys, selection)) => {
                let (place, _) = self.results.next().filter(|(_, result)| matches!(result, OpResult::Got(_)))?;
                Some(WantedRead { place, keys, selection })
            }
            None => None,
        };
        self.reads.push(read);
        Some(())
    }

    /// The header of a part has the new revision from the first change on.
    fn header(&mut self, has_changed: bool) -> Option<ResponseHeader> {
        if has_changed {
            self.revisions.0 = self.revisions.1;
        }
        Some(ResponseHeader { revision: number(self.revisions.0.0), ..ResponseHeader::default() })
    }
}

/// Puts what was `found` into the ranges, puts and deletions of a response, in order.
pub(crate) fn fill(response: &mut TxnResponse, found: &mut impl Iterator<Item = RangeResponse>) {
    for ResponseOp { response_range, response_put, response_delete_range, response_txn } in &mut response.responses {
        if let Some(nested) = response_txn {
            fill(nested, found);
            continue;
        }
        let mut found = found.next().unwrap_or_default();
        if let Some(range) = response_range {
            **range = RangeResponse { header: range.header.take(), ..found };
        } else if let Some(put) = response_put {
            put.prev_kv = found.kvs.pop();
        } else if let Some(delete) = response_delete_range {
            delete.prev_kvs = found.kvs;
        }
    }
}
