//! The controls of the live view: `POST /control` on a loopback port of the supervisor.
//!
//! This is a gateway. It translates a page's requests into those of a terminal and sends them to the control socket ([`api`]), if they
//! pass its [`guards`].
//!
//! One thread reads the requests of all connections without blocking, so that a silent one costs only its slot. A request that has
//! passed the guards gets a thread, as the supervisor may take seconds to respond. A connection carries one request ([`message`]).

mod api;
mod guards;
mod message;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::os::fd::AsFd;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use raftd_local::wait::wait_readable;

use super::control::{Controls, Reply, Request};
use guards::{Guards, Verdict};
use message::{HttpRequest, Response, Status};

/// The most connections whose request is incomplete. A browser opens six; at the limit the oldest is closed.
const MAX_READING: usize = 64;
/// The most requests that wait for the supervisor.
const MAX_SERVING: usize = 32;
/// How long a client may take to send its request, and to accept the response.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the thread pauses when the process is out of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Sends a request to the supervisor.
type Ask = dyn Fn(&Request) -> Result<Reply> + Send + Sync;

/// The supervisor's end of the gateway, which runs until the process ends.
pub(crate) struct Gateway {
    guards: Arc<Guards>,
}

impl Gateway {
    /// Listens on a free port, with a new token. `ask` sends a request to the supervisor.
    ///
    /// # Errors
    /// If the system has no port, thread or random bytes.
    pub(crate) fn open(
        uses_tls: bool,
        ask: impl Fn(&Request) -> Result<Reply> + Send + Sync + 'static,
    ) -> Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).context("no port is free for the controls")?;
        listener.set_nonblocking(true).context("cannot set up a listener")?;
        let port = listener.local_addr().context("a listener has no address")?.port();
        let guards = Arc::new(Guards::new(port, uses_tls)?);
        let reader = Reader {
            listener,
            guards: Arc::clone(&guards),
            ask: Arc::new(ask),
            reading: VecDeque::new(),
            serving: Vec::new(),
        };
        let run = move || {
            let Err(error) = reader.run();
            eprintln!("the controls of the live view ended: {error}");
        };
        std::thread::Builder::new().name("controls".to_owned()).spawn(run).context("cannot start a thread")?;
        Ok(Self { guards })
    }

    /// Accepts the page of the node at `address` from now on, also after its removal: the page stays open.
    pub(crate) fn allow_page_of(&self, address: &str) {
        self.guards.allow_page_of(address);
    }

    /// What a page needs to reach the gateway.
    pub(crate) fn controls(&self) -> Controls {
        self.guards.controls().clone()
    }
}

/// The thread that reads requests.
struct Reader {
    listener: TcpListener,
    guards: Arc<Guards>,
    ask: Arc<Ask>,
    /// Oldest first.
    reading: VecDeque<Connection>,
    serving: Vec<JoinHandle<()>>,
}

struct Connection {
    stream: TcpStream,
    /// The request so far; `None` once it is answered. The rest is then discarded: closing with unread bytes resets the connection,
    /// and the client may lose the response.
    received: Option<Vec<u8>>,
    deadline: Instant,
}

impl Reader {
    fn run(mut self) -> io::Result<std::convert::Infallible> {
        loop {
            let mut sources = vec![self.listener.as_fd()];
            sources.extend(self.reading.iter().map(|connection| connection.stream.as_fd()));
            let timeout = self.reading.front().map(|oldest| oldest.deadline.saturating_duration_since(Instant::now()));
            let mut ready = wait_readable(&sources, timeout)?.into_iter();
            let has_new = ready.next().unwrap_or(false);
            for (connection, is_ready) in std::mem::take(&mut self.reading).into_iter().zip(ready) {
                let open = if is_ready { self.read(connection) } else { Some(connection) };
                self.reading.extend(open.filter(|connection| Instant::now() < connection.deadline));
            }
            if has_new {
                self.accept();
            }
        }
    }

    fn accept(&mut self) {
        match self.listener.accept().and_then(|(stream, _)| stream.set_nonblocking(true).map(|()| stream)) {
            Ok(stream) => {
                if self.reading.len() == MAX_READING {
                    self.reading.pop_front();
                }
                let deadline = Instant::now() + CLIENT_TIMEOUT;
                self.reading.push_back(Connection { stream, received: Some(Vec::new()), deadline });
            }
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
            Err(error) => {
                eprintln!("the controls accept no connections for {} ms: {error}", ACCEPT_PAUSE.as_millis());
                std::thread::sleep(ACCEPT_PAUSE);
            }
        }
    }

    /// Reads once, and handles the request if it is complete. Returns the connection if there is more to read.
    fn read(&mut self, mut connection: Connection) -> Option<Connection> {
        let mut buffer = [0; 4096];
        let count = match connection.stream.read(&mut buffer) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Some(connection),
            Ok(0) | Err(_) => return None,
            Ok(count) => count,
        };
        let Some(received) = &mut connection.received else { return Some(connection) };
        received.extend(buffer.iter().take(count));
        match HttpRequest::parse(received) {
            Ok(None) => Some(connection),
            Ok(Some(request)) => self.handle(connection, request),
            Err(response) => connection.respond_at_once(&response, None),
        }
    }

    fn handle(&mut self, connection: Connection, request: HttpRequest) -> Option<Connection> {
        let Verdict { origin, response } = self.guards.validate(&request);
        self.serving.retain(|thread| !thread.is_finished());
        let busy = || Response::error(Status::Unavailable, "too many requests are in progress; retry in a moment");
        if let Some(response) = response.or_else(|| (self.serving.len() >= MAX_SERVING).then(busy)) {
            return connection.respond_at_once(&response, origin.as_deref());
        }
        let (ask, mut stream) = (Arc::clone(&self.ask), connection.stream);
        let serve = move || {
            let response = api::respond(&request.body, &*ask).to_bytes(origin.as_deref());
            // If the page has left, its request was carried out all the same.
            let _ = stream
                .set_nonblocking(false)
                .and_then(|()| stream.set_write_timeout(Some(CLIENT_TIMEOUT)))
                .and_then(|()| stream.write_all(&response));
        };
        match std::thread::Builder::new().name("control".to_owned()).spawn(serve) {
            Ok(thread) => self.serving.push(thread),
            Err(error) => eprintln!("dropped a request of the live view: cannot start a thread: {error}"),
        }
        None
    }
}

impl Connection {
    /// Sends a response that is short enough for the socket's empty buffer. Returns the connection unless it is broken.
    fn respond_at_once(mut self, response: &Response, origin: Option<&str>) -> Option<Self> {
        self.received = None;
        self.stream.write_all(&response.to_bytes(origin)).and_then(|()| self.stream.shutdown(Shutdown::Write)).ok()?;
        Some(self)
    }
}
