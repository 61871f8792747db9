//! A test bench: an executor whose log commits at once, with a clock that the test moves. A follower applies the same entries,
//! and must have the same state after each. Connections have sessions, as those at a node's port do.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use redis_state::{Draft, Entry, Progress, State};

use crate::batches::Request;
use crate::clients::Dispatch;
use crate::closures::Reason;
use crate::environment::{Anybody, ClientId, Clock, Peer, Settings, User};
use crate::executor::{ClientEvent, Event, Executor, Round, Setup};
use crate::server::Login;
use crate::sessions::{InputBudget, Session, SessionId};

/// A connection here moves at once or never, so no job waits for its worker.
const PATIENCE: Duration = Duration::ZERO;

#[derive(Clone, Debug)]
struct ManualClock(Rc<Cell<Duration>>);

impl Clock for ManualClock {
    fn wall(&self) -> Duration {
        self.0.get()
    }

    fn monotonic(&self) -> Duration {
        self.0.get()
    }
}

/// An executor with its replicas and connections, for tests.
#[derive(Debug)]
pub struct Bench {
    /// The executor of the present epoch. Call [`Self::settle`] after giving it an event.
    pub executor: Executor,
    /// The passwords that wait to be verified.
    pub logins: Vec<Login>,
    /// The connections that have ended.
    pub closed: BTreeSet<ClientId>,
    /// How many of them the executor has ended, by reason.
    pub closures: BTreeMap<Reason, u64>,
    replicas: [State; 2],
    settings: Settings,
    clock: ManualClock,
    connections: BTreeMap<ClientId, Connection>,
    budget: Rc<InputBudget>,
}

/// What the node that has a client's socket knows of it.
#[derive(Debug, Default)]
struct Connection {
    /// `None` as on the port of Sentinel.
    session: Option<(Session, Peer)>,
    unread: Vec<u8>,
    /// By the present executor.
    delivered_bytes: u64,
}

impl Default for Bench {
    fn default() -> Self {
        Self::new(Settings::default())
    }
}

fn apply([leader, follower]: &mut [State; 2], entry: &Bytes) -> Progress {
    let progress = leader.apply(entry);
    assert_eq!((follower.apply(entry), follower.hash()), (progress, leader.hash()), "the replicas differ");
    progress
}

/// Begins an epoch.
fn next_draft(replicas: &mut [State; 2]) -> Draft {
    let epoch = apply(replicas, &Entry::Begin.encode()).epoch;
    let [leader, _] = replicas;
    leader.draft(epoch).expect("it has just begun")
}

fn begin(replicas: &mut [State; 2], settings: &Settings, clock: &ManualClock) -> Executor {
    let draft = next_draft(replicas);
    let epoch = draft.sealed().epoch;

    let setup = Setup { patience: Some(PATIENCE), ..Setup::default() };
    Executor::start(draft, settings.clone(), Box::new(clock.clone()), epoch, setup)
}

impl Bench {
    /// Starts with empty databases, 1,700,000,000 seconds after 1970.
    #[must_use]
    pub fn new(settings: Settings) -> Self {
        let clock = ManualClock(Rc::new(Cell::new(Duration::from_secs(1_700_000_000))));
        let mut replicas: [State; 2] = Default::default();
        let executor = begin(&mut replicas, &settings, &clock);
        Self {
            executor,
            logins: Vec::new(),
            closed: BTreeSet::new(),
            closures: BTreeMap::new(),
            replicas,
            budget: InputBudget::within(settings.buffer_bytes),
            settings,
            clock,
            connections: BTreeMap::new(),
        }
    }

    /// The replicated state.
    #[must_use]
    pub const fn state(&self) -> &State {
        let [_, follower] = &self.replicas;
        follower
    }

    /// Stores a pair as it is, for a layout that only stored data has. All connections end.
    pub fn store_pair(&mut self, key: &[u8], value: &[u8]) {
        let mut draft = next_draft(&mut self.replicas);
        draft.put(key, value);
        draft.seal().iter().for_each(|entry| _ = apply(&mut self.replicas, entry));

        self.fail_over();
    }

    /// Opens a connection that may do everything.
    pub fn connect(&mut self) -> ClientId {
        self.connect_as(Arc::new(Anybody))
    }

    /// Opens a connection of this user.
    pub fn connect_as(&mut self, user: Arc<dyn User>) -> ClientId {
        let (id, peer) = self.next_client(user);
        let session = Session::new(SessionId { gateway: 1, connection: id.0 }, Rc::clone(&self.budget));

        self.connections.insert(id, Connection { session: Some((session, peer)), ..Connection::default() });
        self.attach(id);
        id
    }

    /// Opens a connection without a session, as those of Sentinel are. It ends with its executor.
    pub fn connect_without_session(&mut self) -> ClientId {
        let (id, peer) = self.next_client(Arc::new(Anybody));

        self.connections.insert(id, Connection::default());
        self.executor.step(Event::Client(id, ClientEvent::opened(peer, None)));
        id
    }

