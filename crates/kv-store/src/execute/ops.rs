//! The writes and reads of [`crate::ops`].

use std::ops::Bound;

use bytes::Bytes;

use super::draft::Draft;
use super::page::{Budget, Listed};
use super::rules::{NS_PER_MS, check_lease_count, ttl_ns};
use crate::model::{
    Get, LeaseId, LeaseInfo, LeasePage, MAX_OP_TTL_MS, MAX_RESULT_BYTES, MAX_WRITTEN_BYTES, Op, OpResult, Part, Read,
    Refusal, Revision, Stamp, Write, check_size,
};
use crate::store::Store;
use crate::v1::{Effect, Outcome};

/// Applies a write as one revision, or refuses it and changes no key. Returns its encoded results with the outcome.
pub(crate) fn write(store: &mut Store, write: &Write, now: Stamp) -> Result<(Outcome, Bytes), Refusal> {
    store.begin_ops();
    let (effect, results) = match *write {
        Write::Op(ref op) => run(store, op, now)?,
        Write::GrantLease { id, ttl_ms } => (grant(store, id, ttl_ms, now)?, Bytes::new()),
        Write::Compact(revision) => (compact(store, revision)?, Bytes::new()),
    };
    Ok((Outcome { revision: store.revision(), effect }, results))
}

fn run(store: &mut Store, op: &Op, now: Stamp) -> Result<(Effect, Bytes), Refusal> {
    op.validate()?;
    let (mut draft, mut results) = (Draft::new(store, now, Budget::OF_OP), Vec::new());
    let ran = draft.run(op, &mut results);
    let (visited, writes) = (draft.budget.visited, draft.into_writes());
    store.charge(visited);
    ran?;
    check_size(Part::Value, writes.value_bytes(), MAX_WRITTEN_BYTES)?;
    let payload = encode(&results)?;
    writes.commit(store, now)?;
    let succeeded = results.first() != Some(&OpResult::Txn { succeeded: false });
    Ok((Effect::Transacted { succeeded, results: Vec::new() }, payload))
}

/// The budget does not count where each page continues, and a transaction can have a thousand pages.
fn encode(results: &[OpResult]) -> Result<Bytes, Refusal> {
    Some(OpResult::to_payload(results))
        .filter(|payload| payload.len() <= MAX_RESULT_BYTES)
        .ok_or(Refusal::AnswerTooLarge)
}

fn grant(store: &mut Store, id: Option<LeaseId>, ttl_ms: u64, now: Stamp) -> Result<Effect, Refusal> {
    let ttl_ns = ttl_ns(ttl_ms, MAX_OP_TTL_MS)?;
    check_lease_count(store.leases().len())?;
    if let Some(id) = id.filter(|id| store.leases().get(*id).is_some()) {
        return Err(Refusal::LeaseExists { id });
    }
    let mut drawn = 0;
    let unused = store.leases().draw_id(&mut drawn);
    let id = id.unwrap_or(unused);
    store.leases_mut().skip(drawn);
    store.leases_mut().insert(id, ttl_ns, now, false);
    Ok(Effect::Leased { id, ttl_ms })
}

fn compact(store: &mut Store, revision: Revision) -> Result<Effect, Refusal> {
    let oldest = store.oldest();
    // To compact up to the oldest revision again is an error, unless that is the first.
    if revision <= oldest && oldest > Revision(1) {
        return Err(Refusal::Compacted { oldest });
    }
    check_revision(store, revision.max(oldest))?;
    store.compact(revision, u64::MAX);
    Ok(Effect::Deleted { keys: store.oldest().0 - oldest.0, more: store.oldest() < revision })
}

fn check_revision(store: &Store, revision: Revision) -> Result<(), Refusal> {
    let (oldest, current) = (store.oldest(), store.revision());
    if revision < oldest {
        return Err(Refusal::Compacted { oldest });
    }
    if revision > current { Err(Refusal::FutureRevision { current }) } else { Ok(()) }
}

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
    (done.and_then(|()| encode(&results)), draft.budget.visited.max(1))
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
    let (ttl_ms, left_ms) = (lease.ttl_ns / NS_PER_MS, lease.ends.0.saturating_sub(now.0) / NS_PER_MS);
    let info = LeaseInfo { id, ttl_ms, left_ms, keys: lease.keys.len() as u64 };
    let wanted =
        from.into_iter().flat_map(|from| lease.keys.range::<[u8], _>((Bound::Included(from), Bound::Unbounded)));
    let mut wanted = wanted.map(|key| Bytes::copy_from_slice(key.bytes())).peekable();
    let keys = std::iter::from_fn(|| wanted.next_if(|key| budget.visit(1) && budget.take(1, key.len()))).collect();
    Ok(OpResult::Lease(LeasePage { lease: info, keys, next: wanted.next() }))
}
