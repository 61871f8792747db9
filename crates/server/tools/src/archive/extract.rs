//! `raftd archive extract`: a backup of the requested moment, and never of another one.

use std::time::SystemTime;

use raft_node::StateMachine;

use super::catalog::Catalog;
use super::clocks::Moment;
use super::flags::ExtractFlags;
use super::forks;
use super::locate::{Calendar, Place};
use super::objects::Timeline;
use super::removal;
use super::replay::Replay;
use super::time::WallTime;
use crate::error::ToolError;
use crate::offline::backup_file::BackupFile;
use crate::offline::{summary, to_stdout};

/// The state that is asked for.
#[derive(Clone, Copy, Debug)]
pub(super) enum Target {
    After(u64),
    Before(WallTime),
    Latest,
}

pub(super) fn run(timeline: &Timeline, flags: &ExtractFlags) -> Result<(), ToolError> {
    let file = BackupFile::check(&flags.file)?;
    let index = flags.index.or(flags.removed_by.map(|index| index - 1));
    let target = flags.at.map(Target::Before).or(index.map(Target::After)).unwrap_or(Target::Latest);
    let (mut replay, moment) = replay_to(timeline, target)?;
    // The backup has no date inside, and `raftctl revert` needs one to let its keys expire in time.
    let date = moment.latest.since(WallTime(0)).and_then(|age| SystemTime::UNIX_EPOCH.checked_add(age));

    if let Some(index) = flags.removed_by {
        let before = replay.machine.begin_snapshot();
        let removal = removal::of_next_entry(timeline, &mut replay)?;
        file.write_behind(&removal.encode(), &mut replay.machine, before, date)?;
        return to_stdout(|output| writeln!(output, "extracted removed_by={index}"));
    }
    file.write(&mut replay.machine, date)?;
    to_stdout(|output| writeln!(output, "extracted {moment} {}", summary(&replay.machine)))
}

pub(super) fn replay_to(timeline: &Timeline, target: Target) -> Result<(Replay<'_>, Moment), ToolError> {
    Catalog::with_current(timeline, |catalog| {
        let calendar = Calendar::read(timeline, catalog)?;
        let (place, subject) = match target {
            Target::After(index) => (Place::After(index), format!("index {index}")),
            Target::Latest => (Place::After(catalog.last_index()), format!("index {}", catalog.last_index())),
            Target::Before(time) => (only_place(&calendar, time)?, time.to_string()),
        };
        let index = place.index();
        let Some(base) = catalog.base_reaching(index).filter(|_| place == Place::After(index)) else {
            return Err(not_covered(&calendar, &subject, index)?);
        };
        // The entry after a time decides where that lies, so it must be of the same history.
        forks::check(timeline, catalog, index + u64::from(matches!(target, Target::Before(_))))?;
        let mut replay = Replay::of_base(timeline, base)?;
        replay.advance(catalog, index, &mut |_, _| true)?;
        assert_eq!(replay.last.index, index, "objects have the entries that their names promise");
        let moment = calendar.clocks.moment(replay.last, replay.label);
        Ok((replay, moment))
    })
}

fn only_place(calendar: &Calendar<'_>, time: WallTime) -> Result<Place, ToolError> {
    let places @ [first, last] = calendar.locate(time)?;
    if first == last {
        return Ok(first);
    }
    let [first, last] = places.map(|place| match place {
        Place::After(index) => format!("--index {index}"),
        Place::SomewhereBefore(index) => format!("a state before index {index} that is not archived"),
        Place::End => "a state after the last entry".to_owned(),
    });
    Err(ToolError::Usage(format!(
        "{time} is ambiguous, because the archiver's clock has jumped, or the cluster was down while it was not archived. The time \
         means {first}, or {last}, or one between them; choose an index with `raftd archive log`"
    )))
}

/// The refusal, with the nearest moments that are covered.
fn not_covered(calendar: &Calendar<'_>, subject: &str, index: u64) -> Result<ToolError, ToolError> {
    let bounds = calendar.bounds()?;
    let before = bounds.iter().map(|[_, last]| *last).rfind(|last| last.entry.index <= index);
    let after = bounds.iter().map(|[first, _]| *first).find(|first| first.entry.index > index);
    let place = match before {
        Some(before) if before.entry.index == calendar.catalog.last_index() => "after the last entry of the archive",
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
    Ok(ToolError::Usage(format!("{subject} is {place}; {advice}")))
}
