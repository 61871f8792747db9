//! Clients that give up while a node is paused. What they leave behind must not run.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};

use raftd_tests::http::{get, scrape};
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::{Cluster, Redis};

use super::{STEADY, roles};

const SET: &str = "*3\r\n$3\r\nSET\r\n$3\r\nold\r\n$1\r\n1\r\n";
const PUT: &str = "PUT /kv/old HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n1";

/// To a server, this is a closed connection. But the test can still see what becomes of it.
fn send_and_close(address: &str, request: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream.write_all(request.as_bytes()).unwrap();
    stream.shutdown(Shutdown::Write).unwrap();
    stream
}

fn reply_on(mut stream: TcpStream) -> String {
    let mut reply = String::new();
    // A reset is an end too.
    let _ = stream.read_to_string(&mut reply);
    reply
}

fn wait_for_abandoned(address: &str, count: f64) {
    let closed = || scrape(address).remove(r#"raftd_redis_closed_connections_total{reason="abandoned"}"#);
    until(closed, |closed| *closed == Some(count));
}

#[test]
fn a_follower_that_was_paused_runs_nothing_for_closed_connections() {
    let mut cluster = Cluster::start_with(3, &STEADY);
    let (leader, follower) = roles(&cluster);
    let address = cluster.address(follower);
    let [mut leaving, mut staying] = [(); 2].map(|()| Redis::ready(&address));
    let mut other = Redis::ready(&cluster.address(leader));

    cluster.node(follower).pause();
    assert_eq!(other.ask("BLPOP nothing 0.7"), "nil");
    leaving.send(&["SET", "old", "1"]).unwrap();
    drop(leaving);
    staying.send(&["INCR", "n"]).unwrap();
    let closed = [SET, PUT].map(|request| send_and_close(&address, request));
    assert_eq!(other.ask("BLPOP nothing 0.1"), "nil");
    cluster.node(follower).resume();

    assert_eq!(closed.map(reply_on), ["", ""]);
    assert_eq!([staying.receive().unwrap(), staying.ask("GET old")], ["1", "nil"]);
    assert_eq!(get(&address, "/kv/old").unwrap().0, 404);
    cluster.node(follower).wait_for_log("this process was paused");

    until(|| reply_on(send_and_close(&address, SET)), |reply| reply == "+OK\r\n");
    until(|| reply_on(send_and_close(&address, PUT)), |reply| reply.starts_with("HTTP/1.1 20"));
}

#[test]
fn no_job_goes_to_a_worker_that_may_have_left_while_the_leader_was_paused() {
    let mut cluster = Cluster::start_with(3, &STEADY);
    let (leader, follower) = roles(&cluster);
    let [mut idle, mut reader, mut unheard] = [(); 3].map(|()| Redis::ready(&cluster.address(leader)));
    let [mut producer, mut gone, mut staying] = [(); 3].map(|()| Redis::ready(&cluster.address(follower)));
    for worker in [&mut unheard, &mut gone, &mut staying] {
        worker.send(&["BLMOVE", "jobs", "active", "LEFT", "LEFT", "0"]).unwrap();
    }
    reader.send(&["XREAD", "BLOCK", "0", "STREAMS", "news", "0"]).unwrap();
    producer.wait_for_info("blocked_clients:4");

    cluster.node(leader).pause();
    drop(gone);
    assert_eq!(producer.ask("BLPOP nothing 0.1"), "nil");
    assert_eq!([producer.ask("RPUSH jobs a b c"), producer.ask("XADD news 1 f v")], ["3", "1-0"]);
    assert_eq!(staying.receive().unwrap(), "a");
    wait_for_abandoned(&cluster.address(follower), 1.0);
    cluster.node(leader).resume();

    assert!(unheard.receive().is_err());
    wait_for_abandoned(&cluster.address(leader), 1.0);
    assert_eq!([reader.receive().unwrap(), idle.ask("LRANGE jobs 0 -1")], ["news 1-0 f v", "b c"]);
}
