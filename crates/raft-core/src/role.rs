//! The roles (§3.3). Each owns exactly the state that has a meaning in it.
//!
//! What the roles do is in the modules of their topics.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;

use crate::chunks::RateLimiter;
use crate::config::BATCHING_DELAY;
use crate::message::{Poll, ReadId, ReadRound, TransferReason};
use crate::progress::Progress;
use crate::quorum;
use crate::reason::{Reason, RoleName};
use crate::shared::Shared;
use crate::tally::Votes;
use crate::types::{ClusterTime, Incarnation, Instant, LogIndex, LogPosition, NodeId};

/// The current role.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Role {
    Follower(Follower),
    PreCandidate(PreCandidate),
    Candidate(Candidate),
    Leader(Leader),
}

impl Role {
    /// The leader that this server follows, if it is known.
    pub(crate) const fn followed(&self) -> Option<NodeId> {
        match self {
            Self::Follower(follower) => follower.leader,
            Self::PreCandidate(_) | Self::Candidate(_) | Self::Leader(_) => None,
        }
    }

    pub(crate) const fn name(&self) -> RoleName {
        match self {
            Self::Follower(_) => RoleName::Follower,
            Self::PreCandidate(_) => RoleName::PreCandidate,
            Self::Candidate(_) => RoleName::Candidate,
            Self::Leader(_) => RoleName::Leader,
        }
    }
}

/// Replicates the leader's log, and starts an election if it hears none.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Follower {
    /// The leader of this term, once known; it never changes within a term.
    pub(crate) leader: Option<NodeId>,
    /// When it last heard the leader of this term.
    pub(crate) last_leader_contact: Option<Instant>,
    /// Since when it has been waiting for a leader.
    pub(crate) waiting_since: Instant,
    /// When its election timeout elapses.
    pub(crate) election_deadline: Instant,
    /// Its reads that wait for the leader's reply.
    pub(crate) reads: FollowerReads,
}

/// A follower's reads that wait for the leader's reply.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct FollowerReads {
    pub(crate) waiting: Vec<ReadId>,
    /// When they were last requested.
    pub(crate) requested_at: Option<Instant>,
}

/// Asks for pre-votes (§9.6). Its term and vote are unchanged.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct PreCandidate {
    pub(crate) poll: Poll,
    pub(crate) votes: Votes,
    /// Its election in the current term, if it was a candidate until its timeout.
    pub(crate) open_election: Option<OpenElection>,
    /// When it starts the next pre-vote round.
    pub(crate) election_deadline: Instant,
}

/// An election that has timed out without a result. Votes from slow disks may still decide it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct OpenElection {
    pub(crate) votes: Votes,
    /// The end of the log that the votes are for.
    pub(crate) last_log: LogPosition,
}

/// Requests votes (§3.4).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Candidate {
    /// Its own vote is included once it is durable.
    pub(crate) votes: Votes,
    /// Whether the leader transfers leadership to it (§3.10).
    pub(crate) is_transfer: bool,
    /// When it starts a pre-vote round for the next election.
    pub(crate) election_deadline: Instant,
}

/// The state of a leader (Figure 3.1, "volatile state on leaders").
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Leader {
    /// One for each other member, and for servers that were just removed (§4.2.2).
    pub(crate) progress: BTreeMap<NodeId, Progress>,
    /// The index of the leader's first no-op: the first entry it can commit by counting.
    pub(crate) first_index_of_term: LogIndex,
    /// When the next heartbeat is due.
    pub(crate) heartbeat_deadline: Instant,
    /// Cluster time at its election, and the instant of its election.
    pub(crate) clock: (ClusterTime, Instant),
    pub(crate) reads: LeaderReads,
    pub(crate) lease: Lease,
    pub(crate) transfer: Option<Transfer>,
    /// Since when it has been trying to give up leadership because of a stalled disk (`disk_health`).
    pub(crate) relinquishing_since: Option<Instant>,
    /// When the next chunk of a snapshot may be sent.
    pub(crate) rate_limiter: RateLimiter,
    /// The log position a learner needs to be promoted.
    pub(crate) catch_up: CatchUp,
    /// Until when servers removed by the committed configuration are still told about it, if there are any.
    pub(crate) report_removal_until: Option<Instant>,
}

impl Leader {
    /// Cluster time now: that of earlier leaders, plus the monotonic time since its election.
    pub(crate) const fn cluster_time(&self, now: Instant) -> ClusterTime {
        let (at_election, elected) = self.clock;
        ClusterTime(at_election.0.saturating_add(now.0.saturating_sub(elected.0)))
    }

