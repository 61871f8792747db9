//! Clients that do not wait for each other: each write begins when it is offered, however many are in progress.
//!
//! Their calls are those of `kv-client`. Their connections are fast and lose nothing.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kv_client::internal::{Action, Call, CallRequest, ClientState, ConnectionError};
use kv_client::{ClientConfig, Error};
use kv_store::Command;
use kv_store::api::{Request, RequestBody, Response};
use kv_store::auth::ROOT;
use raft_net::{Frame, FrameKind};
use raft_node::{ConnectionId, Serves};

use super::{Event, Owner, World};
use crate::checkers::serving::{EndedWrite, Purpose};
use crate::checkers::writes::WriteId;
use crate::envelope;
use crate::node::{ProcessEvent, address_of, index_at};
use crate::time::Time;

#[derive(Debug, Default)]
pub(crate) struct Crowd {
    programs: Vec<Program>,
    /// The writes in progress, by the number of their current request or pause.
    waiting: BTreeMap<u64, (Write, Wait)>,
    last_number: u64,
    /// The server of each request without a response, also if its client no longer waits.
    asked: BTreeMap<u64, usize>,
    /// In the order of their ends.
    pub(crate) ended: Vec<EndedWrite>,
    /// When each server has last passed on a reply of the store. Its client may fail all the same, if their clocks differ.
    pub(crate) committed_at: BTreeMap<usize, Time>,
}

/// How a program reaches the cluster.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Habits {
    /// The only server that it reaches, like the client within a gateway.
    pub(crate) only: Option<usize>,
    /// Whether each of its writes has a session of its own.
    pub(crate) is_one_shot: bool,
    pub(crate) timeout: Duration,
}

#[derive(Debug)]
struct Program {
    library: ClientState,
    habits: Habits,
    connection: ConnectionId,
}

#[derive(Debug)]
struct Write {
    call: Call,
    program: usize,
    purpose: Purpose,
    began: Time,
    /// Whether a server that is alive gets all of its time.
    is_lengthy: bool,
    /// The server and the envelope of its last attempt.
    node: usize,
    id: Option<WriteId>,
}

#[derive(Clone, Copy, Debug)]
enum Wait {
    Response,
    Pause,
}

impl Crowd {
    fn program(&self, write: &Write) -> &Program {
        self.programs.get(write.program).expect("a program of this run")
    }
}

impl World {
    /// Starts a program, and returns its number.
    pub(crate) fn start_program(&mut self, habits: Habits) -> usize {
        let config = ClientConfig::new((0..self.scenario.nodes).map(address_of));
        let library = ClientState::new(config, habits.is_one_shot, self.random.wide()).expect("a valid configuration");
        let connection = self.open_connection(Owner::Crowd, ROOT);

        self.crowd.programs.push(Program { library, habits, connection });
        self.crowd.programs.len() - 1
    }

    pub(crate) fn offer(&mut self, program: usize, purpose: Purpose, command: Command) {
        let now = self.crowd_clock();
        let request = CallRequest::write(command);
        let is_lengthy = request.is_lengthy();
        let timeout = self.crowd.programs.get(program).expect("a program of this run").habits.timeout;
        let call = Call::new(request, now + timeout);
        let mut write = Write { call, program, purpose, began: self.now, is_lengthy, node: 0, id: None };

        let library = &self.crowd.program(&write).library;
        let action = write.call.attempt(library, now);
        self.drive_write(write, action);
    }

    pub(super) fn crowd_receives(&mut self, frame: &Frame) {
        let response = Response::decode(&frame.header, &frame.payload).expect("a server's response decodes");
        if let Some(node) = self.crowd.asked.remove(&response.id)
            && response.body.is_ok()
        {
            self.crowd.committed_at.insert(node, self.now);
        }

        let Some((mut write, _)) = self.crowd.waiting.remove(&response.id) else { return };
        let library = &self.crowd.program(&write).library;
        let action = write.call.handle_response(library, response, frame.payload.clone(), self.crowd_clock());
        self.drive_write(write, action);
    }

