//! Collects the [`Metrics`] of a server from outside, by observing what passes through its event loop.
//!
//! No decision depends on a measurement, so the replica and the simulator do without them.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{Body, Instant, LogIndex, Message, NodeId, Raft, ReadRound, Term};
use raft_replica::machine::StateMachine;
use raft_replica::messages::peer::PeerMessage;
use raft_replica::observe::counters::Counters;
use raft_replica::observe::metrics::{Metrics, PeerMetrics};
use raft_replica::replica::Replica;

#[derive(Debug, Default)]
pub(crate) struct MetricsCollector {
    heartbeat_interval: Duration,
    /// The counters and histograms. The other fields are set in [`MetricsCollector::metrics`].
    totals: Metrics,
    peers: BTreeMap<NodeId, Peer>,
    /// The last term with a known leader.
    leader_term: Term,
    /// The leader's commit index. A follower's own one ends with its log.
    leader_commit: LogIndex,
    /// While the disk has unconfirmed writes: how many it has confirmed, and since when.
    disk_progress: Option<(u64, Instant)>,
}

#[derive(Debug, Default)]
struct Peer {
    totals: PeerMetrics,
    last_heartbeat: Option<Heartbeat>,
    /// One heartbeat is timed at a time.
    timed: Option<Heartbeat>,
}

#[derive(Clone, Copy, Debug)]
struct Heartbeat {
    term: Term,
    round: ReadRound,
    sent: Instant,
}

impl MetricsCollector {
    pub(crate) fn new(heartbeat_interval: Duration) -> Self {
        Self { heartbeat_interval, ..Self::default() }
    }

    pub(crate) fn note_fsync(&mut self, duration: Duration) {
        self.totals.fsync.record(duration);
    }

    pub(crate) fn note_apply(&mut self, duration: Duration) {
        self.totals.apply.record(duration);
    }

    /// Notes a message for a linked peer. `size_bytes` is `None` if the link did not take it.
    pub(crate) fn note_sent(&mut self, now: Instant, to: NodeId, message: &PeerMessage, size_bytes: Option<usize>) {
        let peer = self.peers.entry(to).or_default();
        match size_bytes {
            Some(size_bytes) => peer.totals.sent_bytes += size_bytes as u64,
            None => peer.totals.send_failures += 1,
        }

        if let PeerMessage::Raft(Message { term, body: Body::Heartbeat { round, .. } }) = *message {
            let heartbeat = Heartbeat { term, round, sent: now };
            let previous = peer.last_heartbeat.replace(heartbeat).filter(|previous| previous.term == term);
            let is_late = previous.is_some_and(|previous| now.since(previous.sent) > 2 * self.heartbeat_interval);
            self.totals.late_heartbeats += u64::from(is_late);
            peer.timed.get_or_insert(heartbeat);
        }
    }

    pub(crate) fn note_received(&mut self, now: Instant, from: NodeId, message: &PeerMessage, size_bytes: usize) {
        if let Some(peer) = self.peers.get_mut(&from) {
            peer.totals.received_bytes += size_bytes as u64;
        }

        let PeerMessage::Raft(Message { term, body }) = message else { return };
        if let Body::HeartbeatReply { round } = *body {
            // The response to a later heartbeat means that the timed one was lost.
            if let Some(peer) = self.peers.get_mut(&from)
                && let Some(timed) = peer.timed.take_if(|timed| (timed.term, timed.round) <= (*term, round))
                && (timed.term, timed.round) == (*term, round)
            {
                peer.totals.round_trip.record(now.since(timed.sent));
            }
        } else if let Body::AppendEntries { commit, .. } = *body {
            self.leader_commit = commit;
        } else if let Body::InstallSnapshot { last, .. } = *body {
            self.leader_commit = self.leader_commit.max(last.index);
        }
    }

    /// Forgets a peer whose links were closed.
    pub(crate) fn remove_peer(&mut self, peer: NodeId) {
        self.peers.remove(&peer);
    }

    /// Notes the state at the end of an iteration.
    pub(crate) fn note_state<M: StateMachine, W>(&mut self, now: Instant, replica: &Replica<M, W>) {
        if let Some(raft) = replica.raft().filter(|raft| raft.term() > self.leader_term && raft.leader().is_some()) {
            self.leader_term = raft.term();
            self.totals.leader_changes += 1;
        }

        let Counters { writes_issued, writes_confirmed, .. } = *replica.counters();
        let unchanged = self.disk_progress.filter(|(confirmed, _)| *confirmed == writes_confirmed);
        self.disk_progress = (writes_confirmed < writes_issued).then(|| unchanged.unwrap_or((writes_confirmed, now)));
    }

