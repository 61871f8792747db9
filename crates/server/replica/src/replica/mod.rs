//! The node's logic without I/O: the protocol joined with the state machine and the requests of clients.
//!
//! Its server gives it the [`PeerEvent`]s, [`Request`]s and [`Completion`]s of `inputs`, and it fills the [`Work`] of `work`.
//!
//! Each topic is a module that owns its state and receives the state that all share (`shared`). Few topics call another:
//! what concerns several is here, in `consequences` and in `applying`. `invariants` says what must hold after each round.
//!
//! Requests and messages are taken one by one. `Replica::make_batches` makes one batch of those that arrived together: one
//! AppendEntries per follower, one write, one read index.

mod applying;
mod clients;
mod consequences;
mod formation;
mod health;
mod inputs;
mod integrity;
mod invariants;
mod leadership;
mod log;
mod membership;
mod peers;
mod queries;
mod recording;
mod requests;
mod rollback;
mod settings;
mod shared;
mod snapshot;
mod start;
mod status;
pub mod work;

use std::time::Duration;

pub use raft_core::PeerIdentity;
use raft_core::{Input, Instant, LogIndex, Raft};

use self::applying::AnyRunner;
pub use self::formation::TERM_JUMP;
pub use self::formation::{CLAIM_WAIT, Claim, claim_wait};
use self::formation::{Contest, Forming};
use self::health::Health;
pub use self::inputs::{ClientName, Completion, PeerEvent, Request};
use self::integrity::disk_full::DiskFull;
use self::integrity::log_repair::LogRepair;
use self::integrity::scrub::Scrubbing;
use self::integrity::state_check::StateCheck;
pub use self::leadership::leader_changes::LeaderChange;
use self::leadership::leader_changes::LeaderChanges;
use self::leadership::priority::Priorities;
use self::leadership::succession::Succession;
use self::log::catch_up::CatchUps;
use self::log::evicted::Evicted;
pub use self::log::evicted::{LogRead, LogReadDone};
use self::log::log_copy::LogCopies;
pub use self::log::log_copy::{EntryId, LogCopy};
use self::membership::Membership;
pub use self::membership::{Inquiry, LevelBlocked, LevelBlockedReason, MemberRequest};
use self::requests::Requests;
use self::requests::large_replies::LargeReplies;
pub use self::requests::vetting::Verdict;
use self::requests::vetting::Vetting;
pub(crate) use self::rollback::detection::PeerDisk;
use self::rollback::detection::RollbackCheck;
use self::rollback::fork::ForkCheck;
pub use self::settings::{ReplicaConfig, Settings};
use self::shared::Shared;
pub use self::shared::hold::LeadershipHold;
use self::shared::pending::Pending;
pub(crate) use self::shared::pending::{MAX_PENDING_READS, NEVER};
use self::snapshot::Snapshots;
pub(crate) use self::start::Stored;
pub use self::status::{MemberStatus, Status};
use self::work::Work;
use crate::disk::jobs::{DiskCompletion, SnapshotDone, SnapshotJob};
use crate::machine::StateMachine;
use crate::machine::any_typed::Need;
use crate::machine::kind::need_of;
use crate::messages::answer::{Answer, Failure};
use crate::observe::recorder::{Observation, Recorder};

/// How much work a slice of a command does ([`last_effort`](crate::machine::tuning::Tuning::last_effort)), and how much is read in one iteration of the
/// event loop: a few milliseconds each.
pub(crate) const MAX_EFFORT_PER_ITERATION: usize = 1_000;
/// After this much work an iteration applies no further command. So the clients handle the first replies of a large batch while
/// the rest is applied.
const APPLY_BUDGET: usize = 256;
/// How many bytes of a reply count as one unit of work.
pub(crate) const REPLY_BYTES_PER_EFFORT: usize = 4 << 10;
/// The wakeup time of work that is due now.
pub const IMMEDIATELY: Instant = Instant(0);

