//! A typed machine lends its app to another thread, to be hashed or encoded (ADR 0072). Commands and reads wait
//! meanwhile, but heartbeats and replication go on.
//!
//! An encoded state is read back before it becomes a snapshot. A small one is also tried out between snapshots, so that
//! a developer learns of a faulty type at once.

use std::time::Duration;

use bytes::Bytes;
use raft_core::{Instant, LogIndex, LogPosition};

use super::runner::{Hashes, Parts, Report, Runner};
use crate::disk::jobs::{MachineDone, MachineJob, SnapshotDone};
use crate::machine::StateMachine;
use crate::machine::any_typed::Need;
use crate::machine::any_typed::{AnyTyped, Product, Purpose, ReadBack, Returned};
use crate::machine::kind::{need_of, typed_of};
use crate::observe::event::NodeEvent;
use crate::replica::snapshot::Snapshots;

/// After a comparison or a failed snapshot, the next one waits so many times as long as that has taken.
const REST_FACTOR: u32 = 20;
/// Two trials are a second apart, and one more for so many bytes of the state.
const TRIED_BYTES_PER_SECOND: u64 = 128 << 10;
/// The pause for a larger state would be felt.
const MAX_TRIED_BYTES: u64 = 2 << 20;

#[derive(Debug)]
pub(in crate::replica) struct Lent<M> {
    /// Otherwise the replica does the work itself.
    has_threads: bool,
    /// The state is at the compared index, and must stay there.
    is_hash_due: bool,
    /// The copies of the state differ from each other, so it is not compared.
    is_varying: bool,
    /// The index of the state that is being encoded or read back, and when that began.
    encoding: Option<(LogIndex, Instant)>,
    /// The last state that was encoded, if it has not survived, and why.
    flaw: Option<(LogIndex, String)>,
    tried_revision: u64,
    try_at: Instant,
    /// Of the last encoded state.
    size_bytes: Option<u64>,
    /// A machine from a leader's snapshot that waits for the app which it replaces.
    restored: Option<(LogPosition, Box<M>)>,
}

impl<M: StateMachine> Runner<M> for Lent<M> {
    fn is_ready_for(&self, _: LogIndex) -> bool {
        !self.is_hash_due
    }

    fn echo(&self, machine: &mut M, command: Bytes) -> Result<Bytes, String> {
        typed(machine).echo(&command).map(Bytes::from)
    }

    /// Begins the loan that is due, if any.
    fn advance(&mut self, parts: &mut Parts<'_, M>) {
        let shared = &*parts.shared;
        if shared.lent_since.is_some() || matches!(need_of(parts.machine), Some(Need::Stop(_))) {
            return;
        }

        let is_hash_due = std::mem::take(&mut self.is_hash_due);
        if is_hash_due && parts.state_check.is_at_compared_index(shared) && !shared.is_stopping {
            let purpose = if parts.state_check.has_differed() { Purpose::CheckedHash } else { Purpose::Hash };
            self.lend(parts, purpose);
        } else if self.encoding.is_none() && (parts.snapshots.await_if_due(shared) || self.is_trial_due(parts)) {
            self.encoding = Some((shared.applied, shared.now));
            self.tried_revision = parts.machine.revision();
            self.lend(parts, Purpose::Encode);
        }
    }

    fn handle_done(&mut self, parts: &mut Parts<'_, M>, done: MachineDone) {
        match done {
            MachineDone::Returned(returned) => self.handle_returned(parts, returned),
            MachineDone::ReadBack(result) => self.handle_read_back(parts, result),
            MachineDone::Applied { .. } | MachineDone::Written(_) | MachineDone::Imported { .. } => {
                unreachable!("these are from a durable machine")
            }
        }
    }

    fn hashes(&self, _: &M) -> Hashes {
        Hashes::OfOneVersion
    }

    fn begin_hash(&mut self, parts: &mut Parts<'_, M>) {
        if self.is_varying {
            parts.reports.push(Report::Hash(None));
        } else {
            self.is_hash_due = true;
        }
    }

    fn snapshot_flaw(&self) -> Option<(LogIndex, &str)> {
        self.flaw.as_ref().map(|(index, reason)| (*index, reason.as_str()))
    }

