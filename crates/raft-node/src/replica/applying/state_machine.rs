//! The state machine: applies committed commands (§3.5), serves lease reads (§6.4.1), and is quarantined or replaced by
//! a leader's snapshot (§5) when its state is wrong.

use std::time::Duration;

use raft_core::{Body, Entry, Input, Instant, LogIndex, LogPosition, Message, NodeId, Payload, Raft, Snapshot, Term};

use crate::disk::jobs::{SnapshotDone, SnapshotJob};
use crate::machine::StateMachine;
use crate::machine::any_typed::Purpose;
use crate::messages::answer::Failure;
use crate::messages::peer::{PeerMessage, STREAMED_CHUNKS_VERSION};
use crate::observe::event::NodeEvent;
use crate::observe::recorder::Observation;
use crate::replica::integrity::state_check::{Finding, Versions};
use crate::replica::shared::Formed;
use crate::replica::{REPLY_BYTES_PER_EFFORT, Replica};

/// More than the cache misses that a processor waits for at once; few enough for their memory to stay in its nearest cache.
const PREFETCHED_ENTRIES: u64 = 32;
/// After this time an iteration applies no further command, whatever effort the machine reports. Heartbeats wait meanwhile.
const MAX_APPLY_TIME: Duration = Duration::from_millis(5);

impl<M: StateMachine, W> Replica<M, W> {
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

    /// Whether the next entry is committed, and need not be read from the disk first. A durable machine must have applied it.
    pub(in crate::replica) fn can_apply(&self) -> bool {
        let is_at_hand = |raft: &Raft| self.evicted.next_to_apply(raft.log(), self.shared.applied).is_some();
        let is_done = self.durable.as_ref().is_none_or(|durable| durable.has(self.shared.applied.next()));
        let is_free = self.is_machine_readable() && !self.loans.is_hash_due;
        self.shared.has_more_to_apply() && is_done && is_free && self.shared.raft().is_some_and(is_at_hand)
    }

    /// Whether the machine has memory to free, and nothing better to do.
    pub(in crate::replica) fn can_sweep(&self) -> bool {
        !self.shared.has_more_to_apply() && self.shared.is_state_usable() && self.machine.has_garbage()
    }

    pub(in crate::replica) fn sweep(&mut self) {
        if self.can_sweep() {
            self.snapshots.note_freed(self.machine.sweep(self.slice_effort));
        }
    }

    /// Announces the next committed commands to the machine. Returns the last index.
    fn prefetch(&self) -> LogIndex {
        let (Some(raft), applied) = (self.shared.raft(), self.shared.applied) else { return self.shared.applied };
        let last = raft.commit_index().min(LogIndex(applied.0 + PREFETCHED_ENTRIES));
        let entries = self.evicted.to_apply(raft.log(), applied).take_while(|entry| entry.position.index <= last);
        self.machine.prefetch(entries.filter_map(|entry| match &entry.payload {
            Payload::Command(command) => Some(command),
            Payload::Noop | Payload::Configuration(_) => None,
        }));
        last
    }

    fn apply_next(&mut self) {
        let Some(Formed { raft, .. }) = &self.shared.formed else { return };
        let index = self.shared.applied.next();
        let entry = self.evicted.next_to_apply(raft.log(), self.shared.applied).expect("the entry is at hand");
        let Entry { position, stamp, .. } = *entry;
        self.shared.clock.observe(stamp);
        let was_sliced = self.shared.is_between_slices;
        let reply = match &entry.payload {
            Payload::Command(_) if self.durable.is_some() => {
                self.shared.counters.commands_applied += 1;
                None
            }
            Payload::Command(command) => {
                let reply = self.machine.apply_slice(index, stamp, command, self.slice_effort);
                self.shared.is_between_slices = reply.is_none();
                // After the last slice too: else a run of long commands would leave no moment for a snapshot to begin.
                if reply.is_none() || was_sliced {
                    self.apply_budget = 0;
                }
                let Some(reply) = reply else { return };
                self.shared.counters.commands_applied += 1;
                Some(reply)
            }
            Payload::Configuration(configuration) => {
                self.shared.applied_level = configuration.feature_level();
                self.machine.raise_feature_level(configuration.feature_level());
                None
            }
            Payload::Noop => None,
        };
        self.snapshots.note_applied(entry.size_bytes());
        let effort = if reply.is_some() { self.machine.last_effort().max(1) } else { 1 };
        (self.shared.applied, self.shared.applied_stamp) = (index, stamp);
        self.evicted.note_applied(index);
        self.log_copies.note_applied(position);
        let commands = &mut self.requests.commands;
        let reply_bytes = match &mut self.durable {
            Some(durable) => commands.handle_applied(&mut self.shared, position, durable.take_reply(index)),
            None => commands.handle_applied(&mut self.shared, position, reply),
        };
        self.apply_budget = self.apply_budget.saturating_sub(effort + reply_bytes / REPLY_BYTES_PER_EFFORT);
    }

