//! Porcupine, a linearizability checker that is not ours, judges what clients see of real servers under faults.
//!
//! In each round, a client of each protocol works at each node while one fault removes the leader. The rounds have keys
//! of their own, because the search takes exponential time in the number of a key's writes with an unknown outcome.
//! `PORCUPINE_ROUNDS=100` is the long run.
//!
//! A failure keeps the nodes' folder, where `history.txt` lists all calls and faults.

mod client;
mod history;
mod judge;
mod protocols;

use std::mem::discriminant;
use std::sync::Arc;

use porcupine_rs::CheckResult;
use raftd_hosts::{Host, Link};
use raftd_tests::Sites;
use raftd_tests::http::scrape;
use raftd_tests::patience::{eventually, until};
use raftd_tests::sites::{CONTINENT_TIMERS, ctl, endpoint};

use client::Client;
use history::{Call, Failure, History, Protocol, Reply, Request};

const NODES: [Host; 3] = [1, 2, 3];
/// So few that clients collide, and so many that some swaps succeed.
const KEYS_PER_ROUND: usize = 4;
/// So small that the nodes take snapshots under this load.
const SMALL_LOG: [&str; 4] = ["--segment-size", "64KiB", "--snapshot-threshold", "16KiB"];

/// What happens to the leader.
#[derive(Clone, Copy, Debug)]
enum Fault {
    Kill,
    Pause,
    /// Clients still reach it.
    Partition,
    Transfer,
}

impl Fault {
    const ALL: [Self; 4] = [Self::Kill, Self::Pause, Self::Partition, Self::Transfer];

    fn begin(self, sites: &mut Sites, node: Host) {
        match self {
            Self::Kill => sites.node(node).kill(),
            Self::Pause => sites.node(node).pause(),
            Self::Partition => sites.hosts().set_links(&[node], &others(node), Link::CUT),
            Self::Transfer => {
                let successor = others(node)[0].to_string();
                until(|| ctl(&NODES).run(&["leader", "transfer", &successor]), |answer| answer.code == 0);
            }
        }
    }

    fn end(self, sites: &mut Sites, node: Host) {
        match self {
            Self::Kill => sites.hosts().clone().on(node, || sites.node(node).start()),
            Self::Pause => sites.node(node).resume(),
            Self::Partition => sites.hosts().set_links(&[node], &others(node), Link::PERFECT),
            Self::Transfer => {}
        }
    }
}

#[test]
fn every_protocol_is_linearizable_under_faults_and_local_reads_are_not() {
    let rounds = std::env::var("PORCUPINE_ROUNDS").map_or(Fault::ALL.len(), |rounds| rounds.parse().unwrap());

    Sites::run(3, |sites| {
        // With long timers, a busy machine adds few elections of its own.
        sites.start_voters(&NODES, &[CONTINENT_TIMERS, SMALL_LOG].concat());
        wait_for_all_features();
        let history = History::create(&sites.folder().join("history.txt"));

        for (round, fault) in Fault::ALL.into_iter().cycle().take(rounds).enumerate() {
            let keys: Vec<String> = (0..KEYS_PER_ROUND).map(|key| format!("round-{round}-key-{key}")).collect();
            run_round(sites, &history, &keys, fault);

            let replies = history.count(|call| call.outcome.is_ok());
            let unknown = history.count(|call| matches!(call.outcome, Err(Failure::Unknown(_))));
            println!("round {round}, {fault:?}: {replies} replies, {unknown} unknown outcomes");
            judge::check_linearizable(history.take(), sites.folder());
        }

        check_local_reads_are_rejected(sites, &history);
    });
}

