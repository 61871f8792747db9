//! The headers of an IPv4 packet (RFC 791) and of the TCP segment in it (RFC 9293).

use std::net::{Ipv4Addr, SocketAddrV4};

const TCP: u8 = 6;
const FIN: u8 = 0x01;
const SYN: u8 = 0x02;
const RST: u8 = 0x04;
const ACK: u8 = 0x10;

/// What the network needs to know of a packet.
pub(super) struct Packet {
    pub(super) destination: Ipv4Addr,
    /// `None` for other protocols.
    pub(super) segment: Option<Segment>,
}

/// What a firewall needs to know of a TCP segment.
pub(super) struct Segment {
    pub(super) source: SocketAddrV4,
    pub(super) destination: SocketAddrV4,
    flags: u8,
}

impl Packet {
    /// Returns `None` unless it is IPv4. A new device also sends IPv6's router solicitations.
    pub(super) fn parse(bytes: &[u8]) -> Option<Self> {
        let [version_and_length] = field(bytes, 0)?;
        if version_and_length >> 4 != 4 {
            return None;
        }
        let [protocol] = field(bytes, 9)?;
        let source = Ipv4Addr::from(field::<4>(bytes, 12)?);
        let destination = Ipv4Addr::from(field::<4>(bytes, 16)?);
        let payload = bytes.get(usize::from(version_and_length & 0x0f) * 4..)?;
        let segment = if protocol == TCP { Some(Segment::parse(source, destination, payload)?) } else { None };
        Some(Self { destination, segment })
    }
}

impl Segment {
    fn parse(source: Ipv4Addr, destination: Ipv4Addr, bytes: &[u8]) -> Option<Self> {
        let source = SocketAddrV4::new(source, u16::from_be_bytes(field(bytes, 0)?));
        let destination = SocketAddrV4::new(destination, u16::from_be_bytes(field(bytes, 2)?));
        let [flags] = field(bytes, 13)?;
        Some(Self { source, destination, flags })
    }

    /// Whether it is a client's first one.
    pub(super) const fn opens(&self) -> bool {
        self.flags & (SYN | ACK) == SYN
    }

    pub(super) const fn closes(&self) -> bool {
        self.flags & (FIN | RST) != 0
    }
}

fn field<const N: usize>(bytes: &[u8], offset: usize) -> Option<[u8; N]> {
    bytes.get(offset..)?.first_chunk().copied()
}
