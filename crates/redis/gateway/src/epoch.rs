//! The executor as an upstream: it runs for one epoch, on the leader.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use redis_engine::{
    Arrival, ClientEvent, ClientId, Event, Executor, Mode, Peer, Reason, Request, Round, Settings, Setup, Statistics,
    User,
};
use redis_state::{Entry, Progress, State};
use tokio::sync::watch;
use tokio::task::{JoinSet, yield_now};
use tokio::time::{Instant, sleep_until, timeout};
use tracing::info;

use crate::clock::{ExecutorClock, SystemClock};
use crate::closed::{Closed, DISK_HAS_SPACE, EPOCH_ENDED};
use crate::host::NodeHost;
use crate::node::{self, Caller, Node, Route, View};
use crate::upstream::{self, Events, MAX_EVENTS, Mailbox, Opening, Settled};

/// How long an executor whose node has lost the leadership waits for the commit of what it has run.
const DRAIN_LIMIT: Duration = Duration::from_millis(500);
/// How long a node that stops waits for its workers to keep their jobs.
const HANDOVER_LIMIT: Duration = Duration::from_millis(1_500);
/// The round trips on top of those: for the entries in flight and for those that wait, with some to spare.
const DRAIN_ROUND_TRIPS: u32 = 4;
/// The same, after those in which the last jobs reach their workers.
const HANDOVER_ROUND_TRIPS: u32 = 4 + DRAIN_ROUND_TRIPS;
/// How often the usage of connections is passed on while it may change.
const USAGE_INTERVAL: Duration = Duration::from_millis(250);
/// For how long after a pause no pipeline loses its turn. That is enough for what the sockets have held.
const IN_ORDER_TIME: Duration = Duration::from_millis(100);
/// How long it sleeps when nothing is due.
const IDLE: Duration = Duration::from_secs(3_600);

/// The result of something that the executor has asked for.
enum Answer {
    Node(Request, Option<Progress>),
    Login(ClientId, Result<Arc<dyn User>, Bytes>),
    Hold(Option<Box<dyn Send>>),
}

pub(crate) struct Epoch<N> {
    node: Rc<N>,
    /// The part that this node's own sessions have in common.
    gateway: u64,
    executor: Executor,
    clock: SystemClock,
    connections: BTreeMap<ClientId, (Caller, Rc<Mailbox>)>,
    /// `None` for a sentinel, which has no successor.
    pub(crate) settled: Option<Settled>,
    answers: JoinSet<Answer>,
    closed: Arc<Closed>,
    /// Whether the disk was too full to begin an epoch, so that the executor only reads.
    is_read_only: bool,
    /// Keeps a planned transfer waiting until the executor is ready for it.
    hold: Option<Box<dyn Send>>,
    is_handing_over: bool,
    is_stopping: bool,
    /// Whether the node was told that a client waits for replicas.
    awaits_replicas: bool,
    /// When the usage of connections may be passed on again.
    next_usages: Instant,
    /// What the gateway reports, and what it had counted before this epoch; `None` after its end.
    statistics: Option<(Arc<Mutex<Statistics>>, Statistics)>,
}

impl<N: Node> Epoch<N> {
    /// Begins the next epoch; `None` if that fails.
    pub(crate) async fn begin(
        node: &Rc<N>,
        gateway: u64,
        settings: &Settings,
        statistics: &Arc<Mutex<Statistics>>,
        closed: &Arc<Closed>,
    ) -> Option<Self> {
        node.prepare_to_serve().await?;
        let hold = node.hold_leadership().await;
        let clock = SystemClock { start: Instant::now() };
        let is_read_only = node.condition().is_disk_full;
        let is_sentinel = node.mode() == Mode::Sentinel;

        let draft = if is_sentinel {
            State::default().read_only_draft()
        } else if is_read_only {
            let draft = node.read_only_draft().await?;
            info!("executing only the reads of Redis clients, because the disk is full");
            draft
        } else {
            let epoch = node.propose(Entry::Begin.encode()).await?.epoch;
            let draft = node.draft(epoch).await?;
            info!(epoch, "executing the commands of Redis clients");
            draft
        };

        let setup = Setup {
            mode: node.mode(),
            appearance: node.appearance(),
            is_read_only: is_read_only || is_sentinel,
            patience: (!is_sentinel).then(|| node::patience(&**node)),
        };
        let seed = getrandom::u64().unwrap_or_default() ^ draft.sealed().epoch;
        let corrected = Box::new(ExecutorClock::new(clock, Rc::clone(node)));
        let mut executor = Executor::start(draft, settings.clone(), corrected, seed, setup);
        executor.step(Event::ElectionTimeout(*node.election_timeout().start()));
        executor.step(Event::Host(Box::new(NodeHost { node: Rc::clone(node), closed: Arc::clone(closed) })));
        let settled = (!is_sentinel).then(|| Settled::new(executor.settled().into()));

        let statistics = (Arc::clone(statistics), *statistics.lock().unwrap_or_else(PoisonError::into_inner));
        Some(Self {
            node: Rc::clone(node),
            gateway,
            executor,
            clock,
            connections: BTreeMap::new(),
            settled,
            answers: JoinSet::new(),
            closed: Arc::clone(closed),
            is_read_only,
            hold,
            is_handing_over: false,
            is_stopping: false,
            awaits_replicas: false,
            next_usages: clock.start,
            statistics: Some(statistics),
        })
    }

