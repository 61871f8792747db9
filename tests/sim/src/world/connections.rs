//! The network between servers: connections that are dialled, accepted and broken, and messages that are lost, late, duplicated
//! or held back.

use std::collections::BTreeMap;

use raft_core::{Body, Instant, Message, NodeId};
use raft_net::LinkKind;
use raft_net::peer::SendError;
use raft_node::{PeerMessage, Serves};

use super::{Event, World};
use crate::coverage::Count;
use crate::network::{KINDS, Packet};
use crate::node::{Process, ProcessEvent, address_of, index_of, peer_address_of};
use crate::time::{MILLIS, SECONDS, Time};

impl World {
    pub(super) fn send(
        &mut self,
        from: usize,
        process: &Process,
        to: NodeId,
        message: &PeerMessage,
    ) -> Result<(), SendError> {
        let kind = message.link();
        let index = self.linked_machine(from, to, kind).unwrap_or(index_of(to));
        let Some((_, to_process)) = self.network.link(from, index, kind).up else {
            return Err(SendError::NotConnected);
        };
        // Until a server knows which process a new connection reaches, it addresses the one before.
        let identity = |index: &Process| index.identity;
        let reached = self.node(index).process(to_process).map(identity);
        if kind == LinkKind::Control && reached.is_some_and(|reached| process.reached.get(&to) != Some(&reached)) {
            return Ok(());
        }
        let frame = message.to_frame();
        let packet = Packet { sender: process.identity, receiver: to_process, message: message.clone(), frame };
        self.enter_path(from, index, packet)
    }

    /// Takes a packet to its receiver: once, twice or never.
    pub(super) fn carry(&mut self, from: usize, index: usize, packet: &Packet) {
        let (id, to, message) = (packet.sender.id, self.node(index).id, &packet.message);
        let settings = &self.scenario.settings;
        let (mut loss, mut duplicate) = (settings.loss_per_mille, settings.duplicate_per_mille);
        if self.network.storms > 0 {
            (loss, duplicate) = (loss.max(200), duplicate.max(200));
        }
        if self.is_healed {
            (loss, duplicate) = (0, 0);
        }
        if self.random.chance(loss) {
            self.coverage.count(Count::Loss);
            self.trace.line(self.now, || format!("{id} → {to} {message} (lost)"));
            return;
        }
        self.trace.line(self.now, || format!("{id} → {to} {message}"));
        let at = self.arrival(from, index, message.link());
        self.transmit(from, index, packet, at);
        // A connection delivers a command once at most, and the node relies on that.
        let may_repeat = matches!(message, PeerMessage::Raft(_) | PeerMessage::Formation(_));
        if may_repeat && self.random.chance(duplicate) {
            self.coverage.count(Count::Duplicate);
            if matches!(
                message,
                PeerMessage::Raft(Message { body: Body::RequestVote { .. } | Body::RequestVoteReply { .. }, .. })
            ) {
                self.coverage.count(Count::LateVote);
            }
            let later = at + self.random.pick(&[MILLIS, 100 * MILLIS, SECONDS, 5 * SECONDS]);
            let late = later + self.random.below(SECONDS);
            self.transmit(from, index, packet, late);
        }
    }

    fn arrival(&mut self, from: usize, to: usize, kind: LinkKind) -> Time {
        let settings = &self.scenario.settings;
        let conditions = self.network.path(from, to).conditions;
        // What leaves a queue in order arrives in order.
        let is_ordered = settings.is_ordered || conditions.bytes_per_second.is_some();
        let latency = settings.latency + self.random.below(settings.jitter + 1) + conditions.delay;
        let link = self.network.link(from, to, kind);
        let mut at = self.now + latency;
        if is_ordered {
            at = at.max(link.busy_until);
        } else if at < link.busy_until {
            self.coverage.count(Count::Reordered);
        }
        link.busy_until = link.busy_until.max(at);
        at
    }

    fn transmit(&mut self, from: usize, to: usize, packet: &Packet, at: Time) {
        let what = Box::new(ProcessEvent::Peer { from: packet.sender, frame: packet.frame.clone() });
        let event = Event::Arrive { node: to, process: packet.receiver, what };
        if !self.network.is_cut(from, to) {
            self.schedule(at, event);
        } else if self.scenario.settings.holds_back {
            self.coverage.count(Count::HeldBack);
            self.held_back.push((from, to, event));
        } else {
            self.coverage.count(Count::Loss);
        }
    }

