//! Nothing leaves before it is true. These tests play the node, and answer the executor's requests one by one.

use std::cell::Cell;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;
use redis_engine::{
    Anybody, ClientEvent, ClientId, Clock, Dispatch, Event, Executor, InputBudget, Peer, Request, Session, SessionId,
    Settings, Setup,
};
use redis_state::{Entry, State};

use crate::support::{lines, text};

/// Shows the time, and then moves on by its step.
#[derive(Clone, Debug, Default)]
pub(crate) struct TestClock {
    pub(crate) now: Rc<Cell<Duration>>,
    pub(crate) step: Rc<Cell<Duration>>,
}

impl Clock for TestClock {
    fn wall(&self) -> Duration {
        self.now.get()
    }

    fn monotonic(&self) -> Duration {
        self.now.replace(self.now.get() + self.step.get())
    }
}

pub(crate) struct Node {
    pub(crate) executor: Executor,
    state: State,
    pub(crate) clock: TestClock,
    /// Those that are not answered yet.
    pub(crate) requests: Vec<Request>,
    received: [Vec<u8>; 2],
    pub(crate) credit_bytes: [usize; 2],
}

impl Node {
    pub(crate) fn new() -> Self {
        Self::with(Settings::default())
    }

    pub(crate) fn with(settings: Settings) -> Self {
        let (mut state, clock) = (State::default(), TestClock::default());
        clock.now.set(Duration::from_secs(1));
        let epoch = state.apply(&Entry::Begin.encode()).epoch;
        let budget = InputBudget::within(settings.buffer_bytes);

        let setup = Setup { patience: Some(Duration::ZERO), ..Setup::default() };
        let mut executor = Executor::start(state.draft(epoch).unwrap(), settings, Box::new(clock.clone()), 1, setup);
        for id in 0..2 {
            let peer = Peer { address: SocketAddr::from(([127, 0, 0, 1], 1)), user: Arc::new(Anybody) };
            let (ticket, _) = Session::new(SessionId { gateway: 1, connection: id }, Rc::clone(&budget)).attach(1);
            executor.step(Event::Client(ClientId(id), ClientEvent::opened(peer, Some(ticket))));
        }
        Self { executor, state, clock, requests: Vec::new(), received: Default::default(), credit_bytes: [0; 2] }
    }

    pub(crate) fn flush(&mut self) {
        let actions = self.executor.work();
        self.requests.extend(actions.requests);
        for Dispatch { delivery, .. } in actions.dispatches {
            self.credit_bytes[delivery.client.0 as usize] += delivery.credit_bytes;
            self.received[delivery.client.0 as usize].extend(delivery.bytes);
        }
    }

    pub(crate) fn send(&mut self, client: u64, requests: &str) {
        self.executor.step(Event::Client(ClientId(client), ClientEvent::Input(lines(requests).as_slice().into())));
        self.flush();
    }

    /// Carries out a request, and reports the result to the executor unless `is_answer_lost`.
    fn carry_out(&mut self, index: usize, is_answer_lost: bool) {
        let request = self.requests.remove(index);
        let progress = match &request {
            Request::Propose { entry, .. } => self.state.apply(entry),
            Request::Read { .. } => self.state.progress(),
        };
        self.executor.step(Event::Answer(request, (!is_answer_lost).then_some(progress)));
        self.flush();
    }

    pub(crate) fn succeed(&mut self, index: usize) {
        self.carry_out(index, false);
    }

    fn fail(&mut self, index: usize) {
        self.executor.step(Event::Answer(self.requests.remove(index), None));
        self.flush();
    }

    pub(crate) fn wait(&mut self) {
        self.clock.now.set(self.executor.next_wakeup().unwrap());
        self.flush();
    }

    pub(crate) fn settle(&mut self) {
        while !self.requests.is_empty() {
            self.succeed(0);
        }
    }

    pub(crate) fn take(&mut self, client: usize) -> String {
        text(&std::mem::take(&mut self.received[client]))
    }

