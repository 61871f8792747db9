//! Calls in JSON over a WebSocket (RFC 6455), as etcd serves them. Public for `raftd` alone, without any promise.
//!
//! A socket carries one call. The client's messages are the body of its request, and each line of the response is a text
//! message. A browser cannot set headers, so a token may come as the subprotocols `Bearer, TOKEN`.

mod metered;

use std::convert::Infallible;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::{Buf, Bytes};
use etcd_api::{Code, Method, Status};
use futures_util::{SinkExt, StreamExt};
use http_body_util::{BodyExt, StreamBody};
use hyper::body::Frame;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::http::request::Parts;
use hyper::upgrade::{OnUpgrade, Upgraded};
use hyper::{Response, StatusCode, Version};
use hyper_util::rt::TokioIo;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use tokio::io::AsyncWriteExt;
use tokio::sync::mpsc;
use tokio_websockets::{Config, Limits, Message, ServerBuilder, WebSocketStream};

use self::metered::Metered;
use crate::gateway::{Connection, Gateway};
use crate::memory::Charge;
use crate::transport::{Encoding, MAX_JSON_BYTES, ResponseBody};

/// What the RFC appends to the client's key.
const KEY_SUFFIX: &[u8] = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
const VERSION: &str = "13";
const BEARER: &str = "Bearer";
/// A longer response is sent in fragments. Shorter ones are only if there is no room to join them, since not every client takes
/// fragments, and etcd sends none.
const FRAGMENT_BYTES: usize = 16 << 20;
/// How long the client has to confirm the end.
const CLOSE_LIMIT: Duration = Duration::from_secs(1);

/// Whether a request asks for a WebSocket.
pub fn is_requested(request: &Parts) -> bool {
    let has = |name, wanted: &str| list(request, name).any(|item| item.eq_ignore_ascii_case(wanted));
    request.version == Version::HTTP_11
        && request.method == hyper::Method::GET
        && has(header::UPGRADE, "websocket")
        && has(header::CONNECTION, "upgrade")
}

/// The response to such a request. If it is 101, [`serve`] must follow.
pub fn accept(request: &Parts) -> Response<ResponseBody> {
    let key = request.headers.get(header::SEC_WEBSOCKET_KEY).filter(|key| !key.is_empty());
    let Some(key) = key.filter(|_| list(request, header::SEC_WEBSOCKET_VERSION).any(|version| version == VERSION))
    else {
        let reason = "a WebSocket needs the headers Sec-WebSocket-Key and Sec-WebSocket-Version: 13";
        let mut response = Encoding::Json.failure(&Status::new(Code::InvalidArgument, reason));
        response.headers_mut().insert(header::SEC_WEBSOCKET_VERSION, HeaderValue::from_static(VERSION));
        return response;
    };
    let proof = BASE64_STANDARD.encode(digest(&SHA1_FOR_LEGACY_USE_ONLY, &[key.as_bytes(), KEY_SUFFIX].concat()));
    let mut response = Response::builder()
        .status(StatusCode::SWITCHING_PROTOCOLS)
        .header(header::CONNECTION, "Upgrade")
        .header(header::UPGRADE, "websocket")
        .header(header::SEC_WEBSOCKET_ACCEPT, proof);
    if list(request, header::SEC_WEBSOCKET_PROTOCOL).next() == Some(BEARER) {
        response = response.header(header::SEC_WEBSOCKET_PROTOCOL, BEARER);
    }
    response.body(ResponseBody::EMPTY).expect("the headers are ASCII")
}

/// Serves the call of an accepted `request`, until it ends or the client leaves.
pub async fn serve(gateway: &Gateway, request: &Parts, connection: &Connection) {
    let Some(upgrade) = request.extensions.get::<OnUpgrade>() else { return };
    let Ok(upgraded) = upgrade.clone().await else { return };
    let is_stream = matches!(Method::of_json(request.uri.path()), Some(Method::Watch | Method::LeaseKeepAlive));
    let messages = ServerBuilder::new()
        .limits(Limits::default().max_payload_len(Some(MAX_JSON_BYTES)))
        .config(Config::default().frame_size(usize::MAX))
        .serve(Metered::new(TokioIo::new(upgraded), connection.account.charge()));
    let (requests, mut received) = mpsc::channel(1);
    let mut socket = Socket { messages, requests: Some(requests), is_stream, is_within_message: false };

    let next = move |context: &mut std::task::Context<'_>| received.poll_recv(context);
    let body = futures_util::stream::poll_fn(next).map(|piece| Ok::<_, Infallible>(Frame::data(piece)));
    let post = as_post(request);
    socket.exchange(gateway.respond(&post, StreamBody::new(body), connection), connection.account.charge()).await;
    // The client may be gone.
    let _ = tokio::time::timeout(CLOSE_LIMIT, socket.messages.close()).await;
}

