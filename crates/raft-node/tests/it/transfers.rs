//! Leadership transfers (§3.10), on request or because a leader stops. Requests wait during a transfer; none is
//! rejected or lost.

use std::time::Duration;

use raft_core::{Body, LogPosition, Message, NodeId, RoleName, Term, TransferReason};
use raft_node::{Answer, Failure, Leadership, MemberRequest};
use raft_replica::messages::peer::{ForwardRefusal, PeerMessage};
use raft_replica::replica::PeerEvent;
use raft_replica::server::event::Event;

use crate::cluster::{Cluster, Request, TIMEOUT, WithLists, n};
use crate::cluster::{applied_at, followers, is_forward, link_with};
use crate::machine::command;

#[track_caller]
fn leadership(answer: &Answer) -> Leadership {
    let Answer::Transferred(leadership) = answer else { panic!("not transferred: {answer:?}") };
    *leadership
}

fn term(cluster: &Cluster, id: NodeId) -> Term {
    cluster.replica(id).raft().unwrap().term()
}

/// Starts a transfer to a follower. The message to that follower is in flight.
fn start_transfer() -> (Cluster, NodeId, NodeId, Request) {
    let mut cluster = Cluster::formed(3, 1);
    let (old, [target, _]) = (cluster.leader(), followers(&cluster));
    let request = cluster.transfer(old, Some(target));
    assert!(cluster.replica(old).is_transferring());
    (cluster, old, target, request)
}

// --- requests for a transfer -------------------------------------------------------------------------------------

#[test]
fn a_transfer_waits_for_a_hold_but_not_for_long() {
    for is_released in [true, false] {
        let mut cluster = Cluster::formed(3, 1);
        let old = cluster.leader();
        let hold = cluster.replica(old).hold_leadership();
        let request = cluster.transfer(old, None);
        cluster.run_for(Duration::from_millis(500));
        assert!(cluster.replica(old).wants_transfer() && cluster.leader() == old);
        let write = cluster.propose(old);
        applied_at(&cluster.wait_for_answer(write));
        let second = cluster.transfer(old, None);
        assert_eq!(cluster.wait_for_answer(second), Answer::Failed(Failure::TransferUnderWay));

        let _kept = (!is_released).then_some(hold);
        cluster.run_for(Duration::from_millis(50));
        assert_eq!(cluster.answer(request).is_some(), is_released);
        assert_ne!(leadership(&cluster.wait_for_answer(request)).leader, old);
    }
}

#[test]
fn only_the_removal_of_the_leader_waits_for_a_hold_and_not_for_long() {
    for is_released in [true, false] {
        let mut cluster = Cluster::formed(3, 1);
        let (old, [follower, _]) = (cluster.leader(), followers(&cluster));
        let hold = cluster.replica(old).hold_leadership();
        let of_follower = cluster.change(old, MemberRequest::Remove { id: follower });
        cluster.run_for(Duration::from_millis(200));
        assert!(matches!(cluster.answer(of_follower), Some(Answer::Members(_))));

        let request = cluster.change(old, MemberRequest::Remove { id: old });
        cluster.run_for(Duration::from_millis(500));
        assert!(cluster.replica(old).is_removing_itself());

        let _kept = (!is_released).then_some(hold);
        cluster.run_for(Duration::from_millis(200));
        assert_eq!(cluster.answer(request).is_some(), is_released);
        assert!(matches!(cluster.wait_for_answer(request), Answer::Members(_)));
    }
}

#[test]
fn leadership_is_transferred_to_the_target_from_any_server() {
    let mut cluster = Cluster::formed(3, 1);
    for asked in cluster.ids() {
        for to in cluster.ids() {
            let before = term(&cluster, cluster.leader());
            let is_there = cluster.leader() == to;
            let begun = cluster.now;
            let request = cluster.transfer(asked, Some(to));
            let Leadership { leader, term } = leadership(&cluster.wait_for_answer(request));
            assert_eq!((leader, term), (to, if is_there { before } else { before.next() }), "asked {asked} for {to}");
            assert!(cluster.now.since(begun) < Duration::from_millis(30), "without an election timeout");
            cluster.settle();
            assert_eq!(cluster.leader(), to);
        }
    }
}

#[test]
fn transfer_without_a_target_elects_another_server() {
    let mut cluster = Cluster::formed(3, 1);
    for asked in cluster.ids() {
        let before = cluster.leader();
        let request = cluster.transfer(asked, None);
        assert_ne!(leadership(&cluster.wait_for_answer(request)).leader, before);
        cluster.settle();
    }
}

