//! A test bench: an executor whose log commits at once, with a clock that the test moves. A follower applies the same entries,
//! and must have the same state after each.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use redis_state::{Entry, FIELD_EXPIRY_LEVEL, Progress, State};

use crate::batches::Request;
use crate::environment::{Anybody, ClientId, Clock, Peer, Settings, User};
use crate::executor::{Actions, Executor};
use crate::server::Login;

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
    replicas: [State; 2],
    settings: Settings,
    clock: ManualClock,
    /// What each connection has not read yet, and how much it has read.
    connections: BTreeMap<ClientId, (Vec<u8>, u64)>,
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

fn begin(replicas: &mut [State; 2], settings: &Settings, clock: &ManualClock) -> Executor {
    let epoch = apply(replicas, &Entry::Begin.encode()).epoch;
    let [leader, _] = replicas;
    Executor::new(leader.draft(epoch).expect("it has just begun"), settings.clone(), Box::new(clock.clone()), epoch)
}

impl Bench {
    /// Starts with empty databases, 1,700,000,000 seconds after 1970.
    #[must_use]
    pub fn new(settings: Settings) -> Self {
        let clock = ManualClock(Rc::new(Cell::new(Duration::from_secs(1_700_000_000))));
        let mut replicas: [State; 2] = Default::default();
        replicas.iter_mut().for_each(|replica| replica.set_feature_level(FIELD_EXPIRY_LEVEL));
        let executor = begin(&mut replicas, &settings, &clock);
        Self {
            executor,
            logins: Vec::new(),
            closed: BTreeSet::new(),
            replicas,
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

    /// Sets the feature level, which is the highest at first.
    #[doc(hidden)]
    pub fn set_feature_level(&mut self, level: u32) {
        self.replicas.iter_mut().for_each(|replica| replica.set_feature_level(level));
    }

    /// Opens a connection that may do everything.
    pub fn connect(&mut self) -> ClientId {
        self.connect_as(Arc::new(Anybody))
    }

    /// Opens a connection of this user.
    pub fn connect_as(&mut self, user: Arc<dyn User>) -> ClientId {
        let id = ClientId(self.connections.len() as u64 + 1);
        self.connections.insert(id, Default::default());
        self.executor
            .handle_connected(id, Peer { address: SocketAddr::from((Ipv4Addr::LOCALHOST, id.0 as u16)), user });
        id
    }

    /// Sends bytes on a connection, and reads all that it has received since it last did.
    pub fn send(&mut self, id: ClientId, bytes: &[u8]) -> Vec<u8> {
        self.executor.handle_input(id, bytes.into());
        self.settle();
        let mut received = Vec::new();
        while let pages @ [_, ..] = &*self.read_once(id) {
            received.extend_from_slice(pages);
        }
        received
    }

    /// Reads what was delivered to a connection so far. Of a long reply, that is a few pages.
    #[doc(hidden)]
    pub fn read_once(&mut self, id: ClientId) -> Vec<u8> {
        let (unread, read_bytes) = self.connections.entry(id).or_default();
        let received = std::mem::take(unread);
        *read_bytes += received.len() as u64;
        self.executor.handle_written(id, *read_bytes);
        self.settle();
        received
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

    /// Carries out the executor's actions until it has none.
    pub fn settle(&mut self) {
        loop {
            let Actions { requests, deliveries, logins } = self.executor.flush();
            self.logins.extend(logins);
            if requests.is_empty() && deliveries.is_empty() {
                return;
            }
            for request in requests {
                let progress = match &request {
                    Request::Propose { entry, .. } => apply(&mut self.replicas, entry),
                    Request::Read { .. } => self.state().progress(),
                };
                self.executor.handle_answer(&request, Some(progress));
            }
            for delivery in deliveries {
                self.connections.entry(delivery.client).or_default().0.extend(delivery.bytes);
                if delivery.close.is_some() && self.closed.insert(delivery.client) {
                    self.executor.handle_disconnected(delivery.client);
                }
            }
        }
    }
}
