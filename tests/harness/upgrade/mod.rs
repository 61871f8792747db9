//! Upgrades a cluster of the last release node by node, while clients of both releases work.
//!
//! | module | does |
//! |---|---|
//! | `load` | clients that detect lost and repeated writes, stale reads and missing events |
//! | `redis_writer` | the same for a Redis client |
//! | `other_hosts` | upgrades a cluster without TLS whose nodes are on different hosts, and returns |
//! | `all_at_once` | upgrades a cluster of any release by stopping all nodes |
//! | `commands` | every command of `raftctl`, and which parts of the answers must not depend on the release |
//!
//! `cargo xtask upgrade` runs it. It panics with what was broken, and the servers' logs.

mod all_at_once;
mod commands;
mod load;
mod other_hosts;
mod redis_writer;

use std::collections::BTreeMap;

pub use all_at_once::upgrade_all_at_once;
use load::Load;
use raft_node::StateMachine as _;
use raftd::machine::KvMachine;
use serde_json::Value;

use crate::programs::{Programs, programs};
use crate::releases::{Transcript, run_shell};
use crate::{Cluster, Ctl, Started};

const NODES: u64 = 3;
/// Small files, so that segments end, snapshots are taken and the log is compacted between any two steps.
const FLAGS: &[&str] = &["--segment-size", "64KiB", "--snapshot-threshold", "128KiB"];

/// Only to fail instead of hanging.
const TRIES: u32 = 1_000;
/// The exit status of `raftctl` for `overloaded`.
const OVERLOADED: i32 = 6;
/// The exit status of `raftd` for a directory of another version.
const OTHER_VERSION: i32 = 3;

/// One of the two releases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Release {
    Old,
    New,
}

impl std::fmt::Display for Release {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Old => "the old release",
            Self::New => "the new release",
        })
    }
}

/// Upgrades a cluster twice: with the leader first and with the leader last. Prints its progress.
///
/// # Panics
/// If a guarantee is broken.
pub fn upgrade(old: &Programs) {
    other_hosts::upgrade_and_return(old);

    for leader_first in [true, false] {
        println!("upgrading the leader {}", if leader_first { "first" } else { "last" });
        let mut trial = Trial::start(old);
        let first = trial.next_to_upgrade(leader_first);
        trial.restart(first, Release::New, End::Graceful);
        trial.check_under_both_leaders("one node upgraded");
        trial.restart(first, Release::New, End::Killed);
        // A new server recovers from the crash of an old one.
        let second = trial.next_to_upgrade(leader_first);
        trial.restart(second, Release::New, End::Killed);
        trial.check_under_both_leaders("two nodes upgraded, after a crash of each");
        trial.restart(second, Release::Old, End::Graceful);
        trial.check("one of them downgraded again");
        trial.exchange_backups();
        trial.restart(second, Release::New, End::Graceful);
        trial.admit(Release::Old);
        trial.admit(Release::New);
        let third = trial.next_to_upgrade(leader_first);
        trial.restart(third, Release::New, End::Graceful);
        trial.check("all nodes upgraded");
        if u64::from(KvMachine::new().feature_levels().supported) > trial.old_level {
            trial.wait_for_level();
            trial.check("the feature level is raised");
            trial.exchange_backups();
            trial.reject_old_release();
        }
        trial.finish();
    }
}

/// How a server ends before it is started again.
#[derive(Clone, Copy)]
enum End {
    /// SIGTERM.
    Graceful,
    /// SIGKILL.
    Killed,
}

struct Trial<'a> {
    cluster: Cluster,
    old: &'a Programs,
    runs: BTreeMap<u64, Release>,
    load: Load,
    /// The highest feature level that the old release supports.
    old_level: u64,
    /// The answers of the old client while all servers were old.
    answers: Transcript,
}

