//! The etcd API: joins the crate `etcd-gateway` with the connections and the local clients of a server.

mod metrics;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use etcd_api::{Code, Status};
use etcd_gateway::{Connect, ETCD_CLUSTER_VERSION, ETCD_VERSION, websocket};
pub(super) use etcd_gateway::{ResponseBody, is_grpc};
use futures_util::future::BoxFuture;
use hyper::http::request::Parts;
use hyper::{Method, Response, StatusCode, header};
use kv_client::{Client, Credentials};
use kv_service::Observer;
use raft_node::Caller;
use raft_node::metrics::Limit;
use tracing::debug;

use self::metrics::EtcdCalls;
use super::gateway::{Gateway, Shutdown};
use crate::clients::admission::{Refusal, Restriction};
use crate::clients::requests::Requests;
use crate::clients::{Clients, LocalClientError, LocalClients, Protocol};
use crate::config::{Budget, Buffer, Config};
use crate::exit::RunError;
use crate::http::{self, Guards, RequestBody, Visit};
use crate::metrics::{Families, Monitor, NodeSample};

/// The least time for a request, as in etcd.
const MIN_TIMEOUT: Duration = Duration::from_secs(7);

// The gateway accounts for the memory of a stream's window.
const _: () = assert!(etcd_gateway::STREAM_WINDOW_BYTES == http::STREAM_WINDOW_BYTES);

pub(super) struct Etcd {
    gateway: etcd_gateway::Gateway,
    clients: Clients,
    /// The memory for all calls.
    max_bytes: usize,
    /// Present with `--etcd-metrics`.
    calls: Option<Arc<EtcdCalls>>,
}

/// What the calls of one connection share.
#[derive(Default)]
pub(super) struct Session {
    /// From its first call on.
    connection: OnceLock<etcd_gateway::Connection>,
    /// The request that has turned the connection into a WebSocket.
    websocket: OnceLock<Box<Parts>>,
}

pub(super) fn is_call(request: &Parts) -> bool {
    etcd_gateway::is_call(request) && request.method != Method::OPTIONS
}

