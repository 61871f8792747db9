//! Tracks the TCP connections between the hosts, as a firewall or NAT does.

use std::collections::BTreeSet;
use std::net::SocketAddrV4;

use crate::packet::Segment;

/// A TCP connection between two hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Connection {
    /// The end that has opened it.
    pub client: SocketAddrV4,
    /// The end that has accepted it.
    pub server: SocketAddrV4,
}

#[derive(Debug, Default)]
pub(super) struct Firewall {
    open: BTreeSet<Connection>,
    forgotten: BTreeSet<Connection>,
}

impl Firewall {
    /// Tracks a segment, and returns whether it may pass.
    pub(super) fn admits(&mut self, segment: &Segment) -> bool {
        let from_client = Connection { client: segment.source, server: segment.destination };
        let from_server = Connection { client: segment.destination, server: segment.source };
        if segment.opens() {
            // A new connection may have the port of a forgotten one.
            self.forgotten.remove(&from_client);
            self.open.insert(from_client);
        }
        if segment.closes() {
            self.open.remove(&from_client);
            self.open.remove(&from_server);
        }
        !self.forgotten.contains(&from_client) && !self.forgotten.contains(&from_server)
    }

    pub(super) fn open(&self) -> impl Iterator<Item = Connection> {
        self.open.iter().copied()
    }

    pub(super) fn forget(&mut self, connection: Connection) {
        self.forgotten.insert(connection);
    }
}
