//! Connections in memory and in virtual time, to a server that is still recovering.

use std::time::Duration;

use raft_net::{Socket, Stream};
use raft_node::Caller;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::connection::{AGE_LIMIT, DRAIN_LIMIT, FIRST_REQUEST_LIMIT, IDLE_LIMIT, wait_for_drain};
use crate::clients::Protocol;
use crate::clients::admission::{Arrival, Listener, Restriction};
use crate::fuzzing::server_without_node;
use crate::net::HttpConnection;

/// The preface, empty settings, and `GET /` on stream 1.
const HTTP2_REQUEST: &[u8] =
    b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0\0\0\x03\x01\x05\0\0\0\x01\x82\x86\x84";

struct Connection {
    stream: DuplexStream,
    stopping: CancellationToken,
    served: JoinHandle<()>,
}

async fn send(request: &[u8], restriction: Option<Restriction>) -> Connection {
    send_to(Listener::NotForClients, request, restriction).await
}

async fn send_to(listener: Listener, request: &[u8], restriction: Option<Restriction>) -> Connection {
    let (parts, handlers) = server_without_node();
    let arrival = Arrival { listener, restriction, may_be_peer: false, is_stranger: false };
    let ((mut stream, theirs), stopping) = (tokio::io::duplex(request.len().max(256)), CancellationToken::new());
    stream.write_all(request).await.unwrap();
    let connection = HttpConnection {
        stream: Stream::new(theirs, Socket::default()),
        is_http2: request.starts_with(b"PRI"),
        connection: parts.clients.registry.open(Protocol::Http, Caller::default(), arrival),
        stopping: stopping.clone(),
    };
    Connection { stream, stopping, served: tokio::spawn((handlers.http)(connection)) }
}

impl Connection {
    async fn read_all(mut self) -> String {
        let mut response = Vec::new();
        self.stream.read_to_end(&mut response).await.unwrap();
        String::from_utf8_lossy(&response).into_owned()
    }
}

async fn response(request: &str, headers: &str) -> String {
    send(format!("{request} HTTP/1.1\r\nconnection: close\r\n{headers}\r\n").as_bytes(), None).await.read_all().await
}

#[track_caller]
fn check(response: &str, status: u16, part: &str) {
    assert!(response.starts_with(&format!("HTTP/1.1 {status} ")) && response.contains(part), "{response}");
}

