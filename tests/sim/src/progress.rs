//! Progress on real networks, in a cluster that has no other faults: a transfer takes about the time that its bytes need, and a
//! leader whose entries do not get out is replaced.

use bytes::Bytes;
use kv_store::Command;
use raft_core::{LogIndex, Raft};

use crate::checkers::Violation;
use crate::coverage::Count;
use crate::healthy::{converge, members, patience, serve, serve_one, voters};
use crate::network::Conditions;
use crate::random::Random;
use crate::time::{MILLIS, SECONDS, Time};
use crate::workload::Request;
use crate::world::World;

/// How many values a member misses, and their size.
const VALUES: u64 = 24;
const VALUE_BYTES: usize = 2 << 10;
/// More than an entry or a message has beside its value.
const OVERHEAD_BYTES: u64 = 200;
/// A transfer may need this multiple of its bytes, and of their time.
const TOLERANCE: u64 = 2;
/// The round trips before the first byte and after the last: to notice the restart, find the end of the log, and commit.
const ROUND_TRIPS_AROUND: u64 = 10;
/// How many chunks of a snapshot must travel per round trip.
const CHUNKS_PER_ROUND_TRIP: u64 = 8;

/// A member, a learner if there is one, misses some writes and returns behind a narrow or long path.
pub(crate) fn catch_up_from_afar(world: &mut World) {
    let has_room = world.scenario.settings.policy.quota_bytes.is_none_or(|quota_bytes| quota_bytes > 1 << 20);
    let Some(far) = choose_spare_member(world).filter(|_| has_room && world.violation.is_none()) else { return };
    let is_learner = !voters(world).contains(&far);
    converge(world);
    let last_held = LogIndex(world.checkers.ledger.length() as u64);
    world.end_process(far);
    world.node_mut(far).is_off = true;
    write_values(world);
    let Some(leader) = world.leader().filter(|_| world.violation.is_none()) else { return };

    let mut random = Random::new(world.scenario.seed, 61);
    let delay = random.pick(&[5, 60, 165, 350]) * MILLIS;
    let rate = random.pick(&[4 << 10, 16 << 10, 1 << 20]);
    world.set_conditions_around(far, Conditions { delay, bytes_per_second: Some(rate), largest_bytes: None });
    let needed_bytes = bytes_to_send(world, leader, last_held);
    let limit = time_to_catch_up(world, needed_bytes, rate, delay);
    let target = LogIndex(world.checkers.ledger.length() as u64);
    let carried_before = world.network.path(leader, far).carried_bytes;
    let begin = world.now;
    world.node_mut(far).is_off = false;
    world.plan_start(far, begin);

    let applied = |world: &World| Some(world.node(far).process.as_ref()?.server.replica().applied_index());
    while world.violation.is_none() && applied(world) < Some(target) {
        world.run_until(world.now + 50 * MILLIS);
        let carried_bytes = world.network.path(leader, far).carried_bytes - carried_before;
        if world.now > begin + limit || carried_bytes > TOLERANCE * needed_bytes {
            let (waited_ms, round_trip_ms) = ((world.now - begin) / MILLIS, 2 * delay / MILLIS);
            let what = format!(
                "n{} misses at most {needed_bytes} bytes, {round_trip_ms} ms away at {rate} bytes per second, and has not caught up \
                 after {waited_ms} ms and {carried_bytes} bytes",
                far + 1
            );
            world.require(Err(Violation::new("A transfer runs at the speed of its link", what)));
        }
    }
    world.coverage.count(if is_learner { Count::DistantLearner } else { Count::DistantVoter });
    world.heal_network();
    converge(world);
}

/// A member without which the cluster commits.
fn choose_spare_member(world: &World) -> Option<usize> {
    let (voters, leader) = (voters(world), world.leader()?);
    let learner = members(world).into_iter().find(|member| !voters.contains(member));
    learner.or_else(|| voters.iter().copied().find(|&voter| voter != leader && voters.len() > 2))
}

fn write_values(world: &mut World) {
    for number in 0..VALUES {
        let Some(leader) = world.leader() else { return };
        serve_one(world, leader, &large_write(number));
    }
    // The last snapshot is finished.
    world.run_until(world.now + SECONDS);
}

fn large_write(number: u64) -> Request {
    let value = Bytes::from(vec![b'v'; VALUE_BYTES]);
    Request::Special(Command::Set { key: format!("large{number}").into(), value, if_absent: false })
}

/// The most that `leader` has to send a follower whose log ends at `last_held`: the entries after it, or a snapshot and those after
/// that.
fn bytes_to_send(world: &World, leader: usize, last_held: LogIndex) -> u64 {
    let raft = world.node(leader).process.as_ref().and_then(|process| process.server.replica().raft());
    let snapshot = raft.filter(|raft| raft.log().base().index > last_held).and_then(Raft::snapshot);
    let after = snapshot.map_or(last_held, |snapshot| snapshot.last.index);
    let entries = world.checkers.ledger.entries().iter().filter(|entry| entry.position.index > after);
    let log_bytes: u64 = entries.map(|entry| entry.size_bytes() as u64 + OVERHEAD_BYTES).sum();
    log_bytes + snapshot.map_or(0, |_| world.largest_snapshot)
}

/// How long a server that starts now may take to get `size_bytes`.
fn time_to_catch_up(world: &World, size_bytes: u64, bytes_per_second: u64, delay: Time) -> Time {
    let settings = &world.scenario.settings;
    let chunks = world.largest_snapshot.div_ceil(settings.snapshot_chunk_bytes as u64);
    let round_trips = ROUND_TRIPS_AROUND + chunks / CHUNKS_PER_ROUND_TRIP;
    let on_the_link = TOLERANCE * size_bytes * SECONDS / bytes_per_second;
    let for_distance = round_trips * (2 * delay + world.longest_exchange());
    let on_disks = chunks * 2 * (settings.disk_latency + settings.disk_jitter + settings.step);
    let to_connect = SECONDS + 2 * settings.election_timeout_ms * MILLIS;
    on_the_link + for_distance + on_disks + to_connect
}

/// The paths around the leader drop large messages for good, as with a wrong MTU. Its heartbeats arrive, but a large entry
/// blocks its log: another server must take over.
pub(crate) fn block_entries(world: &mut World) {
    let Some(leader) = world.leader().filter(|_| world.violation.is_none()) else { return };
    let others: Vec<usize> = voters(world).into_iter().filter(|&voter| voter != leader).collect();
    let [other, _, ..] = others[..] else { return };
    world.coverage.count(Count::BlockedLeader);
    world.note_slowdown(patience(&world.scenario));
    world.set_conditions_around(leader, Conditions { largest_bytes: Some(VALUE_BYTES / 2), ..Conditions::default() });
    world.begin_at(leader, large_write(0), Bytes::from_static(b"served"), SECONDS);
    // Until the client has given up.
    world.run_until(world.now + 2 * SECONDS);

    let small_write = Request::Write(Command::Increment { key: Bytes::from_static(b"served"), by: 1 });
    if !serve_one(world, other, &small_write) {
        let waited_ms = patience(&world.scenario) / MILLIS;
        let what =
            format!("no large message leaves n{}, and n{} commits no write in {waited_ms} ms", leader + 1, other + 1);
        world.require(Err(Violation::new("A leader that cannot replicate is replaced", what)));
    }
    world.heal_network();
    converge(world);
    serve(world);
}