    // --- leases --------------------------------------------------------------------------------------------------

    /// The term in which this server leads, if its lease holds at `now`.
    ///
    /// A lease read returned the latest state if this still returns the term of [`Replica::use_lease`] after the read,
    /// by a clock that is read again: the process may be suspended between any two steps.
    pub fn lease(&self, now: Instant) -> Option<Term> {
        let is_in_doubt = self.state_check.is_disputed() || self.disk_promises.is_silent();
        let raft = self.shared.raft().filter(|_| self.shared.is_state_usable() && !is_in_doubt)?;
        raft.lease_until().filter(|until| now < *until).map(|_| raft.term())
    }

    /// Until when the lease shows that the state machine has all that is committed, unless a later iteration says otherwise.
    pub(crate) fn up_to_date_until(&self) -> Option<Instant> {
        let is_applied = self.shared.is_state_usable() && !self.shared.has_more_to_apply();
        self.shared.raft()?.lease_until().filter(|_| is_applied && !self.disk_promises.is_silent())
    }

    /// Has the next flush renew the lease, if that is due.
    pub(crate) fn renew_lease(&mut self) {
        self.is_lease_used = self.configuration().is_some_and(|configuration| configuration.read_lease().is_some());
    }

    /// Starts a lease read: like [`Replica::lease`], after applying all committed entries. The leader also renews its
    /// lease.
    pub fn use_lease(&mut self, now: Instant) -> Option<Term> {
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

    // --- comparing states (rule 10) ------------------------------------------------------------------------------

    /// Lets a leader compare the states within a second, as a request waits for the feature level that follows.
    pub fn compare_states_soon(&mut self) {
        self.state_check.hurry();
    }

    /// Compares the states, as the leader does regularly.
    pub(in crate::replica) fn compare_states(&mut self) {
        let has_hashes = match &self.durable {
            Some(durable) => durable.has_hashes(),
            None => self.machine.typed().is_some() || self.machine.state_hash().is_some(),
        };
        if !has_hashes {
            // Nothing can be compared.
            return self.membership.raise_level(&mut self.shared);
        }

        // A new round would void the hash that is being computed.
        if self.is_lent() && self.is_at_compared_index() {
            return;
        }

        // No server can have applied more than the end of the log, as long as that entry is not committed.
        let Some(index) = self.shared.raft().map(|raft| raft.log().last_index()) else { return };
        self.shared.send_to_other_members(&PeerMessage::CompareState { index });
        self.begin_comparison(index);
    }

    pub(in crate::replica) fn begin_comparison(&mut self, index: LogIndex) {
        let mut versions = Versions::default();
        if self.machine.typed().is_some() {
            versions.is_typed = true;
            versions.others = self.membership.other_versions(&self.shared);
            versions.is_upgrade = self.feature_level() < self.supported_feature_levels().supported;
        }

        self.state_check.begin_round(&mut self.shared, index, versions);
        self.send_state_hash();
    }

    pub(in crate::replica) fn is_at_compared_index(&self) -> bool {
        self.state_check.compares_at(self.shared.applied)
            && self.shared.is_state_usable()
            && !self.shared.is_between_slices
    }

    /// Sends this server's state hash to the other members, if its state is at the compared index.
    fn send_state_hash(&mut self) {
        if !self.is_at_compared_index() {
            return;
        }

        if self.machine.typed().is_some() {
            self.loans.is_hash_due = true;
        } else if let Some(hash) = self.state_hash() {
            self.send_hash(hash);
        }
    }

    pub(in crate::replica) fn send_hash(&mut self, hash: u128) {
        let finding = self.state_check.send_hash(&mut self.shared, hash);
        self.handle_finding(finding);
    }

    fn state_hash(&self) -> Option<u128> {
        match &self.durable {
            Some(durable) => durable.hash_at(self.shared.applied),
            None => self.machine.state_hash(),
        }
    }

    pub(in crate::replica) fn handle_finding(&mut self, finding: Finding) {
        match finding {
            Finding::Pending => {}
            Finding::Diverges(index) => self.quarantine(NodeEvent::Quarantined { index }, self.shared.applied),
            Finding::AllEqual => self.membership.raise_level(&mut self.shared),
        }
    }

    /// Stops using this server's state, which is wrong or cannot advance, until it has a snapshot at `needed` or later.
    pub(in crate::replica) fn quarantine(&mut self, why: NodeEvent, needed: LogIndex) {
        self.shared.is_quarantined = true;
        self.shared.counters.quarantines += 1;
        self.shared.events.push(why);
        self.state_check.abandon_round();
        self.snapshots.abandon();
        self.requests.reads.fail_all(&mut self.shared, Failure::NoLeader);
        // The commands in the log are applied on other servers only.
        self.requests.commands.fail_log(&mut self.shared);
        self.shared.step(Input::StateLost { applied: needed });
    }

    /// Handles an own snapshot that is intact on disk but cannot be restored: the state went wrong without a change of
    /// its hash. If another server can lead, its state is better.
    fn handle_unsound(&mut self, last: LogPosition, reason: String) {
        let is_latest = |raft: &Raft| raft.snapshot().is_some_and(|latest| latest.last == last);
        let can_be_replaced = |raft: &Raft| is_latest(raft) && raft.has_eligible_target();
        if !self.is_quarantined() && self.shared.raft().is_some_and(can_be_replaced) {
            self.quarantine(NodeEvent::Unsound { last, reason }, self.shared.applied);
        } else {
            self.snapshots.forget_check();
        }
    }

    // --- snapshots -----------------------------------------------------------------------------------------------

    /// Handles the result of a snapshot job.
    pub(in crate::replica) fn handle_snapshot_done(&mut self, done: SnapshotDone<M>) {
        let shared = &mut self.shared;
        match done {
            SnapshotDone::Written => self.snapshots.handle_written(),
            // It was taken from a state that turned out to be wrong.
            SnapshotDone::Taken { .. } if shared.is_quarantined => {}
            SnapshotDone::Taken { snapshot, size_bytes } => {
                self.snapshots.handle_taken(snapshot.last, size_bytes);
                self.catch_ups.note_snapshot_size(size_bytes);
                shared.counters.snapshots_taken += 1;
                shared.events.push(NodeEvent::SnapshotTaken { last: snapshot.last, size_bytes });
                shared.step(Input::SnapshotTaken(snapshot));
                self.handle_new_snapshot();
            }
            SnapshotDone::NotTaken { reason } => {
                self.snapshots.handle_not_taken(shared, &reason);
                shared.events.push(NodeEvent::SnapshotNotTaken { reason });
                self.disk_full.handle_no_snapshot(shared);
                self.log_copies.handle_no_snapshot(shared);
            }
            SnapshotDone::Stored { last, offset } => shared.step(Input::ChunkStored { last, offset }),
            SnapshotDone::Received(snapshot) => {
                self.snapshots.note_with_data(snapshot.last);
                shared.step(Input::SnapshotReceived(snapshot));
                self.handle_new_snapshot();
            }
            SnapshotDone::NotReceived { last, reason } => {
                shared.events.push(NodeEvent::SnapshotNotReceived { last, reason });
                shared.step(Input::SnapshotRejected { last });
                self.log_copies.handle_no_snapshot(shared);
            }
            SnapshotDone::Read { to, message } => self.send_chunk(to, message),
            SnapshotDone::NotRead { last, reason } => {
                shared.events.push(NodeEvent::SnapshotNotRead { last, reason });
            }
            // A checkpoint has overwritten a leader's snapshot at the same entry.
            SnapshotDone::Unsound { last, .. } if self.durable.is_some() => self.snapshots.note_without_data(last),
            SnapshotDone::Unsound { last, reason } => self.handle_unsound(last, reason),
            SnapshotDone::Scrubbed(outcome) => {
                if self.scrubbing.handle_outcome(shared, outcome) {
                    // A snapshot of the current state replaces it.
                    self.snapshots.require(shared.applied);
                }
            }
            SnapshotDone::StateRead { reader, last, piece } => {
                self.snapshots.handle_state_read(shared, reader, last, piece);
            }
            SnapshotDone::Restored { last, machine } => self.handle_restored(last, machine),
        }
        self.settle();
    }

    /// Sends a chunk that was read, and lets the next one follow at once if the follower keeps it.
    fn send_chunk(&mut self, to: NodeId, message: Message) {
        let shared = &mut self.shared;
        let now = shared.now;
        let is_streamed = self.membership.link_version_of(shared, to) >= STREAMED_CHUNKS_VERSION;
        let is_current = shared.raft().is_some_and(|raft| raft.term() == message.term);
        if is_streamed
            && is_current
            && let Body::InstallSnapshot { last, offset, ref data, done: false } = message.body
        {
            let sent = offset..offset + data.len() as u64;
            shared.step_with(|raft, effects| raft.note_chunk_sent(now, to, last, sent, effects));
        }
        shared.counters.messages_sent += 1;
        shared.send(to, PeerMessage::Raft(message));
    }

    /// Handles a new and valid snapshot on disk.
    fn handle_new_snapshot(&mut self) {
        self.scrubbing.handle_snapshot();
        self.log_copies.handle_snapshot();
        // A durable machine imports on another thread than the one that removes files.
        let restoring = self.shared.restoring.as_ref().map(|snapshot| snapshot.last);
        let imported = self.durable.iter().flat_map(|durable| durable.importing().into_iter().chain(restoring));
        self.snapshots.remove_unused(&self.shared, imported);
    }

    /// Replaces the state by the leader's snapshot at `last`. Nothing is applied until it is restored.
    pub(in crate::replica) fn begin_restore(&mut self, last: LogPosition) {
        let snapshot = self.shared.raft().and_then(Raft::snapshot).filter(|snapshot| snapshot.last == last);
        self.shared.restoring = snapshot.cloned();
        self.shared.counters.snapshots_installed += 1;
        self.state_check.abandon_round();
        // The old state is dropped first, so that the two are never in memory together.
        self.snapshots.abandon();
        if self.durable.is_some() {
            // It imports the snapshot when it is idle.
            return;
        }
        if self.is_restoring()
            && let Some(old) = self.machine.vacate()
        {
            self.snapshots.submit(SnapshotJob::Discard(Box::new(old)));
        }
        self.snapshots.submit(SnapshotJob::Restore { last });
    }

    pub(in crate::replica) fn handle_restored(&mut self, last: LogPosition, mut machine: Box<M>) {
        if self.is_lent() {
            self.loans.restored = Some((last, machine));
            return;
        }

        let awaited = self.shared.restoring.take_if(|snapshot| snapshot.last == last);
        if let Some(snapshot) = &awaited {
            std::mem::swap(&mut self.machine, &mut machine);
            self.use_restored(snapshot);
        }

        if awaited.is_some() && self.machine.typed().is_some() {
            self.lend(Purpose::TakeOver(machine));
        } else {
            self.snapshots.submit(SnapshotJob::Discard(machine));
        }
        self.apply_committed();
    }

    /// Switches to the state of `snapshot`.
    pub(in crate::replica) fn use_restored(&mut self, snapshot: &Snapshot) {
        let last = snapshot.last;
        self.machine.raise_feature_level(snapshot.configuration.feature_level());
        (self.shared.applied, self.shared.is_between_slices) = (last.index, false);
        self.shared.applied_stamp = snapshot.stamp;
        self.shared.applied_level = snapshot.configuration.feature_level();
        self.evicted.note_applied(last.index);
        self.log_copies.handle_restored();
        self.shared.clock.observe(snapshot.stamp);
        self.requests.commands.fail_through(&mut self.shared, last.index);
        self.snapshots.handle_restored(self.shared.now);
        if std::mem::take(&mut self.shared.is_quarantined) {
            self.shared.events.push(NodeEvent::Healed { last });
        }
    }
}
