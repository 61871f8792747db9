//! Images of disks: all are restored, a majority returns to old ones, or a second cluster starts from them.
//!
//! Raft promises nothing then. raftd promises that every acknowledged write stays on some disk, and that a cluster whose
//! volumes are all restored becomes whole without an operator, if one history has a majority.

use std::collections::BTreeMap;

use bytes::Bytes;
use kv_store::{ClientId, Command, Envelope, KvStore, Principal, SessionHeader, Stamp};
use raft_core::{Instant, Payload};
use raft_node::cluster::Trouble;
use raft_replica::guards::{Circumstance, Guard};
use raft_replica::replica::Request;
use raft_replica::server::waiter::Waiter;
use raft_storage::{Disk, MemDisk};
use tokio::sync::oneshot;

use crate::coverage::Count;
use crate::disk::{Misdirected, SimDisk};
use crate::healthy::{converge, members, patience, patience_to_agree, serve, voters};
use crate::node::{KvEvent, Node, ProcessEvent};
use crate::scenario::Scenario;
use crate::time::{SECONDS, Time};
use crate::world::World;

const PROPERTY: &str = "Every acknowledged write stays on some disk";

/// More than the second history gets. A server cannot tell a longer one from its own, if the difference is compacted.
const FORGOTTEN_WRITES: usize = 60;

/// What becomes of the server with the latest disk while the others go on from their images.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fate {
    Runs,
    CutOff,
    Down,
    /// It runs on its image too, until the operator notices the mistake.
    PutBack,
}

/// A write that has created its own key.
struct Write {
    key: Bytes,
    command: Bytes,
}

/// The writes here have no user, and each node ID must stand for one disk.
pub(crate) const fn suits(scenario: &Scenario) -> bool {
    scenario.load.is_none() && scenario.twin.is_none() && !scenario.has_users
}

/// All servers return to images, and only one voter keeps its latest disk.
pub(crate) fn roll_back_majority(world: &mut World) {
    converge(world);
    let voters = voters(world);
    let Some(leader) = world.leader().filter(|_| voters.len() >= 3) else { return };

    let images = Vec::from_iter(world.nodes.iter().map(|node| node.disk.copy()));
    let mut acknowledged = Vec::new();
    for _ in 0..FORGOTTEN_WRITES / 10 {
        acknowledged.extend(write_at(world, &[leader; 10]));
    }
    if world.random.chance(300) {
        restart(world, leader, SECONDS);
    }

    // A server records once a second what is committed.
    converge(world);
    pass(world, 2 * SECONDS);
    if world.violation.is_some() || acknowledged.len() < FORGOTTEN_WRITES {
        return;
    }

    let intact = world.random.pick(&voters);
    let latest = world.node(intact).disk.clone();
    let absence = world.random.between(SECONDS, 6 * SECONDS);
    let fate = world.random.pick(&[Fate::Runs, Fate::CutOff, Fate::Down, Fate::PutBack]);

    return_to_images(world, images, (fate != Fate::PutBack).then_some(intact));
    match fate {
        Fate::CutOff => cut_off(world, intact),
        Fate::Down => restart(world, intact, absence),
        Fate::Runs | Fate::PutBack => {}
    }

    pass(world, absence - SECONDS / 2);
    let of_second_history = write_at(world, &voters);
    let installed = world.coverage.times(Count::SnapshotInstalled);
    if fate == Fate::PutBack {
        restart(world, intact, SECONDS / 10);
        world.node_mut(intact).disk = latest;
    }
    world.heal_network();
    world.release_held_back();

    for _ in 0..2 {
        pass(world, 3 * SECONDS);
        let restarted = world.random.pick(&voters);
        restart(world, restarted, SECONDS / 10);
    }
    pass(world, patience(&world.scenario));

    world.coverage.count(Count::MajorityRolledBack);
    world.coverage.add(Count::SecondHistory, (!of_second_history.is_empty()).into());

    // The limit that the manual names: a snapshot of the longer history looks like any that a lagging server gets.
    if world.coverage.times(Count::SnapshotInstalled) == installed {
        acknowledged.extend(of_second_history);
    }
    check_kept(world, acknowledged);
}

