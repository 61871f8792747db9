//! Full disks: new commands are rejected with the reason, accepted ones are completed, reads are served, and
//! writes resume once there is space.

use std::time::Duration;

use raft_core::{Entry, LogIndex, LogPosition, NodeId, Payload, Term, Write, WriteNumber};
use raft_node::{Answer, Failure};
use raft_replica::disk::jobs::{DiskCompletion, DiskJob, SnapshotDone};
use raft_replica::disk::queue::DiskQueue;
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica::{Completion, PeerEvent};
use raft_storage::{Disk as _, MIN_SEGMENT_BYTES, MemDisk, Options, Storage};

use crate::cluster::{Cluster, TIMEOUT, WithLists, n};
use crate::cluster::{applied_at, followers};

const REFUSED: Answer = Answer::Failed(Failure::NoSpace);

/// Writes until the disks of `full` are reported as full. Returns how many commands are applied by then.
fn fill(cluster: &mut Cluster, full: &[NodeId]) -> u64 {
    full.iter().for_each(|&id| cluster.fill_disk(id));
    for _ in 0..100 {
        if full.iter().all(|&id| cluster.replica(id).is_disk_full()) {
            cluster.run_for(Duration::from_secs(2));
            let leader = cluster.leader();
            return cluster.replica(leader).machine().numbers.len() as u64;
        }
        let at = cluster.leader();
        cluster.propose_unflushed(at, TIMEOUT);
        cluster.flush(at);
        cluster.run_for(Duration::from_millis(20));
    }
    panic!("the disks of {full:?} are never full");
}

/// Frees space on these disks and retries. Returns how many commands are applied: those that waited for space are done.
fn free(cluster: &mut Cluster, full: &[NodeId]) -> u64 {
    for &id in full {
        cluster.free_disk(id);
        cluster.retry_waiting_jobs(id);
    }
    // Until the announcements have expired.
    cluster.run_for(Duration::from_secs(4));
    let leader = cluster.leader();
    cluster.replica(leader).machine().numbers.len() as u64
}

fn transfers_begun(cluster: &Cluster) -> u64 {
    cluster.ids().into_iter().map(|id| cluster.replica(id).status().counters.transfers_begun).sum()
}

#[test]
fn follower_with_a_full_disk_delays_no_write_and_catches_up() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [full, _]) = (cluster.leader(), followers(&cluster));
    let applied = fill(&mut cluster, &[full]);
    for more in 1..=10 {
        let request = cluster.propose(cluster.ids()[more % 3]);
        assert_eq!(applied_at(&cluster.wait_for_answer(request)), applied + more as u64);
    }
    assert_eq!((cluster.leader(), transfers_begun(&cluster)), (leader, 0));
    assert!(cluster.running(full).queue.waiting() > 0, "it does not acknowledge entries it cannot write");
    free(&mut cluster, &[full]);
    assert!(!cluster.replica(full).is_disk_full());
    let log = |id| cluster.replica(id).raft().unwrap().durable_index();
    assert_eq!(log(full), log(leader));
}

#[test]
fn leader_with_a_full_disk_transfers_leadership_and_writes_continue() {
    let mut cluster = Cluster::formed(3, 1);
    let full = cluster.leader();
    let applied = fill(&mut cluster, &[full]);
    cluster.settle();
    assert_ne!(cluster.leader(), full);
    assert_eq!(transfers_begun(&cluster), 1);
    for (more, id) in (1..).zip(cluster.ids()) {
        let request = cluster.propose(id);
        assert_eq!(applied_at(&cluster.wait_for_answer(request)), applied + more, "asked {id}");
    }
}

/// The disk has space for the log, but not for a snapshot. The leadership passes to a server whose disk has, if there
/// is one.
#[test]
fn leader_that_cannot_take_snapshots_transfers_leadership_once() {
    let mut cluster = Cluster::formed(3, 1);
    let first = cluster.leader();
    let no_snapshot = |cluster: &mut Cluster, id| {
        let not_taken = SnapshotDone::NotTaken { reason: "no space".to_owned() };
        cluster.handle(id, Completion::Snapshot(not_taken));
        cluster.run_for(Duration::from_secs(1));
        cluster.leader()
    };
    let request = cluster.propose(first);
    let second = no_snapshot(&mut cluster, first);
    applied_at(&cluster.wait_for_answer(request));
    assert_ne!(second, first);
    assert_eq!(no_snapshot(&mut cluster, first), second, "a follower's failure has no effect");
    let third = no_snapshot(&mut cluster, second);
    assert!(third != first && third != second, "each server is tried");
    assert_eq!(no_snapshot(&mut cluster, third), first);
    for _ in 0..10 {
        assert_eq!(no_snapshot(&mut cluster, first), first, "no other server could do better");
    }
}

