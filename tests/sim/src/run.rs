//! One run from beginning to end: safety under faults; then everything heals, and the cluster must serve.

use std::panic::{AssertUnwindSafe, catch_unwind};

use kv_store::api::RequestErrorKind;

use crate::checkers::{Verdict, Violation, answers};
use crate::coverage::{Count, Coverage};
use crate::healthy::{converge, members, patience, serve, voters};
use crate::scenario::{LATEST_LEVEL, Scenario};
use crate::time::{MILLIS, SECONDS, Time};
use crate::trace::Keep;
use crate::world::World;
use crate::{claims, images, load, progress, slow_disks};

/// How a run ended.
#[derive(Debug)]
pub(crate) struct Ended {
    pub(crate) violation: Option<Violation>,
    pub(crate) coverage: Coverage,
    /// Equal for equal runs.
    pub(crate) digest: u64,
    pub(crate) events: u64,
    pub(crate) simulated: Time,
    /// How many operations clients have begun.
    pub(crate) operations: u64,
    pub(crate) lines: Vec<String>,
    pub(crate) recording: Vec<raft_view::Event>,
}

/// How long clients may take for their remaining operations.
const MOST_TO_FINISH: Time = 120 * SECONDS;

/// Runs a scenario. A failed assertion of the servers is a violation like any other.
pub(crate) fn play(scenario: &Scenario, keep: Keep) -> Ended {
    let mut world = World::new(scenario.clone(), keep);
    let outcome = catch_unwind(AssertUnwindSafe(|| play_phases(&mut world)));
    if let Err(panic) = outcome {
        let what = panic
            .downcast_ref::<String>()
            .map(String::as_str)
            .or_else(|| panic.downcast_ref::<&str>().copied())
            .unwrap_or("no message");
        world.require(Err(Violation::new("No assertion fails", what.to_owned())));
    }
    let left: u64 = world.clients.iter().map(|client| client.operations_left).sum();
    let share = world.scenario.operations.div_ceil(world.scenario.clients as u64);
    let World { violation, coverage, trace, recording, now, clients, .. } = world;
    let recording = recording.map(|recording| recording.finish(violation.as_ref())).unwrap_or_default();
    Ended {
        violation,
        coverage,
        digest: trace.digest(),
        events: trace.events,
        simulated: now,
        operations: share * clients.len() as u64 - left,
        lines: trace.into_lines(),
        recording,
    }
}

fn play_phases(world: &mut World) {
    match world.scenario.load {
        Some(plan) => load::play(world, plan),
        None => play_faults(world),
    }

    if world.violation.is_none() {
        check_whole_run(world);
    }

    // Last, because the checkers know only one history.
    if world.violation.is_none() && images::suits(&world.scenario) {
        match world.scenario.seed % 8 {
            0 | 2 => images::roll_back_majority(world),
            5 => images::copy_cluster(world),
            1 | 6 | 7 => images::restore_volumes(world),
            _ => {}
        }
    }
}

fn play_faults(world: &mut World) {
    world.run_until(world.scenario.heal_at);
    if world.violation.is_some() {
        return;
    }
    world.stop_clients();
    world.stop_redis_clients();
    world.heal();
    converge(world);
    serve(world);
    reach_level(world);
    prefer_leader(world);
    if world.scenario.seed % 4 == 1 {
        rotate_leadership(world);
        slow_disks::play(world);
    }
    if world.scenario.seed.is_multiple_of(8) {
        deafen_leader(world);
    }
    if world.scenario.seed % 8 == 4 {
        progress::block_entries(world);
    }
    finish(world);
    world.audit_redis(patience(&world.scenario));
    if world.scenario.seed % 8 == 6 {
        claims::lose_disk_of_first_member(world);
    }
    // Last, as its large values would slow down all that follows.
    if world.scenario.seed % 4 == 3 {
        progress::catch_up_from_afar(world);
    }
}

/// All servers are of the latest version: the cluster must reach its feature level.
fn reach_level(world: &mut World) {
    let end = world.now + patience(&world.scenario);
    while world.violation.is_none() {
        let level = |index: usize| {
            world.node(index).process.as_ref().map(|process| process.server.replica().machine().feature_level())
        };
        let Some(behind) = members(world).into_iter().find(|index| level(*index) != Some(LATEST_LEVEL)) else { return };
        if world.now >= end {
            let leader = world.leader().and_then(|leader| world.node(leader).process.as_ref());
            let blocked = leader.map(|process| process.server.replica().level_blocked());
            let what = format!("n{} stays at feature level {:?}: {blocked:?}", behind + 1, level(behind));
            world.require(Err(Violation::new("Convergence", what)));
            return;
        }
        world.run_until(world.now + 50 * MILLIS);
    }
}

/// A voter with the highest priority must become the leader and stay it, if the network is fast enough for a transfer.
fn prefer_leader(world: &mut World) {
    let timeout = world.scenario.settings.election_timeout_ms * MILLIS;
    if world.scenario.settings.leader_priorities.is_empty() || world.longest_transfer() >= timeout / 2 {
        return;
    }
    // The longest pause after failed transfers is eighty maximum election timeouts, and a voter must be steady for ten.
    let (limit, mut since) = (world.now + patience(&world.scenario) + 300 * timeout, world.now);
    while world.violation.is_none() && world.now < since + 30 * timeout {
        let priority = |index: usize| world.node(index).leader_priority;
        let (best, leader) = (voters(world).into_iter().filter_map(priority).max(), world.leader());
        if leader.and_then(priority) != best {
            since = world.now;
            if world.now >= limit {
                let what = format!("the leader has priority {:?}, and a voter has {best:?}", leader.and_then(priority));
                world.require(Err(Violation::new("The preferred voter leads", what)));
            }
        }
        world.run_until(world.now + timeout);
    }
}

