//! `raftd archive extract`: a backup of the requested moment, and never of another one.

use super::catalog::Catalog;
use super::flags::ExtractFlags;
use super::objects::Timeline;
use super::replay::{Replay, Stop};
use crate::error::ToolError;
use crate::offline::backup_file::BackupFile;
use crate::offline::{summary, to_stdout};

pub(super) fn run(timeline: &Timeline, flags: &ExtractFlags) -> Result<(), ToolError> {
    let file = BackupFile::check(&flags.file)?;
    let catalog = Catalog::read(timeline)?;
    let stop = match flags.at {
        Some(time) => Stop::Before(time),
        None => Stop::After(flags.index.unwrap_or_else(|| catalog.last_index())),
    };
    let mut replay = replay_to(timeline, &catalog, stop)?;
    file.write(&mut replay.machine)?;
    to_stdout(|output| writeln!(output, "extracted {} {}", replay.moment, summary(&replay.machine)))
}

pub(super) fn replay_to<'a>(timeline: &'a Timeline, catalog: &Catalog, stop: Stop) -> Result<Replay<'a>, ToolError> {
    let base = match stop {
        Stop::After(index) => {
            let is_covered =
                catalog.periods_from(0).iter().any(|period| (period.base.index..=period.last).contains(&index));
            catalog.base_names().rfind(|base| base.index <= index).filter(|_| is_covered)
        }
        Stop::Before(time) => catalog.base_before(timeline, time)?,
    };
    let Some(base) = base else { return Err(not_covered(timeline, catalog, stop)?) };
    let mut replay = Replay::of_base(timeline, base)?;
    replay.advance(catalog, stop, &mut |_, _| true)?;

    let has_arrived = match stop {
        Stop::After(index) => replay.moment.entry.index == index,
        // Only something later proves that no earlier entry is missing.
        Stop::Before(time) => {
            replay.has_stopped || catalog.moment_at(timeline, replay.moment.entry.index)?.time >= time
        }
    };
    if has_arrived { Ok(replay) } else { Err(not_covered(timeline, catalog, stop)?) }
}

/// The refusal, with the nearest moments that are covered.
fn not_covered(timeline: &Timeline, catalog: &Catalog, stop: Stop) -> Result<ToolError, ToolError> {
    let bounds = catalog.bounds(timeline)?;
    let before = bounds.iter().map(|[_, last]| *last).rfind(|last| !stop.excludes(*last));
    let after = bounds.iter().map(|[first, _]| *first).find(|first| stop.excludes(*first));
    let place = match before {
        Some(before) if before.entry.index == catalog.last_index() => "after the last entry of the archive",
        Some(_) => "in a gap of the archive",
        None => "before the first complete base of the archive",
    };
    let nearest: Vec<_> =
        before.into_iter().chain(after).map(|near| format!("--index {} ({})", near.entry.index, near.time)).collect();
    let advice = if nearest.is_empty() {
        "see the log of `raftd archive run`".to_owned()
    } else {
        format!("the nearest is {}", nearest.join(" or "))
    };
    Ok(ToolError::Usage(match stop {
        Stop::After(index) => format!("index {index} is {place}; {advice}"),
        Stop::Before(time) => format!("{time} is {place}; {advice}"),
    }))
}
