//! Entries that are on disk only.
//!
//! A log is kept until a snapshot includes it, and a large state is worth a snapshot only after twice its size in entries
//! (§5.1.2). They need not be in memory all that time. A driver that can read its log back *evicts* old entries: the log keeps
//! their terms, which is all that elections and the consistency check need.
//!
//! A leader cannot send an evicted entry. It lists the followers that wait for one, and the driver reads the entries and hands
//! them in. That needs no agreement between the two: an entry is identified by its position (Log Matching, §3.5), so a read that
//! is late, repeated or lost does no harm. A driver that never evicts is never asked for an entry.

use alloc::vec::Vec;

use super::Raft;
use crate::config::{Config, Restored, StartError};
use crate::entry::{Entry, Snapshot};
use crate::progress::{Progress, ProgressState};
use crate::role::Role;
use crate::shared::Shared;
use crate::types::{ClusterTime, Instant, LogIndex, NodeId};
use crate::{replication, snapshot};

impl Raft {
    /// Like [`Raft::new`], for a log whose entries before [`Restored::entries`] are evicted already. `outline` has those of them
    /// that begin a term or are a configuration. At least the last entry of the log is not evicted.
    ///
    /// # Errors
    /// As [`Raft::new`].
    pub fn with_outline(
        config: Config,
        restored: Restored,
        outline: &[Entry],
        now: Instant,
    ) -> Result<Self, StartError> {
        restored.check(Some(outline))?;
        Self::start(config, restored, outline, now)
    }

    /// The followers that wait for an evicted entry, each with its index. Read entries from there on, and pass them to
    /// [`Raft::send_evicted`].
    pub fn evicted_wanted(&self) -> impl Iterator<Item = (NodeId, LogIndex)> {
        let followers = match &self.role {
            Role::Leader(leader) => Some(&leader.progress),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => None,
        };

        let waiting = followers.into_iter().flatten().filter(|(_, progress)| waits_for_evicted(&self.shared, progress));
        waiting.map(|(peer, progress)| (*peer, progress.next))
    }

    /// Like [`Raft::describe_snapshot`], also for an entry that is evicted. `stamp` is that entry's.
    #[must_use]
    pub fn describe_snapshot_with(&self, index: LogIndex, stamp: ClusterTime) -> Option<Snapshot> {
        snapshot::describe(&self.shared, index, stamp)
    }
}

/// Whether entries are streamed to the follower, and the next one is evicted. A probe goes without entries instead.
fn waits_for_evicted(shared: &Shared, progress: &Progress) -> bool {
    let has_room = matches!(&progress.state, ProgressState::Replicate(inflight) if !inflight.is_full(&shared.config));
    has_room && shared.log.is_evicted(progress.next)
}

pub(super) fn send(shared: &mut Shared, to: NodeId, progress: &mut Progress, entries: Vec<Entry>) {
    let first = progress.next;
    let mut entries = entries.into_iter().skip_while(|entry| entry.position.index < first).peekable();

    while waits_for_evicted(shared, progress) {
        let (mut index, mut size_bytes) = (progress.next, 0);
        let mut is_next = |entry: &Entry| {
            let fits = size_bytes == 0 || size_bytes + entry.size_bytes() <= shared.config.max_append_bytes;
            let is_ours = shared.log.position(index) == Some(entry.position);
            (index, size_bytes) = (index.next(), size_bytes + entry.size_bytes());
            fits && is_ours
        };

        let batch: Vec<Entry> = core::iter::from_fn(|| entries.next_if(&mut is_next)).collect();
        if batch.is_empty() {
            return;
        }

        replication::send_append(shared, to, progress, batch);
    }
}
