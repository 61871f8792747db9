//! `raftd archive list`: the clusters, their periods and their gaps.

use super::catalog::Catalog;
use super::forks;
use super::locate::Calendar;
use super::objects::{Archive, Timeline};
use crate::error::ToolError;
use crate::offline::output::note;
use crate::offline::to_stdout;

/// A cluster that cannot be read hides no other. One with another key is no failure, unless the key fits none.
pub(super) fn run(archive: &Archive) -> Result<(), ToolError> {
    let clusters = archive.clusters()?;
    let mut failures = Vec::from_iter(clusters.iter().filter_map(|cluster| show(&archive.timeline(*cluster)).err()));
    let has_shown_any = failures.len() < clusters.len();
    let decisive = failures.iter().position(|error| !has_shown_any || !matches!(error, ToolError::Usage(_)));
    let decisive = decisive.map(|place| failures.remove(place));
    failures.into_iter().for_each(note);
    decisive.map_or(Ok(()), Err)
}

fn show(timeline: &Timeline) -> Result<(), ToolError> {
    let cluster = timeline.cluster;
    Catalog::with_current(timeline, |catalog| {
        let bounds = Calendar::read(timeline, catalog)?.bounds()?;
        let gaps = catalog.gaps();
        to_stdout(|output| {
            writeln!(
                output,
                "cluster={cluster} bases={} gaps={} bytes={}",
                catalog.bases.len(),
                gaps.len(),
                catalog.size_bytes
            )?;
            for [first, last] in bounds {
                writeln!(
                    output,
                    "period first={} last={} from={} to={}",
                    first.entry.index, last.entry.index, first.time, last.time
                )?;
                if gaps.contains(&last.entry.index) {
                    writeln!(output, "gap after={}", last.entry.index)?;
                }
            }
            Ok(())
        })?;
        forks::check(timeline, catalog, u64::MAX)
    })
}