/// The Raft protocol joined with the state machine and the pending requests. Unlike a `Node` it does no I/O, and
/// unlike a [`Service`](crate::server::service::Service) it knows nothing of the clients' protocol.
///
/// `W` is what the driver needs to deliver an answer.
#[derive(Debug)]
pub struct Replica<M: StateMachine, W> {
    shared: Shared,
    machine: M,
    runner: AnyRunner<M>,
    vetting: Vetting,
    large_replies: LargeReplies,
    pending: Pending<W>,
    answers: Vec<(W, Answer)>,
    /// Present until the cluster has formed.
    forming: Option<Box<Forming>>,
    contest: Contest,
    requests: Requests,
    pub(crate) membership: Membership,
    snapshots: Snapshots<M>,
    catch_ups: CatchUps,
    state_check: StateCheck,
    disk_full: DiskFull,
    evicted: Evicted,
    log_copies: LogCopies,
    log_repair: LogRepair,
    scrubbing: Scrubbing,
    leader_changes: LeaderChanges,
    priorities: Priorities,
    succession: Succession,
    health: Health,
    pub(crate) rollback_check: RollbackCheck,
    fork_check: ForkCheck,
    /// How much more work may be applied in this iteration.
    apply_budget: usize,
    /// Measures how long commands take. A simulation has none, as its commands take no time.
    stopwatch: Option<fn() -> std::time::Instant>,
    /// How much of a long command is applied at a time.
    slice_effort: usize,
    /// Whether a client has used the read lease since the last flush.
    is_lease_used: bool,
    expire_at: Instant,
}

impl<M: StateMachine, W> Replica<M, W> {
    // --- time ----------------------------------------------------------------------------------------------------

    /// Sets the time of the inputs that follow.
    pub(crate) const fn note_time(&mut self, now: Instant) {
        self.shared.now = now;
    }

    /// The time of the latest input.
    pub(crate) const fn now(&self) -> Instant {
        self.shared.now
    }

    /// When [`Replica::tick`] is next due.
    pub(crate) fn next_wakeup(&self) -> Instant {
        if self.can_apply() || self.can_sweep() || self.requests.has_batch(&self.shared) {
            return IMMEDIATELY;
        }

        let wakeups = [
            self.shared.raft().map(Raft::next_wakeup),
            self.forming.as_ref().map(|forming| forming.wakeup()),
            Some(self.membership.next_introduction()),
            self.shared.formed.is_some().then(|| self.state_check.wakeup()),
            self.succession.wakeup(&self.shared),
            self.disk_full.wakeup(),
            self.shared.holds.wakeup(),
            self.snapshots.wakeup(),
            self.log_repair.wakeup(&self.shared),
            self.scrubbing.wakeup(),
            self.evicted.wakeup(),
            (self.pending.count() > 0).then_some(self.expire_at),
        ];
        wakeups.into_iter().flatten().min().unwrap_or(IMMEDIATELY)
    }

    /// Handles the passing of time. `draw` returns a random number, needed at most once in a cluster's life.
    pub(crate) fn tick(&mut self, now: Instant, draw: &mut dyn FnMut() -> u128) {
        self.shared.now = now;
        self.begin_iteration();

        if let Some(forming) = &mut self.forming {
            forming.tick(&mut self.shared, draw);
        }
        self.catch_ups.tick(&mut self.shared);
        self.rank_followers();
        if self.shared.raft().is_some_and(|raft| now >= raft.next_wakeup()) {
            self.shared.step(Input::Tick);
            self.settle();
        }

        self.shared.begin_delayed_transfer();
        self.disk_full.tick(&mut self.shared);

        self.succession.report_if_due(&mut self.shared);
        self.succession.transfer_if_due(&mut self.shared);

        if need_of(&self.machine) == Some(&Need::HigherLevel) {
            self.compare_states_soon();
        }
        if self.state_check.tick(&self.shared) {
            self.compare_states();
        }

        self.log_repair.tick(&mut self.shared);
        if self.scrubbing.is_due(now) {
            self.snapshots.submit(SnapshotJob::Scrub);
        }

        self.membership.tick(&mut self.shared);
        self.rollback_check.tick(&mut self.shared);

        // A member has come back with a new disk, and this leader waits for the old one before it replaces it. A preferred leader
        // would begin that wait again, so the transfer waits until the replacement is done.
        let may_move = !self.membership.is_about_to_replace_a_disk(now);
        let is_sound = |id| may_move && !self.state_check.has_missed(id);
        self.priorities.tick(&mut self.shared, is_sound, |id, member| self.membership.leader_priority_of(id, member));

        self.sweep();
        if now >= self.expire_at {
            self.expire_requests();
        }
        self.settle();

        let trouble = self.trouble();
        self.health.tick(&mut self.shared, trouble);
    }

    /// Keeps the protocol's choice of a successor up to date. A leader ticks with each heartbeat.
    fn rank_followers(&mut self) {
        let now = self.shared.now;
        self.succession.rank_followers(&mut self.shared, |id| self.disk_full.is_peer_full(now, id));
    }

    /// Begins an iteration of the event loop, which limits how much is applied until the driver looks for new events
    /// again.
    pub fn begin_iteration(&mut self) {
        self.apply_budget = APPLY_BUDGET;
    }

