//! A client that reads a large range, and discards the values as they arrive.
//!
//! An ordinary client collects the whole response before it decodes it. For a gibibyte, the page faults alone would take much of
//! the CPU that the client shares with the servers, and the bench would measure its own client.

use std::fmt;
use std::io::BufRead;

use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use etcd_api::{Message, Method, RangeResponse, grpc};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::client::conn::{http1, http2};
use hyper::header::{CONTENT_TYPE, HOST, TE};
use hyper::{HeaderMap, Request};
use hyper_util::rt::{TokioExecutor, TokioIo};
use prost::encoding::encode_varint;
use tokio::net::TcpStream;

use crate::data::{self, Data};

/// In protobuf, these announce the fields `header` and `kvs` of a `RangeResponse`. Its other fields are varints.
const HEADER_TAG: u64 = 1 << 3 | 2;
const KVS_TAG: u64 = 2 << 3 | 2;
/// In JSON, a longer string can only be a value.
const MAX_KEPT_STRING_BYTES: usize = 1_024;

#[derive(Clone, Copy)]
pub(crate) enum Protocol {
    Grpc,
    Json,
}

impl fmt::Display for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Grpc => "gRPC",
            Self::Json => "JSON",
        })
    }
}

/// What remains of a response when its values are discarded.
struct Summary {
    /// The response, with or without its `kvs`.
    response: RangeResponse,
    keys: i64,
    /// The size of the values. In gRPC it includes the keys and their metadata, which are skipped with them.
    discarded_bytes: usize,
}

/// Reads all of `data` with one request on a new connection. Verifies that the response is complete, and not older than `revision`.
pub(crate) async fn read_all(address: &str, protocol: Protocol, data: Data, revision: i64) -> Result<()> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    let Summary { response, keys, discarded_bytes } = match protocol {
        Protocol::Grpc => read_grpc(stream, address).await?,
        Protocol::Json => read_json(stream, address).await?,
    };
    ensure!(keys == data.keys, "expected {} keys, but received {keys}", data.keys);
    ensure!(response.count == keys, "the response has {keys} keys, but its count is {}", response.count);
    ensure!(!response.more, "the response has all keys, but announces more");
    let expected_bytes = usize::try_from(keys)? * data.value_bytes;
    ensure!(discarded_bytes >= expected_bytes, "expected {expected_bytes} bytes, but received {discarded_bytes}");
    let read_at = data::revision(response.header)?;
    ensure!(read_at >= revision, "the response is at revision {read_at}, which is before {revision}");
    Ok(())
}

