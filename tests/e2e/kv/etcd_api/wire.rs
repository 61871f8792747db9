//! What gRPC's libraries and proxies put around a call.

use std::io::{Read, Write};
use std::net::TcpStream;

use etcd_api::*;
use flate2::read::GzEncoder;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::*;
use raftd_tests::http::post;
use raftd_tests::patience::PATIENCE;
use tokio::sync::mpsc;

use crate::security::users::{SECRET, secured};

/// Makes one call with these headers beside the usual ones, and returns its response.
fn call<M: Message>(address: &str, authority: &str, method: Method, more: &[(&str, &str)], request: &[u8]) -> M {
    let frame = |kind, flags, stream, payload: &[u8]| {
        let length = u32::try_from(payload.len()).unwrap().to_be_bytes();
        [&length[1..], &[kind, flags, 0, 0, 0, stream], payload].concat()
    };
    let literal = |text: &str| [&[u8::try_from(text.len()).unwrap()], text.as_bytes()].concat();
    let pseudo = [(":method", "POST"), (":scheme", "http"), (":path", method.grpc_path()), (":authority", authority)];
    let fields = pseudo.iter().chain(&[("content-type", grpc::CONTENT_TYPE)]).chain(more);
    let fields: Vec<u8> =
        fields.flat_map(|(name, value)| [vec![0x40], literal(name), literal(value)].concat()).collect();
    let frames = [frame(4, 0, 0, b""), frame(1, 4, 1, &fields), frame(0, 1, 1, request)].concat();

    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream.write_all(&[b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", &frames[..]].concat()).unwrap();
    loop {
        let mut header = [0; 9];
        stream.read_exact(&mut header).unwrap();
        let mut payload = vec![0; u32::from_be_bytes([0, header[0], header[1], header[2]]) as usize];
        stream.read_exact(&mut payload).unwrap();
        match (header[3], header[4] & 1) {
            (0, _) => return grpc::decode(&mut payload[..].into(), usize::MAX).unwrap().unwrap(),
            (1, 1) | (3 | 7, _) => panic!("{authority}: the call has failed: {header:?} {payload:?}"),
            _ => {}
        }
    }
}

#[test]
fn a_call_is_served_whatever_its_authority() {
    let cluster = Cluster::start(1);
    for authority in [
        "10.0.0.1:2379,10.0.0.2:2379",
        "10.0.0.1:2379%2C10.0.0.2:2379",
        "[::1]:2379,[::2]:2379",
        "http://10.0.0.1:2379",
        "#initially=[10.0.0.1:2379;10.0.0.2:2379]",
        "/run/etcd.sock",
        "any name",
        "",
    ] {
        let status: StatusResponse =
            call(&cluster.address(1), authority, Method::Status, &[], &grpc::encode(&Empty {}));
        assert_eq!(status.leader, 1);
    }
}

#[tokio::test]
async fn a_request_may_be_compressed_with_gzip() {
    let cluster = Cluster::start(1);
    let (value, mut compressed) = ("v".repeat(100_000), Vec::new());
    let plain = grpc::encode(&put_of("k", value.clone()));
    let length = GzEncoder::new(&plain[5..], flate2::Compression::fast()).read_to_end(&mut compressed).unwrap();
    let request = [&[1], &u32::try_from(length).unwrap().to_be_bytes()[..], &compressed].concat();
    call::<PutResponse>(&cluster.address(1), "localhost", Method::Put, &[("grpc-encoding", "gzip")], &request);
    assert_eq!(range(&connect(&cluster.address(1)).await, all_keys()).await.kvs[0].value, value);
}

#[tokio::test]
async fn the_health_of_the_server_can_be_watched_and_no_service_has_its_own() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    for (service, status, failure) in
        [("", serving_status::SERVING, None), ("other", serving_status::SERVICE_UNKNOWN, Some(Code::NotFound))]
    {
        let request = HealthCheckRequest { service: service.to_owned() };
        let checked = client.call::<HealthCheckResponse>(Method::HealthCheck, &request).await;
        assert_eq!(checked.err().map(|error| error.code), failure);
        let (requests, receiver) = mpsc::channel(1);
        requests.try_send(request).unwrap();
        drop(requests);
        let mut responses = client.stream::<HealthCheckResponse>(Method::HealthWatch, receiver).await.unwrap();
        assert_eq!(responses.next().await.unwrap().unwrap().status, status);
    }
}

#[test]
fn the_headers_of_proxies_change_nothing() {
    let cluster = Cluster::start(1);
    let headers: [&[&str]; _] = [
        &["X-Forwarded-For: 192.0.2.1, 192.0.2.2", "X-Forwarded-Host: other.example", "X-Forwarded-Proto: https"],
        &["Forwarded: for=\"[2001:db8::1]\";host=other.example", "X-Real-IP: 192.0.2.1", "Via: 1.1 proxy"],
        &["Connection: Upgrade, HTTP2-Settings", "Upgrade: h2c", "HTTP2-Settings: AAMAAABk"],
        &["Accept-Encoding: gzip", "TE: trailers, deflate", "Cookie: session=1", "Proxy-Authorization: Basic YTpi"],
        &["Authorization: Basic YTpi"],
        &["Authorization: Bearer e30.e30.c2lnbmF0dXJl"],
    ];
    for headers in headers {
        let response = post(&cluster.address(1), "/v3/kv/put?from=proxy", headers, r#"{"key":"YQ=="}"#).unwrap();
        assert_eq!(response.0, 200, "{headers:?}: {response:?}");
    }
}

#[test]
fn foreign_credentials_are_ignored_without_users_and_only_a_token_needs_tls() {
    let cluster = Cluster::start_with(1, &["--trusted-proxies", "127.0.0.1", "--protocols", "etcd", "--insecure"]);
    let with_users = secured(1);
    let login = Login { name: "alice".into(), password: format!("{SECRET}-alice") }.to_json();
    let login = post(&with_users.address(1), "/v3/auth/authenticate", &[], &login).unwrap().1;
    let token = AuthenticateResponse::from_json(login.as_bytes()).unwrap().token;
    let foreign = post(&with_users.address(1), "/v3/kv/put", &["Authorization: ?"], r#"{"key":"YQ"}"#).unwrap();
    assert!(foreign.0 == 401 && foreign.1.contains("etcdserver: invalid auth token"), "{foreign:?}");
    for (header, part) in [
        ("Authorization: Basic YTpi".to_owned(), "200 OK"),
        ("Host:".to_owned(), "200 OK"),
        (format!("Authorization: Bearer {token}"), "use TLS"),
        (format!("Grpc-Metadata-Token: {token}"), "use TLS"),
    ] {
        let (mut stream, mut response) = (TcpStream::connect(cluster.address(1)).unwrap(), String::new());
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        let head = "PROXY TCP4 192.0.2.1 192.0.2.2 1234 7001\r\nPOST /v3/kv/put HTTP/1.0\r\nContent-Length: 12";
        write!(stream, "{head}\r\n{header}\r\n\r\n{{\"key\":\"YQ\"}}").unwrap();
        stream.read_to_string(&mut response).unwrap();
        assert!(response.contains(part), "{header}: {response}");
    }
}
