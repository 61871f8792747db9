//! Snapshots: the file as a leader sends it, and the state of the store in it.

use kv_store::{KvStore, Limits, Policy, RestoringStore, SnapshotError, Stamp};
use raft_core::{LogIndex, LogPosition, Term};
use raft_storage::{MemDisk, Snapshots};
use xxhash_rust::xxh3::xxh3_128;

use crate::numbers::{array_at, put, size_at};
use crate::seeds;

/// How many bytes come at a time.
const PIECE_BYTES: usize = 1_000;
/// Size and checksum of a part of the file.
const PART_HEADER: usize = 8;
/// Count and bytes of the chunks, behind the header of the file's end.
const TOTALS: usize = 16;
/// Where the head of a state has its hash, and how many recent ones follow where.
const HASH_AT: usize = 25;
const RECENT_AT: usize = 81;
/// What an applied index may rise to.
const LAST_INDEX: u64 = 1 << 62;

/// The body of a snapshot's file, as a leader sends it.
///
/// # Panics
/// If something does not hold that must.
pub fn snapshot(bytes: &[u8]) {
    receive(bytes);
    receive(&sealed_file(bytes));
}

/// Takes it as from a leader. What is whole is written as a snapshot of this server's own, and is the same.
fn receive(body: &[u8]) {
    let number = |at| array_at(body, at).map_or(0, u64::from_le_bytes);
    let last = LogPosition::new(Term(number(PART_HEADER)), LogIndex(number(PART_HEADER + 8)));
    let disk = MemDisk::new();
    let identity = seeds::identity();
    let mut snapshots = Snapshots::new(disk, identity);
    let mut offset = 0;
    for piece in body.chunks(PIECE_BYTES) {
        offset = snapshots.receive(last, offset, piece, 1 << 30).expect("the pieces come in order");
    }
    let Ok(described) = snapshots.finish_received(last, |_| Ok(())) else { return };
    let mut reader = snapshots.open_data(last).expect("it was checked from end to end");
    let mut own = Snapshots::new(MemDisk::new(), identity);
    let mut writer = own.begin(&described).expect("the disk works");
    while let Some(chunk) = reader.next_chunk().expect("it was checked from end to end") {
        writer.append(&chunk).expect("the disk works");
    }
    own.finish(writer).expect("the disk works");
    let (written, is_all) = own.read_body(last, 0, usize::MAX).expect("it was just written");
    assert!(is_all && written == body, "a snapshot is written as it was read");
}

/// `bytes` with the right checksum in each part, and the right counts at the end.
fn sealed_file(bytes: &[u8]) -> Vec<u8> {
    let mut sealed = bytes.to_vec();
    let (mut at, mut chain) = (0, 0);
    let (mut chunks, mut data_bytes) = (0_u64, 0_u64);
    while let Some(there) = sealed.len().checked_sub(at + PART_HEADER) {
        let size = size_at(&sealed, at).unwrap_or(0).min(there);
        let is_end = size == 0 && at > 0;
        if is_end {
            put(&mut sealed, at + PART_HEADER, &chunks.to_le_bytes());
            put(&mut sealed, at + PART_HEADER + 8, &data_bytes.to_le_bytes());
        }
        let stated = u32::try_from(size).unwrap_or(u32::MAX).to_le_bytes();
        let behind = at + PART_HEADER + if is_end { TOTALS.min(there) } else { size };
        let covered = sealed.get(at + PART_HEADER..behind).unwrap_or_default();
        chain = crc32c::crc32c_append(crc32c::crc32c_append(chain, &stated), covered);
        put(&mut sealed, at, &stated);
        put(&mut sealed, at + 4, &chain.to_le_bytes());
        if is_end {
            break;
        }
        if at > 0 {
            chunks += 1;
            data_bytes += size as u64;
        }
        at = behind;
    }
    sealed
}

/// The data of a snapshot: the state of the store.
///
/// # Panics
/// If something does not hold that must.
pub fn state(bytes: &[u8]) {
    if let Ok(store) = restore(bytes) {
        check_store(store);
    }
    let mut sealed = bytes.to_vec();
    seal_checksum(&mut sealed);
    match restore(&sealed) {
        Ok(store) => check_store(store),
        Err(SnapshotError::WrongStateHash { recomputed, .. }) => {
            // As if those were the keys that the hash is of.
            let hash = recomputed.0.to_le_bytes();
            // Users and roles precede the rest of the head.
            let start = if sealed.first() == Some(&3) { 5 + size_at(&sealed, 1).unwrap_or(0) } else { 0 };
            put(&mut sealed, start + HASH_AT, &hash);
            let recent = size_at(&sealed, start + RECENT_AT).unwrap_or(0);
            put(&mut sealed, start + RECENT_AT + 4 + 16 * recent.saturating_sub(1), &hash);
            seal_checksum(&mut sealed);
            check_store(restore(&sealed).expect("nothing else was wrong"));
        }
        Err(_) => {}
    }
}

/// The last item is the checksum of all before it.
fn seal_checksum(state: &mut [u8]) {
    if let Some((covered, checksum)) = state.split_last_chunk_mut::<16>() {
        *checksum = xxh3_128(covered).to_le_bytes();
    }
}

pub(crate) fn restore(state: &[u8]) -> Result<KvStore, SnapshotError> {
    let mut restoring = RestoringStore::new(Limits::default());
    state.chunks(PIECE_BYTES).try_for_each(|piece| restoring.push(piece))?;
    restoring.finish()
}

/// A store that was restored is written as a snapshot that is restored to the same, and it goes on.
fn check_store(mut store: KvStore) {
    let written = write(&store);
    let mut again = restore(&written).expect("a store is read as it was written");
    assert!(write(&again) == written, "a store is written as it was read");
    let index = store.applied_index().saturating_add(1);
    if index < LAST_INDEX {
        let stamp = store.latest_stamp();
        for (later, command) in (0..).zip(seeds::commands()) {
            let (index, stamp) = (index + later, Stamp(stamp.0.saturating_add(later)));
            assert_eq!(
                store.apply(index, stamp, &command),
                again.apply(index, stamp, &command),
                "as every replica does"
            );
        }
        store.due_maintenance(stamp, &Policy::default());
        assert_eq!(store.state_hash(), again.state_hash());
    }
}

/// The store's snapshot.
pub(crate) fn write(store: &KvStore) -> Vec<u8> {
    let mut cursor = store.begin_snapshot();
    let mut written = Vec::new();
    while let Some(chunk) = store.snapshot_chunk(&mut cursor, PIECE_BYTES) {
        written.extend_from_slice(&chunk);
    }
    written
}
