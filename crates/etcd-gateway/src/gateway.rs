//! From an HTTP request to the handler of its method.

use std::error::Error;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;

use bytes::Bytes;
use etcd_api::{Code, Message, Method, Status};
use http_body_util::BodyExt;
use hyper::body::Body;
use hyper::header::{ALLOW, AUTHORIZATION, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Response, StatusCode};
use tokio_util::sync::CancellationToken;

use crate::memory::Account;
use crate::node::{Caller, Connect, Identity, Node};
use crate::serve::{Call, auth, cluster, election, health, kv, lease, watch};
use crate::translate::errors;
use crate::transport::{Encoding, RequestBody, Requests, ResponseBody, Sink, is_grpc};

/// Serves the etcd API of one node.
pub struct Gateway {
    node: Arc<Node>,
    held_bytes: Arc<AtomicUsize>,
}

/// One HTTP connection.
#[derive(Debug)]
pub struct Connection {
    caller: Arc<Caller>,
    pub(crate) account: Arc<Account>,
    stopping: CancellationToken,
}

/// Whether a request is for the gateway.
pub fn is_call(request: &Parts) -> bool {
    is_grpc(request) || ["/v3/", "/v3beta/", "/v3alpha/"].iter().any(|prefix| request.uri.path().starts_with(prefix))
}

impl Gateway {
    /// A gateway to the node that `connect` leads to.
    pub fn new(connect: Connect) -> Self {
        Self { node: Node::new(connect), held_bytes: Arc::default() }
    }

    /// The state of a new connection. Its streams end once `stopping` is cancelled.
    pub fn connection(&self, caller: Caller, stopping: CancellationToken) -> Connection {
        Connection { caller: Arc::new(caller), account: Account::new(&self.held_bytes), stopping }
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
        let body = body.map_err(|error| error.into()).boxed();
        self.try_respond(request, body, connection).await.unwrap_or_else(|status| encoding.failure(&status))
    }

    async fn try_respond(
        &self,
        request: &Parts,
        body: RequestBody,
        connection: &Connection,
    ) -> Result<Response<ResponseBody>, Status> {
        let encoding = Encoding::of(request);
        let exchange = Exchange { encoding, requests: Requests::new(encoding, body, &connection.account)?, connection };
        let (path, Connection { caller, account, .. }) = (request.uri.path(), exchange.connection);
        let unknown = |code| Status::new(code, format!("unknown method {path}; docs/etcd.md lists what raftd serves"));
        let method = match exchange.encoding {
            Encoding::Grpc => Method::of_grpc(path).ok_or_else(|| unknown(Code::Unimplemented))?,
            Encoding::Json => Method::of_json(path).ok_or_else(|| unknown(Code::NotFound))?,
        };
        let call = Call {
            // A client that authenticates again still sends its old token.
            identity: if method == Method::Authenticate { Identity::Anonymous } else { identity(request, caller)? },
            needs_leader: ["hasleader", "grpc-metadata-hasleader"]
                .iter()
                .any(|name| request.headers.get(*name).is_some_and(|value| value == "true")),
            view: self.node.view().await?,
            node: Arc::clone(&self.node),
            caller: Arc::clone(caller),
            account: Arc::clone(account),
        };
        if call.needs_leader && !call.view.has_leader {
            return Err(errors::NO_LEADER);
        }
        // The futures of the other methods are boxed, so that those of the most frequent ones stay small.
        if method == Method::Range {
            exchange.unary(call, kv::range).await
        } else if method == Method::Put {
            exchange.unary(call, kv::put).await
        } else if method == Method::Txn {
            Box::pin(exchange.unary(call, kv::txn)).await
        } else {
            Box::pin(dispatch(method, call, exchange)).await
        }
    }
}

async fn dispatch(method: Method, call: Call, exchange: Exchange<'_>) -> Result<Response<ResponseBody>, Status> {
    let instead = |command| {
        Status::new(Code::Unimplemented, format!("raftd does not serve this method; use `raftctl {command}`"))
    };
    match method {
        Method::DeleteRange => exchange.unary(call, kv::delete_range).await,
        Method::Compact => exchange.unary(call, kv::compact).await,
        Method::Watch => exchange.stream(call, watch::serve),
        Method::LeaseGrant => exchange.unary(call, lease::grant).await,
        Method::LeaseRevoke => exchange.unary(call, lease::revoke).await,
        Method::LeaseKeepAlive => exchange.stream(call, lease::keep_alive),
        Method::LeaseTimeToLive => exchange.unary(call, lease::time_to_live).await,
        Method::LeaseLeases => exchange.unary(call, lease::list).await,
        Method::Lock => exchange.unary(call, election::lock).await,
        Method::Unlock => exchange.unary(call, election::unlock).await,
        Method::Campaign => exchange.unary(call, election::campaign).await,
        Method::Proclaim => exchange.unary(call, election::proclaim).await,
        Method::Leader => exchange.unary(call, election::leader).await,
        Method::Resign => exchange.unary(call, election::resign).await,
        Method::Observe => exchange.stream(call, election::observe),
        Method::MemberList => exchange.unary(call, cluster::members).await,
        Method::Alarm => exchange.unary(call, cluster::alarm).await,
        Method::Status => exchange.unary(call, cluster::status).await,
        Method::Defragment => exchange.unary(call, cluster::defragment).await,
        Method::Hash | Method::HashKv => exchange.unary(call, cluster::hash).await,
        Method::MoveLeader => exchange.unary(call, cluster::move_leader).await,
        Method::HealthCheck => exchange.unary(call, health::check).await,
        Method::HealthWatch => exchange.stream(call, health::watch),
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
        Method::MemberAdd | Method::MemberRemove | Method::MemberUpdate | Method::MemberPromote => {
            Err(instead("member"))
        }
        Method::Snapshot => Err(instead("backup")),
        Method::Range | Method::Put | Method::Txn | _ => Err(instead("help")),
    }
}

/// A token goes before a certificate.
fn identity(request: &Parts, caller: &Caller) -> Result<Identity, Status> {
    let token = request.headers.get("token").or_else(|| request.headers.get(AUTHORIZATION));
    match token.filter(|token| !token.is_empty()) {
        Some(_) if !caller.is_confidential() => Err(errors::NOT_CONFIDENTIAL),
        Some(token) => Ok(Identity::Token(token.to_str().map_err(|_| errors::INVALID_TOKEN)?.to_owned())),
        None => Ok(caller.user.clone().map_or(Identity::Anonymous, Identity::Certificate)),
    }
}

/// The requests of a call, and the way back.
struct Exchange<'a> {
    encoding: Encoding,
    requests: Requests,
    connection: &'a Connection,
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

    fn stream<F: Future<Output = Result<(), Status>> + Send + 'static>(
        self,
        call: Call,
        serve: impl FnOnce(Call, Requests, Sink) -> F,
    ) -> Result<Response<ResponseBody>, Status> {
        let (mut end, result) = tokio::sync::oneshot::channel();
        let (sink, response) = self.encoding.stream(result, &self.connection.account)?;
        let (serving, stopping) = (serve(call, self.requests, sink), self.connection.stopping.clone());
        tokio::spawn(async move {
            let result = tokio::select! {
                result = serving => result,
                () = stopping.cancelled() => Err(errors::STOPPED),
                () = end.closed() => return,
            };
            // The client may have left.
            let _ = end.send(result);
        });
        Ok(response)
    }
}
