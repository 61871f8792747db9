//! The power fails while the last batch is being written: any of its sectors may still be filler.

use proptest::prelude::*;
use raft_storage::{MAX_BATCH_BYTES, MAX_ENTRY_BYTES, MemDisk, Storage};

use crate::helpers::{
    AROUND_PAYLOAD_BYTES, FIRST_SEGMENT, HEADER_BYTES, SECTOR, append, batch_sectors, check_accepts_entries,
    corruption, options, recover, reopen, sized, three_batches,
};

/// Restores the earlier contents of these sectors of `image`.
fn revert(image: &mut [u8], before: &[u8], sectors: impl Iterator<Item = usize>) {
    for sector in sectors {
        let range = sector * SECTOR..(sector + 1) * SECTOR;
        image[range.clone()].copy_from_slice(&before[range]);
    }
}

#[test]
fn any_subset_of_its_sectors_may_be_missing() {
    let log = three_batches();
    let first = log.bounds[2] / SECTOR;
    let count = batch_sectors(&log.entries[2..]);
    for lost in 1_usize..1 << count {
        let mut image = log.image.clone();
        revert(&mut image, &log.before_last, (0..count).filter(|at| lost >> at & 1 == 1).map(|at| first + at));
        let disk = log.with_image(&image);
        let recovered = recover(&disk).unwrap();
        assert_eq!(recovered.entries, log.entries[..2], "lost {lost:b}");
        let all_lost = lost == (1 << count) - 1;
        assert_eq!(
            recovered.torn.map(|torn| torn.offset),
            (!all_lost).then_some(log.bounds[2] as u64),
            "lost {lost:b}"
        );
        check_accepts_entries(&disk, &log.entries[..2]);
    }
}

#[test]
fn a_torn_batch_has_a_whole_sector_of_filler() {
    let log = three_batches();
    let (start, end) = (log.bounds[2], log.bounds[3]);
    let used = start + HEADER_BYTES + AROUND_PAYLOAD_BYTES + 1_300;
    for from in 0..=log.image.len() {
        let mut image = log.image.clone();
        if from < end {
            image[from.max(start)..end].copy_from_slice(&log.before_last[from.max(start)..end]);
        }
        let disk = log.with_image(&image);
        if from <= start || (start + HEADER_BYTES..=end - SECTOR).contains(&from) {
            // A whole sector of filler, and the written sectors are intact.
            assert_eq!(recover(&disk).unwrap().entries, log.entries[..2], "filler from {from}");
        } else if from >= used {
            assert_eq!(recover(&disk).unwrap().entries, log.entries, "filler from {from}");
        } else {
            // Half a header, or no whole sector of filler: sectors are written atomically.
            let (path, offset) = corruption(&disk);
            assert_eq!((path.as_str(), offset), ("memory/log-00000000000000000001", corruption_at(from, start)));
        }
    }
}

/// A corrupt header is reported at the offset of the batch, a corrupt record at its own.
fn corruption_at(from: usize, start: usize) -> u64 {
    if from < start + HEADER_BYTES { start as u64 } else { (start + HEADER_BYTES) as u64 }
}

/// Writes two batches, the last with `count` sectors. Returns the disk, and the segment before and after the last.
fn large_last_batch(count: usize) -> (MemDisk, Vec<u8>, Vec<u8>) {
    let disk = MemDisk::new();
    let (mut storage, _) = Storage::open(disk.clone(), options(5)).unwrap();
    append(&mut storage, &[sized(1, 100)]);
    let before = disk.contents(FIRST_SEGMENT).unwrap();
    append(&mut storage, &[sized(2, count * SECTOR - 81)]);
    let after = disk.contents(FIRST_SEGMENT).unwrap();
    (disk, before, after)
}

#[test]
fn any_of_two_hundred_sectors_may_be_missing() {
    const COUNT: usize = 200;
    let (disk, before, after) = large_last_batch(COUNT);
    let config = ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(crate::share::share(48)) };
    proptest!(config, |(lost in prop::collection::btree_set(0..COUNT, 1..COUNT))| {
        let mut image = after.clone();
        revert(&mut image, &before, lost.iter().map(|sector| 2 + sector));
        let torn = disk.copy();
        torn.set_contents(FIRST_SEGMENT, image);
        prop_assert_eq!(recover(&torn).unwrap().entries, [sized(1, 100)]);
        prop_assert_eq!(reopen(&torn, 6).1.torn, None);
    });
}

#[test]
fn a_batch_followed_by_an_empty_one_is_never_torn() {
    let log = three_batches();
    let (mut storage, _) = reopen(&log.disk, 2);
    let fourth = sized(4, 600);
    append(&mut storage, std::slice::from_ref(&fourth));
    storage.mark_idle().unwrap();
    let calls = log.disk.calls();
    storage.mark_idle().unwrap();
    assert_eq!(log.disk.calls(), calls, "the last batch is empty");
    drop(storage);
    let marked = log.disk.contents(FIRST_SEGMENT).unwrap();
    let first = log.bounds[3] / SECTOR;
    for lost in 1_usize..4 {
        let mut image = marked.clone();
        revert(&mut image, &log.image, (0..2).filter(|at| lost >> at & 1 == 1).map(|at| first + at));
        let (_, offset) = corruption(&log.with_image(&image));
        assert!(
            (log.bounds[3]..log.bounds[3] + 49).contains(&usize::try_from(offset).unwrap()),
            "lost {lost:b}: {offset}"
        );
    }
}

/// The batch was followed by durable filler. Other bytes there are not part of it.
#[test]
fn other_bytes_after_a_torn_batch_are_corruption() {
    let log = three_batches();
    for stray_at in (log.bounds[3]..log.image.len()).step_by(SECTOR) {
        let mut image = log.image.clone();
        revert(&mut image, &log.before_last, [log.bounds[2] / SECTOR + 1].into_iter());
        image[stray_at + 5] ^= 1;
        assert_eq!(corruption(&log.with_image(&image)).1, stray_at as u64);
    }
}

/// Without its header, a torn batch can reach as far as the largest batch.
#[test]
fn bytes_beyond_the_largest_batch_are_corruption() {
    let disk = MemDisk::new();
    let (mut storage, _) = Storage::open(disk.clone(), options(1)).unwrap();
    append(&mut storage, &[sized(1, 100)]);
    // A large batch needs four steps of filler, and is torn by its own write.
    disk.fail_after(5);
    storage
        .append(&[crate::helpers::write(1, &[sized(2, MAX_ENTRY_BYTES), sized(3, MAX_ENTRY_BYTES - 400)])])
        .unwrap_err();
    drop(storage);
    disk.heal();
    Storage::open(disk.clone(), options(2)).unwrap();
    let clean = disk.contents(FIRST_SEGMENT).unwrap();
    let reach = 2 * SECTOR + MAX_BATCH_BYTES;
    assert!(clean.len() > reach + SECTOR, "{} bytes of filler", clean.len());
    for (stray_at, is_corruption) in [(reach - 1, false), (reach, true)] {
        let strayed = disk.copy();
        let mut image = clean.clone();
        image[stray_at] ^= 1;
        strayed.set_contents(FIRST_SEGMENT, image);
        if is_corruption {
            assert_eq!(corruption(&strayed).1, reach as u64);
        } else {
            assert_eq!(recover(&strayed).unwrap().entries, [sized(1, 100)]);
        }
    }
}