#[test]
fn invalid_transfer_is_rejected_immediately_with_the_reason() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    for asked in cluster.ids() {
        let begun = cluster.now;
        let unknown = cluster.transfer(asked, Some(n(9)));
        assert_eq!(cluster.wait_for_answer(unknown), Answer::Failed(Failure::NotAVoter), "{asked}");
        assert_eq!(cluster.now, begun);
    }
    let [one, other] = followers(&cluster);
    let first = cluster.transfer(leader, Some(one));
    let second = cluster.transfer(leader, Some(other));
    assert_eq!(cluster.answer(second), Some(&Answer::Failed(Failure::TransferUnderWay)));
    assert_eq!(leadership(&cluster.wait_for_answer(first)).leader, one, "the first is unaffected");
}

#[test]
fn single_server_has_no_transfer_target() {
    let mut cluster = Cluster::formed(1, 1);
    let request = cluster.transfer(n(1), None);
    assert_eq!(cluster.answer(request), Some(&Answer::Failed(Failure::NobodyToSucceed)));
    let itself = cluster.transfer(n(1), Some(n(1)));
    assert_eq!(leadership(&cluster.wait_for_answer(itself)).leader, n(1));
}

#[test]
fn transfer_without_a_leader_fails() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [one, other]) = (cluster.leader(), followers(&cluster));
    cluster.crash(leader);
    cluster.crash(other);
    cluster.run_for(Duration::from_secs(2));
    let request = cluster.transfer(one, None);
    assert_eq!(cluster.answer(request), Some(&Answer::Failed(Failure::NoLeader)));
}

#[test]
fn forwarded_transfer_request_is_not_forwarded_again() {
    let mut cluster = Cluster::formed(3, 1);
    let [follower, other] = followers(&cluster);
    let from = cluster.running(other).identity;
    cluster.program.sent.clear();
    let message = PeerMessage::Transfer { id: 77, timeout_ms: 1_000, to: None };
    cluster.handle(follower, PeerEvent::Message { from, message });
    let refusal = PeerMessage::ForwardReply { id: 77, outcome: Err(ForwardRefusal::NotLeader) };
    assert_eq!(cluster.program.sent, [(follower, other, refusal)]);
}

#[test]
fn forwarded_transfer_request_fails_when_the_link_breaks() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [follower, other]) = (cluster.leader(), followers(&cluster));
    let request = cluster.transfer(follower, Some(other));
    cluster.break_links(leader, follower);
    cluster.drain();
    assert_eq!(cluster.answer(request), Some(&Answer::Failed(Failure::LeaderChanged)));
    cluster.cut.insert((follower, leader));
    let request = cluster.transfer(follower, Some(other));
    assert_eq!(cluster.answer(request), Some(&Answer::Failed(Failure::NoLeader)), "it was never sent");
}

#[test]
fn transfer_requests_beyond_the_limit_are_rejected() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [follower, _]) = (cluster.leader(), followers(&cluster));
    cluster.paused.insert(leader);
    let requests: Vec<Request> = (0..64).map(|_| cluster.transfer(follower, None)).collect();
    let refused = cluster.transfer(follower, None);
    assert_eq!(cluster.answer(refused), Some(&Answer::Failed(Failure::Overloaded)));
    for request in requests {
        assert_eq!(cluster.wait_for_answer(request), Answer::Failed(Failure::Timeout), "at its deadline");
    }
}

#[test]
fn transfer_to_an_unresponsive_target_fails_and_the_leader_stays() {
    let (mut cluster, old, target, request) = start_transfer();
    cluster.paused.insert(target);
    let answer = cluster.wait_for_answer(request);
    assert_eq!(answer, Answer::Failed(Failure::SuccessorNotElected));
    assert!(Failure::SuccessorNotElected.maybe_applied());
    assert_eq!(cluster.leader(), old, "it stays the leader");
    let write = cluster.propose(old);
    assert!(matches!(cluster.wait_for_answer(write), Answer::Applied(_)));
}

#[test]
fn transfer_fails_if_another_server_is_elected() {
    let (mut cluster, old, target, request) = start_transfer();
    cluster.crash(target);
    let other = followers_of(&cluster, old)[0];
    // The other follower campaigns, and the old leader hears of it before the transfer times out.
    let message = PeerMessage::Raft(Message {
        term: term(&cluster, old),
        body: Body::TimeoutNow { why: TransferReason::Planned, released: LogPosition::ORIGIN },
    });
    let from = cluster.running(old).identity;
    cluster.handle(other, PeerEvent::Message { from, message });
    assert_eq!(cluster.wait_for_answer(request), Answer::Failed(Failure::SuccessorNotElected));
    assert_eq!(cluster.leader(), other);
}

