//! Redis clients: joins the crate `redis-gateway` with the node, the users and the connections of a server.
//!
//! | file | content |
//! |---|---|
//! | `node` | the node as the gateway sees it |
//! | `follow` | what the event loop publishes for the gateway: where commands run, and whether there is room |
//! | `users` | the rights of a connection |
//! | `reports` | what the executor's requests become in the counts, the logs and the list of clients |
//! | `process` | what `INFO` says about the process |
//! | `deletion` | deleting keys for the data browser |
//! | `metrics` | the metrics that only Redis clients have |
//! | `absent` | stands in for this module without the cargo feature `redis` |

mod deletion;
mod follow;
mod metrics;
mod node;
mod process;
mod reports;
mod users;

use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use kv_service::Observer;
use raft_net::Stream;
use raft_node::metrics::Limit;
use redis_engine::Settings;
use redis_gateway::{Caller, Route};

pub(super) use self::deletion::DeletionError;
use self::follow::{Published, Publisher};
use self::node::RedisNode;
use super::gateway::{Gateway, Shutdown};
use crate::clients::admission::{self, Refusal, Restriction};
use crate::clients::requests::{RequestLog, Requests};
use crate::clients::{Clients, Connection, Protocol};
use crate::config::{Budget, Buffer, Config, RedisQuota};
use crate::exit::RunError;
use crate::metrics::{Families, NodeSample};
use crate::net::{PeerDialer, ServeRedis, Tls};

/// Its thread ends when it is dropped.
pub(super) struct Redis {
    gateway: redis_gateway::Gateway,
    clients: Clients,
    published: Arc<Published>,
    publisher: Publisher,
    requests: Arc<RequestLog>,
    /// Whether the cluster is formed with a password for root, and so is never open to everybody.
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
        );
        let gateway = redis_gateway::Gateway::start(node, settings)
            .map_err(|error| RunError::failed_at("cannot start the thread for Redis clients", error))?;
        Ok(Self {
            gateway,
            clients: clients.clone(),
            publisher: Publisher::new(config, &clients.cluster, Arc::clone(&published)),
            published,
            requests,
            awaits_root: given.initial_root_password_file.is_some(),
        })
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
        let lacks_root = self.awaits_root && !self.clients.cluster.auth().was_enabled();
        match verdict {
            Ok(()) | Err(Refusal::NeedsUsers(_)) if lacks_root => {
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
            Refusal::NeedsUsers(_) if is_starting => {
                "LOADING this node is not ready for Redis clients; see `raftctl status`"
            }
            Refusal::NeedsUsers(_) => {
                "DENIED Redis clients need a loopback address without a proxy, users, --protocols redis, or --redis-listen"
            }
        }
    }
}

impl ServeRedis for Redis {
    fn serve_client(&self, stream: Stream, connection: Connection) -> BoxFuture<'_, ()> {
        match self.admit(&connection) {
            Ok(caller) => self.gateway.serve_listed_client(stream, caller, connection).boxed(),
            Err(error) => self.gateway.refuse_counted(stream, error).boxed(),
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
        metrics::add_to(all, &self.gateway, &self.published, &self.clients.registry);
    }

    fn observer(&self) -> Option<Box<dyn Observer>> {
        Some(Box::new(self.publisher.clone()))
    }

    fn stop(&self, step: Shutdown) -> Option<BoxFuture<'_, ()>> {
        Some(match step {
            // Lets workers keep their jobs, executes nothing more, and waits for the commit of what has run.
            Shutdown::BeforeNode => self.gateway.release_node().boxed(),
            Shutdown::AfterNode => self.gateway.stop().boxed(),
        })
    }
}
