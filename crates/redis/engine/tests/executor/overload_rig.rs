//! An executor whose log has a capacity, in virtual time, and clients that may give up.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use redis_engine::{
    Anybody, ClientEvent, ClientId, Dispatch, Event, Executor, InputBudget, Peer, Request, Session, SessionId,
    Settings, Setup,
};
use redis_resp::Reply;
use redis_state::{Entry, State};

use crate::commits::TestClock;
use crate::support::text;

pub(crate) const BYTES_PER_SECOND: usize = 200_000;
const TICK: Duration = Duration::from_millis(10);
const ROUND_TRIP: Duration = Duration::from_millis(30);

/// Its words have no spaces, except for those in `'`.
fn encode(requests: &str) -> Vec<u8> {
    let mut bytes = Vec::new();
    for request in requests.split("; ") {
        let words_of = |(index, part): (usize, _)| {
            if index % 2 == 1 { vec![part] } else { str::split_whitespace(part).collect() }
        };
        let words = Vec::from_iter(request.split('\'').enumerate().flat_map(words_of));
        redis_resp::encode_request(&words, &mut bytes);
    }
    bytes
}

/// One pipeline on a connection of its own.
pub(crate) struct Call {
    requests: usize,
    received: Vec<u8>,
    has_left: bool,
    /// When the last reply has arrived.
    pub(crate) answered_at: Option<Duration>,
}

impl Call {
    pub(crate) fn replies(&self) -> String {
        text(&self.received)
    }

    fn is_complete(&self) -> bool {
        let mut rest = &*self.received;
        let replies = std::iter::from_fn(|| {
            let (_, size_bytes) = Reply::decode(rest).unwrap()?;
            rest = &rest[size_bytes..];
            Some(())
        });
        replies.count() == self.requests
    }
}

pub(crate) struct Rig {
    pub(crate) executor: Executor,
    state: State,
    clock: TestClock,
    /// The requests to the node, each with the time of its answer.
    asked: VecDeque<(Duration, Request)>,
    busy_until: Duration,
    pub(crate) calls: BTreeMap<ClientId, Call>,
    timeouts: BTreeSet<(Duration, ClientId)>,
}

impl Rig {
    pub(crate) fn new(settings: Settings) -> Self {
        let mut state = State::default();
        let clock = TestClock::default();
        let epoch = state.apply(&Entry::Begin.encode()).epoch;
        let setup = Setup { patience: Some(Duration::ZERO), ..Setup::default() };

        Self {
            executor: Executor::start(state.draft(epoch).unwrap(), settings, Box::new(clock.clone()), 1, setup),
            state,
            clock,
            asked: VecDeque::new(),
            busy_until: Duration::ZERO,
            calls: BTreeMap::new(),
            timeouts: BTreeSet::new(),
        }
    }

    pub(crate) fn now(&self) -> Duration {
        self.clock.now.get()
    }

    /// Sends requests on a new connection, which its client closes if they take longer than `timeout`.
    pub(crate) fn call(&mut self, requests: &str, timeout: Duration) -> ClientId {
        let id = ClientId(self.calls.len() as u64);
        let count = requests.split("; ").count();
        self.calls.insert(id, Call { requests: count, received: Vec::new(), has_left: false, answered_at: None });
        self.timeouts.insert((self.now() + timeout, id));

        let peer = Peer { address: ([127, 0, 0, 1], 1).into(), user: Arc::new(Anybody) };
        let (ticket, _) = Session::new(SessionId { gateway: 1, connection: id.0 }, InputBudget::within(0)).attach(1);
        self.executor.step(Event::Client(id, ClientEvent::opened(peer, Some(ticket))));
        self.executor.step(Event::Client(id, ClientEvent::Input(encode(requests).as_slice().into())));
        self.flush();
        id
    }

    /// The same, and waits for the replies. They are missing after a timeout.
    pub(crate) fn ask(&mut self, requests: &str, timeout: Duration) -> String {
        let id = self.call(requests, timeout);
        while self.calls[&id].answered_at.is_none() && !self.calls[&id].has_left {
            self.pass(TICK);
        }
        self.calls[&id].replies()
    }

    pub(crate) fn pass(&mut self, time: Duration) {
        let end = self.now() + time;
        while self.now() < end {
            let now = end.min(self.now() + TICK);
            self.clock.now.set(now);

            self.answer_due(now);
            self.time_out_due(now);
            self.flush();
        }
    }

    fn answer_due(&mut self, now: Duration) {
        while let Some((_, request)) = self.asked.pop_front_if(|(due, _)| *due <= now) {
            if let Request::Propose { entry, .. } = &request {
                self.state.apply(entry);
            }
            self.executor.step(Event::Answer(request, Some(self.state.progress())));
        }
    }

    fn time_out_due(&mut self, now: Duration) {
        for (_, id) in self.timeouts.extract_if(..=(now, ClientId(u64::MAX)), |_| true) {
            self.calls.get_mut(&id).unwrap().has_left = true;
            self.executor.step(Event::Client(id, ClientEvent::InputEnded));
        }
    }

    fn flush(&mut self) {
        let now = self.now();
        let actions = self.executor.work();

        for request in actions.requests {
            let mut due = now + ROUND_TRIP;
            if let Request::Propose { entry, .. } = &request {
                let takes = Duration::from_secs_f64(entry.len() as f64 / BYTES_PER_SECOND as f64);
                self.busy_until = self.busy_until.max(now) + takes;
                due = self.busy_until + ROUND_TRIP;
            }
            self.asked.insert(self.asked.partition_point(|(other, _)| *other <= due), (due, request));
        }

        for Dispatch { delivery, .. } in actions.dispatches {
            let call = self.calls.get_mut(&delivery.client).unwrap();
            if !call.has_left && !delivery.bytes.is_empty() {
                call.received.extend(delivery.bytes);
                call.answered_at = call.is_complete().then_some(now);
            }
            if delivery.close.is_some() {
                self.executor.step(Event::Client(delivery.client, ClientEvent::Closed));
            }
        }
    }
}
