//! Messages from peers, and the state of the links to them.

use std::time::Duration;

use raft_core::{Body, ClusterId, Input, Instant, Message, NodeId};
use raft_net::peer::SendError;
use raft_net::{Announcement, LinkKind, Welcome};

use super::pending::Requester;
use super::requests::Route;
use super::shared::Formed;
use super::{Claim, Inquiry, PeerIdentity, Replica, formation};
use crate::machine::StateMachine;
use crate::machine::feature_levels::FeatureLevels;
use crate::messages::answer::{Answer, Failure};
use crate::messages::peer::PeerMessage;
use crate::observe::recorder::Observation;

impl<M: StateMachine, W> Replica<M, W> {
    /// Handles a message from a peer. The handshake has checked that the peer is of this cluster or may want to join.
    /// The protocol decides whether to accept its messages.
    pub fn handle_peer(
        &mut self,
        now: Instant,
        from: PeerIdentity,
        message: PeerMessage,
        draw: &mut dyn FnMut() -> u128,
    ) {
        self.shared.now = now;
        let shared = &mut self.shared;
        shared.counters.messages_received += 1;
        if self.membership.is_below_level(shared, from) {
            // The link is from before the raise and about to be closed.
            return;
        }
        shared.record(Observation::Received(from.id, &message));
        match message {
            PeerMessage::Raft(Message { body: Body::AppendEntries { entries, .. }, .. })
            | PeerMessage::Before { entries }
                if self.membership.is_beyond_support(&entries) => {}
            PeerMessage::Raft(message) => {
                if let Body::AppendEntries { commit, .. } = message.body {
                    self.catch_ups.note_leader_log(message.term, commit);
                }
                let PeerIdentity { id, disk, incarnation } = from;
                shared.step(Input::Message { from: id, disk, incarnation, message });
            }
            PeerMessage::Formation(state) => match &mut self.forming {
                Some(forming) => forming.handle(shared, from, state, draw),
                None => formation::answer_unformed(shared, from.id, &state),
            },
            PeerMessage::Forward { id, timeout_ms, command } => {
                let deadline = now.after(Duration::from_millis(timeout_ms.into()));
                self.admit_command(Requester::Follower { id: from.id, forward: id }, Route::Here, command, deadline);
            }
            PeerMessage::ForwardReply { id, outcome } => {
                let answer = outcome.map_or_else(|refusal| Answer::Failed(refusal.into()), Answer::Applied);
                self.requests.handle_forward_answered(shared, from.id, id, answer);
            }
            PeerMessage::Transfer { id, timeout_ms, to } => {
                let deadline = now.after(Duration::from_millis(timeout_ms.into()));
                self.admit_transfer(Requester::Follower { id: from.id, forward: id }, to, deadline);
            }
            PeerMessage::Transferred { id, leadership } => {
                self.requests.handle_forward_answered(shared, from.id, id, Answer::Transferred(leadership));
            }
            PeerMessage::DiskFull => {
                if shared.is_member(from) {
                    self.disk_full.handle_peer_full(now, from.id);
                }
            }
            PeerMessage::CompareState { index } => {
                if let Some(leadership) = shared.leadership().filter(|leadership| leadership.leader == from.id) {
                    self.catch_ups.note_leader_log(leadership.term, index);
                }
                self.state_check.handle_compare_state(shared, from, index);
                self.send_state_hash();
            }
            PeerMessage::StateHash { index, hash } => {
                let finding = self.state_check.handle_state_hash(shared, from, index, hash);
                self.handle_finding(finding);
            }
            PeerMessage::Elected { term, reason } => self.leader_changes.handle_elected(shared, term, reason),
            PeerMessage::Introduction { address, is_newcomer } => {
                self.membership.handle_introduction(shared, from, address, is_newcomer);
            }
            PeerMessage::Members { members } => self.membership.handle_members(shared, members),
            PeerMessage::NotAdmitted { reason } => self.membership.handle_rejected(shared, from.id, reason),
            PeerMessage::WhatIsBefore { position } => {
                self.log_repair.send_preceding_entries(&mut self.shared, &mut self.evicted, from.id, position);
            }
            PeerMessage::Before { entries } => self.log_repair.handle_preceding_entries(shared, &entries),
        }
        self.settle();
    }

