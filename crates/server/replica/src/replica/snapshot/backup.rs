//! Copies of the whole state for a backup, read from this server's snapshots (§5) piece by piece.
//!
//! Each request names where it continues, so this server keeps no state for it, except that the file stays for a while.
//! Any server with a valid state can serve a copy by itself.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{Instant, LogIndex, LogPosition};
use raft_storage::{SnapshotPiece, SnapshotPlace};

use super::Snapshots;
use crate::disk::jobs::SnapshotJob;
use crate::machine::StateMachine;
use crate::messages::answer::{Answer, CopyCursor, Failure, StateCopy};
use crate::observe::event::NodeEvent;
use crate::observe::metrics::Limit;
use crate::replica::shared::Shared;
use crate::replica::shared::pending::RequestId;

/// The maximum number of snapshots kept for copies. Each is a file as large as the state.
const MAX_COPIED_SNAPSHOTS: usize = 2;
/// How long a snapshot is kept after it was last read.
const KEPT_FOR: Duration = Duration::from_secs(30);

/// The snapshots that are kept for copies.
#[derive(Debug, Default)]
pub(super) struct Copies(BTreeMap<LogPosition, Kept>);

#[derive(Clone, Copy, Debug)]
struct Kept {
    until: Instant,
    /// How many copies are in progress. With none, it is kept in case a last piece is lost, but may be replaced.
    readers: usize,
}

impl Copies {
    /// The snapshots whose files are still needed.
    pub(super) fn snapshots_in_use(&mut self, now: Instant) -> impl Iterator<Item = LogPosition> {
        self.0.retain(|_, kept| kept.until > now);
        self.0.keys().copied()
    }

    /// Keeps the file of `last` for a while. Returns `false` if too many are being read already.
    fn keep(&mut self, now: Instant, last: LogPosition, new_readers: usize) -> bool {
        let has_capacity = |copies: &mut Self| {
            copies.snapshots_in_use(now).filter(|kept| *kept != last).count() < MAX_COPIED_SNAPSHOTS
        };
        if !has_capacity(self) {
            self.0.retain(|_, kept| kept.readers > 0);
        }
        if !has_capacity(self) {
            return false;
        }

        let readers = self.0.get(&last).map_or(0, |kept| kept.readers) + new_readers;
        self.0.insert(last, Kept { until: now.after(KEPT_FOR), readers });
        true
    }
}

impl<M: StateMachine> Snapshots<M> {
    pub(in crate::replica) fn copy_limit(&self, now: Instant) -> Limit {
        let being_read = self.copies.0.values().filter(|kept| kept.until > now && kept.readers > 0);
        Limit::new("backups", MAX_COPIED_SNAPSHOTS).with_use(being_read.count())
    }

    /// Starts a copy of the state as it is, or as it was at index `covers` or later. If the latest snapshot is older, a
    /// new one is taken.
    pub(in crate::replica) fn begin_copy(&mut self, shared: &mut Shared, request: RequestId, covers: Option<LogIndex>) {
        // Each copy gets one attempt at once. If that fails, its client had better ask another server.
        if covers.is_none() && self.failure.take().is_some() {
            self.retry_now(shared.now);
        }

        let covers = covers.unwrap_or(shared.applied);
        match self.keep_for_copy(shared, covers) {
            Ok(Some(last)) => self.read_state(request, last, None),
            Ok(None) if self.failure.is_some() => shared.fail(request, Failure::CopyLost),
            Ok(None) => shared.answer(request, Answer::State(StateCopy::Pending { covers })),
            Err(failure) => shared.fail(request, failure),
        }
    }

    /// Keeps the file of a snapshot at `covers` or later for a while. `None` if one has to be taken first.
    pub(in crate::replica) fn keep_for_copy(
        &mut self,
        shared: &Shared,
        covers: LogIndex,
    ) -> Result<Option<LogPosition>, Failure> {
        if shared.is_quarantined {
            return Err(Failure::NoLeader);
        }
        let latest = shared.raft().and_then(|raft| raft.snapshot()).map(|snapshot| snapshot.last);
        match latest.filter(|last| last.index >= covers && self.has_data(*last)) {
            Some(last) if self.copies.keep(shared.now, last, 1) => Ok(Some(last)),
            Some(_) => Err(Failure::Overloaded),
            None => {
                if covers <= shared.applied {
                    self.require_data(covers);
                }
                Ok(None)
            }
        }
    }

    /// Reads the next piece of a copy.
    pub(in crate::replica) fn continue_copy(&mut self, shared: &mut Shared, request: RequestId, cursor: CopyCursor) {
        let CopyCursor { last, within } = cursor;
        let is_kept = self.copies.snapshots_in_use(shared.now).any(|kept| kept == last);
        // A server whose state is wrong now may have written wrong snapshots before.
        if is_kept && !shared.is_quarantined && self.copies.keep(shared.now, last, 0) {
            self.read_state(request, last, Some(within));
        } else {
            shared.fail(request, Failure::CopyLost);
        }
    }

    fn read_state(&mut self, request: RequestId, last: LogPosition, from: Option<SnapshotPlace>) {
        self.jobs.push(SnapshotJob::ReadState { reader: request.to_number(), last, from });
    }

    /// Answers the request for a piece that was read, or could not be.
    pub(in crate::replica) fn handle_state_read(
        &mut self,
        shared: &mut Shared,
        reader: u64,
        last: LogPosition,
        piece: Result<SnapshotPiece, String>,
    ) {
        let answer = match piece {
            Ok(SnapshotPiece { data, next, file_bytes }) => {
                if let Some(kept) = self.copies.0.get_mut(&last).filter(|_| next.is_none()) {
                    kept.readers = kept.readers.saturating_sub(1);
                }

                let next = next.map(|within| CopyCursor { last, within });
                Answer::State(StateCopy::Piece { data, total_bytes: file_bytes, next })
            }
            Err(reason) => {
                shared.events.push(NodeEvent::SnapshotNotRead { last, reason });
                Answer::Failed(Failure::CopyLost)
            }
        };
        shared.answer(RequestId::from_number(reader), answer);
    }
}
