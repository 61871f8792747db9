//! Serves one connection, within limits.

use std::error::Error;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::Either;
use hyper::body::{Body, Incoming};
use hyper::http::request::Parts;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use raft_net::{Socket, Stream};
use raft_node::metrics::Limit;
use tokio::sync::Notify;
use tokio::time::{sleep, sleep_until, timeout};
use tokio_util::sync::CancellationToken;
use tracing::debug;

use super::abandonment;
use super::http2::{self, BodyRoom, STREAM_WINDOW_BYTES};
use super::request::RequestBody;
use super::visit::{MAX_RESPONSES, Visit};
use crate::net::HttpConnection;

/// The maximum size of a request's line and headers. Beyond it the response is 431.
const MAX_HEADER_BYTES: u32 = 16 << 10;
/// The maximum number of concurrent requests of an HTTP/2 connection. The client delays further ones, so Kubernetes, with
/// a stream for each watch, needs many.
const MAX_STREAMS: u32 = 10_000;
/// How many requests a client may have cancelled before the server has seen them. Beyond it the connection is closed.
const MAX_CANCELLED_STREAMS: usize = 1_024;
/// How much of request bodies an HTTP/2 client may send ahead on all streams. It is many windows of a stream,
/// so that streams whose readers wait do not hold up the others.
const CONNECTION_WINDOW_BYTES: u32 = 128 * STREAM_WINDOW_BYTES;
/// How long frames are ignored for a stream that the server has ended. Later ones are errors, and too many errors close
/// the connection.
const LATE_FRAMES_LIMIT: Duration = Duration::from_secs(30);
/// The time for the headers of the first request.
pub(super) const FIRST_REQUEST_LIMIT: Duration = Duration::from_secs(10);
/// The time from one request to the next: longer than the interval of a scraper. It also ends clients that send or read
/// slowly.
pub(super) const IDLE_LIMIT: Duration = Duration::from_secs(120);
/// The lifetime of a connection. Without it an HTTP/2 client could hold unread responses while it sends new requests.
pub(super) const AGE_LIMIT: Duration = Duration::from_secs(300);
/// How often an HTTP/1 connection is checked for whether its client has left.
const CLOSE_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The time for pending requests once a connection is shut down.
pub(super) const DRAIN_LIMIT: Duration = Duration::from_secs(3);
/// A connection that has moved so many bytes in that time gets it once more, unless the server stops. So a transfer is not cut off.
const MIN_PROGRESS_BYTES: u64 = 8 << 10;

/// What responds to requests.
pub(crate) trait Site: Send + Sync + 'static {
    /// What it keeps for each connection.
    type Session: Default + Send + Sync;
    type Body: Body<Data = Bytes, Error: Into<Box<dyn Error + Send + Sync>>> + Send + Unpin;

    /// Returns once a client that has several servers should choose this one.
    fn wants_requests(&self, visit: &Visit) -> impl Future<Output = ()> + Send;

    /// Returns when such a client should turn to its other servers, after its pending requests.
    fn dismissal(&self) -> impl Future<Output = ()> + Send;

    /// Returns when the connection may no longer be served, not even in its open streams.
    fn revocation(&self, visit: &Visit) -> impl Future<Output = ()> + Send;

    fn respond(
        &self,
        request: &Parts,
        body: RequestBody,
        visit: &Visit,
        session: &Self::Session,
    ) -> impl Future<Output = Response<Self::Body>> + Send;

    /// The memory that the requests of all its connections share while they wait to be read.
    fn body_room(&self) -> &BodyRoom;

    /// Serves the protocol that a response has switched the connection to, if any.
    fn serve_upgrade(&self, session: &Self::Session) -> impl Future<Output = ()> + Send;
}

pub(crate) fn limits() -> Vec<Limit> {
    vec![
        Limit::new("http_header_bytes", MAX_HEADER_BYTES),
        Limit::new("http_streams", MAX_STREAMS),
        Limit::new("http_responses", MAX_RESPONSES),
        Limit::of_time("http_first_request_seconds", FIRST_REQUEST_LIMIT),
        Limit::of_time("http_idle_seconds", IDLE_LIMIT),
        Limit::of_time("http_connection_seconds", AGE_LIMIT),
    ]
}

