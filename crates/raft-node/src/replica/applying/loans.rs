//! A typed machine lends its app to another thread, to be hashed or encoded (ADR 0072). Commands and reads wait
//! meanwhile, but heartbeats and replication go on.
//!
//! An encoded state is read back before it becomes a snapshot. A small one is also tried out between snapshots, so that
//! a developer learns of a faulty type at once.

use std::time::Duration;

use raft_core::{Instant, LogIndex, LogPosition};

use crate::disk::jobs::{MachineJob, SnapshotDone};
use crate::machine::any_typed::{Product, Purpose, ReadBack, Returned};
use crate::machine::{Need, StateMachine};
use crate::messages::answer::Failure;
use crate::observe::event::NodeEvent;
use crate::replica::Replica;

/// After a comparison or a failed snapshot, the next one waits so many times as long as that has taken.
const REST_FACTOR: u32 = 20;
/// Two trials are a second apart, and one more for so many bytes of the state.
const TRIED_BYTES_PER_SECOND: u64 = 128 << 10;
/// The pause for a larger state would be felt.
const MAX_TRIED_BYTES: u64 = 2 << 20;

#[derive(Debug)]
pub(in crate::replica) struct Loans<M> {
    /// Otherwise the replica does the work itself.
    pub(in crate::replica) has_threads: bool,
    /// The state is at the compared index, and must stay there.
    pub(in crate::replica) is_hash_due: bool,
    /// The index of the state that is being encoded or read back, and when that began.
    encoding: Option<(LogIndex, Instant)>,
    /// The last state that was encoded, if it has not survived, and why.
    flaw: Option<(LogIndex, String)>,
    tried_revision: u64,
    try_at: Instant,
    pub(in crate::replica) size_bytes: u64,
    /// A machine from a leader's snapshot that waits for the app which it replaces.
    pub(in crate::replica) restored: Option<(LogPosition, Box<M>)>,
}

impl<M> Default for Loans<M> {
    fn default() -> Self {
        Self {
            has_threads: false,
            is_hash_due: false,
            encoding: None,
            flaw: None,
            tried_revision: 0,
            try_at: Instant(0),
            size_bytes: 0,
            restored: None,
        }
    }
}

impl<M: StateMachine, W> Replica<M, W> {
    pub(crate) const fn is_lent(&self) -> bool {
        self.shared.lent_since.is_some()
    }

    /// A machine that has stopped may have applied half of a command.
    pub(crate) fn is_machine_readable(&self) -> bool {
        !self.is_lent() && !matches!(self.machine.need(), Some(Need::Stop(_)))
    }

    /// Why the state of a typed machine can have no snapshot, if it cannot.
    #[doc(hidden)]
    pub fn snapshot_flaw(&self) -> Option<&str> {
        self.loans.flaw.as_ref().map(|(_, reason)| reason.as_str())
    }

    /// Why the last attempt to take a snapshot has failed, if it has.
    pub(crate) fn snapshot_failure(&self) -> Option<&str> {
        self.snapshots.failure.as_deref()
    }

    /// Fails if a copy of the state at `covers` would not survive. A later state gets a new chance at once.
    pub(in crate::replica) fn check_copy(&mut self, covers: LogIndex) -> Result<(), Failure> {
        match self.loans.flaw {
            Some((index, _)) if index >= covers => return Err(Failure::CopyLost),
            Some(_) => self.snapshots.retry_now(self.shared.now),
            None => {}
        }
        Ok(())
    }

    /// Begins the loan that is due, if any.
    pub(in crate::replica) fn advance_loans(&mut self) {
        let dropped = self.machine.typed().map(|typed| typed.take_dropped_fields()).unwrap_or_default();
        self.shared.events.extend(dropped.into_iter().map(|path| NodeEvent::FieldDropped { path }));

        if !self.is_machine_readable() {
            return;
        }

        if std::mem::take(&mut self.loans.is_hash_due) && self.is_at_compared_index() && !self.shared.is_stopping {
            self.lend(Purpose::Hash);
        } else if self.loans.encoding.is_none() && (self.snapshots.await_if_due(&self.shared) || self.is_trial_due()) {
            self.loans.encoding = Some((self.shared.applied, self.shared.now));
            self.loans.tried_revision = self.machine.revision();
            self.lend(Purpose::Encode);
        }
    }

    fn is_trial_due(&self) -> bool {
        let Loans { tried_revision, try_at, size_bytes, .. } = self.loans;
        let is_due = self.shared.now >= try_at && self.machine.revision() != tried_revision;
        let is_free = self.shared.is_state_usable() && !self.shared.is_stopping && !self.snapshots.is_in_progress();

        is_due && is_free && size_bytes <= MAX_TRIED_BYTES
    }

    pub(in crate::replica) fn lend(&mut self, purpose: Purpose) {
        let Some(typed) = self.machine.typed() else { return };
        let task = typed.lend(purpose);
        self.shared.lent_since = Some(self.shared.now);

        if self.loans.has_threads {
            self.shared.machine_jobs.push(MachineJob::Loan(task));
        } else {
            self.handle_returned(task.run());
        }
    }

    pub(in crate::replica) fn handle_returned(&mut self, returned: Returned) {
        let (Some(typed), Some(since)) = (self.machine.typed(), self.shared.lent_since.take()) else { return };
        let took = self.shared.now.since(since);

        // Every member has such pauses, so they are no reason to prefer another leader.
        self.shared.apply_lag.excuse(since..self.shared.now);

        match typed.take_back(returned) {
            Product::Hash(hash) => {
                self.loans.is_hash_due = false;
                self.state_check.rest_until(self.shared.now.after(took * REST_FACTOR));
                if let Some(hash) = hash.filter(|_| self.is_at_compared_index()) {
                    self.send_hash(hash);
                }
            }
            Product::Encoded(task) if self.loans.has_threads => {
                self.shared.machine_jobs.push(MachineJob::ReadBack(task))
            }
            Product::Encoded(task) => self.handle_read_back(task.run()),
            Product::TakenOver => {}
        }

        if let Some((last, machine)) = self.loans.restored.take() {
            self.handle_restored(last, machine);
        }
        self.settle();
    }

    pub(in crate::replica) fn handle_read_back(&mut self, result: ReadBack) {
        let Some((index, began)) = self.loans.encoding.take() else { return };
        let now = self.shared.now;
        let rested_at = now.after(now.since(began) * REST_FACTOR);
        let was_sound = self.loans.flaw.take().is_none();

        match result {
            Ok(encoded) => {
                self.loans.size_bytes = encoded.len() as u64;
                self.snapshots.handle_encoded(encoded);
            }
            Err(reason) => {
                self.loans.flaw = Some((index, reason.clone()));

                if self.snapshots.is_in_progress() {
                    self.handle_snapshot_done(SnapshotDone::NotTaken { reason });
                    self.snapshots.rest_until(rested_at);
                } else if was_sound {
                    self.shared.events.push(NodeEvent::SnapshotNotTaken { reason });
                }
            }
        }

        let pause = Duration::from_secs(1 + self.loans.size_bytes / TRIED_BYTES_PER_SECOND);
        self.loans.try_at = now.after(pause).max(rested_at);
    }
}
