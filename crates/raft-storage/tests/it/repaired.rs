//! The repair of a corrupt log (CTRL, FAST'18): intact entries are kept, and the floor covers all that may be missing.

use proptest::prelude::*;
use raft_core::{Configuration, Entry, LogIndex, LogPosition, Snapshot, Write};
use raft_storage::{Disk as _, MemDisk, Recovered, Snapshots, Storage};

use crate::helpers::{
    FIRST_SEGMENT, HEADER_BYTES, SECTOR, append, command, filler, reopen, small_segments, three_batches, write,
};

/// A log over several segments with truncations, and its final entries.
fn long_log() -> (MemDisk, Vec<Entry>) {
    let disk = MemDisk::new();
    let (mut storage, _) = Storage::open(disk.clone(), small_segments(3, 4096)).unwrap();
    let mut log: Vec<Entry> = Vec::new();
    for batch in 1..=24_u64 {
        let (term, truncated) = (batch / 5 + 1, if batch % 5 == 0 { 2 } else { 0 });
        log.truncate(log.len() - truncated);
        let from = log.len() as u64 + 1;
        let new: Vec<Entry> = (from..from + 3)
            .map(|index| command(term, index, &vec![index as u8; 100 + 60 * (batch as usize % 4)]))
            .collect();
        let truncate_from = (truncated > 0).then_some(LogIndex(from));
        storage.append(&[Write { truncate_from, ..write(batch, &new) }]).unwrap();
        log.extend(new);
    }
    storage.mark_idle().unwrap();
    (disk, log)
}

fn log_files(disk: &MemDisk) -> Vec<String> {
    let mut names = disk.list().unwrap();
    names.retain(|name| name.starts_with("log-"));
    names.sort();
    names
}

/// Checks that the recovered entries were once in this log, and that the floor covers all that may be missing.
fn check(recovered: &Recovered, log: &[Entry]) {
    let last = log.last().unwrap().position;
    let reached = recovered.entries.last().map_or(LogPosition::ORIGIN, |entry| entry.position);
    let floor = recovered.hard_state.floor;
    // In some cases only the index of lost entries is known.
    let covers = |floor: LogPosition| floor >= last && floor.index >= last.index;
    assert!(reached >= last || floor.is_some_and(covers), "{reached}, floor {floor:?}, had {last}");
    assert!(floor.is_none_or(|floor| floor > reached), "a floor of no use: {floor:?}");
    if floor.is_none() {
        assert_eq!(recovered.entries, log);
    }
    // Log Matching: the entry before one of the log's is the log's, too.
    for kept in [&recovered.entries].into_iter().chain(&recovered.remains) {
        let last = kept.iter().rposition(|entry| log.iter().any(|ours| ours.position == entry.position));
        let known = &kept[..last.map_or(0, |place| place + 1)];
        assert!(known.is_empty() || log.windows(known.len()).any(|part| part == known), "never in this log: {known:?}");
    }
}

#[test]
fn any_corrupt_sector_of_a_long_log_is_repaired() {
    let (disk, log) = long_log();
    let names = log_files(&disk);
    assert!(names.len() > 3, "{names:?}");
    let last = log.last().unwrap().position;
    // Noise, zeros, the neighbouring sector, and an unreadable sector.
    for (name, way) in names.iter().flat_map(|name| [(name, 0), (name, 1), (name, 2), (name, 3)]) {
        let clean = disk.contents(name).unwrap();
        for sector in 0..clean.len() / SECTOR {
            let corrupted = disk.copy();
            let mut bytes = clean.clone();
            match way {
                0 => bytes[sector * SECTOR..(sector + 1) * SECTOR].fill(0xee),
                3 => {}
                1 => bytes[sector * SECTOR..(sector + 1) * SECTOR].fill(0),
                _ if sector == 0 => continue,
                _ => bytes.copy_within((sector - 1) * SECTOR..sector * SECTOR, sector * SECTOR),
            }
            corrupted.set_contents(name, bytes);
            if way == 3 {
                corrupted.fail_reads(name, (sector * SECTOR) as u64);
            }
            let (_, recovered) = reopen(&corrupted, 5);
            check(&recovered, &log);
            if recovered.hard_state.floor.is_some() && name != names.last().unwrap() {
                assert_eq!(recovered.hard_state.floor, Some(last), "the end is readable: {name}, sector {sector}");
            }
            // A sector of 512 bytes has parts of at most five entries.
            let kept = recovered.entries.iter().chain(recovered.remains.iter().flatten());
            let positions: std::collections::BTreeSet<LogPosition> = kept.map(|entry| entry.position).collect();
            let missing = log.iter().filter(|entry| !positions.contains(&entry.position)).count();
            assert!(missing <= 5, "{missing} entries are missing without sector {sector} of {name}");
            // The next start finds no corruption, and the floor stays.
            let (_, again) = reopen(&corrupted, 6);
            assert_eq!(
                (again.damage.clone(), &again.hard_state, &again.entries),
                (None, &recovered.hard_state, &recovered.entries)
            );
            assert_eq!(again.remains, recovered.remains);
        }
    }
}

