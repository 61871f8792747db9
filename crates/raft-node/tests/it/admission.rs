//! Which commands enter the log, in which order, and which are refused. The simulator has the same under steady load.

use std::time::Duration;

use raft_core::NodeId;
use raft_node::{Answer, Failure};
use raft_replica::machine::label::Class;
use raft_replica::replica;
use raft_replica::replica::ClientName;

use crate::cluster::{Cluster, Request, TIMEOUT, WithLists, applied_at};
use crate::machine::labelled_command;

const OVERLOADED: Answer = Answer::Failed(Failure::Overloaded);

/// A cluster whose disks are all stalled, and its leader.
fn stalled() -> (Cluster, NodeId) {
    let mut cluster = Cluster::formed(3, 1);
    cluster.stalled = cluster.ids().into_iter().collect();

    let leader = cluster.leader();
    (cluster, leader)
}

/// The same, after session 1 has filled the window and queued as much again.
fn congested() -> (Cluster, NodeId, Vec<Request>) {
    let (mut cluster, leader) = stalled();
    let bulk = (0..100).map(|_| propose(&mut cluster, 1, Class::Ordinary, 2_000)).collect();
    (cluster, leader, bulk)
}

fn propose(cluster: &mut Cluster, session: u8, class: Class, size_bytes: usize) -> Request {
    let leader = cluster.leader();
    let request = cluster.propose_with(leader, TIMEOUT, |number| labelled_command(number, session, class, size_bytes));
    cluster.flush(leader);
    request
}

/// The same for a client whose connection and session have this number.
fn propose_for(cluster: &mut Cluster, client: u8, timeout: Duration, class: Class, size_bytes: usize) -> Request {
    let leader = cluster.leader();
    let number = cluster.note_request(leader);
    let command = labelled_command(number, client, class, size_bytes);

    cluster.queue(leader, number, replica::Request::ProposeFor { client: name_of(client), number, command }, timeout);
    cluster.flush(leader);
    number
}

fn name_of(client: u8) -> ClientName {
    ClientName { connection: client.into(), origin: 0 }
}

fn withdraw(cluster: &mut Cluster, client: u8, request: Option<Request>) {
    let leader = cluster.leader();
    cluster.running_mut(leader).server.access().withdraw(name_of(client), request);
    cluster.flush(leader);
}

/// Heals the cluster, and checks that the commands are applied in this order.
fn check_order(cluster: &mut Cluster, expected: &[Request]) {
    cluster.heal();
    let places: Vec<_> = expected.iter().map(|request| applied_at(&cluster.wait_for_answer(*request))).collect();
    assert!(places.is_sorted(), "{places:?}");
}

/// Lets the disks finish one batch every `period`.
fn sync_slowly(cluster: &mut Cluster, period: Duration) {
    cluster.run_for(period);
    for id in cluster.ids() {
        cluster.run(crate::cluster::Step::DiskJobs(id));
    }
    cluster.run_for(Duration::from_millis(1));
}

#[test]
fn a_command_that_waits_too_long_is_refused_before_its_deadline_and_never_applied() {
    let (mut cluster, leader, bulk) = congested();
    cluster.run_for(TIMEOUT * 8 / 10);
    assert!(cluster.program.outcomes.is_empty(), "it may be a pause");

    let later = [2, 2].map(|session| propose(&mut cluster, session, Class::Ordinary, 2_000));
    cluster.run_for(TIMEOUT * 19 / 100);
    let (refused, in_log): (Vec<Request>, Vec<Request>) =
        bulk.iter().partition(|request| cluster.answer(**request) == Some(&OVERLOADED));
    assert!(refused.len() > 40 && in_log.len() > 40);

    // Those refusals say nothing about the later commands.
    cluster.run_for(TIMEOUT / 2);
    cluster.heal();
    cluster.run_for(TIMEOUT);
    assert_eq!(cluster.replica(leader).machine().numbers, [in_log, later.to_vec()].concat());
}