/// The items of a header that is a list.
fn list(request: &Parts, name: HeaderName) -> impl Iterator<Item = &str> {
    let lines = request.headers.get_all(name).into_iter().filter_map(|line| line.to_str().ok());
    lines.flat_map(|line| line.split(',')).map(str::trim)
}

/// The request that the call would be without a WebSocket.
fn as_post(request: &Parts) -> Parts {
    let mut post = request.clone();
    post.method = hyper::Method::POST;
    let mut protocols = list(request, header::SEC_WEBSOCKET_PROTOCOL);
    if protocols.next() == Some(BEARER) {
        post.headers.extend(protocols.next().and_then(|token| Some((header::AUTHORIZATION, token.parse().ok()?))));
    }
    post
}

struct Socket {
    messages: WebSocketStream<Metered<TokioIo<Upgraded>>>,
    /// `None` once the call reads no more.
    requests: Option<mpsc::Sender<Bytes>>,
    /// Whether the call has more than one request.
    is_stream: bool,
    /// Whether the first fragments of a message have been sent.
    is_within_message: bool,
}

impl Socket {
    /// Sends the lines of the response. A long one comes in pieces, which count with `charge` until they are joined. Returns `None`
    /// if the client leaves before the last.
    async fn exchange(
        &mut self,
        response: impl Future<Output = Response<ResponseBody>>,
        mut charge: Charge,
    ) -> Option<()> {
        let (mut body, mut line) = (self.receive_during(response).await?.into_body(), Vec::new());
        while let Some(Ok(frame)) = self.receive_during(body.frame()).await? {
            let piece = frame.into_data().ok()?;
            if line.is_empty() && piece.ends_with(b"\n") {
                // Without a copy, since other streams may share it.
                self.send_line(piece).await?;
                continue;
            }

            let has_room = charge.add(piece.len()).is_ok();
            line.extend_from_slice(&piece);
            if line.ends_with(b"\n") {
                self.send_line(std::mem::take(&mut line).into()).await?;
            } else if !has_room || line.len() > FRAGMENT_BYTES || self.is_within_message {
                self.send_fragment(&std::mem::take(&mut line), false).await?;
            }
            charge.shrink_to(line.len());
        }
        if line.is_empty() && !self.is_within_message { Some(()) } else { self.send_line(line.into()).await }
    }

    async fn send_line(&mut self, mut line: Bytes) -> Option<()> {
        line.truncate(line.trim_ascii_end().len());
        if self.is_within_message {
            return self.send_fragment(&line, true).await;
        }
        self.messages.send(Message::text(line)).await.ok()
    }

    /// Sends a part of a text message. The library takes only whole messages, so the frame is written past it (RFC 6455 §5.2).
    async fn send_fragment(&mut self, payload: &[u8], is_last: bool) -> Option<()> {
        // A pong may be half written.
        self.messages.flush().await.ok()?;
        let is_first = !std::mem::replace(&mut self.is_within_message, !is_last);
        let mut header = vec![u8::from(is_last) << 7 | u8::from(is_first)];
        match (u8::try_from(payload.len()), u16::try_from(payload.len())) {
            (Ok(length @ ..126), _) => header.push(length),
            (_, Ok(length)) => header.extend([126].into_iter().chain(length.to_be_bytes())),
            (_, Err(_)) => header.extend([127].into_iter().chain((payload.len() as u64).to_be_bytes())),
        }
        let stream = self.messages.get_mut();
        stream.write_all_buf(&mut Buf::chain(&*header, payload)).await.ok()?;
        stream.flush().await.ok()
    }

    /// Passes on the client's messages until `work` is done. Returns `None` if the client leaves first.
    async fn receive_during<T>(&mut self, work: impl Future<Output = T>) -> Option<T> {
        let receive = async { while self.receive().await.is_some() {} };
        tokio::select! {
            output = work => Some(output),
            () = receive => None,
        }
    }

    /// Handles one message, once the call has room for it. Loses nothing when it is dropped.
    async fn receive(&mut self) -> Option<()> {
        let permit = match self.requests.clone() {
            Some(requests) => requests.reserve_owned().await.ok(),
            None => None,
        };
        let message = self.messages.next().await?.ok()?;
        self.messages.get_mut().end_message();
        if message.is_ping() {
            // The library queues a pong for each ping, also for a client that reads none.
            self.messages.flush().await.ok()?;
        } else if let Some(permit) = permit.filter(|_| message.is_text() || message.is_binary()) {
            permit.send(message.into_payload().into());
            self.requests.take_if(|_| !self.is_stream);
        }
        Some(())
    }
}
