//! Formation of a cluster: all servers agree on one cluster ID or log why not, whatever is lost, and none
//! votes before.

use std::assert_matches;
use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{AppendResult, Body, Message, NodeId};
use raft_node::{Answer, NodeEvent, StartError};
use raft_replica::messages::peer::{FormationState, PeerMessage};
use raft_replica::replica::PeerEvent;
use raft_storage::MemDisk;

use crate::cluster::{Cluster, Link, Step, WithLists, n};

/// Checks that all servers have formed one cluster, follow one leader, and apply proposals.
#[track_caller]
fn assert_serves(cluster: &mut Cluster) {
    cluster.settle();
    assert_eq!(cluster.cluster_ids().len(), 1, "one cluster");
    for id in cluster.ids() {
        if cluster.is_running(id) {
            let request = cluster.propose(id);
            assert!(cluster.run_until(|cluster| cluster.answer(request).is_some()));
            assert!(matches!(cluster.answer(request), Some(raft_node::Answer::Applied(_))), "{id}");
        }
    }
}

#[test]
fn three_nodes_form_one_cluster_and_elect_a_leader() {
    let mut cluster = Cluster::stopped(3, 1);
    cluster.start_all();
    assert_serves(&mut cluster);
    let formed =
        |id| cluster.servers[&id].events.iter().filter(|event| matches!(event, NodeEvent::Formed { .. })).count();
    assert_eq!(cluster.ids().into_iter().map(formed).collect::<Vec<_>>(), [1, 1, 1]);
    // All members started within a second, so none was logged as missing.
    assert!(!cluster.logged(n(1)).contains("waiting for"));
}

#[test]
fn single_node_forms_a_cluster() {
    let mut cluster = Cluster::stopped(1, 1);
    cluster.start_all();
    assert_serves(&mut cluster);
    let before = cluster.cluster_ids();
    cluster.crash(n(1));
    cluster.start(n(1));
    assert_serves(&mut cluster);
    assert_eq!(cluster.cluster_ids(), before, "the cluster id outlives the process");
}

#[test]
fn unformed_node_sends_only_formation_messages() {
    let mut cluster = Cluster::stopped(3, 1);
    cluster.start(n(1));
    cluster.start(n(2));
    cluster.run_for(Duration::from_secs(20));
    assert!(cluster.program.sent.iter().all(|(_, _, message)| matches!(message, PeerMessage::Formation(_))));
    assert_eq!(cluster.cluster_ids().into_iter().collect::<Vec<_>>(), [None]);
    cluster.start(n(3));
    assert_serves(&mut cluster);
}

#[test]
fn missing_members_are_logged_once_per_change() {
    let mut cluster = Cluster::stopped(4, 1);
    cluster.start(n(1));
    cluster.run_for(Duration::from_millis(900));
    assert_eq!(cluster.logged(n(1)), "", "members may take a second to come up");
    cluster.run_for(Duration::from_secs(20));
    cluster.start(n(2));
    cluster.run_for(Duration::from_secs(20));
    let lines = cluster.logged(n(1));
    let missing: Vec<&str> = lines.lines().map(|line| line.split(" to form").next().unwrap()).collect();
    assert_eq!(missing, ["waiting for [n2, n3, n4]", "waiting for [n3, n4]"]);
}

/// Starts three nodes and calls `disturb` before step `at`. Returns whether there was such a step.
fn disturbed(at: usize, disturb: &dyn Fn(&mut Cluster)) -> (Cluster, bool) {
    let mut cluster = Cluster::stopped(3, 1);
    cluster.start_all();
    let mut steps = 0;
    let mut is_disturbed = false;
    while cluster.agreed_leader().is_none() || !is_disturbed {
        if steps == at {
            disturb(&mut cluster);
            is_disturbed = true;
        }
        steps += 1;
        if !cluster.step() {
            if cluster.agreed_leader().is_some() {
                break;
            }
            let later = cluster.now.after(Duration::from_secs(1));
            cluster.pass_time_to(later);
        }
        assert!(steps < 100_000, "disturbed before step {at}, the formation never ends");
    }
    (cluster, is_disturbed)
}

/// Disturbs the formation before each of its steps, one run per step, and checks that the cluster serves.
fn assert_tolerated_at_every_step(disturb: &dyn Fn(&mut Cluster)) {
    let mut at = 0;
    loop {
        let (mut cluster, was_disturbed) = disturbed(at, disturb);
        if !was_disturbed {
            break;
        }
        assert_serves(&mut cluster);
        at += crate::share::stride();
    }
    assert!(at > 30, "a formation and an election have more steps than {at}");
}

