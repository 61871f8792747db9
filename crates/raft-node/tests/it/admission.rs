//! Which commands enter the log, in which order, and which are refused. The simulator has the same under steady load.

use std::time::Duration;

use raft_core::NodeId;
use raft_node::driver::{self, Class};
use raft_node::{Answer, Failure};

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
    cluster.run_for(TIMEOUT * 2 / 3);
    assert!(cluster.program.outcomes.is_empty(), "it may be a burst");

    cluster.run_for(TIMEOUT / 5);
    let (refused, in_log): (Vec<Request>, Vec<Request>) =
        bulk.iter().partition(|request| cluster.answer(**request) == Some(&OVERLOADED));
    assert!(refused.len() > 40 && in_log.len() > 40);

    let [next, late] = [2, 2].map(|session| propose(&mut cluster, session, Class::Ordinary, 2_000));
    cluster.run_for(TIMEOUT / 8);
    assert_eq!(cluster.answer(late), Some(&OVERLOADED), "the queue stands");

    cluster.heal();
    cluster.run_for(TIMEOUT);
    assert_eq!(cluster.replica(leader).machine().numbers, [in_log, vec![next]].concat());
}

#[test]
fn an_impatient_client_does_not_turn_a_burst_into_overload() {
    let (mut cluster, leader, bulk) = congested();
    let impatient = cluster.propose_unflushed(leader, TIMEOUT / 10);
    cluster.run_for(TIMEOUT / 2);
    assert_eq!(cluster.answer(impatient), Some(&OVERLOADED));

    cluster.heal();
    cluster.run_for(TIMEOUT);
    assert_eq!(cluster.replica(leader).machine().numbers, bulk);
}

#[test]
fn urgent_commands_and_other_senders_overtake_a_queue() {
    let (mut cluster, leader, bulk) = congested();
    let other = propose(&mut cluster, 2, Class::Ordinary, 100);
    let beside = cluster.note_request(leader);
    let command = labelled_command(beside, 1, Class::Ordinary, 100);
    cluster.queue(leader, beside, driver::Request::ProposeFor { origin: 7, command }, TIMEOUT);
    let urgent = propose(&mut cluster, 1, Class::Urgent, 2_000);

    cluster.heal();
    let places = [urgent, other, beside, bulk[60]].map(|request| applied_at(&cluster.wait_for_answer(request)));
    assert!(places.is_sorted(), "{places:?}");
}

#[test]
fn a_crowd_and_larger_commands_do_not_starve_each_other() {
    let (mut cluster, _) = stalled();
    propose(&mut cluster, 0, Class::Ordinary, 140_000);
    let large = [1, 2].map(|session| propose(&mut cluster, session, Class::Ordinary, 60_000));
    let crowd: Vec<_> = (3..23).map(|session| propose(&mut cluster, session, Class::Ordinary, 20_000)).collect();

    cluster.heal();
    let expected = [crowd[0], large[0], crowd[1], crowd[8], large[1], crowd[12]];
    let places = expected.map(|request| applied_at(&cluster.wait_for_answer(request)));
    assert!(places.is_sorted(), "{places:?}");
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
    cluster.run_for(TIMEOUT * 9 / 10);
    let small = propose(&mut cluster, 3, Class::Ordinary, 100);

    cluster.heal();
    assert!(applied_at(&cluster.wait_for_answer(accepted)) < applied_at(&cluster.wait_for_answer(small)));
}

#[test]
fn a_bulk_writer_leaves_memory_for_the_others() {
    let (mut cluster, _) = stalled();
    for (sessions, class, expected) in
        [(0..1, Class::Ordinary, 28), (1..9, Class::Ordinary, 2), (0..1, Class::Accepted, 2)]
    {
        let mut admitted = 0;
        for session in sessions.cycle() {
            let request = propose(&mut cluster, session, class, 2 << 20);
            if cluster.answer(request) == Some(&OVERLOADED) {
                break;
            }
            admitted += 1;
        }
        assert_eq!(admitted, expected, "{class:?}");
    }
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
