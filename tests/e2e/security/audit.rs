//! A client cannot keep a key that it writes out of the audit log.

use base64::prelude::{BASE64_STANDARD, Engine};
use raftd_tests::Cluster;
use raftd_tests::http::post;
use raftd_tests::patience::{PATIENCE, until};
use serde_json::{Value, json};

/// The audit lines of node 1, which is stopped so that its log is complete.
fn audit_lines(cluster: &mut Cluster) -> Vec<String> {
    assert!(cluster.node(1).terminate().success());
    cluster.node(1).log_text().lines().filter(|line| line.contains("audit: ")).map(str::to_owned).collect()
}

/// Together their words take twice as much as the queue of ordinary log lines holds.
#[test]
fn every_key_of_the_largest_transactions_is_logged_whole() {
    let mut cluster = Cluster::start_with(1, &["--audit-log"]);
    let (binary, escaped) = ("\u{1}".repeat(4_090), r"\x01".repeat(4_090));
    let put = |number| json!({"request_put": {"key": BASE64_STANDARD.encode(format!("{binary}etcd{number}"))}});
    let txn = json!({"success": (10..100).map(put).collect::<Vec<Value>>()});
    assert_eq!(post(&cluster.address(1), "/v3/kv/txn", &[], &txn.to_string()).unwrap().0, 200);
    let sets: Vec<String> = (10..100).map(|number| format!("set \"{binary}ctl{number}\" 1")).collect();
    let script = format!("txn 'if absent(a) then {}'", sets.join("; "));
    cluster.ctl().run_with_input(&[], script.as_bytes()).done();

    let lines = audit_lines(&mut cluster);
    for name in (10..100).flat_map(|number| [format!("etcd{number}"), format!("ctl{number}")]) {
        let key = format!("\"{escaped}{name}\"");
        let is_logged = |line: &String| line.contains(&name) && line.contains(&key) && line.contains("result=\"ok\"");
        assert!(lines.iter().any(is_logged), "{name} is missing");
    }
    assert!(lines.iter().all(|line| line.len() < 17 << 10));
    assert!(lines.iter().any(|line| line.contains(r#"part="2/"#)));
}

#[test]
fn a_write_is_logged_although_its_client_has_left() {
    let mut cluster = Cluster::start_with(1, &["--audit-log"]);
    cluster.ctl().run(&["set", "first", "1"]).done();
    let Some(disk) = cluster.node(1).stall_disk() else { return };
    let write = || cluster.ctl().with("--timeout", "500ms").run(&["set", "abandoned", "1"]).json();
    until(write, |answer| answer["maybe_applied"] == true);
    drop(disk);
    cluster.ctl().run(&["set", "last", "1"]).done();
    let is_logged = |line: &String| line.contains(r#"op=set key="abandoned""#) && !line.contains("rejected");
    assert!(audit_lines(&mut cluster).iter().any(is_logged));
}

/// A revocation names only its lease.
#[test]
fn the_keys_of_a_lease_can_be_traced_whatever_the_log_filter() {
    let mut cluster = Cluster::new(1, &["--audit-log"]);
    cluster.node(1).run_under(&["env", "RUST_LOG=error"]);
    cluster.start_all();
    let granted = cluster.ctl().run(&["lease", "grant", "1h"]).done();
    let id = granted["id"].as_str().unwrap();
    cluster.ctl().run(&["set", "held", "1", "--lease", id]).done();
    cluster.ctl().run(&["lease", "revoke", id]).done();
    let lines = audit_lines(&mut cluster);
    for words in [format!("granted={id}"), format!(r#"key="held" lease={id}"#), format!("op=lease_revoke lease={id}")] {
        assert!(lines.iter().any(|line| line.contains(&words)), "{words} is not in {lines:#?}");
    }
}

#[tokio::test]
async fn a_client_from_the_network_cannot_choose_the_address_that_is_logged() {
    let mut cluster = Cluster::start_with(1, &["--audit-log"]);
    let client = kv_client::Client::builder(cluster.endpoints()).timeout(PATIENCE).build().unwrap();
    client.on_behalf_of("192.0.2.1:1".parse().ok()).set("key", "1").await.unwrap();
    let lines = audit_lines(&mut cluster);
    assert!(!lines.is_empty() && lines.iter().all(|line| line.contains("address=127.")), "{lines:?}");
}
