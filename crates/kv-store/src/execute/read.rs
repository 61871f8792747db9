//! What a read returns.

use std::ops::Bound;

use bytes::Bytes;

use super::operations::Draft;
use super::page::{Budget, Listed, encode_results};
use super::rules::check_revision;
use crate::model::{Get, LeaseId, LeasePage, OpResult, Read, Refusal, Revision, Stamp};
use crate::store::Store;

/// Reads the store. Returns the encoded results, and how many keys it visited.
pub(crate) fn read(store: &Store, read: &Read, now: Stamp) -> (Result<Bytes, Refusal>, usize) {
    let (mut draft, mut results) = (Draft::new(store, now, Budget::OF_OP), Vec::new());
    let done = match read {
        Read::Op(op) if op.only_reads() => op.validate().and_then(|()| draft.run(op, &mut results)),
        Read::Op(_) => Err(Refusal::Unreadable),
        Read::Past(get, revision) => past(store, get, *revision, &mut draft.budget).map(|got| results.push(got)),
        Read::Lease { id, keys_from } => {
            lease(store, *id, keys_from.as_deref(), now, &mut draft.budget).map(|lease| results.push(lease))
        }
    };
    (done.and_then(|()| encode_results(&results)), draft.budget.visited.max(1))
}

/// Never part of a write: where its page ends depends on what this replica has swept.
fn past(store: &Store, get: &Get, revision: Revision, budget: &mut Budget) -> Result<OpResult, Refusal> {
    check_revision(store, revision)?;
    let histories = store.histories(Bound::Included(get.keys.start()));
    let visits = histories.take_while(|(key, _)| get.keys.contains(key.bytes())).map(|(key, history)| {
        let (present, versions) = history.look_up(revision);
        (key.bytes(), present.map(Listed::Stored), versions)
    });
    Ok(OpResult::Got(budget.page(get, visits)))
}

fn lease(
    store: &Store,
    id: LeaseId,
    from: Option<&[u8]>,
    now: Stamp,
    budget: &mut Budget,
) -> Result<OpResult, Refusal> {
    let lease = store.leases().get(id).ok_or(Refusal::NoSuchLease { id })?;
    let wanted =
        from.into_iter().flat_map(|from| lease.keys.range::<[u8], _>((Bound::Included(from), Bound::Unbounded)));
    let mut wanted = wanted.map(|key| Bytes::copy_from_slice(key.bytes())).peekable();
    let keys = std::iter::from_fn(|| wanted.next_if(|key| budget.visit(1) && budget.take(1, key.len()))).collect();
    Ok(OpResult::Lease(LeasePage { lease: lease.info(id, now), keys, next: wanted.next() }))
}
