//! Remnants of an overwritten tail are never read.

use raft_storage::MemDisk;

use crate::helpers::{AROUND_PAYLOAD_BYTES, FIRST_SEGMENT, HEADER_BYTES, SECTOR, append, corruption, reopen, sized};
use raft_core::Entry;

/// Returns a log whose second and third batch always have the same sizes. The same seed gives the same segment.
fn log_of(second: &Entry) -> Vec<u8> {
    let disk = MemDisk::new();
    let (mut storage, _) = reopen(&disk, 1);
    append(&mut storage, &[sized(1, 50)]);
    append(&mut storage, std::slice::from_ref(second));
    append(&mut storage, &[sized(3, 50)]);
    disk.contents(FIRST_SEGMENT).unwrap()
}

/// A tail that matches in segment ID, offset, number, size and index, but followed another entry. Only the chain of
/// checksums shows it.
#[test]
fn a_batch_of_another_history_never_continues_this_one() {
    let (ours, theirs) = (sized(2, 60), sized(7, 60));
    let theirs = Entry { position: ours.position, stamp: ours.stamp, ..theirs };
    let mut image = log_of(&ours);
    let ghost = log_of(&theirs);
    let third = 512 + 2 * 512..512 + 3 * 512;
    assert_ne!(image[third.clone()], ghost[third.clone()]);
    image[third.clone()].copy_from_slice(&ghost[third.clone()]);

    let disk = MemDisk::new();
    let (mut storage, _) = reopen(&disk, 1);
    append(&mut storage, &[sized(1, 50)]);
    drop(storage);
    disk.set_contents(FIRST_SEGMENT, image);
    assert_eq!(corruption(&disk).1, third.start as u64);
}

/// Records within a batch are chained too, so one from a similar batch does not fit.
#[test]
fn a_record_of_another_batch_never_continues_this_one() {
    let batch_of = |first: &Entry| {
        let disk = MemDisk::new();
        let (mut storage, _) = reopen(&disk, 1);
        append(&mut storage, &[first.clone(), sized(2, 400)]);
        (disk.contents(FIRST_SEGMENT).unwrap(), disk)
    };
    // The second record begins with the batch's second sector.
    let ours = sized(1, SECTOR - HEADER_BYTES - AROUND_PAYLOAD_BYTES);
    let theirs = Entry { payload: sized(5, 431).payload, ..ours.clone() };
    let ((mut image, disk), (ghost, _)) = (batch_of(&ours), batch_of(&theirs));
    image[1024..1536].copy_from_slice(&ghost[1024..1536]);
    disk.set_contents(FIRST_SEGMENT, image);
    assert_eq!(corruption(&disk).1, 1024);
}

/// A long batch is torn and truncated, and a shorter one is written. Nothing of the long one may remain.
#[test]
fn a_torn_batch_is_overwritten_with_filler() {
    let disk = MemDisk::new();
    let (mut storage, _) = reopen(&disk, 1);
    append(&mut storage, &[sized(1, 50)]);
    // All but the second sector of the batch reaches the disk, and its sync fails.
    disk.fail_after(1);
    storage.append(&[crate::helpers::write(2, &[sized(2, 2_000)])]).unwrap_err();
    drop(storage);
    disk.crash(|_, _| 0);
    let mut image = disk.contents(FIRST_SEGMENT).unwrap();
    let whole = {
        let other = MemDisk::new();
        let (mut storage, _) = reopen(&other, 1);
        append(&mut storage, &[sized(1, 50)]);
        append(&mut storage, &[sized(2, 2_000)]);
        other.contents(FIRST_SEGMENT).unwrap()
    };
    image[1024..1536].copy_from_slice(&whole[1024..1536]);
    image[2048..3584].copy_from_slice(&whole[2048..3584]);
    disk.set_contents(FIRST_SEGMENT, image);

    let (mut storage, recovered) = reopen(&disk, 2);
    assert_eq!(recovered.entries, [sized(1, 50)]);
    assert_eq!(recovered.torn.map(|torn| (torn.offset, torn.size_bytes)), Some((1024, 2560)));
    append(&mut storage, &[sized(2, 60)]);
    drop(storage);
    disk.crash(|_, _| 0);
    let (_, recovered) = reopen(&disk, 3);
    assert_eq!(recovered.entries, [sized(1, 50), sized(2, 60)]);
    assert_eq!(recovered.torn, None);
}
