//! The faults of the links, and the time that a message takes.
//!
//! A cut link loses its messages in silence, as a broken cable does: neither server sees an error.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Result, ensure};
use raft_core::{Body, Instant, NodeId};
use raft_net::LinkKind;
use raft_node::testing::rig::Link;
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica::PeerEvent;
use raft_view::{Fault, Kind};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::action::{Direction, Flight, MessageKind};
use crate::servers::{Servers, ensure_exists};

/// A message takes this long, and up to [`JITTER_US`] more.
const LATENCY: Duration = Duration::from_micros(400);
const JITTER_US: u64 = 200;
/// A connection takes no more messages than these. They pile up while their receiver is paused.
const MAX_IN_FLIGHT: usize = 256;

#[derive(Default)]
pub(crate) struct Network {
    seed: u64,
    pub(crate) cut: BTreeSet<Direction>,
    pub(crate) delays_ms: BTreeMap<Direction, u64>,
    /// The kind of message of which a link loses the next.
    pub(crate) dropping: BTreeMap<Direction, MessageKind>,
    /// These messages are lost when they would arrive.
    doomed: Vec<Flight>,
    /// How many of the messages that the page draws have arrived.
    pub(crate) arrivals: u64,
}

impl Network {
    pub(crate) fn new(seed: u64) -> Self {
        Self { seed, ..Self::default() }
    }

    pub(crate) fn cut(&mut self, servers: &mut Servers, directions: Vec<Direction>) -> Result<()> {
        for direction in existing(servers, directions)? {
            self.cut.insert(direction);
            record(servers, direction, Fault::Cut, None);
        }
        self.lose_cut_messages(servers);
        Ok(())
    }

    pub(crate) fn delay(&mut self, servers: &mut Servers, ms: u64, directions: Vec<Direction>) -> Result<()> {
        for direction in existing(servers, directions)? {
            match ms {
                0 => self.delays_ms.remove(&direction),
                _ => self.delays_ms.insert(direction, ms),
            };
            record(servers, direction, Fault::Delay, Some(ms));
        }
        Ok(())
    }

    pub(crate) fn drop_next(&mut self, servers: &Servers, kind: MessageKind, directions: Vec<Direction>) -> Result<()> {
        let directions = existing(servers, directions)?;
        self.dropping.extend(directions.into_iter().map(|direction| (direction, kind)));
        Ok(())
    }

    /// The page records this loss, since it has the content of the message.
    pub(crate) fn lose(&mut self, servers: &Servers, flight: Flight) -> Result<()> {
        ensure!(is_in_flight(servers, &flight), "that message is not on its way");
        self.doomed.retain(|doomed| is_in_flight(servers, doomed));
        self.doomed.push(flight);
        Ok(())
    }

    /// Without any direction, heals all.
    pub(crate) fn heal(&mut self, servers: &mut Servers, directions: Vec<Direction>) -> Result<()> {
        let mut directions = BTreeSet::from_iter(existing(servers, directions)?);
        if directions.is_empty() {
            directions.extend(self.cut.iter().chain(self.delays_ms.keys()).chain(self.dropping.keys()));
        }
        for direction in directions {
            self.cut.remove(&direction);
            self.delays_ms.remove(&direction);
            self.dropping.remove(&direction);
            record(servers, direction, Fault::Heal, None);
        }
        Ok(())
    }

    /// Reports to the others that the process of `id` has ended, as the kernel of its host would.
    pub(crate) fn refuse_connections(&self, servers: &mut Servers, id: NodeId) {
        for other in self.neighbours(servers, id) {
            servers.handle(other, PeerEvent::Gone { peer: id });
        }
    }

    /// Reports to the others that their links to the new process of `id` are up.
    pub(crate) fn accept_connections(&self, servers: &mut Servers, id: NodeId) {
        for other in self.neighbours(servers, id) {
            for kind in [LinkKind::Control, LinkKind::Bulk] {
                servers.handle(other, PeerEvent::LinkUp { peer: id, link: kind, client_address: String::new() });
            }
        }
    }

    fn neighbours(&self, servers: &Servers, id: NodeId) -> Vec<NodeId> {
        let is_linked = |other| !self.cut.contains(&(id, other)) && !self.cut.contains(&(other, id));
        servers.awake().filter(|other| *other != id && is_linked(*other)).collect()
    }

    /// Handles what the servers have sent since the last call.
    pub(crate) fn take_over(&self, servers: &mut Servers) {
        self.lose_cut_messages(servers);
        let full = servers.in_flight().filter(|(_, sent)| sent.len() >= MAX_IN_FLIGHT);
        servers.full = full.map(|(link, _)| (link.from, link.to)).collect();
    }

    fn lose_cut_messages(&self, servers: &mut Servers) {
        let links = servers.in_flight().map(|(link, _)| link);
        let cut: Vec<Link> = links.filter(|link| self.cut.contains(&(link.from, link.to))).collect();
        for link in cut {
            while servers.peek(link).is_some() {
                servers.lose(link);
            }
        }
    }

