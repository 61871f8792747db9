//! A proxy for one directed link, which a node dials instead of its peer, so that the link can be cut and delayed.
//!
//! It is a thread of the supervisor that forwards bytes ([`super::lane`]). It waits for its listener, its connections, the end of a
//! delay, and the commands of the supervisor. A command is confirmed once it is in force: when [`Proxy::confirm`] returns after a cut,
//! not one more byte passes.
//!
//! **Cut** means silence, as in a network that loses packets. The thread reads, writes, accepts and closes nothing, and the kernel drops
//! packets for its sockets without acknowledging them. Open connections stay open, new ones get no response, and neither side notices
//! when the other one ends.
//!
//! **Healed**, the link is open for new connections. Those that were cut stay silent, as behind a firewall that has lost their state: the
//! servers must notice that and dial again. No stream continues after a gap.
//!
//! **Delayed** is what the dialling server sends. Its peer sends its own messages on the reverse link.
//!
//! **Dropped** is a single message of the dialling server ([`super::sieve`]). Neither side notices, and the connection continues.
//!
//! Bounds: [`MAX_CONNECTIONS`] with a bounded lane in either direction, and as many that the latest cut has silenced.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::os::unix::net::UnixStream;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use raftd_local::wait::wait_ready;
use rustix::event::{PollFd, PollFlags};

use super::lane::Lane;
use super::sieve::{Sieve, Trap};
use crate::platform::{drop_packets, heal};

/// How much is read at once.
const CHUNK_BYTES: usize = 64 * 1024;
/// A server has two connections to a peer; the others are for those that are ending.
const MAX_CONNECTIONS: usize = 16;
/// On one machine the kernel responds at once, unless the peer is paused and its backlog full. Commands are delayed as long.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// How long the proxy pauses when the process is out of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

const ENDED: &str = "the proxy of a link has ended; see supervisor.log, and restart the cluster with `down` and `up`";

/// The state of a link. The default is a healthy one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Condition {
    pub(crate) is_cut: bool,
    pub(crate) delay_ms: u32,
}

impl Condition {
    fn to_command(self) -> [u8; 5] {
        let [a, b, c, d] = self.delay_ms.to_le_bytes();
        [u8::from(self.is_cut), a, b, c, d]
    }

    fn from_command([is_cut, delay_ms @ ..]: [u8; 5]) -> Self {
        Self { is_cut: is_cut != 0, delay_ms: u32::from_le_bytes(delay_ms) }
    }
}

/// The supervisor's end of a proxy. Dropping it ends the proxy and its connections.
pub(crate) struct Proxy {
    address: SocketAddr,
    /// Each command is a new condition; a byte back confirms it.
    commands: UnixStream,
    condition: Condition,
    trap: Arc<Mutex<Trap>>,
}

impl Proxy {
    /// Opens a proxy to `target`, on a port of its own.
    ///
    /// # Errors
    /// If the system has no port, thread or file descriptor left.
    pub(crate) fn open(name: String, target: SocketAddr) -> Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).context("no port is free")?;
        listener.set_nonblocking(true).context("cannot set up a listener")?;
        let address = listener.local_addr().context("a listener has no address")?;
        let (commands, received) = UnixStream::pair().context("out of file descriptors")?;
        let trap = Arc::default();
        let forwarder = Forwarder {
            listener,
            target,
            commands: received,
            delay: Duration::ZERO,
            trap: Arc::clone(&trap),
            connections: Vec::new(),
            silenced: Vec::new(),
        };
        let run = move || match forwarder.run() {
            Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => eprintln!("a link's proxy ended: {error}"),
            // The supervisor's end was dropped.
            Err(_) | Ok(()) => {}
        };
        std::thread::Builder::new().name(name).spawn(run).context("cannot start a thread")?;
        Ok(Self { address, commands, condition: Condition::default(), trap })
    }

    /// The address to dial.
    pub(crate) fn address(&self) -> SocketAddr {
        self.address
    }

    pub(crate) fn condition(&self) -> Condition {
        self.condition
    }

    /// The message that the link is to lose, or has lost.
    pub(crate) fn trap(&self) -> MutexGuard<'_, Trap> {
        lock(&self.trap)
    }

    /// Begins to change the link's condition. [`Proxy::confirm`] must follow; in between, other links can change at the same time.
    ///
    /// # Errors
    /// If the proxy's thread has ended.
    pub(crate) fn request(&mut self, condition: Condition) -> Result<()> {
        self.condition = condition;
        self.commands.write_all(&condition.to_command()).context(ENDED)
    }

    /// Waits until the requested condition is in force. That takes [`CONNECT_TIMEOUT`] at most: nothing else delays the thread.
    ///
    /// # Errors
    /// If the proxy's thread has ended.
    pub(crate) fn confirm(&mut self) -> Result<()> {
        self.commands.read_exact(&mut [0]).context(ENDED)
    }
}

fn lock(trap: &Mutex<Trap>) -> MutexGuard<'_, Trap> {
    trap.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The thread's end.
struct Forwarder {
    listener: TcpListener,
    target: SocketAddr,
    commands: UnixStream,
    delay: Duration,
    trap: Arc<Mutex<Trap>>,
    connections: Vec<Connection>,
    /// The sockets that the latest cut has silenced. Closing them would notify both sides.
    silenced: Vec<TcpStream>,
}

