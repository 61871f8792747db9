//! The feature level rises once all members support it, at the same entry on each, and never falls.

use std::time::Duration;

use raft_core::{ChangeRefusal, NodeId};
use raft_node::{Answer, Failure, FeatureLevels, LevelBlockedReason, MemberRequest, StartError};
use raft_storage::{Snapshots, read_log};

use crate::cluster::{Cluster, WithLists, n};
use crate::machine::OF_LEVEL_1;

/// Time for several comparisons of the states.
const ROUNDS: Duration = Duration::from_secs(5);

/// A cluster whose servers support these levels.
fn formed(supported: &[u32]) -> Cluster {
    let mut cluster = Cluster::stopped(supported.len() as u64, 14);
    for (id, &level) in (1..).zip(supported) {
        cluster.program.levels.insert(n(id), FeatureLevels::up_to(level));
    }
    cluster.start_all();
    cluster.settle();
    cluster
}

fn restart_with(cluster: &mut Cluster, id: NodeId, levels: FeatureLevels) {
    cluster.crash(id);
    cluster.program.levels.insert(id, levels);
    cluster.start(id);
    cluster.settle();
}

/// Whether every running server has applied the raise to `level`.
fn is_at(cluster: &Cluster, level: u32) -> bool {
    let running = cluster.ids().into_iter().filter(|&id| cluster.is_running(id));
    running.map(|id| cluster.replica(id)).all(|it| it.machine().level == level && it.feature_level() == level)
}

fn blocked(cluster: &Cluster) -> Vec<(NodeId, LevelBlockedReason)> {
    let blocked = cluster.replica(cluster.leader()).level_blocked();
    blocked.into_iter().map(|blocked| (blocked.by, blocked.reason)).collect()
}

/// In a rolling upgrade nothing changes before the last node, and then for all nodes at the same command.
#[test]
fn level_rises_once_the_last_member_is_upgraded() {
    let mut cluster = formed(&[0, 0, 0]);
    for id in 1..=3 {
        cluster.run_for(ROUNDS);
        assert!(is_at(&cluster, 0));
        restart_with(&mut cluster, n(id), FeatureLevels::up_to(2));
        cluster.write(3);
    }
    assert!(cluster.run_until(|cluster| is_at(cluster, 2)));
    assert_eq!(blocked(&cluster), []);
    cluster.write(3);
    cluster.run_for(ROUNDS);
    let numbers = cluster.replica(n(1)).machine().numbers.clone();
    let of_level_0 = numbers.iter().take_while(|&&number| number & OF_LEVEL_1 == 0).count();
    assert!((9..numbers.len()).contains(&of_level_0), "{numbers:?}");
    assert!(numbers[of_level_0..].iter().all(|number| number & OF_LEVEL_1 > 0));
    for id in [2, 3] {
        assert_eq!(cluster.replica(n(id)).machine().numbers, numbers);
    }
    // After a restart the log shows where the level began.
    for id in 1..=3 {
        restart_with(&mut cluster, n(id), FeatureLevels::up_to(2));
    }
    cluster.write(1);
    cluster.run_for(ROUNDS);
    assert!(is_at(&cluster, 2));
    assert_eq!(cluster.replica(n(3)).machine().numbers[..numbers.len()], numbers);
}

#[test]
fn a_change_of_members_waits_for_a_raise_in_progress() {
    let mut cluster = formed(&[1, 1, 1]);
    (1..=3).for_each(|id| restart_with(&mut cluster, n(id), FeatureLevels::up_to(2)));
    let (leader, follower) = (cluster.leader(), cluster.follower());
    cluster.stalled.extend((1..=3).map(n).filter(|id| *id != leader));
    assert!(cluster.run_until(|cluster| cluster.replica(leader).raft().unwrap().configuration().feature_level() == 2));
    let raft = cluster.replica(leader).raft().unwrap();
    assert!(raft.configuration_index() > raft.commit_index(), "the raise is in progress");
    let request = cluster.change(leader, MemberRequest::Remove { id: follower });
    cluster.stalled.clear();
    cluster.wait_for_members(request);
}

