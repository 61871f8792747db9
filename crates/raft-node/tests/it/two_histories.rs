//! Majorities that are rolled back, and clusters that are copied: no acknowledged write leaves the disks.

use std::collections::BTreeSet;
use std::time::Duration;

use raft_core::{Entry, LogIndex, NodeId, Payload, Raft};
use raft_node::cluster::Trouble;
use raft_node::{Answer, Failure};
use raft_replica::disk::data_dir::LogPlace;
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica::PeerEvent;
use raft_storage::MemDisk;
use raft_storage::internal::Mark;
use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;

use crate::cluster::{Cluster, WithLists, address_of, followers, n};
use crate::share::share;

const SECOND: Duration = Duration::from_secs(1);

/// Lets every disk record what is committed, as its thread does once a second.
fn pass(cluster: &mut Cluster, seconds: u32) {
    for _ in 0..seconds {
        cluster.run_for(SECOND);
        cluster.ids().into_iter().for_each(|id| cluster.tend_disk(id));
    }
}

/// Starts a server, and delivers what its peers have last seen in its handshakes. A peer that still trusts its old link defers the first one.
fn start(cluster: &mut Cluster, id: NodeId) {
    cluster.start(id);

    for other in cluster.ids() {
        let _ = cluster.shake_hands(other, id);
        let _ = cluster.shake_hands(id, other);
    }
}

fn start_on(cluster: &mut Cluster, id: NodeId, image: &MemDisk) {
    cluster.crash(id);
    cluster.server(id).disk = image.copy();
    start(cluster, id);
}

/// Ends a process without a power failure.
fn kill(cluster: &mut Cluster, id: NodeId) {
    cluster.crash_keeping(id, |versions| versions);
}

/// Whether server `id` votes with the disk that it has now, according to server `at`.
fn has_its_seat(cluster: &Cluster, at: NodeId, id: NodeId) -> bool {
    cluster.is_voter_at(at, id) && cluster.configuration(at).has(id, cluster.disk_id(id))
}

fn commands(disk: MemDisk) -> Vec<Entry> {
    let stretches = raft_storage::survey(disk).unwrap().stretches;
    let entries = stretches.into_iter().flat_map(|stretch| stretch.entries);
    entries.filter(|entry| matches!(entry.payload, Payload::Command(_))).collect()
}

/// Writes twenty commands, and returns the followers to an image from before those while the leader is down. Returns the leader.
fn roll_back_majority(cluster: &mut Cluster) -> NodeId {
    cluster.write(1);
    pass(cluster, 1);
    let (intact, others) = (cluster.leader(), followers(cluster));
    let images = others.map(|id| cluster.server(id).disk.copy());

    cluster.write(20);
    pass(cluster, 2);

    cluster.ids().into_iter().for_each(|id| kill(cluster, id));
    others.iter().zip(&images).for_each(|(id, image)| start_on(cluster, *id, image));
    pass(cluster, 3);
    intact
}

/// Starts `id`, which has another history than the majority. It must end up as a voter, with its commands set aside.
#[track_caller]
fn check_rejoins(cluster: &mut Cluster, id: NodeId) {
    let own = commands(cluster.server(id).disk.copy());
    let other = cluster.leader();
    cluster.program.may_discard_identity = true;

    start(cluster, id);
    assert!(cluster.run_until(|cluster| cluster.replica(id).trouble() == Some(Trouble::Forked)));
    assert!(cluster.logged(id).contains("ALARM"), "{}", cluster.logged(id));

    assert!(cluster.run_until(|cluster| !cluster.is_running(id)));
    cluster.start(id);
    assert!(cluster.run_until(|cluster| has_its_seat(cluster, other, id)));
    cluster.write(1);

    let [folder] = &cluster.server(id).disk.take_folders_set_aside()[..] else { panic!("expected one folder") };
    assert_eq!(commands(folder.copy()), own);
}

#[test]
fn a_server_with_another_history_sets_its_writes_aside_and_rejoins() {
    for has_snapshot in [false, true] {
        let mut cluster = Cluster::stopped(3, 1);
        if has_snapshot {
            cluster.config.snapshot_threshold_bytes = 1_000;
            cluster.config.log_tail_bytes = 0;
        }
        cluster.start_all();
        cluster.settle();

        let intact = roll_back_majority(&mut cluster);
        check_rejoins(&mut cluster, intact);
    }
}

