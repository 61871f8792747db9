//! The key-value store and the data of Redis clients share the default quota.

use raftd_tests::http::scrape;
use raftd_tests::patience::until;
use raftd_tests::{Cluster, Redis};

use super::STEADY;

/// A budget with a small quota, which the process itself is far from using up.
const MEMORY: [&str; 2] = ["--memory", "192MiB"];
const QUOTA_BYTES: f64 = (25 << 20) as f64;
/// 26 such values fit into the quota.
const VALUE_BYTES: usize = 1_000_000;

/// Returns whether the key-value store had room for the value.
fn set_native(cluster: &Cluster, number: usize) -> bool {
    let ctl = cluster.ctl().with("--timeout", "60s");
    let answer = ctl.run_with_input(&["set", &format!("key/{number}"), "-"], &vec![b'v'; VALUE_BYTES]);
    assert!(answer.code == 0 || answer.text().contains("quota exceeded"), "{answer:?}");
    answer.code == 0
}

/// Returns whether Redis had room for the value.
fn set_redis(redis: &mut Redis, number: usize) -> bool {
    redis.send(&["SET", &format!("key/{number}"), &"v".repeat(VALUE_BYTES)]).unwrap();
    let reply = redis.receive().unwrap();
    assert!(reply == "OK" || reply.starts_with("OOM"), "{reply}");
    reply == "OK"
}

fn wait_for_store_quota(cluster: &Cluster, is_wanted: impl Fn(f64) -> bool) {
    until(|| scrape(&cluster.address(1))["raftd_server_quota_backend_bytes"], |bytes| is_wanted(*bytes));
}

#[test]
fn each_store_gets_what_the_other_leaves_and_replicas_agree() {
    let cluster = Cluster::start_with(2, &[MEMORY, STEADY].concat());
    let leader = cluster.address(cluster.leader());
    let mut redis = Redis::ready(&leader);
    assert_eq!(redis.ask("CONFIG GET maxmemory"), format!("maxmemory {QUOTA_BYTES}"));

    assert!((0..23).all(|number| set_redis(&mut redis, number)));
    wait_for_store_quota(&cluster, |bytes| bytes < 3.5e6);
    let stored = (0..4).take_while(|number| set_native(&cluster, *number)).count();
    assert_eq!(stored, 3);
    assert!(set_native(&cluster, 0), "an overwrite needs no room");

    let metrics = scrape(&leader);
    let store_bytes = metrics["raftd_mvcc_db_total_size_in_bytes"];
    assert_eq!(metrics["raftd_redis_quota_bytes"], QUOTA_BYTES - store_bytes);
    assert!(redis.ask("INFO memory").contains(&format!("maxmemory:{}\r", QUOTA_BYTES - store_bytes)));
    let shared = |name| metrics[&format!(r#"{name}{{limit="shared_quota_bytes"}}"#)];
    assert_eq!(shared("raftd_limit"), QUOTA_BYTES);
    assert_eq!(shared("raftd_limit_used"), store_bytes + metrics["raftd_redis_data_bytes"]);

    // As in Redis, the write that crosses the quota is accepted.
    set_redis(&mut redis, 23);
    assert!(!set_redis(&mut redis, 24));
    cluster.ctl_of(cluster.leader()).run(&["del", "--prefix", "key/"]).done();
    assert!(set_redis(&mut redis, 24));

    assert_eq!(redis.ask("FLUSHALL"), "OK");
    wait_for_store_quota(&cluster, |bytes| bytes == QUOTA_BYTES);
    cluster.common_hash();
}

#[test]
fn explicit_quotas_ignore_the_other_store() {
    let mut cluster = Cluster::start_with(1, &[MEMORY, ["--quota-bytes", "2MiB"], ["--redis-quota", "27MiB"]].concat());
    let mut redis = Redis::ready(&cluster.address(1));
    assert!((0..3).all(|number| set_redis(&mut redis, number)));
    assert_eq!([0, 1, 2].map(|number| set_native(&cluster, number)), [true, true, false]);
    assert_eq!(redis.ask("CONFIG GET maxmemory"), format!("maxmemory {}", 27 << 20));

    cluster.node(1).wait_for_log("the cluster's quota is 29 MiB");
}
