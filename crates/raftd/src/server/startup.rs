//! Starts a server: connects its parts, and recovers its node.

use std::sync::Arc;

use kv_service::{ClientService, KvMachine};
use raft_node::Node;
use tokio_util::sync::DropGuard;
use tracing::{info, warn};

use super::node::{initial_root, node_config, service, start_error, start_node};
use super::running::Running;
use super::threads::on_a_thread;
use crate::config::{Budget, Config};
use crate::data_dir;
use crate::exit::RunError;
use crate::http::{self, Routes};
use crate::logging;
use crate::metrics::{Clocks, MemoryWatch, Monitor};
use crate::net::{Arrivals, ConnectionCounts, HttpThreads, LocalClients, ProtocolRouter, RootSocket, ServeHttp, Tls};
use crate::redis::Redis;

/// A server whose parts are connected, but which has opened neither its data directory nor a socket.
pub(crate) struct Startup<'a> {
    config: &'a Config,
    budget: Option<Budget>,
    service: ClientService,
    router: ProtocolRouter,
    monitor: Arc<Monitor>,
    local_clients: LocalClients,
    arrivals: Arrivals,
    http_threads: HttpThreads,
    http_threads_guard: DropGuard,
    redis: Redis,
}

impl<'a> Startup<'a> {
    /// Connects the parts of a server. The current runtime samples its metrics, and must last as long as the server.
    pub(crate) fn prepare(config: &'a Config, tls: Tls) -> Result<Self, RunError> {
        data_dir::refuse_foreign_data(config.data_dir())?;
        for warning in config.warnings() {
            warn!(node = config.id().as_u64(), "{warning}");
        }
        let (http_threads_guard, http_threads) =
            HttpThreads::start().map_err(|error| RunError::failed_at("cannot start the threads for HTTP", error))?;
        let audit_log = config.settings().audit_log.then_some(&logging::Audit as _);
        let budget = Budget::of(config);
        let service = service(config, budget).with_users(initial_root(config)?, audit_log);
        tls.warnings().iter().for_each(|warning| warn!("{warning}"));

        // A client rejects port 0, so port 1 stands in for it until the node has bound a real one.
        let address = config.client_address(config.listen().port().max(1));
        let max_connections = usize::try_from(config.limits().connections).unwrap_or(usize::MAX);
        let (mut local_clients, arrivals) = LocalClients::new(address.to_string(), max_connections);
        if let Some(budget) = budget {
            local_clients.etcd_bytes = budget.buffer_bytes(8, local_clients.etcd_bytes);
        }

        let (counts, limited) = (Arc::new(ConnectionCounts::default()), local_clients.clone());
        let limits =
            move || http::limits().into_iter().chain(limited.limits()).chain([http::kv_limit(&limited)]).collect();
        let memory = MemoryWatch::new(config, budget);
        let clocks = Clocks::new(config, &tls);
        let monitor = Monitor::start(config.data_dir(), memory, clocks, Arc::clone(&counts), tls.clone(), limits)
            .map_err(|error| RunError::failed_at("cannot start the thread that measures disk space", error))?;

        let routes = Arc::new(Routes::new(config, Arc::clone(&monitor), local_clients.clone(), &tls));
        let service = service.with_foreign_clients(Arc::clone(&routes.clients) as _);
        let serve_http: ServeHttp = Box::new(move |connection| Box::pin(http::serve(Arc::clone(&routes), connection)));
        let mut router =
            ProtocolRouter::new(config.network().clone(), tls.clone(), counts, http_threads.clone(), serve_http);
        let (redis, service) = Redis::start(config, &tls, &local_clients, &monitor, &mut router, service)?;
        Ok(Self {
            config,
            budget,
            service,
            router,
            monitor,
            local_clients,
            arrivals,
            http_threads,
            http_threads_guard,
            redis,
        })
    }

    /// Returns a probe that reports whether the server is live, from now on.
    pub(crate) fn liveness(&self) -> impl Fn() -> bool + Send + use<> {
        let monitor = Arc::clone(&self.monitor);
        move || monitor.is_live()
    }

    /// Opens the sockets and recovers the node from its data directory, which may take minutes. Probes are answered
    /// meanwhile. If the future is dropped, the node stops as soon as it has recovered.
    pub(crate) async fn recover(self) -> Result<Running, RunError> {
        let Self {
            config,
            budget,
            service,
            router,
            monitor,
            local_clients,
            arrivals,
            http_threads,
            http_threads_guard,
            redis,
        } = self;
        let (node_config, machine) =
            (node_config(config, budget), KvMachine::new().held_at(config.max_feature_level()));
        let leader_priority = config.settings().leader_priority.and_then(|priority| priority.try_into().ok());
        let recovery = on_a_thread("raftd-start", move || {
            let mut network = router.into_network()?;
            network.leader_priority = leader_priority;
            let directory = node_config.data_dir.clone();
            let node = start_node(node_config, service, |config, service| {
                Node::start_behind(network, config, machine, service)
            });
            node.inspect(|_| data_dir::keep_etcd_out(&directory))
        })?;
        let node = recovery.await.map_err(RunError::failed)?.map_err(start_error)?;

        let port = node.address().port();
        local_clients.set_address(config.client_address(port).to_string());
        redis.attach(node.handle(), config.client_address(port).to_string());
        monitor.attach(node.handle()).await;
        let listen = config.listen().with_port(port);
        info!(node = config.id().as_u64(), %listen, data_dir = %config.data_dir().display(), "ready");
        let root_socket = RootSocket::new(config.data_dir());
        Ok(Running { root_socket, node, local_clients, arrivals, http_threads, http_threads_guard, redis })
    }
}
