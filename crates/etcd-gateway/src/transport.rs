//! Messages in gRPC and in JSON.

mod gzip;

use std::convert::Infallible;
use std::error::Error;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use etcd_api::{Code, Message, Status, grpc};
use http_body_util::BodyExt;
use http_body_util::combinators::BoxBody;
use hyper::body::{Body, Frame, SizeHint};
use hyper::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Response, Version};
use serde::de::IgnoredAny;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

use crate::memory::{Account, Charge};
use crate::translate::errors;

/// The largest request in protobuf, as in etcd: 1.5 MiB and room for the rest.
pub const MAX_REQUEST_BYTES: usize = 2 << 20;
/// The same in base64.
pub(crate) const MAX_JSON_BYTES: usize = MAX_REQUEST_BYTES / 3 * 4;
/// The largest request of a stream in JSON. It is parsed again with each piece that arrives.
pub(crate) const MAX_STREAMED_JSON_BYTES: usize = 16 << 10;
/// What a call costs beside its messages: its headers at their largest.
const CALL_BYTES: usize = 16 << 10;
/// How much a client may send ahead on one stream of HTTP/2, and how much is buffered for it. The server must set both.
pub const STREAM_WINDOW_BYTES: u32 = 65_535;
/// How many responses of a stream may wait for the connection, if they are small.
const MAX_UNSENT_RESPONSES: usize = 1_024;
/// The time for the request of a call that is no stream.
const REQUEST_LIMIT: Duration = Duration::from_secs(30);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Encoding {
    Grpc,
    Json,
}

/// Whether a request is one of gRPC.
pub fn is_grpc(request: &Parts) -> bool {
    let media_type = request.headers.get(CONTENT_TYPE).map_or(&[][..], HeaderValue::as_bytes);
    request.version == Version::HTTP_2 && media_type.starts_with(grpc::CONTENT_TYPE.as_bytes())
}

/// The response that rejects a call, in its own encoding.
pub fn reject(request: &Parts, status: &Status) -> Response<ResponseBody> {
    Encoding::of(request).failure(status)
}

impl Encoding {
    pub(crate) fn of(request: &Parts) -> Self {
        if is_grpc(request) { Self::Grpc } else { Self::Json }
    }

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
        (Sink { encoding: self, sender, room, account: Arc::clone(account) }, self.response(body))
    }

    fn response(self, content: Content) -> Response<ResponseBody> {
        let mut response = Response::new(ResponseBody(content));
        let media_type = if self == Self::Grpc { grpc::CONTENT_TYPE } else { "application/json" };
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
        response
    }
}

pub(crate) type RequestBody = BoxBody<Bytes, Box<dyn Error + Send + Sync>>;

/// The requests of a call.
pub(crate) struct RequestStream {
    encoding: Encoding,
    body: RequestBody,
    buffer: BytesMut,
    charge: Charge,
}

impl RequestStream {
    pub(crate) fn new(encoding: Encoding, body: RequestBody, account: &Arc<Account>) -> Result<Self, Status> {
        let mut charge = account.charge();
        charge.add(CALL_BYTES)?;
        Ok(Self { encoding, body, buffer: BytesMut::new(), charge })
    }

    /// The request of a call that is no stream. Its memory counts until this is dropped.
    pub(crate) async fn only<M: Message>(&mut self) -> Result<M, Status> {
        let receive = async {
            loop {
                // To the end: a stream that is dropped before it is reset, and HTTP/1 would close the connection.
                let has_more = self.receive().await?;
                match self.encoding {
                    Encoding::Grpc if !has_more || self.buffer.len() > MAX_REQUEST_BYTES + 5 => {
                        let missing = || Status::new(Code::Internal, "grpc: the request has no whole message");
                        return self.take_grpc()?.ok_or_else(missing);
                    }
                    Encoding::Json if self.buffer.len() > MAX_JSON_BYTES => return Err(errors::REQUEST_TOO_LARGE),
                    Encoding::Json if !has_more => return M::from_json(&self.buffer),
                    Encoding::Grpc | Encoding::Json => {}
                }
            }
        };
        tokio::time::timeout(REQUEST_LIMIT, receive).await.unwrap_or(Err(errors::TIMEOUT))
    }

    /// The next request of a stream; `None` after the last. Loses nothing when it is dropped.
    pub(crate) async fn next<M: Message>(&mut self) -> Result<Option<M>, Status> {
        loop {
            let message = match self.encoding {
                Encoding::Grpc => self.take_grpc()?,
                Encoding::Json => take_json(&mut self.buffer)?,
            };
            self.charge.shrink_to(CALL_BYTES + self.buffer.len());
            if message.is_some() {
                return Ok(message);
            }
            if !self.receive().await? {
                let truncated = Status::new(Code::InvalidArgument, "the last request is incomplete");
                return if self.buffer.trim_ascii().is_empty() { Ok(None) } else { Err(truncated) };
            }
        }
    }

    /// Takes the first message of gRPC from the buffer; `None` if it is incomplete.
    fn take_grpc<M: Message>(&mut self) -> Result<Option<M>, Status> {
        if !gzip::is_compressed(&self.buffer) {
            return grpc::decode(&mut self.buffer, MAX_REQUEST_BYTES);
        }
        let Some(mut frame) = gzip::take_frame(&mut self.buffer, MAX_REQUEST_BYTES)? else { return Ok(None) };
        self.charge.add(frame.len())?;
        grpc::decode(&mut frame, MAX_REQUEST_BYTES)
    }

