//! Recordings are true under any faults, and those of the documentation show their topics.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use raft_core::{LogIndex, NodeId, Raft};
use raft_view::{Detail, Event, Fault, Gap, Kind, Role, State};

use crate::scenario::{FaultKind, LATEST_LEVEL, PlannedFault, Scenario, Settings};
use crate::time::{MILLIS, SECONDS, Time};
use crate::trace::Keep;
use crate::world::World;

/// Compares a state that was folded from events with the server's own.
fn assert_equal(state: &State, raft: &Raft, applied: LogIndex, when: &str) {
    let (log, id) = (raft.log(), |id: Option<NodeId>| id.map(NodeId::as_u64));
    assert_eq!(state.role.to_string(), raft.role().to_string(), "{when}");
    assert_eq!((state.term, state.vote), (raft.term().0, id(raft.hard_state().voted_for)), "{when}");
    assert_eq!(state.leader, id(raft.leader()), "{when}");
    assert_eq!((state.base.index, state.last_index()), (log.base().index.0, log.last_index().0), "{when}");
    assert_eq!((state.commit, state.applied), (raft.commit_index().0, applied.0), "{when}");
    assert_eq!(state.synced, raft.durable_index().0, "{when}");
    for index in (state.base.index + 1..=state.last_index()).rev().take(12) {
        assert_eq!(state.term_at(index), log.position(LogIndex(index)).map(|position| position.term.0), "{when}");
    }
    let members = &state.members;
    let voters: BTreeSet<u64> = members.voters.iter().chain(members.old_voters.iter().flatten()).copied().collect();
    assert_eq!(voters, raft.configuration().voters().map(NodeId::as_u64).collect(), "{when}");
}

#[test]
fn events_add_up_to_the_state_of_each_server() {
    let mut types = BTreeSet::new();
    for seed in 0..8 {
        let mut world = World::new(Scenario::of(seed, Some(300)), Keep::Recording);
        let mut states: BTreeMap<u64, State> = BTreeMap::new();
        let mut sent = BTreeSet::new();
        while world.now < 30 * SECONDS {
            world.run_until(world.now + 20 * MILLIS);
            for Event { node, kind, .. } in world.recording.as_mut().unwrap().take_events() {
                types.insert(format!("{kind:?}").split([' ', '(']).next().unwrap().to_owned());
                match kind {
                    Kind::State(state) => drop(states.insert(node, *state)),
                    Kind::Gap { reason: Gap::Load } => panic!("seed {seed}: events are left out"),
                    Kind::Gap { .. } | Kind::Fault { fault: Fault::Kill, .. } => drop(states.remove(&node)),
                    Kind::Send { peer, message } => drop(sent.insert(format!("{node} {peer} {message:?}"))),
                    // The other one of two machines with one ID is not recorded.
                    Kind::Receive { peer, message } if world.scenario.twin.is_none() => {
                        assert!(sent.contains(&format!("{peer} {node} {message:?}")), "seed {seed}: {message:?}");
                    }
                    kind => states.get_mut(&node).into_iter().for_each(|state| state.follow(&kind)),
                }
            }
            for (index, machine) in world.nodes.iter().enumerate() {
                let replica = machine.process.as_ref().map(|process| process.server.replica());
                if let Some((replica, raft)) = replica.and_then(|replica| Some((replica, replica.raft()?)))
                    && world.scenario.twin != Some(world.home(index))
                {
                    let when = format!("seed {seed}, {} at {} ms", machine.id, world.now / MILLIS);
                    let state = states.get(&machine.id.as_u64()).expect(&when);
                    assert_equal(state, raft, replica.applied_index(), &when);
                }
            }
        }
        assert!(world.violation.is_none(), "seed {seed}");
    }
    for name in ["Role", "Append", "Sync", "Members", "Snapshot", "Lost", "Gone", "Request", "Response", "Fault"] {
        assert!(types.contains(name), "no {name} was recorded");
    }
}

/// A recording of the documentation: a calm cluster of three, and one fault.
struct Example {
    name: &'static str,
    title: &'static str,
    fault: Option<FaultKind>,
    change: fn(&mut Scenario),
    shows: fn(&Kind) -> bool,
}

/// When the fault begins, how long it lasts, and when the recording ends.
const FAULT_AT: Time = 900 * MILLIS;
const FAULT_LASTS: Time = 700 * MILLIS;
const END: Time = 2_100 * MILLIS;

