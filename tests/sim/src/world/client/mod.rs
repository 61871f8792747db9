//! Simulated clients: programs that use `kv-client`. Its calls are the shipped code; [`calls`] carries out their actions over the
//! simulated clock and [`network`], and [`results`] checks what they return.
//!
//! A client has one operation at a time. Some share the state of the library, as the tasks of one program do.

mod calls;
mod network;
mod reading;
mod results;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;

use bytes::Bytes;
use kv_client::ClientConfig;
use kv_client::internal::{Call, ClientState};
use kv_store::auth::ROOT;
use kv_store::{Item, LeaseId, Refusal, Revision};
use raft_node::ConnectionId;

use self::reading::Reading;
use crate::checkers::pins::StoreId;
use crate::checkers::rights::user_of;
use crate::checkers::writes::WriteId;
use crate::node::address_of;
use crate::random::Random;
use crate::scenario::Scenario;
use crate::time::{MILLIS, SECONDS, Time};
use crate::workload::Request;

/// Within this time the operations of a client begin, if the servers let it.
const PACE: Time = 32 * SECONDS;
/// The timeout of a client that has no reason to hurry.
const PATIENT: Time = 5 * SECONDS;

/// A client.
#[derive(Debug)]
pub(crate) struct Client {
    random: Random,
    program: Rc<Program>,
    operation: Option<Operation>,
    /// The read that its next operations continue.
    reading: Option<Reading>,
    pub(crate) operations_left: u64,
    /// The mean pause between two operations.
    interval: Time,
    /// The connection to each server, and to which process.
    connections: BTreeMap<usize, (ConnectionId, u64)>,
    next_request: u64,
    suspended_since: Option<Time>,
    /// Timers of earlier waits do nothing.
    serial: u64,
    /// How many unique numbers it has used.
    uniques: u64,
    index: u64,
    /// What it last saw at each key.
    seen: BTreeMap<Bytes, Bytes>,
    /// The accounts of the bank, as it last saw them.
    bank: Vec<Item>,
    /// The lease that it has requested last.
    lease: Option<LeaseId>,
    /// The server of the attempt in progress.
    server: usize,
    /// The server of the next attempt, whatever its address.
    next_server: Option<usize>,
    /// Whether its last operation was done.
    pub(crate) last_was_done: bool,
}

/// A program that uses the library, with one client or more.
#[derive(Debug)]
struct Program {
    library: ClientState,
    /// The name in its certificate, in a run with users.
    user: &'static str,
    is_one_shot: bool,
    timeout: Time,
    /// How long its machine was suspended: its clock does not count that.
    suspended: Cell<Time>,
    /// The newest revision in a result.
    newest: Cell<Revision>,
}

/// An operation in progress.
#[derive(Debug)]
struct Operation {
    request: Request,
    /// Whether it is sent in the form of [`kv_store::ops`].
    is_op: bool,
    key: Bytes,
    call: Call,
    waits_for: Waits,
    requests: u32,
    /// The requests that were sent to a running server.
    visits: Vec<Visit>,
    /// The envelope that was sent last.
    write: Option<WriteId>,
    /// The store's refusal, if that was the last response.
    refusal: Option<Refusal>,
    /// Whether the last response said that the feature level is too low.
    is_too_early: bool,
    /// When it began, as the checkers count.
    called: u64,
    /// What all clients, and this program, knew when it began.
    floor: Revision,
    newest: Revision,
    /// How many changes of rights were committed when it began.
    changes: usize,
    /// The caller leaves after the first request without a response.
    is_impatient: bool,
    /// The server that every address leads to.
    only: Option<usize>,
}

/// A server, as it was when a request was sent to it.
#[derive(Clone, Copy, Debug)]
struct Visit {
    store: StoreId,
    oldest: Revision,
}

/// What the driver of a call waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Waits {
    /// A server that does not accept the connection.
    Connection,
    /// The response to a request, from this process.
    Response { id: u64, node: usize, process: u64 },
    /// The end of a pause.
    Pause,
}

/// The clients of a run.
pub(crate) fn clients(scenario: &Scenario) -> Vec<Client> {
    let mut clients: Vec<Client> = Vec::new();
    for index in 0..scenario.clients as u64 {
        let mut random = Random::new(scenario.seed, 100 + index);
        let timeout = random.pick(&[400 * MILLIS, SECONDS, 2 * SECONDS, 4 * SECONDS]);
        let is_one_shot = random.chance(250);
        let shared = clients.last().filter(|_| random.chance(500)).map(|before| Rc::clone(&before.program));
        let program =
            shared.unwrap_or_else(|| Program::start(scenario, &mut random, timeout, is_one_shot, user_of(index)));
        clients.push(Client::new(index, random, program, scenario));
    }
    clients
}

impl Client {
    fn new(index: u64, random: Random, program: Rc<Program>, scenario: &Scenario) -> Self {
        let share = scenario.operations.div_ceil(scenario.clients as u64);
        Self {
            random,
            program,
            operation: None,
            reading: None,
            operations_left: share,
            interval: PACE / share.max(1),
            connections: BTreeMap::new(),
            next_request: 1,
            suspended_since: None,
            serial: 0,
            uniques: 0,
            index,
            seen: BTreeMap::new(),
            bank: Vec::new(),
            lease: None,
            server: 0,
            next_server: None,
            last_was_done: false,
        }
    }

    pub(crate) const fn is_idle(&self) -> bool {
        self.operation.is_none() && self.reading.is_none() && self.suspended_since.is_none()
    }

    /// The program was started again as root, with a timeout for a cluster in good health.
    fn restart(&mut self, scenario: &Scenario, timeout: Time) {
        self.program = Program::start(scenario, &mut self.random, timeout, false, ROOT);
        self.connections.clear();
        self.suspended_since = None;
    }

    fn unique(&mut self) -> u64 {
        self.uniques += 1;
        (self.index + 1) * 1_000_000 + self.uniques
    }
}

impl Operation {
    /// Counts a request. Whether there was one before.
    const fn is_retried(&mut self) -> bool {
        self.requests += 1;
        self.requests > 1
    }
}

impl Program {
    fn start(
        scenario: &Scenario,
        random: &mut Random,
        timeout: Time,
        is_one_shot: bool,
        user: &'static str,
    ) -> Rc<Self> {
        let first = random.index(scenario.nodes);
        let endpoints = (0..scenario.nodes).map(|index| address_of((first + index) % scenario.nodes));
        let config = ClientConfig { timeout: std::time::Duration::from_nanos(timeout), ..ClientConfig::new(endpoints) };
        let library = ClientState::new(config, is_one_shot, random.wide()).expect("the configuration is valid");
        Rc::new(Self { library, user, is_one_shot, timeout, suspended: Cell::new(0), newest: Cell::new(Revision(0)) })
    }
}
