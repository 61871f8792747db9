//! One connection per server for requests, opened when it is needed; and as many more as its watches fill. A connection makes
//! progress only in the runtime that opened it, so each runtime in which a client is used has its own connections.
//!
//! A task of its own opens each connection. So all callers share one attempt, and it goes on when they stop waiting: a distant
//! server is reached even if no caller has the time for its handshake.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use raft_net::{ConnectError, Dialer, Frame, InProcess};
use tokio::runtime::{self, Handle};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, timeout_at};

use crate::call::handshake::{Greeting, outside};
use crate::net::connection::{Connection, Purpose, Subscription};
use crate::net::opening::Milestones;
pub(crate) use crate::net::opening::{Opener, PooledConnection};
use crate::net::race::Race;

/// The most servers a client keeps connections to; the endpoints, the leader and all members fit.
const MAX_SERVERS: usize = 256;

/// Those of TCP, TLS and the greeting.
const HANDSHAKE_ROUND_TRIPS: u32 = 3;

/// All connections of a client.
#[derive(Debug)]
pub(crate) struct Pool {
    runtimes: Mutex<Vec<(runtime::Id, Servers)>>,
    opener: Arc<Opener>,
    /// Used for its address in place of TCP.
    pub(crate) in_process: Option<(Arc<str>, InProcess)>,
}

/// The servers of one runtime, by address.
type Servers = BTreeMap<String, Arc<ServerConnections>>;

/// The connections to one server.
#[derive(Debug)]
struct ServerConnections {
    dialer: Arc<Dialer>,
    opener: Arc<Opener>,
    slots: Mutex<Slots>,
}

#[derive(Debug, Default)]
struct Slots {
    requests: Option<Arc<Connection>>,
    /// The one that takes further watches. It belongs to them: the last one closes it.
    watches: Weak<Connection>,
    opening_for_requests: Option<Opening>,
    opening_for_watches: Option<Opening>,
}

/// An attempt to connect. Its task ends once the pool and all callers have dropped this.
#[derive(Clone, Debug)]
struct Opening {
    milestones: Arc<Milestones>,
    result: watch::Receiver<Option<Result<PooledConnection, String>>>,
}

impl Opening {
    /// Whether its task is alive. It is not once its runtime has ended.
    fn is_running(&self) -> bool {
        self.result.has_changed().is_ok()
    }

    async fn finish(mut self) -> Result<PooledConnection, String> {
        let ended = self.result.wait_for(Option::is_some).await.ok().and_then(|result| result.clone());
        ended.unwrap_or_else(|| Err("the async runtime of the connection was shut down".to_owned()))
    }
}

impl Slots {
    /// The connection for requests, if it still carries them.
    fn open(&self) -> Option<Arc<Connection>> {
        self.requests.as_ref().filter(|connection| connection.is_open()).map(Arc::clone)
    }

    fn openings(&self) -> impl Iterator<Item = &Opening> {
        self.opening_for_requests.iter().chain(&self.opening_for_watches).filter(|opening| opening.is_running())
    }
}

impl ServerConnections {
    fn new(dialer: Arc<Dialer>, opener: &Arc<Opener>) -> Arc<Self> {
        Arc::new(Self { dialer, opener: Arc::clone(opener), slots: Mutex::default() })
    }

    fn slots(&self) -> MutexGuard<'_, Slots> {
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether it has a connection, or is getting one.
    fn is_in_use(&self) -> bool {
        let slots = self.slots();
        slots.open().is_some() || slots.watches.strong_count() > 0 || slots.openings().next().is_some()
    }

    async fn connection(self: Arc<Self>) -> Result<PooledConnection, String> {
        let keep: Keep = |slots, connection| {
            slots.opening_for_requests = None;
            slots.requests = connection.cloned();
        };

        let opening = {
            let mut slots = self.slots();
            if let Some(connection) = slots.open() {
                return Ok(PooledConnection { connection, greeting: Greeting::default() });
            }
            slots.opening_for_requests.get_or_insert_with(|| self.begin_opening(Purpose::Requests, keep)).clone()
        };

        opening.finish().await
    }

