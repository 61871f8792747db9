//! What a read returns.

use std::ops::Bound;

use bytes::Bytes;

use super::list::list;
use super::operations::{Evaluation, Origin, Rules};
use super::page::{Budget, check_results};
use super::survey::survey;
use crate::compaction::Timeline;
use crate::encoding::encoded;
use crate::model::{LeaseId, LeasePage, Op, OpResult, Outline, Read, Refusal, Stamp};
use crate::store::Store;

/// The result of a read.
pub(crate) struct Results {
    /// In the form that the read expects.
    pub(crate) payload: Bytes,
    /// Whether its client goes on reading at the same revisions.
    pub(crate) continues: bool,
}

/// Reads the store. Also returns how many keys it visited.
pub(crate) fn read(store: &Store, timeline: &Timeline, read: &Read, now: Stamp) -> (Result<Results, Refusal>, usize) {
    let mut budget =
        if matches!(read, Read::List { .. } | Read::Survey(_)) { Budget::OF_LISTINGS } else { Budget::OF_OP };
    let last = |results: Vec<OpResult>| {
        Ok(Results { payload: check_results(OpResult::to_payload(&results))?, continues: false })
    };
    let results = match read {
        Read::Op(op) => run(store, op.clone(), false, &mut budget).and_then(last),
        Read::Past(get, revision) => run(store, Op::GetAt(get.clone(), *revision), false, &mut budget).and_then(last),
        Read::Lease { id, keys_from } => {
            lease(store, *id, keys_from.as_deref(), now, &mut budget).and_then(|lease| last(vec![lease]))
        }
        Read::Outlined(op, _) => run(store, op.clone(), true, &mut budget).map(|results| {
            let outline = Outline::new(results, Vec::new(), false);
            Results { payload: outline.to_payload(), continues: outline.has_reads }
        }),
        Read::List { listings, keeps_pin, pin: _ } => list(store, listings, &mut budget).map(|pages| {
            let complete = pages.iter().zip(listings).filter(|(page, listing)| page.completes(listing)).count();
            Results { payload: encoded(&pages), continues: *keeps_pin || complete < listings.len() }
        }),
        Read::Survey(wanted) => {
            Ok(Results { payload: encoded(&survey(store, timeline, wanted, now, &mut budget)), continues: false })
        }
    };
    (results, budget.visited.max(1))
}

/// Runs an operation in one piece, so its comparisons are bounded. A client sends one with larger ones through the log.
fn run(store: &Store, op: Op, defers_reads: bool, budget: &mut Budget) -> Result<Vec<OpResult>, Refusal> {
    if !op.only_reads() {
        return Err(Refusal::Unreadable);
    }
    op.validate()?;
    let rules = Rules { origin: Origin::Model, is_whole: false, defers_reads, order_kept_by: None, budget: *budget };
    let mut evaluation = Evaluation::new(op, rules);
    // Only puts look at the time.
    let has_run = evaluation.advance(store, Stamp::default(), &mut Budget::of_slice(usize::MAX));
    *budget = evaluation.rules.budget;
    has_run.map(|_| evaluation.results)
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
