//! Local reads: they need no majority and may be stale, but are monotonic within a session.

use raftd_tests::patience::until;
use raftd_tests::{Cluster, Ctl};
use serde_json::{Value, json};

fn read(endpoints: &[String], timeout: &str) -> serde_json::Value {
    Ctl::new(&endpoints.join(",")).with("--read", "local").with("--timeout", timeout).run(&["get", "k"]).json()
}

#[test]
fn a_node_without_a_state_sends_local_reads_elsewhere() {
    let mut cluster = Cluster::start(3);
    cluster.ctl_of(1).run(&["set", "k", "v"]).done();
    cluster.ctl_of(1).run(&["get", "k"]).done();
    [2, 3].into_iter().for_each(|id| cluster.node(id).kill());
    // One has its log but no snapshot, one was wiped, and one is new. None of them finds a quorum.
    std::fs::remove_dir_all(cluster.node(3).data()).unwrap();
    cluster.node(1).pause();
    cluster.add_joining_node(4);
    cluster.start_all();
    let addresses = [2, 3, 4].map(|id| cluster.address(id));
    for address in &addresses {
        let answer = until(
            || read(std::slice::from_ref(address), "500ms"),
            |answer| answer["ok"] == true || answer["error"] == "no_leader",
        );
        assert!(answer["message"].as_str().is_some_and(|message| message.contains("has no state yet")), "{answer}");
    }
    cluster.node(2).kill();
    cluster.node(1).resume();
    assert_eq!(read(&[4, 3, 1].map(|id| cluster.address(id)), "30s")["value"], "v");
}

#[test]
fn without_a_majority_only_local_reads_succeed() {
    let mut cluster = Cluster::start(3);
    cluster.ctl().run(&["set", "k", "v"]).done();
    cluster.common_hash();
    cluster.node(2).kill();
    cluster.node(3).kill();
    let short = cluster.ctl_of(1).with("--timeout", "2s");
    let write = short.run(&["set", "k", "w"]);
    assert_eq!(write.code, 4, "{write:?}");
    assert!(matches!(write.json()["error"].as_str(), Some("timeout" | "no_leader")), "{write:?}");
    assert_eq!(short.run(&["get", "k"]).code, 4);
    let local = short.clone().with("--read", "local").run(&["get", "k"]).done();
    assert_eq!(local["value"], json!("v"));
    // It starts an election every 300 ms at most, and logs that after 1 s, 10 s, 60 s, ..
    let logged = cluster.node(1).log_text().matches("election timed out without a majority").count();
    assert!((1..=5).contains(&logged), "{logged} lines");
    // The unacknowledged write may have been applied; the acknowledged one is not lost.
    cluster.start_all();
    cluster.leader();
    let value: Value = cluster.ctl().run(&["get", "k"]).done()["value"].clone();
    assert!(value == json!("v") || value == json!("w"), "{value}");
    cluster.common_hash();
}

#[test]
fn local_reads_of_a_session_are_monotonic() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let follower = cluster.ids().into_iter().find(|id| *id != leader).unwrap();
    let session = cluster.ctl_of(follower).with("--read", "local").with_switch("--keep-going").with("--timeout", "3s");
    let mut script = session.script();
    // A backup makes the follower take a snapshot, so it has a state after its restart.
    assert_eq!(script.ask("set k 0")["ok"], json!(true));
    assert_eq!(script.ask("get k")["value"], json!("0"));
    let backup = cluster.folder().join("backup");
    cluster.ctl_of(follower).with("--read", "local").run(&["backup", backup.to_str().unwrap()]).done();
    for value in 1..=20 {
        assert_eq!(script.ask(&format!("set k {value}"))["ok"], json!(true));
        assert_eq!(script.ask("get k")["value"], json!(value.to_string()), "read-your-writes");
    }
    // A restarted node does not know the commit index until there is a leader.
    for id in cluster.ids() {
        cluster.node(id).kill();
    }
    cluster.node(follower).start();
    let behind = script.ask("get k");
    assert_eq!((&behind["ok"], &behind["error"]), (&json!(false), &json!("timeout")), "{behind}");
    let message = behind["message"].as_str().unwrap();
    assert!(message.contains("at revision 1,") && message.contains("has already seen revision 21"), "{message}");
    let other = cluster.ctl_of(follower).with("--read", "local").run(&["get", "k"]);
    assert_eq!(other.json()["value"], json!("0"), "another session may read the older state");
    cluster.node(leader).start();
    cluster.leader();
    assert_eq!(script.ask("get k")["value"], json!("20"));
}
