//! The tools for stopped nodes, with a log that is larger than their memory.

use std::fs::File;
use std::time::Duration;

use raftd_local::Process;
use raftd_local::usage::peak_resident_bytes;
use raftd_tests::{Cluster, Redis, raftd};

const LOG_MIB: u64 = 160;

#[test]
fn no_tool_loads_the_kept_log() {
    let mut cluster = Cluster::start_with(1, &["--keep-log", "1GiB", "--snapshot-threshold", "4MiB"]);
    let mut redis = Redis::ready(&cluster.address(1));
    for number in 0..LOG_MIB {
        redis.eval(&format!("redis.call('set', 'key', string.rep(string.rep({}, 1024), 1024))", number % 10));
    }
    cluster.node(1).terminate();

    let output = cluster.folder().join("output");
    for (tool, expected) in
        [("log", "index=1 "), ("replay", "index="), ("verify", "entries="), ("recover", "entries 1 to")]
    {
        let mut command = raftd();
        command.args([tool, "--data-dir"]).arg(cluster.node(1).data()).stdout(File::create(&output).unwrap());
        let mut process = Process::start(&mut command).unwrap();
        let mut peak_bytes = 0;
        let status = loop {
            peak_bytes = peak_resident_bytes(process.pid()).unwrap_or(peak_bytes);
            if let Some(status) = process.wait(Duration::from_millis(2)).unwrap() {
                break status;
            }
        };
        assert!(status.success() && std::fs::read_to_string(&output).unwrap().contains(expected), "{tool}");
        assert!(peak_bytes >> 20 < LOG_MIB * 2 / 3, "{tool} takes {peak_bytes} bytes");
    }
}
