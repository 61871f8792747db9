//! A link: a one-way connection to a peer that is re-established whenever it breaks.
//!
//! The pauses between attempts grow and are jittered, so that a restarted server is not dialled by all peers at once.
//!
//! When the network is cut, no error shows it. The kernel resends at growing intervals, and would not use a healed
//! network for seconds. So the link closes a connection on which nothing is acknowledged for about an election timeout
//! (`silence`), and from then on dials several times per second.
//!
//! A peer may have several addresses, as it may have moved since others learned of it. The link first dials the one
//! that answered last.
//!
//! Frames arrive in the order in which they were queued and without gaps, until the connection ends.
//!
//! # Why links are one-way
//! With a shared connection, two servers would have to agree on which of them dials, what happens if both do, and which
//! connection is current after a restart. Instead, each server sends only on links that it has dialled, and responses
//! use the peer's links. A server has two links to each peer: a control link for short, urgent messages, and a bulk
//! link for entries and commands. Each pair of servers therefore has four connections.
//!
//! A connection belongs to one incarnation on each side. When it breaks, the queued messages are dropped, and the core
//! resends those that are still needed.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use tokio::io::{AsyncReadExt, ReadHalf};
use tokio::sync::Notify;
use tokio::time::Instant;

use super::config::{LinkAnnouncements, LinkConfig, LinkEvent, LinkOptions};
use super::pauses::Pauses;
use super::queue::{LinkQueue, LinkSender, MAX_WRITE_BYTES, Recipient, queue};
use super::silence::wait_for_silence;
use crate::dial::{ATTEMPT_DELAY, Dialer};
use crate::handshake::{ConnectError, HandshakeRefusal, StreamConnection, Welcome};
use crate::stream::{Encryption, Stream, Writer};

/// The limit for a connection. Its handshake gets more time if the peer is far away.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// The limit at all addresses but the one that answered last, as that may answer again at any time.
const ALTERNATIVE_TIMEOUT: Duration = Duration::from_secs(1);
/// The longest pause while the peer's process has exited or is starting. If it has lost its disk, it may know of no other server,
/// and must be dialled before it forms a cluster of its own.
const RESTART_PAUSE: Duration = Duration::from_millis(100);
/// How long the peer may read nothing of what is written.
pub const WRITE_TIMEOUT: Duration = Duration::from_secs(10);
/// A kernel may delay an acknowledgement by 200 ms.
pub const SHORTEST_SILENCE_LIMIT: Duration = Duration::from_millis(300);

/// Opens a link that announces nothing. It ends when its sender is dropped. Must be called within a tokio runtime.
#[must_use]
pub fn open_link(config: LinkConfig) -> LinkSender {
    open_link_announcing(config, LinkAnnouncements::default())
}

/// Opens a link on which both sides announce what they support.
#[must_use]
pub fn open_link_announcing(config: LinkConfig, announcements: LinkAnnouncements) -> LinkSender {
    open_link_with(config, announcements, LinkOptions::default())
}

/// Opens a link with announcements and options.
#[must_use]
pub fn open_link_with(config: LinkConfig, announcements: LinkAnnouncements, options: LinkOptions) -> LinkSender {
    open_link_through(None, config, announcements, options)
}

/// Opens a link like [`open_link_with`], through `encryption` if there is one.
#[must_use]
pub fn open_link_through(
    encryption: Option<Arc<dyn Encryption>>,
    config: LinkConfig,
    announcements: LinkAnnouncements,
    options: LinkOptions,
) -> LinkSender {
    let (sender, queue) = queue();
    let link = Link {
        dialers: config.address.split(',').map(|address| Dialer::new(address).allowing_for_distance()).collect(),
        config,
        encryption,
        announcements,
        silence_limit: options.silence_limit.max(SHORTEST_SILENCE_LIMIT),
        queue,
        reported: None,
    };

    tokio::spawn(link.run());
    sender
}

/// The task of a link.
struct Link {
    config: LinkConfig,
    encryption: Option<Arc<dyn Encryption>>,
    announcements: LinkAnnouncements,
    /// One for each address. The one that answered last is in front.
    dialers: Vec<Dialer>,
    silence_limit: Duration,
    queue: LinkQueue,
    /// The reason that was reported last, while the link is down.
    reported: Option<String>,
}

/// Why there is no connection.
struct Down {
    reason: String,
    /// The peer's host refuses the connection: its process has exited.
    is_gone: bool,
    /// The longest pause before the next attempt.
    max_pause: Duration,
}

impl From<String> for Down {
    fn from(reason: String) -> Self {
        Self { reason, is_gone: false, max_pause: Duration::MAX }
    }
}

impl From<ConnectError> for Down {
    fn from(error: ConnectError) -> Self {
        let is_gone = error.is_connection_refused();
        let is_starting = matches!(error, ConnectError::Refused { refusal: HandshakeRefusal::Starting, .. });

        let max_pause = if is_gone || is_starting {
            RESTART_PAUSE
        } else if matches!(error, ConnectError::Unreachable { .. }) {
            // There is no response at all, and nothing will tell when the network has healed.
            ATTEMPT_DELAY
        } else {
            Duration::MAX
        };

        Self { is_gone, max_pause, reason: error.to_string() }
    }
}

/// Why frames are no longer sent.
enum Ended {
    /// The sender was dropped.
    Dropped,
    /// The connection broke.
    Broken(String),
}

