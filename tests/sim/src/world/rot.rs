//! Disks that lose synced data: flipped bits, and misplaced sectors.
//!
//! Either everything on the disks of a minority may be hit, or the logs on all disks, at different offsets: then intact copies of
//! each entry are left, though no server may have all of them. What counts is a [`Known`] pair: an entry and the one
//! before it.

use std::collections::BTreeSet;

use raft_core::{Configuration, Half, LogPosition, NodeId};
use raft_replica::guards::Circumstance;
use raft_storage::{Disk, MemDisk, Options, Storage};

use super::World;
use crate::coverage::Count;
use crate::node::{DiskState, Node, index_of};
use crate::random::Random;
use crate::scenario::PlannedFault;
use crate::time::SECONDS;

const SECTOR_BYTES: usize = 512;

/// Term and vote, twice, in one sector each.
pub(crate) const HARD_STATE: &str = "hard-state";
const SLOT_OFFSETS: [usize; 2] = [0, 4096];

/// What a disk knows of a log: its entries, each with `None`; and for the first one of a term also the one before it.
///
/// Within a term entries follow each other by their indexes alone. Where a term begins, one server must have both entries: if one
/// has lost the last entry of a term and another the first one of the next, no server can tell that they belong together, though
/// there are copies of both.
type Known = BTreeSet<(LogPosition, Option<LogPosition>)>;

impl World {
    /// Whether the cluster survives the loss of what the disk of `node` holds: in each configuration that any server may still
    /// use, a majority of intact voters is left without it.
    pub(crate) fn may_lose(&self, node: usize) -> bool {
        let is_lost = |id: NodeId| {
            let index = index_of(id);
            index == node || self.nodes.get(index).is_some_and(|node| node.disk_state != DiskState::Sound)
        };
        let goes_on = |configuration: &Configuration| {
            Half::BOTH.into_iter().all(|half| {
                let voters = configuration.voters_in(half).count();
                2 * configuration.voters_in(half).filter(|&id| is_lost(id)).count() < voters
            })
        };
        self.may_damage() && self.checkers.membership.last_seen().all(goes_on)
    }

    /// Whether this server alone may be a majority: then what is on its disk is committed, and may have no other copy.
    fn may_decide_alone(&self, id: NodeId) -> bool {
        let is_majority =
            |configuration: &Configuration| Half::BOTH.into_iter().any(|half| configuration.voters_in(half).eq([id]));
        self.checkers.membership.last_seen().any(is_majority)
    }

    /// Whether there is anything to lose, and no change of members is about to begin: that may rely on any server, and cannot be
    /// reversed. A server that is replaced while it lives is as much as a cluster can lose.
    fn may_damage(&self) -> bool {
        self.checkers.ledger.length() > 0 && self.now >= self.operator.changes_until && self.scenario.twin.is_none()
    }

    /// A server loses some synced data, while it is off or running; also one that is still recovering.
    pub(crate) fn inject_corruption(&mut self, node: usize, choice: &mut Random, fault: &PlannedFault) {
        if !matches!(self.node(node).disk_state, DiskState::Sound | DiskState::Recovering) || !self.may_lose(node) {
            return;
        }
        let is_running = self.node(node).process.is_some() && choice.chance(400);
        if !is_running {
            self.lose_power(node, fault.lasts.min(2 * SECONDS));
        }
        let disk = self.node(node).disk.clone();
        let mut names = disk.list().unwrap_or_default();
        names.sort();
        // The end of the log is where corruption is mistaken for a torn write.
        let last = names.iter().rfind(|name| name.starts_with("log-")).filter(|_| choice.chance(400)).cloned();
        let Some(name) = last.or_else(|| names.get(choice.index(names.len())).cloned()) else { return };
        // Term and vote are stored twice, and sometimes both copies are lost. A server that knows no cluster yet would need an
        // operator to start it with an empty directory.
        let is_hard_state = !is_running && choice.chance(120) && self.checkers.disks.is_formed(node);
        let is_spoilt = if is_hard_state {
            SLOT_OFFSETS.into_iter().for_each(|slot| disk.flip_bits(HARD_STATE, slot + 50, 1));
            true
        } else if is_running {
            let size_bytes = disk.contents(&name).map_or(0, |bytes| bytes.len());
            disk.flip_bits(&name, choice.index(size_bytes), 1 << choice.below(8));
            size_bytes > 0
        } else if choice.chance(150) {
            let sectors = disk.contents(&name).map_or(0, |bytes| bytes.len().div_ceil(SECTOR_BYTES));
            disk.fail_reads(&name, (choice.index(sectors) * SECTOR_BYTES) as u64);
            self.coverage.count(Count::UnreadableSector);
            sectors > 0
        } else {
            spoil(&disk, &name, choice, true)
        };
        if is_spoilt {
            self.note_rotten(node, Circumstance::CorruptDisk);
            self.coverage.count(Count::BitRot);
            let id = self.node(node).id;
            self.trace.line(self.now, || format!("{id}: {name} rots"));
        }
    }