/// Corruption makes two records look like one. The entries after them must not be miscounted and pass for earlier ones.
#[test]
fn a_corrupt_record_does_not_shift_the_following_entries() {
    let disk = MemDisk::new();
    let (mut storage, _) = Storage::open(disk.clone(), small_segments(3, 4096)).unwrap();
    let log: Vec<Entry> = (1..=8).map(|index| command(1, index, &[index as u8; 5])).collect();
    append(&mut storage, &log);
    storage.mark_idle().unwrap();
    drop(storage);
    let mut bytes = disk.contents(FIRST_SEGMENT).unwrap();
    // Of the second record: checksum 4, kind 1, stamp 2. It and the later ones have 13 bytes, the first one 12.
    let size_at = SECTOR + HEADER_BYTES + 12 + 7;
    assert_eq!(bytes[size_at], 5);
    bytes[size_at] += 13;
    disk.set_contents(FIRST_SEGMENT, bytes);
    check(&reopen(&disk, 5).1, &log);
}

/// After the log's end there is nothing to lose, whether it is readable or not.
#[test]
fn an_unreadable_unwritten_sector_loses_nothing() {
    let log = three_batches();
    let end = log.bounds[3] / SECTOR;
    for sector in end + 1..log.image.len() / SECTOR {
        let corrupted = log.disk.copy();
        corrupted.fail_reads(FIRST_SEGMENT, (sector * SECTOR) as u64);
        let (_, recovered) = reopen(&corrupted, 5);
        assert!(recovered.damage.is_some(), "sector {sector}");
        assert_eq!((recovered.hard_state.floor, recovered.entries.len()), (None, 3), "sector {sector}");
    }
}

/// A repair that dies leaves unsynced writes in the page cache. The next one must not take them for durable, as the
/// power may fail then.
#[test]
fn a_repair_does_not_trust_the_page_cache_of_an_earlier_one() {
    let (corrupted, log) = long_log();
    corrupted.flip_bits(&log_files(&corrupted)[2], 3 * SECTOR, 1);
    for dies_after in 0..12 {
        for cut_after in 0..40 {
            let disk = corrupted.copy();
            for calls in [dies_after, cut_after] {
                disk.fail_after(calls);
                drop(Storage::open(disk.clone(), small_segments(7, 4096)));
                disk.heal();
            }
            disk.crash(|_, _| 0);
            check(&reopen(&disk, 8).1, &log);
        }
    }
}

/// A log may begin after a snapshot only if all of that is readable.
#[test]
fn a_repaired_log_never_follows_a_corrupt_snapshot() {
    let (disk, log) = long_log();
    let (storage, _) = reopen(&disk, 4);
    let last = log[20].position;
    let snapshot = Snapshot {
        last,
        stamp: log[20].stamp,
        configuration: Configuration::default(),
        configuration_index: LogIndex(0),
    };
    let mut files = Snapshots::new(disk.clone(), storage.identity());
    let mut writer = files.begin(&snapshot).unwrap();
    writer.append(&[7; 10_000]).unwrap();
    files.finish(writer).unwrap();
    drop(storage);
    let name = disk.list().unwrap().into_iter().find(|name| name.starts_with("snapshot-")).unwrap();
    disk.flip_bits(&name, 5_000, 1);
    disk.flip_bits(&log_files(&disk)[1], 100, 1);
    let (_, recovered) = reopen(&disk, 5);
    assert!(recovered.damage.is_some() && recovered.snapshot.is_none());
    check(&recovered, &log);
    assert_eq!(recovered.entries.first(), log.first());
}

/// Of a file with a copy, the readable one is used.
#[test]
fn an_unreadable_small_file_is_read_from_its_copy() {
    let (disk, log) = long_log();
    let (_, intact) = reopen(&disk, 5);
    for (name, at) in [("identity", 0), ("identity.copy", 0), ("hard-state", 0), ("hard-state", 4096)] {
        let corrupted = disk.copy();
        corrupted.fail_reads(name, at);
        let (_, recovered) = reopen(&corrupted, 6);
        assert_eq!((&recovered.entries, &recovered.hard_state), (&log, &intact.hard_state), "{name}, byte {at}");
    }
}

