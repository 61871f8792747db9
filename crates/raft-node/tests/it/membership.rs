//! Changes of the membership (§4): joining nodes, removed servers, and replaced disks.

use std::time::Duration;

use raft_core::{ChangeRefusal, DiskId, Incarnation, MemberRole, Raft};
use raft_node::{Answer, Failure, MemberRequest, Members, NodeEvent};
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica::PeerEvent;
use raft_replica::replica::PeerIdentity;

use crate::cluster::{Cluster, WithLists, address_of, n};

fn members(voters: &[u64], learners: &[u64]) -> Members {
    let ids = |ids: &[u64]| ids.iter().copied().map(n).collect();
    Members { voters: ids(voters), learners: ids(learners) }
}

fn refused(refusal: ChangeRefusal) -> Answer {
    Answer::Failed(Failure::ChangeRefused(refusal))
}

#[test]
fn joining_node_becomes_a_learner_then_a_voter() {
    let mut cluster = Cluster::formed(3, 1);
    cluster.write(5);
    cluster.add_joining_node(n(4), &[n(2)]);
    cluster.start(n(4));
    cluster.run_for(Duration::from_secs(2));
    assert!(cluster.logged(n(4)).contains("requesting to join"), "{}", cluster.logged(n(4)));
    assert!(cluster.logged(n(4)).contains("add it with `MemberRequest::Add`"), "{}", cluster.logged(n(4)));
    assert!(cluster.replica(n(4)).machine().numbers.is_empty(), "the leader sends it nothing");
    let leader = cluster.current_leader().unwrap();

    let added = cluster.add(n(4), false);
    assert_eq!(cluster.wait_for_members(added), members(&[1, 2, 3], &[4]));
    cluster.wait_until_caught_up(n(4));
    let promoted = cluster.change(leader, MemberRequest::Promote { id: n(4) });
    assert_eq!(cluster.wait_for_members(promoted), members(&[1, 2, 3, 4], &[]));

    // Now a majority is three of four, and n4 is one of them.
    let silent = cluster.ids().into_iter().find(|&id| id != leader && id != n(4)).unwrap();
    cluster.crash(silent);
    cluster.write(1);
    cluster.crash(n(4));
    let request = cluster.propose(leader);
    assert_ne!(cluster.wait_for_answer(request), Answer::Applied(Default::default()), "two of four commit nothing");
}

#[test]
fn member_can_be_added_as_a_voter_with_one_request() {
    let mut cluster = Cluster::formed(1, 2);
    cluster.write(20);
    for id in [2, 3] {
        cluster.add_joining_node(n(id), &[n(1)]);
        cluster.start(n(id));
    }
    let second = cluster.add(n(2), true);
    assert_eq!(cluster.wait_for_members(second), members(&[1, 2], &[]));
    let third = cluster.add(n(3), true);
    assert_eq!(cluster.wait_for_members(third), members(&[1, 2, 3], &[]));

    cluster.crash(n(1));
    cluster.wait_for_other_leader(n(1));
    cluster.write(1);
}

#[test]
fn adding_a_member_waits_for_its_request_to_join() {
    let mut cluster = Cluster::formed(3, 3);
    cluster.add_joining_node(n(4), &[n(1), n(2), n(3)]);
    let early = cluster.add(n(4), false);
    cluster.run_for(Duration::from_secs(1));
    assert_eq!(cluster.answer(early), None);
    cluster.start(n(4));
    assert_eq!(cluster.wait_for_members(early), members(&[1, 2, 3], &[4]));

    let vain = cluster.add(n(5), false);
    assert_eq!(cluster.wait_for_answer(vain), Answer::Failed(Failure::NotMet { id: n(5) }));
}

