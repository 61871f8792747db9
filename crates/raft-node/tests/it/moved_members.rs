//! Members that return at other addresses (§4.1): a new `--cluster` list suffices, and an outdated one changes nothing.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{DiskId, NodeId};
use raft_net::LinkKind;
use raft_node::{Answer, ChangeRefusal, Failure, MemberRequest, Serves};
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica::PeerEvent;
use raft_replica::replica::PeerIdentity;

use crate::cluster::{Cluster, WithLists, address_of, n};

fn elsewhere(id: NodeId) -> String {
    format!("elsewhere{}:1", id.as_u64())
}

/// Makes these servers respond at new addresses, and other servers at their old ones.
fn move_away(cluster: &mut Cluster, moved: &[NodeId]) {
    for &id in moved {
        let next = n(id.as_u64() % 3 + 1);
        cluster.moved.extend([(elsewhere(id), id), (address_of(id), next)]);
    }
}

fn addresses(cluster: &Cluster, at: NodeId) -> BTreeMap<NodeId, String> {
    cluster.configuration(at).members().map(|(id, member)| (id, member.address.clone())).collect()
}

#[test]
fn all_members_can_move_at_once_with_a_new_list() {
    let mut cluster = Cluster::formed(3, 1);
    let ids = cluster.ids();
    ids.iter().for_each(|&id| cluster.crash(id));
    let listed: BTreeMap<NodeId, String> = ids.iter().map(|&id| (id, elsewhere(id))).collect();
    ids.iter().for_each(|&id| cluster.server(id).listed = listed.clone());
    move_away(&mut cluster, &ids);
    cluster.start_all();
    assert!(cluster.logged(n(1)).contains("`NodeConfig::cluster` lists 1=elsewhere1:1"), "{}", cluster.logged(n(1)));
    cluster.settle();
    cluster.write(1);
    assert!(cluster.run_until(|cluster| ids.iter().all(|&id| addresses(cluster, id) == listed)));
    let leader = cluster.leader();
    assert!(cluster.logged(leader).contains(&format!("{leader} has moved from {leader}:1 to {}", elsewhere(leader))));
    cluster.write(1);
}

/// The others do not know the new address, so none of their messages reach it.
#[test]
fn moved_member_announces_its_new_address() {
    let mut cluster = Cluster::formed(3, 2);
    let (leader, moved) = (cluster.leader(), cluster.follower());
    cluster.crash(moved);
    cluster.server(moved).listed.insert(moved, elsewhere(moved));
    move_away(&mut cluster, &[moved]);
    let others: Vec<NodeId> = cluster.ids().into_iter().filter(|&id| id != moved).collect();
    cluster.cut.extend(others.iter().map(|&other| (other, moved)));
    cluster.start(moved);
    assert!(cluster.run_until(|cluster| addresses(cluster, leader)[&moved] == elsewhere(moved)));
    assert_eq!(cluster.replica(leader).leader(), Some(leader), "the leader is not disturbed");
    cluster.heal();
    cluster.settle();
    cluster.write(1);
}

#[test]
fn outdated_list_changes_no_address() {
    let mut cluster = Cluster::formed(3, 3);
    let ids = cluster.ids();
    ids.iter().for_each(|&id| cluster.crash(id));
    for &id in &ids {
        cluster.server(id).listed = ids.iter().map(|&id| (id, elsewhere(id))).collect();
        // They respond there, too.
        cluster.moved.insert(elsewhere(id), id);
    }
    cluster.start_all();
    cluster.settle();
    cluster.write(1);
    cluster.run_for(Duration::from_secs(10));
    for &id in &ids {
        assert_eq!(addresses(&cluster, id), ids.iter().map(|&id| (id, address_of(id))).collect());
    }
}

/// Only the moved member knows its new address. The servers it reaches can respond there.
#[test]
fn member_is_also_dialled_at_its_introduced_address() {
    let mut cluster = Cluster::formed(3, 4);
    let (id, moved) = (cluster.leader(), cluster.follower());
    let introduce = |cluster: &mut Cluster, disk| {
        let from = PeerIdentity { disk, ..cluster.running(moved).identity };
        let introduction = PeerMessage::Introduction { address: elsewhere(moved), is_newcomer: false };
        cluster.handle(id, PeerEvent::Message { from, message: introduction });
        cluster.running(id).peers[&moved].clone()
    };
    let disk = cluster.running(moved).identity.disk;
    assert_eq!(introduce(&mut cluster, DiskId(7)), address_of(moved), "the member has another disk");
    assert_eq!(introduce(&mut cluster, disk), format!("{},{}", address_of(moved), elsewhere(moved)));
}

