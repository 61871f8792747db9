//! Links that are slow, or lose only entries: what the nodes do about them, and what they report.

use std::time::Duration;

use raft_core::{Body, Message, NodeId};
use raft_node::Answer;
use raft_replica::messages::peer::PeerMessage;

use crate::cluster::{Cluster, Step, WithLists, followers, n};

/// What the network does with the next message of a link.
enum Fate {
    Arrives,
    Waits,
    Lost,
}

/// Runs the cluster on a network that decides the fate of each message by its receiver and its content.
fn run_for(cluster: &mut Cluster, duration: Duration, mut fate_of: impl FnMut(NodeId, &Body) -> Fate) {
    let until = cluster.now.after(duration);
    while cluster.now < until {
        cluster.pass_time_to(until);
        while step(cluster, &mut fate_of) {}
    }
}

/// Returns whether anything happened.
fn step(cluster: &mut Cluster, fate_of: &mut impl FnMut(NodeId, &Body) -> Fate) -> bool {
    let mut is_busy = cluster.can(Step::BrokenLink);
    cluster.run(Step::BrokenLink);
    for link in cluster.busy_links() {
        let fate = match cluster.peek(link) {
            Some(PeerMessage::Raft(Message { body, .. })) => fate_of(link.to, &body),
            _ => Fate::Arrives,
        };
        match fate {
            Fate::Arrives => cluster.deliver(link),
            Fate::Lost => cluster.lose(link),
            Fate::Waits => continue,
        }
        is_busy = true;
    }
    for id in cluster.ids() {
        for step in [Step::DiskJobs(id), Step::DiskReport(id), Step::SnapshotJob(id), Step::SnapshotReport(id)] {
            if cluster.can(step) {
                cluster.run(step);
                is_busy = true;
            }
        }
    }
    is_busy
}

fn has_chunk(body: &Body) -> bool {
    matches!(body, Body::InstallSnapshot { data, .. } if !data.is_empty())
}

fn chunks_sent(cluster: &Cluster) -> usize {
    let is_chunk =
        |message: &PeerMessage| matches!(message, PeerMessage::Raft(Message { body, .. }) if has_chunk(body));
    cluster.program.sent.iter().filter(|(.., message)| is_chunk(message)).count()
}

/// n1 leads, and `behind` has just started and needs a snapshot of about ten chunks.
fn cluster_with_a_snapshot_for(behind: NodeId) -> Cluster {
    let mut cluster = Cluster::stopped(3, 8);
    cluster.config.snapshot_threshold_bytes = 2_000;
    cluster.start_all();
    cluster.settle();
    let request = cluster.transfer(cluster.leader(), Some(n(1)));
    cluster.wait_for_answer(request);
    cluster.settle();
    cluster.crash(behind);
    (0..900).for_each(|_| _ = cluster.propose(n(1)));
    cluster.run_for(Duration::from_secs(8));
    cluster.program.sent.clear();
    cluster.start(behind);
    cluster
}

#[test]
fn a_follower_is_sent_several_chunks_at_once() {
    let mut cluster = cluster_with_a_snapshot_for(n(3));
    run_for(&mut cluster, Duration::from_secs(5), |_, body| if has_chunk(body) { Fate::Waits } else { Fate::Arrives });
    let in_flight = chunks_sent(&cluster);

    cluster.wait_until_caught_up(n(3));
    let chunks = chunks_sent(&cluster);
    assert!(chunks > 5, "{chunks}");
    assert_eq!(in_flight, chunks);
}

