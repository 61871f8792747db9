//! The response to each request.

use std::sync::Arc;

use bytes::Bytes;
use http_body_util::Full;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Response, StatusCode};
use tokio_util::sync::CancellationToken;

use super::guards::{self, Known};
use crate::config::Config;
use crate::listener::Restriction;
use crate::metrics::{Check, Format, Monitor, VERSION};

const INDEX: &str = "\
raftd, a replicated key-value database. Read and write it with raftctl.

/metrics   metrics for Prometheus
/livez     200 while the server works, else 503
/readyz    200 while it can serve clients, else 503; /readyz?verbose lists the checks
/version   its version";

/// In every response: no browser may store it, frame it, embed it or run it.
const HEADERS: [(HeaderName, &str); 5] = [
    (header::CACHE_CONTROL, "no-store"),
    (header::CONTENT_SECURITY_POLICY, "default-src 'none'; frame-ancestors 'none'"),
    (header::X_FRAME_OPTIONS, "DENY"),
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
];

/// What all connections share.
pub(crate) struct Routes {
    pub(crate) monitor: Arc<Monitor>,
    /// The names of this server, with or without a port.
    pub(crate) hosts: Vec<String>,
}

/// The connection of a request.
pub(super) struct Client {
    pub(super) is_encrypted: bool,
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
}

impl Route {
    fn of(path: &str) -> Option<Self> {
        match path {
            "/" => Some(Self::Index),
            "/metrics" => Some(Self::Metrics),
            "/livez" => Some(Self::Livez),
            "/readyz" => Some(Self::Readyz),
            "/version" => Some(Self::Version),
            _ => None,
        }
    }
}

impl Routes {
    pub(crate) fn new(config: &Config, monitor: Arc<Monitor>) -> Self {
        let (advertised, network) = (config.client_address(0), config.network());
        let listed = config.cluster().and_then(|members| members.get(&config.id()));
        let own =
            [Some(&advertised), Some(config.listen()), network.http_listen.as_ref(), config.advertise_peer(), listed];
        let hosts = own.into_iter().flatten().map(ToString::to_string).chain(network.allowed_hosts.clone()).collect();
        Self { monitor, hosts }
    }

    pub(super) async fn respond(&self, request: &Parts, client: &Client) -> Response<Full<Bytes>> {
        let (mut head, body) = self.guard(request, client).await.into_parts();
        head.headers.extend(HEADERS.map(|(name, value)| (name, HeaderValue::from_static(value))));
        head.headers.insert(header::CONTENT_LENGTH, body.len().into());
        Response::from_parts(head, if request.method == Method::HEAD { Full::default() } else { Full::new(body) })
    }

    async fn guard(&self, request: &Parts, client: &Client) -> Response<Bytes> {
        let route = Route::of(request.uri.path());
        // An orchestrator has no certificate, and may send any `Host`.
        if let Some(Route::Livez | Route::Readyz) = route {
            return self.route(route, request, client).await;
        }
        if let Some(restriction) = client.probes_only {
            let status = match restriction {
                Restriction::Plaintext | Restriction::NoCertificate => StatusCode::FORBIDDEN,
                Restriction::TooManyConnections => StatusCode::SERVICE_UNAVAILABLE,
            };
            return text(status, &restriction.to_string());
        }
        let known = Known { hosts: &self.hosts, members: &self.monitor.member_addresses() };
        match guards::validate(request, client.is_encrypted, &known) {
            Ok(origin) => {
                let mut response = self.route(route, request, client).await;
                response
                    .headers_mut()
                    .extend(origin.map(|origin| (header::ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone())));
                response
            }
            Err(rejection) => text(rejection.status(), &rejection.to_string()),
        }
    }

    async fn route(&self, route: Option<Route>, request: &Parts, client: &Client) -> Response<Bytes> {
        let Some(route) = route else {
            return text(StatusCode::NOT_FOUND, "not found; this server has /metrics, /livez, /readyz and /version");
        };
        if request.method != Method::GET && request.method != Method::HEAD {
            let mut response = text(StatusCode::METHOD_NOT_ALLOWED, "method not allowed; use GET or HEAD");
            response.headers_mut().insert(header::ALLOW, HeaderValue::from_static("GET, HEAD"));
            return response;
        }
        match route {
            Route::Index => text(StatusCode::OK, INDEX),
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

    fn version(&self) -> Response<Bytes> {
        let level = self.monitor.feature_level().map_or_else(|| "null".to_owned(), |level| level.to_string());
        let supported = kv_store::FEATURE_LEVEL;
        let json =
            format!(r#"{{"version":"{VERSION}","feature_level":{level},"supported_feature_level":{supported}}}"#);
        response(StatusCode::OK, "application/json", (json + "\n").into())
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

fn text(status: StatusCode, lines: &str) -> Response<Bytes> {
    response(status, "text/plain; charset=utf-8", format!("{lines}\n").into())
}

fn response(status: StatusCode, content_type: &'static str, body: Bytes) -> Response<Bytes> {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}
