//! A disk that has lost what it had promised to keep, in any number of places.

use std::sync::OnceLock;

use bytes::Bytes;
use raft_core::{ClusterTime, Configuration, Entry, LogIndex, LogPosition, Snapshot, Write};
use raft_storage::{Disk, MemDisk, Recovered, Snapshots, Storage, discard_snapshot};

use crate::log::{TERM, check_order, command, directory, options, write};
use crate::numbers::{array_at, ids};
use crate::server::node;

const SECTOR: usize = 512;
/// What one damage takes of the input: its kind, the file, the place, and one thing more.
const DAMAGE_BYTES: usize = 6;
/// With more of them nothing new happens.
const MAX_DAMAGES: usize = 32;

/// What was on the disk.
struct Before {
    disk: MemDisk,
    /// All entries, from index 1 on.
    log: Vec<Entry>,
    /// What the snapshot holds.
    data: Vec<Bytes>,
}

/// Damages, one after the other, to a directory with a snapshot and a log of several segments. Then a server starts.
///
/// # Panics
/// If something was lost without a word, or anything else does not hold that must.
pub fn damage(bytes: &[u8]) {
    static BEFORE: OnceLock<Before> = OnceLock::new();
    let before = BEFORE.get_or_init(Before::make);
    let disk = before.disk.copy();
    for damage in bytes.as_chunks::<DAMAGE_BYTES>().0.iter().take(MAX_DAMAGES) {
        strike(&disk, damage);
    }
    // Without its identity nobody can tell whose directory it is; then it is refused.
    let Ok((storage, mut recovered)) = Storage::open(disk.clone(), options(10)) else { return };
    let identity = storage.identity();
    drop(storage);
    while let Some(last) = recovered.snapshot.as_ref().map(|snapshot| snapshot.last) {
        if before.has_whole_snapshot(&disk, identity, last) {
            break;
        }
        discard_snapshot(disk.clone(), options(11), last).expect("its files were in order");
        let opened = Storage::open(disk.clone(), options(12)).expect("it was opened before");
        recovered = opened.1;
    }
    before.check(&recovered, identity.disk == crate::server::identity(1).disk);
    let (_, again) = Storage::open(disk, options(13)).expect("what was mended is in order");
    assert_eq!(
        (&again.damage, &again.entries, &again.hard_state, &again.remains),
        (&None, &recovered.entries, &recovered.hard_state, &recovered.remains),
        "the next start finds the same"
    );
}

/// Does one thing that disks do.
fn strike(disk: &MemDisk, damage: &[u8]) {
    let number = |at| array_at(damage, at).map_or(0, |number| usize::from(u16::from_le_bytes(number)));
    let (place, extra) = (number(2), number(4));
    let names = disk.list().unwrap_or_default();
    let name_at = |place: usize| names.get(place % names.len().max(1)).cloned().unwrap_or_default();
    let name = name_at(damage.get(1).copied().unwrap_or_default().into());
    let mut file = disk.contents(&name).unwrap_or_default();
    let sectors = (file.len() / SECTOR).max(1);
    let sector = place % sectors * SECTOR;
    match damage.first().map(|kind| kind % 8) {
        // A bit.
        Some(0) => {
            let at = place % file.len().max(1);
            file.get_mut(at).into_iter().for_each(|byte| *byte ^= 1 << (extra % 8));
        }
        // Noise.
        Some(1) => {
            let mut noise = ids(extra as u64);
            let sector = file.get_mut(sector..).unwrap_or_default().iter_mut().take(SECTOR);
            sector.for_each(|byte| *byte = noise().to_le_bytes()[0]);
        }
        Some(2) => file.get_mut(sector..).unwrap_or_default().iter_mut().take(SECTOR).for_each(|byte| *byte = 0),
        // What belongs elsewhere in the file, or in another one.
        Some(kind @ (3 | 4)) => {
            let from = if kind == 3 { file.clone() } else { disk.contents(&name_at(extra >> 8)).unwrap_or_default() };
            let (sectors, _) = from.as_chunks::<SECTOR>();
            let from = sectors.get(extra % 256 % sectors.len().max(1)).into_iter().flatten();
            file.get_mut(sector..).unwrap_or_default().iter_mut().zip(from).for_each(|(to, from)| *to = *from);
        }
        // The file. Who has lost the name of his cluster's record cannot know that there was one.
        Some(5) if name != "formation" && name != "identity" => return disk.remove_durably(&name),
        Some(6) => file.truncate(place % file.len().max(1)),
        // A start that ends in the middle, by a crash.
        Some(7) => {
            disk.fail_after(place as u64 % 64);
            drop(Storage::open(disk.clone(), options(100 + extra as u64)));
            disk.heal();
            disk.crash(|_, versions| if extra % 2 == 0 { versions } else { 0 });
            return;
        }
        Some(_) | None => return,
    }
    disk.set_contents(&name, file);
}

