//! Connections that speak another protocol, or stay silent, neither stop nor block a server.

use std::io::{self, Write as _};
use std::net::{Shutdown, TcpStream};

use raftd_tests::Cluster;
use raftd_tests::noise::noise;
use raftd_tests::patience::PATIENCE;
use serde_json::json;

/// The first bytes of clients with another protocol.
fn foreign_bytes() -> Vec<(&'static str, Vec<u8>)> {
    let tls_hello = [&[0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0x00, 0x01, 0xFC, 0x03, 0x03][..], &noise(501)].concat();
    let mut all = vec![
        ("one byte", vec![0]),
        ("1 MiB of noise", noise(1 << 20)),
        ("a malformed HTTP request", b"GET / HTTP/1.1\r\nHost localhost\r\n\r\n".to_vec()),
        ("a TLS hello", tls_hello),
        ("a line without an end", b"SET key".to_vec()),
        ("zeros", vec![0; 4096]),
        ("ones", vec![0xFF; 4096]),
        ("a malformed Redis command", b"*1\r\n$x\r\nPING\r\n".to_vec()),
        ("the start of a relay", b"RELAY 2\n\xff\xff\xff\xff".to_vec()),
    ];
    // A length in either byte order, with and without data after it.
    for length in [0, 1, 7, 8, 1 << 20, 1 << 21, (1 << 21) + 1, 1 << 23, 1 << 31, u32::MAX] {
        all.push(("a length, low byte first", length.to_le_bytes().to_vec()));
        all.push(("a length, high byte first", length.to_be_bytes().to_vec()));
        all.push(("a length and noise", [length.to_le_bytes().to_vec(), noise(64)].concat()));
    }
    all
}

fn connect(address: &str) -> TcpStream {
    let stream = TcpStream::connect(address).expect("the server listens");
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream.set_write_timeout(Some(PATIENCE)).unwrap();
    stream
}

/// Waits until the server closes the connection.
#[track_caller]
fn wait_for_close(mut stream: TcpStream, what: &str) {
    // `copy` retries reads that a signal interrupts.
    match io::copy(&mut stream, &mut io::sink()) {
        Ok(_) => {}
        Err(error) if error.kind() == io::ErrorKind::ConnectionReset => {}
        Err(error) => panic!("after {what} the connection is still open: {error}"),
    }
}

#[test]
fn connections_with_another_protocol_are_closed() {
    let mut cluster = Cluster::start_with(1, &["--handshake-timeout", "1s"]);
    let address = cluster.address(1);
    let ctl = cluster.ctl();
    ctl.run(&["set", "k", "v"]).done();
    for (what, bytes) in foreign_bytes() {
        // One closes its side, and one stays silent until the handshake timeout.
        for closes in [true, false] {
            let mut stream = connect(&address);
            // The server may close the connection first.
            let _ = stream.write_all(&bytes);
            if closes {
                let _ = stream.shutdown(Shutdown::Write);
            }
            wait_for_close(stream, what);
        }
        assert!(cluster.node(1).is_running(), "{what} ended the server");
        assert_eq!(ctl.run(&["get", "k"]).done()["value"], json!("v"), "after {what}");
    }
}

#[test]
fn a_frame_length_of_4_gib_allocates_nothing() {
    let mut cluster = Cluster::start(1);
    let address = cluster.address(1);
    cluster.ctl().run(&["set", "k", "v"]).done();
    let before = cluster.node(1).resident_bytes();
    let claim = [u32::MAX.to_le_bytes().to_vec(), vec![0xFF; 60]].concat();
    let open: Vec<TcpStream> = (0..200)
        .map(|_| {
            let mut stream = connect(&address);
            let _ = stream.write_all(&claim);
            stream
        })
        .collect();
    for stream in open {
        wait_for_close(stream, "a length of 4 GiB");
    }
    cluster.ctl().run(&["set", "k", "w"]).done();
    let grown = cluster.node(1).resident_bytes().saturating_sub(before);
    assert!(grown < 32 << 20, "200 lengths of 4 GiB cost {grown} bytes");
}

#[test]
fn silent_connections_do_not_block_clients() {
    let mut cluster = Cluster::start_with(1, &["--handshake-timeout", "1s"]);
    let address = cluster.address(1);
    let before = cluster.node(1).resident_bytes();
    let idle: Vec<TcpStream> = (0..300).map(|_| connect(&address)).collect();
    cluster.ctl().run(&["set", "k", "v"]).done();

    // The time for the handshake begins with the first byte.
    idle.iter().for_each(|mut stream| stream.write_all(b"r").unwrap());
    for stream in idle {
        wait_for_close(stream, "silence");
    }
    let grown = cluster.node(1).resident_bytes().saturating_sub(before);
    assert!(grown < 32 << 20, "300 silent connections cost {grown} bytes");
}
