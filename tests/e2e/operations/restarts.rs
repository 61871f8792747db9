//! What a node serves and says after a restart, and when the next one may be stopped.

use raftd_tests::patience::until;
use raftd_tests::shorthand::done;
use raftd_tests::{Cluster, http};

use crate::security::users::secured;

/// The key `flag`, in base64.
const SERIALIZABLE_READ: &str = r#"{"key": "ZmxhZw==", "serializable": true}"#;
const NEW: &str = "bmV3";

fn etcd(cluster: &Cluster, method: &str, request: &str) -> (u16, String) {
    http::post(&cluster.address(1), &format!("/v3/{method}"), &[], request).unwrap()
}

fn probe(cluster: &Cluster, path: &str) -> u16 {
    http::get(&cluster.address(1), path).unwrap().0
}

#[test]
fn a_node_that_has_restarted_alone_does_not_pass_off_its_snapshot_as_the_present() {
    let mut cluster = Cluster::start(3);
    let local = cluster.ctl_of(1).with("--read", "local");
    let file = |name| cluster.folder().join(name).to_str().unwrap().to_owned();
    let files = [file("nightly"), file("rescue")];

    done(&cluster.ctl(), "set flag old");
    cluster.common_hash();
    local.run(&["backup", &files[0]]).done();
    done(&cluster.ctl(), "set flag new");
    until(|| etcd(&cluster, "kv/range", SERIALIZABLE_READ), |(_, body)| body.contains(NEW));

    // Without a restart, it needs no leader.
    cluster.node(2).kill();
    cluster.node(3).kill();
    until(|| probe(&cluster, "/readyz/leader"), |status| *status == 503);
    assert!(etcd(&cluster, "kv/range", SERIALIZABLE_READ).1.contains(NEW));
    assert_eq!(probe(&cluster, "/readyz/serializable_read"), 200);
    assert_eq!(etcd(&cluster, "cluster/member/list", "{}").0, 200);
    assert_ne!(etcd(&cluster, "cluster/member/list", r#"{"linearizable": true}"#).0, 200);

    assert!(cluster.node(1).terminate().success());
    cluster.node(1).start();
    assert_eq!(probe(&cluster, "/readyz/serializable_read"), 503);
    assert_ne!(etcd(&cluster, "kv/range", SERIALIZABLE_READ).0, 200);
    assert!(!etcd(&cluster, "maintenance/snapshot", "{}").1.contains("blob"));
    assert_eq!(etcd(&cluster, "maintenance/status", "{}").0, 200);

    for words in [&["get", "flag"], &["backup", &files[1]]] {
        let rescue = local.run(words);
        assert!(rescue.code == 0 && rescue.stderr.contains("`raftd recover` gets those entries"), "{rescue:?}");
    }

    cluster.node(2).start();
    until(|| probe(&cluster, "/readyz"), |status| *status == 200);
    assert!(etcd(&cluster, "kv/range", SERIALIZABLE_READ).1.contains(NEW));
    assert_eq!(local.run(&["get", "flag"]).stderr, "");
}

#[test]
fn a_node_may_be_stopped_only_if_a_majority_is_ready_without_it() {
    let mut cluster = Cluster::start(3);
    cluster.ctl().transfer_leadership(Some(1));
    done(&cluster.ctl(), "health --without 2");
    assert_eq!(cluster.ctl().run(&["health", "--without", "9"]).code, 2);

    cluster.node(3).kill();
    let refusal = cluster.ctl().with("--timeout", "2s").run(&["health", "--without", "2"]);
    assert!(refusal.code == 4 && refusal.text().contains("node 3 does not respond"), "{refusal:?}");
    done(&cluster.ctl(), "health --without 3");
    done(&cluster.ctl(), "health");

    cluster.node(3).start();
    done(&cluster.ctl(), "health --without 2");
}

#[test]
fn the_root_socket_is_there_after_a_restart_without_a_leader() {
    let mut cluster = secured(2);
    let socket = raftd_tests::Ctl::new(&format!("unix:{}/raftd.sock", cluster.node(1).data().display()));
    cluster.kill_all();

    // Only its log says that there are users.
    cluster.set_flags(&["--audit-log"]);
    cluster.node(1).start();

    let status = until(|| socket.run(&["status"]), |status| status.code == 0).json();
    assert!(status["problems"].to_string().contains("start or reconnect node 2"), "{status}");
}
