//! Disks that stay slower than the election timeout, in a cluster that has no other faults: it elects a leader, serves, and
//! blames no disk for being like the others.

use bytes::Bytes;
use kv_store::Command;

use crate::checkers::Violation;
use crate::coverage::Count;
use crate::healthy::{converge, patience, serve, serve_one, voters};
use crate::random::Random;
use crate::time::{MILLIS, SECONDS, Time};
use crate::workload::Request;
use crate::world::World;

/// How often a client may wait for a write in vain. Each wait lasts for more than three of the slowest syncs.
const ATTEMPTS: u64 = 5;
/// How many writes a leader must outlast.
const WRITES: u64 = 20;

/// All disks, or most of them, become slow. Then the leader dies, or all servers do.
pub(crate) fn play(world: &mut World) {
    let voters = voters(world);
    let Some(leader) = world.leader().filter(|_| voters.len() > 2 && world.violation.is_none()) else { return };
    let Some(&survivor) = voters.iter().find(|&&voter| voter != leader) else { return };

    // With the default timers, these are 400 and 800 ms.
    let mut random = Random::new(world.scenario.seed, 81);
    let sync_time = random.pick(&[8, 16]) * world.scenario.settings.election_timeout_ms * MILLIS / 3;
    let are_all_slow = random.chance(600);
    for node in 0..world.nodes.len() {
        if are_all_slow || random.chance(700) {
            world.node_mut(node).slow_sync = sync_time;
        }
    }

    if random.chance(700) {
        world.end_process(leader);
        world.node_mut(leader).is_off = true;
    } else {
        (0..world.nodes.len()).for_each(|node| world.lose_power(node, random.below(SECONDS)));
    }
    require_write(world, survivor, sync_time);

    world.node_mut(leader).is_off = false;
    world.plan_start(leader, world.now);
    if are_all_slow {
        require_no_blame(world, survivor, sync_time);
    }

    world.coverage.count(Count::ServedOnSlowDisks);
    world.nodes.iter_mut().for_each(|machine| machine.slow_sync = 0);
    world.note_slowdown(2 * sync_time);
    world.run_until(world.now + 2 * sync_time);
    converge(world);
    serve(world);
}

fn require_write(world: &mut World, node: usize, sync_time: Time) {
    let write = Request::Write(Command::Increment { key: Bytes::from_static(b"served"), by: 1 });
    let is_served = (0..ATTEMPTS).any(|_| {
        world.note_slowdown(patience(&world.scenario));
        serve_one(world, node, &write)
    });

    if !is_served {
        let (sync_ms, waited_ms) = (sync_time / MILLIS, ATTEMPTS * patience(&world.scenario) / MILLIS);
        let what = format!("with syncs of {sync_ms} ms, n{} commits no write in {waited_ms} ms", node + 1);
        world.require(Err(Violation::new("Slow disks elect a leader", what)));
    }
}

fn require_no_blame(world: &mut World, node: usize, sync_time: Time) {
    let before = world.coverage.times(Count::TransferredForDisk);
    for _ in 0..WRITES {
        require_write(world, node, sync_time);
    }

    let transfers = world.coverage.times(Count::TransferredForDisk) - before;
    if transfers > 0 {
        let what = format!("all syncs take {} ms, and leaders blame their disks {transfers} times", sync_time / MILLIS);
        world.require(Err(Violation::new("Equally slow disks keep their leader", what)));
    }
}
