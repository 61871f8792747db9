//! The memory of connections, and what happens when it is short.
//!
//! A client that keeps reading gets all that is committed for it. So the executor makes room by slowing down what would need more,
//! and closes only clients that hold memory and do not go on. All limits are shares of [`Settings::buffer_bytes`].
//!
//! A reply can be the only copy of its data, as after `LPOP`. Every limit therefore acts before the commit.
//!
//! | memory for | is short at | then |
//! |---|---|---|
//! | replies | a half | requests with large replies are postponed |
//! | messages | the whole | requests that publish are postponed |
//! | old data that listings keep | a half, plus what the quota has free | the store is full, and further listings are postponed |
//! | requests | a quarter | large requests are received one after the other |
//!
//! [`Settings::buffer_bytes`]: crate::Settings::buffer_bytes

use std::time::Duration;

use redis_state::Excerpt;

use crate::clients::{Client, Close, Delivery};
use crate::closures::Reason;
use crate::environment::ClientId;
use crate::error::Error;
use crate::limits::{CONNECTION_BYTES, MAX_STALL, WINDOW_BYTES};
use crate::server::Server;

/// While anything waits for a client or for memory, all is added up this often.
const AUDIT_INTERVAL: Duration = Duration::from_millis(50);
/// After a long audit, the pause is so many times longer than that.
const PAUSE_PER_AUDIT_TIME: u32 = 10;
/// A client that may send a large request while others may not loses its turn if it pauses for this long.
const MAX_UPLOAD_PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(crate) struct Auditor {
    /// The input since the requests were last added up.
    unaudited_bytes: usize,
    are_requests_short: bool,
    /// The clients whose credit is withheld, in the order of their turns.
    throttled: Vec<ClientId>,
    /// The one with a large request that is still read, and the end of its turn. All times are on the monotonic clock.
    uploader: Option<(ClientId, Duration)>,
    audited_at: Duration,
    next_audit: Duration,
}

impl Auditor {
    pub(crate) const fn note_input(&mut self, bytes: usize) {
        self.unaudited_bytes += bytes;
    }

    pub(crate) fn next_wakeup(&self, server: &Server) -> Option<Duration> {
        let is_waiting = server.clients.has_unwritten() || !server.postponed.is_empty() || !self.throttled.is_empty();
        let is_due = is_waiting || server.retained_bytes > 0 || server.stage.has_ended();
        is_due.then_some(self.next_audit)
    }

    /// Adds up what is due. The driver must have passed on the reports of connections, or their clients would seem to stall.
    pub(crate) fn audit_replies(&mut self, server: &mut Server, now: Duration) {
        if self.next_wakeup(server).is_none_or(|due| now < due) {
            return;
        }
        // A longer gap was a long request or an idle time, and no fault of a client.
        let waited = now.min(self.next_audit + AUDIT_INTERVAL).saturating_sub(self.audited_at);
        for client in server.clients.all.values_mut() {
            let is_awaited = client.outgoing.held_bytes() > 0 || client.is_closing;
            client.outgoing.stalled_for =
                if is_awaited { client.outgoing.stalled_for + waited } else { Duration::ZERO };
        }
        server.clients.recount_messages(|id| server.channels.is_subscriber(id));
        server.retained_bytes = Excerpt::retained_bytes(server.clients.excerpts(), server.db.tree());
        server.is_too_much_retained = server.excess_retained_bytes() > 0 && server.is_full();
        close_stalled(server);

        self.audited_at = server.clock.monotonic();
        self.next_audit = self.audited_at + AUDIT_INTERVAL.max((self.audited_at - now) * PAUSE_PER_AUDIT_TIME);
    }

    /// Closes the connections that hold most for their requests, until all together are within the limit.
    pub(crate) fn audit_requests(&mut self, server: &mut Server) {
        let max_bytes = server.settings.buffer_bytes;
        // Adding up takes time, and a subscription takes some dozen times the bytes of its request.
        if self.unaudited_bytes < max_bytes / 256 {
            return;
        }
        self.unaudited_bytes = 0;
        let mut sizes: Vec<_> =
            server.clients.connected().map(|(id, client)| (server.request_bytes(id, client), id)).collect();
        let mut total_bytes: usize = sizes.iter().map(|(size_bytes, _)| size_bytes).sum();
        self.are_requests_short = total_bytes > max_bytes / 4;

        // The number of connections has a limit of its own.
        sizes.retain(|(size_bytes, _)| *size_bytes > 2 * CONNECTION_BYTES);
        sizes.sort_unstable();
        while total_bytes > max_bytes
            && let Some((size_bytes, id)) = sizes.pop()
        {
            server.clients.send(id, Error::new(Reason::REQUEST_MEMORY.text).into());
            server.disconnect(id, Close::AfterWriting, Reason::REQUEST_MEMORY);
            total_bytes -= size_bytes;
        }
    }

    /// Reopens the window of a client that has no request to run, unless it must wait for its turn to send a large one.
    ///
    /// That includes one that is blocked, closing or behind with its replies: it may read only after it has written everything.
    /// A credit says nothing about the data, so it belongs to no batch.
    pub(crate) fn credit(&mut self, server: &mut Server, id: ClientId) -> Option<Delivery> {
        let client = server.clients.all.get_mut(&id).filter(|client| client.incoming.needs_credit())?;
        // It is the server that keeps this one waiting, so its pipeline must not pile up here.
        if client.postponed.is_some() {
            return None;
        }
        if self.are_requests_short && is_uploading(client) {
            if self.uploader.is_some_and(|(uploader, _)| uploader != id) {
                if !self.throttled.contains(&id) {
                    self.throttled.push(id);
                }
                return None;
            }
            self.uploader = Some((id, server.clock.monotonic() + MAX_UPLOAD_PAUSE));
        }
        let credit_bytes = std::mem::take(&mut client.incoming.uncredited_bytes);
        Some(Delivery { client: id, credit_bytes, ..Delivery::default() })
    }

    /// Lets the throttled clients ask for credit again when a turn has ended.
    pub(crate) fn pass_turn(&mut self, server: &mut Server, now: Duration) {
        let Some((uploader, until)) = self.uploader else { return };
        let clients = &server.clients.all;
        let goes_on = now < until && clients.get(&uploader).is_some_and(|client| is_uploading(client));
        if goes_on && self.are_requests_short {
            return;
        }
        self.uploader = None;
        server.runnable.extend(self.throttled.drain(..));
    }
}

fn is_uploading(client: &Client) -> bool {
    client.request_bytes() >= WINDOW_BYTES / 2
}

/// Closes the clients that have stopped reading and hold memory of a kind that is short.
fn close_stalled(server: &mut Server) {
    let is_in_the_way = |client: &Client| {
        let holds_replies = server.are_replies_short() && client.is_behind(server.max_unread_bytes());
        let holds_old_data = server.is_too_much_retained && client.outgoing.listings > 0;
        holds_replies || holds_old_data || server.stage.has_ended()
    };
    let stalled = server.clients.all.iter().filter(|(_, client)| client.outgoing.stalled_for >= MAX_STALL);
    let closed: Vec<_> = stalled.filter(|(_, client)| is_in_the_way(client)).map(|(id, _)| *id).collect();
    for id in closed {
        server.disconnect(id, Close::Now, Reason::STALLED);
    }
}
