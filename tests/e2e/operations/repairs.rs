//! In the middle of a repair, success is reported only when it is true. The test of a cluster's whole life is among the slow ones.

use std::fs;
use std::process::Command;

use raftd_local::skips::has_or_skips;
use raftd_tests::patience::until;
use raftd_tests::shorthand::done;
use raftd_tests::{Cluster, Node, http};
use serde_json::json;

use super::run;

/// Grows the cluster of node 1, which lists only itself, to three voters.
fn grow(cluster: &mut Cluster) {
    for id in [2, 3] {
        cluster.add_joining_node(id).start();
        until(|| cluster.ctl().run(&["member", "add", &cluster.member(id), "--wait"]), |answer| answer.code == 0);
    }
    done(&cluster.ctl(), "set a 1");
}

fn wipe(node: &mut Node) {
    node.kill();
    fs::remove_dir_all(node.data()).unwrap();
}

#[test]
fn a_second_cluster_that_has_formed_unnoticed_stops_serving_when_the_first_dials_it() {
    let mut cluster = Cluster::start(1);
    grow(&mut cluster);
    cluster.kill_all();
    fs::remove_dir_all(cluster.node(1).data()).unwrap();
    cluster.node(1).start();
    done(&cluster.ctl_of(1), "set b 2");

    cluster.start_all();
    cluster.node(1).wait_for_log("has formed a cluster of its own");
    until(|| http::get(&cluster.address(1), "/readyz").unwrap().0, |status| *status == 503);
    let hurried = cluster.ctl_of(1).with("--timeout", "300ms");
    for line in [&["get", "b"][..], &["get", "b", "--read", "local"], &["set", "c", "3"]] {
        assert!(hurried.run(line).code > 1, "{line:?}");
    }

    // What its log advises.
    wipe(cluster.node(1));
    cluster.node(1).start();
    until(|| cluster.ctl_of(2).run(&["member", "add", &cluster.member(1), "--wait"]), |answer| answer.code == 0);
    assert_eq!(done(&cluster.ctl_of(1), "get a")["value"], "1");
}

#[test]
fn a_restored_cluster_serves_although_the_old_nodes_dial_it() {
    let mut cluster = Cluster::start(1);
    grow(&mut cluster);
    let backup = cluster.folder().join("backup");
    cluster.ctl().run(&["backup", backup.to_str().unwrap()]).done();
    wipe(cluster.node(1));
    let (data, member) = (cluster.node(1).data().to_owned(), cluster.member(1));
    let (from, data) = (backup.to_str().unwrap(), data.to_str().unwrap());
    assert_eq!(run(&["restore", "--from", from, "--data-dir", data, "--id", "1", "--cluster", &member]).code, 0);

    cluster.node(1).start();
    cluster.node(2).wait_for_log("it belongs to cluster");
    done(&cluster.ctl_of(1), "set b 2");
    assert_eq!(done(&cluster.ctl_of(1), "member list")["voters"], json!([1]));
}

#[test]
fn member_add_waits_until_the_new_disk_has_the_data() {
    let mut cluster = Cluster::start(3);
    done(&cluster.ctl(), "set a 1");
    cluster.ctl().transfer_leadership(Some(1));
    wipe(cluster.node(3));
    let added = cluster.member(3);
    let early = cluster.ctl().with("--timeout", "2s").run(&["member", "add", &added, "--wait"]);
    assert_ne!(early.code, 0, "{early:?}");

    cluster.node(3).start();
    until(|| cluster.ctl().run(&["member", "add", &added, "--wait"]), |answer| answer.code == 0);
    wipe(cluster.node(2));
    assert_eq!(done(&cluster.ctl().with("--timeout", "30s"), "get a")["value"], "1");
    let log = cluster.node(3).log_text();
    assert!(!log.contains("displaced") && !log.contains("was removed"), "{log}");
}

#[test]
fn raftd_does_not_start_empty_beside_the_files_of_another_program() {
    for (file, advice) in
        [("dump.rdb", "import redis"), ("appendonlydir/a", "import redis"), ("raft/raft.db", "consul kv")]
    {
        let mut cluster = Cluster::new(1, &[]);
        let file = cluster.node(1).data().join(file);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(&file, "theirs").unwrap();

        let (address, list) = (cluster.address(1), cluster.member(1));
        let data = cluster.node(1).data().to_str().unwrap();
        let refused = run(&["--id", "1", "--data-dir", data, "--listen", &address, "--cluster", &list]);
        assert!(refused.code == 3 && refused.stderr.contains(advice), "{}", refused.stderr);
        assert_eq!(fs::read_dir(data).unwrap().count(), 1, "it leaves nothing behind");
    }
}

#[test]
fn etcd_does_not_start_empty_on_the_directory_of_raftd() {
    if !has_or_skips("etcd") {
        return;
    }
    let mut cluster = Cluster::start(1);
    cluster.node(1).terminate();
    let [clients, peers] = [1, 2].map(|port| format!("http://{}", cluster.address(port)));
    let mut etcd = Command::new("timeout");
    etcd.args(["30", "etcd", "--listen-client-urls", &clients, "--advertise-client-urls", &clients]);
    etcd.args(["--listen-peer-urls", &peers, "--data-dir"]).arg(cluster.node(1).data());

    let ended = etcd.output().unwrap();
    let log = String::from_utf8_lossy(&ended.stderr);
    assert!(ended.status.code() != Some(124) && log.contains("not a directory"), "{log}");
    cluster.node(1).start();
    done(&cluster.ctl(), "set a 1");
}
