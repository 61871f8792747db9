//! The loss of the leader, and of all nodes.

use raftd_tests::{Cluster, Ctl};
use serde_json::json;

#[test]
fn writes_continue_when_the_leader_is_killed() {
    let mut cluster = Cluster::start(3);
    let mut script = cluster.ctl().with("--timeout", "30s").script();
    let mut count = 0;
    for _ in 0..3 {
        let leader = cluster.leader();
        for _ in 0..20 {
            count += 1;
            assert_eq!(script.ask("incr n")["value"], json!(count));
        }
        cluster.node(leader).kill();
        for _ in 0..20 {
            count += 1;
            assert_eq!(script.ask("incr n")["value"], json!(count), "applied exactly once across the failover");
        }
        assert_ne!(cluster.leader(), leader);
        cluster.node(leader).start();
    }
    assert_eq!(script.finish(), 0);
    cluster.common_hash();
}

/// A former leader that does not know of its successor must not serve its old state (§6.4).
#[test]
fn a_resumed_leader_serves_no_stale_reads() {
    let mut cluster = Cluster::start(3);
    let old = cluster.leader();
    let others: Vec<String> = cluster.ids().into_iter().filter(|id| *id != old).map(|id| cluster.address(id)).collect();
    cluster.ctl().run(&["set", "k", "before"]).done();
    cluster.node(old).pause();
    let majority = Ctl::new(&others.join(",")).with("--timeout", "30s");
    majority.run(&["set", "k", "after"]).done();
    cluster.node(old).resume();
    let read = cluster.ctl_of(old).run(&["get", "k"]).done();
    assert_eq!(read["value"], json!("after"));
}

#[test]
fn a_crash_of_all_nodes_loses_nothing() {
    let mut cluster = Cluster::start(3);
    let mut script = cluster.ctl().script();
    for number in 0..200 {
        assert_eq!(script.ask(&format!("set key{number:03} {number}"))["ok"], json!(true));
    }
    drop(script);
    let before = cluster.common_hash();
    cluster.kill_all();
    cluster.start_all();
    cluster.leader();
    assert_eq!(cluster.common_hash(), before);
    let scan = cluster.ctl().run(&["scan", "key", "--limit", "500"]).done();
    assert_eq!(scan["items"].as_array().map(Vec::len), Some(200));
}
