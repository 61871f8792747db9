//! The gateway's thread. It has one upstream at a time, which follows the leadership.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use raft_net::Stream;
use redis_engine::{InputBudget, Mode, Reason, Settings, Statistics, Usage};
use tokio::sync::mpsc;
use tokio::task::LocalSet;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;
use tracing::{debug, warn};

use crate::clock::SystemClock;
use crate::closed::{Closed, LEADER_CHANGED, OUT_OF_FILES, refused};
use crate::connection::{self, Connections};
use crate::epoch::Epoch;
use crate::node::{self, Caller, ClientGuard, Node, Route};
use crate::relay::follower::{Leader, Link};
use crate::relay::leader;
use crate::upstream::Switch;

/// The pause before an upstream is tried again while the leader is the same.
const RETRY_AFTER: Duration = Duration::from_millis(10);
/// The first attempt to reach a leader, which may have to begin its epoch, gets twice the node's patience. Each that has timed out
/// doubles that, so many times at most.
const MAX_LINK_DOUBLINGS: u32 = 3;
/// A link whose leader is replaced stays open for this time. If that node is alive, it announces the end of its epoch by then.
const NOTICE_LIMIT: Duration = Duration::from_millis(500);
/// How long a follower that stops keeps its node running, while the leader closes its connections.
const LEAVE_LIMIT: Duration = Duration::from_secs(1);
/// The round trips of the link on top of those two: for the notice, a job's way to its worker, and the commits before and after that.
const LAST_ROUND_TRIPS: u32 = 4;
/// How long clients may take to read long replies when the gateway stops.
const DELIVERY_LIMIT: Duration = Duration::from_secs(3);
/// How long connections may take to write their last replies when the gateway stops.
const STOP_LIMIT: Duration = Duration::from_millis(200);

/// Libraries repeat a command after this code, which is right: it was not executed.
const NO_LEADER: &str = "LOADING raftd has no leader yet; check that a majority of its nodes runs";
const BELOW_LEVEL: &str =
    "LOADING Redis clients need feature level 7, which not all nodes allow yet; see `raftctl status`";

/// A connection for the thread, with something that is dropped when it ends.
enum Arrival {
    Client(Stream, Caller, Box<dyn ClientGuard>),
    Relay(Stream, Box<dyn Send>),
}

/// A guard that only wants to be dropped.
struct Unlisted<G>(G);

impl<G: Send + 'static> ClientGuard for Unlisted<G> {
    fn note_usage(&self, _: Usage) {}
}

/// Serves the Redis clients of one node. Its thread ends when it is stopped or dropped.
#[derive(Debug)]
pub struct Gateway {
    arrivals: mpsc::Sender<Arrival>,
    statistics: Arc<Mutex<Statistics>>,
    closed: Arc<Closed>,
    stopping: CancellationToken,
    /// Cancelled when the thread needs its node no more.
    released: CancellationToken,
    _stops_on_drop: DropGuard,
}

impl Gateway {
    /// Starts the thread. It proposes nothing before a client has connected to some node of the cluster.
    ///
    /// # Errors
    /// If the system refuses the thread.
    pub fn start(node: impl Node, settings: Settings) -> io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().enable_time().build()?;
        let ((arrivals, arrived), stopping) = (mpsc::channel(1_024), CancellationToken::new());
        let statistics = Arc::<Mutex<Statistics>>::default();
        let closed = Arc::<Closed>::default();
        let released = CancellationToken::new();
        let gateway = Self {
            arrivals,
            statistics: Arc::clone(&statistics),
            closed: Arc::clone(&closed),
            stopping: stopping.clone(),
            released: released.clone(),
            _stops_on_drop: stopping.clone().drop_guard(),
        };
        let name = if node.mode() == Mode::Sentinel { "raftd-sentinel" } else { "raftd-redis" };
        let id = getrandom::u64().map_err(|error| io::Error::other(error.to_string()))?;

