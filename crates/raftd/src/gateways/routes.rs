//! Who responds to each HTTP request: a gateway, or the server's own metrics and probes.

use std::sync::{Arc, Weak};

use bytes::Bytes;
use http_body_util::Either;
use hyper::header::{self, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Response, StatusCode};

use super::etcd::{self, Etcd};
use super::kv::{self, Kv, data_page};
use super::redis::Redis;
use super::view::{self, Call, View};
use crate::clients::admission::{Refusal, Restriction};
use crate::clients::login::LastLogin;
use crate::clients::{Clients, Protocol};
use crate::http::probes::{self, Query};
use crate::http::response::{Content, PlainBody, add_common_headers, json, response, text};
use crate::http::{BodyRoom, Guards, RequestBody, Site, Visit};
use crate::metrics::{Check, Effect, Format, Monitor, VERSION, with_time};

const INDEX: &str = "\
raftd, a replicated key-value database. Read and write it with raftctl.

/metrics   metrics for Prometheus
/livez     200 while the server works, else 503
/readyz    200 while it can serve clients, else 503; /readyz?verbose lists the checks
/version   its version
/kv/       keys and values in plain HTTP
/data/     a page to browse and edit them
/v3/       the etcd API in JSON";

/// What all connections share.
pub(super) struct Routes {
    pub(super) clients: Clients,
    pub(super) guards: Guards,
    pub(super) monitor: Arc<Monitor>,
    pub(super) etcd: Arc<Etcd>,
    pub(super) redis: Weak<Redis>,
    pub(super) kv: Arc<Kv>,
    pub(super) view: Arc<View>,
    pub(super) body_room: BodyRoom,
}

/// What each gateway keeps for one connection.
#[derive(Default)]
pub(super) struct Session {
    etcd: etcd::Session,
    kv: kv::Session,
    view: LastLogin,
}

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

impl Site for Routes {
    type Session = Session;
    type Body = Either<PlainBody, etcd::ResponseBody>;

    async fn wants_requests(&self, visit: &Visit) {
        // The node learns of the users only when it joins.
        let refusal = self.clients.check(Protocol::Etcd, &visit.connection).err();
        if refusal.is_none_or(Refusal::is_for_lack_of_users) {
            self.monitor.joined().await;
            // The monitor learns of a removal a moment later.
            self.clients.cluster.not_removed().await;
        }
    }

    async fn dismissal(&self) {
        self.clients.cluster.removal().await;
    }

    async fn revocation(&self, visit: &Visit) {
        // A stream of etcd's API is admitted once, and would then serve anyone.
        if !visit.connection.arrival().is_stranger {
            std::future::pending::<()>().await;
        }
        self.clients.cluster.users_disabled().await;
    }

    async fn respond(
        &self,
        request: &Parts,
        body: RequestBody,
        visit: &Visit,
        session: &Session,
    ) -> Response<Self::Body> {
        let mut response = if etcd::is_call(request) {
            self.etcd.respond(request, body, visit, &session.etcd, &self.guards, &self.monitor).await.map(Either::Right)
        } else {
            // Boxed, so that the future of each call of gRPC stays small.
            let responding = Box::pin(self.guard(request, body, visit, session));
            visit.within_limit(&request.method, responding).await.map(Either::Left)
        };
        if !etcd::is_grpc(request) {
            add_common_headers(response.headers_mut());
        }
        response
    }

    fn body_room(&self) -> &BodyRoom {
        &self.body_room
    }

    async fn serve_upgrade(&self, session: &Session) {
        self.etcd.serve_websocket(&session.etcd).await;
    }
}

