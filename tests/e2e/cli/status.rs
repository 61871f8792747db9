//! `raftctl status`: roles, unreachable nodes, and why the leader changed.

use raftd_tests::{Cluster, Ctl};
use serde_json::{Value, json};

#[test]
fn status_shows_every_node_its_role_and_the_reason_for_the_election() {
    // Long election timeouts, so that a busy machine causes no other election.
    let patient = ["--election-timeout", "1s..2s", "--heartbeat-interval", "100ms"];
    let mut cluster = Cluster::start_with(3, &patient);
    let leader = cluster.leader();
    cluster.common_hash();
    let status = cluster.ctl().run(&["status"]).done();
    assert_eq!(status["leader"], json!(leader));
    assert_eq!(status["last_change"]["term"], status["term"]);
    assert!(status["last_change"]["reason"].as_str().is_some_and(|reason| !reason.is_empty()), "{status}");
    let nodes = status["nodes"].as_array().unwrap();
    assert_eq!(nodes.len(), 3);
    for node in nodes {
        let id = node["id"].as_u64().unwrap();
        assert_eq!(node["addr"], json!(cluster.address(id)));
        assert_eq!(node["role"], json!(if id == leader { "leader" } else { "follower" }), "{status}");
    }
    // Without a majority there is still a status, in which the other nodes are unreachable.
    let others: Vec<u64> = cluster.ids().into_iter().filter(|id| *id != leader).collect();
    for id in &others {
        cluster.node(*id).kill();
    }
    let status = cluster.ctl_of(leader).run(&["status"]).done();
    let gone = status["nodes"].as_array().unwrap().iter().find(|node| node["id"] == json!(others[0])).unwrap();
    assert_eq!((&gone["reachable"], gone.get("role")), (&json!(false), None));
}

/// The last change of leader: its term, its reason, and the line in the text output.
fn last_change(ctl: &Ctl) -> (Value, String, String) {
    let status = ctl.run(&["status"]).done();
    let text = ctl.clone().with("--output", "text").run(&["status"]).text();
    let changed = text.lines().find_map(|line| line.strip_prefix("changed  ")).unwrap_or_default().to_owned();
    let reason = status["last_change"]["reason"].as_str().unwrap_or_default().to_owned();
    (status["last_change"]["term"].clone(), reason, changed)
}

#[test]
fn status_shows_why_the_leader_changed() {
    // Long election timeouts, so that only the test changes the leader.
    let patient = ["--election-timeout", "1s..2s", "--heartbeat-interval", "100ms"];
    let mut cluster = Cluster::start_with(3, &patient);
    let ctl = cluster.ctl().with("--timeout", "30s");
    let old = cluster.leader();
    let to = cluster.ids().into_iter().find(|id| *id != old).unwrap();
    ctl.transfer_leadership(Some(to));
    cluster.common_hash();
    // Every node knows it.
    for asked in [cluster.ctl_of(1), cluster.ctl_of(2), cluster.ctl_of(3), ctl.clone()] {
        let (term, reason, changed) = last_change(&asked);
        assert_eq!(reason, format!("leadership transfer from n{old}"));
        assert_eq!(changed, format!("in term {term}: {reason}"));
    }

    cluster.node(to).kill();
    let left = cluster.leader();
    let (term, reason, changed) = last_change(&ctl);
    assert_eq!(reason, format!("n{left} heard from no leader"));
    assert_eq!(changed, format!("in term {term}: {reason}"));

    // Without a majority there is no leader, and the last change stays the same.
    let third = cluster.ids().into_iter().find(|id| ![to, left].contains(id)).unwrap();
    cluster.node(third).kill();
    let rejected = cluster.ctl_of(left).with("--timeout", "3s").run(&["get", "k"]);
    assert_eq!(rejected.code, 4, "{rejected:?}");
    assert_eq!(last_change(&ctl), (term, reason, changed));
    cluster.node(left).wait_for_log("no contact with a majority for ");
}
