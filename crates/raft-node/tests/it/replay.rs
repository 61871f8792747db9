//! A server with many entries to apply, as after a restart, applies them in steps, between which it receives and sends
//! heartbeats.
#![cfg_attr(clippy, allow(deprecated, reason = "it tests the methods of earlier releases"))]

use std::collections::BTreeMap;

use raft_core::{
    ClusterId, ClusterTime, Config, Configuration, DiskId, Entry, HardState, Incarnation, Instant, LogIndex,
    LogPosition, Member, NodeId, Payload, Restored, Term,
};
use raft_node::{DiskCompletion, DiskJob, Replica, ReplicaConfig, StateMachine as _};
use raft_storage::Formation;

use crate::machine::{List, command};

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

/// Replays a log of commands that cost `effort` each. Returns the largest number applied in one iteration.
fn apply_restored(effort: usize) -> u64 {
    let id = NodeId::new(1).unwrap();
    let member = Member { disk: DiskId(7), address: "127.0.0.1:1".to_owned() };
    let configuration = Configuration::of_voters([(id, member)]);
    let formation = Formation { cluster: ClusterId(9), configuration, formed: true };
    let entry = |index| Entry {
        position: LogPosition::new(Term(1), LogIndex(index)),
        stamp: ClusterTime(index),
        payload: Payload::Command(command(index)),
    };
    let restored = Restored {
        hard_state: HardState { term: Term(1), voted_for: None, floor: None },
        entries: (1..=ENTRIES).map(entry).collect(),
        ..Restored::default()
    };
    let config = ReplicaConfig {
        disk: DiskId(7),
        listed: BTreeMap::new(),
        address: "n1:1".to_owned(),
        protocol: Config::new(id, DiskId(7), Incarnation(2), 3),
        snapshot_threshold_bytes: u64::MAX,
        state_check_interval: std::time::Duration::from_secs(1),
        scrub_interval: std::time::Duration::from_secs(3_600),
    };
    let mut machine = List::default();
    machine.effort = effort;
    let mut replica: Replica<List, ()> =
        Replica::new(config, Some(&formation), restored, Vec::new(), machine, Instant(0)).unwrap();

    let mut now = Instant(0);
    let mut most_at_once = 0;
    for _ in 0..ENTRIES {
        now = now.max(replica.next_wakeup());
        let before = replica.machine().revision();
        replica.tick(now, &mut || 0);
        // An iteration ends when there are no more outputs.
        loop {
            let outputs = replica.flush(now);
            if outputs.jobs.is_empty() && outputs.messages.is_empty() && outputs.events.is_empty() {
                break;
            }
            for job in outputs.jobs {
                if let DiskJob::Write(write) = job {
                    replica.handle_disk(now, DiskCompletion::Persisted(write.number));
                }
            }
        }
        // An additional flush must not apply more.
        replica.flush(now);
        most_at_once = most_at_once.max(replica.machine().revision() - before);
        if replica.machine().revision() == ENTRIES {
            assert_eq!(replica.machine().unannounced, 0, "each command is announced for prefetching");
            return most_at_once;
        }
    }
    panic!("applied {} of {ENTRIES} entries", replica.machine().revision());
}
