//! Responses on their way to the connection: a whole one, or a stream of them with backpressure.

use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use etcd_api::{Code, Message, Status, grpc};
use hyper::Response;
use hyper::body::{Body, Frame, SizeHint};
use hyper::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio_util::task::TaskTracker;
use tokio_util::task::task_tracker::TaskTrackerToken;

use super::{Encoding, STREAM_WINDOW_BYTES};
use crate::memory::{Account, keeping};
use crate::meter::{Ending, Meter};
use crate::translate::errors;

/// How many responses of a stream may wait for the connection, if they are small.
const MAX_UNSENT_RESPONSES: usize = 1_024;

/// What surrounds each response of a stream in JSON.
pub(crate) const RESULT_START: &str = "{\"result\":";
pub(crate) const RESULT_END: &str = "}\n";

impl Encoding {
    pub(crate) fn success(
        self,
        message: &impl Message,
        account: &Arc<Account>,
    ) -> Result<Response<ResponseBody>, Status> {
        let (data, trailers) = match self {
            Self::Grpc => (grpc::encode(message), Some(Status::trailers(Ok(())))),
            Self::Json => (message.to_json().into_bytes(), None),
        };
        Ok(self.response(Content::Whole { data: Some(account.hold(data)?), trailers }))
    }

    pub(crate) fn failure(self, status: &Status) -> Response<ResponseBody> {
        let data = (self == Self::Json).then(|| status.to_json().into());
        let mut response = self.response(Content::Whole { data, trailers: None });
        match self {
            Self::Grpc => response.headers_mut().extend(Status::trailers(Err(status))),
            Self::Json => *response.status_mut() = status.http_status(),
        }
        response
    }

    /// A response with many messages and then `result`, and where the messages are sent.
    pub(crate) fn stream(
        self,
        result: oneshot::Receiver<Result<(), Status>>,
        account: &Arc<Account>,
    ) -> (Sink, Response<ResponseBody>) {
        let (sender, unsent) = mpsc::channel(MAX_UNSENT_RESPONSES);
        let body = Content::Stream(Box::new(Streamed { encoding: self, unsent, result: Some(result) }));
        let room = Arc::new(Semaphore::new(STREAM_WINDOW_BYTES as usize));
        let mut response = self.response(body);
        if self != Self::Grpc {
            // nginx would hold the messages back until its buffer is full.
            response.headers_mut().insert("x-accel-buffering", HeaderValue::from_static("no"));
        }
        // Closed, it is done whenever it has no tokens.
        let unwritten = TaskTracker::new();
        unwritten.close();
        (Sink { encoding: self, sender, room, unwritten, account: Arc::clone(account) }, response)
    }

    fn response(self, content: Content) -> Response<ResponseBody> {
        let mut response = Response::new(ResponseBody { content, meter: None });
        let media_type = if self == Self::Grpc { grpc::CONTENT_TYPE } else { "application/json" };
        // An insertion would allocate room for six headers.
        *response.headers_mut() = HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_static(media_type))]);
        response
    }
}

/// Takes the responses of a stream, as fast as the client reads them. Those that are ready together leave together. An idle
/// stream, one of thousands, holds no buffer.
///
/// Only the parts of a read count in the connection's account. Other responses are never refused: a stream of events or renewals
/// must outlast its client's pauses and the load of others, and it has little more than a window unwritten.
pub(crate) struct Sink {
    encoding: Encoding,
    sender: mpsc::Sender<Unsent>,
    /// One permit for each byte that may wait. A larger response takes them all.
    room: Arc<Semaphore>,
    /// Has a token for each response until the connection has written it.
    unwritten: TaskTracker,
    account: Arc<Account>,
}

/// A response that waits for the connection.
#[derive(Debug)]
struct Unsent {
    data: Bytes,
    unwritten: TaskTrackerToken,
    _room: OwnedSemaphorePermit,
}

impl Sink {
    pub(crate) const fn encoding(&self) -> Encoding {
        self.encoding
    }

    pub(crate) async fn send(&mut self, message: &impl Message) -> Result<(), Status> {
        self.send_encoded(self.encode(message)).await
    }

    /// The same for encoded bytes.
    pub(crate) async fn send_encoded(&mut self, data: Vec<u8>) -> Result<(), Status> {
        self.queue(self.account.share(data)).await
    }

    /// Sends a page of a read, which counts until it is written.
    pub(crate) async fn send_page(&mut self, message: &impl Message) -> Result<(), Status> {
        self.send_piece(self.encode(message)).await
    }

