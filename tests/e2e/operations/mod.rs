//! Running servers: configuration, monitoring, backups, and the tools of an operator.

mod archive;
mod backups;
mod big_and_slow;
mod changed_disks;
mod clocks;
mod configuration_file;
mod dev;
mod embedded_server;
mod etcd_flags;
mod etcd_members;
mod every_protocol;
mod export;
mod forwarded_port;
mod import_redis;
mod init;
mod live_view;
mod log_output;
mod memory;
mod monitoring;
mod offline_tools;
mod own_machine;
mod probes_and_metrics;
mod repairs;
mod resource_limits;
mod restarts;
mod revert_from_backup;
mod revert_safety;
mod shared_port;
mod signals;
mod sites;
mod systemd;

use raftd_tests::{Cluster, Ctl, Node, raftd};

/// The output of `raftd`.
struct Output {
    code: i32,
    stdout: String,
    stderr: String,
}

fn run(words: &[&str]) -> Output {
    let output = raftd().args(words).output().unwrap();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    Output { code: output.status.code().unwrap(), stdout: text(output.stdout), stderr: text(output.stderr) }
}

/// Starts the node that `restore` or `recover` has created. It needs no `--cluster`.
fn start_node_7(cluster: &Cluster) -> (Node, Ctl) {
    let address = cluster.address(7);
    let mut node = Node::new(cluster.folder(), 7, &["--listen", &address]);
    node.start();
    (node, Ctl::new(&address))
}