#[test]
fn cluster_with_full_disks_serves_reads_and_keeps_its_leader() {
    let mut cluster = Cluster::formed(3, 1);
    let all = cluster.ids();
    let applied = fill(&mut cluster, &all);
    let begun = transfers_begun(&cluster);
    for _ in 0..20 {
        for &id in &all {
            let (write, read) = (cluster.propose(id), cluster.read(id));
            assert_eq!(cluster.wait_for_answer(write), REFUSED, "asked {id}");
            assert_eq!(cluster.wait_for_answer(read), Answer::ReadReady, "asked {id}");
            assert_eq!(cluster.read_result(read).len() as u64, applied);
        }
        cluster.run_for(Duration::from_secs(1));
    }
    assert!(!Failure::NoSpace.maybe_applied());
    assert_eq!(transfers_begun(&cluster), begun, "no other server could do better");
    assert!(begun <= 2, "{begun} transfers while the disks filled up");
    let applied = free(&mut cluster, &all);
    for (more, &id) in (1..).zip(&all) {
        let request = cluster.propose(id);
        assert_eq!(applied_at(&cluster.wait_for_answer(request)), applied + more, "asked {id}");
    }
}

#[test]
fn leader_rejects_commands_while_too_many_followers_have_full_disks() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    let full = followers(&cluster);
    fill(&mut cluster, &full);
    let request = cluster.propose(leader);
    assert_eq!(cluster.wait_for_answer(request), REFUSED);
    assert_eq!(transfers_begun(&cluster), 0);
    let applied = free(&mut cluster, &full[..1]);
    let request = cluster.propose(leader);
    assert_eq!(applied_at(&cluster.wait_for_answer(request)), applied + 1, "one follower is enough");
}

#[test]
fn disk_full_announcement_expires_and_counts_only_from_members() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, [one, other]) = (cluster.leader(), followers(&cluster));
    for peer in [one, other] {
        let from = cluster.running(peer).identity;
        cluster.handle(leader, PeerEvent::Message { from, message: PeerMessage::DiskFull });
    }
    let request = cluster.propose(leader);
    assert_eq!(cluster.answer(request), Some(&REFUSED));
    cluster.run_for(Duration::from_millis(2_900));
    let request = cluster.propose(leader);
    assert_eq!(cluster.answer(request), Some(&REFUSED));
    cluster.run_for(Duration::from_millis(200));
    for peer in [one, other] {
        let mut from = cluster.running(peer).identity;
        from.disk = raft_core::DiskId(77);
        cluster.handle(leader, PeerEvent::Message { from, message: PeerMessage::DiskFull });
    }
    let request = cluster.propose(leader);
    applied_at(&cluster.wait_for_answer(request));
}

#[test]
fn disk_full_announcement_keeps_its_encoding() {
    assert_eq!(PeerMessage::from_frame(PeerMessage::DiskFull.to_frame()).unwrap(), PeerMessage::DiskFull);
    assert_eq!(PeerMessage::DiskFull.to_frame().header.as_ref(), [5]);
}

// --- the queue ---------------------------------------------------------------------------------------------------

fn storage(disk: &MemDisk) -> Storage<MemDisk> {
    let mut id = 0;
    let random = move || {
        id += 1;
        id
    };
    let options = Options { segment_size_bytes: MIN_SEGMENT_BYTES, random: Box::new(random), ..Options::new(n(1)) };
    Storage::open(disk.clone(), options).unwrap().0
}

fn job(number: u64) -> DiskJob {
    let position = LogPosition::new(Term(1), LogIndex(number));
    let payload = Payload::Command(vec![7; 900].into());
    let entries = vec![Entry { position, stamp: raft_core::ClusterTime(number), payload }];
    let hard_state = Some(raft_core::HardState { term: Term(1), voted_for: None, floor: None });
    let number = WriteNumber(number);
    DiskJob::Write(Write { number, hard_state, restart_after: None, truncate_from: None, entries }, None)
}

#[test]
fn jobs_wait_for_space_in_order_and_compaction_overtakes_them() {
    let disk = MemDisk::new();
    let mut storage = storage(&disk);
    let mut queue = DiskQueue::new(&storage);
    for number in 1..=10 {
        let done = queue.run(&mut storage, vec![job(number)]).unwrap();
        assert_eq!(done, [DiskCompletion::Persisted(WriteNumber(number))]);
    }
    disk.remove_durably("ballast");
    disk.set_capacity(Some(disk.used_bytes()));
    let mut next = 11;
    while !queue.is_full() {
        queue.run(&mut storage, vec![job(next)]).unwrap();
        next += 1;
    }
    assert_eq!(queue.waiting(), 1);
    assert_eq!(queue.run(&mut storage, vec![job(next), job(next + 1)]).unwrap(), []);
    assert_eq!(queue.retry(&mut storage).unwrap(), []);
    assert_eq!(queue.waiting(), 3);
    let segments = |disk: &MemDisk| disk.list().unwrap().iter().filter(|name| name.starts_with("log-")).count();
    let before = segments(&disk);
    assert_eq!(queue.run(&mut storage, vec![DiskJob::Compact { through: LogIndex(9) }]).unwrap(), []);
    assert!(segments(&disk) < before, "compaction needs no space, and frees some");
    let done = queue.retry(&mut storage).unwrap();
    assert_eq!(done[0], DiskCompletion::Persisted(WriteNumber(next + 1)), "{done:?}");
    assert_eq!(queue.waiting(), 0);
    disk.set_capacity(None);
    queue.retry(&mut storage).unwrap();
    assert!(!queue.is_full());
}