    /// Handles a message that the link to `to` did not take, for the reason `why`. It is lost.
    pub fn handle_send_failed(&mut self, now: Instant, to: NodeId, message: &PeerMessage, why: SendError) {
        self.shared.now = now;
        self.shared.record(Observation::Lost(to, message, why));
        match message {
            PeerMessage::Raft(_) if message.link() == LinkKind::Bulk => {
                self.shared.step(Input::Unreachable { peer: to });
                self.settle();
            }
            PeerMessage::Forward { id, .. } | PeerMessage::Transfer { id, .. } => {
                // The message was never sent, so the request was certainly not done.
                let failure = match why {
                    SendError::NotConnected => Failure::NoLeader,
                    SendError::Full => Failure::Overloaded,
                };
                self.requests.handle_forward_answered(&mut self.shared, to, *id, Answer::Failed(failure));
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

    /// Notes the process that this server's control link to `process.id` reaches. To be called before
    /// [`Replica::handle_link_up`], so that no vote reaches another process (rule 2).
    pub fn note_link(&mut self, process: PeerIdentity) {
        self.membership.note_link(process);
        if let Some(Formed { raft, .. }) = &mut self.shared.formed {
            raft.note_link(process);
        }
    }

    /// Handles the completed handshake of this server's link to `peer`. `client_address` is where the peer serves its
    /// clients.
    pub fn handle_link_up(&mut self, now: Instant, peer: NodeId, link: LinkKind, client_address: String) {
        self.shared.now = now;
        self.note_client_address(peer, client_address);
        if link == LinkKind::Control {
            self.membership.introduce_to(&mut self.shared, peer);
            self.shared.step(Input::Reachable { peer });
            self.settle();
        }
    }

    /// Handles the loss of this server's link to `peer`. It is unknown which messages in flight have arrived.
    pub fn handle_link_lost(&mut self, now: Instant, peer: NodeId, link: LinkKind) {
        self.shared.now = now;
        if link == LinkKind::Bulk {
            self.requests.fail_forwarded(&mut self.shared, peer);
            self.shared.step(Input::Unreachable { peer });
            self.settle();
        }
    }

    /// Handles the loss of the link that `peer` opened to this server. Responses in flight may be lost.
    pub fn handle_peer_link_lost(&mut self, peer: NodeId, link: LinkKind) {
        match link {
            LinkKind::Bulk => self.requests.fail_forwarded(&mut self.shared, peer),
            LinkKind::Control => self.membership.forget_introduction(peer),
        }
    }

    /// Handles a refused connection at the address of `peer`: its process has exited.
    pub fn handle_gone(&mut self, now: Instant, peer: NodeId) {
        self.shared.now = now;
        self.shared.record(Observation::Gone(peer));
        self.shared.step(Input::Gone { peer });
        self.settle();
    }

    /// Handles a peer that rejects this server's links, as another process with its node ID is connected to it.
    pub fn handle_id_taken(&mut self) {
        self.membership.handle_id_taken();
    }

    // --- members -------------------------------------------------------------------------------------------------

    /// Notes the address where peers reach this server.
    pub(crate) fn set_own_address(&mut self, address: String) {
        self.shared.config.address = address;
    }

    /// Notes where server `id` serves its clients.
    pub fn note_client_address(&mut self, id: NodeId, address: String) {
        self.membership.note_client_address(id, address);
    }

    /// Notes the address that this server's settings advertise to peers explicitly. It has moved if that is not its configured one.
    #[doc(hidden)]
    pub fn advertise(&mut self, address: String) {
        self.membership.advertise(address);
    }

    /// The servers that this leader dials because it has been asked to add them.
    pub(crate) fn awaited_servers(&self) -> impl Iterator<Item = NodeId> {
        self.membership.awaited_servers()
    }

    /// Delays the formation of a cluster of one by [`claim_wait`](super::claim_wait). For a driver that reports claims.
    #[doc(hidden)]
    pub fn wait_for_claims(&mut self, now: Instant) {
        self.shared.now = now;
        if let Some(forming) = &mut self.forming {
            forming.wait_for_claims(&self.shared);
        }
    }

    /// Handles a peer of another cluster that has dialled this server.
    #[doc(hidden)]
    pub fn handle_claim(&mut self, now: Instant, claim: Claim) {
        self.shared.now = now;
        match &mut self.forming {
            Some(forming) => forming.handle_claim(&mut self.shared, claim),
            None => self.contest.handle_claim(&mut self.shared, claim),
        }
    }

    /// Notes that server `id`, of `cluster` if that has formed, responds at an address that this node was given to join. A member
    /// finds others there that have moved.
    pub fn note_seed(&mut self, id: NodeId, address: String, cluster: Option<ClusterId>) {
        if id == self.id() {
            return;
        }
        if !self.seeks_members() {
            if cluster == self.cluster() {
                self.membership.note_found(&self.shared, id, address);
            }
            return;
        }
        self.membership.note_member_address(id, address);
        if let (Some(forming), Some(cluster)) = (&mut self.forming, cluster) {
            forming.join(&mut self.shared, cluster);
        }
    }

    /// Sets the feature levels that this server's program supports. Without this it supports level 0 alone.
    pub fn support_feature_levels(&mut self, levels: FeatureLevels) {
        self.membership.support_feature_levels(&mut self.shared, levels);
    }

    /// Notes what the process `from` announced in the handshake of a link, in either direction.
    pub fn note_announced(&mut self, from: PeerIdentity, announced: Announcement) {
        self.membership.note_announced(&mut self.shared, from, announced);
    }

    pub(crate) const fn set_accepts_plaintext(&mut self, accepts_plaintext: bool) {
        self.membership.set_accepts_plaintext(accepts_plaintext);
    }

    /// Sets how much this server is preferred as the leader. The default is 1, and with 0 it leads only while no other voter can.
    /// Peers learn it in the handshakes of their links, so it must be set before the first one.
    pub const fn set_leader_priority(&mut self, priority: Option<u8>) {
        self.priorities.own = priority;
    }

    pub(crate) const fn leader_priority(&self) -> Option<u8> {
        self.priorities.own
    }

    pub(crate) const fn accepts_plaintext(&self) -> bool {
        self.membership.accepts_plaintext()
    }

    /// Returns the members, this one included, that may accept peers without TLS on an address other than loopback:
    /// those that announce it, and those that this server has not met since it started.
    pub fn members_accepting_plaintext(&self) -> Vec<NodeId> {
        self.membership.members_accepting_plaintext(&self.shared)
    }

    /// Enables inquiries: the driver finds out which server responds at an address ([`Replica::take_inquiries`]).
    /// Without this, addresses are taken unchecked.
    pub const fn make_inquiries(&mut self) {
        self.membership.enable_inquiries();
    }

    /// Takes the pending inquiries. The driver must check for them after each [`Replica::flush`], send a
    /// [`crate::HandshakeView::inquiry`] for each, and report the result to [`Replica::handle_inquired`].
    pub fn take_inquiries(&mut self) -> Vec<Inquiry> {
        self.membership.take_inquiries()
    }

    /// Handles the result of an inquiry; `None` if no server responded that accepts peers.
    pub fn handle_inquired(&mut self, now: Instant, inquiry: Inquiry, answer: Option<&Welcome>) {
        self.shared.now = now;
        self.membership.handle_inquired(&mut self.shared, inquiry, answer);
        self.settle();
    }
}
