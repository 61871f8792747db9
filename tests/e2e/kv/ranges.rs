//! Ranges of keys: listing, counting and deleting them.

use raftd_tests::Cluster;
use raftd_tests::shorthand::{done, ended, text};
use serde_json::json;

#[test]
fn ranges_are_listed_counted_and_deleted() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    let written = ctl.run(&["txn", "then set a 1; set b 2; set c 3; set d 4"]).done()["revision"].clone();
    assert_eq!(text(&ctl, "scan --from b --to d\ncount\ncount --to c"), "b\t2\nc\t3\n4\n2\n");
    let page = done(&ctl, "scan --to d --limit 2 --keys");
    assert_eq!((page["items"].as_array().unwrap().len(), &page["next"]), (2, &json!("c")));
    assert_eq!(done(&ctl, "scan --to d --limit 3")["more"], false);

    let deleted = done(&ctl, "del --from b --to d");
    assert_eq!(deleted["deleted"], 2);
    assert_eq!(ended(&ctl, "del --from b --to d", 1)["deleted"], 0);
    let past = format!("count --from b --rev {written}");
    assert_eq!(done(&ctl, &past), json!({"ok": true, "op": "count", "count": 3, "revision": written}));
    assert_eq!(done(&ctl, &format!("compact {}", deleted["revision"]))["oldest"], deleted["revision"]);
    assert_eq!(ended(&ctl, &past, 6)["error"], "compacted");
    assert_eq!(ended(&ctl, "compact 999", 2)["maybe_applied"], false);
}

#[test]
fn a_listing_for_a_program_ends_only_at_the_limit_that_it_has_named() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    // More keys, and more bytes, than one page has.
    let value = "v".repeat(100);
    let file: String = (0..12_000).map(|number| format!(r#"{{"key":"k/{number:05}","value":"{value}"}}"#)).collect();
    ctl.run_with_input(&["import", "file", "-"], file.as_bytes()).done();
    done(&ctl, "set k/last v --ttl 1h");

    let names = (0..12_000).map(|number| format!("k/{number:05}\n"));
    assert!(text(&ctl, "scan --keys") == names.chain(["k/last\n".to_owned()]).collect::<String>());
    for listing in ["scan", "scan --to z", "history --prefix k/"] {
        assert_eq!(text(&ctl, listing).lines().count(), 12_001, "{listing}");
    }

    let all = done(&ctl, "scan");
    assert!(all["more"] == false && all["items"][12_000]["expires_in_ms"].is_u64());
    assert_eq!(all["items"][11_999].get("expires_in_ms"), None);
    let limited = done(&ctl, "scan --limit 11000");
    assert_eq!((limited["items"].as_array().unwrap().len(), &limited["next"]), (11_000, &json!("k/11000")));
}