fn return_to_images(world: &mut World, images: Vec<MemDisk>, spared: Option<usize>) {
    world.trace.line(world.now, || "the disks return to their images".to_owned());
    world.connections.clear();

    // Each history makes the disks of the other look outdated.
    world.checkers.alarms.note_everywhere(Circumstance::RolledBackMajority);
    world.checkers.alarms.note_everywhere(Circumstance::RolledBackDisk);

    for (node, image) in images.into_iter().enumerate() {
        world.node_mut(node).is_stray = true;
        if Some(node) != spared {
            let pause = world.random.below(SECONDS);
            restart(world, node, pause);
            world.node_mut(node).disk = image;
        }
    }
}

/// A backup tool takes images of the disks some seconds apart. All are restored, and the servers start in any order.
pub(crate) fn restore_volumes(world: &mut World) {
    converge(world);
    let members = members(world);
    if world.violation.is_some() {
        return;
    }

    // The limit that the manual names: compacted entries cannot be compared.
    let is_compacting = world.random.chance(300);
    if !is_compacting {
        stop_compacting(world, &members);
    }

    let (images, mut acknowledged) = take_images_in_turn(world, &members);
    world.trace.line(world.now, || "all volumes are restored".to_owned());
    world.connections.clear();
    world.checkers.alarms.note_everywhere(Circumstance::RestoredVolumes);
    if is_compacting {
        world.checkers.alarms.note_everywhere(Circumstance::CompactedHistories);
    }

    let longest_delay = world.random.pick(&[SECONDS / 10, 3 * SECONDS, 10 * SECONDS]);
    for (node, image) in images {
        let delay = world.random.below(longest_delay);
        world.node_mut(node).is_stray = true;
        restart(world, node, delay);
        world.node_mut(node).disk = image;
    }

    let folders = count_folders(world);
    let all_run_at = world.now + longest_delay;
    let writes = world.random.index(4);
    while world.now < all_run_at {
        acknowledged.extend(write_at(world, &members.repeat(writes)));
    }
    await_whole(world, &members);

    world.coverage.count(Count::VolumesRestored);
    world.coverage.add(Count::Forked, count_folders(world) - folders);

    if !is_compacting {
        check_kept(world, acknowledged);
    }
}

fn stop_compacting(world: &mut World, members: &[usize]) {
    for &member in members {
        world.node_mut(member).config.snapshot_threshold_bytes = 1 << 40;
        restart(world, member, SECONDS / 10);
    }
    converge(world);
}

/// Returns an image of each machine, and the writes that were acknowledged between those of the members.
fn take_images_in_turn(world: &mut World, members: &[usize]) -> (BTreeMap<usize, MemDisk>, Vec<Write>) {
    let mut images = BTreeMap::from_iter(world.nodes.iter().map(|node| node.disk.copy()).enumerate());
    let mut acknowledged = Vec::new();

    let mut order = members.to_vec();
    order.sort_by_cached_key(|_| world.random.bits());
    for member in order {
        // A snapshot freezes the file system, which can cost a leader its role.
        if let Some(leader) = world.leader().filter(|_| world.random.chance(400)) {
            restart(world, leader, SECONDS / 10);
            converge(world);
        }
        if world.random.chance(800) {
            acknowledged.extend(write_at(world, members));
        }

        // A server records once a second what is committed.
        converge(world);
        pass(world, 2 * SECONDS);
        images.insert(member, world.node(member).disk.copy());
    }

    (images, acknowledged)
}

/// Waits until each member has its seat, serves, and has the same state as the others.
fn await_whole(world: &mut World, members: &[usize]) {
    // A new disk waits for its seat, and a difference may show only with a write.
    let limit = world.now + 2 * patience_to_agree(world);

    // A leader with room for one write would refuse the others each time, and their members would rightly report that.
    let writes_at_once = if world.scenario.settings.has_small_limits() { 1 } else { usize::MAX };

    while world.violation.is_none() {
        for writers in members.chunks(writes_at_once) {
            write_at(world, writers);
        }

        let Some((node, what)) = find_outsider(world, members) else { return };
        if world.now >= limit && is_split_evenly(world) {
            return;
        }
        if world.now >= limit {
            return world.judge_guard(node, Guard::Exclusion, &what);
        }
    }
}