    /// Delivers what ended partitions held back.
    pub(crate) fn release_held_back(&mut self) {
        for (from, to, event) in std::mem::take(&mut self.held_back) {
            if self.network.is_cut(from, to) {
                self.held_back.push((from, to, event));
            } else {
                let at = self.now + self.random.below(50 * MILLIS);
                self.schedule(at, event);
            }
        }
    }

    /// Opens a connection if both processes run and accept each other.
    pub(super) fn dial(&mut self, from: usize, to: usize, kind: LinkKind, process: u64) {
        // It does not reach a server that is no peer any more, or has another address.
        let id = self.node(to).id;
        let is_wanted = |process: &Process| process.peers.get(&id) == Some(&peer_address_of(index_of(id)));
        let wants = self.node(from).process(process).is_some_and(is_wanted);
        let to = self.machine_at(index_of(id));
        if !wants || self.linked_machine(from, id, kind).is_some() {
            return;
        }
        let is_reachable = !self.network.is_cut(from, to) && !self.network.is_cut(to, from);
        let met = is_reachable && self.node(from).is_awake(self.now) && self.node(to).is_awake(self.now);
        // A host without power does not refuse connections.
        if is_reachable && self.node(to).process.is_none() && self.random.below(2) == 0 {
            self.arrive(from, process, ProcessEvent::Gone { peer: id });
        }
        if !met || !self.shake_hands(from, to, kind) {
            let at = self.now + self.random.between(20 * MILLIS, SECONDS / 2);
            self.schedule(at, Event::Dial { from, to, kind, process });
        }
    }

    fn shake_hands(&mut self, from: usize, to: usize, kind: LinkKind) -> bool {
        let (Some(dialer), Some(acceptor)) = (&self.node(from).process, &self.node(to).process) else { return false };
        let (dialer_id, acceptor_id) = (dialer.identity.id, acceptor.identity.id);
        let hello = dialer.view.hello(acceptor_id, kind);
        let (ours, theirs) = (dialer.view.announcement_to(acceptor_id), acceptor.view.announcement());
        let admitted = acceptor.view.admit(&hello, Serves { clients: true, peers: true });
        let agreed = admitted.and_then(|welcome| {
            acceptor.view.check_announcement(dialer_id.as_u64(), &ours)?;
            dialer.view.check_welcome(acceptor_id, &welcome)?;
            dialer.view.check_announcement(acceptor_id.as_u64(), &theirs)?;
            Ok(welcome)
        });
        let (identity, ends) = (dialer.identity, (dialer.number, acceptor.number));
        let acceptor_identity = acceptor.identity;
        self.arrive(to, ends.1, ProcessEvent::Announced { from: identity, announced: ours });
        match agreed {
            Ok(welcome) => {
                self.network.link(from, to, kind).up = Some(ends);
                let client_address = address_of(self.home(from));
                self.arrive(to, ends.1, ProcessEvent::PeerMet { from: identity, client_address });
                self.arrive(from, ends.0, ProcessEvent::Announced { from: acceptor_identity, announced: theirs });
                self.arrive(from, ends.0, ProcessEvent::LinkUp { peer: acceptor_id, link: kind, welcome });
                // The peer is dialled at once, as the node's event loop does.
                for kind in KINDS {
                    self.schedule(self.now, Event::Dial { from: to, to: from, kind, process: ends.1 });
                }
                true
            }
            Err(refusal) => {
                self.coverage.count(Count::HandshakeRefused);
                self.trace.line(self.now, || format!("{acceptor_id} refuses {dialer_id}: {refusal}"));
                let verdict = self.checkers.identity.refused(self.node(from), self.node(to), &refusal);
                self.require(verdict);
                false
            }
        }
    }

    pub(super) fn give_up(&mut self, from: usize, to: usize) {
        if self.network.is_cut(from, to) {
            for kind in KINDS {
                self.break_link(from, to, kind);
            }
        }
    }

