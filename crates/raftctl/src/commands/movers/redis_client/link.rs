//! A connection in RESP2 that sends pipelines, and the forms of replies that both sides share.

use std::io;
use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use raft_net::{Encryption, Stream};
use redis_resp::{Reply, parse_integer, put_bulk, put_length};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufWriter};
use tokio::time::timeout;

use super::error::{CopyError, Side};
use crate::dial;
use crate::words::printable;

/// The room for one read from the socket, and for one write.
const READ_BYTES: usize = 256 << 10;
const WRITE_BYTES: usize = 64 << 10;
/// Twice the largest value of Redis. Pages aim at a thousandth of it.
const MAX_REPLY_BYTES: usize = 1 << 30;
/// A pause in a large reply after which it may be complete.
const LULL: Duration = Duration::from_millis(2);
/// Most reads fit into this.
const USUAL_REQUEST_BYTES: usize = 96;
/// How many keys a step of SCAN asks for.
const SCAN_KEYS: usize = 1_000;

/// A command with its arguments. A copy sends tens of millions, so each is encoded as it is built, in one allocation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Request {
    count: usize,
    encoded_words: Vec<u8>,
}

impl Request {
    pub(crate) fn new(name: &'static str) -> Self {
        Self { count: 0, encoded_words: Vec::with_capacity(USUAL_REQUEST_BYTES) }.all([name])
    }

    pub(crate) fn on(name: &'static str, key: &Bytes) -> Self {
        Self::new(name).bytes(key)
    }

    pub(crate) fn bytes(self, argument: &Bytes) -> Self {
        self.all([argument])
    }

    pub(crate) fn text(self, argument: impl ToString) -> Self {
        self.all([argument.to_string()])
    }

    pub(crate) fn all(mut self, arguments: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Self {
        for argument in arguments {
            self.count += 1;
            put_bulk(argument.as_ref(), &mut self.encoded_words);
        }
        self
    }

    pub(crate) const fn size_bytes(&self) -> usize {
        self.encoded_words.len()
    }

    pub(crate) fn words(&self) -> Vec<Bytes> {
        let mut encoded = Vec::new();
        put_length(b'*', self.count, &mut encoded);
        encoded.extend_from_slice(&self.encoded_words);
        let decoded = Reply::decode(&encoded).ok().flatten();
        decoded.and_then(|(array, _)| strings(&array)).expect("a request is an array of strings")
    }

    /// Turns a reply that is an error into one. Of the request it shows the name and the first argument.
    pub(crate) fn checked(&self, side: Side, reply: Reply) -> Result<Reply, CopyError> {
        let Reply::Error(reason) = reply else { return Ok(reply) };
        let reason = String::from_utf8_lossy(&reason).trim_end_matches(['.', ' ']).to_owned();
        let request = self.words().iter().take(2).map(|word| printable(word)).collect::<Vec<_>>().join(" ");
        Err(match reason.split(' ').next() {
            Some("NOAUTH" | "NOPERM" | "DENIED") => CopyError::Denied(side, reason),
            _ => CopyError::Refused { side, request, reason },
        })
    }
}

pub(crate) struct Link {
    pub(crate) side: Side,
    stream: Stream,
    input: BytesMut,
    /// How long the server may be silent.
    patience: Duration,
}

impl Link {
    pub(crate) async fn open(
        side: Side,
        address: &str,
        tls: Option<&dyn Encryption>,
        patience: Duration,
    ) -> Result<Self, CopyError> {
        let stream = within(patience, dial::open(address, tls)).await;
        let stream = stream.map_err(|error| CopyError::Lost(side, format!("{address}: {error}")))?;
        Ok(Self { side, stream, input: BytesMut::new(), patience })
    }

    pub(super) fn is_local(&self) -> bool {
        self.stream.socket().peer_address().is_some_and(|address| address.ip().to_canonical().is_loopback())
    }

