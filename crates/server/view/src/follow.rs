//! How events change a server's state.

use crate::event::{Kind, State};
use crate::log::Run;

/// How many runs at the end of the log a state keeps.
const MAX_RUNS: usize = 64;

impl State {
    /// Applies the next event of this server. Between a gap and the next full state, the result is out of date.
    pub fn follow(&mut self, kind: &Kind) {
        match kind {
            Kind::State(state) => self.clone_from(state),
            Kind::Role { role, .. } => self.role = *role,
            Kind::Term { term, vote } => (self.term, self.vote) = (*term, *vote),
            Kind::Leader { leader } => self.leader = *leader,
            Kind::Append { entries } => self.append(entries),
            Kind::Sync { index, .. } => self.synced = *index,
            Kind::Commit { index } => self.commit = *index,
            Kind::Apply { index } => self.applied = *index,
            Kind::Members { members, .. } => self.members.clone_from(members),
            Kind::Snapshot { base, .. } => self.base = *base,
            Kind::Header(_)
            | Kind::Gap { .. }
            | Kind::Timer { .. }
            | Kind::Write { .. }
            | Kind::Send { .. }
            | Kind::Receive { .. }
            | Kind::Lost { .. }
            | Kind::Gone { .. }
            | Kind::Request { .. }
            | Kind::Response { .. }
            | Kind::Note { .. }
            | Kind::Fault { .. }
            | Kind::Unknown => {}
        }
    }

    /// The index of the last entry, also if a snapshot has replaced it.
    #[must_use]
    pub fn last_index(&self) -> u64 {
        self.log.last().map_or(0, |run| run.index.saturating_add(run.count).saturating_sub(1)).max(self.base.index)
    }

    /// The term of the entry at `index`; `None` if that is not among the known ones.
    #[must_use]
    pub fn term_at(&self, index: u64) -> Option<u64> {
        let contains = |run: &&Run| index.checked_sub(run.index).is_some_and(|offset| offset < run.count);
        self.log.iter().find(contains).filter(|_| index > self.base.index).map(|run| run.term)
    }

    fn append(&mut self, entries: &[Run]) {
        let Some(first) = entries.first().map(|run| run.index) else { return };
        self.log.retain(|run| run.index < first);
        if let Some(last) = self.log.last_mut() {
            last.count = last.count.min(first - last.index);
        }
        self.log.extend_from_slice(entries);
        self.log.drain(..self.log.len().saturating_sub(MAX_RUNS));
        self.synced = self.synced.min(first.saturating_sub(1));
    }
}