    fn next_client(&self, user: Arc<dyn User>) -> (ClientId, Peer) {
        let id = ClientId(self.connections.len() as u64 + 1);
        (id, Peer { address: SocketAddr::from((Ipv4Addr::LOCALHOST, id.0 as u16)), user })
    }

    fn attach(&mut self, id: ClientId) {
        let generation = self.state().progress().epoch;
        let Some(Connection { session: Some((session, peer)), delivered_bytes, .. }) = self.connections.get_mut(&id)
        else {
            return;
        };
        let (ticket, unanswered) = session.attach(generation);
        *delivered_bytes = 0;

        self.executor.step(Event::Client(id, ClientEvent::opened(peer.clone(), Some(ticket))));
        if !unanswered.is_empty() {
            self.executor.step(Event::Client(id, ClientEvent::Input(unanswered)));
        }
    }

    /// Passes on bytes of a connection, and executes nothing yet.
    pub fn give(&mut self, id: ClientId, bytes: &[u8]) {
        if let Some(Connection { session: Some((session, _)), .. }) = self.connections.get_mut(&id) {
            session.note_input(bytes);
        }
        self.executor.step(Event::Client(id, ClientEvent::Input(bytes.into())));
    }

    /// Ends a connection, as its client may.
    pub fn disconnect(&mut self, id: ClientId) {
        if self.closed.insert(id) {
            self.executor.step(Event::Client(id, ClientEvent::Closed));
        }
    }

    /// Sends bytes on a connection, and reads all that it has received since it last did.
    pub fn send(&mut self, id: ClientId, bytes: &[u8]) -> Vec<u8> {
        self.give(id, bytes);
        self.settle();
        let mut received = Vec::new();
        while let pages @ [_, ..] = &*self.read_once(id) {
            received.extend_from_slice(pages);
        }
        received
    }

    /// Reads what was delivered to a connection so far. Of a long reply, that is a few pages.
    pub fn read_once(&mut self, id: ClientId) -> Vec<u8> {
        let received = self.take_received(id);
        let delivered_bytes = self.connections.get(&id).map_or(0, |connection| connection.delivered_bytes);

        self.executor.step(Event::Client(id, ClientEvent::Written { bytes: delivered_bytes, has_arrived: true }));
        self.settle();
        received
    }

    /// The same without a report to the executor, which asks for none after a short reply.
    pub fn take_received(&mut self, id: ClientId) -> Vec<u8> {
        std::mem::take(&mut self.connections.entry(id).or_default().unread)
    }

    /// Moves the clocks.
    pub fn set_time(&mut self, since_1970: Duration) {
        self.clock.0.set(since_1970);
    }

    /// Lets time pass, and runs what is due then.
    pub fn advance(&mut self, time: Duration) {
        self.set_time(self.clock.wall() + time);
        self.settle();
    }

    /// Begins the next epoch, as a new leader does. All connections end.
    pub fn fail_over(&mut self) {
        self.closed.extend(self.connections.keys());
        self.executor = begin(&mut self.replicas, &self.settings, &self.clock);
        self.settle();
    }

    /// The same, but the connections go on at the next executor if they can, as when the leader crashes and their node does not.
    pub fn replace_leader(&mut self) {
        self.settle();
        let settled = self.executor.settled();
        self.executor = begin(&mut self.replicas, &self.settings, &self.clock);

        let open = Vec::from_iter(self.connections.keys().copied().filter(|id| !self.closed.contains(id)));
        for id in open {
            let session = self.connections.get_mut(&id).and_then(|connection| connection.session.as_mut());
            if session.is_some_and(|(session, _)| session.detach(settled).is_ok()) {
                self.attach(id);
            } else {
                self.closed.insert(id);
            }
        }
        self.settle();
    }

    /// Carries out the executor's actions until it has none.
    pub fn settle(&mut self) {
        loop {
            let Round { requests, dispatches, logins, closures } = self.executor.work();
            self.logins.extend(logins);
            for (reason, closures) in closures {
                *self.closures.entry(reason).or_default() += closures.count;
            }

            if requests.is_empty() && dispatches.is_empty() {
                return;
            }
            for request in requests {
                let progress = match &request {
                    Request::Propose { entry, .. } => apply(&mut self.replicas, entry),
                    Request::Read { .. } => self.state().progress(),
                };
                self.executor.step(Event::Answer(request, Some(progress)));
            }
            for dispatch in dispatches {
                self.receive(dispatch);
            }
        }
    }

    fn receive(&mut self, Dispatch { delivery, notice }: Dispatch) {
        let connection = self.connections.entry(delivery.client).or_default();
        if let Some(((session, _), notice)) = connection.session.as_mut().zip(notice) {
            session.handle(notice);
        }
        connection.delivered_bytes += delivery.bytes.len() as u64;
        connection.unread.extend(delivery.bytes);

        if delivery.close.is_some() {
            self.disconnect(delivery.client);
        }
    }
}
