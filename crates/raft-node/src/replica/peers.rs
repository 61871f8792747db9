//! Messages from peers, and the state of the links to them.

use std::time::Duration;

use bytes::Bytes;
use raft_core::{Body, ClusterId, DiskId, Input, LogIndex, Message, NodeId};
use raft_net::LinkKind;
use raft_net::peer::SendError;

use super::requests::Route;
use super::requests::vetting::Verdict;
use super::shared::Formed;
use super::shared::pending::Requester;
use super::{PeerEvent, PeerIdentity, Replica, formation};
use crate::machine::StateMachine;
use crate::messages::answer::{Answer, Failure, MAX_COMMAND_BYTES};
use crate::messages::extension::Extension;
use crate::messages::peer::{ECHO_VERSION, PeerMessage};
use crate::messages::state_report::{REPORT_INDEX, StateReport};
use crate::observe::recorder::Observation;

impl<M: StateMachine, W> Replica<M, W> {
    /// `draw` returns a random number, for the ID of a new cluster.
    pub(crate) fn handle_peer_event(&mut self, event: PeerEvent, draw: &mut dyn FnMut() -> u128) {
        match event {
            PeerEvent::Message { from, message } => self.handle_message(from, message, draw),
            PeerEvent::SendFailed { to, message, why } => self.handle_lost_message(to, &message, why),

            PeerEvent::Announced { from, announced } => {
                self.disk_promises.handle_announced(&mut self.shared, from, &announced);
                self.history.note_announced(&self.shared, &announced);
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
                    self.disk_promises.handle_link_down(peer);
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
                if self.disk_promises.may_look_for_original(self.shared.now, from) {
                    self.membership.look_for_original(&self.shared, from.id, process);
                }
            }
            PeerEvent::Inquired { inquiry, answer, announced } => match inquiry.rival {
                Some(rival) => self.disk_promises.handle_original(inquiry.id, announced, rival),
                None => self.membership.handle_inquired(&mut self.shared, inquiry, answer.as_ref(), announced),
            },
            PeerEvent::Found { id, address, cluster } => self.handle_found(id, address, cluster),
        }

        self.settle();
    }

    fn handle_message(&mut self, from: PeerIdentity, message: PeerMessage, draw: &mut dyn FnMut() -> u128) {
        let shared = &mut self.shared;
        shared.counters.messages_received += 1;
        if self.membership.is_below_level(shared, from) {
            // The link is from before the raise and about to be closed.
            return;
        }

        shared.record(Observation::Received(from.id, &message));
        if let Some(extension) = Extension::from_message(&message) {
            return self.handle_extension(from, extension);
        }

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
            PeerMessage::Transfer { id, timeout_ms, to } => {
                let deadline = shared.now.after(Duration::from_millis(timeout_ms.into()));
                self.admit_transfer(Requester::Follower { id: from.id, forward: id }, to, deadline);
            }
            PeerMessage::Transferred { id, leadership } => {
                self.requests.handle_forward_answered(shared, from.id, id, Answer::Transferred(leadership));
            }

            PeerMessage::DiskFull => {
                if shared.is_member(from) {
                    self.disk_full.handle_peer_full(shared.now, from.id);
                    self.rank_followers();
                }
            }
            PeerMessage::StateHash { index: REPORT_INDEX, hash } => {
                if shared.is_member(from) {
                    self.succession.handle_report(shared, from.id, StateReport::from_hash(hash));
                    self.rank_followers();
                }
            }
            PeerMessage::CompareState { index } => self.handle_compare_state(from, index),
            PeerMessage::StateHash { index, hash } => {
                let finding = self.state_check.handle_state_hash(shared, from, index, Some(hash));
                self.handle_finding(finding);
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
        }
    }

    fn handle_raft_message(&mut self, from: PeerIdentity, message: Message) {
        let contradiction = self.history.contradiction(&self.shared, &message);
        if let Some(position) = contradiction.filter(|_| self.shared.is_member(from)) {
            self.disk_promises.handle_fork(&mut self.shared, from.id, message.term, position);
        }

        if !self.disk_promises.admits(&self.shared, from, &message) {
            return;
        }
        if let Body::AppendEntries { commit, .. } = message.body {
            self.catch_ups.note_leader_log(message.term, commit);
        }

        self.disk_promises.note_message(&mut self.shared, from, &message);
        let PeerIdentity { id, disk, incarnation } = from;
        self.shared.step(Input::Message { from: id, disk, incarnation, message });
    }

