//! The links between the servers, and the messages in flight.
//!
//! Links behave like TCP connections: directed, ordered, one for each pair of incarnations. Messages in flight still arrive after
//! their sender has crashed, followed by the end of the connection. Those to a crashed receiver are lost.

use std::collections::{BTreeMap, VecDeque};

use bytes::BytesMut;
use raft_core::{Instant, NodeId, PeerIdentity};
use raft_net::peer::SendError;
use raft_net::{FrameCodec, LinkKind};
use raft_replica::messages::peer::PeerMessage;
use raft_replica::messages::peer_frames::MAX_PEER_FRAME_BYTES;
use raft_replica::replica::PeerEvent;
use tokio_util::codec::{Decoder, Encoder};

use super::{Program, Rig};

const KINDS: [LinkKind; 2] = [LinkKind::Control, LinkKind::Bulk];

/// A directed connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Link {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// Which of their two connections it is.
    pub kind: LinkKind,
    /// Counts the connections between the two servers.
    epoch: u64,
}

/// An item in flight on a connection.
enum Item {
    Frame(PeerIdentity, BytesMut),
    /// The sender has closed the connection, or has crashed.
    Closed,
}

#[derive(Default)]
pub(super) struct Links {
    /// Each item with the time at which it was sent. No queue is empty.
    in_flight: BTreeMap<Link, VecDeque<(Instant, Item)>>,
    /// Broken links that their senders have not noticed yet.
    pub(super) broken: VecDeque<Link>,
    /// The current connection between two servers.
    epochs: BTreeMap<(NodeId, NodeId), u64>,
    last_epoch: u64,
}

impl Links {
    fn current(&self, from: NodeId, to: NodeId, kind: LinkKind) -> Link {
        Link { from, to, kind, epoch: self.epochs.get(&(from, to)).copied().unwrap_or_default() }
    }

    fn push(&mut self, link: Link, now: Instant, item: Item) {
        self.in_flight.entry(link).or_default().push_back((now, item));
    }

    fn pop(&mut self, link: Link) -> Option<Item> {
        let items = self.in_flight.get_mut(&link)?;
        let item = items.pop_front().map(|(_, item)| item);
        if items.is_empty() {
            self.in_flight.remove(&link);
        }
        item
    }
}

impl<P: Program> Rig<P> {
    pub(super) fn open_links(&mut self, one: NodeId, other: NodeId) {
        self.links.last_epoch += 1;
        for (from, to) in [(one, other), (other, one)] {
            self.links.epochs.insert((from, to), self.links.last_epoch);
            if from != to && self.is_running(from) && self.is_running(to) {
                let reached = self.running(to).identity;
                self.give(from, PeerEvent::Reached(reached));
            }
        }
    }

    pub(super) fn close_links_of(&mut self, id: NodeId) {
        for other in self.ids() {
            for kind in KINDS {
                if self.is_running(other) {
                    self.links.push(self.links.current(id, other, kind), self.now, Item::Closed);
                    self.links.broken.push_back(self.links.current(other, id, kind));
                }
            }
        }
        self.links.in_flight.retain(|link, _| link.to != id);
        self.links.broken.retain(|link| link.from != id);
    }

    /// Breaks the connections between two servers and opens new ones. Messages in flight are lost.
    pub fn break_links(&mut self, one: NodeId, other: NodeId) {
        for (from, to) in [(one, other), (other, one)] {
            for kind in KINDS {
                let link = self.links.current(from, to, kind);
                self.links.in_flight.remove(&link);
                if self.is_running(to) {
                    self.links.push(link, self.now, Item::Closed);
                }
                if self.is_running(from) {
                    self.links.broken.push_back(link);
                }
            }
        }
        self.open_links(one, other);
    }

    /// Isolates a server from all others.
    pub fn isolate(&mut self, id: NodeId) {
        for other in self.ids().into_iter().filter(|other| *other != id) {
            self.cut.extend([(id, other), (other, id)]);
            self.break_links(id, other);
        }
    }

    /// Ends all faults of links, and all pauses and stalls.
    pub fn heal(&mut self) {
        self.cut.clear();
        self.full.clear();
        self.paused.clear();
        self.stalled.clear();
    }

    pub(super) fn send(&mut self, from: NodeId, to: NodeId, message: PeerMessage) {
        if self.played.contains(&to) {
            return;
        }

        let is_connected =
            self.is_running(to) && !self.cut.contains(&(from, to)) && self.running(from).peers.contains_key(&to);
        if !is_connected || self.full.contains(&(from, to)) {
            let why = if is_connected { SendError::Full } else { SendError::NotConnected };
            self.give(from, PeerEvent::SendFailed { to, message, why });
            return;
        }

        let mut bytes = BytesMut::new();
        FrameCodec::new(MAX_PEER_FRAME_BYTES)
            .encode(message.to_frame(), &mut bytes)
            .expect("a message fits into a frame");
        let item = Item::Frame(self.running(from).identity, bytes);
        self.links.push(self.links.current(from, to, message.link()), self.now, item);
    }

    /// The connections with an item that can arrive.
    pub fn busy_links(&self) -> Vec<Link> {
        self.links.in_flight.keys().copied().filter(|link| !self.paused.contains(&link.to)).collect()
    }

    /// The connections that have items, and when each item was sent.
    pub fn in_flight(&self) -> impl Iterator<Item = (Link, impl ExactSizeIterator<Item = Instant>)> {
        self.links.in_flight.iter().map(|(link, items)| (*link, items.iter().map(|(sent, _)| *sent)))
    }

    /// The next item of a connection, if it is a message.
    pub fn peek(&self, link: Link) -> Option<PeerMessage> {
        let (_, item) = self.links.in_flight.get(&link)?.front()?;
        match item {
            Item::Frame(_, bytes) => Some(decode(bytes.clone())),
            Item::Closed => None,
        }
    }

    /// Delivers the next item of a connection.
    pub fn deliver(&mut self, link: Link) {
        match self.links.pop(link).filter(|_| self.is_running(link.to)) {
            Some(Item::Frame(from, bytes)) => self.give(link.to, PeerEvent::Message { from, message: decode(bytes) }),
            Some(Item::Closed) => self.give(link.to, PeerEvent::IncomingLinkDown { peer: link.from, link: link.kind }),
            None => return,
        }
        self.flush(link.to);
    }

    /// Drops the next message of a connection.
    pub fn lose(&mut self, link: Link) {
        if matches!(self.links.in_flight.get(&link).and_then(VecDeque::front), Some((_, Item::Frame(..)))) {
            self.links.pop(link);
        }
    }

    /// Reports a broken link to its sender, if there is one.
    pub(super) fn report_broken_link(&mut self) {
        if let Some(link) = self.links.broken.pop_front().filter(|link| self.is_running(link.from)) {
            self.give(link.from, PeerEvent::LinkDown { peer: link.to, link: link.kind });
            self.flush(link.from);
        }
    }
}

fn decode(mut bytes: BytesMut) -> PeerMessage {
    let frame = FrameCodec::new(MAX_PEER_FRAME_BYTES).decode(&mut bytes).ok().flatten().expect("a complete frame");
    PeerMessage::from_frame(frame).expect("a server's message can be decoded")
}
