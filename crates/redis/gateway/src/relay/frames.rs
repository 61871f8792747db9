//! The bytes on a relay's link. docs/internals/formats-redis.md has the layout.

use std::io;
use std::time::Duration;

use bytes::{Buf, BytesMut};
use redis_engine::Usage;
use redis_engine::topology::{Entrance, Port};
use redis_state::Progress;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

use crate::node::Caller;

/// The first bytes of a link. The digit is the version of its frames.
pub const RELAY_MAGIC: &[u8] = b"RELAY 2\n";

/// Neither a page of a reply nor one read of a socket is longer.
pub(super) const MAX_PAYLOAD_BYTES: usize = 256 << 10;
const MAX_FRAME_BYTES: usize = 2 * MAX_PAYLOAD_BYTES;
const READ_BYTES: usize = 64 << 10;

/// The payload of an [`Up::Heartbeat`] from a follower that is about to stop, and of a second [`Down::Ready`] from a leader whose
/// epoch ends. The leader then closes the link's connections one by one.
pub(super) const ENDING: &[u8] = b"ending";
/// Begins the payload of a further [`Down::Ready`] that has the usage of a connection.
const USAGE: &[u8] = b"usage";

/// Begin the payloads of an [`Up::Heartbeat`] or a further [`Down::Ready`] with a [`Signal`].
const PROBE: &[u8] = b"probe";
const ECHO: &[u8] = b"echo";

/// Begins the payload of a [`Down::Ready`] from a leader that knows sessions.
const SETTLED: &[u8] = b"settled";
/// As the payload of [`Up::Hello`], it asks for how long the executor has served. It also begins the payload of the answer, which
/// is the leader's first frame then.
pub(super) const AGE: &[u8] = b"age";
/// A ticket has all subscriptions of its connection, so it may be as large as the executor's buffers.
const MAX_PREFACE_BYTES: usize = 1 << 30;

/// What the two ends exchange to measure their link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Signal {
    Probe(LinkProbe),
    /// Returns the latest probe of the other end.
    Echo(LinkProbe),
}

/// Only its sender gives the fields a meaning.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LinkProbe {
    /// Since the link was opened.
    pub(super) sent_at_us: u64,
    /// The bytes of clients before it, and how many of them were known to have arrived.
    pub(super) sent_bytes: u64,
    pub(super) arrived_bytes: u64,
}

/// From the follower. Its own numbers name the connections.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Up {
    /// The first frame.
    Hello {
        cluster_id: u128,
        unix_ms: u64,
    },
    /// Shows that the follower still runs.
    Heartbeat,
    /// The payload says where.
    Opened(u64, Caller),
    /// The payload is the input.
    Input(u64),
    InputEnded(u64),
    Written {
        client: u64,
        bytes: u64,
        has_arrived: bool,
    },
    Closed(u64),
    /// The payload is a [`Preface`] of the next `Opened`. It is sent only to a leader that knows sessions.
    Ticket,
}

/// From the leader.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Down {
    /// The first frame: there is an executor.
    Ready,
    /// The payload is for the client.
    Delivery { client: u64, wants_report: bool, closes: bool, is_killed: bool, credit_bytes: usize },
    /// The payload is a [`Preface`] of the next `Delivery`. It is sent only for a connection that had a ticket.
    Notice,
}

/// A value of any size that belongs to the next frame. It is the payloads of the frames before that.
#[derive(Debug, Default)]
pub(super) struct Preface(BytesMut);

impl Preface {
    pub(super) fn put(header: &impl Serialize, value: &impl Serialize, out: &mut Vec<u8>) {
        // Nearly every reply has a short notice, which is not worth an allocation.
        if let Ok(short) = postcard::to_slice(value, &mut [0; 32]) {
            return put(header, short, out);
        }

        let long = postcard::to_vec(value).expect("a vector takes any value");
        long.chunks(MAX_PAYLOAD_BYTES).for_each(|piece| put(header, piece, out));
    }