    pub(crate) async fn log_in(&mut self, user: Option<&[u8]>, password: &[u8]) -> Result<(), CopyError> {
        let words: Vec<_> = user.into_iter().chain([password]).map(Bytes::copy_from_slice).collect();
        // The text of an unknown error is not shown, because it may repeat the arguments.
        let reason = match self.send(&[Request::new("AUTH").all(&words)]).await?.first() {
            Some(Reply::Error(text)) if text.starts_with(b"WRONGPASS") => "wrong user or password".to_owned(),
            Some(Reply::Error(text)) if self.side == Side::Cluster || text.starts_with(b"DENIED") => {
                String::from_utf8_lossy(text).into_owned()
            }
            Some(Reply::Error(_)) => "it does not accept AUTH; does it need a password at all?".to_owned(),
            _ => return Ok(()),
        };
        Err(CopyError::Denied(self.side, reason))
    }

    /// Returns a reply for each request, which may be an error.
    pub(crate) async fn send(&mut self, requests: &[Request]) -> Result<Vec<Reply>, CopyError> {
        let size_bytes: usize = requests.iter().map(Request::size_bytes).sum();
        // A slow network gets a second for each MiB that it has to carry first.
        let patience = self.patience.saturating_add(Duration::from_secs(size_bytes as u64 >> 20));
        let (mut reader, writer) = tokio::io::split(&mut self.stream);
        // Both at once, since a server may stop reading until its replies are taken.
        let writing = write_requests(writer, requests);
        let reading = read_replies(&mut reader, &mut self.input, requests.len(), patience);
        let ((), replies) =
            tokio::try_join!(writing, reading).map_err(|error| CopyError::Lost(self.side, error.to_string()))?;
        let loading = replies.iter().find(|reply| matches!(reply, Reply::Error(text) if text.starts_with(b"LOADING")));
        if loading.is_some() {
            return Err(CopyError::Lost(self.side, "it is loading, or has no leader".to_owned()));
        }
        Ok(replies)
    }
}

/// A large request passes the buffer by, so it is not in memory twice.
async fn write_requests(writer: impl AsyncWrite + Unpin, requests: &[Request]) -> io::Result<()> {
    let mut writer = BufWriter::with_capacity(WRITE_BYTES, writer);
    let mut start = Vec::new();
    for request in requests {
        start.clear();
        put_length(b'*', request.count, &mut start);
        writer.write_all(&start).await?;
        writer.write_all(&request.encoded_words).await?;
    }
    writer.flush().await
}

async fn read_replies(
    reader: &mut (impl AsyncRead + Unpin),
    input: &mut BytesMut,
    count: usize,
    patience: Duration,
) -> io::Result<Vec<Reply>> {
    let mut replies = Vec::with_capacity(count);
    while replies.len() < count {
        if let Some((reply, length)) = Reply::decode(input).map_err(io::Error::other)? {
            input.advance(length);
            // The buffer would otherwise keep the size of the largest reply.
            if length > READ_BYTES && input.is_empty() {
                *input = BytesMut::new();
            }
            replies.push(reply);
            continue;
        }
        let tried_bytes = input.len();
        if tried_bytes > MAX_REPLY_BYTES {
            return Err(io::Error::other("a reply is larger than 1 GiB"));
        }
        within(patience, read_more(reader, input)).await?;
        // Each attempt decodes from the start, so a large reply may double before the next.
        while tried_bytes > READ_BYTES && input.len() < 2 * tried_bytes {
            let Ok(read) = timeout(LULL, read_more(reader, input)).await else { break };
            read?;
        }
    }
    Ok(replies)
}

async fn read_more(reader: &mut (impl AsyncRead + Unpin), input: &mut BytesMut) -> io::Result<()> {
    input.reserve(READ_BYTES);
    if reader.read_buf(input).await? == 0 { Err(io::Error::other("it has closed the connection")) } else { Ok(()) }
}

async fn within<T>(limit: Duration, call: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(limit, call).await.unwrap_or_else(|_| Err(io::Error::other("no response in time")))
}

/// The position of SCAN in a database.
pub(crate) struct Scan {
    /// `None` after the last step.
    cursor: Option<Bytes>,
}

impl Scan {
    pub(crate) fn new() -> Self {
        Self { cursor: Some("0".into()) }
    }

    pub(crate) fn request(&self) -> Option<Request> {
        Some(Request::new("SCAN").bytes(self.cursor.as_ref()?).text("COUNT").text(SCAN_KEYS))
    }

