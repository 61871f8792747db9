//! Disks that have lost acknowledged entries (CTRL, FAST'18). A leader restores them; without one, the servers repair
//! each other's logs.

use std::time::Duration;

use raft_core::{LogIndex, NodeId, RoleName};
use raft_node::{Answer, NodeEvent};
use raft_replica::messages::peer::PeerMessage;
use raft_storage::Disk as _;

use crate::cluster::{Cluster, Step, WithLists, n};

const SECTOR: usize = 512;

/// Three stopped servers whose disks all hold the same log of many entries in several segments.
fn stopped_after_writes(seed: u64) -> (Cluster, usize) {
    let mut cluster = Cluster::formed(3, seed);
    cluster.write(60);
    cluster.settle();
    let count = cluster.replica(cluster.leader()).machine().numbers.len();
    for id in cluster.ids() {
        cluster.crash_keeping(id, |versions| versions);
    }
    (cluster, count)
}

/// Corrupts a batch at this fraction of the log.
fn corrupt(cluster: &mut Cluster, id: NodeId, part: f64) {
    corrupt_next_to(cluster, id, part, 0);
}

/// Corrupts the batch that is `later` batches after that.
fn corrupt_next_to(cluster: &mut Cluster, id: NodeId, part: f64, later: usize) {
    corrupt_batch(cluster, id, |count| (count as f64 * part) as usize + later);
}

/// Corrupts the batch that `choose` returns, given their number.
fn corrupt_batch(cluster: &mut Cluster, id: NodeId, choose: impl FnOnce(usize) -> usize) {
    let disk = &cluster.server(id).disk;
    let mut names = disk.list().unwrap();
    names.retain(|name| name.starts_with("log-"));
    names.sort();
    let batches: Vec<(String, usize)> = names
        .iter()
        .flat_map(|name| {
            let bytes = disk.contents(name).unwrap();
            let begins = |at: &usize| bytes[at * SECTOR..][..16] == bytes[40..56];
            (1..bytes.len() / SECTOR).filter(begins).map(|at| (name.clone(), at)).collect::<Vec<_>>()
        })
        .collect();
    let (name, sector) = &batches[choose(batches.len())];
    let mut bytes = disk.contents(name).unwrap();
    bytes[sector * SECTOR + 60] ^= 4;
    disk.set_contents(name, bytes);
}

/// Whether a server has applied all `count` commands.
fn has_all(cluster: &Cluster, id: NodeId, count: usize) -> bool {
    cluster.replica(id).machine().numbers.len() == count
}

/// Checks that these servers apply all `count` commands.
fn assert_repaired(cluster: &mut Cluster, ids: &[NodeId], count: usize) {
    let are_whole = cluster.run_until(|cluster| ids.iter().all(|id| has_all(cluster, *id, count)));
    let logged = || ids.iter().map(|id| format!("{id}:\n{}\n", cluster.logged(*id))).collect::<String>();
    assert!(are_whole, "{}", logged());
}

#[test]
fn leader_restores_the_entries_that_one_disk_has_lost() {
    for part in [0.1, 0.5, 0.9] {
        let (mut cluster, count) = stopped_after_writes(3);
        corrupt(&mut cluster, n(2), part);
        cluster.start(n(2));
        assert!(cluster.replica(n(2)).is_recovering());
        assert!(cluster.replica(n(2)).raft().unwrap().log().last_index() < LogIndex(60));
        cluster.start_all();
        assert!(cluster.run_until(|cluster| !cluster.replica(n(2)).is_recovering()), "{}", cluster.logged(n(2)));
        assert!(cluster.run_until(|cluster| has_all(cluster, n(2), count)));
        assert_ne!(cluster.leader(), n(2), "it could not campaign");
    }
}

