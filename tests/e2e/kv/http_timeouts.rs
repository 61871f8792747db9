//! HTTP/1.1 clients that close their connections while their writes wait for a turn.

use std::io::{ErrorKind, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::time::Duration;

use raftd_tests::Cluster;
use raftd_tests::http::{get, scrape};
use raftd_tests::patience::{PATIENCE, until};

/// So large that only the first write leaves the queue while nothing is committed.
const VALUE_BYTES: usize = 1_000_000;
const CLIENT_TIMEOUT: Duration = Duration::from_secs(2);

fn send_put(address: &str, key: &str) -> TcpStream {
    let head = format!("PUT /kv/{key} HTTP/1.1\r\nHost: {address}\r\nContent-Length: {VALUE_BYTES}\r\n\r\n");
    let mut stream = TcpStream::connect(address).unwrap();
    stream.write_all(&[head.as_bytes(), &vec![b'v'; VALUE_BYTES]].concat()).unwrap();
    stream
}

/// It counts them by their size, since the node also has small writes of its own.
fn wait_for_pending_writes(address: &str, count: usize) {
    let pending_bytes = || scrape(address)[r#"raftd_limit_used{limit="pending_write_bytes"}"#] as usize;
    until(pending_bytes, |bytes| bytes / VALUE_BYTES == count);
}

fn response_of(mut stream: TcpStream) -> String {
    let mut response = String::new();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream.read_to_string(&mut response).unwrap();
    response
}

#[test]
fn a_waiting_write_is_withdrawn_if_its_client_times_out_but_not_if_it_closes_at_once() {
    let mut cluster = Cluster::start_with(3, &["--election-timeout", "10s..20s"]);
    cluster.wait_for_feature_level();
    let leader = cluster.leader();
    let followers = Vec::from_iter(cluster.ids().into_iter().filter(|id| *id != leader));

    for (node, paused) in [(leader, followers.clone()), (followers[0], vec![leader])] {
        let address = cluster.address(node);
        cluster.ctl_of(node).run(&["set", "ready", "1"]).done();
        paused.iter().for_each(|id| cluster.node(*id).pause());

        let in_flight = send_put(&address, &format!("in-flight-{node}"));
        wait_for_pending_writes(&address, 1);
        let prompt = send_put(&address, &format!("prompt-{node}"));
        prompt.shutdown(Shutdown::Write).unwrap();
        let mut late = send_put(&address, &format!("late-{node}"));
        wait_for_pending_writes(&address, 3);

        late.set_read_timeout(Some(CLIENT_TIMEOUT)).unwrap();
        assert_eq!(late.read(&mut [0]).unwrap_err().kind(), ErrorKind::WouldBlock);
        late.shutdown(Shutdown::Write).unwrap();
        assert_eq!(response_of(late), "");
        wait_for_pending_writes(&address, 2);

        // It has left as late, but its write cannot be taken back.
        drop(in_flight);
        paused.iter().for_each(|id| cluster.node(*id).resume());
        assert!(response_of(prompt).starts_with("HTTP/1.1 20"));

        for (key, status) in [("in-flight", 200), ("prompt", 200), ("late", 404)] {
            assert_eq!(get(&address, &format!("/kv/{key}-{node}")).unwrap().0, status, "{key} at node {node}");
        }
    }
}
