//! `raftctl top` with real servers.

use std::process::Command;

use expectrl::{Expect, Session};
use raftd_tests::http::scrape;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::programs::programs;
use raftd_tests::{Cluster, Counter};
use serde_json::{Value, json};

#[test]
fn reports_have_the_figures_of_the_metrics_while_a_node_is_down() {
    let mut cluster = Cluster::start(3);
    cluster.node(3).kill();
    let ctl = cluster.ctl();
    let top = || ctl.run(&["top", "--interval", "500ms"]).done();
    let counter = Counter::start(&ctl.clone().with("--timeout", "30s"), "count");
    let is_positive = |number: &Value| number.as_f64() > Some(0.0);
    let figures =
        ["/writes/per_s", "/writes/p99_us", "/nodes/0/fsyncs/p50_us", "/nodes/0/memory_bytes", "/nodes/1/disk_bytes"];
    let report = until(top, |report| figures.iter().all(|path| report.pointer(path).is_some_and(is_positive)));
    assert_eq!(report["nodes"][2], json!({"id": 3, "addr": cluster.address(3), "reachable": false}));
    counter.stop();

    let scraped = || scrape(&cluster.address(1)).remove(r#"raftd_limit_used{limit="history_bytes"}"#);
    until(
        || (top()["nodes"][0]["history_bytes"].as_f64(), scraped()),
        |(shown, scraped)| shown.is_some() && shown == scraped,
    );
    let text = ctl.clone().with("--output", "text").run(&["top", "--interval", "500ms", "--count", "2"]).text();
    assert_eq!(text.matches("node 3 is unreachable\n").count(), 2, "{text}");
    let with_logs = || ctl.clone().with("--output", "text").run(&["top", "--interval", "500ms"]).text();
    until(with_logs, |text| text.contains("TERMS FROM INDEX"));
    assert!(!text.contains('\u{1b}'), "{text}");

    assert_eq!(cluster.ctl_of(3).run(&["top"]).code, 3);
    assert_eq!(ctl.run(&["top", "--interval", "1ms"]).code, 2);
    assert_eq!(ctl.run_with_input(&[], b"top\n").json()["error"], "usage");
}

#[test]
fn the_live_view_outlasts_an_outage_and_restores_the_terminal() {
    let mut cluster = Cluster::start(1);
    let script = r#"before=$(stty -g); "$0" --endpoints "$1" top --interval 500ms && [ "$(stty -g)" = "$before" ] && echo restored"#;
    let mut command = Command::new("sh");
    command.args(["-c", script]).arg(&programs().raftctl).arg(cluster.address(1)).env("TERM", "xterm");
    let mut terminal = Session::spawn(command).unwrap();
    terminal.set_expect_timeout(Some(PATIENCE));
    terminal.expect("writes/s").unwrap();
    cluster.node(1).kill();
    terminal.expect("LEADER").unwrap();
    terminal.send("q").unwrap();
    terminal.expect("\u{1b}[?1049l").unwrap();
    terminal.expect("restored").unwrap();
}