#[test]
fn member_can_move_again_right_after_it_was_found() {
    let mut cluster = Cluster::formed(3, 5);
    let (leader, moved) = (cluster.leader(), cluster.follower());
    let mut left = address_of(moved);
    for address in [elsewhere(moved), "further:1".to_owned()] {
        cluster.crash(moved);
        cluster.moved.extend([(left, leader), (address.clone(), moved)]);
        cluster.program.advertised.insert(moved, address.clone());
        cluster.start(moved);

        assert!(cluster.run_until(|cluster| addresses(cluster, leader)[&moved] == address), "{address}");
        left = address;
    }
}

#[test]
fn removed_server_takes_hints_from_those_that_count_it_as_a_member_again() {
    let mut cluster = Cluster::formed(3, 10);
    let removed = cluster.leader();
    let from = cluster.running(cluster.follower()).identity;
    cluster.change(removed, MemberRequest::Remove { id: removed });
    assert!(
        cluster
            .run_until(|cluster| cluster.replica(removed).is_removed() && cluster.replica(removed).leader().is_none())
    );

    for (named, is_dialled) in [(from.id, false), (removed, true)] {
        let members = vec![(named, address_of(named)), (n(4), elsewhere(n(4)))];
        cluster.handle(removed, PeerEvent::Message { from, message: PeerMessage::Members { members } });
        assert_eq!(cluster.running(removed).peers.contains_key(&n(4)), is_dialled);
    }
}

#[test]
fn address_of_another_clusters_server_is_refused_as_such() {
    let mut cluster = Cluster::formed(3, 6);
    let leader = cluster.leader();
    let follower = cluster.follower();

    cluster.add_joining_node(n(4), &[]);
    cluster.server(n(4)).listed.insert(n(4), address_of(n(4)));
    cluster.start(n(4));
    assert!(cluster.run_until(|cluster| cluster.replica(n(4)).cluster().is_some()));

    for id in [follower, n(4)] {
        let change = cluster.change(leader, MemberRequest::Add { id, address: address_of(n(4)), becomes_voter: false });
        let refusal = Failure::ChangeRefused(ChangeRefusal::AnotherCluster { id });
        assert_eq!(cluster.wait_for_answer(change), Answer::Failed(refusal));
    }
}

#[test]
fn new_id_at_a_members_address_is_refused_as_such() {
    let mut cluster = Cluster::formed(3, 7);
    let leader = cluster.leader();
    let found = cluster.follower();

    let request = MemberRequest::Add { id: n(4), address: address_of(found), becomes_voter: false };
    let change = cluster.change(leader, request);

    let refusal = Failure::ChangeRefused(ChangeRefusal::AnotherServer { id: n(4), found });
    assert_eq!(cluster.wait_for_answer(change), Answer::Failed(refusal));
}

#[test]
fn follower_reports_an_empty_disk_that_does_not_know_the_leader() {
    let mut cluster = Cluster::formed(3, 8);
    let leader = cluster.leader();
    let id = cluster.follower();

    cluster.crash(id);
    cluster.wipe(id);
    cluster.server(id).listed.insert(id, elsewhere(id));
    cluster.program.advertised.insert(id, elsewhere(id));
    move_away(&mut cluster, &[id]);
    cluster.cut.extend([(id, leader), (leader, id)]);
    cluster.start(id);

    let disk = cluster.disk_id(id);
    assert!(cluster.run_until(|cluster| cluster.configuration(leader).has(id, disk)));
    assert_eq!(addresses(&cluster, leader)[&id], elsewhere(id));
}

#[test]
fn founder_that_moves_before_it_has_formed_is_dialled_at_its_new_address() {
    let mut cluster = Cluster::stopped(3, 9);
    let (first, moved) = (n(1), n(3));
    cluster.start_all();
    assert!(cluster.step_until(|cluster| cluster.replica(first).cluster().is_some()));

    cluster.crash(moved);
    cluster.program.advertised.insert(moved, elsewhere(moved));
    cluster.cut.extend([(first, moved), (n(2), moved)]);
    cluster.start(moved);
    assert_eq!(cluster.replica(moved).cluster(), None);

    let ours = cluster.running(moved).server.handshakes().lock().clone();
    let theirs = cluster.running(first).server.handshakes().lock().clone();
    let hello = ours.hello(first, LinkKind::Control);
    let serves = Serves { clients: true, peers: true };
    let accepted = theirs.accept(&hello, &ours.announcement_to(first), serves, |_, _| false, &mut Vec::new());
    let (welcome, announced) = accepted.unwrap();
    for event in ours.events_of_link(first, LinkKind::Control, welcome, Some(announced)) {
        cluster.handle(moved, event);
    }

    assert!(cluster.run_until(|cluster| cluster.running(first).peers[&moved].contains(&elsewhere(moved))));
}
