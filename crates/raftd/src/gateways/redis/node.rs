//! The node as the gateway sees it.

use std::cell::{OnceCell, RefCell};
use std::io;
use std::ops::RangeInclusive;
use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use kv_service::RedisLease;
use kv_service::clocks::AgreedClock;
use kv_store::auth::Password;
use raft_core::NodeId;
use raft_net::Stream;
use raft_node::Failure;
use redis_engine::topology::Topology;
use redis_engine::{Appearance, Login, Mode, Process, Replicas, Report, Reporting, User};
use redis_gateway::{Caller, Condition, Node, View};
use redis_state::{Draft, Progress, State};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tracing::{info, warn};

use super::follow::Published;
use super::users::Account;
use super::{password, process, reports};
use crate::clients::requests::RequestLog;
use crate::clients::{Clients, NodeHandle};
use crate::config::{Config, Timers};
use crate::net::PeerDialer;

/// The time for one attempt. Repeating a slow one would only add to a narrow link's load, so the gateway decides when to give up:
/// when nothing makes progress, or the leader changes.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The pause after a password could not be applied. Each attempt may cost a hash.
const PASSWORD_PAUSE: Duration = Duration::from_secs(2);
/// A leader that has not heard the clocks of a majority asks for them this often.
const CLOCK_RETRY: Duration = Duration::from_millis(100);
/// After so many times it goes by those that it has heard, so that a port that answers no probes does not end the service.
const CLOCK_ATTEMPTS: u32 = 50;
/// The gateway repeats what fails a hundred times per second, so a cause is logged again only after this time.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

pub(super) struct RedisNode {
    clients: Clients,
    published: Arc<Published>,
    requests: Arc<RequestLog>,
    peers: PeerDialer,
    password: Option<Password>,
    mode: Mode,
    appearance: Appearance,
    timers: Timers,
    has_lease_reads: bool,
    /// From the first lease read on.
    lease: OnceCell<Arc<RedisLease>>,
    figures: process::Figures,
    /// When each cause of a failure was logged, for the recent ones.
    logged: RefCell<Vec<(Failure, Instant)>>,
}

impl RedisNode {
    pub(super) fn new(
        config: &Config,
        clients: Clients,
        published: Arc<Published>,
        requests: Arc<RequestLog>,
        peers: PeerDialer,
        password: Option<Password>,
    ) -> Self {
        published.directory.time.get_or_init(|| Arc::clone(&clients.time));

        let has_lease_reads = config.settings().redis_lease_reads == Some(true);
        let answers_sentinel = config.settings().redis_sentinel_commands.unwrap_or(true);
        Self {
            clients,
            published,
            requests,
            peers,
            password,
            mode: if answers_sentinel { Mode::Combined } else { Mode::Standalone },
            appearance: Appearance {
                version: config.settings().redis_version.clone(),
                has_replica_role: config.settings().redis_replica_role == Some(true),
            },
            timers: config.timers(),
            has_lease_reads,
            lease: OnceCell::new(),
            figures: process::Figures::default(),
            logged: RefCell::default(),
        }
    }

    fn handle(&self) -> Option<&NodeHandle> {
        self.clients.cluster.node()
    }

    async fn read_state<T: Send + 'static>(&self, read: fn(&State) -> T) -> Option<T> {
        let result = self.handle()?.read_confirmed(TIMEOUT, move |machine| read(machine.redis())).await;
        self.or_log("confirm the reads", result)
    }

    async fn read_under_lease(&self) -> Option<Progress> {
        let node = self.handle().filter(|_| self.has_lease_reads)?;
        if self.lease.get().is_none() {
            let lease = node.with_service(|service, _| service.share_redis_lease()).await?;
            self.lease.get_or_init(|| lease);
        }
        self.lease.get()?.read(|| node.now())
    }

    /// Clocks are compared as soon as there is a link, so only a node that leads right after its start has to wait, for one probe.
    async fn hear_clocks(&self) {
        let time = &self.clients.time;
        let mut agreed = time.agreed.subscribe();

        for _ in 0..CLOCK_ATTEMPTS {
            // This also renews old votes, which a pause of the whole machine may have outdated.
            time.comparison_wanted.notify_one();
            if timeout(CLOCK_RETRY, agreed.wait_for(AgreedClock::has_heard_majority)).await.is_ok() {
                return;
            }
        }
        warn!(
            "cannot read the clocks of a majority, so a wrong one may expire Redis keys; check that the peer addresses answer /livez"
        );
    }

    /// The gateway reacts alike to every failure, but the operator needs to know why its clients wait.
    fn or_log<T>(&self, attempt: &str, result: Result<T, Failure>) -> Option<T> {
        let failure = match result {
            Ok(value) => return Some(value),
            Err(failure) => failure,
        };
        let mut logged = self.logged.borrow_mut();
        logged.retain(|(_, at)| at.elapsed() < LOG_INTERVAL);
        if logged.iter().all(|(earlier, _)| *earlier != failure) {
            info!("cannot {attempt} of Redis clients: {failure}");
            logged.push((failure, Instant::now()));
        }
        None
    }
}

