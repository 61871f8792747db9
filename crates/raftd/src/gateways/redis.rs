//! Redis clients: joins the crate `redis-gateway` with the node, the users and the connections of a server.
//!
//! | file | content |
//! |---|---|
//! | `node` | the node as the gateway sees it |
//! | `follow` | what the event loop publishes for the gateway: where commands run, and whether there is room |
//! | `sentinel`, `topology`, `directory` | the sentinel; the addresses that it names; how nodes learn those of each other |
//! | `users`, `password` | the rights of a connection; the counterpart of `requirepass` |
//! | `reports` | what the executor's requests become in the counts, the logs and the list of clients |
//! | `process` | what `INFO` says about the process |
//! | `deletion` | deleting keys for the data browser |
//! | `metrics` | the metrics that only Redis clients have |
//! | `absent` | stands in for this module without the cargo feature `redis` |

mod deletion;
mod directory;
mod follow;
mod metrics;
mod node;
mod password;
mod process;
mod reports;
mod sentinel;
mod topology;
mod users;

use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, join_all};
use hyper::HeaderMap;
use kv_service::Observer;
use raft_net::Stream;
use raft_node::metrics::Limit;
use redis_engine::Settings;
use redis_engine::topology::{Entrance, Port};
use redis_gateway::{Caller, Route};
use tokio_util::task::AbortOnDropHandle;

pub(super) use self::deletion::DeletionError;
use self::follow::{Published, Publisher};
use self::node::RedisNode;
use self::reports::Served;
use self::topology::OwnPorts;
use super::gateway::{Gateway, Shutdown};
use crate::clients::admission::{self, Listener, Refusal, Restriction};
use crate::clients::requests::{RequestLog, Requests};
use crate::clients::{Clients, Connection, Protocol};
use crate::config::{Budget, Buffer, Config, RedisQuota};
use crate::exit::RunError;
use crate::metrics::{Families, NodeSample};
use crate::net::{PeerDialer, ServeRedis, Tls};

/// Its threads end when it is dropped.
pub(super) struct Redis {
    id: u64,
    gateway: redis_gateway::Gateway,
    sentinel: Option<redis_gateway::Gateway>,
    _asking_others: Option<AbortOnDropHandle<()>>,
    clients: Clients,
    published: Arc<Published>,
    publisher: Publisher,
    requests: Arc<RequestLog>,
    /// Whether the cluster is formed with a password, and so is never open to everybody.
    awaits_root: bool,
}

impl Redis {
    pub(super) fn start(
        config: &Config,
        budget: Option<Budget>,
        tls: &Tls,
        clients: &Clients,
    ) -> Result<Self, RunError> {
        let given = config.settings();
        let default = Settings::default();
        let published = Arc::new(Published::new(RedisQuota::of(config, budget, default.quota_bytes)));
        let settings = Settings {
            quota_bytes: published.quota_bytes(),
            buffer_bytes: Buffer::RedisConnections.limit(budget, default.buffer_bytes),
            has_receipts: given.redis_receipts.unwrap_or(default.has_receipts),
            master_name: given.redis_master_name.clone().unwrap_or(default.master_name),
        };
        let requests = Arc::new(RequestLog::new(clients.logged));
        let node = RedisNode::new(
            config,
            clients.clone(),
            Arc::clone(&published),
            Arc::clone(&requests),
            PeerDialer::new(config, tls),
            given.read_redis_password().map_err(RunError::Usage)?,
        );
        let sentinel = given.sentinel_listen.as_ref().map(|_| sentinel::start(&published, &settings)).transpose();
        let sentinel =
            sentinel.map_err(|error| RunError::failed_at("cannot start the thread of the sentinel", error))?;
        let asking_others = Arc::clone(&published.directory).keep_asking(PeerDialer::new(config, tls));
        let gateway = redis_gateway::Gateway::start(node, settings)
            .map_err(|error| RunError::failed_at("cannot start the thread for Redis clients", error))?;
        Ok(Self {
            id: config.id().as_u64(),
            gateway,
            sentinel,
            _asking_others: OwnPorts::of(config).exist().then(|| AbortOnDropHandle::new(tokio::spawn(asking_others))),
            clients: clients.clone(),
            publisher: Publisher::new(config, &clients.cluster, Arc::clone(&published)),
            published,
            requests,
            awaits_root: given.starts_with_users(),
        })
    }

    /// Adds where this node serves Redis clients to a response for another member.
    pub(super) fn add_addresses(&self, headers: &mut HeaderMap) {
        if let Ok(listing) = self.published.directory.header().try_into() {
            headers.insert(directory::HEADER, listing);
        }
    }

