//! One port for every protocol: what they share, and what none can take from the others.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use raftd_local::certificates;
use raftd_tests::{Cluster, Redis};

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
fn a_redis_client_may_begin_with_any_line_of_text() {
    let cluster = Cluster::start(1);
    let mut redis = Redis::ready(&cluster.address(1));
    for (request, reply) in [
        ("PING\r\n", "+PONG"),
        ("*1\r\n$4\r\nPING\r\n", "+PONG"),
        ("GET /label\r\n", "$-1"),
        ("SET label 'two words'\n", "+OK"),
        ("\r\n\r\n  rpush shelf apple pear\r\n", ":2"),
    ] {
        assert_eq!(ask(&cluster.address(1), request).0, reply, "{request}");
    }

    let (status, _) = ask(&cluster.address(1), "PROPFIND / HTTP/1.1\r\nContent-Length: 10\r\n\r\nFLUSHALL\r\n");
    assert!(status.starts_with("HTTP/1.1 405"), "{status}");
    assert_eq!(redis.ask("GET label"), "two words");
}

#[test]
fn a_connection_may_idle_before_its_first_command_also_behind_a_proxy() {
    let cluster = Cluster::start_with(
        1,
        &["--handshake-timeout=1s", "--trusted-proxies=127.0.0.1", "--protocols=redis", "--insecure"],
    );
    let address = cluster.address(1);
    Redis::ready(&address);
    let open = |beginning: &str| {
        let mut stream = TcpStream::connect(&address).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        stream.write_all(beginning.as_bytes()).unwrap();
        stream
    };
    let idle = ["", "PROXY TCP4 127.0.0.1 127.0.0.1 1234 7001\r\n"].map(open);

    // A handshake that has begun later has had its time.
    assert_eq!(open("PIN").read(&mut [0]).unwrap(), 0);

    for mut stream in idle {
        let mut reply = [0; 7];
        stream.write_all(b"PING\r\n").unwrap();
        stream.read_exact(&mut reply).unwrap();
        assert_eq!(&reply, b"+PONG\r\n");
    }
}
