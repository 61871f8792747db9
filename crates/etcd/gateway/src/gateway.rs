//! From an HTTP request to the handler of its method.

use std::error::Error;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use etcd_api::{Code, Message, Method, Status};
use http_body_util::BodyExt;
use hyper::body::{Body, Frame};
use hyper::header::{ALLOW, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Response, StatusCode};
use tokio_util::sync::CancellationToken;

use crate::memory::{Account, Pool};
use crate::metadata::Metadata;
use crate::meter::Meter;
use crate::node::{Caller, Connect, Identity, LocalNode, Origin};
use crate::reading::long::WithReads;
use crate::serve::{Answer, Call, auth, election, health, kv, lease, maintenance, members, snapshot, watch};
use crate::settings::Settings;
use crate::translate::auth::names_a_user;
use crate::translate::errors;
use crate::transport::{Encoding, RequestBody, RequestStream, ResponseBody, Sink, is_grpc};

/// Clients open a new stream at once when one has failed.
const FAILURE_PAUSE: Duration = Duration::from_millis(250);

/// Serves the etcd API of one node.
pub struct Gateway {
    node: Arc<LocalNode>,
    pool: Arc<Pool>,
}

/// What the calls on one HTTP connection share: their [`Caller`], and their budget of memory.
#[derive(Debug)]
pub struct Connection {
    origin: Arc<Origin>,
    pub(crate) account: Arc<Account>,
    stopping: CancellationToken,
}

/// Whether a request is for the gateway.
pub fn is_call(request: &Parts) -> bool {
    is_grpc(request) || ["/v3/", "/v3beta/", "/v3alpha/"].iter().any(|prefix| request.uri.path().starts_with(prefix))
}

impl Gateway {
    /// A gateway to the node that `connect` leads to.
    pub fn new(connect: Connect, settings: Settings) -> Self {
        Self { pool: Arc::new(Pool::new(settings.max_bytes)), node: LocalNode::new(connect, settings) }
    }

    /// Starts the thread for snapshots now, instead of at the first one.
    pub fn start_thread(&self) -> std::io::Result<()> {
        self.node.export_thread.start()
    }

    /// The state of a new connection. Its streams end once `stopping` is cancelled.
    pub fn connection(&self, caller: Caller, stopping: CancellationToken) -> Connection {
        Connection { origin: self.node.origin(caller), account: Account::new(&self.pool), stopping }
    }

    /// Responds to a request for which [`is_call`] holds. A stream continues in a task of its own.
    pub async fn respond(
        &self,
        request: &Parts,
        body: impl Body<Data = Bytes, Error: Into<Box<dyn Error + Send + Sync>>> + Send + Sync + 'static,
        connection: &Connection,
    ) -> Response<ResponseBody> {
        let encoding = Encoding::of(request);
        if request.method != hyper::Method::POST {
            let mut response =
                Encoding::Json.failure(&Status::new(Code::Unimplemented, "method not allowed; use POST"));
            *response.status_mut() = StatusCode::METHOD_NOT_ALLOWED;
            response.headers_mut().insert(ALLOW, HeaderValue::from_static("POST"));
            return response;
        }
        let (method, observer) = (method_of(request, encoding), self.node.settings.observer.clone());
        let meter =
            observer.as_ref().zip(method.as_ref().ok()).map(|(observer, method)| Meter::start(observer, *method));
        // Go's client logs in before each stream, and takes a failure of that for one of the stream.
        let opens_watches = matches!(method, Ok(Method::Watch | Method::Authenticate));
        let count = move |frame: &Frame<Bytes>| {
            observer.iter().for_each(|to| to.received(frame.data_ref().map_or(0, Bytes::len)))
        };
        let body = body
            .map_frame(move |frame| {
                count(&frame);
                frame
            })
            .map_err(|error| error.into())
            .boxed();
        let metadata = Metadata::of(&request.headers);
        let failure = match self.try_respond(&metadata, (method, encoding), body, connection).await {
            Ok(response) => return response.map(|body| body.metered(meter, Ok(()))),
            Err(failure) => failure,
        };
        let failure = if opens_watches { errors::resumable(failure, metadata.needs_leader) } else { failure };
        encoding.failure(&failure).map(|body| body.metered(meter, Err(&failure)))
    }

