//! The exit statuses of `raftd` and `raftctl`, with their messages.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};

use raftd_local::Ports;
use raftd_tests::node::raftd;
use raftd_tests::programs::folder;
use raftd_tests::{Cluster, Ctl, Node, Started};
use serde_json::json;

#[track_caller]
fn ends_with(node: &mut Node, code: i32) -> String {
    let before = node.log_text().len();
    match node.try_start() {
        Started::Ready => panic!("node {} is ready, not ended with {code}", node.id()),
        Started::Ended(status) => assert_eq!(status.code(), Some(code), "{}", node.log_text()),
    }
    node.log_text().split_off(before)
}

#[test]
fn raftd_0_stopped_on_request() {
    let mut cluster = Cluster::start(1);
    assert_eq!(cluster.node(1).terminate().code(), Some(0));
    cluster.node(1).start();
    cluster.node(1).signal(rustix::process::Signal::INT);
    assert_eq!(cluster.node(1).wait().code(), Some(0));
}

#[test]
fn raftd_1_a_port_in_use_is_named() {
    let mut cluster = Cluster::new(1, &[]);
    let _held = TcpListener::bind(cluster.address(1)).unwrap();
    let address = cluster.address(1);
    let log = ends_with(cluster.node(1), 1);
    assert!(log.contains(&address), "{log}");
}

#[test]
fn raftd_3_a_directory_locked_or_foreign() {
    let mut cluster = Cluster::start(1);
    let data = cluster.node(1).data().to_path_buf();
    let second = Start { data: &data, id: 1, address: cluster.address(2), list: format!("1={}", cluster.address(2)) };
    let error = second.rejected();
    assert!(error.contains(&*data.to_string_lossy()), "{error}");

    cluster.node(1).terminate();
    let foreign = Start { data: &data, id: 2, address: cluster.address(2), list: format!("2={}", cluster.address(2)) };
    let error = foreign.rejected();
    assert!(error.contains("node 1") || error.contains("n1"), "names the owner: {error}");
    // The owner can still start.
    cluster.node(1).start();
}

/// A start that must fail with exit status 3.
struct Start<'a> {
    data: &'a Path,
    id: u64,
    address: String,
    list: String,
}

impl Start<'_> {
    fn rejected(&self) -> String {
        let output = raftd()
            .args(["--id", &self.id.to_string(), "--listen", &self.address, "--cluster", &self.list, "--data-dir"])
            .arg(self.data)
            .output()
            .unwrap();
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(3), "{error}");
        assert!(output.stdout.is_empty(), "only the ready line goes to standard output");
        error
    }
}

/// Corruption in the middle of the log is never truncated like a torn tail. Without peers to repair it, the server
/// reports it, keeps its files, and does not become the leader.
#[test]
fn a_single_server_with_missing_entries_stays_recovering() {
    let mut cluster = Cluster::start(1);
    let mut script = cluster.ctl().script();
    for number in 0..50 {
        script.ask(&format!("set key{number} needle-of-the-value-{number:04}"));
    }
    drop(script);
    cluster.node(1).terminate();
    let (file, offset) = find(cluster.node(1).data(), b"needle-of-the-value-0007").expect("the log holds the value");
    let mut bytes = fs::read(&file).unwrap();
    bytes[offset] ^= 1;
    fs::write(&file, &bytes).unwrap();
    cluster.node(1).start();
    let status = cluster.ctl().run(&["status"]).done();
    assert_eq!((&status["leader"], &status["nodes"][0]["role"]), (&json!(null), &json!("recovering")));
    cluster.node(1).wait_for_log("may be missing");
    let log = cluster.node(1).log_text();
    let name = file.file_name().unwrap().to_string_lossy().into_owned();
    assert!(log.contains(&name) && log.contains("is corrupt at offset") && log.contains("may be missing"), "{log}");
    assert_eq!(fs::read(&file).unwrap(), bytes, "the corrupt file is kept");
}

