//! All that is between the hosts: their addresses, a firewall, and a link for each pair. It has no I/O and no clock.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Instant;

use crate::firewall::{Connection, Firewall};
use crate::link::{Direction, Link};
use crate::packet::Packet;

/// The number of a host.
pub type Host = u8;

/// The address of a port on a host. It is from a range for documentation (RFC 5737), which no real machine has.
pub const fn address(host: Host, port: u16) -> SocketAddrV4 {
    SocketAddrV4::new(Ipv4Addr::new(192, 0, 2, 10 + host), port)
}

fn is_address_of(host: Host, ip: Ipv4Addr) -> bool {
    *address(host, 0).ip() == ip
}

#[derive(Debug)]
pub(super) struct Network {
    /// By sender and receiver.
    directions: BTreeMap<(Host, Host), Direction>,
    firewall: Firewall,
}

impl Network {
    pub(super) fn new(count: Host) -> Self {
        let pairs = (0..count).flat_map(|from| (0..count).map(move |to| (from, to)));
        let directions = pairs.zip(0..).map(|(pair, seed)| (pair, Direction::new(seed))).collect();
        Self { directions, firewall: Firewall::default() }
    }

    /// Accepts a packet of host `from`. One that is not for a host is dropped.
    pub(super) fn send(&mut self, from: Host, bytes: &[u8], now: Instant) {
        let Some(packet) = Packet::parse(bytes) else { return };
        let is_admitted = packet.segment.is_none_or(|segment| self.firewall.admits(&segment));
        let mut outgoing = self.directions.range_mut((from, Host::MIN)..=(from, Host::MAX));
        let route = outgoing.find(|((_, to), _)| is_address_of(*to, packet.destination));
        if is_admitted && let Some((_, direction)) = route {
            direction.send(bytes, now);
        }
    }

    /// Passes each packet that has arrived to `deliver`, with its receiver.
    pub(super) fn receive(&mut self, now: Instant, mut deliver: impl FnMut(Host, &[u8])) {
        for (&(_, to), direction) in &mut self.directions {
            while let Some(packet) = direction.receive(now) {
                deliver(to, &packet);
            }
        }
    }

    pub(super) fn next_arrival(&self) -> Option<Instant> {
        self.directions.values().filter_map(Direction::next_arrival).min()
    }

    pub(super) fn set_link(&mut self, from: Host, to: Host, link: Link) {
        self.direction(from, to).link = link;
    }

    pub(super) fn carried_bytes(&mut self, from: Host, to: Host) -> u64 {
        self.direction(from, to).carried_bytes()
    }

    pub(super) fn connections(&self, client: Host, server: Host) -> Vec<Connection> {
        let is_theirs = |connection: &Connection| {
            is_address_of(client, *connection.client.ip()) && is_address_of(server, *connection.server.ip())
        };
        self.firewall.open().filter(is_theirs).collect()
    }

    pub(super) fn forget(&mut self, connection: Connection) {
        self.firewall.forget(connection);
    }

    fn direction(&mut self, from: Host, to: Host) -> &mut Direction {
        self.directions.get_mut(&(from, to)).unwrap_or_else(|| panic!("host {from} or {to} is unknown"))
    }
}
