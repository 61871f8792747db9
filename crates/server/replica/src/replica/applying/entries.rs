//! Applies committed commands (§3.5), and serves lease reads (§6.4.1).

use std::time::Duration;

use raft_core::{Entry, Instant, LogIndex, Payload, Raft, Term};

use super::runner::Applied;
use crate::machine::StateMachine;
use crate::machine::any_typed::Need;
use crate::machine::kind::need_of;
use crate::machine::tuning::Tuning;
use crate::observe::recorder::Observation;
use crate::replica::shared::Formed;
use crate::replica::{REPLY_BYTES_PER_EFFORT, Replica};

/// More than the cache misses that a processor waits for at once; few enough for their memory to stay in its nearest cache.
const PREFETCHED_ENTRIES: u64 = 32;
/// After this time an iteration applies no further command, whatever effort the machine reports. Heartbeats wait meanwhile.
const MAX_APPLY_TIME: Duration = Duration::from_millis(5);

impl<M: StateMachine, W> Replica<M, W> {
    /// Whether another thread has the state at the moment.
    pub const fn is_lent(&self) -> bool {
        self.shared.lent_since.is_some()
    }

    /// A machine that has stopped may have applied half of a command.
    pub(crate) fn is_machine_readable(&self) -> bool {
        !self.is_lent() && !matches!(need_of(&self.machine), Some(Need::Stop(_)))
    }

    /// Applies committed entries within the budget of this iteration. A restarted server has its whole log to apply,
    /// and must receive and send heartbeats meanwhile.
    pub(in crate::replica) fn apply_committed(&mut self) {
        let mut prefetched = self.shared.applied;
        let timer = self.stopwatch.map(|read| (read, read() + MAX_APPLY_TIME));

        while self.apply_budget > 0 && self.can_apply() {
            if self.shared.applied == prefetched {
                prefetched = self.prefetch();
            }

            self.apply_next();
            self.send_state_hash();

            if timer.is_some_and(|(read, end)| read() >= end) {
                self.apply_budget = 0;
            }
        }

        self.shared.record(Observation::Applied);
        if !self.is_restoring() && !self.is_lent() {
            self.requests.reads.answer_ready(&mut self.shared, self.machine.revision());
        }
    }

    /// Whether the next entry is committed, and need not be read from the disk first.
    pub(in crate::replica) fn can_apply(&self) -> bool {
        let is_at_hand = |raft: &Raft| self.evicted.next_to_apply(raft.log(), self.shared.applied).is_some();
        let is_free = || self.is_machine_readable() && self.runner.as_dyn().is_ready_for(self.shared.applied.next());

        self.shared.has_more_to_apply() && is_free() && self.shared.raft().is_some_and(is_at_hand)
    }

    /// Whether the machine has memory to free, and nothing better to do.
    pub(in crate::replica) fn can_sweep(&self) -> bool {
        !self.shared.has_more_to_apply() && self.shared.is_state_usable() && M::tuning().has_garbage(&self.machine)
    }

    pub(in crate::replica) fn sweep(&mut self) {
        if self.can_sweep() {
            self.snapshots.note_freed(M::tuning().sweep(&mut self.machine, self.slice_effort));
        }
    }

    /// Announces the next committed commands to the machine. Returns the last index.
    fn prefetch(&self) -> LogIndex {
        let (Some(raft), applied) = (self.shared.raft(), self.shared.applied) else { return self.shared.applied };
        let last = raft.commit_index().min(LogIndex(applied.0 + PREFETCHED_ENTRIES));
        let entries = self.evicted.to_apply(raft.log(), applied).take_while(|entry| entry.position.index <= last);

        M::tuning().prefetch(
            &self.machine,
            entries.filter_map(|entry| match &entry.payload {
                Payload::Command(command) => Some(command),
                Payload::Noop | Payload::Configuration(_) => None,
            }),
        );

        last
    }

    fn apply_next(&mut self) {
        let Some(Formed { raft, .. }) = &self.shared.formed else { return };
        let index = self.shared.applied.next();
        let entry = self.evicted.next_to_apply(raft.log(), self.shared.applied).expect("the entry is at hand");
        let Entry { position, stamp, .. } = *entry;
        self.shared.clock.observe(stamp);

        let applied = match &entry.payload {
            Payload::Command(command) => {
                let applied = self.runner.as_dyn_mut().apply(&mut self.machine, entry, command, self.slice_effort);
                let is_unfinished = matches!(applied, Applied::Partly);
                let was_sliced = std::mem::replace(&mut self.shared.is_between_slices, is_unfinished);

                // After the last slice too: else a run of long commands would leave no moment for a snapshot to begin.
                if is_unfinished || was_sliced {
                    self.apply_budget = 0;
                }
                if is_unfinished {
                    return;
                }

                self.shared.counters.commands_applied += 1;
                Some(applied)
            }
            Payload::Configuration(configuration) => {
                self.shared.applied_level = configuration.feature_level();
                self.machine.raise_feature_level(configuration.feature_level());
                None
            }
            Payload::Noop => None,
        };

        self.snapshots.note_applied(entry.size_bytes());
        self.shared.applied = index;
        self.shared.applied_stamp = stamp;
        self.evicted.note_applied(index);
        self.log_copies.note_applied(position);

        let effort =
            if let Some(Applied::Here(_)) = applied { M::tuning().last_effort(&self.machine).max(1) } else { 1 };
        let reply_bytes = self.requests.commands.handle_applied(&mut self.shared, position, applied);
        self.apply_budget = self.apply_budget.saturating_sub(effort + reply_bytes / REPLY_BYTES_PER_EFFORT);
    }

    // --- leases --------------------------------------------------------------------------------------------------

    /// The term in which this server leads, if its lease holds at `now`.
    ///
    /// A lease read returned the latest state if this still returns the term of `Access::use_lease` after the read,
    /// by a clock that is read again: the process may be suspended between any two steps.
    pub fn lease(&self, now: Instant) -> Option<Term> {
        let is_in_doubt = self.state_check.is_disputed() || self.rollback_check.is_silent();
        let raft = self.shared.raft().filter(|_| self.shared.is_state_usable() && !is_in_doubt)?;
        raft.lease_until().filter(|until| now < *until).map(|_| raft.term())
    }

    /// Until when the lease shows that the state machine has all that is committed, unless a later iteration says otherwise.
    pub fn up_to_date_until(&self) -> Option<Instant> {
        let is_applied = self.shared.is_state_usable() && !self.shared.has_more_to_apply();
        self.shared.raft()?.lease_until().filter(|_| is_applied && !self.rollback_check.is_silent())
    }

    /// Has the next flush renew the lease, if that is due.
    pub(crate) fn renew_lease(&mut self) {
        self.is_lease_used = self.configuration().is_some_and(|configuration| configuration.read_lease().is_some());
    }

    /// Starts a lease read: like [`Replica::lease`], after applying all committed entries. The leader also renews its
    /// lease.
    pub(crate) fn use_lease(&mut self, now: Instant) -> Option<Term> {
        self.shared.now = now;
        self.renew_lease();

        if self.lease(now).is_some() {
            // Followers may have acknowledged entries to their clients that were committed in this iteration.
            self.apply_committed();
            self.settle();
        }

        let lease = self.lease(now).filter(|_| !self.shared.has_more_to_apply());
        self.shared.counters.lease_reads += u64::from(lease.is_some());
        lease
    }
}