/// It deposes the majority's leader, and may be elected. The others must then elect one of their own again.
#[test]
fn a_later_term_does_not_stop_the_majority() {
    for seed in 0..10 {
        let mut cluster = Cluster::formed(3, seed);
        let images = [n(2), n(3)].map(|id| cluster.server(id).disk.copy());

        for _ in 0..3 {
            let leader = cluster.leader();
            kill(&mut cluster, leader);
            pass(&mut cluster, 2);
            start(&mut cluster, leader);
            pass(&mut cluster, 1);
            cluster.write(3);
        }
        pass(&mut cluster, 2);

        cluster.ids().into_iter().for_each(|id| kill(&mut cluster, id));
        start_on(&mut cluster, n(2), &images[0]);
        start_on(&mut cluster, n(3), &images[1]);
        pass(&mut cluster, 3);
        cluster.write(2);
        let of_majority = commands(cluster.server(cluster.leader()).disk.copy());

        check_rejoins(&mut cluster, n(1));
        assert!(commands(cluster.server(n(2)).disk.copy()).starts_with(&of_majority), "seed {seed}");
    }
}

/// After images of a stopped cluster, both histories begin with the same term, so all their positions match.
#[test]
fn two_leaders_of_one_term_are_noticed() {
    for (later_writes, has_later_leader) in [(0, false), (5, false), (20, false), (40, false), (20, true), (40, true)] {
        let mut cluster = Cluster::formed(3, 1);
        cluster.ids().into_iter().for_each(|id| kill(&mut cluster, id));
        let images = [n(2), n(3)].map(|id| cluster.server(id).disk.copy());

        cluster.start_all();
        cluster.settle();
        cluster.write(20);
        pass(&mut cluster, 2);
        let term = cluster.replica(n(1)).status().term;

        cluster.ids().into_iter().for_each(|id| kill(&mut cluster, id));
        start_on(&mut cluster, n(2), &images[0]);
        start_on(&mut cluster, n(3), &images[1]);
        pass(&mut cluster, 3);
        assert_eq!(cluster.replica(n(2)).status().term, term);

        cluster.write(later_writes);

        // This one begins at the end of its log, so it would send nothing that both have.
        if has_later_leader {
            let leader = cluster.leader();
            kill(&mut cluster, leader);
            start(&mut cluster, leader);
            pass(&mut cluster, 3);
        }
        check_rejoins(&mut cluster, n(1));
    }
}

/// Its snapshot has all entries, so none stays in memory. The later leader begins at the same position.
#[test]
fn two_leaders_of_one_term_are_noticed_by_an_entry_that_is_on_disk_only() {
    let mut cluster = Cluster::formed(3, 1);
    cluster.ids().into_iter().for_each(|id| kill(&mut cluster, id));
    let images = [n(2), n(3)].map(|id| cluster.server(id).disk.copy());
    let usual = cluster.config.clone();

    cluster.config.snapshot_threshold_bytes = 1_000;
    cluster.start_all();
    cluster.settle();

    let mut writes = 0;
    let is_in_snapshot =
        |raft: &Raft| raft.snapshot().map(|snapshot| snapshot.last) == Some(raft.log().last_position());
    while writes < 10 || !cluster.replica(n(1)).raft().is_some_and(is_in_snapshot) {
        cluster.write(1);
        pass(&mut cluster, 1);
        writes += 1;
    }

    cluster.ids().into_iter().for_each(|id| kill(&mut cluster, id));
    cluster.config = usual;
    start_on(&mut cluster, n(2), &images[0]);
    start_on(&mut cluster, n(3), &images[1]);
    pass(&mut cluster, 3);
    cluster.write(writes);

    let leader = cluster.leader();
    kill(&mut cluster, leader);
    start(&mut cluster, leader);
    pass(&mut cluster, 3);

    cluster.config.log_tail_bytes = 0;
    cluster.log_place = LogPlace::Disk;
    start(&mut cluster, n(1));
    assert!(cluster.run_until(|cluster| cluster.replica(n(1)).trouble() == Some(Trouble::Forked)));

    let log = cluster.replica(n(1)).raft().unwrap().log();
    assert!(log.is_evicted(log.last_index()), "{} to {}", log.base(), log.last_position());
}

