//! Snapshots in etcd's format, from a real etcd to raftd and back.

use std::fs;
use std::path::Path;
use std::process::Command;

use raftd_local::System;
use raftd_local::ports::Ports;
use raftd_local::skips::has_or_skips;
use raftd_tests::etcd::{Etcd, spawn_member};
use raftd_tests::etcdctl::Etcdctl;
use raftd_tests::patience::until;
use raftd_tests::programs::{folder, output_of};
use raftd_tests::{Node, Redis, raftd};
use serde_json::{Value, json};

/// Keys of all sizes with a history, leases, roles and users.
fn fill(ctl: &Etcdctl) {
    let lease = ctl.done("lease grant 3600")["ID"].as_i64().unwrap();
    ctl.done("lease grant 7200");
    for round in 0..5 {
        let puts: String =
            (0..120).map(|key| format!("put many/{round}/{key} {}\n", "v".repeat(1 + 40 * key))).collect();
        ctl.done_with_input("txn", &format!("\n{puts}\n\n"));
    }
    ctl.done_with_input("put large", &"x".repeat(1_500_000));
    let leased = format!("put app/leased 1 --lease={lease:x}");
    for line in
        ["put app/z 1", "put app/a 1", "put app/z 2", &leased, "del --prefix many/3", "compact 9", "put many/3/1 back"]
    {
        ctl.done(line);
    }
    for line in [
        "del many/0/0",
        "user add root:first",
        "user grant-role root root",
        "user add app:second",
        "user add machine --no-password",
        "role add app",
        "role grant-permission app readwrite app/ --prefix",
        "role grant-permission app read large",
        "user grant-role app app",
        "auth enable",
    ] {
        ctl.done(line);
    }
}

/// Everything that a snapshot holds, as clients see it.
fn state(ctl: &Etcdctl) -> Value {
    let (root, app) = (ctl.with("--user=root:first"), ctl.with("--user=app:second"));
    assert!(ctl.with("--user=app:wrong").run("get app/a", "").is_err() && app.run("get many/0/1", "").is_err());
    let leases = root.done("lease list");
    let mut ids: Vec<i64> =
        leases["leases"].as_array().unwrap().iter().map(|lease| lease["id"].as_i64().unwrap()).collect();
    ids.sort_unstable();
    let lease = |id: &i64| {
        let found = root.done(&format!("lease timetolive --keys {id:x}"));
        assert!(found["ttl"].as_i64() > Some(3_000), "{found}");
        json!([id, found["granted-ttl"], found["keys"]])
    };
    json!({
        "keys": root.done("get a --from-key")["kvs"],
        "of app": app.done("get app/ --prefix")["kvs"],
        "leases": ids.iter().map(lease).collect::<Vec<_>>(),
        "users": root.done("user list")["users"],
        "roles": root.done("user get app")["roles"],
        "permissions": root.done("role get app")["perm"],
    })
}

#[track_caller]
fn assert_same_state(one: &Etcdctl, other: &Etcdctl) {
    let other = state(other);
    for (part, value) in state(one).as_object().unwrap() {
        assert!(
            !value.is_null() && *value == other[part],
            "{part}: {:.500}, not {:.500}",
            value.to_string(),
            other[part].to_string()
        );
    }
}

fn revision(ctl: &Etcdctl) -> i64 {
    ctl.with("--user=root:first").done("get a")["header"]["revision"].as_i64().unwrap()
}

fn restore(folder: &Path, file: &str, id: u64, address: &str) -> Command {
    let mut command = raftd();
    command.current_dir(folder).args(["restore", "--from", file, "--data-dir", &format!("n{id}")]);
    command.args(["--id", &id.to_string(), "--cluster", &format!("{id}={address}")]);
    command
}

fn start_restored(folder: &Path, file: &str, id: u64, ports: &Ports) -> (Node, Etcdctl) {
    let address = ports.address(id);
    output_of(&mut restore(folder, file, id, &address));
    let mut node = Node::new(folder, id, &["--listen", &address]);
    node.start();
    (node, Etcdctl::new(&address, folder))
}

