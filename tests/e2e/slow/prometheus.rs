//! A real Prometheus scrapes a cluster, fills the dashboard and evaluates the alerts.

use std::fs::{self, File};
use std::process::{Command, Stdio};

use raft_net::Dialer;
use raft_tls::{Certificates, Context, Files, Purpose};
use raftd_local::skips::has_or_skips;
use raftd_local::{Process, certificates};
use raftd_tests::http::get;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::programs::{folder, programs};
use raftd_tests::workspace::document;
use raftd_tests::{Cluster, Ctl};
use serde_json::Value;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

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
    certificates: TempDir,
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
        Some(Self { _prometheus: prometheus, address, client_flags, ctl, cluster, certificates: files })
    }

    fn use_redis(&self) -> std::io::Result<usize> {
        let file = |name: &str| self.certificates.path().join(name);
        let files =
            Files::default().with_trusted_ca(file("ca.pem")).with_identity(file("root.pem"), file("root-key.pem"));
        let tls = Context::new(Certificates::load(&files, Purpose::Clients).unwrap());
        tokio::runtime::Runtime::new()?.block_on(async {
            let mut stream = Dialer::new(self.cluster.address(1)).stream(Some(&tls), PATIENCE).await.unwrap();
            stream.write_all(b"PING\r\nSET a 1\r\nGET a\r\nQUIT\r\n").await?;
            stream.flush().await?;
            stream.read_to_end(&mut Vec::new()).await
        })
    }

    /// Runs the script `meanwhile` and a Redis client until the query has a finite value.
    #[track_caller]
    fn wait_for(&self, expression: &str, meanwhile: &str) {
        let has_number = |values: &Vec<f64>| values.iter().any(|value| value.is_finite());
        let request = || {
            let values = query(&self.address, expression);
            if !values.as_ref().is_ok_and(has_number) {
                self.ctl.run_with_input(&[], meanwhile.as_bytes());
                // After an election, the next round tries again.
                let _ = self.use_redis();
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