    /// Returns the keys of a step, each once: a list that is copied twice side by side would get its elements twice.
    pub(crate) fn advance(&mut self, reply: &Reply) -> Option<Vec<Bytes>> {
        let (cursor, mut keys) = scanned(reply)?;
        self.cursor = cursor;
        keys.sort_unstable();
        keys.dedup();
        Some(keys)
    }
}

/// The reply of a command like SCAN: the next cursor unless it is the end, and the strings.
pub(crate) fn scanned(reply: &Reply) -> Option<(Option<Bytes>, Vec<Bytes>)> {
    let [cursor, found] = array(reply)? else { return None };
    Some((Some(string(cursor)?).filter(|cursor| cursor != "0"), strings(found)?))
}

pub(crate) fn array(reply: &Reply) -> Option<&[Reply]> {
    if let Reply::Array(items) = reply { Some(items) } else { None }
}

pub(crate) fn string(reply: &Reply) -> Option<Bytes> {
    if let Reply::Bulk(bytes) | Reply::Status(bytes) = reply { Some(bytes.clone()) } else { None }
}

pub(crate) fn strings(reply: &Reply) -> Option<Vec<Bytes>> {
    array(reply)?.iter().map(string).collect()
}

pub(crate) const fn integer(reply: &Reply) -> Option<i64> {
    if let Reply::Integer(number) = reply { Some(*number) } else { None }
}

/// A value in a reply of names and values.
pub(crate) fn field<'a>(reply: &'a Reply, name: &str) -> Option<&'a Reply> {
    let (pairs, _) = array(reply)?.as_chunks();
    pairs.iter().find(|[found, _]| string(found).is_some_and(|found| found == name)).map(|[_, value]| value)
}

/// Whether a reply says that a key differs from what its head described: it has expired, or a writer has replaced it.
pub(crate) fn is_gone(reply: &Reply) -> bool {
    let codes: [&[u8]; 3] = [b"WRONGTYPE", b"NOGROUP", b"ERR no such key"];
    *reply == Reply::Null || matches!(reply, Reply::Error(text) if codes.iter().any(|code| text.starts_with(code)))
}

/// The reply of TIME.
pub(crate) fn time_ms(reply: &Reply) -> Option<i64> {
    let [seconds, microseconds] = array(reply)? else { return None };
    let [seconds, microseconds] = [seconds, microseconds].map(|part| parse_integer(&string(part)?));
    seconds?.checked_mul(1_000)?.checked_add(microseconds? / 1_000)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn lines(requests: &[Request]) -> Vec<String> {
        requests.iter().map(|request| String::from_utf8(request.words().join(&b' ')).unwrap()).collect()
    }

    #[tokio::test]
    async fn replies_are_read_in_any_chunks_until_the_connection_ends() {
        let (replies, mut bytes) = ([Reply::OK, vec![7; 5 * READ_BYTES].into(), 3_i64.into()], Vec::new());
        replies.iter().for_each(|reply| reply.encode(redis_resp::Protocol::Resp2, &mut bytes));
        let ((mut near, mut far), mut input) = (tokio::io::duplex(1_000), BytesMut::new());
        let reading = read_replies(&mut near, &mut input, 3, Duration::MAX);
        assert!(tokio::try_join!(far.write_all(&bytes), reading).unwrap().1 == replies);
        drop(far);
        let error = read_replies(&mut near, &mut input, 1, Duration::MAX).await.unwrap_err();
        assert_eq!(error.to_string(), "it has closed the connection");
    }

    #[test]
    fn a_scan_returns_a_key_once_and_ends_at_cursor_zero() {
        let mut scan = Scan::new();
        let keys = scan.advance(&Reply::Array(vec!["17".into(), Reply::array(["b", "a", "b"])]));
        assert_eq!(keys.unwrap(), ["a", "b"]);
        assert_eq!(lines(scan.request().as_slice()), ["SCAN 17 COUNT 1000"]);
        scan.advance(&Reply::Array(vec!["0".into(), Reply::Array(Vec::new())]));
        assert_eq!(scan.request(), None);
    }
}