/// The intact server has begun a term that the majority lacks, so its first hint names an entry that the leader does not have.
#[test]
fn two_leaders_of_one_term_are_noticed_after_a_second_hint() {
    check_rejoins(&mut with_a_later_term_at_n1(), n(1));
}

/// After its start, only the last entry is in memory, and that is of the later term.
#[test]
fn two_leaders_of_one_term_are_noticed_although_the_whole_term_is_on_disk_only() {
    let mut cluster = with_a_later_term_at_n1();

    cluster.config.log_tail_bytes = 0;
    cluster.log_place = LogPlace::Disk;
    check_rejoins(&mut cluster, n(1));
}

/// Both histories have used one term. n1 is down, and has gone on to a term that the majority's history lacks.
fn with_a_later_term_at_n1() -> Cluster {
    let mut cluster = Cluster::formed(3, 1);
    let all = cluster.ids();
    all.iter().for_each(|id| kill(&mut cluster, *id));
    let images = [n(2), n(3)].map(|id| cluster.server(id).disk.copy());

    let restart = |cluster: &mut Cluster, ids: &[NodeId]| {
        ids.iter().for_each(|id| kill(cluster, *id));
        ids.iter().for_each(|id| start(cluster, *id));
        assert!(cluster.run_until(|cluster| cluster.agreed_leader().is_some()));
    };
    restart(&mut cluster, &all);
    cluster.write(5);
    pass(&mut cluster, 2);

    // No disk records that these are committed.
    restart(&mut cluster, &all);
    cluster.write(3);

    all.iter().for_each(|id| kill(&mut cluster, *id));
    start_on(&mut cluster, n(2), &images[0]);
    start_on(&mut cluster, n(3), &images[1]);
    pass(&mut cluster, 3);
    cluster.write(20);
    for _ in 0..2 {
        restart(&mut cluster, &all[1..]);
        pass(&mut cluster, 1);
    }

    cluster
}

/// The first history has fewer entries of the term than the hint names, so its leader continues after its own last one.
#[test]
fn two_leaders_of_one_term_are_noticed_before_entries_are_replaced() {
    let mut cluster = Cluster::formed(5, 1);
    let all = cluster.ids();
    let (intact, rolled_back) = all.split_at(2);
    all.iter().for_each(|id| kill(&mut cluster, *id));
    let images = Vec::from_iter(rolled_back.iter().map(|id| cluster.server(*id).disk.copy()));

    let mut terms = Vec::new();
    for _ in 0..2 {
        all.iter().for_each(|id| start(&mut cluster, *id));
        assert!(cluster.run_until(|cluster| cluster.agreed_leader().is_some()));
        cluster.write(3);
        pass(&mut cluster, 1);

        terms.push(cluster.replica(n(1)).raft().unwrap().term());
        all.iter().for_each(|id| kill(&mut cluster, *id));
    }

    // The second leader of the first term reaches one follower, and commits nothing.
    rolled_back.iter().zip(&images).for_each(|(id, image)| start_on(&mut cluster, *id, image));
    let leader_of =
        |cluster: &Cluster| rolled_back.iter().copied().find(|id| cluster.replica(*id).leader() == Some(*id));
    assert!(cluster.step_until(|cluster| leader_of(cluster).is_some()));
    let leader = leader_of(&cluster).unwrap();
    let [follower, absent] = Vec::from_iter(rolled_back.iter().copied().filter(|id| *id != leader))[..] else {
        unreachable!()
    };
    kill(&mut cluster, absent);

    // Real clocks would not give both histories the same stamps either.
    cluster.run_for(Duration::from_millis(7));

    let log_end = |cluster: &Cluster| cluster.replica(follower).raft().unwrap().log().last_position();
    let before = log_end(&cluster).index;
    (0..20).for_each(|_| _ = cluster.propose(leader));
    assert!(cluster.step_until(|cluster| log_end(cluster).index.0 > before.0 + 10));
    assert_eq!(log_end(&cluster).term, terms[0]);

    kill(&mut cluster, leader);
    intact.iter().for_each(|id| start(&mut cluster, *id));

    assert!(cluster.run_until(|cluster| cluster.logged(follower).contains("ALARM")));
    assert!(cluster.logged(follower).contains("leads with entry"), "{}", cluster.logged(follower));
}