    async fn subscription(self: Arc<Self>) -> Result<Subscription, String> {
        let keep: Keep = |slots, connection| {
            slots.opening_for_watches = None;
            slots.watches = connection.map(Arc::downgrade).unwrap_or_default();
        };

        loop {
            let opening = {
                let mut slots = self.slots();
                if let Some(subscription) = slots.watches.upgrade().and_then(|connection| connection.subscribe()) {
                    return Ok(subscription);
                }
                slots.opening_for_watches.get_or_insert_with(|| self.begin_opening(Purpose::Watches, keep)).clone()
            };

            let PooledConnection { connection, greeting } = opening.finish().await?;
            if greeting.is_outside {
                return Err(outside(self.dialer.address()));
            }

            match connection.subscribe() {
                Some(subscription) => return Ok(subscription),
                // Other watches have filled it.
                None if connection.is_open() => {}
                None => return Err(format!("{} closed the connection at once", self.dialer.address())),
            }
        }
    }

    fn begin_opening(self: &Arc<Self>, purpose: Purpose, keep: Keep) -> Opening {
        let (report, result) = watch::channel(None);
        let opening = Opening { milestones: Arc::new(Milestones::new()), result };
        let milestones = Arc::clone(&opening.milestones);
        let (server, dialer, opener) = (Arc::downgrade(self), Arc::clone(&self.dialer), Arc::clone(&self.opener));

        tokio::spawn(async move {
            let opened = tokio::select! {
                opened = opener.open(&dialer, purpose, &milestones) => opened,
                () = report.closed() => return,
            };

            // A server without a cluster may soon be in another one: it gets a new handshake whenever it is needed.
            let to_keep = opened.as_ref().ok().filter(|(_, has_cluster)| *has_cluster);
            if let Some(server) = server.upgrade() {
                keep(&mut server.slots(), to_keep.map(|(pooled, _)| &pooled.connection));
            }

            report.send_replace(Some(opened.map(|(pooled, _)| pooled)));
        });

        opening
    }
}

/// Ends an opening in the slots, and puts its connection there if it has one for further callers.
type Keep = fn(&mut Slots, Option<&Arc<Connection>>);

impl Pool {
    /// A pool without connections.
    pub(crate) fn new(opener: Opener) -> Self {
        Self { runtimes: Mutex::default(), opener: Arc::new(opener), in_process: None }
    }

    /// The connection for requests to `address`, if it is open.
    pub(crate) fn open_connection(&self, address: &str) -> Option<Arc<Connection>> {
        self.server(address).ok()?.slots().open()
    }

    /// Returns the connection to `address`, opened by `deadline` if there is none.
    ///
    /// # Errors
    /// The reason why there is none.
    pub(crate) async fn connection_by(&self, address: &str, deadline: Instant) -> Result<PooledConnection, String> {
        Ok(self.race_for_connection(&mut Race::new(), address, deadline).await?.1)
    }

    /// Returns the connection to `address`. If there is none, its host has `patience` to accept one, and the handshake has the
    /// same beside the round trips that it needs.
    ///
    /// # Errors
    /// The reason why there is none.
    pub(crate) async fn connection(&self, address: &str, patience: Duration) -> Result<PooledConnection, String> {
        let server = self.server(address)?;
        let mut connecting = std::pin::pin!(Arc::clone(&server).connection());

        let begun = Instant::now();
        if let Ok(connected) = timeout_at(begun + patience, &mut connecting).await {
            return connected;
        }

        let round_trip = server.slots().opening_for_requests.as_ref().map(|opening| opening.milestones.round_trip());
        let limit = patience + HANDSHAKE_ROUND_TRIPS * round_trip.unwrap_or_default();
        timeout_at(begun + limit, connecting).await.unwrap_or_else(|_| Err(self.why_unreachable(address, patience)))
    }

    /// Returns the connection to `address`, or that of an earlier attempt in `race` if it is open sooner.
    ///
    /// # Errors
    /// The reason why there is none by `until`.
    pub(crate) async fn race_for_connection(
        &self,
        race: &mut Race<PooledConnection>,
        address: &str,
        until: Instant,
    ) -> Result<(Arc<str>, PooledConnection), String> {
        race.enter(address, self.server(address)?.connection());
        self.run(race, address, until).await
    }

