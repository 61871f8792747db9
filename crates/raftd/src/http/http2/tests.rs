//! A server in memory, and a client that writes the frames itself.

use http_body_util::Full;
use raft_net::Socket;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
use tokio_util::sync::CancellationToken;

use super::*;
use crate::http::connection::http2_settings;

const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RST_STREAM: u8 = 3;
const SETTINGS: u8 = 4;
const PING: u8 = 6;
const GOAWAY: u8 = 7;
const WINDOW_UPDATE: u8 = 8;
const END_STREAM: u8 = 1;
const ACK: u8 = 1;
const END_HEADERS: u8 = 4;
/// `POST /` with the scheme `http`.
const POST: &[u8] = b"\x83\x86\x84";
const KEEP_ALIVE: [u8; 15] = [7; 15];

struct Client(DuplexStream);

impl Client {
    async fn of<F, B>(settings: Builder, respond: impl Fn(Parts, Gathered) -> F + Send + 'static) -> Self
    where
        F: Future<Output = Response<B>> + Send + 'static,
        B: Body<Data = Bytes> + Send + Unpin + 'static,
    {
        Self::with_room(BodyRoom::new(None), settings, respond).await
    }

    async fn with_room<F, B>(
        room: BodyRoom,
        settings: Builder,
        respond: impl Fn(Parts, Gathered) -> F + Send + 'static,
    ) -> Self
    where
        F: Future<Output = Response<B>> + Send + 'static,
        B: Body<Data = Bytes> + Send + Unpin + 'static,
    {
        let (mut near, far) = tokio::io::duplex(4 << 20);
        let far = Stream::new(far, Socket::default());
        tokio::spawn(async move { Server::handshake(settings, far, room).await?.serve(respond).await });
        near.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.unwrap();
        let mut client = Self(near);
        client.send(SETTINGS, 0, 0, b"").await;
        client
    }

    /// Lets no other task run, so that the server finds all frames at once.
    async fn send(&mut self, kind: u8, flags: u8, stream: u32, payload: &[u8]) {
        let length = u32::try_from(payload.len()).unwrap().to_be_bytes();
        let frame = [&length[1..], &[kind, flags], &stream.to_be_bytes(), payload].concat();
        tokio::task::coop::unconstrained(self.0.write_all(&frame)).await.unwrap();
    }

    /// The payload of the next frame of this kind. No stream may fail or get more window before it, unless `is_reading`.
    async fn next(&mut self, wanted: u8, is_reading: bool) -> String {
        loop {
            let mut header = [0; 9];
            self.0.read_exact(&mut header).await.unwrap();
            let [high, middle, low, kind, _, stream @ ..] = header;
            let mut payload = vec![0; u32::from_be_bytes([0, high, middle, low]) as usize];
            self.0.read_exact(&mut payload).await.unwrap();
            assert!(kind == wanted || (kind != GOAWAY && kind != RST_STREAM), "{}", payload.escape_ascii());
            assert!(kind != WINDOW_UPDATE || stream == [0; 4] || is_reading);
            if kind == wanted {
                return String::from_utf8_lossy(&payload).into_owned();
            }
        }
    }
}

fn whole(text: String) -> Response<Full<Bytes>> {
    Response::new(text.into())
}

#[tokio::test]
async fn small_frames_wait_for_their_readers_and_hold_up_only_their_senders() {
    for (streams, frames) in [(5, 65_535 / KEEP_ALIVE.len()), (500, 80)] {
        let reading = CancellationToken::new();
        let allowed = reading.clone();
        // The library now closes the connection if frames take more memory than this while they wait.
        let mut settings = http2_settings();
        settings.data_frame_budget(4 << 20);
        let mut client = Client::of(settings, move |_, body| {
            let allowed = allowed.clone();
            async move {
                allowed.cancelled().await;
                whole(body.collect().await.unwrap().to_bytes().len().to_string())
            }
        })
        .await;
        let ids = (1..2 * streams).step_by(2);
        for id in ids.clone() {
            client.send(HEADERS, END_HEADERS, id, POST).await;
        }
        for id in std::iter::repeat_n(ids.clone(), frames).flatten() {
            client.send(DATA, 0, id, &KEEP_ALIVE).await;
        }
        client.send(PING, 0, 0, b"all read").await;
        assert_eq!(client.next(PING, false).await, "all read");

        reading.cancel();
        for id in ids {
            client.send(DATA, END_STREAM, id, b"").await;
            assert_eq!(client.next(DATA, true).await, (frames * KEEP_ALIVE.len()).to_string());
        }
    }
}

#[tokio::test]
async fn frames_in_flight_to_streams_that_have_ended_do_not_end_the_connection() {
    let (mut client, ids) =
        (Client::of(http2_settings(), async |_, _| whole(String::new())).await, (1..1_000).step_by(2));
    for id in ids.clone() {
        client.send(HEADERS, END_HEADERS, id, POST).await;
        assert_eq!(client.next(RST_STREAM, false).await, "\0\0\0\0", "NO_ERROR");
    }
    for id in std::iter::repeat_n(ids, 80).flatten() {
        client.send(DATA, 0, id, &KEEP_ALIVE).await;
    }
    client.send(PING, 0, 0, b"all read").await;
    assert_eq!(client.next(PING, false).await, "all read");
}

#[tokio::test]
async fn later_requests_refer_to_a_replaced_authority() {
    let mut client = Client::of(http2_settings(), async |request: Parts, _| whole(request.uri.to_string())).await;
    // A table of 102 bytes has room for exactly two of these entries, of 32 + 10 + 9 bytes each.
    let cases: [(&[u8], &[u8], &str); 6] = [
        (b"\x3f\x47", b"\x41\x09a:10,b:20", "a~10~b~20"),
        (b"", b"\xbe", "a~10~b~20"),
        (b"", b"\x40\x0a:authority\x09http://cd", "http~~~cd"),
        (b"", b"\xbf", "a~10~b~20"),
        (b"", b"\x01\x03e:1", "e:1"),
        (b"", b"\x01\x00", "~"),
    ];
    for (id, (size_update, field, authority)) in (1..).step_by(2).zip(cases) {
        client.send(HEADERS, END_HEADERS | END_STREAM, id, &[size_update, POST, field].concat()).await;
        assert_eq!(client.next(DATA, true).await, format!("http://{authority}/"));
    }
}

#[tokio::test]
async fn a_reset_cancels_its_request() {
    let (started, cancelled) = (CancellationToken::new(), CancellationToken::new());
    let tokens = (started.clone(), cancelled.clone());
    let mut client = Client::of(http2_settings(), move |_, _| {
        tokens.0.cancel();
        let guard = tokens.1.clone().drop_guard();
        async move {
            let _until_dropped = guard;
            std::future::pending::<Response<Full<Bytes>>>().await
        }
    })
    .await;
    client.send(HEADERS, END_HEADERS, 1, POST).await;
    started.cancelled().await;
    assert!(!cancelled.is_cancelled());
    client.send(RST_STREAM, 0, 1, &[0, 0, 0, 8]).await;
    cancelled.cancelled().await;
}

#[tokio::test]
async fn a_large_body_widens_the_windows_and_what_waits_beyond_one_for_each_connection_has_one_bound() {
    let room = BodyRoom::of_size(WIDE_WINDOW_BYTES as usize);
    let reading = CancellationToken::new();
    let mut clients = Vec::new();
    // The first fills the node's room with its second body. The others find it full.
    for streams in [2, 1, 2] {
        let allowed = reading.clone();
        let mut client = Client::with_room(room.clone(), http2_settings(), move |_, body| {
            let allowed = allowed.clone();
            async move {
                allowed.cancelled().await;
                whole(body.collect().await.map_or("no room".to_owned(), |body| body.to_bytes().len().to_string()))
            }
        })
        .await;
        // The server's settings, and its acknowledgement of ours.
        client.next(SETTINGS, false).await;
        client.next(SETTINGS, false).await;
        client.send(SETTINGS, ACK, 0, b"").await;
        client.send(HEADERS, END_HEADERS, 1, POST).await;
        for _ in 0..3 {
            client.send(DATA, 0, 1, &[0; 16_000]).await;
        }
        assert_eq!(client.next(SETTINGS, false).await, "\0\x04\0\x10\0\0", "a window of 1 MiB");
        client.send(SETTINGS, ACK, 0, b"").await;
        for id in (1..2 * streams).step_by(2) {
            if id > 1 {
                client.send(HEADERS, END_HEADERS, id, POST).await;
            }
            for _ in if id == 1 { 3..60 } else { 0..60 } {
                client.send(DATA, 0, id, &[0; 16_000]).await;
            }
            client.send(DATA, END_STREAM, id, b"").await;
        }
        // The second answer comes after the stream has had its turn.
        for _ in 0..2 {
            client.send(PING, 0, 0, b"all read").await;
            client.next(PING, false).await;
        }
        clients.push(client);
    }
    reading.cancel();
    let expected: [&[&str]; 3] = [&["960000", "960000"], &["960000"], &["960000", "no room"]];
    for (client, expected) in clients.iter_mut().zip(expected) {
        let mut responses = Vec::new();
        for _ in expected {
            responses.push(client.next(DATA, true).await);
        }
        responses.sort();
        assert_eq!(responses, expected);
    }
    assert_eq!(room.free_bytes(), WIDE_WINDOW_BYTES as usize);
}