    /// The requests: the number of a part, or 0 for a read.
    fn asked(&self) -> Vec<u64> {
        self.requests.iter().map(|it| if let Request::Propose { part, .. } = it { *part } else { 0 }).collect()
    }
}

#[test]
fn replies_errors_and_messages_wait_for_their_batch() {
    let mut node = Node::new();
    node.send(1, "SUBSCRIBE news");
    node.settle();
    node.take(1);
    node.send(0, "SET a x; INCR a; PUBLISH news hello");
    node.flush();
    assert_eq!((node.asked(), node.take(0), node.take(1)), (vec![1], String::new(), String::new()));
    node.succeed(0);
    assert_eq!(node.take(0), "+OK -ERR value is not an integer or out of range :1");
    assert_eq!(node.take(1), "*3 message news hello");
}

#[test]
fn a_read_writes_nothing_and_needs_a_confirmation_that_begins_after_it() {
    let mut node = Node::new();
    node.send(0, "GET a");
    node.send(1, "GET a");
    assert_eq!((node.asked(), node.take(0)), (vec![0], String::new()));
    node.succeed(0);
    assert_eq!((node.asked(), node.take(0), node.take(1)), (vec![0], "$-1".into(), String::new()));
    node.succeed(0);
    assert_eq!((node.asked(), node.take(1), node.state.progress().parts), (vec![], "$-1".into(), 0));
}

#[test]
fn a_read_of_an_uncommitted_write_waits_for_that_too() {
    let mut node = Node::new();
    node.send(0, "SET a 1");
    node.send(1, "GET a");
    assert_eq!(node.asked(), [1, 0]);
    node.succeed(1);
    assert_eq!(node.take(1), "");
    node.succeed(0);
    assert_eq!(node.take(1), "1");
}

#[test]
fn a_later_write_confirms_a_read() {
    let mut node = Node::new();
    node.send(0, "GET a");
    node.send(1, "SET a 1");
    node.succeed(1);
    assert_eq!((node.take(0), node.take(1)), ("$-1".into(), "+OK".into()));
}

#[test]
fn a_fenced_epoch_releases_nothing() {
    for request in ["GET a", "SET a 1", "nonsense"] {
        let mut node = Node::new();
        node.send(0, request);
        node.state.apply(&Entry::Begin.encode());
        node.settle();
        node.send(1, "SET b 1");
        assert!(node.executor.is_over());
        assert_eq!((node.asked(), node.take(0), node.state.tree().len()), (vec![], String::new(), 0), "{request}");
    }
}

#[test]
fn failed_requests_are_repeated_after_a_pause() {
    for (request, reply) in [("INCR a", ":1"), ("GET a", "$-1")] {
        let mut node = Node::new();
        node.send(0, request);
        let asked = node.asked();
        node.fail(0);
        assert_eq!((node.asked(), node.take(0)), (vec![], String::new()));
        node.wait();
        assert_eq!(node.asked(), asked);
        node.settle();
        assert_eq!(node.take(0), reply);
    }
}

#[test]
fn a_proposal_that_has_overtaken_another_is_repeated() {
    let mut node = Node::new();
    node.send(0, "INCR a");
    node.send(0, "INCR a");
    node.succeed(1);
    assert_eq!(node.take(0), "");
    node.succeed(0);
    assert_eq!(node.take(0), ":1");
    node.wait();
    assert_eq!(node.asked(), [2]);
    node.settle();
    assert_eq!(node.take(0), ":2");
}

#[test]
fn a_log_that_takes_nothing_ends_the_epoch_without_an_error() {
    let mut node = Node::new();
    node.send(0, "SET a 1");
    assert!(!node.executor.is_over());
    node.wait();
    assert_eq!((node.executor.is_over(), node.take(0)), (true, String::new()));
}

#[test]
fn draining_answers_what_has_run_and_runs_nothing_more() {
    let mut node = Node::new();
    (0..3).for_each(|_| node.send(0, "INCR a"));
    node.executor.drain();
    node.send(0, "INCR a");
    assert!(!node.executor.is_over());
    node.settle();
    assert_eq!((node.executor.is_over(), node.take(0)), (true, ":1 :2 :3".into()));
}