#[test]
fn only_the_leader_changes_the_members_one_change_at_a_time() {
    let mut cluster = Cluster::formed(3, 4);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    let request = cluster.change(follower, MemberRequest::Remove { id: leader });
    assert_eq!(cluster.wait_for_answer(request), Answer::Failed(Failure::NotLeader));

    let first = cluster.change(leader, MemberRequest::Remove { id: follower });
    let second = cluster.change(leader, MemberRequest::Remove { id: follower });
    let Answer::Failed(Failure::ChangeRefused(ChangeRefusal::UnderWay { .. })) = cluster.wait_for_answer(second) else {
        panic!("{:?}", cluster.answer(second));
    };
    cluster.wait_for_members(first);
    for unknown in [follower, n(9)] {
        for request in [MemberRequest::Remove { id: unknown }, MemberRequest::Promote { id: unknown }] {
            let request = cluster.change(leader, request);
            assert_eq!(cluster.wait_for_answer(request), refused(ChangeRefusal::UnknownMember { id: unknown }));
        }
    }
}

#[test]
fn removed_leader_answers_the_request_and_steps_down() {
    let mut cluster = Cluster::formed(3, 5);
    cluster.write(3);
    let leader = cluster.leader();
    let removed = cluster.change(leader, MemberRequest::Remove { id: leader });
    let left = cluster.wait_for_members(removed);
    assert!(!left.voters.contains(&leader) && left.voters.len() == 2, "{left:?}");
    cluster.wait_for_other_leader(leader);
    cluster.write(2);
    cluster.run_for(Duration::from_secs(2));
    assert!(cluster.servers[&leader].events.contains(&NodeEvent::Removed), "{}", cluster.logged(leader));
    assert!(cluster.replica(leader).is_removed());
    let request = cluster.propose(leader);
    assert_eq!(cluster.wait_for_answer(request), Answer::Failed(Failure::NoLeader));

    // It does not disturb the others, and a restart changes nothing.
    let terms = |cluster: &Cluster| cluster.replica(cluster.current_leader().unwrap()).status().term;
    let term = terms(&cluster);
    cluster.crash(leader);
    cluster.start(leader);
    cluster.run_for(Duration::from_secs(10));
    assert_eq!(terms(&cluster), term);
    assert!(cluster.replica(leader).is_removed());
}

/// Three voters that take a snapshot once the log has grown by `bytes`, and n4, which asks them to join.
fn with_joining_node(bytes: u64) -> Cluster {
    let mut cluster = Cluster::stopped(3, 5);
    cluster.config.snapshot_threshold_bytes = bytes;
    cluster.add_joining_node(n(4), &[n(1), n(2), n(3)]);
    cluster.start_all();
    cluster.run_for(Duration::from_secs(2));
    cluster
}

#[test]
fn node_that_was_added_and_removed_knows_it_after_a_restart() {
    let mut cluster = with_joining_node(20_000);
    let leader = cluster.current_leader().unwrap();
    let added = cluster.add(n(4), true);
    cluster.wait_for_members(added);

    // Enough for the snapshot of a quiet node, which would hold no trace of its membership.
    cluster.write(15);
    let removed = cluster.change(leader, MemberRequest::Remove { id: n(4) });
    cluster.wait_for_members(removed);
    cluster.run_for(Duration::from_secs(10));
    assert!(cluster.replica(leader).status().snapshot.is_some());

    cluster.crash(n(4));
    cluster.start(n(4));
    assert!(!cluster.replica(n(4)).is_removed(), "it may have been added again meanwhile");
    assert!(cluster.run_until(|cluster| cluster.replica(n(4)).is_removed()), "{}", cluster.logged(n(4)));
}

