//! The HTTP API under `/kv/` (`docs/guide/http.md`). Like the etcd gateway, it is a native client that acts for each connection.
//!
//! | file | decides |
//! |---|---|
//! | `call` | what a request asks for, from its method, path and query |
//! | `preconditions` | what `If-Match` and `If-None-Match` mean |
//! | `key` | how one key is read, written and deleted, and how a prefix is deleted |
//! | `list`, `history`, `watch` | the pages of keys, the pages of a key's changes, and the stream of events |
//! | `fields`, `failure` | the JSON of keys, and the status and the JSON of errors |
//! | `data_page` | the files of the data browser |
//! | `redis_data` | what the data browser reads and deletes in the Redis databases |
//! | `rights` | how the data browser learns that its user's permissions have changed |

mod call;
pub(super) mod data_page;
mod failure;
mod fields;
mod history;
mod key;
mod list;
mod preconditions;
#[cfg_attr(not(feature = "redis"), path = "kv/redis_data/absent.rs")]
mod redis_data;
mod rights;
mod watch;

use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use bytes::Bytes;
use etcd_gateway::{Account, Charge, Pool};
use futures_util::future::BoxFuture;
use http_body_util::BodyExt;
use hyper::body::Body;
use hyper::header::{self, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Response, StatusCode};
use kv_client::{Client, ClientBuilder};
use kv_service::Observer;
use kv_store::ops::MAX_PUT_BYTES;
use raft_node::metrics::Limit;

use self::call::Call;
use self::failure::Failure;
use self::preconditions::Preconditions;
use super::gateway::{Gateway, Shutdown};
use super::redis::Redis;
use crate::clients::Clients;
use crate::clients::login::{LastLogin, Login, LoginError};
use crate::clients::requests::{RequestLog, Requests};
use crate::config::{Budget, Buffer};
use crate::http::response::{Content, json};
use crate::http::{RequestBody, Visit};
use crate::metrics::{Families, NodeSample};

/// The path below which the API is served.
const PATH: &str = "/kv/";
/// The path below which the data browser reaches the Redis databases.
const REDIS_PATH: &str = "/data/redis/";
/// How long the body of a request may pause.
const MAX_BODY_PAUSE: Duration = Duration::from_secs(30);
/// The memory for values and responses, unless the budget is smaller.
const MAX_BYTES: usize = 256 << 20;
/// The requests after which a connection gets a session of its own. The store keeps such a session for ten minutes, and a loop
/// around `curl` would leave one behind in each round. Until then, each write has a session that ends with it.
const REQUESTS_BEFORE_A_SESSION: u32 = 64;

/// Whether a request with this path is for the API, or is one of the data browser's own.
pub(super) fn is_call(path: &str) -> bool {
    path.starts_with(PATH) || path == "/kv" || path.starts_with(REDIS_PATH) || path == rights::PATH
}

/// What the requests of all connections share.
pub(super) struct Kv {
    clients: Clients,
    /// Weak, because its thread holds the node, whose router holds this.
    redis: Weak<Redis>,
    /// Those for the Redis databases. All others are native requests.
    requests: RequestLog,
    /// For the values that are being received, and the responses that are not written yet.
    pool: Arc<Pool>,
    max_bytes: usize,
}

/// What the requests of one connection share.
#[derive(Default)]
pub(super) struct Session {
    last_login: LastLogin,
    /// From its first request on.
    account: OnceLock<Arc<Account>>,
}

impl Kv {
    pub(super) fn new(budget: Option<Budget>, clients: &Clients, redis: Weak<Redis>) -> Self {
        // The JSON of the largest value may take six times its size, and a connection gets half of the pool.
        let max_bytes = Buffer::KvBodies.limit(budget, MAX_BYTES).max(16 * MAX_PUT_BYTES);
        Self {
            clients: clients.clone(),
            redis,
            requests: RequestLog::new(clients.logged),
            pool: Arc::new(Pool::new(max_bytes)),
            max_bytes,
        }
    }

