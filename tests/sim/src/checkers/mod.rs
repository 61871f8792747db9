//! What must hold, one property per file.
//!
//! Checkers look at the work and the state of servers after every step, and at the responses to clients. They decide nothing:
//! without them the run would be the same.

mod addresses;
pub(crate) mod answers;
pub(crate) mod commit_rule;
pub(crate) mod convergence;
pub(crate) mod disks;
pub(crate) mod election_safety;
pub(crate) mod exactly_once;
pub(crate) mod false_alarms;
pub(crate) mod identity;
pub(crate) mod key_model;
pub(crate) mod leader_append_only;
pub(crate) mod leader_completeness;
mod leases;
pub(crate) mod ledger;
pub(crate) mod levels;
pub(crate) mod linearizable;
pub(crate) mod listings;
pub(crate) mod log_matching;
pub(crate) mod membership;
pub(crate) mod monotone;
pub(crate) mod one_cluster;
pub(crate) mod one_vote;
pub(crate) mod pins;
pub(crate) mod read_index;
mod read_lease;
pub(crate) mod real_time;
pub(crate) mod redis_jobs;
mod redis_log;
pub(crate) mod redis_messages;
pub(crate) mod redis_probes;
pub(crate) mod redis_strings;
pub(crate) mod rights;
pub(crate) mod serving;
mod slices;
pub(crate) mod stalled_leader;
pub(crate) mod state_hash;
pub(crate) mod table_model;
pub(crate) mod wgl;
pub(crate) mod writes;

use kv_service::KvMachine;
use raft_core::{Effect, LogIndex, Raft, RoleName, Term};
use raft_node::NodeEvent;
use raft_replica::disk::jobs::DiskJob;
use raft_replica::guards::Circumstance;
use raft_replica::replica::work::Work;

use self::stalled_leader::Surroundings;
use crate::coverage::{Count, Coverage};
use crate::node::KvServer;

/// A violated property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Violation {
    /// Its name, as a failure prints it.
    pub(crate) property: &'static str,
    /// The evidence.
    pub(crate) what: String,
}

impl Violation {
    pub(crate) const fn new(property: &'static str, what: String) -> Self {
        Self { property, what }
    }
}

impl std::fmt::Display for Violation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.property, self.what)
    }
}

/// The result of a checker: nothing, or the evidence.
pub(crate) type Verdict = Result<(), String>;

/// One round of a server's event loop: the server after it, and its work.
pub(crate) struct Step<'a> {
    pub(crate) node: usize,
    pub(crate) number: u64,
    pub(crate) server: &'a KvServer,
    pub(crate) work: &'a Work<KvMachine>,
}

impl Step<'_> {
    pub(crate) fn raft(&self) -> Option<&Raft> {
        self.server.replica().raft()
    }

    /// The terms it was elected in during this step, also if it has stepped down again.
    pub(crate) fn elections(&self) -> impl Iterator<Item = Term> {
        self.work.events.iter().filter_map(|event| match event {
            NodeEvent::Protocol { term, effect: Effect::RoleChanged { to: RoleName::Leader, .. } } => Some(*term),
            _ => None,
        })
    }
}

/// All checkers.
#[derive(Debug)]
pub(crate) struct Checkers {
    pub(crate) election_safety: election_safety::ElectionSafety,
    leader_append_only: leader_append_only::LeaderAppendOnly,
    commit_rule: commit_rule::CommitRule,
    log_matching: log_matching::LogMatching,
    leader_completeness: leader_completeness::LeaderCompleteness,
    pub(crate) membership: membership::Membership,
    monotone: monotone::Monotone,
    one_cluster: one_cluster::OneCluster,
    one_vote: one_vote::OneVote,
    pub(crate) ledger: ledger::Ledger,
    pub(crate) levels: levels::Levels,
    pub(crate) disks: disks::Disks,
    state_hash: state_hash::StateHashes,
    slices: slices::Slices,
    stalled_leader: stalled_leader::StalledLeader,
    pub(crate) answers: answers::Answers,
    pub(crate) alarms: false_alarms::FalseAlarms,
    pub(crate) slowdowns: false_alarms::Slowdowns,
    /// The follower whose entries or acknowledgement were lost last, and when.
    pub(crate) last_loss: Option<(usize, crate::time::Time)>,
    /// The pauses of servers that had just read their clocks.
    pub(crate) held_clocks: false_alarms::Slowdowns,
    pub(crate) read_indexes: read_index::ReadIndexes,
    pub(crate) real_time: real_time::RealTime,
    pub(crate) linearizable: linearizable::Linearizable,
    pub(crate) exactly_once: exactly_once::ExactlyOnce,
    pub(crate) redis_strings: redis_strings::RedisStrings,
    pub(crate) redis_jobs: redis_jobs::RedisJobs,
    pub(crate) redis_messages: redis_messages::RedisMessages,
}

impl Checkers {
    pub(crate) const fn redis_probes(&mut self) -> &mut redis_probes::RedisProbes {
        &mut self.ledger.redis.probes
    }