/// The limit that the manual names: half of the voters have noticed that the others have another history, so neither has a majority.
fn is_split_evenly(world: &World) -> bool {
    let trouble = |node: usize| world.node(node).process.as_ref()?.server.replica().trouble();
    let voters = voters(world);
    let forked = voters.iter().filter(|node| trouble(**node) == Some(Trouble::Forked)).count();

    forked > 0 && 2 * forked == voters.len()
}

/// A member that keeps the cluster from being whole, and why.
fn find_outsider(world: &World, members: &[usize]) -> Option<(usize, String)> {
    let process_of = |node| world.node(node).process.as_ref();
    let leader = world.leader().and_then(process_of);

    let objection = |node| {
        let Some(process) = process_of(node) else { return Some("it does not run".to_owned()) };
        if let Some(trouble) = process.server.replica().trouble() {
            return Some(trouble.to_string());
        }

        let Some(leader) = leader else { return Some("there is no leader".to_owned()) };
        let seat = leader.server.replica().configuration().and_then(|all| all.member(process.identity.id));
        if seat.is_none_or(|seat| seat.disk != process.identity.disk) {
            return Some("its disk is no member".to_owned());
        }
        (process.store() != leader.store()).then(|| "its state is not the leader's".to_owned())
    };
    members.iter().find_map(|node| Some((*node, objection(*node)?)))
}

fn count_folders(world: &World) -> u64 {
    world.nodes.iter().map(|node| (node.set_aside.len() + node.disk.folders_set_aside().len()) as u64).sum()
}

/// Starts a copy of each member at a new address. All checkers go on for the originals, whose members must stay theirs.
pub(crate) fn copy_cluster(world: &mut World) {
    converge(world);
    let originals = members(world);
    if world.violation.is_some() || originals.len() < 2 {
        return;
    }

    let copies = Vec::from_iter(originals.iter().map(|original| add_copy(world, *original, &originals)));
    let longest_delay = world.random.pick(&[SECONDS, 15 * SECONDS]);

    // The copy of this one has only the other copies to go by.
    if longest_delay == SECONDS {
        let absent = world.random.pick(&originals);
        restart(world, absent, 8 * SECONDS);
    }
    for &copy in &copies {
        let at = world.now + world.random.below(longest_delay);
        world.plan_start(copy, at);
    }
    pass(world, longest_delay + 9 * SECONDS);
    converge(world);

    let unaware = copies.len() as u64 - count_with(world, Trouble::ClusterCopied);
    if unaware > 0 {
        world.require_property("A copied cluster stays out", Err(format!("{unaware} copies have raised no alarm")));
    }

    // A copy could take the place of an original that is down.
    let mut acknowledged = Vec::new();
    for _ in 0..2 {
        let restarted = world.random.pick(&originals);
        restart(world, restarted, 3 * SECONDS);
        pass(world, 2 * SECONDS);

        acknowledged.extend(write_at(world, &originals));
        if !write_at(world, &copies).is_empty() {
            world.require_property("A copied cluster stays out", Err("a copy has acknowledged a write".to_owned()));
        }
        converge(world);
    }
    serve(world);

    world.coverage.count(Count::ClusterCopied);
    world.coverage.add(Count::CopyStayedOut, count_with(world, Trouble::ClusterCopied));
    check_kept(world, acknowledged);
}

/// Adds a machine with an image of `original`, whose flags list the copies of all `members`.
fn add_copy(world: &mut World, original: usize, members: &[usize]) -> usize {
    let address_of_copy = |node: usize| format!("copy{}:7002", node + 1);
    let listed = members.iter().map(|member| (world.node(*member).id, address_of_copy(*member)));

    let mut copy = Node::new(original, &world.scenario);
    copy.config.cluster = BTreeMap::from_iter(listed);
    copy.config.join.clear();
    copy.peer_address = address_of_copy(original);
    copy.supported_level = world.node(original).supported_level;
    copy.disk = world.node(original).disk.copy();
    copy.is_stray = true;

    let index = world.nodes.len();
    world.nodes.push(copy);
    world.checkers.alarms.add_copy_of(original);
    world.checkers.alarms.note(index, Circumstance::CopiedCluster);
    index
}

