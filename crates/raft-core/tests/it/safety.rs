//! The safety properties of a cluster (Figure 3.2), checked from outside by the messages that servers send and the
//! state of their disks. The servers' own assertions are not used.

use std::collections::BTreeMap;

use raft_core::{
    AppendResult, Body, Configuration, DiskId, Effect, Entry, Half, LogIndex, LogPosition, LostEntries, Message,
    NodeId, Payload, Raft, ReadId, Refusal, RoleName, Term, VoteDecision,
};

use crate::cluster::Node;
use crate::disk::Disk;

/// What is known about the cluster so far.
#[derive(Default)]
pub(crate) struct Safety {
    leaders: BTreeMap<Term, (NodeId, DiskId)>,
    /// Every vote that a server sent, its own included, with the process it reached.
    votes: BTreeMap<(NodeId, DiskId, Term), (NodeId, DiskId)>,
    /// Every entry that was committed on any server, from index 1, and the first term in which it was.
    committed: Vec<(Entry, Term)>,
    /// The state machine with all of them applied, and its length after each.
    state: String,
    lengths: Vec<usize>,
    /// For each pending read: the highest commit index of any server when it started.
    reads: BTreeMap<(NodeId, ReadId), LogIndex>,
    pub(crate) reads_answered: u64,
    /// A script made up messages, so servers may believe false statements: the properties of the whole cluster are no
    /// longer checked, only those of each single server.
    pub(crate) is_deceived: bool,
}

impl Safety {
    pub(crate) fn committed_index(&self) -> LogIndex {
        LogIndex(self.committed.len() as u64)
    }

    pub(crate) fn leaders_elected(&self) -> usize {
        self.leaders.len()
    }

    pub(crate) fn begin_read(&mut self, node: NodeId, read: ReadId) {
        self.reads.insert((node, read), self.committed_index());
    }

    /// Checks an effect of `id` before it is executed.
    pub(crate) fn check(&mut self, nodes: &BTreeMap<NodeId, Node>, id: NodeId, effect: &Effect) {
        let node = &nodes[&id];
        match effect {
            Effect::Send { to, message } => {
                // A server that is down hears nothing.
                let Some(reached) = nodes.get(to).map(|reached| (*to, reached.config.disk)) else { return };
                check_durable(node, reached, message);
                self.check_vote((id, node.config.disk), reached, message);
            }
            Effect::Committed { index } if !self.is_deceived => self.check_committed(nodes, &node.raft, *index),
            Effect::RoleChanged { to: RoleName::Leader, .. } if !self.is_deceived => self.check_elected(&node.raft),
            Effect::ReadReady { id: read, index } => {
                let floor = self.reads.remove(&(id, *read)).expect("each read is answered once");
                assert!(
                    self.is_deceived || *index >= floor,
                    "{id} answers read #{} at {index}; {floor} was committed before",
                    read.0
                );
                self.reads_answered += 1;
            }
            Effect::ReadFailed { id: read, .. } => {
                self.reads.remove(&(id, *read)).expect("each read is answered once");
            }
            Effect::Write(_)
            | Effect::ChangeAccepted { .. }
            | Effect::ChangeRefused { .. }
            | Effect::ConfigurationChanged { .. }
            | Effect::SendSnapshot { .. }
            | Effect::StoreChunk { .. }
            | Effect::SnapshotInstalled { .. }
            | Effect::SnapshotWanted { .. }
            | Effect::SnapshotRefused { .. }
            | Effect::Compacted { .. }
            | Effect::Committed { .. }
            | Effect::RoleChanged { .. }
            | Effect::ProposalAccepted { .. }
            | Effect::ProposalRefused { .. }
            | Effect::LeaderKnown { .. }
            | Effect::Recovered { .. }
            | Effect::HandsOver { .. }
            | Effect::TransferFailed { .. }
            | Effect::Misbehaved { .. } => {}
        }
    }

