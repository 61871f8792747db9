//! Messages in gRPC and in JSON.

mod gzip;
mod json;
pub(crate) mod pieces;
mod responses;

use std::error::Error;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use etcd_api::{Code, Message, Method, Status, grpc};
use http_body_util::BodyExt;
use http_body_util::combinators::BoxBody;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Response, Version};
use tokio::time::timeout;

pub use self::responses::ResponseBody;
pub(crate) use self::responses::{RESULT_END, RESULT_START, Sink};
use crate::memory::{Account, CallSlot, Charge};
use crate::translate::errors;

/// The largest request in protobuf, as in etcd: 1.5 MiB and room for the rest.
pub const MAX_REQUEST_BYTES: usize = 2 << 20;
/// The same in base64.
pub(crate) const MAX_JSON_BYTES: usize = MAX_REQUEST_BYTES / 3 * 4;
/// How much a client may at first send ahead on one stream of HTTP/2, and how much is buffered for it. The server must set both.
pub const STREAM_WINDOW_BYTES: u32 = 65_535;
/// How long the request of a call that is no stream may pause.
const MAX_REQUEST_PAUSE: Duration = Duration::from_secs(30);
/// After this time, a body that has not ended is taken for that of a client that waits for a response before it sends more.
const READ_AHEAD_LIMIT: Duration = Duration::from_secs(1);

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
}

pub(crate) type RequestBody = BoxBody<Bytes, Box<dyn Error + Send + Sync>>;

/// The requests of a call.
pub(crate) struct RequestStream {
    encoding: Encoding,
    body: RequestBody,
    buffer: BytesMut,
    json: json::Splitter,
    charge: Charge,
    has_valid_request: bool,
    _slot: CallSlot,
}

impl RequestStream {
    pub(crate) fn new(
        method: Method,
        encoding: Encoding,
        body: RequestBody,
        account: &Arc<Account>,
    ) -> Result<Self, Status> {
        Ok(Self {
            encoding,
            body,
            buffer: BytesMut::new(),
            json: json::Splitter::default(),
            charge: account.charge(),
            has_valid_request: false,
            _slot: account.begin_call(method)?,
        })
    }

    /// The request of a call that is no stream. Its memory counts until this is dropped.
    pub(crate) async fn only<M: Message>(&mut self) -> Result<M, Status> {
        // Most requests have arrived whole, and need no timer.
        let at_once = poll_fn(|context| Poll::Ready(pin!(self.receive_all()).poll(context))).await;
        match at_once {
            Poll::Ready(received) => received?,
            Poll::Pending => Box::pin(self.receive_until_silence()).await?,
        }
        let incomplete = || Status::new(Code::Internal, "grpc: the request has no whole message");
        match self.encoding {
            Encoding::Grpc => self.take_grpc()?.ok_or_else(incomplete),
            Encoding::Json if self.buffer.len() > MAX_JSON_BYTES => Err(errors::REQUEST_TOO_LARGE),
            Encoding::Json => M::from_json(&self.buffer),
        }
    }

    /// Receives the body before it is needed, if it ends soon.
    pub(crate) async fn read_ahead(&mut self) -> Result<(), Status> {
        let received = timeout(READ_AHEAD_LIMIT, self.receive_all()).await;
        received.unwrap_or(Ok(()))
    }

    /// Receives until the body ends or is too long. Loses nothing when it is dropped.
    async fn receive_all(&mut self) -> Result<(), Status> {
        // To the end: a stream that is dropped before it is reset, and HTTP/1 would close the connection.
        while self.has_room() && self.receive().await? {}
        Ok(())
    }

    /// The same, however long it takes, unless it pauses for too long.
    async fn receive_until_silence(&mut self) -> Result<(), Status> {
        while self.has_room() && timeout(MAX_REQUEST_PAUSE, self.receive()).await.map_err(|_| errors::TIMEOUT)?? {}
        Ok(())
    }

    fn has_room(&self) -> bool {
        let max_bytes = match self.encoding {
            Encoding::Grpc => MAX_REQUEST_BYTES + 5,
            Encoding::Json => MAX_JSON_BYTES,
        };
        self.buffer.len() <= max_bytes
    }

    /// The next request of a stream; `None` after the last. Loses nothing when it is dropped.
    pub(crate) async fn next<M: Message>(&mut self) -> Result<Option<M>, Status> {
        self.charge.use_for_stream();
        let next = self.parse_next().await;
        let is_invalid = |status: &Status| status.code == Code::InvalidArgument && *status != errors::REQUEST_TOO_LARGE;
        // As in etcd, invalid JSON ends only the requests. The earlier ones are still served.
        if self.has_valid_request && matches!(self.encoding, Encoding::Json) && next.as_ref().is_err_and(is_invalid) {
            self.body = RequestBody::default();
            self.buffer.clear();
            return Ok(None);
        }

        self.has_valid_request |= next.is_ok();
        next
    }

    async fn parse_next<M: Message>(&mut self) -> Result<Option<M>, Status> {
        loop {
            let message = match self.encoding {
                Encoding::Grpc => self.take_grpc()?,
                Encoding::Json => self.json.take(&mut self.buffer)?,
            };
            self.charge.shrink_to(self.buffer.len());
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
        let Some(frame) = self.body.frame().await else {
            // Not every body may be polled after its end.
            self.body = RequestBody::default();
            return Ok(false);
        };
        let frame =
            frame.map_err(|error| Status::new(Code::Unavailable, format!("cannot read the request: {error}")))?;
        let data = frame.data_ref().map_or(&[][..], |data| data);
        self.charge.add(data.len())?;
        self.buffer.extend_from_slice(data);
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::stream::{self, StreamExt};
    use http_body_util::StreamBody;
    use hyper::body::Frame;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_request_may_take_any_time_but_not_pause_for_long() {
        let request = etcd_api::Name { name: "slow".to_owned() };
        for (pause, is_received) in [(MAX_REQUEST_PAUSE / 2, true), (MAX_REQUEST_PAUSE * 2, false)] {
            let bytes = stream::iter(grpc::encode(&request)).then(move |byte| async move {
                tokio::time::sleep(pause).await;
                Ok(Frame::data(Bytes::from(vec![byte])))
            });
            let body = BodyExt::boxed(StreamBody::new(bytes));
            let mut requests =
                RequestStream::new(Method::UserGet, Encoding::Grpc, body, &Account::new(&Arc::default())).unwrap();
            assert_eq!(requests.only().await.ok(), is_received.then(|| request.clone()));
        }
    }
}