    /// The same for a piece of a read's only message.
    pub(crate) async fn send_piece(&mut self, data: Vec<u8>) -> Result<(), Status> {
        let mut charge = self.account.charge();
        if charge.add(data.capacity()).is_err() {
            // Its own earlier pieces may be all that its connection holds. Then the read goes on with one at a time.
            charge.shrink_to(0);
            self.written().await;
            charge.add(data.capacity())?;
        }
        self.queue(charge.hold(data)).await
    }

    /// Sends `out` as such a piece and empties it, if it is worth one of its own.
    pub(crate) async fn send_if_long(&mut self, out: &mut Vec<u8>) -> Result<(), Status> {
        if out.len() < STREAM_WINDOW_BYTES as usize {
            return Ok(());
        }
        self.send_piece(std::mem::take(out)).await
    }

    /// Waits until the connection has written all that was sent.
    pub(crate) async fn written(&self) {
        self.unwritten.wait().await;
    }

    fn encode(&self, message: &impl Message) -> Vec<u8> {
        match self.encoding {
            Encoding::Grpc => grpc::encode(message),
            Encoding::Json => format!("{RESULT_START}{}{RESULT_END}", message.to_json()).into_bytes(),
        }
    }

    async fn queue(&self, data: Bytes) -> Result<(), Status> {
        let wanted = u32::try_from(data.len()).unwrap_or(u32::MAX).min(STREAM_WINDOW_BYTES);
        let room = Arc::clone(&self.room).acquire_many_owned(wanted).await.expect("it is never closed");
        let sent = self.sender.send(Unsent { data, unwritten: self.unwritten.token(), _room: room }).await;
        sent.map_err(|_| Status::new(Code::Unavailable, "the client has left"))
    }
}

/// The other end of a [`Sink`].
#[derive(Debug)]
struct Streamed {
    encoding: Encoding,
    unsent: mpsc::Receiver<Unsent>,
    /// `None` once it is sent.
    result: Option<oneshot::Receiver<Result<(), Status>>>,
}

impl Streamed {
    /// All that is ready; in JSON one response or piece, since clients parse each chunk of HTTP as one message.
    fn poll_data(&mut self, context: &mut Context<'_>) -> Poll<Option<Bytes>> {
        let Some(first) = ready!(self.unsent.poll_recv(context)) else { return Poll::Ready(None) };
        let further = if self.encoding == Encoding::Grpc { self.unsent.len() } else { 0 };
        if further == 0 {
            return Poll::Ready(Some(keeping(first.data, first.unwritten)));
        }

        // They have waited in one window, so only small responses are copied.
        let mut data = Vec::from(first.data);
        for next in std::iter::from_fn(|| self.unsent.try_recv().ok()).take(further) {
            data.extend_from_slice(&next.data);
        }
        Poll::Ready(Some(keeping(data, first.unwritten)))
    }

    fn poll_frame(&mut self, context: &mut Context<'_>, meter: &mut Option<Box<Meter>>) -> Poll<Option<Frame<Bytes>>> {
        if let Some(data) = ready!(self.poll_data(context)) {
            return Poll::Ready(Some(Frame::data(data)));
        }
        let Some(result) = &mut self.result else { return Poll::Ready(None) };
        let result = ready!(Pin::new(result).poll(context)).unwrap_or(Err(errors::STOPPED));
        self.result = None;
        meter.iter_mut().for_each(|meter| meter.ending = Ending::of(result.as_ref().copied()));
        Poll::Ready(match self.encoding {
            Encoding::Grpc => Some(Frame::trailers(Status::trailers(result.as_ref().copied()))),
            Encoding::Json => result.err().map(|status| Frame::data(status.to_json_line().into())),
        })
    }
}

/// The body of a response.
#[derive(Debug)]
pub struct ResponseBody {
    content: Content,
    meter: Option<Box<Meter>>,
}

#[derive(Debug)]
enum Content {
    Whole { data: Option<Bytes>, trailers: Option<HeaderMap> },
    Stream(Box<Streamed>),
}

impl ResponseBody {
    pub(crate) const EMPTY: Self = Self { content: Content::Whole { data: None, trailers: None }, meter: None };

    /// The same body, at whose end the call is reported. `result` is that of the call, unless it goes on as a stream.
    pub(crate) fn metered(self, mut meter: Option<Box<Meter>>, result: Result<(), &Status>) -> Self {
        if let (Some(meter), Content::Whole { .. }) = (&mut meter, &self.content) {
            meter.ending = Ending::of(result);
        }
        Self { meter, ..self }
    }
}

