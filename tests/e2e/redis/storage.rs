//! The data of Redis clients is in the log, in snapshots and in backups.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use raftd_tests::patience::until;
use raftd_tests::{Cluster, Node, Redis, http, raftd};
use serde_json::Value;

use super::{STEADY, roles};

const CONTENTS: &str = "return {redis.call('LRANGE', 'list', 0, -1), redis.call('HGETALL', 'hash'), \
     redis.call('ZRANGE', 'zset', 0, -1, 'WITHSCORES'), redis.call('XRANGE', 'stream', '-', '+'), redis.call('STRLEN', 'long')}";
const EXPECTED: &str = "a b f v m 1.5 1-1 f v 2000001";

fn fill(redis: &mut Redis) {
    for request in
        ["RPUSH list a b", "HSET hash f v", "ZADD zset 1.5 m", "XADD stream 1-1 f v", "SETRANGE long 2000000 x"]
    {
        assert!(!redis.ask(request).starts_with("ERR"));
    }
}

#[track_caller]
pub(super) fn tool(words: &[&str]) -> String {
    let output = raftd().args(words).output().unwrap();
    assert!(output.status.success(), "{}", output.stderr.escape_ascii());
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn a_cluster_writes_nothing_for_redis_before_its_first_client() {
    let mut cluster = Cluster::start(1);
    let data = cluster.node(1).data().to_str().unwrap().to_owned();
    cluster.node(1).wait_for_log(&format!("feature level {}", kv_store::FEATURE_LEVEL));
    cluster.ctl().run(&["set", "native", "1"]).done();
    cluster.node(1).terminate();
    assert!(!(tool(&["log", "--data-dir", &data]) + &tool(&["replay", "--data-dir", &data])).contains("redis"));

    cluster.node(1).start();
    let mut redis = Redis::ready(&cluster.address(1));
    assert_eq!([redis.ask("MSET a 1 b 2"), redis.ask("GET a"), redis.ask("BLPOP none 0.01")], ["OK", "1", "nil"]);
    cluster.node(1).terminate();
    let log = tool(&["log", "--data-dir", &data]);
    let entries: Vec<_> = log.lines().filter_map(|line| Some(line.split_once("op=redis")?.1)).collect();

    // The size depends on the gateway's random ID.
    let ["_begin", batch] = entries[..] else { panic!("{entries:?}") };
    assert!(batch.starts_with(" epoch=1 part=1 bytes="), "{batch}");
    assert!(batch.ends_with(r#" puts=2 deletes=0 changed="redis/0/a" changed="redis/0/b""#), "{batch}");
}

#[test]
fn a_node_that_was_away_gets_the_data_in_a_snapshot() {
    let mut cluster =
        Cluster::start_with(3, &[STEADY, ["--snapshot-threshold", "64KiB"], ["--segment-size", "64KiB"]].concat());
    let (leader, follower) = roles(&cluster);
    Redis::ready(&cluster.address(follower));
    cluster.node(follower).kill();
    let mut redis = Redis::ready(&cluster.address(leader));
    fill(&mut redis);
    for round in 0..40 {
        assert_eq!(redis.ask(&format!("SET filler {}", format!("{round:03}").repeat(20_000))), "OK");
    }
    cluster.node(follower).start();
    let address = cluster.address(follower);
    until(
        || raftd_tests::http::scrape(&address).get("raftd_server_snapshots_installed_total").copied(),
        |count| *count >= Some(1.0),
    );
    cluster.ctl().transfer_leadership(Some(follower));
    assert_eq!(Redis::ready(&address).eval(CONTENTS), EXPECTED);
}

/// What `etcdctl snapshot save` gets.
fn snapshot_of_etcd(address: &str) -> Vec<u8> {
    let (_, responses) = http::post(address, "/v3/maintenance/snapshot", &[], "{}").unwrap();
    let blob = |line| {
        let response: Value = serde_json::from_str(line).unwrap();
        BASE64_STANDARD.decode(response["result"]["blob"].as_str().unwrap()).unwrap()
    };
    responses.lines().flat_map(blob).collect()
}

#[test]
fn every_backup_and_a_recovery_have_the_data() {
    let mut cluster = Cluster::start_with(1, &["--snapshot-threshold", "1MiB"]);
    fill(&mut Redis::ready(&cluster.address(1)));
    let [backup, of_etcd, old, new] =
        ["backup", "etcd.db", "n1", "n7"].map(|name| cluster.folder().join(name).to_str().unwrap().to_owned());
    cluster.ctl().run(&["backup", &backup]).done();
    std::fs::write(&of_etcd, snapshot_of_etcd(&cluster.address(1))).unwrap();
    cluster.node(1).terminate();
    let verified = tool(&["verify", "--data-dir", &old]);
    assert!(verified.contains("sound=true"));
    let replayed = tool(&["replay", "--data-dir", &old]);
    let (_, summary) = replayed.trim_end().split_once("redis_bytes").unwrap();
    assert!(summary.contains("redis_hash=") && summary.contains("redis_keys=5 redis_position="), "{summary}");
    assert!(verified.contains(summary), "{verified}");
    let unreadable = raftd().args(["replay", "--data-dir", &old, "get", "redis/0/list"]).output().unwrap();
    assert_eq!(unreadable.status.code(), Some(2), "it must not say that the key is missing");

    let (member, address) = (cluster.member(7), cluster.address(7));
    let restore = |file| ["restore", "--from", file, "--data-dir", &new];
    for words in [&restore(&backup)[..], &restore(&of_etcd), &["recover", "--data-dir", &old, "--into", &new, "--yes"]]
    {
        assert!(tool(&[words, &["--id", "7", "--cluster", &member]].concat()).contains(summary));
        let mut node = Node::new(cluster.folder(), 7, &["--listen", &address]);
        node.start();
        assert_eq!(Redis::ready(&address).eval(CONTENTS), EXPECTED);
        assert_eq!(Redis::ready(&address).ask("RPUSH list c"), "3");
        node.terminate();
        std::fs::remove_dir_all(&new).unwrap();
    }
}

#[test]
fn redis_clients_wait_for_their_feature_level() {
    let cluster = Cluster::start_with(1, &["--max-feature-level", "6"]);
    let reply = Redis::connect(&cluster.address(1)).unwrap().ask("SET a 1");
    assert!(reply.starts_with("LOADING Redis clients need feature level 7"), "{reply}");
}
