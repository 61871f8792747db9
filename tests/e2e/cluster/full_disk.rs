//! A full disk: a server on a small file system.
//!
//! To mount it without being root, the test runs itself again in its own user and mount namespace. Where the system does not allow that, it
//! is skipped.

use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use raftd_local::Ports;
use raftd_local::skips::{USER_MOUNTS, skip};
use raftd_tests::patience::until;
use raftd_tests::workspace::document;
use raftd_tests::{Ctl, Node, Redis, http};
use serde_json::json;

/// The mount point, set in the second run.
const MOUNTED_AT: &str = "FULL_DISK_TEST_MOUNTED_AT";
const MOUNT_AND_RUN: &str = r#"mount -t tmpfs -o size=4m full "$0" && exec "$@""#;

#[test]
fn a_server_on_a_full_disk_serves_reads_and_resumes_writes_once_there_is_space() {
    on_a_small_disk("a_server_on_a_full_disk_serves_reads_and_resumes_writes_once_there_is_space", fill_with_keys);
}

#[test]
fn redis_clients_read_from_a_full_disk_and_their_writes_get_an_error() {
    on_a_small_disk("redis_clients_read_from_a_full_disk_and_their_writes_get_an_error", fill_with_redis);
}

fn on_a_small_disk(test: &str, run_on: fn(&Path)) {
    if let Some(folder) = std::env::var_os(MOUNTED_AT) {
        return run_on(Path::new(&folder));
    }
    let folder = tempfile::tempdir().unwrap();
    let namespace = |program: &str| {
        let mut command = Command::new("unshare");
        command.args(["--map-root-user", "--mount", program]);
        command
    };
    let can_mount = namespace("sh").args(["-c", MOUNT_AND_RUN]).arg(folder.path()).arg("true").output();
    if !can_mount.is_ok_and(|output| output.status.success()) {
        return skip(USER_MOUNTS, "cannot mount under `unshare --map-root-user --mount`");
    }
    let mut again = namespace("sh");
    again.args(["-c", MOUNT_AND_RUN]).arg(folder.path()).arg(std::env::current_exe().unwrap());
    let test = format!("cluster::full_disk::{test}");
    let status = again.args(["--exact", &test, "--nocapture"]).env(MOUNTED_AT, folder.path()).status().unwrap();
    assert!(status.success(), "the run within the namespace failed: {status}");
}

/// Fills the disk with a file.
fn fill(path: &Path) {
    let mut file = File::options().create(true).append(true).open(path).unwrap();
    while file.write_all(&[b'x'; 4096]).is_ok() {}
}

fn start(folder: &Path, ports: &Ports) -> Node {
    let address = ports.address(1);
    let list = format!("1={address}");
    let mut node = Node::new(folder, 1, &["--listen", &address, "--cluster", &list, "--segment-size", "64KiB"]);
    node.start();
    // The first rise of the level begins a new segment. At a bad moment it would take the last space.
    node.wait_for_log(&format!("feature level {}", kv_store::FEATURE_LEVEL));
    node
}

fn fill_with_keys(folder: &Path) {
    let ports = Ports::reserve().unwrap();
    let mut node = start(folder, &ports);
    let ctl = Ctl::new(&ports.address(1));
    ctl.run(&["set", "first", "1"]).done();

    let others = folder.join("others");
    fill(&others);
    let value = "v".repeat(4_000);
    let mut script = ctl.script();
    let mut count = 0;
    let rejection = loop {
        let answer = script.ask(&format!("set k{count} {value}"));
        if answer["ok"] != json!(true) {
            break answer;
        }
        count += 1;
        assert!(count < 1_000, "the disk is never full");
    };
    assert_eq!((&rejection["error"], &rejection["maybe_applied"]), (&json!("no_space"), &json!(false)), "{rejection}");
    let rejected = ctl.run(&["set", "first", "2"]);
    assert_eq!((rejected.code, &rejected.json()["error"]), (6, &json!("no_space")));
    assert_eq!(ctl.run(&["get", "first"]).done()["value"], json!("1"));
    let chart = document("deploy/chart/templates/nodes.yaml");
    let readiness_probe = chart.split('"').find(|quoted| quoted.starts_with("/readyz")).unwrap();
    let probe = |path| http::get(&ports.address(1), path).unwrap().0;
    until(|| ["/readyz", readiness_probe].map(probe), |statuses| *statuses == [503, 200]);

    let unhealthy = ctl.clone().with("--timeout", "1s").run(&["health"]);
    assert!(unhealthy.code == 4 && unhealthy.text().contains("the disk is full"), "{unhealthy:?}");

    fill(&others);
    let backup = ctl.run(&["backup", "-"]);
    assert!(backup.code == 6 && backup.stderr.contains("cannot take a snapshot"), "{backup:?}");

    // Other files take the space of the ballast file too, and the server crashes.
    fill(&others);
    node.kill();
    node.start();
    assert_eq!(ctl.run(&["get", "first"]).done()["value"], json!("1"), "a read by a new leader");
    assert_eq!(ctl.run(&["set", "first", "2"]).json()["error"], json!("no_space"));

    std::fs::remove_file(&others).unwrap();
    let begin = Instant::now();
    until(|| ctl.run(&["set", "first", "3"]), |answer| answer.code == 0);
    eprintln!("writes resumed {} ms after space was available", begin.elapsed().as_millis());
    for number in 0..count {
        assert_eq!(
            ctl.run(&["get", &format!("k{number}")]).done()["value"],
            json!(value),
            "k{number} was acknowledged"
        );
    }
    assert_eq!(ctl.run(&["get", "first"]).done()["value"], json!("3"));
    assert!(node.terminate().success());
}

fn fill_with_redis(folder: &Path) {
    let ports = Ports::reserve().unwrap();
    let mut node = start(folder, &ports);
    let connect = || Redis::ready(&ports.address(1));
    let writers = [(); 3].map(|()| connect());
    let others = folder.join("others");
    fill(&others);

    // Several writes are under way when the disk fills up. Each gets a reply, and keys expire afterwards.
    let script = "redis.call('set', 'session', 1, 'px', 100) return redis.call('rpush', 'jobs', string.rep('x', 1000))";
    let write = move |mut redis: Redis| (0..5_000).take_while(|_| !redis.eval(script).starts_with("MISCONF")).count();
    let threads = writers.map(|redis| std::thread::spawn(move || write(redis)));
    let acknowledged: usize = threads.into_iter().map(|thread| thread.join().unwrap()).sum();
    let check_reads = || {
        until(|| connect().ask("GET session"), |session| session == "nil");
        assert_eq!(connect().ask("LLEN jobs"), acknowledged.to_string());
        assert!(connect().ask("DEL jobs").starts_with("MISCONF"));
    };
    check_reads();

    fill(&others);
    node.kill();
    node.start();
    check_reads();

    std::fs::remove_file(&others).unwrap();
    until(|| connect().try_ask("DEL jobs").ok(), |reply| reply.as_deref() == Some("1"));
}