#[test]
fn formation_tolerates_the_loss_of_any_message() {
    let lose_next = |cluster: &mut Cluster| {
        if let Some(&link) = cluster.busy_links().first() {
            cluster.lose(link);
        }
    };
    assert_tolerated_at_every_step(&lose_next);
}

#[test]
fn formation_tolerates_the_delay_of_any_message() {
    let delay = |cluster: &mut Cluster| {
        let slow: Option<Link> = cluster.busy_links().first().copied();
        // Everything else continues for a second first.
        let until = cluster.now.after(Duration::from_secs(1));
        while cluster.now < until {
            while let Some(&link) = cluster.busy_links().iter().find(|&&link| Some(link) != slow) {
                cluster.deliver(link);
            }
            for id in cluster.ids() {
                while cluster.can(Step::DiskJobs(id)) || cluster.can(Step::DiskReport(id)) {
                    cluster.run(Step::DiskJobs(id));
                    cluster.run(Step::DiskReport(id));
                }
            }
            cluster.pass_time_to(until);
        }
    };
    assert_tolerated_at_every_step(&delay);
}

#[test]
fn formation_tolerates_a_crash_at_any_step() {
    for id in [1, 2, 3].map(n) {
        for kept in [0, usize::MAX] {
            let crash = |cluster: &mut Cluster| {
                cluster.crash_keeping(id, |versions| kept.min(versions));
                cluster.start(id);
            };
            assert_tolerated_at_every_step(&crash);
        }
    }
}

#[test]
fn formation_tolerates_a_crash_of_all_nodes_at_any_step() {
    let crash_all = |cluster: &mut Cluster| {
        cluster.ids().into_iter().for_each(|id| cluster.crash(id));
        cluster.start_all();
    };
    assert_tolerated_at_every_step(&crash_all);
}

#[test]
fn formation_tolerates_a_disk_failure_at_any_call() {
    for id in [1, 2, 3].map(n) {
        for calls in 0..40 {
            let mut cluster = Cluster::stopped(3, 1);
            cluster.start_all();
            cluster.server(id).disk.fail_after(calls);
            cluster.run_for(Duration::from_secs(2));
            // A failed disk has ended the process. The next one recovers what was synced.
            if cluster.is_running(id) {
                cluster.server(id).disk.heal();
            } else {
                cluster.start(id);
            }
            assert_serves(&mut cluster);
        }
    }
}

#[test]
fn formation_tolerates_a_wiped_disk_at_any_step() {
    for id in [1, 2, 3].map(n) {
        let wipe = |cluster: &mut Cluster| {
            cluster.crash(id);
            cluster.wipe(id);
            cluster.start(id);
        };
        assert_tolerated_at_every_step(&wipe);
    }
}

#[test]
fn disk_wiped_before_formation_takes_part_with_its_new_id() {
    let mut cluster = Cluster::stopped(3, 1);
    cluster.start(n(1));
    cluster.start(n(2));
    cluster.run_for(Duration::from_secs(1));
    let before = cluster.disk_id(n(2));
    cluster.crash(n(2));
    cluster.wipe(n(2));
    cluster.start(n(2));
    cluster.start(n(3));
    assert_serves(&mut cluster);
    assert_ne!(cluster.disk_id(n(2)), before);
    let configuration = cluster.replica(n(1)).configuration().unwrap();
    assert!(configuration.has(n(2), cluster.disk_id(n(2))));
}

/// Each of the two coordinators would otherwise get one of the others, and so a majority.
#[test]
fn a_coordinator_that_was_replaced_cannot_complete_its_cluster() {
    let has_prepared = |cluster: &Cluster, id| {
        let mut sent = cluster.program.sent.iter();
        sent.any(|(from, _, message)| {
            *from == id && matches!(message, PeerMessage::Formation(FormationState::Prepared(_)))
        })
    };
    let mut cluster = Cluster::stopped(3, 1);
    cluster.start_all();
    assert!(cluster.step_until(|cluster| cluster.replica(n(1)).cluster().is_some()));

    let from = cluster.running(n(1)).identity;
    let is_formed = |message: &&PeerMessage| matches!(message, PeerMessage::Formation(FormationState::Formed(_)));
    let message = cluster.program.sent.iter().map(|(_, _, message)| message).find(is_formed).unwrap().clone();

    cluster.isolate(n(1));
    cluster.crash(n(1));
    cluster.wipe(n(1));
    cluster.heal();
    cluster.start(n(1));
    cluster.program.sent.clear();
    assert!(cluster.step_until(|cluster| has_prepared(cluster, n(1))));
    cluster.paused.insert(n(1));
    cluster.run_for(Duration::from_secs(1));

    cluster.handle(n(2), PeerEvent::Message { from, message });
    cluster.paused.clear();
    assert_serves(&mut cluster);
    assert!(cluster.logged(n(2)).contains("shares its node ID"), "{}", cluster.logged(n(2)));
}