#[test]
fn node_whose_addition_is_lost_with_the_leader_is_not_removed() {
    let mut cluster = with_joining_node(300);
    let leader = cluster.current_leader().unwrap();
    cluster.write(20);
    cluster.run_for(Duration::from_secs(1));

    // n4 gets the leader's snapshot, and nobody gets the entry that adds it.
    cluster.cut.extend([1, 2, 3].map(|follower| (leader, n(follower))));
    cluster.add(n(4), false);
    assert!(cluster.step_until(|cluster| !cluster.configuration(n(4)).is_empty()));
    cluster.isolate(leader);
    cluster.crash(leader);
    cluster.wait_for_other_leader(leader);
    assert!(cluster.configuration(n(4)).member(n(4)).is_none(), "{}", cluster.logged(n(4)));

    cluster.crash(n(4));
    cluster.server(n(4)).events.clear();
    cluster.start(n(4));
    cluster.run_for(Duration::from_secs(5));
    assert!(cluster.logged(n(4)).contains("add it with `MemberRequest::Add`"), "{}", cluster.logged(n(4)));
    assert!(!cluster.replica(n(4)).is_removed(), "{}", cluster.logged(n(4)));

    let added = cluster.add(n(4), false);
    cluster.wait_for_members(added);
    cluster.wait_until_caught_up(n(4));
}

#[test]
fn member_with_a_wiped_disk_rejoins_as_a_learner_then_votes() {
    for wiped in [1, 2, 3].map(n) {
        let mut cluster = Cluster::formed(3, 6);
        cluster.write(10);
        let old = cluster.disk_id(wiped);
        cluster.crash(wiped);
        cluster.wipe(wiped);
        cluster.start(wiped);
        let new = cluster.disk_id(wiped);
        assert_ne!(new, old);
        assert!(cluster.run_until(|cluster| cluster.replica(wiped).status().is_newcomer), "it does not vote any more");
        assert!(
            cluster.run_until(|cluster| cluster.current_leader().is_some_and(|leader| {
                leader != wiped && cluster.configuration(leader).has(wiped, new) && cluster.is_voter_at(leader, wiped)
            })),
            "{wiped} does not come back: {}",
            cluster.logged(wiped)
        );
        cluster.wait_until_caught_up(wiped);
        assert!(!cluster.replica(wiped).is_removed() && !cluster.replica(wiped).status().is_newcomer);

        // A majority needs it, and it counts.
        let leader = cluster.current_leader().unwrap();
        let other = cluster.ids().into_iter().find(|&id| id != leader && id != wiped).unwrap();
        cluster.crash(other);
        cluster.write(1);
    }
}

/// No disk is left that was there when the cluster formed. The log has all they need.
#[test]
fn all_disks_can_be_replaced_one_after_the_other() {
    let mut cluster = Cluster::formed(3, 11);
    cluster.write(5);
    for _ in 0..2 {
        for wiped in [1, 2, 3].map(n) {
            cluster.crash(wiped);
            cluster.wipe(wiped);
            cluster.start(wiped);
            let new = cluster.disk_id(wiped);
            let is_back = |cluster: &Cluster| {
                let others = cluster.current_leader().filter(|&leader| leader != wiped);
                others.is_some_and(|leader| {
                    cluster.configuration(leader).has(wiped, new) && cluster.is_voter_at(leader, wiped)
                })
            };
            assert!(cluster.run_until(is_back), "{wiped} does not come back: {}", cluster.logged(wiped));
            cluster.wait_until_caught_up(wiped);
        }
    }
    cluster.write(1);
}

/// The next leader would wait for the old disk all over again.
#[test]
fn a_transfer_for_priority_waits_until_a_lost_disk_is_replaced() {
    let mut cluster = Cluster::formed(3, 11);
    let (leader, wiped) = (cluster.leader(), cluster.follower());
    cluster.crash(wiped);
    cluster.wipe(wiped);
    cluster.start(wiped);
    let new = cluster.disk_id(wiped);
    cluster.run_for(Duration::from_secs(3));
    let preferred = cluster.ids().into_iter().find(|id| ![leader, wiped].contains(id)).unwrap();
    let mut announced = cluster.running(preferred).server.handshakes().lock().announcement();
    announced.leader_priority = Some(2);
    cluster.handle(leader, PeerEvent::Announced { from: cluster.running(preferred).identity, announced });

    assert!(cluster.run_until(|cluster| cluster.configuration(leader).has(wiped, new)));
    assert_eq!(cluster.current_leader(), Some(leader));
    cluster.wait_for_other_leader(leader);
}