/// Serves the requests of a connection until it ends.
pub(crate) async fn serve<S: Site>(site: Arc<S>, http: HttpConnection) {
    let HttpConnection { stream, is_http2, connection, stopping } = http;
    let shared = Arc::new((site, Visit::new(connection, stopping), S::Session::default()));
    let (site, visit, _) = &*shared;

    tokio::select! {
        biased;
        () = site.revocation(visit) => {}
        () = serve_requests(&shared, stream, is_http2) => {}
    }
}

async fn serve_requests<S: Site>(shared: &Arc<(Arc<S>, Visit, S::Session)>, mut stream: Stream, is_http2: bool) {
    let (site, visit, session) = &**shared;
    if is_http2 && !wait_to_greet(&**site, visit, &mut stream).await {
        return;
    }

    let requested = Notify::new();
    let socket = stream.socket().clone();
    let respond = |request: Parts, body: RequestBody| {
        requested.notify_one();
        visit.connection.note_request();
        let shared = Arc::clone(shared);
        let held_until = socket.held_until();
        async move {
            if let Some(until) = held_until {
                sleep_until(until.into()).await;
            }
            let (site, visit, session) = &*shared;
            site.respond(&request, body, visit, session).await
        }
    };
    let end = async {
        tokio::select! {
            () = wait_for_end(&requested, visit, (!is_http2).then(|| socket.clone())) => {}
            () = site.dismissal() => {}
        }
    };
    let moved_bytes = || {
        // Where the system does not count acknowledgements, a download still shows in what its buffer accepts.
        let sent_bytes = socket.acknowledged_bytes().unwrap_or_else(|| socket.written_bytes());
        sent_bytes + socket.received_bytes().unwrap_or(0)
    };
    let drained = wait_for_drain(moved_bytes, &visit.stopping);
    let served: Result<(), Box<dyn Error + Send + Sync>> = if is_http2 {
        serve_http2::<S, _>(stream, site.body_room(), respond, end, drained).await.map_err(Box::from)
    } else {
        serve_http1::<S, _>(stream, visit.restriction().is_none(), respond, end, drained).await.map_err(Box::from)
    };
    match served {
        // Here, and not in a task of its own, so that it keeps the connection's slot and a shutdown waits for it.
        Ok(()) => site.serve_upgrade(session).await,
        Err(error) => debug!(from = ?visit.caller().address, "an HTTP connection failed: {error}"),
    }
}

/// Delays the server's first settings until the site wants requests, or one arrives. Returns `false` to close the connection.
///
/// gRPC's clients send nothing before those settings, and meanwhile use their other servers. Browsers, scrapers and proxies do
/// not wait for them.
async fn wait_to_greet(site: &impl Site, visit: &Visit, stream: &mut Stream) -> bool {
    tokio::select! {
        biased;
        () = site.wants_requests(visit) => true,
        request = http2::first_request(stream) => request.is_ok(),
        () = visit.stopping.cancelled() => false,
        () = sleep(FIRST_REQUEST_LIMIT) => false,
    }
}

/// Serves requests, shuts the connection down gracefully at `end`, and then closes it at `drained`.
async fn serve_http1<S: Site, F: Future<Output = Response<S::Body>>>(
    stream: Stream,
    keeps_alive: bool,
    respond: impl Fn(Parts, RequestBody) -> F,
    end: impl Future<Output = ()>,
    drained: impl Future<Output = ()>,
) -> hyper::Result<()> {
    let socket = &stream.socket().clone();
    let service = service_fn(|request: Request<Incoming>| {
        let (request, body) = request.into_parts();
        let may_write = !request.method.is_safe();
        let (body, timed_out) = abandonment::watch(body, || socket.has_peer_closed());
        let response = respond(request, Either::Left(body));

        // A write that still waits for its turn is withdrawn when its future is dropped.
        async move {
            tokio::select! {
                biased;
                response = response => Ok(response),
                () = timed_out, if may_write => Err("the client has timed out"),
            }
        }
    });

    let connection = http1::Builder::new()
        .max_header_size(MAX_HEADER_BYTES as usize)
        .max_buf_size(MAX_HEADER_BYTES as usize)
        .keep_alive(keeps_alive)
        .header_read_timeout(None)
        // `printf 'GET ..' | nc` closes its half before the response.
        .half_close(true)
        // Else a body is copied into the buffer.
        .writev(true)
        .serve_connection(TokioIo::new(stream), service);
    let mut connection = pin!(connection.with_upgrades());
    tokio::select! {
        served = &mut connection => return served,
        () = end => connection.as_mut().graceful_shutdown(),
    }
    tokio::select! {
        served = connection => served,
        () = drained => Ok(()),
    }
}

