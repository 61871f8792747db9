//! The connections, and the bytes for them that belong to the open batch. They leave when the batch is committed.

use std::collections::BTreeMap;

use redis_resp::Reply;

use super::client::{Client, Replies};
use crate::environment::ClientId;
use crate::limits::WINDOW_BYTES;

/// A connection reports what it has written after so many bytes, or when a receipt waits for that.
const REPORT_EVERY_BYTES: u64 = 256 << 10;

/// Bytes for a connection.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Delivery {
    /// The connection.
    pub client: ClientId,
    /// Replies and messages.
    pub bytes: Vec<u8>,
    /// Whether the executor must learn when they are written to the client's socket.
    pub wants_report: bool,
    /// Whether the connection ends after them.
    pub close: Option<Close>,
    /// So many bytes of its input no longer count against its [window](WINDOW_BYTES).
    pub credit_bytes: usize,
}

/// How a connection ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Close {
    /// Once all its bytes are written.
    AfterWriting,
    /// At once, because the client does not read or was killed.
    Now,
}

#[derive(Debug, Default)]
pub(crate) struct Clients {
    pub(crate) all: BTreeMap<ClientId, Box<Client>>,
    open: BTreeMap<ClientId, Delivery>,
    open_bytes: usize,
}

impl Clients {
    /// Those that are not about to be closed.
    pub(crate) fn connected(&self) -> impl Iterator<Item = (ClientId, &Client)> {
        self.all.iter().filter(|(_, client)| !client.is_closing).map(|(id, client)| (*id, &**client))
    }

    pub(crate) fn delivery(&mut self, id: ClientId) -> &mut Delivery {
        self.open.entry(id).or_insert_with(|| Delivery { client: id, ..Delivery::default() })
    }

    /// Sends the reply to a request, unless the client has turned replies off. Returns whether it did.
    pub(crate) fn reply(&mut self, id: ClientId, reply: &Reply) -> bool {
        let Some(client) = self.all.get_mut(&id) else { return false };
        let is_wanted = client.replies == Replies::On || matches!(reply, Reply::Push(_));
        if let Replies::Skip(left) = client.replies {
            client.replies = if left > 1 { Replies::Skip(left - 1) } else { Replies::On };
        }
        if is_wanted {
            self.send(id, reply);
        }
        is_wanted
    }

    pub(crate) fn send(&mut self, id: ClientId, reply: &Reply) {
        let Some(client) = self.all.get_mut(&id) else { return };
        let delivery = self.open.entry(id).or_insert_with(|| Delivery { client: id, ..Delivery::default() });
        let before = delivery.bytes.len();
        reply.encode(client.protocol, &mut delivery.bytes);
        self.open_bytes += delivery.bytes.len() - before;
        client.sent_bytes += (delivery.bytes.len() - before) as u64;
        if client.sent_bytes - client.asked_at_bytes >= REPORT_EVERY_BYTES {
            (client.asked_at_bytes, delivery.wants_report) = (client.sent_bytes, true);
        }
    }

    /// Reopens the window of a client that has no request to run, if half of it is used.
    ///
    /// That includes one that is blocked, closing or behind with its replies: it may read only after it has written everything.
    /// A credit says nothing about the data, so it belongs to no batch.
    pub(crate) fn credit(&mut self, id: ClientId) -> Option<Delivery> {
        let client = self.all.get_mut(&id).filter(|client| client.uncredited_bytes >= WINDOW_BYTES / 2)?;
        Some(Delivery { client: id, credit_bytes: std::mem::take(&mut client.uncredited_bytes), ..Delivery::default() })
    }

    pub(crate) fn has_deliveries(&self) -> bool {
        !self.open.is_empty()
    }

    pub(crate) const fn open_bytes(&self) -> usize {
        self.open_bytes
    }

    /// Takes the deliveries of the open batch.
    pub(crate) fn seal(&mut self) -> Vec<Delivery> {
        self.open_bytes = 0;
        std::mem::take(&mut self.open).into_values().collect()
    }
}
