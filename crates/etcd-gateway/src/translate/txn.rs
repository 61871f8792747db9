//! Transactions. A put and a deletion are transactions of one operation.
//!
//! The previous values of `prev_kv` are read by an operation before the write. A read of a past revision is not part of
//! the native transaction, as the past never changes.

use etcd_api::{
    Code, DeleteRangeRequest, DeleteRangeResponse, PutRequest, PutResponse, RangeRequest, RequestOp, ResponseHeader,
    ResponseOp, Status, TxnRequest, TxnResponse, compare_result, compare_target,
};
use kv_client::{Compare, Condition, Get, Keys, Op, OpResult, Put, PutLease, Relation, Revision, Test, Txn};

use super::range::{self, Found};
use super::{errors, key_value, keys, lease_id, number, revision};

/// The most comparisons, and operations of a branch, as in etcd. A nested transaction has what its parent leaves.
const MAX_OPERATIONS: usize = 128;

/// A transaction as the store runs it.
#[derive(Debug)]
pub struct Plan<'r> {
    /// The native transaction.
    pub txn: Txn,
    /// The reads of the past, of all branches.
    pub past: Vec<&'r RangeRequest>,
}

/// The whole result of a native operation.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Done {
    Got(Found),
    Put,
    Deleted(u64),
    Txn { succeeded: bool },
}

/// One operation of a request.
enum Kind<'r> {
    Range(&'r RangeRequest),
    Put(&'r PutRequest),
    Delete(&'r DeleteRangeRequest),
    Txn(&'r TxnRequest),
}

fn kind(op: &RequestOp) -> Result<Kind<'_>, Status> {
    (op.request_range.as_deref().map(Kind::Range))
        .or(op.request_put.as_deref().map(Kind::Put))
        .or(op.request_delete_range.as_deref().map(Kind::Delete))
        .or(op.request_txn.as_deref().map(Kind::Txn))
        .ok_or(errors::KEY_NOT_FOUND)
}

/// Translates a transaction.
///
/// # Errors
/// If etcd would reject it.
pub fn plan(request: &TxnRequest) -> Result<Plan<'_>, Status> {
    let mut past = Vec::new();
    let op = Op::Txn(txn(request, MAX_OPERATIONS, &mut past)?);
    // The limits come first: the search for duplicates compares all pairs.
    if op.part_count() + past.len() > kv_store::ops::MAX_OP_PARTS {
        return Err(errors::TOO_MANY_OPS);
    }
    writes(&op)?;
    let Op::Txn(txn) = op else { unreachable!("made above") };
    Ok(Plan { txn, past })
}

fn txn<'r>(request: &'r TxnRequest, limit: usize, past: &mut Vec<&'r RangeRequest>) -> Result<Txn, Status> {
    let longest = request.compare.len().max(request.success.len()).max(request.failure.len());
    let left = limit.checked_sub(longest).ok_or(errors::TOO_MANY_OPS)?;
    let mut compares = Vec::new();
    request.compare.iter().try_for_each(|compare| add_compare(compare, &mut compares))?;
    let mut branch = |requests: &'r [RequestOp]| {
        let mut ops = Vec::new();
        for request in requests {
            match kind(request)? {
                Kind::Range(range) if revision(range.revision).is_some() => {
                    range::get(range).map(|_| past.push(range))?
                }
                Kind::Range(range) => ops.push(Op::Get(range::get(range)?)),
                Kind::Put(request) => {
                    ops.extend(request.prev_kv.then(|| Op::Get(Get::all(Keys::Key(request.key.clone())))));
                    ops.push(Op::Put(put(request)?));
                }
                Kind::Delete(request) if request.key.is_empty() => return Err(errors::EMPTY_KEY),
                Kind::Delete(request) => {
                    let keys = keys(&request.key, &request.range_end);
                    ops.extend(request.prev_kv.then(|| Op::Get(Get::all(keys.clone()))));
                    ops.push(Op::Delete(keys));
                }
                Kind::Txn(nested) => ops.push(Op::Txn(txn(nested, left, past)?)),
            }
        }
        Ok(ops)
    };
    Ok(Txn { compares, then: branch(&request.success)?, otherwise: branch(&request.failure)? })
}

