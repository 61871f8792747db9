//! Shared helpers: options, entries, and a log of three batches.

use bytes::Bytes;
use raft_core::{
    ClusterId, ClusterTime, Configuration, Entry, HardState, LogIndex, LogPosition, Member, NodeId, Payload, Term,
    Write, WriteNumber,
};
use raft_storage::{
    Contents, Corruption, Formation, MemDisk, OpenError, Options, Recovered, SnapshotError, Storage, read_log,
};

pub(crate) const SECTOR: usize = 512;

/// The file of the first segment.
pub(crate) const FIRST_SEGMENT: &str = "log-00000000000000000001";
/// The file of the second segment.
pub(crate) const SECOND_SEGMENT: &str = "log-00000000000000000002";

pub(crate) fn node(id: u64) -> NodeId {
    NodeId::new(id).unwrap()
}

/// Options of node 1 with seeded IDs, so that failures are reproducible.
pub(crate) fn options(seed: u64) -> Options {
    let mut state = u128::from(seed) << 64 | 0x9e37_79b9_7f4a_7c15;
    let random = move || {
        state = state.wrapping_mul(0x2360_ed05_1fc6_5da4_4385_df64_9fcc_f645).wrapping_add(1);
        state ^ (state >> 61)
    };
    Options { random: Box::new(random), ..Options::new(node(1)) }
}

/// Options with small segments.
pub(crate) fn small_segments(seed: u64, segment_size_bytes: u64) -> Options {
    Options { segment_size_bytes, ..options(seed) }
}

pub(crate) fn command(term: u64, index: u64, bytes: &[u8]) -> Entry {
    Entry {
        position: LogPosition::new(Term(term), LogIndex(index)),
        stamp: ClusterTime(index * 1_000),
        payload: Payload::Command(Bytes::copy_from_slice(bytes)),
    }
}

/// An entry of term 1 with a payload of `size` bytes that do not repeat.
pub(crate) fn sized(index: u64, size: usize) -> Entry {
    let bytes: Vec<u8> =
        (0..size).map(|at| (at as u64 * 31 + at as u64 / 256 + index * 7 + 1).to_le_bytes()[0]).collect();
    command(1, index, &bytes)
}

/// The filler of a sector: PCG XSL-RR 128/64 of the segment's ID and the sector's number.
pub(crate) fn filler(segment_id: u128, sector: usize) -> [u8; SECTOR] {
    let mut generator = rand_pcg::Pcg64::new(segment_id, sector as u128);
    let mut bytes = [0; SECTOR];
    for word in bytes.as_chunks_mut().0 {
        *word = rand_core::Rng::next_u64(&mut generator).to_le_bytes();
    }
    bytes
}

/// Raises the feature level of the directory above that of the first release.
pub(crate) fn raise_feature_level(storage: &mut Storage<impl raft_storage::Disk>) {
    let member = Member { disk: storage.identity().disk, address: String::from("10.0.0.1:7001") };
    let configuration = Configuration::of_voters([(node(1), member)]).with_feature_level(1);
    storage.write_formation(Formation { cluster: ClusterId(9), configuration, formed: true }).unwrap();
}

/// A write of `entries`, with a hard state of their term.
pub(crate) fn write(number: u64, entries: &[Entry]) -> Write {
    let hard_state = entries.last().map(|last| HardState { term: last.position.term, voted_for: None, floor: None });
    Write {
        number: WriteNumber(number),
        hard_state,
        restart_after: None,
        truncate_from: None,
        entries: entries.to_vec(),
    }
}

/// Appends `entries` as one batch.
pub(crate) fn append(storage: &mut Storage<MemDisk>, entries: &[Entry]) {
    storage.append(&[write(1, entries)]).unwrap();
}

/// The size of a batch's header.
pub(crate) const HEADER_BYTES: usize = 80;

/// The overhead of a batch's first record, if its payload has 128 to 16,383 bytes.
pub(crate) const AROUND_PAYLOAD_BYTES: usize = 8;

/// How many sectors a batch of such `entries` has.
pub(crate) fn batch_sectors(entries: &[Entry]) -> usize {
    let records: usize = entries.iter().map(|entry| entry.size_bytes() - 32 + AROUND_PAYLOAD_BYTES).sum();
    (HEADER_BYTES + records).div_ceil(SECTOR)
}

