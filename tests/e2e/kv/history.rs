//! What the store retains: compaction of the history, and the quota.

use raftd_tests::Cluster;
use serde_json::json;

use super::{failed, set};

#[test]
fn history_is_compacted_to_its_limit() {
    let cluster = Cluster::start_with(3, &["--history-bytes", "4KiB"]);
    let ctl = cluster.ctl();
    let first = set(&ctl, "k", "v").to_string();
    for number in 0..60 {
        set(&ctl, "k", &number.to_string());
    }
    for id in cluster.ids() {
        let ctl = cluster.ctl_of(id);
        // The leader compacts within moments, and the others follow.
        let compacted = (0..2_000).map(|_| ctl.run(&["get", "k", "--rev", &first])).find(|answer| answer.code != 0);
        failed(&compacted.expect("the history is compacted"), 6, "compacted");
        // The history may be compacted again between two requests.
        let can_be_read = (0..2_000).any(|_| {
            let line = failed(&ctl.run(&["get", "k", "--rev", &first]), 6, "compacted");
            let oldest = line["oldest"].as_u64().expect("the oldest").to_string();
            ctl.run(&["get", "k", "--rev", &oldest]).code == 0
        });
        assert!(can_be_read, "the oldest retained revision can be read");
        failed(&ctl.run(&["scan", "k", "--rev", &first]), 6, "compacted");
        let line = failed(&ctl.run(&["watch", "k", "--from", &first]), 6, "compacted");
        assert_eq!(line["resume"], line["oldest"], "the revision from which a watch can resume");
    }
    assert!(ctl.run(&["hash"]).done()["equal"].as_bool().is_some_and(|equal| equal));
}

#[test]
fn above_the_quota_only_deletes_succeed() {
    let cluster = Cluster::start_with(3, &["--quota-bytes", "2KiB"]);
    let ctl = cluster.ctl();
    let rejected =
        (0..100).map(|number| ctl.run(&["set", &format!("k{number:03}"), "v"])).find(|answer| answer.code != 0);
    let line = failed(&rejected.expect("2 KiB are 15 keys"), 6, "no_space");
    assert_eq!(line["maybe_applied"], json!(false));
    assert_eq!(ctl.run(&["get", "k000"]).done()["value"], json!("v"));
    ctl.run(&["del", "k000"]).done();
    set(&ctl, "again", "v");
}
