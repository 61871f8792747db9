//! One connection per server for requests, opened when it is needed; and as many more as its watches fill. A connection makes
//! progress only in the runtime that opened it, so each runtime in which a client is used has its own connections.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use raft_net::{Dialer, Encryption, Frame, InProcess, Welcome};
use tokio::runtime::{self, Handle};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};

use crate::call::handshake::{Greeting, KnownCluster, outside};
use crate::net::connection::{Connection, Purpose, Subscription};
use crate::net::tls::Tls;

/// The most servers a client keeps connections to; the endpoints, the leader and all members fit.
const MAX_SERVERS: usize = 256;

/// All connections of a client.
#[derive(Debug)]
pub(crate) struct Pool {
    runtimes: Mutex<HashMap<runtime::Id, Servers>>,
    cluster: Arc<KnownCluster>,
    tls: Option<Tls>,
    /// Whether every connection may carry a password.
    pub(crate) trusts_network: bool,
    /// Used for its address in place of TCP.
    pub(crate) in_process: Option<(Arc<str>, InProcess)>,
}

/// The servers of one runtime, by address.
type Servers = BTreeMap<String, Arc<ServerConnections>>;

/// The connections to one server. The locks are held while connecting, so that many requests, or watches, share one attempt.
#[derive(Debug)]
struct ServerConnections {
    dialer: Arc<Dialer>,
    requests: tokio::sync::Mutex<Option<Arc<Connection>>>,
    /// The one that takes further watches. It belongs to them: the last one closes it.
    watches: tokio::sync::Mutex<Weak<Connection>>,
}

impl ServerConnections {
    fn new(dialer: Arc<Dialer>) -> Self {
        Self { dialer, requests: tokio::sync::Mutex::default(), watches: tokio::sync::Mutex::default() }
    }

    /// Whether it has a connection, or is getting one.
    fn is_in_use(&self) -> bool {
        let is_free = self.requests.try_lock().is_ok_and(|slot| open(&slot).is_none())
            && self.watches.try_lock().is_ok_and(|slot| slot.strong_count() == 0);
        !is_free
    }
}

/// A connection, with its greeting if it was opened just now.
pub(crate) struct PooledConnection {
    pub(crate) connection: Arc<Connection>,
    pub(crate) greeting: Greeting,
}

impl PooledConnection {
    fn open_before(connection: Arc<Connection>) -> Self {
        Self { connection, greeting: Greeting::default() }
    }
}

impl Pool {
    /// A pool without connections. `cluster` learns from their handshakes.
    pub(crate) fn new(cluster: Arc<KnownCluster>, tls: Option<Tls>) -> Self {
        Self { runtimes: Mutex::default(), cluster, tls, trusts_network: false, in_process: None }
    }

    /// Returns the connection to `address`, opened within `limit` if there is none.
    ///
    /// # Errors
    /// The reason why there is none.
    pub(crate) async fn connection(&self, address: &str, limit: Duration) -> Result<PooledConnection, String> {
        let server = self.server(address)?;
        if let Some(connection) = server.requests.try_lock().ok().and_then(|slot| open(&slot)) {
            return Ok(PooledConnection::open_before(connection));
        }
        let until = Instant::now() + limit;
        let opening = async {
            let mut slot = server.requests.lock().await;
            if let Some(connection) = open(&slot) {
                return Ok(PooledConnection::open_before(connection));
            }
            let left = until.saturating_duration_since(Instant::now());
            let (connection, welcome) = self.open(&server.dialer, Purpose::Requests, left).await?;
            let greeting = self.learn(address, &welcome)?;
            // A server without a cluster may soon be in another one: it gets a new handshake whenever it is needed.
            if welcome.cluster.is_some() {
                *slot = Some(Arc::clone(&connection));
            }
            Ok(PooledConnection { connection, greeting })
        };
        // Boxed, so that the future of every request stays small.
        let opened = Box::pin(timeout_at(until, opening)).await;
        opened.unwrap_or_else(|_| Err(format!("{address} did not respond within {limit:?}")))
    }

    /// The addresses to which this runtime has an open connection for requests.
    pub(crate) fn connected(&self) -> Vec<String> {
        let runtimes = self.runtimes.lock().unwrap_or_else(PoisonError::into_inner);
        let servers = runtimes.get(&runtime::Handle::current().id()).into_iter().flatten();
        let is_open = |server: &ServerConnections| server.requests.try_lock().is_ok_and(|slot| open(&slot).is_some());
        servers.filter(|(_, server)| is_open(server)).map(|(address, _)| address.clone()).collect()
    }

