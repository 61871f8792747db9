//! Which addresses count as one sender, for limits.

use std::net::{IpAddr, Ipv6Addr};

/// The network of an address: with IPv6, one host has a whole /64.
pub fn network_of(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(ip) => Ipv6Addr::from_bits(ip.to_bits() >> 64 << 64).into(),
        ip @ IpAddr::V4(_) => ip,
    }
}
