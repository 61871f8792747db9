//! The controls of the live view: `POST /control` on a loopback port of the supervisor.
//!
//! If a page's request passes the [`guards`], it is translated into the request that a terminal would send ([`api`]). A connection
//! carries one request.

mod api;
mod guards;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::pin::pin;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::{Context, Result};
use http_body_util::BodyExt;
use hyper::body::{Body, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

use super::accept::{accept, listen};
pub(crate) use api::Call;
use guards::{Guards, Refusal};

/// A browser opens six connections. At this limit the oldest is closed, unless its request is in progress.
const MAX_CONNECTIONS: usize = 64;
/// The most requests that wait for the supervisor.
const MAX_SERVING: usize = 32;
/// How long a client may take to send its request.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(10);
/// Browsers send under 2 KiB, plus the cookies of other programs on this host if a page asks for that.
const MAX_HEAD_BYTES: usize = 16 * 1024;
/// The longest request names 72 links, in under 1 KiB.
const MAX_BODY_BYTES: u64 = 8 * 1024;
/// How long a browser may reuse the response to a preflight. Chromium allows no more.
const PREFLIGHT_MAX_AGE_SECONDS: u32 = 7200;

/// Filled once the request of a connection has been passed to the supervisor.
type Slot = OnceLock<OwnedSemaphorePermit>;

/// The server of the controls, which runs as long as the runtime.
pub(crate) struct Gateway {
    pub(crate) guards: Guards,
    supervisor: mpsc::Sender<Call>,
    slots: Arc<Semaphore>,
}

impl Gateway {
    /// Listens on a free port, with a new token. Also returns the requests for the supervisor.
    pub(crate) async fn open(uses_tls: bool) -> Result<(Arc<Self>, mpsc::Receiver<Call>)> {
        let listener = listen().await.context("no port is free for the controls")?;
        let guards = Guards::new(listener.local_addr()?.port(), uses_tls)?;
        let (supervisor, calls) = mpsc::channel(MAX_SERVING);
        let gateway = Arc::new(Self { guards, supervisor, slots: Arc::new(Semaphore::new(MAX_SERVING)) });
        tokio::spawn(Arc::clone(&gateway).accept_all(listener));
        Ok((gateway, calls))
    }

    async fn accept_all(self: Arc<Self>, listener: TcpListener) {
        let mut places: VecDeque<oneshot::Sender<()>> = VecDeque::new();
        loop {
            let stream = accept(&listener).await;
            places.retain(|place| !place.is_closed());
            if places.len() == MAX_CONNECTIONS {
                places.pop_front();
            }
            let (place, evicted) = oneshot::channel();
            places.push_back(place);
            tokio::spawn(Arc::clone(&self).serve(stream, evicted));
        }
    }

    async fn serve(self: Arc<Self>, mut stream: TcpStream, evicted: oneshot::Receiver<()>) {
        let slot = Slot::new();
        let mut exchange = pin!(async {
            let mut http = http1::Builder::new();
            http.keep_alive(false).half_close(true).title_case_headers(true).max_buf_size(MAX_HEAD_BYTES);
            let service = service_fn(|request| self.respond(request, &slot));
            // If the page has left, its request was carried out all the same.
            let _ = http.serve_connection(TokioIo::new(&mut stream), service).await;
            if slot.get().is_none() {
                // Closing with unread bytes resets the connection, and the client may lose the response.
                let _ = tokio::io::copy(&mut stream, &mut tokio::io::sink()).await;
            }
        });
        tokio::select! {
            () = &mut exchange => return,
            _ = tokio::time::timeout(CLIENT_TIMEOUT, evicted) => {}
        }
        if slot.get().is_some() {
            exchange.await;
        }
    }

    async fn respond(&self, request: Request<Incoming>, slot: &Slot) -> hyper::http::Result<Response<String>> {
        let mut response = Response::builder().header("vary", "Origin").header("x-content-type-options", "nosniff");
        let origin = self.guards.check_origin(request.headers());
        if let Ok(Some(origin)) = &origin {
            response = response.header("access-control-allow-origin", origin);
        }
        let outcome = match origin {
            Err(refusal) => Err(refusal),
            Ok(_) if request.uri() != "/control" => {
                Err(Refusal::new(StatusCode::NOT_FOUND, "unknown path; send POST /control"))
            }
            // A browser sends no token with a preflight.
            Ok(_) if request.method() == Method::OPTIONS => {
                return response
                    .status(StatusCode::NO_CONTENT)
                    .header("access-control-allow-methods", "POST")
                    .header("access-control-allow-headers", "Authorization, Content-Type")
                    .header("access-control-max-age", PREFLIGHT_MAX_AGE_SECONDS)
                    .body(String::new());
            }
            Ok(_) => self.execute(request, slot).await,
        };
        let (status, body) = match outcome {
            Ok(state) => (StatusCode::OK, state),
            Err(Refusal { status, message }) => (status, json!({ "error": message })),
        };
        let response = match status {
            StatusCode::UNAUTHORIZED => response.header("www-authenticate", "Bearer"),
            StatusCode::METHOD_NOT_ALLOWED => response.header("allow", "POST, OPTIONS"),
            _ => response,
        };
        response.status(status).header("content-type", "application/json").body(format!("{body}\n"))
    }

    async fn execute(&self, request: Request<Incoming>, slot: &Slot) -> Result<Value, Refusal> {
        self.guards.check_post(request.method(), request.headers())?;
        let Some(size_bytes) = request.size_hint().exact() else {
            return Err(Refusal::new(
                StatusCode::LENGTH_REQUIRED,
                "send the body with a Content-Length, not in chunks",
            ));
        };
        if size_bytes > MAX_BODY_BYTES {
            let message = format!("send a body of at most {MAX_BODY_BYTES} bytes");
            return Err(Refusal::new(StatusCode::PAYLOAD_TOO_LARGE, message));
        }
        let body = request.collect().await.map_err(|error| Refusal::new(StatusCode::BAD_REQUEST, error))?;

        let Ok(permit) = Arc::clone(&self.slots).try_acquire_owned() else {
            let message = "too many requests are in progress; retry in a moment";
            return Err(Refusal::new(StatusCode::SERVICE_UNAVAILABLE, message));
        };
        slot.get_or_init(|| permit);
        api::execute(&body.to_bytes(), &self.supervisor).await
    }
}
