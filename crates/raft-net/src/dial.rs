//! Connects to a `HOST:PORT`, even if the name server is slow or some of the name's addresses do not respond (RFC 8305,
//! "Happy Eyeballs").
//!
//! Attempts begin a quarter of a second apart, or at once after a failed one. The first that succeeds wins. A silent
//! address is dialled again in its turn, with a new connection: the kernel would resend a lost SYN only after 1 s, 3 s
//! and 7 s, even if the network has healed.

use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::error::Elapsed;
use tokio::time::{Instant, sleep_until, timeout};

use crate::handshake::{Announcement, ConnectError, Connection, Hello, StreamConnection, Welcome, run_handshake};
use crate::in_process::InProcess;
use crate::names::{Known, Lookup, Name};
use crate::resolver::resolve;
use crate::stream::{Encryption, Stream};
use crate::{socket, unix};

/// How long an attempt runs alone.
pub(crate) const ATTEMPT_DELAY: Duration = Duration::from_millis(250);
/// How long an attempt may take in all: more than any round trip. So at most eight run at the same time.
const ATTEMPT_LIMIT: Duration = Duration::from_secs(2);
/// Two round trips for TLS 1.2, one for the greeting, and one for a lost packet.
const HANDSHAKE_ROUND_TRIPS: u32 = 4;
/// How long to wait for a lookup before the addresses of an earlier one are tried.
const LOOKUP_DELAY: Duration = Duration::from_millis(50);

/// Connects to a `HOST:PORT` repeatedly, and remembers its addresses and which of them works.
pub struct Dialer {
    name: Name,
    in_process: Option<InProcess>,
    /// How many round trips a handshake may take beyond the caller's limit.
    further_round_trips: u32,
}

impl Dialer {
    /// Creates a dialer that resolves names as the system does.
    #[must_use]
    pub fn new(address: impl Into<String>) -> Self {
        Self::with_lookup(address, Arc::new(|name| Box::pin(async move { resolve(&name).await })))
    }

    /// Creates a dialer with its own way to resolve names. An address such as `127.0.0.1:7001` is never looked up.
    #[must_use]
    pub fn with_lookup(address: impl Into<String>, lookup: Lookup) -> Self {
        Self { name: Name::new(address.into(), lookup), in_process: None, further_round_trips: 0 }
    }

    /// Lets [`Self::open`] reach a server in this process. The address then only names it in errors.
    #[must_use]
    pub fn in_process(self, server: InProcess) -> Self {
        Self { in_process: Some(server), ..self }
    }

    /// Extends each limit by the round trips of a handshake, as measured while connecting. For a caller whose limit only
    /// guards against silence.
    #[must_use]
    pub fn allowing_for_distance(self) -> Self {
        Self { further_round_trips: HANDSHAKE_ROUND_TRIPS, ..self }
    }

    /// Whether [`Self::open`] reaches the server without TCP.
    #[must_use]
    pub fn is_direct(&self) -> bool {
        self.in_process.is_some() || unix::socket_path(self.address()).is_some()
    }

    /// Returns the `HOST:PORT`.
    #[must_use]
    pub fn address(&self) -> &str {
        self.name.as_str()
    }

    /// Whether an address is known or the last lookup has failed, so that there is no lookup to wait for.
    #[must_use]
    pub fn is_resolved(&self) -> bool {
        self.name.is_resolved() || self.is_direct()
    }

    /// Connects and does the handshake, all within `limit`. A slower lookup continues for the next attempt.
    ///
    /// # Errors
    /// If there is no response in time, the connection is rejected, or the other side speaks another protocol.
    pub async fn connect(
        &self,
        hello: &Hello,
        limit: Duration,
        max_frame_bytes: usize,
    ) -> Result<(Connection, Welcome), ConnectError> {
        let nothing = Announcement::default();
        let (connection, welcome, _) = self.connect_announcing(hello, &nothing, limit, max_frame_bytes).await?;
        Ok((connection, welcome))
    }

    /// Connects like [`Self::connect`], and exchanges announcements.
    ///
    /// # Errors
    /// Those of [`Self::connect`].
    pub async fn connect_announcing(
        &self,
        hello: &Hello,
        announcement: &Announcement,
        limit: Duration,
        max_frame_bytes: usize,
    ) -> Result<(Connection, Welcome, Announcement), ConnectError> {
        self.dial(limit, |tcp| async move {
            socket::set_options(&tcp).map_err(|source| self.broken(source))?;
            run_handshake(tcp, self.address(), hello, announcement, max_frame_bytes).await
        })
        .await
    }

