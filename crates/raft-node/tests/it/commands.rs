//! Commands and the limits on requests: each request is answered exactly once, and correctly.

use std::time::Duration;

use raft_core::{Body, Entry, LogPosition, Message, Payload};
use raft_node::{Answer, Failure, MAX_COMMAND_BYTES};
use raft_replica::messages::peer::{ForwardRefusal, PeerMessage};
use raft_replica::replica;
use raft_replica::replica::PeerEvent;
use raft_replica::server::event::Event;

use crate::cluster::{Cluster, Request, Step, TIMEOUT, WithLists, applied_at, followers, is_forward, link_with, n};
use crate::machine::command;

fn is_forward_reply(message: &PeerMessage) -> bool {
    matches!(message, PeerMessage::ForwardReply { .. })
}

#[test]
fn command_proposed_at_any_server_is_applied() {
    let mut cluster = Cluster::formed(3, 1);
    for (place, id) in (1..).zip(cluster.ids()) {
        let request = cluster.propose(id);
        assert_eq!(applied_at(&cluster.wait_for_answer(request)), place);
    }
    cluster.run_for(Duration::from_secs(1));
    for id in cluster.ids() {
        assert_eq!(cluster.replica(id).machine().numbers, [1, 2, 3], "{id}");
    }
}

#[test]
fn concurrent_commands_are_appended_as_one_batch() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    let before = cluster.replica(leader).status().counters;
    cluster.program.sent.clear();
    let requests: Vec<Request> = (0..100).map(|_| cluster.propose_unflushed(leader, TIMEOUT)).collect();
    cluster.flush(leader);
    let appends =
        |message: &PeerMessage| matches!(message, PeerMessage::Raft(Message { body: Body::AppendEntries { .. }, .. }));
    assert_eq!(cluster.program.sent.iter().filter(|(_, _, message)| appends(message)).count(), 2, "one per follower");
    for request in requests {
        cluster.wait_for_answer(request);
    }
    let after = cluster.replica(leader).status().counters;
    assert_eq!(after.batches_proposed - before.batches_proposed, 1);
    assert_eq!(after.commands_applied - before.commands_applied, 100);
}

#[test]
fn forwarded_command_is_not_forwarded_again() {
    let mut cluster = Cluster::formed(3, 1);
    let [follower, other] = followers(&cluster);
    let from = cluster.running(other).identity;
    cluster.program.sent.clear();
    let message = PeerMessage::Forward { id: 77, timeout_ms: 1_000, command: command(99) };
    cluster.handle(follower, PeerEvent::Message { from, message });
    let refusal = PeerMessage::ForwardReply { id: 77, outcome: Err(ForwardRefusal::NotLeader) };
    assert_eq!(cluster.program.sent, [(follower, other, refusal)], "rejected, not forwarded");
}

#[test]
fn isolated_leader_fails_the_commands_in_its_log() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    cluster.isolate(leader);
    let asked = cluster.now;
    let requests: Vec<Request> = (0..5).map(|_| cluster.propose(leader)).collect();
    for &request in &requests {
        let answer = cluster.wait_for_answer(request);
        assert_eq!(answer, Answer::Failed(Failure::LeaderChanged));
    }
    assert!(cluster.now.since(asked) < Duration::from_secs(1), "before the deadline");
    // The others elect a leader, and the commands are lost.
    cluster.run_for(Duration::from_secs(2));
    cluster.heal();
    cluster.settle();
    let request = cluster.propose(leader);
    assert_eq!(applied_at(&cluster.wait_for_answer(request)), 1);
    cluster.run_for(Duration::from_secs(1));
    assert_eq!(cluster.replica(leader).machine().numbers, [request]);
}

#[test]
fn overwritten_command_is_reported_as_not_applied() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    let from = cluster.running(cluster.follower()).identity;
    cluster.isolate(leader);
    let request = cluster.propose(leader);
    // The next leader sends it an entry at that index, already committed.
    let raft = cluster.replica(leader).raft().unwrap();
    let (term, prev) = (raft.term().next(), raft.log().position(raft.commit_index()).unwrap());
    let entry = Entry {
        position: LogPosition::new(term, prev.index.next()),
        stamp: raft.log().last_stamp(),
        payload: Payload::Noop,
    };
    assert_eq!(raft.log().last_index(), entry.position.index, "the command is at that index");
    let body = Body::AppendEntries { prev, commit: entry.position.index, entries: vec![entry] };
    let message = PeerMessage::Raft(Message { term, body });
    cluster.handle(leader, PeerEvent::Message { from, message });
    assert_eq!(cluster.answer(request), Some(&Answer::Failed(Failure::Overwritten)));
    assert!(!Failure::Overwritten.maybe_applied());
}