#[test]
fn members_that_block_the_level_are_reported() {
    let mut cluster = formed(&[1, 1, 0]);
    cluster.run_for(ROUNDS);
    assert!(is_at(&cluster, 0));
    assert_eq!(blocked(&cluster), [(n(3), LevelBlockedReason::Unsupported)]);

    for id in [2, 3] {
        restart_with(&mut cluster, n(id), FeatureLevels::up_to(1).held_at(Some(0)));
    }
    cluster.run_for(ROUNDS);
    assert!(is_at(&cluster, 0), "operators hold it");
    assert_eq!(blocked(&cluster), [(n(2), LevelBlockedReason::Held), (n(3), LevelBlockedReason::Held)]);

    restart_with(&mut cluster, n(2), FeatureLevels::up_to(1));
    cluster.run_for(ROUNDS);
    assert!(is_at(&cluster, 0), "one still does");
    restart_with(&mut cluster, n(3), FeatureLevels::up_to(1));
    assert!(cluster.run_until(|cluster| is_at(cluster, 1)));
    assert_eq!(blocked(&cluster), []);
}

/// Levels never fall. The server logs a warning and stays a full member, and the next level is not reached.
#[test]
fn holding_a_level_that_is_passed_has_no_effect() {
    let mut cluster = formed(&[1, 1, 1]);
    assert!(cluster.run_until(|cluster| is_at(cluster, 1)));
    restart_with(&mut cluster, n(2), FeatureLevels::up_to(2).held_at(Some(0)));
    assert!(cluster.logged(n(2)).contains("cannot hold the cluster at feature level 0: it is at 1"));
    for id in [1, 3] {
        restart_with(&mut cluster, n(id), FeatureLevels::up_to(2));
    }
    cluster.write(3);
    cluster.run_for(ROUNDS);
    assert!(is_at(&cluster, 1));
    assert_eq!(blocked(&cluster), [(n(2), LevelBlockedReason::Held)]);
}

/// A member that is down may return with an older version.
#[test]
fn level_does_not_rise_while_a_member_is_down() {
    let mut cluster = formed(&[1, 1, 0]);
    restart_with(&mut cluster, n(3), FeatureLevels::up_to(1));
    cluster.crash(n(3));
    cluster.run_for(ROUNDS);
    assert!(is_at(&cluster, 0));
    assert_eq!(blocked(&cluster), [(n(3), LevelBlockedReason::NotCompared)]);
    let leader = cluster.leader();
    let other = if leader == n(1) { n(2) } else { n(1) };
    for id in [leader, other] {
        restart_with(&mut cluster, id, FeatureLevels::up_to(1));
    }
    assert_eq!(blocked(&cluster), [(n(3), LevelBlockedReason::NotMet)]);
    cluster.start(n(3));
    assert!(cluster.run_until(|cluster| is_at(cluster, 1)));
}

/// States that differ could not be told from states that are hashed by different versions.
#[test]
fn level_does_not_rise_while_states_differ() {
    let mut cluster = formed(&[0, 1, 1]);
    cluster.write(1);
    cluster.crash(n(1));
    cluster.program.levels.insert(n(1), FeatureLevels::up_to(1));
    cluster.program.memory_faults.insert(n(1), 0xBAD);
    cluster.start(n(1));
    assert!(cluster.run_until(|cluster| cluster.replica(n(1)).status().is_quarantined));
    assert!(is_at(&cluster, 0));
    assert!(cluster.run_until(|cluster| is_at(cluster, 1)), "restored, it agrees");
    assert_eq!(cluster.replica(n(1)).machine().numbers, cluster.replica(n(2)).machine().numbers);
}

#[test]
fn older_program_does_not_start_on_a_raised_directory() {
    let mut cluster = formed(&[1, 1, 1]);
    assert!(cluster.run_until(|cluster| is_at(cluster, 1)));
    cluster.crash(n(2));
    cluster.program.levels.insert(n(2), FeatureLevels::default());
    let refusal = cluster.try_start(n(2)).unwrap_err();
    assert!(matches!(refusal, StartError::FeatureLevel { found: 1, supported: 0 }), "{refusal}");
}

