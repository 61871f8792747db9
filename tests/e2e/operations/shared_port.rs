//! One port for every protocol: what they share, and what none can take from the others.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::time::Duration;

use raftd_local::certificates;
use raftd_tests::Cluster;
use raftd_tests::patience::until;

const VERSION: &str = "GET /version HTTP/1.1\r\n\r\n";
const LIVEZ: &str = "GET /livez HTTP/1.1\r\n\r\n";

/// Sends `request` on a new connection. Returns the first line of the response, and the open connection.
fn ask(address: &str, request: &str) -> (String, TcpStream) {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    stream.write_all(request.as_bytes()).unwrap();
    let mut line = Vec::new();
    BufReader::new(&stream).read_until(b'\n', &mut line).unwrap();
    (String::from_utf8_lossy(&line).trim().to_owned(), stream)
}

#[test]
fn http_leaves_a_quarter_of_the_connections_and_probes_need_none() {
    let mut cluster = Cluster::new(1, &["--max-connections", "4"]);
    cluster.start_all();
    let address = cluster.address(1);
    let open = [(); 3].map(|()| ask(&address, VERSION));
    assert!(open.iter().all(|(status, _)| status == "HTTP/1.1 200 OK"), "{open:?}");
    assert_eq!(ask(&address, VERSION).0, "HTTP/1.1 503 Service Unavailable");

    let mut native = cluster.ctl().script();
    assert_eq!(native.ask("set color green")["ok"], true);
    let one_more = cluster.ctl().run(&["status"]).text();
    assert!(one_more.contains("its limit of 4 connections"), "{one_more}");
    assert_eq!(ask(&address, LIVEZ).0, "HTTP/1.1 200 OK");
}

#[test]
fn with_tls_plaintext_gets_probes_and_the_address_for_http_gets_no_data() {
    let mut cluster = Cluster::new(1, &[]);
    let (address, for_http) = (cluster.address(1), cluster.address(2));
    certificates::create(cluster.folder()).unwrap();
    cluster
        .set_flags(&[certificates::server_flags(cluster.folder()), vec![format!("--http-listen={for_http}")]].concat());
    cluster.start_all();
    assert_eq!(ask(&address, LIVEZ).0, "HTTP/1.1 200 OK");
    assert_eq!(ask(&address, VERSION).0, "HTTP/1.1 403 Forbidden");
    assert_eq!(ask(&for_http, VERSION).0, "HTTP/1.1 200 OK");
    let native = cluster.ctl_of(2).run(&["status"]).text();
    assert!(native.contains("rejected the connection"), "{native}");
}

#[test]
fn only_a_trusted_proxy_names_the_client() {
    let header = "PROXY TCP4 192.0.2.1 192.0.2.2 1234 7001\r\n";
    let mut cluster = Cluster::new(1, &["--trusted-proxies", "192.0.2.0/24"]);
    cluster.start_all();
    assert_eq!(ask(&cluster.address(1), &[header, VERSION].concat()).0, "");
    cluster.node(1).wait_for_log("it sent a PROXY header, and is not in --trusted-proxies");

    cluster.kill_all();
    cluster.set_flags(&["--trusted-proxies", "127.0.0.0/8"]);
    cluster.start_all();
    assert_eq!(ask(&cluster.address(1), &[header, VERSION].concat()).0, "HTTP/1.1 200 OK");
    assert_eq!(ask(&cluster.address(1), VERSION).0, "HTTP/1.1 200 OK");
    assert_eq!(ask(&cluster.address(1), &[header, header, VERSION].concat()).0, "", "the second is the client's");
    cluster.node(1).wait_for_log("rejected a connection from 192.0.2.1:1234");
}

#[test]
fn a_redis_client_is_recognized_by_an_array_or_a_ping() {
    let mut cluster = Cluster::new(1, &[]);
    cluster.start_all();
    for request in ["PING\r\n", "*1\r\n$4\r\nPING\r\n"] {
        until(|| ask(&cluster.address(1), request).0, |line| line == "+PONG");
    }
}