/// n1 is lost. n2 and n3 miss different entries, but together they have all.
#[test]
fn two_servers_with_different_missing_entries_repair_each_other() {
    for (of_2, of_3) in [(0.2, 0.7), (0.7, 0.2), (0.5, 0.55)] {
        let (mut cluster, count) = stopped_after_writes(4);
        corrupt(&mut cluster, n(2), of_2);
        corrupt(&mut cluster, n(3), of_3);
        cluster.start(n(2));
        cluster.run_for(Duration::from_secs(5));
        assert!(cluster.replica(n(2)).is_recovering() && cluster.agreed_leader().is_none(), "it does not guess");
        cluster.start(n(3));
        assert!(
            cluster.run_until(|cluster| cluster.agreed_leader().is_some()),
            "{}\n{}",
            cluster.logged(n(2)),
            cluster.logged(n(3))
        );
        assert_repaired(&mut cluster, &[n(2), n(3)], count);
    }
}

/// The two servers miss neighbouring entries, so none has them side by side. Within a term that is not needed, as the
/// leader appended one after the other. (Seed 11003509 of the simulator: one of two servers had lost 317@15, the other
/// 318@15, and both kept asking for the entries before 318@15.)
#[test]
fn two_servers_with_neighbouring_missing_entries_repair_each_other() {
    for later in 1..=4 {
        for (first, second) in [(2, 3), (3, 2)] {
            let (mut cluster, count) = stopped_after_writes(4);
            corrupt(&mut cluster, n(first), 0.5);
            corrupt_next_to(&mut cluster, n(second), 0.5, later);
            cluster.start(n(2));
            cluster.start(n(3));
            assert_repaired(&mut cluster, &[n(2), n(3)], count);
        }
    }
}

/// n1 is lost. The entries that n3 misses are part of a snapshot on n2, so only a leader can send them. n3 misses too
/// much to lead, and n2 misses the last entry that n3 may have acknowledged. (Seed 11015330 of the simulator: n3 kept
/// denying n2 its vote.)
#[test]
fn server_with_a_whole_log_gets_the_entry_it_needs_to_lead() {
    let mut cluster = Cluster::stopped(3, 9);
    cluster.start(n(3));
    cluster.config.snapshot_threshold_bytes = 1_000;
    cluster.start_all();
    cluster.settle();
    while cluster.leader() != n(3) {
        let leader = cluster.leader();
        cluster.crash(leader);
        assert!(cluster.run_until(|cluster| cluster.agreed_leader().is_some_and(|now| now != leader)));
        cluster.start(leader);
        cluster.settle();
    }
    for _ in 0..60 {
        let request = cluster.propose(n(3));
        assert!(matches!(cluster.wait_for_answer(request), Answer::Applied(_)));
    }
    cluster.run_for(Duration::from_secs(1));
    cluster.crash(n(1));
    cluster.crash(n(2));
    let count = cluster.replica(n(3)).machine().numbers.len() + 1;
    cluster.propose(n(3));
    cluster.run_for(Duration::from_millis(100));
    cluster.crash(n(3));
    corrupt(&mut cluster, n(3), 0.1);
    cluster.start(n(2));
    cluster.start(n(3));
    assert!(cluster.replica(n(3)).is_recovering() && !cluster.replica(n(2)).is_recovering());
    assert_repaired(&mut cluster, &[n(2), n(3)], count);
}

