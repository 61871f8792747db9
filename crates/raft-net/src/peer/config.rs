//! What a link is given, and what it reports.

use std::time::Duration;

use tokio::sync::mpsc;

use crate::handshake::{Announcement, Hello, LinkKind, Welcome};

/// Checks who has answered. An error says why the link must not use the connection.
pub type WelcomeCheck = Box<dyn Fn(&Welcome) -> Result<(), String> + Send + Sync>;

/// The configuration of a link. The link's task calls the closures, so they must not block.
pub struct LinkConfig {
    /// The peer's node ID.
    pub peer: u64,
    /// The peer's `HOST:PORT`, resolved at each attempt. Several are separated by commas, the most likely one first.
    pub address: String,
    /// Which of the two links to the peer this is.
    pub link: LinkKind,
    /// The largest frame, prefix included.
    pub max_frame_bytes: usize,
    /// Returns the handshake of this server. Called at each attempt.
    pub hello: Box<dyn Fn() -> Hello + Send + Sync>,
    /// Checks the response to it.
    pub check: WelcomeCheck,
    /// Receives the link's events.
    pub events: mpsc::Sender<LinkEvent>,
    /// The seed of the pauses' jitter.
    pub seed: u64,
}

/// What both sides announce with the handshake. The closures are called like those of [`LinkConfig`].
pub struct LinkAnnouncements {
    /// Returns what this server announces. Called at each attempt.
    pub ours: Box<dyn Fn() -> Announcement + Send + Sync>,
    /// Checks what the peer announces, after [`LinkConfig::check`].
    pub check: AnnouncementCheck,
}

/// Checks who has answered, and what the peer announces. An error says why the link must not use the connection.
pub type AnnouncementCheck = Box<dyn Fn(&Welcome, &Announcement) -> Result<(), String> + Send + Sync>;

impl Default for LinkAnnouncements {
    /// Announces nothing, and accepts everything.
    fn default() -> Self {
        Self { ours: Box::new(Announcement::default), check: Box::new(|_, _| Ok(())) }
    }
}

/// Optional settings of a link. Later versions may add more.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct LinkOptions {
    /// The link reconnects if the peer's host acknowledges nothing for so long, and for three round trips more. An election
    /// timeout is right. At least 300 ms.
    pub silence_limit: Duration,
}

impl Default for LinkOptions {
    fn default() -> Self {
        Self { silence_limit: Duration::from_secs(1) }
    }
}

/// A change in the state of a link. Repeated failures for the same reason are reported once.
#[derive(Debug)]
pub enum LinkEvent {
    /// The link is up.
    Up {
        /// The peer's node ID.
        peer: u64,
        /// Which of the two links to the peer.
        link: LinkKind,
        /// The peer's handshake.
        welcome: Welcome,
    },
    /// The link is down, or still is for another reason.
    Down {
        /// The peer's node ID.
        peer: u64,
        /// Which of the two links to the peer.
        link: LinkKind,
        /// The reason.
        reason: String,
        /// Whether the connection was refused: then the peer's process has exited.
        is_gone: bool,
    },
}