impl<'a> Trial<'a> {
    fn start(old: &'a Programs) -> Self {
        let mut cluster = Cluster::new(NODES, FLAGS);
        for id in cluster.ids() {
            cluster.node(id).set_program(&old.raftd);
        }
        cluster.start_all();
        cluster.leader();
        let clients = [("old", cluster.ctl().run_by(&old.raftctl)), ("new", cluster.ctl())];
        let mut load = Load::start(&clients);
        load.advance();
        let answers = commands::run_all(old, &cluster.address(1), cluster.folder());
        let runs = cluster.ids().into_iter().map(|id| (id, Release::Old)).collect();
        let status = cluster.ctl().run(&["status"]).done();
        let old_level = status.pointer("/feature_level/supported").and_then(Value::as_u64).expect("it has a level");
        load.add_redis_writer(cluster.endpoints());
        let trial = Self { cluster, old, runs, load, old_level, answers };
        trial.check("no node upgraded");
        trial
    }

    fn programs(&self, release: Release) -> &Programs {
        match release {
            Release::Old => self.old,
            Release::New => programs(),
        }
    }

    fn nodes_of(&self, release: Release) -> impl Iterator<Item = u64> {
        self.runs.iter().filter(move |(_, runs)| **runs == release).map(|(id, _)| *id)
    }

    /// An old node: the leader if it goes first, otherwise a follower while there is one.
    fn next_to_upgrade(&self, leader_first: bool) -> u64 {
        let leader = self.cluster.leader();
        let old = self.nodes_of(Release::Old);
        old.min_by_key(|id| (*id == leader) != leader_first).expect("a node is left to upgrade")
    }

    /// Stops a server under load, and starts a release on its directory.
    fn restart(&mut self, id: u64, release: Release, end: End) {
        let signal = if matches!(end, End::Killed) { "SIGKILL" } else { "SIGTERM" };
        println!("  node {id}: {signal}, then a start with {release}");
        let program = self.programs(release).raftd.clone();
        let node = self.cluster.node(id);
        match end {
            End::Graceful => assert_eq!(node.terminate().code(), Some(0), "{}", node.log_text()),
            End::Killed => node.kill(),
        }
        self.load.advance();
        let node = self.cluster.node(id);
        node.set_program(&program);
        node.start();
        self.runs.insert(id, release);
    }

    /// Checks everything with a leader of each release.
    fn check_under_both_leaders(&self, when: &str) {
        for release in [Release::Old, Release::New] {
            let next = self.nodes_of(release).next().expect("both releases run");
            // A node that has just started may have to catch up.
            self.cluster.common_hash();
            self.ctl(release).transfer_leadership(Some(next));
            self.check(&format!("{when}, and {release} has the leader"));
        }
    }

    fn ctl(&self, release: Release) -> Ctl {
        self.cluster.ctl().run_by(&self.programs(release).raftctl)
    }

    /// Checks that no write is lost or repeated, all states are equal, and both clients get the recorded answers from both releases.
    fn check(&self, when: &str) {
        self.load.advance();
        for id in self.cluster.ids() {
            // A node without a link to the leader cannot serve it.
            let read = self.cluster.ctl_of(id).with("--timeout", "60s").run(&["get", "load/new"]);
            assert_eq!(read.code, 0, "{when}: node {id} does not reach the cluster: {read:?}");
        }
        self.cluster.common_hash();
        let asked = [Release::Old, Release::New].map(|release| self.nodes_of(release).last());
        for id in asked.into_iter().flatten() {
            for client in [Release::Old, Release::New] {
                let answers =
                    commands::run_all(self.programs(client), &self.cluster.address(id), self.cluster.folder());
                if let Some(difference) = commands::difference(&self.answers, &answers) {
                    panic!("{when}: node {id} answers raftctl of {client} differently:\n{difference}");
                }
            }
        }
        self.load.advance();
        println!("  {when}: no write is lost, and all answers are the same");
    }

