//! A member loses its disk while its flags list only itself, like those of the first member of a cluster that has
//! grown. Only the claims of the others keep it from serving a second, empty cluster (ADR 0054).
//!
//! This happens after the faults of a run, because a server that nobody reaches does form that second cluster.

use std::collections::BTreeMap;

use kv_service::KvMachine;
use raft_core::Instant;
use raft_node::Failure;
use raft_replica::replica::Request;
use raft_replica::server::waiter::Waiter;
use tokio::sync::oneshot;

use crate::checkers::{Violation, one_cluster};
use crate::coverage::Count;
use crate::healthy::{converge, patience, serve, voters};
use crate::node::{KvEvent, ProcessEvent};
use crate::time::{MILLIS, SECONDS, Time};
use crate::world::World;

/// How long a second cluster is watched after the first claim: longer than one claim counts.
const WATCHED_FOR: Time = 7 * SECONDS;

pub(crate) fn lose_disk_of_first_member(world: &mut World) {
    converge(world);

    let voters = voters(world);
    let is_changing = world.now < world.operator.changes_until;
    if world.violation.is_some() || voters.len() < 3 || is_changing || world.scenario.twin.is_some() {
        return;
    }

    let node = world.random.pick(&voters);
    if !is_at_configured_address(world, node) {
        return;
    }

    let machine = world.node_mut(node);
    machine.config.cluster = BTreeMap::from([(machine.id, machine.peer_address.clone())]);
    machine.config.join.clear();

    if world.random.chance(400) {
        claim_too_late(world, node);
    }

    let restart_after = world.random.below(SECONDS);
    world.wipe(node, restart_after);
    world.node_mut(node).is_stray = false;

    converge(world);
    serve(world);
    world.coverage.count(Count::ClaimInTime);
}

/// A leader that has moved may keep its old address in the configuration. Its peers then dial in vain.
fn is_at_configured_address(world: &World, node: usize) -> bool {
    let machine = world.node(node);
    let configuration = world.checkers.membership.last_committed();
    let member = configuration.and_then(|configuration| configuration.member(machine.id));

    member.is_some_and(|member| member.address == machine.peer_address)
}

/// The server starts behind a partition, and forms its cluster. That must stop serving when the partition ends.
fn claim_too_late(world: &mut World, node: usize) {
    for other in (0..world.nodes.len()).filter(|other| *other != node) {
        world.network.cut(other, node);
    }
    world.wipe(node, 0);
    world.node_mut(node).is_stray = true;

    let limit = world.now + patience(&world.scenario);
    while !serves_read(world, node) {
        if world.now >= limit {
            let what = format!("n{} lists only itself and is not claimed, but does not serve", node + 1);
            return world.require(Err(Violation::new("Convergence", what)));
        }
    }

    // Its former peers dial several times per second.
    world.heal_network();
    world.run_until(world.now + SECONDS);

    let end = world.now + WATCHED_FOR;
    while world.now < end {
        if serves_read(world, node) {
            let what = format!("n{} serves a second cluster while the first one dials it", node + 1);
            return world.require(Err(Violation::new(one_cluster::PROPERTY, what)));
        }
    }
    world.coverage.count(Count::Contested);
}

/// Lets a quarter of a second pass, and returns whether the server has answered a read in that time.
fn serves_read(world: &mut World, node: usize) -> bool {
    let (answer, mut answered) = oneshot::channel();
    let read = move |machine: Result<&KvMachine, Failure>| _ = answer.send(machine.is_ok());
    let request =
        KvEvent::Request { waiter: Waiter::Read(Box::new(read)), request: Request::Read, deadline: Instant(u64::MAX) };

    world.arrive(node, world.node(node).starts, ProcessEvent::Server(request));
    world.run_until(world.now + 250 * MILLIS);

    answered.try_recv() == Ok(true)
}