    /// When the first item of each connection arrives.
    pub(crate) fn next_arrivals(&self, servers: &Servers) -> impl Iterator<Item = (Instant, Link)> {
        let open = servers.in_flight().filter(|(link, _)| !servers.paused.contains(&link.to));
        open.filter_map(|(link, mut sent)| Some((self.arrival(link, sent.next()?), link)))
    }

    fn arrival(&self, link: Link, sent: Instant) -> Instant {
        // A hash gives the same answer however often it is asked.
        let message = [link.from.as_u64(), link.to.as_u64(), sent.0].map(u64::to_le_bytes);
        let jitter_us = xxh3_64_with_seed(message.as_flattened(), self.seed) % JITTER_US;
        let delay_ms = self.delays_ms.get(&(link.from, link.to)).copied().unwrap_or(0);
        sent.after(LATENCY + Duration::from_micros(jitter_us) + Duration::from_millis(delay_ms))
    }

    /// Delivers the first item of a connection, unless it is to be dropped.
    pub(crate) fn deliver(&mut self, servers: &mut Servers, link: Link) {
        if let Some(place) = self.doomed.iter().position(|flight| is_next(servers, link, flight)) {
            self.doomed.remove(place);
            return servers.lose(link);
        }

        let direction = (link.from, link.to);
        let message = servers.peek(link);
        let dropped = self.dropping.get(&direction).zip(message.as_ref());
        if let Some(fault) = dropped.and_then(|(kind, message)| fault_of_dropping(*kind, message)) {
            self.dropping.remove(&direction);
            record(servers, direction, fault, None);
            return servers.lose(link);
        }

        let is_drawn = message.as_ref().and_then(drawn_kind).is_some();
        self.arrivals += u64::from(is_drawn);
        servers.deliver(link);
    }
}

/// The unit of the page's times.
pub(crate) fn microseconds(instant: Instant) -> u64 {
    instant.0 / 1_000
}

fn is_in_flight(servers: &Servers, flight: &Flight) -> bool {
    let links = servers.in_flight().filter(|(link, _)| (link.from, link.to) == flight.direction);
    links.flat_map(|(_, departures)| departures).any(|sent| microseconds(sent) == flight.sent_us)
}

/// Whether a message is the first item of a connection.
fn is_next(servers: &Servers, link: Link, flight: &Flight) -> bool {
    let queue = servers.in_flight().find(|(other, _)| *other == link);
    let sent_us = queue.and_then(|(_, mut departures)| departures.next()).map(microseconds);
    let kind = servers.peek(link).as_ref().and_then(drawn_kind);
    (link.from, link.to) == flight.direction && sent_us == Some(flight.sent_us) && kind == Some(&flight.kind)
}

/// The kind of a message in a recording, or `None` if it is not recorded.
fn drawn_kind(message: &PeerMessage) -> Option<&'static str> {
    if matches!(message, PeerMessage::Forward { .. }) {
        return Some("Forward");
    }
    // The highest ID marks a message of the node that is no reply.
    if matches!(message, PeerMessage::ForwardReply { id, .. } if *id != u64::MAX) {
        return Some("ForwardReply");
    }

    let PeerMessage::Raft(message) = message else { return None };
    Some(match message.body {
        Body::PreVote { .. } => "PreVote",
        Body::PreVoteReply { .. } => "PreVoteReply",
        Body::RequestVote { .. } => "RequestVote",
        Body::RequestVoteReply { .. } => "RequestVoteReply",
        Body::AppendEntries { .. } => "AppendEntries",
        Body::AppendEntriesReply(_) => "AppendEntriesReply",
        Body::InstallSnapshot { .. } => "InstallSnapshot",
        Body::InstallSnapshotReply { .. } => "InstallSnapshotReply",
        Body::SnapshotRequest { .. } => "SnapshotRequest",
        Body::Heartbeat { .. } => "Heartbeat",
        Body::HeartbeatReply { .. } => "HeartbeatReply",
        Body::TimeoutNow { .. } => "TimeoutNow",
        Body::ReadIndex { .. } => "ReadIndex",
        Body::ReadIndexReply { .. } => "ReadIndexReply",
    })
}

/// `None` unless the message is of that kind.
fn fault_of_dropping(kind: MessageKind, message: &PeerMessage) -> Option<Fault> {
    let PeerMessage::Raft(message) = message else { return None };
    match (kind, &message.body) {
        (MessageKind::Heartbeat, Body::Heartbeat { .. }) => Some(Fault::DropHeartbeat),
        (MessageKind::Append, Body::AppendEntries { entries, .. }) if !entries.is_empty() => Some(Fault::DropAppend),
        (MessageKind::Ack, Body::AppendEntriesReply(_)) => Some(Fault::DropAck),
        _ => None,
    }
}

fn existing(servers: &Servers, directions: Vec<Direction>) -> Result<Vec<Direction>> {
    for (from, to) in &directions {
        ensure_exists(servers, *from)?;
        ensure_exists(servers, *to)?;
    }
    Ok(directions)
}

fn record(servers: &mut Servers, (from, to): Direction, fault: Fault, ms: Option<u64>) {
    servers.program.recording.push(servers.now, from, Kind::Fault { fault, peer: Some(to.as_u64()), ms });
}