    /// When this leader created the entry with that stamp.
    pub(crate) const fn moment_of(&self, stamp: ClusterTime) -> Instant {
        let (at_election, elected) = self.clock;
        Instant(elected.0.saturating_add(stamp.0.saturating_sub(at_election.0)))
    }

    /// When this leader last had contact with a majority, itself included (§6.2).
    pub(crate) fn last_quorum_contact(&self, shared: &Shared) -> Instant {
        self.reached_by_quorum(shared, shared.now, |progress| progress.last_contact).unwrap_or(shared.now)
    }

    /// The highest value that a majority of each half has reached. `own` is this server's value, which counts if it is
    /// a voter (§4.2.2); `theirs` returns the others'.
    pub(crate) fn reached_by_quorum<T: Ord + Copy + Default>(
        &self,
        shared: &Shared,
        own: T,
        theirs: impl Fn(&Progress) -> T + Clone,
    ) -> Option<T> {
        quorum::reached_by_quorum(shared.membership.current(), |voter| {
            if voter == shared.id() { own } else { self.progress.get(&voter).map(theirs.clone()).unwrap_or_default() }
        })
    }
}

/// A leader's read rounds, and the reads that wait for them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct LeaderReads {
    /// The latest round that was sent.
    pub(crate) latest_round: ReadRound,
    /// When it was sent.
    latest_sent: Instant,
    /// The latest round that a majority confirmed.
    pub(crate) confirmed: ReadRound,
    /// Ordered by round and index.
    pub(crate) waiting: VecDeque<WaitingRead>,
}

impl LeaderReads {
    /// The number of a new round.
    pub(crate) fn begin_round(&mut self, now: Instant) -> ReadRound {
        self.latest_round = ReadRound(self.latest_round.0 + 1);
        self.latest_sent = now;
        self.latest_round
    }

    /// Whether the latest round is unconfirmed.
    pub(crate) fn is_round_open(&self) -> bool {
        self.latest_round > self.confirmed
    }

    /// When the next round starts, if reads wait for it: as soon as the latest one is confirmed, and on a slow link
    /// without waiting for that.
    pub(crate) fn next_round_at(&self) -> Option<Instant> {
        let is_needed = self.waiting.back().is_some_and(|read| read.round > self.latest_round);
        let due = if self.is_round_open() { self.latest_sent.after(BATCHING_DELAY) } else { self.latest_sent };
        is_needed.then_some(due)
    }

    /// Drops the reads of a follower's earlier incarnation: a later one may reuse their IDs.
    pub(crate) fn drop_reads_of(&mut self, peer: NodeId) {
        self.waiting.retain(|read| !matches!(read.requester, Requester::Follower { id, .. } if id == peer));
    }
}

/// A read without a reply yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct WaitingRead {
    pub(crate) requester: Requester,
    pub(crate) id: ReadId,
    /// The leader answers once this round is confirmed ..
    pub(crate) round: ReadRound,
    /// .. and this index is committed.
    pub(crate) index: LogIndex,
}

/// The server that requested a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Requester {
    Own,
    Follower { id: NodeId, incarnation: Incarnation },
}

/// A leader's lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Lease {
    /// This leader commits nothing before this time: an earlier leader's lease may still be valid.
    pub(crate) defers_until: Option<Instant>,
    /// Entries up to here grant no lease: `TimeoutNow` has released them to a transfer target.
    pub(crate) released: LogIndex,
}

impl Lease {
    /// Whether commits must still be deferred.
    pub(crate) fn defers_commit(&mut self, now: Instant) -> bool {
        self.defers_until = self.defers_until.filter(|until| now < *until);
        self.defers_until.is_some()
    }
}

/// A transfer in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Transfer {
    pub(crate) to: NodeId,
    pub(crate) why: TransferReason,
    /// When this leader aborts it.
    pub(crate) deadline: Instant,
}

/// The end of the leader's log at two moments, at least a minimum election timeout apart.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct CatchUp {
    /// The index that a learner must reach.
    pub(crate) target: LogIndex,
    /// The next target.
    next: (Instant, LogIndex),
}

impl CatchUp {
    /// A learner first has to reach the leader's first entry: then it follows this leader.
    pub(crate) const fn new(now: Instant, first_index: LogIndex) -> Self {
        Self { target: first_index, next: (now, first_index) }
    }

    pub(crate) fn advance(&mut self, shared: &Shared) {
        let (since, target) = self.next;
        if shared.now.since(since) >= shared.config.election_timeout_min {
            self.target = target;
            self.next = (shared.now, shared.log.last_index());
        }
    }
}

/// The role change that a handler requests. One function, `Raft::become_next`, carries it out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Next {
    Stay,
    Follower { leader: Option<NodeId>, reason: Reason },
    PreCandidate { reason: Reason },
    Candidate { reason: Reason },
    Leader,
}
