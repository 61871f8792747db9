//! Scrubbing finds a corrupt log of which only a tail is in memory.

use std::time::Duration;

use raft_node::{NodeConfig, NodeEvent};

use crate::cluster::{FIRST, formed, revision, write};

#[test]
fn corrupt_log_is_replaced_once_a_snapshot_has_its_evicted_entries() {
    let scrub_interval = Duration::from_secs(1);
    let mut cluster = formed(1, |config| NodeConfig { log_tail_bytes: 0, scrub_interval, ..config });
    write(&mut cluster, FIRST, 20);
    let (disk, segment) = (cluster.server(FIRST).disk.clone(), "log-00000000000000000002");
    let first_write = disk.contents(segment).unwrap().windows(3).position(|bytes| bytes == b"\x01k\x02").unwrap();
    disk.flip_bits(segment, first_write, 1);
    assert!(cluster.run_until(|_| disk.contents(segment).is_none()));
    let events = &cluster.server(FIRST).events;
    assert!(events.iter().any(|event| matches!(event, NodeEvent::DamageFound { .. })), "{events:?}");

    // A single node has no other copy.
    cluster.crash(FIRST);
    cluster.start(FIRST);
    assert!(cluster.run_until(|cluster| revision(cluster, FIRST) == 20));
}