/// n3 has lost its second-to-last entry, which n2 has as part of a snapshot. n2 has lost the following ones: the last
/// entry of n3, and others that only n2 had. Only n2 can lead, and needs n3's last entry for that. (Seed 4726 of the
/// simulator: both kept asking for entries that no server had.)
#[test]
fn recovering_candidate_appends_entries_that_follow_its_log() {
    let mut cluster = Cluster::stopped(3, 9);
    cluster.start(n(1));
    cluster.start(n(3));
    // The 30 writes trigger a snapshot when they pause, and the few that follow do not.
    cluster.config.snapshot_threshold_bytes = 60_000;
    cluster.start(n(2));
    cluster.settle();
    if cluster.leader() != n(2) {
        let request = cluster.transfer(n(2), Some(n(2)));
        cluster.wait_for_answer(request);
        cluster.settle();
    }
    cluster.crash(n(1));
    cluster.write(30);
    cluster.run_for(Duration::from_secs(10));
    let taken = [n(2), n(3)].map(|id| cluster.replica(id).status().counters.snapshots_taken);
    assert_eq!(taken, [1, 0]);
    cluster.write(1);
    cluster.run_for(Duration::from_millis(50));
    let count = cluster.replica(n(3)).machine().numbers.len();
    cluster.crash_keeping(n(3), |versions| versions);
    for _ in 0..3 {
        cluster.propose(n(2));
        cluster.run_for(Duration::from_millis(10));
    }
    cluster.crash_keeping(n(2), |versions| versions);
    corrupt_batch(&mut cluster, n(3), |count| count - 2);
    for from_end in 3..=5 {
        corrupt_batch(&mut cluster, n(2), |count| count - from_end);
    }
    cluster.start_all();
    assert!(cluster.replica(n(2)).is_recovering() && cluster.replica(n(3)).is_recovering());
    assert_repaired(&mut cluster, &[n(1), n(2), n(3)], count);
}

/// n3 has lost the entry after n2's last one, and n1 is down, so no leader can be elected. n3 sends n2 its entries
/// behind the gap once, not with each vote.
#[test]
fn entries_that_do_not_help_a_candidate_are_sent_once() {
    let mut sent_counts = Vec::new();
    for batch in 0..6 {
        let mut cluster = Cluster::formed(3, 10);
        cluster.crash(n(2));
        assert!(cluster.run_until(|cluster| cluster.agreed_leader().is_some_and(|leader| leader != n(2))));
        cluster.write(60);
        cluster.run_for(Duration::from_secs(1));
        for id in [n(1), n(3)] {
            cluster.crash_keeping(id, |versions| versions);
        }
        corrupt_next_to(&mut cluster, n(3), 0.0, batch);
        cluster.start(n(2));
        cluster.start(n(3));
        cluster.program.sent.clear();
        cluster.run_for(Duration::from_secs(10));
        if cluster.agreed_leader().is_some() {
            // n2 had that entry.
            continue;
        }
        let has_many_entries =
            |message: &PeerMessage| matches!(message, PeerMessage::Before { entries } if entries.len() > 1);
        sent_counts.push(
            cluster.program.sent.iter().filter(|(_, to, message)| *to == n(2) && has_many_entries(message)).count(),
        );
    }
    assert_eq!(sent_counts.iter().max(), Some(&1), "{sent_counts:?}");
}

/// Two successive leaders have each written entries that reached no other server, and have lost one of them. None was
/// committed, but neither server can know that by itself. (Seed 14004472 of the simulator: they waited for an
/// operator.)
#[test]
fn lost_entries_that_were_never_replicated_do_not_block_an_election() {
    let mut cluster = Cluster::formed(3, 11);
    cluster.write(20);
    cluster.settle();
    let count = cluster.replica(cluster.leader()).machine().numbers.len();
    let mut leaders = Vec::new();
    for _ in 0..2 {
        let leader = cluster.leader();
        cluster.isolate(leader);
        for _ in 0..10 {
            cluster.propose(leader);
            cluster.run_for(Duration::from_millis(5));
        }
        cluster.crash_keeping(leader, |versions| versions);
        leaders.push(leader);
        cluster.heal();
        cluster.run_until(|cluster| cluster.agreed_leader().is_some_and(|now| now != leader));
    }
    let third = cluster.ids().into_iter().find(|id| !leaders.contains(id)).unwrap();
    cluster.crash_keeping(third, |versions| versions);
    for leader in &leaders {
        corrupt(&mut cluster, *leader, 0.85);
        cluster.start(*leader);
        assert!(cluster.replica(*leader).is_recovering());
    }
    cluster.start(third);
    let elected = cluster.run_until(|cluster| cluster.agreed_leader().is_some());
    assert!(elected, "{}", cluster.logged(third));
    assert!(cluster.run_until(|cluster| cluster.ids().iter().all(|id| !cluster.replica(*id).is_recovering())));
    assert!(cluster.replica(third).machine().numbers.len() >= count);
}

