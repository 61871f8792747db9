//! What the requests of one connection share, whoever responds to them.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use futures_util::StreamExt;
use http_body_util::{BodyExt, Full, StreamBody};
use hyper::body::Frame;
use hyper::{Method, Response, StatusCode, header};
use raft_node::Caller;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use super::response::{Content, PlainBody, holding, text};
use crate::clients::Connection;
use crate::clients::admission::Restriction;

/// How many responses of a connection may be unwritten, except those of the etcd API, which counts bytes. Further requests
/// get 429.
pub(super) const MAX_RESPONSES: usize = 64;

pub(crate) struct Visit {
    pub(crate) connection: Connection,
    /// Cancelled when the server begins to stop.
    pub(crate) stopping: CancellationToken,
    responses: Arc<Semaphore>,
    may_watch: AtomicBool,
}

impl Visit {
    pub(super) fn new(connection: Connection, stopping: CancellationToken) -> Self {
        Self { connection, stopping, responses: Arc::new(Semaphore::new(MAX_RESPONSES)), may_watch: false.into() }
    }

    pub(crate) fn caller(&self) -> &Caller {
        self.connection.caller()
    }

    /// Why it is served nothing but probes.
    pub(crate) fn restriction(&self) -> Option<Restriction> {
        self.connection.arrival().restriction
    }

    /// Lets the connection last: a watch may be silent for days.
    pub(crate) fn expect_watches(&self) {
        self.may_watch.store(true, Ordering::Relaxed);
    }

    pub(super) fn may_watch(&self) -> bool {
        self.may_watch.load(Ordering::Relaxed)
    }

    /// Runs `responding` if the connection has room for another response.
    pub(crate) async fn within_limit(
        &self,
        method: &Method,
        responding: impl Future<Output = Response<Content>>,
    ) -> Response<PlainBody> {
        let permit = Arc::clone(&self.responses).try_acquire_owned().ok();
        let response = match permit {
            Some(_) => responding.await,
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
                let body = if method == Method::HEAD { Bytes::new() } else { body };
                Full::new(permit.into_iter().fold(body, holding)).boxed_unsync()
            }
        };
        Response::from_parts(head, body)
    }
}