    pub(crate) fn new(nodes: usize, twin: Option<usize>) -> Self {
        Self {
            election_safety: election_safety::ElectionSafety::default(),
            leader_append_only: leader_append_only::LeaderAppendOnly::new(nodes),
            commit_rule: commit_rule::CommitRule::new(nodes),
            log_matching: log_matching::LogMatching::default(),
            leader_completeness: leader_completeness::LeaderCompleteness,
            membership: membership::Membership::new(nodes),
            monotone: monotone::Monotone::new(nodes),
            one_cluster: one_cluster::OneCluster::default(),
            one_vote: one_vote::OneVote::new(nodes),
            ledger: ledger::Ledger::new(nodes),
            levels: levels::Levels::default(),
            disks: disks::Disks::new(nodes, twin),
            state_hash: state_hash::StateHashes,
            slices: slices::Slices::new(nodes),
            stalled_leader: stalled_leader::StalledLeader::new(nodes),
            answers: answers::Answers::default(),
            alarms: false_alarms::FalseAlarms::new(nodes),
            slowdowns: false_alarms::Slowdowns::default(),
            last_loss: None,
            held_clocks: false_alarms::Slowdowns::default(),
            read_indexes: read_index::ReadIndexes::default(),
            real_time: real_time::RealTime::default(),
            linearizable: linearizable::Linearizable::default(),
            exactly_once: exactly_once::ExactlyOnce::default(),
            redis_strings: redis_strings::RedisStrings::default(),
            redis_jobs: redis_jobs::RedisJobs::default(),
            redis_messages: redis_messages::RedisMessages::default(),
        }
    }

    /// A process has started.
    pub(crate) fn begin(&mut self, node: usize) {
        self.monotone.begin(node);
        self.stalled_leader.forget(node);
        self.leader_append_only.forget(node);
        self.ledger.forget(node);
        self.slices.forget(node);
    }

    /// A stopped server's disk was replaced by an empty one, which has promised nothing.
    pub(crate) fn wiped(&mut self, node: usize) {
        self.alarms.note_everywhere(Circumstance::ReplacedDisk);
        self.disks.wiped(node);
        self.one_vote.forget(node);
        self.monotone.forget(node);
        self.membership.forget(node);
    }

    /// A process has ended.
    pub(crate) fn end(&mut self, node: usize) {
        self.answers.end(node);
        self.leader_append_only.forget(node);
    }

    /// Checks a step.
    pub(crate) fn observe(
        &mut self,
        step: &Step<'_>,
        surroundings: Surroundings<'_>,
        coverage: &mut Coverage,
    ) -> Result<(), Violation> {
        let named = |property| move |what| Violation::new(property, what);
        self.one_cluster.observe(step).map_err(named(one_cluster::PROPERTY))?;
        addresses::check_written(step, surroundings.nodes).map_err(named("Only checked addresses are configured"))?;
        self.disks.handed_out(step.node, &step.work.disk_jobs);
        self.disks.voted(step).map_err(named("A server that lost entries votes as if it had them"))?;
        self.one_vote.observe(step).map_err(named("One vote per term, across restarts"))?;
        self.election_safety.observe(step).map_err(named("Election Safety"))?;
        self.log_matching.observe(step).map_err(named("Log Matching"))?;
        self.leader_append_only.observe(step).map_err(named("Leader Append-Only"))?;
        self.commit_rule.observe(step).map_err(named("A leader commits by counting only entries of its own term"))?;
        self.monotone.observe(step).map_err(named("Terms, commit and applied index never decrease"))?;
        let before = self.ledger.length();
        self.ledger.observe(step, coverage).map_err(named("State Machine Safety"))?;
        self.ledger.rights.check_writes().map_err(named(rights::PROPERTY))?;
        let in_use = self.membership.seen(step.node).filter(|_| self.ledger.length() > before).cloned();
        self.membership.observe(step, coverage).map_err(named("The configuration follows from the log"))?;
        if self.ledger.length() > before
            && let Some(raft) = step.raft()
        {
            let verdict = self.disks.committed(&self.ledger, [in_use.as_ref(), Some(raft.configuration())]);
            verdict.map_err(named("A committed entry is on a quorum of disks"))?;
            let initial = (raft.configuration_index() == LogIndex(0)).then(|| raft.configuration());
            let verdict = self.membership.committed(initial, &self.ledger);
            verdict.map_err(named("The configuration changes one step at a time"))?;
            read_lease::check(&self.ledger, surroundings)
                .map_err(named("No later leader commits while a lease is valid"))?;
        }
        let levels = self.levels.observe(step, &self.ledger, coverage);
        levels.map_err(named("No server receives what its version does not support"))?;
        self.leader_completeness.observe(step, &self.ledger).map_err(named("Leader Completeness"))?;
        self.state_hash.observe(step, &self.ledger).map_err(named("Equal state at equal index"))?;
        self.slices.observe(step, &self.ledger, coverage).map_err(named("No reader sees a part of a revision"))?;
        let stalled = self.stalled_leader.observe(step, surroundings);
        stalled.map_err(named("A leader with a stalled disk is replaced"))?;
        self.read_indexes.observe(step, &self.ledger);
        count_rare(step, coverage);
        Ok(())
    }
}