impl Forwarder {
    /// Runs until the supervisor's end is dropped, which is an [`io::ErrorKind::UnexpectedEof`].
    fn run(mut self) -> io::Result<()> {
        let (mut is_cut, mut buffer) = (false, vec![0; CHUNK_BYTES]);
        loop {
            // While the link is cut, the thread only waits for the next command.
            if !is_cut {
                self.forward_until_command(&mut buffer)?;
            }
            let mut command = [0; 5];
            self.commands.read_exact(&mut command)?;
            let condition = Condition::from_command(command);
            match (is_cut, condition.is_cut) {
                (false, true) => self.cut()?,
                (true, false) => heal(&self.listener, &self.silenced)?,
                (false, false) | (true, true) => {}
            }
            is_cut = condition.is_cut;
            self.delay = Duration::from_millis(condition.delay_ms.into());
            self.commands.write_all(&[0])?;
        }
    }

    fn forward_until_command(&mut self, buffer: &mut [u8]) -> io::Result<()> {
        loop {
            let mut ready = self.wait()?.into_iter();
            let mut next = || ready.next().unwrap_or(false);
            if next() {
                return Ok(());
            }
            let has_new = self.connections.len() < MAX_CONNECTIONS && next();
            self.connections.retain_mut(|connection| {
                let readable = connection.readers(self.delay).map(|reader| reader.is_some() && next());
                connection.forward(readable, self.delay, &self.trap, buffer).is_ok()
            });
            if has_new {
                self.accept();
            }
        }
    }

    /// Waits until something can progress. Returns whether there is a command, then whether there is a new connection if there is room
    /// for one, then which of the connections' readers have bytes.
    fn wait(&self) -> io::Result<Vec<bool>> {
        let mut polled = vec![PollFd::new(&self.commands, PollFlags::IN)];
        if self.connections.len() < MAX_CONNECTIONS {
            polled.push(PollFd::new(&self.listener, PollFlags::IN));
        }
        let readers = self.connections.iter().flat_map(|connection| connection.readers(self.delay)).flatten();
        polled.extend(readers.map(|reader| PollFd::new(reader, PollFlags::IN)));
        let now = Instant::now();
        let writers = self.connections.iter().flat_map(|connection| connection.writers(self.delay)).flatten();
        let (blocked, waiting): (Vec<_>, Vec<_>) = writers.partition(|(_, due)| *due <= now);
        polled.extend(blocked.into_iter().map(|(writer, _)| PollFd::new(writer, PollFlags::OUT)));
        wait_ready(&mut polled, waiting.into_iter().map(|(_, due)| due - now).min())
    }

    /// Accepts a connection and dials the target. If that fails, the connection is closed, and the server dials again.
    fn accept(&mut self) {
        match self.listener.accept() {
            Ok((near, _)) => self.connections.extend(Connection::open(near, self.target)),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
            Err(error) => {
                eprintln!("a link's proxy accepts no connections for {} ms: {error}", ACCEPT_PAUSE.as_millis());
                std::thread::sleep(ACCEPT_PAUSE);
            }
        }
    }

    fn cut(&mut self) -> io::Result<()> {
        drop_packets(&self.listener)?;
        // Those that the kernel has accepted already are closed: nothing was sent on them yet.
        while self.listener.accept().is_ok() {}
        self.silenced = self.connections.drain(..).flat_map(|connection| [connection.near, connection.far]).collect();
        self.silenced.iter().try_for_each(drop_packets)
    }
}

/// A connection of the link. The end of one side ends both, as a link is either whole or closed (ADR 0006).
struct Connection {
    /// To the server that dialled.
    near: TcpStream,
    /// To the target.
    far: TcpStream,
    /// Read from `near`, not written to `far` yet.
    forth: Lane,
    /// Read from `far`, not written to `near` yet.
    back: Lane,
    /// Follows what is read from `near`.
    sieve: Sieve,
}

impl Connection {
    fn open(near: TcpStream, target: SocketAddr) -> io::Result<Self> {
        let far = TcpStream::connect_timeout(&target, CONNECT_TIMEOUT)?;
        for stream in [&near, &far] {
            stream.set_nodelay(true)?;
            stream.set_nonblocking(true)?;
        }
        Ok(Self { near, far, forth: Lane::default(), back: Lane::default(), sieve: Sieve::new() })
    }

    /// The sockets to read from, back first. Once a side has ended, only its remaining bytes pass.
    fn readers(&self, delay: Duration) -> [Option<&TcpStream>; 2] {
        let is_open = !self.back.has_ended() && !self.forth.has_ended();
        [
            (is_open && self.back.has_room(Duration::ZERO)).then_some(&self.far),
            (is_open && self.forth.has_room(delay)).then_some(&self.near),
        ]
    }

    /// The sockets that have something to write, and when.
    fn writers(&self, delay: Duration) -> [Option<(&TcpStream, Instant)>; 2] {
        [Some(&self.near).zip(self.back.due(Duration::ZERO)), Some(&self.far).zip(self.forth.due(delay))]
    }

    /// Reads in the directions that have bytes, and writes what is due. Back first: a rejection passes before the end of the server
    /// that sent it.
    fn forward(
        &mut self,
        [back, forth]: [bool; 2],
        delay: Duration,
        trap: &Mutex<Trap>,
        buffer: &mut [u8],
    ) -> io::Result<()> {
        let now = Instant::now();
        if back {
            self.back.read(&self.far, buffer, now, <[u8]>::to_vec);
        }
        self.back.write(&self.near, Duration::ZERO, now)?;
        if forth {
            self.forth.read(&self.near, buffer, now, |bytes| self.sieve.sift(bytes, &mut lock(trap), now));
        }
        self.forth.write(&self.far, delay, now)
    }
}

#[cfg(test)]
mod tests;
