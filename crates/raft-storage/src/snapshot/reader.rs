//! Reads a snapshot part by part, and verifies each before it is returned.

use bytes::Bytes;
use raft_core::{LogPosition, Snapshot};

use super::format::{
    MAGIC, MAX_DESCRIPTION_BYTES, MAX_SNAPSHOT_CHUNK_BYTES, PART_HEADER_BYTES, TOTALS_BYTES, decode_description,
    decode_header, encode_totals, part_chain,
};
use crate::SECTOR;
use crate::disk::DiskFile;
use crate::error::{SnapshotError, snapshot_unreadable};
use crate::identity::Identity;

/// A place between two chunks of a snapshot, where a reader can continue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotPlace {
    /// The file offset of the next chunk.
    pub offset: u64,
    /// The running checksum before it.
    pub checksum: u32,
    /// How many chunks precede it.
    pub chunks: u64,
    /// How many bytes of data precede it.
    pub data_bytes: u64,
}

/// A piece of a snapshot's data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotPiece {
    /// Whole chunks.
    pub data: Bytes,
    /// Where the next piece begins; `None` after the last one, once the totals are verified.
    pub next: Option<SnapshotPlace>,
    /// The file size in bytes: slightly more than that of all data.
    pub file_bytes: u64,
}

/// Reads a snapshot's data chunk by chunk. Each is verified before it is returned.
#[derive(Debug)]
pub struct SnapshotReader<F> {
    pub(super) source: Source<F>,
    pub(super) snapshot: Snapshot,
    pub(super) place: SnapshotPlace,
    is_over: bool,
}

impl<F: DiskFile> SnapshotReader<F> {
    /// Opens a file whose name and directory say nothing about it.
    pub(crate) fn of_copy(file: F, path: String) -> Result<Self, SnapshotError> {
        let source = Source::new(file, path)?;
        if source.size_bytes < SECTOR || source.read_array(0)? != MAGIC {
            return Err(source.corrupt(0, "it does not begin like a backup of a node"));
        }
        decode_header(&source.path, &source.read_array(0)?)?;
        Self::open(source, None)
    }

    /// `expected` is the last included entry that the file's name promises.
    pub(super) fn open(source: Source<F>, expected: Option<LogPosition>) -> Result<Self, SnapshotError> {
        let (size, stated) = source.read_part_header(SECTOR)?;
        let size_bytes = usize::try_from(size).unwrap_or(usize::MAX);
        if size_bytes > MAX_DESCRIPTION_BYTES {
            return Err(source.corrupt(SECTOR, "the description exceeds the size limit"));
        }
        let description = source.read(SECTOR + PART_HEADER_BYTES as u64, size_bytes)?;
        let chain = part_chain(0, size.to_le_bytes(), &description);
        if chain != stated {
            return Err(source.corrupt(SECTOR + 4, "the description's checksum is wrong"));
        }
        let Some(snapshot) = decode_description(&description) else {
            return Err(source.corrupt(SECTOR + 8, "the description is invalid"));
        };
        if expected.is_some_and(|last| snapshot.last != last) {
            let what = format!("the file holds the snapshot at {}", snapshot.last);
            return Err(source.corrupt(SECTOR + 8, what));
        }
        let offset = SECTOR + (PART_HEADER_BYTES + size_bytes) as u64;
        let place = SnapshotPlace { offset, checksum: chain, chunks: 0, data_bytes: 0 };
        Ok(Self { source, snapshot, place, is_over: false })
    }

    /// Checks that the file belongs to the directory of `expected`.
    pub(super) fn check_owner(&self, expected: Identity) -> Result<(), SnapshotError> {
        let path = &self.source.path;
        let found = decode_header(path, &self.source.read_array(0)?)?;
        if found == expected { Ok(()) } else { Err(SnapshotError::ForeignFile { path: path.clone(), found, expected }) }
    }

    /// Returns the file size in bytes.
    #[must_use]
    pub const fn file_bytes(&self) -> u64 {
        self.source.size_bytes
    }

    /// Drops the file's cached pages, so that it is read from the disk.
    pub fn forget_cached(&self) {
        self.source.file.forget_cached();
    }

    /// Returns the snapshot's description.
    #[must_use]
    pub const fn snapshot(&self) -> &Snapshot {
        &self.snapshot
    }

    /// Continues at `place`, which may come from a client.
    pub(super) fn resume(&mut self, place: SnapshotPlace) -> Result<(), SnapshotError> {
        // Each chunk has at least one byte.
        let counted = place.chunks.max(place.data_bytes);
        if place.offset > self.source.size_bytes || counted > place.offset {
            return Err(self.damaged("no chunk begins here"));
        }
        self.place = place;
        Ok(())
    }

