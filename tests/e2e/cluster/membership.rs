//! Membership changes under load (§4): no acknowledged write is lost, and no read is stale.

use std::time::Duration;

use raftd_tests::patience::eventually;
use raftd_tests::{Answer, Cluster, Load, Node};
use serde_json::{Value, json};

/// Longer than any change delays a request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
/// Acknowledged writes between two changes.
const WRITES: u64 = 100;

fn ids(answer: &Value, which: &str) -> Vec<u64> {
    answer[which].as_array().map(|ids| ids.iter().filter_map(Value::as_u64).collect()).unwrap_or_default()
}

/// Waits until `id` is a voter and has caught up.
#[track_caller]
fn wait_for_voter(cluster: &mut Cluster, id: u64) {
    eventually(|| {
        // A linearizable read through a node waits until that node has caught up.
        let serves = cluster.ctl_of(id).with("--timeout", "1s").run(&["get", "anything"]).code <= 1;
        let members = cluster.ctl().run(&["member", "list"]).json();
        serves && ids(&members, "voters").contains(&id) && ids(&members, "learners").is_empty()
    });
}

#[test]
fn membership_changes_and_restarts_lose_nothing() {
    let mut cluster = Cluster::start(3);
    let endpoints: Vec<String> = (1..=5).map(|id| cluster.address(id)).collect();
    let load = Load::start(&endpoints, REQUEST_TIMEOUT);

    load.wait_for(WRITES);
    for id in [4, 5] {
        cluster.add_joining_node(id).start();
        let answer = cluster.ctl().run(&["member", "add", &cluster.member(id), "--wait"]).done();
        assert!(ids(&answer, "voters").contains(&id), "{answer}");
    }

    load.wait_for(WRITES);
    let leader = cluster.leader();
    let answer = cluster.ctl().run(&["member", "remove", &leader.to_string()]).done();
    assert!(!ids(&answer, "voters").contains(&leader), "{answer}");
    cluster.node(leader).terminate();
    cluster.forget(leader);
    cluster.leader();

    load.wait_for(WRITES);
    let leader = cluster.leader();
    let wiped = cluster.ids().into_iter().find(|id| *id != leader).unwrap();
    let node = cluster.node(wiped);
    node.kill();
    std::fs::remove_dir_all(node.data()).unwrap();
    node.start();
    eventually(|| cluster.node(wiped).log_text().contains("requesting to join cluster"));
    // `member add` replaces the old disk at once.
    cluster.ctl().run(&["member", "add", &cluster.member(wiped), "--wait"]).done();
    wait_for_voter(&mut cluster, wiped);

    load.wait_for(WRITES);
    for id in cluster.ids() {
        assert!(cluster.node(id).terminate().success());
        cluster.node(id).start();
        wait_for_voter(&mut cluster, id);
    }

    load.wait_for(WRITES);
    println!("{} acknowledged writes", load.finish());
    cluster.common_hash();
}

/// An answer about members without their client addresses, which the node may not know yet.
fn members_of(answer: &Answer) -> Value {
    let mut answer = answer.done();
    let members = answer["members"].as_array_mut().unwrap();
    members.iter_mut().for_each(|member| _ = member.as_object_mut().unwrap().remove("addr").unwrap());
    answer
}

fn peer_address(members: &Value, id: u64) -> Option<&str> {
    let members = members["members"].as_array()?;
    members.iter().find(|member| member["id"] == json!(id))?["peer_addr"].as_str()
}

/// As with new containers on the same volumes.
#[test]
fn a_cluster_can_move_to_new_addresses() {
    let mut cluster = Cluster::start(3);
    cluster.ctl().run(&["set", "k", "v"]).done();
    cluster.kill_all();
    cluster.move_all();
    cluster.start_all();
    assert_eq!(cluster.ctl().run(&["get", "k"]).done()["value"], json!("v"));
    eventually(|| {
        let members = cluster.ctl().run(&["member", "list"]).done();
        cluster.ids().into_iter().all(|id| peer_address(&members, id) == Some(&cluster.address(id)))
    });

    // The list shows uncommitted changes too. They are committed before a later write is acknowledged, and then `--cluster` can be omitted.
    cluster.ctl().run(&["set", "k", "w"]).done();
    cluster.kill_all();
    for id in cluster.ids() {
        let address = cluster.address(id);
        cluster.node(id).set_flags(&["--listen", &address]);
    }
    cluster.start_all();
    cluster.leader();
}

