//! Failing disks: a small share of `cargo xtask disks`, and errors of system calls that lose no data.

use std::fs;
use std::process::Command;

use raftd_local::skips::{PTRACE, skip};
use raftd_tests::Cluster;
use raftd_tests::disks::{Report, Skipped, flips, fsync_errors, power_cuts, with_own_mounts};

fn show(outcome: Result<Report, Skipped>) {
    match outcome {
        Ok(report) => eprint!("{report}"),
        Err(skipped) => skip(skipped.need, &skipped),
    }
}

#[test]
fn power_failures_lose_no_acknowledged_write() {
    let this = ["--exact", "cluster::disk_faults::power_failures_lose_no_acknowledged_write", "--nocapture"]
        .map(str::to_owned);
    match with_own_mounts(&this) {
        Ok(Some(status)) => assert!(status.success(), "the run with its own mounts failed: {status}"),
        Ok(None) => show(power_cuts(4, 1)),
        Err(skipped) => show(Err(skipped)),
    }
}

#[test]
fn flipped_bits_on_one_node_at_a_time_lose_no_acknowledged_write() {
    show(Ok(flips(20, 1)));
}

#[test]
fn a_server_whose_fdatasync_fails_stops_at_once_and_the_others_continue() {
    show(fsync_errors(1, 1));
}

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
        assert!(fs::read_to_string(&trace).unwrap().contains("(INJECTED)"), "{call}");
    }
}
