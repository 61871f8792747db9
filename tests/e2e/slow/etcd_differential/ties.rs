//! Sorted reads. etcd leaves the order of equal items undefined, and so also which of them a limit cuts off.
//!
//! Two responses alone do not show whether they differ only in that: one may have a key that the other has cut off, and with
//! `keys_only` neither has the values that it is sorted by. The check therefore needs the *candidates*, which are all the
//! items that etcd sorts.

use std::collections::HashSet;

use bytes::Bytes;
use etcd_api::*;

/// The read that returns the candidates of `read` in key order; `None` if `read` can have no ties.
pub(super) fn candidates_of(read: &RangeRequest) -> Option<RangeRequest> {
    let filters = [read.min_mod_revision, read.max_mod_revision, read.min_create_revision, read.max_create_revision];
    // Without an order or a filter, etcd fetches one key more than the limit, and sorts only those.
    let sorts_first_keys = read.sort_order == sort_order::NONE && filters == [0; 4] && read.limit > 0;
    (read.sort_target != sort_target::KEY && !read.count_only).then(|| RangeRequest {
        limit: if sorts_first_keys { read.limit + 1 } else { 0 },
        sort_order: sort_order::NONE,
        sort_target: sort_target::KEY,
        keys_only: false,
        ..read.clone()
    })
}

/// Gives etcd's response the items of raftd's, if etcd could have returned those as well.
pub(super) fn align(read: &RangeRequest, candidates: &[KeyValue], etcd: &mut RangeResponse, raftd: &RangeResponse) {
    let candidate =
        |item: &KeyValue| candidates.binary_search_by(|other| other.key.cmp(&item.key)).ok().map(|at| &candidates[at]);
    let mut seen = HashSet::new();
    let is_equivalent = |(theirs, ours): (&KeyValue, &KeyValue)| {
        let (Some(theirs), Some(whole)) = (candidate(theirs), candidate(ours)) else { return false };
        let value = if read.keys_only { Bytes::new() } else { whole.value.clone() };
        is_tie(read, theirs, whole) && *ours == KeyValue { value, ..whole.clone() } && seen.insert(ours.key.clone())
    };
    if etcd.kvs.len() == raftd.kvs.len() && etcd.kvs.iter().zip(&raftd.kvs).all(is_equivalent) {
        etcd.kvs.clone_from(&raftd.kvs);
    }
}

/// Aligns each sorted read of a transaction. The state between two operations cannot be read afterwards, so the transaction
/// itself must read the candidates, in the operation before.
pub(super) fn align_all(txn: &TxnRequest, etcd: &mut TxnResponse, raftd: &TxnResponse) {
    let ops = if etcd.succeeded { &txn.success } else { &txn.failure };
    for (index, (op, ours)) in ops.iter().zip(&raftd.responses).enumerate() {
        let (earlier, [theirs, ..]) = etcd.responses.split_at_mut(index) else { return };
        if let (Some(txn), Some(theirs), Some(ours)) = (&op.request_txn, &mut theirs.response_txn, &ours.response_txn) {
            align_all(txn, theirs, ours);
        }
        if let (Some(read), Some(theirs), Some(ours)) =
            (&op.request_range, &mut theirs.response_range, &ours.response_range)
            && let Some(candidates) = candidates_of(read)
        {
            assert_eq!(ops[index - 1].request_range.as_deref(), Some(&candidates), "the candidates are read first");
            align(read, &earlier[index - 1].response_range.as_ref().unwrap().kvs, theirs, ours);
        }
    }
}

fn is_tie(read: &RangeRequest, one: &KeyValue, other: &KeyValue) -> bool {
    match read.sort_target {
        sort_target::VERSION => one.version == other.version,
        sort_target::CREATE => one.create_revision == other.create_revision,
        sort_target::MOD => one.mod_revision == other.mod_revision,
        _ => one.value == other.value,
    }
}

#[test]
fn only_a_tie_may_take_the_place_of_an_item() {
    let item = |key: &'static str, version| KeyValue { key: key.into(), version, ..KeyValue::default() };
    let [a, b, c, d] = [item("a", 1), item("b", 2), item("c", 2), item("d", 2)];
    let candidates = [&a, &b, &c, &d].map(KeyValue::clone);
    let read = RangeRequest { sort_target: sort_target::VERSION, limit: 3, ..RangeRequest::default() };
    let response =
        |items: &[&KeyValue]| RangeResponse { kvs: items.iter().copied().cloned().collect(), ..Default::default() };
    for (items, is_accepted, case) in [
        (&[&a, &c, &b][..], true, "ties in another order"),
        (&[&a, &d, &b], true, "a tie that etcd has cut off"),
        (&[&b, &a, &c], false, "the wrong order"),
        (&[&a, &b, &b], false, "a key twice"),
        (&[&a, &b], false, "a key too few"),
        (&[&a, &b, &item("e", 2)], false, "a key that is not in the range"),
        (&[&a, &b, &KeyValue { lease: 7, ..d.clone() }], false, "a wrong field"),
    ] {
        let (mut etcd, raftd) = (response(&[&a, &b, &c]), response(items));
        align(&read, &candidates, &mut etcd, &raftd);
        assert_eq!(etcd == raftd, is_accepted, "{case}");
    }
}
