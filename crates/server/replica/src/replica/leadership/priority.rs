//! Leader priorities (ADR 0049): a leader transfers its leadership to a voter with a higher priority, once that has kept up for a
//! while.
//!
//! Elections know nothing of priorities. So any voter leads if no better one can, and safety does not depend on any of this.

use std::collections::BTreeMap;

use raft_core::{Instant, LogIndex, Member, MemberRole, NodeId, Raft, TargetHealth, Term};

use crate::observe::event::NodeEvent;
use crate::replica::shared::Shared;

/// The priority of a server that is given none, and of one whose version has none.
const DEFAULT_PRIORITY: u8 = 1;

/// For how many maximum election timeouts a voter must have kept up. One that restarts again and again does not get the leadership.
const STEADY_TIMEOUTS: u32 = 10;
/// A transfer that fails delays writes, so the pause before the next one doubles, this many times at most.
const MAX_DOUBLINGS: u32 = 3;

#[derive(Debug, Default)]
pub(in crate::replica) struct Priorities {
    /// That of this server, if it is given one.
    pub(in crate::replica) own: Option<u8>,
    /// The leadership in which `fit_since` was observed.
    term: Term,
    check_at: Instant,
    /// The commit index at the last check. A voter keeps up if it has that by the next one.
    target: LogIndex,
    fit_since: BTreeMap<NodeId, Instant>,
    transfer_after: Instant,
    /// The transfers that have not led to a better leader that lasted.
    failures: u32,
}

impl Priorities {
    /// Begins a transfer if one is due. `is_sound` returns whether nothing is known against a member as the leader.
    pub(in crate::replica) fn tick(
        &mut self,
        shared: &mut Shared,
        is_sound: impl Fn(NodeId) -> bool,
        announced: impl Fn(NodeId, &Member) -> Option<u8>,
    ) {
        let priority_of = |id, member: &Member| is_sound(id).then(|| announced(id, member).unwrap_or(DEFAULT_PRIORITY));
        if let Some(to) = self.choose(shared, priority_of) {
            shared.events.push(NodeEvent::PrefersLeader { to });
            shared.plan_transfer(Some(to));
        }
    }

    fn choose(&mut self, shared: &Shared, priority_of: impl Fn(NodeId, &Member) -> Option<u8>) -> Option<NodeId> {
        let own = self.own.unwrap_or(DEFAULT_PRIORITY);
        let (now, protocol) = (shared.now, &shared.config.protocol);
        let raft = shared.raft().filter(|_| now >= self.check_at)?;
        self.check_at = now.after(protocol.election_timeout_min);
        let better = |id| priority_of(id, raft.configuration().member(id)?).filter(|priority| *priority > own);
        if !shared.is_leader() {
            if now >= self.transfer_after && raft.leader().and_then(better).is_some() {
                self.failures = 0;
            }
            return None;
        }
        let best = self.observe(shared, raft, better);
        // With priority 0 it waits only until a former leader that is stopping has fallen silent.
        let steady = protocol.election_timeout_max * if own == 0 { 1 } else { STEADY_TIMEOUTS };
        let is_free = now >= self.transfer_after
            && !shared.wants_transfer()
            && !shared.is_stopping
            && !is_sending_snapshot(shared, raft);
        let (to, _) = best.filter(|(_, since)| is_free && now.since(*since) >= steady)?;
        self.transfer_after = now.after(protocol.election_timeout_max * (STEADY_TIMEOUTS << self.failures));
        self.failures = MAX_DOUBLINGS.min(self.failures + 1);
        Some(to)
    }

    /// Returns the voter with the highest priority among the `better` ones that keep up, and since when it does.
    fn observe(
        &mut self,
        shared: &Shared,
        raft: &Raft,
        better: impl Fn(NodeId) -> Option<u8>,
    ) -> Option<(NodeId, Instant)> {
        let (now, timeout) = (shared.now, shared.config.protocol.election_timeout_min);
        if std::mem::replace(&mut self.term, raft.term()) != raft.term() {
            self.fit_since.clear();
        }
        let target = std::mem::replace(&mut self.target, raft.commit_index()).max(LogIndex(1));
        let is_fit = |(id, matched): &(NodeId, LogIndex)| {
            *matched >= target
                && better(*id).is_some()
                && shared.health_of(*id) == TargetHealth::Sound
                && raft.configuration().member_role(*id) == Some(&MemberRole::Voter)
                && raft.silence_of(*id, now).is_some_and(|silence| silence < timeout)
        };
        let fit = raft.matched().into_iter().filter(is_fit);
        self.fit_since = fit.map(|(id, _)| (id, self.fit_since.get(&id).copied().unwrap_or(now))).collect();
        self.fit_since
            .iter()
            .max_by_key(|(id, since)| (better(**id), now.since(**since)))
            .map(|(id, since)| (*id, *since))
    }
}

/// Whether a follower is receiving a snapshot, which another leader would have to send from its beginning.
fn is_sending_snapshot(shared: &Shared, raft: &Raft) -> bool {
    raft.configuration().members().any(|(id, _)| {
        let has_begun = raft.snapshot_progress(id).is_some_and(|(_, stored_bytes)| stored_bytes > 0);
        let silence = raft.silence_of(id, shared.now);
        has_begun && silence.is_some_and(|silence| silence < shared.config.protocol.election_timeout_max)
    })
}