    async fn try_respond(
        &self,
        metadata: &Metadata<'_>,
        (method, encoding): (Result<Method, Status>, Encoding),
        body: RequestBody,
        connection: &Connection,
    ) -> Result<Response<ResponseBody>, Status> {
        let Connection { origin, account, .. } = connection;
        let (method, needs_leader) = (method?, metadata.needs_leader);
        let mut requests = RequestStream::new(method, encoding, body, account)?;
        if encoding == Encoding::Json && metadata.may_be_half_duplex() {
            Box::pin(requests.read_ahead()).await?;
        }
        let mut exchange = Exchange { encoding, requests, connection, needs_leader };
        let call = Call {
            // A client that authenticates again still sends its old token.
            identity: if method == Method::Authenticate {
                Identity::Anonymous
            } else {
                identity(metadata.token(), &origin.caller, &self.node)?
            },
            view: self.node.view().await?,
            timeout: crate::deadline::timeout_of(metadata.timeout),
            node: Arc::clone(&self.node),
            origin: Arc::clone(origin),
            account: Arc::clone(account),
        };

        // A starting member of etcd takes no call before it has a leader. A refusal would end the watches that resume after a restart.
        if needs_leader && call.view.is_cut_off() {
            return Err(errors::NO_LEADER);
        }
        // Each future is boxed, so that a frequent method does not pay for the size of another's.
        let responding: Pin<Box<dyn Future<Output = _> + Send>> = if method == Method::Range {
            Box::pin(exchange.unary_with_reads(&call, kv::range))
        } else if method == Method::Put {
            Box::pin(exchange.unary_with_reads(&call, kv::put))
        } else if method == Method::Txn {
            Box::pin(exchange.unary_with_reads(&call, kv::txn))
        } else {
            Box::pin(dispatch(method, call, exchange))
        };
        responding.await
    }
}

async fn dispatch(method: Method, call: Call, mut exchange: Exchange<'_>) -> Result<Response<ResponseBody>, Status> {
    match method {
        Method::DeleteRange => exchange.unary_with_reads(&call, kv::delete_range).await,
        Method::RangeStream => Ok(exchange.stream(call, kv::range_stream)),
        Method::Compact => exchange.unary(call, kv::compact).await,
        Method::Watch => Ok(exchange.stream(call, watch::serve)),
        Method::LeaseGrant => exchange.unary(call, lease::grant).await,
        Method::LeaseRevoke => exchange.unary(call, lease::revoke).await,
        Method::LeaseKeepAlive => Ok(exchange.stream(call, lease::keep_alive)),
        Method::LeaseTimeToLive => exchange.unary(call, lease::time_to_live).await,
        Method::LeaseLeases => exchange.unary(call, lease::list).await,
        Method::Lock => exchange.unary(call, election::lock).await,
        Method::Unlock => exchange.unary(call, election::unlock).await,
        Method::Campaign => exchange.unary(call, election::campaign).await,
        Method::Proclaim => exchange.unary(call, election::proclaim).await,
        Method::Leader => exchange.unary(call, election::leader).await,
        Method::Resign => exchange.unary(call, election::resign).await,
        Method::Observe => Ok(exchange.stream(call, election::observe)),
        Method::MemberList => exchange.unary(call, members::list).await,
        Method::Alarm => exchange.unary(call, maintenance::alarm).await,
        Method::Status => exchange.unary(call, maintenance::status).await,
        Method::Defragment => exchange.unary(call, maintenance::defragment).await,
        Method::Hash | Method::HashKv => exchange.unary(call, maintenance::hash).await,
        Method::MoveLeader => exchange.unary(call, maintenance::move_leader).await,
        Method::HealthCheck => exchange.unary(call, health::check).await,
        Method::HealthWatch => Ok(exchange.stream(call, health::watch)),
        Method::AuthEnable => exchange.unary(call, auth::enable).await,
        Method::AuthDisable => exchange.unary(call, auth::disable).await,
        Method::AuthStatus => exchange.unary(call, auth::status).await,
        Method::Authenticate => exchange.unary(call, auth::authenticate).await,
        Method::UserAdd => exchange.unary(call, auth::add_user).await,
        Method::UserGet => exchange.unary(call, auth::user).await,
        Method::UserList => exchange.unary(call, auth::users).await,
        Method::UserDelete => exchange.unary(call, auth::delete_user).await,
        Method::UserChangePassword => exchange.unary(call, auth::change_password).await,
        Method::UserGrantRole => exchange.unary(call, auth::grant_role).await,
        Method::UserRevokeRole => exchange.unary(call, auth::revoke_role).await,
        Method::RoleAdd => exchange.unary(call, auth::add_role).await,
        Method::RoleGet => exchange.unary(call, auth::role).await,
        Method::RoleList => exchange.unary(call, auth::roles).await,
        Method::RoleDelete => exchange.unary(call, auth::delete_role).await,
        Method::RoleGrantPermission => exchange.unary(call, auth::grant_permission).await,
        Method::RoleRevokePermission => exchange.unary(call, auth::revoke_permission).await,
        Method::MemberAdd => exchange.unary(call, members::add).await,
        Method::MemberRemove => exchange.unary(call, members::remove).await,
        Method::MemberUpdate => exchange.unary(call, members::update).await,
        Method::MemberPromote => exchange.unary(call, members::promote).await,
        Method::Snapshot => Ok(exchange.stream(call, snapshot::save)),
        Method::Range | Method::Put | Method::Txn | _ => {
            Err(Status::new(Code::Unimplemented, "raftd does not serve this method; use `raftctl help`"))
        }
    }
}