/// A joining node has acknowledged nothing, so an empty log needs no floor.
#[test]
fn an_empty_log_misses_nothing() {
    let disk = MemDisk::new();
    drop(Storage::open(disk.clone(), small_segments(3, 4096)).unwrap());
    for sector in 0..8 {
        let corrupted = disk.copy();
        let mut bytes = disk.contents(FIRST_SEGMENT).unwrap();
        bytes[sector * SECTOR + 9] ^= 1;
        corrupted.set_contents(FIRST_SEGMENT, bytes);
        let (_, recovered) = reopen(&corrupted, 5);
        assert_eq!((recovered.hard_state, recovered.entries), (raft_core::HardState::default(), vec![]), "{sector}");
    }
}

/// The disk loses entries again, in a later term, before the missing ones are back. The floor must then cover the end
/// of the first log, not only that of the short one.
#[test]
fn a_second_corruption_keeps_the_first_floor() {
    let (disk, log) = long_log();
    let names = log_files(&disk);
    disk.remove_durably(&names[1]);
    let (mut storage, recovered) = reopen(&disk, 5);
    check(&recovered, &log);
    let later = raft_core::HardState { term: raft_core::Term(90), ..recovered.hard_state };
    storage.append(&[Write { hard_state: Some(later), ..write(1, &[]) }]).unwrap();
    drop(storage);
    let name = log_files(&disk).pop().unwrap();
    let mut bytes = disk.contents(&name).unwrap();
    let end = bytes.len() - SECTOR;
    bytes[end - 9 * SECTOR..end - 8 * SECTOR].fill(0xee);
    disk.set_contents(&name, bytes);
    let (_, again) = reopen(&disk, 6);
    assert!(again.damage.is_some());
    check(&again, &log);
}

/// A truncation is lost with the entries that replaced the truncated ones. The remaining indices fit, but are not one
/// fragment.
#[test]
fn a_lost_truncation_separates_fragments() {
    let disk = MemDisk::new();
    let (mut storage, _) = Storage::open(disk.clone(), small_segments(3, 1 << 20)).unwrap();
    let entries = |term, range: std::ops::RangeInclusive<u64>| -> Vec<Entry> {
        range.map(|index| command(term, index, &[index as u8; 200])).collect()
    };
    let (taken_away, in_its_place, later) = (entries(1, 1..=5), entries(2, 4..=5), entries(2, 6..=7));
    storage.append(&[write(1, &taken_away)]).unwrap();
    storage.append(&[Write { truncate_from: Some(LogIndex(4)), ..write(2, &in_its_place) }]).unwrap();
    storage.append(&[write(3, &later)]).unwrap();
    storage.mark_idle().unwrap();
    drop(storage);
    let log = [&taken_away[..3], &in_its_place, &later].concat();
    for sector in 1..10 {
        let corrupted = disk.copy();
        corrupted.flip_bits(FIRST_SEGMENT, sector * SECTOR + 20, 1);
        check(&reopen(&corrupted, 5).1, &log);
    }
}

#[test]
fn salvaged_files_are_removed_with_the_floor() {
    let (disk, log) = long_log();
    let names = log_files(&disk);
    disk.remove_durably(&names[1]);
    let (mut storage, recovered) = reopen(&disk, 5);
    let kept = recovered.entries.len();
    assert!(kept < log.len() && recovered.hard_state.floor.is_some());
    assert!(log_files(&disk).len() > 2, "other servers may miss entries after the corruption");
    // Another thread is writing this file.
    let unfinished = "snapshot-00000000000000000009-00000000000000000001.tmp";
    disk.set_contents(unfinished, vec![1]);
    storage.append(&[write(1, &log[kept..])]).unwrap();
    let whole = raft_core::HardState { floor: None, ..recovered.hard_state };
    storage.append(&[Write { hard_state: Some(whole), ..write(2, &[]) }]).unwrap();
    assert!(disk.contents(unfinished).is_some(), "a snapshot in progress is kept");
    drop(storage);
    let (_, recovered) = reopen(&disk, 6);
    assert_eq!((recovered.entries, recovered.remains.len()), (log, 0));
}

/// The segment size is no multiple of a sector, and the repaired segment is larger.
#[test]
fn a_repaired_log_may_exceed_the_segment_size() {
    let disk = MemDisk::new();
    let open = |seed| Storage::open(disk.clone(), small_segments(seed, 5_000_000)).unwrap();
    let log: Vec<Entry> = (1..=20_000).map(|index| command(1, index, &[index as u8; 400])).collect();
    let (mut storage, _) = open(1);
    log.chunks(1_000).for_each(|entries| storage.append(&[write(1, entries)]).unwrap());
    drop(storage);
    disk.flip_bits(&log_files(&disk)[1], 3_000_000, 1);
    let (mut storage, recovered) = open(2);
    assert!(recovered.damage.is_some());
    let kept = recovered.entries.len();
    assert!(kept > 14_000 && kept < log.len(), "{kept}");
    storage.append(&[write(1, &log[kept..])]).unwrap();
    drop(storage);
    let (_, recovered) = open(3);
    assert_eq!((recovered.damage, recovered.entries), (None, log));
}

