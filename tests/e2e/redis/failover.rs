//! No acknowledged write is lost when nodes fail.

use raftd_tests::patience::until;
use raftd_tests::redis::insist;
use raftd_tests::{Cluster, Redis};

use super::{STEADY, roles};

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
        // Only an entry after this configuration gives a lease.
        cluster.node(leader).wait_for_log("leases of 5000 ms");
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