/// Counts the rare paths that a step has taken.
fn count_rare(step: &Step<'_>, coverage: &mut Coverage) {
    use raft_core::{AppendResult, Body, LogPosition, Message, Reason, VoteDecision as Vote};
    use raft_replica::messages::peer::PeerMessage;

    for event in &step.work.events {
        match event {
            NodeEvent::Formed { .. } => coverage.count(Count::Formed),
            NodeEvent::AsksToJoin { .. } => coverage.count(Count::JoinRequested),
            NodeEvent::NotAdmitted { .. } => coverage.count(Count::JoinRejected),
            NodeEvent::Moved { .. } => coverage.count(Count::AddressCorrected),
            NodeEvent::Removed => coverage.count(Count::ServerRemoved),
            NodeEvent::DiskFull => coverage.count(Count::FullNoticed),
            NodeEvent::DiskHasSpace => coverage.count(Count::SpaceRegained),
            NodeEvent::SnapshotTaken { .. } => coverage.count(Count::SnapshotTaken),
            NodeEvent::SnapshotNotTaken { .. } => coverage.count(Count::SnapshotNotTaken),
            NodeEvent::SnapshotNotReceived { .. } => coverage.count(Count::SnapshotRejected),
            NodeEvent::Protocol { effect: Effect::HandsOver { reason: Reason::DiskStalled { .. }, .. }, .. } => {
                coverage.count(Count::TransferredForDisk)
            }
            NodeEvent::Protocol { effect: Effect::RoleChanged { to, reason, .. }, .. } => match (to, reason) {
                (RoleName::Leader, _) => coverage.count(Count::Election),
                (RoleName::Candidate, Reason::ChosenBy { .. }) => coverage.count(Count::TransferElection),
                (_, Reason::NoLongerVoter { .. }) => coverage.count(Count::LeaderRemoved),
                (_, Reason::QuorumLost { .. }) => coverage.count(Count::QuorumLost),
                (_, Reason::DiskStalled { .. }) => coverage.count(Count::DiskStalledStepDown),
                (_, Reason::VotesRefused) => coverage.count(Count::VotesRefused),
                (_, Reason::NoOutcome) => coverage.count(Count::NoOutcome),
                _ => {}
            },
            NodeEvent::Protocol { effect: Effect::Recovered { .. }, .. } => {
                coverage.count(Count::Recovered);
                if step.server.replica().leader().is_none() {
                    coverage.count(Count::Regained);
                }
            }
            NodeEvent::Protocol { effect: Effect::Misbehaved { .. }, .. } => coverage.count(Count::ProtocolViolated),
            _ => {}
        }
    }
    for (_, message) in &step.work.messages {
        match message {
            PeerMessage::Raft(Message { body: Body::RequestVoteReply { verdict: Vote::Reserved(_) }, .. }) => {
                coverage.count(Count::ConditionalVote);
            }
            PeerMessage::Forward { .. } => coverage.count(Count::Forwarded),
            PeerMessage::StateHash { .. } => coverage.count(Count::StateHashSent),
            PeerMessage::Transfer { .. } => coverage.count(Count::TransferForwarded),
            PeerMessage::Raft(Message { body: Body::TimeoutNow { released, .. }, .. }) => {
                coverage.add(Count::LeaseReleased, (*released > LogPosition::ORIGIN).into());
            }
            PeerMessage::Raft(Message { body: Body::ReadIndex { .. }, .. }) => coverage.count(Count::FollowerRead),
            PeerMessage::Raft(Message { body: Body::InstallSnapshot { .. }, .. }) => {
                coverage.count(Count::SnapshotSent)
            }
            PeerMessage::Raft(Message { body: Body::AppendEntriesReply(AppendResult::Mismatch { .. }), .. }) => {
                coverage.count(Count::Mismatch)
            }
            _ => {}
        }
    }
    let compactions = step.work.disk_jobs.iter().filter(|job| matches!(job, DiskJob::Compact { .. })).count();
    coverage.add(Count::Compaction, compactions as u64);
    let truncations = writes_in(&step.work.disk_jobs).filter(|write| write.truncate_from.is_some()).count();
    coverage.add(Count::Truncation, truncations as u64);
}

/// The jobs that carry entries or hard state.
fn writes_in(jobs: &[DiskJob]) -> impl Iterator<Item = &raft_core::Write> {
    jobs.iter().filter_map(|job| match job {
        DiskJob::Write(write, _) => Some(write),
        DiskJob::Formation(_) | DiskJob::Compact { .. } | DiskJob::RewriteLog { .. } | DiskJob::CheckSmallFiles => None,
    })
}
