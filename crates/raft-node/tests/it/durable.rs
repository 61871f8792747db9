//! A machine on disk stays together with its log through power failures at any moment (ADR 0064).

use std::time::Duration;

use bytes::Bytes;
use raft_core::{Instant, NodeId};
use raft_node::testing::rig::{Probe, Program, Rig, ServerOf, Step};
use raft_node::testing::{self, Cluster, File, Host};
use raft_node::{Answer, Durable, NodeEvent};
use raft_replica::replica;
use raft_replica::replica::work::Work;
use raft_replica::server::event::Event;
use raft_replica::server::waiter::Waiter;
use redb::{BackendError, Database, StorageBackend};

use crate::cluster::{TIMEOUT, n};
use crate::ledger::{APPLIED, Bug, Ledger};
use crate::machine::command;
use crate::redb_store::{Command, Store};

#[test]
fn random_faults_never_part_the_state_from_the_log() {
    let with_hashes = |host: &Host| {
        let mut ledger = Ledger::open(host, Bug::None);
        ledger.has_hashes = true;
        Durable::new(ledger)
    };
    // `DURABLE_SEEDS=5000` makes it a long run.
    let seeds: u64 =
        std::env::var("DURABLE_SEEDS").map_or(2 * u64::from(crate::share::share(8)), |seeds| seeds.parse().unwrap());
    let without = testing::check(0..seeds / 2, Ledger::sound, command).unwrap();
    let with = testing::check(seeds / 2..seeds, with_hashes, command).unwrap();
    for coverage in [without, with] {
        assert!(coverage.commands > 20 * seeds && coverage.crashes > 5 * seeds, "{coverage:?}");
        // A single seed need not reach the average of many.
        assert!(coverage.snapshots_installed > if seeds > 2 { seeds / 2 } else { 0 }, "{coverage:?}");
    }
}

/// A follower returns after the others have compacted their logs. Then the leader exports, it imports, and all apply and take
/// checkpoints. Returns the cluster after so many steps of that, and whether the follower has caught up by then.
fn catching_up(seed: u64, steps: usize) -> (Cluster<Durable<Ledger>>, NodeId, bool) {
    let mut cluster = Cluster::new(seed, 3, Ledger::sound);
    let leader = cluster.wait_for_leader().unwrap();
    let follower = cluster.nodes().into_iter().find(|id| *id != leader).unwrap();
    cluster.crash(follower);
    for number in 0..4 {
        cluster.propose(leader, vec![number; 4_000].into()).unwrap();
    }
    cluster.restart(follower);
    for step in 0..steps {
        if step % 25 == 0 && step <= 100 {
            cluster.submit(leader, vec![step as u8; 5_000].into());
        }
        cluster.step();
    }
    let has_caught_up =
        steps > 100 && cluster.machine(follower).view().unwrap() == cluster.machine(leader).view().unwrap();
    (cluster, follower, has_caught_up)
}

#[test]
fn the_power_can_fail_after_every_step() {
    let last = (0..1_000).step_by(10).find(|steps| catching_up(0, *steps).2).expect("the follower catches up");
    for steps in (0..last + 20).step_by(crate::share::stride()) {
        for is_everywhere in [false, true] {
            let (mut cluster, follower, _) = catching_up(0, steps);
            let nodes = if is_everywhere { cluster.nodes() } else { vec![follower] };
            nodes.into_iter().for_each(|node| cluster.crash(node));
            cluster.converge().unwrap_or_else(|violation| panic!("after {steps} steps, {violation}"));
        }
    }
}

/// Gives redb a file of the test cluster.
#[derive(Debug)]
struct Simulated(File);

impl StorageBackend for Simulated {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.0.size()?)
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> Result<(), BackendError> {
        Ok(self.0.read_at(offset, buffer)?)
    }

    fn set_len(&self, size_bytes: u64) -> Result<(), BackendError> {
        Ok(self.0.set_size(size_bytes)?)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(self.0.sync()?)
    }

    fn write(&self, offset: u64, bytes: &[u8]) -> Result<(), BackendError> {
        Ok(self.0.write_at(offset, bytes)?)
    }
}

#[test]
fn the_example_in_redb_survives_random_faults() {
    let open = |host: &Host| {
        let database = Database::builder().create_with_backend(Simulated(host.file("state.redb").unwrap())).unwrap();
        Durable::new(Store::new(database).unwrap())
    };
    let new_command = |random: u64| {
        let (key, value) = ((random % 5).to_string(), Bytes::from((random % 1_000).to_string()));
        let command = match random % 7 {
            0 => Command::Set(key, value),
            1 => Command::Delete(key),
            _ => Command::Append(key, value),
        };
        postcard::to_vec(&command).unwrap().into()
    };
    let seeds = std::env::var("REDB_SEEDS").map_or(1, |seeds| seeds.parse().unwrap());
    let coverage = testing::check(0..seeds, open, new_command).unwrap();
    assert!(coverage.crashes > 0 && coverage.snapshots_installed > 0, "{coverage:?}");
}

/// Ledgers with state hashes. `bug` is that of the next one to start.
struct Ledgers {
    bug: Bug,
    answers: Vec<Answer>,
}

impl Program for Ledgers {
    type Machine = Durable<Ledger>;
    type Service = Probe;

    fn launch(&mut self, _: NodeId, host: &Host) -> (Durable<Ledger>, Probe) {
        let mut ledger = Ledger::open(host, std::mem::replace(&mut self.bug, Bug::None));
        ledger.has_hashes = true;
        (Durable::new(ledger), Probe::default())
    }

    fn handle_work(&mut self, _: Instant, server: &mut ServerOf<Self>, _: &Work<Self::Machine>) {
        server.with_service(|probe, _| self.answers.extend(probe.answers.drain(..).map(|(_, answer)| answer)));
    }
}

