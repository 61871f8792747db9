//! The response to each request.

use std::sync::Arc;

use bytes::Bytes;
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Response, StatusCode};
use tokio_util::sync::CancellationToken;

use super::guards::{self, Known};
use super::response::{json, response, text};
use super::view::{self, Call, Viewer};
use crate::config::Config;
use crate::gateway::Gateway;
use crate::listener::Restriction;
use crate::metrics::{Check, Format, Monitor, VERSION};

const INDEX: &str = "\
raftd, a replicated key-value database. Read and write it with raftctl.

/metrics   metrics for Prometheus
/livez     200 while the server works, else 503
/readyz    200 while it can serve clients, else 503; /readyz?verbose lists the checks
/version   its version";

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
    gateway: Gateway,
    /// Whether the live view is served; `None` for while users are enabled.
    serves_view: Option<bool>,
}

/// The connection of a request.
pub(super) struct Client {
    pub(super) viewer: Viewer,
    pub(super) serves_clients: bool,
    pub(super) probes_only: Option<Restriction>,
    pub(super) stopping: CancellationToken,
}

#[derive(Clone, Copy)]
enum Route {
    Index,
    Metrics,
    Livez,
    Readyz,
    Version,
    View(Call),
}

impl Route {
    fn of(path: &str) -> Option<Self> {
        match path {
            "/" => Some(Self::Index),
            "/metrics" => Some(Self::Metrics),
            "/livez" => Some(Self::Livez),
            "/readyz" => Some(Self::Readyz),
            "/version" => Some(Self::Version),
            "/view/events" => Some(Self::View(Call::Events)),
            "/view/write" => Some(Self::View(Call::Write)),
            "/view/read" => Some(Self::View(Call::Read)),
            _ => None,
        }
    }
}

impl Routes {
    pub(crate) fn new(config: &Config, monitor: Arc<Monitor>, gateway: Gateway) -> Self {
        let (advertised, network) = (config.client_address(0), config.network());
        let listed = config.cluster().and_then(|members| members.get(&config.id()));
        let own =
            [Some(&advertised), Some(config.listen()), network.http_listen.as_ref(), config.advertise_peer(), listed];
        let hosts = own.into_iter().flatten().map(ToString::to_string).chain(network.allowed_hosts.clone()).collect();
        let is_local = config.listen().is_loopback() && network.trusted_proxies.is_empty();
        Self { monitor, hosts, gateway, serves_view: network.serves_view.or(is_local.then_some(true)) }
    }

    /// The routes of a server whose node never starts, for tests.
    pub(crate) fn without_node(monitor: Arc<Monitor>) -> Self {
        let (gateway, _) = Gateway::new("localhost:1".to_owned(), usize::MAX);
        Self { monitor, hosts: Vec::new(), gateway, serves_view: Some(true) }
    }

    pub(super) async fn respond(&self, request: &Parts, body: Incoming, client: &Client) -> Response<Full<Bytes>> {
        let (mut head, body) = self.guard(request, body, client).await.into_parts();
        for (name, value) in HEADERS {
            head.headers.entry(name).or_insert(HeaderValue::from_static(value));
        }
        head.headers.insert(header::CONTENT_LENGTH, body.len().into());
        Response::from_parts(head, if request.method == Method::HEAD { Full::default() } else { Full::new(body) })
    }

    async fn guard(&self, request: &Parts, body: Incoming, client: &Client) -> Response<Bytes> {
        let route = Route::of(request.uri.path());
        // An orchestrator has no certificate, and may send any `Host`.
        if let Some(Route::Livez | Route::Readyz) = route {
            return self.route(route, request, body, client).await;
        }
        if let Some(restriction) = client.probes_only {
            let status = match restriction {
                Restriction::Plaintext | Restriction::NoCertificate => StatusCode::FORBIDDEN,
                Restriction::TooManyConnections => StatusCode::SERVICE_UNAVAILABLE,
            };
            return text(status, &restriction.to_string());
        }
        let known = Known { hosts: &self.hosts, members: &self.monitor.member_addresses() };
        match guards::validate(request, client.viewer.caller.is_encrypted, &known) {
            Ok(origin) => {
                let mut response = self.route(route, request, body, client).await;
                if let Some(origin) = origin {
                    let headers = response.headers_mut();
                    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
                    // A browser shows its certificate to another origin only as credentials.
                    if let Some(Route::View(_)) = route {
                        headers.insert(header::ACCESS_CONTROL_ALLOW_CREDENTIALS, HeaderValue::from_static("true"));
                    }
                }
                response
            }
            Err(rejection) => text(rejection.status(), &rejection.to_string()),
        }
    }

