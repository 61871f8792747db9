//! Joins `redis-gateway` with the node, the users and the port of a server.
//!
//! | file | content |
//! |---|---|
//! | `node` | the node as the gateway sees it |
//! | `follow` | what the event loop publishes for the gateway: the leader, the members and the users |
//! | `quota` | how much data the clients may store |
//! | `users` | rights and logins |

#[path = "redis/follow.rs"]
mod follow;
#[path = "redis/node.rs"]
mod node;
#[path = "redis/quota.rs"]
mod quota;
#[path = "redis/users.rs"]
mod users;

use std::sync::Arc;

use kv_service::{ClientService, KvMachine};
use raft_node::Handle;
use redis_engine::{Settings, Statistics};
use redis_gateway::{Caller, Gateway, Route};

use self::follow::{Follower, Published};
use self::node::RedisNode;
use self::quota::{Quota, UNLIMITED};
use crate::config::{Budget, Config};
use crate::exit::RunError;
use crate::metrics::{Executed, Monitor};
use crate::net::{LocalClients, ProtocolRouter, RedisConnection, ServeRedis, Tls};

/// The part of a server that serves Redis clients. Its thread ends when the server is dropped.
pub(crate) struct Redis {
    gateway: Arc<Gateway>,
    published: Arc<Published>,
}

impl Redis {
    /// Starts the gateway, and connects it to the router, the metrics and the service.
    pub(crate) fn start(
        config: &Config,
        tls: &Tls,
        local_clients: &LocalClients,
        monitor: &Monitor,
        router: &mut ProtocolRouter,
        service: ClientService,
    ) -> Result<(Self, ClientService), RunError> {
        let quota = Quota::of(config);
        let settings = settings(config, quota);
        let published = Arc::<Published>::default();
        let node = RedisNode::new(config, tls, local_clients.clone(), Arc::clone(&published), quota);
        let gateway = Gateway::start(node, settings)
            .map(Arc::new)
            .map_err(|error| RunError::failed_at("cannot start the thread for Redis clients", error))?;

        // The gateway holds the node, which holds the router, so the others must not keep it running.
        let (for_router, for_metrics) = (Arc::downgrade(&gateway), Arc::downgrade(&gateway));
        let (seen, awaits_root) = (Arc::clone(&published), config.settings().initial_root_password_file.is_some());
        let serve: ServeRedis = Box::new(move |connection| {
            Box::pin(serve(for_router.upgrade(), Arc::clone(&seen), awaits_root, connection))
        });
        router.serve_redis = Some(serve);
        let for_quota = Arc::clone(&published);
        monitor.redis.get_or_init(|| {
            Box::new(move || {
                let quota_bytes = Some(quota.bytes_beside(for_quota.store_bytes())).filter(|bytes| *bytes < UNLIMITED);
                let Statistics { blocked_clients, commands, errors, expired_keys, returned_elements, .. } =
                    for_metrics.upgrade().map(|gateway| gateway.statistics()).unwrap_or_default();
                let closed_connections =
                    for_metrics.upgrade().map(|gateway| gateway.closed_connections()).unwrap_or_default();
                Executed {
                    quota_bytes,
                    blocked_clients,
                    commands,
                    errors,
                    expired_keys,
                    returned_elements,
                    closed_connections,
                }
            })
        });
        let service = service.with_observer(Box::new(Follower::new(config, Arc::downgrade(&published))));
        Ok((Self { gateway, published }, service))
    }

    /// Serves from now on with this node, which clients reach at `address`.
    pub(crate) fn attach(&self, node: Handle<KvMachine, ClientService>, address: String) {
        self.published.node.get_or_init(|| (node, address));
    }

    /// Lets workers keep their jobs, executes nothing more, and waits for the commit of what has run.
    pub(crate) async fn release_node(&self) {
        self.gateway.release_node().await;
    }

    /// Sends the rest of the replies, and closes all connections.
    pub(crate) async fn stop(&self) {
        self.gateway.stop().await;
    }
}

fn settings(config: &Config, quota: Quota) -> Settings {
    let (given, budget, default) = (config.settings(), Budget::of(config), Settings::default());
    Settings {
        quota_bytes: quota.bytes_beside(0),
        buffer_bytes: budget.map_or(default.buffer_bytes, |budget| budget.buffer_bytes(8, default.buffer_bytes)),
        has_receipts: given.redis_receipts.unwrap_or(default.has_receipts),
        master_name: given.redis_master_name.clone().unwrap_or(default.master_name),
    }
}

async fn serve(
    gateway: Option<Arc<Gateway>>,
    published: Arc<Published>,
    awaits_root: bool,
    connection: RedisConnection,
) {
    let Some(gateway) = gateway else { return };
    match connection {
        // A new cluster with an initial password is never open to everybody.
        RedisConnection::Client { stream, .. } if awaits_root && !published.auth().was_enabled() => {
            let error = "LOADING this node is starting, or cannot set the initial root password yet; see its log";
            gateway.refuse_counted(stream, error).await;
        }
        RedisConnection::Client { stream, needs_users: true, .. } if !published.auth().is_enabled() => {
            // A node that has not replayed its log does not know its users yet.
            let error = if matches!(published.view.borrow().route, Route::Unknown | Route::BelowLevel) {
                "LOADING this node is not ready for Redis clients; see `raftctl status`"
            } else {
                "DENIED Redis clients need a loopback address without a proxy, users, --protocols redis, or --redis-listen"
            };
            gateway.refuse_counted(stream, error).await;
        }
        RedisConnection::Client { stream, caller, needs_users, guard } => {
            let Some(address) = caller.address else { return };
            let caller = Caller { address, is_encrypted: caller.is_encrypted, user: caller.user, needs_users };
            gateway.serve_client(stream, caller, guard).await;
        }
        RedisConnection::Refused(stream, error) => gateway.refuse_counted(stream, error).await,
        RedisConnection::Relay(stream, guard) => gateway.serve_relay(stream, guard).await,
    }
}