    /// The same for a place among the watches of a connection.
    ///
    /// # Errors
    /// The reason why there is none by `until`.
    pub(crate) async fn race_for_subscription(
        &self,
        race: &mut Race<Subscription>,
        address: &str,
        until: Instant,
    ) -> Result<Subscription, String> {
        race.enter(address, self.server(address)?.subscription());
        Ok(self.run(race, address, until).await?.1)
    }

    /// The same for a new connection whose frames all go to one reader, through a queue for `max_frames`. The pool does not keep it.
    ///
    /// # Errors
    /// The reason why there is none by `until`.
    pub(crate) async fn race_for_stream(
        &self,
        race: &mut Race<(Arc<Connection>, mpsc::Receiver<Frame>)>,
        address: &str,
        max_frames: usize,
        until: Instant,
    ) -> Result<(Arc<Connection>, mpsc::Receiver<Frame>), String> {
        let server = self.server(address)?;
        race.enter(address, async move {
            let (sender, frames) = mpsc::channel(max_frames);
            let (opened, _) = server.opener.open(&server.dialer, Purpose::Stream(sender), &Milestones::new()).await?;
            if opened.greeting.is_outside {
                Err(outside(server.dialer.address()))
            } else {
                Ok((opened.connection, frames))
            }
        });

        Ok(self.run(race, address, until).await?.1)
    }

    async fn run<T>(&self, race: &mut Race<T>, address: &str, until: Instant) -> Result<(Arc<str>, T), String> {
        let limit = until.saturating_duration_since(Instant::now());
        race.run(address, until).await.unwrap_or_else(|| Err(self.why_unreachable(address, limit)))
    }

    /// The message about a server that a caller has waited for in vain, for at least `waited`.
    fn why_unreachable(&self, address: &str, waited: Duration) -> String {
        let server = self.server(address).ok();
        let age_of_opening = |server: &Arc<ServerConnections>| {
            server.slots().openings().map(|opening| opening.milestones.began.elapsed()).max()
        };
        let waited = server.as_ref().and_then(age_of_opening).map_or(waited, |age| age.max(waited));

        let timeout = Duration::from_millis(u64::try_from(waited.as_millis()).unwrap_or(u64::MAX));
        let address = address.to_owned();
        if server.is_some_and(|server| !server.dialer.is_resolved()) {
            ConnectError::Unresolved { address, timeout }.to_string()
        } else {
            ConnectError::Timeout { address, timeout }.to_string()
        }
    }

    /// The open connections for requests in this runtime, with their addresses.
    pub(crate) fn connected(&self) -> Vec<(String, Arc<Connection>)> {
        let runtimes = self.runtimes();
        let servers = of_this_runtime(&runtimes).into_iter().flatten();
        servers.filter_map(|(address, server)| Some((address.clone(), server.slots().open()?))).collect()
    }

    /// Uses no open connection for further requests: the next ones shake hands again. Requests in flight keep theirs.
    pub(crate) fn renew(&self) {
        for server in self.runtimes().iter_mut().flat_map(|(_, servers)| servers.values_mut()) {
            // The addresses of its name are still known.
            *server = ServerConnections::new(Arc::clone(&server.dialer), &self.opener);
        }
    }

    /// Whether one of these names is still being looked up, so that no server could be reached yet.
    pub(crate) fn awaits_names(&self, addresses: &[String]) -> bool {
        let runtimes = self.runtimes();
        let Some(servers) = of_this_runtime(&runtimes) else { return false };
        addresses.iter().any(|address| servers.get(address).is_some_and(|server| !server.dialer.is_resolved()))
    }

    fn server(&self, address: &str) -> Result<Arc<ServerConnections>, String> {
        let mut runtimes = self.runtimes();
        if let Some(server) = of_this_runtime(&runtimes).and_then(|servers| servers.get(address)) {
            return Ok(Arc::clone(server));
        }

        let runtime = Handle::current().id();
        if of_this_runtime(&runtimes).is_none() {
            // A runtime that has ended has closed its connections.
            runtimes.retain(|(_, servers)| servers.values().any(|server| server.is_in_use()));
            runtimes.push((runtime, Servers::new()));
        }

        let (_, servers) = runtimes.iter_mut().find(|(id, _)| *id == runtime).expect("it was added if it was missing");
        if servers.len() >= MAX_SERVERS {
            servers.retain(|_, server| server.is_in_use());
        }
        if servers.len() >= MAX_SERVERS {
            return Err(format!(
                "cannot connect to {address}: the client is connected to {MAX_SERVERS} servers, its limit"
            ));
        }
        let dialer = match &self.in_process {
            Some((name, server)) if **name == *address => Dialer::new(address).in_process(server.clone()),
            Some(_) | None => Dialer::new(address),
        };
        let server = ServerConnections::new(Arc::new(dialer), &self.opener);
        servers.insert(address.to_owned(), Arc::clone(&server));
        Ok(server)
    }

