//! The figures of `INFO` are true, or absent.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use redis_engine::{Bench, Event, Host, Process};

use crate::support::Talk;

#[derive(Debug)]
struct TestHost {
    refused: Rc<Cell<u64>>,
}

impl Host for TestHost {
    fn process(&self) -> Option<Process> {
        let user_time = Duration::from_millis(1_500);
        Some(Process {
            id: 7,
            resident_bytes: 2_048,
            system_memory_bytes: 4_096,
            user_time,
            system_time: user_time / 3,
        })
    }

    fn max_clients(&self) -> Option<usize> {
        Some(75)
    }

    fn refused_connections(&self) -> u64 {
        self.refused.get()
    }
}

#[track_caller]
fn check_info(bench: &mut Bench, fields: &str) {
    let info = bench.run("INFO");
    for field in fields.split(' ') {
        assert!(info.contains(&format!(" {field} ")), "{field} in {info}");
    }
}

#[test]
fn the_figures_of_the_process_come_from_the_host() {
    let bench = &mut Bench::default();
    assert!(!bench.run("INFO").contains("used_memory_rss"));
    let refused = Rc::new(Cell::new(5));
    bench.executor.step(Event::Host(Box::new(TestHost { refused: Rc::clone(&refused) })));
    refused.set(8);
    check_info(bench, "process_id:7 used_memory_rss:2048 total_system_memory:4096 maxclients:75");
    check_info(bench, "used_cpu_user:1.500000 used_cpu_sys:0.500000 rejected_connections:3");
    assert!(bench.run("CONFIG SET maxclients 76").ends_with("start raftd with --max-connections"));
    assert_eq!(bench.run("CONFIG GET maxclients; CONFIG RESETSTAT"), "*2 maxclients 75 +OK");
    check_info(bench, "rejected_connections:0");
}

#[test]
fn traffic_is_counted_and_its_rate_falls_when_it_ends() {
    let bench = &mut Bench::default();
    for _ in 0..20 {
        bench.run(&["PING"; 5].join("; "));
        bench.advance(Duration::from_millis(100));
    }
    check_info(bench, "instantaneous_ops_per_sec:50 total_net_input_bytes:606 total_net_output_bytes:700");
    bench.advance(Duration::from_secs(2));
    check_info(bench, "instantaneous_ops_per_sec:0");
}

#[test]
fn a_full_disk_shows_as_a_failed_write() {
    let bench = &mut Bench::default();
    check_info(bench, "aof_last_write_status:ok");
    bench.executor.step(Event::DiskFull(true));
    check_info(bench, "aof_last_write_status:err");
}

#[test]
fn watches_are_counted_and_old_connections_can_be_killed() {
    let mut bench = Bench::default();
    let old = bench.connect();
    assert!(bench.ask(old, "WATCH a b; CLIENT INFO").contains(" watch=2 "));

    bench.advance(std::time::Duration::from_secs(5));
    assert!(bench.run("INFO clients").contains("watching_clients:1 total_watched_keys:2"));
    assert_eq!(bench.run("CLIENT KILL MAXAGE 6; CLIENT KILL MAXAGE 5"), ":0 :1");
    assert!(bench.closed.contains(&old));
}
