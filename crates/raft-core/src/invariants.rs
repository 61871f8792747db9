//! Invariants of one server, asserted after every step (§3.6.3, Figure 3.2).
//!
//! Each check is O(1). They run in debug builds and in every simulation, which also checks the invariants between
//! servers (one leader per term, committed entries in all later leaders' logs).
//!
//! A peer's message cannot break them. The one crash that a peer can cause is `snapshot::crash_if_peer_contradicts_leader`.

use crate::entry::Payload;
use crate::reason::RoleName;
use crate::role::Role;
use crate::shared::Shared;
use crate::types::{DiskId, HardState, LogIndex, LogPosition};

/// The state that a step is judged by.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Observation {
    role: RoleName,
    /// Whether it counts votes: as a candidate, or after a candidate's timeout.
    is_in_election: bool,
    hard_state: HardState,
    voted_disk: Option<DiskId>,
    last: LogPosition,
    commit: LogIndex,
    /// For a leader, the index of its first entry.
    first_of_term: Option<LogIndex>,
}

/// Checks the invariants of a single state.
pub(crate) fn check_state(shared: &Shared, role: &Role) {
    let last = shared.log.last_position();
    let term = shared.current_term();
    assert!(last.term <= term, "the log ends at {last}, in a later term than this server's ({term})");
    assert!(shared.commit_index() <= last.index, "committed {} past the log's end {last}", shared.commit_index());
    assert!(
        shared.durability.durable_index() <= last.index,
        "durable {} past the log's end {last}",
        shared.durability.durable_index()
    );

    let (base, covered) = (shared.log.base(), shared.snapshot().map_or(LogPosition::ORIGIN, |snapshot| snapshot.last));
    assert!(base <= covered, "the log begins after {base}, the snapshot covers {covered}");
    assert!(covered.index <= shared.commit_index(), "a snapshot of {covered}, committed {}", shared.commit_index());

    let membership = &shared.membership;
    if let Some(entry) = shared.log.entry(membership.index()) {
        let is_in_log = matches!(&entry.payload, Payload::Configuration(known) if known == membership.current());
        assert!(is_in_log, "the configuration is the latest in the log (§4.1), not {}", membership.current());
    }

    match role {
        Role::Leader(leader) => {
            assert_eq!(last.term, term, "a leader's log ends in its own term");
            assert!(shared.durability.is_hard_state_durable(), "a leader's term and vote are on disk");
            check_leader(shared, leader.first_index_of_term);

            let defers = leader.lease.defers_until.is_some();
            assert!(
                !defers || shared.commit_index() < leader.first_index_of_term,
                "a leader commits while an earlier lease may be valid"
            );

            for id in shared.membership.current().members().map(|(id, _)| id).filter(|&id| id != shared.id()) {
                assert!(leader.progress.contains_key(&id), "a leader sends to every member, and so to {id}");
            }
            for (peer, progress) in &leader.progress {
                assert!(progress.matched < progress.next, "the next index of {peer} is not after its match index");
                assert!(progress.next <= last.index.next(), "the next index of {peer} is past the log's end");
            }
        }
        Role::Follower(follower) => {
            assert_ne!(follower.leader, Some(shared.id()), "a server never follows itself");
        }
        Role::PreCandidate(_) | Role::Candidate(_) => {
            let has_own_vote = shared.voted_for() == Some(shared.id());
            assert!(has_own_vote || !is_in_election(role), "a candidate has voted for itself");
        }
    }
}

const fn is_in_election(role: &Role) -> bool {
    match role {
        Role::Candidate(_) => true,
        Role::PreCandidate(pre_candidate) => pre_candidate.open_election.is_some(),
        Role::Follower(_) | Role::Leader(_) => false,
    }
}

impl Observation {
    /// Observes the current state.
    pub(crate) fn of(shared: &Shared, role: &Role) -> Self {
        let first_of_term = match role {
            Role::Leader(leader) => Some(leader.first_index_of_term),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => None,
        };

        Self {
            role: role.name(),
            is_in_election: is_in_election(role),
            hard_state: shared.hard_state(),
            voted_disk: shared.voted_disk(),
            last: shared.log.last_position(),
            commit: shared.commit_index(),
            first_of_term,
        }
    }

    /// Checks the step from `before` to this state.
    pub(crate) fn check_after(&self, before: &Self) {
        assert!(self.hard_state.term >= before.hard_state.term, "the term never goes back");
        assert!(self.commit >= before.commit, "the commit index never goes back");

        if self.hard_state.term == before.hard_state.term {
            let vote = (self.hard_state.voted_for, self.voted_disk);
            let earlier = (before.hard_state.voted_for, before.voted_disk);
            assert!(earlier.0.is_none() || vote == earlier, "one vote per term: {earlier:?}, then {vote:?}");

            if before.role == RoleName::Leader && self.role == RoleName::Leader {
                assert!(self.last.index >= before.last.index, "a leader only appends (Leader Append-Only)");
                assert_eq!(self.first_of_term, before.first_of_term, "a leader's term begins once");
            }
            if before.role == RoleName::Leader {
                let to = self.role;
                assert!(matches!(to, RoleName::Leader | RoleName::Follower), "a leader becomes a follower, not {to}");
            }
        }

        let entered_leader = self.role == RoleName::Leader && before.role != RoleName::Leader;
        assert!(!entered_leader || before.is_in_election, "only a candidate of this term is elected");
    }
}

/// The configurations that a leader can have (§4.2.2, §4.3). Its term begins at `first_index`.
fn check_leader(shared: &Shared, first_index: LogIndex) {
    let (membership, commit) = (&shared.membership, shared.commit_index());
    if membership.index() >= first_index
        && let Some((before, _)) = membership.before_uncommitted(commit)
    {
        assert!(*before <= commit, "one change at a time: {before} and {} are not committed", membership.index());
    }

    if commit >= first_index {
        assert!(
            shared.may_campaign(),
            "a leader is a voter until its removal is committed: {}",
            shared.membership.current()
        );

        let is_decided = membership.index() <= commit;
        assert!(
            !(is_decided && shared.membership.current().is_joint()),
            "a committed joint configuration is left at once"
        );
    }
}
