//! The disk that a vote is for is persisted and recovered with the vote.

use raft_core::{DiskId, HardState, Term};
use raft_storage::{MemDisk, Storage};

use crate::helpers::{node, options, write};

const CANDIDATE: DiskId = DiskId(0x0123_4567_89ab_cdef_fedc_ba98_7654_3210);

/// Writes a vote in `term`, and returns the disk it is for after a restart.
fn vote_and_restart(disk: &MemDisk, term: u64, voted_disk: Option<DiskId>) -> Option<DiskId> {
    let (mut storage, _) = Storage::open(disk.clone(), options(term)).unwrap();
    let vote = HardState { term: Term(term), voted_for: Some(node(3)), floor: None };
    let mut first = write(1, &[]);
    first.hard_state = Some(vote);
    storage.append_with_vote(&[first], voted_disk).unwrap();
    drop(storage);
    let (storage, recovered) = Storage::open(disk.clone(), options(term)).unwrap();
    assert_eq!(recovered.hard_state, vote);
    storage.voted_disk()
}

#[test]
fn a_vote_keeps_its_disk_and_later_votes_do_not_inherit_it() {
    let disk = MemDisk::new();
    assert_eq!(vote_and_restart(&disk, 4, Some(CANDIDATE)), Some(CANDIDATE));
    assert_eq!(vote_and_restart(&disk, 5, None), None);
}

/// The first release reads the fields before the disk, and ignores all others but the checksum.
#[test]
fn the_fields_of_the_first_release_keep_their_offsets() {
    let slot_of = |voted_disk| {
        let disk = MemDisk::new();
        vote_and_restart(&disk, 4, voted_disk);
        disk.contents("hard-state").unwrap()[..512].to_vec()
    };
    let (with, without) = (slot_of(Some(CANDIDATE)), slot_of(None));
    let differs: Vec<usize> = (0..508).filter(|&at| with[at] != without[at]).collect();
    assert!(differs.iter().all(|at| (104..120).contains(at)), "{differs:?}");
    assert_eq!(with[104..120], CANDIDATE.0.to_le_bytes());
    assert_eq!(with[508..], crc32c::crc32c(&with[..508]).to_le_bytes());
}
