//! Leadership goes to a member that can answer.
//!
//! Elections look only at logs, which is right for safety. But a leader also needs its state machine. So a member whose
//! state is missing or behind reports that to the others, for as long as it lasts. The protocol weighs these reports
//! whenever it chooses a transfer target.
//!
//! A leader that cannot answer transfers leadership if another member can. If all are equally slow, it stays.
//!
//! The reports do not affect votes, because withholding a vote could leave the only complete log without a majority. An
//! election can therefore still choose an unfit member, which then transfers leadership.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{Input, Instant, NodeId, TargetHealth};

use crate::messages::peer::{PeerMessage, StateReport};
use crate::observe::event::NodeEvent;
use crate::replica::shared::{Formed, Shared};

/// A state counts as behind from this lag on, or from the minimum election timeout if that is longer. The times below
/// are multiples of that.
const LEAST_REPORTED_LAG: Duration = Duration::from_millis(500);
/// How long a report is valid. It is repeated four times meanwhile.
const VALID_FOR: u32 = 2;
/// The lag at which a leader transfers leadership. A follower that is as slow has reported that by then.
const TRANSFER_AT: u32 = 4;

/// For so long a typed machine may encode or hash its state. The next leader would have such pauses too.
const MAX_LOAN: Duration = Duration::from_secs(30);

/// The pause between two attempts to transfer leadership.
const TRANSFER_PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(in crate::replica) struct Succession {
    /// The last report of each member, and when it arrived.
    reports: BTreeMap<NodeId, (StateReport, Instant)>,
    report_at: Instant,
    transfer_at: Instant,
}

impl Succession {
    /// When this server has to report its state.
    pub(in crate::replica) fn wakeup(&self, shared: &Shared) -> Option<Instant> {
        if !shared.is_state_usable() {
            return Some(self.report_at);
        }

        let behind_at = shared.apply_lag.since()?.after(reported_lag(shared));
        Some(behind_at.max(self.report_at))
    }

    pub(in crate::replica) fn report_if_due(&mut self, shared: &mut Shared) {
        if self.wakeup(shared).is_none_or(|at| shared.now < at) {
            return;
        }

        let lag = shared.apply_lag.at(shared.now);
        let report = if shared.is_state_usable() { StateReport::Behind(lag) } else { StateReport::Unusable };
        shared.send_to_other_members(&PeerMessage::StateReport(report));
        self.report_at = shared.now.after(reported_lag(shared) / 2);
    }

    pub(in crate::replica) fn handle_report(&mut self, shared: &Shared, from: NodeId, report: StateReport) {
        self.reports.insert(from, (report, shared.now));
        self.reports.retain(|id, _| shared.configuration().is_some_and(|members| members.member(*id).is_some()));
    }

    /// Passes the health of each follower to the protocol.
    pub(in crate::replica) fn rank_followers(&self, shared: &mut Shared, is_disk_full: impl Fn(NodeId) -> bool) {
        let valid_from = shared.now.before(reported_lag(shared) * VALID_FOR);
        let Some(Formed { raft, .. }) = &mut shared.formed else { return };

        raft.note_target_health(|id| match self.reports.get(&id).filter(|(_, at)| *at >= valid_from) {
            Some((StateReport::Unusable, _)) => TargetHealth::NoState,
            _ if is_disk_full(id) => TargetHealth::DiskFull,
            Some((StateReport::Behind(lag), _)) => TargetHealth::Behind(*lag),
            None => TargetHealth::Sound,
        });
    }

    /// Transfers the leadership if this leader cannot answer, and another member can.
    pub(in crate::replica) fn transfer_if_due(&mut self, shared: &mut Shared) {
        let lag = shared.apply_lag.at(shared.now);
        let can_answer = shared.is_state_usable() && lag < reported_lag(shared) * TRANSFER_AT;
        let is_excused = shared.lent_since.is_some_and(|since| shared.now.since(since) < MAX_LOAN);
        if can_answer || is_excused || shared.now < self.transfer_at || shared.is_transferring() {
            return;
        }

        let Some(to) = shared.raft().and_then(|raft| raft.successor()) else { return };
        if shared.is_state_usable() {
            if !self.is_far_ahead(shared, to, lag) {
                return;
            }
            shared.events.push(NodeEvent::LeaderLags { to, lag });
        } else if shared.health_of(to) == TargetHealth::NoState {
            return;
        }

        self.transfer_at = shared.now.after(TRANSFER_PAUSE);
        shared.step(Input::Transfer { to: Some(to) });
    }

    /// Whether a follower has applied what is committed in half of this leader's `lag`. One that finishes a long command
    /// just a little earlier is not worth an election.
    fn is_far_ahead(&self, shared: &Shared, id: NodeId, lag: Duration) -> bool {
        let Some(raft) = shared.raft() else { return false };

        let has_log = raft.matched().into_iter().any(|(follower, index)| follower == id && index > shared.applied);
        let was_behind = self.reports.get(&id).is_some_and(|(_, at)| shared.now.since(*at) < lag / 2);
        has_log && !was_behind && shared.health_of(id) == TargetHealth::Sound
    }
}

fn reported_lag(shared: &Shared) -> Duration {
    LEAST_REPORTED_LAG.max(shared.config.protocol.election_timeout_min)
}