fn followers_of(cluster: &Cluster, leader: NodeId) -> Vec<NodeId> {
    cluster.ids().into_iter().filter(|&id| id != leader && cluster.is_running(id)).collect()
}

// --- other requests during a transfer ----------------------------------------------------------------------------

#[test]
fn requests_during_a_transfer_wait_for_the_new_leader() {
    let (mut cluster, old, target, transfer) = start_transfer();
    let write = cluster.propose(old);
    let read_before = cluster.read(old);
    assert_eq!(cluster.answer(write), None, "it waits");
    // The old leader becomes a follower, and does not know the new leader yet.
    while cluster.replica(old).leader().is_some() {
        assert!(cluster.step());
    }
    assert_eq!(cluster.replica(old).status().role, Some(RoleName::Follower));
    let (late_write, late_read) = (cluster.propose(old), cluster.read(old));
    assert_eq!((cluster.answer(late_write), cluster.answer(late_read)), (None, None), "they wait too");
    assert_eq!(leadership(&cluster.wait_for_answer(transfer)).leader, target);
    assert_eq!([applied_at(&cluster.wait_for_answer(write)), applied_at(&cluster.wait_for_answer(late_write))], [1, 2]);
    for read in [read_before, late_read] {
        assert_eq!(cluster.wait_for_answer(read), Answer::ReadReady);
    }
    cluster.run_for(Duration::from_secs(1));
    for id in cluster.ids() {
        assert_eq!(cluster.replica(id).machine().numbers, [write, late_write], "{id}: once, in order");
    }
}

#[test]
fn commands_in_the_log_are_answered_after_a_transfer() {
    let mut cluster = Cluster::formed(3, 1);
    let (old, [target, other]) = (cluster.leader(), followers(&cluster));
    // Only the target's disk works, so that nothing is committed before it is elected.
    cluster.stalled = [old, other].into();
    let write = cluster.propose(old);
    cluster.drain();
    let transfer = cluster.transfer(old, Some(target));
    cluster.drain();
    assert_eq!(cluster.replica(old).status().role, Some(RoleName::Follower));
    assert_eq!(cluster.answer(write), None, "it waits for the new leader");
    cluster.heal();
    assert_eq!(applied_at(&cluster.wait_for_answer(write)), 1);
    assert_eq!(leadership(&cluster.wait_for_answer(transfer)).leader, target);
}

#[test]
fn requests_fail_if_no_new_leader_is_known_in_time() {
    let mut cluster = Cluster::formed(3, 1);
    let (old, [target, other]) = (cluster.leader(), followers(&cluster));
    cluster.stalled = [old, other].into();
    let in_log = cluster.propose(old);
    cluster.drain();
    let transfer = cluster.transfer(old, Some(target));
    let held = cluster.propose(old);
    while cluster.replica(old).leader().is_some() {
        assert!(cluster.step());
    }
    cluster.crash(target);
    cluster.isolate(old);
    let begun = cluster.now;
    assert_eq!(cluster.wait_for_answer(held), Answer::Failed(Failure::NoLeader), "it is not in any log");
    assert_eq!(cluster.answer(in_log), Some(&Answer::Failed(Failure::LeaderChanged)), "the others may have it");
    assert!(cluster.now.since(begun) <= Duration::from_millis(350), "the maximum election timeout, and a sweep");
    assert_eq!(cluster.wait_for_answer(transfer), Answer::Failed(Failure::Timeout), "at its deadline");
}

#[test]
fn forwarded_command_is_answered_after_a_transfer() {
    let (mut cluster, _, target, transfer) = start_transfer();
    let other = followers(&cluster)[1];
    let forwarded = cluster.propose(other);
    cluster.deliver(link_with(&cluster, is_forward));
    assert_eq!(cluster.answer(forwarded), None, "it waits at the old leader");
    cluster.wait_for_answer(transfer);
    // The follower notices that the leader has changed, and its client retries.
    assert_eq!(cluster.wait_for_answer(forwarded), Answer::Failed(Failure::LeaderChanged));
    cluster.settle();
    assert_eq!(cluster.leader(), target);
    cluster.run_for(Duration::from_secs(1));
    assert!(cluster.replica(target).machine().numbers.is_empty(), "one hop at most");
}

#[test]
fn leader_serves_waiting_requests_after_a_failed_transfer() {
    let (mut cluster, old, target, transfer) = start_transfer();
    cluster.paused.insert(target);
    let (write, read) = (cluster.propose(old), cluster.read(old));
    assert_eq!(cluster.wait_for_answer(read), Answer::ReadReady, "it still leads");
    let begun = cluster.now;
    assert_eq!(applied_at(&cluster.wait_for_answer(write)), 1);
    assert!(cluster.now.since(begun) <= Duration::from_millis(200), "the minimum election timeout, and a sweep");
    assert_eq!(cluster.answer(transfer), Some(&Answer::Failed(Failure::SuccessorNotElected)));
}

