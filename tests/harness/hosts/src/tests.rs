//! The links apply to real sockets. Times are checked only from below, which no busy machine can break.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::time::{Duration, Instant};

use super::*;

const PORT: u16 = 7001;
/// Only to fail instead of hanging.
const PATIENCE: Option<Duration> = Some(Duration::from_secs(60));
/// The headers of IP and UDP.
const HEADER_BYTES: usize = 28;

/// The two ends of a connection from host 0 to host 1.
fn connect(hosts: &Hosts) -> (TcpStream, TcpStream) {
    let listener = hosts.on(1, || TcpListener::bind(address(1, 0))).unwrap();
    let client = hosts.on(0, || TcpStream::connect(listener.local_addr().unwrap())).unwrap();
    let (server, _) = listener.accept().unwrap();
    server.set_read_timeout(PATIENCE).unwrap();
    (client, server)
}

/// Sends packets of these sizes over `link`, and returns the sizes of those that arrive.
fn surviving_sizes(hosts: &Hosts, link: Link, sizes: &[usize]) -> Vec<usize> {
    let [sender, receiver] = [0, 1].map(|host| hosts.on(host, || UdpSocket::bind(address(host, PORT))).unwrap());
    receiver.set_read_timeout(PATIENCE).unwrap();
    hosts.set_links(&[0], &[1], link);
    for size in sizes {
        sender.send_to(&vec![0; size - HEADER_BYTES], address(1, PORT)).unwrap();
    }
    // Packets keep their order, so an empty one marks the end. There are many, because they may be lost too.
    for _ in 0..30 {
        sender.send_to(&[], address(1, PORT)).unwrap();
    }
    let lengths = std::iter::repeat_with(|| receiver.recv(&mut [0; 1_500]).unwrap());
    lengths.take_while(|length| *length > 0).map(|length| length + HEADER_BYTES).collect()
}

#[test]
fn a_handshake_takes_a_round_trip() {
    let Some(hosts) = Hosts::new_or_skip(2) else { return };
    let round_trip = Duration::from_millis(200);
    hosts.set_links(&[0], &[1], Link::with_round_trip(round_trip));
    let _listener = hosts.on(1, || TcpListener::bind(address(1, PORT))).unwrap();
    let began = Instant::now();
    hosts.on(0, || TcpStream::connect(address(1, PORT))).unwrap();
    assert!(began.elapsed() >= round_trip);
}

#[test]
fn a_transfer_cannot_exceed_the_rate_and_is_counted() {
    let Some(hosts) = Hosts::new_or_skip(2) else { return };
    hosts.set_links(&[0], &[1], Link { bits_per_second: Some(8_000_000), ..Link::PERFECT });
    let (mut client, mut server) = connect(&hosts);
    let began = Instant::now();
    std::thread::spawn(move || client.write_all(&vec![7; 500_000]).unwrap());
    assert_eq!(server.read_to_end(&mut Vec::new()).unwrap(), 500_000);
    assert!(began.elapsed() >= Duration::from_millis(500));
    assert!((500_000..750_000).contains(&hosts.carried_bytes(0, 1)), "{}", hosts.carried_bytes(0, 1));
    assert!(hosts.carried_bytes(1, 0) < 100_000, "only acknowledgements return");
}

#[test]
fn some_packets_are_lost() {
    let Some(hosts) = Hosts::new_or_skip(2) else { return };
    let survivors = surviving_sizes(&hosts, Link { loss_percent: 30, ..Link::PERFECT }, &[100; 50]).len();
    assert!((25..45).contains(&survivors), "{survivors}");
}

#[test]
fn only_packets_above_the_largest_are_dropped() {
    let Some(hosts) = Hosts::new_or_skip(2) else { return };
    let link = Link { largest_packet_bytes: Some(1_400), ..Link::PERFECT };
    assert_eq!(surviving_sizes(&hosts, link, &[100, 1_401, 1_400, 1_500]), [100, 1_400]);
}

#[test]
fn a_forgotten_connection_is_silent_and_others_work() {
    let Some(hosts) = Hosts::new_or_skip(2) else { return };
    let (mut forgotten_client, mut forgotten_server) = connect(&hosts);
    let [connection] = hosts.connections(0, 1)[..] else { panic!("one connection is open") };
    assert_eq!(forgotten_client.local_addr().unwrap(), connection.client.into());
    assert_eq!(hosts.connections(1, 0), []);
    hosts.forget(connection);
    forgotten_client.write_all(b"lost").unwrap();
    forgotten_server.write_all(b"lost").unwrap();

    // Packets keep their order, so those would have arrived before this handshake ends.
    let (client, mut server) = connect(&hosts);
    for mut end in [&forgotten_client, &forgotten_server] {
        end.set_nonblocking(true).unwrap();
        assert_eq!(end.read(&mut [0]).unwrap_err().kind(), ErrorKind::WouldBlock);
    }
    drop(client);
    assert_eq!(server.read(&mut [0]).unwrap(), 0);
    assert_eq!(hosts.connections(0, 1), [connection]);
}

#[test]
fn a_host_has_no_way_out_and_the_thread_returns_from_it() {
    let Some(hosts) = Hosts::new_or_skip(1) else { return };
    let namespace = || std::fs::read_link("/proc/thread-self/ns/net").unwrap();
    let own = namespace();
    assert_ne!(hosts.on(0, namespace), own);
    assert_eq!(namespace(), own);
    let routes = hosts.on(0, || Command::new("ip").arg("route").output()).unwrap().stdout;
    let routes = String::from_utf8(routes).unwrap();
    assert!(routes.starts_with("192.0.2.0/24 dev wan ") && routes.lines().count() == 1, "{routes}");
}
