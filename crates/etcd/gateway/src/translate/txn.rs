//! Transactions. A put and a deletion are transactions of one operation.
//!
//! The previous values of `prev_kv` are read by an operation before the write.

use std::collections::BTreeSet;

use bytes::Bytes;
use etcd_api::{
    DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, Status, TxnRequest, compare_result, compare_target,
};
use kv_client::{Compare, Condition, Get, Keys, Op, Put, PutLease, Relation, Revision, Test, Txn};

use super::{errors, keys, lease_id, range, revision};

/// The default for the most comparisons, and operations of a branch, as in etcd. A nested transaction has what its parent leaves.
pub(crate) const MAX_OPERATIONS: usize = 128;

/// A transaction whose reads are part of its reply, as a cluster below feature level 4 runs it.
#[derive(Debug)]
pub struct Plan<'r> {
    /// The native transaction.
    pub txn: Txn,
    /// The reads of the past, of all branches.
    pub past: Vec<&'r RangeRequest>,
}

/// One operation of a request.
pub(crate) enum Kind<'r> {
    Range(&'r RangeRequest),
    Put(&'r PutRequest),
    Delete(&'r DeleteRangeRequest),
    Txn(&'r TxnRequest),
}

pub(crate) fn kind(op: &RequestOp) -> Result<Kind<'_>, Status> {
    (op.request_range.as_deref().map(Kind::Range))
        .or(op.request_put.as_deref().map(Kind::Put))
        .or(op.request_delete_range.as_deref().map(Kind::Delete))
        .or(op.request_txn.as_deref().map(Kind::Txn))
        .ok_or(errors::KEY_NOT_FOUND)
}

/// Translates a transaction whose reads are done afterwards, so that they only name their keys.
pub(crate) fn operation(request: &TxnRequest, max_operations: usize) -> Result<Op, Status> {
    let mut read = |get: Get, range: Option<&RangeRequest>| {
        let get = Get { limit: 0, count: false, ..get };
        match range.map_or(0, |range| range.revision) {
            0 => vec![Op::Get(get)],
            past @ 1.. => vec![Op::GetAt(get, Revision(past.cast_unsigned()))],
            // In a transaction etcd reads the present for a negative revision, unless that is below the compacted one. Before the
            // first compaction that is -1.
            negative => vec![Op::GetAt(get.clone(), Revision((negative == -1).into())), Op::Get(get)],
        }
    };
    checked(request, max_operations, &mut read).map(Op::Txn)
}

/// Translates a transaction with its reads, except for those of the past.
///
/// # Errors
/// If etcd would reject it.
pub fn plan(request: &TxnRequest) -> Result<Plan<'_>, Status> {
    let mut past = Vec::new();
    let txn = checked(request, MAX_OPERATIONS, &mut |get, range| {
        let of_past = range.filter(|range| revision(range.revision).is_some());
        past.extend(of_past);
        if of_past.is_none() { vec![Op::Get(get)] } else { Vec::new() }
    })?;
    Ok(Plan { txn, past })
}

/// Makes the operations for a read, which a range has asked for, or else `prev_kv`.
type Read<'a, 'r> = &'a mut dyn FnMut(Get, Option<&'r RangeRequest>) -> Vec<Op>;

fn checked<'r>(request: &'r TxnRequest, max_operations: usize, read: Read<'_, 'r>) -> Result<Txn, Status> {
    let txn = txn(request, max_operations, read)?;
    writes(&request.success)?;
    writes(&request.failure)?;
    Ok(txn)
}