/// As with a machine that replaces a broken one. No member knows its address, and its list lacks the leader.
#[test]
fn an_empty_disk_at_a_new_address_can_replace_a_member() {
    let mut cluster = Cluster::start(3);
    cluster.ctl().run(&["set", "k", "v"]).done();
    let follower = cluster.leader() % 3 + 1;
    let replaced = follower % 3 + 1;

    let address = cluster.address(4);
    let member = format!("{replaced}={address}");
    let list = format!("{},{member}", cluster.member(follower));

    cluster.node(replaced).kill();
    let folder = cluster.folder().join("successor");
    std::fs::create_dir(&folder).unwrap();
    let mut successor = Node::new(&folder, replaced, &["--listen", &address, "--cluster", &list]);
    successor.start();

    let members = cluster.ctl_of(follower).run(&["member", "add", &member, "--wait"]).done();
    assert_eq!(ids(&members, "voters"), [1, 2, 3]);
    assert_eq!(peer_address(&members, replaced), Some(address.as_str()));

    // The broken machine returns, and is among the endpoints. Its state must not pass for the member's.
    cluster.ctl().run(&["set", "k", "w"]).done();
    cluster.node(replaced).start();
    eventually(|| cluster.ctl().with("--timeout", "2s").run(&["hash"]).code == 0);
    assert_eq!(peer_address(&cluster.ctl().run(&["member", "list"]).done(), replaced), Some(address.as_str()));
}

#[test]
fn a_node_that_has_joined_can_move() {
    let mut cluster = Cluster::start(3);
    cluster.add_joining_node(4).start();
    cluster.ctl().run(&["member", "add", &cluster.member(4)]).done();
    eventually(|| cluster.ctl_of(4).with("--read", "local").run(&["get", "k"]).code == 1);

    let address = cluster.address(5);
    let seed = cluster.address(1);
    let node = cluster.node(4);
    node.terminate();
    node.set_flags(&["--listen", &address, "--join", &seed]);
    node.start();

    eventually(|| peer_address(&cluster.ctl_of(1).run(&["member", "list"]).done(), 4) == Some(&address));
}

/// The leader's check of such an address takes longer than the command waits.
#[test]
fn a_silent_address_is_reported_as_unreachable() {
    let cluster = Cluster::start(3);
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let member = format!("3={}", silent.local_addr().unwrap());

    // On a busy machine, the leader's reason may come too late.
    eventually(|| {
        let answer = cluster.ctl_of(2).with("--timeout", "2s").run(&["member", "add", &member]).json();
        answer.to_string().contains("unreachable at that address")
    });
}

/// The node has reached no peer since its start.
#[test]
fn status_shows_the_addresses_of_unreachable_members() {
    let mut cluster = Cluster::start(3);
    cluster.kill_all();
    cluster.node(1).start();
    let status = cluster.ctl_of(1).run(&["status"]).done();
    let addresses: Vec<&Value> = status["nodes"].as_array().unwrap().iter().map(|node| &node["addr"]).collect();
    assert_eq!(addresses, [1, 2, 3].map(|id| cluster.address(id)).iter().collect::<Vec<_>>());
}

