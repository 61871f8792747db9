//! The disk changes a byte: this is found, and nothing is truncated.

use raft_core::{ClusterId, Configuration, DiskId, LogIndex, Member, Term};
use raft_storage::{Formation, MemDisk, Recovered, Storage};

use crate::helpers::{
    FIRST_SEGMENT, SECTOR, append, check_accepts_entries, corruption, node, options, recover, reopen, sized,
    three_batches,
};
use crate::share::stride;

#[test]
fn any_corrupt_byte_of_the_log_is_found() {
    let log = three_batches();
    let end = log.bounds[3];
    for at in (0..log.image.len()).step_by(stride()) {
        let mut image = log.image.clone();
        image[at] ^= 1 << (at % 8);
        let disk = log.with_image(&image);
        if at < end + SECTOR {
            // Header, batches, and the sector of the next batch.
            let (path, offset) = corruption(&disk);
            assert_eq!(path, format!("memory/{FIRST_SEGMENT}"), "byte {at}");
            assert!(offset <= at as u64 && at as u64 - offset < 2_048, "byte {at}, reported at {offset}");
        } else {
            // Filler after the end: nothing is lost, and it is rewritten.
            assert_eq!(recover(&disk).unwrap().entries, log.entries, "byte {at}");
            check_accepts_entries(&disk, &log.entries);
        }
    }
}

/// The same with batches in blocks of their own: the rest of a block is filler, and checked too.
#[test]
fn corrupt_bytes_of_a_log_in_blocks_are_found() {
    const BLOCK: usize = 4096;
    let disk = MemDisk::with_blocks();
    let (mut storage, _) = reopen(&disk, 1);
    let entries = [sized(1, 100), sized(2, 5_000), sized(3, 1_300)];
    for entry in &entries {
        append(&mut storage, std::slice::from_ref(entry));
    }
    let image = disk.contents(FIRST_SEGMENT).unwrap();
    // The header, and batches of one, two and one blocks.
    let end = 5 * BLOCK;
    for at in (0..image.len()).step_by(13 * stride()) {
        let corrupted = disk.copy();
        let mut image = image.clone();
        image[at] ^= 1 << (at % 8);
        corrupted.set_contents(FIRST_SEGMENT, image);
        let recovered = recover(&corrupted).unwrap();
        let known = recovered.hard_state.floor.map_or(LogIndex(0), |floor| floor.index);
        let last = recovered.entries.last().map_or(LogIndex(0), |entry| entry.position.index);
        assert!(last.max(known) >= LogIndex(3), "byte {at}: ends at {last}, floor {known}");
        // Bytes between the header and the first batch are not read.
        let is_looked_at = !(SECTOR..BLOCK).contains(&at) && at < end + SECTOR;
        assert_eq!(recovered.damage.is_some(), is_looked_at, "byte {at}");
    }
}

#[test]
fn any_corrupt_byte_of_the_hard_state_is_found() {
    let log = three_batches();
    let clean = log.disk.contents("hard-state").unwrap();
    let expected = recover(&log.disk.copy()).unwrap();
    for at in (0..clean.len()).step_by(stride()) {
        let disk = log.disk.copy();
        let mut bytes = clean.clone();
        bytes[at] ^= 1 << (at % 8);
        disk.set_contents("hard-state", bytes);
        let recovered = recover(&disk).unwrap();
        assert_eq!(recovered.damage.is_some(), at % 4096 < SECTOR, "byte {at}");
        assert_eq!(Recovered { damage: None, ..recovered }, expected, "the other slot is intact");
        let repaired = disk.contents("hard-state").unwrap();
        assert_eq!(repaired[..SECTOR], repaired[4096..4096 + SECTOR], "both slots are written again");
    }
}

