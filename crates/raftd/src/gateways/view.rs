//! The live view: its page, and the requests of that page (`docs/internals/formats-recording.md`).

mod relay;

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use http_body_util::{BodyExt, Limited};
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Response, StatusCode};
use kv_client::{Consistency, ErrorKind};
use kv_service::Observer;
use raft_core::NodeId;
use raft_node::Caller;
use raft_node::metrics::Limit;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use self::relay::Relay;
use super::gateway::{Gateway, Shutdown};
use crate::clients::login::{LastLogin, Login, LoginError};
use crate::clients::requests::Requests;
use crate::clients::{Clients, LocalClientError, Protocol, admission};
use crate::config::Config;
use crate::http::response::{self, json, response};
use crate::http::{RequestBody, Visit};
use crate::metrics::{Families, NodeSample};
use crate::net::{PeerDialer, Tls};

/// The maximum size of a request's body.
const MAX_BODY_BYTES: usize = 4 << 10;
/// The time for a body, and then for its request unless that names another.
const TIMEOUT: Duration = Duration::from_secs(5);
const MAX_TIMEOUT: Duration = Duration::from_secs(30);

/// What the page can ask for.
#[derive(Clone, Copy)]
pub(super) enum Call {
    Events,
    /// The events of another member.
    Relay,
    Write,
    Read,
}

#[derive(Deserialize)]
struct Relayed {
    node: u64,
    after: Option<raft_view::Cursor>,
}

#[derive(Deserialize)]
struct Write {
    key: String,
    value: String,
    timeout_ms: Option<u64>,
}

#[derive(Deserialize)]
struct Read {
    key: String,
    #[serde(default)]
    local: bool,
    timeout_ms: Option<u64>,
}

pub(super) struct View {
    clients: Clients,
    pub(super) relay: Relay,
}

impl View {
    pub(super) fn new(config: &Config, tls: &Tls, clients: &Clients) -> Self {
        Self { clients: clients.clone(), relay: Relay::new(config.id(), PeerDialer::new(config, tls), clients.clone()) }
    }

    /// Whether another member asks for the events of this node, and may do so.
    pub(super) fn is_for_member(&self, request: &Parts, visit: &Visit) -> bool {
        let Clients { listed, cluster, .. } = &self.clients;
        let is_served = || admission::check_shared_port(Protocol::View, *listed, cluster.has_users()).is_ok();
        request.uri.path() == relay::PATH && visit.connection.arrival().may_be_peer && is_served()
    }

    pub(super) async fn respond(
        &self,
        call: Call,
        headers: &HeaderMap,
        body: RequestBody,
        caller: &Caller,
        last: &LastLogin,
    ) -> Response<Bytes> {
        let result = self.call(call, headers, body, caller, last).await;
        result.unwrap_or_else(|Failure { status, message, maybe_applied }| {
            json(status, json!({ "error": message, "maybe_applied": maybe_applied }))
        })
    }

    async fn call(
        &self,
        call: Call,
        headers: &HeaderMap,
        body: RequestBody,
        caller: &Caller,
        last: &LastLogin,
    ) -> Result<Response<Bytes>, Failure> {
        let body = receive(body).await?;
        let local = &self.clients.local;
        let authorization = headers.get(header::AUTHORIZATION);
        let login = last.resume(authorization, |credentials| local.for_viewer(caller, credentials, TIMEOUT))?;
        let client_for = |timeout_ms: Option<u64>| {
            let timeout = timeout_ms.map_or(TIMEOUT, Duration::from_millis).min(MAX_TIMEOUT);
            local.for_viewer(caller, login.credentials.clone(), timeout)
        };
        match call {
            Call::Events => Ok(lines(own_events(login, last, parse(&body)?).await?)),
            Call::Relay => {
                let Relayed { node, after } = parse(&body)?;
                let id =
                    NodeId::new(node).ok_or_else(|| Failure::new(StatusCode::BAD_REQUEST, "node IDs start at 1"))?;
                // A viewer who may see the events of this node may see those of the others.
                own_events(login, last, raft_view::Request::default()).await?;
                let failed = |error| Failure::new(StatusCode::BAD_GATEWAY, format!("no events from {id}: {error}"));
                Ok(lines(self.relay.fetch(id, after).await.map_err(failed)?))
            }
            Call::Write => {
                let Write { key, value, timeout_ms } = parse(&body)?;
                let written = client_for(timeout_ms)?.set(key, value).await?;
                Ok(json(StatusCode::OK, json!({ "revision": written.revision.0 })))
            }
            Call::Read => {
                let Read { key, local, timeout_ms } = parse(&body)?;
                let consistency = if local { Consistency::Local } else { Consistency::Linearizable };
                let item = client_for(timeout_ms)?.get(key, consistency).await?.item;
                Ok(json(
                    StatusCode::OK,
                    json!({ "value": item.as_ref().map(|item| String::from_utf8_lossy(&item.value)) }),
                ))
            }
        }
    }
}

