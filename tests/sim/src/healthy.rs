//! What a cluster without faults must do, and how soon: agree, and serve at every member.

use bytes::Bytes;
use kv_store::{Command, Query};

use crate::checkers::Violation;
use crate::checkers::convergence::check_agreed;
use crate::coverage::Count;
use crate::node::{Node, index_of};
use crate::scenario::Scenario;
use crate::time::{MILLIS, SECONDS, Time};
use crate::workload::Request;
use crate::world::World;
use crate::world::client::Client;

/// How long an election or an operation may take once all faults have ended: ten maximum election timeouts, and the
/// time for connections and restarts.
pub(crate) fn patience(scenario: &Scenario) -> Time {
    20 * scenario.settings.election_timeout_ms * MILLIS + 5 * SECONDS
}

/// How long a joining node waits before it replaces a silent member.
const REPLACE_AFTER: Time = 10 * SECONDS;

/// How long the cluster may take to agree: the same, the time until a replaced disk may return, and a snapshot that is sent chunk
/// by chunk over a slow link.
pub(crate) fn patience_to_agree(world: &World) -> Time {
    let settings = &world.scenario.settings;
    let chunks = world.largest_snapshot.div_ceil(settings.snapshot_chunk_bytes as u64);
    // One thread of the leader reads the chunks for all.
    let step = world.nodes.len() as u64 * (settings.disk_latency + settings.disk_jitter);
    patience(&world.scenario) + REPLACE_AFTER + chunks * (world.longest_exchange() + step)
}

/// All faults have ended, and clients request nothing: the servers must agree.
pub(crate) fn converge(world: &mut World) {
    let begin = world.now;
    // A duplicate from a lost disk ends its silence, so the wait for its replacement begins again.
    let limit = begin.max(world.last_duplicate_at) + patience_to_agree(world);
    let step = (world.scenario.settings.election_timeout_ms * MILLIS / 2).max(50 * MILLIS);
    loop {
        world.run_until(world.now + step);
        if world.violation.is_some() {
            return;
        }
        let checkers = &world.checkers;
        let (originals, _copies) = world.nodes.split_at(world.scenario.machines());
        let agreed = check_agreed(originals, &checkers.ledger, checkers.membership.last_committed());
        match agreed.and_then(|()| world.check_watched()) {
            Ok(()) => {
                world.coverage.count(Count::Converged);
                return;
            }
            Err(what) if world.now >= limit => {
                let waited = (world.now - begin) / MILLIS;
                world.require(Err(Violation::new("Convergence", format!("{waited} ms after healing {what}"))));
                return;
            }
            Err(_) => {}
        }
    }
}

/// The members by index: voters and learners.
pub(crate) fn members(world: &World) -> Vec<usize> {
    let configuration = world.checkers.membership.last_committed();
    let is_member = |node: &Node| configuration.is_some_and(|configuration| configuration.member(node.id).is_some());
    let machines = (0..world.nodes.len()).filter(|&index| index == world.machine_at(index));
    machines.filter(|&index| is_member(world.node(index))).collect()
}

/// The voters by index.
pub(crate) fn voters(world: &World) -> Vec<usize> {
    let configuration = world.checkers.membership.last_committed();
    let index = |id| world.machine_at(index_of(id));
    configuration.map(|configuration| configuration.voters().map(index).collect()).unwrap_or_default()
}

/// Every member serves a write and a read. If the operator had requested its removal before the faults ended, it may be
/// removed only now, and need not serve.
pub(crate) fn serve(world: &mut World) {
    for node in members(world) {
        let key = Bytes::from_static(b"served");
        let write = Command::Increment { key: key.clone(), by: 1 };
        let read = Query::Get { key: key.clone() };
        for request in [Request::Write(write), Request::Read(read)] {
            if world.violation.is_some() {
                return;
            }
            let is_done = serve_one(world, node, &request);
            if !is_done && members(world).contains(&node) && world.violation.is_none() {
                let what = format!("n{} does not serve, though all faults have ended", node + 1);
                world.require(Err(Violation::new("Convergence", what)));
            }
        }
    }
}

/// Whether a server does what is requested in time. A client of an overloaded one retries.
pub(crate) fn serve_one(world: &mut World, node: usize, request: &Request) -> bool {
    let end = world.now + patience(&world.scenario);
    while world.now < end && world.violation.is_none() {
        world.begin_at(node, request.clone(), Bytes::from_static(b"served"), end - world.now);
        loop {
            world.run_until(world.now + 20 * MILLIS);
            if world.violation.is_some() || world.clients.first().is_none_or(Client::is_idle) {
                break;
            }
        }
        if world.clients.first().is_some_and(|client| client.last_was_done) {
            return true;
        }
    }
    false
}