/// The level is recorded when the log continues after a leader's snapshot. Here the power fails before that.
#[test]
fn older_program_does_not_start_on_a_snapshot_of_a_higher_level() {
    let mut cluster = formed(&[0, 0, 0]);
    cluster.write(1);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    let raft = cluster.replica(leader).raft().unwrap();
    let mut snapshot = raft.describe_snapshot(raft.commit_index()).unwrap();
    snapshot.configuration = snapshot.configuration.with_feature_level(1);

    cluster.crash(follower);
    let disk = cluster.server(follower).disk.clone();
    let mut files = Snapshots::new(disk.clone(), read_log(disk).unwrap().identity);
    let writer = files.begin(&snapshot).unwrap();
    files.finish(writer).unwrap();

    let refusal = cluster.try_start(follower).unwrap_err();
    assert!(matches!(refusal, StartError::FeatureLevel { found: 1, supported: 0 }), "{refusal}");
}

/// A disk cannot join, as a new member or as a replacement, if its program cannot read the log. A later version can,
/// and learns the level from the log or a snapshot.
#[test]
fn program_of_a_lower_level_cannot_join() {
    let mut cluster = formed(&[1, 1, 1]);
    assert!(cluster.run_until(|cluster| is_at(cluster, 1)));
    cluster.add_joining_node(n(4), &[n(1), n(2), n(3)]);
    cluster.start(n(4));
    let refused = cluster.add(n(4), false);
    let refusal = ChangeRefusal::BelowFeatureLevel { id: n(4), level: 1 };
    let waits = Answer::Failed(Failure::NotMet { id: n(4) });
    let answer = cluster.wait_for_answer(refused);
    assert!(answer == Answer::Failed(Failure::ChangeRefused(refusal)) || answer == waits, "{answer:?}");
    let leader = cluster.current_leader().unwrap();
    assert!(cluster.logged(leader).contains("not connecting to n4"), "{}", cluster.logged(leader));

    cluster.crash(n(4));
    cluster.program.levels.insert(n(4), FeatureLevels::up_to(3));
    cluster.start(n(4));
    let added = cluster.add(n(4), false);
    assert!(matches!(cluster.wait_for_answer(added), Answer::Members(_)), "{:?}", cluster.answer(added));
    assert!(cluster.run_until(|cluster| is_at(cluster, 1)));
}

/// A server that gets its state from a snapshot never applies the raise itself.
#[test]
fn snapshot_restores_the_level() {
    let mut cluster = Cluster::stopped(3, 15);
    cluster.config.snapshot_threshold_bytes = 500;
    for id in 1..=3 {
        cluster.program.levels.insert(n(id), FeatureLevels::up_to(1));
    }
    cluster.start_all();
    cluster.settle();
    assert!(cluster.run_until(|cluster| is_at(cluster, 1)));
    cluster.write(100);
    // Lets the snapshots be taken and the logs be compacted.
    cluster.run_for(ROUNDS);
    // These entries are between the snapshot and the next configuration, which names the level again.
    cluster.write(3);
    cluster.add_joining_node(n(4), &[n(1), n(2), n(3)]);
    cluster.program.levels.insert(n(4), FeatureLevels::up_to(1));
    cluster.start(n(4));
    let added = cluster.add(n(4), true);
    assert!(matches!(cluster.wait_for_answer(added), Answer::Members(_)), "{:?}", cluster.answer(added));
    assert!(cluster.replica(n(4)).counters().snapshots_installed > 0);
    cluster.write(3);
    cluster.run_for(ROUNDS);
    assert_eq!(cluster.replica(n(4)).machine().numbers, cluster.replica(n(1)).machine().numbers);
    assert_eq!(cluster.replica(n(4)).counters().quarantines, 0, "not restored by the state check");
}