    /// Responds to a request for which [`is_call`] holds. A stream of events ends when the server stops.
    pub(super) async fn respond(
        &self,
        request: &Parts,
        body: RequestBody,
        visit: &Visit,
        session: &Session,
    ) -> Response<Content> {
        let account = session.account.get_or_init(|| Account::new(&self.pool));
        let responded = async {
            if request.uri.path().starts_with(REDIS_PATH) {
                return Ok(self.serve_redis_data(request, visit, account).await?.map(Content::Whole));
            }
            let call = Call::parse(&request.method, &request.uri, &request.headers)?;
            let login = self.log_in(request, visit, &session.last_login)?;
            let served = self.serve(call, request, body, &login.client, visit, account).await;
            served.map_err(|failure| if login.has_failed() { failure.of_failed_login() } else { failure })
        };
        let mut response =
            responded.await.unwrap_or_else(|failure| failure.response(&request.headers).map(Content::Whole));
        // A browser that shows a value gives it an origin of its own, so that it cannot act as the node's pages.
        let policy = HeaderValue::from_static("default-src 'none'; frame-ancestors 'none'; sandbox");
        response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, policy);
        response
    }

    fn log_in(&self, request: &Parts, visit: &Visit, last: &LastLogin) -> Result<Login, LoginError> {
        let builder = |credentials| self.clients.local.for_caller(visit.caller(), credentials);
        let authorization = request.headers.get(header::AUTHORIZATION);
        let mut login = last.resume(authorization, |credentials| Ok(builder(credentials)?.one_shot().build()?))?;
        if login.requests == REQUESTS_BEFORE_A_SESSION {
            // If there is no room for another client, the present one will do.
            if let Ok(Ok(client)) = builder(login.credentials.clone()).map(ClientBuilder::build) {
                login.client = client;
            }
        }
        last.keep(login.clone());
        Ok(login)
    }

    async fn serve(
        &self,
        call: Call,
        request: &Parts,
        body: RequestBody,
        client: &Client,
        visit: &Visit,
        account: &Arc<Account>,
    ) -> Result<Response<Content>, Failure> {
        let preconditions = || Preconditions::parse(&request.headers);
        let read = match call {
            Call::Put { key, lease } => {
                let preconditions = preconditions()?;
                let (value, _charge) = receive(body, account).await?;
                return Ok(key::put(client, key, value, lease, preconditions).await?.map(Content::Whole));
            }
            Call::Delete { key } => return Ok(key::delete(client, key, preconditions()?).await?.map(Content::Whole)),
            Call::DeletePrefix { prefix } => {
                return Ok(key::delete_prefix(client, prefix, &preconditions()?).await?.map(Content::Whole));
            }
            Call::Watch(wanted) => {
                let slot =
                    self.clients.local.stream_slots().try_acquire_owned().map_err(|_| Failure::busy("streams"))?;
                let events = watch::Events::start(client, wanted, self.clients.local.timeout, slot).await?;
                visit.expect_watches();
                return Ok(events.respond(Arc::clone(account), visit.stopping.clone()));
            }
            Call::Get { key, when } => key::get(client, key, when, &preconditions()?).await?,
            Call::List(wanted) => list::respond(client, &wanted).await?,
            Call::History { wanted, consistency } => history::respond(client, wanted, consistency).await?,
            Call::Rights => rights::respond(client).await?,
        };
        Ok(with_room(read, account)?.map(Content::Whole))
    }

    async fn serve_redis_data(
        &self,
        request: &Parts,
        visit: &Visit,
        account: &Arc<Account>,
    ) -> Result<Response<Bytes>, Failure> {
        let redis =
            self.redis.upgrade().ok_or_else(|| Failure::unavailable("the node is stopping; use another one"))?;
        let fields = redis_data::serve(request, &visit.connection, &self.clients, &redis, &self.requests).await?;
        let response = json(StatusCode::OK, fields);
        // A deletion has happened by now, so its short response must not be refused.
        if request.method.is_safe() { with_room(response, account) } else { Ok(response) }
    }
}

/// Makes a response take room until it is written.
fn with_room(response: Response<Bytes>, account: &Arc<Account>) -> Result<Response<Bytes>, Failure> {
    let mut charge = account.charge();
    take_room(&mut charge, response.body().len())?;
    Ok(response.map(|body| charge.hold(body)))
}

/// Receives a value. It takes room as it arrives, so that a client cannot reserve any by a header alone.
async fn receive(mut body: RequestBody, account: &Arc<Account>) -> Result<(Bytes, Charge), Failure> {
    let (mut value, mut charge) = (Vec::new(), account.charge());
    let check_size = |size_bytes: u64| {
        let message = format!("the value is too large; the limit is {MAX_PUT_BYTES} bytes");
        (size_bytes <= MAX_PUT_BYTES as u64).then_some(()).ok_or_else(|| Failure::too_large(message))
    };
    check_size(body.size_hint().lower())?;
    let late = |_| Failure::new(StatusCode::REQUEST_TIMEOUT, "timeout", "the value has not arrived in time");
    while let Some(frame) = tokio::time::timeout(MAX_BODY_PAUSE, body.frame()).await.map_err(late)? {
        let frame = frame.map_err(|error| Failure::usage(format!("cannot read the value: {error}")))?;
        let data = frame.data_ref().map_or(&[][..], |data| data);
        check_size((value.len() + data.len()) as u64)?;
        take_room(&mut charge, data.len())?;
        value.extend_from_slice(data);
    }
    Ok((value.into(), charge))
}

fn take_room(charge: &mut Charge, size_bytes: usize) -> Result<(), Failure> {
    charge.add(size_bytes).map_err(|_| Failure::busy("unfinished values and unread responses"))
}

impl Gateway for Kv {
    fn requests(&self) -> Requests<'_> {
        Requests::Reported(&self.requests)
    }

    fn limits(&self, _: Option<&NodeSample>) -> Vec<Limit> {
        vec![Limit::new("kv_http_bytes", self.max_bytes), Limit::of_time("http_body_pause_seconds", MAX_BODY_PAUSE)]
    }

    fn add_metrics(&self, _: &mut Families, _: Option<&NodeSample>) {}

    fn observer(&self) -> Option<Box<dyn Observer>> {
        None
    }

    fn stop(&self, _: Shutdown) -> Option<BoxFuture<'_, ()>> {
        None
    }
}
