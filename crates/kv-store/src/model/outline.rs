//! The small reply to a transaction, and how its reads follow from that.
//!
//! What a transaction reads is in the history: a key that it had not written yet is as it was at the revision before, and one that
//! it had put is as it is at the transaction's own. So the reply says only what the request does not imply, and the client reads the
//! rest from its node. Sessions keep a few bytes, and no result passes through the leader.

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::overlay::{Overlay, Piece};
use super::{At, KeyValue, Keys, Op, OpResult, Page, Revision, Span};
use crate::encoding::encoded;

/// The first byte of an outline. That of a list of results is its length, which is never 0.
const MARK: u8 = 0;

/// What became of an operation, without its reads. A stable wire and disk format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outline {
    /// Whether any read ran.
    pub has_reads: bool,
    /// Whether it has made a revision.
    pub has_changed: bool,
    /// The results of everything but reads and puts, in order.
    facts: Vec<OpResult>,
    /// The puts that a read may have seen and that were replaced later, by their places. No revision has these.
    superseded: Vec<(usize, KeyValue)>,
}

impl Outline {
    pub(crate) fn new(mut results: Vec<OpResult>, superseded: Vec<(usize, KeyValue)>, has_changed: bool) -> Self {
        let has_reads = results.iter().any(|result| matches!(result, OpResult::Got(_)));
        results.retain(|result| !matches!(result, OpResult::Got(_) | OpResult::Put));
        Self { has_reads, has_changed, facts: results, superseded }
    }

    /// The outline of results that came with their reads, from below feature level 4.
    pub fn of_results(results: &[OpResult]) -> Self {
        // Every result counts as a change unless it is known not to be one.
        let is_idle = |result: &OpResult| {
            matches!(result, OpResult::Got(_) | OpResult::Txn { .. } | OpResult::Deleted { keys: 0, .. })
        };
        Self::new(results.to_vec(), Vec::new(), !results.iter().all(is_idle))
    }

    /// The results of everything but reads and puts.
    pub(crate) fn facts(&self) -> &[OpResult] {
        &self.facts
    }

    pub(crate) fn to_payload(&self) -> Bytes {
        encoded(&(MARK, self))
    }

    /// Reads the payload of a response; `None` if it is no outline.
    pub fn from_payload(payload: &[u8]) -> Option<Self> {
        postcard::from_bytes(payload.strip_prefix(&[MARK])?).ok()
    }

    /// The parts of `op` that ran, in order, each with its result. That of a read is an empty page. `None` if this is the
    /// outline of another operation.
    pub fn steps<'o>(&self, op: &'o Op) -> Option<Vec<(&'o Op, OpResult)>> {
        let (mut facts, mut rest, mut steps) = (self.facts.iter(), vec![op], Vec::new());
        while let Some(op) = rest.pop() {
            let result = match op {
                Op::Get(_) | Op::GetAt(..) => OpResult::Got(Page::default()),
                Op::Put(_) => OpResult::Put,
                Op::Delete(_) => facts.next().filter(|fact| matches!(fact, OpResult::Deleted { .. }))?.clone(),
                Op::Increment { .. } => facts.next().filter(|fact| matches!(fact, OpResult::Incremented(_)))?.clone(),
                Op::Txn(txn) => {
                    let &OpResult::Txn { succeeded } = facts.next()? else { return None };
                    rest.extend(if succeeded { &txn.then } else { &txn.otherwise }.iter().rev());
                    OpResult::Txn { succeeded }
                }
            };
            steps.push((op, result));
        }
        facts.next().is_none().then_some(steps)
    }
}

/// The writes of a transaction that has run. The state between any two of its operations follows from them.
#[derive(Debug)]
pub struct Trail {
    before: Revision,
    after: Revision,
    /// For each key that was written individually: the places of those operations, and whether each was a put.
    single: BTreeMap<Bytes, Vec<(usize, bool)>>,
    /// The deleted ranges, with their places.
    ranges: Vec<(usize, Keys)>,
    superseded: BTreeMap<usize, KeyValue>,
}

impl Trail {
    /// The trail of the [`Outline::steps`] of a transaction, after which the store was at revision `after`.
    pub fn new(steps: &[(&Op, OpResult)], outline: Outline, after: Revision) -> Self {
        let before = if outline.has_changed { after.previous() } else { after };
        let superseded = outline.superseded.into_iter().collect();
        let mut trail = Self { before, after, single: BTreeMap::new(), ranges: Vec::new(), superseded };
        for (place, (op, _)) in steps.iter().enumerate() {
            match op.keys_written() {
                Some((Keys::Key(key), is_put)) => trail.single.entry(key).or_default().push((place, is_put)),
                Some((keys, _)) => trail.ranges.push((place, keys)),
                None => {}
            }
        }
        trail
    }

    /// Where to find `keys` as the operation at `place` saw them, in key order.
    pub fn spans(&self, place: usize, keys: &Keys) -> Vec<Span> {
        let single = self.single.range::<[u8], _>((Bound::Included(&**keys.start()), Bound::Unbounded));
        let single = single
            .take_while(|(key, _)| keys.contains(key))
            .flat_map(|(key, writes)| writes.iter().map(|&(place, is_put)| (place, Keys::Key(key.clone()), is_put)));
        let ranges = self.ranges.iter().take_while(|(at, _)| *at < place).filter(|(_, other)| other.overlaps(keys));
        let mut writes: Vec<_> = single.chain(ranges.map(|(place, keys)| (*place, keys.clone(), false))).collect();
        writes.retain(|(at, _, _)| *at < place);
        writes.sort_by_key(|(place, _, _)| *place);

        let mut overlay = Overlay::default();
        for (place, keys, is_put) in writes {
            if is_put {
                overlay.set(keys.start().clone(), place, Some(()));
            } else {
                overlay.delete(&keys, place);
            }
        }
        let span = |piece: Piece<'_, ()>| match piece {
            Piece::Untouched(keys) => Some(Span::Stored(keys, At::Pinned(self.before))),
            Piece::Edited(edit) => edit.written.map(|()| match self.superseded.get(&edit.place) {
                Some(known) => Span::Known(known.clone()),
                None => Span::Stored(edit.keys.clone(), At::Pinned(self.after)),
            }),
        };
        overlay.pieces(keys).filter_map(span).collect()
    }
}