/// Opens the directory, which must succeed.
pub(crate) fn reopen(disk: &MemDisk, seed: u64) -> (Storage<MemDisk>, Recovered) {
    Storage::open(disk.clone(), small_segments(seed, 8192)).unwrap()
}

/// A log of three batches in a segment of 8 KiB, with one, four and three sectors.
pub(crate) struct ThreeBatches {
    pub(crate) disk: MemDisk,
    pub(crate) entries: [Entry; 3],
    /// The segment before the last batch was written.
    pub(crate) before_last: Vec<u8>,
    /// The final segment.
    pub(crate) image: Vec<u8>,
    /// The offsets of the batches, and the end of the last.
    pub(crate) bounds: [usize; 4],
}

pub(crate) fn three_batches() -> ThreeBatches {
    let disk = MemDisk::new();
    let (mut storage, _) = reopen(&disk, 1);
    let entries = [sized(1, 100), sized(2, 1_700), sized(3, 1_300)];
    append(&mut storage, &entries[..1]);
    append(&mut storage, &entries[1..2]);
    let before_last = disk.contents(FIRST_SEGMENT).unwrap();
    append(&mut storage, &entries[2..]);
    let image = disk.contents(FIRST_SEGMENT).unwrap();
    assert_eq!((before_last.len(), image.len()), (8192, 8192));
    let mut bounds = [SECTOR; 4];
    for batch in 0..3 {
        bounds[batch + 1] = bounds[batch] + SECTOR * batch_sectors(&entries[batch..=batch]);
    }
    assert_eq!(bounds, [512, 1024, 3072, 4608]);
    ThreeBatches { disk, entries, before_last, image, bounds }
}

impl ThreeBatches {
    /// Returns a copy of the disk with `image` as its log.
    pub(crate) fn with_image(&self, image: &[u8]) -> MemDisk {
        let disk = self.disk.copy();
        disk.set_contents(FIRST_SEGMENT, image.to_vec());
        disk
    }
}

/// Opens the directory. Checks that [`read_log`] has the same result, and that neither changes anything if it fails.
pub(crate) fn recover(disk: &MemDisk) -> Result<Recovered, OpenError> {
    let calls = disk.calls();
    let read: Result<Contents, OpenError> = read_log(disk.clone());
    assert_eq!(disk.calls(), calls, "reading changes nothing");
    match (Storage::open(disk.clone(), small_segments(99, 8192)), read) {
        (Ok((_, recovered)), Ok(contents)) => {
            assert_eq!(recovered.entries, contents.entries);
            assert_eq!(recovered.torn, contents.torn);
            Ok(recovered)
        }
        (
            Ok((_, recovered)),
            Err(
                OpenError::Damaged { path, offset, what }
                | OpenError::Snapshot(SnapshotError::Damaged { path, offset, what }),
            ),
        ) => {
            assert_eq!(recovered.damage, Some(Corruption { path, offset, what }));
            Ok(recovered)
        }
        (Err(error), Err(other)) => {
            assert_eq!(error.to_string(), other.to_string());
            assert_eq!(disk.calls(), calls, "a rejected directory is unchanged");
            Err(error)
        }
        (opened, read) => panic!("opening gives {opened:?}, reading {read:?}"),
    }
}

/// Opens a corrupt directory. Returns file and offset of the corruption, and checks that the next start finds none.
pub(crate) fn corruption(disk: &MemDisk) -> (String, u64) {
    let repaired = recover(disk).unwrap();
    let Some(Corruption { path, offset, .. }) = repaired.damage.clone() else {
        panic!("expected corruption, got {repaired:?}")
    };
    let again = recover(disk).unwrap();
    assert_eq!((again.damage, again.entries, again.hard_state), (None, repaired.entries, repaired.hard_state));
    (path, offset)
}

/// Checks that a truncated log accepts new entries and keeps them over the next start.
pub(crate) fn check_accepts_entries(disk: &MemDisk, entries: &[Entry]) {
    let (mut storage, recovered) = reopen(disk, 1_000);
    assert_eq!(recovered.entries, entries);
    assert_eq!(recovered.torn, None, "a torn tail is cut once");
    let next = sized(entries.len() as u64 + 1, 700);
    append(&mut storage, std::slice::from_ref(&next));
    drop(storage);
    disk.crash(|_, _| 0);
    let (_, recovered) = reopen(disk, 1_001);
    let expected: Vec<Entry> = entries.iter().cloned().chain([next]).collect();
    assert_eq!(recovered.entries, expected);
}
