//! `raftd archive verify`: restores each base, and replays the log up to the next one.

use raft_node::StateMachine;

use super::catalog::Catalog;
use super::name::Name;
use super::objects::Timeline;
use super::replay::{Replay, Stop};
use super::time::WallTime;
use crate::error::ToolError;
use crate::offline::to_stdout;

pub(super) fn run(timeline: &Timeline, since: Option<WallTime>) -> Result<(), ToolError> {
    let catalog = Catalog::read(timeline)?;
    let start = catalog.start_for(timeline, since)?;
    let mut bases = catalog.base_names().filter(|base| base.index >= start).peekable();
    let mut reached = None;
    while let Some(base) = bases.next() {
        let mut replay = Replay::of_base(timeline, base)?;
        if reached.is_some_and(|(index, hash)| index == base.index && hash != replay.machine.state_hash()) {
            return Err(timeline.damaged(Name::Base(base), "the log before it leads to another state"));
        }
        let end = bases.peek().map_or(u64::MAX, |next| next.index);
        replay.advance(&catalog, Stop::After(end), &mut |_, _| true)?;
        let last = replay.moment.entry.index;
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
    to_stdout(|output| writeln!(output, "sound=true"))
}