    async fn route(&self, route: Option<Route>, request: &Parts, body: Incoming, client: &Client) -> Response<Bytes> {
        let Some(route) = route else {
            return text(StatusCode::NOT_FOUND, "not found; this server has /metrics, /livez, /readyz and /version");
        };
        let [usual, other] =
            if let Route::View(_) = route { [Method::POST, Method::OPTIONS] } else { [Method::GET, Method::HEAD] };
        if request.method != usual && request.method != other {
            let mut response =
                text(StatusCode::METHOD_NOT_ALLOWED, &format!("method not allowed; use {usual} or {other}"));
            response.headers_mut().extend(format!("{usual}, {other}").parse().map(|allowed| (header::ALLOW, allowed)));
            return response;
        }
        match route {
            Route::Index => match self.check_view(client) {
                Ok(()) => view::page(),
                Err(reason) => text(StatusCode::OK, &format!("{INDEX}\n\n{reason}")),
            },
            Route::View(_) if request.method == Method::OPTIONS => view::preflight(),
            Route::View(call) => match self.check_view(client) {
                Ok(()) => client.viewer.respond(&self.gateway, call, &request.headers, body).await,
                Err(reason) => text(StatusCode::FORBIDDEN, reason),
            },
            Route::Metrics => {
                let format = accepted_format(request);
                response(StatusCode::OK, format.content_type(), self.monitor.scrape(format).await)
            }
            Route::Livez => {
                let failure = (!self.monitor.is_live()).then(|| "the event loop does not respond".to_owned());
                probe("livez", &[Check { name: "event_loop", failure }], request)
            }
            Route::Readyz => {
                let mut checks =
                    client.stopping.run_until_cancelled(self.monitor.readiness()).await.unwrap_or_default();
                let failure = client.stopping.is_cancelled().then(|| "the server is shutting down".to_owned());
                checks.push(Check { name: "shutdown", failure });
                probe("readyz", &checks, request)
            }
            Route::Version => self.version(),
        }
    }

    /// An upgrade must not open a cluster to browsers, and `--http-listen` asks for no certificate.
    fn check_view(&self, client: &Client) -> Result<(), &'static str> {
        match self.serves_view {
            _ if !client.serves_clients => Err("the live view is served on the address for clients only"),
            Some(false) => Err("the live view is not among this node's --protocols"),
            None if !self.monitor.has_users() => {
                Err("the live view needs a loopback address without a proxy, users, or --protocols view")
            }
            Some(true) | None => Ok(()),
        }
    }

    fn version(&self) -> Response<Bytes> {
        let level = self.monitor.feature_level().map_or_else(|| "null".to_owned(), |level| level.to_string());
        let supported = kv_store::FEATURE_LEVEL;
        let version =
            format!(r#"{{"version":"{VERSION}","feature_level":{level},"supported_feature_level":{supported}}}"#);
        json(StatusCode::OK, version)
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

/// The result of a probe, in the format of Kubernetes and etcd. A failure always lists the checks.
fn probe(name: &str, checks: &[Check], request: &Parts) -> Response<Bytes> {
    let is_verbose =
        request.uri.query().unwrap_or_default().split('&').any(|pair| pair.split('=').next() == Some("verbose"));
    let (status, verdict) = match checks.iter().all(|check| check.failure.is_none()) {
        true if !is_verbose => return text(StatusCode::OK, "ok"),
        true => (StatusCode::OK, "passed"),
        false => (StatusCode::SERVICE_UNAVAILABLE, "failed"),
    };
    let line = |Check { name, failure }: &Check| match failure {
        None => format!("[+]{name} ok\n"),
        Some(reason) => format!("[-]{name} failed: {reason}\n"),
    };
    text(status, &format!("{}{name} check {verdict}", checks.iter().map(line).collect::<String>()))
}
