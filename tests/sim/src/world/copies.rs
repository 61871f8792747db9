//! Servers that start on a copy of a disk: beside the original, or in its place.
//!
//! The checkers allow a disk only one history, so such a process runs outside the world. It meets the world's servers, in
//! whatever state they are, through their real handshakes and messages.

use raft_core::{Body, Instant, LogIndex, Message, PeerIdentity, ReadRound};
use raft_net::LinkKind;
use raft_node::NodeError;
use raft_replica::guards::Circumstance;
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica::PeerEvent;
use raft_replica::replica::work::Next;
use raft_replica::server::event::Event as ServerEvent;
use raft_storage::MemDisk;

use super::World;
use super::links::SERVES;
use crate::coverage::Count;
use crate::disk::{Misdirected, SimDisk};
use crate::node::{DiskState, KvServer, ProcessEvent, index_of};
use crate::time::{MILLIS, SECONDS};

/// By then the election timer of a copy has run out.
const LATER: Instant = Instant(10_000_000_000);

/// A process on a copy of a disk.
struct Double {
    server: KvServer,
    identity: PeerIdentity,
    disk: MemDisk,
}

impl Double {
    /// Runs an iteration. Returns the messages by the index of their receiver, and how it has ended.
    fn run(&mut self, now: Instant) -> (Vec<(usize, PeerMessage)>, Next) {
        self.server.step(now, ServerEvent::Tick);

        let mut messages = Vec::new();
        loop {
            let work = self.server.drain(now);
            messages.extend(work.messages.into_iter().map(|(to, message)| (index_of(to), message)));

            if let Some(mark) = work.mark {
                mark.put_on(&mut self.disk).expect("a copy has no faults");
            }
            if matches!(work.next, Next::Fail(NodeError::DiskOutdated)) {
                raft_storage::internal::discard_identity(&mut self.disk).expect("a copy has no faults");
            }

            if !matches!(work.next, Next::Drain) {
                return (messages, work.next);
            }
        }
    }
}

impl World {
    /// A clone dials all servers, sends them its first messages, and is switched off. Its original must stay a member.
    pub(super) fn start_clone(&mut self, node: usize) {
        if self.node(node).disk_state != DiskState::Sound {
            return;
        }
        let Some(mut clone) = self.start_double(node, &self.node(node).disk.copy()) else { return };

        let mut peers: Vec<usize> = (0..self.nodes.len()).filter(|peer| *peer != node).collect();
        peers.retain(|peer| self.introduce(&mut clone, *peer));
        self.coverage.count(if peers.is_empty() { Count::CloneRejected } else { Count::CloneHeard });

        let (messages, _) = clone.run(LATER);
        for (to, message) in messages.into_iter().filter(|(to, _)| peers.contains(to)) {
            let process = self.node(to).starts;
            self.arrive(to, process, ProcessEvent::Peer { from: clone.identity, frame: message.to_frame() });
        }
    }

    /// Rolls a follower's disk back, if the leader has committed an entry with its help since.
    pub(super) fn roll_back(&mut self, node: usize, copy: MemDisk) {
        let Some(leader) = self.leader().filter(|leader| *leader != node) else { return };
        if self.node(node).disk_state != DiskState::Sound || !self.may_lose(node) {
            return;
        }
        let Some(mut old) = self.start_double(node, &copy) else { return };
        let Some(heartbeat) = self.heartbeat_of_witness(leader, &old) else { return };
        let Some(process) = &self.node(leader).process else { return };

        let from = process.identity;
        let announced = process.server.handshakes().lock().announcement_to(old.identity.id);
        old.server.step(LATER, PeerEvent::Announced { from, announced }.into());
        let (mut sent, _) = old.run(LATER);

        // After a power failure, only the mark says what the disk has forgotten.
        if self.random.chance(500) {
            drop(old);
            copy.crash(|_, _| 0);
            let Some(restarted) = self.start_double(node, &copy) else { return };
            old = restarted;
            self.coverage.count(Count::MarkRead);
        }

        // Only a leader that lasts is known to have a majority.
        let interval = self.scenario.settings.heartbeat_ms * MILLIS;
        let mut now = LATER;
        let mut end = Next::Wait;
        while matches!(end, Next::Wait) && now.0 < 2 * LATER.0 {
            old.server.step(now, PeerEvent::Message { from, message: PeerMessage::Raft(heartbeat.clone()) }.into());
            let (replies, next) = old.run(now);
            sent.extend(replies);
            end = next;
            now.0 += interval;
        }

        let has_waited = now.0 > LATER.0 + interval;
        let is_silent = !sent.iter().any(|(_, message)| matches!(message, PeerMessage::Raft(_)));
        if !is_silent || !has_waited || !matches!(end, Next::Fail(NodeError::DiskOutdated)) {
            let what = format!("{} has sent {sent:?}, and ended with {end:?}", old.identity.id);
            return self.require_property("A disk that has forgotten an entry does not count", Err(what));
        }

        self.coverage.count(Count::RolledBack);
        self.lose_power(node, SECONDS);
        self.node_mut(node).disk = copy;
        self.note_rotten(node, Circumstance::RolledBackDisk);
    }

    /// Returns a heartbeat of the leader, if that has surely seen `old` store a committed entry that it now lacks.
    fn heartbeat_of_witness(&self, leader: usize, old: &Double) -> Option<Message> {
        let raft = self.node(leader).process.as_ref()?.server.replica().raft()?;
        let PeerIdentity { id, disk, .. } = old.identity;
        let (_, matched) = raft.matched().into_iter().find(|(follower, _)| *follower == id)?;

        let last = old.server.replica().raft().filter(|old| !old.is_recovering())?.log().last_position();
        let stored = raft.log().position(matched.min(raft.commit_index()))?;
        let is_known = stored > last && raft.configuration().has(id, disk);

        let body = Body::Heartbeat { commit: LogIndex(0), round: ReadRound(0) };
        is_known.then_some(Message { term: raft.term(), body })
    }

    fn start_double(&mut self, node: usize, copy: &MemDisk) -> Option<Double> {
        let seed = self.random.bits();
        let disk = SimDisk::new(copy.clone(), Misdirected::default());
        let started = self.start_server(node, &disk, seed).ok()?;

        let disk = started.storage.identity().disk;
        let identity = PeerIdentity { id: self.node(node).id, disk, incarnation: started.storage.incarnation() };
        let is_member = started.server.replica().raft().is_some() && self.node(node).disk_id == Some(disk);
        is_member.then_some(Double { server: started.server, identity, disk: copy.clone() })
    }

    /// Returns whether the server at `peer` accepts a link from the double.
    fn introduce(&mut self, double: &mut Double, peer: usize) -> bool {
        let Some(acceptor) = &self.node(peer).process else { return false };
        let number = acceptor.number;
        let from = acceptor.identity;

        let hello = double.server.handshakes().lock().hello(from.id, LinkKind::Control);
        let announced = double.server.handshakes().lock().announcement_to(from.id);
        let mut events = Vec::new();
        let accepted =
            acceptor.server.handshakes().lock().accept(&hello, &announced, SERVES, |_, _| false, &mut events);
        for event in events {
            self.arrive(peer, number, ProcessEvent::of(event));
        }

        let Ok((_, announced)) = accepted else { return false };
        double.server.step(LATER, PeerEvent::Announced { from, announced }.into());
        true
    }
}
