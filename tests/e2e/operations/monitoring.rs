//! The manual, the dashboard and the alerts agree with the metrics of real servers.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::process::{Command, Stdio};

use raftd_local::cargo::workspace_root;
use raftd_local::skips::has_or_skips;
use raftd_local::{Process, certificates};
use raftd_tests::http::{get, scrape};
use raftd_tests::patience::until;
use raftd_tests::programs::{folder, programs};
use raftd_tests::{Cluster, Ctl};
use serde_json::Value;
use tempfile::TempDir;

fn document(name: &str) -> String {
    fs::read_to_string(workspace_root().join("docs").join(name)).unwrap()
}

/// The names of the metrics in a text.
fn metrics_in(text: &str) -> BTreeSet<&str> {
    let words = text.split(|character: char| !character.is_alphanumeric() && character != '_');
    let names =
        words.filter(|word| (word.starts_with("raftd_") || word.starts_with("process_")) && !word.ends_with('_'));
    names
        .map(|name| ["_bucket", "_count", "_sum"].iter().find_map(|end| name.strip_suffix(end)).unwrap_or(name))
        .collect()
}

/// Waits for a scrape with all metrics: disk space is measured in the background.
fn all_metrics(address: &str) -> String {
    until(|| get(address, "/metrics").unwrap().1, |text| text.contains("raftd_disk_size_bytes"))
}

#[test]
fn the_manual_lists_every_metric_and_no_file_names_another() {
    let text = all_metrics(&Cluster::start(1).address(1));
    let exported = metrics_in(&text);
    assert_eq!(metrics_in(&document("operate/monitoring.md")), exported);
    for file in ["monitoring/alerts.yml", "monitoring/dashboard.json"] {
        let text = document(file);
        let named = metrics_in(&text);
        assert!(!named.is_empty() && named.is_subset(&exported), "{file}: {:?}", &named - &exported);
    }
    let tests = document("monitoring/alerts_test.yml");
    for alert in document("monitoring/alerts.yml").lines().filter_map(|line| line.trim().strip_prefix("- alert: ")) {
        assert!(tests.contains(&format!("alertname: {alert}\n")), "{alert} has no test");
    }
}

/// The numbers in a text such as `65,536, and 64 MiB`, in bytes and seconds.
fn quantities(text: &str) -> Vec<f64> {
    let text = text.replace("a year", "525600 minutes").replace([',', ';', ':'], "") + " .";
    let words: Vec<&str> = text.split_whitespace().collect();
    let in_unit = |number: f64, unit| match unit {
        "KiB" => number * 1024.0,
        "MiB" => number * 1024.0 * 1024.0,
        "GiB" => number * 1024.0 * 1024.0 * 1024.0,
        "ms" => number / 1e3,
        "minutes" => number * 60.0,
        _ => number,
    };
    words.windows(2).filter_map(|pair| Some(in_unit(pair[0].parse().ok()?, pair[1]))).collect()
}

