//! No acknowledged write is lost when nodes fail.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

use raftd_tests::patience::until;
use raftd_tests::{Cluster, Redis};

use super::{STEADY, insist, roles};

#[test]
fn no_acknowledged_job_is_lost_while_leaders_are_killed() {
    let mut cluster = Cluster::start_with(3, &["--snapshot-threshold", "16KiB", "--segment-size", "64KiB"]);
    let (address, enqueued, last) = (cluster.address(1), AtomicU64::new(0), AtomicU64::new(u64::MAX));
    let done: BTreeSet<u64> = std::thread::scope(|scope| {
        scope.spawn(|| {
            let mut producer = Redis::ready(&address);
            while enqueued.load(Ordering::SeqCst) < last.load(Ordering::SeqCst) {
                insist(&mut producer, &address, &format!("RPUSH jobs {}", enqueued.load(Ordering::SeqCst)))
                    .parse::<u64>()
                    .unwrap();
                enqueued.fetch_add(1, Ordering::SeqCst);
            }
            insist(&mut producer, &address, "RPUSH jobs end");
        });
        let worker = scope.spawn(|| {
            let mut worker = Redis::ready(&address);
            std::iter::from_fn(|| insist(&mut worker, &address, "BLPOP jobs 0")["jobs ".len()..].parse().ok()).collect()
        });
        for _ in 0..6 {
            let before = enqueued.load(Ordering::SeqCst);
            until(|| (cluster.leader(), enqueued.load(Ordering::SeqCst)), |(_, count)| *count > before + 100);
            let leader = cluster.leader();
            cluster.node(leader).kill();
            cluster.node(leader).start();
        }
        last.store(0, Ordering::SeqCst);
        worker.join().unwrap()
    });
    assert_eq!(done, (0..enqueued.into_inner()).collect());
}

#[test]
fn a_job_whose_reply_dies_with_the_relaying_node_is_pushed_back() {
    let mut cluster = Cluster::start_with(3, &STEADY);
    let (_, follower) = roles(&cluster);
    let (mut worker, other) = (Redis::ready(&cluster.address(follower)), cluster.address(follower % 3 + 1));
    let mut producer = Redis::ready(&other);
    worker.send(&["BRPOP", "jobs", "0"]).unwrap();
    producer.wait_for_info("blocked_clients:1");
    cluster.node(follower).pause();
    insist(&mut producer, &other, "LPUSH jobs first second");
    cluster.node(follower).kill();
    assert!(worker.receive().is_err());
    until(|| Redis::ready(&other).ask("LRANGE jobs 0 -1"), |jobs| jobs == "second first");
}

#[test]
fn sentinel_names_the_leader_and_scripts_and_deadlines_outlast_it() {
    let mut cluster = Cluster::start_with(3, &[STEADY, ["--redis-master-name", "jobs"]].concat());
    let (leader, follower) = roles(&cluster);
    let address = cluster.address(follower);
    let mut redis = Redis::ready(&address);
    redis.send(&["SCRIPT", "LOAD", "return redis.call('EXPIRETIME', 'login')"]).unwrap();
    let digest = redis.receive().unwrap();
    assert_eq!(redis.ask("SET login 1 EXAT 9999999999"), "OK");
    cluster.node(leader).kill();
    assert_eq!(insist(&mut redis, &address, &format!("EVALSHA {digest} 0")), "9999999999");
    let named = || Redis::ready(&address).ask("SENTINEL get-master-addr-by-name jobs").replace(' ', ":");
    until(|| (named(), cluster.address(cluster.leader())), |(named, leader)| named == leader);
}

#[test]
fn a_leader_without_a_majority_answers_neither_a_write_nor_a_read() {
    let mut cluster = Cluster::start_with(3, &STEADY);
    let (leader, _) = roles(&cluster);
    let address = cluster.address(leader);
    let (mut writer, mut reader) = (Redis::ready(&address), Redis::ready(&address));
    for id in cluster.ids().into_iter().filter(|id| *id != leader) {
        cluster.node(id).kill();
    }
    assert!(reader.try_ask("GET key").is_err() && writer.try_ask("SET key 1").is_err());
    until(
        || Redis::connect(&address).unwrap().try_ask("PING").ok(),
        |reply| reply.as_ref().is_some_and(|reply| reply.starts_with("LOADING raftd has no leader")),
    );
}

#[test]
fn only_with_their_own_setting_reads_trust_the_lease_and_ping_fails_either_way() {
    for (setting, expected) in [("--redis-lease-reads=true", Some("1")), ("--redis-lease-reads=false", None)] {
        let mut cluster = Cluster::start_with(3, &[&STEADY[..], &["--read-lease", "5s", setting]].concat());
        let (leader, _) = roles(&cluster);
        let mut redis = Redis::ready(&cluster.address(leader));
        assert_eq!([redis.ask("SET key 1"), redis.ask("GET key")], ["OK", "1"]);
        for id in cluster.ids().into_iter().filter(|id| *id != leader) {
            cluster.node(id).kill();
        }
        assert_eq!(redis.try_ask("GET key").ok().as_deref(), expected, "{setting}");
        let ping = || Redis::connect(&cluster.address(leader)).unwrap().try_ask("PING").ok();
        until(ping, |reply| reply.as_deref() != Some("PONG"));
    }
}