#[test]
fn a_pause_refuses_only_the_clients_that_cannot_outlast_it() {
    let (mut cluster, leader) = stalled();
    for _ in 0..3 {
        cluster.propose_unflushed(leader, TIMEOUT);
        sync_slowly(&mut cluster, Duration::from_millis(1));
    }

    let mut patient = Vec::new();
    let mut impatient = Vec::new();
    for _ in 0..17 {
        patient.extend((1..=10).map(|client| propose_for(&mut cluster, client, TIMEOUT, Class::Ordinary, 20_000)));
        impatient.push(propose_for(&mut cluster, 0, TIMEOUT * 3 / 10, Class::Ordinary, 20_000));
        cluster.run_for(TIMEOUT / 20);
    }
    assert_eq!(cluster.answer(impatient[0]), Some(&OVERLOADED));

    // The first command that is completed has been in flight for the whole pause. The others need several looks at their deadlines.
    for _ in 0..200 {
        sync_slowly(&mut cluster, Duration::from_millis(20));
    }
    assert!(patient.iter().all(|request| matches!(cluster.answer(*request), Some(Answer::Applied(_)))));
}

#[test]
fn urgent_commands_and_other_senders_overtake_a_queue() {
    let (mut cluster, _, bulk) = congested();
    let other = propose(&mut cluster, 2, Class::Ordinary, 100);
    let beside = propose_for(&mut cluster, 1, TIMEOUT, Class::Ordinary, 100);
    let urgent = propose(&mut cluster, 1, Class::Urgent, 2_000);

    check_order(&mut cluster, &[urgent, other, beside, bulk[60]]);
}

#[test]
fn a_client_has_one_share_however_many_sessions_it_uses() {
    let (mut cluster, leader, bulk) = congested();
    let of_sessions = (10..40).map(|session| {
        let number = cluster.note_request(leader);
        let command = labelled_command(number, session, Class::Ordinary, 2_000);
        cluster.queue(leader, number, replica::Request::ProposeFor { client: name_of(7), number, command }, TIMEOUT);
        number
    });
    let of_sessions: Vec<_> = of_sessions.collect();

    check_order(&mut cluster, &[of_sessions[0], bulk[65], of_sessions[29]]);
}

#[test]
fn a_release_passes_the_commands_of_its_sender_and_of_a_crowd() {
    let (mut cluster, _, bulk) = congested();
    let crowd: Vec<_> = (2..100).map(|session| propose(&mut cluster, session, Class::Ordinary, 50)).collect();
    let releases = [100, 101, 102].map(|size_bytes| propose(&mut cluster, 1, Class::Release, size_bytes));

    check_order(&mut cluster, &[releases[0], releases[2], crowd[4], bulk[99]]);
}

#[test]
fn a_release_and_a_command_about_the_same_subject_keep_their_order() {
    let (mut cluster, _, _) = congested();
    let take = propose(&mut cluster, 1, Class::Ordinary, 100);
    let release = propose(&mut cluster, 1, Class::Release, 100);
    let unrelated = propose(&mut cluster, 1, Class::Release, 101);

    let flood: Vec<_> = (0..100).map(|_| propose(&mut cluster, 2, Class::Release, 2_000)).collect();
    let take_again = propose(&mut cluster, 2, Class::Ordinary, 2_000);

    check_order(&mut cluster, &[unrelated, take, release]);
    check_order(&mut cluster, &[flood[99], take_again]);
}

#[test]
fn a_command_passes_no_earlier_command_of_its_sender_unless_it_is_a_release() {
    let (mut cluster, _, _) = congested();
    // So that the release still waits when the commands after it are due.
    (3..100).for_each(|session| _ = propose(&mut cluster, session, Class::Release, 2_000));

    let first = propose(&mut cluster, 2, Class::Ordinary, 100);
    let release = propose(&mut cluster, 2, Class::Release, 2_000);
    let about_the_same = propose(&mut cluster, 2, Class::Ordinary, 2_000);
    let about_another = propose(&mut cluster, 2, Class::Ordinary, 101);

    check_order(&mut cluster, &[first, about_the_same, about_another]);
    check_order(&mut cluster, &[release, about_the_same]);

    // The release is due first here, and a command about its subject must not follow it past an earlier one.
    let (mut cluster, _, _) = congested();
    let first = propose(&mut cluster, 1, Class::Ordinary, 100);
    let release = propose(&mut cluster, 1, Class::Release, 101);
    let about_the_same = propose(&mut cluster, 1, Class::Ordinary, 101);
    check_order(&mut cluster, &[release, first, about_the_same]);
}

