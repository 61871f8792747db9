//! A new cluster starts at the feature level of its founders. It forms at level 0, since a higher one marks a restored cluster. Its
//! first leader then raises the level before it appends a command. There are no states to compare yet.

use std::time::Duration;

use raft_core::{LogIndex, Payload, Raft};

use crate::machine::StateMachine;
use crate::replica::{LevelBlockedReason, Replica};

/// For so long, in cluster time, commands wait for a founder that has met the coordinator and not yet the leader.
const MEETING_TIME: Duration = Duration::from_secs(2);

impl<M: StateMachine, W> Replica<M, W> {
    /// Raises the level of a new cluster, if this server leads one. Returns whether commands must still wait for that.
    pub(in crate::replica) fn raise_first_level(&mut self) -> bool {
        let may_rise = self.feature_level() < self.supported_feature_levels().supported;
        let has_commands = self.requests.commands.admission.has_commands();
        if !may_rise || !has_commands || !self.leads_new_cluster() {
            return false;
        }

        self.membership.raise_level(&mut self.shared);

        let age = self.shared.raft().and_then(|raft| raft.leader_time(self.shared.now)).unwrap_or_default();
        let is_young = Duration::from_nanos(age.0) < MEETING_TIME;
        let awaits_founder = self.level_blocked().iter().any(|blocked| blocked.reason == LevelBlockedReason::NotMet);
        self.membership.common_level(&self.shared) > self.feature_level() || (awaits_founder && is_young)
    }

    fn leads_new_cluster(&self) -> bool {
        let applied = self.shared.applied;
        let has_no_command = |raft: &Raft| {
            let log = raft.log();
            let is_at_hand = log.base().index == LogIndex(0) && log.last_evicted() <= applied;
            let mut unapplied = is_at_hand.then(|| log.range(applied.next(), log.last_index())).into_iter().flatten();

            is_at_hand
                && raft.snapshot().is_none()
                && !unapplied.any(|entry| matches!(entry.payload, Payload::Command(_)))
        };

        let has_applied_none = self.shared.counters.commands_applied == 0;
        self.shared.is_leader() && has_applied_none && self.shared.raft().is_some_and(has_no_command)
    }
}
