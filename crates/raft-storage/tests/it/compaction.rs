//! Compaction: a snapshot replaces the beginning of the log, or all of it (§5.1).

use raft_core::{Entry, HardState, LogIndex, LogPosition, Term, Write, WriteNumber};
use raft_storage::internal::LoadLimits;
use raft_storage::{LogReader, MemDisk, Snapshots, Storage};

use crate::helpers::{SECTOR, append, command, recover, reopen, sized, small_segments, write};
use crate::snapshot_helpers::{at, body, receive, snapshot, take};

/// Returns a log of 12 entries in several segments of 4 KiB, and the files' names.
fn long_log() -> (MemDisk, Storage<MemDisk>) {
    let disk = MemDisk::new();
    let (mut storage, _) = Storage::open(disk.clone(), small_segments(1, 4096)).unwrap();
    for index in 1..=12 {
        append(&mut storage, &[sized(index, 1_200)]);
    }
    assert!(segments(&disk).len() >= 6, "{:?}", segments(&disk));
    (disk, storage)
}

fn segments(disk: &MemDisk) -> Vec<String> {
    use raft_storage::Disk as _;
    let mut names = disk.list().unwrap();
    names.retain(|name| name.starts_with("log-"));
    names.sort();
    names
}

fn files(disk: &MemDisk, storage: &Storage<MemDisk>) -> Snapshots<MemDisk> {
    Snapshots::new(disk.clone(), storage.identity())
}

fn restart(number: u64, after: LogPosition, entries: &[Entry]) -> Write {
    Write {
        number: WriteNumber(number),
        hard_state: Some(HardState { term: Term(5), voted_for: None, floor: None }),
        restart_after: Some(after),
        truncate_from: None,
        entries: entries.to_vec(),
    }
}

#[test]
fn compaction_removes_whole_segments() {
    let (disk, mut storage) = long_log();
    take(&mut files(&disk, &storage), at(7, 1)).unwrap();
    let before = segments(&disk).len();
    storage.compact(LogIndex(7)).unwrap();
    assert!(segments(&disk).len() < before);
    append(&mut storage, &[sized(13, 1_200)]);
    drop(storage);
    disk.crash(|_, _| 0);
    let recovered = recover(&disk).unwrap();
    assert_eq!(recovered.snapshot, Some(snapshot(at(7, 1))));
    assert!(recovered.base > LogPosition::ORIGIN && recovered.base.index <= LogIndex(7), "{}", recovered.base);
    let expected: Vec<Entry> = (recovered.base.index.0 + 1..=13).map(|index| sized(index, 1_200)).collect();
    assert_eq!(recovered.entries, expected);
}

/// An operator or a cleanup job has deleted it.
#[test]
fn compaction_ignores_a_missing_segment() {
    let (disk, mut storage) = long_log();
    take(&mut files(&disk, &storage), at(7, 1)).unwrap();
    disk.remove_durably(&segments(&disk)[0]);
    storage.compact(LogIndex(7)).unwrap();
    append(&mut storage, &[sized(13, 1_200)]);
    drop(storage);
    let recovered = recover(&disk).unwrap();
    assert_eq!((recovered.damage, recovered.entries.last().cloned()), (None, Some(sized(13, 1_200))));
}

/// Without the header, nothing says where the segment began. But the log had at least reached the snapshot.
#[test]
fn the_only_segment_left_is_corrupt() {
    let (disk, mut storage) = long_log();
    let (before, mut last) = (segments(&disk).len(), 12);
    while segments(&disk).len() == before {
        last += 1;
        append(&mut storage, &[sized(last, 1_200)]);
    }
    take(&mut files(&disk, &storage), at(last - 1, 1)).unwrap();
    storage.compact(LogIndex(last - 1)).unwrap();
    drop(storage);
    let [segment] = segments(&disk).try_into().unwrap();
    let mut bytes = disk.contents(&segment).unwrap();
    bytes[9] ^= 1;
    // In the first batch's only record.
    bytes[SECTOR + 100] ^= 1;
    disk.set_contents(&segment, bytes);
    let (_, recovered) = reopen(&disk, 5);
    assert_eq!(recovered.entries, []);
    assert!(recovered.hard_state.floor >= Some(at(last, 1)), "{:?}", recovered.hard_state);
}

