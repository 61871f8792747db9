//! Elections (§3.4, §3.6.1, §4.2.3, §9.6): when a server becomes a candidate, whom it votes for, and how it becomes
//! leader.
//!
//! A vote is a promise on disk. Both sides of it (a candidate's own vote, and a vote that is granted) become messages
//! only once they are durable; until then they wait in `durability`. A vote is for a server with its disk, and reaches
//! no other process with the same ID (`links`).
//!
//! PreVote and CheckQuorum belong together. With PreVote alone, a follower that still hears a leader that
//! nobody else hears could block every election; CheckQuorum makes such a leader step down.
//!
//! A vote may take longer to sync than the election timeout lasts. Two rules let such an election finish, without a
//! longer timeout: a candidate that has timed out still counts the votes of its term ([`handle_late_vote`]), and a server
//! whose own vote is slow helps nobody to start the next term for a while ([`handle_pre_vote`]).

use crate::chunks::RateLimiter;
use crate::disk_health;
use crate::entry::Payload;
use crate::lease;
use crate::links::PeerIdentity;
use crate::lost_entries::LostEntries;
use crate::message::{Body, Poll, Refusal, VoteDecision};
use crate::progress::Progress;
use crate::reads;
use crate::reason::Reason;
use crate::replication;
use crate::role::{
    Candidate, CatchUp, Follower, FollowerReads, Leader, LeaderReads, Next, OpenElection, PreCandidate, Role,
};
use crate::shared::Shared;
use crate::tally::{VoteResult, Votes};
use crate::types::{Instant, LogPosition, NodeId, Term};

// --- role changes ----------------------------------------------------------------------------------------------------

pub(crate) fn become_follower(shared: &mut Shared, leader: Option<NodeId>) -> Follower {
    Follower {
        leader,
        last_leader_contact: leader.map(|_| shared.now),
        waiting_since: shared.now,
        election_deadline: shared.random_election_deadline(),
        reads: FollowerReads::default(),
    }
}

/// Asks every voter whether it would grant its vote, without changing any state (§9.6).
pub(crate) fn become_pre_candidate(shared: &mut Shared, former: &Role) -> (PreCandidate, Next) {
    let open_election = match former {
        Role::Candidate(candidate) => {
            Some(OpenElection { votes: candidate.votes.clone(), last_log: shared.log.last_position() })
        }
        Role::PreCandidate(pre_candidate) => pre_candidate.open_election.clone(),
        Role::Follower(_) | Role::Leader(_) => None,
    };

    let poll = Poll(shared.last_poll.0 + 1);
    shared.last_poll = poll;

    let mut votes = Votes::default();
    votes.record(shared.id(), decide_by_log(shared, shared.log.last_position()));

    shared.send_to_voters(&Body::PreVote { poll, last_log: shared.log.last_position() });

    let next = after_pre_vote(shared, &votes);
    (PreCandidate { poll, votes, open_election, election_deadline: shared.random_election_deadline() }, next)
}

/// Enters the next term, votes for itself and requests the others' votes (§3.4); `is_transfer` if the leader transfers
/// leadership to this server (§3.10). Its own vote counts once it is durable: see [`handle_own_vote_durable`].
pub(crate) fn become_candidate(shared: &mut Shared, is_transfer: bool) -> Candidate {
    shared.advance_term(shared.current_term().next());
    shared.vote_for(shared.id(), shared.config.disk);
    shared.send_to_voters(&Body::RequestVote { last_log: shared.log.last_position(), is_transfer });
    Candidate { votes: Votes::default(), is_transfer, election_deadline: shared.random_election_deadline() }
}

/// Appends and sends a no-op, without which a leader can neither commit entries nor answer reads (§3.6.2, §6.4).
pub(crate) fn become_leader(shared: &mut Shared) -> Leader {
    let first_index = shared.log.last_index().next();
    let progress = shared.peers().map(|peer| (peer, Progress::new(first_index, shared.now))).collect();
    let mut leader = Leader {
        progress,
        first_index_of_term: first_index,
        heartbeat_deadline: shared.now.after(shared.config.heartbeat_interval),
        clock: (shared.cluster_time(), shared.now),
        reads: LeaderReads::default(),
        lease: lease::of_new_leader(shared),
        transfer: None,
        relinquishing_since: None,
        rate_limiter: RateLimiter::default(),
        catch_up: CatchUp::new(shared.now, first_index),
        report_removal_until: None,
    };
    replication::append(shared, &leader, [Payload::Noop]);
    replication::send_entries_to_all(shared, &mut leader);
    leader
}

// --- timeouts --------------------------------------------------------------------------------------------------------