impl Body for ResponseBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let Self { content, meter } = &mut *self;
        let frame = match content {
            Content::Whole { data, trailers } => {
                data.take().map(Frame::data).or_else(|| trailers.take().map(Frame::trailers))
            }
            Content::Stream(streamed) => ready!(streamed.poll_frame(context, meter)),
        };
        if let Some((meter, data)) = meter.as_ref().zip(frame.as_ref().and_then(Frame::data_ref)) {
            meter.observer.sent(data.len());
        }
        Poll::Ready(frame.map(Ok))
    }

    fn is_end_stream(&self) -> bool {
        matches!(self.content, Content::Whole { data: None, trailers: None })
    }

    fn size_hint(&self) -> SizeHint {
        match &self.content {
            Content::Whole { data: Some(data), trailers: None } => SizeHint::with_exact(data.len() as u64),
            Content::Whole { .. } | Content::Stream(_) => SizeHint::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use http_body_util::BodyExt;

    use super::*;
    use crate::memory::Pool;

    #[tokio::test]
    async fn each_response_of_a_stream_in_json_is_one_chunk() {
        let (_, result) = oneshot::channel();
        let (mut sink, response) = Encoding::Json.stream(result, &Account::new(&Arc::default()));
        let names = [1, 2, 3 * STREAM_WINDOW_BYTES as usize, 3].map(|length| "n".repeat(length));
        let lines = names.clone().map(|name| format!("{{\"result\":{{\"name\":\"{name}\"}}}}\n"));
        tokio::spawn(async move {
            for name in names {
                sink.send(&etcd_api::Name { name }).await.unwrap();
            }
        });
        let mut body = response.into_body();
        for line in lines {
            assert_eq!(body.frame().await.unwrap().unwrap().into_data().unwrap(), line);
        }
    }

    #[tokio::test]
    async fn a_stream_waits_until_its_responses_are_written() {
        let (mut sink, response) = Encoding::Grpc.stream(oneshot::channel().1, &Account::new(&Arc::default()));
        let half = etcd_api::Name { name: "n".repeat(STREAM_WINDOW_BYTES as usize / 2 - 20) };
        for _ in 0..2 {
            sink.send(&half).await.unwrap();
        }
        assert_eq!(sink.send(&half).now_or_never(), None, "the window is full");

        let both = response.into_body().frame().await.unwrap().unwrap().into_data().unwrap();
        assert_eq!(both.len(), 2 * grpc::encode(&half).len());
        assert_eq!(sink.written().now_or_never(), None, "the connection still has them");

        drop(both);
        assert_eq!(sink.written().now_or_never(), Some(()));
    }

    #[tokio::test]
    async fn unread_events_take_no_room_and_are_kept_once() {
        let pool = Arc::new(Pool::new(1 << 20));
        let event = etcd_api::Name { name: "n".repeat(2 << 20) };
        let mut unread = Vec::new();
        for _ in 0..2 {
            let (mut sink, response) = Encoding::Grpc.stream(oneshot::channel().1, &Account::new(&pool));
            sink.send(&event).await.unwrap();
            unread.push(response.into_body().frame().await.unwrap().unwrap().into_data().unwrap());
        }
        assert_eq!(pool.held_bytes(), 0);
        assert_eq!(unread[0].as_ptr(), unread[1].as_ptr());
    }

    #[tokio::test]
    async fn a_long_read_slows_down_beside_a_greedy_connection() {
        let pool = Arc::new(Pool::new(1 << 20));
        let mut greedy = Account::new(&pool).charge();
        greedy.add(1 << 19).unwrap();

        let (mut sink, response) = Encoding::Grpc.stream(oneshot::channel().1, &Account::new(&pool));
        sink.send_piece(vec![1; 100_000]).await.unwrap();
        let mut body = response.into_body();
        let (sent, ()) = tokio::join!(biased; sink.send_piece(vec![2; 100_000]), async { drop(body.frame().await) });
        assert_eq!(sent, Ok(()));
    }

    #[tokio::test]
    async fn a_page_counts_until_it_is_written() {
        let pool = Arc::new(Pool::default());
        let (mut sink, response) = Encoding::Grpc.stream(oneshot::channel().1, &Account::new(&pool));
        sink.send_page(&etcd_api::Name { name: "n".repeat(100_000) }).await.unwrap();

        let page = response.into_body().frame().await;
        assert!(pool.held_bytes() > 90_000);

        drop(page);
        assert_eq!(pool.held_bytes(), 0);
    }
}
