//! `raftd archive list`: the clusters, their periods and their gaps.

use super::catalog::Catalog;
use super::objects::Archive;
use crate::error::ToolError;
use crate::offline::to_stdout;

pub(super) fn run(archive: &Archive) -> Result<(), ToolError> {
    for cluster in archive.clusters()? {
        let timeline = archive.timeline(cluster);
        let catalog = Catalog::read(&timeline)?;
        let bounds = catalog.bounds(&timeline)?;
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
    }
    Ok(())
}