    /// Adds a watch to a connection to `address`, opened within `limit` if the others are full.
    ///
    /// # Errors
    /// The reason why there is none.
    pub(crate) async fn subscription(&self, address: &str, limit: Duration) -> Result<Subscription, String> {
        let until = Instant::now() + limit;
        let server = self.server(address)?;
        let opening = async {
            let mut slot = server.watches.lock().await;
            if let Some(subscription) = slot.upgrade().and_then(|connection| connection.subscribe()) {
                return Ok(subscription);
            }
            let left = until.saturating_duration_since(Instant::now());
            let (connection, welcome) = self.open(&server.dialer, Purpose::Watches, left).await?;
            if self.learn(address, &welcome)?.is_outside {
                return Err(outside(address));
            }
            *slot = Arc::downgrade(&connection);
            connection.subscribe().ok_or_else(|| format!("{address} closed the connection at once"))
        };
        timeout_at(until, opening).await.unwrap_or_else(|_| Err(format!("{address} did not respond within {limit:?}")))
    }

    /// Opens a connection to `address` within `limit`, for one reader of all its frames. The pool does not keep it.
    ///
    /// # Errors
    /// The reason why there is none.
    pub(crate) async fn stream(
        &self,
        address: &str,
        frames: mpsc::Sender<Frame>,
        limit: Duration,
    ) -> Result<Arc<Connection>, String> {
        let (connection, welcome) = self.open(&self.server(address)?.dialer, Purpose::Stream(frames), limit).await?;
        if self.learn(address, &welcome)?.is_outside { Err(outside(address)) } else { Ok(connection) }
    }

    async fn open(
        &self,
        dialer: &Dialer,
        purpose: Purpose,
        limit: Duration,
    ) -> Result<(Arc<Connection>, Welcome), String> {
        let encryption = self.tls.as_ref().map(|tls| &tls.0 as &dyn Encryption);
        let opened = Connection::open(dialer, encryption, &self.cluster.hello(), purpose, limit).await;
        let (mut connection, welcome) = opened.map_err(|error| error.to_string())?;
        connection.is_confidential |= self.trusts_network;
        Ok((Arc::new(connection), welcome))
    }

    fn learn(&self, address: &str, welcome: &Welcome) -> Result<Greeting, String> {
        self.cluster.handle_welcome(address, welcome, Instant::now().into_std())
    }

    /// Uses no open connection for further requests: the next ones shake hands again. Requests in flight keep theirs.
    pub(crate) fn renew(&self) {
        for server in self.runtimes().values_mut().flat_map(BTreeMap::values_mut) {
            // The addresses of its name are still known.
            *server = Arc::new(ServerConnections::new(Arc::clone(&server.dialer)));
        }
    }

    /// Whether one of these names is still being looked up, so that no server could be reached yet.
    pub(crate) fn awaits_names(&self, addresses: &[String]) -> bool {
        let runtimes = self.runtimes();
        let Some(servers) = runtimes.get(&Handle::current().id()) else { return false };
        addresses.iter().any(|address| servers.get(address).is_some_and(|server| !server.dialer.is_resolved()))
    }

    fn server(&self, address: &str) -> Result<Arc<ServerConnections>, String> {
        let (mut runtimes, runtime) = (self.runtimes(), Handle::current().id());
        if !runtimes.contains_key(&runtime) {
            // A runtime that has ended has closed its connections.
            runtimes.retain(|_, servers| servers.values().any(|server| server.is_in_use()));
        }
        let servers = runtimes.entry(runtime).or_default();
        if let Some(server) = servers.get(address) {
            return Ok(Arc::clone(server));
        }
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
        let server = Arc::new(ServerConnections::new(Arc::new(dialer)));
        servers.insert(address.to_owned(), Arc::clone(&server));
        Ok(server)
    }

    fn runtimes(&self) -> MutexGuard<'_, HashMap<runtime::Id, Servers>> {
        self.runtimes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The connection in `slot`, if it still carries requests.
fn open(slot: &Option<Arc<Connection>>) -> Option<Arc<Connection>> {
    slot.as_ref().filter(|connection| connection.is_open()).map(Arc::clone)
}

#[cfg(test)]
mod tests {
    use raft_net::{AcceptLimits, Lookup, PROTOCOL_VERSIONS, accept};
    use tokio::net::TcpListener;
    use tokio::sync::oneshot;

    use super::*;

    const ADDRESS: &str = "db.test:7001";
    const PATIENCE: Duration = Duration::from_secs(30);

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
        let pool = Pool::new(Arc::default(), None);
        let server = ServerConnections::new(Arc::new(Dialer::with_lookup(ADDRESS, lookup)));
        let servers = BTreeMap::from([(ADDRESS.to_owned(), Arc::new(server))]);
        pool.runtimes().insert(Handle::current().id(), servers);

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
        let pool = Pool::new(Arc::default(), None);
        for port in 0..2 * MAX_SERVERS {
            pool.server(&format!("127.0.0.1:{port}")).unwrap();
        }
        let servers: usize = pool.runtimes().values().map(BTreeMap::len).sum();
        assert!(servers <= MAX_SERVERS);
    }
}
