//! A program that drives its servers with the methods of earlier releases gets what it got from them.
#![cfg_attr(clippy, allow(deprecated, reason = "it tests the methods of earlier releases"))]

use std::time::Duration;

use raft_core::{ClusterId, Instant};
use raft_net::LinkKind;
use raft_node::testing::rig::Probe;
use raft_node::{
    Actions, Answer, DiskQueue, Failure, MemberRequest, NodeConfig, PeerIdentity, Randomness, RecoveredServer, Server,
    Serves, Waiter,
};
use raft_storage::{MIN_SEGMENT_BYTES, MemDisk, Options, Storage};

use crate::cluster::n;
use crate::machine::{List, command};

const CLUSTER: u128 = 77;
const NEVER: Instant = Instant(u64::MAX);

struct Driver {
    nodes: Vec<RecoveredServer<MemDisk, List, Probe>>,
    disks: Vec<MemDisk>,
    now: Instant,
}

impl Driver {
    fn start(count: usize) -> Self {
        let addresses: Vec<String> = (1..=count).map(|id| format!("host{id}:1")).collect();
        let mut driver = Self { nodes: Vec::new(), disks: Vec::new(), now: Instant(0) };

        for id in 1..=count as u64 {
            let mut config = NodeConfig::member(id, &addresses, "").unwrap();
            config.segment_size_bytes = MIN_SEGMENT_BYTES;

            let randomness = Randomness { seed: id, ids: Options::new(config.id).random };
            let disk = MemDisk::new();
            driver.disks.push(disk.clone());
            let recovered = Server::recover(&config, disk, randomness, List::default(), Probe::default());
            driver.nodes.push(recovered.unwrap());
        }

        for from in 0..count {
            for to in (0..count).filter(|to| *to != from) {
                driver.connect(from, to);
            }
        }
        driver
    }

    fn identity(&self, node: usize) -> PeerIdentity {
        let RecoveredServer { server, storage, .. } = &self.nodes[node];
        PeerIdentity { id: server.replica().id(), disk: storage.identity().disk, incarnation: storage.incarnation() }
    }

    fn connect(&mut self, from: usize, to: usize) {
        let peer = self.identity(to).id;
        let [ours, theirs] =
            [from, to].map(|node| self.nodes[node].server.view(self.identity(node).disk, String::new()));

        for link in [LinkKind::Control, LinkKind::Bulk] {
            let welcome = theirs.admit(&ours.hello(peer, link), Serves { clients: true, peers: true }).unwrap();
            self.nodes[from].server.handle_link_up(self.now, peer, link, welcome);
        }
    }

    fn run_for_ms(&mut self, milliseconds: u64) {
        for _ in 0..milliseconds {
            self.now = self.now.after(Duration::from_millis(1));
            for node in 0..self.nodes.len() {
                self.turn(node);
            }
        }
    }

    fn turn(&mut self, node: usize) {
        let from = self.identity(node);
        let RecoveredServer { server, storage, .. } = &mut self.nodes[node];

        server.tick(self.now, &mut || CLUSTER);
        let Actions { messages, jobs, .. } = server.flush(self.now);

        for done in DiskQueue::new(storage).run_jobs(storage, jobs).unwrap() {
            server.handle_disk(self.now, done);
        }
        for (to, message) in messages {
            self.nodes[to.as_u64() as usize - 1].server.handle_peer(self.now, from, message, &mut || CLUSTER);
        }
    }

    fn leader(&mut self) -> &mut Server<List, Probe> {
        let leader = self.nodes[0].server.replica().leader().unwrap();
        &mut self.nodes[leader.as_u64() as usize - 1].server
    }

    fn take_answers(&mut self) -> Vec<(u64, Answer)> {
        self.run_for_ms(50);
        self.leader().with_service(|probe, _| std::mem::take(&mut probe.answers))
    }

    fn move_first_member(&mut self, address: &str) -> Vec<(u64, Answer)> {
        let now = self.now;
        let change = MemberRequest::Add { id: self.identity(0).id, address: address.to_owned(), becomes_voter: false };

        self.leader().replica_mut().change_membership(now, Waiter::Service(1), change, NEVER);
        self.take_answers()
    }
}

#[test]
fn its_cluster_forms_with_the_drawn_id_and_replicates() {
    let mut driver = Driver::start(3);
    driver.run_for_ms(1_000);

    driver.leader().replica_mut().propose(Waiter::Service(1), command(5), NEVER);
    assert!(matches!(driver.take_answers()[..], [(1, Answer::Applied(_))]));

    for node in &driver.nodes {
        assert_eq!(node.server.replica().cluster(), Some(ClusterId(CLUSTER)));
        assert_eq!(node.server.replica().machine().numbers, [5]);
    }
}

#[test]
fn its_votes_are_stored_with_the_disk_of_their_candidate() {
    let mut driver = Driver::start(2);
    driver.run_for_ms(1_000);
    let raft = driver.leader().replica().raft().unwrap();
    let (leader, term) = (raft.id(), raft.term());
    let leader_disk = driver.identity(leader.as_u64() as usize - 1).disk;

    drop(driver.nodes);
    for (id, disk) in (1..).zip(driver.disks) {
        let (storage, _) = Storage::open(disk, Options::new(n(id))).unwrap();
        assert_eq!(storage.voted_disks().of(term), Some(leader_disk));
    }
}

#[test]
fn it_gets_inquiries_only_after_it_has_enabled_them() {
    let mut driver = Driver::start(3);
    driver.run_for_ms(1_000);

    assert!(matches!(driver.move_first_member("unchecked:1")[..], [(1, Answer::Members(_))]));
    assert_eq!(driver.leader().take_inquiries(), []);

    driver.leader().make_inquiries();
    assert_eq!(driver.move_first_member("checked:1"), []);
    assert!(driver.leader().take_inquiries().iter().any(|inquiry| inquiry.address == "checked:1"));
}

#[test]
fn its_lone_server_waits_for_no_claims() {
    let mut driver = Driver::start(1);
    driver.run_for_ms(5);

    assert_eq!(driver.nodes[0].server.replica().cluster(), Some(ClusterId(CLUSTER)));
}

#[test]
fn it_decides_when_a_stop_ends() {
    let mut driver = Driver::start(1);
    driver.run_for_ms(1_000);

    let now = driver.now;
    driver.leader().replica_mut().read_local(Waiter::Service(1), u64::MAX, NEVER);
    driver.leader().stop(now);
    driver.run_for_ms(4_000);
    assert!(!driver.leader().is_drained());

    driver.leader().abandon_requests();
    assert_eq!(driver.take_answers(), [(1, Answer::Failed(Failure::Timeout))]);
}
