//! A cluster in more than one site: a preferred leader, and a learner as a read replica and a standby.

use raftd_tests::Cluster;
use raftd_tests::http::scrape;
use raftd_tests::patience::until;
use raftd_tests::shorthand::done;
use serde_json::json;

use super::{run, start_node_7};

#[test]
fn the_voter_with_the_highest_priority_leads_and_one_with_0_does_not_stay_the_leader() {
    let mut cluster = Cluster::new(3, &[]);
    let list = cluster.list().to_owned();
    for (id, priority) in [(1, "0"), (2, "1"), (3, "5")] {
        let address = cluster.address(id);
        cluster.node(id).set_flags(&["--listen", &address, "--cluster", &list, "--leader-priority", priority]);
    }
    cluster.start_all();
    let ctl = cluster.ctl().with("--timeout", "30s");
    let addresses = cluster.endpoints();
    let leads = |id: usize| {
        until(|| scrape(&addresses[id - 1]).remove("raftd_server_is_leader"), |is_leader| *is_leader == Some(1.0))
    };
    leads(3);
    cluster.node(3).kill();
    leads(2);
    ctl.transfer_leadership(Some(1));
    cluster.node(1).wait_for_log("which has a higher priority");
    leads(2);
    cluster.node(3).start();
    leads(3);
}

#[test]
fn a_learner_serves_reads_and_begins_a_new_cluster_once_its_voters_are_lost() {
    let mut cluster = Cluster::start(1);
    cluster.add_joining_node(2).start();
    let (ctl, replica) = (cluster.ctl_of(1).with("--timeout", "30s"), cluster.ctl_of(2).with("--timeout", "30s"));
    done(&ctl, &format!("member add {}", cluster.member(2)));
    done(&ctl, "set a 1");
    assert_eq!(done(&replica, "get a")["value"], "1");
    let hash = cluster.common_hash();
    assert_eq!(done(&ctl, "member list")["learners"], json!([2]));

    cluster.node(1).kill();
    assert_eq!(done(&replica, "get a --read local")["value"], "1");
    cluster.node(2).terminate();
    let (standby, new) = (cluster.node(2).data().to_owned(), cluster.folder().join("n7"));
    let (standby, new, member) = (standby.to_str().unwrap(), new.to_str().unwrap(), cluster.member(7));
    let recovered = run(&["recover", "--data-dir", standby, "--yes", "--into", new, "--id", "7", "--cluster", &member]);
    assert!(recovered.code == 0 && recovered.stdout.contains(&hash), "{}{}", recovered.stdout, recovered.stderr);
    assert!(recovered.stdout.contains("NOT INCLUDED"), "it says that writes may be lost: {}", recovered.stdout);
    let (_node, promoted) = start_node_7(&cluster);
    assert_eq!(done(&promoted.with("--timeout", "30s"), "incr a")["value"], 2);
}
