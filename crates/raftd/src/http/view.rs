//! The live view: its page, and the requests of that page (`docs/internals/formats-recording.md`).

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use http_body_util::{BodyExt, Limited};
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::{Response, StatusCode};
use kv_client::{Client, Consistency, Credentials, ErrorKind, Password};
use raft_node::Caller;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use super::request::RequestBody;
use super::response::{json, response, text};
use crate::net::{LocalClientError, LocalClients};

/// The maximum size of a request's body.
pub(super) const MAX_BODY_BYTES: usize = 4 << 10;
/// The time for a body, and then for its request unless that names another.
const TIMEOUT: Duration = Duration::from_secs(5);
const MAX_TIMEOUT: Duration = Duration::from_secs(30);

/// What the page can ask for.
#[derive(Clone, Copy)]
pub(super) enum Call {
    Events,
    Write,
    Read,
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

/// The viewer on one connection.
pub(super) struct Viewer {
    pub(super) caller: Caller,
    /// That of the last poll, so that a password is hashed once and not for each.
    login: Mutex<Option<Login>>,
}

#[derive(Clone)]
struct Login {
    /// Compared with each request: a proxy may send those of many users over one connection.
    authorization: Option<HeaderValue>,
    credentials: Option<Credentials>,
    client: Client,
}

impl Viewer {
    pub(super) fn new(caller: Caller) -> Self {
        Self { caller, login: Mutex::default() }
    }

    pub(super) async fn respond(
        &self,
        local_clients: &LocalClients,
        call: Call,
        headers: &HeaderMap,
        body: RequestBody,
    ) -> Response<Bytes> {
        let result = self.call(local_clients, call, headers, body).await;
        result.unwrap_or_else(|Failure { status, message, maybe_applied }| {
            json(status, json!({ "error": message, "maybe_applied": maybe_applied }))
        })
    }

    async fn call(
        &self,
        local_clients: &LocalClients,
        call: Call,
        headers: &HeaderMap,
        body: RequestBody,
    ) -> Result<Response<Bytes>, Failure> {
        let body = receive(body).await?;
        let login = self.login(local_clients, headers.get(header::AUTHORIZATION))?;
        let client_for = |timeout_ms: Option<u64>| {
            local_clients.for_viewer(
                &self.caller,
                login.credentials.clone(),
                timeout_ms.map_or(TIMEOUT, Duration::from_millis).min(MAX_TIMEOUT),
            )
        };
        match call {
            Call::Events => match login.client.protocol_events(&login.client.address(), parse(&body)?).await {
                Ok(lines) => {
                    // The login is kept only now, so that an unauthenticated caller cannot hold a viewer's slot.
                    *self.login.lock().unwrap_or_else(PoisonError::into_inner) = Some(login);
                    Ok(response(StatusCode::OK, "application/x-ndjson", lines))
                }
                // Every user may see events.
                Err(error) if error.is_denied() => Err(Failure::new(StatusCode::UNAUTHORIZED, error)),
                Err(error) => Err(error.into()),
            },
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

    fn login(&self, local_clients: &LocalClients, authorization: Option<&HeaderValue>) -> Result<Login, Failure> {
        let last = self.login.lock().unwrap_or_else(PoisonError::into_inner).clone();
        if let Some(login) = last.filter(|login| login.authorization.as_ref() == authorization) {
            return Ok(login);
        }
        let invalid =
            || Failure::new(StatusCode::UNAUTHORIZED, "invalid Authorization; expected Basic, with user and password");
        let credentials = authorization.map(|header| basic_credentials(header).ok_or_else(invalid)).transpose()?;
        let client = local_clients.for_viewer(&self.caller, credentials.clone(), TIMEOUT)?;
        Ok(Login { authorization: authorization.cloned(), credentials, client })
    }
}

/// The page. Only scripts with this response's nonce may run in it.
pub(super) fn page() -> Response<Bytes> {
    let mut random = [0; 18];
    if let Err(error) = getrandom::fill(&mut random) {
        return text(StatusCode::SERVICE_UNAVAILABLE, &format!("cannot get random numbers: {error}"));
    }
    let nonce = BASE64_STANDARD.encode(random);
    let mut page = response(StatusCode::OK, "text/html; charset=utf-8", raft_view::live_page(&nonce).into());
    let policy = HeaderValue::try_from(raft_view::content_security_policy(&nonce)).expect("the policy is ASCII");
    page.headers_mut().insert(header::CONTENT_SECURITY_POLICY, policy);
    page
}

/// Lets the page of another member send its requests. The guards have checked its origin.
pub(super) fn preflight() -> Response<Bytes> {
    let headers = [
        (header::ACCESS_CONTROL_ALLOW_HEADERS, "authorization, content-type"),
        (header::ACCESS_CONTROL_MAX_AGE, "600"),
    ];
    let mut response = Response::new(Bytes::new());
    response.headers_mut().extend(headers.map(|(name, value)| (name, HeaderValue::from_static(value))));
    response
}

fn basic_credentials(header: &HeaderValue) -> Option<Credentials> {
    let (_, encoded) =
        header.to_str().ok()?.split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("basic"))?;
    let decoded = String::from_utf8(BASE64_STANDARD.decode(encoded.trim()).ok()?).ok()?;
    let (user, password) = decoded.split_once(':')?;
    Some(Credentials::new(user, Password::new(password).ok()?))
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
