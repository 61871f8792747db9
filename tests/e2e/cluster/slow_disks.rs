//! Disks whose syncs take longer than the election timeout.

use std::process::Command;

use raftd_local::skips::{PTRACE, skip};
use raftd_tests::Cluster;

#[test]
fn slow_disks_elect_a_leader_with_the_default_timers() {
    let strace = ["strace", "-D", "-f", "--seccomp-bpf", "-o", "/dev/null", "-e", "trace=fdatasync"];
    let can_trace = Command::new(strace[0]).args(&strace[1..]).arg("true").output();
    if !can_trace.is_ok_and(|output| output.status.success()) {
        return skip(PTRACE, "strace is not installed, or not allowed to trace");
    }

    let mut cluster = Cluster::new(3, &[]);
    for id in cluster.ids() {
        cluster.node(id).run_under(&[&strace[..], &["-e", "inject=fdatasync:delay_enter=400ms"]].concat());
    }
    cluster.start_all();

    let ctl = cluster.ctl().with("--timeout", "60s");
    ctl.run(&["set", "a", "after the formation"]).done();

    let leader = cluster.leader();
    cluster.node(leader).kill();
    ctl.run(&["set", "a", "after a failover"]).done();
}