    /// Returns the metrics, with the limits of the replica.
    pub(crate) fn metrics<M: StateMachine, W>(
        &self,
        now: Instant,
        replica: &Replica<M, W>,
        is_connected: impl Fn(NodeId) -> bool,
    ) -> Metrics {
        let mut metrics = self.totals.clone();
        metrics.disk_wait = self.disk_progress.map_or(Duration::ZERO, |(_, since)| now.since(since));
        metrics.commit_stall = replica.commit_stall();
        metrics.trouble = replica.trouble();
        metrics.commands_shed = replica.commands_shed();
        metrics.folders_set_aside = replica.folders_set_aside().len() as u64;
        metrics.limits = replica.limits();

        if let Some(raft) = replica.raft() {
            let applied = replica.applied_index();
            metrics.lag_entries = self.lag_entries(raft.commit_index(), applied);
            metrics.has_applied_current_term =
                raft.log().position(applied).is_some_and(|position| position.term == raft.term());
            metrics.peers = self.peer_metrics(raft, is_connected);
        }

        metrics
    }

    fn lag_entries(&self, commit: LogIndex, applied: LogIndex) -> u64 {
        commit.max(self.leader_commit).0.saturating_sub(applied.0)
    }

    fn peer_metrics(&self, raft: &Raft, is_connected: impl Fn(NodeId) -> bool) -> BTreeMap<NodeId, PeerMetrics> {
        let matched: BTreeMap<NodeId, LogIndex> = raft.matched().into_iter().collect();
        let of = |id| {
            let mut metrics = self.peers.get(&id).map(|peer| peer.totals.clone()).unwrap_or_default();
            metrics.is_connected = is_connected(id);
            metrics.lag_entries = matched.get(&id).map(|matched| raft.log().last_index().0.saturating_sub(matched.0));
            metrics
        };

        raft.configuration().members().filter(|(id, _)| *id != raft.id()).map(|(id, _)| (id, of(id))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEER: NodeId = NodeId::new(2).unwrap();

    fn send(collector: &mut MetricsCollector, at_ms: u64, term: u64, round: u64) {
        let body = Body::Heartbeat { commit: LogIndex(0), round: ReadRound(round) };
        let message = PeerMessage::Raft(Message { term: Term(term), body });
        collector.note_sent(Instant(at_ms * 1_000_000), PEER, &message, Some(10));
    }

    fn receive(collector: &mut MetricsCollector, at_ms: u64, term: u64, round: u64) {
        let body = Body::HeartbeatReply { round: ReadRound(round) };
        collector.note_received(
            Instant(at_ms * 1_000_000),
            PEER,
            &PeerMessage::Raft(Message { term: Term(term), body }),
            0,
        );
    }

    #[test]
    fn a_round_trip_ends_with_the_response_to_the_same_heartbeat() {
        let collector = &mut MetricsCollector::new(Duration::from_millis(30));
        // Longer than the interval.
        send(collector, 0, 1, 1);
        send(collector, 30, 1, 2);
        receive(collector, 40, 1, 1);
        // Round 3 is lost.
        send(collector, 60, 1, 3);
        receive(collector, 70, 1, 2);
        send(collector, 90, 1, 4);
        receive(collector, 95, 1, 4);
        send(collector, 120, 1, 5);
        receive(collector, 122, 1, 5);
        let round_trip = &collector.peers[&PEER].totals.round_trip;
        assert_eq!((round_trip.count(), round_trip.sum()), (2, Duration::from_millis(42)));
    }

    #[test]
    fn lag_includes_committed_entries_that_are_not_received_yet() {
        let mut collector = MetricsCollector::default();
        assert_eq!(collector.lag_entries(LogIndex(10), LogIndex(7)), 3);
        let last = raft_core::LogPosition::new(Term(1), LogIndex(107));
        for (body, lag) in [
            (Body::InstallSnapshot { last, offset: 0, data: bytes::Bytes::new(), done: false }, 100),
            (Body::AppendEntries { prev: last, entries: Vec::new(), commit: LogIndex(207) }, 200),
        ] {
            collector.note_received(Instant(0), PEER, &PeerMessage::Raft(Message { term: Term(1), body }), 0);
            assert_eq!(collector.lag_entries(LogIndex(10), LogIndex(7)), lag);
        }
    }

    #[test]
    fn a_heartbeat_is_late_after_two_intervals_of_one_term() {
        let collector = &mut MetricsCollector::new(Duration::from_millis(30));
        for (at_ms, term, late) in [(0, 1, 0), (60, 1, 0), (121, 1, 1), (9_000, 3, 1)] {
            send(collector, at_ms, term, at_ms);
            assert_eq!(collector.totals.late_heartbeats, late, "at {at_ms} ms");
        }
    }
}
