//! `raftctl log`, and the names that it gives to the nodes. The slow test `tutorial` shows logs that conflict.

use raftd_tests::Cluster;
use raftd_tests::patience::until;
use raftd_tests::shorthand::{done, ended};
use serde_json::{Value, json};

fn last_entry(node: &Value) -> Option<&Value> {
    node["entries"].as_array()?.iter().rfind(|entry| entry["command"]["operation"] == "set")
}

#[test]
fn the_log_is_shown_with_any_number_of_running_nodes() {
    let mut cluster = Cluster::start(3);
    let ctl = cluster.ctl();
    ctl.run(&["set", "color", "light green"]).done();

    let command = json!({"operation": "set", "key": "color", "value": "light green"});
    let has_write =
        |node: &Value| last_entry(node).is_some_and(|last| last["command"] == command && last["committed"] == true);
    until(|| done(&ctl, "log"), |log| (0..3).all(|place| has_write(&log["nodes"][place])));

    cluster.node(1).kill();
    cluster.node(2).pause();
    let log = until(|| ctl.run(&["log"]).json(), |log| has_write(&log["nodes"][2]));
    assert_eq!(log["nodes"][0], json!({"id": 1, "error": "unavailable", "message": "it is unreachable"}));
    assert_eq!(log["nodes"][1]["error"], "unavailable");

    cluster.node(2).kill();
    cluster.node(3).kill();
    assert_eq!(ended(&ctl.with("--timeout", "1s"), "log", 3)["error"], "unavailable");
}

#[test]
fn a_node_without_a_cluster_says_that_it_has_no_log() {
    let mut cluster = Cluster::new(3, &[]);
    cluster.node(1).start();

    let error = until(|| cluster.ctl().run(&["log"]).json(), |error| error["error"] == "no_leader");
    assert!(error["message"].as_str().unwrap().contains("has no log yet"), "{error}");
}

#[test]
fn the_limit_decides_how_far_back_it_looks() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    assert_eq!(ctl.run_with_input(&[], "set a 1\n".repeat(50).as_bytes()).code, 0);

    let entries = |line| done(&ctl, line)["nodes"][0]["entries"].as_array().unwrap().clone();
    for (line, count) in [("log", 12), ("log --limit 2", 2), ("log --limit 40", 40)] {
        let all = entries(line);
        assert!(all.len() == count && all.iter().all(|entry| entry["command"].is_object()), "{line}: {all:?}");
    }
    assert!(ended(&ctl, "log --limit 1001", 2)["message"].as_str().unwrap().contains("from 1 to 1000"));
}

#[test]
fn a_node_can_be_named_as_the_prompt_names_it() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    assert_eq!(done(&ctl, "leader transfer n1")["leader"], 1);

    for line in ["health --without ID", "member promote ID", "member remove ID"] {
        let answer = |id| ctl.run_with_input(&[], line.replace("ID", id).as_bytes()).json();
        assert_eq!(answer("n1")["message"], answer("1")["message"], "{line}");
        assert!(answer("n")["message"].as_str().unwrap().contains("invalid node ID n:"), "{line}");
    }
}