    /// Connects like [`Self::connect_announcing`], through `encryption` if there is one. The address may also be
    /// `unix:PATH`, which is never encrypted.
    ///
    /// # Errors
    /// Those of [`Self::connect`], or a failed handshake of `encryption`.
    pub async fn open(
        &self,
        encryption: Option<&dyn Encryption>,
        hello: &Hello,
        announcement: &Announcement,
        limit: Duration,
        max_frame_bytes: usize,
    ) -> Result<(StreamConnection, Welcome, Announcement), ConnectError> {
        let address = || self.address().to_owned();
        let shake_hands = |stream| run_handshake(stream, self.address(), hello, announcement, max_frame_bytes);
        let direct = match (&self.in_process, unix::socket_path(self.address())) {
            (Some(server), _) => Some(Ok(server.connect())),
            (None, Some(path)) => Some(unix::connect(path).await),
            (None, None) => None,
        };
        if let Some(stream) = direct {
            let stream = stream.map_err(|source| ConnectError::Unreachable { address: address(), source })?;
            let connected = timeout(limit, shake_hands(stream)).await;
            return connected.map_err(|_| ConnectError::Timeout { address: address(), timeout: limit })?;
        }
        self.dial(limit, |tcp| async move { shake_hands(self.encrypt(tcp, encryption).await?).await }).await
    }

    /// Connects over TCP without a handshake, for another protocol on a server's port.
    pub async fn stream(&self, encryption: Option<&dyn Encryption>, limit: Duration) -> Result<Stream, ConnectError> {
        self.dial(limit, |tcp| self.encrypt(tcp, encryption)).await
    }

    async fn encrypt(&self, tcp: TcpStream, encryption: Option<&dyn Encryption>) -> Result<Stream, ConnectError> {
        let stream = Stream::tcp(tcp).map_err(|source| self.broken(source))?;
        let Some(encryption) = encryption else { return Ok(stream) };
        let encrypted = encryption.connect(stream, certified_host(self.address())).await;
        encrypted.map_err(|source| ConnectError::Encryption { address: self.address().to_owned(), source })
    }

    fn broken(&self, source: io::Error) -> ConnectError {
        ConnectError::Protocol { address: self.address().to_owned(), source: source.into() }
    }

    /// Connects and runs `handshake`, all within `limit`.
    async fn dial<T, F: Future<Output = Result<T, ConnectError>>>(
        &self,
        limit: Duration,
        handshake: impl FnOnce(TcpStream) -> F,
    ) -> Result<T, ConnectError> {
        let address = || self.address().to_owned();
        let known = self.name.look_up();
        let timed_out = |_| {
            if known.borrow().addresses().is_empty() {
                ConnectError::Unresolved { address: address(), timeout: limit }
            } else {
                ConnectError::Timeout { address: address(), timeout: limit }
            }
        };
        let begun = Instant::now();
        let reached = timeout(limit, self.reach(known.clone())).await.map_err(timed_out)?;
        let (stream, at) = reached.map_err(|source| ConnectError::Unreachable { address: address(), source })?;
        // Connecting took at least one round trip.
        let connecting = begun.elapsed();
        let left = limit.saturating_sub(connecting).saturating_add(self.further_round_trips * connecting);
        let connected = timeout(left, handshake(stream)).await.map_err(timed_out)??;
        self.name.move_to_front(at);
        Ok(connected)
    }

    /// Tries the name's other addresses first from now on: another server than the expected one has answered.
    #[cfg(feature = "peer")]
    pub(crate) fn avoid(&self, connection: &StreamConnection) {
        if let Some(address) = connection.get_ref().socket().peer_address() {
            self.name.move_to_back(address);
        }
    }

    /// Returns the first connection to one of the addresses.
    async fn reach(&self, mut known: watch::Receiver<Known>) -> io::Result<(TcpStream, SocketAddr)> {
        wait_for_addresses(&mut known).await;
        let mut race = Race::default();
        loop {
            let Some(address) = race.next(known.borrow_and_update().addresses()) else {
                return Err(race.error.unwrap_or_else(|| known.borrow().error()));
            };
            self.name.move_to_back(address);
            race.begin(address);
            let next = Instant::now() + ATTEMPT_DELAY;
            while !race.is_next_due {
                tokio::select! {
                    Some(Ok((address, ended))) = race.attempts.join_next() => {
                        if let Some(stream) = race.take(address, ended) {
                            return Ok((stream, address));
                        }
                    }
                    // A new address is dialled at once.
                    Ok(()) = known.changed() => race.is_next_due = race.has_new(known.borrow().addresses()),
                    () = sleep_until(next) => race.is_next_due = true,
                }
            }
        }
    }
}

/// Connects to `address` and does the handshake, all within `timeout`. Programs that connect repeatedly should keep a
/// [`Dialer`], which remembers the addresses of a name.
///
/// # Errors
/// If there is no response in time, the connection is rejected, or the other side speaks another protocol.
pub async fn connect(
    address: &str,
    hello: &Hello,
    timeout: Duration,
    max_frame_bytes: usize,
) -> Result<(Connection, Welcome), ConnectError> {
    Dialer::new(address).connect(hello, timeout, max_frame_bytes).await
}

/// Connects like [`connect`], and exchanges announcements.
///
/// # Errors
/// Those of [`connect`].
pub async fn connect_announcing(
    address: &str,
    hello: &Hello,
    announcement: &Announcement,
    timeout: Duration,
    max_frame_bytes: usize,
) -> Result<(Connection, Welcome, Announcement), ConnectError> {
    Dialer::new(address).connect_announcing(hello, announcement, timeout, max_frame_bytes).await
}

