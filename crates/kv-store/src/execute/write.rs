//! What a write does.

use bytes::Bytes;

use super::operations::Draft;
use super::page::{Budget, encode_results};
use super::rules::{check_lease_count, check_revision, ttl_ns};
use crate::model::{
    LeaseId, MAX_OP_TTL_MS, MAX_WRITTEN_BYTES, Op, OpResult, Part, Refusal, Revision, Stamp, Write, check_size,
};
use crate::store::Store;

/// What a write has done.
pub(crate) enum Written {
    /// An operation has run, and has these encoded results. It has not succeeded if it is a transaction whose comparisons failed.
    Ran {
        succeeded: bool,
        results: Bytes,
    },
    Granted {
        id: LeaseId,
        ttl_ms: u64,
    },
    /// So many revisions were compacted, and perhaps `more` are left to do.
    Compacted {
        revisions: u64,
        more: bool,
    },
}

/// Applies a write as one revision at cluster time `now`, or refuses it and changes no key.
pub(crate) fn write(store: &mut Store, write: &Write, now: Stamp) -> Result<Written, Refusal> {
    store.begin_ops();
    match *write {
        Write::Op(ref op) => run(store, op, now),
        Write::GrantLease { id, ttl_ms } => grant(store, id, ttl_ms, now),
        Write::Compact(revision) => compact(store, revision),
    }
}

fn run(store: &mut Store, op: &Op, now: Stamp) -> Result<Written, Refusal> {
    op.validate()?;
    let (mut draft, mut results) = (Draft::new(store, now, Budget::OF_OP), Vec::new());
    let ran = draft.run(op, &mut results);
    let (visited, writes) = (draft.budget.visited, draft.into_writes());
    store.charge(visited);
    ran?;
    check_size(Part::Value, writes.value_bytes(), MAX_WRITTEN_BYTES)?;
    let payload = encode_results(&results)?;
    writes.commit(store, now)?;
    let succeeded = results.first() != Some(&OpResult::Txn { succeeded: false });
    Ok(Written::Ran { succeeded, results: payload })
}

fn grant(store: &mut Store, id: Option<LeaseId>, ttl_ms: u64, now: Stamp) -> Result<Written, Refusal> {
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
    Ok(Written::Granted { id, ttl_ms })
}

fn compact(store: &mut Store, revision: Revision) -> Result<Written, Refusal> {
    let oldest = store.oldest();
    // To compact up to the oldest revision again is an error, unless that is the first.
    if revision <= oldest && oldest > Revision(1) {
        return Err(Refusal::Compacted { oldest });
    }
    check_revision(store, revision.max(oldest))?;
    store.compact(revision, u64::MAX);
    Ok(Written::Compacted { revisions: store.oldest().0 - oldest.0, more: store.oldest() < revision })
}
