//! The power fails while a disk rewrites a physical block of 4 KiB for one sector: the whole block may be lost, with
//! earlier batches in it.

use raft_core::LogIndex;
use raft_storage::{MemDisk, Storage};

use crate::helpers::{FIRST_SEGMENT, SECTOR, append, options, recover, sized, small_segments, write};

const BLOCK: usize = 4096;

/// The possible contents of such a block afterwards.
#[derive(Clone, Copy, Debug)]
enum Left {
    Zeros,
    Ones,
    Noise,
    Unreadable,
}

fn tear(disk: &MemDisk, at: usize, left: Left) {
    let mut image = disk.contents(FIRST_SEGMENT).unwrap();
    let block = &mut image[at..at + BLOCK];
    match left {
        Left::Zeros => block.fill(0),
        Left::Ones => block.fill(0xff),
        Left::Noise => {
            (1_u32..).zip(block).for_each(|(seed, byte)| *byte = (seed.wrapping_mul(0x9e37_79b9) >> 24) as u8)
        }
        Left::Unreadable => return disk.fail_reads(FIRST_SEGMENT, at as u64),
    }
    disk.set_contents(FIRST_SEGMENT, image);
}

/// Lost entries can be fetched from peers, but the server must know that they are missing.
#[test]
fn a_torn_block_never_loses_entries_silently() {
    let disk = MemDisk::new();
    let (mut storage, _) = Storage::open(disk.clone(), options(1)).unwrap();
    for last in 1..=20 {
        append(&mut storage, &[sized(last, 100)]);
        // After the header, each batch has a sector. This is the next one.
        let next = SECTOR * (1 + usize::try_from(last).unwrap());
        for left in [Left::Zeros, Left::Ones, Left::Noise, Left::Unreadable] {
            let torn = disk.copy();
            tear(&torn, next / BLOCK * BLOCK, left);
            let recovered = recover(&torn).unwrap();
            let end = recovered.entries.last().map_or(LogIndex(0), |entry| entry.position.index);
            let known = recovered.hard_state.floor.map_or(LogIndex(0), |floor| floor.index);
            assert!(end.max(known) >= LogIndex(last), "{left:?} after {last}: ends at {end}, floor {known}");
        }
    }
}

/// Batches have blocks of their own, so a torn block loses no earlier batch.
#[test]
fn no_two_batches_share_a_block() {
    let disk = MemDisk::with_blocks();
    let (mut storage, _) = Storage::open(disk.clone(), small_segments(1, 1 << 20)).unwrap();
    let sizes = [100, 5_000, 4_000, 10, 9_000, 400, 3_900, 1];
    let entries: Vec<_> = (1..).zip(sizes).map(|(index, size)| sized(index, size)).collect();
    for (written, next) in (1_usize..).zip(&entries) {
        append(&mut storage, std::slice::from_ref(next));
        let after = disk.copy();
        let (mut other, _) = Storage::open(after.clone(), small_segments(2, 1 << 20)).unwrap();
        // The write succeeds, and the sync fails.
        after.fail_after(1);
        other.append(&[write(2, &[sized(written as u64 + 1, 700)])]).unwrap_err();
        let mut asked = Vec::new();
        after.lose_partial_blocks(|file, block| {
            asked.push((file.to_owned(), block));
            true
        });
        after.crash(|_, _| 0);
        let recovered = recover(&after).unwrap();
        assert_eq!(asked, [], "no block is written in part");
        assert_eq!((recovered.damage, recovered.entries.as_slice()), (None, &entries[..written]));
    }
    let image = disk.contents(FIRST_SEGMENT).unwrap();
    assert_eq!(image[8..12], [2, 0, 0, 0], "version 2");
}