impl Gateway for View {
    fn requests(&self) -> Requests<'_> {
        Requests::Native
    }

    fn limits(&self, _: Option<&NodeSample>) -> Vec<Limit> {
        vec![Limit::new("http_body_bytes", MAX_BODY_BYTES)]
    }

    fn add_metrics(&self, _: &mut Families, _: Option<&NodeSample>) {}

    fn observer(&self) -> Option<Box<dyn Observer>> {
        None
    }

    fn stop(&self, _: Shutdown) -> Option<BoxFuture<'_, ()>> {
        None
    }
}

async fn own_events(login: Login, last: &LastLogin, request: raft_view::Request) -> Result<Bytes, Failure> {
    match login.client.protocol_events(&login.client.address(), request).await {
        Ok(events) => {
            // The login is kept only now, so that an unauthenticated caller cannot hold a viewer's slot.
            last.keep(login);
            Ok(events)
        }
        // Every user may see events.
        Err(error) if error.is_denied() => Err(Failure::new(StatusCode::UNAUTHORIZED, error)),
        Err(error) => Err(error.into()),
    }
}

fn lines(events: Bytes) -> Response<Bytes> {
    response(StatusCode::OK, "application/x-ndjson", events)
}

/// The page, which links to the data browser if that is served.
pub(super) fn page(data_page: Option<&str>) -> Response<Bytes> {
    let link = data_page.map(|address| ("Data", address));
    response::page(|nonce| (raft_view::live_page_with_link(nonce, link), raft_view::content_security_policy(nonce)))
}

/// Lets the page of another member send its requests. The guards have checked its origin. They take `X-Requested-With` for a
/// sign of this node's own page, so it must not be allowed here.
pub(super) fn preflight() -> Response<Bytes> {
    let headers = [
        (header::ACCESS_CONTROL_ALLOW_HEADERS, "authorization, content-type"),
        (header::ACCESS_CONTROL_MAX_AGE, "600"),
    ];
    let mut response = Response::new(Bytes::new());
    response.headers_mut().extend(headers.map(|(name, value)| (name, HeaderValue::from_static(value))));
    response
}

async fn receive(body: RequestBody) -> Result<Bytes, Failure> {
    match tokio::time::timeout(TIMEOUT, Limited::new(body, MAX_BODY_BYTES).collect()).await {
        Ok(Ok(body)) => Ok(body.to_bytes()),
        Ok(Err(error)) => Err(Failure::new(
            StatusCode::BAD_REQUEST,
            format!("cannot read the body, of {MAX_BODY_BYTES} bytes at most: {error}"),
        )),
        Err(_) => Err(Failure::new(StatusCode::BAD_REQUEST, "the body has not arrived in time")),
    }
}

fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, Failure> {
    serde_json::from_slice(body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body))
        .map_err(|error| Failure::new(StatusCode::BAD_REQUEST, format!("expected a JSON object in UTF-8: {error}")))
}

struct Failure {
    status: StatusCode,
    message: String,
    maybe_applied: bool,
}

impl Failure {
    fn new(status: StatusCode, message: impl std::fmt::Display) -> Self {
        Self { status, message: message.to_string(), maybe_applied: false }
    }
}

impl From<kv_client::Error> for Failure {
    fn from(error: kv_client::Error) -> Self {
        let status = if error.is_denied() {
            StatusCode::FORBIDDEN
        } else if matches!(error.kind(), ErrorKind::Invalid | ErrorKind::TooLarge) {
            StatusCode::BAD_REQUEST
        } else {
            StatusCode::SERVICE_UNAVAILABLE
        };
        Self { maybe_applied: error.maybe_applied(), ..Self::new(status, error) }
    }
}

impl From<LocalClientError> for Failure {
    fn from(error: LocalClientError) -> Self {
        match error {
            LocalClientError::Full(_) => Self::new(StatusCode::SERVICE_UNAVAILABLE, error),
            LocalClientError::Client(error) => error.into(),
        }
    }
}

impl From<LoginError> for Failure {
    fn from(error: LoginError) -> Self {
        match error {
            LoginError::Unavailable(error) => error.into(),
            LoginError::Malformed | LoginError::NotConfidential | LoginError::WrongPassword => {
                Self::new(StatusCode::UNAUTHORIZED, error)
            }
        }
    }
}