#[test]
fn a_slow_transfer_shows_its_progress_on_both_sides() {
    let mut cluster = cluster_with_a_snapshot_for(n(3));
    let mut reported = Vec::new();
    for _ in 0..6 {
        let mut has_room = true;
        let one_chunk = |_, body: &Body| {
            if !has_chunk(body) || std::mem::take(&mut has_room) { Fate::Arrives } else { Fate::Waits }
        };
        run_for(&mut cluster, Duration::from_secs(1), one_chunk);
        reported.extend(
            cluster.replica(n(1)).catching_up().iter().map(|member| (member.id, member.snapshot_bytes.unwrap())),
        );
    }
    let (id, (stored_bytes, size_bytes)) = *reported.last().unwrap();
    assert_eq!((id, stored_bytes), (n(3), 6 * 700));
    assert!(size_bytes > stored_bytes && reported.len() > 3 && reported.is_sorted(), "{reported:?}");
    assert!(cluster.logged(n(1)).contains("n3 has been catching up for 3 s: it has "), "{}", cluster.logged(n(1)));
    assert!(cluster.logged(n(3)).contains("receiving the leader's snapshot at "), "{}", cluster.logged(n(3)));

    cluster.run_for(Duration::from_secs(3));
    assert_eq!(cluster.replica(n(1)).catching_up(), []);
    assert!(cluster.logged(n(1)).contains("n3 has caught up after "), "{}", cluster.logged(n(1)));
}

#[test]
fn a_new_leader_claims_nothing_about_the_log_of_a_member_that_has_not_replied() {
    let mut cluster = Cluster::stopped(3, 8);
    cluster.config.election_timeout_min = Duration::from_secs(3);
    cluster.config.election_timeout_max = Duration::from_secs(6);
    cluster.start_all();
    cluster.run_for(Duration::from_secs(20));

    let old = cluster.leader();
    cluster.crash(old);
    for _ in 0..200 {
        cluster.run_for(Duration::from_millis(100));
        for id in cluster.ids().into_iter().filter(|id| *id != old) {
            assert_eq!(cluster.replica(id).catching_up(), []);
        }
    }
    assert_ne!(cluster.leader(), old);
}

/// Loses the messages that have a command of more than a kilobyte.
fn drop_large(_: NodeId, body: &Body) -> Fate {
    let is_large =
        matches!(body, Body::AppendEntries { entries, .. } if entries.iter().any(|entry| entry.size_bytes() > 1_000));
    if is_large { Fate::Lost } else { Fate::Arrives }
}

#[test]
fn a_leader_whose_entries_are_lost_says_so_and_is_replaced() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [follower, _]) = (cluster.leader(), followers(&cluster));
    cluster.propose_padded(leader, Duration::from_secs(5), 2_000);
    cluster.flush(leader);
    run_for(&mut cluster, Duration::from_secs(2), drop_large);
    assert_ne!(cluster.leader(), leader);
    let warning = format!("{follower} gets heartbeats, but entries to it are lost");
    assert!(cluster.logged(leader).contains(&warning), "{}", cluster.logged(leader));

    let request = cluster.propose(follower);
    run_for(&mut cluster, Duration::from_secs(1), drop_large);
    assert!(matches!(cluster.answer(request), Some(Answer::Applied(_))));
}

/// One follower is down, so no other leader is possible. The other learns of the entry that it lacks from a comparison of states.
#[test]
fn leader_and_follower_report_that_nothing_commits() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [follower, down]) = (cluster.leader(), followers(&cluster));
    let are_stalled = |cluster: &Cluster| [leader, follower].map(|id| cluster.replica(id).commit_stall().is_some());
    cluster.crash(down);
    cluster.run_for(Duration::from_secs(30));
    assert_eq!(are_stalled(&cluster), [false, false], "an idle cluster commits nothing either");

    cluster.propose_padded(leader, Duration::from_secs(5), 2_000);
    cluster.flush(leader);
    run_for(&mut cluster, Duration::from_secs(4), drop_large);
    assert_eq!(are_stalled(&cluster), [false, false]);
    run_for(&mut cluster, Duration::from_secs(13), drop_large);
    assert_eq!((cluster.leader(), are_stalled(&cluster)), (leader, [true, true]));

    cluster.run_for(Duration::from_millis(500));
    assert_eq!(are_stalled(&cluster), [false, false]);
}