/// The election timeout elapsed: the follower starts a pre-vote round if it is a voter (§3.4), or may be needed as one
/// (§4.2.2), and its disk is not stalled. Otherwise it waits for the next leader.
pub(crate) fn handle_follower_timeout(shared: &mut Shared, follower: &mut Follower) -> Next {
    if shared.may_campaign() && !disk_health::is_stalled(shared) {
        Next::PreCandidate { reason: Reason::NoLeader { silence: shared.now.since(follower.waiting_since) } }
    } else {
        follower.election_deadline = shared.random_election_deadline();
        follower.leader = None;
        reads::fail_follower_reads(shared, follower);
        Next::Stay
    }
}

/// The leader's process has exited, so no server hears it and an election disrupts nothing (§4.2.3). All followers
/// learn this at the same time. Each waits for a short random time, so that they do not split the votes (§3.4), but not
/// for the election timeout. If the report is wrong, the next heartbeat postpones the election again.
pub(crate) fn handle_connection_refused(shared: &mut Shared, follower: &mut Follower, peer: NodeId) {
    if follower.leader == Some(peer) {
        follower.last_leader_contact = None;
        follower.election_deadline = follower.election_deadline.min(shared.random_early_deadline());
    }
}

/// Requests the vote of a peer that became reachable again, since earlier requests were lost (§3.3). Servers that start
/// together begin their elections before they reach each other.
pub(crate) fn handle_reachable(shared: &mut Shared, role: &Role, peer: NodeId) {
    let last_log = shared.log.last_position();
    let question = match role {
        Role::PreCandidate(PreCandidate { poll, .. }) => Body::PreVote { poll: *poll, last_log },
        Role::Candidate(Candidate { is_transfer, .. }) => Body::RequestVote { last_log, is_transfer: *is_transfer },
        Role::Follower(_) | Role::Leader(_) => return,
    };

    if peer != shared.id() && shared.membership.current().is_voter(peer) {
        shared.send(peer, question);
    }
}

/// An election or pre-vote round without a result is repeated (§3.4), starting with a pre-vote. One that waits for the
/// disk goes on when the disk does.
pub(crate) fn handle_candidate_timeout(shared: &mut Shared, election_deadline: &mut Instant) -> Next {
    if disk_health::is_stalled(shared) {
        *election_deadline = shared.random_election_deadline();
        return Next::Stay;
    }

    Next::PreCandidate { reason: Reason::NoOutcome }
}

// --- vote requests ---------------------------------------------------------------------------------------------------

/// Whether this server is in contact with a leader, so that candidates must not disrupt it (§4.2.3).
pub(crate) fn hears_leader(shared: &Shared, role: &Role) -> bool {
    let last_contact = match role {
        Role::Follower(follower) => follower.last_leader_contact,
        Role::PreCandidate(_) | Role::Candidate(_) => None,
        Role::Leader(leader) => Some(leader.last_quorum_contact(shared)),
    };
    last_contact.is_some_and(|last_contact| shared.now.since(last_contact) < shared.config.election_timeout_min)
}

/// Replies to a pre-candidate (§9.6). This promises and changes nothing, so several servers may get a pre-vote.
///
/// The pre-candidate need not be a voter here (§4.1): its own configuration counts, and may be later. A removed server
/// learns of its removal when its pre-vote is denied.
pub(crate) fn handle_pre_vote(
    shared: &mut Shared,
    role: &Role,
    from: PeerIdentity,
    term: Term,
    poll: Poll,
    last_log: LogPosition,
) {
    // Votes on slow disks may be about to elect a leader, whom the next term would depose. The pre-candidate asks again
    // after its timeout.
    if disk_health::awaits_slow_votes(shared) {
        return;
    }

    let verdict = if hears_leader(shared, role) {
        // A server with a longer log may have been added since.
        let is_removed_member = last_log <= shared.log.last_position()
            && shared.membership.has_removed(from.id, from.disk, shared.commit_index());
        VoteDecision::Refused(if is_removed_member { Refusal::NotAMember } else { Refusal::HearsLeader })
    } else if term < shared.current_term() {
        // Its next term is not beyond ours. The reply names our term, so that it can catch up.
        VoteDecision::Refused(Refusal::StaleTerm)
    } else {
        decide_by_log(shared, last_log)
    };

    shared.reply_to_candidate(from, Body::PreVoteReply { poll, verdict });
}

/// Replies to a candidate of our term (§3.4, §3.6.1). A granted vote is sent once it is durable.
pub(crate) fn handle_request_vote(shared: &mut Shared, role: &mut Role, from: PeerIdentity, last_log: LogPosition) {
    let has_vote = (shared.voted_for(), shared.voted_disk()) == (Some(from.id), Some(from.disk));
    let verdict = if let Some(chosen) = shared.voted_for().filter(|_| !has_vote) {
        // §3.4: one vote per term, first come, first served. If the disk of an earlier vote is unknown, so is whether
        // this server has it.
        VoteDecision::Refused(Refusal::VotedFor(chosen))
    } else if hears_leader(shared, role) {
        // The term has a leader already; a vote would be harmless but useless.
        VoteDecision::Refused(Refusal::HearsLeader)
    } else {
        decide_by_log(shared, last_log)
    };

    if verdict.is_vote() {
        shared.vote_for(from.id, from.disk);

        match role {
            // §3.4: granting a vote resets the election timeout.
            Role::Follower(follower) => follower.election_deadline = shared.random_election_deadline(),
            Role::PreCandidate(pre_candidate) => {
                pre_candidate.election_deadline = shared.random_election_deadline();
            }
            // Both have voted for themselves in this term.
            Role::Candidate(_) | Role::Leader(_) => {}
        }
    }

    shared.reply_to_candidate(from, Body::RequestVoteReply { verdict });
}

