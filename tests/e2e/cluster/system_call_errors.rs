//! Errors of system calls that lose no data.

use std::fs;
use std::process::Command;

use raftd_local::skips::{PTRACE, skip};
use raftd_tests::Cluster;

/// Their man pages allow these errors, and none of them means that data is lost.
#[test]
fn harmless_errors_of_system_calls_do_not_stop_a_server() {
    let can_inject = Command::new("strace").args(["-D", "-f", "-o", "/dev/null", "true"]).output();
    if !can_inject.is_ok_and(|output| output.status.success()) {
        return skip(PTRACE, "strace is not installed, or not allowed to trace");
    }
    for (call, error) in [("fallocate", "EINTR:when=1"), ("accept4", "EPERM:when=1"), ("fsync", "EINVAL")] {
        let mut cluster = Cluster::new(1, &[]);
        let (trace, data) = (cluster.folder().join("trace"), cluster.node(1).data().display().to_string());
        let (traced, inject) = (format!("trace={call}"), format!("inject={call}:error={error}"));
        let mut strace = vec!["strace", "-D", "-f", "-o", trace.to_str().unwrap(), "-e", &traced, "-e", &inject];
        if call == "fsync" {
            // Only that of the directory.
            strace.extend(["-P", &data]);
        }
        cluster.node(1).run_under(&strace);
        cluster.start_all();
        cluster.ctl().with("--timeout", "60s").run(&["set", "a", "1"]).done();
        let is_called = !(raftd_local::IS_PORTABLE && call == "fallocate");
        assert_eq!(fs::read_to_string(&trace).unwrap().contains("(INJECTED)"), is_called, "{call}");
    }
}