    /// One vote per term and server, across restarts (§3.4).
    fn check_vote(&mut self, from: (NodeId, DiskId), to: (NodeId, DiskId), message: &Message) {
        let chosen = match &message.body {
            Body::RequestVote { .. } => from,
            Body::RequestVoteReply { verdict: VoteDecision::Granted | VoteDecision::Reserved(_) } => to,
            Body::RequestVoteReply { verdict: VoteDecision::Refused(_) }
            | Body::PreVote { .. }
            | Body::PreVoteReply { .. }
            | Body::AppendEntries { .. }
            | Body::AppendEntriesReply(_)
            | Body::InstallSnapshot { .. }
            | Body::InstallSnapshotReply { .. }
            | Body::SnapshotRequest { .. }
            | Body::Heartbeat { .. }
            | Body::HeartbeatReply { .. }
            | Body::TimeoutNow { .. }
            | Body::ReadIndex { .. }
            | Body::ReadIndexReply { .. } => return,
        };
        let first = *self.votes.entry((from.0, from.1, message.term)).or_insert(chosen);
        assert_eq!(first, chosen, "{} votes twice in term {}", from.0, message.term);
    }

    /// Election Safety and Leader Completeness: an entry committed in a term is in the logs of later terms' leaders. (A
    /// candidate may learn late that it won an earlier term. It may miss committed entries then, and will commit
    /// nothing.)
    fn check_elected(&mut self, raft: &Raft) {
        let first = *self.leaders.entry(raft.term()).or_insert((raft.id(), raft.disk()));
        assert_eq!(first, (raft.id(), raft.disk()), "two leaders in term {}", raft.term());
        let base = raft.log().base().index;
        let due = self.committed.iter().filter(|(entry, term)| *term < raft.term() && entry.position.index > base);
        for (entry, _) in due {
            let theirs = raft.log().entry(entry.position.index);
            assert_eq!(theirs, Some(entry), "{} leads term {} without a committed entry", raft.id(), raft.term());
        }
    }

    /// The state machine matches the committed entries, whether they were applied or arrived in a snapshot.
    pub(crate) fn check_state(&self, node: &Node) {
        let applied = usize::try_from(node.applied.0).unwrap();
        if !self.is_deceived && !node.is_lost {
            let length = applied.checked_sub(1).map_or(0, |last| self.lengths[last]);
            assert_eq!(node.state, self.state[..length], "the state of {} at {applied}", node.raft.id());
        }
    }

    /// State Machine Safety; and committed entries are on a majority of disks.
    fn check_committed(&mut self, nodes: &BTreeMap<NodeId, Node>, raft: &Raft, index: LogIndex) {
        for entry in raft.log().range(LogIndex(1), index) {
            let place = usize::try_from(entry.position.index.0).unwrap() - 1;
            if let Some((known, _)) = self.committed.get(place) {
                assert_eq!(known, entry, "{} commits another entry", raft.id());
                continue;
            }
            check_held(nodes, raft, entry.position);
            self.committed.push((entry.clone(), raft.term()));
            self.state += &format!("{} ", entry.position);
            self.lengths.push(self.state.len());
        }
    }

    /// The configuration in effect is the latest in the log, and a valid successor of the previous one: voters change
    /// through a joint step, and a change starts after the previous one is committed (§4.1, §4.3).
    pub(crate) fn check_configuration(&self, raft: &Raft) {
        let configurations = configurations(raft);
        let latest = configurations.last().map(|(_, configuration)| *configuration);
        assert!(latest.is_none_or(|latest| latest == raft.configuration()), "{}: not the latest in the log", raft.id());
        if self.is_deceived {
            return;
        }
        for pair in configurations.windows(2) {
            let [(first, before), (_, after)] = pair else { unreachable!() };
            assert!(*first <= self.committed_index(), "a change at {first} is not committed: {before}, then {after}");
            let voters = |configuration: &Configuration, half| configuration.voters_in(half).collect::<Vec<_>>();
            assert_eq!(voters(before, Half::New), voters(after, Half::Old), "{before} leads to {after} at once");
            assert!(!(before.is_joint() && after.is_joint()), "{before} leads to another joint one: {after}");
        }
    }

    /// The Log Matching Property: two logs with a common position are equal up to there.
    pub(crate) fn check_log_matching(nodes: &BTreeMap<NodeId, Node>) {
        let logs: Vec<_> = nodes.values().map(|node| node.raft.log()).collect();
        for (place, one) in logs.iter().enumerate() {
            for other in &logs[place + 1..] {
                let first = one.base().index.max(other.base().index).next();
                let shorter = one.last_index().min(other.last_index());
                let both = || one.range(first, shorter).zip(other.range(first, shorter));
                let agree = both().take_while(|(a, b)| a == b).count();
                let again = both().skip(agree).find(|(a, b)| a.position == b.position);
                assert_eq!(again, None, "two logs part after {agree} entries and meet again");
            }
        }
    }
}