fn pass(world: &mut World, time: Time) {
    world.run_until(world.now + time);
}

fn restart(world: &mut World, node: usize, pause: Time) {
    world.end_process(node);
    world.plan_start(node, world.now + pause);
}

fn cut_off(world: &mut World, node: usize) {
    for other in (0..world.nodes.len()).filter(|other| *other != node) {
        world.cut_all(&[(node, other), (other, node)]);
    }
}

fn count_with(world: &World, trouble: Trouble) -> u64 {
    let processes = world.nodes.iter().filter_map(|node| node.process.as_ref());
    processes.filter(|process| process.server.replica().trouble().as_ref() == Some(&trouble)).count() as u64
}

// --- writes ------------------------------------------------------------------------------------------------------

/// Sends a write to each of `nodes`. Returns those that are acknowledged within half a second.
fn write_at(world: &mut World, nodes: &[usize]) -> Vec<Write> {
    let mut sent = Vec::new();
    for &node in nodes {
        let client = ClientId(world.random.bits());
        let Some(process) = &world.node(node).process else { continue };
        let write = Write::new(client, Stamp(process.server.replica().cluster_time().0));

        let (answer, answered) = oneshot::channel();
        let request = Request::Propose(write.command.clone());
        let event = KvEvent::Request { waiter: Waiter::Propose(answer), request, deadline: Instant(u64::MAX) };
        world.arrive(node, process.number, ProcessEvent::Server(event));
        sent.push((write, answered));
    }
    pass(world, SECONDS / 2);

    // The reply may be a refusal, such as that of a full store.
    let stores = world.nodes.iter().filter_map(|node| Some(node.process.as_ref()?.store()));
    sent.retain_mut(|(write, answered)| {
        matches!(answered.try_recv(), Ok(Ok(_))) && stores.clone().any(|store| write.is_in(store))
    });
    sent.into_iter().map(|(write, _)| write).collect()
}

impl Write {
    fn new(client: ClientId, now: Stamp) -> Self {
        let key = Bytes::from(format!("image/{:x}", client.0));
        let session = SessionHeader::only(client, now, Stamp(now.0 + 5 * SECONDS));
        let command = Command::Increment { key: key.clone(), by: 1 };

        Self { key, command: Envelope { session, principal: Principal::nobody(), command }.encode() }
    }

    fn is_in(&self, store: &KvStore) -> bool {
        store.get_at(&self.key, store.revision()).is_some()
    }
}

fn check_kept(world: &mut World, mut missing: Vec<Write>) {
    for (node, machine) in world.nodes.iter().enumerate() {
        strike_kept(world, node, &machine.disk, &mut missing);
        for folder in machine.set_aside.iter().chain(&machine.disk.take_folders_set_aside()) {
            strike_kept(world, node, folder, &mut missing);
        }
    }

    if let Some(first) = missing.first() {
        world.require_property(PROPERTY, Err(format!("{} are gone, such as {:?}", missing.len(), first.key)));
    }
}

/// Removes from `missing` the writes that the log or the snapshot in a directory has.
fn strike_kept(world: &World, node: usize, directory: &MemDisk, missing: &mut Vec<Write>) {
    let stretches = raft_storage::survey(directory.copy()).map(|survey| survey.stretches).unwrap_or_default();
    for entry in stretches.iter().flat_map(|stretch| &stretch.entries) {
        missing.retain(|write| !matches!(&entry.payload, Payload::Command(command) if *command == write.command));
    }

    let disk = SimDisk::new(directory.copy(), Misdirected::default());
    if let Ok(started) = world.start_server(node, &disk, 0) {
        missing.retain(|write| !write.is_in(started.server.replica().machine().store()));
    }
}
