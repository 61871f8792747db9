//! What a replica does about the data of another version of a typed machine (ADR 0073).

use std::time::Duration;

use raft_core::Raft;

use crate::machine::StateMachine;
use crate::observe::event::NodeEvent;
use crate::replica::Replica;
use crate::replica::shared::dropped_data::DroppedData;

/// How often the warning is repeated while it halts an upgrade. The log grows meanwhile.
const REMINDER_INTERVAL: Duration = Duration::from_secs(60);

impl<M: StateMachine, W> Replica<M, W> {
    /// Tells the machine if the commands that follow may come from a later version, which has had them vetted.
    pub(super) fn announce_later_version(&mut self) {
        if self.membership.has_met_later_version()
            && let Some(typed) = self.machine.typed()
        {
            typed.note_later_version();
        }
    }

    /// Whether this server keeps its log and holds the feature level, because it has dropped data.
    pub(crate) fn has_halted_upgrade(&self) -> bool {
        self.shared.has_halted_upgrade()
    }

    /// Reports the fields that the machine has dropped, and halts an upgrade on proof. Must precede a snapshot and a state hash.
    pub(super) fn handle_dropped_fields(&mut self) {
        let Some(typed) = self.machine.typed() else { return };

        let mut paths = Vec::new();
        for path in typed.take_dropped_fields() {
            if typed.is_proven_unknown(&path) {
                paths.push(path);
            } else {
                self.shared.events.push(NodeEvent::FieldDropped { path, halts_upgrade: false });
            }
        }
        if paths.is_empty() && self.shared.dropped_data.is_none() {
            return;
        }

        let level = self.feature_level();
        let snapshot = self.shared.raft().and_then(Raft::snapshot).map(|snapshot| snapshot.last);
        self.shared.dropped_data.take_if(|dropped| dropped.is_given_up(level, snapshot));

        // At its own level, a version may have been rolled back to. It then drops the defaults of new fields, which is no loss.
        // But a member with the same level and another state shows that a new version lacks its level.
        let is_upgrade = level < self.supported_feature_levels().supported;
        let halts_upgrade = is_upgrade || self.state_check.has_differed() || self.shared.has_halted_upgrade();

        let shared = &mut self.shared;
        let remind_at = shared.now.after(REMINDER_INTERVAL);
        for path in paths {
            shared.events.push(NodeEvent::FieldDropped { path: path.clone(), halts_upgrade });
            shared.dropped_data =
                Some(DroppedData { path, level, applied: shared.applied, snapshot, halts_upgrade, remind_at });
        }

        if let Some(dropped) = &mut shared.dropped_data
            && halts_upgrade
            && (!dropped.halts_upgrade || shared.now >= dropped.remind_at)
        {
            dropped.halts_upgrade = true;
            dropped.remind_at = remind_at;
            shared.events.push(NodeEvent::FieldDropped { path: dropped.path.clone(), halts_upgrade });
        }
    }

    /// Names the cause of a quarantine, if the leader's snapshot that has ended it shows one.
    pub(super) fn explain_quarantine(&mut self) {
        let Some(path) = self.machine.typed().and_then(|typed| typed.unshared_field()) else { return };

        // Versions with different levels are meant to have different fields.
        let leader = self.shared.leader().filter(|leader| *leader != self.id());
        if leader.is_some_and(|leader| !self.membership.other_versions(&self.shared).contains(&leader)) {
            self.shared.events.push(NodeEvent::VersionsDiffer { path });
        }
    }
}
