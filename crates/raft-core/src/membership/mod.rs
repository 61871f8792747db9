//! The configuration in effect (§4.1): the latest one in the log.
//!
//! A configuration takes effect when its entry is appended, committed or not, and is undone when the entry is
//! truncated. `configuration` defines what a configuration is, `member_change` how it can be changed, and `joint` the
//! result of a change. What the leader does about it: `membership_change`.

pub(crate) mod configuration;
mod joint;
pub(crate) mod member_change;

use alloc::vec::Vec;

use crate::membership::configuration::Configuration;
use crate::types::{DiskId, LogIndex, NodeId};

/// The configurations in this server's log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Membership {
    /// The configuration before those in the log, and the index of its entry: from the snapshot, or 0 if the cluster
    /// was formed with it.
    initial: (LogIndex, Configuration),
    /// In log order. All but the last are committed: a leader waits for one change before it starts the next.
    in_log: Vec<(LogIndex, Configuration)>,
}

impl Membership {
    pub(crate) const fn new(initial: Configuration) -> Self {
        Self { initial: (LogIndex(0), initial), in_log: Vec::new() }
    }

    /// The configuration in effect.
    pub(crate) fn current(&self) -> &Configuration {
        &self.in_log.last().unwrap_or(&self.initial).1
    }

    /// The index of its entry; 0 for the initial one.
    pub(crate) fn index(&self) -> LogIndex {
        self.in_log.last().unwrap_or(&self.initial).0
    }

    /// The previous configuration, if the current one is not known to be committed: it may still be in effect
    /// elsewhere.
    pub(crate) fn before_uncommitted(&self, commit: LogIndex) -> Option<&(LogIndex, Configuration)> {
        let ((index, _), earlier) = self.in_log.split_last()?;
        (*index > commit).then(|| earlier.last().unwrap_or(&self.initial))
    }

    /// Whether the server `id` with `disk` may start an election: it is a voter of the current configuration, or was
    /// one of the previous while the current one is not known to be committed. Without such a candidate that
    /// configuration might never be committed (§4.2.2), because servers that miss its entry would not get this one's
    /// vote. Its own vote counts only where it is a voter.
    pub(crate) fn may_campaign(&self, id: NodeId, disk: DiskId, commit: LogIndex) -> bool {
        let votes = |configuration: &Configuration| configuration.has(id, disk) && configuration.is_voter(id);
        votes(self.current()) || self.before_uncommitted(commit).is_some_and(|(_, before)| votes(before))
    }

    /// Whether the current configuration is committed and does not have `id` with `disk`.
    pub(crate) fn has_removed(&self, id: NodeId, disk: DiskId, commit: LogIndex) -> bool {
        let current = self.current();
        self.index() <= commit && !current.is_empty() && !current.has(id, disk)
    }

    /// Whether any of the configurations has `id` with `disk`.
    pub(crate) fn has_ever_had(&self, id: NodeId, disk: DiskId) -> bool {
        let mut all = core::iter::once(&self.initial).chain(&self.in_log);
        all.any(|(_, configuration)| configuration.has(id, disk))
    }

    /// The entry at `index`, with this configuration, was appended.
    pub(crate) fn append(&mut self, index: LogIndex, configuration: Configuration) {
        self.in_log.push((index, configuration));
    }

    /// The configuration in effect at `index`, and the index of its entry. Valid from the snapshot on.
    pub(crate) fn at(&self, index: LogIndex) -> (LogIndex, &Configuration) {
        let latest = self.in_log.iter().rev().find(|(position, _)| *position <= index).unwrap_or(&self.initial);
        (latest.0, &latest.1)
    }

    /// The log restarts after a snapshot with this configuration, whose entry is at `index`.
    pub(crate) fn restart_after(&mut self, index: LogIndex, configuration: Configuration) {
        self.initial = (index, configuration);
        self.in_log.clear();
    }

    /// The log discards the entries up to `through`; the latest configuration among them is kept.
    pub(crate) fn compact(&mut self, through: LogIndex) {
        let discarded = self.in_log.iter().take_while(|(index, _)| *index <= through).count();
        if let Some(latest) = self.in_log.drain(..discarded).next_back() {
            self.initial = latest;
        }
    }

    /// Follows a truncation, which undoes the configurations in it.
    ///
    /// Returns whether the configuration changed.
    pub(crate) fn truncate_from(&mut self, from: LogIndex) -> bool {
        let count = self.in_log.len();
        self.in_log.retain(|(index, _)| *index < from);
        self.in_log.len() < count
    }
}
