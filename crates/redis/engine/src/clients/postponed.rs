//! The clients whose request was undone, and runs again when an obstacle is gone. They notice only the delay.

use std::collections::{BTreeMap, VecDeque};

use crate::environment::ClientId;

/// Why a request cannot be answered now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Obstacle {
    /// Its reply is large, and those of others fill their memory.
    Replies,
    /// It publishes, and subscribers have not caught up.
    Messages,
    /// It lists a long range, and the listings of others keep too much old data.
    Retained,
    /// It takes a job, whose receipt would outlast the leadership or the client's node.
    Handover,
    /// It may write, and the reader of the audit log is behind.
    AuditLog,
}

/// No queue is empty.
#[derive(Debug, Default)]
pub(crate) struct Postponed(BTreeMap<Obstacle, VecDeque<ClientId>>);

impl Postponed {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn obstacles(&self) -> impl Iterator<Item = Obstacle> {
        self.0.keys().copied()
    }

    pub(crate) fn add(&mut self, obstacle: Obstacle, id: ClientId) {
        self.0.entry(obstacle).or_default().push_back(id);
    }

    /// Takes the client that has waited longest.
    pub(crate) fn take(&mut self, obstacle: Obstacle) -> Option<ClientId> {
        let id = self.0.get_mut(&obstacle)?.pop_front();
        self.0.retain(|_, queue| !queue.is_empty());
        id
    }

    pub(crate) fn remove(&mut self, id: ClientId) {
        self.0.values_mut().for_each(|queue| queue.retain(|other| *other != id));
        self.0.retain(|_, queue| !queue.is_empty());
    }
}
