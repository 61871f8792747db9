//! A disk that was rolled back learns from its peers what it has forgotten.

use std::time::Duration;

use raft_core::NodeId;
use raft_node::NodeEvent;
use raft_node::cluster::Trouble;
use raft_replica::replica::PeerEvent;
use raft_storage::MemDisk;

use crate::cluster::{Cluster, WithLists, followers};

/// Starts `id` on a copy of its disk, where it hears nothing but the handshake of `witness`. Returns what it has forgotten.
fn start_on(cluster: &mut Cluster, id: NodeId, copy: MemDisk, witness: NodeId) -> Option<String> {
    cluster.crash(id);
    cluster.isolate(id);
    cluster.server(id).disk = copy;
    cluster.start(id);

    let from = cluster.running(witness).identity;
    let announced = cluster.running(witness).server.handshakes().lock().announcement_to(id);
    cluster.handle(id, PeerEvent::Announced { from, announced });

    cluster.servers[&id].events.iter().find_map(|event| {
        let NodeEvent::DiskOutdated { evidence, .. } = event else { return None };
        Some(evidence.clone())
    })
}

#[test]
fn a_copy_that_lacks_nothing_is_sound() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [id, _]) = (cluster.leader(), followers(&cluster));
    cluster.write(3);
    cluster.settle();

    let copy = cluster.server(id).disk.copy();
    assert_eq!(start_on(&mut cluster, id, copy, leader), None);
}

#[test]
fn the_leader_knows_of_a_forgotten_entry() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [id, _]) = (cluster.leader(), followers(&cluster));
    let copy = cluster.server(id).disk.copy();
    cluster.write(1);
    cluster.settle();

    assert!(start_on(&mut cluster, id, copy, leader).unwrap().contains("has stored entry"));
}

#[test]
fn another_follower_knows_of_a_forgotten_entry() {
    let mut cluster = Cluster::formed(3, 1);
    let [id, witness] = followers(&cluster);
    // As in a real handshake, the link comes up after the announcement.
    let reached = cluster.running(witness).identity;
    cluster.handle(id, PeerEvent::Reached(reached));

    let copy = cluster.server(id).disk.copy();
    cluster.write(1);
    cluster.run_for(Duration::from_secs(3));

    assert!(start_on(&mut cluster, id, copy, witness).unwrap().contains("has stored entry"));
}

#[test]
fn a_candidate_knows_of_a_forgotten_vote() {
    let mut cluster = Cluster::formed(3, 1);
    cluster.settle();
    let both = followers(&cluster);
    let copies = both.map(|id| cluster.server(id).disk.copy());

    cluster.crash(cluster.leader());
    let winner = |cluster: &Cluster| both.iter().position(|id| cluster.replica(*id).leader() == Some(*id));
    assert!(cluster.step_until(|cluster| winner(cluster).is_some()));

    let winner = winner(&cluster).unwrap();
    let forgotten = start_on(&mut cluster, both[1 - winner], copies[1 - winner].clone(), both[winner]);
    assert!(forgotten.unwrap().contains("has reached term"));
}

#[test]
fn the_leader_knows_of_forgotten_starts() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [id, _]) = (cluster.leader(), followers(&cluster));
    cluster.settle();
    let copy = cluster.server(id).disk.copy();

    for _ in 0..2 {
        cluster.crash(id);
        cluster.start(id);
        cluster.run_for(Duration::from_secs(1));
    }

    assert!(start_on(&mut cluster, id, copy, leader).unwrap().contains("was started 3 times"));
}

#[test]
fn an_outdated_disk_stays_so_after_a_power_failure() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [id, _]) = (cluster.leader(), followers(&cluster));
    let copy = cluster.server(id).disk.copy();
    cluster.write(1);
    cluster.settle();
    assert!(start_on(&mut cluster, id, copy, leader).is_some());

    cluster.crash(id);
    cluster.start(id);

    assert_eq!(cluster.replica(id).trouble(), Some(Trouble::DiskOutdated));
}