/// With the vote of its old disk it could elect a second leader in a term, or one that misses committed entries.
#[test]
fn disk_wiped_after_formation_is_not_a_voter() {
    for id in [1, 2, 3].map(n) {
        let mut cluster = Cluster::formed(3, 1);
        let formed = cluster.cluster_ids();
        let request = cluster.propose(id);
        assert!(cluster.run_until(|cluster| cluster.answer(request).is_some()));
        let other = cluster.ids().into_iter().find(|&other| other != id).unwrap();
        cluster.crash(id);
        cluster.crash(other);
        cluster.wipe(id);
        cluster.start(id);
        cluster.run_for(Duration::from_secs(30));
        assert_eq!(cluster.current_leader(), None, "one member of three, and a joining node");
        assert_eq!(cluster.cluster_ids(), formed, "it has found its cluster");

        // The other member completes a majority, which accepts the new disk.
        cluster.start(other);
        cluster.settle();
        assert_serves(&mut cluster);
        let disk = cluster.disk_id(id);
        assert!(
            cluster.run_until(|cluster| cluster.configuration(other).has(id, disk) && cluster.is_voter_at(other, id))
        );
    }
}

#[test]
fn different_lists_are_logged_on_both_sides() {
    let mut cluster = Cluster::stopped(3, 1);
    cluster.server(n(3)).listed = [(n(1), "n1:1".to_owned()), (n(3), "n3:1".to_owned())].into();
    cluster.start_all();
    cluster.run_for(Duration::from_secs(5));
    let logged = cluster.logged(n(1));
    assert!(
        logged.contains(
            "cannot form a cluster with n3: it was started with `NodeConfig::cluster` listing [1, 3], this node with [1, 2, 3]"
        ),
        "{logged}"
    );
    assert!(cluster.logged(n(3)).contains(
        "cannot form a cluster with n1: it was started with `NodeConfig::cluster` listing [1, 2, 3], this node with [1, 3]"
    ));
    assert_eq!(logged.matches("cannot form").count(), 1, "once: {logged}");
    assert_eq!(cluster.cluster_ids().len(), 1, "no server has formed");

    // With the corrected list the cluster forms.
    let listed = cluster.servers[&n(1)].listed.clone();
    cluster.crash(n(3));
    cluster.server(n(3)).listed = listed;
    cluster.start(n(3));
    assert_serves(&mut cluster);
}

#[test]
fn corrected_list_replaces_a_prepared_record() {
    let mut cluster = Cluster::stopped(3, 1);
    cluster.start_all();
    // Stops when all have prepared and none has formed.
    let is_prepared = |cluster: &Cluster, id| {
        cluster.program.sent.iter().any(|(from, _, message)| {
            *from == id && matches!(message, PeerMessage::Formation(FormationState::Prepared(_)))
        })
    };
    assert!(cluster.step_until(|cluster| cluster.ids().into_iter().all(|id| is_prepared(cluster, id))));
    cluster.ids().into_iter().for_each(|id| cluster.crash(id));
    let moved: BTreeMap<NodeId, String> = (1..=3).map(|id| (n(id), format!("elsewhere{id}:1"))).collect();
    for id in cluster.ids() {
        cluster.server(id).listed = moved.clone();
    }
    cluster.start_all();
    assert_serves(&mut cluster);
    let configuration = cluster.replica(n(2)).configuration().unwrap();
    assert_eq!(configuration.member(n(3)).unwrap().address, "elsewhere3:1");
}

