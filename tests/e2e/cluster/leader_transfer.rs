//! Leadership transfers under load, on request and when leaders stop (§3.10).

use raftd_tests::{Cluster, Counter};
use serde_json::json;

/// Writers, each with one request in flight.
const WRITERS: u64 = 4;

#[test]
fn writes_are_applied_exactly_once_across_leadership_transfers() {
    let mut cluster = Cluster::start(3);
    let ctl = cluster.ctl().with("--timeout", "30s");
    let counters: Vec<_> = (1..=WRITERS).map(|writer| Counter::start(&ctl, &format!("writer{writer}"))).collect();
    for round in 0..10 {
        let before = cluster.leader();
        let others: Vec<u64> = cluster.ids().into_iter().filter(|id| *id != before).collect();
        let to = others[round % 2];
        // Any node accepts the request: the leader, the target, or the third one.
        let asked = cluster.ctl_of(cluster.ids()[round % 3]).with("--timeout", "30s");
        let answer = asked.transfer_leadership(Some(to));
        assert_eq!(
            (&answer["ok"], &answer["op"], &answer["leader"]),
            (&json!(true), &json!("leader"), &json!(to)),
            "{answer}"
        );
        // A machine that stalls for an election timeout causes another election.
        let status = ctl.run(&["status"]).done();
        assert!(status["term"].as_u64() > answer["term"].as_u64() || status["leader"] == json!(to), "{status}");
    }
    let leader = cluster.leader();
    assert_eq!(cluster.node(leader).terminate().code(), Some(0), "it transfers leadership and stops");
    let log = cluster.node(leader).log_text();
    let status = ctl.run(&["status"]).done();
    assert_ne!(status["leader"], json!(leader), "{status}\n{log}");
    cluster.node(leader).start();
    let chosen = ctl.transfer_leadership(None);
    assert!(chosen["leader"].as_u64().is_some_and(|id| id <= 3), "{chosen}");
    for (writer, counter) in (1..).zip(counters) {
        let (count, longest) = counter.stop();
        assert!(count > 0);
        let found = ctl.run(&["get", &format!("writer{writer}")]).done();
        assert_eq!(found["value"], json!(count.to_string()), "every acknowledged increment is applied");
        println!("writer {writer}: {count} increments, the longest took {} ms", longest.as_millis());
    }
    cluster.common_hash();
}

#[test]
fn impossible_transfers_are_rejected_with_the_reason() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let term = cluster.ctl().run(&["status"]).done()["term"].clone();
    for id in cluster.ids() {
        let itself = cluster.ctl_of(id).run(&["leader", "transfer", &leader.to_string()]).done();
        assert_eq!(
            itself,
            json!({"ok": true, "op": "leader", "leader": leader, "term": term}),
            "it is the leader already"
        );
        let unknown = cluster.ctl_of(id).run(&["leader", "transfer", "9"]);
        let answer = unknown.json();
        assert_eq!((unknown.code, &answer["error"], &answer["maybe_applied"]), (2, &json!("usage"), &json!(false)));
    }
    let text = cluster.ctl().with("--output", "text").run(&["leader", "transfer", &leader.to_string()]);
    assert_eq!(String::from_utf8_lossy(&text.stdout), format!("node {leader} is the leader, term {term}\n"));
    // The target is paused, so the leader keeps its role. The transfer may still succeed later.
    let other = cluster.ids().into_iter().find(|id| *id != leader).unwrap();
    cluster.node(other).pause();
    let late = cluster.ctl_of(leader).run(&["leader", "transfer", &other.to_string()]);
    let answer = late.json();
    assert_eq!(
        (late.code, &answer["error"], &answer["maybe_applied"]),
        (4, &json!("timeout"), &json!(true)),
        "{answer}"
    );
    cluster.ctl_of(leader).run(&["set", "k", "v"]).done();
    cluster.node(other).resume();

    let mut alone = Cluster::start(1);
    let rejected = alone.ctl().run(&["leader", "transfer"]);
    let answer = rejected.json();
    assert_eq!(
        (rejected.code, &answer["error"], &answer["maybe_applied"]),
        (6, &json!("server"), &json!(false)),
        "{answer}"
    );
    assert_eq!(alone.node(1).terminate().code(), Some(0));
}