#[test]
fn any_corrupt_byte_of_identity_and_formation_is_found() {
    let log = three_batches();
    let (mut storage, _) = reopen(&log.disk, 7);
    let member = Member { disk: DiskId(5), address: "10.0.0.1:7001".to_owned() };
    let configuration = Configuration::of_voters([(node(1), member)]);
    storage.write_formation(Formation { cluster: ClusterId(9), configuration, formed: true }).unwrap();
    drop(storage);
    let intact = recover(&log.disk.copy()).unwrap();
    for name in ["identity", "formation"] {
        let clean = log.disk.contents(name).unwrap();
        let copy = format!("{name}.copy");
        assert_eq!(log.disk.contents(&copy), Some(clean.clone()));
        let flipped = (0..clean.len()).map(|at| {
            let mut bytes = clean.clone();
            bytes[at] ^= 1 << (at % 8);
            bytes
        });
        for bytes in flipped.chain((0..clean.len()).map(|size| clean[..size].to_vec())).step_by(stride()) {
            for corrupted in [name, &copy] {
                let disk = log.disk.copy();
                disk.set_contents(corrupted, bytes.clone());
                let recovered = recover(&disk).unwrap();
                let found = recovered.damage.clone().expect("it is reported");
                assert_eq!(found.path, format!("memory/{corrupted}"));
                assert_eq!(Recovered { damage: None, ..recovered }, intact, "the other one is intact");
                assert_eq!(disk.contents(corrupted), Some(clean.clone()), "it is rewritten");
            }
        }
        // If both are corrupt, nothing says whose directory this is or of which cluster.
        let disk = log.disk.copy();
        disk.set_contents(name, clean[1..].to_vec());
        disk.set_contents(&copy, clean[1..].to_vec());
        let refused = recover(&disk).unwrap_err().to_string();
        assert!(refused.contains(&format!("memory/{name} is corrupt")), "{refused}");
        assert!(refused.contains("start the node with an empty one"), "{refused}");
    }
}

#[test]
fn a_lost_hard_state_changes_the_disk_id() {
    let log = three_batches();
    let (mut storage, _) = reopen(&log.disk, 7);
    let member = Member { disk: storage.identity().disk, address: "10.0.0.1:7001".to_owned() };
    let configuration = Configuration::of_voters([(node(1), member)]);
    let cluster = ClusterId(9);
    storage.write_formation(Formation { cluster, configuration, formed: true }).unwrap();
    let before = storage.identity();
    drop(storage);
    let clean = log.disk.contents("hard-state").unwrap();
    let mut both_bad = clean.clone();
    both_bad[50] ^= 1;
    both_bad[4096 + 50] ^= 1;
    let fresh = MemDisk::new();
    reopen(&fresh, 1);
    let mut old_copy = fresh.contents("hard-state").unwrap();
    for slot in [0, 4096] {
        old_copy[slot + 16..slot + 40].copy_from_slice(&clean[16..40]);
        let crc = crc32c::crc32c(&old_copy[slot..slot + 508]);
        old_copy[slot + 508..slot + 512].copy_from_slice(&crc.to_le_bytes());
    }
    for bytes in [both_bad, old_copy] {
        for calls in 0..60 {
            let disk = log.disk.copy();
            disk.set_contents("hard-state", bytes.clone());
            // The power may fail at any moment of the repair.
            disk.fail_after(calls);
            let interrupted = Storage::open(disk.clone(), options(calls)).is_err();
            disk.heal();
            disk.crash(|_, versions| if calls % 2 == 0 { versions } else { 0 });
            let (storage, recovered) = reopen(&disk, calls + 100);
            assert_ne!(storage.identity().disk, before.disk, "the votes of the old disk are lost");
            let formation = storage.formation().unwrap();
            assert_eq!((formation.cluster, formation.configuration.is_empty()), (cluster, true), "a joined server");
            assert_eq!((recovered.hard_state.term, recovered.entries.len()), (Term(0), 0));
            assert_eq!(recovered.remains.concat(), log.entries, "{calls} calls, interrupted: {interrupted}");
        }
    }
}

#[test]
fn without_hard_state_and_cluster_the_directory_is_rejected() {
    let log = three_batches();
    log.disk.remove_durably("hard-state");
    let refused = Storage::open(log.disk, options(2)).unwrap_err().to_string();
    assert!(refused.contains("start the node with an empty directory"), "{refused}");
}
