//! Deletes what is not needed to restore the period of `--keep`: all before the newest base that is older than that.

use std::time::Duration;

use crate::archive::catalog::Catalog;
use crate::archive::name::{BaseName, Name};
use crate::archive::objects::Timeline;
use crate::error::ToolError;

/// After this long, no other archiver is still working on an unfinished object or base.
const ABANDONED_AFTER: Duration = Duration::from_secs(24 * 3_600);

/// Returns how many objects it has deleted. Ages are counted from `checked`, a base that was just read back.
pub(in crate::archive) fn prune(timeline: &Timeline, checked: BaseName, keep: Duration) -> Result<usize, ToolError> {
    let catalog = Catalog::read(timeline)?;
    let Some(&(_, storage_now)) = catalog.bases.iter().find(|(base, _)| *base == checked) else { return Ok(0) };
    let own_now = timeline.base(checked)?.taken_at;

    let mut first_kept = 0;
    for (place, &(base, written_at)) in catalog.bases.iter().enumerate().take_while(|(_, (base, _))| *base != checked) {
        // A single clock that jumps must not cost the archive.
        let is_old = written_at <= storage_now.before(keep)
            && timeline.base(base).is_ok_and(|base| base.taken_at <= own_now.before(keep));
        if is_old {
            first_kept = place;
        }
    }
    let names: Vec<BaseName> = catalog.base_names().collect();
    let (old, kept) = names.split_at(first_kept);
    let first_index = kept.first().map_or(0, |base| base.index);

    let is_abandoned = |written_at| written_at <= storage_now.before(ABANDONED_AFTER);
    let pieces =
        catalog.pieces.iter().filter(|(base, _, at)| old.contains(base) || (!kept.contains(base) && is_abandoned(*at)));
    let logs = catalog.logs.iter().filter(|log| log.last <= first_index).map(|log| Name::Log(*log));
    let unused =
        pieces.map(|&(base, number, _)| Name::Piece(base, number)).chain(logs).map(|name| timeline.full_name(name));
    let unfinished =
        catalog.unfinished.iter().filter(|(_, at)| is_abandoned(*at)).map(|(name, _)| timeline.full_name(name));

    // The descriptions go first, so that an interruption leaves no base that lacks its pieces or its log.
    let descriptions: Vec<String> = old.iter().map(|base| timeline.full_name(Name::Base(*base))).collect();
    let mut deleted = 0;
    for names in [descriptions, unused.chain(unfinished).collect()] {
        deleted += names.len();
        timeline.archive.storage.delete(names).map_err(|error| timeline.archive.failure("delete in", error))?;
    }
    Ok(deleted)
}
