//! The feature level rises once every member supports it, and never falls.

use raftd_tests::Cluster;
use serde_json::{Value, json};

/// Starts or restarts a node with additional flags.
fn restart_with(cluster: &mut Cluster, id: u64, flags: &[&str]) {
    let (address, list) = (cluster.address(id), cluster.list().to_owned());
    let node = cluster.node(id);
    if node.is_running() {
        assert_eq!(node.terminate().code(), Some(0));
    }
    node.set_flags(&[&["--listen", &address, "--cluster", &list], flags].concat());
    node.start();
}

#[test]
fn one_member_can_hold_the_feature_level() {
    let (mut cluster, held) = (Cluster::new(3, &[]), ["--max-feature-level", "0"]);
    restart_with(&mut cluster, 2, &held);
    cluster.start_all();
    let ctl = cluster.ctl();
    let feature_level = || ctl.run(&["status"]).done()["feature_level"].clone();
    // Waits for a key to expire, because the leader compares the states only every ten seconds.
    let wait_for = |wanted: &dyn Fn(&Value) -> bool| {
        let mut found = (0..60).map(|_| {
            let set = ctl.run(&["set", "pause", "", "--ttl", "1s"]).done()["revision"].as_u64().unwrap();
            ctl.run(&["watch", "pause", "--from", &(set + 1).to_string(), "--count", "1"]);
            feature_level()
        });
        found.find(wanted).unwrap_or_else(|| panic!("{}", feature_level()))
    };
    cluster.leader();
    let by_node_2 = json!({"level": 0, "supported": 8, "blocked_by": [{"id": 2, "reason": "held"}]});
    wait_for(&|level| *level == by_node_2);
    let text = ctl.clone().with("--output", "text").run(&["status"]).text();
    assert!(text.contains("features level 0; level 8 is waiting for node 2 (held)\n"), "{text}");

    restart_with(&mut cluster, 2, &[]);
    wait_for(&|level| *level == json!({"level": 8, "supported": 8, "blocked_by": []}));

    // Levels never fall.
    restart_with(&mut cluster, 2, &held);
    cluster.node(2).wait_for_log("cannot hold the cluster at feature level 0: it is at 8");
    cluster.common_hash();
}