/// The missing entries do not fit into one message.
#[test]
fn two_servers_repair_logs_that_exceed_one_message() {
    let mut cluster = Cluster::formed(3, 4);
    for _ in 0..60 {
        let leader = cluster.leader();
        let requests: Vec<_> = (0..200).map(|_| cluster.propose(leader)).collect();
        assert!(requests.into_iter().all(|request| matches!(cluster.wait_for_answer(request), Answer::Applied(_))));
    }
    cluster.settle();
    let count = cluster.replica(cluster.leader()).machine().numbers.len();
    for id in cluster.ids() {
        cluster.crash_keeping(id, |versions| versions);
    }
    corrupt(&mut cluster, n(2), 0.1);
    corrupt(&mut cluster, n(3), 0.9);
    cluster.start(n(2));
    cluster.start(n(3));
    assert_repaired(&mut cluster, &[n(2), n(3)], count);
}

/// A whole segment is lost, and with it the number of its entries. So the server votes conditionally.
#[test]
fn server_that_lost_an_unknown_number_of_entries_votes_conditionally() {
    let (mut cluster, count) = stopped_after_writes(7);
    let disk = &cluster.server(n(2)).disk;
    let last = disk.list().unwrap().into_iter().filter(|name| name.starts_with("log-")).max().unwrap();
    disk.remove_durably(&last);
    cluster.start(n(2));
    cluster.start(n(3));
    cluster.run_for(Duration::from_secs(10));
    assert!(cluster.agreed_leader().is_none(), "n2 may have acknowledged more than n3 has");
    let is_conditional_vote = |message: &PeerMessage| message.to_string().contains("granted conditionally");
    assert!(
        cluster.program.sent.iter().any(|(from, _, message)| *from == n(2) && is_conditional_vote(message)),
        "{:?}",
        cluster.program.sent.last()
    );
    cluster.start(n(1));
    let ids = cluster.ids();
    assert_repaired(&mut cluster, &ids, count);
}

/// No server has the entry that both miss, so they wait.
#[test]
fn no_leader_is_elected_while_a_majority_misses_the_same_entry() {
    let (mut cluster, count) = stopped_after_writes(5);
    corrupt(&mut cluster, n(2), 0.5);
    corrupt(&mut cluster, n(3), 0.5);
    cluster.start(n(2));
    cluster.start(n(3));
    cluster.run_for(Duration::from_secs(20));
    for id in [n(2), n(3)] {
        let status = cluster.replica(id).status();
        assert!(status.floor.is_some() && status.role == Some(RoleName::Follower));
    }
    // The third server has all entries.
    cluster.start(n(1));
    let ids = cluster.ids();
    assert_repaired(&mut cluster, &ids, count);
}

/// How often scrubbing has found corruption on a server's disk.
fn corruption_found(cluster: &Cluster, id: NodeId) -> usize {
    cluster.servers[&id].events.iter().filter(|event| matches!(event, NodeEvent::DamageFound { .. })).count()
}

/// Scrubbing repairs the log and the snapshot of a running server, before a restart finds them corrupt.
#[test]
fn scrubbing_repairs_corruption_while_the_server_runs() {
    let mut cluster = Cluster::stopped(3, 6);
    (cluster.config.scrub_interval, cluster.config.snapshot_threshold_bytes) = (Duration::from_secs(2), 1_000);
    cluster.start_all();
    assert!(cluster.run_until(|cluster| cluster.agreed_leader().is_some()));
    cluster.write(60);
    // Snapshots compact the log first; after that there are no writes.
    cluster.run_for(Duration::from_secs(1));
    let disk = cluster.server(n(2)).disk.clone();
    for prefix in ["log-", "snapshot-"] {
        let mut names = disk.list().unwrap();
        names.retain(|name| name.starts_with(prefix));
        names.sort();
        disk.flip_bits(&names[0], 600, 1);
        let before = corruption_found(&cluster, n(2));
        assert!(
            cluster.run_until(|cluster| corruption_found(cluster, n(2)) > before),
            "{names:?} {}",
            cluster.logged(n(2))
        );
        cluster.run_for(Duration::from_secs(1));
        cluster.crash(n(2));
        cluster.start(n(2));
        assert!(!cluster.replica(n(2)).is_recovering());
        assert_eq!(corruption_found(&cluster, n(2)), before + 1, "the restart finds none: {}", cluster.logged(n(2)));
    }
}