    fn handle_restored(&mut self, parts: &mut Parts<'_, M>, last: LogPosition, restored: Box<M>) {
        if parts.shared.lent_since.is_some() {
            self.restored = Some((last, restored));
        } else if let Some(previous) = parts.switch_to(last, restored) {
            self.lend(parts, Purpose::TakeOver(previous));
        }
    }
}

impl<M: StateMachine> Lent<M> {
    pub(super) const fn new(has_threads: bool) -> Self {
        Self {
            has_threads,
            is_hash_due: false,
            is_varying: false,
            encoding: None,
            flaw: None,
            tried_revision: 0,
            try_at: Instant(0),
            size_bytes: None,
            restored: None,
        }
    }

    fn size_bytes(&self, snapshots: &Snapshots<M>) -> u64 {
        self.size_bytes.unwrap_or(snapshots.last_size_bytes)
    }

    fn is_trial_due(&self, Parts { shared, machine, snapshots, .. }: &Parts<'_, M>) -> bool {
        let is_due = shared.now >= self.try_at && machine.revision() != self.tried_revision;
        let is_free = shared.is_state_usable() && !shared.is_stopping && !snapshots.is_in_progress();

        is_due && is_free && self.size_bytes(snapshots) <= MAX_TRIED_BYTES
    }

    fn lend(&mut self, parts: &mut Parts<'_, M>, purpose: Purpose) {
        let task = typed(parts.machine).lend(purpose);
        parts.shared.lent_since = Some(parts.shared.now);

        if self.has_threads {
            parts.shared.machine_jobs.push(MachineJob::Loan(task));
        } else {
            self.handle_returned(parts, task.run());
        }
    }

    fn handle_returned(&mut self, parts: &mut Parts<'_, M>, returned: Returned) {
        let Some(since) = parts.shared.lent_since.take() else { return };
        let now = parts.shared.now;

        // Every member has such pauses, so they are no reason to prefer another leader.
        parts.shared.apply_lag.excuse(since..now);

        match typed(parts.machine).take_back(returned) {
            Product::Hash(hash) => self.handle_hash(parts, hash, since),
            Product::HashOfFields(hash, fields) => {
                parts.state_check.send_fields(parts.shared, fields);
                self.handle_hash(parts, Some(hash), since);
            }
            Product::Varying { what, line } => {
                self.is_varying = true;
                parts.shared.events.push(NodeEvent::StateChanges { what, line });
                self.handle_hash(parts, None, since);
            }
            Product::Encoded(task) if self.has_threads => parts.shared.machine_jobs.push(MachineJob::ReadBack(task)),
            Product::Encoded(task) => self.handle_read_back(parts, task.run()),
            Product::TakenOver => {}
        }

        if let Some((last, restored)) = self.restored.take() {
            self.handle_restored(parts, last, restored);
        }
    }

    fn handle_hash(&mut self, parts: &mut Parts<'_, M>, hash: Option<u128>, began: Instant) {
        let now = parts.shared.now;
        self.is_hash_due = false;
        parts.state_check.rest_until(now.after(now.since(began) * REST_FACTOR));

        if parts.state_check.is_at_compared_index(parts.shared) {
            parts.reports.push(Report::Hash(hash));
        }
    }

    fn handle_read_back(&mut self, parts: &mut Parts<'_, M>, result: ReadBack) {
        let Some((index, began)) = self.encoding.take() else { return };
        let now = parts.shared.now;
        let rested_at = now.after(now.since(began) * REST_FACTOR);
        let was_sound = self.flaw.take().is_none();

        match result {
            Ok(bytes) => {
                self.size_bytes = Some(bytes.len() as u64);
                parts.snapshots.handle_encoded(bytes);
            }
            Err(reason) => {
                self.flaw = Some((index, reason.clone()));

                if parts.snapshots.is_in_progress() {
                    parts.snapshots.rest_until(rested_at);
                    parts.reports.push(Report::Snapshot(SnapshotDone::NotTaken { reason }));
                } else if was_sound {
                    parts.shared.events.push(NodeEvent::SnapshotNotTaken { reason });
                }
            }
        }

        let pause = Duration::from_secs(1 + self.size_bytes(parts.snapshots) / TRIED_BYTES_PER_SECOND);
        self.try_at = now.after(pause).max(rested_at);
    }
}

fn typed<M: StateMachine>(machine: &mut M) -> &mut dyn AnyTyped {
    typed_of(machine).expect("only a typed machine has this runner")
}
