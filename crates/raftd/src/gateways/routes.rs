//! The response to each request.

use std::convert::Infallible;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use etcd_api::{Code, Status};
use etcd_gateway::{ETCD_CLUSTER_VERSION, ETCD_VERSION, websocket};
use futures_util::StreamExt;
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt, Either, Full, StreamBody};
use hyper::body::Frame;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Response, StatusCode};
use raft_tls::Context;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::clients::{HttpClient, HttpClients};
use super::guards::{self, Known, Rejection};
use super::probes::{self, Query};
use super::rejection_log::RejectionLog;
use super::relay::{self, Relay};
use super::request::RequestBody;
use super::response::{Content, holding, json, response, text};
use super::view::{self, Call, Viewer};
use super::{data_page, kv};
use crate::config::{Config, Protocols};
use crate::metrics::{Check, Effect, Format, Monitor, VERSION, with_time};
use crate::net::{LocalClients, PeerHttp, Restriction, Tls};

const INDEX: &str = "\
raftd, a replicated key-value database. Read and write it with raftctl.

/metrics   metrics for Prometheus
/livez     200 while the server works, else 503
/readyz    200 while it can serve clients, else 503; /readyz?verbose lists the checks
/version   its version
/kv/       keys and values in plain HTTP
/data/     a page to browse and edit them
/v3/       the etcd API in JSON";

/// In every response that does not set them: no browser may store it, frame it, embed it or run it.
const HEADERS: [(HeaderName, &str); 5] = [
    (header::CACHE_CONTROL, "no-store"),
    (header::CONTENT_SECURITY_POLICY, "default-src 'none'; frame-ancestors 'none'"),
    (header::X_FRAME_OPTIONS, "DENY"),
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
];

/// What all connections share.
pub(crate) struct Routes {
    monitor: Arc<Monitor>,
    /// The names of this server, with or without a port.
    hosts: Vec<String>,
    /// The certificates for clients.
    tls: Option<Context>,
    rejections: RejectionLog,
    local_clients: LocalClients,
    pub(crate) clients: Arc<HttpClients>,
    kv: kv::Api,
    relay: Relay,
    etcd: etcd_gateway::Gateway,
    /// `None`: all of them while users are enabled.
    protocols: Option<Protocols>,
}

/// What the requests of one connection share.
pub(super) struct ConnectionState {
    pub(super) viewer: Viewer,
    pub(super) sender: kv::Sender,
    pub(super) client: HttpClient,
    /// Whether it came to the address for clients, and whether it may act as a peer.
    pub(super) serves: raft_node::Serves,
    pub(super) probes_only: Option<Restriction>,
    pub(super) stopping: CancellationToken,
    /// One for each response that is not written yet, except those of the etcd API, which counts bytes.
    pub(super) responses: Arc<Semaphore>,
    /// From its first call of the etcd API on.
    pub(super) etcd: OnceLock<etcd_gateway::Connection>,
    /// The request that has turned the connection into a WebSocket.
    pub(super) websocket: OnceLock<Box<Parts>>,
}

impl ConnectionState {
    pub(super) fn may_watch(&self) -> bool {
        self.etcd.get().is_some() || self.sender.has_stream()
    }
}

pub(super) type Body = Either<UnsyncBoxBody<Bytes, Infallible>, etcd_gateway::ResponseBody>;

