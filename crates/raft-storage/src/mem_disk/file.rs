//! A file of a [`MemDisk`](super::MemDisk), with the versions that a crash can leave.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Range;
use std::sync::Arc;

use crate::platform::Errno;
use crate::{BLOCK, SECTOR, SECTOR_BYTES};

/// An unsynced change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unsynced {
    /// A sector of a file was written.
    Sector {
        /// The file's name, or its last one.
        file: String,
        /// The sector's number, from 0.
        sector: u64,
    },
    /// The size of a file changed.
    Size {
        /// The file's name.
        file: String,
    },
    /// A file was created, renamed or removed under this name.
    Name {
        /// The name.
        name: String,
    },
}

const SECTORS_PER_BLOCK: u64 = BLOCK / SECTOR;
const BLOCK_BYTES: usize = 8 * SECTOR_BYTES;
static ZEROS: [u8; BLOCK_BYTES] = [0; BLOCK_BYTES];

/// A file: its current bytes, its durable bytes, and what was written since the last sync.
#[derive(Debug, Default)]
pub(super) struct FileState {
    pub(super) last_name: String,
    pub(super) now: Vec<u8>,
    pub(super) durable: Vec<u8>,
    /// The sectors written since the last sync, each with its versions between the durable and the current one.
    sectors: BTreeMap<u64, Vec<[u8; SECTOR_BYTES]>>,
    /// Sectors that cannot be read until they are written.
    pub(super) unreadable: BTreeSet<u64>,
    /// A sector that keeps its durable version, whatever is written.
    pub(super) stuck: Option<u64>,
    /// What a failed sync left behind. Later syncs do not cover it, unless it is written again.
    limbo: BTreeMap<u64, Vec<[u8; SECTOR_BYTES]>>,
    sizes: Vec<usize>,
    /// Allocated space in bytes.
    pub(super) reserved: u64,
    /// Each open file has a clone.
    pub(super) handle: Arc<()>,
}

impl FileState {
    /// Creates an empty file.
    pub(super) fn new(name: &str) -> Self {
        Self { last_name: name.to_owned(), ..Self::default() }
    }

    pub(super) fn is_open(&self) -> bool {
        Arc::strong_count(&self.handle) > 1
    }

    /// The space that the file takes.
    pub(super) fn size_bytes(&self) -> u64 {
        (self.now.len() as u64).max(self.reserved)
    }

    pub(super) fn crash(&mut self, choose: &mut impl FnMut(&Unsynced, usize) -> usize) {
        let sizes = std::mem::take(&mut self.sizes);
        let mut size = self.durable.len();
        if !sizes.is_empty() {
            let kept = choose(&Unsynced::Size { file: self.last_name.clone() }, sizes.len());
            size = kept.checked_sub(1).and_then(|last| sizes.get(last)).copied().unwrap_or(size);
        }
        let mut after = self.durable.clone();
        self.leave_in_limbo();
        let stuck = self.stuck;
        for (sector, mut versions) in
            std::mem::take(&mut self.limbo).into_iter().filter(|(sector, _)| Some(*sector) != stuck)
        {
            versions.push(read_sector(&self.now, sector));
            let kept = choose(&Unsynced::Sector { file: self.last_name.clone(), sector }, versions.len());
            if let Some(version) = kept.checked_sub(1).and_then(|last| versions.get(last)) {
                write_into(&mut after, sector * SECTOR, version);
            }
        }
        set_size(&mut after, size);
        self.now.clone_from(&after);
        self.durable = after;
    }

    /// Replaces the contents, durably.
    pub(super) fn set_contents(&mut self, bytes: Vec<u8>) {
        self.durable.clone_from(&bytes);
        self.now = bytes;
        self.unreadable.clear();
        self.sizes.clear();
    }

    /// Flips bits of both the current and the durable byte.
    pub(super) fn flip_bits(&mut self, at: usize, bits: u8) {
        for byte in [self.now.get_mut(at), self.durable.get_mut(at)].into_iter().flatten() {
            *byte ^= bits;
        }
    }

