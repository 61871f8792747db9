//! The messages between servers, which are lost, late, duplicated or held back.

use raft_core::{Body, Message, NodeId};
use raft_net::LinkKind;
use raft_net::peer::SendError;
use raft_replica::messages::peer::PeerMessage;

use super::{Event, World};
use crate::coverage::Count;
use crate::network::Packet;
use crate::node::{Process, ProcessEvent, index_of};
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
            if let PeerMessage::Raft(Message { body, .. }) = message {
                if matches!(body, Body::AppendEntries { .. }) {
                    self.note_loss(index);
                } else if matches!(body, Body::AppendEntriesReply { .. }) {
                    self.note_loss(from);
                }
            }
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
            self.last_duplicate_at = self.last_duplicate_at.max(late);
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
}