        let run = move || {
            let switch = Rc::<Switch>::default();
            let shared = Rc::new(Connections {
                gateway: id,
                switch: Rc::clone(&switch),
                budget: InputBudget::within(settings.buffer_bytes),
                closed: Arc::clone(&closed),
                stopping: stopping.clone(),
                patience: node::patience(&node),
                clock: SystemClock { start: Instant::now() },
                contact: RefCell::default(),
            });
            let thread = Thread {
                node: Rc::new(node),
                settings,
                switch,
                shared,
                timed_out_attempts: Cell::new(0),
                statistics,
                closed,
                stopping,
                released,
                former_upstreams: TaskTracker::new(),
                connections: TaskTracker::new(),
            };
            let tasks = LocalSet::new();
            // As a task, it takes its turn among the connections. So the requests that arrive together become one batch.
            let _ = tasks.block_on(&runtime, tasks.spawn_local(thread.run(arrived)));
        };
        std::thread::Builder::new().name(name.to_owned()).stack_size(redis_script::STACK_BYTES).spawn(run)?;
        Ok(gateway)
    }

    /// Serves a client. `guard` is dropped when its connection ends.
    pub async fn serve_client(&self, stream: Stream, caller: Caller, guard: impl Send + 'static) {
        self.serve_listed_client(stream, caller, Unlisted(guard)).await;
    }

    /// The same, and tells `guard` what the client does.
    pub async fn serve_listed_client(&self, stream: Stream, caller: Caller, guard: impl ClientGuard) {
        self.pass(Arrival::Client(stream, caller, Box::new(guard))).await;
    }

    /// Answers a client with this error, and closes its connection. That takes up to a second, on the caller's runtime.
    pub async fn refuse(stream: Stream, error: &str) {
        connection::finish(stream, format!("-{error}\r\n").as_bytes()).await;
    }

    /// The same, and logs and counts it.
    pub async fn refuse_counted(&self, stream: Stream, error: &'static str) {
        if let Some(address) = stream.socket().peer_address() {
            self.closed.add_one(refused(error), address);
        }
        Self::refuse(stream, error).await;
    }

    /// Serves the link of a follower, which begins with [`RELAY_MAGIC`](crate::RELAY_MAGIC). It must come from a peer, because
    /// it vouches for the users of its clients.
    pub async fn serve_relay(&self, stream: Stream, guard: impl Send + 'static) {
        self.pass(Arrival::Relay(stream, Box::new(guard))).await;
    }

    async fn pass(&self, arrival: Arrival) {
        // If the gateway has stopped, the connection is closed.
        let _ = self.arrivals.send(arrival).await;
    }

    /// What this node has executed since it started, and the connections that its executor has now.
    #[must_use]
    pub fn statistics(&self) -> Statistics {
        *self.statistics.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// How many connections this node has ended or refused, by reason.
    #[must_use]
    pub fn closed_connections(&self) -> BTreeMap<&'static str, u64> {
        self.closed.totals()
    }

    /// The first part of [`Self::stop`], after which the node may stop too. Clients may still be reading long replies.
    pub async fn release_node(&self) {
        self.stopping.cancel();
        self.released.cancelled().await;
    }

    /// Executes nothing more, sends the replies that are held, and closes all connections.
    pub async fn stop(&self) {
        self.stopping.cancel();
        self.arrivals.closed().await;
    }
}

struct Thread<N> {
    node: Rc<N>,
    settings: Settings,
    switch: Rc<Switch>,
    shared: Rc<Connections>,
    /// How many attempts to reach the present leader were too short.
    timed_out_attempts: Cell<u32>,
    statistics: Arc<Mutex<Statistics>>,
    closed: Arc<Closed>,
    stopping: CancellationToken,
    /// Cancelled when the thread needs its node no more.
    released: CancellationToken,
    /// Earlier upstreams that still deliver what is committed.
    former_upstreams: TaskTracker,
    connections: TaskTracker,
}

impl<N: Node> Thread<N> {
    async fn run(self, mut arrived: mpsc::Receiver<Arrival>) {
        let closed = Arc::clone(&self.closed);
        tokio::task::spawn_local(async move { closed.keep_logging().await });
        // A worker may need a new connection to keep its job, so this goes on while the gateway stops.
        let accepting = async {
            while let Some(arrival) = self.released.run_until_cancelled(arrived.recv()).await.flatten() {
                self.accept(arrival);
            }
        };
        let routing = async {
            let _releases = self.released.clone().drop_guard();
            while !self.stopping.is_cancelled() {
                self.run_upstream().await;
            }
        };
        tokio::join!(accepting, routing);
        self.former_upstreams.close();
        let _ = timeout(DELIVERY_LIMIT, self.former_upstreams.wait()).await;
        self.connections.close();
        let _ = timeout(STOP_LIMIT, self.connections.wait()).await;
        self.closed.log();
    }

    fn accept(&self, arrival: Arrival) {
        let (Arrival::Client(stream, ..) | Arrival::Relay(stream, _)) = &arrival;
        let socket = stream.socket().clone();
        let shared = Rc::clone(&self.shared);
        let view = self.node.view();
        let first_term = view.borrow().route.term();
        let accepted_at = shared.clock.monotonic();
        self.connections.spawn_local(async move {
            let Connections { ref switch, ref closed, patience, .. } = *shared;

            // If the socket were moved before this task runs, it could be ready already, and pass the tasks that wait.
            if socket.move_to_current_runtime().is_err() {
                if let Some(address) = socket.peer_address() {
                    closed.add_one(OUT_OF_FILES, address);
                }
                return;
            }
            // A client that has timed out on an older connection may send its next write on this one.
            socket.yield_to_earlier_input().await;

            match arrival {
                Arrival::Client(stream, caller, guard) => match switch.outlet(0, patience).await {
                    Some(outlet) => {
                        let has_awaited_leader = view.borrow().route.term() != first_term;
                        let could_go_elsewhere = view.borrow().cluster.others > 0;
                        let leaderless_since = (has_awaited_leader && could_go_elsewhere).then_some(accepted_at);
                        shared.serve(stream, caller, guard.into(), outlet, leaderless_since).await;
                    }
                    None => {
                        let error = if view.borrow().route == Route::BelowLevel { BELOW_LEVEL } else { NO_LEADER };
                        closed.add_one(refused(error), caller.address);
                        Gateway::refuse(stream, error).await;
                    }
                },
                // In a box, or each client's task would be as large as that of a link.
                Arrival::Relay(stream, _guard) => match Box::pin(leader::serve(stream, switch, view, patience)).await {
                    Err(error) if matches!(error.kind(), io::ErrorKind::InvalidData | io::ErrorKind::TimedOut) => {
                        warn!("closed a relay of Redis clients: {error}")
                    }
                    Ok(()) | Err(_) => {}
                },
            }
        });
    }

