//! The preface of a snapshot: for each revision in the history that wrote out of key order, the order in which it did.
//!
//! Replicas need it to deliver the same events. A backup does not, because a restored cluster begins a new history, and the
//! programs of earlier releases could not verify one that had it. So the preface has a checksum of its own, and the stream
//! after it is a whole snapshot: a server cuts it off when it sends a backup. All numbers are little-endian.
//!
//! | bytes | field |
//! |---|---|
//! | 1 | 0x81 |
//! | 8 | n, the size of the orders |
//! | n | each order: its revision (8), increasing; r (4); r runs, each the first and the end place (4, 4) among its keys |
//! | 16 | XXH3-128 of all these bytes |

use std::ops::Range;

use bytes::{BufMut, Bytes};
use xxhash_rust::xxh3::{Xxh3, xxh3_128};

use super::fields::{Stop, array, content, number};
use super::{Damage, SnapshotError};
use crate::encoding::Reader;
use crate::model::{EventOrder, Revision};
use crate::store::{Notes, Store};

const MARKER: u8 = 0x81;
const HEADER_BYTES: usize = 1 + 8;
const CHECKSUM_BYTES: usize = 16;
const ORDER_HEADER_BYTES: usize = 8 + 4;
const RUN_BYTES: usize = 4 + 4;

/// The size of the preface of a snapshot, given its first piece; 0 if it has none.
#[must_use]
pub fn preface_bytes(first_piece: &[u8]) -> u64 {
    let Some(&[MARKER, size @ ..]) = first_piece.first_chunk::<HEADER_BYTES>() else { return 0 };
    u64::from_le_bytes(size).saturating_add((HEADER_BYTES + CHECKSUM_BYTES) as u64)
}

/// A preface that is being written. The cursor's view keeps its orders from being swept.
pub(super) struct Writing {
    /// Present until the first piece.
    header: Option<Vec<u8>>,
    /// The revisions that are left.
    revisions: Range<Revision>,
    checksum: Xxh3,
    is_done: bool,
}

impl Writing {
    /// `None` if the store has no orders.
    pub(super) fn begin(store: &Store) -> Option<Self> {
        let orders = store.replicated_orders(store.oldest());
        let size_bytes: usize = orders.map(|(_, runs)| ORDER_HEADER_BYTES + RUN_BYTES * runs.len()).sum();
        let header = [&[MARKER][..], &(size_bytes as u64).to_le_bytes()].concat();
        let revisions = store.oldest()..store.revision().next();
        (size_bytes > 0).then(|| Self { header: Some(header), revisions, checksum: Xxh3::new(), is_done: false })
    }

    pub(super) fn next_piece(&mut self, store: &Store, budget_bytes: usize) -> Option<Bytes> {
        if self.is_done {
            return None;
        }
        let mut piece = self.header.take().unwrap_or_default();
        let end = self.revisions.end;
        let mut orders = store.replicated_orders(self.revisions.start).take_while(|(at, _)| *at < end).peekable();
        while let Some((revision, runs)) = orders.next_if(|_| piece.len() < budget_bytes) {
            encode_order(revision, runs, &mut piece);
            self.revisions.start = revision.next();
        }
        self.checksum.update(&piece);
        self.is_done = orders.peek().is_none();
        if self.is_done {
            piece.put_u128_le(self.checksum.digest128());
        }
        Some(piece.into())
    }
}

fn encode_order(revision: Revision, runs: &[Range<u32>], out: &mut Vec<u8>) {
    out.put_u64_le(revision.0);
    out.put_u32_le(u32::try_from(runs.len()).expect("a revision has fewer than four billion keys"));
    for run in runs {
        out.put_u32_le(run.start);
        out.put_u32_le(run.end);
    }
}

/// Reads the preface, if one comes next.
pub(super) fn take(reader: &mut Reader<'_>) -> Result<Option<Notes<EventOrder>>, Stop> {
    let start = reader.rest;
    if start.first() != Some(&MARKER) {
        return Ok(None);
    }
    let [_marker] = array(reader)?;
    let size_bytes = usize::try_from(number(reader)?).map_err(|_| Damage::EventOrders)?;
    let mut orders = Reader { rest: content(reader, size_bytes)? };
    let (checked, _) = start.split_at(HEADER_BYTES + size_bytes);
    if array(reader).map(u128::from_le_bytes)? != xxh3_128(checked) {
        return Err(Stop::Refused(SnapshotError::WrongChecksum));
    }
    let mut notes = Notes::default();
    while !orders.rest.is_empty() {
        notes.0.push_back(take_order(&mut orders).ok_or(Damage::EventOrders)?);
    }
    let is_increasing = notes.0.iter().is_sorted_by(|one, next| one.0 < next.0);
    if notes.0.is_empty() || !is_increasing {
        return Err(Damage::EventOrders.into());
    }
    Ok(Some(notes))
}

fn take_order(reader: &mut Reader<'_>) -> Option<(Revision, EventOrder)> {
    let revision = Revision(number(reader).ok()?);
    let mut place = || array(reader).ok().map(u32::from_le_bytes);
    let count = place()?;
    let runs = (0..count).map(|_| Some(place()?..place()?)).collect::<Option<_>>()?;
    Some((revision, EventOrder(Some(runs))))
}

/// Whether each order names each key of its revision once. Watches rely on that.
pub(super) fn fits(orders: &Notes<EventOrder>, store: &Store) -> bool {
    orders.0.iter().all(|(revision, order)| {
        let mut runs = order.0.as_deref().unwrap_or_default().to_vec();
        runs.sort_unstable_by_key(|run| run.start);
        let end = runs.iter().try_fold(0, |end, run| (run.start == end && !run.is_empty()).then_some(run.end));
        runs.len() > 1 && end.map(|end| end as usize) == Some(store.changed_keys(*revision).len())
    })
}
