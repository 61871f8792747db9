//! What a replica does about the data of another version of a typed machine (ADR 0073).

use crate::machine::StateMachine;
use crate::observe::event::NodeEvent;
use crate::replica::Replica;

impl<M: StateMachine, W> Replica<M, W> {
    /// Tells the machine if the commands that follow may come from a later version, which has had them vetted.
    pub(super) fn announce_later_version(&mut self) {
        if self.membership.has_met_later_version()
            && let Some(typed) = self.machine.typed()
        {
            typed.note_later_version();
        }
    }

    pub(super) fn report_dropped_fields(&mut self) {
        let Some(typed) = self.machine.typed() else { return };

        for path in typed.take_dropped_fields() {
            self.shared.events.push(NodeEvent::FieldDropped { path });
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
