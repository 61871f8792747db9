//! Addresses: `HOST:PORT`, where the host is a name, an IPv4 address or an IPv6 address in brackets.
//!
//! Names are not resolved here: one that does not resolve at startup may do so later.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::str::FromStr;

use crate::units::shorten;

/// The longest DNS name (RFC 1035, §2.3.4).
const MAX_NAME_BYTES: usize = 253;

/// A host and a port, as written by an operator. Names are in lower case, so that equal addresses are equal.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct HostPort {
    host: Host,
    port: u16,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Host {
    Name(String),
    V4(Ipv4Addr),
    /// With its zone, if it has one: the interface, by name or number, in whose network the address is (RFC 4007, §11).
    V6(Ipv6Addr, Option<String>),
}

/// Why a text is not a valid address.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    /// The text is empty.
    #[error("expected HOST:PORT")]
    Empty,
    /// No `:PORT`.
    #[error("the port is missing; write {host}:7001, for example")]
    MissingPort {
        /// What was found.
        host: String,
    },
    /// No host before the `:`.
    #[error("the host is missing; write 127.0.0.1:{port}, or 0.0.0.0:{port} to listen on every interface")]
    MissingHost {
        /// What was found.
        port: String,
    },
    /// The port is not a number.
    #[error("invalid port \"{port}\": expected a number up to 65535")]
    PortNotANumber {
        /// What was found.
        port: String,
    },
    /// The port is over 65535.
    #[error("invalid port {port}: the largest is 65535")]
    PortTooLarge {
        /// What was found.
        port: String,
    },
    /// Port 0 in an address that others connect to.
    #[error("port 0 means \"any free port\", but others must connect to this address; give its port")]
    PortZero,
    /// More than one `:` and no brackets.
    #[error("write an IPv6 address in brackets: [::1]:7001")]
    BracketsMissing,
    /// Not an IPv6 address between the brackets, or no bracket at the end.
    #[error("invalid IPv6 address \"{text}\": expected one such as [::1]:7001")]
    NotIpv6 {
        /// What was found.
        text: String,
    },
    /// Digits and dots that are no IPv4 address.
    #[error("invalid IPv4 address \"{host}\": expected one such as 10.0.0.1")]
    NotIpv4 {
        /// What was found.
        host: String,
    },
    /// Not a host name.
    #[error("invalid host name \"{host}\": expected letters, digits, \"-\", \"_\" and single dots")]
    NotAName {
        /// What was found.
        host: String,
    },
}

impl HostPort {
    /// The port. Only addresses to listen on may have port 0: any free one.
    #[must_use]
    pub const fn port(&self) -> u16 {
        self.port
    }

    /// The same host with another port.
    #[must_use]
    pub fn with_port(&self, port: u16) -> Self {
        Self { host: self.host.clone(), port }
    }

    /// Whether this address means every interface (`0.0.0.0`, `[::]`): valid to listen on, not to connect to.
    #[must_use]
    pub fn is_wildcard(&self) -> bool {
        self.ip().is_some_and(|ip| ip.is_unspecified())
    }

    /// Whether the host is an IPv6 address.
    pub const fn is_ipv6(&self) -> bool {
        matches!(self.host, Host::V6(..))
    }

    /// The same port on every IPv6 address.
    pub const fn on_all_ipv6(&self) -> Self {
        Self { host: Host::V6(Ipv6Addr::UNSPECIFIED, None), port: self.port }
    }

    /// The same port on the loopback address of the same family.
    pub fn on_loopback(&self) -> Self {
        let host = match self.host {
            Host::V6(..) => Host::V6(Ipv6Addr::LOCALHOST, None),
            Host::Name(_) | Host::V4(_) => Host::V4(Ipv4Addr::LOCALHOST),
        };
        Self { host, port: self.port }
    }

    /// Whether only this machine reaches the address.
    pub fn is_loopback(&self) -> bool {
        matches!(&self.host, Host::Name(name) if name.eq_ignore_ascii_case("localhost"))
            || self.ip().is_some_and(|ip| ip.to_canonical().is_loopback())
    }

    /// Returns the host as a certificate names it: without brackets and zone.
    pub fn host(&self) -> String {
        match &self.host {
            Host::Name(name) => name.clone(),
            Host::V4(address) => address.to_string(),
            Host::V6(address, _) => address.to_string(),
        }
    }

    fn ip(&self) -> Option<IpAddr> {
        match &self.host {
            Host::Name(_) => None,
            Host::V4(address) => Some(IpAddr::V4(*address)),
            Host::V6(address, _) => Some(IpAddr::V6(*address)),
        }
    }

    /// Returns the address if its port can be connected to.
    ///
    /// # Errors
    /// [`AddressError::PortZero`].
    pub fn dialable(self) -> Result<Self, AddressError> {
        if self.port == 0 { Err(AddressError::PortZero) } else { Ok(self) }
    }
}

impl fmt::Display for HostPort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.host {
            Host::Name(name) => write!(f, "{name}:{}", self.port),
            Host::V4(address) => write!(f, "{address}:{}", self.port),
            Host::V6(address, None) => write!(f, "[{address}]:{}", self.port),
            Host::V6(address, Some(zone)) => write!(f, "[{address}%{zone}]:{}", self.port),
        }
    }
}

impl FromStr for HostPort {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let text = text.trim();
        if text.is_empty() {
            return Err(AddressError::Empty);
        }
        if text.starts_with('[') {
            return parse_ipv6(text);
        }
        let Some((host, port)) = text.rsplit_once(':') else {
            return Err(AddressError::MissingPort { host: shorten(text) });
        };
        if host.contains(':') {
            return Err(AddressError::BracketsMissing);
        }
        if host.is_empty() {
            return Err(AddressError::MissingHost { port: shorten(port) });
        }
        let port = parse_port(port)?;
        Ok(Self { host: parse_host(host)?, port })
    }
}