#[test]
fn command_times_out_at_its_deadline() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    cluster.paused.insert(leader);
    let timeout = Duration::from_millis(100);
    let request = cluster.propose_unflushed(follower, timeout);
    cluster.flush(follower);
    let asked = cluster.now;
    assert_eq!(cluster.wait_for_answer(request), Answer::Failed(Failure::Timeout));
    let waited = cluster.now.since(asked);
    assert!(waited >= timeout && waited < timeout * 2, "{waited:?}");
}

#[test]
fn timed_out_command_is_not_answered_again_when_applied() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    cluster.stalled = cluster.ids().into_iter().collect();
    let request = cluster.propose(leader);
    assert_eq!(cluster.wait_for_answer(request), Answer::Failed(Failure::Timeout));
    assert_eq!(cluster.replica(leader).pending_requests(), 0);
    cluster.heal();
    // The driver fails the test if there is a second answer.
    cluster.run_for(Duration::from_secs(1));
    assert_eq!(cluster.replica(leader).machine().numbers, [request], "applied after its timeout");
}

#[test]
fn forwarded_command_fails_when_the_leader_crashes() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    let request = cluster.propose(follower);
    cluster.deliver(link_with(&cluster, is_forward));
    cluster.crash(leader);
    cluster.drain();
    assert_eq!(cluster.answer(request), Some(&Answer::Failed(Failure::LeaderChanged)), "before the deadline");
    cluster.settle();
    cluster.start(leader);
    let request = cluster.propose(follower);
    assert!(matches!(cluster.wait_for_answer(request), Answer::Applied(_)));
}

#[test]
fn forwarded_command_fails_when_either_link_breaks() {
    for reply_is_lost in [false, true] {
        let mut cluster = Cluster::formed(3, 1);
        let (leader, follower) = (cluster.leader(), cluster.follower());
        let request = cluster.propose(follower);
        if reply_is_lost {
            cluster.deliver(link_with(&cluster, is_forward));
            while cluster.replica(leader).machine().numbers.is_empty() {
                assert!(cluster.step());
            }
        }
        cluster.break_links(leader, follower);
        cluster.drain();
        assert_eq!(cluster.answer(request), Some(&Answer::Failed(Failure::LeaderChanged)), "{reply_is_lost}");
        let applied = cluster.replica(leader).machine().numbers.contains(&request);
        assert_eq!(applied, reply_is_lost, "`LeaderChanged` allows both");
    }
}

#[test]
fn unsent_forwarded_command_is_reported_as_not_applied() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    let in_flight = cluster.propose(follower);
    cluster.full.insert((follower, leader));
    let refused = cluster.propose(follower);
    assert_eq!(cluster.answer(refused), Some(&Answer::Failed(Failure::Overloaded)));
    cluster.full.clear();
    cluster.cut.insert((follower, leader));
    let unreachable = cluster.propose(follower);
    assert_eq!(cluster.answer(unreachable), Some(&Answer::Failed(Failure::NoLeader)));
    cluster.heal();
    // The failures do not affect the command in flight.
    assert!(matches!(cluster.wait_for_answer(in_flight), Answer::Applied(_)));
    assert_eq!(cluster.replica(leader).machine().numbers, [in_flight]);
}

#[test]
fn response_to_an_earlier_incarnation_is_ignored() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    // The first command reaches the leader, whose cluster cannot commit it yet.
    let first = cluster.propose(follower);
    cluster.stalled = cluster.ids().into_iter().collect();
    cluster.deliver(link_with(&cluster, is_forward));
    cluster.crash(follower);
    cluster.start(follower);
    assert!(cluster.step_until(|cluster| cluster.replica(follower).leader() == Some(leader)));
    // The second is in flight when the reply to the first arrives.
    let second = cluster.propose(follower);
    let to_hold = link_with(&cluster, is_forward);
    cluster.heal();
    let mut replied = false;
    while !replied {
        let links = cluster.busy_links().into_iter().filter(|&link| link != to_hold).collect::<Vec<_>>();
        for link in links {
            replied |= cluster.peek(link).as_ref().is_some_and(is_forward_reply);
            cluster.deliver(link);
        }
        for id in cluster.ids() {
            cluster.run(Step::DiskJobs(id));
            cluster.run(Step::DiskReport(id));
        }
        let later = cluster.now.after(Duration::from_millis(10));
        cluster.pass_time_to(later);
    }
    assert_eq!(cluster.answer(first), None, "its client crashed with the process");
    assert_eq!(cluster.answer(second), None, "the second is not in any log yet");
    assert_eq!(applied_at(&cluster.wait_for_answer(second)), 2);
}