/// A leader's snapshot replaces a short log, and the disk loses the restart with all that followed. What remains ends
/// long before the snapshot.
#[test]
fn a_restart_of_the_log_is_corrupt() {
    let (disk, mut storage) = long_log();
    let before = segments(&disk).last().map(|name| (name.clone(), disk.contents(name).unwrap())).unwrap();
    take(&mut files(&disk, &storage), at(1_000, 5)).unwrap();
    storage.append(&[restart(1, at(1_000, 5), &[])]).unwrap();
    for index in 1_001..=1_003 {
        append(&mut storage, &[command(5, index, b"acknowledged")]);
    }
    drop(storage);
    let name = segments(&disk).pop().unwrap();
    let mut bytes = disk.contents(&name).unwrap();
    let is_new = |place: &usize| before.0 != name || bytes[*place] != before.1[*place];
    let from = (SECTOR..bytes.len()).find(is_new).unwrap();
    bytes[from..].iter_mut().take(4 * SECTOR).for_each(|byte| *byte = 0xee);
    disk.set_contents(&name, bytes);
    let (_, recovered) = reopen(&disk, 5);
    assert!(recovered.hard_state.floor >= Some(at(1_003, 5)), "{:?}", recovered.hard_state);
}

#[test]
fn the_active_segment_is_never_removed() {
    let (disk, mut storage) = long_log();
    take(&mut files(&disk, &storage), at(12, 1)).unwrap();
    storage.compact(LogIndex(12)).unwrap();
    assert_eq!(segments(&disk).len(), 1);
    append(&mut storage, &[sized(13, 10)]);
    drop(storage);
    assert_eq!(recover(&disk).unwrap().entries.last(), Some(&sized(13, 10)));
}

#[test]
fn a_crash_during_compaction_may_keep_any_segment() {
    for kept in 0..64_usize {
        let (disk, mut storage) = long_log();
        take(&mut files(&disk, &storage), at(12, 1)).unwrap();
        // The last call, the directory's sync, fails.
        disk.fail_after(segments(&disk).len() as u64 - 1);
        storage.compact(LogIndex(12)).unwrap_err();
        drop(storage);
        disk.heal();
        let mut count = 0;
        disk.crash(|_, versions| {
            count += 1;
            if kept >> (count - 1) & 1 == 1 { versions } else { 0 }
        });
        let (mut storage, recovered) = Storage::open(disk.clone(), small_segments(2, 4096)).unwrap();
        assert_eq!(recovered.entries.last(), Some(&sized(12, 1_200)), "{kept:b}");
        storage.compact(LogIndex(0)).unwrap();
        let left = segments(&disk);
        let numbers: Vec<u64> = left.iter().map(|name| name[4..].parse().unwrap()).collect();
        assert!(numbers.windows(2).all(|pair| pair[0] + 1 == pair[1]), "{left:?} has a gap");
        drop(storage);
    }
}

#[test]
fn a_compacted_log_without_a_snapshot_is_corrupt() {
    let (disk, storage) = long_log();
    drop(storage);
    disk.remove_durably(&segments(&disk)[0]);
    let repaired = recover(&disk).unwrap();
    let what = repaired.damage.unwrap().what;
    assert!(what.contains("no snapshot covers the entries before"), "{what}");
    // All later entries are set aside.
    assert_eq!((repaired.base, repaired.entries.len(), repaired.hard_state.floor), (at(0, 0), 0, Some(at(12, 1))));
    assert_eq!(repaired.remains.concat().last(), Some(&sized(12, 1_200)));
}

#[test]
fn a_missing_segment_that_no_snapshot_covers_is_corruption() {
    let (disk, storage) = long_log();
    take(&mut files(&disk, &storage), at(2, 1)).unwrap();
    drop(storage);
    disk.remove_durably(&segments(&disk)[3]);
    let repaired = recover(&disk).unwrap();
    assert!(repaired.damage.is_some());
    assert_eq!(repaired.entries.first(), Some(&sized(3, 1_200)), "what follows the snapshot, up to the gap");
    assert_eq!(repaired.hard_state.floor, Some(at(12, 1)));
}

#[test]
fn a_snapshot_beyond_the_log_replaces_it() {
    for last in [at(12, 2), at(20, 1), at(13, 1)] {
        let (disk, mut storage) = long_log();
        // The server knows the term of the snapshot.
        storage.append(&[Write { restart_after: None, ..restart(1, last, &[]) }]).unwrap();
        receive(&mut files(&disk, &storage), last, &body(last)).unwrap();
        drop(storage);
        disk.crash(|_, _| 0);
        let recovered = recover(&disk).unwrap();
        assert_eq!((recovered.base, recovered.entries.len()), (last, 0), "{last}");
        // The start has recorded that the log continues there.
        let (mut storage, _) = reopen(&disk, 3);
        let next = command(5, last.index.0 + 1, b"next");
        append(&mut storage, std::slice::from_ref(&next));
        drop(storage);
        disk.crash(|_, _| 0);
        assert_eq!(recover(&disk).unwrap().entries, [next]);
    }
}

