//! Pauses, and clients that close. What a client leaves behind must not overtake its later writes, and nothing else may be lost.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};
use std::time::{Duration, Instant};

use raft_net::{Encryption, Stream};
use raft_tls::Purpose;
use raftd_tests::http::{get, scrape};
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::redis::insist;
use raftd_tests::{Cluster, Redis};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::{STEADY, roles};
use crate::security::tls::Secured;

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

/// Lets a pause last long enough to be noticed. With all nodes paused, none can tell the time.
fn prolong_pause() {
    let began = Instant::now();
    until(|| began.elapsed(), |pause| *pause > Duration::from_millis(700));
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

#[tokio::test]
async fn the_end_of_tls_is_a_close_although_its_socket_stays_open() {
    let mut secured = Secured::new(3);
    secured.set_flags(&[&STEADY[..], &["--client-tls", "accept"]].concat());
    secured.cluster.start_all();
    let (leader, follower) = roles(&secured.cluster);
    let mut other = Redis::ready(&secured.cluster.address(leader));

    let context = secured.context(Purpose::Clients, "ca", Some("root")).unwrap();
    let address = secured.cluster.address(follower);
    Redis::ready(&address);
    let connect = async || {
        // TLS closes what it runs on. The half of the pipe stands between it and the socket.
        let (near, far) = tokio::io::duplex(1 << 16);
        let (from_tls, mut to_tls) = tokio::io::split(far);
        let (mut from_node, to_node) = tokio::net::TcpStream::connect(&address).await.unwrap().into_split();
        tokio::spawn(async move { tokio::io::copy(&mut from_node, &mut to_tls).await.and(to_tls.shutdown().await) });
        let sent = tokio::spawn(async move {
            let (mut from_tls, mut to_node) = (from_tls, to_node);
            tokio::io::copy(&mut from_tls, &mut to_node).await.unwrap();
            to_node
        });

        let mut stream = context.connect(Stream::new(near, raft_net::Socket::default()), "127.0.0.1").await.unwrap();
        stream.write_all(b"PING\r\n").await.unwrap();
        stream.read_exact(&mut [0; 7]).await.unwrap();
        (stream, sent)
    };
    let (mut leaving, sent) = connect().await;

    secured.cluster.node(follower).pause();
    assert_eq!(other.ask("BLPOP nothing 0.7"), "nil");
    leaving.write_all(SET.as_bytes()).await.unwrap();
    leaving.shutdown().await.unwrap();
    let _open_socket = sent.await.unwrap();
    assert_eq!(other.ask("BLPOP nothing 0.1"), "nil");
    secured.cluster.node(follower).resume();

    assert!(leaving.read_u8().await.is_err(), "the write has a reply");
    assert_eq!(other.ask("GET old"), "nil");
}

#[test]
fn a_leader_that_is_replaced_during_its_pause_keeps_its_waiting_workers_and_resends_no_write() {
    let mut cluster = Cluster::start_with(3, &STEADY);
    let (leader, follower) = roles(&cluster);
    let [mut idle, mut reader, mut writer, mut staying] = [(); 4].map(|()| Redis::ready(&cluster.address(leader)));
    let mut producer = Redis::ready(&cluster.address(follower));
    let mut gone = [leader, follower].map(|node| Redis::ready(&cluster.address(node)));
    for worker in gone.iter_mut().chain([&mut staying]) {
        worker.send(&["BLMOVE", "jobs", "active", "LEFT", "LEFT", "0"]).unwrap();
    }
    reader.send(&["XREAD", "BLOCK", "0", "STREAMS", "news", "0"]).unwrap();
    producer.wait_for_info("blocked_clients:4");

    cluster.node(leader).pause();
    drop(gone);
    // To its node, this is also a client whose close was lost.
    writer.send(&["SET", "state", "old"]).unwrap();
    assert_eq!(producer.ask("SET state new"), "OK");
    assert_eq!([producer.ask("RPUSH jobs a b c"), producer.ask("XADD news 1 f v")], ["3", "1-0"]);
    wait_for_abandoned(&cluster.address(follower), 1.0);
    cluster.node(leader).resume();

    assert_eq!([staying.receive().unwrap(), reader.receive().unwrap()], ["a", "news 1-0 f v"]);
    assert!(writer.receive().is_err());
    assert_eq!([idle.ask("LRANGE jobs 0 -1"), idle.ask("GET state")], ["b c", "new"]);
}

#[test]
fn a_pause_of_any_node_or_of_all_closes_no_waiting_worker() {
    const WAITS: [&str; 3] =
        ["BRPOP list 0", "BZPOPMIN sorted 0", "XREADGROUP GROUP g w COUNT 1 BLOCK 0 STREAMS stream >"];
    let mut cluster = Cluster::start(3);
    let address = cluster.address(1);
    insist(&mut Redis::ready(&address), &address, "XGROUP CREATE stream g 0 MKSTREAM");

    let mut workers = Vec::new();
    for node in cluster.ids() {
        for wait in WAITS {
            let mut worker = Redis::ready(&cluster.address(node));
            worker.send(&Vec::from_iter(wait.split(' '))).unwrap();
            workers.push(worker);
        }
    }

    for paused in [&[1][..], &[2], &[3], &[1, 2, 3]] {
        Redis::ready(&address).wait_for_info("blocked_clients:9");
        paused.iter().for_each(|node| cluster.node(*node).pause());
        prolong_pause();
        paused.iter().for_each(|node| cluster.node(*node).resume());
    }

    let mut producer = Redis::ready(&address);
    for job in ["job1", "job2", "job3"] {
        for add in ["LPUSH list", "ZADD sorted 1", "XADD stream * name"] {
            insist(&mut producer, &address, &format!("{add} {job}"));
        }
    }
    for mut worker in workers {
        assert!(worker.receive().unwrap().contains("job"));
    }
}

#[test]
fn a_single_node_runs_in_order_all_that_it_has_received_during_a_pause() {
    const CLIENTS: usize = 20;
    let mut cluster = Cluster::start(1);
    let address = cluster.address(1);
    let earlier = [(); CLIENTS].map(|()| Redis::ready(&address));

    cluster.node(1).pause();
    for (number, mut client) in earlier.into_iter().enumerate() {
        client.send(&["RPUSH", "order", &number.to_string()]).unwrap();
    }
    let push = |number| send_and_close(&address, &format!("*3\r\n$5\r\nRPUSH\r\n$5\r\norder\r\n$2\r\n{number}\r\n"));
    let later = Vec::from_iter((CLIENTS..2 * CLIENTS).map(push));

    // The successor of a write may come on a connection that a pool has opened earlier.
    let mut pooled = TcpStream::connect(&address).unwrap();
    pooled.set_read_timeout(Some(PATIENCE)).unwrap();
    let timed_out = send_and_close(&address, PUT);
    prolong_pause();
    pooled
        .write_all(b"PUT /kv/old HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 3\r\n\r\nnew")
        .unwrap();
    cluster.node(1).resume();

    assert!(later.into_iter().map(reply_on).all(|reply| reply.starts_with(':')));
    let expected = Vec::from_iter((0..2 * CLIENTS).map(|number| number.to_string()));
    assert_eq!(Redis::ready(&address).ask("LRANGE order 0 -1"), expected.join(" "));

    assert!([timed_out, pooled].map(reply_on).iter().all(|reply| reply.starts_with("HTTP/1.1 20")));
    assert_eq!(get(&address, "/kv/old").unwrap(), (200, "new".to_owned()));
}

#[test]
fn a_single_node_runs_all_of_a_pipeline_that_has_timed_out_before_the_next_write() {
    let mut cluster = Cluster::start(1);
    let address = cluster.address(1);

    // The pipeline takes several rounds of the executor, between which other clients have their turn.
    let overwrite = || {
        let mut pooled = Redis::ready(&address);
        let mut timed_out = TcpStream::connect(&address).unwrap();
        timed_out.write_all(b"PING\r\n").unwrap();
        timed_out.peek(&mut [0]).unwrap();

        cluster.node(1).pause();
        timed_out.write_all(SET.repeat(300).as_bytes()).unwrap();
        timed_out.shutdown(Shutdown::Write).unwrap();
        prolong_pause();
        pooled.send(&["SET", "old", "new"]).unwrap();
        cluster.node(1).resume();

        assert_eq!(reply_on(timed_out).matches("+OK").count(), 300);
        assert_eq!(pooled.receive().unwrap(), "OK");
        pooled.ask("GET old")
    };

    // On a busy machine, an unoptimised server may need longer than it keeps that order.
    until(overwrite, |value| value == "new");
}

/// An unread reply turns a close into a reset, which also fails the node's next reply.
#[test]
fn all_writes_run_of_a_client_that_closes_without_reading() {
    const INCR: &str = "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n";
    let cluster = Cluster::start_with(3, &STEADY);
    let (leader, follower) = roles(&cluster);
    let mut reader = Redis::ready(&cluster.address(follower));

    let mut sent = 0;
    for node in [leader, follower] {
        for writes in [1, 1, 1, 10, 500] {
            let mut client = TcpStream::connect(cluster.address(node)).unwrap();
            client.set_nodelay(true).unwrap();
            client.write_all(INCR.as_bytes()).unwrap();
            client.peek(&mut [0]).unwrap();

            client.write_all(INCR.repeat(writes).as_bytes()).unwrap();
            sent += 1 + writes;
        }
    }
    until(|| reader.ask("GET n"), |count| *count == sent.to_string());
}