/// A server cannot start without knowing its cluster.
#[test]
fn raftd_4_a_directory_without_its_cluster_id() {
    let mut cluster = Cluster::start(1);
    cluster.ctl().run(&["set", "a", "1"]).done();
    cluster.node(1).terminate();
    let data = cluster.node(1).data().to_owned();
    let clean = fs::read(data.join("formation")).unwrap();
    for name in ["formation", "formation.copy"] {
        fs::write(data.join(name), &clean[..30]).unwrap();
    }
    let log = ends_with(cluster.node(1), 4);
    assert!(log.contains("formation is corrupt at offset"), "{log}");
    fs::write(data.join("formation.copy"), &clean).unwrap();
    cluster.node(1).start();
    assert_eq!(cluster.ctl().run(&["get", "a"]).done()["value"], json!("1"), "one copy is enough");
}

/// The first file below `folder` with `needle`, and its offset.
pub(crate) fn find(folder: &Path, needle: &[u8]) -> Option<(PathBuf, usize)> {
    let mut folders = vec![folder.to_path_buf()];
    while let Some(folder) = folders.pop() {
        for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
            if path.is_dir() {
                folders.push(path);
            } else if let Some(offset) = fs::read(&path).unwrap().windows(needle.len()).position(|part| part == needle)
            {
                return Some((path, offset));
            }
        }
    }
    None
}

#[test]
fn raftctl_codes_of_a_running_cluster() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    let long_value = vec![b'x'; (3 << 19) + 1];
    ctl.run(&["set", "text", "abc"]).done();
    assert_eq!(ctl.run_with_input(&["set", "long", "-"], &long_value[1..]).code, 0, "1.5 MiB is within the limit");
    let too_large = ctl.run_with_input(&["set", "long", "-"], &long_value);
    assert_eq!((too_large.code, &too_large.json()["error"]), (2, &json!("too_large")));
    assert_eq!(too_large.json()["maybe_applied"], json!(false));
    let wrong_type = ctl.run(&["incr", "text"]);
    assert_eq!((wrong_type.code, &wrong_type.json()["error"]), (1, &json!("wrong_type")));
    assert_eq!(ctl.run(&["get", "nothing"]).code, 1);
    assert_eq!(ctl.run(&["del", "nothing"]).code, 1);
    assert_eq!(ctl.run(&["cas", "text", "x", "y"]).code, 1);
    assert_eq!(ctl.run(&["set", "text", "x", "--if-absent"]).code, 1);
    for words in [
        &["frobnicate"][..],
        &["get"],
        &["set", "k"],
        &["set", "k", "a", "b"],
        &["set", "", "v"],
        &["incr", "k", "x"],
        &["incr", "k", "9223372036854775808"],
        &["scan", "--limit", "x"],
        &["get", "k", "--frobnicate"],
        &["txn", "get a"],
        &["txn", "if value(a) = 1 then get a"],
        &["watch"],
        &["watch", "k", "--prefix", "p"],
        &["watch", "k", "--count", "0"],
        &["lease", "grant", "10"],
        &["lease", "revoke", "x"],
        &["member", "frobnicate"],
        &["member", "add", "4"],
        &["member", "promote", "9"],
        &["member", "remove", "1"],
        &["leader", "transfer", "x"],
        &["leader", "frobnicate"],
        &["set", "k", "v", "--ttl", "1"],
        &["set", "k", "v", "--ttl", "0s"],
        &["set", "k", "v", "--lease", "0"],
        &["get", "k", "--rev", "999999"],
        &["get", "k", "--rev", "-1"],
    ] {
        let answer = ctl.run(words);
        assert_eq!((answer.code, &answer.json()["error"]), (2, &json!("usage")), "{words:?}: {answer:?}");
    }
}

