//! The basic commands give the same answers through every node, and on a single one.

use raftd_tests::{Cluster, Ctl};
use serde_json::json;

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

/// These are unusual but valid.
#[test]
fn requests_without_effect_are_answered() {
    let cluster = Cluster::start(1);
    let mut script = cluster.ctl().script();
    for (line, expected) in [
        ("set k 1", json!({"ok": true, "op": "set", "set": true, "revision": 1})),
        ("cas missing x y", json!({"ok": true, "op": "cas", "swapped": false, "revision": 1})),
        ("cas missing '' y", json!({"ok": true, "op": "cas", "swapped": false, "revision": 1})),
        ("txn then", json!({"ok": true, "op": "txn", "succeeded": true, "results": [], "revision": 1})),
        ("scan a --from b", json!({"ok": true, "op": "scan", "items": [], "more": false, "revision": 1})),
        ("scan b --from a", json!({"ok": true, "op": "scan", "items": [], "more": false, "revision": 1})),
        ("get k --rev 0", json!({"ok": true, "op": "get", "found": false, "key": "k", "revision": 0})),
        ("del --prefix $'\\x00'", json!({"ok": true, "op": "del", "deleted": 0, "revision": 1})),
    ] {
        assert_eq!(script.ask(line), expected, "{line}");
    }
    // From the start of the history, and from a future revision, which only a restored backup or a mistake can name.
    assert_eq!(script.ask("watch k --from 0 --count 1"), json!({"ok": true, "op": "watch", "revision": 1}));
    assert_eq!(script.next()["revision"], json!(1));
    let rejected = script.ask(&format!("watch k --from {}", u64::MAX));
    assert_eq!((&rejected["ok"], &rejected["error"]), (&json!(false), &json!("usage")), "{rejected}");
}
