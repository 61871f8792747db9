//! Recordings are true under any faults.

use std::collections::{BTreeMap, BTreeSet};

use raft_core::{LogIndex, NodeId, Raft};
use raft_view::{Event, Fault, Gap, Kind, State};

use crate::scenario::Scenario;
use crate::time::{MILLIS, SECONDS};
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
