//! Messages between servers as frames, and the links that carry them (feature `peer`).

mod config;
mod decode;
mod encode;
#[cfg(unix)]
mod link;
mod pauses;
mod queue;
#[cfg(unix)]
mod silence;
#[cfg(unix)]
mod transport;
mod wire;

pub use config::{AnnouncementCheck, LinkAnnouncements, LinkConfig, LinkEvent, LinkOptions, WelcomeCheck};
pub use decode::{DecodeError, decode};
pub use encode::{encode, link_of};
#[cfg(unix)]
pub use link::{
    SHORTEST_SILENCE_LIMIT, WRITE_TIMEOUT, open_link, open_link_announcing, open_link_through, open_link_with,
};
pub use queue::{LinkSender, MAX_QUEUED_BYTES, MAX_QUEUED_FRAMES, Recipient, SendError};
#[cfg(unix)]
pub use transport::{Received, Transport, TransportError};