impl Link {
    async fn run(mut self) {
        let mut pauses = Pauses::new(self.config.seed);
        while !self.queue.is_closed() {
            let begun = Instant::now();
            let (down, lasted) = match self.dial().await {
                Ok((connection, welcome)) => {
                    let since = Instant::now();
                    match self.serve(connection, welcome).await {
                        Ended::Dropped => return,
                        Ended::Broken(reason) => (Down::from(reason), Some(since.elapsed())),
                    }
                }
                Err(down) => (down, None),
            };

            let pause = pauses.pause_after(lasted).min(down.max_pause);
            self.report(&down).await;
            tokio::select! {
                // The pause begins with the attempt, so a long attempt needs none.
                () = tokio::time::sleep_until(begun + pause) => {}
                () = self.queue.reconnect_requested() => {}
            }
        }
    }

    /// Connects to the address that answered last, or else to one of the others. The error of the first one is reported
    /// before the others are dialled.
    async fn dial(&mut self) -> Result<(StreamConnection, Welcome), Down> {
        let (mut place, mut down) = (0, None);
        while let Some(dialer) = self.dialers.get(place) {
            let timeout = if place == 0 { CONNECT_TIMEOUT } else { ALTERNATIVE_TIMEOUT };
            match self.dial_at(dialer, timeout).await {
                Ok(dialled) => {
                    self.dialers.swap(0, place);
                    return Ok(dialled);
                }
                Err(first) if place == 0 => {
                    self.report(&first).await;
                    down = Some(first);
                }
                Err(_) => {}
            }
            place += 1;
        }

        Err(down.expect("there is an address, if only an empty one"))
    }

    /// Connects to an address, and checks who answers.
    async fn dial_at(&self, dialer: &Dialer, timeout: Duration) -> Result<(StreamConnection, Welcome), Down> {
        let (hello, announcement) = ((self.config.hello)(), (self.announcements.ours)());
        let max_frame_bytes = self.config.max_frame_bytes;
        let dialled = dialer.open(self.encryption.as_deref(), &hello, &announcement, timeout, max_frame_bytes).await;
        let (connection, welcome, announced) = dialled?;

        let checked = (self.config.check)(&welcome).and_then(|()| (self.announcements.check)(&welcome, &announced));
        if let Err(why) = checked {
            dialer.avoid(&connection);
            return Err(format!("{}: {why}", dialer.address()).into());
        }

        self.queue.set_announced(announced);
        Ok((connection, welcome))
    }

    /// Accepts and sends frames while the connection lasts.
    async fn serve(&mut self, connection: StreamConnection, welcome: Welcome) -> Ended {
        self.queue.connect(Recipient::from(&welcome));
        self.reported = None;

        let (peer, link) = (self.config.peer, self.config.link);
        self.emit(LinkEvent::Up { peer, link, welcome }).await;

        let ended = self.send_frames(connection).await;
        self.queue.disconnect();
        ended
    }

    async fn report(&mut self, Down { reason, is_gone, .. }: &Down) {
        if self.reported.as_ref() != Some(reason) {
            let (peer, link) = (self.config.peer, self.config.link);
            self.emit(LinkEvent::Down { peer, link, reason: reason.clone(), is_gone: *is_gone }).await;
            self.reported = Some(reason.clone());
        }
    }

    async fn emit(&self, event: LinkEvent) {
        // The receiver is dropped when the server stops.
        let _ = self.config.events.send(event).await;
    }

    async fn send_frames(&mut self, connection: StreamConnection) -> Ended {
        let socket = connection.get_ref().socket().clone();
        let (reader, mut writer) = connection.into_inner().split();
        let (silence_limit, written) = (self.silence_limit, Notify::new());

        tokio::select! {
            ended = self.write_frames(&mut writer, &written) => ended,
            reason = closed(reader) => Ended::Broken(reason),
            () = wait_for_silence(&socket, &written, silence_limit) => {
                Ended::Broken(format!("no data was acknowledged for {} ms; check the network", silence_limit.as_millis()))
            }
        }
    }

    /// Writes frames as they are queued. A single system call writes all that are waiting.
    async fn write_frames(&mut self, writer: &mut Writer, written: &Notify) -> Ended {
        let mut buffer = BytesMut::new();
        loop {
            match self.queue.take(&mut buffer, self.config.max_frame_bytes).await {
                Ok(true) => {}
                Ok(false) => return Ended::Dropped,
                Err(error) => return Ended::Broken(error.to_string()),
            }

            written.notify_one();
            match writer.write_out(&buffer, WRITE_TIMEOUT).await {
                Ok(()) => {}
                Err(error) if error.kind() == io::ErrorKind::TimedOut => return Ended::Broken(error.to_string()),
                Err(error) => return Ended::Broken(format!("the connection broke: {error}")),
            }

            self.queue.release_taken();
            buffer.clear();
            if buffer.capacity() > 2 * MAX_WRITE_BYTES {
                // One huge frame must not occupy memory for the rest of the connection.
                buffer = BytesMut::new();
            }
        }
    }
}

/// Waits until the peer closes the connection. It must not send anything.
async fn closed(mut reader: ReadHalf<Stream>) -> String {
    match reader.read(&mut [0; 64]).await {
        Ok(0) => "the peer closed the connection".to_owned(),
        Ok(_) => "the peer sent data on a one-way link".to_owned(),
        Err(error) => format!("the connection broke: {error}"),
    }
}