impl Before {
    /// Segments with truncations in them, a snapshot, and the log before it gone in part.
    fn make() -> Self {
        let disk = directory();
        let (mut storage, _) = Storage::open(disk.clone(), options(6)).expect("it is in order");
        let mut log: Vec<Entry> = Vec::new();
        for batch in 1..=20_u64 {
            log.truncate(log.len() - if batch % 5 == 0 { 2 } else { 0 });
            let from = log.len() as u64 + 1;
            let new: Vec<Entry> = (from..from + 3).map(|index| command(batch / 5 + 1, index, 250)).collect();
            let truncate_from = (batch % 5 == 0).then_some(LogIndex(from));
            storage.append(&[Write { truncate_from, ..write(&new) }]).expect("the disk works");
            log.extend(new);
        }
        storage.mark_idle().expect("the disk works");
        let covered = log.get(20).expect("there are more").clone();
        let data: Vec<Bytes> = (1..=3_u8).map(|byte| Bytes::from(vec![byte; 400])).collect();
        let mut snapshots = Snapshots::new(disk.clone(), storage.identity());
        let (last, stamp) = (covered.position, ClusterTime(covered.stamp.0));
        let configuration = Configuration::default();
        let snapshot = Snapshot { last, stamp, configuration, configuration_index: LogIndex(0) };
        let mut writer = snapshots.begin(&snapshot).expect("the disk works");
        data.iter().for_each(|chunk| writer.append(chunk).expect("the disk works"));
        snapshots.finish(writer).expect("the disk works");
        storage.compact(last.index).expect("the disk works");
        drop(storage);
        disk.crash(|_, _| 0);
        Self { disk, log, data }
    }

    /// Whether all data of the snapshot at `last` can be read; then they are what was written.
    fn has_whole_snapshot(&self, disk: &MemDisk, identity: raft_storage::Identity, last: LogPosition) -> bool {
        let Ok(mut reader) = Snapshots::new(disk.clone(), identity).open_data(last) else { return false };
        let mut chunks = Vec::new();
        loop {
            match reader.next_chunk() {
                Ok(Some(chunk)) => chunks.push(chunk),
                Ok(None) => break,
                Err(_) => return false,
            }
        }
        assert_eq!(chunks, self.data, "a snapshot holds what was written, or is damaged");
        true
    }

    /// Nothing is missing, or the server knows up to where something may be; and it has voted as it has.
    fn check(&self, recovered: &Recovered, is_same_disk: bool) {
        let reached = check_order(recovered);
        let last = self.log.last().expect("it is long").position;
        let floor = recovered.hard_state.floor;
        if !is_same_disk {
            // It has lost its vote, and has none until it is a member again. What is left of its log others may need.
            assert!(
                floor.is_some() || recovered.remains.is_empty(),
                "what remains is kept as long as there is a floor"
            );
            return;
        }
        let promised = (recovered.hard_state.term, recovered.hard_state.voted_for);
        assert_eq!(promised, (TERM, Some(node(2))), "term and vote are kept, or the disk is another");
        assert!(reached >= last || floor >= Some(last), "it ends with {reached}, floor {floor:?}, and had {last}");
        if floor.is_none() {
            assert!(self.log.ends_with(&recovered.entries), "entries are those that were written");
        }
    }
}
