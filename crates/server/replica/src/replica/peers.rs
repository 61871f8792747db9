//! Messages from peers, and the state of the links to them.

use std::time::Duration;

use bytes::Bytes;
use raft_core::{Body, ClusterId, Input, LogIndex, Message, NodeId};
use raft_net::LinkKind;
use raft_net::peer::{SendError, link_of};

use super::requests::Route;
use super::requests::vetting::Verdict;
use super::shared::Formed;
use super::shared::pending::Requester;
use super::{PeerEvent, PeerIdentity, Replica, formation};
use crate::machine::StateMachine;
use crate::messages::answer::{Answer, Failure, MAX_COMMAND_BYTES};
use crate::messages::peer::PeerMessage;
use crate::observe::recorder::Observation;

impl<M: StateMachine, W> Replica<M, W> {
    /// `draw` returns a random number, for the ID of a new cluster.
    pub(crate) fn handle_peer_event(&mut self, event: PeerEvent, draw: &mut dyn FnMut() -> u128) {
        match event {
            PeerEvent::Message { from, message } => {
                self.shared.counters.messages_received += 1;
                self.handle_message(from, message, draw);
            }
            PeerEvent::SendFailed { to, message, why } => self.handle_lost_message(to, &message, why),

            PeerEvent::Announced { from, announced } => {
                self.rollback_check.handle_announced(&mut self.shared, from, &announced);
                self.fork_check.note_announced(&self.shared, &announced);
                self.vetting.note_responsive(from.id);
                self.membership.note_announced(&mut self.shared, from, announced);
            }
            PeerEvent::Reached(process) => self.handle_reached(process),
            PeerEvent::LinkUp { peer, link, client_address } => {
                self.membership.note_client_address(peer, client_address);
                if link == LinkKind::Control {
                    self.membership.introduce_to(&mut self.shared, peer);
                    self.shared.step(Input::Reachable { peer });
                }
            }
            PeerEvent::LinkDown { peer, link } => {
                if link == LinkKind::Bulk {
                    self.requests.fail_forwarded(&mut self.shared, peer);
                    self.shared.step(Input::Unreachable { peer });
                } else {
                    self.rollback_check.handle_link_down(peer);
                }
            }
            PeerEvent::Gone { peer } => {
                self.shared.record(Observation::Gone(peer));
                self.shared.step(Input::Gone { peer });
            }

            PeerEvent::IncomingLinkUp { peer, link, client_address } => {
                // Responses on the link before it are lost, and so are those that were due while there was none.
                self.handle_incoming_link_down(peer, link);
                self.membership.note_client_address(peer, client_address);
            }
            PeerEvent::IncomingLinkDown { peer, link } => self.handle_incoming_link_down(peer, link),

            PeerEvent::Claimed(claim) => match &mut self.forming {
                Some(forming) => forming.handle_claim(&mut self.shared, claim),
                None => self.contest.handle_claim(&mut self.shared, claim),
            },
            PeerEvent::Rival { from, process } => {
                if self.rollback_check.may_look_for_original(self.shared.now, from) {
                    self.membership.look_for_original(&self.shared, from.id, process);
                }
            }
            PeerEvent::Inquired { inquiry, answer, announced } => match inquiry.rival {
                Some(rival) => self.rollback_check.handle_original(inquiry.id, announced, rival),
                None => self.membership.handle_inquired(&mut self.shared, inquiry, answer.as_ref(), announced),
            },
            PeerEvent::Found { id, address, cluster } => self.handle_found(id, address, cluster),
        }

        self.settle();
    }