/// If a truncated file ends with a batch, it may have held more.
#[test]
fn a_truncated_segment_may_have_held_more() {
    let (disk, log) = long_log();
    for name in log_files(&disk) {
        let clean = disk.contents(&name).unwrap();
        for size in (0..clean.len()).step_by(SECTOR / 2) {
            let cut = disk.copy();
            cut.set_contents(&name, clean[..size].to_vec());
            check(&reopen(&cut, 5).1, &log);
        }
    }
}

/// The header has a valid checksum and the highest batch number, so that no batch can follow.
#[test]
fn an_impossible_batch_number_is_corruption() {
    let (disk, log) = long_log();
    let name = &log_files(&disk)[0];
    let mut bytes = disk.contents(name).unwrap();
    bytes[64..72].fill(0xff);
    let crc = crc32c::crc32c(&bytes[..SECTOR - 4]);
    bytes[SECTOR - 4..SECTOR].copy_from_slice(&crc.to_le_bytes());
    disk.set_contents(name, bytes);
    let (mut storage, recovered) = reopen(&disk, 5);
    check(&recovered, &log);
    let kept = recovered.entries.len();
    storage.append(&[write(1, &log[kept..])]).unwrap();
    drop(storage);
    assert_eq!(reopen(&disk, 6).1.entries, log);
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(crate::share::share(300)) })]

    /// Corruption in several places, crashes during the repair, and more corruption.
    #[test]
    fn any_damage_at_any_time(
        flips in prop::collection::vec((any::<prop::sample::Index>(), any::<prop::sample::Index>(), 0..8_u8), 1..6),
        calls in 0..40_u64,
        later in 0..3_usize,
    ) {
        let (disk, log) = long_log();
        let flip = |(file, at, bit): &(prop::sample::Index, prop::sample::Index, u8)| {
            let names = log_files(&disk);
            let name = &names[file.index(names.len())];
            let mut bytes = disk.contents(name).unwrap();
            let at = at.index(bytes.len());
            bytes[at] ^= 1 << bit;
            disk.set_contents(name, bytes);
        };
        let later = later.min(flips.len());
        flips[later..].iter().for_each(&flip);
        disk.fail_after(calls);
        let interrupted = Storage::open(disk.clone(), small_segments(7, 4096));
        drop(interrupted);
        disk.heal();
        disk.crash(|_, versions| if calls % 2 == 0 { versions } else { 0 });
        check(&reopen(&disk, 8).1, &log);
        flips[..later].iter().for_each(&flip);
        check(&reopen(&disk, 9).1, &log);
        check(&reopen(&disk, 10).1, &log);
    }
}

/// The disk has confirmed a write and lost it. What follows proves it.
#[test]
fn a_lost_write_is_corruption() {
    let (disk, log) = long_log();
    let names = log_files(&disk);
    for name in &names {
        let clean = disk.contents(name).unwrap();
        let segment_id = u128::from_le_bytes(clean[40..56].try_into().unwrap());
        let batches: Vec<usize> =
            (1..clean.len() / SECTOR).filter(|at| clean[at * SECTOR..][..16] == segment_id.to_le_bytes()).collect();
        for pair in batches.windows(2) {
            let mut bytes = clean.clone();
            for sector in pair[0]..pair[1] {
                bytes[sector * SECTOR..(sector + 1) * SECTOR].copy_from_slice(&filler(segment_id, sector));
            }
            let corrupted = disk.copy();
            corrupted.set_contents(name, bytes);
            let (_, recovered) = reopen(&corrupted, 5);
            assert!(recovered.damage.is_some());
            check(&recovered, &log);
        }
    }
}

/// The smallest batch leaves most of its sector unchanged, and must not be taken for filler.
#[test]
fn any_corrupt_byte_of_a_small_last_batch_is_found() {
    let disk = MemDisk::new();
    let (mut storage, _) = reopen(&disk, 1);
    let log = [command(1, 1, b"a"), command(1, 2, b"b")];
    storage.append(&[write(1, &log[..1])]).unwrap();
    storage.append(&[write(2, &log[1..])]).unwrap();
    drop(storage);
    let clean = disk.contents(FIRST_SEGMENT).unwrap();
    for at in 2 * SECTOR..3 * SECTOR {
        let corrupted = disk.copy();
        let mut bytes = clean.clone();
        bytes[at] ^= 1 << (at % 8);
        corrupted.set_contents(FIRST_SEGMENT, bytes);
        let (_, recovered) = reopen(&corrupted, 2);
        assert!(recovered.damage.is_some(), "byte {at}");
        check(&recovered, &log);
    }
}
