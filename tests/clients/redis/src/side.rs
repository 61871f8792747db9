//! What both servers offer to the comparison.

use anyhow::Result;

/// Three connections send random requests, and the last one listens to keyspace notifications.
pub(crate) const CONNECTIONS: usize = 4;
/// The databases that requests can select.
pub(crate) const DATABASES: u8 = 16;
/// The time at which each seed begins, since 1970.
pub(crate) const START_MS: u64 = 1_700_000_000_000;
/// What a connection receives in place of its end. It is then opened again.
pub(crate) const CLOSED: &[u8] = b"-CLOSED\r\n";

/// What happens to both servers.
#[derive(Clone, Debug)]
pub(crate) enum Event {
    /// A connection sends these bytes.
    Send(usize, Vec<u8>),
    /// A connection is closed by its client, which opens another.
    Reconnect(usize),
    /// The clock moves to this time since 1970, and the keys that are due expire.
    SetTime(u64),
}

pub(crate) trait Side {
    /// Starts again with no data and new connections, at [`START_MS`].
    fn reset(&mut self) -> Result<()>;

    /// Returns all that each connection receives because of `event`.
    fn handle(&mut self, event: &Event) -> Result<Vec<Vec<u8>>>;
}
