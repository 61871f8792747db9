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

use super::{Encoding, STREAM_WINDOW_BYTES};
use crate::memory::{Account, Charge};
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
        (Sink { encoding: self, sender, room, account: Arc::clone(account) }, response)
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
pub(crate) struct Sink {
    encoding: Encoding,
    sender: mpsc::Sender<Unsent>,
    /// One permit for each byte that may wait. A larger response takes them all.
    room: Arc<Semaphore>,
    account: Arc<Account>,
}

/// A response that waits for the connection.
#[derive(Debug)]
struct Unsent {
    data: Vec<u8>,
    charge: Charge,
    _room: OwnedSemaphorePermit,
}

impl Sink {
    pub(crate) const fn encoding(&self) -> Encoding {
        self.encoding
    }

    pub(crate) async fn send(&mut self, message: &impl Message) -> Result<(), Status> {
        let data = match self.encoding {
            Encoding::Grpc => grpc::encode(message),
            Encoding::Json => format!("{RESULT_START}{}{RESULT_END}", message.to_json()).into_bytes(),
        };
        self.send_piece(data, self.account.charge()).await
    }

    /// Sends `out` and empties it, if it is worth a piece of its own.
    pub(crate) async fn send_if_long(&mut self, out: &mut Vec<u8>) -> Result<(), Status> {
        if out.len() < STREAM_WINDOW_BYTES as usize {
            return Ok(());
        }
        self.send_piece(std::mem::take(out), self.account.charge()).await
    }

    /// Sends encoded bytes, which count with `charge` until they are written.
    pub(crate) async fn send_piece(&mut self, data: Vec<u8>, mut charge: Charge) -> Result<(), Status> {
        charge.add(data.capacity())?;
        let wanted = u32::try_from(data.len()).unwrap_or(u32::MAX).min(STREAM_WINDOW_BYTES);
        let room = Arc::clone(&self.room).acquire_many_owned(wanted).await.expect("it is never closed");
        let sent = self.sender.send(Unsent { data, charge, _room: room }).await;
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
        let Some(mut first) = ready!(self.unsent.poll_recv(context)) else { return Poll::Ready(None) };
        let further = if self.encoding == Encoding::Grpc { self.unsent.len() } else { 0 };
        for next in std::iter::from_fn(|| self.unsent.try_recv().ok()).take(further) {
            first.data.extend(next.data);
            first.charge.absorb(next.charge);
        }
        Poll::Ready(Some(first.charge.hold(first.data)))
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
    use http_body_util::BodyExt;

    use super::*;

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
    async fn responses_count_until_they_are_written_and_an_idle_stream_does_not() {
        let (node, (_, result)) = (Arc::new(crate::memory::Pool::default()), oneshot::channel());
        let (mut sink, response) = Encoding::Grpc.stream(result, &Account::new(&node));
        let held = || node.held_bytes();
        assert_eq!(held(), 0);
        let half = etcd_api::Name { name: "n".repeat(STREAM_WINDOW_BYTES as usize / 2 - 20) };
        for _ in 0..2 {
            sink.send(&half).await.unwrap();
        }
        let is_waiting = tokio::select! { biased; _ = sink.send(&half) => false, () = async {} => true };
        assert!(is_waiting, "the window is full");
        let both = response.into_body().frame().await.unwrap().unwrap().into_data().unwrap();
        assert!(both.len() == 2 * grpc::encode(&half).len() && held() >= both.len());
        drop(both);
        assert_eq!(held(), 0);
    }
}