const EXAMPLES: [Example; 7] = [
    Example {
        name: "replication",
        title: "Log replication",
        fault: None,
        change: |_| (),
        shows: |kind| matches!(kind, Kind::Commit { .. }),
    },
    Example {
        name: "election",
        title: "An election",
        fault: Some(FaultKind::Crash),
        change: |_| (),
        shows: |kind| matches!(kind, Kind::Role { role: Role::Leader, .. }),
    },
    Example {
        name: "partition",
        title: "A partition, and the repair of a log",
        fault: Some(FaultKind::IsolateLeader),
        change: |_| (),
        shows: |kind| matches!(kind, Kind::Response { error: Some(error), .. } if error.contains("leader changed")),
    },
    Example {
        name: "transfer",
        title: "A leadership transfer",
        fault: Some(FaultKind::Transfer),
        change: |_| (),
        shows: |kind| matches!(kind, Kind::Role { cause, .. } if cause == "transfer"),
    },
    Example {
        name: "membership",
        title: "A membership change",
        fault: Some(FaultKind::ChangeMembers),
        change: |scenario| scenario.joining_nodes = 1,
        shows: |kind| matches!(kind, Kind::Members { members, .. } if members.old_voters.is_some()),
    },
    Example {
        name: "snapshot",
        title: "A follower gets a snapshot",
        fault: Some(FaultKind::Crash),
        change: |scenario| (scenario.settings.snapshot_threshold_bytes, scenario.operations) = (400, 600),
        shows: |kind| matches!(kind, Kind::Snapshot { installed: true, .. }),
    },
    Example {
        name: "reads",
        title: "Linearizable reads",
        fault: None,
        change: |scenario| scenario.settings.read_per_mille = 800,
        shows: |kind| matches!(kind, Kind::Request { kind, .. } if kind == "read"),
    },
];

fn calm(seed: u64, fault: Option<FaultKind>) -> Scenario {
    let drawn = Scenario::of(seed, Some(250)).with_nodes(3);
    let settings = Settings {
        election_timeout_ms: 150,
        heartbeat_ms: 50,
        max_uncommitted_bytes: 128 << 20,
        max_unsynced_bytes: 128 << 20,
        policy: kv_store::Policy { history_bytes: 1 << 28, quota_bytes: None },
        snapshot_threshold_bytes: 1 << 40,
        log_tail_bytes: 0,
        snapshot_chunk_bytes: 1 << 20,
        latency: MILLIS / 2,
        jitter: MILLIS / 5,
        is_ordered: true,
        holds_back: false,
        loss_per_mille: 0,
        duplicate_per_mille: 0,
        disk_latency: MILLIS / 2,
        disk_jitter: MILLIS / 5,
        is_one_disk_slower: false,
        read_leases_ms: vec![None; 4],
        supported_levels: vec![LATEST_LEVEL; 4],
        slice_keys: Vec::new(),
        has_large_values: false,
        step: MILLIS / 100,
        clock_rates: vec![1_000_000; 3],
        reply_loss_per_mille: 0,
        late_request_per_mille: 0,
        impatient_per_mille: 0,
        short_deadline_per_mille: 0,
        read_per_mille: 0,
        hurry_per_mille: 0,
        ..drawn.settings
    };
    let faults = fault.map(|kind| PlannedFault { at: FAULT_AT, lasts: FAULT_LASTS, kind, choice: seed });
    Scenario {
        joining_nodes: 0,
        twin: None,
        has_users: false,
        ops_per_mille: 0,
        redis: None,
        clients: 2,
        settings,
        faults: Vec::from_iter(faults),
        ..drawn
    }
}

/// The events of the first seed that shows the topic after the fault has begun.
fn record(example: &Example) -> Option<Vec<Event>> {
    let play = |seed| {
        let mut scenario = calm(seed, example.fault);
        (example.change)(&mut scenario);
        let mut world = World::new(scenario, Keep::Recording);
        world.run_until(END);
        assert!(world.violation.is_none(), "{}, seed {seed}", example.name);
        world.recording.unwrap().take_events()
    };
    (0..100)
        .map(play)
        .find(|events| events.iter().any(|event| event.t * 1_000 > FAULT_AT && (example.shows)(&event.kind)))
}

/// The files are self-contained, so they stay valid when page or protocol change. `UPDATE_GOLDENFILES=1` renews them.
#[test]
fn each_recording_of_the_documentation_can_be_made_and_is_linked() {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/internals");
    let protocol = std::fs::read_to_string(docs.join("protocol.md")).unwrap();
    for example in &EXAMPLES {
        let mut events = record(example).unwrap_or_else(|| panic!("no seed shows {}", example.name));
        // The keys of simulated clients tell a reader nothing.
        events.iter_mut().for_each(|event| event.reduce_to(Detail::Protocol));
        let file = format!("recordings/{}.html", example.name);
        if std::env::var_os("UPDATE_GOLDENFILES").is_some() {
            std::fs::write(docs.join(&file), raft_view::recording_page(example.title, &events)).unwrap();
        }
        assert!(docs.join(&file).is_file() && protocol.contains(&format!("({file})")), "{file}");
    }
}
