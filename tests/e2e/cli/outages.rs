//! The errors of `raftctl` during real outages: each says what has happened to the cluster.

use raftd_tests::patience::until;
use raftd_tests::{Cluster, Ctl};
use serde_json::Value;

const GET: &[&str] = &["get", "a"];

/// Repeats a command until its message has all `parts`, because the nodes need a moment to notice an outage.
#[track_caller]
fn fails_with(ctl: &Ctl, words: &[&str], parts: &[&str]) -> Value {
    let ctl = ctl.clone().with("--timeout", "1s");
    let has_parts = |message: &str| parts.iter().all(|part| message.contains(part));
    until(|| ctl.run(words).json(), |answer| answer["message"].as_str().is_some_and(has_parts))
}

/// Restarts a node so that its connections to the others go to an address where no node listens.
fn misdirect(cluster: &mut Cluster, id: u64, peers: &[u64]) {
    let dial: Vec<String> = peers.iter().map(|peer| format!("{peer}={}", cluster.address(4))).collect();
    let (address, list) = (cluster.address(id), cluster.list().to_owned());

    let node = cluster.node(id);
    node.kill();
    node.set_flags(&["--listen", &address, "--cluster", &list, "--dial", &dial.join(",")]);
    node.start();
}

#[test]
fn a_lost_majority_is_counted_and_the_advice_works() {
    let mut cluster = Cluster::start(3);
    cluster.common_hash();
    cluster.node(1).kill();
    cluster.node(2).pause();

    let cause = "1 of 3 nodes responds, but a majority needs 2; no leader for at least ";
    let advice = format!("start or reconnect node 1 ({}) or node 2 ({})", cluster.address(1), cluster.address(2));
    let backup = cluster.folder().join("backup");
    for words in [GET, &["backup", backup.to_str().unwrap()], &["health"], &["member", "list"]] {
        fails_with(&cluster.ctl_of(3), words, &[cause, &advice]);
    }

    // On a busy machine, the timeout may end before the node's refusal arrives.
    let set = || fails_with(&cluster.ctl_of(3), &["set", "a", "1"], &[cause]);
    let write = until(set, |answer| answer["error"] != "timeout");
    assert_eq!(write["error"], "no_leader");
    assert_eq!(write["maybe_applied"], false);
    // The node has counted the seconds of the earlier commands.
    assert!(!write["message"].as_str().unwrap().contains("ms;"), "{write}");

    cluster.node(1).start();
    cluster.ctl_of(3).with("--timeout", "30s").run(&["set", "a", "1"]).done();
}

#[test]
fn a_learner_does_not_count_towards_the_majority() {
    let mut cluster = Cluster::start(2);
    cluster.add_joining_node(3).start();
    fails_with(&cluster.ctl_of(3), GET, &["node 3 has not joined a cluster yet"]);
    cluster.ctl().run(&["member", "add", &cluster.member(3)]).done();
    cluster.common_hash();

    cluster.node(1).kill();
    fails_with(&cluster.ctl(), GET, &["1 of 2 voters responds, but a majority needs 2"]);
    cluster.node(2).kill();
    fails_with(&cluster.ctl(), GET, &["0 of 2 voters respond", ") and node 2 ("]);
}

#[test]
fn a_new_cluster_needs_more_than_a_majority() {
    let mut cluster = Cluster::new(3, &[]);
    cluster.node(1).start();
    cluster.node(2).start();
    fails_with(&cluster.ctl_of(1), GET, &["has not formed yet: 2 of 3 nodes respond", "start node 3"]);
}

#[test]
fn broken_links_are_told_from_dead_nodes() {
    let mut cluster = Cluster::start(3);
    cluster.common_hash();
    misdirect(&mut cluster, 1, &[3]);
    misdirect(&mut cluster, 2, &[3]);
    misdirect(&mut cluster, 3, &[1, 2]);
    fails_with(&cluster.ctl_of(3), GET, &["the leader is node ", "but node 3 has had no contact with it"]);

    cluster.node(1).kill();
    fails_with(&cluster.ctl_of(3), GET, &["2 of 3 nodes respond, which is a majority", "check the links"]);
}

#[test]
fn a_dead_endpoint_says_nothing_about_the_other_nodes() {
    let mut cluster = Cluster::start(3);
    let ctl = cluster.ctl_of(1);
    cluster.node(1).kill();
    assert_eq!(fails_with(&ctl, GET, &["--endpoints names no other node"])["error"], "unavailable");
}

/// With a short timeout `raftctl` makes no diagnosis, so these are the words that every client gets.
#[test]
fn a_node_names_its_own_trouble() {
    let mut cluster = Cluster::start(2);
    cluster.node(1).kill();

    let ctl = cluster.ctl_of(2).with("--timeout", "400ms");
    until(|| ctl.run(GET).text(), |answer| answer.contains("no leader is known; check that a majority of the voters"));
}

/// Waits until `status` reports a cause with these words.
#[track_caller]
fn status_with(ctl: &Ctl, cause: &str) -> Value {
    until(|| ctl.run(&["status"]).done(), |status| status["problems"].to_string().contains(cause))
}

#[test]
fn status_ends_with_the_way_out_of_a_lost_majority_and_its_price() {
    let mut cluster = Cluster::start(3);
    cluster.common_hash();
    cluster.node(2).kill();
    until(|| cluster.ctl().run(&["status"]).done(), |status| status.get("problems").is_none());

    cluster.node(3).kill();
    let status = status_with(&cluster.ctl(), "1 of 3 nodes responds");
    assert!(status["problems"][0]["next_step"].as_str().unwrap().starts_with("start or reconnect node 2"), "{status}");

    // After a restart, the survivor knows of no more commits than the empty nodes do.
    cluster.node(1).kill();
    assert!(cluster.ctl().run(&["status"]).text().contains("; start the nodes"));
    cluster.node(1).start();
    for id in [2, 3] {
        std::fs::remove_dir_all(cluster.node(id).data()).unwrap();
        cluster.node(id).start();
    }

    let status = status_with(&cluster.ctl(), "waiting does not help");
    assert_eq!(status["problems"].as_array().unwrap().len(), 1, "{status}");
    for words in ["raftd recover", "gone for good", "loses the acknowledged writes"] {
        assert!(status["last_resort"].as_str().unwrap().contains(words), "{status}");
    }
    fails_with(&cluster.ctl(), GET, &["came back without the data", "see `status`"]);
}

#[test]
fn status_explains_why_writes_are_refused() {
    let cluster = Cluster::start_with(1, &["--quota-bytes", "1MiB"]);
    let value = "x".repeat(100_000);
    let mut keys = 0..;
    let fill = || cluster.ctl().run(&["set", &keys.next().unwrap().to_string(), &value]).json();
    until(fill, |answer| answer["error"] == "no_space");

    assert_eq!(status_with(&cluster.ctl(), "is full on node 1").get("last_resort"), None);
}

/// As after a restore on one node, while another has kept its old data.
#[test]
fn status_names_the_endpoints_of_another_cluster_and_advises_no_recovery() {
    let mut old = Cluster::start(3);
    old.common_hash();
    old.node(1).kill();
    old.node(2).kill();
    let new = Cluster::start(1);
    new.common_hash();

    let addresses = [old.address(3), new.address(1)];
    let status = status_with(&Ctl::new(&addresses.join(",")), "different clusters");

    let [problem] = &status["problems"].as_array().unwrap()[..] else { panic!("{status}") };
    assert!(addresses.iter().all(|address| problem["cause"].as_str().unwrap().contains(address)), "{status}");
    assert_eq!(status.get("last_resort"), None);
}
