//! Messages of peers: first by their term (§3.3, §4.2.3), then by their type and our role.

use super::Raft;
use crate::commit;
use crate::disk_health;
use crate::effect::Effect;
use crate::election;
use crate::heartbeat;
use crate::links::{Freshness, PeerIdentity};
use crate::message::{AppendResult, Body, Message, ReadRound, Refusal};
use crate::reads;
use crate::reason::{ProtocolViolation, Reason};
use crate::replication;
use crate::role::{Follower, Next, Role};
use crate::snapshot;
use crate::types::{DiskId, NodeId, Term};

impl Raft {
    pub(super) fn handle_message(&mut self, sender: PeerIdentity, message: Message) -> Next {
        let PeerIdentity { id: from, disk, .. } = sender;
        let Message { term, body } = message;

        if from == self.shared.id() || !self.may_send(from, disk, &body) {
            self.shared.report(from, ProtocolViolation::NotAMember);
            return Next::Stay;
        }
        if term > Term::MAX_ACCEPTED {
            self.shared.report(from, ProtocolViolation::ImpossibleTerm);
            return Next::Stay;
        }

        match self.shared.note_incarnation(sender) {
            Freshness::Stale => return Next::Stay,
            Freshness::Restarted => {
                if let Role::Leader(leader) = &mut self.role {
                    let member = self.shared.membership.current().member(from);
                    if member.is_some_and(|member| member.disk == disk) {
                        replication::handle_restart(&mut self.shared, leader, from);
                    } else if member.is_none() {
                        // It was removed from the cluster, and another disk may use its ID now.
                        leader.progress.remove(&from);
                    }
                }
            }
            Freshness::Current => {}
        }

        // Terms come first: the handlers below can then rely on a message of the current term (§3.3).
        match self.compare_terms(term, &body) {
            TermAction::Take => {}
            TermAction::AdoptTerm => {
                self.shared.advance_term(term);
                self.become_next(Next::Follower { leader: None, reason: Reason::HigherTerm { seen_at: from, term } });
            }
            TermAction::DenyVote(refusal) => {
                election::deny_vote(&mut self.shared, sender, refusal);
                return Next::Stay;
            }
            TermAction::ReplyWithOurTerm => {
                // An old leader steps down when it sees our term.
                self.shared.send(from, Body::HeartbeatReply { round: ReadRound(0) });
                return Next::Stay;
            }
            TermAction::Ignore => return Next::Stay,
        }

        self.dispatch(sender, term, body)
    }