/// The next leader's first message has its no-op, which fits the end of both logs.
#[test]
fn two_histories_that_end_at_the_same_position_are_noticed() {
    let mut cluster = Cluster::formed(3, 1);
    let all = cluster.ids();
    all.iter().for_each(|id| kill(&mut cluster, *id));
    let images = [n(2), n(3)].map(|id| cluster.server(id).disk.copy());

    let write_and_end = |cluster: &mut Cluster, ids: &[NodeId]| {
        assert!(cluster.run_until(|cluster| cluster.agreed_leader().is_some()));

        // Real clocks would not give both histories the same stamps either.
        cluster.run_for(Duration::from_millis(ids.len() as u64));
        cluster.write(5);
        pass(cluster, 2);

        let last = cluster.replica(n(2)).raft().unwrap().log().last_position();
        ids.iter().for_each(|id| kill(cluster, *id));
        last
    };
    all.iter().for_each(|id| start(&mut cluster, *id));
    let end_of_first = write_and_end(&mut cluster, &all);

    start_on(&mut cluster, n(2), &images[0]);
    start_on(&mut cluster, n(3), &images[1]);
    assert_eq!(write_and_end(&mut cluster, &all[1..]), end_of_first);

    // It is there for the first message, and cannot win the election.
    all.iter().for_each(|id| start(&mut cluster, *id));
    cluster.paused.insert(n(1));
    assert!(cluster.step_until(|cluster| all[1..].iter().any(|id| cluster.replica(*id).leader() == Some(*id))));
    cluster.paused.clear();

    assert!(cluster.run_until(|cluster| cluster.logged(n(1)).contains("ALARM")));
    assert!(cluster.logged(n(1)).contains("leads with entry"), "{}", cluster.logged(n(1)));
}

/// Its state at the end of the leader's log is that of its own history.
#[test]
fn a_server_with_the_longer_history_compares_no_state() {
    let mut cluster = Cluster::formed(3, 1);
    let [follower, _] = followers(&cluster);
    cluster.write(5);
    pass(&mut cluster, 2);

    kill(&mut cluster, follower);
    start(&mut cluster, follower);
    assert!(cluster.step_until(|cluster| cluster.replica(follower).leader().is_some()));

    // A leader with a shorter history names such an index.
    let index = cluster.replica(follower).applied_index();
    let compared = cluster.replica(follower).counters().states_compared;
    let from = cluster.running(cluster.leader()).identity;
    cluster.handle(follower, PeerEvent::Message { from, message: PeerMessage::CompareState { index } });

    assert_eq!((index, cluster.replica(follower).counters().states_compared), (LogIndex(0), compared));
}

/// n5 has neither history. It gets that of n1, which cannot commit it, and then meets a leader with the other one.
#[test]
fn the_entries_of_a_failed_leader_are_compared_with_those_of_the_next() {
    let mut noticed = 0;
    for seed in 0..12 {
        let mut cluster = Cluster::formed(5, seed);
        cluster.program.may_discard_identity = true;
        let (all, second_history) = (cluster.ids(), [n(2), n(3), n(4)]);
        all.iter().for_each(|id| kill(&mut cluster, *id));
        let images = Vec::from_iter(all.iter().map(|id| cluster.server(*id).disk.copy()));

        cluster.start_all();
        cluster.settle();
        cluster.write(20);

        all.iter().for_each(|id| kill(&mut cluster, *id));
        second_history.iter().zip(&images[1..]).for_each(|(id, image)| start_on(&mut cluster, *id, image));
        pass(&mut cluster, 3);
        cluster.write(2);

        second_history.iter().for_each(|id| kill(&mut cluster, *id));
        cluster.server(n(5)).disk = images[4].copy();
        all.iter().for_each(|id| start(&mut cluster, *id));
        pass(&mut cluster, 5);

        let logged = cluster.logged(n(5));
        assert!(!logged.contains("diverges"), "seed {seed}: {logged}");
        noticed += u32::from(logged.contains("contradicts"));
    }
    assert!(noticed > 0, "n1 has never led");
}

