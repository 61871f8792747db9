//! Handles the results of protocol steps in one place: each effect goes to the topics that it concerns.

use raft_core::{Effect, Message, NodeId, Raft, Term, Write};

use super::Replica;
use super::shared::{Consequence, LeadershipState};
use crate::disk::jobs::{DiskJob, SnapshotJob};
use crate::machine::StateMachine;
use crate::messages::peer::PeerMessage;
use crate::observe::event::NodeEvent;

impl<M: StateMachine, W> Replica<M, W> {
    /// Handles the results of the steps so far, and of the steps that follow from them.
    pub(super) fn settle(&mut self) {
        while let Some(consequence) = self.shared.next_consequence() {
            match consequence {
                Consequence::TransferStarted => self.requests.transfers.handle_started(&mut self.shared),
                Consequence::Effect { term, effect } => self.execute(term, effect),
                Consequence::LeadershipChanged { before, after } => self.handle_leadership_changed(before, after),
            }
        }

        self.membership.answer_changes(&mut self.shared);
    }

    fn execute(&mut self, term: Term, effect: Effect) {
        let shared = &mut self.shared;
        match effect {
            Effect::Send { to, message } => self.send(to, message),
            Effect::Write(write) => self.write(write),
            // The runner of a durable machine finds the follower an export.
            Effect::SendSnapshot { last, .. } if !self.snapshots.has_data(last) => {}
            Effect::SendSnapshot { to, term, last, offset, max_bytes } => {
                self.catch_ups.note_sending(to, last);
                self.snapshots.submit(SnapshotJob::Read { to, term, last, offset, max_bytes });
            }
            Effect::StoreChunk { last, offset, data, done } => {
                self.catch_ups.note_receiving(shared, last, offset + data.len() as u64, done);
                self.snapshots.submit(SnapshotJob::Store { last, offset, data, done });
            }
            Effect::SnapshotInstalled { last } => {
                self.begin_restore(last);
                self.report_effect(term, effect);
            }
            Effect::SnapshotWanted { at_least } => self.snapshots.require(at_least),
            Effect::SnapshotRefused { last } => {
                self.scrubbing.continue_now(self.shared.now);
                self.snapshots.check(last);
            }
            Effect::Compacted { through } => shared.disk_jobs.push(DiskJob::Compact { through }),
            Effect::ReadReady { id, index } => self.requests.reads.handle_index(id, index),
            Effect::ReadFailed { id, reason } => {
                let waits_for_leader = self.requests.transfers.are_requests_waiting();
                self.requests.reads.handle_failure(shared, id, reason, waits_for_leader);
            }
            Effect::RoleChanged { to, reason, .. } => {
                self.leader_changes.handle_role(shared, term, to, reason);
                self.report_effect(term, effect);
            }
            Effect::LeaderKnown { leader } => {
                self.leader_changes.handle_leader_known(term, leader);
                self.report_effect(term, effect);
            }
            Effect::ConfigurationChanged { ref configuration, .. } => {
                self.membership.note_configuration(configuration);
                self.membership.note_change();
                self.report_effect(term, effect);
                self.membership.check_hold(&mut self.shared);
            }
            Effect::Recovered { .. } => {
                self.log_repair.finish();
                self.report_effect(term, effect);
            }
            Effect::TransferFailed { reason } => {
                self.requests.transfers.handle_failure(shared, reason);
                self.report_effect(term, effect);
            }
            Effect::Misbehaved { .. } => {
                shared.counters.misbehaviours += 1;
                self.report_effect(term, effect);
            }
            Effect::HandsOver { .. } => self.report_effect(term, effect),
            // `apply_committed` applies committed entries within the budget of an iteration.
            Effect::Committed { .. }
            // The step itself returned these (`Shared::propose`, `Shared::change_configuration`).
            | Effect::ProposalAccepted { .. }
            | Effect::ProposalRefused { .. }
            | Effect::ChangeAccepted { .. }
            | Effect::ChangeRefused { .. } => {}
        }
    }

    fn report_effect(&mut self, term: Term, effect: Effect) {
        self.shared.events.push(NodeEvent::Protocol { term, effect });
    }

    fn write(&mut self, write: Write) {
        self.shared.counters.writes_issued += 1;

        let voted_disk = self.shared.raft().and_then(Raft::voted_disk);
        self.shared.disk_jobs.push(DiskJob::Write(write, voted_disk));
    }

    fn send(&mut self, to: NodeId, message: Message) {
        if self.rollback_check.is_silent() {
            return;
        }

        let stored_by_leader = || self.rollback_check.stored_term(to);
        let message = self.fork_check.request_for_sample(&self.shared, &message, stored_by_leader).unwrap_or(message);

        self.shared.counters.messages_sent += 1;
        let entry_at_floor = self.log_repair.entry_at_floor(&self.shared, &message);
        self.shared.send(to, PeerMessage::Raft(message));
        if let Some(entry_at_floor) = entry_at_floor {
            self.shared.send(to, entry_at_floor);
        }
    }

    fn handle_leadership_changed(&mut self, before: LeadershipState, after: LeadershipState) {
        if before.is_self && !after.is_self {
            self.shared.counters.step_downs += 1;
        }
        if before.is_self != after.is_self && self.requests.must_fail_log(after.is_self) {
            // Committed commands still get their answers, as far as they can be applied at once.
            self.begin_iteration();
            self.apply_committed();
            self.requests.commands.fail_log(&mut self.shared);
        }
        self.requests.handle_leadership_changed(&mut self.shared, before, after);

        if after.leader.is_some() {
            self.health.handle_leader_known();
            self.rank_followers();
        }
    }
}