/// Denies a vote without entering the candidate's term: it is an earlier one, or we hear a leader (§4.2.3).
pub(crate) fn deny_vote(shared: &mut Shared, from: PeerIdentity, refusal: Refusal) {
    shared.reply_to_candidate(from, Body::RequestVoteReply { verdict: VoteDecision::Refused(refusal) });
}

/// §3.6.1: denied if the candidate's log is less up-to-date than ours; conditional if it is less up-to-date than what
/// our disk has lost (`recovery`).
fn decide_by_log(shared: &Shared, last_log: LogPosition) -> VoteDecision {
    let ours = shared.log.last_position();
    if last_log < ours {
        return VoteDecision::Refused(Refusal::LogBehind { ours });
    }

    let lost = shared.floor().filter(|floor| last_log < *floor);
    // The lost entries may include a truncation, and the log may end with truncated entries again. Committed ones were
    // never truncated.
    let after = shared.log.position(shared.commit_index()).unwrap_or_default();
    lost.map_or(VoteDecision::Granted, |up_to| VoteDecision::Reserved(LostEntries { after, rest: shared.rest, up_to }))
}

// --- replies ---------------------------------------------------------------------------------------------------------

/// Counts a pre-vote of the current round.
pub(crate) fn handle_pre_vote_reply(
    shared: &mut Shared,
    pre_candidate: &mut PreCandidate,
    from: NodeId,
    poll: Poll,
    verdict: VoteDecision,
) -> Next {
    if poll != pre_candidate.poll {
        return Next::Stay;
    }

    shared.removal_reported |= verdict == VoteDecision::Refused(Refusal::NotAMember);
    pre_candidate.votes.record(from, verdict);

    after_pre_vote(shared, &pre_candidate.votes)
}

fn after_pre_vote(shared: &Shared, votes: &Votes) -> Next {
    match votes.tally(shared.membership.current(), shared.log.last_position()) {
        VoteResult::Won => Next::Candidate { reason: Reason::PollWon },
        VoteResult::Lost => Next::Follower { leader: None, reason: Reason::VotesRefused },
        VoteResult::Open => Next::Stay,
    }
}

/// Counts a vote of this term.
pub(crate) fn handle_request_vote_reply(
    shared: &Shared,
    candidate: &mut Candidate,
    from: NodeId,
    verdict: VoteDecision,
) -> Next {
    candidate.votes.record(from, verdict);
    after_vote(shared, &candidate.votes)
}

/// Counts a vote of this term that arrives after the candidate's timeout. A pre-vote round changes neither term nor vote,
/// so the server can win as if its timer had been slower.
pub(crate) fn handle_late_vote(
    shared: &Shared,
    pre_candidate: &mut PreCandidate,
    from: NodeId,
    verdict: VoteDecision,
) -> Next {
    // Unlike a candidate, a pre-candidate takes recovered entries (`recovery`). Nobody has voted for that log.
    let has_same_log = |election: &&mut OpenElection| election.last_log == shared.log.last_position();
    let Some(election) = pre_candidate.open_election.as_mut().filter(has_same_log) else { return Next::Stay };

    election.votes.record(from, verdict);

    // If that election is lost, the pre-vote round for the next one goes on.
    if after_vote(shared, &election.votes) == Next::Leader { Next::Leader } else { Next::Stay }
}

/// Counts our own vote once it is durable.
pub(crate) fn handle_own_vote_durable(shared: &Shared, candidate: &mut Candidate) -> Next {
    if candidate.votes.has_vote_of(shared.id()) || !shared.durability.is_hard_state_durable() {
        return Next::Stay;
    }

    candidate.votes.record(shared.id(), decide_by_log(shared, shared.log.last_position()));
    after_vote(shared, &candidate.votes)
}

fn after_vote(shared: &Shared, votes: &Votes) -> Next {
    match votes.tally(shared.membership.current(), shared.log.last_position()) {
        // Votes are requested only after our own is durable, so these were not requested. A leader whose term is not
        // durable could lead it twice.
        VoteResult::Won if !votes.has_vote_of(shared.id()) => Next::Stay,
        VoteResult::Won => Next::Leader,
        VoteResult::Lost => Next::Follower { leader: None, reason: Reason::VotesRefused },
        VoteResult::Open => Next::Stay,
    }
}