fn run_round(sites: &mut Sites, history: &History, keys: &[String], fault: Fault) {
    std::thread::scope(|scope| {
        // The clients stop when this is dropped, as it also is by a panic.
        let running = Arc::new(());
        for node in NODES {
            for protocol in Protocol::ALL {
                let running = Arc::downgrade(&running);
                let mut client = Client::new(history, protocol, node);
                scope.spawn(move || client.work_until(keys, || running.strong_count() == 0));
            }
        }
        wait_for_replies(history, &NODES);

        let old_leader = wait_for_leader_among(&NODES);
        history.note(&format!("{fault:?} of the leader n{old_leader} begins"));
        fault.begin(sites, old_leader);

        let majority = others(old_leader);
        let new_leader = wait_for_leader_among(&majority);
        history.note(&format!("n{new_leader} leads"));
        wait_for_replies(history, &majority);

        // The old leader's clients may all be stuck in calls from before. New ones ask it now that its state is stale.
        for (protocol, key) in Protocol::ALL.into_iter().zip(keys.iter().cycle()) {
            scope.spawn(move || Client::new(history, protocol, old_leader).insist(key, Request::Read));
        }
        wait_for_replies(history, &majority);

        history.note(&format!("{fault:?} ends"));
        fault.end(sites, old_leader);
        wait_for_replies(history, &[old_leader]);
    });
}

/// The control: a node that is cut off cannot know of a later write, so its local reads are certain to be stale.
fn check_local_reads_are_rejected(sites: &mut Sites, history: &History) {
    let key = "control";
    let leader = wait_for_leader_among(&NODES);
    let follower = others(leader)[0];
    let mut writer = Client::new(history, Protocol::Native, leader);

    let old = history.new_value();
    writer.call(key, Request::Write(old)).unwrap();
    let mut writes = history.take();

    // Reads that wait for the follower may be stale by chance, so they are not judged.
    let mut reader = Client::new(history, Protocol::Http, follower);
    until(|| reader.insist(key, Request::LocalRead), |reply| *reply == Reply::Found(Some(old)));
    history.take();

    history.note(&format!("n{follower} is cut off"));
    Fault::Partition.begin(sites, follower);
    writer.call(key, Request::Write(history.new_value())).unwrap();
    writes.extend(history.take());

    let verdict_on = |protocol, node, read| {
        Client::new(history, protocol, node).insist(key, read);
        judge::verdict(&[writes.clone(), history.take()].concat())
    };
    for protocol in Protocol::ALL.into_iter().filter(|protocol| *protocol != Protocol::Redis) {
        assert_eq!(verdict_on(protocol, leader, Request::Read), CheckResult::Ok, "{protocol:?}");
        assert_eq!(verdict_on(protocol, follower, Request::LocalRead), CheckResult::Illegal, "{protocol:?}");
    }
}

/// Waits until each protocol has got a reply of each kind from `nodes`, to calls that begin from now on.
fn wait_for_replies(history: &History, nodes: &[Host]) {
    let since_us = history.now_us();

    for protocol in Protocol::ALL {
        for kind in [Reply::Found(None), Reply::Written, Reply::Swapped, Reply::NotSwapped] {
            let is_awaited = |call: &Call| {
                let is_of_kind = call.outcome.as_ref().is_ok_and(|reply| discriminant(reply) == discriminant(&kind));
                is_of_kind && call.began_us > since_us && call.protocol == protocol && nodes.contains(&call.node)
            };
            until(|| (protocol, kind, history.count(is_awaited)), |(.., count)| *count > 0);
        }
    }
}

/// Waits until exactly one of `nodes` calls itself the leader.
fn wait_for_leader_among(nodes: &[Host]) -> Host {
    let is_leader = |node: &Host| metric(*node, "raftd_server_is_leader") == Some(1.0);
    let leaders = until(|| Vec::from_iter(nodes.iter().copied().filter(is_leader)), |leaders| leaders.len() == 1);
    leaders[0]
}

/// Until then a new cluster refuses etcd's requests, and each refusal would count as an unknown outcome.
fn wait_for_all_features() {
    for node in NODES {
        eventually(|| metric(node, "raftd_server_feature_level") == Some(kv_store::FEATURE_LEVEL.into()));
    }
}

fn metric(node: Host, name: &str) -> Option<f64> {
    scrape(&endpoint(node)).remove(name)
}

/// The other nodes, beginning with the next.
fn others(node: Host) -> [Host; 2] {
    [node % 3 + 1, (node + 1) % 3 + 1]
}