#[test]
fn a_command_that_waits_for_many_releases_of_its_sender_holds_up_no_other_sender() {
    let (mut cluster, _) = stalled();
    let flood: Vec<_> = (0..300).map(|_| propose(&mut cluster, 1, Class::Release, 2_000)).collect();
    let after_flood = propose(&mut cluster, 1, Class::Ordinary, 100);
    let other = propose(&mut cluster, 2, Class::Ordinary, 3_000);

    check_order(&mut cluster, &[other, flood[150], flood[299], after_flood]);
}

#[test]
fn a_flood_of_releases_or_renewals_starves_nobody() {
    for class in [Class::Release, Class::Urgent] {
        let (mut cluster, _) = stalled();
        let flood: Vec<_> = (0..300).map(|_| propose(&mut cluster, 1, class, 2_000)).collect();
        let others = [(Class::Release, 100), (Class::Urgent, 101), (Class::Ordinary, 102)];
        let others = others.map(|(class, size_bytes)| propose(&mut cluster, 2, class, size_bytes));

        for other in others {
            check_order(&mut cluster, &[other, flood[150]]);
        }
    }
}

#[test]
fn a_command_is_withdrawn_only_while_it_waits_and_only_by_its_client() {
    let (mut cluster, leader) = stalled();
    let mut propose = |client, class, size_bytes| propose_for(&mut cluster, client, TIMEOUT, class, size_bytes);
    let in_log = propose(1, Class::Ordinary, 200_000);
    let [first, second, of_closed] = [1, 1, 2].map(|client| propose(client, Class::Ordinary, 50_000));
    let release = propose(2, Class::Release, 40_000);

    for (client, request) in [(1, Some(in_log)), (1, Some(first)), (3, Some(second)), (2, None)] {
        withdraw(&mut cluster, client, request);
    }
    assert_eq!([first, of_closed].map(|request| cluster.answer(request)), [Some(&OVERLOADED); 2]);

    cluster.heal();
    cluster.run_for(TIMEOUT);
    assert_eq!(cluster.replica(leader).machine().numbers, [in_log, release, second]);
}

#[test]
fn a_client_that_leaves_does_not_change_the_order_of_the_others() {
    // The window takes one of these at a time.
    let (mut cluster, _) = stalled();
    for (client, size_bytes) in [(1, 200_000), (1, 1_000_000), (1, 1_000_000), (2, 1_500_000)] {
        propose_for(&mut cluster, client, TIMEOUT, Class::Ordinary, size_bytes);
    }
    sync_slowly(&mut cluster, Duration::from_millis(400));
    withdraw(&mut cluster, 2, None);

    let crowd = [5, 6, 7].map(|client| propose_for(&mut cluster, client, TIMEOUT, Class::Ordinary, 200_000));
    check_order(&mut cluster, &crowd);
}

#[test]
fn a_crowd_and_larger_commands_do_not_starve_each_other() {
    let (mut cluster, _) = stalled();
    propose(&mut cluster, 0, Class::Ordinary, 140_000);
    let large = [1, 2].map(|session| propose(&mut cluster, session, Class::Ordinary, 60_000));
    let crowd: Vec<_> = (3..23).map(|session| propose(&mut cluster, session, Class::Ordinary, 20_000)).collect();

    check_order(&mut cluster, &[crowd[0], large[0], crowd[1], crowd[8], large[1], crowd[12]]);
}