    /// Serves connections until the epoch is over, and returns why.
    pub(crate) async fn serve(&mut self, events: &mut Events) -> Reason {
        let can_write_again = |epoch: &Self| epoch.is_read_only && !epoch.node.condition().is_disk_full;
        self.run_until(events, can_write_again).await;
        if can_write_again(self) { DISK_HAS_SPACE } else { EPOCH_ENDED }
    }

    /// Serves them until the node can stop without a job being repeated.
    pub(crate) async fn prepare_to_stop(&mut self, events: &mut Events) {
        self.is_stopping = true;
        let limit = HANDOVER_LIMIT + self.executor.round_trip() * HANDOVER_ROUND_TRIPS;
        let _ = timeout(limit, self.run_until(events, |epoch| epoch.executor.is_ready_to_hand_over())).await;
    }

    /// Executes nothing more, and ends the epoch when what has run is committed, or cannot be soon.
    pub(crate) async fn drain(&mut self, events: &mut Events, reason: Reason) {
        self.executor.step(Event::Deposed);
        let limit = DRAIN_LIMIT + self.executor.round_trip() * DRAIN_ROUND_TRIPS;
        let _ = timeout(limit, self.run_until(events, |_| false)).await;
        self.report_statistics(Statistics { clients: 0, blocked_clients: 0, ..self.executor.statistics() });
        self.statistics = None;
        self.answers = JoinSet::new();
        self.hold = None;
        self.executor.step(Event::Ended(reason));
        self.request_replicas();
        self.report_requests();
    }

    /// Delivers the rest of what is committed. The next upstream need not wait for that.
    pub(crate) async fn finish(mut self, mut events: Events) {
        self.run_until(&mut events, |epoch| epoch.connections.is_empty()).await;
    }

    /// Also returns when the epoch is over. It may be cancelled at any time.
    async fn run_until(&mut self, events: &mut Events, is_done: impl Fn(&Self) -> bool) {
        let (mut view, mut arrived) = (self.node.view(), Vec::new());
        self.follow(&mut view);
        let mut timer = std::pin::pin!(sleep_until(Instant::now()));
        loop {
            self.executor.step(Event::Reporting(self.node.reporting()));
            self.keep_order_after_pause();
            let round = self.executor.work();
            self.report_requests();
            self.carry_out(round);
            self.request_replicas();
            self.report_statistics(self.executor.statistics());
            if self.executor.is_ready_to_hand_over() {
                self.hold = None;
            }
            if self.executor.is_over() || is_done(self) {
                return;
            }
            let now = Instant::now();
            let executor_due = self.executor.next_wakeup().map_or(now + IDLE, |due| self.clock.start + due);
            let due = self.report_usages(now).map_or(executor_due, |usages_due| usages_due.min(executor_due));
            // Moving a timer costs more than waking once for nothing.
            if due < timer.deadline() || timer.is_elapsed() {
                timer.as_mut().reset(due);
            }
            tokio::select! {
                biased;
                Some(Ok(answer)) = self.answers.join_next() => self.handle_answer(answer),
                Ok(()) = view.changed() => self.follow(&mut view),
                1.. = events.recv_many(&mut arrived, MAX_EVENTS), if !self.executor.is_congested() => {}
                // The timer would round up to a millisecond, which is a whole round.
                () = yield_now(), if due <= Instant::now() => {}
                () = &mut timer => {}
            }
            if let Some(quota_bytes) = self.node.quota_bytes() {
                self.executor.step(Event::QuotaBytes(quota_bytes));
            }
            while let Some(Ok(answer)) = self.answers.try_join_next() {
                self.handle_answer(answer);
            }
            // An answer may have made room, which the next round would fill again before any other client is heard.
            if arrived.is_empty() && !self.executor.is_congested() {
                arrived.extend(std::iter::from_fn(|| events.try_recv().ok()));
            }
            arrived.drain(..).for_each(|(id, event)| self.handle_event(id, event));
        }
    }

    /// A pipeline that has waited through a pause may have timed out, and its client's next write must not run in the middle of it.
    fn keep_order_after_pause(&mut self) {
        self.executor.keep_turn_if(|id| {
            let awake = self.connections.get(&id).and_then(|(_, mailbox)| mailbox.time_since_pause());
            awake.is_some_and(|awake| awake < IN_ORDER_TIME)
        });
    }

    fn request_replicas(&mut self) {
        if self.awaits_replicas != self.executor.awaits_replicas() {
            self.awaits_replicas = !self.awaits_replicas;
            self.node.follow_replicas_closely(self.awaits_replicas);
        }
    }