/// No entry can be compared then. But the leader's read index is too low.
#[test]
fn a_shorter_history_of_the_same_term_is_noticed_behind_a_snapshot() {
    let mut cluster = Cluster::stopped(3, 1);
    cluster.config.snapshot_threshold_bytes = 1_000;
    cluster.config.log_tail_bytes = 0;
    cluster.start_all();
    cluster.settle();
    cluster.ids().into_iter().for_each(|id| kill(&mut cluster, id));
    let images = [n(2), n(3)].map(|id| cluster.server(id).disk.copy());

    cluster.start_all();
    cluster.settle();
    cluster.write(60);
    pass(&mut cluster, 2);
    let snapshot = cluster.replica(n(1)).raft().unwrap().snapshot().unwrap().last;

    cluster.ids().into_iter().for_each(|id| kill(&mut cluster, id));
    start_on(&mut cluster, n(2), &images[0]);
    start_on(&mut cluster, n(3), &images[1]);
    pass(&mut cluster, 3);
    cluster.write(1);
    let last = cluster.replica(n(2)).raft().unwrap().log().last_position();
    assert!(last.term == snapshot.term && last.index < snapshot.index, "{last}, {snapshot}");

    cluster.program.may_discard_identity = true;
    start(&mut cluster, n(1));
    assert!(cluster.run_until(|cluster| cluster.replica(n(1)).leader().is_some()));
    cluster.read(n(1));
    assert!(cluster.run_until(|cluster| !cluster.is_running(n(1))), "{}", cluster.logged(n(1)));
}

#[test]
fn a_heartbeat_that_has_waited_through_a_pause_proves_no_majority() {
    let mut cluster = Cluster::formed(3, 1);
    let intact = roll_back_majority(&mut cluster);
    let leader = cluster.leader();

    start(&mut cluster, intact);
    assert!(cluster.run_until(|cluster| cluster.replica(intact).trouble() == Some(Trouble::Forked)));

    cluster.paused.insert(intact);
    let third = cluster.ids().into_iter().find(|id| ![leader, intact].contains(id)).unwrap();
    kill(&mut cluster, third);
    pass(&mut cluster, 3);
    cluster.paused.clear();
    pass(&mut cluster, 3);

    assert!(cluster.is_running(intact));
}

/// Release 0.1.6 has asked its operator to choose a history.
#[test]
fn a_disk_with_the_mark_of_a_fork_keeps_its_writes_in_place() {
    let mut cluster = Cluster::formed(3, 1);
    let intact = roll_back_majority(&mut cluster);
    Mark::Forked.put_on(cluster.server(intact).disk.clone()).unwrap();
    let own = commands(cluster.server(intact).disk.copy());

    start(&mut cluster, intact);
    pass(&mut cluster, 5);
    assert_eq!(cluster.replica(intact).trouble(), Some(Trouble::Forked));
    assert_eq!(commands(cluster.server(intact).disk.copy()), own);

    let (read, local_read) = (cluster.read(intact), cluster.read_local(intact, 0));
    assert_eq!(cluster.wait_for_answer(read), Answer::Failed(Failure::NoLeader));
    assert_eq!(cluster.wait_for_answer(local_read), Answer::ReadReady);
    cluster.write(1);

    kill(&mut cluster, intact);
    cluster.server(intact).disk.remove_durably("forked");
    check_rejoins(&mut cluster, intact);
}

#[test]
fn whatever_is_rolled_back_each_acknowledged_write_stays_on_some_disk() {
    for seed in 0..u64::from(share(400)) {
        let mut random = Pcg64Mcg::seed_from_u64(seed);
        let mut draw = |bound: u64| random.next_u64() % bound;
        let mut cluster = Cluster::formed(3 + 2 * draw(2), seed);
        cluster.program.may_discard_identity = true;
        let ids = cluster.ids();

        cluster.write(1 + draw(3) as usize);
        pass(&mut cluster, 1);
        let images = Vec::from_iter(ids.iter().map(|id| cluster.server(*id).disk.copy()));

        for _ in 0..=draw(2) {
            cluster.write(1 + draw(10) as usize);
            let restarted = n(1 + draw(ids.len() as u64));
            kill(&mut cluster, restarted);
            pass(&mut cluster, draw(3) as u32);
            start(&mut cluster, restarted);
            pass(&mut cluster, 3);
        }

        let intact = n(1 + draw(ids.len() as u64));
        let acknowledged = commands(cluster.server(intact).disk.copy());
        match draw(3) {
            0 => kill(&mut cluster, intact),
            1 => cluster.isolate(intact),
            _ => {}
        }

        let others = ids.iter().zip(&images).filter(|(id, _)| **id != intact);
        others.clone().for_each(|(id, _)| kill(&mut cluster, *id));
        others.for_each(|(id, image)| start_on(&mut cluster, *id, image));

        for round in 0..4 {
            pass(&mut cluster, 1 + draw(3) as u32);
            for id in Vec::from_iter(cluster.awake()) {
                cluster.propose(id);
            }
            if round > 0 {
                cluster.heal();
                kill(&mut cluster, n(1 + draw(ids.len() as u64)));
                let stopped = Vec::from_iter(ids.iter().filter(|id| !cluster.is_running(**id)));
                stopped.into_iter().for_each(|id| start(&mut cluster, *id));
            }
        }
        pass(&mut cluster, 15);

        let disk = &cluster.server(intact).disk;
        let mut directories = disk.take_folders_set_aside().into_iter().chain([disk.copy()]);
        let is_kept = |directory| {
            let log = commands(directory);
            acknowledged.iter().all(|entry| log.contains(entry))
        };
        assert!(directories.any(is_kept), "seed {seed}: {}", cluster.logged(intact));
    }
}