    /// Adds the next piece to the buffer. `false` at the end.
    async fn receive(&mut self) -> Result<bool, Status> {
        let Some(frame) = self.body.frame().await else { return Ok(false) };
        let frame =
            frame.map_err(|error| Status::new(Code::Unavailable, format!("cannot read the request: {error}")))?;
        let data = frame.data_ref().map_or(&[][..], |data| data);
        self.charge.add(data.len())?;
        self.buffer.extend_from_slice(data);
        Ok(true)
    }
}

/// Takes the first JSON value from `buffer`; `None` if it is incomplete.
fn take_json<M: Message>(buffer: &mut BytesMut) -> Result<Option<M>, Status> {
    if buffer.starts_with("\u{feff}".as_bytes()) {
        buffer.advance(3);
    }
    let mut values = serde_json::Deserializer::from_slice(buffer).into_iter::<IgnoredAny>();
    let length = match values.next() {
        Some(Ok(_)) => values.byte_offset(),
        Some(Err(error)) if !error.is_eof() => buffer.len(),
        Some(Err(_)) | None if buffer.len() > MAX_STREAMED_JSON_BYTES => return Err(errors::REQUEST_TOO_LARGE),
        Some(Err(_)) | None => return Ok(None),
    };
    M::from_json(&buffer.split_to(length)).map(Some)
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
    pub(crate) async fn send(&mut self, message: &impl Message) -> Result<(), Status> {
        let data = match self.encoding {
            Encoding::Grpc => grpc::encode(message),
            Encoding::Json => format!("{{\"result\":{}}}\n", message.to_json()).into_bytes(),
        };
        let mut charge = self.account.charge();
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
    /// All that is ready; in JSON one whole line, since clients parse each chunk of HTTP as one message.
    fn poll_data(&mut self, context: &mut Context<'_>) -> Poll<Option<Bytes>> {
        let Some(mut first) = ready!(self.unsent.poll_recv(context)) else { return Poll::Ready(None) };
        let further = if self.encoding == Encoding::Grpc { self.unsent.len() } else { 0 };
        for next in std::iter::from_fn(|| self.unsent.try_recv().ok()).take(further) {
            first.data.extend(next.data);
            first.charge.absorb(next.charge);
        }
        Poll::Ready(Some(first.charge.hold(first.data)))
    }

    fn poll_frame(&mut self, context: &mut Context<'_>) -> Poll<Option<Frame<Bytes>>> {
        if let Some(data) = ready!(self.poll_data(context)) {
            return Poll::Ready(Some(Frame::data(data)));
        }
        let Some(result) = &mut self.result else { return Poll::Ready(None) };
        let result = ready!(Pin::new(result).poll(context)).unwrap_or(Err(errors::STOPPED));
        self.result = None;
        Poll::Ready(match self.encoding {
            Encoding::Grpc => Some(Frame::trailers(Status::trailers(result.as_ref().copied()))),
            Encoding::Json => result.err().map(|status| Frame::data(status.to_json_line().into())),
        })
    }
}

/// The body of a response.
#[derive(Debug)]
pub struct ResponseBody(Content);

#[derive(Debug)]
enum Content {
    Whole { data: Option<Bytes>, trailers: Option<HeaderMap> },
    Stream(Box<Streamed>),
}

impl ResponseBody {
    pub(crate) const EMPTY: Self = Self(Content::Whole { data: None, trailers: None });
}

impl Body for ResponseBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let frame = match &mut self.0 {
            Content::Whole { data, trailers } => {
                data.take().map(Frame::data).or_else(|| trailers.take().map(Frame::trailers))
            }
            Content::Stream(streamed) => ready!(streamed.poll_frame(context)),
        };
        Poll::Ready(frame.map(Ok))
    }

    fn is_end_stream(&self) -> bool {
        matches!(self.0, Content::Whole { data: None, trailers: None })
    }

    fn size_hint(&self) -> SizeHint {
        match &self.0 {
            Content::Whole { data: Some(data), trailers: None } => SizeHint::with_exact(data.len() as u64),
            Content::Whole { .. } | Content::Stream(_) => SizeHint::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use etcd_api::LeaseId;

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
        let (node, (_, result)) = (Arc::default(), oneshot::channel());
        let (mut sink, response) = Encoding::Grpc.stream(result, &Account::new(&node));
        let held = || node.load(std::sync::atomic::Ordering::Relaxed);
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

    #[test]
    fn a_stream_in_json_is_read_however_it_is_split() {
        let text = "\u{feff}{\"ID\": 1}{\"ID\":\"2\", \"x\": \"}\"}\r\n {}\n";
        for length in 3..=text.len() {
            let (mut buffer, mut ids) = (BytesMut::new(), Vec::new());
            for piece in text.as_bytes().chunks(length) {
                buffer.extend_from_slice(piece);
                ids.extend(std::iter::from_fn(|| take_json::<LeaseId>(&mut buffer).unwrap()).map(|lease| lease.id));
            }
            assert_eq!(ids, [1, 2, 0], "pieces of {length}");
        }
        assert!(take_json::<LeaseId>(&mut BytesMut::from("{]")).unwrap_err().message.starts_with("expected a JSON"));
        let endless = format!("{{\"x\": \"{}", "a".repeat(MAX_STREAMED_JSON_BYTES));
        assert_eq!(take_json::<LeaseId>(&mut BytesMut::from(&*endless)), Err(errors::REQUEST_TOO_LARGE));
    }
}
