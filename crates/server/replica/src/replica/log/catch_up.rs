//! What an operator learns of replication that is slow or stuck: members that are catching up, followers that get no entries,
//! and entries that do not commit. No decision depends on any of it.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{Instant, LogIndex, LogPosition, NodeId, Raft, Term};

use crate::observe::event::{CatchUp, NodeEvent};
use crate::replica::shared::Shared;
use crate::replica::shared::lag::Lag;

/// How often a leader looks at its followers. One that lacks what was committed at the last look is behind.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// A transfer is logged once it has lasted this long, and again at this interval.
const LOG_INTERVAL: Duration = Duration::from_secs(3);
/// Commits count as stalled after this time without one, when most clients have given up; or after the maximum election
/// timeout, if that is longer.
const STALLED_AFTER: Duration = Duration::from_secs(5);

#[derive(Debug, Default)]
pub(in crate::replica) struct CatchUps {
    check_at: Instant,
    /// The commit index at the last check.
    target: LogIndex,
    /// While this server leads: its term, and the first check in it.
    leading: Option<(Term, Instant)>,
    behind: BTreeMap<NodeId, Transfer>,
    /// The size of this server's latest snapshot.
    latest_size_bytes: u64,
    /// For each follower, the snapshot that it was sent last, and its size.
    sent: BTreeMap<NodeId, (LogPosition, u64)>,
    /// The snapshot that this server receives.
    incoming: Option<(LogPosition, Transfer)>,
    blocked: Vec<NodeId>,
    /// The leader of this term has entries at least up to this index.
    leader_log: (Term, LogIndex),
    /// While entries wait to be committed here: the commit index, and since when it has not advanced.
    waiting: Option<(LogIndex, Instant)>,
    /// How long the leader's entries take to be committed here.
    pub(in crate::replica) commit_lag: Lag,
}

/// The times of a transfer.
#[derive(Clone, Copy, Debug)]
struct Transfer {
    since: Instant,
    logged_at: Option<Instant>,
}

impl Transfer {
    const fn new(now: Instant) -> Self {
        Self { since: now, logged_at: None }
    }

    /// Whether it is time for a line in the log.
    fn take_turn_to_log(&mut self, now: Instant) -> bool {
        let is_due = now.since(self.logged_at.unwrap_or(self.since)) >= LOG_INTERVAL;
        if is_due {
            self.logged_at = Some(now);
        }
        is_due
    }
}

impl CatchUps {
    /// Observes the protocol. To be called before it handles its timer, at which a blocked leader steps down.
    pub(in crate::replica) fn tick(&mut self, shared: &mut Shared) {
        let Some(raft) = shared.raft() else { return };
        let mut events = self.observe_blocked(raft);
        self.observe_commits(shared.now, raft);
        if shared.now >= self.check_at {
            self.check_at = shared.now.after(CHECK_INTERVAL);
            events.extend(self.observe_followers(shared, raft));
        }
        shared.events.extend(events);
    }

    // --- a leader's followers ------------------------------------------------------------------------------------

    fn observe_blocked(&mut self, raft: &Raft) -> Vec<NodeEvent> {
        let before = std::mem::replace(&mut self.blocked, raft.blocked_followers());
        let new = self.blocked.iter().filter(|peer| !before.contains(peer));
        new.map(|&peer| NodeEvent::EntriesBlocked { peer }).collect()
    }

    fn observe_followers(&mut self, shared: &Shared, raft: &Raft) -> Vec<NodeEvent> {
        let now = shared.now;
        let target = std::mem::replace(&mut self.target, raft.commit_index());
        let followers = raft.matched();

        // A leader knows nothing of the log of a member that has not replied to it.
        let since = self.leading.filter(|(term, _)| *term == raft.term()).map_or(now, |(_, since)| since);
        self.leading = (!followers.is_empty()).then_some((raft.term(), since));
        let longest_silence = CHECK_INTERVAL.max(shared.config.protocol.election_timeout_max).min(now.since(since));

        let mut before = std::mem::take(&mut self.behind);
        let mut events = Vec::new();
        self.sent.retain(|id, _| followers.iter().any(|(follower, _)| follower == id));
        for (id, matched) in followers {
            let known = before.remove(&id);
            let is_reachable = raft.silence_of(id, now).is_some_and(|silence| silence < longest_silence);
            let is_behind = matched < target || raft.snapshot_progress(id).is_some();
            if is_behind && is_reachable {
                let mut transfer = known.unwrap_or(Transfer::new(now));
                if transfer.take_turn_to_log(now) {
                    events.push(NodeEvent::CatchingUp(self.describe(now, raft, id, matched, transfer)));
                }
                self.behind.insert(id, transfer);
            } else if let Some(Transfer { since, logged_at: Some(_) }) = known.filter(|_| !is_behind) {
                events.push(NodeEvent::CaughtUp { peer: id, lasted: now.since(since) });
            }
        }
        events
    }

