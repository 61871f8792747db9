//! The writes that may take longer than one slice.
//!
//! A task does about as much as the slice allows ([`Store::keys_left`]), and continues in the next one. Nothing else changes the
//! store in between, and what a task does never depends on where its slices end: replicas may slice it differently.
//!
//! An operation has two stages. First it runs on a draft, and may be refused. Then the draft becomes one revision.

use bytes::Bytes;

use super::edits::Edits;
use super::lease::Endings;
use super::operations::{Evaluation, Origin, Rules};
use super::page::{Budget, check_results};
use crate::model::{LeaseId, MAX_WRITTEN_BYTES, Op, OpResult, Outline, Part, Refusal, Revision, Stamp, check_size};
use crate::store::Store;

/// What a write has done.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Written {
    /// An operation has run, and has these encoded results. It has not succeeded if it is a transaction whose comparisons failed.
    Ran {
        succeeded: bool,
        results: Bytes,
    },
    /// An operation has run for a command, which has its own form of results.
    Listed(Vec<OpResult>),
    Granted {
        id: LeaseId,
        ttl_ms: u64,
    },
    /// Leases have ended with so many keys. Below feature level 4 there may be `more`.
    Ended {
        keys: u64,
        more: bool,
    },
    /// Whether a write that has no other result was possible.
    Stored(bool),
    /// So many revisions were compacted. Below feature level 4 there may be `more`.
    Compacted {
        revisions: u64,
        more: bool,
    },
}

/// A write that has begun.
pub(crate) enum Begun<T> {
    Done(T),
    Task(Task),
}

/// What is left to do of a write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Task(Stage);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Stage {
    Evaluating(Box<Evaluation>),
    Editing(Edits, Written),
    Ending(Endings),
    Compacting { from: Revision, to: Revision },
}

impl Task {
    pub(crate) fn run(op: Op, rules: Rules) -> Self {
        Self(Stage::Evaluating(Box::new(Evaluation::new(op, rules))))
    }

    pub(super) const fn end(endings: Endings) -> Self {
        Self(Stage::Ending(endings))
    }

    pub(super) const fn compact(store: &Store, to: Revision) -> Self {
        Self(Stage::Compacting { from: store.oldest(), to })
    }

    /// Does one slice of it, at cluster time `now`. A refusal has changed no key.
    pub(crate) fn advance(self, store: &mut Store, now: Stamp) -> Result<Begun<Written>, Refusal> {
        let unfinished = match self.0 {
            Stage::Evaluating(mut evaluation) => {
                let mut slice = Budget::of_slice(store.keys_left());
                let has_run = evaluation.advance(store, now, &mut slice);
                store.charge(slice.visited);

                if has_run? {
                    return Self(decide(*evaluation, store, now)?).advance(store, now);
                }
                Stage::Evaluating(evaluation)
            }
            Stage::Editing(mut edits, written) => {
                if edits.advance(store) {
                    return Ok(Begun::Done(written));
                }
                Stage::Editing(edits, written)
            }
            Stage::Ending(mut endings) => match endings.advance(store) {
                Some(keys) => return Ok(Begun::Done(Written::Ended { keys, more: false })),
                None => Stage::Ending(endings),
            },
            Stage::Compacting { from, to } => {
                while store.oldest() < to && store.keys_left() > 0 {
                    store.compact(to, u64::MAX);
                }
                if store.oldest() >= to {
                    return Ok(Begun::Done(Written::Compacted { revisions: store.oldest().0 - from.0, more: false }));
                }
                Stage::Compacting { from, to }
            }
        };

        Ok(Begun::Task(Self(unfinished)))
    }
}

/// The last checks of an operation that has run on its draft. Once they have passed, its reply is certain.
fn decide(evaluation: Evaluation, store: &mut Store, now: Stamp) -> Result<Stage, Refusal> {
    let Evaluation { rules, mut draft, results, .. } = evaluation;
    let changes = draft.changes(store);
    let written = match rules.origin {
        Origin::Command => Written::Listed(results),
        Origin::Model => {
            if !rules.is_whole {
                check_size(Part::Value, draft.puts().map(|put| put.value.len()).sum(), MAX_WRITTEN_BYTES)?;
            }
            let succeeded = results.first() != Some(&OpResult::Txn { succeeded: false });
            let payload = if rules.defers_reads {
                Outline::new(results, std::mem::take(&mut draft.superseded), changes > 0).to_payload()
            } else {
                OpResult::to_payload(&results)
            };
            Written::Ran { succeeded, results: check_results(payload)? }
        }
    };

    draft.check_room(store)?;
    Ok(Stage::Editing(Edits::begin(store, draft, rules.order_kept_by, now), written))
}
