//! Nodes compare their wall clocks, without any client.

use std::process::Command;

use raftd_tests::Cluster;
use raftd_tests::http::scrape;
use raftd_tests::patience::until;
use raftd_tests::programs::output_of;

/// A library that sets the wall clock of a process an hour ahead.
const AN_HOUR_AHEAD: &str = "
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = syscall(SYS_clock_gettime, clock, time);
    if (result == 0 && clock == CLOCK_REALTIME) time->tv_sec += 3600;
    return result;
}
";

#[test]
fn a_node_whose_clock_is_ahead_is_named_in_the_log_and_the_metrics() {
    let mut cluster = Cluster::new(3, &[]);
    let source = cluster.folder().join("ahead.c");
    let library = source.with_extension("so");
    std::fs::write(&source, AN_HOUR_AHEAD).unwrap();
    output_of(Command::new("cc").args(["-shared", "-fPIC", "-o"]).arg(&library).arg(&source));
    cluster.node(2).run_under(&["env", &format!("LD_PRELOAD={}", library.display())]);
    cluster.start_all();

    let offset_minutes = |from: u64, to: u64| {
        let series = format!(r#"raftd_network_peer_clock_offset_seconds{{To="{to}"}}"#);
        let seconds = until(|| scrape(&cluster.address(from)).remove(&series), Option::is_some).unwrap();
        (seconds / 60.0).round()
    };
    assert_eq!([offset_minutes(1, 2), offset_minutes(1, 3)], [60.0, 0.0]);
    assert_eq!([offset_minutes(2, 1), offset_minutes(2, 3)], [-60.0, -60.0]);

    cluster.node(1).wait_for_log("the clock of node 2 is ");
    cluster.node(2).wait_for_log(" s behind this node's");
    assert!(!cluster.node(1).log_text().contains("the clock of node 3"));
}