/// For probes: `health` needs a majority, `status` any node, `hash` all nodes.
#[test]
fn raftctl_health_status_and_hash_of_a_cluster_that_loses_its_nodes() {
    let mut cluster = Cluster::start(3);
    let ctl = cluster.ctl().with("--timeout", "2s");
    ctl.run(&["set", "a", "1"]).done();
    assert_eq!(ctl.run(&["health"]).done(), json!({"ok": true, "op": "health", "revision": 1}));
    cluster.common_hash();
    assert_eq!(ctl.run(&["hash"]).code, 0);

    let leader = cluster.leader();
    let followers: Vec<u64> = cluster.ids().into_iter().filter(|id| *id != leader).collect();
    cluster.node(followers[0]).kill();
    let unknown = ctl.run(&["hash"]);
    assert_eq!((unknown.code, &unknown.json()["equal"]), (1, &json!(false)));
    assert_eq!(ctl.run(&["health"]).code, 0);

    cluster.node(followers[1]).kill();
    let unhealthy = ctl.run(&["health"]);
    assert_eq!((unhealthy.code, &unhealthy.json()["ok"]), (4, &json!(false)), "{unhealthy:?}");
    assert_eq!(ctl.run(&["status"]).code, 0);
}

/// As in `del --prefix "$APP"` with APP unset.
#[test]
fn an_empty_prefix_deletes_nothing() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    ctl.run(&["set", "a", "1"]).done();

    for refused in [
        ctl.run(&["del", "--prefix", ""]),
        ctl.run(&["txn", "then del --prefix ''"]),
        ctl.run_with_input(&[], b"del --prefix ''"),
    ] {
        assert!(refused.code == 2 && refused.text().contains("write --all"), "{refused:?}");
    }

    let explicit = ctl.run(&["del", "--all"]);
    assert_eq!((&explicit.done()["deleted"], explicit.stderr.as_str()), (&json!(1), ""));
}

#[test]
fn raftctl_3_and_4_unreachable_or_silent_endpoints() {
    let ports = Ports::reserve().unwrap();
    let unreachable = Ctl::new(&ports.address(1)).with("--timeout", "1s").run(&["set", "k", "v"]);
    assert_eq!((unreachable.code, &unreachable.json()["error"]), (3, &json!("unavailable")), "{unreachable:?}");
    assert_eq!(unreachable.json()["maybe_applied"], json!(false));
    // The kernel accepts connections, and nothing responds.
    let listener = TcpListener::bind(ports.address(2)).unwrap();
    let silent = Ctl::new(&listener.local_addr().unwrap().to_string()).with("--timeout", "1s").run(&["get", "k"]);
    assert!(matches!(silent.code, 3 | 4), "{silent:?}");
    assert!(matches!(silent.json()["error"].as_str(), Some("unavailable" | "timeout")), "{silent:?}");
}

#[test]
fn scripts_stop_at_the_first_failure_unless_told_to_keep_going() {
    let cluster = Cluster::start(1);
    let script = b"set a 1\n\n# a comment\nfrobnicate\nincr a\nget nothing\n";
    let stopped = cluster.ctl().run_with_input(&[], script);
    assert_eq!((stopped.code, stopped.text().lines().count()), (2, 2), "{stopped:?}");
    let kept_going = cluster.ctl().with_switch("--keep-going").run_with_input(&[], script);
    assert_eq!((kept_going.code, kept_going.text().lines().count()), (2, 4), "{kept_going:?}");
    // An absent key is not a failure: the script continues, and only its exit status shows it.
    let absent = cluster.ctl().run_with_input(&[], b"get nothing\nset b 1\n");
    assert_eq!(absent.text().lines().count(), 2, "{absent:?}");
    // Commands that use standard input or output themselves are invalid in a script.
    for line in [&b"set k -\n"[..], b"get a --raw\n", b"backup -\n"] {
        let answer = cluster.ctl().run_with_input(&[], line);
        assert_eq!((answer.code, &answer.json()["error"]), (2, &json!("usage")), "{answer:?}");
    }
}

#[test]
fn raftd_2_bad_flags_change_nothing() {
    let folder = folder();
    let data = folder.path().join("data");
    let output = raftd().args(["--id", "0", "--listen", "127.0.0.1:0", "--data-dir"]).arg(&data).output().unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert!(!data.exists(), "a rejected start creates no directory");
}