/// A member was downgraded, and the leader raises the level before it is told. The member does not append entries that
/// it cannot read, and then loses its links.
#[test]
fn downgraded_member_does_not_append_a_raise_and_loses_its_links() {
    let mut cluster = formed(&[1, 1, 0]);
    let (old, others) = (n(3), [n(1), n(2)]);
    restart_with(&mut cluster, old, FeatureLevels::up_to(1));
    cluster.crash(old);
    cluster.program.levels.insert(old, FeatureLevels::default());
    cluster.unannounced.extend(others.map(|other| (old, other)));
    cluster.start(old);
    assert!(cluster.run_until(|cluster| others.iter().all(|&id| cluster.replica(id).feature_level() == 1)));
    cluster.run_for(ROUNDS);
    assert_eq!(cluster.replica(old).feature_level(), 0);
    assert!(cluster.running(n(1)).peers.contains_key(&old));

    cluster.unannounced.clear();
    for other in others {
        cluster.announce(old, other);
        cluster.flush(other);
        assert!(!cluster.running(other).peers.contains_key(&old));
        assert!(cluster.logged(other).contains("not connecting to n3: it supports feature levels up to 0"));
    }
    write_at(&mut cluster, n(1));
    restart_with(&mut cluster, old, FeatureLevels::up_to(1));
    assert!(cluster.run_until(|cluster| is_at(cluster, 1)));
}

/// To a new server every member is an added one. It must not forget which of them cannot read the log, or it would replicate to
/// them once it leads.
#[test]
fn new_server_closes_its_links_to_a_downgraded_member() {
    let mut cluster = formed(&[1, 1, 0]);
    let (old, others, new) = (n(3), [n(1), n(2)], n(4));
    restart_with(&mut cluster, old, FeatureLevels::up_to(1));
    cluster.crash(old);
    cluster.program.levels.insert(old, FeatureLevels::default());
    cluster.unannounced.extend(others.map(|other| (old, other)));
    cluster.start(old);
    assert!(cluster.run_until(|cluster| others.iter().all(|&id| cluster.replica(id).feature_level() == 1)));

    cluster.add_joining_node(new, &[n(1), n(2), old]);
    cluster.program.levels.insert(new, FeatureLevels::up_to(1));
    cluster.start(new);
    cluster.announce(old, new);
    // Their link stays open, so there is no further handshake.
    cluster.unannounced.insert((old, new));
    cluster.add(new, false);
    assert!(cluster.run_until(|cluster| cluster.replica(new).feature_level() == 1));
    assert!(!cluster.running(new).peers.contains_key(&old));
}

/// Only the leader need have met the upgraded process: the others know an earlier one, whose configuration may not name them.
#[test]
fn member_that_was_upgraded_before_it_was_added_has_links_to_all() {
    let mut cluster = formed(&[1, 1, 1, 0]);
    let (upgraded, others) = (n(4), [n(1), n(2), n(3)]);
    let removed = cluster.change(cluster.leader(), MemberRequest::Remove { id: upgraded });
    cluster.wait_for_members(removed);
    assert!(cluster.run_until(|cluster| others.iter().all(|&id| cluster.replica(id).feature_level() == 1)));
    let leader = cluster.current_leader().unwrap();
    let follower = others.into_iter().find(|id| *id != leader).unwrap();
    assert!(!cluster.running(follower).peers.contains_key(&upgraded));

    cluster.unannounced.insert((upgraded, follower));
    cluster.crash(upgraded);
    cluster.program.levels.insert(upgraded, FeatureLevels::up_to(1));
    cluster.start(upgraded);
    let added = cluster.add(upgraded, false);
    assert!(matches!(cluster.wait_for_answer(added), Answer::Members(_)), "{:?}", cluster.answer(added));
    assert!(cluster.run_until(|cluster| cluster.running(follower).peers.contains_key(&upgraded)));
}

/// Writes at a given server, while not all follow one leader.
fn write_at(cluster: &mut Cluster, id: NodeId) {
    let request = cluster.propose(id);
    assert!(matches!(cluster.wait_for_answer(request), Answer::Applied(_)), "{:?}", cluster.answer(request));
}
