//! Deletes what is not needed to restore the period of `--keep`: all before the newest base that is older than that.
//!
//! Ages are in cluster time. That never jumps, and stops while there is no leader, so it can only err towards keeping more.

use std::time::Duration;

use super::catalog::Catalog;
use super::flags::PruneFlags;
use super::forks;
use super::name::{BaseName, Name};
use super::objects::{Timeline, if_sound};
use super::time::WallTime;
use crate::error::ToolError;
use crate::offline::output::note;
use crate::offline::to_stdout;

/// No write of one object takes so long. If a wrong clock deletes one in progress, its archiver repeats it.
const ABANDONED_AFTER: Duration = Duration::from_secs(24 * 3_600);

/// Runs `raftd archive prune`, which writes nothing and needs no cluster.
pub(super) fn run(timeline: &Timeline, flags: &PruneFlags) -> Result<(), ToolError> {
    let plan = Catalog::with_current(timeline, |catalog| {
        if catalog.bases.is_empty() {
            return Ok(Pruning::default());
        }
        forks::check(timeline, catalog, u64::MAX)?;
        let (last, _) = catalog.entry_at(timeline, catalog.last_index())?;
        Pruning::plan(timeline, catalog, last.stamp, flags.keep)
    })?;
    let verb = if flags.dry_run { "would delete" } else { "deleted" };
    let line = format!("{verb} bases={} objects={}", plan.descriptions.len(), plan.objects());
    if plan.descriptions.is_empty() {
        note("a base is deleted only once a later one is older than --keep");
    }
    if !flags.dry_run {
        plan.carry_out(timeline)?;
    }
    to_stdout(|output| writeln!(output, "{line}"))
}

/// The full names of the objects to delete.
#[derive(Debug, Default)]
pub(super) struct Pruning {
    descriptions: Vec<String>,
    others: Vec<String>,
}

impl Pruning {
    /// The catalog must have no fork.
    pub(super) fn plan(
        timeline: &Timeline,
        catalog: &Catalog,
        cluster_time: u64,
        keep: Duration,
    ) -> Result<Self, ToolError> {
        for &name in catalog.bases.iter().rev() {
            let Some(base) = if_sound(timeline.base(name))? else { continue };
            if Duration::from_nanos(cluster_time.saturating_sub(base.label.last.stamp)) < keep {
                continue;
            }
            let pruning = Self::before(name, timeline, catalog);
            // The oldest moments will depend on this base alone.
            if pruning.objects() > 0 {
                timeline.check_base(name, &base)?;
            }
            return Ok(pruning);
        }
        Ok(Self::default())
    }

    fn before(first_kept: BaseName, timeline: &Timeline, catalog: &Catalog) -> Self {
        let old = Vec::from_iter(catalog.bases.iter().copied().filter(|base| *base < first_kept));
        // Pieces without a description may be those of a base that is being taken.
        let pieces = catalog.pieces.iter().filter(|(base, _)| base.index < first_kept.index || old.contains(base));
        let logs = catalog.logs.iter().filter(|log| log.last <= first_kept.index).map(|log| Name::Log(*log));
        let unused =
            pieces.map(|&(base, number)| Name::Piece(base, number)).chain(logs).map(|name| timeline.full_name(name));
        // A file system without times reports 1970, even for a file that is being written.
        let long_ago = WallTime(1)..=WallTime::now().before(ABANDONED_AFTER);
        let abandoned = catalog.unfinished.iter().filter(|(_, at)| long_ago.contains(at));
        Self {
            descriptions: old.iter().map(|base| timeline.full_name(Name::Base(*base))).collect(),
            others: unused.chain(abandoned.map(|(name, _)| timeline.full_name(name))).collect(),
        }
    }

    const fn objects(&self) -> usize {
        self.descriptions.len() + self.others.len()
    }

    /// The descriptions go first, so that an interruption leaves no base that lacks its pieces or its log. Returns the
    /// number of objects.
    pub(super) fn carry_out(self, timeline: &Timeline) -> Result<usize, ToolError> {
        let objects = self.objects();
        let deleted =
            [self.descriptions, self.others].into_iter().try_for_each(|names| timeline.archive.storage.delete(names));
        deleted.map(|()| objects).map_err(|error| timeline.archive.failure("delete in", error))
    }
}
