//! Connections with sessions, and leaders that lose their entries or their replies.

use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use redis_engine::{
    Anybody, ClientEvent, ClientId, Clock, Dispatch, Event, Executor, InputBudget, Peer, Reason, Request, Session,
    SessionId, Settings, Setup,
};
use redis_state::{Entry, Progress, State};

use crate::support::{MIB, lines, text};

pub(crate) const PATIENCE: Duration = Duration::from_secs(2);

#[derive(Clone, Debug, Default)]
struct Manual(Rc<Cell<Duration>>);

impl Clock for Manual {
    fn wall(&self) -> Duration {
        self.0.get()
    }

    fn monotonic(&self) -> Duration {
        self.0.get()
    }
}

/// Each has a gateway of its own.
pub(crate) struct Connection {
    pub(crate) id: ClientId,
    pub(crate) session: Session,
    /// Whether nothing reaches it from its executor.
    pub(crate) is_deaf: bool,
    settled: Option<Progress>,
    unread: Vec<u8>,
}

pub(crate) struct Rig {
    pub(crate) executor: Executor,
    pub(crate) state: State,
    pub(crate) connections: Vec<Connection>,
    /// How many more requests the log takes from this executor.
    pub(crate) requests_left: usize,
    pub(crate) entries: Vec<Vec<u8>>,
    /// The labels of the reasons for which connections were closed.
    pub(crate) closed: Vec<&'static str>,
    clock: Manual,
    last_id: u64,
}

pub(crate) fn peer() -> Peer {
    Peer { address: ([127, 0, 0, 1], 1).into(), user: Arc::new(Anybody) }
}

fn begin(state: &mut State, clock: &Manual) -> Executor {
    let epoch = state.apply(&Entry::Begin.encode()).epoch;

    let setup = Setup { patience: Some(PATIENCE), ..Setup::default() };
    Executor::start(state.draft(epoch).unwrap(), Settings::default(), Box::new(clock.clone()), epoch, setup)
}

impl Rig {
    pub(crate) fn with_connections(count: usize) -> Self {
        let (mut state, clock) = (State::default(), Manual::default());
        let executor = begin(&mut state, &clock);
        let (connections, entries, closed) = Default::default();

        let mut rig =
            Self { executor, state, connections, requests_left: usize::MAX, entries, closed, clock, last_id: 0 };
        (0..count).for_each(|_| rig.connect());
        rig
    }

    pub(crate) fn connect(&mut self) {
        let index = self.connections.len();
        let session = Session::new(SessionId { gateway: index as u64, connection: 1 }, InputBudget::within(MIB));

        self.connections.push(Connection {
            id: ClientId(0),
            session,
            is_deaf: false,
            settled: None,
            unread: Vec::new(),
        });
        self.attach(index);
    }

    fn attach(&mut self, index: usize) {
        self.last_id += 1;
        let connection = &mut self.connections[index];
        connection.id = ClientId(self.last_id);
        connection.is_deaf = false;
        connection.settled = self.executor.settled();

        let (ticket, input) = connection.session.attach(self.last_id);
        self.executor.step(Event::Client(connection.id, ClientEvent::opened(peer(), Some(ticket))));
        self.executor.step(Event::Client(connection.id, ClientEvent::Input(input)));
    }

    /// Moves a connection to the present executor, which has not worked on that when this returns.
    pub(crate) fn begin_resuming(&mut self, index: usize) {
        let connection = &mut self.connections[index];
        match connection.session.detach(connection.settled) {
            Ok(()) => self.attach(index),
            Err(reason) => self.closed.push(reason.cause.label()),
        }
    }

    pub(crate) fn resume(&mut self, index: usize) -> String {
        self.begin_resuming(index);
        self.read(index)
    }

    pub(crate) fn send(&mut self, index: usize, bytes: &[u8]) {
        let connection = &mut self.connections[index];
        connection.session.note_input(bytes);
        self.executor.step(Event::Client(connection.id, ClientEvent::Input(bytes.into())));
    }

    pub(crate) fn ask(&mut self, index: usize, requests: &str) -> String {
        self.send(index, &lines(requests));
        self.read(index)
    }

    /// The requests run, and their replies are lost.
    pub(crate) fn ask_in_vain(&mut self, index: usize, requests: &str) {
        self.connections[index].is_deaf = true;
        assert_eq!(self.ask(index, requests), "");
    }

    pub(crate) fn read(&mut self, index: usize) -> String {
        self.settle();
        text(&std::mem::take(&mut self.connections[index].unread))
    }

    pub(crate) fn advance(&mut self, time: Duration) {
        self.clock.0.update(|now| now + time);
        self.settle();
    }

    pub(crate) fn crash(&mut self) {
        self.connections.iter_mut().for_each(|connection| connection.is_deaf = true);
        self.executor = begin(&mut self.state, &self.clock);
        self.requests_left = usize::MAX;
    }

    pub(crate) fn hand_over(&mut self) {
        self.executor.step(Event::HandoverPlanned { leaving_gateway: None });
        self.settle();
        assert!(self.executor.is_ready_to_hand_over());

        self.executor.step(Event::Ended(Reason::STOPPING));
        self.settle();
        self.crash();
    }

    fn settle(&mut self) {
        while self.work() {}
    }

    /// Returns whether the executor had anything to do.
    fn work(&mut self) -> bool {
        let work = self.executor.work();
        let has_work = !work.requests.is_empty() || !work.dispatches.is_empty();
        self.closed.extend(work.closures.keys().map(|reason| reason.cause.label()));

        for Dispatch { delivery, notice } in work.dispatches {
            if let Some(to) = self.connections.iter_mut().find(|to| to.id == delivery.client && !to.is_deaf) {
                to.unread.extend(delivery.bytes);
                to.unread.extend(delivery.close.iter().flat_map(|_| b"closed\r\n"));
                notice.into_iter().for_each(|notice| to.session.handle(notice));
            }
        }
        for connection in self.connections.iter_mut().filter(|connection| !connection.is_deaf) {
            connection.settled = self.executor.settled();
        }

        for request in work.requests.into_iter().take(self.requests_left) {
            self.requests_left -= 1;
            if let Request::Propose { entry, .. } = &request {
                self.state.apply(entry);
                self.entries.push(entry.to_vec());
            }
            self.executor.step(Event::Answer(request, Some(self.state.progress())));
        }
        has_work
    }
}
