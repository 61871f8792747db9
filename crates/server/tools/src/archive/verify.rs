//! `raftd archive verify`: restores each base, and replays the log up to the next one.

use std::time::Duration;

use jiff::SignedDuration;
use raft_node::StateMachine;

use super::catalog::Catalog;
use super::clocks::Moment;
use super::flags::VerifyFlags;
use super::forks;
use super::locate::Calendar;
use super::name::Name;
use super::objects::Timeline;
use super::replay::Replay;
use super::time::WallTime;
use crate::error::ToolError;
use crate::offline::output::note;
use crate::offline::to_stdout;

/// Even an idle cluster writes an entry each minute.
const USUAL_MAX_AGE: Duration = Duration::from_secs(600);

pub(super) fn run(timeline: &Timeline, flags: &VerifyFlags) -> Result<(), ToolError> {
    let (latest, listed_at) = Catalog::with_current(timeline, |catalog| {
        // The replay may take hours, which do not count towards the age.
        let listed_at = WallTime::now();
        let calendar = Calendar::read(timeline, catalog)?;
        let start = catalog.base_for(calendar.start_for(flags.since)?).map_or(0, |base| base.index);
        forks::check(timeline, catalog, u64::MAX)?;
        replay_from(timeline, catalog, start)?;
        Ok((calendar.moment_at(catalog.last_index())?, listed_at))
    })?;
    check_age(latest, listed_at, flags.max_age)?;
    to_stdout(|output| writeln!(output, "sound=true"))
}

fn check_age(latest: Moment, now: WallTime, max_age: Option<Duration>) -> Result<(), ToolError> {
    let distance = Duration::from_millis(now.0.abs_diff(latest.time.0));
    let shown = SignedDuration::from_secs(distance.as_secs() as i64);
    let (direction, advice) =
        if latest.time <= now { ("old", "is the archiver running?") } else { ("in the future", "check the clocks") };
    to_stdout(|output| writeln!(output, "latest {latest} ({shown:#} {direction})"))?;
    if distance > max_age.unwrap_or(USUAL_MAX_AGE) {
        let warning = format!("the objects are intact, but the last entry is {shown:#} {direction}; {advice}");
        if max_age.is_some() {
            return Err(ToolError::failed(warning));
        }
        note(warning);
    }
    Ok(())
}

fn replay_from(timeline: &Timeline, catalog: &Catalog, start: u64) -> Result<(), ToolError> {
    let mut bases = catalog.bases.iter().copied().filter(|base| base.index >= start).peekable();
    let mut reached = None;
    while let Some(base) = bases.next() {
        let mut replay = Replay::of_base(timeline, base)?;
        if reached.is_some_and(|(index, hash)| index == base.index && hash != replay.machine.state_hash()) {
            return Err(timeline.damaged(Name::Base(base), "the log before it leads to another state"));
        }
        let end = bases.peek().map_or(u64::MAX, |next| next.index);
        replay.advance(catalog, end, &mut |_, _| true)?;
        let last = replay.last.index;
        reached = Some((last, replay.machine.state_hash()));
        to_stdout(|output| {
            writeln!(output, "replayed first={} last={last} hashes={}", base.index, replay.compared_hashes)
        })?;
    }
    if let Some(after) = catalog.gaps().into_iter().rfind(|after| *after >= start) {
        return Err(ToolError::damaged(format!(
            "the archive has a gap after index {after}: an object is missing, or the archiver fell behind --keep-log; the periods \
             that were replayed are sound"
        )));
    }
    Ok(())
}
