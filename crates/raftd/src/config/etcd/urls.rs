//! Lists of URLs, and the sockets that they stand for.

use std::fmt;
use std::net::{Ipv6Addr, UdpSocket};

use raftd_syntax::HostPort;

use super::Refusal;
use super::given::Flag;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Url {
    pub(super) is_tls: bool,
    pub(super) address: HostPort,
}

/// A list of URLs that have the same scheme.
pub(super) struct Urls {
    pub(super) flag: Flag,
    pub(super) is_tls: bool,
    pub(super) first: HostPort,
    /// All addresses, each once.
    pub(super) addresses: Vec<HostPort>,
}

impl fmt::Display for Url {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}", if self.is_tls { "https" } else { "http" }, self.address)
    }
}

/// Many guides advertise `0.0.0.0`, and a connection to that reaches the same machine.
pub(super) fn destination(address: &HostPort) -> HostPort {
    if address.is_wildcard() { address.on_loopback() } else { address.clone() }
}

impl Url {
    pub(super) fn parse(text: &str, flag: &Flag) -> Result<Self, Refusal> {
        let (is_tls, rest) = match text.split_once("://") {
            Some(("http", rest)) => (false, rest),
            Some(("https", rest)) => (true, rest),
            Some(("unix" | "unixs", _)) => return Err(flag.refusal("raftd serves no clients on a Unix socket")),
            _ => return Err(flag.refusal("expected URLs such as https://10.0.0.1:2379")),
        };
        let rest = rest.strip_suffix('/').unwrap_or(rest);
        let host = if rest.starts_with(':') { "0.0.0.0" } else { "" };
        let address = format!("{host}{rest}").parse().map_err(|error| flag.refusal(error))?;
        Ok(Self { is_tls, address })
    }
}

impl Urls {
    pub(super) fn parse(flag: Flag) -> Result<Self, Refusal> {
        let urls = flag.items().iter().map(|url| Url::parse(url, &flag)).collect::<Result<Vec<_>, _>>()?;
        let Url { is_tls, address: first } = urls.first().cloned().ok_or_else(|| flag.refusal("expected a URL"))?;
        let mut list = Self { flag, is_tls, first, addresses: Vec::new() };
        for Url { is_tls, address } in urls {
            list.check_scheme(&list.flag, is_tls)?;
            if !list.addresses.contains(&address) {
                list.addresses.push(address);
            }
        }
        Ok(list)
    }

    /// TLS is required on all sockets of a side or on none, so a mixture would either open one or close another.
    pub(super) fn check_scheme(&self, flag: &Flag, is_tls: bool) -> Result<(), Refusal> {
        if is_tls == self.is_tls {
            return Ok(());
        }
        Err(flag.refusal(format_args!(
            "raftd cannot mix http and https; use only the scheme of {}",
            self.url_of(&self.first)
        )))
    }

    pub(super) fn url_of(&self, address: &HostPort) -> String {
        Url { is_tls: self.is_tls, address: address.clone() }.to_string()
    }

    /// The addresses to listen on: the first, and the further ones. None overlaps another, or it could not be bound.
    pub(super) fn sockets(&self) -> (HostPort, Vec<HostPort>) {
        let mut sockets: Vec<HostPort> = Vec::new();
        for address in &self.addresses {
            if !sockets.iter().any(|socket| covers(socket, address)) {
                sockets.retain(|socket| !covers(address, socket));
                sockets.push(address.clone());
            }
        }
        // In Go, 0.0.0.0 means every address of both families.
        let on_all_ipv4 =
            sockets.iter().filter(|socket| socket.is_wildcard() && !socket.is_ipv6() && socket.port() > 0);
        let on_all_ipv6: Vec<HostPort> = on_all_ipv4.filter(|_| has_ipv6()).map(HostPort::on_all_ipv6).collect();
        sockets.extend(on_all_ipv6);
        (sockets.remove(0), sockets)
    }
}

/// Whether a socket that listens on `socket`, as etcd would, gets the connections to `address`.
fn covers(socket: &HostPort, address: &HostPort) -> bool {
    let is_localhost = |one: &HostPort| ["localhost", "127.0.0.1"].contains(&one.host().to_ascii_lowercase().as_str());
    let has_host = socket.is_wildcard() || socket == address || (is_localhost(socket) && is_localhost(address));
    socket.port() == address.port() && has_host
}

fn has_ipv6() -> bool {
    UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0)).is_ok()
}