async fn read_grpc(stream: TcpStream, address: &str) -> Result<Summary> {
    let (mut sender, connection) = http2::handshake(TokioExecutor::new(), TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    let request = Request::post(format!("http://{address}{}", Method::Range.grpc_path()))
        .header(CONTENT_TYPE, grpc::CONTENT_TYPE)
        .header(TE, "trailers")
        .body(Full::new(Bytes::from(grpc::encode(&data::range()))))?;
    let (head, body) = sender.send_request(request).await?.into_parts();
    // A call that fails at once has its status in the headers.
    check_status(&head.headers)?;
    let mut body = GrpcBody { body, chunk: Bytes::new(), position: 0 };
    let (is_compressed, length) = (body.number(1).await? != 0, body.number(4).await?);
    ensure!(!is_compressed, "the response is compressed");
    let end = body.position + usize::try_from(length)?;

    let (mut kept, mut keys, mut discarded_bytes) = (Vec::new(), 0, 0);
    while body.position < end {
        let (tag, number) = (body.varint().await?, body.varint().await?);
        if tag == KVS_TAG {
            let size_bytes = usize::try_from(number)?;
            body.consume(size_bytes, |_| ()).await?;
            (keys, discarded_bytes) = (keys + 1, discarded_bytes + size_bytes);
            continue;
        }
        encode_varint(tag, &mut kept);
        encode_varint(number, &mut kept);
        if tag == HEADER_TAG {
            body.consume(usize::try_from(number)?, |bytes| kept.extend_from_slice(bytes)).await?;
        }
    }
    ensure!(body.position == end, "the message is longer than its frame announced");
    body.finish().await?;
    Ok(Summary { response: prost::Message::decode(kept.as_slice())?, keys, discarded_bytes })
}

/// The body of a gRPC response, read a few bytes at a time regardless of how it is split into chunks.
struct GrpcBody {
    body: Incoming,
    /// What has arrived and is not consumed yet.
    chunk: Bytes,
    /// The number of bytes consumed so far.
    position: usize,
}

impl GrpcBody {
    /// Passes the next `size_bytes` to `visit`, in as many pieces as they arrive in.
    async fn consume(&mut self, size_bytes: usize, mut visit: impl FnMut(&[u8])) -> Result<()> {
        let end = self.position + size_bytes;
        while self.position < end {
            if self.chunk.is_empty() {
                self.chunk = self.next_chunk().await?.context("the response ends inside its message")?;
            }
            let piece = self.chunk.split_to(self.chunk.len().min(end - self.position));
            self.position += piece.len();
            visit(&piece);
        }
        Ok(())
    }

    /// Reads an unsigned big-endian number.
    async fn number(&mut self, size_bytes: usize) -> Result<u64> {
        let mut number = 0;
        self.consume(size_bytes, |bytes| bytes.iter().for_each(|&byte| number = number << 8 | u64::from(byte))).await?;
        Ok(number)
    }

    async fn varint(&mut self) -> Result<u64> {
        let mut number = 0;
        for shift in (0..u64::BITS).step_by(7) {
            let byte = self.number(1).await?;
            number |= (byte & 0x7f) << shift;
            if byte < 0x80 {
                return Ok(number);
            }
        }
        bail!("a varint has more than 64 bits")
    }

    /// Verifies that nothing but a successful status follows.
    async fn finish(mut self) -> Result<()> {
        while self.chunk.is_empty() {
            let Some(chunk) = self.next_chunk().await? else { return Ok(()) };
            self.chunk = chunk;
        }
        bail!("the response continues after its message")
    }

    /// Returns `None` once the call has ended successfully.
    async fn next_chunk(&mut self) -> Result<Option<Bytes>> {
        let frame = self.body.frame().await.context("the response ends without a status")??;
        frame.trailers_ref().map(check_status).transpose()?;
        Ok(frame.into_data().ok())
    }
}

fn check_status(headers: &HeaderMap) -> Result<()> {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    match text("grpc-status") {
        None | Some("0") => Ok(()),
        Some(code) => bail!("gRPC status {code}: {}", text("grpc-message").unwrap_or_default()),
    }
}

async fn read_json(stream: TcpStream, address: &str) -> Result<Summary> {
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    let request = Request::post(format!("/v3/{}", Method::Range.json_path()))
        .header(HOST, address)
        .body(Full::new(Bytes::from(data::range().to_json())))?;
    let (head, mut body) = sender.send_request(request).await?.into_parts();
    if !head.status.is_success() {
        bail!("HTTP status {}: {}", head.status, String::from_utf8_lossy(&body.collect().await?.to_bytes()).trim());
    }
    let mut outline = JsonOutline::default();
    while let Some(frame) = body.frame().await {
        outline.extend(&frame?.into_data().unwrap_or_default())?;
    }
    outline.finish()
}

/// A JSON text in which long strings are replaced by empty ones. Numbers and base64 need no escapes, so every quotation mark in a
/// `RangeResponse` starts or ends a string.
#[derive(Default)]
struct JsonOutline {
    text: Vec<u8>,
    /// What has arrived since the last quotation mark. It holds at most one value.
    pending: Vec<u8>,
    discarded_bytes: usize,
}

impl JsonOutline {
    fn extend(&mut self, mut chunk: &[u8]) -> Result<()> {
        // `read_until` searches with `memchr`, which is many times faster than a loop over the bytes.
        while chunk.read_until(b'"', &mut self.pending)? > 0 && self.pending.ends_with(b"\"") {
            if self.pending.len() > MAX_KEPT_STRING_BYTES {
                self.discarded_bytes += self.pending.len() - 1;
                self.pending.clear();
                self.pending.push(b'"');
            }
            self.text.append(&mut self.pending);
        }
        Ok(())
    }

    fn finish(mut self) -> Result<Summary> {
        self.text.append(&mut self.pending);
        let response = RangeResponse::from_json(&self.text)?;
        // Base64 spends four characters on three bytes.
        Ok(Summary { keys: response.kvs.len().try_into()?, response, discarded_bytes: self.discarded_bytes / 4 * 3 })
    }
}
