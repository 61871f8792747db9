//! Entries and batches of the largest sizes.

use raft_core::{Configuration, DiskId, Entry, HardState, LogIndex, LogPosition, Member, Payload, Term};
use raft_storage::{Disk, DiskFile, MAX_ENTRY_BYTES, MemDisk, Storage, WriteError};

use crate::helpers::{
    AROUND_PAYLOAD_BYTES, FIRST_SEGMENT, HEADER_BYTES, SECOND_SEGMENT, SECTOR, append, command, node, options, sized,
    small_segments, write,
};

#[test]
fn the_largest_entry_fits_and_a_larger_one_is_rejected() {
    for segment_size_bytes in [4096, 1 << 20, 64 << 20] {
        let disk = MemDisk::new();
        let (mut storage, _) = Storage::open(disk.clone(), small_segments(1, segment_size_bytes)).unwrap();
        let expected = [sized(1, MAX_ENTRY_BYTES - 1), sized(2, MAX_ENTRY_BYTES), sized(3, 1)];
        append(&mut storage, &expected);
        let failed = storage.append(&[write(1, &[sized(4, MAX_ENTRY_BYTES + 1)])]).unwrap_err();
        assert!(matches!(failed, WriteError::EntryTooLarge { .. }));
        assert_eq!(failed.to_string(), "entry 4@1 has 2097153 bytes, at most 2097152 fit; lower the request limit");
        drop(storage);
        disk.crash(|_, _| 0);
        assert_eq!(Storage::open(disk, options(2)).unwrap().1.entries, expected);
    }
}

#[test]
fn a_configuration_that_is_too_large_is_rejected() {
    let disk = MemDisk::new();
    let (mut storage, _) = Storage::open(disk, options(1)).unwrap();
    let member = Member { disk: DiskId(1), address: "x".repeat(MAX_ENTRY_BYTES - 31) };
    let payload = Payload::Configuration(Configuration::of_voters([(node(1), member)]));
    let entry = Entry { position: LogPosition::new(Term(1), LogIndex(1)), payload, ..sized(1, 0) };
    assert!(matches!(
        storage.append(&[write(1, &[entry])]),
        Err(WriteError::EntryTooLarge { size_bytes: 2_097_153, .. })
    ));
}

#[test]
fn a_large_group_of_writes_takes_several_batches() {
    for segment_size_bytes in [4096, 100_000, 64 << 20] {
        let disk = MemDisk::new();
        let (mut storage, _) = Storage::open(disk.clone(), small_segments(1, segment_size_bytes)).unwrap();
        let expected: Vec<Entry> =
            (1..=60).map(|index| sized(index, 1_000 + 1_500 * usize::try_from(index).unwrap())).collect();
        append(&mut storage, &expected);
        let mut correction = write(2, &[sized(31, 5)]);
        correction.truncate_from = Some(LogIndex(31));
        storage.append(&[correction]).unwrap();
        drop(storage);
        disk.crash(|_, _| 0);
        let (_, recovered) = Storage::open(disk, options(2)).unwrap();
        assert_eq!(recovered.entries[..30], expected[..30]);
        assert_eq!(recovered.entries[30..], [sized(31, 5)]);
    }
}

#[test]
fn segments_have_the_configured_size() {
    // 4096 bytes: a header, six sectors for batches, and one of filler.
    let largest = 6 * SECTOR - HEADER_BYTES - AROUND_PAYLOAD_BYTES;
    for (payload, fits) in [(largest, true), (largest + 1, false)] {
        let disk = MemDisk::new();
        let (mut storage, _) = Storage::open(disk.clone(), small_segments(1, 4096)).unwrap();
        append(&mut storage, &[sized(1, payload)]);
        let expected = if fits { 4096 } else { 4608 };
        assert_eq!(disk.contents(FIRST_SEGMENT).unwrap().len(), expected, "alone it gets a segment of its size");
        assert_eq!(disk.contents(SECOND_SEGMENT), None);
        append(&mut storage, &[sized(2, 1)]);
        assert_eq!(disk.contents(SECOND_SEGMENT).unwrap().len(), 4096);
        let (_, recovered) = Storage::open(disk, options(2)).unwrap();
        assert_eq!(recovered.entries, [sized(1, payload), sized(2, 1)]);
    }
}

#[test]
fn nothing_to_write_writes_nothing() {
    let disk = MemDisk::new();
    let (mut storage, _) = Storage::open(disk.clone(), options(1)).unwrap();
    let calls = disk.calls();
    storage.append(&[]).unwrap();
    storage.mark_idle().unwrap();
    storage.append(&[raft_core::Write { hard_state: Some(HardState::default()), ..write(1, &[]) }]).unwrap();
    assert_eq!(disk.calls(), calls);
}

#[test]
fn a_group_of_writes_may_truncate_its_own_entries() {
    let disk = MemDisk::new();
    let (mut storage, _) = Storage::open(disk.clone(), options(1)).unwrap();
    let entries =
        [command(1, 1, b"a"), command(1, 2, b"b"), command(2, 2, b"c"), command(4, 3, b"d"), command(4, 4, b"e")];
    let correction = raft_core::Write { truncate_from: Some(LogIndex(2)), ..write(2, &entries[2..]) };
    storage.append(&[write(1, &entries[..2]), correction]).unwrap();
    drop(storage);
    disk.crash(|_, _| 0);
    let (_, recovered) = Storage::open(disk, options(2)).unwrap();
    assert_eq!(recovered.entries, [&entries[..1], &entries[2..]].concat());
}

#[test]
fn servers_with_the_same_log_fill_their_segments_at_different_entries() {
    let filling_entries = |seed| {
        let disk = MemDisk::new();
        let (mut storage, _) = Storage::open(disk.clone(), small_segments(seed, 64 << 20)).unwrap();
        let file = disk.clone().open(FIRST_SEGMENT).unwrap().unwrap();
        let grows = |index: &u64| {
            let before = file.len().unwrap();
            append(&mut storage, &[sized(*index, 16 << 10)]);
            file.len().unwrap() > before
        };
        // The filler of a new segment ends at the same place on all.
        Vec::from_iter((1..=200).filter(grows).skip(1))
    };
    let [first, second] = [1, 2].map(filling_entries);
    assert!(first.len() >= 2 && first.iter().all(|index| !second.contains(index)), "{first:?} and {second:?}");
}

#[test]
fn the_step_of_filler_follows_the_size_of_the_batches() {
    let disk = MemDisk::new();
    let (mut storage, _) = Storage::open(disk.clone(), small_segments(1, 64 << 20)).unwrap();
    let file = disk.clone().open(FIRST_SEGMENT).unwrap().unwrap();
    let mut expected = Vec::new();
    let mut append_until_the_file_grows = |payload_bytes| {
        let before = file.len().unwrap();
        while file.len().unwrap() == before {
            let entries = [sized(expected.len() as u64 + 1, payload_bytes)];
            append(&mut storage, &entries);
            expected.extend(entries);
        }
        file.len().unwrap() - before
    };

    // The load rises, and falls again.
    for (payload_bytes, step_kib) in [(4_000, 128), (12_000, 512), (100_000, 1024), (1_000, 128)] {
        // The first step only reaches the next boundary of the new steps.
        append_until_the_file_grows(payload_bytes);
        assert_eq!(append_until_the_file_grows(payload_bytes), step_kib << 10, "entries of {payload_bytes} bytes");
    }

    drop(storage);
    disk.crash(|_, _| 0);
    assert_eq!(Storage::open(disk, options(2)).unwrap().1.entries, expected);
}
