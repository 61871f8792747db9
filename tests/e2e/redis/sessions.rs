//! Connections outlive the leader. None of these clients reconnects or repeats a command.

use raftd_tests::http::scrape;
use raftd_tests::patience::until;
use raftd_tests::shorthand::done;
use raftd_tests::{Cluster, Redis};

use super::{STEADY, roles};
use crate::security::users::{SECRET, password_file};

#[test]
fn a_connection_keeps_its_login_its_transaction_and_its_wait() {
    let mut cluster = Cluster::new(3, &[]);
    let password = password_file(&cluster, "one");
    cluster.set_flags(&[STEADY, ["--redis-password-file", &password]].concat());
    cluster.start_all();
    Redis::ready(&cluster.address(1));
    let leader = cluster.ctl().run(&["status"]).json()["leader"].as_u64().unwrap();
    let follower = leader % 3 + 1;
    let [mut producer, mut worker, mut stranger] = [(); 3].map(|()| Redis::ready(&cluster.address(follower)));

    for redis in [&mut producer, &mut worker] {
        assert_eq!([redis.ask(&format!("AUTH {SECRET}-one")), redis.ask("SELECT 2")], ["OK", "OK"]);
    }
    worker.send(&["BLPOP", "jobs", "0"]).unwrap();
    producer.wait_for_info("blocked_clients:1");
    assert_eq!([producer.ask("MULTI"), producer.ask("RPUSH jobs a b")], ["OK", "QUEUED"]);

    cluster.node(leader).kill();

    assert_eq!([producer.ask("EXEC"), worker.receive().unwrap()], ["2", "jobs a"]);
    assert!(producer.ask("CLIENT INFO").contains(" db=2 "));
    assert!(stranger.ask("LLEN jobs").starts_with("NOAUTH"));
}

#[test]
fn subscribers_on_every_node_miss_nothing_in_a_transfer() {
    let cluster = Cluster::start_with(3, &STEADY);
    publish_during(&cluster, &[1, 2, 3], "leader transfer".to_owned());
}

#[test]
fn subscribers_miss_nothing_when_the_leader_is_removed() {
    let cluster = Cluster::start_with(3, &STEADY);
    let (leader, follower) = roles(&cluster);
    publish_during(&cluster, &[follower, follower % 3 + 1], format!("member remove {leader}"));
}

fn publish_during(cluster: &Cluster, nodes: &[u64], command: String) {
    let mut subscribers = Vec::from_iter(nodes.iter().map(|id| Redis::ready(&cluster.address(*id))));
    for subscriber in &mut subscribers {
        assert_eq!(subscriber.ask("SUBSCRIBE news"), "subscribe news 1");
    }
    let mut publisher = Redis::ready(&cluster.address(nodes[0]));

    let ctl = cluster.ctl();
    let transfer = std::thread::spawn(move || done(&ctl, &command));
    for number in 0.. {
        let is_last = transfer.is_finished();
        assert_eq!(publisher.ask(&format!("PUBLISH news {number}")), nodes.len().to_string());
        for subscriber in &mut subscribers {
            assert_eq!(subscriber.receive().unwrap(), format!("message news {number}"));
        }
        if is_last {
            break;
        }
    }
    transfer.join().unwrap();
}

/// redis-py writes a whole pipeline before it reads.
#[test]
fn a_long_pipeline_is_served_or_closed_after_a_crash() {
    const REQUESTS: usize = 2_000;
    let mut cluster = Cluster::start_with(3, &STEADY);
    let (leader, follower) = roles(&cluster);
    let (key, value) = ("k".repeat(20_000), "v".repeat(12_000));
    let mut client = Redis::ready(&cluster.address(follower));
    assert_eq!(client.ask(&format!("SET {key} {value}")), "OK");

    let send_half = move |client: &mut Redis| (0..REQUESTS / 2).try_for_each(|_| client.send(&["GET", &key]));
    send_half(&mut client).unwrap();
    cluster.node(leader).kill();

    let rest = std::thread::spawn(move || {
        send_half(&mut client)?;
        (0..REQUESTS).try_for_each(|_| client.receive().map(|reply| assert!(reply == value)))
    });
    until(|| rest.is_finished(), |is_finished| *is_finished);
    let _served_or_closed = rest.join().unwrap();
    assert!(
        !scrape(&cluster.address(follower)).contains_key(r#"raftd_redis_closed_connections_total{reason="stalled"}"#)
    );
}

#[test]
fn without_a_next_leader_a_connection_is_closed_and_counted() {
    let mut cluster = Cluster::start(3);
    let mut idle = Redis::ready(&cluster.address(1));
    for id in [2, 3] {
        cluster.node(id).kill();
    }

    assert!(idle.receive().is_err());
    let closed =
        || scrape(&cluster.address(1)).get(r#"raftd_redis_closed_connections_total{reason="no_leader"}"#).copied();
    until(closed, |count| *count == Some(1.0));
}
