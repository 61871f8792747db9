//! What happens on connections.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};

use super::Executor;
use super::event::{Arrival, ClientEvent};
use crate::clients::{Client, Close};
use crate::environment::{ClientId, Peer, User};
use crate::error::Error;
use crate::server::Stage;

impl Executor {
    pub(super) fn step_client(&mut self, id: ClientId, event: ClientEvent) {
        match event {
            ClientEvent::Opened(arrival) => self.open(id, *arrival),
            ClientEvent::Input(bytes) => self.add_input(id, bytes),
            ClientEvent::InputEnded => self.end_input(id),
            ClientEvent::Written { bytes, has_arrived } => self.note_written(id, bytes, has_arrived),
            ClientEvent::ReplyWindow(window_bytes) => self.set_reply_window(id, window_bytes),
            ClientEvent::LoggedIn(result) => self.finish_login(id, result),
            ClientEvent::Leaving => self.handle_leaving(id),
            ClientEvent::Lost => self.handle_lost(id),
            ClientEvent::Closed => self.remove_client(id),
        }
    }

    fn open(&mut self, id: ClientId, Arrival { peer, ticket, entrance }: Arrival) {
        match ticket {
            Some(ticket) => self.handle_attached(id, peer, &ticket),
            None => self.open_without_session(id, peer),
        }

        if let Some(client) = self.server.clients.all.get_mut(&id) {
            client.entrance = entrance;
        }
    }

    fn open_without_session(&mut self, id: ClientId, peer: Peer) {
        let client = self.new_client(id, peer);
        self.server.clients.insert(id, client);
        if let Stage::Ended(reason) = self.server.stage {
            self.server.disconnect(id, Close::AfterWriting, reason);
        }
    }

    pub(super) fn new_client(&mut self, id: ClientId, peer: Peer) -> Client {
        self.server.begin_own_work();
        self.server.counters.connections += 1;

        // Sessions keep their numbers, so each executor has a range of its own. One that only reads comes between two epochs.
        let range = 2 * self.server.db.draft.sealed().epoch.saturating_sub(1) + u64::from(self.is_read_only);
        let first = if self.resuming.is_enabled { range << u32::BITS } else { 0 };
        Client::new(first + id.0, peer, self.server.db.now_ms)
    }

    fn add_input(&mut self, id: ClientId, bytes: BytesMut) {
        self.auditor.note_input(bytes.len());
        self.server.counters.input_bytes += bytes.len() as u64;
        if !bytes.is_empty() {
            self.server.receipts.acknowledge(&mut self.server.db, &mut self.server.clients, id);
        }

        let Some(client) = self.server.clients.all.get_mut(&id) else { return };
        client.incoming.uncredited_bytes += bytes.len();
        if !client.is_closing {
            client.incoming.add(bytes);
        }
        self.raise_claim(id);
        self.server.runnable.push_back(id);
    }

    fn end_input(&mut self, id: ClientId) {
        self.server.receipts.acknowledge(&mut self.server.db, &mut self.server.clients, id);
        self.drop_if_abandoned(id);

        let is_serving = self.server.stage == Stage::Serving;
        if let Some(client) = self.wake(id) {
            let has_blocked = client.trail.as_ref().is_some_and(|trail| trail.blocked.is_some());
            client.has_ended = true;
            client.has_given_up = has_blocked || !is_serving;
        }

        // At once, or a request that runs first might hand it an element.
        if self.server.waiters.get(id).is_some() {
            self.server.close(id);
        }
    }

    fn note_written(&mut self, id: ClientId, written_bytes: u64, has_arrived: bool) {
        let server = &mut self.server;
        if has_arrived {
            server.receipts.note_written(id, written_bytes, server.clock.monotonic());
            // After `QUIT` or the end of its input, the client will send nothing more.
            if server.clients.all.get(&id).is_some_and(|client| client.is_closing || client.has_ended) {
                server.receipts.acknowledge(&mut server.db, &mut server.clients, id);
            }
        }

        server.clients.note_written(id, written_bytes);
        self.wake(id);
    }

    fn set_reply_window(&mut self, id: ClientId, window_bytes: usize) {
        if let Some(client) = self.server.clients.all.get_mut(&id) {
            client.outgoing.window_bytes = window_bytes;
        }
    }

    fn finish_login(&mut self, id: ClientId, result: Result<Arc<dyn User>, Bytes>) {
        let Some(client) = self.wake(id) else { return };
        if let Some(request) = client.logging_in.take() {
            client.login = Some(result.map_err(Error));
            self.server.activity.now = self.server.clock.monotonic();
            self.server.handle_request(id, request);
        }
    }

    pub(super) fn remove_client(&mut self, id: ClientId) {
        let server = &mut self.server;
        server.forget(id);
        server.leaving.remove(&id);
        server.clients.remove(id);

        server.activity.now = server.clock.monotonic();
        server.begin_own_work();
        server.receipts.return_of(&mut server.db, id);
        server.spread_effects();
    }

    fn wake(&mut self, id: ClientId) -> Option<&mut Client> {
        let client = self.server.clients.all.get_mut(&id).filter(|client| !client.is_closing)?;
        self.server.runnable.push_back(id);
        Some(client)
    }
}