    /// Whether a server may send this to us. Leaders and candidates may always: their configuration may be later than
    /// ours (§4.1), and the driver has authenticated them. Replies and requests of followers count only from members,
    /// on the disk that the configuration names; a leader also accepts them from servers it has just removed.
    fn may_send(&self, from: NodeId, disk: DiskId, body: &Body) -> bool {
        if body.is_from_leader_or_candidate() {
            return true;
        }

        match (self.shared.membership.current().member(from), &self.role) {
            (Some(member), _) => member.disk == disk,
            (None, Role::Leader(leader)) => leader.progress.contains_key(&from),
            (None, Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_)) => false,
        }
    }

    /// What to do with a message because of its term (§3.3: terms act as a logical clock; §4.2.3: who may advance it).
    fn compare_terms(&self, term: Term, body: &Body) -> TermAction {
        let current = self.shared.current_term();
        match body {
            // A pre-vote changes no term, and its reply is matched by the number of the round (§9.6).
            Body::PreVote { .. } => TermAction::Take,
            Body::PreVoteReply { .. } if term <= current => TermAction::Take,
            Body::RequestVote { .. } if term < current => TermAction::DenyVote(Refusal::StaleTerm),
            Body::RequestVote { is_transfer: false, .. }
                if term > current && election::hears_leader(&self.shared, &self.role) =>
            {
                TermAction::DenyVote(Refusal::HearsLeader)
            }
            Body::AppendEntries { .. } | Body::InstallSnapshot { .. } | Body::Heartbeat { .. } if term < current => {
                TermAction::ReplyWithOurTerm
            }
            Body::PreVoteReply { .. }
            | Body::RequestVote { .. }
            | Body::RequestVoteReply { .. }
            | Body::AppendEntries { .. }
            | Body::AppendEntriesReply(_)
            | Body::InstallSnapshot { .. }
            | Body::InstallSnapshotReply { .. }
            | Body::SnapshotRequest { .. }
            | Body::Heartbeat { .. }
            | Body::HeartbeatReply { .. }
            | Body::TimeoutNow { .. }
            | Body::ReadIndex { .. }
            | Body::ReadIndexReply { .. } => match term.cmp(&current) {
                core::cmp::Ordering::Less => TermAction::Ignore,
                core::cmp::Ordering::Equal => TermAction::Take,
                core::cmp::Ordering::Greater => TermAction::AdoptTerm,
            },
        }
    }

    /// Handles a message of our term (or a pre-vote) by its type and our role.
    fn dispatch(&mut self, sender: PeerIdentity, term: Term, body: Body) -> Next {
        let from = sender.id;
        match body {
            Body::PreVote { poll, last_log } => {
                election::handle_pre_vote(&mut self.shared, &self.role, sender, term, poll, last_log);
            }
            Body::PreVoteReply { poll, verdict } => {
                return match &mut self.role {
                    Role::PreCandidate(pre_candidate) => {
                        election::handle_pre_vote_reply(&mut self.shared, pre_candidate, from, poll, verdict)
                    }
                    // Late: the pre-vote round is over.
                    Role::Follower(_) | Role::Candidate(_) | Role::Leader(_) => Next::Stay,
                };
            }
            Body::RequestVote { last_log, .. } => {
                election::handle_request_vote(&mut self.shared, &mut self.role, sender, last_log);
            }
            Body::RequestVoteReply { verdict } => {
                return match &mut self.role {
                    Role::Candidate(candidate) => {
                        election::handle_request_vote_reply(&self.shared, candidate, from, verdict)
                    }
                    Role::PreCandidate(pre_candidate) => {
                        election::handle_late_vote(&self.shared, pre_candidate, from, verdict)
                    }
                    // The election is over.
                    Role::Follower(_) | Role::Leader(_) => Next::Stay,
                };
            }
            Body::AppendEntries { prev, entries, commit } => {
                if self.follow(from) {
                    let new = replication::NewEntries { prev, entries, commit };
                    replication::handle_append_entries(&mut self.shared, from, new);
                }
            }
            Body::InstallSnapshot { last, offset, data, done } => {
                if self.follow(from) {
                    let chunk = snapshot::NewChunk { last, offset, data, done };
                    snapshot::handle_install_snapshot(&mut self.shared, from, chunk);
                }
            }
            Body::Heartbeat { commit, round } => {
                if self.follow(from) {
                    heartbeat::handle_heartbeat(&mut self.shared, from, commit, round);
                }
            }
            Body::TimeoutNow { why, released } => {
                // A server that has lost entries might not be elected, and the cluster would have no leader.
                let is_whole = self.shared.floor().is_none();
                if self.follow(from) && is_whole && self.shared.may_campaign() && !disk_health::is_stalled(&self.shared)
                {
                    self.shared.released = released;
                    return Next::Candidate { reason: Reason::ChosenBy { leader: from, why } };
                }
            }
            Body::ReadIndexReply { id, incarnation, index } => match &mut self.role {
                Role::Follower(follower) => {
                    reads::handle_read_index_reply(&mut self.shared, follower, id, incarnation, index);
                }
                // Its reads failed when it stopped following.
                Role::PreCandidate(_) | Role::Candidate(_) | Role::Leader(_) => {}
            },
            Body::AppendEntriesReply(_)
            | Body::InstallSnapshotReply { .. }
            | Body::SnapshotRequest { .. }
            | Body::HeartbeatReply { .. }
            | Body::ReadIndex { .. } => return self.dispatch_to_leader(from, body),
        }

        Next::Stay
    }

    /// Handles a follower's message to a leader. A server that is no longer leader ignores it.
    fn dispatch_to_leader(&mut self, from: NodeId, body: Body) -> Next {
        let Role::Leader(leader) = &mut self.role else { return Next::Stay };
        let shared = &mut self.shared;

        if let Some(progress) = leader.progress.get_mut(&from) {
            progress.note_contact(shared.now);
        }

        match body {
            Body::AppendEntriesReply(AppendResult::Matched(index)) => {
                return commit::handle_matched(shared, leader, from, index);
            }
            Body::AppendEntriesReply(AppendResult::Mismatch { prev, hint }) => {
                replication::handle_mismatch(shared, leader, from, prev, hint);
            }
            Body::InstallSnapshotReply { last, offset } => snapshot::handle_reply(shared, leader, from, last, offset),
            Body::SnapshotRequest { at_least } => replication::handle_snapshot_request(shared, leader, from, at_least),
            Body::HeartbeatReply { round } => heartbeat::handle_heartbeat_reply(shared, leader, from, round),
            Body::ReadIndex { id, incarnation } => reads::handle_read_index(shared, leader, from, id, incarnation),
            Body::PreVote { .. }
            | Body::PreVoteReply { .. }
            | Body::RequestVote { .. }
            | Body::RequestVoteReply { .. }
            | Body::AppendEntries { .. }
            | Body::InstallSnapshot { .. }
            | Body::Heartbeat { .. }
            | Body::TimeoutNow { .. }
            | Body::ReadIndexReply { .. } => unreachable!("handled by `dispatch`"),
        }

        Next::Stay
    }

    /// Follows `leader`, which sent a message that only the leader of our term sends.
    ///
    /// Returns false if the term has another leader.
    fn follow(&mut self, leader: NodeId) -> bool {
        match &self.role {
            Role::Follower(Follower { leader: Some(known), .. }) if *known == leader => {}
            Role::Follower(Follower { leader: Some(_), .. }) | Role::Leader(_) => {
                self.shared.report(leader, ProtocolViolation::SecondLeader);
                return false;
            }
            Role::Follower(Follower { leader: None, .. }) => self.shared.emit(Effect::LeaderKnown { leader }),
            Role::PreCandidate(_) | Role::Candidate(_) => {
                // §3.4: the leader's term is at least as high as ours, so it is legitimate.
                self.become_next(Next::Follower { leader: Some(leader), reason: Reason::LeaderHeard { leader } });
                self.shared.emit(Effect::LeaderKnown { leader });
            }
        }

        let Role::Follower(follower) = &mut self.role else {
            unreachable!("the other roles have just become followers")
        };
        follower.leader = Some(leader);

        let silence = follower
            .last_leader_contact
            .replace(self.shared.now)
            .map(|last_contact| self.shared.now.since(last_contact));
        // After a longer silence it is unknown whether there was a leader all the time.
        if let Some(silence) = silence.filter(|silence| *silence < self.shared.config.election_timeout_min) {
            self.shared.add_led_time(silence);
        }

        // Hearing from the leader postpones the next election (§3.4).
        follower.waiting_since = self.shared.now;
        self.shared.removal_reported = false;
        self.shared.awaits_votes_until = None;
        follower.election_deadline = self.shared.random_election_deadline();

        true
    }
}

/// What to do with a message because of its term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum TermAction {
    /// Our term: handle it.
    Take,
    /// A later term: enter it as a follower, then handle the message.
    AdoptTerm,
    /// A candidate that must not disrupt us.
    DenyVote(Refusal),
    /// A leader of an earlier term.
    ReplyWithOurTerm,
    /// An earlier term, and the sender needs no reply.
    Ignore,
}