    /// Reports that chunks with valid checksums have contents that the caller cannot use.
    #[must_use]
    pub fn damaged(&self, what: impl Into<String>) -> SnapshotError {
        self.source.corrupt(self.place.offset, what)
    }

    /// Reads the whole file. `check` is given the data, but need not read all of it.
    pub(super) fn check(
        mut self,
        check: impl FnOnce(&mut dyn Iterator<Item = Bytes>) -> Result<(), String>,
    ) -> Result<Snapshot, SnapshotError> {
        let checked = self.with_chunks(check)?;
        while self.next_chunk()?.is_some() {}
        checked.map_err(|what| SnapshotError::Rejected { path: self.source.path.clone(), what })?;
        Ok(self.snapshot)
    }

    /// Passes all remaining chunks to `take`.
    ///
    /// # Errors
    /// If the file is corrupt or unreadable, whatever `take` returned.
    pub fn with_chunks<T>(
        &mut self,
        take: impl FnOnce(&mut dyn Iterator<Item = Bytes>) -> T,
    ) -> Result<T, SnapshotError> {
        let mut failed = None;
        let mut chunks = std::iter::from_fn(|| {
            self.next_chunk().unwrap_or_else(|error| {
                failed = Some(error);
                None
            })
        });
        let taken = take(&mut chunks);
        failed.map_or(Ok(taken), Err)
    }

    /// Returns the next chunk; `None` after the last one, once the totals are verified.
    ///
    /// # Errors
    /// If the file is corrupt or unreadable.
    pub fn next_chunk(&mut self) -> Result<Option<Bytes>, SnapshotError> {
        if self.is_over {
            return Ok(None);
        }
        let SnapshotPlace { offset, checksum, chunks, data_bytes } = self.place;
        let (size, stated) = self.source.read_part_header(offset)?;
        let is_end = size == 0;
        let size_bytes = if is_end { TOTALS_BYTES } else { usize::try_from(size).unwrap_or(usize::MAX) };
        if size_bytes > MAX_SNAPSHOT_CHUNK_BYTES {
            return Err(self.damaged("a chunk exceeds the size limit"));
        }
        let bytes = self.source.read(offset + PART_HEADER_BYTES as u64, size_bytes)?;
        let chain = part_chain(checksum, size.to_le_bytes(), &bytes);
        if chain != stated {
            return Err(self.damaged("a chunk's checksum is wrong"));
        }
        let after = offset + (PART_HEADER_BYTES + size_bytes) as u64;
        if is_end {
            if *bytes != encode_totals(chunks, data_bytes) {
                return Err(self.damaged("the totals are wrong"));
            }
            if after != self.source.size_bytes {
                return Err(self.source.corrupt(after, "bytes follow the end"));
            }
            self.is_over = true;
            return Ok(None);
        }
        let data_bytes = data_bytes + bytes.len() as u64;
        self.place = SnapshotPlace { offset: after, checksum: chain, chunks: chunks + 1, data_bytes };
        Ok(Some(bytes))
    }
}

/// The file of a snapshot.
#[derive(Debug)]
pub(super) struct Source<F> {
    pub(super) file: F,
    pub(super) path: String,
    pub(super) size_bytes: u64,
}

impl<F: DiskFile> Source<F> {
    pub(super) fn new(file: F, path: String) -> Result<Self, SnapshotError> {
        let size_bytes = file.len().map_err(snapshot_unreadable(&path))?;
        Ok(Self { file, path, size_bytes })
    }

    /// Reads `count` bytes. Allocates memory only if the file has them.
    pub(super) fn read(&self, at: u64, count: usize) -> Result<Bytes, SnapshotError> {
        if at.saturating_add(count as u64) > self.size_bytes {
            return Err(self.corrupt(self.size_bytes, "the file is truncated: the totals are missing"));
        }
        let mut bytes = vec![0; count];
        self.file.read_at(at, &mut bytes).map_err(snapshot_unreadable(&self.path))?;
        Ok(bytes.into())
    }

    pub(super) fn read_array<const N: usize>(&self, at: u64) -> Result<[u8; N], SnapshotError> {
        let bytes = self.read(at, N)?;
        Ok(*bytes.first_chunk().expect("as many as were asked for"))
    }

    /// Returns a part's size and its stored checksum.
    pub(super) fn read_part_header(&self, at: u64) -> Result<(u32, u32), SnapshotError> {
        let [a, b, c, d, e, f, g, h] = self.read_array::<PART_HEADER_BYTES>(at)?;
        Ok((u32::from_le_bytes([a, b, c, d]), u32::from_le_bytes([e, f, g, h])))
    }

    pub(super) fn corrupt(&self, offset: u64, what: impl Into<String>) -> SnapshotError {
        SnapshotError::Damaged { path: self.path.clone(), offset, what: what.into() }
    }
}