    /// Makes batches of what has come in since the last call, and adds them to `work`. Returns the answers to requests.
    pub(crate) fn make_batches(&mut self, now: Instant, work: &mut Work<M>) -> Vec<(W, Answer)> {
        self.shared.now = now;
        let has_leader = self.shared.leader().is_some();
        self.shared.clock.advance(now, has_leader);

        // A quarantined leader's commands are applied on other servers only, so it could never answer them.
        let refusal = self.disk_full.refusal(&self.shared).or(self.shared.is_quarantined.then_some(Failure::NoLeader));
        self.requests.waits_for_level = self.raise_first_level();
        self.requests.send_batches(&mut self.shared, refusal);
        if std::mem::take(&mut self.is_lease_used) {
            self.shared.step(Input::LeaseUsed);
        }

        // A log is rewritten with all its entries, so their writes must come first.
        self.settle();
        if let Some(at_least) = self.scrubbing.replace_corrupt_log(&mut self.shared) {
            self.snapshots.require_unless_in_progress(at_least);
        }
        self.settle();

        // Disk and peers get their work first, and do it while this server applies committed entries.
        if self.shared.disk_jobs.is_empty() && self.shared.messages.is_empty() {
            self.apply_committed();
            self.settle();
        }

        self.advance_machine();
        if let Err(error) = self.snapshots.advance(&self.shared, &mut self.machine) {
            let reason = format!("the state machine cannot read its state: {error}");
            self.handle_snapshot_done(SnapshotDone::NotTaken { reason });
        }

        let commit = self.shared.raft().map_or(LogIndex(0), Raft::commit_index);
        self.shared.apply_lag.observe(now, self.shared.applied, commit);

        self.rollback_check.note_commits(&self.shared);
        self.fork_check.note_commits(&self.shared);
        self.membership.log_state(&mut self.shared);
        self.answer_requests();

        work.links = self.membership.take_new_links(&self.shared).or(work.links.take());
        work.messages.extend(self.shared.take_messages());
        work.disk_jobs.append(&mut self.shared.disk_jobs);
        work.snapshot_jobs.extend(self.snapshots.take_jobs());
        work.events.append(&mut self.shared.events);
        std::mem::take(&mut self.answers)
    }

    /// Adds the rest of a round, after its last batches.
    pub(crate) fn finish_round(&mut self, work: &mut Work<M>) {
        work.inquiries = self.membership.take_inquiries();
        work.machine_jobs = std::mem::take(&mut self.shared.machine_jobs);
        work.mark = self.rollback_check.take_due_mark();
    }

    // --- jobs ----------------------------------------------------------------------------------------------------

    pub(crate) fn handle_completion(&mut self, completion: Completion<M>) {
        match completion {
            Completion::Disk { done, took } => self.handle_disk_done(done, took),
            Completion::FileCheck(check) => {
                if self.scrubbing.handle_file_check(&mut self.shared, check) {
                    self.snapshots.require_unless_in_progress(self.shared.applied);
                }
            }
            Completion::Snapshot(done) => self.handle_snapshot_done(done),
            Completion::LogRead(done) => self.handle_log_read_done(done),
            Completion::Machine(done) => self.handle_machine_done(done),
        }
    }

    fn handle_disk_done(&mut self, done: DiskCompletion, took: Option<Duration>) {
        match done {
            DiskCompletion::Persisted(number) => {
                self.shared.counters.writes_confirmed = number.0;
                self.snapshots.note_batch();
                self.shared.recorder.sync_duration = took;
                self.shared.record(Observation::Persisted(number));

                self.shared.step(Input::Persisted(number));
                self.settle();
                self.snapshots.finish(&self.shared);
            }
            DiskCompletion::FormationSynced => self.handle_formation_synced(),
            DiskCompletion::Full => {
                self.disk_full.handle_full(&mut self.shared);

                // The log may have filled the disk: a snapshot lets it be compacted.
                let latest = self.shared.raft().and_then(Raft::snapshot);
                let covered = latest.map_or(LogIndex(0), |latest| latest.last.index);
                self.snapshots.require_unless_in_progress(covered.next());
                self.settle();
            }
            DiskCompletion::HasSpace => self.disk_full.handle_has_space(&mut self.shared),
        }
    }

    fn handle_formation_synced(&mut self) {
        let Some(forming) = &mut self.forming else { return };
        let Some(mut formed) = forming.handle_synced(&mut self.shared) else { return };

        for process in self.membership.linked_processes() {
            formed.raft.note_link(process);
        }
        self.shared.formed = Some(formed);
        self.forming = None;

        self.shared.with_running_recorder(Recorder::resume);
        self.membership.note_change();
        self.membership.introduce(&mut self.shared);
    }
}
