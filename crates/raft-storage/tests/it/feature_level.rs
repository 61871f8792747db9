//! The version that keeps older programs out is durable before anything that they cannot read.

use raft_core::{ClusterId, ClusterTime, Configuration, Entry, LogIndex, Payload, Snapshot, Write};
use raft_storage::{Formation, MemDisk, Snapshots, Storage, feature_level, read_log};

use crate::helpers::{append, reopen, sized, write};
use crate::snapshot_helpers::{at, snapshot};

const HARD_STATE: &str = "hard-state";

/// Returns the version of the hard state: 1 is that of the first release.
fn version(disk: &MemDisk) -> u32 {
    let bytes = disk.contents(HARD_STATE).unwrap();
    let slots = [0, 4096].map(|slot| u32::from_le_bytes(bytes[slot + 8..slot + 12].try_into().unwrap()));
    // The first release rejects the directory if either slot has another version.
    slots.into_iter().max().unwrap()
}

fn configuration(level: u32) -> Configuration {
    snapshot(at(1, 1)).configuration.with_feature_level(level)
}

fn raise(index: u64, level: u32) -> Entry {
    let payload = Payload::Configuration(configuration(level));
    Entry { position: at(index, 1), stamp: ClusterTime(index * 1_000), payload }
}

fn has_raise(disk: &MemDisk) -> bool {
    let contents = read_log(disk.clone()).unwrap();
    let of_snapshot = contents.snapshot.is_some_and(|snapshot| snapshot.configuration.feature_level() > 0);
    let is_raise = |entry: &Entry| matches!(&entry.payload, Payload::Configuration(it) if it.feature_level() > 0);
    of_snapshot || contents.entries.iter().any(is_raise)
}

#[test]
fn only_a_raise_changes_the_version() {
    let disk = MemDisk::new();
    let (mut storage, _) = reopen(&disk, 1);
    append(&mut storage, &[sized(1, 10), raise(2, 0)]);
    assert_eq!((version(&disk), storage.feature_level()), (1, 0));
    append(&mut storage, &[raise(3, 1)]);
    assert_eq!((version(&disk), storage.feature_level()), (2, 1));
    // The raise is truncated. Other records of its level may exist, so the version stays.
    let truncation = Write { truncate_from: Some(LogIndex(3)), ..write(3, &[sized(3, 10)]) };
    storage.append(&[truncation]).unwrap();
    drop(storage);
    assert_eq!(feature_level(disk.clone()).unwrap(), 1);
    let (storage, recovered) = reopen(&disk, 2);
    assert_eq!((version(&disk), storage.feature_level()), (2, 1));
    assert_eq!(recovered.entries, [sized(1, 10), raise(2, 0), sized(3, 10)]);
}

/// Each changing call fails in turn, and the power fails. An older program can then read all of the directory, or
/// rejects it.
#[test]
fn no_crash_leaves_a_raise_without_the_new_version() {
    let mut marked = 0;
    for calls in 0..8 {
        for keeps_all in [false, true] {
            let disk = MemDisk::new();
            let (mut storage, _) = reopen(&disk, 1);
            append(&mut storage, &[sized(1, 10)]);
            disk.fail_after(calls);
            let written = storage.append(&[write(2, &[raise(2, 1)])]);
            disk.heal();
            drop(storage);
            disk.crash(|_, versions| if keeps_all { versions } else { 0 });
            assert!(!has_raise(&disk) || version(&disk) == 2, "call {calls}, keeps all: {keeps_all}");
            assert!(written.is_err() || has_raise(&disk), "what was acknowledged is there");
            marked += usize::from(version(&disk) == 2);
        }
    }
    assert!((2..16).contains(&marked), "some crashes come before the mark and some after: {marked}");
}

/// A leader's snapshot raises the level too: before the log continues after it, and so before it is acknowledged.
#[test]
fn a_snapshot_of_a_higher_level_changes_the_version() {
    let disk = MemDisk::new();
    let (mut storage, _) = reopen(&disk, 1);
    append(&mut storage, &[sized(1, 10)]);
    let last = at(9, 1);
    let raised = Snapshot { configuration: configuration(1), ..snapshot(last) };
    let mut files = Snapshots::new(disk.clone(), storage.identity());
    let writer = files.begin(&raised).unwrap();
    files.finish(writer).unwrap();
    let restart = Write { restart_after: Some(last), ..write(2, &[]) };
    let before = disk.copy();
    storage.append(&[restart]).unwrap();
    assert_eq!((version(&disk), storage.feature_level()), (2, 1));

    // The power fails between the two. The next start raises the level.
    let (storage, recovered) = reopen(&before, 2);
    assert_eq!((version(&before), storage.feature_level()), (2, 1));
    assert_eq!(recovered.snapshot, Some(raised));
}

#[test]
fn a_formation_of_a_higher_level_changes_the_version() {
    let disk = MemDisk::new();
    let (mut storage, _): (Storage<MemDisk>, _) = reopen(&disk, 1);
    let formation = Formation { cluster: ClusterId(1), configuration: configuration(2), formed: true };
    storage.write_formation(formation).unwrap();
    assert_eq!((version(&disk), feature_level(disk).unwrap()), (2, 2));
}

/// The format never changes: the level follows the fields of the first release.
#[test]
fn the_mark_in_bytes() {
    let disk = MemDisk::new();
    let (mut storage, _) = reopen(&disk, 1);
    append(&mut storage, &[sized(1, 10)]);
    let before = disk.contents(HARD_STATE).unwrap();
    append(&mut storage, &[raise(2, 300)]);
    let after = disk.contents(HARD_STATE).unwrap();
    let changed: Vec<usize> = (0..508).filter(|&at| before[at] != after[at]).collect();
    // The version, the sequence number, the level.
    assert_eq!(changed, [8, 40, 128, 129]);
    assert_eq!((after[8], &after[128..132]), (2, &300_u32.to_le_bytes()[..]));
}