#[test]
fn every_limit_of_the_manual_is_a_metric_with_the_same_bound() {
    const DEPEND_ON_OPEN_FILES: [&str; 4] = ["open_files", "clients", "handshakes", "http_connections"];
    let cluster = Cluster::start(1);
    // The leader proposes its quota.
    let metrics =
        until(|| scrape(&cluster.address(1)), |metrics| metrics["raftd_server_quota_backend_bytes"].is_finite());
    let manual = document("operate/limits.md");
    let of_servers = manual.split_once("\n## In the client\n").unwrap().0;
    let mut documented = BTreeSet::new();
    for row in of_servers.lines().filter(|line| line.starts_with("| ") && !line.starts_with("| what ")) {
        let [_, _, limit, _, labels, _] = row.split('|').collect::<Vec<_>>()[..] else { panic!("no label: {row}") };
        for label in labels.split(',').map(|label| label.trim_matches([' ', '`'])) {
            let series = format!(r#"raftd_limit{{limit="{label}"}}"#);
            let bound = metrics.get(&series).unwrap_or_else(|| panic!("{series} is missing: {row}"));
            assert!(
                DEPEND_ON_OPEN_FILES.contains(&label) || quantities(limit).contains(bound),
                "{series} {bound}: {row}"
            );
            documented.insert(series);
        }
    }
    let exported: BTreeSet<String> = metrics.into_keys().filter(|series| series.starts_with("raftd_limit{")).collect();
    assert_eq!(&exported - &documented, BTreeSet::new(), "limits that the manual does not have");
}

#[test]
fn promtool_accepts_the_metrics_and_the_alerts_pass_their_tests() {
    if !has_or_skips("promtool") {
        return;
    }
    let cluster = Cluster::start(1);
    let scraped = cluster.folder().join("metrics");
    fs::write(&scraped, all_metrics(&cluster.address(1))).unwrap();
    for arguments in ["check metrics", "check config prometheus.yml", "test rules alerts_test.yml"] {
        let mut promtool = Command::new("promtool");
        promtool.args(arguments.split(' ')).current_dir(workspace_root().join("docs/monitoring"));
        let output = promtool.stdin(File::open(&scraped).unwrap()).output().unwrap();
        assert!(output.status.success(), "{arguments}: {output:?}");
    }
}

/// Starts Prometheus with the example configuration, its lines for TLS included.
fn start_prometheus(cluster: &Cluster, certificates: &str, address: &str) -> Process {
    let example = document("monitoring/prometheus.yml");
    let (plain, tls) = example.split_once("--client-cert-auth:").unwrap();
    let tls =
        tls.replace("# ", "").replace("raftd/prometheus", "raftd/root").replace("/etc/prometheus/raftd", certificates);
    let targets = r#"["127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"]"#;
    assert!(plain.contains(targets), "the test scrapes only its own servers");
    let plain = plain.replace(targets, &format!("{:?}", cluster.endpoints())).replace("15s", "1s");
    fs::write(cluster.folder().join("prometheus.yml"), plain + &tls).unwrap();
    fs::write(cluster.folder().join("alerts.yml"), document("monitoring/alerts.yml")).unwrap();
    let mut command = Command::new("prometheus");
    command.args(["--config.file=prometheus.yml", "--storage.tsdb.path=tsdb", "--web.listen-address", address]);
    command.current_dir(cluster.folder()).stderr(File::create(cluster.folder().join("prometheus.log")).unwrap());
    Process::start(&mut command).unwrap()
}

/// The values of a query, or the response if it has none.
fn query(prometheus: &str, expression: &str) -> Result<Vec<f64>, String> {
    let encoded: String = expression.bytes().map(|byte| format!("%{byte:02x}")).collect();
    let (_, body) = get(prometheus, &format!("/api/v1/query?query={encoded}")).map_err(|error| error.to_string())?;
    let response: Value = serde_json::from_str(&body).unwrap_or_default();
    let series = response["data"]["result"].as_array().ok_or(body)?;
    Ok(series.iter().map(|series| series["value"][1].as_str().unwrap().parse().unwrap()).collect())
}

/// Three nodes with TLS, and a Prometheus that scrapes them.
struct Monitored {
    _prometheus: Process,
    /// The address of Prometheus.
    address: String,
    /// The flags with which `raftctl` is trusted.
    client_flags: Vec<String>,
    ctl: Ctl,
    cluster: Cluster,
    _certificates: TempDir,
}

impl Monitored {
    /// Returns `None` if Prometheus is not installed.
    fn start(more_flags: &[&str]) -> Option<Self> {
        has_or_skips("prometheus").then_some(())?;
        let files = folder();
        certificates::create(files.path()).unwrap();
        let flags = certificates::server_flags(files.path());
        let flags: Vec<&str> = flags.iter().map(String::as_str).chain(more_flags.iter().copied()).collect();
        let mut cluster = Cluster::new(3, &flags);
        cluster.start_all();
        let client_flags = certificates::client_flags(files.path(), "root");
        let ctl = client_flags.chunks(2).fold(cluster.ctl(), |ctl, flag| ctl.with(&flag[0], &flag[1]));
        // Requests that fail during the first election come before the first scrape.
        ctl.clone().with("--timeout", "60s").run(&["set", "a", "1"]).done();
        let address = cluster.address(4);
        let prometheus = start_prometheus(&cluster, files.path().to_str().unwrap(), &address);
        Some(Self { _prometheus: prometheus, address, client_flags, ctl, cluster, _certificates: files })
    }

    /// Runs the script `meanwhile` until the query has a finite value.
    #[track_caller]
    fn wait_for(&self, expression: &str, meanwhile: &str) {
        let has_number = |values: &Vec<f64>| values.iter().any(|value| value.is_finite());
        let request = || {
            let values = query(&self.address, expression);
            if !values.as_ref().is_ok_and(has_number) {
                self.ctl.run_with_input(&[], meanwhile.as_bytes());
                // `top` takes its interval, which gives Prometheus time to scrape.
                self.ctl.run(&["top", "--interval", "500ms"]);
            }
            (expression, values)
        };
        until(request, |(_, values)| values.as_ref().is_ok_and(has_number)).1.unwrap();
    }
}

#[test]
fn prometheus_scrapes_three_nodes_over_tls_and_fills_the_dashboard() {
    // Without a quota, one bound is infinite.
    let Some(monitored) = Monitored::start(&["--quota-bytes", "0"]) else { return };
    // Percentiles need requests between two scrapes.
    let wait_for = |expression: &str| monitored.wait_for(expression, "set a 1\nget a\n");
    wait_for("sum(up) == 3 and sum(raftd_server_is_leader) == 1");
    wait_for("count(raftd_tls_certificate_expiry_timestamp_seconds > time()) == 6");
    wait_for(r#"sum(raftd_network_connections{protocol="peer",transport="tls"}) == 12"#);
    wait_for(r#"sum(raftd_network_connections{transport="plaintext"}) == 0"#);
    let dashboard: Value = serde_json::from_str(&document("monitoring/dashboard.json")).unwrap();
    for panel in dashboard["panels"].as_array().unwrap().iter().filter(|panel| panel["type"] != "row") {
        for target in panel["targets"].as_array().unwrap() {
            wait_for(&target["expr"].as_str().unwrap().replace("$job", "raftd").replace("$__rate_interval", "1m"));
        }
    }
    until(|| monitored.ctl.run(&["top", "--interval", "500ms"]).json(), |report| report["nodes"][2]["keys"] == 1);
}

#[test]
fn no_alert_fires_on_a_healthy_busy_cluster_with_a_viewer() {
    /// Their thresholds judge the machine, which may well be slow or full. They must measure something.
    const OF_THE_MACHINE: [&str; 4] = ["RaftdSlowRequests", "RaftdSlowDisk", "RaftdSlowPeer", "RaftdDiskAlmostFull"];
    const LOAD: &str = "bench --clients 16 --connections 2 --ops 1000 --mix set=50,get=50\n";
    /// Holds once the viewer has filled every node's recorder, and the history is being compacted.
    const IS_BUSY: &str = r#"(count(raftd_limit_used{limit="recorded_events"} == raftd_limit) == 3
        and on() min(raftd_mvcc_compact_revision) > 1 and on() sum(rate(raftd_server_requests_total[5m])) > 0)"#;

    // A busy machine must not cause elections.
    let Some(monitored) = Monitored::start(&["--election-timeout", "2s..4s", "--history-bytes", "64KiB"]) else {
        return;
    };
    let mut viewer = Command::new(&programs().raftctl);
    viewer.args(&monitored.client_flags).args(["--endpoints", &monitored.cluster.endpoints().join(",")]);
    viewer.args(["record", "recording.html", "--seconds", "300"]).current_dir(monitored.cluster.folder());
    let _viewer = Process::start(viewer.stdin(Stdio::null()).stderr(Stdio::null())).unwrap();
    monitored.wait_for(IS_BUSY, LOAD);

    let rules: Value = serde_json::from_str(&get(&monitored.address, "/api/v1/rules").unwrap().1).unwrap();
    let rules = rules["data"]["groups"][0]["rules"].as_array().unwrap();
    assert_eq!(rules.len(), document("monitoring/alerts.yml").matches("- alert: ").count());
    for rule in rules {
        let condition = rule["query"].as_str().unwrap();
        if OF_THE_MACHINE.contains(&rule["name"].as_str().unwrap()) {
            monitored.wait_for(condition.rsplit_once(['<', '>']).unwrap().0, LOAD);
        } else {
            monitored.wait_for(&format!("{IS_BUSY} unless on() ({condition})"), LOAD);
        }
    }
}
