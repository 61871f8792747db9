//! Keeps bulk writers from delaying the other clients (ADR 0070).
//!
//! What has run cannot be overtaken. So while a second of work waits for its commit, each client may add only a small
//! *allowance*, and then waits until that is committed. A client that reads, or writes little, never notices.

use std::collections::{BTreeMap, VecDeque};

use crate::environment::ClientId;

/// Some hundred small changes.
const ALLOWANCE_BYTES: usize = 4 << 10;

#[derive(Debug, Default)]
pub(super) struct Pacing {
    writers: BTreeMap<ClientId, Excess>,
}

/// What a client has written beyond the budget.
#[derive(Debug, Default)]
struct Excess {
    size_bytes: usize,
    last_part: u64,
}

impl Pacing {
    pub(super) fn note_written(&mut self, id: ClientId, size_bytes: usize, part: u64) {
        if size_bytes > 0 {
            let excess = self.writers.entry(id).or_default();
            excess.size_bytes += size_bytes;
            excess.last_part = part;
        }
    }

    pub(super) fn must_wait(&self, id: ClientId) -> bool {
        self.writers.get(&id).is_some_and(|excess| excess.size_bytes >= ALLOWANCE_BYTES)
    }

    pub(super) fn writers(&self) -> impl Iterator<Item = &ClientId> {
        self.writers.keys()
    }

    /// Gives a new allowance to the clients that have written nothing after `part`.
    pub(super) fn resume(&mut self, part: u64, runnable: &mut VecDeque<ClientId>) {
        let resumed = self.writers.extract_if(.., |_, excess| excess.last_part <= part);
        runnable.extend(resumed.map(|(id, _)| id));
    }
}
