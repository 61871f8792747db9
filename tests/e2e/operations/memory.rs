//! The memory of a node: its budget, and the log that is on its disk only.

use std::os::unix::fs::FileExt;

use kv_client::{Client, ErrorKind};
use raftd_tests::Cluster;
use raftd_tests::http::scrape;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::shorthand::{done, ended, text};

const MIB: f64 = 1_048_576.0;
const QUOTA: &str = "raftd_server_quota_backend_bytes";
const HISTORY: &str = r#"raftd_limit{limit="history_bytes"}"#;
const LOG: &str = r#"raftd_memory_bytes{part="log"}"#;
const INSTALLED: &str = "raftd_server_snapshots_installed_total";

/// Writes values of 256 KiB to `big/0` and so on, until there are `count` or one is refused.
fn write(cluster: &Cluster, id: u64, count: usize) -> Result<(), kv_client::Error> {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
        let client = Client::builder([cluster.address(id)]).timeout(PATIENCE).build()?;
        for number in 0..count {
            client.set(format!("big/{number}"), vec![b'v'; 256 << 10]).await?;
        }
        Ok(())
    })
}

#[test]
fn near_its_budget_a_node_refuses_only_what_adds_data_and_then_returns_the_memory() {
    let cluster = Cluster::start_with(1, &["--memory", "128MiB", "--quota-bytes", "0"]);
    let ctl = cluster.ctl();
    done(&ctl, "lease grant 1h --id 7f");
    let refusal = write(&cluster, 1, 4_000).unwrap_err();
    assert!(refusal.kind() == ErrorKind::NoSpace && refusal.to_string().contains("of 128 MiB"), "{refusal}");
    assert!(text(&ctl, "status").contains(" of 128MiB (keys "));
    assert!(done(&ctl, "status")["memory"]["1"]["key_bytes"].as_u64().unwrap() > 32 << 20);
    assert_eq!(text(&ctl, "count big/0"), "1\n");
    done(&ctl, "lease keep-alive 7f");

    done(&ctl, "del --prefix big/1");
    done(&ctl, "del --prefix big/2");
    let revision = done(&ctl, "del big/0")["revision"].clone();
    // The leader may have compacted that far already, since the deleted values exceed its history.
    let compacted = ctl.run(&["compact", &revision.to_string()]);
    assert!(compacted.code == 0 || compacted.json()["error"] == "compacted", "{compacted:?}");
    let before =
        |metrics: &std::collections::BTreeMap<String, f64>| metrics["process_resident_memory_bytes"] < 100.0 * MIB;
    until(|| scrape(&cluster.address(1)), |metrics| before(metrics) && metrics["raftd_memory_is_short"] == 0.0);
    done(&ctl, "set again 1");
    ended(&ctl, "get big/0", 1);
}

#[test]
fn the_budget_sets_the_defaults_but_changes_no_explicit_setting_and_no_earlier_cluster() {
    let mut cluster = Cluster::start_with(1, &["--memory", "1408MiB"]);
    let mut restart = |flags: &[&str], quota_mib: f64, history_mib: f64| {
        cluster.kill_all();
        cluster.set_flags(flags);
        cluster.start_all();
        // A leader proposes its quota as soon as it has applied its log, so before the second of these.
        text(&cluster.ctl(), "incr starts\nincr starts");
        let wanted = [quota_mib * MIB, history_mib * MIB];
        until(|| [QUOTA, HISTORY].map(|name| scrape(&cluster.address(1))[name]), |found| *found == wanted);
    };
    restart(&["--memory", "1408MiB"], 512.0, 128.0);
    restart(&["--memory", "1408MiB", "--quota-bytes", "1GiB"], 1_024.0, 128.0);
    // This is the state of a cluster that an earlier release has formed with its defaults.
    restart(&["--quota-bytes", "4GiB"], 4_096.0, 256.0);
    restart(&[], 4_096.0, 256.0);
    restart(&["--memory", "1408MiB", "--history-bytes", "1MiB"], 512.0, 1.0);
}

/// A cluster whose leader has evicted most of what a stopped follower misses. Returns the leader and that follower.
fn with_follower_behind() -> (Cluster, u64, u64) {
    // Its tail is 2 MiB, and it takes no snapshot, not even when writes pause.
    let mut cluster = Cluster::start_with(3, &["--memory", "256MiB", "--snapshot-threshold", "1GiB"]);
    let leader = cluster.leader();
    let follower = leader % 3 + 1;
    cluster.node(follower).kill();
    write(&cluster, leader, 48).unwrap();
    until(|| scrape(&cluster.address(leader))[LOG], |log_bytes| *log_bytes <= 2.0 * MIB);
    (cluster, leader, follower)
}

#[test]
fn a_follower_is_served_from_the_disk_and_a_start_replays_from_it() {
    let (mut cluster, _, follower) = with_follower_behind();
    cluster.node(follower).start();
    let hash = cluster.common_hash();
    assert_eq!(scrape(&cluster.address(follower))[INSTALLED], 0.0);
    cluster.kill_all();
    cluster.start_all();
    assert_eq!(text(&cluster.ctl(), "count big/"), "48\n");
    assert_eq!(cluster.common_hash(), hash);
}

#[test]
fn a_snapshot_takes_the_place_of_entries_that_cannot_be_read() {
    let (mut cluster, leader, follower) = with_follower_behind();
    // Whichever of the other two leads, it has only a corrupt copy.
    for id in cluster.ids().into_iter().filter(|id| *id != follower) {
        until(|| scrape(&cluster.address(id))["raftd_mvcc_keys"], |keys| *keys == 48.0);
        let files = std::fs::read_dir(cluster.node(id).data()).unwrap().map(|file| file.unwrap().path());
        for segment in files.filter(|path| path.file_name().unwrap().to_string_lossy().starts_with("log-")) {
            std::fs::File::options().write(true).open(segment).unwrap().write_all_at(b"rot", 2 << 20).unwrap();
        }
    }
    cluster.node(follower).start();
    cluster.common_hash();
    assert_eq!(scrape(&cluster.address(follower))[INSTALLED], 1.0);
    assert_eq!(text(&cluster.ctl_of(leader), "count big/"), "48\n");
}