#[test]
fn requests_during_a_transfer_keep_their_limits_and_deadlines() {
    let (mut cluster, old, target, _) = start_transfer();
    cluster.paused.insert(target);
    let short = cluster.propose_unflushed(old, Duration::from_millis(20));
    for _ in 1..32 {
        cluster.propose_padded(old, TIMEOUT, 2 << 20);
    }
    let largest = cluster.propose_padded(old, TIMEOUT, (2 << 20) - command(1).len());
    let refused = cluster.propose_unflushed(old, TIMEOUT);
    cluster.flush(old);
    assert_eq!(cluster.answer(refused), Some(&Answer::Failed(Failure::Overloaded)));
    assert_eq!(cluster.wait_for_answer(short), Answer::Failed(Failure::Timeout));
    assert!(cluster.replica(old).is_transferring(), "before the transfer ends");
    // Its capacity is free again.
    let taken = cluster.propose(old);
    assert!(matches!(cluster.wait_for_answer(largest), Answer::Applied(_)));
    assert!(matches!(cluster.wait_for_answer(taken), Answer::Applied(_)));
    assert!(!cluster.replica(old).machine().numbers.contains(&short), "it was never proposed");
}

// --- stopping ----------------------------------------------------------------------------------------------------

#[test]
fn stopping_leader_transfers_leadership_before_it_rejects_requests() {
    let mut cluster = Cluster::formed(3, 1);
    let (old, follower) = (cluster.leader(), cluster.follower());
    let under_way = [cluster.propose(old), cluster.read(old), cluster.propose(follower)];
    cluster.deliver(link_with(&cluster, is_forward));
    cluster.handle(old, Event::Stop);
    assert!(cluster.replica(old).is_transferring());
    let (late_write, late_read) = (cluster.propose(old), cluster.read(old));
    assert!(cluster.run_until(|cluster| cluster.replica(old).leader().is_some_and(|leader| leader != old)));
    assert!(matches!(cluster.wait_for_answer(under_way[0]), Answer::Applied(_)));
    assert_eq!(cluster.wait_for_answer(under_way[1]), Answer::ReadReady);
    assert!(matches!(cluster.wait_for_answer(under_way[2]), Answer::Applied(_)));
    assert!(matches!(cluster.wait_for_answer(late_write), Answer::Applied(_)));
    assert_eq!(cluster.wait_for_answer(late_read), Answer::ReadReady);
    let too_late = [cluster.propose(old), cluster.read(old), cluster.transfer(old, None)];
    for request in too_late {
        assert_eq!(cluster.answer(request), Some(&Answer::Failed(Failure::Stopping)));
    }
    assert_eq!(cluster.replica(old).pending_requests(), 0);
}

#[test]
fn stopping_follower_or_single_server_starts_no_transfer() {
    let mut cluster = Cluster::formed(3, 1);
    let (follower, before) = (cluster.follower(), cluster.leader());
    cluster.handle(follower, Event::Stop);
    let late = [cluster.propose(follower), cluster.read(follower)];
    for request in late {
        assert_eq!(cluster.answer(request), Some(&Answer::Failed(Failure::Stopping)));
    }
    cluster.run_for(Duration::from_secs(1));
    assert_eq!(cluster.leader(), before);

    let mut cluster = Cluster::formed(1, 1);
    cluster.handle(n(1), Event::Stop);
    assert!(!cluster.replica(n(1)).is_transferring());
    assert_eq!(cluster.replica(n(1)).pending_requests(), 0);
}

#[test]
fn stopping_leader_without_a_target_stops_after_an_election_timeout() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, others) = (cluster.leader(), followers(&cluster));
    cluster.paused.extend(others);
    let begun = cluster.now;
    cluster.handle(leader, Event::Stop);
    assert!(cluster.replica(leader).is_transferring(), "the followers were active a moment ago");
    assert!(cluster.run_until(|cluster| !cluster.replica(leader).is_transferring()));
    assert!(cluster.now.since(begun) <= Duration::from_millis(160), "the minimum election timeout");
    let late = cluster.propose(leader);
    assert_eq!(cluster.answer(late), Some(&Answer::Failed(Failure::Stopping)));

    cluster.heal();
    cluster.settle();
    let leader = cluster.leader();
    cluster.paused.extend(followers_of(&cluster, leader));
    cluster.run_for(Duration::from_millis(200));
    cluster.handle(leader, Event::Stop);
    assert!(!cluster.replica(leader).is_transferring(), "no follower is active");
}
