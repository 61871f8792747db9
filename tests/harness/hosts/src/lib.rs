//! Test hosts with a slow or faulty network between them, so that real TCP meets delay, loss and queues.
//!
//! Each host is an anonymous network namespace. Besides loopback it has one TUN device, and a thread of this process carries the packets
//! between those devices. Nothing else is attached, so no packet can leave. This needs Linux, root and the program `ip`.
//!
//! ```no_run
//! use std::time::Duration;
//! use raftd_hosts::{Hosts, Link, address};
//!
//! let hosts = Hosts::new(2)?;
//! hosts.set_links(&[0], &[1], Link::with_round_trip(Duration::from_millis(120)));
//! let server = hosts.on(1, || std::net::TcpListener::bind(address(1, 7001)))?;
//! let client = hosts.on(0, || std::net::TcpStream::connect(address(1, 7001)))?;
//! # anyhow::Ok(())
//! ```
//!
//! | file | does |
//! |---|---|
//! | `link` | delays, queues and drops the packets of one direction |
//! | `packet` | reads the headers of a packet |
//! | `firewall` | tracks TCP connections, and forgets them on request |
//! | `network` | passes each packet through the firewall to its link |
//! | `relay` | moves packets between the devices and the network, by the real clock |

mod firewall;
mod link;
mod network;
mod packet;
mod platform;
mod relay;
#[cfg(test)]
mod tests;

use std::net::Ipv4Addr;
use std::os::fd::{AsFd as _, OwnedFd};
use std::process::Command;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftd_local::skips::{NETWORK_NAMESPACES, has_or_skips, skip};

use crate::platform::{create_device, current_namespace, enter_namespace, enter_new_namespace};
pub use firewall::Connection;
pub use link::Link;
pub use network::{Host, address};
use relay::Relay;

/// The name of each host's TUN device.
const DEVICE: &str = "wan";

/// Hosts that are numbered from 0. At first their links are [`Link::PERFECT`]. Clones share them, and dropping the last one
/// disconnects them.
#[derive(Clone, Debug)]
pub struct Hosts {
    /// By host.
    namespaces: Arc<Vec<OwnedFd>>,
    relay: Arc<Relay>,
}

impl Hosts {
    /// Creates `count` hosts.
    ///
    /// # Errors
    /// If the system has no network namespaces or TUN devices, or forbids them, or `ip` is not installed.
    pub fn new(count: Host) -> Result<Self> {
        let created = (0..count).map(create_host).collect::<Result<Vec<_>>>();
        let (namespaces, devices) =
            created.context("test hosts need Linux, root and /dev/net/tun")?.into_iter().unzip();
        let relay = Relay::start(devices).context("cannot start the relay between the hosts")?;
        Ok(Self { namespaces: Arc::new(namespaces), relay: Arc::new(relay) })
    }

    /// As [`Hosts::new`]. If that fails, the running test is reported as skipped and should return.
    pub fn new_or_skip(count: Host) -> Option<Self> {
        has_or_skips("ip").then_some(())?;
        Self::new(count).inspect_err(|error| skip(NETWORK_NAMESPACES, format_args!("{error:#}"))).ok()
    }

    /// Runs `work` on a host. The sockets, threads and processes that it creates stay there.
    ///
    /// # Panics
    /// If the host is unknown.
    pub fn on<T>(&self, host: Host, work: impl FnOnce() -> T) -> T {
        let namespace = self.namespaces.get(usize::from(host)).unwrap_or_else(|| panic!("unknown host {host}"));
        let _origin = Origin::of_this_thread().expect("a system with hosts has namespaces");
        enter_namespace(namespace.as_fd()).expect("a process may enter the namespaces that it has created");
        work()
    }

    /// Sets the link between each of `some` and each of `others`, in both directions. Packets in flight still arrive.
    pub fn set_links(&self, some: &[Host], others: &[Host], link: Link) {
        let mut network = self.relay.network();
        for &one in some {
            for &other in others {
                network.set_link(one, other, link);
                network.set_link(other, one, link);
            }
        }
    }

    /// Makes new connections use CUBIC, the usual congestion control of Linux, whatever this machine's default is.
    ///
    /// # Errors
    /// If the kernel lacks it.
    pub fn use_cubic(&self) -> Result<()> {
        let subnet = *address(0, 0).ip() & Ipv4Addr::new(255, 255, 255, 0);
        let change = format!("route replace {subnet}/24 dev {DEVICE} congctl cubic");
        (0..).take(self.namespaces.len()).try_for_each(|host| self.on(host, || run_ip(&change)))
    }

    /// Keeps the send buffers of a host's TCP sockets from growing beyond this size. By default they may grow to 4 MiB.
    ///
    /// # Errors
    /// If the settings of the host's kernel cannot be written.
    pub fn limit_send_buffers(&self, host: Host, max_bytes: usize) -> Result<()> {
        // Each network namespace has its own setting. The first two numbers are Linux's minimum and initial size.
        let write = || std::fs::write("/proc/sys/net/ipv4/tcp_wmem", format!("4096 16384 {max_bytes}"));
        self.on(host, write).context("cannot set net.ipv4.tcp_wmem of a test host")
    }

    /// The bytes of all packets that have arrived at `to` from `from`, with their headers.
    pub fn carried_bytes(&self, from: Host, to: Host) -> u64 {
        self.relay.network().carried_bytes(from, to)
    }

    /// The TCP connections that `client` has opened to `server`, and that neither has begun to close.
    pub fn connections(&self, client: Host, server: Host) -> Vec<Connection> {
        self.relay.network().connections(client, server)
    }

    /// Silently drops all further packets of a connection, as a firewall does that has lost its state.
    pub fn forget(&self, connection: Connection) {
        self.relay.network().forget(connection);
    }
}

/// The namespace that a thread was in. Dropping this returns the thread there, also after a panic.
struct Origin(OwnedFd);

impl Origin {
    fn of_this_thread() -> std::io::Result<Self> {
        current_namespace().map(Self)
    }
}

impl Drop for Origin {
    fn drop(&mut self) {
        enter_namespace(self.0.as_fd()).expect("a thread may return to its namespace");
    }
}

/// Returns the namespace and the device of a new host.
fn create_host(host: Host) -> Result<(OwnedFd, OwnedFd)> {
    // A thread of its own, because one that may not create a namespace may not return to its own either.
    let create = move || {
        enter_new_namespace().context("cannot create a network namespace")?;
        let device = create_device(DEVICE).context("cannot create a TUN device")?;
        run_ip("link set lo up")?;
        run_ip(&format!("address add {}/24 dev {DEVICE}", address(host, 0).ip()))?;
        // The device must hold TCP's largest window, or a relay that waits for the CPU would lose packets.
        run_ip(&format!("link set {DEVICE} txqueuelen 20000 up"))?;
        Ok((current_namespace()?, device))
    };
    std::thread::spawn(create).join().expect("nothing in it panics")
}

fn run_ip(arguments: &str) -> Result<()> {
    let output = Command::new("ip").args(arguments.split(' ')).output().context("cannot run ip")?;
    ensure!(output.status.success(), "`ip {arguments}` has failed: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(())
}