impl Node for RedisNode {
    fn view(&self) -> watch::Receiver<View> {
        self.published.view.subscribe()
    }

    async fn propose(&self, entry: Bytes) -> Option<Progress> {
        let result = self.handle()?.propose(entry, TIMEOUT).await;
        Progress::decode(&self.or_log("commit the writes", result)?)
    }

    async fn read(&self) -> Option<Progress> {
        if let Some(progress) = self.read_under_lease().await {
            return Some(progress);
        }
        self.read_state(State::progress).await
    }

    async fn draft(&self, epoch: u64) -> Option<Draft> {
        self.handle()?.with_service(move |_, replica| replica.machine().redis().draft(epoch)).await?
    }

    fn condition(&self) -> Condition {
        *self.published.condition.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn appearance(&self) -> Appearance {
        self.appearance.clone()
    }

    fn mode(&self) -> Mode {
        self.mode
    }

    fn topology(&self) -> Option<Topology> {
        Some(self.published.topology())
    }

    fn replicas(&self) -> Replicas {
        self.published.replicas.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn follow_replicas_closely(&self, is_wanted: bool) {
        self.published.are_replicas_awaited.store(is_wanted, Ordering::Relaxed);

        // An idle event loop would publish nothing before its next heartbeat.
        if is_wanted && let Some(node) = self.handle().cloned() {
            tokio::spawn(async move { node.with_service(|_, _| ()).await });
        }
    }

    fn correct_time(&self, wall: Duration) -> Duration {
        self.clients.time.correct(wall)
    }

    async fn prepare_to_serve(&self) -> Option<()> {
        self.hear_clocks().await;

        let Some(password) = &self.password else { return Some(()) };
        let Err(error) = password::enforce(password, &self.clients).await else { return Some(()) };
        warn!("cannot apply the Redis password; serving no Redis clients until then: {error}");
        sleep(PASSWORD_PAUSE).await;
        None
    }

    async fn read_only_draft(&self) -> Option<Draft> {
        self.read_state(State::read_only_draft).await
    }

    async fn hold_leadership(&self) -> Option<Box<dyn Send>> {
        Some(Box::new(self.handle()?.with_service(|_, replica| replica.hold_leadership()).await?))
    }

    async fn dial(&self, id: u64, address: &str) -> io::Result<Stream> {
        let id = NodeId::new(id).ok_or(io::ErrorKind::InvalidInput)?;
        self.peers.connect(id, address.to_owned(), TIMEOUT).await
    }

    fn election_timeout(&self) -> RangeInclusive<Duration> {
        self.timers.election_timeout_min..=self.timers.election_timeout_max
    }

    fn quota_bytes(&self) -> Option<u64> {
        Some(self.published.quota_bytes())
    }

    fn reporting(&self) -> Reporting {
        reports::wanted(self.requests.logged)
    }

    fn report(&self, report: Report) {
        reports::record(&report, &self.requests);
    }

    fn max_clients(&self) -> Option<usize> {
        self.clients.registry.max_foreign()
    }

    fn process(&self) -> Option<Process> {
        self.figures.read()
    }

    fn user(&self, caller: &Caller) -> Arc<dyn User> {
        Arc::new(Account::of(caller, &self.clients))
    }

    async fn log_in(&self, caller: Caller, login: Login) -> Result<Arc<dyn User>, Bytes> {
        Ok(Arc::new(Account::log_in(&caller, &login, &self.clients).await?))
    }
}
