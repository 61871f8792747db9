//! Disks whose syncs take longer than the election timeout: with the default timers, a cluster elects a leader, keeps
//! it, and commits.
//!
//! Time is virtual. A message takes a millisecond, and a disk syncs all its pending writes as one batch.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{Effect, Input, NodeId, RoleName};

use crate::cluster::{Cluster, n};
use crate::share::share;

/// The time of a sync on each server's disk, in milliseconds.
const SLOW_DISKS: [&[u64]; 10] = [
    &[200, 200, 200],
    &[400, 400, 400],
    &[800, 800, 800],
    &[1, 400, 400],
    &[1, 800, 800],
    &[400, 400, 400, 400, 400],
    &[800, 800, 800, 800, 800],
    &[1, 1, 400, 400, 400],
    &[1, 1, 800, 800, 800],
    &[1, 1, 1, 800, 800],
];

/// Here a leader with the slowest disk is near the limit of its patience, and may rightly hand over at any time.
const UNEQUALLY_SLOW_DISKS: [&[u64]; 3] = [&[1, 400, 800], &[400, 400, 400, 600, 600], &[1, 400, 400, 800, 800]];

const COMMAND_EVERY_MS: u64 = 70;

/// A batch that a disk is syncing.
struct Sync {
    writes: usize,
    done_ms: u64,
}

struct Run {
    cluster: Cluster,
    sync_ms: BTreeMap<NodeId, u64>,
    syncs: BTreeMap<NodeId, Sync>,
    elapsed_ms: u64,
    /// How many elections were won, and how many transfers begun.
    changes: usize,
}

impl Run {
    fn new(sync_ms: &[u64], seed: u64) -> Self {
        let cluster = Cluster::new(sync_ms.len() as u64, true, |config| config.seed += seed * 10_000);
        let sync_ms = (1..).map(n).zip(sync_ms.iter().copied()).collect();

        Self { cluster, sync_ms, syncs: BTreeMap::new(), elapsed_ms: 0, changes: 0 }
    }

    fn pass_millisecond(&mut self) {
        self.elapsed_ms += 1;
        for id in self.cluster.ids() {
            self.cluster.pass_time(id, Duration::from_millis(1));
            self.work_disk(id);
        }
        self.cluster.deliver_round();

        if let Some(leader) = self.cluster.leader().filter(|_| self.elapsed_ms.is_multiple_of(COMMAND_EVERY_MS)) {
            self.cluster.propose(leader, &["write".to_owned()]);
        }

        for event in std::mem::take(&mut self.cluster.events) {
            if matches!(event.effect, Effect::RoleChanged { to: RoleName::Leader, .. } | Effect::HandsOver { .. }) {
                self.changes += 1;
            }
        }
    }

    fn work_disk(&mut self, id: NodeId) {
        if self.syncs.get(&id).is_some_and(|sync| sync.done_ms <= self.elapsed_ms) {
            let sync = self.syncs.remove(&id).unwrap();
            self.cluster.persist(id, sync.writes);
        }

        let writes = self.cluster.nodes[&id].disk.pending_writes();
        if writes > 0 {
            // Syncs differ by up to a tenth, so that equal disks do not stay in step.
            let usual_ms = self.sync_ms[&id];
            let jitter_ms = self.elapsed_ms * id.as_u64() % (usual_ms / 10 + 1);
            self.syncs.entry(id).or_insert(Sync { writes, done_ms: self.elapsed_ms + usual_ms + jitter_ms });
        }
    }

    fn pass(&mut self, milliseconds: u64) {
        for _ in 0..milliseconds {
            self.pass_millisecond();
        }
    }

    /// Returns how many milliseconds it takes until a new leader has committed an entry of its term.
    fn await_new_leader(&mut self, what: &str) -> u64 {
        let old_term = self.cluster.nodes.values().map(|node| node.raft.log().last_position().term).max();
        let has_committed = |cluster: &Cluster| {
            let Some(raft) = cluster.leader().map(|leader| cluster.raft(leader)) else { return false };
            raft.log().position(raft.commit_index()).map(|committed| committed.term) > old_term
        };

        // An attempt takes a timeout and up to five syncs: what is pending, two votes, and an entry behind another write.
        let attempt_ms = 300 + 5 * self.sync_ms.values().max().unwrap();
        let (began_ms, limit_ms) = (self.elapsed_ms, 3 * attempt_ms + 1_000);
        while !has_committed(&self.cluster) {
            assert!(self.elapsed_ms - began_ms < limit_ms, "{what}: no leader commits within {limit_ms} ms");
            self.pass_millisecond();
        }

        self.elapsed_ms - began_ms
    }

    /// The leader falls silent. If it `exits`, its host also refuses connections.
    fn lose_leader(&mut self, exits: bool) {
        let leader = self.cluster.leader().unwrap();

        for other in self.cluster.ids().into_iter().filter(|id| *id != leader) {
            self.cluster.cut(leader, other);
            self.cluster.cut(other, leader);
            self.cluster.queue(other, leader).clear();
            if exits {
                self.cluster.step(other, Input::Gone { peer: leader });
            }
        }
    }

    fn restart_all(&mut self) {
        self.syncs.clear();
        self.cluster.heal();
        self.cluster.ids().into_iter().for_each(|id| self.cluster.restart(id));
    }
}

#[test]
fn slow_disks_elect_a_leader() {
    let (mut runs, mut second_elections) = (0, 0);

    for sync_ms in SLOW_DISKS.into_iter().chain(UNEQUALLY_SLOW_DISKS) {
        for seed in 0..u64::from(share(46)) {
            let mut run = Run::new(sync_ms, seed);
            run.await_new_leader(&format!("formation with {sync_ms:?}, seed {seed}"));

            // A rival may have entered the next term before the first leader was elected, and then deposes it.
            run.pass(1_000);
            if run.cluster.leader().is_none() {
                run.await_new_leader(&format!("second election with {sync_ms:?}, seed {seed}"));
                second_elections += 1;
            }

            run.lose_leader(seed % 2 == 0);
            run.await_new_leader(&format!("failover with {sync_ms:?}, seed {seed}"));

            run.restart_all();
            run.await_new_leader(&format!("restart with {sync_ms:?}, seed {seed}"));
            runs += 1;
        }
    }

    assert!(second_elections <= runs / 200, "{second_elections} first leaders of {runs} were deposed");
}

#[test]
fn slow_disks_keep_their_leader() {
    for sync_ms in SLOW_DISKS {
        for seed in 0..u64::from(share(23)) {
            let what = format!("{sync_ms:?}, seed {seed}");
            let mut run = Run::new(sync_ms, seed);
            run.await_new_leader(&what);

            // A leader whose disk is much slower than the others still makes way for them.
            run.pass(8_000);
            let (changes, leader) = (run.changes, run.cluster.leader().unwrap());
            let committed = run.cluster.raft(leader).commit_index();

            run.pass(20_000);
            assert_eq!(run.changes, changes, "{what}: elections and transfers");
            let commands = run.cluster.raft(leader).commit_index().0 - committed.0;
            assert!(commands >= 18_000 / COMMAND_EVERY_MS, "{what}: {commands} commands are committed");
        }
    }
}
