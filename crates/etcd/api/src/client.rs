//! A gRPC client of one server. It does not retry, and has no deadlines: its caller decides both.

use std::convert::Infallible;
use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::{Bytes, BytesMut};
use http_body_util::{BodyExt, Either, Full};
use hyper::body::{Body, Frame, Incoming};
use hyper::client::conn::http2;
use hyper::header::{CONTENT_TYPE, HeaderMap, HeaderValue, TE};
use hyper::http::uri::{Authority, PathAndQuery, Scheme, Uri};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::mpsc;

use crate::grpc;
use crate::json::Message;
use crate::method::Method;
use crate::status::{Code, Status};

/// The largest response, as in etcd's own client.
const MAX_RESPONSE_BYTES: usize = i32::MAX as usize;

/// How much a server may send ahead on one stream. The connection's window is many times that: the library derives from it
/// how many small frames may wait, and closes the connection beyond that.
const STREAM_WINDOW_BYTES: u32 = 256 << 10;

/// A connection to one server. Clones share it.
#[derive(Clone, Debug)]
pub struct Client {
    requests: http2::SendRequest<Either<Full<Bytes>, Outgoing>>,
    scheme: Scheme,
    authority: Authority,
    metadata: HeaderMap,
}

/// The responses of a call.
#[derive(Debug)]
pub struct Responses<M> {
    body: Incoming,
    buffer: BytesMut,
    /// The result of the call, once it is known.
    end: Option<Result<(), Status>>,
    message: PhantomData<M>,
}

/// The requests of a stream.
struct Outgoing(Box<PollRequest>);

type PollRequest = dyn FnMut(&mut Context<'_>) -> Poll<Option<Bytes>> + Send;

impl Body for Outgoing {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        (self.0)(context).map(|frame| frame.map(|frame| Ok(Frame::data(frame))))
    }
}

impl Client {
    /// Speaks HTTP/2 on `stream`, which leads to `address` (`HOST:PORT`), with or without TLS.
    ///
    /// # Errors
    /// If the address is invalid, or the stream is closed.
    pub async fn over(
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
        address: &str,
        is_encrypted: bool,
    ) -> Result<Self, Status> {
        let authority = address.parse().map_err(|_| Status::new(Code::InvalidArgument, "invalid address"))?;
        let mut builder = http2::Builder::new(TokioExecutor::new());
        builder
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(128 * STREAM_WINDOW_BYTES);
        let (requests, connection) = builder.handshake(TokioIo::new(stream)).await.map_err(broken)?;
        tokio::spawn(connection);
        let metadata = [(CONTENT_TYPE, grpc::CONTENT_TYPE), (TE, "trailers")];
        let metadata = metadata.into_iter().map(|(name, value)| (name, HeaderValue::from_static(value))).collect();
        Ok(Self { requests, scheme: if is_encrypted { Scheme::HTTPS } else { Scheme::HTTP }, authority, metadata })
    }

    /// The same client, which sends this with each call: a `token`, or `hasleader`.
    ///
    /// # Errors
    /// If the value has control characters.
    pub fn with_metadata(mut self, name: &'static str, value: &str) -> Result<Self, Status> {
        let mut value =
            HeaderValue::try_from(value).map_err(|_| Status::new(Code::InvalidArgument, "invalid metadata"))?;
        value.set_sensitive(true);
        self.metadata.insert(name, value);
        Ok(self)
    }

    /// Calls a method with one request and one response.
    ///
    /// # Errors
    /// That of the server; [`Code::Unavailable`] if the connection has failed.
    pub async fn call<M: Message>(&self, method: Method, request: &impl Message) -> Result<M, Status> {
        let mut responses = self.send(method, Either::Left(Full::new(grpc::encode(request).into()))).await?;
        let response =
            responses.next().await?.ok_or_else(|| Status::new(Code::Internal, "the server sent no response"))?;
        responses.next().await.map(|_| response)
    }

    /// Calls a method with a stream each way. Send a request first: etcd does not respond before it has one.
    ///
    /// # Errors
    /// As [`Self::call`].
    pub async fn stream<M: Message>(
        &self,
        method: Method,
        mut requests: mpsc::Receiver<impl Message>,
    ) -> Result<Responses<M>, Status> {
        let next = move |context: &mut Context<'_>| {
            requests.poll_recv(context).map(|request| request.map(|request| grpc::encode(&request).into()))
        };
        self.send(method, Either::Right(Outgoing(Box::new(next)))).await
    }

    async fn send<M>(&self, method: Method, body: Either<Full<Bytes>, Outgoing>) -> Result<Responses<M>, Status> {
        let uri = Uri::builder().scheme(self.scheme.clone()).authority(self.authority.clone());
        let uri = uri.path_and_query(PathAndQuery::from_static(method.grpc_path())).build().expect("it has all parts");
        let mut request = hyper::Request::new(body);
        (*request.method_mut(), *request.uri_mut()) = (hyper::Method::POST, uri);
        *request.headers_mut() = self.metadata.clone();
        let (head, body) = self.requests.clone().send_request(request).await.map_err(broken)?.into_parts();
        let end = Status::of_trailers(&head.headers);
        if end.is_none() && !head.status.is_success() {
            return Err(Status::new(Code::Unknown, format!("the server responded {}, and not in gRPC", head.status)));
        }
        Ok(Responses { body, buffer: BytesMut::new(), end, message: PhantomData })
    }
}

impl<M: Message> Responses<M> {
    /// The next response; `None` after the last. May be dropped and called again: nothing is lost.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub async fn next(&mut self) -> Result<Option<M>, Status> {
        loop {
            if let Some(message) = grpc::decode(&mut self.buffer, MAX_RESPONSE_BYTES)? {
                return Ok(Some(message));
            }
            if let Some(end) = &self.end {
                return end.clone().map(|()| None);
            }
            let frame = self.body.frame().await.ok_or_else(|| broken("it ended without a status"))?.map_err(broken)?;
            self.buffer.extend_from_slice(frame.data_ref().map_or(&[], |data| data));
            self.end = frame.trailers_ref().and_then(Status::of_trailers);
        }
    }
}

fn broken(reason: impl std::fmt::Display) -> Status {
    Status::new(Code::Unavailable, format!("the connection has failed: {reason}"))
}