    /// Opens the upstream that the present route needs, and runs it until it fails or the route changes.
    async fn run_upstream(&self) {
        let route = self.node.view().borrow().route.clone();
        self.shared.contact.borrow_mut().note_leader(self.shared.clock.monotonic(), route.term());

        match &route {
            Route::Unknown | Route::BelowLevel => _ = self.during(&route, std::future::pending::<()>()).await,
            Route::Own { .. } => _ = self.execute(&route).await,
            Route::Leader { id, address, .. } => {
                let leader = Leader { node: Rc::clone(&self.node), id: *id, address: address.clone() };
                match self.relay(&route, leader).await {
                    Ok(()) => {}
                    Err(error) if error.kind() == io::ErrorKind::TimedOut => {
                        warn!(leader = id, "gave up a link that relays Redis clients to the leader: {error}");
                    }
                    Err(error) => debug!(leader = id, "the relay of Redis clients has ended: {error}"),
                }
            }
        }
        self.switch.close();
        let has_same_route = self.during(&route, sleep(RETRY_AFTER)).await.is_some();
        if !has_same_route {
            self.timed_out_attempts.set(0);
        }
    }

    /// Runs `work`; `None` if the route changes or the gateway stops first.
    async fn during<T>(&self, route: &Route, work: impl Future<Output = T>) -> Option<T> {
        let mut view = self.node.view();
        tokio::select! {
            biased;
            Ok(_) = view.wait_for(|view| view.route != *route) => None,
            () = self.stopping.cancelled() => None,
            done = work => Some(done),
        }
    }

    async fn execute(&self, route: &Route) -> Option<()> {
        let beginning = async {
            // Keys must expire and receipts must be returned, also while no client is connected.
            if !self.node.view().borrow().is_used {
                self.switch.demanded().await;
            }
            Epoch::begin(&self.node, self.shared.gateway, &self.settings, &self.statistics, &self.closed).await
        };
        let mut epoch = self.during(route, beginning).await??;
        let mut events = self.switch.open(epoch.settled.clone());
        let interruption = if self.node.mode() == Mode::Sentinel { Reason::STOPPING } else { LEADER_CHANGED };
        let reason = self.during(route, epoch.serve(&mut events)).await.unwrap_or(interruption);
        if self.stopping.is_cancelled() {
            epoch.prepare_to_stop(&mut events).await;
        }
        self.switch.close();
        epoch.drain(&mut events, reason).await;
        self.former_upstreams.spawn_local(epoch.finish(events));
        Some(())
    }

    async fn relay(&self, route: &Route, leader: Leader<N>) -> io::Result<()> {
        let Some(()) = self.during(route, self.switch.demanded()).await else { return Ok(()) };
        let opened = self.switch.while_dialling(self.during(route, self.open_link(&leader))).await;
        let Some(link) = opened.transpose()? else { return Ok(()) };
        let serves_since = self.shared.clock.monotonic().saturating_sub(link.executor_age);
        self.shared.contact.borrow_mut().note_executor(serves_since, *self.node.election_timeout().end());

        let gauge = Rc::clone(&link.gauge);
        let ending = CancellationToken::new();
        let events = self.switch.open(link.settled.clone());
        let mut serving =
            Box::pin(link.serve(leader, self.settings.buffer_bytes, events, self.stopping.clone(), ending.clone()));
        if let Some(Some(ended)) = self.during(route, ending.run_until_cancelled(&mut serving)).await {
            return ended;
        }
        self.switch.close();
        let is_stopping = self.stopping.is_cancelled();
        let distance = gauge.round_trip() * LAST_ROUND_TRIPS;
        if is_stopping && let Ok(ended) = timeout(LEAVE_LIMIT + distance, &mut serving).await {
            return ended;
        }
        // The former leader may still deliver what is committed. If it hangs, its clients must not wait for it.
        self.former_upstreams.spawn_local(async move {
            let is_open = timeout(NOTICE_LIMIT + distance, &mut serving).await.is_err();
            if is_open && (ending.is_cancelled() || is_stopping) {
                let _ = serving.await;
            }
        });
        Ok(())
    }

    async fn open_link(&self, leader: &Leader<N>) -> io::Result<Link> {
        let doublings = self.timed_out_attempts.get();
        let limit = node::patience(&*self.node) * (2 << doublings);
        let opened = timeout(limit, Link::open(leader)).await;
        if opened.is_err() {
            self.timed_out_attempts.set(MAX_LINK_DOUBLINGS.min(doublings + 1));
        }
        opened?
    }
}