#[derive(Clone, Copy)]
enum Route<'a> {
    Index,
    Metrics,
    /// With the name of a single check, if the path has one.
    Livez(Option<&'a str>),
    Readyz(Option<&'a str>),
    Version,
    Health,
    View(Call),
    /// With the name of a file; empty for the page.
    Data(&'a str),
}

impl<'a> Route<'a> {
    fn of(path: &'a str) -> Option<Self> {
        match path {
            "/" => Some(Self::Index),
            "/metrics" => Some(Self::Metrics),
            "/livez" => Some(Self::Livez(None)),
            "/readyz" => Some(Self::Readyz(None)),
            "/version" => Some(Self::Version),
            "/health" => Some(Self::Health),
            "/view/events" => Some(Self::View(Call::Events)),
            "/view/relay" => Some(Self::View(Call::Relay)),
            "/view/write" => Some(Self::View(Call::Write)),
            "/view/read" => Some(Self::View(Call::Read)),
            "/data" => Some(Self::Data("")),
            _ => match path.rsplit_once('/')? {
                ("/data", name) => Some(Self::Data(name)),
                ("/livez", check) => Some(Self::Livez(Some(check))),
                ("/readyz", check) => Some(Self::Readyz(Some(check))),
                _ => None,
            },
        }
    }
}

impl Routes {
    pub(crate) fn new(config: &Config, monitor: Arc<Monitor>, local_clients: LocalClients, tls: &Tls) -> Self {
        let (advertised, network) = (config.client_address(0), config.network());
        let listed = config.settings().own_cluster_address();
        let own =
            [Some(&advertised), Some(config.listen()), network.http_listen.as_ref(), config.advertise_peer(), listed];
        let hosts = own
            .into_iter()
            .flatten()
            .chain(&network.also_listen)
            .map(ToString::to_string)
            .chain(network.allowed_hosts.clone())
            .collect();
        let protocols = network.protocols;
        let etcd = etcd_gateway(config, &local_clients, &monitor);
        let relay = Relay::new(PeerHttp::new(config, tls), Arc::clone(&monitor));
        let (rejections, clients, kv) = (RejectionLog::default(), Arc::default(), kv::Api::new(local_clients.clone()));
        Self {
            monitor,
            hosts,
            tls: tls.clients.clone(),
            rejections,
            local_clients,
            clients,
            kv,
            relay,
            etcd,
            protocols,
        }
    }

    /// The routes of a server whose node never starts, for tests.
    pub(crate) fn without_node(monitor: Arc<Monitor>) -> Self {
        let (local_clients, _) = LocalClients::new("localhost:1".to_owned(), usize::MAX);
        let (rejections, protocols) = (RejectionLog::default(), Some(Protocols::ALL));
        let (kv, etcd) = (kv::Api::new(local_clients.clone()), local_clients.etcd_gateway());
        Self {
            relay: Relay::new(PeerHttp::default(), Arc::clone(&monitor)),
            monitor,
            hosts: Vec::new(),
            tls: None,
            rejections,
            local_clients,
            clients: Arc::default(),
            kv,
            etcd,
            protocols,
        }
    }

    pub(super) async fn respond(&self, request: &Parts, body: RequestBody, state: &ConnectionState) -> Response<Body> {
        let is_etcd = etcd_gateway::is_call(request) && request.method != Method::OPTIONS;
        state.client.note_request(is_etcd);
        let mut response = if is_etcd {
            match self.admit_etcd(request, state) {
                Ok(_) if websocket::is_requested(request) => {
                    let response = websocket::accept(request);
                    if response.status() == StatusCode::SWITCHING_PROTOCOLS {
                        state.websocket.get_or_init(|| Box::new(request.clone()));
                    }
                    response
                }
                Ok(connection) => self.etcd.respond(request, body, connection).await,
                Err(status) => etcd_gateway::reject(request, &status),
            }
            .map(Either::Right)
        } else {
            // Boxed, so that the future of each call of gRPC stays small.
            Box::pin(self.respond_plain(request, body, state)).await.map(Either::Left)
        };
        if !etcd_gateway::is_grpc(request) {
            for (name, value) in HEADERS {
                response.headers_mut().entry(name).or_insert(HeaderValue::from_static(value));
            }
        }
        response
    }

    /// Serves the WebSocket that a connection has become, if any.
    pub(super) async fn serve_websocket(&self, state: &ConnectionState) {
        if let Some((request, connection)) = state.websocket.get().zip(state.etcd.get()) {
            // Boxed, so that the future of every connection stays small.
            Box::pin(websocket::serve(&self.etcd, request, connection)).await;
        }
    }

    fn admit_etcd<'c>(
        &self,
        request: &Parts,
        state: &'c ConnectionState,
    ) -> Result<&'c etcd_gateway::Connection, Status> {
        let denied = |reason: String| Status::new(Code::PermissionDenied, reason);
        match state.probes_only {
            Some(full @ Restriction::TooManyConnections) => {
                return Err(Status::new(Code::Unavailable, full.to_string()));
            }
            Some(restriction) => return Err(denied(restriction.to_string())),
            None => {}
        }
        // A page cannot reach this server in HTTP/2 by a name of its own, which needs a certificate; and it sends an origin.
        if !etcd_gateway::is_grpc(request) || request.headers.contains_key(header::ORIGIN) {
            self.validate(request, state).map_err(|why| denied(why.to_string()))?;
        }
        self.check_etcd(state).map_err(denied)?;
        let raft_node::Caller { address, is_encrypted, user, .. } = &state.viewer.caller;
        let caller = || etcd_gateway::Caller { address: *address, is_encrypted: *is_encrypted, user: user.clone() };
        Ok(state.etcd.get_or_init(|| self.etcd.connection(caller(), state.stopping.clone())))
    }

    /// Responds to a request that is not for the etcd API.
    async fn respond_plain(
        &self,
        request: &Parts,
        body: RequestBody,
        state: &ConnectionState,
    ) -> Response<UnsyncBoxBody<Bytes, Infallible>> {
        let permit = Arc::clone(&state.responses).try_acquire_owned().ok();
        let response = match permit {
            Some(_) => self.guard(request, body, state).await,
            None => {
                text(StatusCode::TOO_MANY_REQUESTS, "too many requests on this connection; read some responses first")
                    .map(Content::Whole)
            }
        };
        let (mut head, content) = response.into_parts();
        let body = match content {
            Content::Stream(pieces) => StreamBody::new(pieces.map(|piece| Ok(Frame::data(piece)))).boxed_unsync(),
            Content::Whole(body) => {
                if head.status != StatusCode::NOT_MODIFIED {
                    head.headers.insert(header::CONTENT_LENGTH, body.len().into());
                }
                let body = if request.method == Method::HEAD { Bytes::new() } else { body };
                Full::new(permit.into_iter().fold(body, holding)).boxed_unsync()
            }
        };
        Response::from_parts(head, body)
    }

    async fn guard(&self, request: &Parts, body: RequestBody, state: &ConnectionState) -> Response<Content> {
        let route = Route::of(request.uri.path());
        let refusal = |status, reason: &str| text(status, reason).map(Content::Whole);
        // An orchestrator has no certificate, and may send any `Host`.
        if request.method == Method::OPTIONS && !matches!(route, Some(Route::View(_))) {
            // HAProxy probes with `OPTIONS /`, and etcd answers on any path. No header allows a page anything.
            return text(StatusCode::OK, "ok").map(Content::Whole);
        }
        if let Some(Route::Livez(_) | Route::Readyz(_) | Route::Health) = route {
            return self.route(route, request, body, state).await.map(Content::Whole);
        }
        if request.uri.path() == relay::PATH && state.serves.peers && self.serves_view() {
            return self.relay.serve(&self.local_clients, &request.headers, body).await.map(Content::Whole);
        }
        if let Some(restriction) = state.probes_only {
            let status = match restriction {
                Restriction::Plaintext | Restriction::NoCertificate => StatusCode::FORBIDDEN,
                Restriction::TooManyConnections => StatusCode::SERVICE_UNAVAILABLE,
            };
            return refusal(status, &restriction.to_string());
        }
        let origin = match self.validate(request, state) {
            Ok(origin) => origin,
            Err(rejection) => return refusal(rejection.status(), &rejection.to_string()),
        };
        if kv::is_call(request.uri.path()) {
            return match self.check_kv(state) {
                Ok(()) => self.kv.respond(request, body, &state.sender, &state.stopping).await,
                Err(reason) => refusal(StatusCode::FORBIDDEN, &reason),
            };
        }
        let mut response = self.route(route, request, body, state).await;
        if let Some(origin) = origin {
            let headers = response.headers_mut();
            headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
            // A browser shows its certificate to another origin only as credentials.
            if let Some(Route::View(_)) = route {
                headers.insert(header::ACCESS_CONTROL_ALLOW_CREDENTIALS, HeaderValue::from_static("true"));
            }
        }
        response.map(Content::Whole)
    }

    fn validate<'r>(&self, request: &'r Parts, state: &ConnectionState) -> Result<Option<&'r HeaderValue>, Rejection> {
        let (caller, members) = (&state.viewer.caller, self.monitor.member_addresses());
        let certificates = self.tls.as_ref().filter(|_| caller.is_encrypted).map(Context::certificates);
        let known = Known { hosts: &self.hosts, members: &members, certificates: certificates.as_deref() };
        guards::validate(request, caller.is_encrypted, &known)
            .inspect_err(|why| self.rejections.log(caller.address, why))
    }

    async fn route(
        &self,
        route: Option<Route<'_>>,
        request: &Parts,
        body: RequestBody,
        state: &ConnectionState,
    ) -> Response<Bytes> {
        let not_found =
            || text(StatusCode::NOT_FOUND, "not found; this server has /kv/, /metrics, /livez, /readyz and /version");
        let Some(route) = route else { return not_found() };
        let [usual, other] =
            if let Route::View(_) = route { [Method::POST, Method::OPTIONS] } else { [Method::GET, Method::HEAD] };
        if request.method != usual && request.method != other {
            let mut response =
                text(StatusCode::METHOD_NOT_ALLOWED, &format!("method not allowed; use {usual} or {other}"));
            response.headers_mut().extend(format!("{usual}, {other}").parse().map(|allowed| (header::ALLOW, allowed)));
            return response;
        }
        let query = Query(request.uri.query().unwrap_or_default());
        match route {
            Route::Index => match self.check_view(state) {
                Ok(()) => view::page(self.check_kv(state).is_ok()),
                Err(reason) => text(StatusCode::OK, &format!("{INDEX}\n\n{reason}")),
            },
            Route::Data(name) => match self.check_kv(state) {
                Ok(()) => data_page::file(name, request.uri.path()).unwrap_or_else(not_found),
                Err(reason) => text(StatusCode::FORBIDDEN, &reason),
            },
            Route::View(_) if request.method == Method::OPTIONS => view::preflight(),
            Route::View(call) => match self.check_view(state) {
                Ok(()) => state.viewer.respond((&self.local_clients, &self.relay), call, &request.headers, body).await,
                Err(reason) => text(StatusCode::FORBIDDEN, &reason),
            },
            Route::Metrics => {
                let format = accepted_format(request);
                response(StatusCode::OK, format.content_type(), self.monitor.scrape(format).await)
            }
            Route::Livez(single) => with_time(probes::livez(self.monitor.is_live(), single, &query)),
            Route::Readyz(single) => {
                probes::readyz(self.readiness(state).await, self.monitor.is_learner(), single, &query)
            }
            Route::Health => {
                let mut checks = self.readiness(state).await;
                checks.push(self.monitor.space());
                probes::health(checks, &query)
            }
            Route::Version => self.version(state),
        }
    }

    async fn readiness(&self, state: &ConnectionState) -> Vec<Check> {
        let mut checks = state.stopping.run_until_cancelled(self.monitor.readiness()).await.unwrap_or_default();
        let failure = state.stopping.is_cancelled().then(|| Effect::Down.because("the server is shutting down"));
        checks.push(Check { name: "shutdown", failure });
        checks
    }

    fn check_view(&self, state: &ConnectionState) -> Result<(), String> {
        self.check_protocol(("the live view", "view"), self.protocols.map(|protocols| protocols.view), state)
    }

    /// Whether the live view is served on any address.
    fn serves_view(&self) -> bool {
        self.protocols.map_or_else(|| self.monitor.has_users(), |protocols| protocols.view)
    }

    fn check_kv(&self, state: &ConnectionState) -> Result<(), String> {
        self.check_protocol(("the HTTP API", "kv"), self.protocols.map(|protocols| protocols.kv), state)
    }

    fn check_etcd(&self, state: &ConnectionState) -> Result<(), String> {
        self.check_protocol(("the etcd API", "etcd"), self.protocols.map(|protocols| protocols.etcd), state)
    }

    /// An upgrade must not open a cluster to browsers and scanners, and `--http-listen` asks for no certificate.
    fn check_protocol(
        &self,
        (what, name): (&str, &str),
        is_listed: Option<bool>,
        state: &ConnectionState,
    ) -> Result<(), String> {
        match is_listed {
            _ if !state.serves.clients => Err(format!("{what} is served on the address for clients only")),
            Some(false) => Err(format!("{what} is not among this node's --protocols")),
            None if !self.monitor.has_users() => {
                Err(format!("{what} needs a loopback address without a proxy, users, or --protocols {name}"))
            }
            Some(true) | None => Ok(()),
        }
    }

    fn version(&self, state: &ConnectionState) -> Response<Bytes> {
        let level = self.monitor.feature_level().map_or_else(|| "null".to_owned(), |level| level.to_string());
        let supported = kv_store::FEATURE_LEVEL;
        let own = format!(r#""version":"{VERSION}","feature_level":{level},"supported_feature_level":{supported}"#);
        let etcd = format!(r#","etcdserver":"{ETCD_VERSION}","etcdcluster":"{ETCD_CLUSTER_VERSION}""#);
        json(StatusCode::OK, format!("{{{own}{}}}", if self.check_etcd(state).is_ok() { &etcd } else { "" }))
    }
}

async fn warn_of_redis(monitor: Arc<Monitor>) {
    if monitor.has_redis_data().await {
        warn!(
            "a snapshot in etcd's format was saved, which leaves out the data of Redis clients; `raftctl backup` saves all"
        );
    }
}

fn etcd_gateway(config: &Config, local_clients: &LocalClients, monitor: &Arc<Monitor>) -> etcd_gateway::Gateway {
    let settings = config.settings();
    let observer = settings.etcd_metrics.then(|| monitor.serve_etcd_metrics());
    let monitor = Arc::clone(monitor);
    let gateway = local_clients.etcd_gateway().serving(config.data_dir().to_owned(), observer);
    let gateway = gateway.with_snapshot_hook(move || drop(tokio::spawn(warn_of_redis(Arc::clone(&monitor)))));
    match settings.etcd_max_txn_ops.and_then(|limit| usize::try_from(limit).ok()) {
        Some(limit) => gateway.with_max_txn_operations(limit),
        None => gateway,
    }
}

fn accepted_format(request: &Parts) -> Format {
    let mut accepted = request.headers.get_all(header::ACCEPT).iter().filter_map(|value| value.to_str().ok());
    if accepted.any(|types| types.contains("application/openmetrics-text")) {
        Format::OpenMetrics
    } else {
        Format::Prometheus
    }
}
