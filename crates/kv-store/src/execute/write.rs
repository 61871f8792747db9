//! What a write does.

use super::import::import;
use super::lease::Endings;
use super::old_levels;
use super::operations::{Origin, Rules};
use super::rules::{check_lease_count, check_revision, ttl_ns};
use super::task::{Begun, Task, Written};
use crate::model::{LeaseEnd, LeaseId, MAX_OP_TTL_MS, Refusal, Revision, Stamp, Write};
use crate::store::Store;

/// Begins a write at cluster time `now` and this feature level, or refuses it and changes no key.
pub(crate) fn write(store: &mut Store, write: Write, now: Stamp, level: u32) -> Result<Begun<Written>, Refusal> {
    store.begin_ops();

    let (op, defers_reads) = match write {
        Write::Op(op) => (op, false),
        Write::Outlined(op, _) => (op, true),
        Write::GrantLease { id, ttl_ms } => return grant(store, id, ttl_ms, now).map(Begun::Done),
        Write::Compact(revision) => return compact(store, revision, level),
        Write::Import(part) => return import(store, &part, now).map(|()| Begun::Done(Written::Stored(true))),
        Write::Roster(change) => return Ok(Begun::Done(Written::Stored(store.roster_mut().change(*change)))),
    };

    op.validate_at(level)?;
    Ok(Begun::Task(Task::run(op, Rules { defers_reads, ..Rules::of(Origin::Model, level) })))
}

/// Begins to delete the keys of a lease, and then the lease.
pub(crate) fn revoke_lease(store: &mut Store, id: LeaseId, level: u32) -> Result<Begun<Written>, Refusal> {
    store.leases().get(id).ok_or(Refusal::NoSuchLease { id })?;
    if old_levels::apply_at(level) {
        let (keys, more) = old_levels::revoke_lease(store, id);
        return Ok(Begun::Done(Written::Ended { keys, more }));
    }

    Ok(Begun::Task(Task::end(Endings::new(vec![id], LeaseEnd::Revoked))))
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

fn compact(store: &mut Store, revision: Revision, level: u32) -> Result<Begun<Written>, Refusal> {
    let oldest = store.oldest();
    // To compact up to the oldest revision again is an error, unless that is the first.
    if revision <= oldest && oldest > Revision(1) {
        return Err(Refusal::Compacted { oldest });
    }
    check_revision(store, revision.max(oldest))?;

    if old_levels::apply_at(level) {
        let (revisions, more) = old_levels::compact(store, revision);
        return Ok(Begun::Done(Written::Compacted { revisions, more }));
    }

    Ok(Begun::Task(Task::compact(store, revision)))
}