    /// Ends a connection. Returns the processes at its ends, if it was up.
    fn close_link(&mut self, from: usize, to: usize, kind: LinkKind) -> Option<(u64, u64)> {
        let link = self.network.link(from, to, kind);
        let ends = link.up.take()?;
        link.is_stuck = false;
        if kind == LinkKind::Bulk {
            self.drop_queue(from, to);
        }
        Some(ends)
    }

    /// A connection breaks, and both ends notice, each at its own time.
    pub(crate) fn break_link(&mut self, from: usize, to: usize, kind: LinkKind) {
        let Some((from_process, to_process)) = self.close_link(from, to, kind) else { return };
        let (from_id, to_id) = (self.node(from).id, self.node(to).id);
        let what = Box::new(ProcessEvent::LinkLost { peer: to_id, link: kind });
        let at = self.now + self.random.below(20 * MILLIS);
        self.schedule(at, Event::Arrive { node: from, process: from_process, what });
        let what = Box::new(ProcessEvent::PeerLinkLost { peer: from_id, link: kind });
        let at = self.now + self.random.below(100 * MILLIS);
        self.schedule(at, Event::Arrive { node: to, process: to_process, what });
        // The first attempt is immediate.
        let at = self.now + self.random.below(SECONDS / 4);
        self.schedule(at, Event::Dial { from, to, kind, process: from_process });
    }

    /// Breaks all connections of a server whose process has ended.
    pub(crate) fn break_links_of(&mut self, node: usize) {
        for other in 0..self.nodes.len() {
            for kind in KINDS {
                self.break_link(node, other, kind);
                self.break_link(other, node, kind);
            }
        }
    }

    pub(crate) fn plan_start(&mut self, node: usize, at: Time) {
        let machine = self.node_mut(node);
        if !machine.will_start {
            machine.will_start = true;
            self.schedule(at, Event::Start { node });
        }
    }

    /// A server wants links to exactly these peers.
    pub(super) fn link_to(
        &mut self,
        node: usize,
        process: &mut Process,
        clock: Instant,
        peers: BTreeMap<NodeId, String>,
    ) {
        let before = std::mem::replace(&mut process.peers, peers);
        let closed: Vec<NodeId> =
            before.iter().filter(|(id, address)| process.peers.get(id) != Some(address)).map(|(id, _)| *id).collect();
        for peer in closed {
            for kind in KINDS {
                process.server.handle_link_lost(clock, peer, kind);
                let index = self.linked_machine(node, peer, kind).unwrap_or(index_of(peer));
                if let Some((_, to_process)) = self.close_link(node, index, kind) {
                    let what = Box::new(ProcessEvent::PeerLinkLost { peer: process.identity.id, link: kind });
                    let at = self.now + self.random.below(100 * MILLIS);
                    self.schedule(at, Event::Arrive { node: index, process: to_process, what });
                }
            }
        }
        let opened: Vec<NodeId> =
            process.peers.iter().filter(|(id, address)| before.get(id) != Some(address)).map(|(id, _)| *id).collect();
        for peer in opened {
            for kind in KINDS {
                let at = self.now + self.random.below(5 * MILLIS);
                self.schedule(at, Event::Dial { from: node, to: index_of(peer), kind, process: process.number });
            }
        }
    }

    /// A joining node looks for members at the addresses it was given, until it knows them.
    pub(super) fn inquire(&mut self, node: usize, number: u64) {
        let Some(process) = self.node(node).process(number) else { return };
        if self.node(node).config.join.is_empty() || !process.server.seeks_members() {
            return;
        }
        let hello = process.view.inquiry();
        for home in 0..self.scenario.nodes {
            let seed = self.machine_at(home);
            let is_reachable = !self.network.is_cut(node, seed) && !self.network.is_cut(seed, node);
            let other = self.node(seed);
            let answers = other.process.as_ref().filter(|_| is_reachable && other.is_awake(self.now));
            let welcome =
                answers.and_then(|process| process.view.admit(&hello, Serves { clients: true, peers: true }).ok());
            if let Some(welcome) = welcome {
                self.arrive(node, number, ProcessEvent::SeedFound { address: peer_address_of(home), welcome });
            }
        }
        self.schedule(self.now + SECONDS, Event::Inquire { node, process: number });
    }
}