fn txn<'r>(request: &'r TxnRequest, limit: usize, read: Read<'_, 'r>) -> Result<Txn, Status> {
    let longest = request.compare.len().max(request.success.len()).max(request.failure.len());
    let left = limit.checked_sub(longest).ok_or(errors::TOO_MANY_OPS)?;
    let mut compares = Vec::new();
    request.compare.iter().try_for_each(|compare| add_compare(compare, &mut compares))?;
    let mut branch = |requests: &'r [RequestOp]| {
        let mut ops = Vec::new();
        for request in requests {
            match kind(request)? {
                Kind::Range(range) => ops.extend(read(range::get(range)?, Some(range))),
                Kind::Put(request) => {
                    if request.prev_kv {
                        ops.extend(read(Get::all(Keys::Key(request.key.clone())), None));
                    }
                    ops.push(Op::Put(put(request)?));
                }
                Kind::Delete(request) if request.key.is_empty() => return Err(errors::EMPTY_KEY),
                Kind::Delete(request) => {
                    let keys = keys(&request.key, &request.range_end);
                    if request.prev_kv {
                        ops.extend(read(Get::all(keys.clone()), None));
                    }
                    ops.push(Op::Delete(keys));
                }
                Kind::Txn(nested) => ops.push(Op::Txn(txn(nested, left, read)?)),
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
    let keys = keys(&compare.key, &compare.range_end);
    // It still names its keys, so it needs the right to read them.
    let constant = |holds| Test::Version(if holds { Relation::GreaterOrEqual } else { Relation::Less }, 0);

    let relation = match compare.result {
        compare_result::EQUAL => Relation::Equal,
        compare_result::GREATER => Relation::Greater,
        compare_result::LESS => Relation::Less,
        compare_result::NOT_EQUAL => Relation::NotEqual,
        // In etcd an unknown relation holds for whatever there is to compare.
        _ => {
            let test = if compare.target == compare_target::VALUE { Test::Present } else { constant(true) };
            compares.push(Compare::new(keys, test));
            return Ok(());
        }
    };

    // No version or revision is negative.
    let with = |expected: i64, test: fn(Relation, u64) -> Test| match (u64::try_from(expected), relation) {
        (Ok(expected), _) => Condition::Test(test(relation, expected)),
        (Err(_), Relation::Greater | Relation::NotEqual) => Condition::Test(test(Relation::GreaterOrEqual, 0)),
        (Err(_), _) => Condition::Test(test(Relation::Less, 0)),
    };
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
        // In etcd an unknown target equals everything.
        _ => Condition::Test(constant(relation == Relation::Equal)),
    };
    compares.push(Compare { keys, condition });
    Ok(())
}

/// What the operations of a branch may write.
#[derive(Default)]
struct Writes<'r> {
    puts: BTreeSet<&'r Bytes>,
    deletions: Vec<&'r DeleteRangeRequest>,
}

impl<'r> Writes<'r> {
    /// Adds puts, none of which may be of a key that is written already.
    fn add(&mut self, puts: BTreeSet<&'r Bytes>) -> Result<(), Status> {
        // As in etcd, the end of a deletion counts as a key even where it stands for no end.
        let is_hit = |DeleteRangeRequest { key, range_end, .. }: &&DeleteRangeRequest| {
            puts.range::<Bytes, _>(key..)
                .next()
                .is_some_and(|put| if range_end.is_empty() { *put == key } else { *put < range_end })
        };
        if self.deletions.iter().any(is_hit) || !self.puts.is_disjoint(&puts) {
            return Err(errors::DUPLICATE_KEY);
        }
        self.puts.extend(puts);
        Ok(())
    }
}

/// Rejects a branch that puts a key and writes it again, exactly where etcd does. Like etcd, it lets a nested transaction delete
/// what an earlier nested one has put.
fn writes(branch: &[RequestOp]) -> Result<Writes<'_>, Status> {
    let deletions = branch.iter().filter_map(|op| op.request_delete_range.as_deref()).collect();
    let mut all = Writes { deletions, ..Writes::default() };
    for nested in branch.iter().filter_map(|op| op.request_txn.as_deref()) {
        let (mut one, other) = (writes(&nested.success)?, writes(&nested.failure)?);
        // Its two branches never both run.
        one.puts.extend(other.puts);
        all.add(one.puts)?;
        all.deletions.extend(one.deletions.into_iter().chain(other.deletions));
    }
    let mut puts = BTreeSet::new();
    if !branch.iter().filter_map(|op| op.request_put.as_deref()).all(|put| puts.insert(&put.key)) {
        return Err(errors::DUPLICATE_KEY);
    }
    all.add(puts).map(|()| all)
}

/// Whether a transaction has reads, and all of them allow a stale state.
pub(crate) fn is_serializable(request: &TxnRequest) -> bool {
    let mut ops = request.success.iter().chain(&request.failure).peekable();
    ops.peek().is_some() && ops.all(|op| op.request_range.as_ref().is_some_and(|range| range.serializable))
}

#[cfg(test)]
mod tests {
    use etcd_api::Message;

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
    fn the_overlaps_that_etcd_accepts_are_accepted() {
        let from_a_on = r#"{"request_delete_range": {"key": "YQ==", "range_end": "AA=="}}"#;
        assert_eq!(verdict(&[from_a_on, PUT_A]), Ok(()));
        assert_eq!(verdict(&[&nested(PUT_A, ""), &nested(DELETE_A_TO_C, "")]), Ok(()));
        assert_eq!(verdict(&[&nested(DELETE_A_TO_C, ""), &nested(PUT_A, "")]), Err(errors::DUPLICATE_KEY));
    }
}