    pub(super) fn end_wait_of_write(&mut self, number: u64) {
        let Some((mut write, wait)) = self.crowd.waiting.remove(&number) else { return };

        let library = &self.crowd.program(&write).library;
        let action = match wait {
            Wait::Response => write.call.handle_no_response(library, &ConnectionError::Silent, self.crowd_clock()),
            Wait::Pause => write.call.attempt(library, self.crowd_clock()),
        };
        self.drive_write(write, action);
    }

    fn crowd_clock(&self) -> Instant {
        self.epoch + Duration::from_nanos(self.now)
    }

    /// Carries out actions until the write waits or ends.
    fn drive_write(&mut self, mut write: Write, mut action: Action) {
        loop {
            let program = self.crowd.program(&write);

            action = match action {
                Action::Connect { address, .. } => self.connect_write(&mut write, &address),
                Action::Reconnect => write.call.attempt(&program.library, self.crowd_clock()),
                Action::Send { body, payload, until, deadline } => {
                    let until = if write.is_lengthy { deadline } else { until };
                    return self.send_write(write, body, payload, until);
                }
                Action::Wait { until } => {
                    self.begin_wait_of_write(write, Wait::Pause, until);
                    return;
                }
                Action::Finish(result) => return self.end_write(&write, result.err()),
            };
        }
    }

    fn connect_write(&self, write: &mut Write, address: &str) -> Action {
        let now = self.crowd_clock();
        let Program { library, habits, .. } = self.crowd.program(write);
        write.node = habits.only.or(index_at(address)).expect("the address of a server");

        let process = self.node(write.node).process.as_ref().expect("no server stops under load");
        let serves = Serves { clients: true, peers: true };
        let welcome = process.server.handshakes().lock().admit(&library.cluster().hello(), serves);
        let greeting = library.cluster().handle_welcome(address, &welcome.expect("clients are welcome"), now);

        write.call.handle_connected(library, &greeting.expect("there is one cluster"), now)
    }

    fn send_write(&mut self, mut write: Write, body: RequestBody, payload: Bytes, until: Instant) {
        let node = write.node;
        let connection = self.crowd.program(&write).connection;
        write.id = envelope::open(&payload).ok().map(|(session, _)| (session.client, session.sequence));

        let id = self.begin_wait_of_write(write, Wait::Response, until);
        self.crowd.asked.insert(id, node);

        let timeout_ms = u32::try_from((until - self.crowd_clock()).as_millis()).unwrap_or(u32::MAX);
        let frame = Frame::new(FrameKind::Request, &Request { id, timeout_ms, body }, payload);

        let process = self.node(node).starts;
        let what = Box::new(ProcessEvent::Request { connection, frame });
        self.schedule(self.now + self.scenario.settings.latency, Event::Arrive { node, process, what });
    }

    fn begin_wait_of_write(&mut self, write: Write, wait: Wait, until: Instant) -> u64 {
        self.crowd.last_number += 1;
        let number = self.crowd.last_number;
        self.crowd.waiting.insert(number, (write, wait));

        let at = Time::try_from((until - self.epoch).as_nanos()).unwrap_or(Time::MAX);
        self.schedule(at, Event::Crowd(number));
        number
    }

    fn end_write(&mut self, write: &Write, error: Option<Error>) {
        let Write { purpose, began, node, id, .. } = *write;
        let error = error.filter(|error| error.kind() != kv_client::ErrorKind::NoSuchLease);
        self.trace.line(self.now, || format!("{purpose:?} of {began} ns ends at n{}: {error:?}", node + 1));

        if let Some(id) = id
            && error.as_ref().is_some_and(|error| !error.maybe_applied())
        {
            let verdict = self.checkers.exactly_once.certainly_not(&self.checkers.ledger, id);
            self.require_property("Exactly once, and no acknowledged write is lost", verdict);
        }

        self.crowd.ended.push(EndedWrite { purpose, began, ended: self.now, node, error });
    }
}