// --- limits ------------------------------------------------------------------------------------------------------

#[test]
fn command_size_is_limited_to_that_of_an_entry() {
    let mut cluster = Cluster::formed(3, 1);
    for id in cluster.ids() {
        let too_large = cluster.propose_padded(id, TIMEOUT, MAX_COMMAND_BYTES + 1);
        cluster.flush(id);
        assert_eq!(cluster.answer(too_large), Some(&Answer::Failed(Failure::TooLarge)), "{id}");
    }
    let follower = cluster.follower();
    let largest = cluster.propose_padded(follower, TIMEOUT, MAX_COMMAND_BYTES);
    cluster.flush(follower);
    assert!(matches!(cluster.wait_for_answer(largest), Answer::Applied(_)));
    cluster.run_for(Duration::from_secs(1));
    assert!(cluster.ids().into_iter().all(|id| cluster.is_running(id)));
}

#[test]
fn commands_beyond_the_size_limit_are_rejected() {
    let mut cluster = Cluster::formed(1, 1);
    for _ in 0..32 {
        cluster.propose_padded(n(1), TIMEOUT, 2 << 20);
    }
    let refused = cluster.propose_padded(n(1), TIMEOUT, 0);
    cluster.flush(n(1));
    assert_eq!(cluster.answer(refused), Some(&Answer::Failed(Failure::Overloaded)));
    assert_eq!(cluster.program.outcomes.len(), 1);
}

#[test]
fn uncommitted_commands_count_towards_the_limits_after_their_timeout() {
    const LIMIT: usize = 65_536;
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();

    // All servers are alive, but the followers' disks are stalled: the leader stays, and commits nothing.
    cluster.stalled = followers(&cluster).into();
    for _ in 0..LIMIT {
        cluster.propose_unflushed(leader, TIMEOUT / 5);
    }
    let refused = cluster.propose(leader);
    assert_eq!(cluster.answer(refused), Some(&Answer::Failed(Failure::Overloaded)));
    assert_eq!(cluster.program.outcomes.len(), 1);

    cluster.run_for(TIMEOUT / 2);
    let in_doubt =
        cluster.program.outcomes.values().filter(|outcome| outcome.answer == Answer::Failed(Failure::Timeout));
    let in_log = in_doubt.count() as u64;
    assert!(cluster.program.waiting.is_empty() && in_log < 300);

    // No client is waiting any more, and still the log must not grow.
    let refused = cluster.propose(leader);
    assert_eq!(cluster.wait_for_answer(refused), Answer::Failed(Failure::Overloaded));

    cluster.heal();
    let taken = cluster.propose(leader);
    assert_eq!(applied_at(&cluster.wait_for_answer(taken)), in_log + 1);
}

#[test]
fn reads_beyond_the_limit_are_rejected() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    cluster.isolate(leader);
    for request in 0..65_536 {
        cluster.queue(leader, 1_000_000 + request, replica::Request::Read, TIMEOUT);
    }

    let refused = cluster.read(leader);
    assert_eq!(cluster.answer(refused), Some(&Answer::Failed(Failure::Overloaded)));
    assert_eq!(cluster.replica(leader).pending_requests(), 65_536);
}

// --- stopping ----------------------------------------------------------------------------------------------------

#[test]
fn stopping_server_answers_all_pending_requests() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    cluster.stalled = cluster.ids().into_iter().collect();
    let requests = [cluster.propose(leader), cluster.propose(follower), cluster.read(leader), cluster.read(follower)];
    for id in [leader, follower] {
        cluster.handle(id, Event::Stop);
        assert!(!cluster.running(id).has_exited, "it waits for its requests");
    }

    // Their time is over before any message arrives or any timer fires.
    cluster.now = cluster.now.after(Duration::from_secs(1));
    for id in [leader, follower] {
        cluster.flush(id);
        assert!(cluster.running(id).has_exited);
        assert_eq!(cluster.replica(id).pending_requests(), 0);
    }
    for request in requests {
        assert_eq!(cluster.answer(request), Some(&Answer::Failed(Failure::Timeout)), "{request}");
    }
    cluster.heal();
    cluster.run_for(Duration::from_secs(10));
}
