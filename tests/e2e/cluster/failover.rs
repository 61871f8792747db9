//! Every command through every node, and the loss of nodes.

use raftd_tests::{Cluster, Ctl};
use serde_json::{Value, json};

/// Runs every command once and checks its whole answer. Takes the store's revision before, and returns that after.
fn run_every_command(ctl: &Ctl, tag: &str, mut revision: u64) -> u64 {
    let mut next = || {
        revision += 1;
        revision
    };
    let key = format!("{tag}/a");
    let one = next();
    assert_eq!(ctl.run(&["set", &key, "1"]).done(), json!({"ok": true, "op": "set", "set": true, "revision": one}));
    let found = json!({"ok": true, "op": "get", "found": true, "key": key, "value": "1",
        "create_revision": one, "mod_revision": one, "version": 1, "revision": one});
    assert_eq!(ctl.run(&["get", &key]).done(), found);
    let rejected = ctl.run(&["set", &key, "2", "--if-absent"]);
    assert_eq!((rejected.code, rejected.json()), (1, json!({"ok": true, "op": "set", "set": false, "revision": one})));
    let two = next();
    assert_eq!(
        ctl.run(&["cas", &key, "1", "2"]).done(),
        json!({"ok": true, "op": "cas", "swapped": true, "revision": two})
    );
    let rejected = ctl.run(&["cas", &key, "1", "3"]);
    assert_eq!(
        (rejected.code, rejected.json()),
        (1, json!({"ok": true, "op": "cas", "swapped": false, "revision": two}))
    );
    let three = next();
    let sum = json!({"ok": true, "op": "incr", "value": 42, "value_str": "42", "revision": three});
    assert_eq!(ctl.run(&["incr", &key, "40"]).done(), sum);
    let four = next();
    let sum = json!({"ok": true, "op": "incr", "value": -1, "value_str": "-1", "revision": four});
    assert_eq!(ctl.run(&["incr", &format!("{tag}/n"), "--", "-1"]).done(), sum);
    let items = json!([{"key": format!("{tag}/a"), "value": "42", "mod_revision": three},
        {"key": format!("{tag}/n"), "value": "-1", "mod_revision": four}]);
    let scan = ctl.run(&["scan", &format!("{tag}/")]).done();
    assert_eq!((&scan["items"], &scan["more"], &scan["revision"]), (&items, &json!(false), &json!(four)));
    let page = ctl.run(&["scan", &format!("{tag}/"), "--limit", "1", "--keys"]).done();
    assert_eq!((&page["more"], &page["next"]), (&json!(true), &json!(format!("{tag}/n"))));
    let five = next();
    assert_eq!(ctl.run(&["del", &key]).done(), json!({"ok": true, "op": "del", "deleted": 1, "revision": five}));
    let gone = ctl.run(&["del", &key]);
    assert_eq!((gone.code, gone.json()), (1, json!({"ok": true, "op": "del", "deleted": 0, "revision": five})));
    let absent = ctl.run(&["get", &key]);
    assert_eq!(absent.code, 1);
    assert_eq!((&absent.json()["found"], absent.json().get("value")), (&json!(false), None));
    // Earlier revisions can be read at every node, whatever is written later.
    assert_eq!(ctl.run(&["get", &key, "--rev", &one.to_string()]).done(), found);
    let then = ctl.run(&["scan", &format!("{tag}/"), "--rev", &four.to_string()]).done();
    assert_eq!((&then["items"], &then["revision"]), (&items, &json!(four)));
    let gone = ctl.run(&["get", &key, "--rev", &five.to_string()]);
    assert_eq!((gone.code, &gone.json()["found"], &gone.json()["revision"]), (1, &json!(false), &json!(five)));
    let future = ctl.run(&["get", &key, "--rev", &(five + 1).to_string()]);
    assert_eq!((future.code, &future.json()["error"]), (2, &json!("usage")), "{future:?}");
    let six = next();
    let all = ctl.run(&["del", "--prefix", &format!("{tag}/")]).done();
    assert_eq!(all, json!({"ok": true, "op": "del", "deleted": 1, "revision": six}));
    six
}

#[test]
fn every_command_through_every_node() {
    let cluster = Cluster::start(3);
    let mut revision = 0;
    for id in cluster.ids() {
        revision = run_every_command(&cluster.ctl_of(id), &format!("through{id}"), revision);
    }
    assert_eq!(cluster.ctl_of(1).run(&["get", "x"]).json()["revision"], json!(revision));
    cluster.common_hash();
}

#[test]
fn a_single_node_cluster_keeps_its_data() {
    let mut cluster = Cluster::start(1);
    let revision = run_every_command(&cluster.ctl(), "alone", 0);
    cluster.ctl().run(&["set", "kept", "yes"]).done();
    cluster.node(1).kill();
    cluster.node(1).start();
    let kept = cluster.ctl().run(&["get", "kept"]).done();
    assert_eq!((&kept["value"], &kept["mod_revision"]), (&json!("yes"), &json!(revision + 1)));
    assert_eq!(cluster.node(1).terminate().code(), Some(0));
    cluster.node(1).start();
    assert_eq!(cluster.ctl().run(&["get", "kept"]).done()["value"], json!("yes"));
}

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
    cluster.leader();
    let (term, reason, changed) = last_change(&ctl);
    assert!(reason.starts_with("no leader for ") && reason.ends_with(" ms"), "{reason}");
    assert_eq!(changed, format!("in term {term}: {reason}"));

    // Without a majority there is no leader, and the last change stays the same.
    let left = cluster.leader();
    let third = cluster.ids().into_iter().find(|id| ![to, left].contains(id)).unwrap();
    cluster.node(third).kill();
    let rejected = cluster.ctl_of(left).with("--timeout", "3s").run(&["get", "k"]);
    assert_eq!(rejected.code, 4, "{rejected:?}");
    assert_eq!(last_change(&ctl), (term, reason, changed));
    cluster.node(left).wait_for_log("no contact with a majority for ");
}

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
    let by_node_2 = json!({"level": 0, "supported": 3, "blocked_by": [{"id": 2, "reason": "held"}]});
    wait_for(&|level| *level == by_node_2);
    let text = ctl.clone().with("--output", "text").run(&["status"]).text();
    assert!(text.contains("features level 0; level 3 is waiting for node 2 (held)\n"), "{text}");

    restart_with(&mut cluster, 2, &[]);
    wait_for(&|level| *level == json!({"level": 3, "supported": 3, "blocked_by": []}));

    // Levels never fall.
    restart_with(&mut cluster, 2, &held);
    cluster.node(2).wait_for_log("cannot hold the cluster at feature level 0: it is at 3");
    cluster.common_hash();
}
