//! Leases, and keys that expire.

use raftd_tests::Cluster;
use raftd_tests::shorthand::{done, ended, text};
use serde_json::json;

use super::{LEASE, failed};

/// The watch waits for the expiry.
#[test]
fn keys_expire_with_their_lease() {
    let mut cluster = Cluster::start(3);
    let ctl = cluster.ctl();
    let mut watch = ctl.script();
    let began = watch.ask("watch k --count 2");
    ctl.run(&["set", "k", "v", "--ttl", "300ms"]).done();
    assert_eq!(watch.next()["event"], json!("set"));
    assert_eq!(watch.next()["event"], json!("del"), "{began}");
    assert_eq!(ctl.run(&["get", "k"]).code, 1);

    let granted = ctl.run(&["lease", "grant", "1h"]).done();
    let id = granted["id"].as_str().expect("an id").to_owned();
    assert_eq!((id.len(), &granted["ttl_ms"], &granted["op"]), (16, &json!(3_600_000), &json!("lease")));
    ctl.run(&["set", "leased", "v", "--lease", &id]).done();
    let leader = cluster.leader();
    cluster.node(leader).kill();
    let kept = ctl.run(&["lease", "keep-alive", &id]).done();
    assert_eq!(kept["id"], json!(id));
    cluster.node(leader).start();
    let listed = ctl.run(&["lease", "list"]).done();
    assert_eq!((&listed["leases"][0]["id"], &listed["leases"][0]["keys"]), (&json!(id), &json!(1)));
    assert_eq!(listed["leases"][0]["attached"], json!([{"key": "leased"}]));
    let read = ctl.run(&["get", "leased"]).done();
    let left = read["expires_in_ms"].as_u64().expect("it expires");
    assert!(left <= 3_600_000 && read["lease"] == json!(id), "{read}");
    let page = ctl.run(&["scan", "leased"]).done();
    assert_eq!(page["items"][0]["lease"], json!(id));
    assert_eq!(ctl.run(&["get", "leased"]).done()["value"], json!("v"), "a failover ends no lease");
    assert_eq!(ctl.run(&["lease", "revoke", &id]).done()["deleted"], json!(1));
    assert_eq!(ctl.run(&["get", "leased"]).code, 1);
    let line = failed(&ctl.run(&["lease", "keep-alive", &id]), 6, "no_such_lease");
    assert_eq!(line["maybe_applied"], json!(false));
    failed(&ctl.run(&["set", "x", "v", "--lease", &id]), 6, "no_such_lease");
}

#[test]
fn values_and_leases_are_kept_and_leases_are_chosen_and_shown() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    assert_eq!(done(&ctl, "lease grant 1h --id 7f")["id"], LEASE);
    assert_eq!(ended(&ctl, "lease grant 1h --id 7f", 6)["error"], "conflict");
    assert_eq!(ended(&ctl, "touch k", 1)["set"], false);
    assert_eq!(ended(&ctl, "set k v --keep-lease", 1)["set"], false);

    text(&ctl, "set k 1\ntouch k --lease 7f\nset k 2 --keep-lease\ntouch k");
    let got = done(&ctl, "get k");
    assert_eq!((&got["value"], &got["lease"], &got["version"]), (&json!("2"), &json!(LEASE), &json!(4)));
    let shown = done(&ctl, "lease show 7f --keys");
    assert_eq!((&shown["ttl_ms"], &shown["attached"]), (&json!(3_600_000), &json!([{"key": "k"}])));
    assert!(shown["left_ms"].is_u64());
    done(&ctl, "touch k --no-lease");
    assert_eq!(done(&ctl, "lease show 7f")["keys"], 0);
    assert_eq!(ended(&ctl, "lease show 80", 6)["error"], "no_such_lease");
}
