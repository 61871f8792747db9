//! HTTP/2, directly on the library `h2`, so that it takes what gRPC's clients send (ADR 0038).
//!
//! | file | decides |
//! |---|---|
//! | `frames` | which frames reach the library unchanged, and how many at a time; whether a request has arrived |
//! | `authority` | what replaces an `:authority` that the library would reject |
//! | `body` | how the small frames of a request wait for their reader |
//! | `windows` | how much a client may send ahead |

mod authority;
mod body;
mod frames;
#[cfg(test)]
mod tests;
mod windows;

use std::convert::Infallible;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::{Either, select};
use h2::server::{Builder, Connection, SendResponse};
use h2::{RecvStream, SendStream};
use http_body_util::BodyExt;
use hyper::body::Body;
use hyper::header::CONTENT_LENGTH;
use hyper::http::request::Parts;
use hyper::{Request, Response};
use raft_net::Stream;

pub(super) use self::body::Gathered;
use self::frames::Frames;
pub(super) use self::frames::first_request;
pub(crate) use self::windows::{BodyRoom, STREAM_WINDOW_BYTES};
use self::windows::{WIDE_WINDOW_BYTES, Windows};

/// A connection after its handshake.
pub(super) struct Server {
    connection: Connection<Frames<Stream>, Bytes>,
    windows: Arc<Windows>,
    has_wide_windows: bool,
}

impl Server {
    pub(super) async fn handshake(settings: Builder, stream: Stream, room: BodyRoom) -> Result<Self, h2::Error> {
        let connection = settings.handshake(Frames::new(stream)).await?;
        Ok(Self { connection, windows: Arc::new(Windows::new(room)), has_wide_windows: false })
    }

    /// Drives the connection until the next request; `None` at its end.
    async fn accept(&mut self) -> Option<Result<(Request<RecvStream>, SendResponse<Bytes>), h2::Error>> {
        loop {
            if self.has_wide_windows {
                return self.connection.accept().await;
            }
            // `tokio::select!` would yield once the task's budget is spent, and leave requests waiting while their frames pile up.
            if let Either::Left((accepted, _)) =
                select(pin!(self.connection.accept()), pin!(self.windows.large_body_arrived.notified())).await
            {
                return accepted;
            }
            // This fails until the client has acknowledged the first settings. The next large frame tries again.
            self.has_wide_windows = self.connection.set_initial_window_size(WIDE_WINDOW_BYTES).is_ok();
        }
    }

    /// Serves each request in a task of its own, until the connection ends. May be dropped and called again.
    pub(super) async fn serve<F, B>(&mut self, respond: impl Fn(Parts, Gathered) -> F) -> Result<(), h2::Error>
    where
        F: Future<Output = Response<B>> + Send + 'static,
        B: Body<Data = Bytes> + Send + Unpin + 'static,
    {
        while let Some((request, responder)) = self.accept().await.transpose()? {
            let (head, frames) = request.into_parts();
            let (body, gathering) = body::gather(frames, &self.windows);
            // Boxed, since each future that it is passed to would have room for a copy of its kilobytes.
            let response = Box::pin(respond(head, body));
            let Some(gathering) = gathering else {
                tokio::spawn(exchange(response, responder));
                continue;
            };
            tokio::spawn(async move {
                let gather_forever = async {
                    gathering.await;
                    std::future::pending::<Infallible>().await
                };
                unless(gather_forever, exchange(response, responder)).await
            });
        }
        Ok(())
    }

    /// Sends GOAWAY. The connection ends after its pending requests.
    pub(super) fn shut_down(&mut self) {
        self.connection.graceful_shutdown();
    }
}

/// Sends the response. A reset of the stream drops it, which cancels the request; there is nobody to tell then.
async fn exchange<B: Body<Data = Bytes> + Unpin>(
    response: impl Future<Output = Response<B>>,
    mut responder: SendResponse<Bytes>,
) -> Option<()> {
    let response = unless(poll_fn(|context| responder.poll_reset(context)), response).await?;
    let (mut stream, mut body) = send_head(response, responder)?;
    while !body.is_end_stream() {
        let next = async { body.frame().await.map(Result::ok) };
        let Some(frame) = unless(poll_fn(|context| stream.poll_reset(context)), next).await? else {
            return stream.send_data(Bytes::new(), true).ok();
        };
        let data = match frame?.into_data() {
            Ok(data) => data,
            Err(trailers) => return stream.send_trailers(trailers.into_trailers().ok()?).ok(),
        };
        wait_for_room(&mut stream).await?;
        stream.send_data(data, body.is_end_stream()).ok()?;
    }
    Some(())
}

/// It is a function of its own, so that the task of each request needs no room for the head.
fn send_head<B: Body>(response: Response<B>, mut responder: SendResponse<Bytes>) -> Option<(SendStream<Bytes>, B)> {
    let (mut head, body) = response.into_parts();
    if let Some(length) = body.size_hint().exact() {
        head.headers.entry(CONTENT_LENGTH).or_insert(length.into());
    }
    let stream = responder.send_response(Response::from_parts(head, ()), body.is_end_stream()).ok()?;
    Some((stream, body))
}

/// The library buffers whatever it is given, so a client that does not read must hold up the sender here.
async fn wait_for_room(stream: &mut SendStream<Bytes>) -> Option<()> {
    stream.reserve_capacity(1);
    while stream.capacity() == 0 {
        poll_fn(|context| stream.poll_capacity(context)).await?.ok()?;
    }
    Some(())
}

/// The output of `work`; `None` if `reset` comes first.
async fn unless<T>(reset: impl Future, work: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        biased;
        output = work => Some(output),
        _ = reset => None,
    }
}