    fn handle_message(&mut self, from: PeerIdentity, message: PeerMessage, draw: &mut dyn FnMut() -> u128) {
        let shared = &mut self.shared;
        if self.membership.is_below_level(shared, from) {
            // The link is from before the raise and about to be closed.
            return;
        }

        shared.record(Observation::Received(from.id, &message));
        match message {
            PeerMessage::Raft(Message { body: Body::AppendEntries { entries, .. }, .. })
            | PeerMessage::Before { entries }
                if self.membership.is_beyond_support(&entries) => {}
            PeerMessage::Raft(message) => self.handle_raft_message(from, message),
            PeerMessage::Formation(state) => match &mut self.forming {
                Some(forming) => forming.handle(shared, from, state, draw),
                None => formation::answer_unformed(shared, from.id, &state),
            },

            PeerMessage::Forward { id, timeout_ms, command } => {
                let deadline = shared.now.after(Duration::from_millis(timeout_ms.into()));
                let follower = Requester::Follower { id: from.id, forward: id };
                self.admit_command(follower, None, Route::Here, command, deadline);
            }
            PeerMessage::ForwardReply { id, outcome } => {
                let answer = outcome.map_or_else(|refusal| Answer::Failed(refusal.into()), Answer::Applied);
                self.requests.handle_forward_answered(shared, from.id, id, answer);
            }
            PeerMessage::ReplyPart { id, offset, data, is_last } => {
                if self.requests.is_forwarded(from.id, id)
                    && let Some(reply) = self.large_replies.handle_part(shared, (from.id, id), offset, &data, is_last)
                {
                    self.requests.handle_forward_answered(shared, from.id, id, Answer::Applied(reply));
                }
            }
            PeerMessage::NextPart { id, offset } => self.large_replies.send_part(shared, (from.id, id), offset),
            PeerMessage::Transfer { id, timeout_ms, to } => {
                let deadline = shared.now.after(Duration::from_millis(timeout_ms.into()));
                self.admit_transfer(Requester::Follower { id: from.id, forward: id }, to, deadline);
            }
            PeerMessage::Transferred { id, leadership } => {
                self.requests.handle_forward_answered(shared, from.id, id, Answer::Transferred(leadership));
            }

            PeerMessage::Vet { id, command } => self.vet(from.id, id, command),
            PeerMessage::Echo { id, command } => {
                self.vetting.handle_answer(shared, from.id, id, &Verdict::Echo(&command))
            }
            PeerMessage::Vetted { id, objection } => {
                let verdict = if objection.is_some() { Verdict::Refused } else { Verdict::Unvetted };
                self.vetting.handle_answer(shared, from.id, id, &verdict);
            }

            PeerMessage::CompareState { index } => self.handle_compare_state(from, index),
            PeerMessage::FieldHashes { index, fields } => self.state_check.handle_fields(shared, from, index, fields),
            PeerMessage::StateHash { index, hash } => self.handle_state_hash(from, index, hash),
            PeerMessage::PartialHash { index, hash } => self.handle_state_hash(from, index, Some(hash)),
            PeerMessage::StateReport(_) | PeerMessage::DiskFull if !shared.is_member(from) => {}
            PeerMessage::StateReport(report) => {
                self.succession.handle_report(shared, from.id, report);
                self.rank_followers();
            }
            PeerMessage::DiskFull => {
                self.disk_full.handle_peer_full(shared.now, from.id);
                self.rank_followers();
            }
            PeerMessage::Elected { term, reason } => self.leader_changes.handle_elected(shared, term, reason),

            PeerMessage::Introduction { address, is_newcomer } => {
                self.membership.handle_introduction(shared, from, address, is_newcomer);
            }
            PeerMessage::Members { members } => self.membership.handle_members(shared, from.id, members),
            PeerMessage::NotAdmitted { reason } => self.membership.handle_rejected(shared, from.id, reason),

            PeerMessage::WhatIsBefore { position } => {
                self.log_repair.send_preceding_entries(&mut self.shared, &mut self.evicted, from.id, position);
            }
            PeerMessage::Before { entries } => self.log_repair.handle_preceding_entries(shared, &entries),
            PeerMessage::LastSeen { stored, to_disk, promises } => {
                self.rollback_check.note_stored(from, stored);
                self.rollback_check.compare(shared, from.id, to_disk, promises);
            }
            PeerMessage::Unknown => {}
        }
    }

    fn handle_state_hash(&mut self, from: PeerIdentity, index: LogIndex, hash: Option<u128>) {
        let finding = self.state_check.handle_state_hash(&mut self.shared, from, index, hash);
        self.handle_finding(finding);
    }