pub(crate) fn put(request: &PutRequest) -> Result<Put, Status> {
    let lease = match lease_id(request.lease) {
        _ if request.key.is_empty() => return Err(errors::EMPTY_KEY),
        _ if request.ignore_value && !request.value.is_empty() => return Err(errors::VALUE_PROVIDED),
        Some(_) if request.ignore_lease => return Err(errors::LEASE_PROVIDED),
        Some(id) => PutLease::Granted(id),
        None if request.ignore_lease => PutLease::Keep,
        None => PutLease::None,
    };
    Ok(Put { key: request.key.clone(), value: (!request.ignore_value).then(|| request.value.clone()), lease })
}

fn add_compare(compare: &etcd_api::Compare, compares: &mut Vec<Compare>) -> Result<(), Status> {
    if compare.key.is_empty() {
        return Err(errors::EMPTY_KEY);
    }
    let invalid = |field| Status::new(Code::InvalidArgument, format!("a comparison has an unknown {field}"));
    let relation = match compare.result {
        compare_result::EQUAL => Relation::Equal,
        compare_result::GREATER => Relation::Greater,
        compare_result::LESS => Relation::Less,
        compare_result::NOT_EQUAL => Relation::NotEqual,
        _ => return Err(invalid("result")),
    };
    // No version or revision is negative.
    let with = |expected: i64, test: fn(Relation, u64) -> Test| match (u64::try_from(expected), relation) {
        (Ok(expected), _) => Condition::Test(test(relation, expected)),
        (Err(_), Relation::Greater | Relation::NotEqual) => Condition::Test(test(Relation::GreaterOrEqual, 0)),
        (Err(_), _) => Condition::Test(test(Relation::Less, 0)),
    };
    let keys = keys(&compare.key, &compare.range_end);
    let condition = match compare.target {
        compare_target::VERSION => with(compare.version, Test::Version),
        compare_target::CREATE => {
            with(compare.create_revision, |relation, at| Test::CreateRevision(relation, Revision(at)))
        }
        compare_target::MOD => with(compare.mod_revision, |relation, at| Test::ModRevision(relation, Revision(at))),
        compare_target::LEASE => Condition::Lease(relation, lease_id(compare.lease)),
        compare_target::VALUE => {
            // In etcd an absent key fails every comparison of its value.
            compares.extend((relation == Relation::NotEqual).then(|| Compare::new(keys.clone(), Test::Present)));
            Condition::Test(Test::Value(relation, compare.value.clone()))
        }
        _ => return Err(invalid("target")),
    };
    compares.push(Compare { keys, condition });
    Ok(())
}

/// The keys that an operation may write, and whether by a put. No key may be put and written again; two branches of one
/// transaction never both run.
fn writes(op: &Op) -> Result<Vec<(Keys, bool)>, Status> {
    let Op::Txn(Txn { then, otherwise, .. }) = op else { return Ok(op.keys_written().into_iter().collect()) };
    let mut all = Vec::new();
    for branch in [then, otherwise] {
        let mut earlier: Vec<(Keys, bool)> = Vec::new();
        for op in branch {
            let next = writes(op)?;
            let conflicts = |(keys, is_put): &(Keys, bool)| {
                earlier.iter().any(|(other, was_put)| (*is_put || *was_put) && keys.overlaps(other))
            };
            if next.iter().any(conflicts) {
                return Err(errors::DUPLICATE_KEY);
            }
            earlier.extend(next);
        }
        all.extend(earlier);
    }
    Ok(all)
}