fn start_restored_etcd(folder: &Path, file: &str, ports: &Ports) -> (Node, Etcdctl) {
    let (address, peers) = (ports.address(8), ports.peers([8], 1));
    let mut restore = Command::new("etcdutl");
    restore.current_dir(folder).args(["snapshot", "restore", file, "--name=n8", "--data-dir=n8"]);
    restore.arg(format!("--initial-advertise-peer-urls=http://{}", peers[&8]));
    output_of(restore.args(["--initial-cluster", &System::Etcd.list(&peers)]));
    (spawn_member("etcd-3.5", folder, &address, &peers, &[]), Etcdctl::new(&address, folder))
}

fn redis(ports: &Ports, id: u64) -> Redis {
    let logged_in = || {
        let mut redis = Redis::connect(&ports.address(id)).ok()?;
        (redis.ask("AUTH root first") == "OK").then_some(redis)
    };
    until(logged_in, Option::is_some).unwrap()
}

fn there_and_back(program: &str) {
    if !["etcdctl", "etcdutl", "etcd-3.5"].into_iter().all(has_or_skips) {
        return;
    }
    let Some(etcd) = Etcd::start(program, &["--bcrypt-cost=5"]) else { return };
    let (folder, ports) = (folder(), Ports::reserve().unwrap());
    let (folder, source) = (folder.path(), Etcdctl::new(&etcd.address(), folder.path()));
    fill(&source);
    source.done("snapshot save first.db --user=root:first");

    let (_node, ours) = start_restored(folder, "first.db", 1, &ports);
    assert_same_state(&ours, &source);
    assert!(revision(&ours) > revision(&source));
    assert!(ours.run("snapshot save denied.db --user=app:second", "").is_err());
    ours.done("put app/z 3 --user=app:second");
    ours.done("del app/a --user=app:second");
    assert_eq!(redis(&ports, 1).ask("SETRANGE long 2000000 x"), "2000001");
    ours.done("snapshot save second.db --user=root:first");
    let status =
        output_of(Command::new("etcdutl").current_dir(folder).args(["snapshot", "status", "second.db", "-wjson"]));
    assert_eq!(serde_json::from_str::<Value>(&status).unwrap()["revision"], revision(&ours));

    let (_second, again) = start_restored(folder, "second.db", 2, &ports);
    assert_same_state(&again, &ours);
    assert_eq!(redis(&ports, 2).ask("STRLEN long"), "2000001");
    let (_etcd, back) = start_restored_etcd(folder, "second.db", &ports);
    assert_same_state(&back, &ours);
    assert!(revision(&back) == revision(&ours));

    // etcd changes every page of the file, and raftd reads the result.
    let root = back.with("--user=root:first");
    root.done("del --prefix many/");
    root.done("put app/later 1");
    root.done(&format!("compact --physical {}", revision(&back)));
    root.done("snapshot save third.db");
    output_of(Command::new("etcdutl").current_dir(folder).args(["snapshot", "status", "third.db"]));
    let (_third, last) = start_restored(folder, "third.db", 3, &ports);
    assert_same_state(&last, &back);
    assert_eq!(redis(&ports, 3).ask("STRLEN long"), "2000001", "etcd keeps the bucket that it does not know");

    let sound = fs::read(folder.join("second.db")).unwrap();
    let flipped = [&sound[..30_000], &[!sound[30_000]], &sound[30_001..]].concat();
    for (damaged, reason) in [(&sound[..sound.len() / 2], "no checksum"), (&flipped[..], "not that of its bytes")] {
        fs::write(folder.join("damaged.db"), damaged).unwrap();
        let output = restore(folder, "damaged.db", 4, &ports.address(4)).output().unwrap();
        assert!(
            output.status.code() == Some(4) && String::from_utf8_lossy(&output.stderr).contains(reason),
            "{output:?}"
        );
        assert!(!folder.join("n4").exists());
    }
}

#[test]
fn a_snapshot_of_etcd_3_4_goes_to_raftd_and_back() {
    there_and_back("etcd-3.4");
}

#[test]
fn a_snapshot_of_etcd_3_5_goes_to_raftd_and_back() {
    there_and_back("etcd-3.5");
}