fn method_of(request: &Parts, encoding: Encoding) -> Result<Method, Status> {
    let path = request.uri.path();
    let unknown =
        |code| Status::new(code, format!("unknown method {path}; docs/reference/etcd.md lists what raftd serves"));
    match encoding {
        Encoding::Grpc => Method::of_grpc(path).ok_or_else(|| unknown(Code::Unimplemented)),
        Encoding::Json => Method::of_json(path).ok_or_else(|| unknown(Code::NotFound)),
    }
}

/// A token goes before a certificate.
fn identity(token: Option<&str>, caller: &Caller, node: &LocalNode) -> Result<Identity, Status> {
    match token {
        Some(token) if node.takes_secrets_from(caller) => Ok(Identity::Token(token.to_owned())),
        Some(token) if names_a_user(token) => Err(errors::NOT_CONFIDENTIAL),
        // A proxy may pass on the credentials that were meant for itself.
        Some(_) | None => Ok(caller.user.clone().map_or(Identity::Anonymous, Identity::User)),
    }
}

/// The requests of a call, and the way back.
struct Exchange<'a> {
    encoding: Encoding,
    requests: RequestStream,
    connection: &'a Connection,
    needs_leader: bool,
}

impl Exchange<'_> {
    async fn unary<Q: Message, R: Message, F: Future<Output = Result<R, Status>>>(
        mut self,
        call: Call,
        handle: impl FnOnce(Call, Q) -> F,
    ) -> Result<Response<ResponseBody>, Status> {
        let response = handle(call, self.requests.only().await?).await?;
        self.encoding.success(&response, &self.connection.account)
    }

    /// The same for a response that may be too long to be in memory. Then a task of its own sends it.
    ///
    /// These are the frequent calls, so all arguments are borrowed: a future has room for two copies of each one that it owns.
    async fn unary_with_reads<Q: Message, R: WithReads>(
        &mut self,
        call: &Call,
        handle: impl AsyncFnOnce(&Call, &Q) -> Result<Answer<R>, Status>,
    ) -> Result<Response<ResponseBody>, Status> {
        let request = self.requests.only().await?;
        let Answer { message, long_reads, has_written } = handle(call, &request).await?;
        if long_reads.iter().all(Option::is_none) {
            let response = self.encoding.success(&message, &self.connection.account);
            return response.map_err(|status| call.read_failure(status.into(), has_written));
        }
        let message = message.encode_around(&mut long_reads.into_iter(), self.encoding);
        message.check_size().map_err(|status| call.read_failure(status.into(), has_written))?;
        let (end, result) = tokio::sync::oneshot::channel();
        let (sink, response) = self.encoding.stream(result, &call.account);
        let call = call.clone();
        tokio::spawn(async move {
            let sent = message.send(sink, &call.account).await;
            // The client may have left.
            let _ = end.send(sent.map_err(|failure| call.read_failure(failure, has_written)));
        });
        Ok(response)
    }

    fn stream<F: Future<Output = Result<(), Status>> + Send + 'static>(
        self,
        call: Call,
        serve: impl FnOnce(Call, RequestStream, Sink) -> F,
    ) -> Response<ResponseBody> {
        let (mut end, result) = tokio::sync::oneshot::channel();
        let (sink, response) = self.encoding.stream(result, &self.connection.account);
        let (node, needs_leader) = (Arc::clone(&call.node), self.needs_leader);
        // Boxed, or the task would have room for three copies of it.
        let (serving, stopping) = (Box::pin(serve(call, self.requests, sink)), self.connection.stopping.clone());
        let serving = async move {
            let Err(failure) = serving.await else { return Ok(()) };
            tokio::time::sleep(FAILURE_PAUSE).await;
            Err(failure)
        };
        tokio::spawn(async move {
            let result = tokio::select! {
                result = serving => result,
                () = node.leader_lost(), if needs_leader => Err(errors::NO_LEADER),
                () = stopping.cancelled() => Err(errors::STOPPED),
                () = end.closed() => return,
            };

            // A starting member of etcd takes no call, so its clients try again, there or at another member.
            let result = result.map_err(|failure| errors::resumable(failure, needs_leader && node.has_caught_up()));
            // The client may have left.
            let _ = end.send(result);
        });
        response
    }
}
