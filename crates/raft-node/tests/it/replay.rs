//! A server with many entries to apply, as after a restart, applies them in steps, between which it receives and sends
//! heartbeats.

use raft_core::Instant;
use raft_node::{NoClients, NodeConfig, StateMachine as _};
use raft_replica::disk::data_dir::{DataDir, LogPlace};
use raft_replica::disk::queue::DiskQueue;
use raft_replica::replica::work::Next;
use raft_replica::replica::{Completion, Settings};
use raft_replica::server::Server;
use raft_replica::server::event::Event;
use raft_replica::server::start::{Randomness, RecoveredServer};
use raft_storage::{MemDisk, Options};

use crate::cluster::{Cluster, WithLists, n};
use crate::machine::List;

#[test]
fn long_log_is_replayed_in_steps() {
    assert!(apply_restored(0) <= ENTRIES / 2);
}

/// Commands that each change a hundred keys could otherwise block heartbeats for half a second.
#[test]
fn long_commands_are_replayed_in_smaller_steps() {
    assert!(apply_restored(100) <= 10);
}

const ENTRIES: u64 = 5_000;

fn disk_with_long_log() -> MemDisk {
    let mut cluster = Cluster::stopped(1, 1);
    cluster.config.snapshot_threshold_bytes = u64::MAX;
    cluster.start_all();
    cluster.settle();

    cluster.write(ENTRIES as usize);
    cluster.crash(n(1));
    cluster.server(n(1)).disk.clone()
}

/// Replays a log of commands that cost `effort` each. Returns the largest number applied in one iteration.
fn apply_restored(effort: usize) -> u64 {
    let mut machine = List::default();
    machine.effort = effort;

    let (config, ids) = (NodeConfig::new(n(1), "", "n1:1"), || Options::new(n(1)).random);
    let directory = DataDir::open(&config, &disk_with_long_log(), ids(), machine, LogPlace::Memory).unwrap();
    let randomness = Randomness { seed: 1, ids: ids() };
    let RecoveredServer { mut storage, mut server, .. } =
        Server::start(Settings::of(config), directory, NoClients, randomness, Instant(0)).unwrap();

    let mut now = Instant(0);
    let mut most_at_once = 0;
    for _ in 0..ENTRIES {
        now = now.max(server.next_wakeup());
        let before = server.replica().machine().revision();

        server.step(now, Event::Tick);
        loop {
            let work = server.drain(now);
            if !matches!(work.next, Next::Drain) {
                break;
            }
            for done in DiskQueue::new(&storage).run(&mut storage, work.disk_jobs).unwrap() {
                server.step(now, Completion::Disk { done, took: None }.into());
            }
        }

        // Only a tick begins the next iteration.
        let _ = server.drain(now);

        let machine = server.replica().machine();
        most_at_once = most_at_once.max(machine.revision() - before);
        if machine.revision() == ENTRIES {
            assert_eq!(machine.unannounced, 0, "each command is announced for prefetching");
            return most_at_once;
        }
    }
    panic!("applied {} of {ENTRIES} entries", server.replica().machine().revision());
}