#[test]
fn a_restart_is_a_write_like_any_other() {
    let (disk, mut storage) = long_log();
    let last = at(20, 5);
    receive(&mut files(&disk, &storage), last, &body(last)).unwrap();
    let next = [command(5, 21, b"one"), command(5, 22, b"two")];
    storage.append(&[restart(1, last, &next)]).unwrap();
    // The old log is void.
    storage.compact(LogIndex(0)).unwrap();
    assert_eq!(segments(&disk).len(), 1);
    drop(storage);
    disk.crash(|_, _| 0);
    let recovered = recover(&disk).unwrap();
    assert_eq!((recovered.base, recovered.entries.as_slice()), (last, &next[..]));
}

#[test]
fn a_truncation_may_reach_into_removed_segments() {
    let (disk, mut storage) = long_log();
    let truncation = Write { restart_after: None, truncate_from: Some(LogIndex(6)), ..restart(1, at(0, 0), &[]) };
    let again: Vec<Entry> = (6..=12).map(|index| command(5, index, &[7; 1_200])).collect();
    storage.append(&[Write { entries: again.clone(), ..truncation }]).unwrap();
    take(&mut files(&disk, &storage), at(11, 5)).unwrap();
    // The first segments have 6@1 to 11@1, and the entries before them.
    storage.compact(LogIndex(12)).unwrap();
    drop(storage);
    let recovered = recover(&disk).unwrap();
    let kept: Vec<Entry> = again.into_iter().filter(|entry| entry.position > recovered.base).collect();
    assert_eq!(recovered.entries, kept);
    assert!(recovered.base.index <= LogIndex(11));
}

#[test]
fn a_corrupt_snapshot_is_reported() {
    use raft_storage::Disk as _;
    let (disk, storage) = long_log();
    take(&mut files(&disk, &storage), at(7, 1)).unwrap();
    drop(storage);
    let names = disk.list().unwrap();
    let name = names.iter().find(|name| name.starts_with("snapshot-")).unwrap();
    let mut bytes = disk.contents(name).unwrap();
    bytes[530] ^= 1;
    disk.set_contents(name, bytes);
    let repaired = recover(&disk).unwrap();
    assert_eq!(repaired.damage.unwrap().path, format!("memory/{name}"));
    // The log is complete, so nothing is missing without the snapshot.
    assert_eq!((repaired.snapshot, repaired.entries.len(), repaired.hard_state.floor), (None, 12, None));
}

#[test]
fn compacted_segments_are_kept_until_the_disk_is_full() {
    let (disk, mut storage) = long_log();
    take(&mut files(&disk, &storage), at(12, 1)).unwrap();
    storage.retention().set(4096 + 1);
    storage.compact(LogIndex(12)).unwrap();
    assert_eq!(segments(&disk).len(), 3);
    let mut reader = LogReader::new(disk.clone(), storage.identity());
    assert_eq!([6, 7].map(|index| reader.is_removed(LogIndex(index)).unwrap()), [true, false]);
    assert_eq!(reader.read(at(7, 1), LogIndex(7), 1).unwrap(), [sized(7, 1_200)]);

    disk.set_capacity(Some(disk.used_bytes()));
    append(&mut storage, &[sized(13, 1_200)]);
    assert!(storage.has_space(), "they go before the ballast");
    assert!(reader.is_removed(LogIndex(10)).unwrap());
}

#[test]
fn a_repair_keeps_all_before_the_corruption_and_loads_only_the_last_entries() {
    let (disk, storage) = long_log();
    drop(storage);
    disk.flip_bits(&segments(&disk)[3], 2 * SECTOR, 1);
    let limits = LoadLimits { log_bytes: Some(0), salvaged_bytes: Some(2 * sized(1, 1_200).size_bytes()) };
    let (_, recovered, _) = Storage::open_within(disk.clone(), small_segments(2, 4096), limits).unwrap();
    assert_eq!(recovered.hard_state.floor, Some(at(12, 1)));
    assert_eq!(recovered.entries, [sized(6, 1_200)]);
    assert_eq!(recovered.remains, [[sized(11, 1_200), sized(12, 1_200)]]);
    assert_eq!(recover(&disk).unwrap().entries, Vec::from_iter((1..=6).map(|index| sized(index, 1_200))));
}

#[test]
fn a_log_that_ends_with_a_truncation_is_not_loaded_whole() {
    let (disk, mut storage) = long_log();
    storage.append(&[Write { truncate_from: Some(LogIndex(10)), ..write(1, &[]) }]).unwrap();
    let (_, recovered, _) = Storage::open_keeping(disk, small_segments(2, 4096), Some(0)).unwrap();
    assert_eq!(recovered.entries, [sized(9, 1_200)]);
}
