//! The manual, the dashboard and the alerts agree with the metrics of real servers.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::process::Command;

use raftd_local::cargo::workspace_root;
use raftd_local::skips::has_or_skips;
use raftd_tests::Cluster;
use raftd_tests::http::{get, scrape};
use raftd_tests::patience::until;
use raftd_tests::workspace::document;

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

const METRICS_PAGE: &str = "reference/metrics.md";

/// Replaces the page's table with the types and help texts of a scrape. It keeps the labels, which a family without series hides.
fn with_table_of(scrape: &str, page: &str) -> String {
    const HEAD: &str = "| metric | type | meaning |\n|---|---|---|\n";
    let (before, rest) = page.split_once(HEAD).unwrap();
    let (old_rows, after) = rest.split_once("\n\n").unwrap();
    let comments = |prefix| scrape.lines().filter_map(move |line| line.strip_prefix(prefix)?.split_once(' '));
    let rows = comments("# HELP ").zip(comments("# TYPE ")).map(|((name, help), (_, kind))| {
        let labelled = old_rows.split('`').find(|cell| cell.starts_with(&format!("{name}{{")));
        format!("| `{}` | {kind} | {help} |\n", labelled.unwrap_or(name))
    });
    [before, HEAD, &rows.collect::<String>(), "\n", after].concat()
}

#[test]
fn the_manual_lists_every_metric_and_no_file_names_another() {
    let text = all_metrics(&Cluster::start(1).address(1));
    let exported = metrics_in(&text);
    let page = with_table_of(&text, &document(METRICS_PAGE));
    if std::env::var_os("UPDATE_GOLDENFILES").is_some() {
        fs::write(workspace_root().join("docs").join(METRICS_PAGE), &page).unwrap();
    }
    assert!(page == document(METRICS_PAGE), "run this test with UPDATE_GOLDENFILES=1");
    assert_eq!(metrics_in(&page), exported);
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
        "hours" => number * 3600.0,
        _ => number,
    };
    words.windows(2).filter_map(|pair| Some(in_unit(pair[0].parse().ok()?, pair[1]))).collect()
}

#[test]
fn every_limit_of_the_manual_is_a_metric_with_the_same_bound() {
    const DEPEND_ON_OPEN_FILES: [&str; 4] = ["open_files", "clients", "handshakes", "http_connections"];
    const DEPEND_ON_MEMORY: [&str; 4] = ["memory_bytes", "quota_bytes", "redis_quota_bytes", "shared_quota_bytes"];
    // With less, buffers are smaller than the manual's table says.
    let cluster = Cluster::start_with(1, &["--memory", "8GiB"]);
    // The leader proposes its quota.
    let metrics =
        until(|| scrape(&cluster.address(1)), |metrics| metrics["raftd_server_quota_backend_bytes"].is_finite());
    let manual = document("reference/limits.md");
    let of_servers = manual.split_once("\n## In the client\n").unwrap().0;
    let mut documented = BTreeSet::new();
    for row in of_servers.lines().filter(|line| line.starts_with("| ") && !line.starts_with("| what ")) {
        let [_, _, limit, _, labels, _] = row.split('|').collect::<Vec<_>>()[..] else { panic!("no label: {row}") };
        for label in labels.split(',').map(|label| label.trim_matches([' ', '`'])) {
            let series = format!(r#"raftd_limit{{limit="{label}"}}"#);
            let bound = metrics.get(&series).unwrap_or_else(|| panic!("{series} is missing: {row}"));
            assert!(
                DEPEND_ON_OPEN_FILES.contains(&label)
                    || DEPEND_ON_MEMORY.contains(&label)
                    || quantities(limit).contains(bound),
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
