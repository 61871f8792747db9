//! The loop's side of the clients' connections: their requests go to the server, and its responses to them.

use raft_core::Instant;
use raft_net::FrameKind;
use raft_replica::machine::StateMachine;
use raft_replica::messages::replies::{ConnectionId, Replies};
use raft_replica::server::event::{ClientEvent, Event};
use raft_replica::server::service::Service;

use super::EventLoop;
use crate::io::logging::Subject;
use crate::io::net::client_handle::ClientHandle;
use crate::io::net::event::ClientReport;

/// A connected client.
pub(in crate::io) struct Client {
    handle: ClientHandle,
    /// How many of its requests have no response yet.
    unanswered: usize,
    /// Whether it is a gateway, to which the limit on that number does not apply.
    is_relayed: bool,
    /// Whether it has closed its half of the connection. It still gets its responses.
    has_left: bool,
}

impl Client {
    /// How much of its limit on requests in flight it uses.
    pub(super) const fn requests_in_flight(&self) -> usize {
        if self.is_relayed { 0 } else { self.unanswered }
    }

    const fn is_done(&self) -> bool {
        self.has_left && self.unanswered == 0
    }
}

impl<M: StateMachine, S: Service<M>> EventLoop<M, S> {
    pub(super) fn handle_client_report(&mut self, now: Instant, report: ClientReport) {
        match report {
            ClientReport::Opened { connection, handle, caller } => {
                let client = Client { handle, unanswered: 0, is_relayed: caller.is_relayed, has_left: false };
                self.clients.insert(connection, client);
                self.server.step(now, Event::Client(connection, ClientEvent::Connected(caller)));
            }
            ClientReport::Event(connection, event) => self.handle_client_event(now, connection, event),
        }
    }

    fn handle_client_event(&mut self, now: Instant, connection: ConnectionId, event: ClientEvent) {
        match (&event, self.clients.get_mut(&connection)) {
            (ClientEvent::Frame(_), Some(client)) => client.unanswered += 1,
            // A connection that was closed here may have sent more before it noticed.
            (ClientEvent::Frame(_), None) => return,
            (ClientEvent::Left, Some(client)) => {
                client.has_left = true;
                if client.is_done() {
                    self.clients.remove(&connection);
                }
            }
            (ClientEvent::Left, None) | (ClientEvent::Connected(_) | ClientEvent::Pushed { .. }, _) => {}
        }

        self.server.step(now, Event::Client(connection, event));
    }

    pub(super) fn send_replies(&mut self, replies: Replies) {
        for (connection, frame) in replies.frames {
            // The client may be gone.
            let Some(client) = self.clients.get_mut(&connection) else { continue };
            if frame.kind != FrameKind::Push {
                client.unanswered = client.unanswered.saturating_sub(1);
            }

            if let Err(reason) = client.handle.reply(frame) {
                self.close_client(connection, reason);
            } else if client.is_done() {
                self.clients.remove(&connection);
            }
        }

        for (connection, reason) in replies.closed {
            self.close_client(connection, &reason);
        }
    }

    fn close_client(&mut self, connection: ConnectionId, reason: &str) {
        let Some(client) = self.clients.remove(&connection) else { return };
        self.logger.info(Subject::Node, format!("closed a client's connection: {reason}"));

        client.handle.close();
        self.report(Event::Client(connection, ClientEvent::Left));
    }
}