#[test]
fn a_small_command_may_follow_one_that_fills_the_window() {
    let (mut cluster, leader) = stalled();
    for (session, size_bytes) in [(1, 200_000), (1, 200_000), (2, 100)] {
        propose(&mut cluster, session, Class::Ordinary, size_bytes);
    }
    assert_eq!(cluster.replica(leader).counters().commands_proposed, 2);
}

#[test]
fn accepted_work_is_neither_refused_nor_starved() {
    let (mut cluster, _, _) = congested();
    let accepted = propose(&mut cluster, 2, Class::Accepted, 100_000);
    cluster.run_for(TIMEOUT * 97 / 100);
    let small = propose(&mut cluster, 3, Class::Ordinary, 100);

    check_order(&mut cluster, &[accepted, small]);
}

#[test]
fn those_who_hold_most_memory_are_refused_first() {
    let (mut cluster, _) = stalled();
    let large = 2 << 20;
    let mut admitted = |sessions: std::ops::Range<u8>, class, size_bytes| {
        let is_admitted = |session: &u8| {
            let request = propose(&mut cluster, *session, class, size_bytes);
            cluster.answer(request).is_none()
        };
        sessions.cycle().take(40).take_while(is_admitted).count()
    };

    assert_eq!(admitted(0..1, Class::Ordinary, large), 26);
    assert_eq!(admitted(1..9, Class::Ordinary, large), 4);
    assert_eq!(admitted(9..10, Class::Ordinary, 10_000), 40, "a modest client may have many writes waiting");
    assert_eq!(admitted(0..1, Class::Release, 100), 40);
    assert_eq!(admitted(0..1, Class::Accepted, large), 1);
}

#[test]
fn a_retry_is_not_refused_for_the_deadline_of_its_original() {
    let (mut cluster, leader, _) = congested();
    let command = |_| labelled_command(777, 2, Class::Ordinary, 2_000);
    let [original, copy] = [TIMEOUT / 5, TIMEOUT].map(|timeout| cluster.propose_with(leader, timeout, command));
    assert_eq!(cluster.wait_for_answer(original), OVERLOADED);

    check_order(&mut cluster, &[copy]);
}

#[test]
fn a_retry_gets_the_reply_of_its_original_even_after_that_has_timed_out() {
    let (mut cluster, leader) = stalled();
    let follower = cluster.follower();
    let command = |size_bytes| move |_| labelled_command(7, 1, Class::Ordinary, size_bytes);

    let original = cluster.propose_with(leader, TIMEOUT / 10, command(100));
    assert_eq!(cluster.wait_for_answer(original), Answer::Failed(Failure::Timeout));
    let different = cluster.propose_with(leader, TIMEOUT, command(101));
    let copies = [leader, follower].map(|at| cluster.propose_with(at, TIMEOUT, command(100)));
    cluster.run_for(TIMEOUT / 10);

    cluster.heal();
    assert_eq!(copies.map(|copy| applied_at(&cluster.wait_for_answer(copy))), [1, 1]);
    assert_eq!(applied_at(&cluster.wait_for_answer(different)), 2);
}

/// Such a disk is no bottleneck: it takes as long for a thousand commands as for one.
#[test]
fn the_window_opens_again_for_disks_whose_every_sync_is_slow() {
    for (period_ms, were_quick) in [(200, false), (700, false), (300, true), (500, true)] {
        let (mut cluster, leader) = stalled();
        if were_quick {
            cluster.propose_unflushed(leader, TIMEOUT);
            sync_slowly(&mut cluster, Duration::from_millis(1));
        }

        for _ in 0..12_000 / period_ms {
            for _ in 0..period_ms {
                cluster.propose_unflushed(leader, TIMEOUT);
            }
            sync_slowly(&mut cluster, Duration::from_millis(period_ms));
        }

        let failed = cluster.program.outcomes.values().filter(|outcome| matches!(outcome.answer, Answer::Failed(_)));
        assert_eq!((failed.count(), cluster.program.waiting.len()), (0, 0), "syncs of {period_ms} ms");
    }
}