impl Routes {
    async fn guard(&self, request: &Parts, body: RequestBody, visit: &Visit, session: &Session) -> Response<Content> {
        let route = Route::of(request.uri.path());
        let refusal = |status, reason: &str| text(status, reason).map(Content::Whole);
        // An orchestrator has no certificate, and may send any `Host`.
        if request.method == Method::OPTIONS && !matches!(route, Some(Route::View(_))) {
            // HAProxy probes with `OPTIONS /`, and etcd answers on any path. No header allows a page anything.
            return text(StatusCode::OK, "ok").map(Content::Whole);
        }
        if let Some(Route::Livez(_) | Route::Readyz(_) | Route::Health) = route {
            return self.route(route, request, body, visit, session).await.map(Content::Whole);
        }
        if self.view.is_for_member(request, visit) {
            return self.view.relay.serve(&request.headers, body).await.map(Content::Whole);
        }
        // Firefox shows no certificate with the preflight of the live view, as the Fetch standard demands. Its response has no data.
        let is_waived = |restriction: &Restriction| {
            request.method == Method::OPTIONS && matches!(restriction, Restriction::NoCertificate)
        };
        if let Some(restriction) = visit.restriction().filter(|restriction| !is_waived(restriction)) {
            let status = match restriction {
                Restriction::Plaintext | Restriction::NoCertificate => StatusCode::FORBIDDEN,
                Restriction::TooManyConnections => StatusCode::SERVICE_UNAVAILABLE,
            };
            return refusal(status, &restriction.to_string());
        }
        let origin = match self.guards.validate(request, visit.caller()) {
            Ok(origin) => origin,
            Err(rejection) => return refusal(rejection.status(), &rejection.to_string()),
        };
        if kv::is_call(request.uri.path()) {
            return match self.clients.admit(Protocol::Kv, &visit.connection) {
                Ok(()) => self.kv.respond(request, body, visit, &session.kv).await,
                Err(reason) => forbidden(reason).map(Content::Whole),
            };
        }
        let mut response = self.route(route, request, body, visit, session).await;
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

    async fn route(
        &self,
        route: Option<Route<'_>>,
        request: &Parts,
        body: RequestBody,
        visit: &Visit,
        session: &Session,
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
            Route::Index => match self.clients.check(Protocol::View, &visit.connection) {
                Ok(()) => {
                    let has_data_page = self.clients.check(Protocol::Kv, &visit.connection).is_ok();
                    view::page(has_data_page.then_some(data_page::LINK))
                }
                Err(reason) => text(StatusCode::OK, &format!("{INDEX}\n\n{reason}")),
            },
            Route::Data(name) => match self.clients.admit(Protocol::Kv, &visit.connection) {
                Ok(()) => data_page::file(name, request.uri.path()).unwrap_or_else(not_found),
                Err(reason) => forbidden(reason),
            },
            Route::View(_) if request.method == Method::OPTIONS => view::preflight(),
            Route::View(call) => match self.clients.admit(Protocol::View, &visit.connection) {
                Ok(()) => self.view.respond(call, &request.headers, body, visit.caller(), &session.view).await,
                Err(reason) => forbidden(reason),
            },
            Route::Metrics => {
                let format = accepted_format(request);
                response(StatusCode::OK, format.content_type(), self.monitor.scrape(format).await)
            }
            Route::Livez(single) => {
                let mut response = with_time(probes::livez(self.monitor.is_live(), single, &query));
                if let Some(redis) = self.redis.upgrade().filter(|_| visit.connection.arrival().may_be_peer) {
                    redis.add_addresses(response.headers_mut());
                }
                response
            }
            Route::Readyz(single) => {
                probes::readyz(self.readiness(visit).await, self.monitor.is_learner(), single, &query)
            }
            Route::Health => {
                let mut checks = self.readiness(visit).await;
                checks.push(self.monitor.space());
                probes::health(checks, &query)
            }
            Route::Version => self.version(visit),
        }
    }

    async fn readiness(&self, visit: &Visit) -> Vec<Check> {
        let mut checks = visit.stopping.run_until_cancelled(self.monitor.readiness()).await.unwrap_or_default();
        let failure = visit.stopping.is_cancelled().then(|| Effect::Down.because("the server is shutting down"));
        checks.push(Check { name: "shutdown", failure });
        checks
    }

    fn version(&self, visit: &Visit) -> Response<Bytes> {
        let level = self.monitor.feature_level().map_or_else(|| "null".to_owned(), |level| level.to_string());
        let supported = kv_store::FEATURE_LEVEL;
        let own = format!(r#""version":"{VERSION}","feature_level":{level},"supported_feature_level":{supported}"#);
        match self.clients.check(Protocol::Etcd, &visit.connection) {
            Ok(()) => json(StatusCode::OK, format!("{{{own},{}}}", etcd::version_fields())),
            Err(_) => json(StatusCode::OK, format!("{{{own}}}")),
        }
    }
}

fn forbidden(refusal: Refusal) -> Response<Bytes> {
    text(StatusCode::FORBIDDEN, &refusal.to_string())
}

fn accepted_format(request: &Parts) -> Format {
    let mut accepted = request.headers.get_all(header::ACCEPT).iter().filter_map(|value| value.to_str().ok());
    if accepted.any(|types| types.contains("application/openmetrics-text")) {
        Format::OpenMetrics
    } else {
        Format::Prometheus
    }
}