    pub(super) fn add(&mut self, piece: BytesMut) -> io::Result<()> {
        self.0.unsplit(piece);
        if self.0.len() > MAX_PREFACE_BYTES { Err(invalid("the state of a connection is too large")) } else { Ok(()) }
    }

    pub(super) fn take<T: DeserializeOwned>(&mut self) -> io::Result<Option<T>> {
        let bytes = std::mem::take(&mut self.0);
        let value = (!bytes.is_empty()).then(|| postcard::from_bytes(&bytes));
        value.transpose().map_err(|_| invalid("the state of a connection cannot be read"))
    }
}

pub(super) fn invalid(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

/// Appends a frame: its length, a header and a payload.
pub(super) fn put(header: &impl Serialize, payload: &[u8], out: &mut Vec<u8>) {
    let start = out.len();
    out.extend([0; 4]);
    postcard::to_extend(header, out).expect("a vector takes any header");
    out.extend_from_slice(payload);
    let length = (out.len() - start - 4) as u32;
    out.iter_mut().skip(start).zip(length.to_le_bytes()).for_each(|(byte, of_length)| *byte = of_length);
}

/// Appends the frame for the usage of the follower's connection `client`.
pub(super) fn put_usage(client: u64, usage: Usage, out: &mut Vec<u8>) {
    let Usage { user, requests, written_bytes, subscriptions, idle } = usage;
    let fields = (client, user, requests, written_bytes, subscriptions, idle.as_millis() as u64);
    let payload = postcard::serialize_with_flavor(&fields, USAGE.to_vec()).expect("a vector takes any fields");
    put(&Down::Ready, &payload, out);
}

/// Reads the payload of such a frame; `None` for any other. A later release may append fields.
pub(super) fn usage_in(payload: &[u8]) -> Option<(u64, Usage)> {
    let fields = payload.strip_prefix(USAGE)?;
    let (client, user, requests, written_bytes, subscriptions, idle_ms) = postcard::from_bytes(fields).ok()?;
    Some((client, Usage { user, requests, written_bytes, subscriptions, idle: Duration::from_millis(idle_ms) }))
}

/// Appends the frame that says how far the deliveries before it reach.
pub(super) fn put_settled(settled: Option<Progress>, out: &mut Vec<u8>) {
    put(&Down::Ready, &[SETTLED, &settled.map(Progress::encode).unwrap_or_default()].concat(), out);
}

/// Reads the payload of such a frame; `None` for any other.
pub(super) fn settled_in(payload: &[u8]) -> Option<Option<Progress>> {
    payload.strip_prefix(SETTLED).map(Progress::decode)
}

/// Appends the frame that says for how long the executor has served.
pub(super) fn put_age(age: Duration, out: &mut Vec<u8>) {
    put(&Down::Ready, &[AGE, &(age.as_millis() as u64).to_le_bytes()].concat(), out);
}

/// Reads the payload of such a frame; `None` for any other.
pub(super) fn age_in(payload: &[u8]) -> Option<Duration> {
    let age_ms = u64::from_le_bytes(payload.strip_prefix(AGE)?.try_into().ok()?);
    Some(Duration::from_millis(age_ms))
}

/// Appends the frame for a signal.
pub(super) fn put_signal(header: &impl Serialize, signal: Signal, out: &mut Vec<u8>) {
    let (name, probe) = match signal {
        Signal::Probe(probe) => (PROBE, probe),
        Signal::Echo(probe) => (ECHO, probe),
    };
    let payload = postcard::serialize_with_flavor(&probe, name.to_vec()).expect("a vector takes any fields");
    put(header, &payload, out);
}

/// Reads the payload of such a frame; `None` for any other.
pub(super) fn signal_in(payload: &[u8]) -> Option<Signal> {
    let probe_after = |name| postcard::from_bytes(payload.strip_prefix(name)?).ok();
    probe_after(PROBE).map(Signal::Probe).or_else(|| probe_after(ECHO).map(Signal::Echo))
}

/// The payload of an [`Up::Opened`]. The clients of a sentinel are never relayed.
pub(super) fn payload_of(entrance: Option<Entrance>) -> Vec<u8> {
    let Some(Entrance { node, port }) = entrance else { return Vec::new() };
    postcard::to_vec(&(node, port == Port::Dedicated)).expect("a vector takes any fields")
}

pub(super) fn entrance_in(payload: &[u8]) -> Option<Entrance> {
    let (node, is_dedicated) = postcard::from_bytes(payload).ok()?;
    Some(Entrance { node, port: if is_dedicated { Port::Dedicated } else { Port::Shared } })
}

/// Writes the frames in `out`, and empties it.
pub(super) async fn send(writer: &mut (impl AsyncWrite + Unpin), out: &mut Vec<u8>) -> io::Result<()> {
    writer.write_all(out).await?;
    out.clear();
    writer.flush().await
}

#[derive(Debug)]
pub(super) struct Reader<R> {
    stream: R,
    buffer: BytesMut,
}

impl<R: AsyncRead + Unpin> Reader<R> {
    pub(super) fn new(stream: R) -> Self {
        Self { stream, buffer: BytesMut::new() }
    }

    /// Reads the header and the payload of the next frame.
    pub(super) async fn next<H: DeserializeOwned>(&mut self) -> io::Result<(H, BytesMut)> {
        self.next_unless(std::future::pending).await
    }

    /// The same, unless `silence` returns first. That starts again whenever bytes arrive, so a frame may take any time.
    pub(super) async fn next_unless<H: DeserializeOwned, F: Future<Output = io::Error>>(
        &mut self,
        silence: impl Fn() -> F,
    ) -> io::Result<(H, BytesMut)> {
        loop {
            if let Some((length, rest)) = self.buffer.split_first_chunk() {
                let length = u32::from_le_bytes(*length) as usize;
                if length > MAX_FRAME_BYTES {
                    return Err(invalid("a frame is too long"));
                }
                if let Some(frame) = rest.get(..length) {
                    let (header, payload) =
                        postcard::take_from_bytes(frame).map_err(|_| invalid("a frame cannot be read"))?;
                    // A copy, or one blocked client would keep the bytes of many others in memory.
                    let payload = BytesMut::from(payload);
                    self.buffer.advance(4 + length);
                    return Ok((header, payload));
                }
            }
            self.buffer.reserve(READ_BYTES);
            let read_bytes = tokio::select! {
                biased;
                read = self.stream.read_buf(&mut self.buffer) => read?,
                error = silence() => return Err(error),
            };
            if read_bytes == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Nodes of different releases exchange these bytes.
    #[tokio::test]
    async fn frames_are_frozen_and_read_back() {
        let caller = Caller { user: Some("u".to_owned()), ..Caller::at(([127, 0, 0, 1], 9).into()) };
        let written = Up::Written { client: 7, bytes: 3, has_arrived: true };
        let frames =
            [Up::Hello { cluster_id: 1, unix_ms: 2 }, Up::Opened(7, caller), Up::Input(7), written, Up::Closed(7)];
        let mut bytes = Vec::new();
        frames.iter().for_each(|frame| put(frame, b"", &mut bytes));
        put(
            &Down::Delivery { client: 7, wants_report: true, closes: false, is_killed: false, credit_bytes: 5 },
            b"+",
            &mut bytes,
        );
        let expected: [&[u8]; 6] = [
            &[3, 0, 0, 0, 0, 1, 2],
            &[13, 0, 0, 0, 2, 7, 0, 127, 0, 0, 1, 9, 0, 1, 1, b'u', 0],
            &[2, 0, 0, 0, 3, 7],
            &[4, 0, 0, 0, 5, 7, 3, 1],
            &[2, 0, 0, 0, 6, 7],
            &[7, 0, 0, 0, 1, 7, 1, 0, 0, 5, b'+'],
        ];
        assert_eq!(bytes, expected.concat());
        let mut reader = Reader::new(&*bytes);
        for frame in frames {
            assert_eq!(reader.next::<Up>().await.unwrap().0, frame);
        }
        assert_eq!(reader.next::<Down>().await.unwrap().1, "+");
    }

    #[test]
    fn a_usage_is_frozen_and_has_a_header_that_every_release_reads() {
        let idle = Duration::from_millis(4);
        let usage = Usage { user: Some("u".to_owned()), requests: 1, written_bytes: 2, subscriptions: 3, idle };
        let mut bytes = Vec::new();
        put_usage(7, usage.clone(), &mut bytes);
        assert_eq!(bytes, [&[14, 0, 0, 0, 0][..], b"usage", &[7, 1, 1, b'u', 1, 2, 3, 4]].concat());
        bytes.extend(b"later fields");
        assert_eq!(usage_in(&bytes[5..]), Some((7, usage)));
        assert_eq!(usage_in(&bytes[5..12]), None);
    }

    #[test]
    fn signals_are_frozen_and_have_a_header_that_every_release_reads() {
        let probe = LinkProbe { sent_at_us: 1, sent_bytes: 3, arrived_bytes: 2 };
        for (signal, expected) in [
            (Signal::Probe(probe), &b"\x09\0\0\0\x01probe\x01\x03\x02"[..]),
            (Signal::Echo(probe), b"\x08\0\0\0\x01echo\x01\x03\x02"),
        ] {
            let mut bytes = Vec::new();
            put_signal(&Up::Heartbeat, signal, &mut bytes);
            assert_eq!(bytes, expected);
            assert_eq!(signal_in(&bytes[5..]), Some(signal));
        }
        assert_eq!(signal_in(ENDING), None);
    }

    #[test]
    fn the_frames_of_sessions_are_frozen() {
        let mut bytes = Vec::new();
        put_settled(Some(Progress { epoch: 1, parts: 2 }), &mut bytes);
        Preface::put(&Up::Ticket, &9_u8, &mut bytes);
        Preface::put(&Down::Notice, &9_u8, &mut bytes);

        assert_eq!(bytes, b"\x0b\0\0\0\0settled\x40\x01\x02\x02\0\0\0\x07\x09\x02\0\0\0\x02\x09");
        assert_eq!([&b"settled"[..], b""].map(settled_in), [Some(None), None]);

        let mut age = Vec::new();
        put_age(Duration::from_millis(258), &mut age);
        assert_eq!(age, b"\x0c\0\0\0\0age\x02\x01\0\0\0\0\0\0");
        assert_eq!(age_in(&age[5..]), Some(Duration::from_millis(258)));
    }

    #[tokio::test]
    async fn a_preface_may_be_longer_than_a_frame() {
        let value = "x".repeat(MAX_FRAME_BYTES);
        let mut bytes = Vec::new();
        Preface::put(&Up::Ticket, &value, &mut bytes);

        let mut reader = Reader::new(&*bytes);
        let mut preface = Preface::default();
        while let Ok((Up::Ticket, piece)) = reader.next().await {
            preface.add(piece).unwrap();
        }
        assert_eq!([preface.take().unwrap(), preface.take().unwrap()], [Some(value), None]);
    }

    #[test]
    fn an_entrance_is_frozen_and_may_be_missing() {
        for (entrance, payload) in [(Some(Entrance { node: 3, port: Port::Dedicated }), &[3, 1][..]), (None, &[])] {
            assert_eq!(payload_of(entrance), payload);
            assert_eq!(entrance_in(payload), entrance);
        }
    }

    #[tokio::test]
    async fn a_long_or_unknown_frame_ends_the_link() {
        for bytes in [&[0, 0, 0, 1][..], &[1, 0, 0, 0, 99]] {
            assert_eq!(Reader::new(bytes).next::<Up>().await.unwrap_err().kind(), io::ErrorKind::InvalidData);
        }
    }
}