/// The configurations in a server's log with their indices.
fn configurations(raft: &Raft) -> Vec<(LogIndex, &Configuration)> {
    let log = raft.log();
    log.range(log.base().index.next(), log.last_index())
        .filter_map(|entry| match &entry.payload {
            Payload::Configuration(configuration) => Some((entry.position.index, configuration)),
            Payload::Noop | Payload::Command(_) => None,
        })
        .collect()
}

/// A committed entry is on the disks of a majority of both halves of a configuration in effect when it was counted: the
/// leader's, or the one before, which the leader may have left in the same step.
fn check_held(nodes: &BTreeMap<NodeId, Node>, raft: &Raft, position: LogPosition) {
    let suffices = |configuration: &Configuration| {
        // A replaced disk had the entry when it acknowledged it; its vote is gone, too.
        let holds = |id: NodeId| {
            let node = &nodes[&id];
            !configuration.has(id, node.config.disk) || node.disk.has(position)
        };
        Half::BOTH.into_iter().all(|half| {
            let (all, held) = (configuration.voters_in(half), configuration.voters_in(half).filter(|&id| holds(id)));
            held.count() * 2 > all.count()
        })
    };
    let configurations = configurations(raft);
    let before = configurations.iter().rev().nth(1).map(|(_, configuration)| *configuration);
    assert!(
        suffices(raft.configuration()) || before.is_some_and(suffices),
        "{position} is committed by {} and not held by a majority of {}",
        raft.id(),
        raft.configuration()
    );
}

/// Durable before sent: no message names a term, a vote or a position that is not on its sender's disk. Also, a vote
/// reaches its candidate.
fn check_durable(node: &Node, reached: (NodeId, DiskId), message: &Message) {
    let disk = &node.disk;
    let has_vote = disk.hard_state.voted_for.zip(disk.voted_disk) == Some(reached);
    assert!(disk.hard_state.term >= message.term, "{} names a term that is not on its disk: {message}", node.raft.id());
    let holds = match &message.body {
        Body::PreVote { last_log, .. } => disk.has(*last_log),
        Body::RequestVote { last_log, .. } => disk.has(*last_log) && disk.hard_state.voted_for == Some(node.raft.id()),
        Body::PreVoteReply { verdict: VoteDecision::Refused(Refusal::LogBehind { ours }), .. }
        | Body::RequestVoteReply { verdict: VoteDecision::Refused(Refusal::LogBehind { ours }) } => disk.has(*ours),
        Body::PreVoteReply { verdict: VoteDecision::Reserved(lost), .. } => knows_what_is_lost(disk, lost),
        Body::RequestVoteReply { verdict: VoteDecision::Granted } => has_vote,
        Body::RequestVoteReply { verdict: VoteDecision::Reserved(lost) } => has_vote && knows_what_is_lost(disk, lost),
        Body::AppendEntriesReply(AppendResult::Matched(index)) => holds_log_up_to(disk, &node.raft, *index),
        Body::AppendEntriesReply(AppendResult::Mismatch { hint, .. }) => disk.has(*hint),
        Body::PreVoteReply { .. }
        | Body::RequestVoteReply { .. }
        | Body::AppendEntries { .. }
        | Body::InstallSnapshot { .. }
        | Body::InstallSnapshotReply { .. }
        | Body::SnapshotRequest { .. }
        | Body::Heartbeat { .. }
        | Body::HeartbeatReply { .. }
        | Body::TimeoutNow { .. }
        | Body::ReadIndex { .. }
        | Body::ReadIndexReply { .. } => true,
    };
    assert!(holds, "{} promises what is not on its disk: {message}", node.raft.id());
}

/// A server may report more lost entries than it lost: at worst that delays an election.
fn knows_what_is_lost(disk: &Disk, lost: &LostEntries) -> bool {
    disk.has(lost.after) && disk.hard_state.floor <= Some(lost.up_to)
}

fn holds_log_up_to(disk: &Disk, raft: &Raft, index: LogIndex) -> bool {
    let position: Option<LogPosition> = raft.log().position(index);
    let is_covered = disk.snapshot().is_some_and(|(snapshot, _)| index <= snapshot.last.index);
    is_covered || (position.is_some() && disk.position(index) == position)
}
