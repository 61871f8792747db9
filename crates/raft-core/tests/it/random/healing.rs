//! The end of a random run: all faults stop, and the cluster must recover within a bounded time.

use std::time::Duration;

use raft_core::{Body, Effect, Input, MemberChange};

use super::Run;
use crate::cluster::{Cluster, member_on};

/// Ten times the maximum election timeout.
const TIME_TO_AGREE: Duration = Duration::from_secs(3);

/// For how long a server ignores pre-votes, at most, after its vote has waited for a stalled disk.
const WAIT_FOR_SLOW_VOTES: Duration = Duration::from_millis(16 * 300);

impl Run {
    /// All faults end. All servers must agree in time, without a new proposal; then the cluster must serve.
    pub(super) fn heal_and_agree(&mut self) {
        self.paused = None;
        self.cluster.heal();
        self.end_twins();
        self.replace_wiped();
        self.restore_states();
        let hands_over = |cluster: &Cluster| cluster.nodes.values().any(|node| node.raft.transfer_target().is_some());
        self.pass_time_until("everybody agrees, and no change is under way", |cluster| {
            cluster.agrees() && cluster.is_settled() && !hands_over(cluster)
        });
        let leader = self.cluster.leader().unwrap();
        let committed = self.cluster.safety.committed_index().next();
        let members = self.cluster.members();
        let answered = self.cluster.safety.reads_answered + members.len() as u64;
        self.cluster.propose(leader, &["after".to_owned()]);
        members.into_iter().for_each(|id| self.cluster.read(id));
        self.pass_time_until("a write is committed and each node answers a read", |cluster| {
            cluster.safety.committed_index() == committed && cluster.safety.reads_answered >= answered
        });
    }

    /// Requests the new disk's membership until it is a member.
    fn replace_wiped(&mut self) {
        let mut time = Duration::ZERO;
        self.note_replaced();
        while let Some((id, disk)) = self.wiped {
            assert!(time < 2 * TIME_TO_AGREE, "{id} does not vote again after {} ms", time.as_millis());
            self.transfer_without_state(time);
            if let Some(leader) = self.cluster.leader() {
                self.cluster.change(leader, vec![MemberChange::Replace { id, member: member_on(id, disk) }]);
            }
            for _ in 0..4 {
                self.cluster.ids().into_iter().for_each(|id| self.cluster.pass_time(id, Duration::from_millis(5)));
                self.cluster.stabilize();
            }
            self.note_events();
            self.note_replaced();
            time += Duration::from_millis(20);
        }
    }

    /// A leader without a state has no snapshot to send, so its driver must transfer leadership. If no server can take
    /// over, because the others were removed or need a snapshot first, it is restarted, and its own log restores the
    /// state.
    fn transfer_without_state(&mut self, waited: Duration) {
        let Some(leader) = self.cluster.leader().filter(|leader| self.cluster.nodes[leader].is_lost) else { return };
        let raft = self.cluster.raft(leader);
        if raft.configuration().voters().count() == 1 || waited == TIME_TO_AGREE {
            self.cluster.restart(leader);
        } else if raft.transfer_target().is_none() {
            self.cluster.step(leader, Input::Transfer { to: None });
        }
    }

    /// Until every member has its state.
    fn restore_states(&mut self) {
        let mut time = Duration::ZERO;
        let lost = |cluster: &Cluster| cluster.members().into_iter().find(|id| cluster.nodes[id].is_lost);
        while let Some(id) = lost(&self.cluster) {
            assert!(time < 2 * TIME_TO_AGREE, "{id} has no state after {} ms", time.as_millis());
            self.transfer_without_state(time);
            self.cluster.ids().into_iter().for_each(|id| self.cluster.pass_time(id, Duration::from_millis(5)));
            self.cluster.stabilize();
            self.cluster.take_wanted_snapshots();
            self.note_events();
            time += Duration::from_millis(5);
        }
    }

    fn pass_time_until(&mut self, what: &str, done: impl Fn(&Cluster) -> bool) {
        const SLICE: Duration = Duration::from_millis(5);
        let (mut time, mut limit) = (Duration::ZERO, TIME_TO_AGREE);
        self.cluster.stabilize();
        self.note_events();

        while !done(&self.cluster) {
            assert!(time < limit, "not in {} ms: {what}; {:?}", time.as_millis(), self.cluster.commits());
            self.cluster.ids().into_iter().for_each(|id| self.cluster.pass_time(id, SLICE));
            self.cluster.stabilize();

            // The time to agree begins when no server waits for slow votes any more.
            if time <= WAIT_FOR_SLOW_VOTES && self.was_pre_vote_ignored() {
                limit = time + TIME_TO_AGREE;
            }
            self.note_events();
            time += SLICE;
        }
        self.late_agreements += u64::from(time > TIME_TO_AGREE);
    }

    /// Whether the latest events have more pre-votes than replies to them.
    fn was_pre_vote_ignored(&self) -> bool {
        let sent = self.cluster.events.iter().filter_map(|event| match &event.effect {
            Effect::Send { message, .. } if !event.lost => Some(&message.body),
            _ => None,
        });
        let requests = sent.clone().filter(|body| matches!(body, Body::PreVote { .. }));
        let replies = sent.filter(|body| matches!(body, Body::PreVoteReply { .. }));

        requests.count() > replies.count()
    }
}