/// Whether a transaction has reads, and all of them allow a stale state.
pub(crate) fn is_serializable(request: &TxnRequest) -> bool {
    let mut ops = request.success.iter().chain(&request.failure).peekable();
    ops.peek().is_some() && ops.all(|op| op.request_range.as_ref().is_some_and(|range| range.serializable))
}

/// Pairs the results with the operations that ran.
pub(crate) fn executed(op: &Op, results: Vec<OpResult>) -> Vec<(&Op, OpResult)> {
    let mut next = vec![op];
    let pair = |result| {
        let op = next.pop()?;
        if let (Op::Txn(txn), OpResult::Txn { succeeded }) = (op, &result) {
            next.extend(if *succeeded { &txn.then } else { &txn.otherwise }.iter().rev());
        }
        Some((op, result))
    };
    results.into_iter().map_while(pair).collect()
}

/// Whether one of these operations has changed a key. Every result counts as a change unless it is known not to be one.
pub(crate) fn has_changed(executed: &[(&Op, OpResult)]) -> bool {
    !executed.iter().all(|(_, result)| {
        matches!(result, OpResult::Got(_) | OpResult::Txn { .. } | OpResult::Deleted { keys: 0, .. })
    })
}

/// The revision that shows `keys` as the operation at `place` saw them, in a transaction that ended `at` a revision.
/// `None` if the transaction wrote some before that operation and some after it.
pub(crate) fn seen_at(executed: &[(&Op, OpResult)], place: usize, keys: &Keys, at: Revision) -> Option<Revision> {
    let writes = |ops: &[(&Op, OpResult)]| {
        ops.iter().filter_map(|(op, _)| op.keys_written()).any(|(other, _)| keys.overlaps(&other))
    };
    let (before, after) = executed.split_at(place);
    match (writes(before), writes(after)) {
        _ if !has_changed(executed) => Some(at),
        (_, false) => Some(at),
        (false, true) => Some(at.previous()),
        (true, true) => None,
    }
}

/// Builds the response from the results.
pub(crate) struct Responder<'r> {
    pub(crate) done: std::vec::IntoIter<Done>,
    pub(crate) past: Vec<(&'r RangeRequest, Found)>,
    /// The revision before the transaction, and the one after it.
    pub(crate) revisions: (Revision, Revision),
}

impl Responder<'_> {
    /// The response, with an empty header. `None` if the results are not those of the request.
    pub(crate) fn txn(&mut self, request: &TxnRequest) -> Option<TxnResponse> {
        let Done::Txn { succeeded } = self.done.next()? else { return None };
        let branch = if succeeded { &request.success } else { &request.failure };
        let responses = branch.iter().map(|op| self.op(op)).collect::<Option<_>>()?;
        Some(TxnResponse { header: Some(ResponseHeader::default()), succeeded, responses })
    }

    fn op(&mut self, request: &RequestOp) -> Option<ResponseOp> {
        let mut response = ResponseOp::default();
        match kind(request).ok()? {
            Kind::Range(range) => {
                let past = self.past.iter().position(|(past, _)| std::ptr::eq(*past, range));
                let found = if let Some(place) = past { self.past.swap_remove(place).1 } else { self.found(true)? };
                let ranged = etcd_api::RangeResponse { header: self.header(false), ..range::response(range, found) };
                response.response_range = Some(Box::new(ranged));
            }
            Kind::Put(put) => {
                let prev_kv = self.found(put.prev_kv)?.items.pop().map(key_value);
                self.done.next().filter(|done| *done == Done::Put)?;
                response.response_put = Some(Box::new(PutResponse { header: self.header(true), prev_kv }));
            }
            Kind::Delete(delete) => {
                let prev_kvs = self.found(delete.prev_kv)?.items.into_iter().map(key_value).collect();
                let Done::Deleted(keys) = self.done.next()? else { return None };
                let deleted = DeleteRangeResponse { header: self.header(keys > 0), deleted: number(keys), prev_kvs };
                response.response_delete_range = Some(Box::new(deleted));
            }
            Kind::Txn(nested) => response.response_txn = Some(Box::new(self.txn(nested)?)),
        }
        Some(response)
    }

    /// The result of the next read, if there `is_read` one.
    fn found(&mut self, is_read: bool) -> Option<Found> {
        if !is_read {
            return Some(Found::default());
        }
        if let Done::Got(found) = self.done.next()? { Some(found) } else { None }
    }

    /// The header of a part has the new revision from the first change on.
    fn header(&mut self, has_changed: bool) -> Option<ResponseHeader> {
        if has_changed {
            self.revisions.0 = self.revisions.1;
        }
        Some(ResponseHeader { revision: number(self.revisions.0.0), ..ResponseHeader::default() })
    }
}

