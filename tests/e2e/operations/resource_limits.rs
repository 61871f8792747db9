//! A server at the limits of its process: file size, open files and threads.

use std::collections::BTreeSet;
use std::fs;
use std::net::TcpStream;

use raftd_local::Ports;
use raftd_tests::http::post_streaming;
use raftd_tests::patience::{eventually, until};
use raftd_tests::programs::folder;
use raftd_tests::{Cluster, Node, Started};

/// The signal for it (SIGXFSZ) would end the server without a message.
#[test]
fn a_limit_on_the_size_of_files_is_reported() {
    let mut cluster = Cluster::new(1, &[]);
    cluster.node(1).run_under(&["sh", "-c", "ulimit -f 256 && exec \"$0\" \"$@\""]);
    let Started::Ended(status) = cluster.node(1).try_start() else { panic!("its log is larger than that") };
    assert_eq!(status.code(), Some(1));
    let log = cluster.node(1).log_text();
    assert!(log.contains("File too large"), "{log}");
}

#[test]
fn connections_do_not_exhaust_the_files_for_the_log() {
    const CONNECTIONS: usize = 300;
    // Each segment of the log is a new file.
    let mut cluster = Cluster::new(1, &["--segment-size", "4KiB"]);
    cluster.node(1).run_under(&["sh", "-c", "ulimit -n 200 && exec \"$0\" \"$@\""]);
    cluster.start_all();
    let address = cluster.address(1);
    let _silent: Vec<TcpStream> = (0..CONNECTIONS).map(|_| TcpStream::connect(&address).unwrap()).collect();
    let mut script = cluster.ctl().script();
    for number in 0..100 {
        assert_eq!(script.ask(&format!("set key{number} value{number}"))["ok"], true);
    }
    assert_eq!(script.finish(), 0);
    assert_eq!(cluster.node(1).terminate().code(), Some(0));
}

/// Other users of file descriptors, in this process or others, release them again.
#[test]
fn writes_resume_when_the_log_can_open_files_again() {
    let mut cluster = Cluster::start_with(1, &["--segment-size", "4KiB"]);
    // On an open connection.
    let mut script = cluster.ctl().with("--timeout", "1s").with_switch("--keep-going").script();
    assert_eq!(script.ask("set color green")["ok"], true);
    let before = cluster.node(1).limit_open_files(Some(0));
    // The next segment is needed by a write, which then waits, or by the idle log. Later writes are rejected.
    eventually(|| script.ask("set color blue")["error"] == "no_space");
    assert_eq!(script.ask("get color")["ok"], true);
    cluster.node(1).limit_open_files(before);
    eventually(|| cluster.ctl().run(&["set", "color", "red"]).code == 0);
    cluster.node(1).wait_for_log("Too many open files");
    script.finish();
}

/// A process at its limit of threads cannot start another one, so it must not need one.
#[test]
fn all_threads_are_started_at_startup() {
    let ports = Ports::reserve().unwrap();
    let named = |id| ports.address(id).replace("127.0.0.1", "localhost");
    let (ours, theirs) = (ports.address(1), named(2));
    let folder = folder();
    let mut node = Node::new(folder.path(), 1, &["--listen", &ours, "--cluster", &format!("1={ours},2={theirs}")]);
    // The node resolves the name to reach its peer.
    let peer = std::net::TcpListener::bind(ports.address(2)).unwrap();
    node.spawn();
    drop(peer.accept().unwrap());
    let names = || -> BTreeSet<String> {
        let threads = fs::read_dir(format!("/proc/{}/task", node.pid())).unwrap();
        threads
            .filter_map(|thread| Some(fs::read_to_string(thread.ok()?.path().join("comm")).ok()?.trim().to_owned()))
            .collect()
    };
    let known = [
        "raft-accept",
        "raft-disk",
        "raft-log-reader",
        "raft-node",
        "raft-remove",
        "raft-resolver",
        "raft-snapshots",
        "raftd",
        "raftd-export",
        "raftd-gateway",
        "raftd-log",
        "raftd-passwords",
        "raftd-redis",
        "raftd-reload",
        "raftd-space",
    ];
    // The node dials before its startup is complete.
    let names = until(names, |names| known.iter().all(|name| names.contains(*name)));
    // These end after the startup.
    let temporary = ["raftd-ready", "raftd-start"];
    let others: Vec<&String> = names.iter().filter(|name| !temporary.contains(&name.as_str())).collect();
    assert_eq!(others, known);
}

#[test]
fn snapshots_and_backups_start_no_thread() {
    let mut cluster = Cluster::start(1);
    let tasks = format!("/proc/{}/task", cluster.node(1).pid().as_raw_pid());
    let threads = || -> BTreeSet<_> { fs::read_dir(&tasks).unwrap().map(|task| task.unwrap().file_name()).collect() };
    cluster.ctl().run(&["set", "color", "green"]).done();
    let before = threads();

    let (status, pieces) = post_streaming(&cluster.address(1), "/v3/maintenance/snapshot", "{}").unwrap();
    let pieces = std::io::read_to_string(pieces).unwrap();
    assert!(status == 200 && pieces.contains("blob") && !pieces.contains("error"), "{pieces}");
    cluster.ctl().run(&["backup", cluster.folder().join("backup").to_str().unwrap()]).done();
    assert_eq!(threads().difference(&before).count(), 0);
}
