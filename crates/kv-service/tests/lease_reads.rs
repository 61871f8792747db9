//! Lease reads (`--read lease`) on a server without sockets and with a manual clock.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test that fails may panic")]

use std::time::Duration;

use bytes::Bytes;
use kv_service::{ClientService, KvMachine, ServiceLimits};
use kv_store::Query;
use kv_store::api::{Consistency, Request, RequestBody};
use raft_core::{ClusterId, Configuration, DiskId, Instant, Member, NodeId};
use raft_net::{Frame, FrameKind};
use raft_node::{Actions, ConnectionId, DiskQueue, NodeConfig, Randomness, RecoveredServer, Server};
use raft_storage::{Formation, MemDisk, Options, Storage};

const LEASE: Duration = Duration::from_secs(1);

struct Lone {
    server: Server<KvMachine, ClientService>,
    storage: Storage<MemDisk>,
    queue: DiskQueue,
    now: Instant,
}

fn numbers(mut last: u128) -> impl FnMut() -> u128 + Send {
    move || {
        last += 1;
        last
    }
}

impl Lone {
    /// Starts the leader of a single-node cluster, which has a lease.
    fn leading() -> Self {
        let id = NodeId::new(1).unwrap();
        let disk = MemDisk::new();
        let options = Options { random: Box::new(numbers(10)), ..Options::new(id) };
        let (mut storage, _) = Storage::open(disk.clone(), options).unwrap();
        let member = Member { disk: DiskId(11), address: "a:1".to_owned() };
        let configuration = Configuration::of_voters([(id, member)]);
        storage.write_formation(Formation { cluster: ClusterId(7), configuration, formed: true }).unwrap();
        drop(storage);

        let config = NodeConfig { read_lease: Some(LEASE), ..NodeConfig::new(id, "", "a:1".to_owned()) };
        let randomness = Randomness { seed: 1, ids: Box::new(numbers(100)) };
        let service = ClientService::new(ServiceLimits::default());
        let recovered = Server::recover(&config, disk, randomness, KvMachine::new(), service).unwrap();
        let RecoveredServer { storage, server, .. } = recovered;
        let queue = DiskQueue::new(&storage);
        let mut lone = Self { server, storage, queue, now: Instant(0) };
        while lone.server.replica().lease(lone.now).is_none() {
            lone.now = lone.server.next_wakeup().max(lone.now);
            lone.server.tick(lone.now, &mut numbers(1_000));
            lone.settle();
        }
        lone
    }

    /// Executes its actions, and counts the responses.
    fn settle(&mut self) -> usize {
        let mut replies = 0;
        loop {
            let Actions { jobs, replies: replied, .. } = self.server.flush(self.now);
            replies += replied.frames.len();
            if jobs.is_empty() {
                return replies;
            }
            for done in self.queue.run_jobs(&mut self.storage, jobs).unwrap() {
                self.server.handle_disk(self.now, done);
            }
        }
    }

    fn ask(&mut self) {
        let query = Query::Get { key: Bytes::from_static(b"k") };
        let body = RequestBody::Read { query, consistency: Consistency::Lease };
        let request = Request { id: 1, timeout_ms: 60_000, body };
        let frame = Frame::new(FrameKind::Request, &request, Bytes::new());
        self.server.handle_frame(self.now, ConnectionId(1), frame);
    }

    /// The number of reads that were confirmed by a majority.
    fn rounds(&self) -> u64 {
        self.server.replica().counters().reads
    }
}

/// A process may be paused right after it has read the value, long enough for others to elect a leader and to write. So
/// the lease is checked with a clock that is read afterwards.
#[test]
fn a_paused_server_does_not_answer_by_an_expired_lease() {
    let mut lone = Lone::leading();
    lone.ask();
    assert_eq!((lone.settle(), lone.rounds()), (1, 0), "a valid lease needs no majority");

    lone.ask();
    lone.now = lone.now.after(2 * LEASE);
    assert_eq!((lone.settle(), lone.rounds()), (1, 1), "the lease had expired before the response was sent");
}

/// Under load every iteration commits something, before a read and after it.
#[test]
fn a_commit_in_the_same_iteration_does_not_send_lease_reads_to_the_majority() {
    let mut lone = Lone::leading();
    lone.now = lone.now.after(LEASE * 3 / 4);
    lone.ask();
    // In the same iteration the leader writes an entry that extends its lease.
    let Actions { jobs, replies, .. } = lone.server.flush(lone.now);
    assert_eq!((replies.frames.len(), jobs.len()), (1, 1));
    lone.ask();
    for done in lone.queue.run_jobs(&mut lone.storage, jobs).unwrap() {
        lone.server.handle_disk(lone.now, done);
    }
    lone.ask();
    assert_eq!((lone.settle(), lone.rounds()), (2, 0));
}