#[cfg(test)]
mod tests {
    use etcd_api::Message;
    use kv_client::OpPage;

    use super::*;

    const PUT_A: &str = r#"{"request_put": {"key": "YQ=="}}"#;
    const DELETE_A_TO_C: &str = r#"{"request_delete_range": {"key": "YQ==", "range_end": "Yw=="}}"#;

    fn nested(success: &str, failure: &str) -> String {
        format!(r#"{{"request_txn": {{"success": [{success}], "failure": [{failure}]}}}}"#)
    }

    fn verdict(success: &[&str]) -> Result<(), Status> {
        plan(&TxnRequest::from_json(format!(r#"{{"success": [{}]}}"#, success.join(",")).as_bytes()).unwrap()).map(drop)
    }

    #[test]
    fn a_key_is_put_once_on_each_path() {
        assert_eq!(verdict(&[DELETE_A_TO_C, DELETE_A_TO_C]), Ok(()));
        assert_eq!(verdict(&[&nested(PUT_A, PUT_A)]), Ok(()));
        assert_eq!(verdict(&[&nested(PUT_A, DELETE_A_TO_C)]), Ok(()));
        for twice in [[PUT_A, PUT_A], [PUT_A, DELETE_A_TO_C], [DELETE_A_TO_C, &nested("", PUT_A)]] {
            assert_eq!(verdict(&twice), Err(errors::DUPLICATE_KEY), "{twice:?}");
        }
    }

    #[test]
    fn a_nested_transaction_has_the_operations_that_its_parent_leaves() {
        assert_eq!(verdict(&[DELETE_A_TO_C; 128]), Ok(()));
        assert_eq!(verdict(&[DELETE_A_TO_C; 129]), Err(errors::TOO_MANY_OPS));
        assert_eq!(verdict(&[&nested(&[DELETE_A_TO_C; 127].join(","), "")]), Ok(()));
        assert_eq!(verdict(&[&nested(&[DELETE_A_TO_C; 128].join(","), "")]), Err(errors::TOO_MANY_OPS));
    }

    #[test]
    fn a_long_read_continues_at_the_revision_that_it_saw() {
        let (keys, got) = (Keys::Prefix("a".into()), || OpResult::Got(OpPage::default()));
        let (get, within, outside) =
            (Op::Get(Get::all(keys.clone())), Op::Put(Put::new("a1", "")), Op::Put(Put::new("b", "")));
        let seen = |before, after| {
            seen_at(&[(before, OpResult::Put), (&get, got()), (after, OpResult::Put)], 1, &keys, Revision(9))
        };
        assert_eq!(seen(&within, &outside), Some(Revision(9)));
        assert_eq!(seen(&outside, &within), Some(Revision(8)));
        assert_eq!(seen(&within, &within), None);
        let nothing = OpResult::Deleted { keys: 0, more: false };
        assert_eq!(
            seen_at(&[(&get, got()), (&Op::Delete(keys.clone()), nothing)], 0, &keys, Revision(9)),
            Some(Revision(9))
        );
    }
}
