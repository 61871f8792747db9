//! Calls in JSON over a WebSocket.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use raftd_tests::Cluster;
use raftd_tests::http::{get, post};
use raftd_tests::patience::{PATIENCE, until};
use rustix::process::Signal;

use crate::security::users::{SECRET, secured};

const FIRST_FRAGMENT: u8 = 0x01;
const NEXT_FRAGMENT: u8 = 0x00;
const LAST_FRAGMENT: u8 = 0x80;
const TEXT: u8 = 0x81;
const BINARY: u8 = 0x82;
const CLOSE: u8 = 0x88;
const PING: u8 = 0x89;
const PONG: u8 = 0x8a;
/// Of the key `app/1`.
const WATCH: &str = r#"{"create_request":{"key":"YXBwLzE="}}"#;

struct WebSocket {
    stream: BufReader<TcpStream>,
    /// The head of the response to the handshake.
    head: String,
}

impl WebSocket {
    /// The key is that of the example in RFC 6455.
    fn open(address: &str, path: &str, headers: &str) -> Self {
        let mut stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        let upgrade = "Connection: keep-alive, Upgrade\r\nUpgrade: WebSocket\r\nSec-WebSocket-Version: 13\r\n";
        let key = "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
        write!(stream, "GET {path} HTTP/1.1\r\nHost: {address}\r\n{upgrade}{key}{headers}\r\n").unwrap();
        let mut stream = BufReader::new(stream);
        let head =
            (&mut stream).lines().map(Result::unwrap).take_while(|line| !line.is_empty()).map(|line| line + "\n");
        Self { head: head.collect(), stream }
    }

    /// A mask of zeros leaves the payload as it is.
    fn send(&mut self, kind: u8, payload: &str) {
        let length = match u8::try_from(payload.len()) {
            Ok(length @ ..126) => vec![0x80 | length],
            _ => [&[0xfe], &u16::try_from(payload.len()).unwrap().to_be_bytes()[..]].concat(),
        };
        self.stream.get_mut().write_all(&[&[kind], &length[..], &[0; 4], payload.as_bytes()].concat()).unwrap();
    }

    fn read(&mut self, length: usize) -> Vec<u8> {
        let mut bytes = vec![0; length];
        self.stream.read_exact(&mut bytes).unwrap();
        bytes
    }

    /// The first byte of the next frame, and its payload.
    fn frame(&mut self) -> (u8, String) {
        let header = self.read(2);
        let digits = match header[1] {
            126 => self.read(2),
            127 => self.read(8),
            length => vec![length],
        };
        let payload = self.read(digits.into_iter().fold(0, |length, digit| length << 8 | usize::from(digit)));
        (header[0], String::from_utf8_lossy(&payload).into_owned())
    }

    /// The next frame must be a whole message of this kind, and contain `part`.
    #[track_caller]
    fn expect(&mut self, kind: u8, part: &str) -> String {
        let (found, payload) = self.frame();
        assert!(found == kind && payload.contains(part) && !payload.contains('\n'), "{found:x} {payload}");
        payload
    }
}

