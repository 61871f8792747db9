//! What lies between clients and servers: connections that are refused or break, requests and responses that are late or lost.

use std::rc::Rc;

use bytes::Bytes;
use kv_client::internal::{ConnectionError, Greeting};
use kv_store::Refusal;
use kv_store::api::{self, RequestBody, RequestErrorKind, Response, ResponseBody};
use kv_store::ops::OpRequest;
use raft_net::{Frame, FrameKind};
use raft_node::{ConnectionId, Serves};
use raft_replica::server::event::ClientEvent;

use super::{Operation, Visit, Waits};
use crate::checkers::Violation;
use crate::coverage::Count;
use crate::envelope;
use crate::node::{KvEvent, ProcessEvent, index_at};
use crate::time::{MILLIS, SECONDS};
use crate::world::{Event, Owner, World};

/// How a server takes a new connection.
pub(super) enum Dialled {
    Accepted(Greeting),
    Refused(String),
    /// It does not respond.
    Silent,
}

impl World {
    /// The server that a client reaches at `address`: the one that has it, or any, as behind a load balancer.
    fn choose_server(&mut self, client: usize, address: &str) -> Option<usize> {
        let nodes = self.nodes.len();
        let this = self.client(client);
        let only = this.operation.as_ref().and_then(|operation| operation.only);
        let balanced = this.next_server.take().or_else(|| this.random.chance(300).then(|| this.random.index(nodes)));
        let server = only.or(balanced).or_else(|| index_at(address));
        server.filter(|server| *server < nodes).map(|server| self.machine_at(server))
    }

    pub(super) fn connect(&mut self, client: usize, address: &str) -> Dialled {
        let Some(node) = self.choose_server(client, address) else {
            return Dialled::Refused(format!("{address} is unknown"));
        };
        let now = self.client_clock(client);
        let this = self.client(client);
        this.server = node;
        let known = this.connections.get(&node).map(|(_, process)| *process);
        // The end of a process may be noticed only when the next request is sent.
        let is_unnoticed = this.random.chance(200);
        let program = Rc::clone(&this.program);
        let machine = self.node(node);
        if known.is_some_and(|number| is_unnoticed || machine.process(number).is_some()) {
            return Dialled::Accepted(Greeting::default());
        }
        let Some(process) = machine.process.as_ref().filter(|process| !process.server.is_stopping()) else {
            return Dialled::Refused(format!("{address} refuses connections"));
        };
        if machine.paused_until > self.now {
            return Dialled::Silent;
        }
        let number = process.number;
        let cluster = program.library.cluster();
        let admitted =
            process.server.handshakes().lock().admit(&cluster.hello(), Serves { clients: true, peers: true });
        let greeting = admitted.map_err(|refusal| refusal.to_string());
        match greeting.and_then(|welcome| cluster.handle_welcome(address, &welcome, now)) {
            Ok(greeting) => {
                let connection = self.open_connection(Owner::Client(client), program.user);
                self.client(client).connections.insert(node, (connection, number));
                Dialled::Accepted(greeting)
            }
            Err(reason) => Dialled::Refused(reason),
        }
    }

    pub(super) fn send_request(&mut self, client: usize, body: RequestBody, payload: Bytes, until: std::time::Instant) {
        let settings = &self.scenario.settings;
        let (late_per_mille, latency, jitter) = (settings.late_request_per_mille, settings.latency, settings.jitter);
        let loss_per_mille = settings.reply_loss_per_mille / 4;
        let is_healed = self.is_healed;
        let is_write = matches!(body, RequestBody::Write) && OpRequest::from_payload(&payload).is_none();
        if is_write {
            self.note_envelope(client, &payload);
        } else if self.client(client).operation.as_mut().is_some_and(Operation::is_retried) {
            self.coverage.count(Count::ReadRetried);
        }
        let patience = until.saturating_duration_since(self.client_clock(client));
        let this = self.client(client);
        let node = this.server;
        let Some(&(connection, process)) = this.connections.get(&node) else { return };
        let id = this.next_request;
        this.next_request += 1;
        let is_lost = !is_healed && this.random.chance(loss_per_mille);
        let is_late = is_write && !is_healed && this.random.chance(late_per_mille);
        let is_noticed = this.random.chance(500);
        let delay = if is_late { this.random.between(10 * MILLIS, 10 * SECONDS) } else { latency };
        if self.node(node).process(process).is_none() {
            self.client(client).connections.remove(&node);
            let lost = || ConnectionError::Lost("the connection broke".to_owned());
            return self.note_no_response(client, if is_noticed { ConnectionError::NotSent } else { lost() });
        }
        self.note_visit(client, node);
        if is_late {
            self.coverage.count(Count::LateRequest);
        }
        if !is_lost {
            let timeout_ms = u32::try_from(patience.as_millis()).unwrap_or(u32::MAX);
            let frame = Frame::new(FrameKind::Request, &api::Request { id, timeout_ms, body }, payload);
            let at = self.now + delay + self.random.below(jitter + 1);
            let what = Box::new(ProcessEvent::Request { connection, frame });
            self.schedule(at, Event::Arrive { node, process, what });
        }
        self.wait(client, Waits::Response { id, node, process }, until);
    }

