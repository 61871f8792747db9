//! Whether a clone of the cluster has written to its archive.
//!
//! A clone has the cluster's ID, and continues its log as a restarted cluster would. But from then on the two give each index
//! another stamp. So it suffices to compare the objects at the few indices where a chain of them ends.
//!
//! A lock in the storage would keep a clone out, but it would need conditional writes and a clock, and forbid a second
//! archiver.

use std::collections::{BTreeMap, BTreeSet};

use kv_store::protocol::EntryMark;

use super::catalog::Catalog;
use super::name::Name;
use super::objects::{DatedPage, Timeline, if_sound};
use crate::error::ToolError;

/// Two objects that have different entries at an index.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error(
    "a clone of the cluster has written to this archive: {one} and {other} differ in entry {index}. Give the clone another \
     archive, and move its objects away: their names have -{} or -{}, whichever its archiver has logged as `writer`",
    one.writer(), other.writer()
)]
pub(super) struct Fork {
    index: u64,
    pub(super) one: Name,
    pub(super) other: Name,
}

/// Checks that the archive has one history up to the index `last`.
pub(super) fn check(timeline: &Timeline, catalog: &Catalog, last: u64) -> Result<(), ToolError> {
    find(timeline, catalog, last)?.map_or(Ok(()), |fork| Err(ToolError::damaged(fork)))
}

pub(super) fn find(timeline: &Timeline, catalog: &Catalog, last: u64) -> Result<Option<Fork>, ToolError> {
    let mut indices = chain_ends(catalog);
    indices.insert(last);
    for &index in indices.range(..=last) {
        let logs = catalog.logs.iter().filter(|log| (log.first..=log.last).contains(&index)).copied().map(Name::Log);
        let bases = catalog.bases.iter().filter(|base| base.index == index).copied().map(Name::Base);
        let holders = Vec::from_iter(logs.chain(bases));
        let is_shared = holders.array_windows().any(|[one, other]| one.writer() != other.writer());
        if is_shared && let Some(fork) = compare(timeline, &holders, index)? {
            return Ok(Some(fork));
        }
    }
    Ok(None)
}

/// The indices of the bases, and those at which more objects of the log end than go on.
fn chain_ends(catalog: &Catalog) -> BTreeSet<u64> {
    let mut surplus: BTreeMap<u64, i32> = BTreeMap::new();
    for log in &catalog.logs {
        *surplus.entry(log.last).or_default() += 1;
        *surplus.entry(log.first - 1).or_default() -= 1;
    }
    surplus.retain(|_, ends| *ends > 0);
    surplus.into_keys().chain(catalog.bases.iter().map(|base| base.index)).collect()
}

fn compare(timeline: &Timeline, holders: &[Name], index: u64) -> Result<Option<Fork>, ToolError> {
    let mut first = None;
    for &other in holders {
        let Some(entry) = if_sound(entry_in(timeline, other, index))?.flatten() else { continue };
        let (one, expected) = *first.get_or_insert((other, entry));
        if entry != expected {
            return Ok(Some(Fork { index, one, other }));
        }
    }
    Ok(None)
}

fn entry_in(timeline: &Timeline, name: Name, index: u64) -> Result<Option<EntryMark>, ToolError> {
    Ok(match name {
        Name::Log(log) => timeline.log(log)?.iter().flat_map(DatedPage::marks).find(|entry| entry.index == index),
        Name::Base(base) | Name::Piece(base, _) => Some(timeline.base(base)?.label.last),
    })
}