/// There is no snapshot yet, so after the restart the server needs the whole log.
#[test]
fn corrupt_log_is_rewritten_with_all_its_entries() {
    let mut cluster = Cluster::stopped(3, 11);
    cluster.config.scrub_interval = Duration::from_secs(2);
    cluster.start_all();
    assert!(cluster.run_until(|cluster| cluster.agreed_leader().is_some()));
    cluster.write(20);
    cluster.run_for(Duration::from_secs(1));
    let end = |cluster: &Cluster| cluster.replica(n(2)).raft().unwrap().log().last_position();
    let had = end(&cluster);
    cluster.server(n(2)).disk.flip_bits("log-00000000000000000001", 600, 1);
    assert!(cluster.run_until(|cluster| corruption_found(cluster, n(2)) > 0));
    cluster.run_for(Duration::from_secs(1));
    cluster.crash(n(2));
    cluster.start(n(2));
    assert_eq!(end(&cluster), had, "{}", cluster.logged(n(2)));
}

/// The disk must get the write of a new entry before the job that rewrites the log with it. (Seed 2790 of the simulator.)
#[test]
fn corrupt_log_is_rewritten_while_its_leader_appends() {
    let mut cluster = Cluster::stopped(1, 11);
    cluster.config.scrub_interval = Duration::from_secs(2);
    cluster.start_all();
    cluster.settle();
    cluster.write(20);
    cluster.server(n(1)).disk.flip_bits("log-00000000000000000001", 600, 1);
    let limit = cluster.now.after(Duration::from_secs(60));
    while corruption_found(&cluster, n(1)) == 0 {
        assert!(cluster.now < limit, "{}", cluster.logged(n(1)));
        cluster.pass_time_to(limit);
        if cluster.can(Step::SnapshotJob(n(1))) {
            cluster.run(Step::SnapshotJob(n(1)));
            cluster.propose_unflushed(n(1), Duration::from_secs(5));
            cluster.run(Step::SnapshotReport(n(1)));
        }
        cluster.drain();
    }
    let end = |cluster: &Cluster| cluster.replica(n(1)).raft().unwrap().log().last_index();
    let had = end(&cluster);
    cluster.crash(n(1));
    cluster.start(n(1));
    assert!(end(&cluster) >= had, "{}", cluster.logged(n(1)));
}

/// A leader's snapshot is corrupt, and the next scrub is an hour away. The follower that rejects it makes the leader
/// scrub at once, and then gets the new snapshot. (Seed 11003666 of the simulator: the leader took a new snapshot, but
/// kept sending the old one.)
#[test]
fn rejected_snapshot_is_scrubbed_and_replaced() {
    let mut cluster = Cluster::stopped(3, 8);
    cluster.config.snapshot_threshold_bytes = 1_000;
    cluster.start_all();
    assert!(cluster.run_until(|cluster| cluster.agreed_leader().is_some()));
    let behind = cluster.follower();
    cluster.crash(behind);
    cluster.write(60);
    cluster.run_for(Duration::from_secs(1));
    let leader = cluster.leader();
    let disk = cluster.server(leader).disk.clone();
    let snapshot = disk.list().unwrap().into_iter().filter(|name| name.starts_with("snapshot-")).max().unwrap();
    let size_bytes = disk.contents(&snapshot).unwrap().len();
    disk.flip_bits(&snapshot, size_bytes - 40, 1);
    let count = cluster.replica(leader).machine().numbers.len();
    cluster.start(behind);
    assert!(cluster.run_until(|cluster| has_all(cluster, behind, count)), "{}", cluster.logged(behind));
    assert!(corruption_found(&cluster, leader) > 0, "{}", cluster.logged(leader));
}