#[test]
fn an_outdated_disk_waits_for_a_leader_with_a_majority() {
    let mut cluster = Cluster::formed(3, 1);
    cluster.program.may_discard_identity = true;
    let [outdated, other] = followers(&cluster);
    let image = cluster.server(outdated).disk.copy();
    cluster.write(1);
    pass(&mut cluster, 1);

    // The leader's heartbeats go on for a moment.
    cluster.crash(other);
    start_on(&mut cluster, outdated, &image);
    pass(&mut cluster, 5);
    assert_eq!(cluster.replica(outdated).trouble(), Some(Trouble::DiskOutdated));

    start(&mut cluster, other);
    assert!(cluster.run_until(|cluster| !cluster.is_running(outdated)));
    cluster.start(outdated);
    assert!(cluster.run_until(|cluster| has_its_seat(cluster, other, outdated)));
    assert_eq!(cluster.server(outdated).disk.take_folders_set_aside().len(), 1);
}

#[test]
fn a_new_disk_that_nobody_can_dial_gets_no_seat() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [id, other]) = (cluster.leader(), followers(&cluster));
    let member = cluster.disk_id(id);

    cluster.crash(id);
    cluster.wipe(id);
    cluster.moved.insert(address_of(id), other);
    cluster.start(id);
    pass(&mut cluster, 20);

    assert!(cluster.configuration(leader).has(id, member));

    cluster.moved.clear();
    assert!(cluster.run_until(|cluster| has_its_seat(cluster, leader, id)));
}

#[test]
fn a_new_disk_with_an_outdated_list_gets_the_address_of_the_member() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [id, _]) = (cluster.leader(), followers(&cluster));

    cluster.crash(id);
    cluster.wipe(id);
    let in_list = |other| if other == id { "former:1".to_owned() } else { address_of(other) };
    cluster.server(id).listed = cluster.ids().into_iter().map(|other| (other, in_list(other))).collect();
    cluster.start(id);
    pass(&mut cluster, 15);

    assert!(has_its_seat(&cluster, leader, id), "{}", cluster.logged(id));
    assert_eq!(cluster.configuration(leader).member(id).unwrap().address, address_of(id));
}

/// Its list gives every member a second address, at which the same process answers.
#[test]
fn a_member_that_moves_first_is_no_copy() {
    for answering in [&[n(3)][..], &[n(1), n(2), n(3)]] {
        let mut cluster = Cluster::formed(3, 1);
        let elsewhere = |id: NodeId| format!("elsewhere-{id}:1");

        cluster.crash(n(3));
        cluster.server(n(3)).listed = cluster.ids().into_iter().map(|id| (id, elsewhere(id))).collect();
        cluster.moved.extend(answering.iter().map(|id| (elsewhere(*id), *id)));
        cluster.start(n(3));
        pass(&mut cluster, 6);

        let leaders = BTreeSet::from_iter(cluster.ids().into_iter().map(|id| cluster.replica(id).leader()));
        assert!(leaders.len() == 1 && !leaders.contains(&None), "{}", cluster.logged(n(3)));
        assert_eq!(cluster.replica(n(3)).trouble(), None);
    }
}