/// Three nodes that take a snapshot every few commands, their leader, and a follower.
fn formed() -> (Rig<Ledgers>, NodeId, NodeId) {
    let mut rig = Rig::of(Ledgers { bug: Bug::None, answers: Vec::new() }, 3, 1);
    rig.config.snapshot_threshold_bytes = 2_000;
    rig.config.log_tail_bytes = 0;
    rig.start_all();
    rig.settle();
    let leader = rig.agreed_leader().unwrap();
    (rig, leader, if leader == n(1) { n(2) } else { n(1) })
}

fn submit(rig: &mut Rig<Ledgers>, at: NodeId, count: u64) {
    let deadline = rig.now.after(TIMEOUT);
    for number in 0..count {
        let request = replica::Request::Propose(command(number));
        rig.give(at, Event::Request { waiter: Waiter::Service(0), request, deadline });
    }
    rig.flush(at);
}

fn write(rig: &mut Rig<Ledgers>, at: NodeId, count: u64) {
    for _ in 0..count {
        submit(rig, at, 1);
        rig.run_for(Duration::from_millis(5));
        assert!(matches!(rig.program.answers.pop(), Some(Answer::Applied(_))));
    }
}

fn state(rig: &Rig<Ledgers>, id: NodeId) -> [u64; 8] {
    rig.replica(id).machine().view().unwrap()
}

/// The numbers of checkpoints and of exports.
fn snapshots(rig: &Rig<Ledgers>, id: NodeId) -> (usize, usize) {
    let size_of = |event: &NodeEvent| {
        if let NodeEvent::SnapshotTaken { size_bytes, .. } = event { Some(*size_bytes) } else { None }
    };
    let (exports, checkpoints): (Vec<_>, Vec<_>) =
        rig.servers[&id].events.iter().filter_map(size_of).partition(|size| *size > 2_000);
    (checkpoints.len(), exports.len())
}

#[test]
fn the_state_is_exported_only_for_a_follower_that_is_there_to_take_it() {
    let (mut rig, leader, follower) = formed();
    write(&mut rig, leader, 30);
    rig.crash(follower);
    rig.run_for(Duration::from_secs(1));
    write(&mut rig, leader, 30);
    rig.run_for(Duration::from_secs(10));
    assert!(matches!(snapshots(&rig, leader), (10.., 0)), "{:?}", snapshots(&rig, leader));

    // The leader takes further checkpoints all the time.
    rig.start(follower);
    write(&mut rig, leader, 30);
    assert_eq!(snapshots(&rig, leader).1, 1);
    assert_eq!(state(&rig, follower), state(&rig, leader));
}

#[test]
fn a_restart_applies_only_what_the_machine_has_lost() {
    let (mut rig, leader, follower) = formed();
    write(&mut rig, leader, 42);
    for (kept, is_repeated) in [(usize::MAX, false), (0, true)] {
        write(&mut rig, leader, 1);
        APPLIED.set(0);
        rig.crash_keeping(follower, |versions| versions.min(kept));
        rig.start(follower);
        rig.run_for(Duration::from_secs(1));
        assert_eq!(APPLIED.get() > 0, is_repeated);
        assert!(APPLIED.get() < 5 && rig.replica(follower).counters().snapshots_installed == 0);
        assert_eq!(state(&rig, follower), state(&rig, leader));
    }
}

#[test]
fn the_machine_gets_nothing_that_its_own_log_could_lose() {
    let (mut rig, leader, follower) = formed();
    rig.run_for(Duration::from_secs(2));
    rig.stalled.insert(follower);
    let before = state(&rig, follower);
    write(&mut rig, leader, 1);
    rig.run_for(Duration::from_millis(100));
    assert_eq!(rig.replica(follower).status().commit_index, rig.replica(leader).status().commit_index);
    assert_eq!(state(&rig, follower), before);
}

#[test]
fn commands_that_wait_form_one_batch() {
    let (mut rig, leader, _) = formed();
    // These show the leader that its log has room for all.
    submit(&mut rig, leader, 10);
    rig.run_for(Duration::from_millis(5));
    rig.program.answers.clear();

    submit(&mut rig, leader, 500);
    let mut batches = 0;
    while rig.program.answers.len() < 500 {
        let Some(step) = rig.steps().next() else {
            rig.pass_time_to(rig.now);
            continue;
        };
        batches += usize::from(step == Step::MachineJob(leader));
        rig.run(step);
    }
    assert!(batches <= 2, "{batches}");
}

#[test]
fn a_machine_that_diverges_is_restored() {
    let (mut rig, leader, follower) = formed();
    rig.crash(follower);
    rig.program.bug = Bug::DependsOnBatches;
    rig.start(follower);
    rig.run_for(Duration::from_millis(100));
    submit(&mut rig, leader, 20);
    rig.run_for(Duration::from_millis(100));
    assert_ne!(state(&rig, follower), state(&rig, leader));

    assert!(
        rig.run_until(|rig| rig.servers[&follower]
            .events
            .iter()
            .any(|event| matches!(event, NodeEvent::Healed { .. })))
    );
    assert_eq!(state(&rig, follower), state(&rig, leader));
}

#[test]
fn a_machine_that_is_ahead_of_its_log_is_not_used() {
    let (mut rig, leader, follower) = formed();
    write(&mut rig, leader, 10);
    rig.crash(follower);
    // As if the directory had been put back from a copy.
    let old_directory = rig.server(follower).disk.copy();
    rig.start(follower);
    write(&mut rig, leader, 30);
    rig.crash(follower);
    rig.server(follower).disk = old_directory;
    rig.start(follower);
    assert!(rig.replica(follower).is_quarantined());
}