/// The fields of `/version` that etcd's clients look for.
pub(super) fn version_fields() -> String {
    format!(r#""etcdserver":"{ETCD_VERSION}","etcdcluster":"{ETCD_CLUSTER_VERSION}""#)
}

impl Etcd {
    pub(super) fn start(config: &Config, budget: Option<Budget>, clients: &Clients) -> Result<Self, RunError> {
        let settings = config.settings();
        let max_bytes = Buffer::EtcdCalls.limit(budget, etcd_gateway::MAX_NODE_BYTES);
        let calls = settings.etcd_metrics.then(Arc::<EtcdCalls>::default);
        let local = clients.local.clone();
        let connect: Connect = Box::new(move |caller, credentials| {
            let connected = connect(&local, caller, credentials);
            connected.inspect_err(|error| debug!("no client for a call of the etcd API: {error}")).ok()
        });
        let mut of_gateway = etcd_gateway::Settings {
            max_bytes,
            stream_slots: clients.local.stream_slots(),
            election_timeout: config.timers().election_timeout_min,
            allows_plaintext_passwords: settings.allow_plaintext_passwords,
            spool: config.data_dir().to_owned(),
            observer: calls.clone().map(|calls| calls as _),
            ..etcd_gateway::Settings::default()
        };
        if let Some(limit) = settings.etcd_max_txn_ops {
            of_gateway.max_txn_operations = usize::try_from(limit).unwrap_or(usize::MAX);
        }

        let gateway = etcd_gateway::Gateway::new(connect, of_gateway);
        gateway.start_thread().map_err(|error| RunError::failed_at("cannot start the thread for snapshots", error))?;
        Ok(Self { gateway, clients: clients.clone(), max_bytes, calls })
    }

    /// Responds to a request for which [`is_call`] holds.
    pub(super) async fn respond(
        &self,
        request: &Parts,
        body: RequestBody,
        visit: &Visit,
        session: &Session,
        guards: &Guards,
        monitor: &Monitor,
    ) -> Response<ResponseBody> {
        if let Err(status) = check_request(request, visit, guards) {
            return etcd_gateway::reject(request, &status);
        }
        if let Err(refusal) = self.clients.admit(Protocol::Etcd, &visit.connection) {
            // Boxed, so that the future of every call stays small.
            return etcd_gateway::reject(request, &Box::pin(status_of(refusal, monitor)).await);
        }

        let connection = session.connection.get_or_init(|| self.open(visit));
        if !websocket::is_requested(request) {
            return self.gateway.respond(request, body, connection).await;
        }
        let response = websocket::accept(request);
        if response.status() == StatusCode::SWITCHING_PROTOCOLS {
            session.websocket.get_or_init(|| Box::new(request.clone()));
        }
        response
    }

    /// Serves the WebSocket that a connection has become, if any.
    pub(super) async fn serve_websocket(&self, session: &Session) {
        if let Some((request, connection)) = session.websocket.get().zip(session.connection.get()) {
            // Boxed, so that the future of every connection stays small.
            Box::pin(websocket::serve(&self.gateway, request, connection)).await;
        }
    }

    fn open(&self, visit: &Visit) -> etcd_gateway::Connection {
        visit.expect_watches();
        let Caller { address, is_encrypted, user, .. } = visit.caller().clone();
        self.gateway.connection(etcd_gateway::Caller { address, is_encrypted, user }, visit.stopping.clone())
    }
}

impl Gateway for Etcd {
    fn requests(&self) -> Requests<'_> {
        Requests::Native
    }

    fn limits(&self, _: Option<&NodeSample>) -> Vec<Limit> {
        vec![
            Limit::new("etcd_request_bytes", etcd_gateway::MAX_REQUEST_BYTES),
            Limit::new("etcd_response_bytes", etcd_gateway::MAX_RESPONSE_BYTES),
            Limit::new("etcd_connection_bytes", etcd_gateway::max_connection_bytes(self.max_bytes)),
            Limit::new("etcd_node_bytes", self.max_bytes),
        ]
    }

    fn add_metrics(&self, all: &mut Families, node: Option<&NodeSample>) {
        if let Some(calls) = &self.calls {
            calls.add_to(all, node);
        }
    }

    fn observer(&self) -> Option<Box<dyn Observer>> {
        None
    }

    fn stop(&self, _: Shutdown) -> Option<BoxFuture<'_, ()>> {
        None
    }
}

fn check_request(request: &Parts, visit: &Visit, guards: &Guards) -> Result<(), Status> {
    let denied = |reason: String| Status::new(Code::PermissionDenied, reason);
    match visit.restriction() {
        Some(full @ Restriction::TooManyConnections) => return Err(Status::new(Code::Unavailable, full.to_string())),
        Some(restriction) => return Err(denied(restriction.to_string())),
        None => {}
    }

    // A page cannot reach this server in HTTP/2 by a name of its own, which needs a certificate; and it sends an origin.
    if !is_grpc(request) || request.headers.contains_key(header::ORIGIN) {
        guards.validate(request, visit.caller()).map_err(|why| denied(why.to_string()))?;
    }
    Ok(())
}

async fn status_of(refusal: Refusal, monitor: &Monitor) -> Status {
    // The cluster may have users that this node does not know yet, and clients try another node only after `Unavailable`.
    if refusal.is_for_lack_of_users() && !monitor.has_caught_up().await {
        return Status::new(Code::Unavailable, format!("this node has not caught up with a leader, and {refusal}"));
    }
    Status::new(Code::PermissionDenied, refusal.to_string())
}

fn connect(
    local: &LocalClients,
    theirs: &etcd_gateway::Caller,
    credentials: Option<Credentials>,
) -> Result<Client, LocalClientError> {
    let mut caller = theirs.address.map(Caller::at).unwrap_or_default();
    caller.is_encrypted = theirs.is_encrypted;
    caller.user.clone_from(&theirs.user);
    let builder = local.for_caller(&caller, credentials)?.timeout(local.timeout.max(MIN_TIMEOUT));
    let is_shared = theirs.address.is_none();
    Ok(if is_shared { builder } else { builder.one_shot() }.build()?)
}