/// As [`serve_http1`].
async fn serve_http2<S: Site, F: Future<Output = Response<S::Body>> + Send + 'static>(
    stream: Stream,
    room: &BodyRoom,
    respond: impl Fn(Parts, RequestBody) -> F,
    end: impl Future<Output = ()>,
    drained: impl Future<Output = ()>,
) -> Result<(), h2::Error> {
    let (mut end, respond) = (pin!(end), |request, body| respond(request, Either::Right(body)));
    let mut server = tokio::select! {
        server = http2::Server::handshake(http2_settings(), stream, room.clone()) => server?,
        () = &mut end => return Ok(()),
    };
    tokio::select! {
        served = server.serve(&respond) => return served,
        () = end => server.shut_down(),
    }
    tokio::select! {
        served = server.serve(&respond) => served,
        () = drained => Ok(()),
    }
}

pub(super) fn http2_settings() -> h2::server::Builder {
    let mut settings = h2::server::Builder::new();
    settings
        .max_header_list_size(MAX_HEADER_BYTES)
        .max_concurrent_streams(MAX_STREAMS)
        .max_pending_accept_reset_streams(MAX_CANCELLED_STREAMS)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .initial_window_size(STREAM_WINDOW_BYTES)
        .max_send_buffer_size(STREAM_WINDOW_BYTES as usize)
        .max_concurrent_reset_streams(MAX_STREAMS as usize)
        .reset_stream_duration(LATE_FRAMES_LIMIT)
        // The library would also count the frames that it ignores after a stream has ended, for as long as the connection
        // lasts. The module `http2` bounds those that wait.
        .data_frame_budget(usize::MAX);
    settings
}

/// Returns when the connection has to be shut down.
async fn wait_for_end(requested: &Notify, visit: &Visit, half_closable: Option<Socket>) {
    // Also a stopping server responds to the first request, so that a probe learns the reason.
    if timeout(FIRST_REQUEST_LIMIT, requested.notified()).await.is_err() || visit.restriction().is_some() {
        return;
    }
    let idle = async { while !visit.may_watch() && timeout(IDLE_LIMIT, requested.notified()).await.is_ok() {} };
    let limited = async {
        tokio::select! {
            () = idle => {}
            () = sleep(AGE_LIMIT) => {}
        }
        // Like a native one, a connection that may have watches lasts: they may be silent for days.
        if visit.may_watch() {
            std::future::pending::<()>().await;
        }
    };
    // HTTP/1 reads nothing while it responds, so a silent watch would outlive its client.
    let abandoned = async {
        let Some(socket) = half_closable else { return std::future::pending().await };
        while !visit.may_watch() || !socket.has_peer_closed() {
            sleep(CLOSE_CHECK_INTERVAL).await;
        }
    };
    tokio::select! {
        () = limited => {}
        () = abandoned => {}
        () = visit.stopping.cancelled() => {}
    }
}

/// Returns when a connection that is shut down has had enough time for its pending requests.
pub(super) async fn wait_for_drain(moved_bytes: impl Fn() -> u64, stopping: &CancellationToken) {
    loop {
        let moved_before = moved_bytes();
        sleep(DRAIN_LIMIT).await;
        let makes_progress = moved_bytes() >= moved_before + MIN_PROGRESS_BYTES;
        if !makes_progress || stopping.is_cancelled() {
            return;
        }
    }
}