    fn handle_compare_state(&mut self, from: PeerIdentity, index: LogIndex) {
        let Some(leadership) = self.leadership().filter(|leadership| leadership.leader == from.id) else { return };
        self.catch_ups.note_leader_log(leadership.term, index);

        if self.shared.is_member(from) {
            self.begin_comparison(index);
        }
    }

    fn handle_extension(&mut self, sender: PeerIdentity, extension: Extension) {
        let from = sender.id;
        let shared = &mut self.shared;

        match extension {
            Extension::Vet { id, command } => self.vet(from, id, command),
            Extension::Echo { id, command } => self.vetting.handle_answer(shared, from, id, &Verdict::Echo(&command)),
            Extension::Vetted { id, objection } => {
                let verdict = if objection.is_some() { Verdict::Refused } else { Verdict::Unvetted };
                self.vetting.handle_answer(shared, from, id, &verdict);
            }

            Extension::NoStateHash { index } => {
                let finding = self.state_check.handle_state_hash(shared, sender, LogIndex(index), None);
                self.handle_finding(finding);
            }
            Extension::HaltedStateHash { index, hash } => {
                self.state_check.note_halted(shared, sender, LogIndex(index));
                let finding = self.state_check.handle_state_hash(shared, sender, LogIndex(index), hash);
                self.handle_finding(finding);
            }

            Extension::Testimony { stored, to_disk, promises } => {
                self.disk_promises.note_stored(sender, stored);
                self.disk_promises.compare(shared, from, DiskId(to_disk), promises);
            }

            Extension::NextPart { id, offset } => self.large_replies.send_part(shared, (from, id), offset),
            Extension::ReplyPart { id, offset, data, is_last } => {
                if self.requests.is_forwarded(from, id)
                    && let Some(reply) = self.large_replies.handle_part(shared, (from, id), offset, &data, is_last)
                {
                    self.requests.handle_forward_answered(shared, from, id, Answer::Applied(reply));
                }
            }
        }
    }

    fn vet(&mut self, asker: NodeId, id: u64, command: Bytes) {
        let takes_echo = self.membership.link_version_of(&self.shared, asker) >= ECHO_VERSION;

        let answer = match self.echo(command) {
            Ok(command) if takes_echo && command.len() <= MAX_COMMAND_BYTES => Extension::Echo { id, command },
            echo => Extension::Vetted { id, objection: echo.err() },
        };
        self.shared.send(asker, answer.to_message());
    }

    fn handle_lost_message(&mut self, to: NodeId, message: &PeerMessage, why: SendError) {
        self.shared.record(Observation::Lost(to, message, why));

        if let Some(Extension::Vet { id, .. }) = Extension::from_message(message) {
            let earlier = self.membership.earlier_versions(&self.shared);
            self.vetting.handle_lost(&mut self.shared, id, to, &earlier);
        }

        match message {
            PeerMessage::Raft(_) if message.link() == LinkKind::Bulk => {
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
            // Short messages are repeated. A follower whose response is lost learns from the next link that the old one
            // broke.
            PeerMessage::Raft(_)
            | PeerMessage::Formation(_)
            | PeerMessage::ForwardReply { .. }
            | PeerMessage::Transferred { .. }
            | PeerMessage::DiskFull
            | PeerMessage::CompareState { .. }
            | PeerMessage::StateHash { .. }
            | PeerMessage::Elected { .. }
            | PeerMessage::Introduction { .. }
            | PeerMessage::Members { .. }
            | PeerMessage::WhatIsBefore { .. }
            | PeerMessage::Before { .. }
            | PeerMessage::NotAdmitted { .. } => {}
        }
    }

    fn handle_reached(&mut self, process: PeerIdentity) {
        self.membership.note_link(process);
        self.disk_promises.handle_reached(process);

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