    /// A client closes its connection to a server, which may still work on its requests.
    pub(super) fn hang_up(&mut self, client: usize, node: usize) {
        let Some((connection, process)) = self.client(client).connections.remove(&node) else { return };
        self.coverage.count(Count::ClientLeft);

        self.connections.remove(&connection);
        self.report_after(0, node, process, KvEvent::Client(connection, ClientEvent::Left));
    }

    fn note_visit(&mut self, client: usize, node: usize) {
        let (Some(store), Some(process)) = (self.store_of(node), &self.node(node).process) else { return };
        let oldest = process.store().oldest_revision();
        if let Some(operation) = &mut self.client(client).operation {
            operation.visits.push(Visit { store, oldest });
        }
    }

    /// A server responds; that may be lost.
    pub(crate) fn send_reply(&mut self, connection: ConnectionId, frame: Frame) {
        let Some(&to) = self.connections.get(&connection) else { return };
        if let Owner::Watcher(watcher) = to {
            return self.send_to_watcher(watcher, connection, frame);
        }
        let settings = &self.scenario.settings;
        let (latency, jitter) = (settings.latency, settings.jitter);
        let loss_per_mille = if self.is_healed { 0 } else { settings.reply_loss_per_mille };
        if self.random.chance(loss_per_mille) {
            self.coverage.count(Count::ResponseLost);
            return;
        }
        let at = self.now + latency + self.random.below(jitter + 1);
        self.schedule(at, Event::Reply { to, connection, frame: Box::new(frame) });
    }

    /// A response reaches a client.
    pub(crate) fn reply_arrives(&mut self, client: usize, frame: &Frame) {
        let Ok(response) = Response::decode(&frame.header, &frame.payload) else {
            self.require(Err(Violation::new(
                "Clients and servers understand each other",
                "a response does not decode".to_owned(),
            )));
            return;
        };
        self.trace.line(self.now, || format!("c{client} is answered: {:?}", response.body));
        let Some(operation) = &mut self.client(client).operation else { return };
        if !matches!(operation.waits_for, Waits::Response { id, .. } if id == response.id) {
            return;
        }
        operation.refusal = refusal_in(&response);
        operation.is_too_early = response.body.as_ref().is_err_and(|error| error.kind == RequestErrorKind::NotReady);
        if let Err(error) = &response.body {
            if error.maybe_applied {
                self.coverage.count(Count::LeaderChanged);
            }
            match error.kind {
                RequestErrorKind::Invalid => {
                    let what = format!("a request is answered: {error}");
                    return self.require(Err(Violation::new("Clients and servers understand each other", what)));
                }
                RequestErrorKind::NoSpace => self.coverage.count(Count::NoSpace),
                RequestErrorKind::Overloaded => self.coverage.count(Count::Overloaded),
                _ => {}
            }
        }
        let payload = frame.payload.clone();
        self.report(client, |call, library, now| call.handle_response(library, response, payload, now));
    }

    /// A write is sent. Another envelope than before says that the one before was not applied and never will be.
    fn note_envelope(&mut self, client: usize, payload: &Bytes) {
        let (session, content) = match envelope::open(payload) {
            Ok(envelope) => envelope,
            Err(error) => {
                let what = format!("a client sends what is no envelope: {error}");
                return self.require(Err(Violation::new("Clients and servers understand each other", what)));
            }
        };
        let write = (session.client, session.sequence);
        if self.scenario.has_users {
            let user = self.client(client).program.user;
            self.checkers.ledger.rights.sent(write, user, &content);
        }
        let Some(operation) = &mut self.client(client).operation else { return };
        match operation.write.replace(write) {
            Some(before) if before == write => self.coverage.count(Count::WriteRetried),
            Some(before) => self.check_not_applied(before),
            None => {}
        }
    }
}

fn refusal_in(response: &Response) -> Option<Refusal> {
    match &response.body {
        Ok(ResponseBody::Written(Err(refusal))) => Some(refusal.clone()),
        Ok(_) | Err(_) => None,
    }
}
