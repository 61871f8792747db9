//! Upgrades a cluster of any release by stopping all of its nodes, whose logs end at different entries then.

use serde_json::Value;

use crate::patience::until;
use crate::programs::{Programs, programs};
use crate::{Cluster, Ctl};

/// The first release whose nodes can be peers of this one.
const FIRST_PEER: &str = "0.1.6";

/// # Panics
/// If an acknowledged write is lost, or the nodes differ afterwards.
pub fn upgrade_all_at_once(old: &Programs) {
    println!("stopping all nodes, and starting them with the new release");
    let mut cluster = Cluster::new(3, &[]);
    for id in cluster.ids() {
        cluster.node(id).set_program(&old.raftd);
    }
    cluster.start_all();
    let ctl = cluster.ctl().run_by(&old.raftctl).with("--timeout", "60s");

    ctl.run(&["set", "lasting", "1", "--ttl", "1h"]).done();
    ctl.run(&["incr", "count"]).done();
    let [behind, complete, ahead] = stop_one_after_another(&mut cluster, &ctl, old);

    // The node with the longest log is late, so its last entry is replaced.
    start_new(&mut cluster, behind);
    if is_too_old_as_peer(old) {
        check_refusal(&mut cluster, behind, complete);
    }
    start_new(&mut cluster, complete);

    let ctl = cluster.ctl().with("--timeout", "60s");
    assert_eq!(ctl.run(&["incr", "count"]).done()["value"], 3);
    start_new(&mut cluster, ahead);

    cluster.wait_for_feature_level();
    let hash = cluster.common_hash();
    assert_eq!(ctl.run(&["get", "lasting"]).done()["value"], "1");
    assert_eq!(ctl.run(&["get", "unacknowledged"]).json().get("found"), Some(&Value::Bool(false)));
    println!("  no write is lost, the level has risen, and all states are {hash}");
}

/// Returns a node that lacks a committed write, one that has all, and one that also has a write that is not committed.
fn stop_one_after_another(cluster: &mut Cluster, ctl: &Ctl, old: &Programs) -> [u64; 3] {
    let leader = cluster.leader();
    let [behind, complete] = [leader % 3 + 1, (leader + 1) % 3 + 1];

    cluster.node(behind).kill();
    ctl.run(&["incr", "count"]).done();

    // The leader appends this while it still waits for its last follower.
    let mut script = cluster.ctl_of(leader).run_by(&old.raftctl).with("--timeout", "2s").script();
    until(|| script.ask("set connected 1"), |answer| answer["ok"] == true);
    cluster.node(complete).kill();
    assert_eq!(script.ask("set unacknowledged 1")["ok"], false);
    cluster.node(leader).kill();

    [behind, complete, leader]
}

/// Starts the node `old` with its old release once more, beside the upgraded node `new`.
fn check_refusal(cluster: &mut Cluster, new: u64, old: u64) {
    cluster.node(old).start();
    cluster.node(new).wait_for_log("upgrade all nodes to 0.1.7 first, or stop all of them");
    cluster.node(old).kill();

    println!("  a peer of the old release is refused, with both ways to upgrade");
}

fn is_too_old_as_peer(old: &Programs) -> bool {
    let version = crate::programs::output_of(std::process::Command::new(&old.raftd).arg("--version"));
    let numbers =
        |text: &str| Vec::from_iter(text.split(['.', ' ', '\n']).filter_map(|part| part.parse::<u32>().ok()).take(3));

    numbers(&version) < numbers(FIRST_PEER)
}

fn start_new(cluster: &mut Cluster, id: u64) {
    let node = cluster.node(id);
    node.set_program(&programs().raftd);
    node.start();
}