#[test]
fn a_stream_has_many_watches_and_ends_with_the_server() {
    let mut cluster = Cluster::start(1);
    let address = cluster.address(1);
    let mut socket = WebSocket::open(&address, "/v3/watch", "");
    assert!(socket.head.starts_with("HTTP/1.1 101"), "{}", socket.head);
    assert!(socket.head.contains("sec-websocket-accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\n"), "{}", socket.head);
    socket.send(TEXT, WATCH);
    socket.expect(TEXT, r#""created":true"#);
    socket.send(BINARY, WATCH);
    socket.expect(TEXT, r#""watch_id":"1","created":true"#);
    socket.send(TEXT, r#"{"cancel_request":{"watch_id":1}}"#);
    socket.expect(TEXT, r#""canceled":true"#);
    // Invalid JSON ends the requests, but not the first watch.
    socket.send(TEXT, "ping");
    socket.send(PING, "hello");
    socket.expect(PONG, "hello");

    let value = "dmFs".repeat(100_000);
    assert_eq!(
        post(&address, "/v3/kv/put", &[], &format!(r#"{{"key":"YXBwLzE=","value":"{value}"}}"#)).unwrap().0,
        200
    );
    assert!(socket.expect(TEXT, &value).starts_with(r#"{"result":{"#));

    cluster.node(1).signal(Signal::TERM);
    socket.expect(TEXT, r#""grpc_code":14"#);
    socket.expect(CLOSE, "");
    socket.send(CLOSE, "");
    assert!(cluster.node(1).wait().success());
}

#[test]
fn every_method_is_served_and_a_message_has_a_limit() {
    let cluster = Cluster::start(1);
    let open = |path| WebSocket::open(&cluster.address(1), path, "");
    let large_put = format!(r#"{{"key":"YQ==","value":"{}"}}"#, "dmFs".repeat(10_000));
    for (path, request, response) in [
        ("/v3/kv/put", &*large_put, r#""revision":"2""#),
        ("/v3/lease/grant", r#"{"ID":7,"TTL":600}"#, r#""ID":"7""#),
        ("/v3/kv/range", "{}", "key is not provided"),
        ("/v3/watch", "{]", "expected a JSON object"),
    ] {
        let mut socket = open(path);
        socket.send(TEXT, request);
        socket.expect(TEXT, response);
        socket.expect(CLOSE, "");
    }
    let mut socket = open("/v3/lease/keepalive");
    for _ in 0..2 {
        socket.send(TEXT, r#"{"ID":7}"#);
        socket.expect(TEXT, r#""TTL":"600""#);
    }
    socket.send(TEXT, &format!(r#"{{"ID":7{}}}"#, " ".repeat(60_000)));
    socket.expect(TEXT, r#""TTL":"600""#);
    socket.stream.get_mut().write_all(&[TEXT, 0xff, 0, 0, 0, 0, 0, 0x30, 0, 0, 0, 0, 0, 0]).unwrap();
    socket.expect(CLOSE, "2796200");
}

#[test]
fn a_long_response_comes_in_fragments() {
    const KEYS: usize = 18;
    let cluster = Cluster::start(1);
    let (address, value) = (cluster.address(1), "dmFs".repeat(1 << 18));
    for key in 1..=KEYS {
        let put = format!(r#"{{"key":[{key}],"value":"{value}"}}"#);
        assert_eq!(post(&address, "/v3/kv/put", &[], &put).unwrap().0, 200);
    }
    let mut socket = WebSocket::open(&address, "/v3/kv/range", "");
    socket.send(TEXT, r#"{"key":"AA==","range_end":"AA=="}"#);
    let (kind, mut message) = socket.frame();
    assert_eq!(kind, FIRST_FRAGMENT);
    loop {
        let (kind, fragment) = socket.frame();
        message += &fragment;
        if kind != NEXT_FRAGMENT {
            break assert_eq!(kind, LAST_FRAGMENT);
        }
    }
    let response: serde_json::Value = serde_json::from_str(&message).unwrap();
    assert_eq!(response["kvs"].as_array().unwrap().iter().filter(|item| item["value"] == value).count(), KEYS);
    socket.expect(CLOSE, "");
}

#[test]
fn a_socket_needs_a_token_and_no_foreign_page_opens_one() {
    let cluster = secured(1);
    let address = cluster.address(1);
    let login = format!(r#"{{"name":"alice","password":"{SECRET}-alice"}}"#);
    let login = post(&address, "/v3/auth/authenticate", &[], &login).unwrap().1;
    let token = serde_json::from_str::<serde_json::Value>(&login).unwrap()["token"].as_str().unwrap().to_owned();
    for (headers, is_allowed) in [
        (format!("Sec-WebSocket-Protocol: Bearer, {token}\r\nOrigin: http://{address}\r\n"), true),
        (format!("Authorization: {token}\r\n"), true),
        (format!("Cookie: token={token}\r\n"), false),
    ] {
        let mut socket = WebSocket::open(&address, "/v3/kv/range", &headers);
        assert_eq!(socket.head.contains("sec-websocket-protocol: Bearer\n"), headers.contains("Bearer"));
        socket.send(TEXT, r#"{"key":"YXBwLzE="}"#);
        socket.expect(TEXT, if is_allowed { r#"{"header":"# } else { "user name is empty" });
    }
    let foreign = WebSocket::open(&address, "/v3/watch", "Origin: http://other.example\r\n");
    assert!(foreign.head.starts_with("HTTP/1.1 403"), "{}", foreign.head);
}

#[test]
fn a_socket_counts_as_a_connection_until_its_client_leaves() {
    let mut cluster = Cluster::new(1, &["--max-connections", "16"]);
    cluster.start_all();
    let address = cluster.address(1);
    let sockets = [(); 12].map(|()| WebSocket::open(&address, "/v3/lease/keepalive", ""));
    assert!(sockets.iter().all(|socket| socket.head.starts_with("HTTP/1.1 101")));
    assert_eq!(get(&address, "/version").unwrap().0, 503);
    drop(sockets);
    until(|| get(&address, "/version").unwrap().0, |status| *status == 200);
}
