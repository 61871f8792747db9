//! The network between servers: connections that open, break and are cut, and what happens to messages on them.
//!
//! It is worse than TCP: within a connection, messages of the protocol may be lost, duplicated and reordered. What the node
//! relies on holds: nothing reaches another incarnation than that of the handshake, and a forwarded command arrives once
//! at most.

use std::collections::VecDeque;

use raft_net::{Frame, LinkKind};
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica::PeerIdentity;

use crate::time::Time;

/// Both links of a pair.
pub(crate) const KINDS: [LinkKind; 2] = [LinkKind::Control, LinkKind::Bulk];

/// One directed connection, or its absence.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Link {
    /// The processes at its ends, if it is up.
    pub(crate) up: Option<(u64, u64)>,
    /// Until when the last message is in flight.
    pub(crate) busy_until: Time,
    /// A message was too large for the path, and nothing gets past it.
    pub(crate) is_stuck: bool,
}

/// The task that opens one link of a server to one peer, again and again.
#[derive(Clone, Debug, Default)]
pub(crate) struct Dialler {
    /// The peer's addresses, beginning with the one that answered last.
    pub(crate) addresses: Vec<String>,
    /// When it dials next; other plans are void.
    pub(crate) next_attempt: Option<Time>,
    /// What it has last reported to its server, while the link is down.
    pub(crate) reported: Option<DialError>,
}

/// Why an address gives no connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DialError {
    /// Nothing responds.
    Silence,
    /// The host responds that no process listens there.
    Refused,
    /// One side has ended the handshake.
    Rejected,
}

/// A message that a link has taken.
#[derive(Debug)]
pub(crate) struct Packet {
    pub(crate) sender: PeerIdentity,
    /// The process that the link reaches.
    pub(crate) receiver: u64,
    pub(crate) message: PeerMessage,
    pub(crate) frame: Frame,
}

impl Packet {
    pub(crate) fn size_bytes(&self) -> usize {
        self.frame.size_bytes()
    }
}

/// How a path differs from the fast one that a run's settings describe.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Conditions {
    /// The additional delay.
    pub(crate) delay: Time,
    pub(crate) bytes_per_second: Option<u64>,
    /// Larger messages are dropped.
    pub(crate) largest_bytes: Option<usize>,
}

/// One direction between two machines.
#[derive(Debug, Default)]
pub(crate) struct Path {
    pub(crate) conditions: Conditions,
    /// What the bulk link has taken and the path has not carried yet.
    pub(crate) queue: VecDeque<Packet>,
    /// The number of the planned departure; earlier plans are void.
    pub(crate) serial: u64,
    /// The size of all that has left the queue.
    pub(crate) carried_bytes: u64,
}

/// All connections between servers.
#[derive(Debug)]
pub(crate) struct Network {
    nodes: usize,
    links: Vec<Link>,
    diallers: Vec<Dialler>,
    /// How many partitions cut each directed pair.
    cuts: Vec<u32>,
    paths: Vec<Path>,
    /// How many storms there are.
    pub(crate) storms: u32,
}

impl Network {
    pub(crate) fn new(nodes: usize) -> Self {
        let pairs = nodes * nodes;
        let paths = (0..pairs).map(|_| Path::default()).collect();
        Self {
            nodes,
            links: vec![Link::default(); pairs * 2],
            diallers: vec![Dialler::default(); pairs * 2],
            cuts: vec![0; pairs],
            paths,
            storms: 0,
        }
    }

    const fn pair(&self, from: usize, to: usize) -> usize {
        from * self.nodes + to
    }

    fn place(&self, from: usize, to: usize, kind: LinkKind) -> usize {
        self.pair(from, to) * 2 + usize::from(kind == LinkKind::Bulk)
    }

    pub(crate) fn dialler(&mut self, from: usize, to: usize, kind: LinkKind) -> &mut Dialler {
        let index = self.place(from, to, kind);
        self.diallers.get_mut(index).expect("both ends are servers")
    }

    /// Whether `from` has a link of either kind to `to`.
    pub(crate) fn has_link(&self, from: usize, to: usize) -> bool {
        let mut links = KINDS.into_iter().filter_map(|kind| self.links.get(self.place(from, to, kind)));
        links.any(|link| link.up.is_some())
    }

    pub(crate) fn link(&mut self, from: usize, to: usize, kind: LinkKind) -> &mut Link {
        let index = self.place(from, to, kind);
        self.links.get_mut(index).expect("both ends are servers")
    }

    pub(crate) fn is_cut(&self, from: usize, to: usize) -> bool {
        self.cuts.get(self.pair(from, to)).is_some_and(|&cuts| cuts > 0)
    }

    pub(crate) fn cut(&mut self, from: usize, to: usize) {
        let pair = self.pair(from, to);
        if let Some(cuts) = self.cuts.get_mut(pair) {
            *cuts += 1;
        }
    }

    pub(crate) fn restore(&mut self, from: usize, to: usize) {
        let pair = self.pair(from, to);
        if let Some(cuts) = self.cuts.get_mut(pair) {
            *cuts = cuts.saturating_sub(1);
        }
    }

    pub(crate) fn path(&self, from: usize, to: usize) -> &Path {
        self.paths.get(self.pair(from, to)).expect("both ends are servers")
    }

    pub(crate) fn path_mut(&mut self, from: usize, to: usize) -> &mut Path {
        let pair = self.pair(from, to);
        self.paths.get_mut(pair).expect("both ends are servers")
    }

    /// Whether everything between two servers passes without delay, both ways.
    pub(crate) fn is_open(&self, one: usize, other: usize) -> bool {
        [(one, other), (other, one)].into_iter().all(|(from, to)| {
            let first = self.pair(from, to) * 2;
            let are_up = self
                .links
                .get(first..first + 2)
                .is_some_and(|links| links.iter().all(|link| link.up.is_some() && !link.is_stuck));
            are_up && !self.is_cut(from, to) && self.path(from, to).conditions == Conditions::default()
        })
    }

    pub(crate) fn end_cuts_and_storms(&mut self) {
        self.cuts.fill(0);
        self.storms = 0;
    }
}