    fn follow(&mut self, view: &mut watch::Receiver<View>) {
        let cluster = view.borrow_and_update().cluster.clone();
        self.executor.step(Event::Cluster(Box::new((cluster, self.node.topology()))));
        self.executor.step(Event::Replicas(self.node.replicas()));
        let condition = self.node.condition();
        self.executor.step(Event::DiskFull(condition.is_disk_full));

        let has_ended = self.statistics.is_none();
        let still_leads = matches!(view.borrow().route, Route::Own { .. }) && !has_ended;
        if condition.is_handing_over || self.is_stopping {
            self.is_handing_over = true;
            let leaving_gateway = (condition.is_leaving || self.is_stopping).then_some(self.gateway);
            self.executor.step(Event::HandoverPlanned { leaving_gateway });
        } else if still_leads && std::mem::take(&mut self.is_handing_over) {
            self.executor.step(Event::HandoverCancelled);
            let node = Rc::clone(&self.node);
            self.answers.spawn_local(async move { Answer::Hold(node.hold_leadership().await) });
        }
    }

    fn carry_out(&mut self, Round { requests, dispatches, logins, closures }: Round) {
        // Tasks start in the order of their creation. So the entries stay in order, and travel while the replies are written.
        for request in requests {
            let node = Rc::clone(&self.node);
            self.answers.spawn_local(async move {
                let progress = match &request {
                    Request::Propose { entry, .. } => node.propose(entry.clone()).await,
                    Request::Read { .. } => node.read().await,
                };
                Answer::Node(request, progress)
            });
        }

        for dispatch in dispatches {
            if let Some((_, mailbox)) = self.connections.get(&dispatch.delivery.client) {
                mailbox.add(dispatch);
            }
        }
        if let Some(settled) = &self.settled {
            settled.set(self.executor.settled());
        }

        for (reason, closures) in closures {
            self.closed.add(reason, closures);
        }
        for login in logins {
            if let Some((caller, _)) = self.connections.get(&login.client) {
                let (node, caller) = (Rc::clone(&self.node), caller.clone());
                self.answers.spawn_local(async move { Answer::Login(login.client, node.log_in(caller, login).await) });
            }
        }
    }

    fn handle_answer(&mut self, answer: Answer) {
        match answer {
            Answer::Node(request, progress) => self.executor.step(Event::Answer(request, progress)),
            Answer::Login(id, result) => self.executor.step(Event::Client(id, ClientEvent::LoggedIn(result))),
            Answer::Hold(hold) => self.hold = hold,
        }
    }

    fn handle_event(&mut self, id: ClientId, event: upstream::Event) {
        let event = match event {
            upstream::Event::Opened(opening) => self.admit(id, *opening),
            upstream::Event::Input(bytes) => ClientEvent::Input(bytes),
            upstream::Event::InputEnded => ClientEvent::InputEnded,
            upstream::Event::Written { bytes, has_arrived } => ClientEvent::Written { bytes, has_arrived },
            upstream::Event::ReplyWindow(bytes) => ClientEvent::ReplyWindow(bytes),
            upstream::Event::Lost => ClientEvent::Lost,
            upstream::Event::Closed => ClientEvent::Closed,
            upstream::Event::Leaving(all) => {
                return all.into_iter().for_each(|id| self.executor.step(Event::Client(id, ClientEvent::Leaving)));
            }
        };

        if matches!(event, ClientEvent::Lost | ClientEvent::Closed) {
            self.connections.remove(&id);
        }
        self.executor.step(Event::Client(id, event));
    }

    fn admit(&mut self, id: ClientId, Opening { caller, entrance, ticket, mailbox }: Opening) -> ClientEvent {
        let peer = Peer { address: caller.address, user: self.node.user(&caller) };
        self.connections.insert(id, (caller, mailbox));
        ClientEvent::Opened(Box::new(Arrival { peer, ticket, entrance }))
    }

    fn report_requests(&mut self) {
        if let Some(report) = self.executor.take_report() {
            self.node.report(report);
        }
    }

    /// Passes on the usage of connections. If it is too early for that, it returns when to try again.
    fn report_usages(&mut self, now: Instant) -> Option<Instant> {
        if now < self.next_usages {
            return Some(self.next_usages);
        }
        self.next_usages = now + USAGE_INTERVAL;
        for (id, usage) in self.executor.take_usages() {
            if let Some((_, mailbox)) = self.connections.get(&id) {
                mailbox.add_usage(id, usage);
            }
        }
        None
    }

    fn report_statistics(&self, own: Statistics) {
        let Some((shared, before)) = &self.statistics else { return };
        *shared.lock().unwrap_or_else(PoisonError::into_inner) = Statistics {
            commands: before.commands + own.commands,
            errors: before.errors + own.errors,
            expired_keys: before.expired_keys + own.expired_keys,
            returned_elements: before.returned_elements + own.returned_elements,
            ..own
        };
    }
}