    fn runtimes(&self) -> MutexGuard<'_, Vec<(runtime::Id, Servers)>> {
        self.runtimes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Nearly all programs have one runtime, so a search is faster than a hash.
fn of_this_runtime(runtimes: &[(runtime::Id, Servers)]) -> Option<&Servers> {
    let current = Handle::current().id();
    runtimes.iter().find_map(|(id, servers)| (*id == current).then_some(servers))
}

#[cfg(test)]
mod tests {
    use raft_net::{AcceptLimits, Lookup, PROTOCOL_VERSIONS, Welcome, accept};
    use tokio::net::TcpListener;
    use tokio::sync::oneshot;

    use super::*;
    use crate::call::state::ClientState;
    use crate::config::ClientConfig;

    const ADDRESS: &str = "db.test:7001";
    const PATIENCE: Duration = Duration::from_secs(30);

    fn pool() -> Pool {
        let config = ClientConfig { timeout: PATIENCE, ..ClientConfig::new([ADDRESS]) };
        let state = Arc::new(ClientState::new(config, false, 7).unwrap());
        Pool::new(Opener { state, tls: None, trusts_network: false })
    }

    async fn accept_one(listener: &TcpListener) {
        let limits = AcceptLimits { handshake_timeout: PATIENCE, max_frame_bytes: 1 << 20 };
        let welcome = Welcome {
            version: PROTOCOL_VERSIONS.max,
            cluster: Some(1),
            id: 1,
            disk: 1,
            incarnation: 1,
            client_address: String::new(),
            cluster_time_ns: 0,
            leader: None,
        };
        let (stream, _) = listener.accept().await.unwrap();
        accept(stream, &limits, |_| Ok(welcome)).await.unwrap();
    }

    /// As with a dead name server before the one that responds: each lookup takes longer than an attempt.
    #[tokio::test]
    async fn lookup_outlives_attempts_and_new_handshakes() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (answer, given) = oneshot::channel();
        let given = Mutex::new(Some(given));
        let lookup: Lookup = Arc::new(move |_| {
            let given = given.lock().unwrap().take().expect("one lookup is enough");
            Box::pin(async { given.await.map_err(std::io::Error::other) })
        });
        let pool = pool();
        let server = ServerConnections::new(Arc::new(Dialer::with_lookup(ADDRESS, lookup)), &pool.opener);
        let servers = BTreeMap::from([(ADDRESS.to_owned(), server)]);
        *pool.runtimes() = vec![(Handle::current().id(), servers)];

        // A paused clock moves only once the lookup has begun.
        tokio::time::pause();
        let Err(reason) = pool.connection(ADDRESS, Duration::from_millis(1)).await else { panic!("connected") };
        tokio::time::resume();
        assert!(reason.contains("was not resolved"), "{reason}");
        assert!(pool.awaits_names(&[ADDRESS.to_owned()]));
        pool.renew();
        answer.send(vec![listener.local_addr().unwrap()]).unwrap();
        let (opened, ()) = tokio::join!(pool.connection(ADDRESS, PATIENCE), accept_one(&listener));
        assert!(opened.is_ok() && !pool.awaits_names(&[ADDRESS.to_owned()]));
    }

    #[tokio::test]
    async fn closed_connections_make_room_for_others() {
        let pool = pool();
        for port in 0..2 * MAX_SERVERS {
            pool.server(&format!("127.0.0.1:{port}")).unwrap();
        }
        let servers: usize = pool.runtimes().iter().map(|(_, servers)| servers.len()).sum();
        assert!(servers <= MAX_SERVERS);
    }
}