    /// Adds a node of a release to the cluster, and removes it again.
    fn admit(&mut self, release: Release) {
        let (joining, member) = (NODES + 1, self.cluster.member(NODES + 1));
        let program = self.programs(release).raftd.clone();
        let node = self.cluster.add_joining_node(joining);
        node.set_program(&program);
        node.start();
        let ctl = self.ctl(release).with("--timeout", "60s");
        ctl.run(&["member", "add", &member, "--wait"]).done();
        self.cluster.common_hash();
        ctl.run(&["member", "remove", &joining.to_string()]).done();
        let node = self.cluster.node(joining);
        assert_eq!(node.terminate().code(), Some(0), "{}", node.log_text());
        std::fs::remove_dir_all(node.data()).expect("it has stopped");
        self.cluster.forget(joining);
        println!("  added and removed a node of {release}");
    }

    /// Waits until every node has the feature level that all of them support. The leader raises it after the next comparison of states.
    fn wait_for_level(&mut self) {
        let raised = format!(", feature level {}", KvMachine::new().feature_levels().supported);
        for id in self.cluster.ids() {
            let mut tries = 0..TRIES;
            while !self.cluster.node(id).log_text().contains(&raised) {
                tries.next().expect("the leader raises the feature level");
                self.load.advance();
            }
        }
    }

    /// Checks that the old release can neither open a directory of the raised level nor join the cluster.
    fn reject_old_release(&mut self) {
        let node = self.cluster.node(1);
        assert_eq!(node.terminate().code(), Some(0), "{}", node.log_text());
        node.set_program(&self.old.raftd);
        match node.try_start() {
            Started::Ended(status) => assert_eq!(status.code(), Some(OTHER_VERSION), "{}", node.log_text()),
            Started::Ready => {
                panic!("the old release has opened a directory that it cannot read\n{}", node.log_text())
            }
        }
        node.set_program(&programs().raftd);
        node.start();

        let (joining, member) = (NODES + 1, self.cluster.member(NODES + 1));
        let node = self.cluster.add_joining_node(joining);
        node.set_program(&self.old.raftd);
        node.start();
        let added = self.ctl(Release::New).run(&["member", "add", &member]);
        assert!(added.code > 1, "the old release was accepted: {added:?}");
        self.cluster.node(joining).kill();
        self.cluster.forget(joining);
        self.load.advance();
        self.cluster.common_hash();
        println!("  the old release is rejected: it can neither open a directory nor join");
    }

    /// Restores with each release the backup that the other one's client has made.
    fn exchange_backups(&self) {
        for (client, server) in [(Release::Old, Release::New), (Release::New, Release::Old)] {
            let programs =
                Programs { raftctl: self.programs(client).raftctl.clone(), raftd: self.programs(server).raftd.clone() };
            let folder = self.cluster.folder();
            let run = |command| run_shell(&programs, &self.cluster.address(1), folder, command);
            let mut tries = 0..TRIES;
            // A node keeps two snapshots for backups, each for half a minute.
            while run("raftctl backup monday.raftd").status == OVERLOADED {
                tries.next().expect("a node accepts another backup");
                self.load.advance();
            }
            let restored = run("raftd restore --from monday.raftd --data-dir n7 --id 7 --cluster 7=127.0.0.1:7007");
            assert_eq!(restored.status, 0, "backed up by {client}, restored by {server}: {restored:?}");
            assert_eq!(run("rm monday.raftd && rm -rf n7").status, 0);
        }
        println!("  the releases exchanged backups");
    }

    fn finish(mut self) {
        let rounds = self.load.finish(&self.cluster.ctl());
        let hash = self.cluster.common_hash();
        println!("  {rounds} rounds of the clients without a wrong answer; all states are {hash}");
        let password = self.cluster.folder().join("password");
        std::fs::write(&password, "of root").expect("the folder is writable");
        self.cluster.ctl().run(&["auth", "enable", "--new-password-file", &password.to_string_lossy()]).done();
        let old = self.cluster.ctl().run_by(&self.old.raftctl).run(&["set", "a", "1"]);
        assert_eq!(old.json().get("maybe_applied"), Some(&Value::Bool(false)), "{old:?}");
        assert!(old.text().contains("user"), "{old:?}");
        println!("  with users, a client of the old release is denied with a reason");
        for id in self.cluster.ids() {
            assert_eq!(self.cluster.node(id).terminate().code(), Some(0));
        }
    }
}