    fn handle_raft_message(&mut self, from: PeerIdentity, message: Message) {
        let contradiction = self.fork_check.contradiction(&self.shared, &message);
        if let Some(position) = contradiction.filter(|_| self.shared.is_member(from)) {
            self.rollback_check.handle_fork(&mut self.shared, from.id, message.term, position);
        }

        if !self.rollback_check.admits(&self.shared, from, &message) {
            return;
        }
        if let Body::AppendEntries { commit, .. } = message.body {
            self.catch_ups.note_leader_log(message.term, commit);
        }

        self.rollback_check.note_message(&self.shared, from, &message);
        if !self.rollback_check.is_silent()
            && let Some(rejection) = self.fork_check.request_before_overwrite(&self.shared, &message)
        {
            return self.shared.send(from.id, PeerMessage::Raft(rejection));
        }

        let PeerIdentity { id, disk, incarnation } = from;
        self.shared.step(Input::Message { from: id, disk, incarnation, message });
    }

    fn handle_compare_state(&mut self, from: PeerIdentity, index: LogIndex) {
        let Some(leadership) = self.leadership().filter(|leadership| leadership.leader == from.id) else { return };
        self.catch_ups.note_leader_log(leadership.term, index);

        // The states of two histories differ too. A quarantine would replace this one, where a fork sets it aside.
        if self.shared.is_member(from) && !self.fork_check.is_before_start(index) {
            self.begin_comparison(index);
        }
    }

    fn vet(&mut self, asker: NodeId, id: u64, command: Bytes) {
        let answer = match self.echo(command) {
            Ok(command) if command.len() <= MAX_COMMAND_BYTES => PeerMessage::Echo { id, command },
            echo => PeerMessage::Vetted { id, objection: echo.err() },
        };
        self.shared.send(asker, answer);
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "only these messages have somebody who waits for them")]
    fn handle_lost_message(&mut self, to: NodeId, message: &PeerMessage, why: SendError) {
        self.shared.record(Observation::Lost(to, message, why));

        match message {
            PeerMessage::Raft(message) if link_of(message) == LinkKind::Bulk => {
                self.shared.step(Input::Unreachable { peer: to });
            }
            PeerMessage::Forward { id, .. } | PeerMessage::Transfer { id, .. } => {
                // The message was never sent, so the request was certainly not done.
                let failure = match why {
                    SendError::NotConnected => Failure::NoLeader,
                    SendError::Full => Failure::Overloaded,
                };
                self.requests.fail_unsent(&mut self.shared, to, *id, failure);
            }
            PeerMessage::Vet { id, .. } => {
                let earlier = self.membership.earlier_versions(&self.shared);
                self.vetting.handle_lost(&mut self.shared, *id, to, &earlier);
            }
            // Short messages are repeated. A follower whose response is lost learns from the next link that the old one
            // broke.
            _ => {}
        }
    }

    fn handle_reached(&mut self, process: PeerIdentity) {
        self.membership.note_link(process);
        self.rollback_check.handle_reached(process);

        if let Some(Formed { raft, .. }) = &mut self.shared.formed {
            raft.note_link(process);
        }
    }

    fn handle_incoming_link_down(&mut self, peer: NodeId, link: LinkKind) {
        match link {
            LinkKind::Bulk => self.requests.fail_forwarded(&mut self.shared, peer),
            LinkKind::Control => self.membership.forget_introduction(peer),
        }
    }

    /// Handles a server that responds at one of the addresses that this node was given to join.
    fn handle_found(&mut self, id: NodeId, address: String, cluster: Option<ClusterId>) {
        if id == self.id() {
            return;
        }

        // A member finds others there that have moved.
        if !self.seeks_members() {
            if cluster == self.cluster() {
                self.membership.note_found(&self.shared, id, address);
            }
            return;
        }

        self.membership.note_member_address(id, address);
        if let Some(forming) = &mut self.forming
            && let Some(cluster) = cluster
        {
            forming.join(&mut self.shared, cluster);
        }
    }
}
