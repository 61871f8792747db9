//! The real redis_exporter scrapes a follower, and gets true values for each series of its Grafana dashboard.

use std::fs::{self, File};
use std::process::Command;

use raftd_local::Process;
use raftd_local::skips::has_or_skips;
use raftd_tests::http::{get, scrape};
use raftd_tests::patience::until;
use raftd_tests::{Cluster, Redis};

const PROGRAM: &str = "prometheus-redis-exporter";
const VALUE_BYTES: usize = 100_000;
const FLAGS: [&str; 6] = ["--election-timeout", "1500ms..3s", "--redis-quota", "64MiB", "--max-connections", "200"];

/// The series whose values follow from the flags and from [`use_redis`].
const EXACT: [(&str, usize); 15] = [
    ("redis_up", 1),
    ("redis_blocked_clients", 1),
    ("redis_commands_total{cmd=\"get\"}", 3),
    ("redis_config_maxclients", 150),
    ("redis_db_keys{db=\"db0\"}", 2),
    ("redis_db_keys_expiring{db=\"db0\"}", 1),
    ("redis_errors_total{err=\"WRONGTYPE\"}", 1),
    ("redis_evicted_keys_total", 0),
    ("redis_expired_keys_total", 1),
    ("redis_keyspace_hits_total", 2),
    ("redis_keyspace_misses_total", 1),
    ("redis_memory_max_bytes", 64 << 20),
    ("redis_rejected_connections_total", 0),
    ("redis_slowlog_length", 3),
    ("redis_aof_last_write_status", 1),
];

/// Those of which only a lower bound is known.
const AT_LEAST: [(&str, usize); 10] = [
    ("redis_commands_duration_seconds_total{cmd=\"set\"}", 0),
    ("redis_commands_processed_total", 8),
    ("redis_connected_clients", 3),
    ("redis_cpu_sys_seconds_total", 0),
    ("redis_cpu_user_seconds_total", 0),
    ("redis_memory_used_bytes", VALUE_BYTES),
    ("redis_memory_used_rss_bytes", 1 << 20),
    ("redis_net_input_bytes_total", VALUE_BYTES),
    ("redis_net_output_bytes_total", 2 * VALUE_BYTES),
    ("redis_uptime_in_seconds", 0),
];

/// Returns the connections, one of which is blocked.
fn use_redis(address: &str) -> [Redis; 2] {
    let mut worker = Redis::ready(address);
    worker.send(&["BLPOP", "jobs", "0"]).unwrap();
    let mut client = Redis::ready(address);
    assert_eq!(client.ask("CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 3"), "OK");
    assert_eq!(client.ask(&format!("SET long {}", "x".repeat(VALUE_BYTES))), "OK");
    for request in ["SET session 1 EX 3600", "SET brief 1 PX 1", "GET long", "GET long", "GET none", "LPOP long"] {
        client.ask(request);
    }
    client.wait_for_info("expired_keys:1");
    client.wait_for_info("blocked_clients:1");
    [worker, client]
}

#[test]
fn redis_exporter_fills_its_dashboard() {
    if !has_or_skips(PROGRAM) {
        return;
    }
    let cluster = Cluster::start_with(3, &FLAGS);
    let follower = cluster.address(cluster.leader() % 3 + 1);
    let _connections = use_redis(&follower);

    let address = cluster.address(4);
    let log = cluster.folder().join("exporter.log");
    let mut command = Command::new(PROGRAM);
    command.args(["-redis.addr", &format!("redis://{follower}"), "-web.listen-address", &address]);
    command.args(["-include-system-metrics", "-export-client-list"]).stderr(File::create(&log).unwrap());
    let _exporter = Process::start(&mut command).unwrap();
    until(|| get(&address, "/health"), Result::is_ok).unwrap();

    let series = scrape(&address);
    let value = |name: &str| *series.get(name).unwrap_or_else(|| panic!("no {name} in {series:#?}"));
    for (name, expected) in EXACT {
        assert_eq!(value(name), expected as f64, "{name}");
    }
    for (name, least) in AT_LEAST {
        assert!(value(name) >= least as f64, "{name} is {}", value(name));
    }
    assert!(value("redis_total_system_memory_bytes") > value("redis_memory_used_rss_bytes"));
    assert!(value("redis_last_slow_execution_duration_seconds") > 0.0);

    // The second scrape would count an error that any command of the first has got.
    assert_eq!(scrape(&address)["redis_total_error_replies"], 1.0);
    let log = fs::read_to_string(log).unwrap();
    assert!(!log.contains("level=error"), "{log}");
}