    pub(super) fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        let start = usize::try_from(offset).unwrap_or(usize::MAX);
        let end = start.saturating_add(buffer.len());
        let bytes = self.now.get(start..end).ok_or(io::ErrorKind::UnexpectedEof)?;
        if self.is_unreadable(offset / SECTOR..(end as u64).div_ceil(SECTOR)) {
            return Err(Errno::IO.into());
        }
        buffer.copy_from_slice(bytes);
        Ok(())
    }

    fn is_unreadable(&self, sectors: Range<u64>) -> bool {
        self.unreadable.range(sectors).next().is_some()
    }

    /// Writes as much as there is space for; if the call must fail, about half of the bytes.
    pub(super) fn write(
        &mut self,
        offset: u64,
        bytes: &[u8],
        free_bytes: u64,
        outcome: io::Result<()>,
    ) -> io::Result<()> {
        let room_bytes = self.size_bytes().saturating_add(free_bytes).saturating_sub(offset);
        let room_bytes = usize::try_from(room_bytes).unwrap_or(usize::MAX);
        let (arrived, outcome) = match outcome.and_then(|()| self.read_partial_blocks(offset, bytes.len())) {
            Ok(()) if bytes.len() <= room_bytes => (bytes.len(), Ok(())),
            Ok(()) => (room_bytes, Err(io::ErrorKind::StorageFull.into())),
            Err(error) => (bytes.len() / 2, Err(error)),
        };
        // A failed write has written whole sectors, the least that the page cache takes; or whole blocks, if it
        // consisted of them.
        let is_in_blocks = (offset | bytes.len() as u64).is_multiple_of(BLOCK);
        let unit_bytes = if is_in_blocks { BLOCK_BYTES } else { SECTOR_BYTES };
        let arrived = if outcome.is_ok() { arrived } else { arrived / unit_bytes * unit_bytes };
        self.put(offset, bytes.get(..arrived).unwrap_or_default());
        outcome
    }

    fn put(&mut self, offset: u64, bytes: &[u8]) {
        let last = (offset + bytes.len() as u64).div_ceil(SECTOR);
        for sector in offset / SECTOR..last {
            self.unreadable.remove(&sector);
            if let Some(earlier) = self.limbo.remove(&sector) {
                self.sectors.insert(sector, earlier);
            }
            match self.sectors.entry(sector) {
                Entry::Vacant(entry) => _ = entry.insert(Vec::new()),
                Entry::Occupied(entry) => entry.into_mut().push(read_sector(&self.now, sector)),
            }
        }
        let size_before = self.now.len();
        write_into(&mut self.now, offset, bytes);
        if self.now.len() != size_before {
            self.sizes.push(self.now.len());
        }
    }

    pub(super) fn resize(&mut self, size: usize) {
        // What is cut off must not return if the file grows again before it is synced.
        if let Some(cut_bytes) = self.now.len().checked_sub(size) {
            self.put(size as u64, &vec![0; cut_bytes]);
        }
        set_size(&mut self.now, size);
        self.sizes.push(size);
    }

    pub(super) fn sync(&mut self) {
        set_size(&mut self.durable, self.now.len());
        let stuck = self.stuck;
        for sector in std::mem::take(&mut self.sectors).into_keys().filter(|sector| Some(*sector) != stuck) {
            let start = usize::try_from(sector * SECTOR).expect("a file in memory");
            let written = start..self.now.len().min(start + SECTOR_BYTES);
            if let (Some(to), Some(from)) = (self.durable.get_mut(written.clone()), self.now.get(written)) {
                to.copy_from_slice(from);
            }
        }
        self.sizes.clear();
    }

    /// Destroys blocks that were partly written since the last sync, if `is_lost` selects them.
    pub(super) fn lose_partial_blocks(&mut self, is_lost: &mut impl FnMut(&str, u64) -> bool) {
        self.leave_in_limbo();
        for block in self.partial_blocks() {
            if is_lost(&self.last_name, block) {
                self.lose_block(block);
            }
        }
    }

    /// Returns the blocks of which only a part is in limbo.
    fn partial_blocks(&self) -> Vec<u64> {
        let blocks: BTreeSet<u64> = self.limbo.keys().map(|sector| sector / SECTORS_PER_BLOCK).collect();
        let end = (self.now.len() as u64).div_ceil(SECTOR);
        let is_partial = |block: &u64| {
            let sectors = block * SECTORS_PER_BLOCK..end.min((block + 1) * SECTORS_PER_BLOCK);
            self.limbo.range(sectors.clone()).count() < usize::try_from(sectors.end - sectors.start).unwrap_or(0)
        };
        blocks.into_iter().filter(is_partial).collect()
    }

    fn lose_block(&mut self, block: u64) {
        self.limbo.retain(|sector, _| sector / SECTORS_PER_BLOCK != block);
        let start = usize::try_from(block * BLOCK).expect("a file in memory");
        for (at, byte) in self.durable.iter_mut().enumerate().skip(start).take(BLOCK_BYTES) {
            *byte = (at.wrapping_mul(0x9e37_79b9) >> 8).to_le_bytes()[0];
        }
    }

    /// To write a part of a block, the system first reads the block.
    fn read_partial_blocks(&self, offset: u64, size_bytes: usize) -> io::Result<()> {
        let ends = [offset, offset + size_bytes as u64].into_iter().filter(|at| !at.is_multiple_of(BLOCK));
        let mut blocks = ends.map(|at| at / BLOCK * SECTORS_PER_BLOCK);
        if blocks.any(|first| self.is_unreadable(first..first + SECTORS_PER_BLOCK)) {
            return Err(Errno::IO.into());
        }
        Ok(())
    }

    /// No sector is in both maps: a write takes it out of limbo.
    pub(super) fn leave_in_limbo(&mut self) {
        self.limbo.append(&mut self.sectors);
    }
}

fn write_into(target: &mut Vec<u8>, offset: u64, bytes: &[u8]) {
    let start = usize::try_from(offset).expect("a file in memory");
    if target.len() < start {
        set_size(target, start);
    }
    let overlap_bytes = bytes.len().min(target.len() - start);
    let (within, beyond) = bytes.split_at(overlap_bytes);
    target.get_mut(start..start + overlap_bytes).expect("the overlap is within it").copy_from_slice(within);
    target.extend_from_slice(beyond);
}

/// As [`Vec::resize`], which in the profile of the tests writes one byte at a time.
fn set_size(bytes: &mut Vec<u8>, size: usize) {
    bytes.truncate(size);
    bytes.reserve(size - bytes.len());
    while bytes.len() < size {
        let missing = size - bytes.len();
        bytes.extend_from_slice(ZEROS.get(..missing).unwrap_or(&ZEROS));
    }
}

fn read_sector(bytes: &[u8], sector: u64) -> [u8; SECTOR_BYTES] {
    let start = usize::try_from(sector * SECTOR).expect("a file in memory");
    let mut copy = [0; SECTOR_BYTES];
    let present = bytes.get(start..bytes.len().min(start + SECTOR_BYTES)).unwrap_or_default();
    copy.iter_mut().zip(present).for_each(|(to, from)| *to = *from);
    copy
}
