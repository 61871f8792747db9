//! Redis clients of real clusters. What each command replies is tested against a real Redis, in `tests/clients/redis`.

mod access;
mod accounts;
mod browser;
mod diagnostics;
mod failover;
mod leaving;
mod moving;
mod names;
mod password;
mod planned;
mod quota;
mod replicas;
mod sentinel;
mod serving;
mod sessions;
mod storage;
mod tools;

use raftd_tests::Cluster;

/// An election resets watches and counters, and may close subscribers. Tests that do not expect one allow for a busy machine.
pub(crate) const STEADY: [&str; 2] = ["--election-timeout", "1500ms..3s"];

/// The leader and a follower.
fn roles(cluster: &Cluster) -> (u64, u64) {
    let leader = cluster.leader();
    (leader, leader % 3 + 1)
}