/// Returns the host of `HOST:PORT`; `None` if the address cannot be dialled, as it lacks one of the two.
#[must_use]
pub fn host_of(address: &str) -> Option<&str> {
    let (host, port) = address.rsplit_once(':')?;
    (!host.is_empty() && port.parse::<u16>().is_ok_and(|port| port > 0)).then_some(host)
}

/// Returns the host of `HOST:PORT` as a certificate names it: without brackets and zone.
fn certified_host(address: &str) -> &str {
    let host = host_of(address).unwrap_or(address).trim_matches(['[', ']']);
    host.split_once('%').map_or(host, |(host, _)| host)
}

/// Concurrent attempts.
#[derive(Default)]
struct Race {
    attempts: JoinSet<(SocketAddr, Attempted)>,
    /// The addresses that were tried, the latest last.
    tried: Vec<SocketAddr>,
    /// The addresses that refused the connection. They are not tried again.
    failed: Vec<SocketAddr>,
    /// The most informative error.
    error: Option<io::Error>,
    is_next_due: bool,
}

/// The result of an attempt, if there was one in time.
type Attempted = Result<io::Result<TcpStream>, Elapsed>;

impl Race {
    /// Returns the next address: one that was not tried yet, or that whose attempt is the oldest; `None` if all have
    /// failed.
    fn next(&self, addresses: &[SocketAddr]) -> Option<SocketAddr> {
        let is_left = |address: &&SocketAddr| !self.failed.contains(address);
        let tried_at = |address: &&SocketAddr| self.tried.iter().position(|tried| tried == *address);
        addresses.iter().filter(is_left).min_by_key(tried_at).copied()
    }

    fn has_new(&self, addresses: &[SocketAddr]) -> bool {
        addresses.iter().any(|address| !self.tried.contains(address))
    }

    fn begin(&mut self, address: SocketAddr) {
        self.tried.retain(|tried| *tried != address);
        self.tried.push(address);
        self.attempts.spawn(async move { (address, timeout(ATTEMPT_LIMIT, socket::connect(address)).await) });
        self.is_next_due = false;
    }

    /// Handles the end of an attempt. Returns its connection, if it has one.
    fn take(&mut self, address: SocketAddr, ended: Attempted) -> Option<TcpStream> {
        match ended {
            Ok(Ok(stream)) => return Some(stream),
            Ok(Err(error)) => {
                self.failed.push(address);
                // "Connection refused" says more than a missing route.
                let is_refused = |error: &io::Error| error.kind() == io::ErrorKind::ConnectionRefused;
                if !self.error.as_ref().is_some_and(is_refused) {
                    self.error = Some(error);
                }
                self.is_next_due = true;
            }
            // It timed out, and most likely the address was tried again by now.
            Err(_) => {}
        }
        None
    }
}

impl fmt::Debug for Dialer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Dialer").field(&self.address()).finish()
    }
}

/// Waits for the lookup. If there are addresses already, only briefly.
async fn wait_for_addresses(known: &mut watch::Receiver<Known>) {
    let has_some = !known.borrow().addresses().is_empty();
    // The sender lives as long as the dialer.
    let answered = async { drop(known.wait_for(|known| !known.is_looked_up()).await) };
    if has_some {
        // After a timeout its result is used when it arrives.
        let _ = timeout(LOOKUP_DELAY, answered).await;
    } else {
        answered.await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hosts_have_no_port_brackets_or_zone() {
        assert_eq!(["db:1", "[::1]:1", "[fe80::1%eth0]:1"].map(certified_host), ["db", "::1", "fe80::1"]);
    }

    /// A silent address is dialled again in its turn, with a new connection.
    #[tokio::test]
    async fn silent_addresses_take_turns_and_refusing_ones_are_skipped() {
        let servers = [(); 3].map(|()| std::net::TcpListener::bind("127.0.0.1:0").unwrap());
        let addresses = servers.each_ref().map(|server| server.local_addr().unwrap());
        let mut race = Race::default();
        let next = |race: &mut Race| {
            let address = race.next(&addresses).unwrap();
            race.begin(address);
            1 + addresses.iter().position(|known| *known == address).unwrap()
        };
        assert_eq!([(); 5].map(|()| next(&mut race)), [1, 2, 3, 1, 2]);
        assert!(race.take(addresses[2], Ok(Err(io::ErrorKind::ConnectionRefused.into()))).is_none());
        assert!(race.is_next_due, "the next one need not wait");
        assert!(race.take(addresses[0], timeout(Duration::ZERO, std::future::pending()).await).is_none());
        assert_eq!([(); 3].map(|()| next(&mut race)), [1, 2, 1]);
        for failed in &addresses[..2] {
            race.take(*failed, Ok(Err(io::ErrorKind::HostUnreachable.into())));
        }
        assert_eq!(race.next(&addresses), None);
        assert_eq!(race.error.map(|error| error.kind()), Some(io::ErrorKind::ConnectionRefused));
    }
}
