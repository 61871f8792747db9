//! Nodes compare their wall clocks, and one that is wrong expires no Redis key.

use std::path::PathBuf;
use std::process::Command;
use std::time::SystemTime;

use raftd_tests::Cluster;
use raftd_tests::http::scrape;
use raftd_tests::patience::until;
use raftd_tests::programs::output_of;
use raftd_tests::redis::{Redis, insist};

/// A library that moves the wall clock of a process by the seconds in a file, which it maps.
const SHIFTED_CLOCK: &str = r#"
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static volatile long long *shift;

__attribute__((constructor)) static void map_shift(void) {
    shift = mmap(0, sizeof *shift, PROT_READ, MAP_SHARED, open(getenv("CLOCK_SHIFT"), O_RDONLY), 0);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = syscall(SYS_clock_gettime, clock, time);
    if (result == 0 && clock == CLOCK_REALTIME && shift) time->tv_sec += *shift;
    return result;
}
"#;

/// Three nodes whose clocks are so many hours ahead.
fn start(hours: [i64; 3]) -> Cluster {
    let mut cluster = Cluster::new(3, &[]);
    let source = cluster.folder().join("shift.c");
    let library = source.with_extension("so");
    std::fs::write(&source, SHIFTED_CLOCK).unwrap();
    output_of(Command::new("cc").args(["-shared", "-fPIC", "-o"]).arg(&library).arg(&source));

    for (id, hours) in (1..).zip(hours) {
        set_clock(&cluster, id, hours);
        let shift = format!("CLOCK_SHIFT={}", shift_file(&cluster, id).display());
        cluster.node(id).run_under(&["env", &shift, &format!("LD_PRELOAD={}", library.display())]);
    }
    cluster.start_all();
    cluster
}

fn shift_file(cluster: &Cluster, id: u64) -> PathBuf {
    cluster.folder().join(format!("shift-{id}"))
}

fn set_clock(cluster: &Cluster, id: u64, hours: i64) {
    // A running node has mapped the file, so it must keep its size.
    let file = std::fs::File::options().write(true).create(true).truncate(false).open(shift_file(cluster, id));
    std::io::Write::write_all(&mut file.unwrap(), &(hours * 3_600).to_ne_bytes()).unwrap();
}

fn ask(cluster: &Cluster, id: u64, request: &str) -> String {
    let address = cluster.address(id);
    insist(&mut Redis::ready(&address), &address, request)
}

fn lead(cluster: &Cluster, id: u64) {
    let transfer = || {
        cluster.ctl_of(id).run(&["leader", "transfer", &id.to_string()]);
        ask(cluster, id, "INFO server")
    };
    until(transfer, |info| info.contains(&format!("raftd_leader:{}", cluster.address(id))));
}

/// How many hours the time of the Redis commands is ahead.
#[expect(clippy::disallowed_methods, reason = "it is the true time")]
fn error_hours(cluster: &Cluster, id: u64) -> i64 {
    let seconds: f64 = ask(cluster, id, "TIME").split(' ').next().unwrap().parse().unwrap();
    let true_seconds = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap().as_secs_f64();
    ((seconds - true_seconds) / 3_600.0).round() as i64
}

#[test]
fn a_leader_whose_clock_is_wrong_or_jumps_expires_no_key() {
    let cluster = start([0, 0, 48]);
    lead(&cluster, 1);
    ask(&cluster, 1, "SET session alice EX 3600");

    lead(&cluster, 3);
    for hours in [48, -48, 0, 48] {
        set_clock(&cluster, 3, hours);
        ask(&cluster, 3, &format!("SET written-at{hours} bob EX 3600"));
        assert_eq!(error_hours(&cluster, 3), 0);
    }

    lead(&cluster, 1);
    assert_eq!(ask(&cluster, 1, "EXISTS session written-at48 written-at-48 written-at0"), "4");
}

#[test]
fn a_node_that_starts_with_a_wrong_clock_while_another_is_down_expires_no_key() {
    let mut cluster = start([0, 0, 0]);
    lead(&cluster, 1);
    ask(&cluster, 1, "SET session alice EX 3600");
    cluster.node(2).kill();

    for hours in [48, -48] {
        cluster.node(3).kill();
        set_clock(&cluster, 3, hours);
        cluster.node(3).start();
        lead(&cluster, 3);
        assert_eq!(error_hours(&cluster, 3), 0);
    }

    // Neither of the two has seen a majority now.
    cluster.node(1).kill();
    cluster.node(3).kill();
    set_clock(&cluster, 3, 48);
    cluster.node(1).start();
    cluster.node(3).start();
    lead(&cluster, 3);
    assert_eq!(ask(&cluster, 3, "GET session"), "alice");
}

#[test]
fn clocks_that_are_set_together_are_followed() {
    let cluster = start([0, 0, 0]);
    ask(&cluster, 1, "SET session alice EX 3600");

    for hours in [-48, 48] {
        (1..=3).for_each(|id| set_clock(&cluster, id, hours));
        until(|| error_hours(&cluster, 1), |error| *error == hours);
    }
    assert_eq!(ask(&cluster, 1, "GET session"), "nil");
}

#[test]
fn a_node_whose_clock_is_ahead_is_named_in_the_log_and_the_metrics() {
    let mut cluster = start([0, 1, 0]);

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

#[test]
fn a_copy_refuses_a_target_that_would_expire_its_keys() {
    let (source, target) = (Cluster::start(1), start([48; 3]));
    let mut redis = Redis::ready(&source.address(1));
    assert_eq!(redis.ask("SET session alice EX 3600"), "OK");
    Redis::ready(&target.address(1));

    let import = ["import", "redis", &format!("redis://{}", source.address(1))];
    let refusal = target.ctl().run(&import);
    assert!(refusal.code == 2 && refusal.text().contains("keys would expire early"), "{refusal:?}");

    assert_eq!(redis.ask("PERSIST session"), "1");
    target.ctl().run(&import).done();
}
