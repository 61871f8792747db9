//! Metrics and probes of real servers, on the port of their clients.

use std::collections::BTreeMap;
use std::process::Command;

use raftd_local::skips::has_or_skips;
use raftd_tests::Cluster;
use raftd_tests::http::{get, scrape};
use raftd_tests::patience::until;

#[track_caller]
fn wait_for_readyz(address: &str, status: u16, part: &str) {
    until(|| get(address, "/readyz?verbose").unwrap(), |response| response.0 == status && response.1.contains(part));
}

fn is_live(address: &str) -> bool {
    get(address, "/livez").unwrap() == (200, "ok\n".to_owned())
}

#[test]
fn curl_is_served_over_http_1_and_2() {
    if !has_or_skips("curl") {
        return;
    }
    let cluster = Cluster::start_with(1, &["--allowed-hosts", "db.example"]);
    let address = cluster.address(1);
    wait_for_readyz(&address, 200, "passed");
    let member = format!("Origin: http://{address}");
    let cases: [(&str, &[&str], u16, &str); 12] = [
        ("/", &[], 200, "content-type: text/html"),
        ("/livez", &["-H", "Host: other.example"], 200, "\nok\n"),
        ("/livez", &["--head"], 200, "content-length: 3\r\n"),
        ("/readyz", &[], 200, "\nok\n"),
        ("/version", &[], 200, concat!(r#"{"version":""#, env!("CARGO_PKG_VERSION"))),
        ("/metrics", &[], 200, "\nraftd_server_is_leader 1\n"),
        ("/metrics", &["-H", "Accept: application/openmetrics-text"], 200, "\n# EOF\n"),
        ("/", &["-H", "Host: db.example", "-H", &member], 200, "access-control-allow-origin"),
        ("/", &["-H", "Host: other.example"], 403, "unknown host name other.example"),
        ("/", &["-H", "Origin: http://other.example"], 403, "foreign Origin"),
        ("/", &["-X", "DELETE"], 405, "use GET"),
        ("/metric", &[], 404, "/metrics"),
    ];
    for (protocol, version) in [("--http1.1", "HTTP/1.1"), ("--http2-prior-knowledge", "HTTP/2")] {
        for (path, flags, status, part) in cases {
            let mut curl = Command::new("curl");
            curl.args(["-qisS", "--noproxy", "*", "--max-time", "60", protocol]).args(flags);
            let output = curl.arg(format!("http://{address}{path}")).output().unwrap();
            let response = String::from_utf8_lossy(&output.stdout);
            let is_expected = response.starts_with(&format!("{version} {status} ")) && response.contains(part);
            assert!(output.status.success() && is_expected, "{curl:?}: {output:?}");
        }
    }
}

#[test]
fn a_scrape_shows_everything_that_was_done_before_it() {
    let cluster = Cluster::start_with(1, &["--max-value-bytes", "8", "--quota-bytes", "1MiB", "--read-lease", "100ms"]);
    let (address, ctl) = (cluster.address(1), cluster.ctl());
    let before = scrape(&address);
    ctl.run(&["set", "a", "1"]).done();
    ctl.run(&["set", "b", "2", "--ttl", "1h"]).done();
    assert_eq!(ctl.run(&["set", "c", "far too large"]).code, 2);
    for consistency in ["linearizable", "lease", "lease", "lease", "local"] {
        ctl.clone().with("--read", consistency).run(&["get", "a"]).done();
    }
    let after = scrape(&address);
    let increase = |series: &str| after[series] - before.get(series).unwrap_or(&0.0);
    for (operation, outcome, count) in [
        ("write", "ok", 2.0),
        ("write", "rejected", 1.0),
        ("read", "ok", 1.0),
        ("lease_read", "ok", 3.0),
        ("local_read", "ok", 1.0),
    ] {
        let series =
            format!(r#"raftd_server_request_duration_seconds_count{{operation="{operation}",outcome="{outcome}"}}"#);
        assert_eq!(increase(&series), count, "{series}");
    }
    for (series, value) in [
        ("raftd_mvcc_keys", 2.0),
        ("raftd_mvcc_current_revision", 2.0),
        ("raftd_server_leader_changes_seen_total", 1.0),
        (r#"raftd_server_requests_total{outcome="rejected"}"#, 1.0),
        (r#"raftd_limit{limit="value_bytes"}"#, 8.0),
        (r#"raftd_limit{limit="quota_bytes"}"#, 1_048_576.0),
        (r#"raftd_limit_used{limit="quota_bytes"}"#, 260.0),
        (r#"raftd_limit_used{limit="leases"}"#, 1.0),
        (r#"raftd_limit_used{limit="voters"}"#, 1.0),
    ] {
        assert_eq!(after[series], value, "{series}");
    }
    for series in [
        r#"raftd_server_request_duration_seconds_sum{operation="write",outcome="ok"}"#,
        "raftd_disk_wal_fsync_duration_seconds_sum",
        "raftd_server_apply_duration_seconds_sum",
        "raftd_server_proposals_committed_total",
        "process_cpu_seconds_total",
    ] {
        assert!(increase(series) > 0.0, "{series}");
    }
}

#[test]
fn a_node_without_a_majority_is_live_but_not_ready() {
    let mut cluster = Cluster::new(2, &[]);
    let address = cluster.address(1);
    let peer = |metrics: &BTreeMap<String, f64>| metrics.get(r#"raftd_network_active_peers{Remote="2"}"#).copied();
    cluster.node(1).start();
    wait_for_readyz(&address, 503, "[-]member failed: the node is waiting for the other members");
    cluster.node(2).start();
    let checks =
        "[+]recovered ok\n[+]member ok\n[+]leader ok\n[+]caught_up ok\n[+]disk ok\n[+]commits ok\n[+]shutdown ok\n";
    wait_for_readyz(&address, 200, &format!("{checks}readyz check passed\n"));
    until(|| peer(&scrape(&address)), |peer| *peer == Some(1.0));
    cluster.node(2).kill();
    wait_for_readyz(&address, 503, "[-]leader failed: no leader is known");
    let metrics = until(|| scrape(&address), |metrics| peer(metrics) == Some(0.0));
    assert_eq!((metrics["raftd_server_has_leader"], metrics["raftd_server_is_ready"]), (0.0, 0.0));
    assert!(is_live(&address));
    for (probe, status, part) in [
        ("/health", 503, r#"{"health":"false","reason":"RAFT NO LEADER"}"#),
        ("/health?exclude=NOSPACE&serializable=true", 200, r#"{"health":"true","reason":""}"#),
        ("/livez/serializable_read", 200, "ok"),
        ("/readyz/serializable_read?verbose", 200, "[+]serializable_read ok"),
        ("/readyz/linearizable_read", 503, "[-]linearizable_read failed: no leader is known"),
        ("/readyz/data_corruption", 200, "ok"),
        ("/readyz/non_learner", 200, "ok"),
        ("/readyz?exclude=linearizable_read", 200, "ok"),
        ("/readyz/unknown", 404, "/readyz?verbose lists"),
    ] {
        let response = get(&address, probe).unwrap();
        assert!(response.0 == status && response.1.contains(part), "{probe}: {response:?}");
    }
}

#[test]
fn a_stalled_disk_fails_readiness_and_a_stalled_event_loop_liveness() {
    let mut cluster = Cluster::start(1);
    let address = cluster.address(1);
    let Some(disk) = cluster.node(1).stall_disk() else { return };
    let write = || cluster.ctl().with("--timeout", "500ms").run(&["set", "a", "1"]).json();
    until(write, |answer| answer["maybe_applied"] == true);
    wait_for_readyz(&address, 503, "[-]disk failed: the disk is stalled");
    assert!(is_live(&address));
    drop(disk);
    wait_for_readyz(&address, 200, "passed");

    let event_loop = cluster.node(1).stall_event_loop();
    let metrics = until(|| scrape(&address), |metrics| metrics["raftd_server_is_live"] == 0.0);
    assert!(!metrics.contains_key("raftd_server_is_leader"), "old values are not repeated");
    assert_eq!(get(&address, "/livez").unwrap().0, 503);
    drop(event_loop);
    wait_for_readyz(&address, 200, "passed");
    assert!(is_live(&address));
}