    /// Returns who the client is, or the error for it.
    fn admit(&self, connection: &Connection) -> Result<Caller, &'static str> {
        self.caller_of(connection, self.clients.admit(Protocol::Redis, connection))
    }

    /// The same for a connection of the data browser, which does not count as a Redis client.
    pub(super) fn check(&self, connection: &Connection) -> Result<Caller, &'static str> {
        self.caller_of(connection, self.clients.check(Protocol::Redis, connection))
    }

    fn caller_of(&self, connection: &Connection, verdict: Result<(), Refusal>) -> Result<Caller, &'static str> {
        let reaches_data = connection.arrival().listener != Listener::Sentinel;
        let lacks_root = reaches_data && self.awaits_root && !self.clients.cluster.auth().was_enabled();
        match verdict {
            Ok(()) | Err(Refusal::NeedsUsers(_) | Refusal::OtherHost) if lacks_root => {
                return Err("LOADING this node is starting, or cannot set the initial root password yet; see its log");
            }
            Ok(()) => {}
            Err(refusal) => return Err(self.error_for(refusal)),
        }
        let caller = connection.caller();
        Ok(Caller {
            address: caller.address.ok_or("ERR Redis is served over TCP only")?,
            is_encrypted: caller.is_encrypted,
            user: caller.user.clone(),
            // The executor may be on another node. It takes away all rights if users are disabled later.
            needs_users: admission::needs_users(Protocol::Redis, connection.arrival(), self.clients.listed),
        })
    }

    fn error_for(&self, refusal: Refusal) -> &'static str {
        // A node that has not replayed its log does not know its users yet.
        let is_starting = matches!(self.published.view.borrow().route, Route::Unknown | Route::BelowLevel);
        match refusal {
            Refusal::WrongAddress(_) => "ERR Redis is served on the address for clients only",
            Refusal::Restricted(Restriction::Plaintext) => "ERR TLS is required; use rediss:// or --tls",
            Refusal::Restricted(Restriction::NoCertificate) => "ERR a client certificate is required",
            Refusal::Restricted(Restriction::TooManyConnections) => "ERR max number of clients reached",
            Refusal::NotListed(_) => "DENIED Redis is not among this node's --protocols",
            Refusal::NeedsUsers(_) | Refusal::OtherHost if is_starting => {
                "LOADING this node is not ready for Redis clients; see `raftctl status`"
            }
            Refusal::OtherHost => {
                "DENIED this node has no password and no users, so it serves only its own host; set --redis-password-file, or on \
                 a private network start the nodes with --insecure"
            }
            Refusal::NeedsUsers(_) => {
                "DENIED Redis clients need a loopback address without a proxy, users, --protocols redis, or --redis-listen"
            }
        }
    }
}

impl ServeRedis for Redis {
    fn serve_client(&self, stream: Stream, connection: Connection) -> BoxFuture<'_, ()> {
        let (gateway, port) = match connection.arrival().listener {
            Listener::Sentinel => (self.sentinel.as_ref().expect("its port is open only if it runs"), Port::Sentinel),
            Listener::Dedicated => (&self.gateway, Port::Dedicated),
            Listener::Shared | Listener::NotForClients => (&self.gateway, Port::Shared),
        };
        let entrance = Entrance { node: self.id, port };
        match self.admit(&connection) {
            Ok(caller) => gateway.serve_listed_client(stream, caller, Served { connection, entrance }).boxed(),
            Err(error) => gateway.refuse_counted(stream, error).boxed(),
        }
    }

    fn serve_relay(&self, stream: Stream, connection: Connection) -> BoxFuture<'_, ()> {
        self.gateway.serve_relay(stream, connection).boxed()
    }
}

impl Gateway for Redis {
    fn requests(&self) -> Requests<'_> {
        Requests::Reported(&self.requests)
    }

    /// The quota is a limit like any other, so that the alert and the dashboard warn before writes are refused.
    fn limits(&self, node: Option<&NodeSample>) -> Vec<Limit> {
        let Some((quota_bytes, node)) = self.published.finite_quota_bytes().zip(node) else { return Vec::new() };
        vec![Limit::new("redis_quota_bytes", quota_bytes).with_use(node.redis_bytes)]
    }

    fn add_metrics(&self, all: &mut Families, _: Option<&NodeSample>) {
        let latencies = self.requests.latencies().clone();
        metrics::add_requests(all, latencies);
        metrics::add_to(all, &self.gateway, self.sentinel.as_ref(), &self.published, &self.clients.registry);
    }

    fn observer(&self) -> Option<Box<dyn Observer>> {
        Some(Box::new(self.publisher.clone()))
    }

    fn stop(&self, step: Shutdown) -> Option<BoxFuture<'_, ()>> {
        Some(match step {
            // Lets workers keep their jobs, executes nothing more, and waits for the commit of what has run.
            Shutdown::BeforeNode => self.gateway.release_node().boxed(),
            // The sentinel stays until now, to announce the leader that takes over.
            Shutdown::AfterNode => {
                let both = self.sentinel.iter().chain([&self.gateway]);
                join_all(both.map(redis_gateway::Gateway::stop)).map(drop).boxed()
            }
        })
    }
}