/// The replacement of the first must not end the wait for the second.
#[test]
fn leader_stays_until_two_lost_disks_are_replaced() {
    // With priority 0, a leader moves within the second between two join requests.
    let mut cluster = Cluster::stopped(5, 11);
    cluster.program.leader_priority = Some(0);
    cluster.start_all();
    cluster.settle();

    let leader = cluster.leader();
    let followers: Vec<_> = cluster.ids().into_iter().filter(|id| *id != leader).collect();
    for wiped in &followers[..2] {
        cluster.crash(*wiped);
        cluster.wipe(*wiped);
        cluster.start(*wiped);
        cluster.run_for(Duration::from_millis(1_900));
    }

    let preferred = cluster.running(followers[2]);
    let mut announced = preferred.server.handshakes().lock().announcement();
    announced.leader_priority = Some(2);
    let from = preferred.identity;
    cluster.handle(leader, PeerEvent::Announced { from, announced });

    let second = cluster.disk_id(followers[1]);
    assert!(cluster.run_until(|cluster| cluster.configuration(leader).has(followers[1], second)));
    assert_eq!(cluster.current_leader(), Some(leader));
}

#[test]
fn a_vote_names_its_candidates_disk_after_a_restart() {
    let mut cluster = Cluster::formed(2, 7);
    let (leader, follower) = (cluster.leader(), cluster.follower());

    cluster.crash(follower);
    cluster.start(follower);
    assert_eq!(cluster.replica(follower).raft().unwrap().voted_disk(), Some(cluster.disk_id(leader)));
}

#[test]
fn disk_does_not_replace_a_member_that_is_alive() {
    let mut cluster = Cluster::formed(3, 7);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    let twin = PeerIdentity { id: follower, disk: DiskId(99), incarnation: Incarnation(1) };
    let asks = PeerMessage::Introduction { address: "elsewhere:1".to_owned(), is_newcomer: true };
    cluster.program.sent.clear();
    cluster.handle(leader, PeerEvent::Message { from: twin, message: asks });
    let is_refusal = |(from, to, message): &(_, _, PeerMessage)| {
        let is_told =
            matches!(message, PeerMessage::NotAdmitted { reason } if reason.contains("is a member with disk"));
        (*from, *to) == (leader, follower) && is_told
    };
    assert!(cluster.program.sent.iter().any(is_refusal), "{:?}", cluster.program.sent);
    cluster.run_for(Duration::from_secs(5));
    assert!(!cluster.configuration(leader).has(follower, DiskId(99)));
    assert_eq!(cluster.leader(), leader, "the leader is not disturbed");
    cluster.write(1);
}

/// §4.1: a server with an old configuration answers a candidate that it does not know.
#[test]
fn voter_with_an_old_configuration_elects_a_newer_member() {
    let mut cluster = Cluster::formed(3, 8);
    let (leader, asleep) = (cluster.leader(), cluster.follower());
    cluster.add_joining_node(n(4), &[n(1), n(2), n(3)]);
    cluster.start(n(4));
    cluster.crash(asleep);
    let added = cluster.add(n(4), true);
    cluster.wait_for_members(added);
    cluster.write(3);

    // A majority is three of four. Only n4 reaches both others, and the restarted server has an older log.
    let third = cluster.ids().into_iter().find(|&id| ![leader, asleep, n(4)].contains(&id)).unwrap();
    cluster.crash(leader);
    cluster.cut.extend([(third, asleep), (asleep, third)]);
    cluster.start(asleep);
    assert!(!cluster.configuration(asleep).members().any(|(id, _)| id == n(4)), "it does not know n4");
    assert_eq!(cluster.wait_for_other_leader(leader), n(4));
    cluster.write(1);
}