#[tokio::test(start_paused = true)]
async fn a_recovering_server_is_live_but_not_ready() {
    check(&response("GET /livez", "").await, 200, "\r\n\r\nok\n");
    check(&response("GET /readyz", "").await, 503, "[-]recovered failed: the node is recovering");
    check(&response("GET /livez/serializable_read", "").await, 200, "\r\n\r\nok\n");
    for probe in ["/health?serializable=true", "/readyz/serializable_read", "/readyz/leader"] {
        check(&response(&format!("GET {probe}"), "").await, 503, "the node is recovering");
    }
    check(&response("GET /metrics", "").await, 200, "\nraftd_server_is_ready 0\n");
    check(&response("GET /version", "").await, 200, r#""feature_level":null"#);
}

#[tokio::test(start_paused = true)]
async fn guards_apply_to_all_but_probes_and_no_response_may_be_framed() {
    let own = "host: localhost:1\r\norigin: http://localhost:1\r\n";
    for (request, headers, status, part) in [
        ("GET /", own, 200, "access-control-allow-origin: http://localhost:1"),
        ("GET /metrics", "host: other.example\r\n", 403, "--allowed-hosts"),
        ("GET /metrics", "origin: http://other.example\r\n", 403, "foreign Origin"),
        ("GET /livez", "host: other.example\r\norigin: null\r\n", 200, "ok"),
        ("GET /readyz", "host: other.example\r\n", 503, "recovering"),
        ("POST /", own, 415, "application/json"),
        ("POST /metrics", "content-length: 1000000000000\r\n", 405, "allow: GET, HEAD"),
        ("GET /healthz", "cookie: a=b\r\n", 404, "/livez"),
    ] {
        let response = response(request, headers).await;
        check(&response, status, part);
        check(&response, status, "frame-ancestors 'none'");
        assert!(!response.contains("cookie") && !response.contains("credentials"), "{response}");
        assert_eq!(response.contains("allow-origin"), request == "GET /", "{response}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_recovering_server_greets_no_client_of_grpc_and_answers_those_that_do_not_wait() {
    let settings = &HTTP2_REQUEST[..HTTP2_REQUEST.len() - 12];
    let opening = [settings, b"\0\0\x04\x08\0\0\0\0\0\0\x01\0\0"].concat();
    let began = Instant::now();

    let stopped = send_to(Listener::Shared, &opening, None).await;
    stopped.stopping.cancel();
    assert_eq!((stopped.read_all().await, began.elapsed()), (String::new(), Duration::ZERO));

    let waiting = send_to(Listener::Shared, &opening, None).await;
    assert_eq!((waiting.read_all().await, began.elapsed()), (String::new(), FIRST_REQUEST_LIMIT));

    let probe = [&opening[..], b"\0\0\x0b\x01\x05\0\0\0\x01\x82\x86\x04\x07/readyz"].concat();
    let frames = send_to(Listener::Shared, &probe, None).await.read_all().await;
    assert!(frames.contains("the node is recovering"), "{frames:?}");

    // These clients can make no calls in any case, and should learn why.
    for (listener, restriction) in [(Listener::NotForClients, None), (Listener::Shared, Some(Restriction::Plaintext))] {
        assert_ne!(send_to(listener, &opening, restriction).await.read_all().await, "");
    }
}

#[tokio::test(start_paused = true)]
async fn a_replaced_authority_is_no_known_host() {
    let settings = &HTTP2_REQUEST[..HTTP2_REQUEST.len() - 12];
    let request = [settings, b"\0\0\x12\x01\x05\0\0\0\x01\x82\x86\x84\x01\x0dlocalhost:1:2"].concat();
    let frames = send(&request, None).await.read_all().await;
    assert!(frames.contains("unknown host name localhost~1~2"), "{frames:?}");
}

#[tokio::test(start_paused = true)]
async fn options_is_a_probe_on_any_path_and_allows_a_page_nothing() {
    for path in ["/", "*", "/health", "/v3/kv/put", "/unknown"] {
        let request = format!("OPTIONS {path} HTTP/1.1\r\nhost: other.example\r\norigin: http://other.example\r\n\r\n");
        let response = send(request.as_bytes(), Some(Restriction::Plaintext)).await.read_all().await;
        check(&response, 200, "\r\n\r\nok\n");
        assert!(!response.contains("access-control"), "{response}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_restricted_connection_gets_one_probe_or_the_reason() {
    for (restriction, status) in
        [(Restriction::Plaintext, 403), (Restriction::NoCertificate, 403), (Restriction::TooManyConnections, 503)]
    {
        let response = async |request| send(request, Some(restriction)).await.read_all().await;
        check(&response(b"GET /livez HTTP/1.1\r\n\r\n").await, 200, "connection: close");
        check(&response(b"GET /metrics HTTP/1.1\r\n\r\n").await, status, &restriction.to_string());
    }
}

#[tokio::test(start_paused = true)]
async fn large_and_malformed_requests_are_rejected() {
    check(&response("GET /", &format!("a: {}\r\n", "b".repeat(16_000))).await, 200, "/metrics");
    check(&response("GET /", &format!("a: {}\r\n", "b".repeat(17_000))).await, 431, "Too Large");
    check(&response("GET /", "\0\r\n").await, 400, "Bad Request");
}

#[tokio::test(start_paused = true)]
async fn clients_that_stop_sending_or_reading_are_disconnected() {
    for (request, limit) in [
        (&b"GET / HT"[..], FIRST_REQUEST_LIMIT),
        (&HTTP2_REQUEST[..30], FIRST_REQUEST_LIMIT),
        (b"GET /metrics HTTP/1.1\r\n\r\n", IDLE_LIMIT),
        (HTTP2_REQUEST, IDLE_LIMIT),
    ] {
        let (began, connection) = (Instant::now(), send(request, None).await);
        tokio::time::timeout(2 * limit, connection.served).await.unwrap().unwrap();
        assert!((limit..=limit + DRAIN_LIMIT).contains(&began.elapsed()), "{:?}", began.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn a_connection_in_use_lasts_until_its_age_limit() {
    let (request, interval) = (b"GET /livez HTTP/1.1\r\n\r\n", Duration::from_secs(70));
    let (mut responses, mut requests) = tokio::io::split(send(request, None).await.stream);
    let began = Instant::now();
    tokio::spawn(async move {
        while began.elapsed() < 2 * AGE_LIMIT && requests.write_all(request).await.is_ok() {
            sleep(interval).await;
        }
    });
    responses.read_to_end(&mut Vec::new()).await.unwrap();
    assert_eq!(began.elapsed(), AGE_LIMIT);
}

#[tokio::test(start_paused = true)]
async fn a_stopping_server_is_not_ready_and_sends_goaway() {
    let stopped = async |request| {
        let (began, connection) = (Instant::now(), send(request, None).await);
        connection.stopping.cancel();
        let response = connection.read_all().await;
        assert!(began.elapsed() <= DRAIN_LIMIT);
        response
    };
    check(&stopped(b"GET /readyz HTTP/1.1\r\n\r\n").await, 503, "[-]shutdown failed: the server is shutting down");
    let frames = stopped(HTTP2_REQUEST).await;
    let (max_streams, goaway) = ("\0\x03\0\0\x27\x10", "\0\0\x08\x07\0\0\0\0\0");
    assert!([max_streams, goaway, "/readyz?verbose"].iter().all(|part| frames.contains(part)), "{frames:?}");
}

#[tokio::test(start_paused = true)]
async fn a_transfer_outlasts_the_limits_of_its_connection_but_not_the_server() {
    let stopping = CancellationToken::new();
    for drains in [21, 1] {
        let began = Instant::now();
        let moves_for_a_while = || 10_000 * began.elapsed().min(20 * DRAIN_LIMIT).as_secs();
        wait_for_drain(moves_for_a_while, &stopping).await;
        assert_eq!(began.elapsed(), drains * DRAIN_LIMIT);
        stopping.cancel();
    }
}