#[test]
fn the_member_commands_work_through_every_node() {
    let mut cluster = Cluster::start(3);
    cluster.ctl().run(&["set", "k", "v"]).done();
    let addresses: Vec<String> = (0..=4).map(|id| cluster.address(id)).collect();
    let members = |voters: &[u64], learners: &[u64]| {
        let member = |id: &u64| json!({"id": id, "peer_addr": addresses[usize::try_from(*id).unwrap()]});
        let members: Vec<Value> = voters.iter().chain(learners).map(member).collect();
        json!({"ok": true, "op": "member", "voters": voters, "learners": learners, "members": members, "revision": 1})
    };
    assert_eq!(members_of(&cluster.ctl().run(&["member", "list"])), members(&[1, 2, 3], &[]));

    // Node 4 is not running. The error says what to do, and that nothing was changed.
    let early = cluster.ctl().with("--timeout", "20s").run(&["member", "add", &cluster.member(4)]);
    assert_eq!(
        (early.code, &early.json()["error"], &early.json()["maybe_applied"]),
        (4, &json!("timeout"), &json!(false))
    );
    assert!(early.json()["message"].as_str().unwrap().contains("--join"), "{early:?}");

    // A node is ready before it is a member.
    cluster.add_joining_node(4).start();
    eventually(|| cluster.node(4).log_text().contains("requesting to join cluster"));
    let alone = cluster.ctl_of(4).with("--timeout", "1s").run(&["get", "k"]);
    assert_eq!((alone.code, &alone.json()["error"]), (4, &json!("no_leader")), "{alone:?}");

    // Every node accepts the commands.
    assert_eq!(members_of(&cluster.ctl_of(1).run(&["member", "add", &cluster.member(4)])), members(&[1, 2, 3], &[4]));
    eventually(|| {
        let status = cluster.ctl().run(&["status"]).done();
        status["nodes"].as_array().is_some_and(|nodes| nodes.iter().any(|node| node["role"] == json!("learner")))
    });
    assert_eq!(members_of(&cluster.ctl_of(2).run(&["member", "list"])), members(&[1, 2, 3], &[4]));
    eventually(|| cluster.ctl_of(3).run(&["member", "promote", "4"]).code == 0);
    assert_eq!(members_of(&cluster.ctl_of(4).run(&["member", "list"])), members(&[1, 2, 3, 4], &[]));
    assert_eq!(cluster.ctl().run(&["member", "promote", "9"]).json()["error"], json!("usage"));
    let unknown = cluster.ctl().run(&["member", "remove", "9"]);
    assert_eq!((unknown.code, &unknown.json()["error"]), (2, &json!("usage")), "{unknown:?}");

    // A removed node logs it, and keeps running until it is stopped.
    cluster.ctl().run(&["member", "remove", "4"]).done();
    eventually(|| cluster.node(4).log_text().contains("removed from the cluster"));
    let status = cluster.ctl_of(4).run(&["status"]).json();
    let own = status["nodes"].as_array().and_then(|nodes| nodes.iter().find(|node| node["id"] == json!(4)));
    assert!(own.is_none_or(|own| own["role"] == json!("removed")), "{status}");
    assert!(cluster.node(4).is_running());
    assert!(cluster.node(4).terminate().success());

    // With an empty directory the ID can be added again.
    let data = cluster.node(4).data().to_owned();
    std::fs::remove_dir_all(data).unwrap();
    cluster.node(4).start();
    assert_eq!(
        members_of(&cluster.ctl().run(&["member", "add", &cluster.member(4), "--wait"])),
        members(&[1, 2, 3, 4], &[])
    );
    cluster.common_hash();

    // A member that joined later may be started with the `--cluster` list of the others.
    let (address, list) = (cluster.address(4), cluster.list().to_owned());
    let node = cluster.node(4);
    assert!(node.terminate().success());
    node.set_flags(&["--listen", &address, "--cluster", &list]);
    node.start();
    eventually(|| cluster.node(4).log_text().contains("ignored --cluster"));
    wait_for_voter(&mut cluster, 4);
}

#[test]
fn a_second_process_with_a_members_id_is_rejected() {
    let cluster = Cluster::start(3);
    let leader = cluster.leader();
    let before = cluster.ctl().run(&["status"]).done()["term"].clone();
    let follower = if leader == 3 { 2 } else { 3 };
    // With another address and disk.
    let (address, seeds) = (cluster.address(7), cluster.address(leader));
    let flags = ["--listen", &address, "--join", &seeds];
    let folder = raftd_tests::programs::folder();
    let mut twin = raftd_tests::Node::new(folder.path(), follower, &flags);
    twin.start();
    twin.wait_for_log("is in use by a server with another disk");
    assert_eq!(ids(&cluster.ctl().run(&["member", "list"]).done(), "voters"), [1, 2, 3]);
    cluster.ctl().run(&["set", "k", "v"]).done();
    assert_eq!(cluster.ctl().run(&["status"]).done()["term"], before, "there was no election");
    assert!(twin.terminate().success());
}