#[test]
fn joining_node_may_crash_at_any_step() {
    for moment in 0..60 {
        let mut cluster = Cluster::formed(3, 9);
        cluster.write(5);
        cluster.add_joining_node(n(4), &[n(1)]);
        cluster.start(n(4));
        let added = cluster.add(n(4), true);
        for _ in 0..moment {
            if !cluster.step() {
                let soon = cluster.now.after(Duration::from_millis(40));
                cluster.pass_time_to(soon);
            }
        }
        cluster.crash_keeping(n(4), |versions| moment % (versions + 1));
        cluster.start(n(4));
        if cluster.run_until(|cluster| cluster.answer(added).is_some()) {
            let answer = cluster.answer(added).unwrap().clone();
            assert_eq!(answer, Answer::Members(members(&[1, 2, 3, 4], &[])), "crashed at step {moment}");
        }
        cluster.wait_until_caught_up(n(4));
    }
}

#[test]
fn address_can_change_and_a_removed_id_can_return_with_a_new_disk() {
    let mut cluster = Cluster::formed(3, 10);
    let leader = cluster.leader();
    let follower = cluster.follower();
    cluster.moved.insert("moved:9".to_owned(), follower);
    let moved = MemberRequest::Add { id: follower, address: "moved:9".to_owned(), becomes_voter: false };
    let request = cluster.change(leader, moved);
    assert_eq!(cluster.wait_for_members(request), members(&[1, 2, 3], &[]));
    assert_eq!(cluster.configuration(leader).member(follower).unwrap().address, "moved:9");

    let removed = cluster.change(leader, MemberRequest::Remove { id: follower });
    cluster.wait_for_members(removed);
    cluster.crash(follower);
    let known_members: Vec<_> = cluster.ids().into_iter().filter(|&id| id != follower).collect();
    cluster.add_joining_node(follower, &known_members);
    cluster.start(follower);
    let added =
        cluster.change(leader, MemberRequest::Add { id: follower, address: address_of(follower), becomes_voter: true });
    assert_eq!(cluster.wait_for_members(added), members(&[1, 2, 3], &[]));
    assert_eq!(cluster.configuration(leader).member_role(follower), Some(&MemberRole::Voter));
}

/// The server starts on an empty directory, as its volume is not mounted yet.
#[test]
fn member_whose_volume_is_mounted_late_is_not_replaced() {
    let mut cluster = Cluster::formed(3, 12);
    cluster.write(5);
    let id = cluster.follower();
    let mounted = cluster.disk_id(id);
    cluster.crash(id);
    let volume = std::mem::replace(&mut cluster.server(id).disk, raft_storage::MemDisk::new());
    cluster.start(id);
    cluster.run_for(Duration::from_secs(5));
    assert!(cluster.logged(id).contains("replaces it once the member has been silent"), "{}", cluster.logged(id));
    let leader = cluster.current_leader().unwrap();
    assert!(cluster.configuration(leader).has(id, mounted), "it was not replaced");
    cluster.crash(id);
    cluster.server(id).disk = volume;
    cluster.start(id);
    cluster.wait_until_caught_up(id);
    let leader = cluster.current_leader().unwrap();
    assert!(cluster.configuration(leader).has(id, mounted) && cluster.is_voter_at(leader, id));
}