/// Transfers the leadership to each server in turn, requested from any. In a fast, healthy cluster each transfer succeeds at
/// once; and one to a server that is off, in half of these runs, fails without delaying much.
fn rotate_leadership(world: &mut World) {
    // A link that was slow keeps its order: new messages wait for those in flight.
    world.run_until(world.now + 2 * SECONDS);
    let is_fast = world.longest_transfer() < world.scenario.settings.election_timeout_ms * MILLIS / 2;
    let voters = voters(world);
    let off = voters.last().copied().filter(|_| voters.len() > 2 && world.scenario.seed % 8 == 1);
    if let Some(off) = off {
        world.end_process(off);
        world.node_mut(off).is_off = true;
        // If it was the leader, another one is elected first.
        world.run_until(world.now + patience(&world.scenario));
    }
    let sound: Vec<usize> = voters.iter().copied().filter(|index| Some(*index) != off).collect();
    let round: Vec<usize> = sound.iter().copied().chain(off).collect();
    for (index, &to) in round.iter().enumerate() {
        let Some(&asked) = sound.get(index % sound.len()) else { return };
        let end = world.now + patience(&world.scenario);
        world.request_transfer(asked, Some(to), end - world.now);
        while world.now < end && world.operator.answer.is_none() && world.violation.is_none() {
            world.run_until(world.now + 20 * MILLIS);
            // A server that does not know the new leader yet says so, and gets the request again.
            if let Some(Err(RequestErrorKind::NoLeader | RequestErrorKind::LeaderChanged)) = world.operator.answer {
                world.request_transfer(asked, Some(to), end - world.now);
            }
        }
        if world.violation.is_some() {
            return;
        }
        let answer = world.operator.answer;
        let is_there = answer.is_some_and(|answer| answer.is_ok());
        if answer.is_none() || (is_fast && is_there != sound.contains(&to)) {
            let what = format!("n{}, asked to hand over to n{}, says {answer:?}", asked + 1, to + 1);
            world.require(Err(Violation::new("Leadership transfers succeed", what)));
        }
    }
    world.coverage.count(Count::LeadershipRotated);
    if let Some(off) = off {
        world.node_mut(off).is_off = false;
        world.plan_start(off, world.now);
        converge(world);
    }
    serve(world);
}

/// A leader that can still send messages, but never receives one again. PreVote alone would keep it leader forever: it
/// must step down, and the others must serve.
fn deafen_leader(world: &mut World) {
    let Some(leader) = world.leader().filter(|_| world.violation.is_none()) else { return };
    let voters = voters(world);
    if (voters.len() - 1) * 2 <= voters.len() {
        return;
    }
    world.coverage.count(Count::DeafLeader);
    for other in (0..world.nodes.len()).filter(|&other| other != leader) {
        world.network.cut(other, leader);
    }
    let limit = world.now + patience(&world.scenario);
    while world.violation.is_none() && world.leader().is_none_or(|now| now == leader) {
        if world.now >= limit {
            let what = format!("n{} hears nobody, and no other leads", leader + 1);
            world.require(Err(Violation::new("Convergence", what)));
        }
        world.run_until(world.now + 50 * MILLIS);
    }
    world.heal_network();
    world.release_held_back();
    converge(world);
    serve(world);
}

/// Clients finish their operations in a healthy cluster.
fn finish(world: &mut World) {
    world.resume_clients();
    let limit = world.now + MOST_TO_FINISH;
    let has_more = |world: &World| world.clients.iter().any(|client| client.operations_left > 0 || !client.is_idle());
    while world.violation.is_none() && has_more(world) {
        if world.now >= limit {
            let what = "clients cannot finish, though all faults have ended".to_owned();
            world.require(Err(Violation::new("Convergence", what)));
        }
        world.run_until(world.now + 100 * MILLIS);
    }
}

/// Checks what can be known at the end only.
fn check_whole_run(world: &mut World) {
    // Responses in flight arrive, and requests whose time is over get theirs.
    world.run_until(world.now + 6 * SECONDS);
    let as_property = |property| move |what| Violation::new(property, what);
    let checkers = &mut world.checkers;
    let once = checkers.exactly_once.check_at_end(&checkers.ledger);
    let linearizable = checkers.linearizable.check(&mut world.coverage);
    let answered = checkers.answers.check_none_left();
    let recomputed = check_hashes(world);
    world.require(once.map_err(as_property("Exactly once, and no acknowledged write is lost")));
    world.require(linearizable.map_err(as_property("Linearizability")));
    world.require(answered.map_err(as_property(answers::PROPERTY)));
    world.require(recomputed.map_err(as_property("Equal state at equal index")));
}

/// The state hash that is updated at each change is that of the whole state.
fn check_hashes(world: &World) -> Verdict {
    let reference = world.checkers.ledger.reference();
    if reference.recompute_hash() == reference.state_hash() {
        return Ok(());
    }
    Err("the hash of the state is not that of its keys".to_owned())
}
