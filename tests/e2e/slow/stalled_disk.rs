//! Stalled disks (§3.10): the only thread of a server that writes to the disk is stopped. Where the system does not
//! allow that, the tests are skipped.

use std::time::Instant;

use raftd_tests::patience::until;
use raftd_tests::{Cluster, Counter, Ctl};
use serde_json::{Value, json};

/// The value of the counter.
fn counted(ctl: &Ctl) -> u64 {
    let answer = ctl.run(&["get", "count"]).json();
    answer["value"].as_str().map_or(0, |value| value.parse().unwrap())
}

#[test]
fn stalled_leader_is_replaced_without_losing_writes() {
    let mut cluster = Cluster::start(3);
    let ctl = cluster.ctl();
    let leader = cluster.leader();
    let counter = Counter::start(&ctl.clone().with("--timeout", "30s"), "count");
    let begun = Instant::now();
    let Some(stalled) = cluster.node(leader).stall_disk() else {
        counter.stop();
        return;
    };
    let has_new_leader = |status: &Value| status["leader"].is_u64() && status["leader"] != json!(leader);
    let status = until(|| ctl.run(&["status"]).json(), has_new_leader);
    println!("new leader after {:?}: {}", begun.elapsed(), status["last_change"]);
    let why = status["last_change"]["reason"].as_str().unwrap_or_default().to_owned();
    assert!(why.contains("disk"), "{status}");

    // Two disks of three are enough for writes.
    let before = counted(&ctl);
    until(|| counted(&ctl), |count| *count > before);

    drop(stalled);
    let (count, longest) = counter.stop();
    println!("{count} writes, the longest took {longest:?}");
    cluster.common_hash();
}

#[test]
fn a_follower_with_a_stalled_disk_affects_no_other_node() {
    let mut cluster = Cluster::start(3);
    let ctl = cluster.ctl();
    let leader = cluster.leader();
    let follower = cluster.ids().into_iter().find(|id| *id != leader).unwrap();
    let term = ctl.run(&["status"]).json()["term"].clone();
    let Some(stalled) = cluster.node(follower).stall_disk() else { return };
    let counter = Counter::start(&ctl.clone().with("--timeout", "30s"), "count");
    until(|| counted(&ctl), |count| *count >= 500);
    let status = ctl.run(&["status"]).json();
    assert_eq!((&status["leader"], &status["term"]), (&json!(leader), &term), "{status}");
    drop(stalled);
    let (count, longest) = counter.stop();
    println!("{count} writes, the longest took {longest:?}");
    cluster.common_hash();
}

#[test]
fn a_stalled_disk_does_not_prevent_a_shutdown() {
    let mut cluster = Cluster::start(1);
    cluster.ctl().run(&["set", "count", "1"]).done();
    let Some(stalled) = cluster.node(1).stall_disk() else { return };
    cluster.node(1).signal(rustix::process::Signal::TERM);
    cluster.node(1).wait_for_log("perhaps because the disk is stalled: stopping at once");
    stalled.wait_for_exit();
    assert!(cluster.node(1).wait().success());
    cluster.start_all();
    assert_eq!(counted(&cluster.ctl()), 1);
}