#[test]
fn a_large_transaction_is_in_the_state_whole_or_not_at_all() {
    let mut node = Node::new();
    node.send(0, "MULTI; SET a 1; SETRANGE b 3000000 x; SETRANGE c 3000000 x; EXEC");
    while node.requests.len() > 1 {
        node.succeed(0);
        assert_eq!((node.state.tree().len(), node.take(0)), (0, String::new()));
    }
    node.settle();
    assert!(node.state.progress().parts > 1);
    assert_eq!(node.state.tree().len(), 3 + 2 * 367 + 1, "three keys, the chunks of two, and the session");

    node.send(1, "DBSIZE; STRLEN c");
    node.settle();
    assert_eq!(node.take(1), ":3 :3000001");
    assert!(node.state.tree().size_bytes() > 6_000_000);
}

#[test]
fn nothing_runs_while_much_waits_for_its_commit() {
    let mut node = Node::new();
    node.send(0, "SETRANGE a 9000000 x; SET b 1");
    assert_eq!((node.executor.is_congested(), node.executor.statistics().commands), (true, 1));
    node.settle();
    assert_eq!((node.executor.is_congested(), node.take(0)), (false, ":9000001 +OK".into()));
}

#[test]
fn under_any_faults_each_reply_comes_once_in_order_and_after_its_commit() {
    for seed in 0..200 {
        let (mut node, mut random) = (Node::new(), Pcg64Mcg::seed_from_u64(seed));
        let (mut sent, mut answered) = (0, 0);
        while answered < 30 {
            let (choice, index) = (random.next_u32() % 8, random.next_u32() as usize % node.requests.len().max(1));
            match choice {
                0..3 if sent < 30 => {
                    sent += 1;
                    node.send(0, &format!("SET {sent} x; DBSIZE"));
                }
                3 => node.send(1, "PING"),
                _ if node.requests.is_empty() => node.executor.next_wakeup().into_iter().for_each(|_| node.wait()),
                4 => node.fail(index),
                _ => node.carry_out(index, choice == 5),
            }
            for reply in node.take(0).split_terminator(' ').filter(|reply| *reply != "+OK") {
                answered += 1;
                assert_eq!(reply, format!(":{answered}"), "seed {seed}");
            }
            assert!(node.state.tree().len() >= answered && !node.executor.is_over(), "seed {seed}");
        }
    }
}

#[test]
fn reads_that_succeed_do_not_hide_a_log_that_takes_nothing() {
    let mut node = Node::new();
    node.send(0, "SET a 1");
    for _ in 0..10 {
        node.clock.now.update(|now| now + Duration::from_secs(1));
        node.send(1, "GET a");
        node.succeed(1);
    }
    assert!(node.executor.is_over());
}

#[test]
fn an_executor_without_an_epoch_reads_only_until_anybody_writes() {
    let mut node = Node::new();
    node.send(0, "RPUSH jobs a b; BLPOP jobs 0");
    node.settle();
    node.send(0, "DEL jobs");
    let Some(Request::Propose { entry: late, .. }) = node.requests.pop() else { panic!("a write is proposed") };

    let clock = Box::new(node.clock.clone());
    let setup = Setup { is_read_only: true, ..Setup::default() };
    node.executor = Executor::start(node.state.read_only_draft(), Settings::default(), clock, 1, setup);
    node.executor.step(Event::Client(
        ClientId(1),
        ClientEvent::opened(Peer { address: ([127, 0, 0, 1], 1).into(), user: Arc::new(Anybody) }, None),
    ));
    node.executor.step(Event::DiskFull(false));
    node.send(1, "LLEN jobs; LPOP jobs");
    assert_eq!(node.asked(), [0]);
    node.settle();
    assert!(node.take(1).starts_with(":1 -MISCONF"));

    node.state.apply(&late);
    node.send(1, "LLEN jobs");
    node.settle();
    assert_eq!((node.executor.is_over(), node.take(1)), (true, String::new()));
}
