//! Transactions on real servers.

use raftd_tests::Cluster;
use raftd_tests::shorthand::{done, text};
use serde_json::json;

use super::{failed, set};

#[test]
fn a_transaction_is_atomic() {
    let cluster = Cluster::start(3);
    let ctl = cluster.ctl();
    let one = set(&ctl, "a", "1");
    let text = "if value(a) == \"1\" && mod(b) < 7 then set b 2; get a; del nothing; scan b else get a";
    let done = json!({"ok": true, "op": "txn", "succeeded": true, "revision": one + 1, "results": [
        {"op": "set", "set": true},
        {"op": "get", "found": true, "key": "a", "value": "1", "create_revision": one, "mod_revision": one, "version": 1},
        {"op": "del", "deleted": 0},
        {"op": "scan", "items": [{"key": "b", "value": "2", "mod_revision": one + 1}], "more": false},
    ]});
    assert_eq!(ctl.run(&["txn", text]).done(), done);
    let otherwise = ctl.run(&["txn", "if absent(b) then del --all else get missing"]);
    let expected = json!({"ok": true, "op": "txn", "succeeded": false, "revision": one + 1,
        "results": [{"op": "get", "found": false, "key": "missing"}]});
    assert_eq!((otherwise.code, otherwise.json()), (1, expected));

    let line = failed(&ctl.run(&["txn", "if value(a) = 1 then get a"]), 2, "usage");
    assert!(line["message"].as_str().is_some_and(|text| text.contains("column 13")), "{line}");
}

/// Only a transaction without the `incr` can travel in the first release's form.
#[test]
fn the_number_of_operations_has_one_limit_in_both_forms() {
    let cluster = Cluster::start(1);
    let mut script = cluster.ctl().with_switch("--keep-going").script();
    for rest in ["", "incr n"] {
        let mut sets = |count: usize| script.ask(&format!("txn 'then {} {rest}'", "set a 1;".repeat(count)));
        assert_eq!(sets(128)["ok"], true);
        assert_eq!(sets(129)["ok"], true);

        let refused = sets(65_537);
        assert_eq!((&refused["error"], &refused["maybe_applied"]), (&json!("too_large"), &json!(false)));
        assert!(refused["message"].as_str().unwrap().contains("65536"), "{refused}");
    }
    assert_eq!(script.ask("get n")["value"], "2");
}

#[test]
fn a_lowered_number_of_operations_holds() {
    let cluster = Cluster::start_with(1, &["--max-transaction-operations", "4"]);
    for count in [5, 129] {
        let refused =
            failed(&cluster.ctl().run(&["txn", &format!("then {}", "set a 1;".repeat(count))]), 2, "too_large");
        assert!(refused["message"].as_str().unwrap().contains("the limit is 4"), "{refused}");
    }
}

#[test]
fn a_plain_transaction_needs_no_feature_level() {
    let cluster = Cluster::start_with(1, &["--max-feature-level", "0"]);
    let ctl = cluster.ctl();
    assert_eq!(ctl.run(&["txn", "then set a 1; scan a"]).done()["results"][1]["items"][0]["value"], "1");
    assert_eq!(done(&ctl, "get a")["version"], 1);
    failed(&ctl.run(&["txn", &format!("then {}", "get a;".repeat(129))]), 2, "too_large");
}

#[test]
fn transactions_nest_and_compare_leases_and_ranges() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    done(&ctl, "lease grant 1h --id 7f");
    let first = "if absent(--prefix j/) then set j/1 a --lease 7f; set j/2 b --ttl 1h; incr n 5; count j/";
    let set = json!({"op": "set", "set": true});
    assert_eq!(
        ctl.run(&["txn", first]).done()["results"],
        json!([set, set, {"op": "incr", "value": 5, "value_str": "5"}, {"op": "count", "count": 2}])
    );
    assert_eq!(ctl.run(&["txn", first]).code, 1);
    let second = "txn 'if lease(j/1) == 7f then (if lease(--from j --to k) == none then else del --from j/2 --to k); \
                  touch j/1; scan --to k'";
    let out = text(&ctl, second);
    assert!(out.starts_with("deleted 1\n(conditions not met, ran `else`)\nset\nj/1\ta\ndone, revision "), "{out}");
}

#[test]
fn a_transaction_shows_all_that_it_deletes_or_its_status_says_otherwise() {
    let drain = |flags: &[&str]| {
        let cluster = Cluster::start_with(1, flags);
        let ctl = cluster.ctl();
        // One page has room for only half of these.
        let value = "v".repeat(2_000);
        let jobs: String = (0..1_500).map(|number| format!(r#"{{"key":"job/{number}","value":"{value}"}}"#)).collect();
        ctl.run_with_input(&["import", "file", "-"], jobs.as_bytes()).done();

        let answer = ctl.run(&["txn", "then scan job/; del --prefix job/"]);
        let results = &answer.json()["results"];
        assert_eq!(results[1]["deleted"], 1_500);
        (answer.code, results[0]["items"].as_array().unwrap().len() == 1_500)
    };
    assert_eq!(drain(&[]), (0, true));
    assert_eq!(drain(&["--max-feature-level", "3"]), (6, false));
}