    /// The disk reports term and vote as synced, but one of their two slots does not change until the server starts again.
    /// That loses nothing: the server finds the other slot.
    pub(crate) fn inject_lost_writes(&mut self, node: usize, choice: &mut Random) -> bool {
        let machine = self.node_mut(node);
        if machine.disk_state != DiskState::Sound || machine.process.is_none() {
            return false;
        }
        machine.disk.lose_writes(HARD_STATE, Some(choice.pick(&SLOT_OFFSETS) as u64));
        self.note_rotten(node, Circumstance::CorruptDisk);
        self.coverage.count(Count::LostWrites);
        true
    }

    /// The power of all servers fails, and the log of each is corrupt, at different offsets. A server with the only copy of
    /// a committed entry is spared. Returns whether that was possible.
    pub(crate) fn inject_corruption_everywhere(&mut self, choice: &mut Random, fault: &PlannedFault) -> bool {
        if !self.may_damage() || self.nodes.iter().any(|node| node.disk_state != DiskState::Sound) {
            return false;
        }
        for node in 0..self.nodes.len() {
            self.lose_power(node, choice.below(fault.lasts.min(2 * SECONDS)));
        }
        let read = |node: &Node| readable(node.id, node.disk.copy()).map(|(_, had)| had).unwrap_or_default();
        let all_had: Vec<Known> = self.nodes.iter().map(read).collect();
        let mut lost = Known::new();
        for (node, had) in all_had.iter().enumerate() {
            let (id, disk) = (self.node(node).id, self.node(node).disk.clone());
            if self.may_decide_alone(id) {
                continue;
            }
            for _ in 0..4 {
                let damaged = disk.copy();
                let mut names = disk.list().unwrap_or_default();
                names.retain(|name| name.starts_with("log-"));
                names.sort();
                // Uncommitted entries are at the end.
                let index = if choice.chance(500) { names.len().saturating_sub(1) } else { choice.index(names.len()) };
                let Some(name) = names.get(index) else { break };
                let begin = choice.clone();
                if !spoil(&damaged, name, choice, false) {
                    continue;
                }
                let Some((floor, has)) = readable(id, damaged) else { break };
                let missing: Known = had.difference(&has).copied().collect();
                // The others cannot help a server that does not know where its log ended.
                let knows_its_end = floor.is_none_or(|floor| has.contains(&(floor, None)));
                if !missing.is_empty() && knows_its_end && missing.is_disjoint(&lost) {
                    // The same again, on the disk itself.
                    spoil(&disk, name, &mut begin.clone(), false);
                    let others = || all_had.iter().enumerate().filter(|(other, _)| *other != node);
                    if missing.iter().any(|known| !others().any(|(_, had)| had.contains(known))) {
                        self.coverage.count(Count::UniqueLoss);
                    }
                    lost.extend(missing);
                    self.note_rotten(node, Circumstance::CorruptDisk);
                    self.coverage.count(Count::ScatteredRot);
                    self.trace.line(self.now, || format!("{id}: {name} rots, like the others'"));
                    break;
                }
            }
        }
        true
    }
}

/// What a server can read from this disk, in its log or behind corruption, and its minimum recovery point.
fn readable(id: NodeId, disk: MemDisk) -> Option<(Option<LogPosition>, Known)> {
    let mut ids = Random::new(1, 9);
    let random = Box::new(move || ids.wide());
    let (_, recovered) = Storage::open(disk, Options { random, segment_size_bytes: 4096, ..Options::new(id) }).ok()?;
    let mut known = Known::new();
    for entries in std::iter::once(&recovered.entries).chain(&recovered.remains) {
        let mut before: Option<LogPosition> = None;
        for position in entries.iter().map(|entry| entry.position) {
            known.insert((position, None));
            known.extend(before.filter(|before| before.term < position.term).map(|before| (position, Some(before))));
            before = Some(position);
        }
    }
    Some((recovered.hard_state.floor, known))
}

/// Corrupts a file: flips bits, or replaces a sector by another. Returns whether there was anything to corrupt.
fn spoil(disk: &MemDisk, name: &str, choice: &mut Random, is_near_the_end: bool) -> bool {
    let Some(mut bytes) = disk.contents(name).filter(|bytes| !bytes.is_empty()) else { return false };
    let last_batch = last_batch_in(&bytes).filter(|_| is_near_the_end && choice.chance(500));
    let sectors = bytes.len() / SECTOR_BYTES;
    if sectors > 2 && last_batch.is_none() && choice.chance(250) {
        let (from, to) = (choice.index(sectors), choice.index(sectors));
        bytes.copy_within(from * SECTOR_BYTES..(from + 1) * SECTOR_BYTES, to * SECTOR_BYTES);
    } else {
        for _ in 0..choice.between(1, 3) {
            let index = match last_batch {
                Some(at) => at + choice.index(100),
                None => choice.index(bytes.len()),
            };
            if let Some(byte) = bytes.get_mut(index) {
                *byte ^= 1 << choice.below(8);
            }
        }
    }
    disk.set_contents(name, bytes);
    true
}

/// The offset of the last batch of a segment: each begins with the segment's ID.
fn last_batch_in(segment: &[u8]) -> Option<usize> {
    let id = segment.get(40..56)?;
    let batches = segment.chunks(SECTOR_BYTES).enumerate().skip(1).filter(|(_, sector)| sector.get(..16) == Some(id));
    batches.map(|(sector, _)| sector * SECTOR_BYTES).max()
}
