//! A later batch proves that an earlier one was durable: if that is missing, the log is corrupt, and is not
//! truncated.

use raft_storage::{MemDisk, Storage};

use crate::helpers::{
    FIRST_SEGMENT, HEADER_BYTES, SECOND_SEGMENT, SECTOR, append, corruption, recover, reopen, sized, small_segments,
    three_batches,
};

/// The segment before anything was written, with its filler.
fn filler() -> Vec<u8> {
    let disk = MemDisk::new();
    reopen(&disk, 1);
    disk.contents(FIRST_SEGMENT).unwrap()
}

#[test]
fn a_batch_replaced_by_filler_is_corruption() {
    let log = three_batches();
    let filler = filler();
    for (from, to) in [(0, 1), (1, 2), (0, 2)] {
        let range = log.bounds[from]..log.bounds[to];
        let mut image = log.image.clone();
        image[range.clone()].copy_from_slice(&filler[range.clone()]);
        assert_eq!(corruption(&log.with_image(&image)).1, range.start as u64);
        // Only the header's sector, or only the last one.
        for sector_at in [range.start, range.end - SECTOR] {
            let sector = sector_at..sector_at + SECTOR;
            let mut image = log.image.clone();
            image[sector.clone()].copy_from_slice(&filler[sector]);
            corruption(&log.with_image(&image));
        }
    }
}

#[test]
fn misplaced_sectors_are_corruption() {
    let log = three_batches();
    let sectors = log.bounds[3] / SECTOR + 1;
    for from in 1..sectors {
        for to in (1..sectors).filter(|to| *to != from) {
            let mut image = log.image.clone();
            image.copy_within(from * SECTOR..(from + 1) * SECTOR, to * SECTOR);
            corruption(&log.with_image(&image));
        }
    }
}

/// Returns the entries of a log of at least four segments of 4 KiB.
fn four_segments() -> (MemDisk, usize) {
    let disk = MemDisk::new();
    let (mut storage, _) = Storage::open(disk.clone(), small_segments(3, 4096)).unwrap();
    for index in 1..=20 {
        append(&mut storage, &[sized(index, 600)]);
    }
    assert!(disk.contents("log-00000000000000000004").is_some());
    (disk, 20)
}

#[test]
fn entries_of_several_segments_are_recovered() {
    let (disk, count) = four_segments();
    disk.crash(|_, _| 0);
    assert_eq!(recover(&disk).unwrap().entries.len(), count);
}

#[test]
fn a_missing_segment_is_corruption() {
    let (disk, _) = four_segments();
    let names: Vec<String> = (1..=9).map(|n| format!("log-{n:020}")).filter(|n| disk.contents(n).is_some()).collect();
    for name in &names {
        let without = disk.copy();
        without.remove_durably(name);
        assert_eq!(
            corruption(&without),
            (format!("memory/{name}"), 0),
            "the hard state has the number of the last one"
        );
    }
}

#[test]
fn exchanged_segments_are_corruption() {
    let (disk, _) = four_segments();
    let swapped = disk.copy();
    swapped.set_contents(SECOND_SEGMENT, disk.contents("log-00000000000000000003").unwrap());
    assert_eq!(corruption(&swapped).0, format!("memory/{SECOND_SEGMENT}"));
}

#[test]
fn any_missing_sector_of_an_earlier_segment_is_corruption() {
    let (disk, count) = four_segments();
    let clean = disk.contents(FIRST_SEGMENT).unwrap();
    let fresh = MemDisk::new();
    Storage::open(fresh.clone(), small_segments(3, 4096)).unwrap();
    let filler = fresh.contents(FIRST_SEGMENT).unwrap();
    assert_eq!(filler[..SECTOR], clean[..SECTOR], "the same segment, still empty");
    for sector_at in (SECTOR..clean.len()).step_by(SECTOR) {
        let sector = sector_at..sector_at + SECTOR;
        if clean[sector.clone()] == filler[sector.clone()] {
            continue;
        }
        let corrupted = disk.copy();
        let mut image = clean.clone();
        image[sector.clone()].copy_from_slice(&filler[sector]);
        corrupted.set_contents(FIRST_SEGMENT, image);
        // Each batch has two sectors. Without the first, the segment seems to end here, but the next one disagrees.
        let is_batch_header = (sector_at / SECTOR) % 2 == 1;
        let expected = if is_batch_header {
            (format!("memory/{SECOND_SEGMENT}"), 64)
        } else {
            (format!("memory/{FIRST_SEGMENT}"), (sector_at - SECTOR + HEADER_BYTES) as u64)
        };
        assert_eq!(corruption(&corrupted), expected, "sector at {sector_at}");
    }
    assert_eq!(recover(&disk).unwrap().entries.len(), count);
}
