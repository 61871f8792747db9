//! Starts a server: connects its parts, and recovers its node.

use std::sync::Arc;

use kv_service::{KvMachine, ServiceSettings};
use raftd_tools::marker::keep_etcd_out;
use tokio_util::sync::DropGuard;
use tracing::{info, warn};

use super::node::{initial_root, node_config, service_settings, start_error, start_node};
use super::parts::Parts;
use super::running::Running;
use super::threads::on_a_thread;
use crate::config::{Budget, Config};
use crate::data_dir;
use crate::exit::RunError;
use crate::net::{HttpThreads, ProtocolRouter, RootSocket, Tls};

/// A server whose parts are connected, but which has opened neither its data directory nor a socket.
pub(crate) struct Startup<'a> {
    config: &'a Config,
    budget: Option<Budget>,
    service: ServiceSettings,
    router: ProtocolRouter,
    parts: Parts,
    http_threads: HttpThreads,
    http_threads_guard: DropGuard,
}

impl<'a> Startup<'a> {
    /// Connects the parts of a server. The current runtime samples its metrics, and must last as long as the server.
    pub(crate) fn prepare(config: &'a Config, tls: Tls) -> Result<Self, RunError> {
        config.check_peers()?;
        data_dir::refuse_foreign_data(config.data_dir())?;
        for warning in config.warnings() {
            warn!(node = config.id().as_u64(), "{warning}");
        }
        let (http_threads_guard, http_threads) =
            HttpThreads::start().map_err(|error| RunError::failed_at("cannot start the threads for HTTP", error))?;
        let budget = Budget::of(config);
        let initial_root = initial_root(config)?;
        tls.warnings().iter().for_each(|warning| warn!("{warning}"));

        let (parts, handlers) = Parts::start(config, budget, &tls)?;
        let mut service = ServiceSettings { initial_root, ..service_settings(config, budget) };
        // In this order, so that the users are published before a gateway learns that it may serve.
        parts.clients.join(&mut service);
        parts.gateways.join(&mut service);
        let router = ProtocolRouter::new(config.network(), tls, &parts.clients.registry, &http_threads, handlers);
        Ok(Self { config, budget, service, router, parts, http_threads, http_threads_guard })
    }

    /// Returns a probe that reports whether the server is live, from now on.
    pub(crate) fn liveness(&self) -> impl Fn() -> bool + Send + use<> {
        let monitor = Arc::clone(&self.parts.monitor);
        move || monitor.is_live()
    }

    /// Opens the sockets and recovers the node from its data directory, which may take minutes. Probes are answered
    /// meanwhile. If the future is dropped, the node stops as soon as it has recovered.
    pub(crate) async fn recover(self) -> Result<Running, RunError> {
        let Self { config, budget, service, router, parts, http_threads, http_threads_guard } = self;
        let mut node_config = node_config(config, budget);
        // The router decides about clients.
        node_config.insecure = config.network().trusts_any_peer();
        let machine = KvMachine::new().held_at(config.max_feature_level());
        let leader_priority = config.settings().leader_priority.and_then(|priority| priority.try_into().ok());
        let kept_log_bytes = config.settings().keep_log;
        let recovery = on_a_thread("raftd-start", move || {
            let mut network = router.into_network()?;
            network.leader_priority = leader_priority;
            network.kept_log_bytes = kept_log_bytes;
            let directory = node_config.data_dir.clone();
            let node = start_node(network, node_config, machine, service);
            node.inspect(|_| keep_etcd_out(&directory))
        })?;
        let node = recovery.await.map_err(RunError::failed)?.map_err(|error| start_error(error, config))?;

        let port = node.address().port();
        parts.clients.attach(node.handle(), config.client_address(port).to_string()).await;
        parts.monitor.refresh().await;
        let listen = config.listen().with_port(port);
        info!(node = config.id().as_u64(), %listen, data_dir = %config.data_dir().display(), "ready");
        let root_socket = RootSocket::new(config.data_dir());
        Ok(Running { root_socket, node, parts, http_threads, http_threads_guard })
    }
}