/// A member returns after another disk has replaced it. It rejoins once the other disk is gone.
#[test]
fn displaced_disk_reports_it_and_rejoins() {
    let mut cluster = Cluster::formed(3, 13);
    cluster.write(5);
    let id = cluster.follower();
    let old = cluster.disk_id(id);
    cluster.crash(id);
    let volume = std::mem::replace(&mut cluster.server(id).disk, raft_storage::MemDisk::new());
    cluster.start(id);
    let new = cluster.disk_id(id);
    let votes = |cluster: &Cluster, disk| {
        let others = cluster.current_leader().filter(|&leader| leader != id);
        others.is_some_and(|leader| cluster.configuration(leader).has(id, disk) && cluster.is_voter_at(leader, id))
    };
    assert!(cluster.run_until(|cluster| votes(cluster, new)), "the empty disk replaces it: {}", cluster.logged(id));

    cluster.crash(id);
    cluster.server(id).disk = volume;
    cluster.server(id).events.clear();
    cluster.start(id);
    cluster.run_for(Duration::from_secs(3));
    assert!(cluster.replica(id).is_displaced() && !cluster.replica(id).is_removed(), "{}", cluster.logged(id));
    assert!(cluster.logged(id).contains("has taken its place in the cluster"), "{}", cluster.logged(id));
    assert!(cluster.replica(id).leader().is_none(), "the leader sends it nothing");

    assert!(cluster.run_until(|cluster| votes(cluster, old)), "it does not come back: {}", cluster.logged(id));
    cluster.wait_until_caught_up(id);
    assert!(!cluster.replica(id).is_displaced());
    let leader = cluster.current_leader().unwrap();
    let other = cluster.ids().into_iter().find(|&other| other != leader && other != id).unwrap();
    cluster.crash(other);
    cluster.write(1);
}

/// A server that has missed a removal still lists the node ID, and means the same disk.
#[test]
fn outdated_list_of_members_displaces_nobody() {
    let mut cluster = Cluster::formed(3, 16);
    let (leader, removed) = (cluster.leader(), cluster.follower());
    let other = cluster.ids().into_iter().find(|&other| other != leader && other != removed).unwrap();

    cluster.crash(removed);
    let removal = cluster.change(leader, MemberRequest::Remove { id: removed });
    cluster.wait_for_members(removal);
    cluster.start(removed);
    assert!(cluster.step_until(|cluster| cluster.replica(removed).raft().is_some_and(Raft::is_removed)));

    let from = cluster.running(other).identity;
    let members = vec![(removed, address_of(removed))];
    cluster.handle(removed, PeerEvent::Message { from, message: PeerMessage::Members { members } });
    assert!(!cluster.replica(removed).is_displaced());

    assert!(cluster.run_until(|cluster| cluster.replica(removed).is_removed()), "{}", cluster.logged(removed));
    assert!(!cluster.logged(removed).contains("has taken its place"), "{}", cluster.logged(removed));
}

/// An operator who adds the address of the new disk thereby replaces the old one.
#[test]
fn operator_replaces_a_disk_immediately() {
    let mut cluster = Cluster::formed(3, 14);
    let id = cluster.follower();
    cluster.crash(id);
    cluster.wipe(id);
    cluster.start(id);
    let (new, begun) = (cluster.disk_id(id), cluster.now);
    cluster.run_for(Duration::from_millis(400));
    let added = cluster.add(id, true);
    assert_eq!(cluster.wait_for_members(added), members(&[1, 2, 3], &[]));
    assert!(cluster.now.since(begun) < Duration::from_secs(3), "without waiting for the old disk");
    let leader = cluster.current_leader().unwrap();
    assert!(cluster.configuration(leader).has(id, new));
}

/// A mistyped address must not cost a voter its vote.
#[test]
fn address_is_rejected_unless_its_server_responds_there() {
    let mut cluster = Cluster::formed(3, 15);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    let mut move_to = |address: String| {
        let request = MemberRequest::Add { id: follower, address, becomes_voter: false };
        let request = cluster.change(leader, request);
        cluster.wait_for_answer(request)
    };
    assert_eq!(move_to("unreachable:1".to_owned()), refused(ChangeRefusal::NotReached { id: follower }));
    let other = ChangeRefusal::AnotherServer { id: follower, found: leader };
    assert_eq!(move_to(address_of(leader)), refused(other));
    assert_eq!(cluster.configuration(leader).member(follower).unwrap().address, address_of(follower));
    cluster.write(1);
}
