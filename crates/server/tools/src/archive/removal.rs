//! Finds what one entry has removed.
//!
//! For Redis data it follows the entry's changes. Comparing two states would miss a key that was deleted and created again.

use std::ops::Range;

use raftd_syntax::undo_file::Removal;
use redis_state::layout::{DATABASES, Head, Kind, Number, Region};
use redis_state::names::Signature;
use redis_state::{Change, Entry, Part, State, Tree};

use super::catalog::Catalog;
use super::forks;
use super::objects::Timeline;
use super::replay::Replay;
use crate::error::ToolError;

/// The first byte of the elements that are the entries of a stream. Its other elements belong to consumer groups.
const STREAM_ENTRIES: u8 = 1;

/// Applies the next entry, or the whole batch of Redis changes that it begins.
pub(super) fn of_next_entry(timeline: &Timeline, replay: &mut Replay<'_>) -> Result<Removal, ToolError> {
    let index = replay.last.index + 1;
    let refusal = |reason| {
        ToolError::Usage(format!("entry {index} {reason}; take an index from `raftd archive log --deletions`"))
    };
    let revision_before = replay.machine.store().revision();
    let redis_before = replay.machine.redis().clone();

    let catalog = Catalog::read(timeline)?;
    let mut batch = Batch::default();
    let mut store_keys = Vec::new();
    let mut progress = redis_before.progress();
    replay.has_stopped = false;
    replay.advance(&catalog, u64::MAX, &mut |applied, _| {
        let is_named = applied.entry.index == index;
        let store = applied.machine.store();
        if is_named && store.revision() != revision_before {
            let deletions = store.events(store.revision()).filter(|event| event.value().is_none());
            store_keys.extend(deletions.map(|event| Box::from(event.key())));
        }

        let has_progressed = std::mem::replace(&mut progress, applied.machine.redis().progress()) != progress;
        match Entry::decode(applied.command).filter(|_| has_progressed) {
            Some(Entry::Part(part)) if batch.is_open || (is_named && part.is_first) => batch.add(&part),
            // A new epoch discards an unfinished batch.
            Some(Entry::Begin) => batch = Batch::default(),
            Some(Entry::Part(_)) | None => {}
        }
        batch.is_open
    })?;
    if replay.last.index < index || batch.is_open {
        return Err(refusal("is not in the archive, or not completely"));
    }
    forks::check(timeline, &catalog, replay.last.index)?;

    let mut is_removed = removed_pairs(&redis_before, &batch.as_part());
    let (shrunk_heads, redis_keys) = complete_keys(redis_before.tree(), &mut is_removed);
    if store_keys.is_empty() && redis_keys == 0 {
        return Err(refusal("has removed nothing"));
    }
    store_keys.sort_unstable();
    let is_shared = redis_keys > 0 && Signature::of(&batch.as_part()).is_none();
    Ok(Removal { index, is_shared, store_keys, redis_pairs: ranges_of(&is_removed), shrunk_heads })
}

#[derive(Default)]
struct Batch {
    changes: Vec<u8>,
    /// Whether more parts are to come.
    is_open: bool,
}

impl Batch {
    fn add(&mut self, part: &Part<'_>) {
        self.changes.extend_from_slice(part.changes);
        self.is_open = !part.is_last;
    }

    fn as_part(&self) -> Part<'_> {
        Part { epoch: 0, number: 0, is_first: true, is_last: true, changes: &self.changes }
    }
}

/// Says for each rank in the map of `before` whether the batch deletes that pair.
fn removed_pairs(before: &State, batch: &Part<'_>) -> Vec<bool> {
    let old = before.tree();
    let mut is_removed = vec![false; old.len()];
    let mut draft = before.read_only_draft();
    for change in batch.changes() {
        match change {
            // A deletion counts pairs, so new keys matter, but no value does.
            Change::Put { key, .. } => _ = draft.put(key, &[]),
            Change::Splice { .. } | Change::Delete { count: 0, .. } => {}
            Change::Delete { key, count } => {
                let first = draft.tree().rank(key);
                let end = first.saturating_add(count);
                let next = draft.tree().pairs(end..usize::MAX).next().map_or(old.len(), |(next, _)| old.rank(next));
                is_removed.get_mut(old.rank(key)..next).unwrap_or_default().fill(true);
                draft.delete_ranks(first..end);
            }
        }
    }
    is_removed
}

/// Adds the pairs without which the removed ones make no sense. Returns the heads of the collections that have only shrunk, and
/// the number of all affected keys.
fn complete_keys(tree: &Tree, is_removed: &mut [bool]) -> (Vec<u64>, u64) {
    let mut shrunk_heads = Vec::new();
    let mut keys = 0;
    for database in 0..DATABASES {
        let heads = tree.rank(&[Region::Heads.of(database)])..tree.rank(&[Region::Elements.of(database)]);
        for (rank, (_, stored)) in heads.clone().zip(tree.pairs(heads)) {
            let is_deleted = is_removed.get(rank) == Some(&true);
            let Some((Head { kind, number: Some(number), .. }, _)) = Head::decode(stored) else {
                keys += u64::from(is_deleted);
                continue;
            };
            let rank_of = |number: Number, element: &[u8]| tree.rank(&number.key(database, element));
            let elements = rank_of(number, &[])..rank_of(Number(number.0 + 1), &[]);
            let contents = match kind {
                Kind::String => 0..0,
                Kind::Stream => rank_of(number, &[STREAM_ENTRIES])..rank_of(number, &[STREAM_ENTRIES + 1]),
                Kind::List | Kind::Hash | Kind::Set | Kind::SortedSet => elements.clone(),
            };
            if !is_deleted && !is_removed.get(contents).unwrap_or_default().contains(&true) {
                continue;
            }

            // A renamed key has left its elements in place, and a stream cannot be restored in part.
            let elements = is_removed.get_mut(elements).unwrap_or_default();
            if is_deleted || kind == Kind::Stream {
                elements.fill(true);
            } else if elements.contains(&false) {
                shrunk_heads.push(rank as u64);
            }
            is_removed.get_mut(rank..=rank).unwrap_or_default().fill(true);
            keys += 1;
        }
    }
    (shrunk_heads, keys)
}

fn ranges_of(is_removed: &[bool]) -> Vec<Range<u64>> {
    let mut ranges = Vec::new();
    let mut start = 0;
    for run in is_removed.chunk_by(PartialEq::eq) {
        let end = start + run.len() as u64;
        if run.first() == Some(&true) {
            ranges.push(start..end);
        }
        start = end;
    }
    ranges
}
