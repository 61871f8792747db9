//! A local read may be stale, but a node that has no state yet does not answer it.

use raftd_tests::{Cluster, Ctl};

use crate::operations::probes_and_metrics::until;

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
