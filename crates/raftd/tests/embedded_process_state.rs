//! An embedded server leaves the process as it found it. This test has a process of its own, so that no other one
//! changes what it observes.

#![allow(clippy::unwrap_used)]

use std::fs;
use std::time::{Duration, Instant};

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Only to fail instead of hanging.
const PATIENCE: Duration = Duration::from_secs(60);

/// The standard signals that the process ignores, and those that it handles. The C library reserves some higher ones.
fn signal_dispositions() -> [u64; 2] {
    let status = fs::read_to_string("/proc/self/status").unwrap();
    let mask = |name| status.lines().find_map(|line| line.strip_prefix(name)).unwrap().trim();
    ["SigIgn:", "SigCgt:"].map(|name| u64::from_str_radix(mask(name), 16).unwrap() & ((1 << 31) - 1))
}

/// The names of the server's threads. Those for name lookups are shared by the whole process, and stay.
fn server_threads() -> Vec<String> {
    let tasks = fs::read_dir("/proc/self/task").unwrap();
    let names = tasks.filter_map(|task| fs::read_to_string(task.ok()?.path().join("comm")).ok());
    names.filter(|name| name.starts_with("raft") && !name.starts_with("raft-resolver")).collect()
}

#[tokio::test]
async fn an_embedded_server_changes_no_signal_limit_or_logger_and_leaves_no_thread() {
    let Rlimit { maximum, .. } = getrlimit(Resource::Nofile);
    setrlimit(Resource::Nofile, Rlimit { current: Some(512), maximum }).unwrap();
    let signals = signal_dispositions();

    let data_dir = tempfile::tempdir().unwrap();
    let server = raftd::Server::single_node(data_dir.path()).start().await.unwrap();
    assert_eq!(signal_dispositions(), signals);
    assert_eq!(getrlimit(Resource::Nofile).current, Some(512));
    assert!(!tracing::dispatcher::has_been_set());
    assert!(!server_threads().is_empty());

    let _outlives_the_server = server.client().unwrap();
    server.shutdown().await.unwrap();
    let began = Instant::now();
    while !server_threads().is_empty() {
        assert!(began.elapsed() < PATIENCE, "{:?} are still running", server_threads());
        std::thread::park_timeout(Duration::from_millis(5));
    }
}