    /// The followers of this leader that are behind.
    pub(in crate::replica) fn list(&self, shared: &Shared) -> Vec<CatchUp> {
        let Some(raft) = shared.raft() else { return Vec::new() };
        let describe = |(id, matched)| Some(self.describe(shared.now, raft, id, matched, *self.behind.get(&id)?));
        raft.matched().into_iter().filter_map(describe).collect()
    }

    fn describe(&self, now: Instant, raft: &Raft, id: NodeId, matched: LogIndex, transfer: Transfer) -> CatchUp {
        let size_bytes = self.sent.get(&id).map_or(self.latest_size_bytes, |(_, size_bytes)| *size_bytes);
        CatchUp {
            id,
            missing_entries: raft.commit_index().0.saturating_sub(matched.0),
            snapshot_bytes: raft.snapshot_progress(id).map(|(_, stored_bytes)| (stored_bytes, size_bytes)),
            lasted: now.since(transfer.since),
        }
    }

    // --- snapshots -----------------------------------------------------------------------------------------------

    /// Notes the size of this server's latest snapshot.
    pub(in crate::replica) const fn note_snapshot_size(&mut self, size_bytes: u64) {
        self.latest_size_bytes = size_bytes;
    }

    /// Notes a chunk for a follower. A transfer starts with the latest snapshot, and may outlast it.
    pub(in crate::replica) fn note_sending(&mut self, to: NodeId, last: LogPosition) {
        if self.sent.get(&to).is_none_or(|(sent, _)| *sent != last) {
            self.sent.insert(to, (last, self.latest_size_bytes));
        }
    }

    /// Notes a chunk of the leader's snapshot that ends at `end`.
    pub(in crate::replica) fn note_receiving(
        &mut self,
        shared: &mut Shared,
        last: LogPosition,
        end: u64,
        is_done: bool,
    ) {
        let known = self.incoming.take().filter(|(known, _)| *known == last);
        let mut transfer = known.map_or(Transfer::new(shared.now), |(_, transfer)| transfer);
        if is_done {
            return self.note_snapshot_size(end);
        }
        if transfer.take_turn_to_log(shared.now) {
            shared.events.push(NodeEvent::ReceivingSnapshot { last, received_bytes: end });
        }
        self.incoming = Some((last, transfer));
    }

    // --- commits -------------------------------------------------------------------------------------------------

    /// Notes that the leader of `term` has entries up to `index`, which may never arrive here.
    pub(in crate::replica) fn note_leader_log(&mut self, term: Term, index: LogIndex) {
        self.leader_log = self.leader_log.max((term, index));
    }

    fn observe_commits(&mut self, now: Instant, raft: &Raft) {
        let (term, of_leader) = self.leader_log;
        let commit = raft.commit_index();
        let is_waiting = commit < raft.log().last_index() || (term == raft.term() && commit < of_leader);
        let unchanged = self.waiting.filter(|(known, _)| *known == commit);
        self.waiting = is_waiting.then(|| unchanged.unwrap_or((commit, now)));

        if term == raft.term() {
            self.commit_lag.observe(now, commit, of_leader);
        } else {
            self.commit_lag = Lag::default();
        }
    }

    /// For how long entries have waited without any commit, if that is too long.
    pub(in crate::replica) fn commit_stall(&self, shared: &Shared) -> Option<Duration> {
        let (commit, since) = self.waiting?;
        let waited = shared.now.since(since);
        let is_too_long = waited >= STALLED_AFTER.max(shared.config.protocol.election_timeout_max);
        (is_too_long && shared.raft()?.commit_index() == commit).then_some(waited)
    }
}