fn parse_ipv6(text: &str) -> Result<HostPort, AddressError> {
    let wrong = || AddressError::NotIpv6 { text: shorten(text) };
    let (host, after) = text.trim_start_matches('[').split_once(']').ok_or_else(wrong)?;
    let port = after.strip_prefix(':').ok_or_else(|| AddressError::MissingPort { host: shorten(text) })?;
    let port = parse_port(port)?;
    let (address, zone) = host.split_once('%').map_or((host, None), |(address, zone)| (address, Some(zone)));
    if zone.is_some_and(|zone| !is_interface(zone)) {
        return Err(wrong());
    }
    Ok(HostPort { host: Host::V6(address.parse().map_err(|_| wrong())?, zone.map(str::to_owned)), port })
}

/// Whether this is a valid name or number of an interface.
fn is_interface(text: &str) -> bool {
    (1..=15).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic() && !b"/:".contains(&byte))
}

fn parse_port(text: &str) -> Result<u16, AddressError> {
    if text.is_empty() || !text.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(AddressError::PortNotANumber { port: shorten(text) });
    }
    text.parse().map_err(|_| AddressError::PortTooLarge { port: shorten(text) })
}

fn parse_host(text: &str) -> Result<Host, AddressError> {
    if let Ok(address) = text.parse() {
        return Ok(Host::V4(address));
    }
    let mut labels = text.strip_suffix('.').unwrap_or(text).split('.');
    let is_name = text.len() <= MAX_NAME_BYTES && labels.clone().all(is_label);
    if !is_name {
        return Err(AddressError::NotAName { host: shorten(text) });
    }
    // No top-level domain is a number, so this was meant to be an address (RFC 3696, §2).
    if labels.next_back().is_some_and(|label| label.bytes().all(|byte| byte.is_ascii_digit())) {
        return Err(AddressError::NotIpv4 { host: shorten(text) });
    }
    Ok(Host::Name(text.to_ascii_lowercase()))
}

fn is_label(label: &str) -> bool {
    (1..=63).contains(&label.len())
        && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_')
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn addresses_print_as_they_parse() {
        for text in [
            "127.0.0.1:7001",
            "[::1]:7001",
            "[fe80::1%2]:7001",
            "[fe80::1%eth0.5]:7001",
            "localhost:0",
            "db-1.example.com.:65535",
            "a_b:1",
        ] {
            assert_eq!(text.parse::<HostPort>().unwrap().to_string(), text);
        }
        assert_eq!("DB-1:7001".parse::<HostPort>(), "db-1:7001".parse());
        assert_eq!("[0:0::1]:7001".parse::<HostPort>(), "[::1]:7001".parse());
    }

    #[test]
    fn wildcards_are_recognised() {
        let is_wildcard = |text: &str| text.parse::<HostPort>().unwrap().is_wildcard();
        assert!(is_wildcard("0.0.0.0:7001") && is_wildcard("[::]:7001"));
        assert!(!is_wildcard("127.0.0.1:7001") && !is_wildcard("[::1]:7001") && !is_wildcard("localhost:1"));
    }

    #[test]
    fn invalid_addresses_are_rejected_with_the_reason() {
        let table = [
            ("", AddressError::Empty),
            ("localhost", AddressError::MissingPort { host: "localhost".into() }),
            ("[::1]", AddressError::MissingPort { host: "[::1]".into() }),
            (":7001", AddressError::MissingHost { port: "7001".into() }),
            ("a:", AddressError::PortNotANumber { port: String::new() }),
            ("a:http", AddressError::PortNotANumber { port: "http".into() }),
            ("a:-1", AddressError::PortNotANumber { port: "-1".into() }),
            ("a:65536", AddressError::PortTooLarge { port: "65536".into() }),
            ("::1:7001", AddressError::BracketsMissing),
            ("http://a:80", AddressError::BracketsMissing),
            ("[::1:7001", AddressError::NotIpv6 { text: "[::1:7001".into() }),
            ("[g::1]:7001", AddressError::NotIpv6 { text: "[g::1]:7001".into() }),
            ("[fe80::1%]:7001", AddressError::NotIpv6 { text: "[fe80::1%]:7001".into() }),
            ("[fe80::1%a/b]:7001", AddressError::NotIpv6 { text: "[fe80::1%a/b]:7001".into() }),
            ("256.0.0.1:7001", AddressError::NotIpv4 { host: "256.0.0.1".into() }),
            ("127.1:7001", AddressError::NotIpv4 { host: "127.1".into() }),
            ("a..b:7001", AddressError::NotAName { host: "a..b".into() }),
            ("a b:7001", AddressError::NotAName { host: "a b".into() }),
            ("a/b:7001", AddressError::NotAName { host: "a/b".into() }),
        ];
        for (text, error) in table {
            assert_eq!(text.parse::<HostPort>(), Err(error), "{text}");
        }
    }

    proptest! {
        #[test]
        fn no_text_makes_the_parser_panic(text in any::<String>()) {
            if let Ok(address) = text.parse::<HostPort>() {
                prop_assert_eq!(address.to_string().parse(), Ok(address));
            }
        }

        #[test]
        fn every_socket_address_parses_as_it_prints(address in any::<std::net::SocketAddr>()) {
            // A flow label has no place in the text.
            let text = HostPort::from_str(&address.to_string());
            if let Ok(read) = text {
                prop_assert_eq!(read.to_string().parse(), Ok(read));
            }
        }
    }
}