#[test]
fn record_for_another_list_is_not_prepared() {
    let mut other = Cluster::stopped(2, 2);
    other.start_all();
    other.run_for(Duration::from_secs(1));
    // The coordinator of a two-node cluster sends its record to a node that lists three.
    let mut messages = other.program.sent.iter().map(|(_, _, message)| message);
    let prepared = messages.find(|message| matches!(message, PeerMessage::Formation(FormationState::Prepared(_))));
    let mut cluster = Cluster::stopped(3, 1);
    cluster.start(n(2));
    let from = raft_replica::replica::PeerIdentity {
        id: n(1),
        disk: raft_core::DiskId(7),
        incarnation: raft_core::Incarnation(1),
    };
    cluster.handle(n(2), PeerEvent::Message { from, message: prepared.unwrap().clone() });
    assert!(!cluster.can(Step::DiskJobs(n(2))), "nothing is written");
    assert!(cluster.logged(n(2)).contains("listing [1, 2], this node with [1, 2, 3]"), "{}", cluster.logged(n(2)));
}

#[test]
fn unlisted_server_is_ignored_during_formation() {
    let mut cluster = Cluster::stopped(3, 1);
    cluster.start_all();
    let unlisted = raft_replica::replica::PeerIdentity {
        id: n(9),
        disk: raft_core::DiskId(9),
        incarnation: raft_core::Incarnation(1),
    };
    let waiting = PeerMessage::Formation(FormationState::Waiting { listed: vec![1, 2, 3] });
    for id in cluster.ids() {
        cluster.handle(id, PeerEvent::Message { from: unlisted, message: waiting.clone() });
    }
    assert_serves(&mut cluster);
}

#[test]
fn list_that_differs_from_the_cluster_is_ignored_with_a_warning() {
    let mut cluster = Cluster::formed(3, 1);
    cluster.crash(n(2));
    cluster.server(n(2)).listed = [(n(2), "n2:1".to_owned()), (n(7), "n7:1".to_owned())].into();
    cluster.start(n(2));
    assert_serves(&mut cluster);
    let logged = cluster.logged(n(2));
    assert!(logged.contains("lists 2=n2:1,7=n7:1"), "{logged}");
    assert!(logged.contains("a cluster of 1=n1:1,2=n2:1,3=n3:1 already"), "{logged}");
    assert!(!cluster.logged(n(1)).contains("ignored `NodeConfig::cluster`"));
}

#[test]
fn log_without_its_formation_record_does_not_start() {
    let mut cluster = Cluster::formed(3, 1);
    cluster.crash(n(1));
    let disk: &MemDisk = &cluster.servers[&n(1)].disk;
    disk.remove_durably("formation");
    disk.remove_durably("formation.copy");
    let refused = cluster.try_start(n(1));
    assert_matches!(refused, Err(StartError::FormationLost));
}

#[test]
fn member_id_on_another_disk_is_ignored_and_logged_once() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    let id = cluster.follower();
    let mut other_disk = cluster.running(id).identity;
    other_disk.disk.0 ^= 1;
    let last = cluster.replica(leader).raft().unwrap().log().last_position();
    cluster.isolate(id);
    let third = cluster.ids().into_iter().find(|&other| other != id && other != leader).unwrap();
    cluster.isolate(third);
    let request = cluster.propose(leader);
    for _ in 0..3 {
        let introduction = PeerMessage::Introduction { address: "x:1".to_owned(), is_newcomer: false };
        let term = cluster.replica(leader).status().term;
        let outcome = AppendResult::Matched(last.index.next());
        let logged = Body::AppendEntriesReply(outcome);
        let acknowledgement = PeerMessage::Raft(Message { term, body: logged });
        for message in [introduction, acknowledgement] {
            cluster.handle(leader, PeerEvent::Message { from: other_disk, message });
        }
    }
    cluster.run_for(Duration::from_secs(1));
    assert!(!matches!(cluster.answer(request), Some(Answer::Applied(_))), "its acknowledgement counted");
    assert_eq!(cluster.logged(leader).matches("its disk ID is not the one").count(), 1);
}

#[test]
fn member_that_lists_only_itself_rejoins_with_an_empty_disk() {
    let mut cluster = Cluster::formed(3, 1);
    let wiped = cluster.follower();
    let formed = cluster.replica(wiped).cluster();

    cluster.crash(wiped);
    cluster.wipe(wiped);
    cluster.server(wiped).listed.retain(|id, _| *id == wiped);
    cluster.start(wiped);

    assert!(cluster.run_until(|cluster| cluster.replica(wiped).leader().is_some()));
    assert_eq!(cluster.replica(wiped).cluster(), formed);
}
