//! What a server reports to its service manager.

use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::time::Duration;

use raftd_tests::Cluster;
use raftd_tests::patience::PATIENCE;
use rustix::process::Signal;
use rustix::time::{ClockId, clock_gettime};

fn monotonic_us() -> i64 {
    let now = clock_gettime(ClockId::Monotonic);
    now.tv_sec * 1_000_000 + now.tv_nsec / 1_000
}

#[test]
fn a_socket_in_the_abstract_namespace_learns_of_the_start_a_reload_and_the_stop() {
    if raftd_local::IS_PORTABLE {
        return raftd_local::skips::skip("linux", "the portable form has no abstract sockets");
    }
    let name = format!("raftd-test-{}", std::process::id());
    let manager = UnixDatagram::bind_addr(&SocketAddr::from_abstract_name(&name).unwrap()).unwrap();
    manager.set_read_timeout(Some(PATIENCE)).unwrap();
    let next = || {
        let mut report = [0; 64];
        let length = manager.recv(&mut report).unwrap();
        String::from_utf8_lossy(&report[..length]).into_owned()
    };
    let mut cluster = Cluster::new(1, &[]);
    cluster.node(1).run_under(&["env", &format!("NOTIFY_SOCKET=@{name}"), "WATCHDOG_USEC=0"]);
    cluster.node(1).start();
    assert_eq!(next(), "READY=1\n");

    let signalled_us = monotonic_us();
    cluster.node(1).signal(Signal::HUP);
    let reported_us = next().strip_prefix("RELOADING=1\nMONOTONIC_USEC=").unwrap().trim_end().parse().unwrap();
    assert!((signalled_us..=monotonic_us()).contains(&reported_us));
    assert_eq!(next(), "READY=1\n");

    cluster.node(1).signal(Signal::TERM);
    assert_eq!(next(), "STOPPING=1\n");
    assert!(cluster.node(1).wait().success());
}

#[test]
fn systemd_learns_that_a_node_without_a_leader_is_ready_and_alive() {
    // In the system's folder, as the path of a socket must be short.
    let sockets = tempfile::tempdir().unwrap();
    let manager = UnixDatagram::bind(sockets.path().join("notify")).unwrap();
    manager.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    let mut cluster = Cluster::new(3, &[]);
    let as_systemd = "NOTIFY_SOCKET=$0/notify WATCHDOG_USEC=200000 WATCHDOG_PID=$$ exec \"$@\"";
    cluster.node(1).run_under(&["sh", "-c", as_systemd, sockets.path().to_str().unwrap()]);
    cluster.node(1).start();
    let mut reports = (0..1_000).map(|_| {
        let mut report = [0; 64];
        let length = manager.recv(&mut report).unwrap();
        String::from_utf8_lossy(&report[..length]).into_owned()
    });
    assert!(reports.any(|report| report == "READY=1\n"));
    assert!(reports.take(3).all(|report| report == "WATCHDOG=1\n"));
    assert!(cluster.node(1).terminate().success());
}
